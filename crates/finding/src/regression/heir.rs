//! An [`Heir`] has the bases and the setup of a test contract, without its tests. A generated test that inherited the contract would
//! run all of those once more.

use super::model::uses;
use bellwether_source::compile::{Build, Contract, NodeKind, Span};
use bellwether_syntax::tokens::tokens;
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
        let (source, semantics) = (build.source(suite.source), build.semantics());
        let functions =
            source.ast.nodes.iter().filter(|node| node.kind == NodeKind::Function && suite.span.contains(node.span));
        let (tests, others): (Vec<_>, Vec<_>) =
            functions.partition(|node| node.selector.is_some() && is_test(&node.name));
        let names =
            Vec::from_iter(suite.abi.functions().map(|function| function.name.as_str()).filter(|name| is_test(name)));
        let is_own = |name: &&str| {
            tests.iter().any(|test| test.name == *name && !test.span.text(&source.text).contains("override"))
        };
        if !names.iter().all(is_own) {
            return None;
        }

        let text = suite.span.text(&source.text);
        let all = tokens(text);
        let open = all.iter().position(|token| token.text == "{")?;
        let bases =
            all[..open].iter().find(|token| token.text == "is").map_or("", |is| &text[is.end()..all[open].start]);
        let without = |dropped: &[Span]| {
            let (mut kept, mut at) = (String::new(), all[open].end());
            for span in BTreeSet::from_iter(dropped) {
                let [start, end] = [span.start, span.end].map(|offset| (offset - suite.span.start) as usize);
                // The comments before a function go with it.
                let previous =
                    all[..all.partition_point(|token| token.start < start)].last().map_or(at, |token| token.end());
                kept += &text[at..previous.max(at)];
                at = end;
            }
            kept + &text[at..all.last().map_or(at, |token| token.start)]
        };
        // A helper that only tests call goes too, and then the helpers of that one.
        let mut dropped = Vec::from_iter(tests.iter().map(|test| test.span));
        let is_helper = |span: Span| {
            let function = semantics.at((suite.source, span));
            !function.is_public() && !function.is_external() && !span.text(&source.text).contains("override")
        };
        while let Some(unused) = others.iter().find(|node| {
            let is_called =
                || uses(code, &node.name) || uses(&without(&[&dropped[..], &[node.span]].concat()), &node.name);
            !dropped.contains(&node.span)
                && !node.name.is_empty()
                && node.name != "constructor"
                && is_helper(node.span)
                && !is_called()
        }) {
            dropped.push(unused.span);
        }
        let members = without(&dropped).replace('\r', "");
        if tokens(code).iter().chain(&tokens(&members)).any(|token| names.contains(&token.text)) {
            return None;
        }

        let words = tokens(bases).into_iter().chain(tokens(&members)).map(|token| token.text);
        let imported = BTreeSet::from_iter(words).into_iter().filter(|word| semantics.is_visible(suite.source, word));
        Some(Self {
            imported: imported.map(str::to_owned).collect(),
            bases: Vec::from_iter(bases.split_whitespace()).join(" "),
            members: members.trim_start_matches('\n').trim_end().to_owned(),
        })
    }
}
