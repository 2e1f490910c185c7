//! Finds out whether a failure is the fault of support code: a test, a mock or an example.

use super::test_heir;
use crate::session::sessions::is_product;
use bellwether_finding::Confirmed;
use bellwether_oracle::{
    oracle::{self, UserCheck},
    proof::{Assumption, Reason},
};
use bellwether_source::{
    compile::{Build, ContractId, SourceId, SourceRange},
    project::Products,
};

const REMEDY: &str = "add its file to `include` if it is production code";

/// What a failure in support code assumes, if the project has production contracts. The same applies to production code that
/// only such a contract exposes, since the inheriting contract is responsible for its preconditions.
///
/// A contract's name never lowers a check that the author wrote. It is lowered only in, or through, a file that the project's
/// layout makes a test, a script or a dependency.
pub(super) fn assumption(confirmed: &Confirmed, products: &Products) -> Option<Assumption> {
    let build = &confirmed.harness.build;
    let place = confirmed.violation.place;
    let support = Support { build, products, trusts_names: !oracle::breaks_authors_check(&confirmed.violation) };
    if let Some(mark) = support.of_contract(confirmed.harness.contract)
        && test_heir::needs_mock(confirmed, products)
    {
        return Some(only_shown_by(mark));
    }
    let around_failure = support.of(place.source, place.names(build).contract);
    if keeps_level(confirmed, around_failure.is_some()) || !has_production_contract(build, products) {
        return None;
    }
    if let Some(mark) = around_failure {
        return Some(
            Reason::OutsideProduction
                .as_in(format!("`{mark}` says that this is a test, a mock or an example; {REMEDY}")),
        );
    }
    shown_by(confirmed, &support).or_else(|| paid_by_support(confirmed, products)).map(|mark| only_shown_by(&mark))
}

fn only_shown_by(mark: &str) -> Assumption {
    Reason::OutsideProduction.as_in(format!(
        "it is shown only by calling functions of a test, a mock or an example, as `{mark}` says; {REMEDY}"
    ))
}

/// Recognises support code for one finding.
struct Support<'a> {
    build: &'a Build,
    products: &'a Products,
    /// Whether a word such as `Mock` or `examples` is enough.
    trusts_names: bool,
}

impl<'a> Support<'a> {
    /// The folder, file or name that marks a contract as support code.
    fn of(&self, source: SourceId, contract: &'a str) -> Option<&'a str> {
        let source = self.build.source(source);
        let is_test_code = source.is_test || Products::is_in_test_folder(&source.name);
        if !self.trusts_names && !is_test_code && !source.foreign {
            return None;
        }
        self.products.support(&source.name, contract)
    }

    fn of_contract(&self, id: ContractId) -> Option<&'a str> {
        let contract = self.build.contract(id);
        self.of(contract.source, &contract.name)
    }
}

/// Whether a finding is a user's check that counts wherever it fails.
fn keeps_level(confirmed: &Confirmed, is_in_support: bool) -> bool {
    let is_harness = oracle::is_harness(&confirmed.harness);
    match oracle::traits(confirmed.violation.oracle).user_check {
        // A mock's assertion is about how the tests call it, and not about the fuzzer's direct calls.
        Some(UserCheck::Assertion) => is_harness || !is_in_support,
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
fn shown_by(confirmed: &Confirmed, support: &Support<'_>) -> Option<String> {
    let build = &confirmed.harness.build;
    let place = confirmed.violation.place;
    let is_of_dependency = build.source(place.source).foreign;
    let mut shown_by = None;
    for transaction in &confirmed.sequence.transactions {
        let id = confirmed.harness.contract_of(transaction.call.target)?;
        let contract = build.contract(id);
        let declares = |(source, span): SourceRange| source == contract.source && contract.span.contains(span);
        if !is_of_dependency && !confirmed.harness.definition(transaction.call).is_some_and(declares) {
            return None;
        }
        shown_by = Some(support.of_contract(id)?.to_owned());
    }
    let mut code = confirmed.harness.code().iter().map(|id| confirmed.harness.programs.get(*id).contract);
    let is_in_product =
        |id: ContractId| support.of_contract(id).is_none() && place.is_in_code(&build.contract(id).runtime);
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
