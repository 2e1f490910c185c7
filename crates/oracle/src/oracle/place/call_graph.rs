//! The [`CallGraph`] of a program's functions and modifiers. Calls are matched by name, so the graph over-approximates
//! reachability.

use crate::{
    code::Program,
    compile::{Build, ContractKind, Node, NodeKind, SourceId, SourceRange, Span},
    syntax::{Definition, tokens::tokens},
};
use revm::bytecode::opcode;
use std::collections::{BTreeMap, BTreeSet};

/// A function or modifier.
#[derive(Debug, Clone)]
struct Function {
    range: SourceRange,
    selector: Option<[u8; 4]>,
    declaration: Option<i64>,
    contract: Option<Span>,
    /// The position of its contract among the program's bases, the most derived first.
    rank: Option<usize>,
}

#[derive(Debug)]
pub(super) struct CallGraph {
    by_name: BTreeMap<String, Vec<Function>>,
    /// The ranges that have code. A `PUSH` or `JUMPDEST` does not count: it can outlive the code that it belongs to.
    compiled: BTreeSet<SourceRange>,
    source: SourceId,
}

impl CallGraph {
    pub(super) fn of(build: &Build, program: &Program) -> Self {
        let contract = build.contract(program.contract);
        let code = program
            .instructions
            .iter()
            .filter(|it| !matches!(it.opcode, opcode::JUMPDEST | opcode::PUSH0..=opcode::PUSH32));
        let compiled: BTreeSet<SourceRange> = code.filter_map(|it| program.range(it.pc)).collect();
        let sources = build.imported_by(contract.source);
        let bases = build.semantics().bases_of(contract);
        let mut by_name: BTreeMap<String, Vec<Function>> = BTreeMap::new();
        for source in sources {
            let ast = &build.source(source).ast;
            let is_library =
                |name: &str| ast.contract_kinds.iter().any(|it| it.0 == name && it.1 == ContractKind::Library);
            let contracts: Vec<&Node> = ast.nodes.iter().filter(|node| node.kind == NodeKind::Contract).collect();
            for node in ast.nodes.iter().filter(|node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier)) {
                let owner = contracts.iter().find(|contract| contract.span.contains(node.span));
                let rank = owner
                    .and_then(|owner| bases.iter().position(|(of, base)| *of == source && base.name == owner.name));
                if rank.is_some() || owner.is_none_or(|owner| is_library(&owner.name)) {
                    let (range, contract) = ((source, node.span), owner.map(|owner| owner.span));
                    let function =
                        Function { range, selector: node.selector, declaration: node.declaration, contract, rank };
                    by_name.entry(node.name.clone()).or_default().push(function);
                }
            }
        }
        by_name.values_mut().for_each(|functions| functions.sort_by_key(|it| it.rank.unwrap_or(usize::MAX)));
        Self { by_name, compiled, source: contract.source }
    }

    /// Whether an instruction maps to exactly this range.
    pub(super) fn has_code(&self, range: SourceRange) -> bool {
        self.compiled.contains(&range)
    }

    /// The functions that an external call may enter, the most derived first.
    pub(super) fn selected(&self, selector: [u8; 4]) -> Vec<SourceRange> {
        let functions = self.by_name.values().flatten();
        functions.filter(|it| it.selector == Some(selector) && it.rank.is_some()).map(|it| it.range).collect()
    }

    /// The functions that a call may enter: the referenced declaration, and functions of the same name in other
    /// contracts.
    pub(super) fn callees(&self, call: &Node) -> Vec<SourceRange> {
        let named = self.by_name.get(&call.name).map_or(&[][..], Vec::as_slice);
        let exact = named.iter().find(|it| it.declaration == call.declaration);
        let is_overload = |it: &Function| {
            exact.is_some_and(|exact| {
                (exact.range.0, exact.contract) == (it.range.0, it.contract) && exact.range != it.range
            })
        };
        named.iter().filter(|it| !is_overload(it)).map(|it| it.range).collect()
    }

    /// `roots`, followed by the functions and modifiers that they mention, directly or not.
    pub(super) fn reachable(&self, build: &Build, roots: &[SourceRange]) -> Vec<SourceRange> {
        let (mut reached, mut next) = (roots.to_vec(), 0);
        let mut seen: BTreeSet<SourceRange> = roots.iter().copied().collect();
        while let Some((source, span)) = reached.get(next).copied() {
            // The first two tokens declare the name.
            let words = tokens(span.text(&build.source(source).text));
            let mentioned = words.iter().skip(2).filter_map(|word| self.by_name.get(word.text)).flatten();
            reached.extend(mentioned.map(|it| it.range).filter(|range| seen.insert(*range)));
            next += 1;
        }
        reached
    }

    /// Whether `callers` may run a function without naming it: through a pointer, an operator or an import alias.
    pub(super) fn may_be_called_indirectly(
        &self,
        build: &Build,
        function: SourceRange,
        callers: &[SourceRange],
    ) -> bool {
        let file = build.source(function.0);
        let Some(node) = file.ast.function_at(function.1).filter(|node| node.kind == NodeKind::Function) else {
            return false;
        };
        let sources: BTreeSet<SourceId> = callers.iter().map(|it| it.0).chain([function.0, self.source]).collect();
        let is_value = |source: SourceId| {
            let words = tokens(&build.source(source).text);
            words.windows(2).any(|pair| pair[0].text == node.name && !matches!(pair[1].text, "(" | "."))
        };
        !Definition::at(&file.text, node.span).is("external") && sources.into_iter().any(is_value)
    }
}
