//! Makes the harness of a contract in the world of a recording.

use super::Harness;
use crate::{
    input::Setup,
    world::recorded::{History, RecordedSeed, RecordedWorld},
};
use bellwether_evm::{code::Programs, evm::Instruments};
use bellwether_source::compile::{Build, ContractId};
use std::{path::Path, sync::Arc};

impl Harness {
    /// `None` if no recorded fixture deploys the contract on the history's build.
    pub fn recorded_in(history: &Arc<History>, contract: ContractId) -> Option<Self> {
        let (plan, recorded) = RecordedWorld::plan(history, contract)?;
        Some(Self { recorded: Some(recorded), ..Self::observed(&history.build, &history.programs, contract, plan) })
    }

    /// Reads the recording `file` of the project at `root`. The error says why it gives the contract no world.
    pub fn recorded_at(
        root: &Path,
        file: &str,
        (build, programs): (&Arc<Build>, &Arc<Programs>),
        contract: ContractId,
    ) -> Result<Self, String> {
        let history = Arc::new(History::of_file(root, file, (build, programs))?);
        Self::recorded_in(&history, contract).ok_or_else(|| {
            let cause = history
                .problems
                .iter()
                .min_by_key(|problem| problem.contract != Some(contract))
                .map(|it| format!(" ({})", it.why));
            format!(
                "it no longer deploys a {}{}; run `bellwether record` again",
                build.contract(contract).name,
                cause.unwrap_or_default()
            )
        })
    }

    /// The harness of a contract of another build, in the same recording.
    pub fn recorded_on(&self, build: &Arc<Build>, programs: &Arc<Programs>, contract: ContractId) -> Option<Self> {
        let History { file, recording, .. } = &*self.recorded()?.history;
        Self::recorded_in(&Arc::new(History::new(build, programs, file, recording).ok()?), contract)
    }

    /// The recording that makes the world, if one does.
    pub fn recorded(&self) -> Option<&RecordedWorld> {
        self.recorded.as_ref()
    }

    /// The name of the test contract, or the file of the recording, that makes a production contract's world.
    pub fn observed_in(&self) -> Option<&str> {
        self.suite().map(|it| it.name.as_str()).or(self.recorded().map(|it| it.history.file.as_str()))
    }

    /// Words the result of [`observed_in`](Self::observed_in).
    pub fn describe_observed(origin: &str) -> String {
        match Self::is_recording(origin) {
            true => format!("the world of the recording {origin}"),
            false => format!("the world that setUp() of {origin} makes"),
        }
    }

    /// Whether the origin of a world is a recording, and not a test contract or its source.
    pub fn is_recording(origin: &str) -> bool {
        crate::recording::is_recording(origin.as_ref())
    }

    /// The recorded tests, which are translated on first use.
    pub fn recorded_seeds(&self) -> &[RecordedSeed] {
        self.recorded().map_or(&[], |recorded| {
            recorded.seeds(self.as_set_up_world(), || {
                let mut executor = self.executor();
                executor.set_instruments(&Instruments { calls: true, ..Instruments::default() });
                executor
            })
        })
    }

    /// Whether a setup starts with a whole fixture of the current recording.
    pub(super) fn has_recorded_fixture(&self, setup: &Setup) -> bool {
        let fixture = &setup.steps()[..setup.steps().len() - self.test_steps(setup).len()];
        fixture == self.setup.steps()
            || self.recorded_seeds().iter().any(|seed| !seed.is_broken && seed.setup.steps() == fixture)
    }
}
