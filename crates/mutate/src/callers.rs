//! [`Callers`] are the definitions that may lead to mutated code, so that other tests need not run all their inputs. They are
//! found by name, which also follows calls through interfaces, selectors and signatures, and errs towards too many.

use super::mutant::Mutant;
use alloy_primitives::hex;
use bellwether_source::compile::{Build, NodeKind, SourceId, Span};
use bellwether_syntax::{Syntax, Tree};
use std::collections::{BTreeSet, HashMap, HashSet};

/// The length of a selector as a hexadecimal literal.
const SELECTOR_LENGTH: usize = 10;

#[derive(Debug, Default)]
pub(super) struct Callers {
    names: HashSet<String>,
    /// The files with a `setUp()` among the callers. It may store a call for its tests.
    setups: BTreeSet<String>,
    /// Whether one of them has no name, as a constructor or a fallback, so that any code may run it.
    has_unnamed: bool,
}

/// A member of a contract, or a definition outside of one.
#[derive(Clone, Copy)]
struct Definition<'a> {
    name: &'a str,
    source: SourceId,
    span: Span,
}

impl Callers {
    pub(super) fn of(build: &Build, mutants: &[&Mutant]) -> Self {
        let definitions = definitions(build);
        let mut mentioning = HashMap::<String, Vec<Definition<'_>>>::new();
        for definition in &definitions {
            for word in words(definition.span.text(&build.source(definition.source).text)) {
                mentioning.entry(word).or_default().push(*definition);
            }
        }

        let mut callers = Self::default();
        let mut open = Vec::new();
        for mutant in mutants {
            let is_mutated = |it: &&Definition<'_>| {
                build.source(it.source).name == mutant.source.name && it.span.contains(mutant.span)
            };
            match definitions.iter().find(is_mutated) {
                Some(definition) => open.push(*definition),
                None => callers.has_unnamed = true,
            }
        }
        while let Some(Definition { name, source, span }) = open.pop() {
            let source = build.source(source);
            match name {
                "" => callers.has_unnamed = true,
                "setUp" => drop(callers.setups.insert(source.name.clone())),
                _ => {
                    let node = source.semantics.nodes_of(NodeKind::Function).find(|node| node.span == span);
                    let selector = node.and_then(|node| node.selector).map(hex::encode_prefixed);
                    for word in selector.into_iter().chain([name.to_owned()]) {
                        open.extend(mentioning.remove(&word).unwrap_or_default());
                    }
                    callers.names.insert(name.to_owned());
                }
            }
        }
        callers
    }

    /// Whether a test with this name, which can see these files, may lead to a mutant.
    pub(super) fn include(&self, test: &str, visible: &BTreeSet<String>) -> bool {
        self.has_unnamed || self.names.contains(test) || !self.setups.is_disjoint(visible)
    }
}

fn definitions(build: &Build) -> Vec<Definition<'_>> {
    let semantics = build.semantics();
    let mut found = Vec::new();
    for source in (0..build.sources.len() as u32).map(SourceId) {
        let is_contract = |node: &Tree<'_>| matches!(node.syntax(), Syntax::Contract(_));
        let (contracts, others): (Vec<_>, Vec<_>) = semantics.tree(source).definitions().partition(is_contract);
        let nodes = contracts.into_iter().flat_map(Tree::definitions).chain(others);
        found.extend(nodes.filter_map(|node| Some(Definition { name: node.name(), source, span: node.span()? })));
    }
    found
}

/// The words of some code, those in strings included. A hexadecimal number is cut to a selector.
fn words(code: &str) -> BTreeSet<String> {
    let words = code.split(|letter: char| !letter.is_ascii_alphanumeric() && !matches!(letter, '_' | '$'));
    let normalized = words.map(|word| match word.get(..SELECTOR_LENGTH) {
        Some(selector) if selector.starts_with("0x") => selector.to_ascii_lowercase(),
        _ => word.to_owned(),
    });
    normalized.collect()
}
