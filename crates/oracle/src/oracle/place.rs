//! Locates a failure at the smallest expression that can fail this way. The search walks back from the failing block
//! along the executed path, to the first instruction that lies in a matching expression. The failing block itself maps
//! to generated code or to the whole contract, and so may the check before it.
//!
//! An INVALID maps to its check, and is handled separately: see `invalid`. Any other location is then corrected for
//! code that the optimizer has merged: see `merged`.

mod backtrace;
mod frame_position;
mod guard;
mod invalid;
mod merged;
mod syntax;
mod traced;

pub(crate) use self::{
    merged::{Located, MergedCode, Path},
    traced::TracedFrames,
};

use self::invalid::{FoundPlace, Invalids};
use super::execution::Execution;
use crate::{
    experiment::panics::Proofs,
    proof::{Cause, Place},
};
use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::{Failure, FailureKind},
};
use bellwether_source::compile::{FileSemantics, Jump, Node, NodeKind, SourceRange};
use bellwether_syntax::Syntax;
use std::collections::BTreeMap;

/// Program, byte offset, kind of failure, selector of the call, and the blocks that led there.
type FailureKey = (ProgramId, u32, FailureKind, Option<[u8; 4]>, Vec<u32>);

/// Where a program reads a block value.
#[derive(Debug, Clone, Copy)]
pub(super) struct ReadSite {
    pub(super) block: BlockId,
    pub(super) place: Place,
    /// Whether the value is a block's hash or randomness.
    pub(super) is_random: bool,
}

/// A location according to the source map, and the number of blocks that ran after its block.
type MappedPlace = Option<(Located, usize)>;

/// An expression that is looked for around a failure.
pub(super) struct Sought<'a> {
    /// Whether an expression of this kind matches.
    pub(super) fits: &'a dyn Fn(NodeKind) -> bool,
    /// Whether the failing instruction is part of the expression. Otherwise the expression precedes the failing block.
    pub(super) includes_instruction: bool,
    /// Narrows the match where the source map is too coarse.
    pub(super) narrow: for<'n> fn(&'n FileSemantics, &'n Node) -> &'n Node,
}

/// A cache of locations. The same path to the same instruction always gives the same location.
#[derive(Debug, Default)]
pub(super) struct Places {
    known: BTreeMap<FailureKey, MappedPlace>,
    merged: MergedCode,
    /// Created on the first INVALID.
    invalids: Option<Invalids>,
    /// The instructions that read a block value, by program and kind of value.
    pub(super) block_reads: BTreeMap<(ProgramId, u8), Vec<ReadSite>>,
    /// The head of each contract that cannot send ether.
    pub(super) frozen: BTreeMap<ProgramId, Option<Place>>,
    /// The functions that panic in every call.
    pub(super) proofs: Proofs,
}

/// The basic blocks that the walk back examines. Heuristic: a generated check may span several.
const MAX_BLOCKS_BACK: usize = 12;
/// The most cached locations. Heuristic.
const MAX_KNOWN: usize = 4096;

impl Places {
    /// The location and cause of a failing check; `None` for other trace events.
    pub(super) fn check(&mut self, execution: &Execution<'_>, failure: &Failure) -> Option<(Place, Cause)> {
        let cause = match failure.kind {
            FailureKind::Panic(code) => Cause::Panic(code),
            FailureKind::Invalid if !is_through_ir(execution, failure) => {
                let invalids = self.invalids.get_or_insert_with(|| Invalids::new(execution.build));
                return invalids.find(execution, failure);
            }
            FailureKind::Invalid => Cause::Invalid(None),
            FailureKind::Event => Cause::Event,
            FailureKind::Write(_)
            | FailureKind::CallOut { .. }
            | FailureKind::TokenMove { .. }
            | FailureKind::FailedCall { .. }
            | FailureKind::Refused { .. }
            | FailureKind::WildJump { .. }
            | FailureKind::Delegate { .. }
            | FailureKind::Destroy { .. }
            | FailureKind::DelegatedWrite { .. }
            | FailureKind::Cheatcode { .. }
            | FailureKind::Wrap(_)
            | FailureKind::PlacedWrite(_) => return None,
        };
        // An event is emitted by the failing instruction itself; a check stands in front of the block that fails.
        let sought = Sought {
            fits: &|kind| can_fail(cause, kind),
            includes_instruction: cause == Cause::Event,
            narrow: |_, node| node,
        };
        self.find(execution, failure, &sought).map(|(place, kind)| match cause {
            Cause::Invalid(_) => (place, Cause::Invalid(kind)),
            _ => (place, cause),
        })
    }

    /// The location of the sought expression.
    pub(super) fn expression(
        &mut self,
        execution: &Execution<'_>,
        failure: &Failure,
        sought: &Sought<'_>,
    ) -> Option<Place> {
        self.find(execution, failure, sought).map(|(place, _)| place)
    }

    fn find(&mut self, execution: &Execution<'_>, failure: &Failure, sought: &Sought<'_>) -> FoundPlace {
        let way = failure.history.iter().rev().take(MAX_BLOCKS_BACK).map(|block| block.0).collect();
        let key = (failure.program, failure.pc, failure.kind.without_accounts(), failure.selector, way);
        let mapped = self.known.get(&key).copied().unwrap_or_else(|| {
            let mapped = locate(execution, failure, sought);
            if self.known.len() < MAX_KNOWN {
                self.known.insert(key, mapped);
            }
            mapped
        });
        let (mapped, later) = mapped?;
        let Located { range: (source, span), kind } = self.original(execution, failure, mapped, later);
        Some((Place::of(execution.build, source, span), kind))
    }

    /// The expression that actually ran, given that the source map shows `mapped` at `later` blocks before a failure.
    pub(super) fn original(
        &mut self,
        execution: &Execution<'_>,
        failure: &Failure,
        mapped: Located,
        later: usize,
    ) -> Located {
        let path = Path {
            build: execution.build,
            programs: execution.programs,
            visited: &execution.observation().blocks,
            program: failure.program,
            selector: failure.selector,
            blocks: &failure.history[..failure.history.len().saturating_sub(later)],
        };
        self.merged.original(&path, mapped)
    }
}

/// Whether the code was compiled via-IR, which puts checks in helper functions.
fn is_through_ir(execution: &Execution<'_>, failure: &Failure) -> bool {
    execution.build.contract(execution.programs.get(failure.program).contract).is_through_ir()
}

fn locate(execution: &Execution<'_>, failure: &Failure, sought: &Sought<'_>) -> MappedPlace {
    let program = execution.programs.get(failure.program);
    let fits = |node: &Node| (sought.fits)(node.kind);
    let own = sought.includes_instruction.then_some((failure.pc, 0));
    let blocks = failure.history.iter().rev().enumerate().skip(1).take(MAX_BLOCKS_BACK);
    // The deciding instruction ends its block, but the optimizer may have kept only the ranges of earlier ones.
    let before = blocks.flat_map(|(later, block)| {
        program.instructions_of(program.block(*block)).iter().rev().map(move |instruction| (instruction.pc, later))
    });
    let way: Vec<(SourceRange, usize)> =
        own.into_iter().chain(before).filter_map(|(pc, later)| Some((program.range(pc)?, later))).collect();
    for ((source, span), later) in &way {
        let file = &execution.build.source(*source).semantics;
        if let Some(node) = file.smallest(*span, fits) {
            if node.kind == NodeKind::Assert && has_passed(execution, failure, (*source, node.span), *later) {
                let function = file.function_at(node.span).unwrap_or(node);
                return Some((Located { range: (*source, function.span), kind: None }, *later));
            }
            let node = (sought.narrow)(file, node);
            // Before 0.6 the AST has only the whole assembly block, while the source map has the instruction.
            let is_assembly =
                matches!(execution.build.semantics().at((*source, node.span)).syntax(), Syntax::Assembly(_));
            let is_instruction = is_assembly && names_instruction(span.text(&execution.build.source(*source).text));
            let span = if is_instruction { *span } else { node.span };
            return Some((Located { range: (*source, span), kind: Some(node.kind) }, *later));
        }
    }
    // The remaining ranges cover a whole function or contract. Use the called function's only matching expression, or
    // else the function.
    let called = |node: &Node| node.selector.is_some() && node.selector == failure.selector;
    for ((source, span), later) in &way {
        let file = &execution.build.source(*source).semantics;
        let of_contract = file.contract_at(*span);
        let by_selector =
            || file.nodes.iter().find(|node| called(node) && of_contract.is_some_and(|of| of.span.contains(node.span)));
        let Some(function) = file.function_at(*span).or_else(by_selector) else { continue };
        let mut inside = file.nodes.iter().filter(|node| function.span.contains(node.span) && fits(node));
        let (span, kind) = match (inside.next(), inside.next()) {
            (Some(node), None) => (node.span, Some(node.kind)),
            _ => (function.span, None),
        };
        return Some((Located { range: (*source, span), kind }, *later));
    }
    // There is no AST, or no matching node. Use the smallest range on the path, and take its kind from the text.
    let (range @ (source, span), later) = way.iter().min_by_key(|((_, span), _)| span.len()).copied()?;
    let text = span.text(&execution.build.source(source).text);
    let kind = text.starts_with("assert").then_some(NodeKind::Assert);
    Some((Located { range, kind }, later))
}

/// Whether the helper of an `assert`, called `later` blocks before a failure, has returned. Optimized via-IR code keeps
/// no range for an assertion that always fails, so the last `assert` on the path may be an earlier one that passed.
fn has_passed(execution: &Execution<'_>, failure: &Failure, assertion: SourceRange, later: usize) -> bool {
    let program = execution.programs.get(failure.program);
    let exits = failure.history.iter().rev().take(later + 1).rev().map(|block| program.block(*block).last);
    let jumps: Vec<_> = exits.filter_map(|pc| Some((program.element(pc)?.jump, program.range(pc)))).collect();
    let contract = execution.build.contract(program.contract);
    contract.is_through_ir()
        && contract.is_optimized()
        && jumps.first() == Some(&(Jump::In, Some(assertion)))
        && jumps[1..].iter().find(|(jump, _)| *jump != Jump::Regular).is_some_and(|(jump, _)| *jump == Jump::Out)
}

/// Whether assembly text begins with a store, a call or `selfdestruct`.
fn names_instruction(text: &str) -> bool {
    let name = text.split('(').next().unwrap_or_default();
    let names = ["sstore", "call", "callcode", "delegatecall", "staticcall", "selfdestruct", "suicide"];
    names.contains(&name.trim_end())
}

fn can_fail(cause: Cause, kind: NodeKind) -> bool {
    match cause {
        Cause::Panic(0x01) => kind == NodeKind::Assert,
        Cause::Panic(0x11) => kind == NodeKind::Arithmetic,
        Cause::Panic(0x12) => kind == NodeKind::Division,
        Cause::Panic(0x21) => kind == NodeKind::Conversion,
        Cause::Panic(0x31) => kind == NodeKind::Pop,
        Cause::Panic(0x32) => kind == NodeKind::Index,
        Cause::Panic(0x51) => kind == NodeKind::Call,
        Cause::Panic(_) | Cause::Collision(..) | Cause::Other(_) => true,
        Cause::Event => kind == NodeKind::Emit,
        Cause::Guard => kind == NodeKind::Call,
        Cause::Invalid(_) => matches!(
            kind,
            NodeKind::Assert
                | NodeKind::Division
                | NodeKind::Index
                | NodeKind::Conversion
                | NodeKind::Pop
                | NodeKind::Call
        ),
    }
}
