//! [`Functions`] maps bytecode to source functions. Functions are identified by name rather than position, so a moved
//! or inherited function keeps its identity.

use crate::code::program::Program;
use bellwether_source::compile::{Build, Contract, Node, NodeKind, SourceId, Span};
use bellwether_syntax::tokens::{tokens, without_comments};
use std::{
    collections::{BTreeMap, HashMap, hash_map::DefaultHasher},
    hash::{Hash, Hasher},
};

/// Equal values have equal digests. Digests are not stored, so they only have to be stable within one process.
pub(super) fn digest(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The functions, modifiers and getters of a build.
pub(super) struct Functions<'a> {
    build: &'a Build,
    /// The functions of each source, sorted by position. Their spans do not nest.
    all: Vec<Vec<FunctionEntry<'a>>>,
}

/// A function of a build.
#[derive(Clone, Copy)]
pub(super) struct FunctionKey(SourceId, usize);

struct FunctionEntry<'a> {
    span: Span,
    /// The contract that defines it; empty for a free function.
    contract: &'a str,
    /// A digest of kind, name and selector, and of the index among functions that share them all.
    name: u64,
}

impl<'a> Functions<'a> {
    pub(super) fn of(build: &'a Build) -> Self {
        let all = build.sources.iter().map(|source| {
            let is = |node: &&Node, kinds: &[NodeKind]| kinds.contains(&node.kind);
            let nodes = || source.semantics.nodes.iter();
            let contracts: Vec<&Node> = nodes().filter(|node| is(node, &[NodeKind::Contract])).collect();
            let mut functions: Vec<&Node> =
                nodes().filter(|node| is(node, &[NodeKind::Function, NodeKind::Modifier, NodeKind::Getter])).collect();
            functions.sort_by_key(|node| (node.span.start, node.span.end));
            let mut namesakes: BTreeMap<_, u32> = BTreeMap::new();
            functions
                .into_iter()
                .map(|node| {
                    let contract = contracts.iter().find(|contract| contract.span.contains(node.span));
                    let contract = contract.map_or("", |contract| contract.name.as_str());
                    let count = namesakes.entry((contract, node.kind, &node.name, node.selector)).or_default();
                    *count += 1;
                    FunctionEntry {
                        span: node.span,
                        contract,
                        name: digest((node.kind, &node.name, node.selector, *count)),
                    }
                })
                .collect()
        });
        Self { build, all: all.collect() }
    }

    /// The function that contains a range.
    fn index(&self, source: SourceId, span: Span) -> Option<usize> {
        let functions = &self.all[source.0 as usize];
        let before = functions.partition_point(|function| function.span.start <= span.start);
        before.checked_sub(1).filter(|index| functions[*index].span.contains(span))
    }

    /// Identifies a block's function relative to the compiled contract, so that renaming the contract changes nothing.
    /// `None` for compiler-generated code.
    pub(super) fn owner(&self, program: &Program, contract: &Contract, block: usize) -> Option<u64> {
        let (of, name) = self.names(self.key(program, block)?);
        Some(digest((if of == contract.name { "" } else { of }, name)))
    }

    /// The function that a block belongs to, if any.
    pub(super) fn key(&self, program: &Program, block: usize) -> Option<FunctionKey> {
        let mut elements = program.instructions_of(&program.blocks[block]).iter().filter_map(|i| program.element(i.pc));
        elements.find_map(|element| {
            let source = element.source?;
            Some(FunctionKey(source, self.index(source, element.span)?))
        })
    }

    fn text(&self, source: SourceId, span: Span) -> &'a str {
        span.text(&self.build.source(source).text)
    }

    /// Digests of the source text of each function, without comments and spaces, by contract and name.
    pub(super) fn texts(&self) -> HashMap<(&'a str, u64), u64> {
        let mut texts = HashMap::new();
        for (source, functions) in (0..).map(SourceId).zip(&self.all) {
            for function in functions {
                let text = digest(without_comments(self.text(source, function.span)));
                texts.insert((function.contract, function.name), text);
            }
        }
        texts
    }

    /// The function's key in [`Functions::texts`].
    pub(super) fn names(&self, FunctionKey(source, index): FunctionKey) -> (&'a str, u64) {
        let function = &self.all[source.0 as usize][index];
        (function.contract, function.name)
    }

    /// A digest of the text of a function, with its identifiers numbered in the order of their first occurrence: renaming does
    /// not change it.
    pub(super) fn normalized_digest(&self, FunctionKey(source, index): FunctionKey) -> u64 {
        let mut numbers: HashMap<&str, usize> = HashMap::new();
        let parts = tokens(self.text(source, self.all[source.0 as usize][index].span)).into_iter().map(|token| {
            if !token.is_word() || token.text.starts_with(|first: char| first.is_ascii_digit()) {
                return digest(token.text);
            }
            let next = numbers.len();
            digest(*numbers.entry(token.text).or_insert(next))
        });
        digest(Vec::from_iter(parts))
    }

    /// A digest of the source text of a block's instructions, without comments. Each range is cut at its first `{`,
    /// since the body belongs to other blocks.
    pub(super) fn source_digest(&self, program: &Program, block: usize) -> u64 {
        let elements = program.instructions_of(&program.blocks[block]).iter().filter_map(|i| program.element(i.pc));
        let mut places: Vec<(SourceId, Span)> =
            elements.filter_map(|element| Some((element.source?, element.span))).collect();
        places.sort_unstable();
        places.dedup();
        let texts = places
            .into_iter()
            .map(|(source, span)| without_comments(self.text(source, span).split('{').next().unwrap_or_default()));
        digest(texts.collect::<Vec<_>>())
    }
}
