//! What a contract's source says about the range of its variables: the [`Limit`]s that its checks set, and which it lowers.

use super::terms::{Origin, Sort, Term, is_number};
use crate::{
    compile::{Build, ContractId},
    experiment::StateNames,
    syntax::{Definition, tokens::tokens},
};
use alloy_primitives::U256;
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
    let mut limits = BTreeSet::new();
    for (source, span) in &names.bases {
        let source = build.source(*source);
        for decision in source.ast.decisions.iter().filter(|it| span.contains(it.span)) {
            let Some(function) = source.ast.function_at(decision.span) else { continue };
            for text in compared(decision.condition.text(&source.text)) {
                if terms.iter().all(|it| it.text != text) {
                    let origin = constant(build, id, names, text);
                    terms.extend(origin.map(|origin| Term { sort: Sort::Limit, text: text.to_owned(), origin }));
                }
                let is_it = |it: &Term| it.text == text && matches!(it.sort, Sort::Number | Sort::Limit);
                let Some(most) = terms.iter().position(is_it) else { continue };
                // A private variable is read through its getter.
                let words = BTreeSet::from_iter(
                    Definition::at(&source.text, function.span).words().map(|it| it.trim_matches('_')),
                );
                let numbers = terms.iter().enumerate().filter(|(at, it)| {
                    *at != most && it.sort == Sort::Number && words.contains(it.text.trim_matches('_'))
                });
                limits.extend(numbers.map(|(number, _)| Limit { number, most }));
            }
        }
    }
    limits
}

/// The variables and members that a statement subtracts from or resets.
pub(super) fn lowered<'a>(build: &'a Build, names: &StateNames) -> BTreeSet<&'a str> {
    let code = names.bases.iter().flat_map(|(source, span)| tokens(span.text(&build.source(*source).text)));
    let words = Vec::from_iter(code.filter(|it| it.depth > 1).map(|it| it.text));
    let lowered = (0..words.len()).filter_map(|at| match words[at..] {
        [name, "-", "=" | "-", ..] | ["-", "-", name, ..] | ["delete", name, ..] | [name, "=", "0", ";", ..] => {
            Some(name)
        }
        [name, "=", _, "-", ..] | [name, "=", _, ".", "sub", ..] => Some(name),
        _ => None,
    });
    lowered.collect()
}

/// The single-token right operands of a condition's inequalities.
fn compared(condition: &str) -> Vec<&str> {
    let words = Vec::from_iter(tokens(condition).into_iter().map(|token| token.text));
    let comparisons = words.split(|word| matches!(*word, "&" | "|" | "," | ")"));
    let limits = comparisons.filter_map(|words| match words {
        [.., "<" | ">", "=", limit] | [.., "<" | ">", limit] => Some(*limit),
        _ => None,
    });
    limits.collect()
}

/// The value of a literal, of a public constant or immutable, or of one of the contract's own constants that is a literal.
fn constant(build: &Build, id: ContractId, names: &StateNames, text: &str) -> Option<Origin> {
    let contract = build.contract(id);
    if let Some([getter]) = contract.abi.function(text).map(Vec::as_slice) {
        let is_it = matches!((&getter.inputs[..], &getter.outputs[..]), ([], [it]) if is_number(it));
        return (is_it && names.getter(build, getter) == text).then(|| Origin::View(getter.selector().into()));
    }
    let declared = || {
        let words = Vec::from_iter(Definition::at(&build.source(contract.source).text, contract.span).words());
        words.split(|it| matches!(*it, ";" | "{" | "}")).find_map(|declaration| match declaration {
            [ty, head @ .., name, "=", value]
                if *name == text && ty.starts_with("uint") && head.contains(&"constant") =>
            {
                literal(value)
            }
            _ => None,
        })
    };
    literal(text).or_else(declared).map(Origin::Constant)
}

fn literal(text: &str) -> Option<U256> {
    text.starts_with(|it: char| it.is_ascii_digit()).then_some(())?;
    let (digits, zeros) = text.split_once('e').filter(|_| !text.starts_with("0x")).unwrap_or((text, "0"));
    digits.parse::<U256>().ok()?.checked_mul(U256::from(10).checked_pow(zeros.parse().ok()?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_and_its_negation_give_one_limit() {
        assert_eq!(compared("fee <= MAX && f(a) < 100"), ["MAX", "100"]);
        assert_eq!(compared("fee > MAX || a >= 100"), ["MAX", "100"]);
        assert_eq!(compared("fee <= MAX + 1 || a == b"), [""; 0]);
    }

    #[test]
    fn literals_have_their_values() {
        let values = ["1_000", "5e3", "0x1e", "1e99", "_"].map(literal);
        assert_eq!(values.map(|it| it.map(|it| it.to::<u64>())), [Some(1_000), Some(5_000), Some(30), None, None]);
    }
}
