//! A [`Hazard`] is a construct whose behaviour can depend on how it was compiled. Most are listed in the Solidity
//! documentation, under "IR-based Codegen Changes". They are read from tokens, so the search is a heuristic.

use crate::{
    compile::{Source, Span},
    syntax::tokens::{Token, tokens},
};
use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Hazard {
    /// Assembly sees the memory layout, and the unused bits of narrow values.
    Assembly,
    Gas,
    Bytecode,
    /// The via-IR optimizer moves a read of a block value across a `BlockChange`.
    BlockRead,
    /// A cheatcode that changes the block.
    BlockChange,
    Initialization,
    EvaluationOrder,
    /// A modifier that can run the body twice.
    Modifier,
}

impl Hazard {
    /// A phrase that follows "differ in".
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Assembly => "inline assembly",
            Self::Gas => "gas use",
            Self::Bytecode => "bytecode",
            Self::BlockRead | Self::BlockChange => "block values that are read around a cheatcode",
            Self::Initialization => "the order of initializers and base constructors",
            Self::EvaluationOrder => "evaluation order",
            Self::Modifier => "a modifier that repeats the function's body",
        }
    }
}

/// The hazards of a source. `mutators` are the names of the build's external functions that may change state.
pub(super) fn of_source(source: &Source, mutators: &BTreeSet<&str>) -> Vec<(Span, Hazard)> {
    let mut found = read(&source.text, mutators);
    // A test framework uses assembly to reach the cheatcode and console addresses, which works on every build.
    let marks = ["hevm cheat code", "636F6e736F6c652e6c6f67"];
    if source.foreign && !source.is_test && marks.iter().any(|mark| source.text.contains(mark)) {
        found.retain(|(_, hazard)| *hazard != Hazard::Assembly);
    }
    found
}

fn read(text: &str, mutators: &BTreeSet<&str>) -> Vec<(Span, Hazard)> {
    let tokens = tokens(text);
    let words = Vec::from_iter(tokens.iter().map(|token| token.text));
    let span = |first: usize, last: usize| Span::new(tokens[first].start as u32, tokens[last].end() as u32);
    let own = own_mutators(&words);
    let mutates = |name: &str| mutators.contains(name) || own.contains(name);
    let (mut found, mut start) = (Vec::new(), 0);
    for at in 0..words.len() {
        match words[at..] {
            ["assembly" | "modifier", ..] => {
                let end = block_end(&tokens, at);
                found.extend(of_block(&words[at..=end]).map(|hazard| (span(at, end), hazard)));
            }
            // Call options and named arguments are part of their statement.
            ["{", _, ":", ..] | ["}", "(" | ")", ..] => {}
            [";" | "{" | "}", ..] => {
                let statement = &words[start..=at];
                let order = has_unordered_effect(statement, &mutates).then_some(Hazard::EvaluationOrder);
                let all = (0..statement.len()).filter_map(|index| starting(&statement[index..])).chain(order);
                found.extend(all.map(|hazard| (span(start, at), hazard)));
                start = at + 1;
            }
            _ => {}
        }
    }
    found
}

/// The index of the last token of the block or declaration that starts at `start`.
fn block_end(tokens: &[Token<'_>], start: usize) -> usize {
    let is_end = |at: &usize| matches!(tokens[*at].text, "}" | ";") && tokens[*at].depth == tokens[start].depth;
    (start..tokens.len()).find(is_end).unwrap_or(start)
}

fn of_block(words: &[&str]) -> Option<Hazard> {
    let count = |wanted: &[&str]| words.iter().filter(|word| wanted.contains(word)).count();
    match words {
        ["modifier", ..] => (count(&["_", "for", "while"]) > 1).then_some(Hazard::Modifier),
        // It only points a storage reference at a slot.
        [.., "{", _, ".", "slot", ":", "=", _, "}"] if count(&["{"]) == 1 => None,
        _ => Some(Hazard::Assembly),
    }
}

/// The hazard that these words start with.
fn starting(words: &[&str]) -> Option<Hazard> {
    match words {
        ["gasleft" | "lastCallGas" | "stopSnapshotGas" | "snapshotGasLastCall", "(", ..] | ["gas", ":", ..] => {
            Some(Hazard::Gas)
        }
        [".", "code", ".", "length", ">", "0", ..] | [".", "code", ".", "length", "=" | "!", "=", "0", ..] => None,
        [".", "code" | "codehash" | "creationCode" | "runtimeCode" | "getCode" | "getDeployedCode", ..]
        | [".", "expectSafeMemory" | "expectSafeMemoryCall", ..]
        | ["salt", ":", ..] => Some(Hazard::Bytecode),
        ["block", ".", ..] => Some(Hazard::BlockRead),
        [".", "warp" | "roll" | "chainId" | "fee" | "coinbase" | "prevrandao" | "difficulty", "(", next, ..]
            if *next != ")" =>
        {
            Some(Hazard::BlockChange)
        }
        [".", "selectFork" | "createSelectFork" | "rollFork" | "revertTo" | "revertToState", "(", ..] => {
            Some(Hazard::BlockChange)
        }
        _ => None,
    }
}

/// The names of the functions that are declared as neither `view` nor `pure`.
fn own_mutators<'a>(words: &[&'a str]) -> BTreeSet<&'a str> {
    let heads = words.split(|word| matches!(*word, ";" | "{" | "}"));
    let heads =
        heads.filter(|head| head.first() == Some(&"function") && !head.contains(&"view") && !head.contains(&"pure"));
    heads.filter_map(|head| head.get(1).copied()).collect()
}

/// Whether a statement has a side effect that another operand can observe: it increments a variable that it uses twice,
/// or a call that `mutates` is an operand beside anything but a literal.
fn has_unordered_effect(words: &[&str], mutates: &dyn Fn(&str) -> bool) -> bool {
    let is_name = |word: &str| word.starts_with(|first: char| first.is_alphabetic() || first == '_');
    let is_repeated = |name: &str| is_name(name) && words.iter().filter(|word| **word == name).count() > 1;
    let is_variable =
        |word: &str| !word.starts_with(|first: char| first.is_ascii_digit()) && !matches!(word, "true" | "false");
    // The other operand, if the words on one side of a call, read outwards, start with a binary operator.
    let has_operand = |side: &[&str]| match *side {
        ["=" | "!" | "<" | ">", "=", other, ..]
        | ["=", "!" | "<" | ">", other, ..]
        | ["+" | "-" | "*" | "/" | "%" | "^" | "<" | ">", other, ..] => is_variable(other),
        _ => false,
    };
    (0..words.len()).any(|at| match words[at..] {
        [before, "+", "+", after, ..] | [before, "-", "-", after, ..] => is_repeated(before) || is_repeated(after),
        [name, "(", ..] if mutates(name) => {
            let mut depth = 0;
            let arguments = words[at + 1..].iter().take_while(|word| {
                depth += i32::from(**word == "(") - i32::from(**word == ")");
                depth > 0
            });
            let after = words.get(at + 2 + arguments.count()..).unwrap_or_default();
            let before = words[..at].iter().rev().copied().skip_while(|word| *word == "." || is_name(word));
            has_operand(after)
                || has_operand(&Vec::from_iter(before))
                || words[..at].iter().any(|word| matches!(*word, "emit" | "addmod" | "mulmod"))
        }
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn only_constructs_that_depend_on_the_build_are_hazards() {
        for (text, expected) in [
            ("assembly { a := keccak256(0, 32) }", Some(Hazard::Assembly)),
            ("assembly { $.slot := LOCATION }", None),
            ("to.call{value: 1, gas: 9}('');", Some(Hazard::Gas)),
            ("assert(a.code.length < 24576);", Some(Hazard::Bytecode)),
            ("assert(a.code.length > 0);", None),
            ("return ++a + a;", Some(Hazard::EvaluationOrder)),
            ("return total + pool.take(f(1));", Some(Hazard::EvaluationOrder)),
            ("assert(take(f(1)) == total);", Some(Hazard::EvaluationOrder)),
            ("assert(take(a + b) == 1); total += take(1);", None),
            ("for (uint i; i < n; i++) { all[i] = 'assembly'; }", None),
            ("modifier twice() { _; _; }", Some(Hazard::Modifier)),
            ("modifier once() { _; }", None),
        ] {
            assert_eq!(read(text, &["take"].into()).first().map(|(_, hazard)| *hazard), expected, "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn a_comment_changes_no_hazard(text in "(assembly |modifier |take|gas|[a_{}();:+=.é ]){0,30}") {
            let kinds = |text: &str| Vec::from_iter(read(text, &["take"].into()).into_iter().map(|(_, hazard)| hazard));
            prop_assert_eq!(kinds(&format!("// assembly {{\n{text}")), kinds(&text));
        }
    }
}
