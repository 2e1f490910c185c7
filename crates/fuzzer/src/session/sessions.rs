//! The sessions of a campaign, by the file and the name of their contract.

use super::model::Session;
use bellwether_evm::code::Layout;
use bellwether_oracle::{
    oracle::{LAYOUT_CHANGE, sampled},
    proof::Skip,
};
use bellwether_source::{
    compile::{Build, ContractId, SourceId},
    project::{Config, Products},
};
use bellwether_world::harness::{Harness, HarnessKind, Key};
use std::{collections::BTreeMap, sync::Arc};

/// Sessions by the key of their harness.
pub type Sessions = BTreeMap<Key, Arc<Session>>;

/// Whether a contract is production code rather than a test, mock or example.
pub fn is_product(build: &Build, products: &Products, id: ContractId) -> bool {
    let (file, name) = build.qualified_name(id);
    HarnessKind::of(build, id) == HarnessKind::Contract && products.support(file, name).is_none()
}

/// Whether a contract is written for the tests. It may stand in a test file, or among the sources, as in `src/test`.
pub fn is_test_code(build: &Build, products: &Products, source: SourceId, name: &str) -> bool {
    let source = build.source(source);
    source.is_test || !source.foreign && products.support(&source.name, name).is_some()
}

/// Whether a test's `setUp()` deploys this test code in place of the production contract that it inherits.
pub fn is_deployed_subclass(harness: &Harness, products: &Products) -> bool {
    let contract = harness.compiled();
    harness.suite().is_some() && is_test_code(&harness.build, products, contract.source, &contract.name)
}

/// Whether test code is fuzzed for the sake of the production code that it inherits.
pub(super) fn stands_in_for_base(harness: &Harness, products: &Products) -> bool {
    harness.build.is_test_heir(harness.contract) || is_deployed_subclass(harness, products)
}

/// The oracles that are off for the contract, if that leaves production code unchecked.
pub(crate) fn skipped_oracles(session: &Session) -> Option<Skip> {
    oracles_off_without_ast(session)
        .or_else(|| oracles_off_for_wrapper(session))
        .or_else(|| oracles_off_for_mock(session))
}

fn oracles_off_without_ast(session: &Session) -> Option<Skip> {
    let contract = session.harness.compiled();
    if session.harness.build.semantics().definition_of(contract).exists() {
        return None;
    }
    let (major, minor, patch) = (contract.solc.major, contract.solc.minor, contract.solc.patch);
    let reason = format!(
        "solc {major}.{minor}.{patch} gives no syntax tree, so overflows, storage collisions and annotations were not checked, and \
         a failed `assert` may not be told from the compiler's checks"
    );
    Some(Skip::new(Skip::PARTLY_CHECKED, reason, "compile it with solc 0.4.12 or later"))
}

fn oracles_off_for_wrapper(session: &Session) -> Option<Skip> {
    let build = &session.harness.build;
    let base = &build.contract(build.only_wrapped_by(session.harness.contract)?).name;
    let reason = format!(
        "`{base}` is abstract and runs only in a generated wrapper, so no oracle looked for theft, reentrancy or other attacks"
    );
    Some(Skip::new(Skip::PARTLY_CHECKED, reason, "inherit it in a contract, or in a mock in a test file"))
}

/// The oracles that are off because a name or folder marks the contract as support code.
fn oracles_off_for_mock(session: &Session) -> Option<Skip> {
    let config = session.role.is_support().then(|| session.config())?;
    let (file, name) = session.harness.build.qualified_name(session.harness.contract);
    let marker = config.products().support(file, name).unwrap_or(name);
    let off = Vec::from_iter(sampled().map(|oracle| oracle.meta().id).filter(|id| config.looks_for(id))).join("`, `");
    let mut reason = format!("`{marker}` suggests a test, a mock or an example, so `{off}` did not run");
    if config.looks_for(LAYOUT_CHANGE) && Layout::is_upgradeable(&session.harness.build, session.harness.contract) {
        reason += ", and its layout was compared with no other contract or deployment";
    }
    (!off.is_empty())
        .then(|| Skip::new(Skip::PARTLY_CHECKED, reason, "add its file to `include` if it is production code"))
}

/// Marks the sessions on support code, such as mocks and examples, unless a project has nothing else. Gives tests their share.
pub fn rank_support(sessions: &Sessions, config: &Config) {
    let Some(newest) = sessions.values().max_by_key(|session| session.generation) else { return };
    let products = newest.harness.build.products(config);
    let is_support = |key: &Key, session: &Session| {
        let harness = &session.harness;
        harness.kind() == HarnessKind::Contract
            && products.support(&key.file, &key.name).is_some()
            && !stands_in_for_base(harness, &products)
    };
    let has_product = sessions.iter().any(|(key, session)| session.has_anything_to_run() && !is_support(key, session));
    let of_kind = |kind| sessions.iter().filter(move |(_, session)| session.harness.kind() == kind);
    let production =
        of_kind(HarnessKind::Contract).filter(|(key, it)| it.has_anything_to_run() && !is_support(key, it));
    let ratio = of_kind(HarnessKind::Test).count().checked_div(production.count()).unwrap_or(1).max(1);
    of_kind(HarnessKind::Test).for_each(|(_, test)| test.role.set_tests_per_product(ratio as u64));
    for (key, session) in sessions {
        session.role.set_support(has_product && is_support(key, session));
    }
}
