//! The [`Syntax`] of a build is an index of its syntax trees by range and by declaration: the node at exactly a range, the
//! definition that a call names, and the functions that a frame may have been called for.

use bellwether_evm::code::Program;
use bellwether_source::compile::{Build, Node, NodeKind, SourceId, SourceRange};
use bellwether_syntax as syntax;
use std::collections::BTreeMap;

/// An index of the nodes of all sources.
#[derive(Debug, Default)]
pub(super) struct Syntax {
    /// Nodes by the range that they cover exactly.
    exact: BTreeMap<SourceRange, Vec<u32>>,
}

impl Syntax {
    /// Indexes the trees of a build.
    pub(super) fn of(build: &Build) -> Self {
        let mut syntax = Self::default();
        for (index, source) in (0..).zip(&build.sources) {
            let id = SourceId(index);
            for (at, node) in (0..).zip(&source.semantics.nodes) {
                syntax.exact.entry((id, node.span)).or_default().push(at);
            }
        }
        syntax
    }

    /// The nodes that cover exactly this range.
    pub(super) fn exact<'a>(&'a self, build: &'a Build, (source, span): SourceRange) -> impl Iterator<Item = &'a Node> {
        let nodes = &build.source(source).semantics.nodes;
        self.exact.get(&(source, span)).into_iter().flatten().map(|at| &nodes[*at as usize])
    }

    /// The node of this kind that covers exactly this range.
    pub(super) fn exact_of<'a>(&'a self, build: &'a Build, range: SourceRange, kind: NodeKind) -> Option<&'a Node> {
        self.exact(build, range).find(|node| node.kind == kind)
    }

    /// The function or modifier that the call or invocation at exactly this range refers to.
    pub(super) fn named(&self, build: &Build, site: SourceRange) -> Option<SourceRange> {
        self.exact(build, site).find(|node| matches!(node.kind, NodeKind::Call | NodeKind::Invocation))?;
        let semantics = build.semantics();
        // An invocation without arguments has the range of its name.
        let node = semantics.at(site);
        let name = match node.syntax() {
            syntax::Syntax::Call(call) => call.function(),
            syntax::Syntax::Invocation { modifier, .. } => modifier,
            _ => node,
        };
        semantics.definitions(name).into_iter().find(|definition| definition.as_function().is_some())?.range()
    }

    /// Whether `definition` is `other` or overrides it: it has the same name, in a derived contract. A call of `other`
    /// may then run it.
    pub(super) fn stands_for(&self, build: &Build, definition: SourceRange, other: SourceRange) -> bool {
        if definition == other {
            return true;
        }
        let semantics = build.semantics();
        let [definition, other] = [definition, other].map(|range| semantics.at(range));
        definition.as_function().is_some()
            && definition.name() == other.name()
            && semantics.with_bases(definition.enclosing_contract()).iter().skip(1).any(|base| *base == other.parent())
    }

    /// Whether two functions have the same sequence of node kinds, as functions with identical code do.
    pub(super) fn is_alike(&self, build: &Build, one: SourceRange, other: SourceRange) -> bool {
        let kinds = |(source, span): SourceRange| {
            let nodes = build.source(source).semantics.nodes.iter().filter(|node| span.contains(node.span));
            nodes.map(|node| node.kind).collect::<Vec<_>>()
        };
        kinds(one) == kinds(other)
    }

    /// The functions, and the modifiers that they invoke.
    pub(super) fn with_modifiers(&self, build: &Build, functions: &[SourceRange]) -> Vec<SourceRange> {
        let mut all = functions.to_vec();
        for (source, span) in functions {
            let invocations = build.source(*source).semantics.nodes.iter();
            let invocations = invocations.filter(|node| node.kind == NodeKind::Invocation && span.contains(node.span));
            let modifiers = invocations.filter_map(|node| self.named(build, (*source, node.span)));
            all.extend(
                modifiers.filter(|(source, span)| self.exact_of(build, (*source, *span), NodeKind::Modifier).is_some()),
            );
        }
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Whether a function is one of these, or a modifier that one of them invokes.
    pub(super) fn is_among(&self, build: &Build, function: SourceRange, functions: &[SourceRange]) -> bool {
        self.with_modifiers(build, functions).iter().any(|other| self.stands_for(build, function, *other))
    }
}

/// Whether the function with this selector has the name of a state variable. Before 0.6 the AST does not mark getters.
pub(super) fn names_variable(build: &Build, program: &Program, selector: Option<[u8; 4]>) -> bool {
    let function =
        build.contract(program.contract).abi.functions().find(|function| Some(function.selector().0) == selector);
    let contracts = build.sources.iter().flat_map(|source| &source.semantics.declarations.contracts);
    function
        .is_some_and(|function| contracts.flat_map(|contract| &contract.variables).any(|it| it.name == function.name))
}

/// The function or modifier that a range lies in.
pub(super) fn function_around(build: &Build, (source, span): SourceRange) -> Option<SourceRange> {
    build.source(source).semantics.function_at(span).map(|node| (source, node.span))
}
