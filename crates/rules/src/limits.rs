//! What a contract's source says about the range of its variables: the [`Limit`]s that its checks set, and which it lowers.

use super::terms::{Origin, Sort, Term, is_number};
use alloy_primitives::U256;
use bellwether_oracle::experiment::StateNames;
use bellwether_source::compile::{Build, ContractId};
use bellwether_syntax::{Syntax, Tree};
use std::collections::BTreeSet;

/// The indices of two terms.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Limit {
    pub(super) number: usize,
    pub(super) most: usize,
}

/// Pairs each variable with the values that are compared in a function which mentions it. Adds the constants among them to
/// `terms`.
pub(super) fn limits(build: &Build, id: ContractId, names: &StateNames, terms: &mut Vec<Term>) -> BTreeSet<Limit> {
    let (semantics, mut limits) = (build.semantics(), BTreeSet::new());
    for &(source, base) in &names.bases {
        for decision in build.source(source).ast.decisions.iter().filter(|decision| base.contains(decision.span)) {
            let condition = semantics.at((source, decision.condition));
            // A private variable is read through its getter.
            let used = semantics.references(condition.enclosing_function());
            let used = BTreeSet::from_iter(used.iter().map(|reference| reference.definition.name().trim_matches('_')));
            for text in condition.descendants().filter_map(bound) {
                if terms.iter().all(|term| term.text != text) {
                    let origin = constant(build, id, names, text);
                    terms.extend(origin.map(|origin| Term { sort: Sort::Limit, text: text.to_owned(), origin }));
                }
                let is_bound = |term: &Term| term.text == text && matches!(term.sort, Sort::Number | Sort::Limit);
                let Some(most) = terms.iter().position(is_bound) else { continue };
                for (number, term) in terms.iter().enumerate() {
                    if number != most && term.sort == Sort::Number && used.contains(term.text.trim_matches('_')) {
                        limits.insert(Limit { number, most });
                    }
                }
            }
        }
    }
    limits
}

/// The variables and members that a statement subtracts from or resets.
pub(super) fn lowered<'a>(build: &'a Build, names: &StateNames) -> BTreeSet<&'a str> {
    let semantics = build.semantics();
    let code = names.bases.iter().flat_map(|base| semantics.at(*base).descendants());
    let targets = code.filter(|node| lowers(*node)).flat_map(Tree::written);
    targets.filter_map(|target| target.access_path().map(Tree::last_name).find(|name| !name.is_empty())).collect()
}

fn lowers(operation: Tree<'_>) -> bool {
    match operation.syntax() {
        Syntax::Unary { operator: "--" | "delete", .. } | Syntax::Assignment { operator: "-=", .. } => true,
        Syntax::Assignment { operator: "=", right, .. } => match right.bare().syntax() {
            Syntax::Literal(literal) => literal.value() == "0",
            Syntax::Call(call) => call.callee.last_name() == "sub",
            _ => right.bare().operator() == "-",
        },
        _ => false,
    }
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
