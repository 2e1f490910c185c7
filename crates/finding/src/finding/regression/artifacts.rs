//! `vm.getCode` finds only what forge compiled. With a filter such as `--match-path`, forge leaves out the mocks and dependencies that no
//! selected test imports, so a generated test imports their files.

use crate::{
    compile::{Build, SourceId},
    harness::Harness,
    syntax::tokens::pragmas,
};
use foundry_compilers::resolver::parse::SolData;
use semver::Version;
use std::collections::BTreeSet;

/// The non-project files whose contracts the world deploys, if they compile with the test's compiler.
pub(super) fn sources(harness: &Harness) -> BTreeSet<SourceId> {
    let (build, main) = (&harness.build, harness.compiled());
    let deployed = harness.setup.deployments().filter_map(|deployment| harness.deployed_contract(deployment.instance));
    let contracts =
        deployed.map(|id| build.contract(id)).filter(|it| it.source != main.source && build.source(it.source).foreign);
    let importable = contracts.filter(|contract| {
        // The test of a pre-0.8 contract does not import that contract, so any recent compiler works.
        let solc = if main.solc.minor < 8 { &contract.solc } else { &main.solc };
        solc.minor >= 8 && compiles_with(build, contract.source, &Version::new(solc.major, solc.minor, solc.patch))
    });
    importable.map(|contract| contract.source).collect()
}

/// Whether the pragmas of a file and of all its imports allow this compiler.
pub(super) fn compiles_with(build: &Build, source: SourceId, solc: &Version) -> bool {
    let (mut seen, mut open) = (BTreeSet::from([source]), vec![source]);
    while let Some(source) = open.pop().map(|id| build.source(id)) {
        if !pragmas(&source.text)
            .iter()
            .all(|pragma| SolData::parse_version_req(pragma).is_ok_and(|it| it.matches(solc)))
        {
            return false;
        }
        open.extend(source.imports.iter().filter(|id| seen.insert(**id)));
    }
    true
}
