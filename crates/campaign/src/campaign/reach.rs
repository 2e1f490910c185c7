//! Coverage split by caller: the fuzzer's own calls, or the project's tests.

use super::model::Campaign;
use bellwether_evm::code::{BlockId, ProgramId};
use bellwether_fuzzer::{Callers, Session};
use bellwether_source::compile::{Build, SourceRange};
use bellwether_world::world::{inherited_definition, recorded::History};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

impl Campaign {
    /// The sessions on a build in which these callers run.
    fn sessions_of(&self, build: &Arc<Build>, callers: Callers) -> Vec<Arc<Session>> {
        let is_theirs = |it: &&Arc<Session>| Arc::ptr_eq(&it.harness.build, build) && it.coverage_of(callers).is_some();
        self.sessions().values().filter(is_theirs).cloned().collect()
    }

    /// The recordings on a build, if these callers include tests.
    fn histories_of(&self, build: &Arc<Build>, callers: Callers) -> Vec<Arc<History>> {
        let sessions = self.sessions_of(build, Callers::All).into_iter().filter(|_| callers == Callers::Tests);
        let histories =
            sessions.filter_map(|it| it.harness.recorded().map(|it| (it.history.file.clone(), it.history.clone())));
        BTreeMap::from_iter(histories).into_values().collect()
    }

    /// A predicate for the blocks that these callers have entered.
    pub fn entered(&self, build: &Arc<Build>, callers: Callers) -> impl Fn(ProgramId, BlockId) -> bool + use<> {
        let (sessions, histories) = (self.sessions_of(build, callers), self.histories_of(build, callers));
        move |program, block| {
            sessions.iter().filter_map(|session| session.coverage_of(callers)).any(|it| it.has_block(program, block))
                || histories.iter().any(|it| it.has_block(program, block))
        }
    }

    /// The external functions that have returned without a revert, in calls of the fuzzer or of tests.
    pub fn succeeded(&self, build: &Arc<Build>, callers: Callers) -> BTreeSet<SourceRange> {
        let (sessions, mut functions) = (self.sessions_of(build, callers), BTreeSet::new());
        for session in &sessions {
            functions.extend(&*session.shared.succeeded_functions.lock());
        }
        functions.extend(self.histories_of(build, callers).iter().flat_map(|it| &it.returned));
        let sessions = self.sessions_of(build, Callers::All);
        let definition = |(program, selector): (ProgramId, [u8; 4])| {
            let programs = &sessions[0].harness.programs;
            let contract = programs.get(program).contract;
            let is_declared =
                build.contract(contract).abi.functions().any(|function| function.selector().0 == selector);
            let candidates = programs.definitions(build).with_selector(selector);
            is_declared.then(|| inherited_definition(build, contract, candidates)).flatten()
        };
        functions.into_iter().filter_map(definition).collect()
    }

    /// The number of the fuzzer's own calls, and of those that reverted.
    pub fn calls_and_reverts(&self, build: &Arc<Build>) -> (u64, u64) {
        let (mut calls, mut reverts) = (0, 0);
        for session in self.sessions_of(build, Callers::Fuzzer).iter().filter(|session| !session.is_support()) {
            for record in session.call_records().0.values() {
                calls += record.calls;
                reverts += record.calls - record.succeeded;
            }
        }
        (calls, reverts)
    }
}
