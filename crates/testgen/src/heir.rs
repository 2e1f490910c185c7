//! An [`Heir`] is a copy of a test contract with its bases and its setup, but without its tests. A generated test that
//! inherited the contract would run all of those once more.

use super::model::uses;
use bellwether_source::compile::{Build, Contract, Node, NodeKind, Semantics, Span};
use bellwether_syntax::{
    Tree,
    tokens::{Token, tokens},
};
use bellwether_world::input::PropertyKind;
use std::collections::BTreeSet;

pub(super) struct Heir {
    /// The list after `is`; empty if there is none.
    pub(super) bases: String,
    /// The members, as they are written.
    pub(super) members: String,
    /// The names that those use from the scope of the contract's file.
    pub(super) imported: BTreeSet<String>,
}

/// Whether a contract has tests, of its own or inherited.
pub(super) fn has_tests(contract: &Contract) -> bool {
    contract.abi.functions().any(|function| is_test(&function.name))
}

fn is_test(name: &str) -> bool {
    PropertyKind::is_name_of_test(name) || name.starts_with("table")
}

impl Heir {
    /// `None` if the contract inherits tests, or if `code` or its own setup calls one of its tests.
    pub(super) fn of(build: &Build, suite: &Contract, code: &str) -> Option<Self> {
        let source = build.source(suite.source);
        let semantics = build.semantics();
        let nodes = source.semantics.nodes.iter();
        let functions = nodes.filter(|node| node.kind == NodeKind::Function && suite.span.contains(node.span));
        let (tests, mut helpers): (Vec<&Node>, Vec<&Node>) =
            functions.partition(|function| function.selector.is_some() && is_test(&function.name));
        helpers.retain(|function| is_helper(&semantics, suite, function));

        // The copy keeps the bases, so it would still have each test that one of them declares.
        let abi_names = suite.abi.functions().map(|function| function.name.as_str());
        let test_names: Vec<&str> = abi_names.filter(|name| is_test(name)).collect();
        for name in &test_names {
            let is_own = tests.iter().any(|test| test.name == *name && !is_override(&semantics, suite, test));
            if !is_own {
                return None;
            }
        }

        let text = ContractText::of(suite, &source.text)?;
        let mut dropped: Vec<Span> = tests.iter().map(|test| test.span).collect();
        // A helper that only tests call goes too, and then the helpers of that one.
        while let Some(helper) = unused_helper(&text, &helpers, &dropped, code) {
            dropped.push(helper);
        }
        let members = text.members_without(&dropped).replace('\r', "");
        if mentions_any(code, &test_names) || mentions_any(&members, &test_names) {
            return None;
        }

        let bases = text.bases();
        let words: BTreeSet<&str> = tokens(bases).into_iter().chain(tokens(&members)).map(|token| token.text).collect();
        let imported = words.into_iter().filter(|word| semantics.is_visible(suite.source, word));
        Some(Self {
            imported: imported.map(str::to_owned).collect(),
            bases: Vec::from_iter(bases.split_whitespace()).join(" "),
            members: members.trim_start_matches('\n').trim_end().to_owned(),
        })
    }
}

/// Whether only the contract's own code can call a function. A base may call an override.
fn is_helper(semantics: &Semantics<'_>, suite: &Contract, function: &Node) -> bool {
    if function.name.is_empty() || function.name == "constructor" {
        return false;
    }
    !semantics.at((suite.source, function.span)).is_public() && !is_override(semantics, suite, function)
}

/// Whether a base of the contract declares a function with the same name and parameters.
fn is_override(semantics: &Semantics<'_>, suite: &Contract, function: &Node) -> bool {
    let function = semantics.at((suite.source, function.span));
    let bases = semantics.with_bases(semantics.definition_of(suite)).into_iter().skip(1);
    bases.flat_map(Tree::definitions).any(|inherited| {
        inherited.name() == function.name()
            && inherited.as_function().is_some()
            && inherited.parameter_types() == function.parameter_types()
    })
}

/// The first of the remaining helpers that neither `code` nor another remaining member uses.
fn unused_helper(text: &ContractText<'_>, helpers: &[&Node], dropped: &[Span], code: &str) -> Option<Span> {
    for helper in helpers {
        if dropped.contains(&helper.span) || uses(code, &helper.name) {
            continue;
        }
        let other_members = text.members_without(&[dropped, &[helper.span]].concat());
        if !uses(&other_members, &helper.name) {
            return Some(helper.span);
        }
    }
    None
}

fn mentions_any(code: &str, names: &[&str]) -> bool {
    tokens(code).iter().any(|token| names.contains(&token.text))
}

/// The source text of a contract, from which the parts of the copy are cut.
struct ContractText<'a> {
    text: &'a str,
    /// The offset of `text` in its file.
    start: u32,
    tokens: Vec<Token<'a>>,
    /// The index of the token that opens the body.
    open_brace: usize,
}

impl<'a> ContractText<'a> {
    fn of(contract: &Contract, file: &'a str) -> Option<Self> {
        let text = contract.span.text(file);
        let tokens = tokens(text);
        let open_brace = tokens.iter().position(|token| token.text == "{")?;
        Some(Self { text, start: contract.span.start, tokens, open_brace })
    }

    /// The list after `is`; empty if there is none.
    fn bases(&self) -> &'a str {
        let header = &self.tokens[..self.open_brace];
        let Some(keyword) = header.iter().find(|token| token.text == "is") else { return "" };
        &self.text[keyword.end()..self.tokens[self.open_brace].start]
    }

    /// The text between the braces, without the functions at these spans of the file.
    fn members_without(&self, dropped: &[Span]) -> String {
        let mut members = String::new();
        let mut position = self.tokens[self.open_brace].end();
        for function in BTreeSet::from_iter(dropped) {
            let start = (function.start - self.start) as usize;
            let end = (function.end - self.start) as usize;
            // The comments before a function go with it, so the cut begins after the preceding token.
            let preceding = &self.tokens[..self.tokens.partition_point(|token| token.start < start)];
            let cut = preceding.last().map_or(position, |token| token.end().max(position));
            members.push_str(&self.text[position..cut]);
            position = end;
        }
        let close_brace = self.tokens.last().map_or(position, |token| token.start);
        members.push_str(&self.text[position..close_brace]);
        members
    }
}
