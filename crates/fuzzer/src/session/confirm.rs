//! Confirms violations. A violation becomes a finding only if a replay from a clean world reproduces it.

mod other_ways;
mod proxy;
pub(crate) mod relatives;
pub(super) mod replay;
pub(crate) mod retry;
mod test_heir;

use super::{findings::Entrance, model::Session, sessions::is_product};
use crate::event::Event;
use bellwether_finding::{self as finding, Discovery, Finding, Unproven};
use bellwether_fork::budget::catch;
use bellwether_oracle::{
    attack::LastCall,
    oracle::{self, OracleSet, UserCheck, Violation},
    witness::Assumption,
};
use bellwether_search::corpus::State;
use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    project::{Level, Products},
};
use bellwether_world::input::{Sequence, Transaction};
use std::sync::Arc;

/// Deferred violations earn one triage run for this many transactions. Heuristic.
const EXECUTIONS_PER_TRIAL_RUN: u64 = 16;
/// The initial budget of triage runs for deferred violations. Heuristic.
const FREE_TRIAL_RUNS: u64 = 1_000;

impl Session {
    /// Builds the finding for a sequence, with the configured level and suppressions.
    pub(super) fn describe(
        &self,
        oracles: &mut OracleSet,
        sequence: Sequence,
        violation: Violation,
        discovery: Discovery,
    ) -> Result<Finding, Unproven> {
        let appraised =
            finding::appraise(&self.harness, oracles, sequence, violation, self.level(&violation), discovery);
        let runs = oracles.take_trial_runs();
        self.shared.count_trial_runs(runs);
        let (finding, config) = (appraised?, self.config());
        if let Some(annotation) = &finding.witness.annotation {
            self.shared.tallies().add_counterexample(annotation.id, finding.is_contradicted());
        }
        if finding.is_contradicted() {
            self.findings.defer_invented(violation, runs + finding.sequence.len() as u64);
            self.set_aside(oracles, finding.under(&config));
            return Err(Unproven::NotClaimed);
        }
        if self.leaves_to_new_deployment(&finding) {
            self.findings.defer(violation, runs + finding.sequence.len() as u64);
            return Err(Unproven::NotClaimed);
        }
        let finding = self.triage_successor(finding, &config);
        Ok(self.triage_support(finding, &self.harness.build.products(&config)).under(&config))
    }

    /// Reports what a contradicted finding says about its world, if the user can correct that.
    fn set_aside(&self, oracles: &mut OracleSet, finding: Finding) {
        match finding.witness.assumptions.last() {
            Some(Assumption::MockSeizure(helper)) => {
                let reason = format!("a failure needs `{helper}` of a mock, which takes another account's tokens");
                oracles.skip_triage(reason, "add the token's file to `include` if the real token can do that");
            }
            // Only the planned setup is worth a note.
            Some(Assumption::InferredCallee) if finding.sequence.setup != self.harness.setup => {
                let planned = Sequence { setup: self.harness.setup.clone(), ..finding.sequence };
                if let Ok(shown) = self.describe(oracles, planned, finding.violation, finding.discovery) {
                    self.publish(Arc::new(shown));
                }
            }
            Some(Assumption::InferredCallee) => {
                let finding = Arc::new(finding);
                if self.findings.add_refused(finding.clone()) {
                    self.retry(&[&finding]);
                }
            }
            _ => {}
        }
    }

    /// Lowers a finding in a test, mock or example to information, if the project has production contracts. The same
    /// applies to production code that only such a contract exposes, since the inheriting contract is responsible for
    /// its preconditions.
    ///
    /// User-written checks keep their level, except for functions that exist only to fail and a mock's assertions about
    /// how it is called.
    fn triage_support(&self, finding: Finding, products: &Products) -> Finding {
        let build = &self.harness.build;
        let (file, name) = build.qualified_name(self.harness.contract);
        if finding.level < Level::Information
            && let Some(support) = products.support(file, name)
            && test_heir::needs_mock(&finding, products)
        {
            return finding.shown_by_support(support);
        }
        let is_settled = finding.level >= Level::Information || self.keeps_level(&finding, products);
        if is_settled || !has_production_contract(build, products) {
            return finding;
        }
        let names = finding.violation.place.names(build);
        if let Some(support) = products.support(names.file, names.contract).map(str::to_owned) {
            return finding.of_support(&support);
        }
        match self.shown_by(&finding, products).or_else(|| self.paid_by_support(&finding, products)) {
            Some(support) => finding.shown_by_support(&support),
            None => finding,
        }
    }

    /// Whether a finding is a user's check that counts wherever it fails.
    fn keeps_level(&self, finding: &Finding, products: &Products) -> bool {
        let (build, place) = (&self.harness.build, finding.violation.place);
        let names = place.names(build);
        let is_in_support = products.support(names.file, names.contract).is_some();
        let is_harness = oracle::is_harness(&self.harness);
        match oracle::traits(finding.violation.oracle).user_check {
            Some(UserCheck::Assertion) => {
                let is_in_helper = is_in_support && !is_harness;
                let is_of_mock =
                    is_in_helper || place.is_all_of_its_function(build) || place.is_in_function_of_interface(build);
                self.harness.is_in_assertion_mode() || !is_of_mock
            }
            // A mock may expose internal functions, which need not keep the annotations of its base.
            Some(UserCheck::Annotation) => is_harness || is_in_support,
            Some(UserCheck::Test) => true,
            None => false,
        }
    }

    /// The name that marks a contract as support code, if a theft calls that contract last and no production contract
    /// loses ether. Production code has then only forwarded the funds of a test's router.
    fn paid_by_support(&self, finding: &Finding, products: &Products) -> Option<String> {
        let (harness, sequence) = (&self.harness, &finding.sequence);
        let last = sequence.transactions.last().filter(|_| oracle::traits(finding.violation.oracle).takes_funds)?;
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
    fn shown_by(&self, finding: &Finding, products: &Products) -> Option<String> {
        let (build, place) = (&self.harness.build, finding.violation.place);
        let is_of_dependency = build.source(place.source).foreign;
        let support = |id: ContractId| {
            let contract = build.contract(id);
            products.support(&build.source(contract.source).name, &contract.name)
        };
        let mut shown_by = None;
        for transaction in &finding.sequence.transactions {
            let id = self.harness.contract_of(transaction.call.target)?;
            let contract = build.contract(id);
            let declares = |(source, span): SourceRange| source == contract.source && contract.span.contains(span);
            if !is_of_dependency && !self.harness.definition(transaction.call).is_some_and(declares) {
                return None;
            }
            shown_by = Some(support(id)?.to_owned());
        }
        let mut code = self.harness.code().iter().map(|id| self.harness.programs.get(*id).contract);
        let is_in_product = |id: ContractId| support(id).is_none() && place.is_in_code(&build.contract(id).runtime);
        shown_by.filter(|_| !code.any(is_in_product))
    }

    /// Claims a violation, and runs `confirm` if that succeeds: for the first fuzzer that sees it, and never for an
    /// oracle that was disabled meanwhile. `fingerprint` identifies how it was reached. Without `may_retry`, a deferred
    /// violation is claimed only for a new entrance. An interruption releases the claim. Returns the result of `confirm`, or false.
    pub(crate) fn claim(
        &self,
        violation: Violation,
        last: Option<(&State, &Transaction)>,
        may_retry: bool,
        fingerprint: impl FnOnce() -> u64,
        confirm: impl FnOnce() -> bool,
    ) -> bool {
        if self.awaits_replay(&violation) {
            return false;
        }
        let runs = if may_retry { FREE_TRIAL_RUNS + self.executions() / EXECUTIONS_PER_TRIAL_RUN } else { 0 };
        self.findings.claim(
            violation,
            || self.level(&violation) != Level::Off,
            runs,
            |is_invented| {
                last.map(
                    |(state, call)| {
                        if is_invented { Entrance::after(&self.harness, state, call) } else { Entrance::of(call) }
                    },
                )
            },
            fingerprint,
        ) && catch(confirm).unwrap_or_else(|interrupted| {
            self.findings.release(violation);
            interrupted.resume()
        })
    }

    /// Confirms a claimed violation of a transaction on a state. Most candidates are triaged many times before one is
    /// proved, so triage comes first, and the replay from a clean world only if triage accepts it.
    pub(crate) fn confirm_call(
        &self,
        oracles: &mut OracleSet,
        state: &State,
        transaction: &Transaction,
        violation: Violation,
    ) -> bool {
        let sequence = state.sequence_with(transaction);
        let start = state.ancestors().last().unwrap_or(state).snapshot.clone();
        let last = LastCall { transaction, before: state.snapshot.clone(), start };
        self.confirm_if_claimed(oracles, &sequence, Some(last), violation)
    }

    /// Like `confirm_call`, for any sequence. `last` is the last transaction, or `None` for a bare setup.
    pub(crate) fn confirm_if_claimed(
        &self,
        oracles: &mut OracleSet,
        sequence: &Sequence,
        last: Option<LastCall<'_>>,
        violation: Violation,
    ) -> bool {
        let is_claimed = oracles.triage(&violation, &self.harness, sequence, last).violation().is_some_and(|it| {
            it.caveats.is_empty() || it.most() < Level::Off && !self.findings.reports(&violation, it.most())
        });
        let runs = oracles.take_trial_runs();
        self.shared.count_trial_runs(runs);
        if !is_claimed {
            self.findings.defer(violation, runs);
            return self.confirm_referral(oracles, sequence);
        }
        self.confirm(oracles, sequence, violation)
    }

    /// Confirms the other violation that the latest triage of this sequence came across, if any.
    pub(super) fn confirm_referral(&self, oracles: &mut OracleSet, sequence: &Sequence) -> bool {
        oracles.take_referral().is_some_and(|(other, transactions)| {
            self.findings.get(&other).is_none_or(|known| known.is_provisional())
                && self.confirm(oracles, &Sequence { setup: sequence.setup.clone(), transactions }, other)
        })
    }

    /// Confirms a claimed violation and reports the finding with its full sequence, which is shrunk later. Returns whether it is
    /// new: a finding that is confirmed again and again must not keep the session from going idle.
    pub(crate) fn confirm(&self, oracles: &mut OracleSet, sequence: &Sequence, violation: Violation) -> bool {
        let elapsed = Some(self.shared.started.elapsed());
        let discovery = Discovery { seed: self.seed, executions: self.executions(), elapsed };
        match self.describe(oracles, sequence.clone(), violation, discovery) {
            Ok(finding) => {
                let is_assumed = finding.is_provisional() && !finding.witness.assumptions.is_empty();
                let is_new = self.publish(Arc::new(finding));
                if is_assumed {
                    self.findings.defer_invented(violation, sequence.len() as u64);
                }
                return is_new;
            }
            Err(Unproven::NotClaimed) => self.findings.defer(violation, 0),
            Err(Unproven::NotShown) => {
                tracing::warn!(contract = %self.harness.compiled().name, ?violation, "not reproduced from a fresh deployment");
                // Another sequence may reproduce it.
                self.findings.defer(violation, sequence.transactions.len() as u64);
                // A test says so in its own verdict.
                if oracle::is_stated(violation.oracle) && self.harness.calls.test_rules().is_none() {
                    self.findings.add_unreproduced(violation);
                }
            }
        }
        false
    }

    /// Like `confirm`, for a sequence that a stage has chosen without showing it to the oracles.
    pub(crate) fn confirm_unclaimed(&self, oracles: &mut OracleSet, sequence: &Sequence, violation: Violation) -> bool {
        if self.awaits_replay(&violation) || self.level(&violation) == Level::Off {
            return false;
        }
        let elapsed = Some(self.shared.started.elapsed());
        let discovery = Discovery { seed: self.seed, executions: self.executions(), elapsed };
        self.describe(oracles, sequence.clone(), violation, discovery).is_ok_and(|it| self.publish(Arc::new(it)))
    }

    /// Reports a finding. Returns false if a duplicate of at least the same severity is already known.
    pub fn publish(&self, finding: Arc<Finding>) -> bool {
        self.publish_as(finding, true)
    }

    /// Like `publish`. The finding `is_new` unless an earlier build or run had it.
    fn publish_as(&self, finding: Arc<Finding>, is_new: bool) -> bool {
        if !self.findings.insert(finding.clone()) {
            return false;
        }
        if !oracle::is_recomputed(&finding.violation) {
            self.archive_finding(&finding);
        }
        if !finding.shrunk {
            self.shrinks.push(finding.clone(), is_new);
        }
        if finding.level != Level::Off {
            self.emit(Event::Found { generation: self.generation, finding });
        }
        true
    }

    /// The finding with another sequence, if triage accepts that sequence at no lower level and in no less real a world.
    pub(super) fn claimed(&self, oracles: &mut OracleSet, original: &Finding, sequence: &Sequence) -> Option<Finding> {
        if original.sequence == *sequence {
            return Some(Finding::clone(original));
        }
        let other = self.describe(oracles, sequence.clone(), original.violation, original.discovery).ok()?;
        (other.most <= original.most && other.rank() <= original.rank()).then_some(other)
    }

    /// Reports a finding again with a shorter sequence, while its shrinking goes on.
    pub(super) fn improve(&self, shorter: Finding) {
        if let Some(finding) = self.findings.replace(shorter, || self.config()).filter(|it| it.level != Level::Off) {
            self.emit(Event::Found { generation: self.generation, finding });
        }
    }

    /// Reports a finding again, under the same id, with its shrunk sequence. Does nothing if it was taken over by the next
    /// build, where it is shrunk again.
    pub(super) fn replace_by_shorter(&self, shorter: Finding) {
        let replaced = self.findings.replace(shorter, || self.config());
        let Some(finding) = replaced else { return };
        self.archive_finding(&finding);
        if finding.level != Level::Off {
            self.emit(Event::Shrunk { generation: self.generation, finding });
        }
    }
}

/// Whether the project has a deployable production contract.
fn has_production_contract(build: &Build, products: &Products) -> bool {
    let is_own = |id| {
        let contract = build.contract(id);
        contract.is_deployable() && !build.source(contract.source).foreign
    };
    build.contract_ids().any(|id| is_own(id) && is_product(build, products, id))
}
