//! Source-level branch coverage of a campaign. It is computed once, for a report. The survey, which editors poll, only
//! counts edges.

use super::model::Campaign;
use bellwether_evm::code::Program;
use bellwether_fuzzer::{Callers, session::worlds::Worlds};
use bellwether_source::compile::{Build, SourceRange};
use std::{collections::BTreeMap, sync::Arc};

/// The outcomes of a source branch that were covered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct BranchSurvey {
    /// Whether its condition was ever true.
    pub was_true: bool,
    /// Whether its condition was ever false.
    pub was_false: bool,
}

/// Branch coverage by source range. A branch that was compiled into several programs appears once.
pub type BranchSurveys = BTreeMap<SourceRange, BranchSurvey>;

impl Campaign {
    /// The branch coverage of all code that the sessions on this build may run.
    pub fn branches(&self, build: &Arc<Build>) -> BranchSurveys {
        self.branches_of(build, Callers::All)
    }

    /// Like `branches`, but counts only the edges that `callers` took.
    pub fn branches_of(&self, build: &Arc<Build>, callers: Callers) -> BranchSurveys {
        let sessions = self.sessions().clone();
        let mut surveys = BranchSurveys::new();
        for session in Worlds::of(&sessions).iter().flat_map(|worlds| worlds.sessions()) {
            if Arc::ptr_eq(&session.harness.build, build) {
                for id in session.harness.code() {
                    let program = session.harness.programs.get(*id);
                    add_branches(&mut surveys, build, program, |pc, taken| {
                        session.coverage_of(callers).is_some_and(|it| it.has_edge(*id, pc, taken))
                    });
                }
            }
        }
        surveys
    }
}

/// Adds the branches of a program, with the edges that were reached.
pub fn add_branches(
    surveys: &mut BranchSurveys,
    build: &Build,
    program: &Program,
    has_edge: impl Fn(u32, bool) -> bool,
) {
    for (pc, place) in program.source_jumps(build).iter().filter_map(|pc| Some((*pc, program.range(*pc)?))) {
        let taken_if_true = program.is_taken_if_true(&build.source(place.0).semantics, pc, place);
        let survey = surveys.entry(place).or_default();
        survey.was_true |= has_edge(pc, taken_if_true);
        survey.was_false |= has_edge(pc, !taken_if_true);
    }
}
