//! Proposes bounds: a variable is at most a value that one of the contract's checks compares with.

use crate::{
    forms::{Comparison, Operator},
    terms::{Origin, Sort, Term, TermId, Terms, is_number},
};
use alloy_primitives::U256;
use bellwether_oracle::experiment::StateNames;
use bellwether_source::compile::{Build, ContractId};
use bellwether_syntax::{Syntax, Tree};
use std::collections::BTreeSet;

/// Pairs each variable with the values that are compared in a function which mentions it. Adds the constants among them to
/// `terms`.
pub(super) fn bounds(build: &Build, id: ContractId, terms: &mut Terms) -> BTreeSet<Comparison> {
    let (semantics, mut bounds) = (build.semantics(), BTreeSet::new());
    for (source, base) in terms.names.bases.clone() {
        for decision in build.source(source).semantics.decisions.iter().filter(|decision| base.contains(decision.span))
        {
            let condition = semantics.at((source, decision.condition));
            // A private variable is read through its getter.
            let used = semantics.references(condition.enclosing_function());
            let used = BTreeSet::from_iter(used.iter().map(|reference| reference.definition.name().trim_matches('_')));
            for text in condition.descendants().filter_map(bound) {
                let Some(limit) = limit(build, id, terms, text) else { continue };
                for (number, term) in terms.iter().filter(|(_, term)| term.sort() == Sort::Number && !term.is_keyed()) {
                    if number != limit && used.contains(term.key.name.trim_matches('_')) {
                        let right = vec![limit];
                        bounds.insert(Comparison { operator: Operator::AtMost, left: number, right, tokens: 0 });
                    }
                }
            }
        }
    }
    bounds
}

/// The term of a variable or a constant.
fn limit(build: &Build, id: ContractId, terms: &mut Terms, text: &str) -> Option<TermId> {
    if let Some(known) = terms.named(text) {
        return matches!(terms.get(known).sort(), Sort::Number | Sort::Limit).then_some(known);
    }
    let origin = constant(build, id, &terms.names, text)?;
    Some(terms.add(Term::computed(text.to_owned(), Sort::Limit, origin)))
}

/// The right operand of an inequality, if it is a name or a number.
fn bound(node: Tree<'_>) -> Option<&str> {
    let Syntax::Binary { operator: "<" | "<=" | ">" | ">=", right, .. } = node.syntax() else { return None };
    match right.syntax() {
        Syntax::Identifier(name) => Some(name),
        _ => right.as_literal()?.number(),
    }
}

/// The value of a literal, of a public constant or immutable, or of one of the contract's own constants that is a literal.
fn constant(build: &Build, id: ContractId, names: &StateNames, text: &str) -> Option<Origin> {
    let contract = build.contract(id);
    if let Some([getter]) = contract.abi.function(text).map(Vec::as_slice) {
        let is_it = matches!((&getter.inputs[..], &getter.outputs[..]), ([], [it]) if is_number(it));
        return (is_it && names.getter(build, getter) == text).then(|| Origin::View(getter.selector().into()));
    }
    let declared = || {
        let member = build.semantics().definition_of(contract).definitions().find(|member| member.name() == text)?;
        let variable =
            member.as_variable().filter(|variable| variable.is_constant() && member.ty().starts_with("uint"))?;
        literal(variable.value().as_literal()?.number()?)
    };
    literal(text).or_else(declared).map(Origin::Constant)
}

fn literal(text: &str) -> Option<U256> {
    if !text.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let (digits, zeros) = text.split_once('e').filter(|_| !text.starts_with("0x")).unwrap_or((text, "0"));
    digits.parse::<U256>().ok()?.checked_mul(U256::from(10).checked_pow(zeros.parse().ok()?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_have_their_values() {
        let values = ["1_000", "5e3", "0x1e", "1e99", "_"].map(literal);
        assert_eq!(values.map(|it| it.map(|it| it.to::<u64>())), [Some(1_000), Some(5_000), Some(30), None, None]);
    }
}
