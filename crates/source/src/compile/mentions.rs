//! [`Mentions`] find the definitions that may lead to some code without running it. They go by name, which also follows calls
//! through interfaces, selectors and signatures, and errs towards too many.

use super::build::Build;
use alloy_primitives::hex;
use bellwether_syntax::{NodeKind, SourceId, SourceRange, Span, Syntax, Tree};
use std::collections::{BTreeSet, HashMap, HashSet};

/// The length of a selector as a hexadecimal literal.
const SELECTOR_LENGTH: usize = 10;

/// The definitions of a build, by the words in them.
pub struct Mentions<'a> {
    build: &'a Build,
    definitions: Vec<Definition<'a>>,
    by_word: HashMap<String, Vec<Definition<'a>>>,
}

/// The definitions that may lead to some code.
#[derive(Debug, Default)]
pub struct Callers {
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

impl<'a> Mentions<'a> {
    pub fn of(build: &'a Build) -> Self {
        let definitions = definitions(build);
        let mut by_word = HashMap::<String, Vec<Definition<'_>>>::new();
        for definition in &definitions {
            for word in words(definition.span.text(&build.source(definition.source).text)) {
                by_word.entry(word).or_default().push(*definition);
            }
        }
        Self { build, definitions, by_word }
    }

    pub fn callers(&self, code: impl IntoIterator<Item = SourceRange>) -> Callers {
        let mut callers = Callers::default();
        let mut open = Vec::new();
        for (source, span) in code {
            match self.definitions.iter().find(|it| it.source == source && it.span.contains(span)) {
                Some(definition) => open.push(*definition),
                None => callers.has_unnamed = true,
            }
        }
        let mut followed = HashSet::new();
        while let Some(Definition { name, source, span }) = open.pop() {
            let source = self.build.source(source);
            match name {
                "" => callers.has_unnamed = true,
                "setUp" => drop(callers.setups.insert(source.name.clone())),
                _ => {
                    let node = source.semantics.nodes_of(NodeKind::Function).find(|node| node.span == span);
                    let selector = node.and_then(|node| node.selector).map(hex::encode_prefixed);
                    for word in selector.into_iter().chain([name.to_owned()]) {
                        if followed.insert(word.clone()) {
                            open.extend(self.by_word.get(&word).into_iter().flatten());
                        }
                    }
                    callers.names.insert(name.to_owned());
                }
            }
        }
        callers
    }
}

impl Callers {
    /// Whether a test with this name, which can see these files, may lead to the code.
    pub fn include(&self, test: &str, visible: &BTreeSet<String>) -> bool {
        self.has_unnamed || self.has_name(test) || !self.setups.is_disjoint(visible)
    }

    /// Whether a definition with this name leads to the code by names alone.
    pub fn has_name(&self, name: &str) -> bool {
        self.names.contains(name)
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
