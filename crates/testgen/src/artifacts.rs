//! `vm.getCode` finds only what forge compiled. With a filter such as `--match-path`, forge leaves out the mocks and dependencies that no
//! selected test imports, so a generated test imports their files.

use super::script::{Script, deployed_by};
use bellwether_source::{
    compile::{Build, ContractId, SourceId},
    project::release_of,
};
use bellwether_syntax::tokens::pragmas;
use bellwether_world::{harness::Harness, input::SetupStep};
use foundry_compilers::resolver::parse::SolData;
use semver::Version;
use std::collections::BTreeSet;

/// The non-project files whose contracts `code` loads by name, if they compile with the test's compiler.
pub(super) fn sources(harness: &Harness, script: &Script, code: &str, solc: Option<&Version>) -> BTreeSet<SourceId> {
    let build = &harness.build;
    let deployed = script.own().iter().filter_map(|step| match step {
        SetupStep::Deploy(deployment) => harness.deployed_contract(deployment.instance),
        SetupStep::Call(call) => deployed_by(harness, call),
    });
    let is_named =
        |id: &ContractId| code.contains(&format!("{}:{}\"", build.qualified_name(*id).0, build.contract(*id).name));
    let importable =
        deployed.chain(build.contract_ids().filter(is_named)).map(|id| build.contract(id)).filter(|contract| {
            // A test without a compiler of its own takes any recent one.
            let solc = solc.unwrap_or(&contract.solc);
            build.source(contract.source).foreign
                && code.contains(&format!(":{}\"", contract.name))
                && solc.minor >= 8
                && compiles_with(build, contract.source, &release_of(solc))
        });
    importable.map(|contract| contract.source).collect()
}

/// Whether the pragmas of a file and of all its imports allow this compiler.
pub(super) fn compiles_with(build: &Build, source: SourceId, solc: &Version) -> bool {
    let accepts = |pragma: &&str| SolData::parse_version_req(pragma).is_ok_and(|it| it.matches(solc));
    build.imported_by(source).into_iter().all(|id| pragmas(&build.source(id).text).iter().all(accepts))
}
