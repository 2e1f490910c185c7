//! Locates an INVALID, which solc before 0.8 emits for every `assert` and compiler check. It maps to the checked
//! expression, also in optimized code, unless the optimizer has merged that code: see [`FramePosition`].
//!
//! The kind of check follows from the AST node at exactly that range. An enum's range is checked wherever a value is
//! used, and is recognised by the comparison with the number of members. Only a call of a function pointer jumps to the
//! INVALID.

use super::{
    frame_position::{FramePosition, RunningFunction, Walker, place, shared},
    guard::{call_of_guard, is_guard},
    syntax::{Syntax, function_around, names_variable},
};
use crate::{
    oracle::execution::Execution,
    proof::{Cause, Place},
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::{Block, BlockId, Exit, Program, ProgramId},
    evm::Failure,
};
use bellwether_source::compile::{Build, NodeKind, SourceRange, Span};
use bellwether_syntax as syntax;
use revm::bytecode::opcode;
use std::collections::{BTreeMap, BTreeSet};

/// A location, with the kind of its expression if known.
pub(super) type FoundPlace = Option<(Place, Option<NodeKind>)>;

/// Program, byte offset, previous block, selector of the call, and position of the frame.
type InvalidKey = (ProgramId, u32, Option<BlockId>, Option<[u8; 4]>, FramePosition);

/// Expressions whose check maps to their own range.
const CHECKS: [NodeKind; 5] =
    [NodeKind::Assert, NodeKind::Division, NodeKind::Index, NodeKind::Pop, NodeKind::Conversion];
/// The most cached locations. Heuristic.
const MAX_KNOWN: usize = 4096;

/// The cached locations of INVALIDs, and the indices used to find them.
#[derive(Debug)]
pub(super) struct Invalids {
    syntax: Syntax,
    shared: BTreeMap<ProgramId, BTreeSet<SourceRange>>,
    selected: BTreeMap<(ProgramId, Option<[u8; 4]>), Vec<SourceRange>>,
    known: BTreeMap<InvalidKey, FoundPlace>,
}

impl Invalids {
    pub(super) fn new(build: &Build) -> Self {
        let syntax = Syntax::of(build);
        Self { syntax, shared: BTreeMap::new(), selected: BTreeMap::new(), known: BTreeMap::new() }
    }

    /// The location and cause of a failure.
    pub(super) fn find(&mut self, execution: &Execution<'_>, failure: &Failure) -> Option<(Place, Cause)> {
        let build = execution.build;
        let program = execution.programs.get(failure.program);
        let (failing, way) = failure.history.split_last()?;
        let shared = &*self.shared.entry(failure.program).or_insert_with(|| shared(build, program, &self.syntax));
        if self.selected.len() > MAX_KNOWN {
            // A contract with a fallback function is called with any selector.
            self.selected.clear();
        }
        let selected = self.selected.entry((failure.program, failure.selector)).or_insert_with(|| {
            failure.selector.map_or_else(Vec::new, |selector| {
                build.semantics().view(build.contract(program.contract)).selected(selector)
            })
        });
        let optimized = build.contract(program.contract).is_optimized();
        let walker = Walker { build, program, syntax: &self.syntax, selected };
        let mut position = FramePosition { function: RunningFunction::Outermost, merge: None };
        if optimized || place(program, failure.pc).is_none() {
            position = walker.walk(way);
        }
        let before = way.last().copied();
        let key = (failure.program, failure.pc, before, failure.selector, position);
        let found = match self.known.get(&key) {
            Some(known) => *known,
            None => {
                let look =
                    InvalidSearch { build, program, syntax: &self.syntax, selected, shared, optimized, position };
                // The optimizer may merge a getter's check with that of a function.
                let is_getter = selected.is_empty() && names_variable(build, program, failure.selector);
                let found = look.locate(failure.pc, *failing, before).filter(|_| !is_getter);
                if self.known.len() < MAX_KNOWN {
                    self.known.insert(key, found);
                }
                found
            }
        };
        found.map(|(place, kind)| match kind {
            Some(NodeKind::Assert) if is_guard(build, &place) => (call_of_guard(&walker, way, place), Cause::Guard),
            _ => (place, Cause::Invalid(kind)),
        })
    }
}

/// The search for the location of one INVALID.
struct InvalidSearch<'a> {
    build: &'a Build,
    program: &'a Program,
    syntax: &'a Syntax,
    selected: &'a [SourceRange],
    shared: &'a BTreeSet<SourceRange>,
    /// Whether the optimizer ran, and so may have merged code.
    optimized: bool,
    position: FramePosition,
}

impl InvalidSearch<'_> {
    fn locate(&self, pc: u32, failing: BlockId, before: Option<BlockId>) -> FoundPlace {
        // A failure in a generated getter is not a bug.
        let is_getter = |at: SourceRange| match function_around(self.build, at) {
            Some(function) => self.syntax.exact_of(self.build, function, NodeKind::Getter).is_some(),
            None => !CHECKS.iter().any(|kind| self.syntax.exact_of(self.build, at, *kind).is_some()),
        };
        self.check(pc, failing, before).filter(|(place, _)| !is_getter((place.source, place.span)))
    }

    fn check(&self, pc: u32, failing: BlockId, before: Option<BlockId>) -> FoundPlace {
        let before = before.map(|id| self.program.block(id));
        let first = self.program.instructions_of(self.program.block(failing)).first();
        let jumped_to = first.is_some_and(|instruction| instruction.opcode == opcode::JUMPDEST);
        if let Some(call) = before.filter(|block| jumped_to && block.exit == Exit::Jump) {
            let at = place(self.program, call.last);
            if let Some(at) = at.filter(|at| self.syntax.exact_of(self.build, *at, NodeKind::Call).is_some()) {
                return self.resolve(at, Some(NodeKind::Call), false);
            }
        }
        let guard = before.filter(|block| !jumped_to && block.exit == Exit::Branch);
        let of_enum = guard.is_some_and(|guard| self.compares_with_members(guard)).then_some(NodeKind::Conversion);
        let Some(at) = place(self.program, pc).or_else(|| place(self.program, guard?.last)) else {
            // Compiler-generated code. Of its checks, only those of encoded enums are reported.
            return self
                .functions()
                .first()
                .map(|at| place_of(self.build, *at))
                .zip(of_enum)
                .map(|(at, kind)| (at, Some(kind)));
        };
        let exact = CHECKS.into_iter().find(|kind| self.syntax.exact_of(self.build, at, *kind).is_some());
        let kind = exact.or(of_enum).filter(|_| !self.is_assembly(at));
        self.resolve(at, kind, exact.is_some())
    }

    /// The location of the code, or the best approximation if it was merged with other code.
    fn resolve(&self, at: SourceRange, kind: Option<NodeKind>, is_exact: bool) -> FoundPlace {
        let Some(merge) = self.merge(at) else { return Some((place_of(self.build, at), kind)) };
        let functions = self.functions();
        // If the running function is unknown, do not search the outermost function.
        let own = if self.position.function == RunningFunction::Unknown { &[][..] } else { &functions };
        let all = self.syntax.with_modifiers(self.build, own);
        let inside = |range: SourceRange| all.iter().any(|of| of.0 == range.0 && of.1.contains(range.1));
        // Look for the same text at the same offset from where the path entered merged code.
        if let Some((from, to)) = merge
            && let Some(twin) = shift(at, from, to)
            && inside(twin)
            && self.text(twin) == self.text(at)
            && self.syntax.exact(self.build, twin).next().is_some()
        {
            return Some((place_of(self.build, twin), kind));
        }
        if let (Some(kind), true) = (kind, is_exact) {
            let mut candidates = all.iter().flat_map(|(source, span)| {
                let nodes = self.build.source(*source).semantics.nodes.iter();
                nodes.filter(|node| node.kind == kind && span.contains(node.span)).map(|node| (*source, node.span))
            });
            if let (Some(only), None) = (candidates.next(), candidates.next()) {
                return Some((place_of(self.build, only), Some(kind)));
            }
        }
        let outer = functions.first().copied();
        let nearest = merge.map(|(from, _)| function_around(self.build, from).unwrap_or(from));
        outer.or(nearest).map(|at| (place_of(self.build, at), kind))
    }

    /// `Some` if the code may be merged, with the jump that entered it if that is known.
    fn merge(&self, at: SourceRange) -> Option<Option<(SourceRange, SourceRange)>> {
        if !self.optimized {
            return None;
        }
        if let Some(merge) = self.position.merge {
            return Some(Some((merge.from, merge.to)));
        }
        if self.position.function != RunningFunction::Unknown {
            return None;
        }
        let function = function_around(self.build, at)?;
        let known = self.syntax.is_among(self.build, function, self.selected) || !self.shared.contains(&function);
        (!known).then_some(None)
    }

    /// The definitions of the functions that may be running.
    fn functions(&self) -> Vec<SourceRange> {
        match self.position.function {
            RunningFunction::Called(range) => vec![range],
            // Without a selector, the frame may run a constructor or a fallback function.
            RunningFunction::Outermost | RunningFunction::Unknown => self.selected.to_vec(),
        }
    }

    fn text(&self, (source, span): SourceRange) -> &str {
        span.text(&self.build.source(source).text)
    }

    /// Whether the INVALID is written in assembly.
    fn is_assembly(&self, at: SourceRange) -> bool {
        let node = self.build.semantics().around(at);
        node.ancestors().any(|node| matches!(node.syntax(), syntax::Syntax::Assembly(_)))
    }

    /// Whether a block ends by comparing a word with the number of an enum's members.
    fn compares_with_members(&self, guard: &Block) -> bool {
        let [rest @ .., _push, _jump] = self.program.instructions_of(guard) else { return false };
        let rest =
            &rest[rest.iter().rposition(|i| i.opcode != opcode::ISZERO).map_or(0, |last| last + 1).saturating_sub(3)..];
        let Some(compare) = rest.iter().rfind(|i| matches!(i.opcode, opcode::LT | opcode::GT)) else { return false };
        let more = u64::from(compare.opcode == opcode::GT);
        let members: BTreeSet<U256> = rest
            .iter()
            .filter_map(|i| i.pushed(&self.program.code))
            .flat_map(|pushed| [pushed.wrapping_add(U256::from(more)), pushed])
            .collect();
        let enums = self.build.sources.iter().flat_map(|source| &source.semantics.declarations.enums);
        enums.map(|(_, members)| U256::from(members.len())).any(|count| members.contains(&count))
    }
}

fn place_of(build: &Build, (source, span): SourceRange) -> Place {
    Place::of(build, source, span)
}

/// The range with the same offset from `from` as `at` has from `to`.
fn shift(at: SourceRange, from: SourceRange, to: SourceRange) -> Option<SourceRange> {
    if at.0 != to.0 {
        return None;
    }
    let start = (i64::from(at.1.start) - i64::from(to.1.start)) + i64::from(from.1.start);
    let start = u32::try_from(start).ok()?;
    Some((from.0, Span::new(start, start.checked_add(at.1.len())?)))
}
