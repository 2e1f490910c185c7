//! Finds out whether a failure is the fault of support code: a test, a mock or an example.

use super::test_heir;
use crate::session::sessions::is_product;
use bellwether_finding::Confirmed;
use bellwether_oracle::{
    oracle::{self, UserCheck},
    proof::Assumption,
};
use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    project::Products,
};

/// What a failure in support code assumes, if the project has production contracts. The same applies to production code that
/// only such a contract exposes, since the inheriting contract is responsible for its preconditions.
///
/// User-written checks keep their level, except for functions that exist only to fail and a mock's assertions about
/// how it is called.
pub(super) fn assumption(confirmed: &Confirmed, products: &Products) -> Option<Assumption> {
    let build = &confirmed.harness.build;
    let (file, name) = build.qualified_name(confirmed.harness.contract);
    if let Some(support) = products.support(file, name)
        && test_heir::needs_mock(confirmed, products)
    {
        return Some(Assumption::ShownBySupportCode(support.to_owned()));
    }
    if keeps_level(confirmed, products) || !has_production_contract(build, products) {
        return None;
    }
    let names = confirmed.violation.place.names(build);
    if let Some(support) = products.support(names.file, names.contract) {
        return Some(Assumption::InSupportCode(support.to_owned()));
    }
    shown_by(confirmed, products).or_else(|| paid_by_support(confirmed, products)).map(Assumption::ShownBySupportCode)
}

/// Whether a finding is a user's check that counts wherever it fails.
fn keeps_level(confirmed: &Confirmed, products: &Products) -> bool {
    let (build, place) = (&confirmed.harness.build, confirmed.violation.place);
    let names = place.names(build);
    let is_in_support = products.support(names.file, names.contract).is_some();
    let is_harness = oracle::is_harness(&confirmed.harness);
    match oracle::traits(confirmed.violation.oracle).user_check {
        Some(UserCheck::Assertion) => {
            let is_in_helper = is_in_support && !is_harness;
            let is_of_mock =
                is_in_helper || place.is_all_of_its_function(build) || place.is_in_function_of_interface(build);
            confirmed.harness.is_in_assertion_mode() || !is_of_mock
        }
        // A mock may expose internal functions, which need not keep the annotations of its base.
        Some(UserCheck::Annotation) => is_harness || is_in_support,
        Some(UserCheck::Test) => true,
        None => false,
    }
}

/// The name that marks a contract as support code, if a theft calls that contract last and no production contract
/// loses ether. Production code has then only forwarded the funds of a test's router.
fn paid_by_support(confirmed: &Confirmed, products: &Products) -> Option<String> {
    let (harness, sequence) = (&confirmed.harness, &confirmed.sequence);
    let last = sequence.transactions.last().filter(|_| oracle::traits(confirmed.violation.oracle).takes_funds)?;
    let (file, name) = harness.build.qualified_name(harness.contract_of(last.call.target)?);
    let support = products.support(file, name)?;
    let mut losers = Vec::new();
    harness.run(&mut harness.executor(), sequence, |step| {
        let instances = harness.calls.deployed();
        let poorer = instances.filter(|(_, it)| step.after.balance(it.address) < step.before.balance(it.address));
        losers = poorer.filter_map(|(id, _)| harness.contract_of(id)).collect();
    });
    let is_theirs = !losers.is_empty() && losers.iter().all(|id| !is_product(&harness.build, products, *id));
    is_theirs.then(|| support.to_owned())
}

/// The name that marks a contract as support code, if all of these hold:
/// - every call of the finding goes to such a contract;
/// - no production contract of this world contains the failing code;
/// - that code is a dependency's, or is called from a function that the support contract declares itself.
fn shown_by(confirmed: &Confirmed, products: &Products) -> Option<String> {
    let (build, place) = (&confirmed.harness.build, confirmed.violation.place);
    let is_of_dependency = build.source(place.source).foreign;
    let support = |id: ContractId| {
        let contract = build.contract(id);
        products.support(&build.source(contract.source).name, &contract.name)
    };
    let mut shown_by = None;
    for transaction in &confirmed.sequence.transactions {
        let id = confirmed.harness.contract_of(transaction.call.target)?;
        let contract = build.contract(id);
        let declares = |(source, span): SourceRange| source == contract.source && contract.span.contains(span);
        if !is_of_dependency && !confirmed.harness.definition(transaction.call).is_some_and(declares) {
            return None;
        }
        shown_by = Some(support(id)?.to_owned());
    }
    let mut code = confirmed.harness.code().iter().map(|id| confirmed.harness.programs.get(*id).contract);
    let is_in_product = |id: ContractId| support(id).is_none() && place.is_in_code(&build.contract(id).runtime);
    shown_by.filter(|_| !code.any(is_in_product))
}

/// Whether the project has a deployable production contract.
fn has_production_contract(build: &Build, products: &Products) -> bool {
    let is_own = |id| {
        let contract = build.contract(id);
        contract.is_deployable() && !build.source(contract.source).foreign
    };
    build.contract_ids().any(|id| is_own(id) && is_product(build, products, id))
}
