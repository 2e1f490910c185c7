//! What a branch of the source decided in one run: its condition, what that was, and what was compared.

use super::compared::Compared;
use crate::{
    compile::{Decision, SourceId, SourceRange},
    evm::Branch,
    harness::Harness,
};

/// A branch that a run took.
pub(super) struct Decided<'a> {
    pub(super) source: SourceId,
    pub(super) decision: &'a Decision,
    /// Whether the condition was true.
    pub(super) holds: bool,
    /// What was compared, if the condition is one comparison.
    pub(super) compared: Option<Compared>,
}

impl<'a> Decided<'a> {
    /// Of a branch that ran as the code of `original`; none if it is not one of the source, or if it is not certain what its condition was.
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
