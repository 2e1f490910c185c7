//! Finds the factories of a contract in a build.

use bellwether_evm::code::{Programs, Stage};
use bellwether_source::compile::{Build, ContractId};

/// The maximum number of factories tried for one contract. Heuristic.
pub(super) const MAX_FACTORIES: usize = 3;

/// The contracts whose functions may create `main`, fewest functions first.
pub(super) fn factories(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    embedding(build, programs, main, &[Stage::Runtime])
}

/// The project's own contracts whose functions or constructors may create `main`, fewest functions first.
pub(super) fn creators(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    let mut found = embedding(build, programs, main, &[Stage::Runtime, Stage::Creation]);
    found.retain(|id| !build.source(build.contract(*id).source).foreign);
    found
}

/// The contracts that embed the creation code of `main` at one of these stages.
fn embedding(build: &Build, programs: &Programs, main: ContractId, stages: &[Stage]) -> Vec<ContractId> {
    let created = programs.first_like(programs.id(main, Stage::Creation));
    let holds = |id: &ContractId| {
        *id != main
            && !build.is_wrapper(*id)
            && build.contract(*id).is_deployable()
            && !build.source(build.contract(*id).source).is_test
            && stages.iter().any(|stage| programs.embedded(programs.id(*id, *stage)).contains(&created))
    };
    let mut found: Vec<ContractId> = build.contract_ids().filter(holds).collect();
    found.sort_by_key(|id| {
        (build.source(build.contract(*id).source).foreign, build.contract(*id).abi.functions().count())
    });
    found.truncate(MAX_FACTORIES);
    found
}
