//! A source-level branch in one run: its condition, result and operands.

use super::compared::Compared;
use bellwether_evm::evm::Branch;
use bellwether_source::compile::{Decision, SourceId, SourceRange};
use bellwether_world::harness::Harness;

/// A branch that a run took.
pub(super) struct Decided<'a> {
    pub(super) source: SourceId,
    pub(super) decision: &'a Decision,
    /// Whether the condition was true.
    pub(super) holds: bool,
    /// The operands, if the condition is a single comparison.
    pub(super) compared: Option<Compared>,
}

impl<'a> Decided<'a> {
    /// Resolves a branch, whose source range before optimizer merging is `original`. `None` if the branch is
    /// compiler-generated or its result is uncertain.
    pub(super) fn of(
        harness: &'a Harness,
        branch: &Branch,
        original: impl FnOnce() -> Option<SourceRange>,
    ) -> Option<Self> {
        if !branch.in_source {
            return None;
        }
        let program = harness.programs.get(branch.program);
        let (source, span) = program.range(branch.pc)?;
        let file = harness.build.source(source);
        let decision = file.ast.decision_at(span)?;
        let holds = program.result_of_side(decision, source, branch.pc, branch.taken)?;
        let (source, span) = original()?;
        let decision = harness.build.source(source).ast.decision_at(span)?;
        let compared = Compared::of_branch(harness, (source, decision.condition), branch, holds);
        Some(Self { source, decision, holds, compared })
    }
}
