//! [`Panics`] are the contracts of one build whose planning or rebasing has panicked. Such a contract may have no session that
//! could record it. Once the rebase ends, its sessions know too.

use bellwether_fork::panics::{Activity, InternalError};
use bellwether_fuzzer::{Event, EventSink};
use bellwether_source::compile::{Build, ContractId};
use parking_lot::Mutex;
use std::{collections::BTreeMap, sync::Arc};

/// A contract that is not checked because of a panic.
#[derive(Debug, Clone)]
pub struct PanickedContract {
    pub build: Arc<Build>,
    pub contract: ContractId,
    pub error: InternalError,
}

pub(super) struct Panics {
    build: Arc<Build>,
    generation: u64,
    listener: EventSink,
    /// The first panic of each contract.
    errors: Mutex<BTreeMap<ContractId, InternalError>>,
}

impl PanickedContract {
    /// Its file and name.
    pub fn qualified_name(&self) -> (&str, &str) {
        self.build.qualified_name(self.contract)
    }

    pub fn name(&self) -> &str {
        self.qualified_name().1
    }
}

impl Panics {
    pub(super) fn new(build: Arc<Build>, generation: u64, listener: EventSink) -> Self {
        Self { build, generation, listener, errors: Mutex::default() }
    }

    /// Does some work on a contract of the build. Its first panic is recorded and reported.
    pub(super) fn contain<T>(
        &self,
        activity: Activity,
        contract: ContractId,
        work: impl FnOnce() -> T,
    ) -> Result<T, InternalError> {
        activity.run(&self.build.contract(contract).name, work).inspect_err(|error| self.report(contract, error))
    }

    pub(super) fn report(&self, contract: ContractId, error: &InternalError) {
        let mut errors = self.errors.lock();
        if errors.contains_key(&contract) {
            return;
        }
        errors.insert(contract, error.clone());
        drop(errors);
        let contract = self.build.contract(contract).name.clone();
        (self.listener)(Event::Panicked { generation: self.generation, contract, report: error.to_string() });
    }

    pub(super) fn has(&self, contract: ContractId) -> bool {
        self.errors.lock().contains_key(&contract)
    }

    pub(super) fn all(&self) -> Vec<PanickedContract> {
        let errors = self.errors.lock().clone().into_iter();
        errors.map(|(contract, error)| PanickedContract { build: self.build.clone(), contract, error }).collect()
    }
}
