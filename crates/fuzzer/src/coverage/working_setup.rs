//! The setup that is written out for the user. The fuzzer may deploy a contract that the planner could not.

use super::survey::ContractSurvey;
use bellwether_search::corpus::Shared;
use bellwether_world::{
    input::{Sequence, Setup, SetupStep},
    world::World,
};
use std::sync::Arc;

impl ContractSurvey {
    /// The planned setup if it deploys the contract, or else the closest one in the corpus.
    pub fn working_setup(&self) -> Option<Setup> {
        let (harness, mut is_deployed) = (&self.harness, false);
        let planned = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
        harness.run(&mut harness.executor(), &planned, |step| {
            is_deployed = step.after.has_code(harness.calls.main().address);
        });
        if is_deployed {
            return Some(planned.setup);
        }
        let corpus = self.session.upgrade().filter(|it| Arc::ptr_eq(&it.harness, harness))?.shared.shared();
        let setups = corpus.iter().map(|shared| match shared {
            Shared::Entry(entry) => &*entry.state.setup,
            Shared::State(state) => &*state.setup,
        });
        let is_ordinary = |step: &SetupStep| match step {
            SetupStep::Deploy(deployment) => deployment.sender == World::owner(),
            SetupStep::Call(call) => call.is_plain(),
        };
        let distance =
            |setup: &&Setup| planned.setup.steps().iter().filter(|step| !setup.steps().contains(step)).count();
        setups.filter(|setup| setup.steps().iter().all(is_ordinary)).min_by_key(distance).cloned()
    }
}
