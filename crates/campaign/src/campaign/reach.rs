//! Answers which blocks and functions a campaign has reached, split by caller: the fuzzer's own calls, or the project's
//! tests. Recorded tests count as tests.

use super::model::Campaign;
use bellwether_evm::code::{BlockId, ProgramId, Programs};
use bellwether_fuzzer::{Callers, Session};
use bellwether_source::compile::{Build, SourceRange};
use bellwether_world::world::{inherited_definition, recorded::History};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

impl Campaign {
    /// The sessions on a build in which these callers run.
    pub fn sessions_of(&self, build: &Arc<Build>, callers: Callers) -> Vec<Arc<Session>> {
        let mut sessions = Vec::new();
        for session in self.sessions().values() {
            if Arc::ptr_eq(&session.harness.build, build) && session.coverage_of(callers).is_some() {
                sessions.push(Arc::clone(session));
            }
        }
        sessions
    }

    /// The replayed recordings on a build. There are none unless the callers are [`Callers::Tests`].
    fn histories_of(&self, build: &Arc<Build>, callers: Callers) -> Vec<Arc<History>> {
        if callers != Callers::Tests {
            return Vec::new();
        }
        // Several sessions may start from the same recording.
        let mut by_file = BTreeMap::new();
        for session in self.sessions_of(build, Callers::All) {
            if let Some(recorded) = session.harness.recorded() {
                by_file.insert(recorded.history.file.clone(), recorded.history.clone());
            }
        }
        by_file.into_values().collect()
    }

    /// A predicate for the blocks that these callers have entered.
    pub fn entered(&self, build: &Arc<Build>, callers: Callers) -> impl Fn(ProgramId, BlockId) -> bool + use<> {
        let sessions = self.sessions_of(build, callers);
        let histories = self.histories_of(build, callers);
        move |program, block| {
            let mut coverages = sessions.iter().filter_map(|session| session.coverage_of(callers));
            coverages.any(|coverage| coverage.has_block(program, block))
                || histories.iter().any(|history| history.has_block(program, block))
        }
    }

    /// The external functions that have returned without a revert, in calls of the fuzzer or of tests.
    pub fn succeeded(&self, build: &Arc<Build>, callers: Callers) -> BTreeSet<SourceRange> {
        let mut functions: BTreeSet<(ProgramId, [u8; 4])> = BTreeSet::new();
        for session in self.sessions_of(build, callers) {
            functions.extend(session.shared.succeeded_functions.lock().iter());
        }
        for history in self.histories_of(build, callers) {
            functions.extend(&history.returned);
        }
        // The sessions on one build have the same programs.
        let sessions = self.sessions_of(build, Callers::All);
        let Some(session) = sessions.first() else { return BTreeSet::new() };
        let mut definitions = BTreeSet::new();
        for (program, selector) in functions {
            definitions.extend(function_definition(build, &session.harness.programs, program, selector));
        }
        definitions
    }

    /// The number of the fuzzer's own calls, and of those that reverted.
    pub fn calls_and_reverts(&self, build: &Arc<Build>) -> (u64, u64) {
        let mut calls = 0;
        let mut reverts = 0;
        for session in &self.sessions_of(build, Callers::Fuzzer) {
            if session.role.is_support() {
                continue;
            }
            for record in session.call_records().0.values() {
                calls += record.calls;
                reverts += record.calls - record.succeeded;
            }
        }
        (calls, reverts)
    }
}

/// The definition of the function that a program runs for a selector. `None` if the selector is not in its contract's ABI,
/// as for a call that reached the fallback function.
fn function_definition(
    build: &Build,
    programs: &Programs,
    program: ProgramId,
    selector: [u8; 4],
) -> Option<SourceRange> {
    let contract = programs.get(program).contract;
    let is_declared = build.contract(contract).abi.functions().any(|function| function.selector().0 == selector);
    if !is_declared {
        return None;
    }
    let candidates = programs.definitions(build).with_selector(selector);
    inherited_definition(build, contract, candidates)
}
