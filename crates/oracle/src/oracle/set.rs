//! An [`OracleSet`] runs the enabled oracles in order. It holds their combined instrumentation and a cache of source
//! locations.

use super::{
    execution::Execution,
    interface::{Oracle, WriteGoal},
    place::Places,
    property::called_property,
    registry::{SAMPLED, sample_index},
    traits::{Traits, UserCheck},
    violations::Violations,
};
use crate::{
    attack::{Lab, LastCall, NOT_CHECKED, Roles, Subject},
    judge::assumptions,
    proof::{Checked, Proof, Skip, Violation},
};
use bellwether_evm::{
    code::Programs,
    evm::{BlockSet, Executor, Instruments, Outcome},
};
use bellwether_fork::fork::reads;
use bellwether_source::{
    compile::Build,
    project::{Config, Products},
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, CallTable, InstanceId, MadeCalls, Sequence, Setup, Transaction},
};
use std::{collections::BTreeMap, sync::Arc};

/// Why an oracle did not prove a violation.
#[derive(Debug, Clone)]
pub struct Rejection {
    /// Whether the law held, or the experiments did not apply or did not finish. It is never a violation.
    pub result: Checked<(), ()>,
    /// The code that the experiments ran.
    pub entered: BlockSet,
    /// Another violation that they came across, with the transactions that show it after the same setup.
    pub referral: Option<(Violation, Vec<Transaction>)>,
}

impl Rejection {
    /// A rejection that took no experiment.
    pub fn of(result: Checked<(), ()>) -> Box<Self> {
        Box::new(Self { result, entered: BlockSet::default(), referral: None })
    }
}

/// The enabled oracles.
#[derive(Debug)]
pub struct OracleSet {
    build: Arc<Build>,
    programs: Arc<Programs>,
    /// The contract with its world, where it is known.
    harness: Option<Arc<Harness>>,
    /// Each oracle, whether it judges every transaction, and its index among the sampled oracles.
    oracles: Vec<(&'static dyn Oracle, bool, Option<usize>)>,
    /// The combined instrumentation of all oracles in the set.
    instruments: Instruments,
    places: Places,
    /// The total number of triage transactions.
    runs: u64,
    /// Calls that triage reuses as callbacks.
    made: Arc<MadeCalls>,
    /// The observed role of each function.
    pub roles: Arc<Roles>,
    /// Whether sampled oracles search for attacks.
    pub may_search: bool,
    /// Distinguishes the project's production contracts from its mocks.
    pub products: Arc<Products>,
    /// For each initializer that was looked up, the deploy script that sends it in a transaction of its own.
    pub scripts: BTreeMap<CallId, Option<String>>,
}

impl OracleSet {
    /// A set of these oracles.
    pub fn new(build: Arc<Build>, programs: Arc<Programs>, oracles: impl Iterator<Item = &'static dyn Oracle>) -> Self {
        let mut instruments = Instruments::default();
        let oracles = oracles.map(|oracle| {
            let needs = oracle.needs_on(&build, &programs);
            instruments.add(needs.instruments);
            if needs.arithmetic {
                let sites = programs.arithmetic(&build);
                instruments.arithmetic = (!sites.is_empty()).then(|| sites.clone());
            }
            (oracle, needs.every_transaction, sample_index(oracle.meta().id))
        });
        let oracles = oracles.collect();
        Self {
            build,
            programs,
            harness: None,
            oracles,
            instruments,
            places: Places::default(),

            runs: 0,
            made: Arc::default(),
            roles: Arc::default(),

            may_search: true,
            products: Arc::new(Config::default().products()),
            scripts: BTreeMap::new(),
        }
    }

    /// A set of these oracles for a harness. Handlers can use cheatcodes to reach states that are impossible on a
    /// chain, so only user-written checks are judged there.
    pub fn of(harness: &Arc<Harness>, oracles: impl Iterator<Item = &'static dyn Oracle>) -> Self {
        let is_test = harness.calls.has_handlers();
        let is_product = harness.kind() == HarnessKind::Contract && !harness.build.is_wrapper(harness.contract);
        // A new proxy differs from the inferred world only in a few variables.
        let is_new_proxy = harness.proxied().is_some() && harness.upgraded_from().is_none();
        let is_judge = |traits: Traits| {
            (traits.user_check.is_some() || !is_test && (!is_new_proxy || traits.needs_proxy))
                && (is_product || !traits.is_sampled)
        };
        let oracles = oracles.filter(|oracle| is_judge(oracle.traits()) && oracle.applies_to(&harness.calls));
        let mut set = Self::new(harness.build.clone(), harness.programs.clone(), oracles);
        for (oracle, every_transaction, _) in &mut set.oracles {
            *every_transaction |= oracle.judges_all(&harness.calls);
        }
        Self { harness: Some(harness.clone()), ..set }
    }

    /// Applies a project's `include` setting.
    pub fn under(self, config: &Config) -> Self {
        Self { products: Arc::new(self.build.products(config)), ..self }
    }

    /// Whether the set contains a sampled oracle.
    pub fn samples(&self) -> bool {
        self.oracles.iter().any(|(.., sampled)| sampled.is_some())
    }

    /// Whether an oracle in the set checks a token standard.
    pub fn checks_conformance(&self) -> bool {
        self.oracles.iter().any(|(oracle, ..)| oracle.traits().checks_conformance)
    }

    /// Whether an oracle in the set judges the leads of a [`FundsSearch`](crate::funds::FundsSearch).
    pub fn follows_funds(&self) -> bool {
        self.oracles.iter().any(|(oracle, ..)| oracle.traits().follows_funds)
    }

    /// Runs a search on one instance in a lab that has the learned roles, and judges nothing. Also returns its number of transactions.
    pub fn in_lab<T>(
        &self,
        harness: &Harness,
        (setup, instance): (&Setup, InstanceId),
        search: impl FnOnce(&mut Lab<'_>) -> T,
    ) -> (T, u64) {
        let sequence = Sequence { setup: setup.clone(), transactions: Vec::new() };
        let mut judge = |_: &Executor, _: &Outcome| Vec::new();
        let mut lab = Lab::new(
            harness,
            harness.executor(),
            (&sequence, None),
            (&self.roles, &self.made),
            &self.products,
            &mut judge,
        );
        lab.subject = Subject::planned(&harness.calls, instance);
        (search(&mut lab), lab.runner.runs())
    }

    /// Runs some work in which the sampled oracles only judge the calls that they are given.
    pub fn without_search<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let may_search = std::mem::replace(&mut self.may_search, false);
        let result = work(self);
        self.may_search = may_search;
        result
    }

    /// The instrumentation that an executor needs for these oracles.
    pub fn instruments(&self) -> &Instruments {
        &self.instruments
    }

    /// The violations of the last transaction of the executor, given its outcome. It costs nothing if nothing failed and no
    /// oracle judges every transaction.
    pub fn judge(&mut self, executor: &Executor, outcome: &Outcome) -> Vec<Violation> {
        self.judge_without(Default::default(), executor, outcome)
    }

    /// Like `judge`, but skips some of the sampled oracles.
    pub fn judge_without(
        &mut self,
        skipped: [bool; SAMPLED],
        executor: &Executor,
        outcome: &Outcome,
    ) -> Vec<Violation> {
        self.judge_failures(skipped, executor, outcome).into_iter().map(|(_, violation)| violation).collect()
    }

    /// Like `judge_without`, but pairs each violation with the index of its trace event.
    fn judge_failures(
        &mut self,
        skipped: [bool; SAMPLED],
        executor: &Executor,
        outcome: &Outcome,
    ) -> Vec<(usize, Violation)> {
        let failed = !executor.observation().failures.is_empty();
        let is_asked = |(_, every_transaction, sampled): &&(&dyn Oracle, bool, Option<usize>)| {
            (failed || *every_transaction) && !sampled.is_some_and(|at| skipped[at])
        };
        if outcome.is_void() || !self.oracles.iter().any(|oracle| is_asked(&oracle)) {
            return Vec::new();
        }
        let harness = self.harness.as_deref();
        let Some(execution) = Execution::last(&self.build, &self.programs, harness, executor, outcome) else {
            return Vec::new();
        };
        let is_property = harness.is_some_and(|harness| called_property(harness, execution.call).is_some());
        let is_test = harness.is_some_and(|harness| harness.kind() == HarnessKind::Test);
        let mut violations = Violations::new(&mut self.places);
        // The oracles that read a placeholder for missing state of a fork.
        let mut voided_oracles = Vec::new();
        for (oracle, ..) in self.oracles.iter().filter(is_asked) {
            if is_property && !is_test && oracle.traits().user_check != Some(UserCheck::Test) {
                continue;
            }
            violations.ask(oracle.meta().id);
            let ((), missing) = reads::with_last_miss(|| oracle.after_transaction(&execution, &mut violations));
            voided_oracles.extend(missing.map(|_| oracle.meta().id));
        }
        let mut found = violations.finish();
        found.retain(|(_, violation)| !voided_oracles.contains(&violation.oracle));
        found
    }

    /// Tries to prove a violation in the last step of a sequence. `last` is `None` if that step belongs to the setup.
    ///
    /// # Errors
    ///
    /// If this sequence does not prove it.
    pub fn prove(
        &mut self,
        violation: &Violation,
        harness: &Harness,
        sequence: &Sequence,
        last: Option<LastCall<'_>>,
    ) -> Result<Proof, Box<Rejection>> {
        let Some(&(oracle, ..)) = self.oracles.iter().find(|(oracle, ..)| oracle.meta().id == violation.oracle) else {
            return Err(Rejection::of(Checked::NotApplicable));
        };
        if last.as_ref().is_some_and(|last| has_consent(oracle, harness, std::slice::from_ref(last.transaction))) {
            return Err(Rejection::of(Checked::NotApplicable));
        }
        let mut executor = harness.executor();
        executor.set_instruments(&self.instruments);
        executor.record_entered();
        let (made, may_search, products) = (self.made.clone(), self.may_search, self.products.clone());
        let (roles, proofs) = (self.roles.clone(), self.places.proofs.clone());
        let mut judge =
            |executor: &Executor, outcome: &Outcome| self.judge_failures([true; SAMPLED], executor, outcome);
        let mut lab = Lab::new(harness, executor, (sequence, last), (&roles, &made), &products, &mut judge);
        lab.may_search = may_search;
        lab.proofs = proofs;
        let result = run_experiments(oracle, violation, &mut lab);
        let runs = lab.runner.runs().saturating_sub(lab.free_runs);
        drop(lab);
        self.runs += runs;
        result
    }

    /// Records a call that led to a new state, for triage to reuse as a callback.
    pub fn record_made(&mut self, transaction: &Transaction, calls: &CallTable) {
        Arc::make_mut(&mut self.made).note(transaction, calls);
    }

    /// The transactions spent on triage.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// The calls that led to new states.
    pub fn made(&self) -> &MadeCalls {
        &self.made
    }

    /// Takes over the calls and roles that another set has learned.
    pub fn in_place_of(self, others: &mut Self) -> Self {
        Self { made: std::mem::take(&mut others.made), roles: std::mem::take(&mut others.roles), ..self }
    }

    /// Goals for the search, given the last transaction of the executor.
    pub fn goals(&self, executor: &Executor, outcome: &Outcome) -> Vec<WriteGoal> {
        let mut goals = Vec::new();
        if let Some(execution) =
            Execution::last(&self.build, &self.programs, self.harness.as_deref(), executor, outcome)
        {
            self.oracles.iter().for_each(|(oracle, ..)| oracle.goals(&execution, &mut goals));
        }
        goals
    }
}

fn run_experiments(oracle: &dyn Oracle, violation: &Violation, lab: &mut Lab<'_>) -> Result<Proof, Box<Rejection>> {
    let (harness, sequence) = (lab.harness, lab.sequence);
    let (judgement, missing) = reads::with_last_miss(|| {
        let judgement = oracle.prove(violation, lab);
        if lab.spare_waiting_deposits() { oracle.prove(violation, lab) } else { judgement }
    });
    let mut result = match judgement.unwrap_or(Checked::NotApplicable) {
        Checked::Violated(proof) => {
            let calls = proof.attack.as_ref().unwrap_or(&sequence.transactions);
            // An experiment that could not run proves nothing. A failed assertion needs no experiment.
            let is_conclusive = oracle.traits().user_check.is_some()
                || missing.is_none() && !lab.runner.is_exhausted() && !calls.iter().any(|call| harness.is_forced(call));
            if is_conclusive && !has_consent(oracle, harness, calls) {
                let assumption = assumptions::needed(lab, violation, &proof, oracle.traits().holds_for_any_caller);
                return Ok(proof.assuming(assumption));
            }
            Checked::NotApplicable
        }
        other => other.map_violation(drop),
    };
    let missing = missing.map(|why| Skip::new(NOT_CHECKED, format!("did not run: {why}"), ""));
    if let Some(skip) = missing.or_else(|| lab.gap(false)) {
        result = Checked::Skipped(skip);
    }
    if let Checked::Skipped(skip) = &mut result {
        let function = sequence.transactions.last().map_or("constructor", |it| &harness.calls.function(it.call).name);
        skip.reason = format!("the attacks of `{}` on `{function}` {}", violation.oracle, skip.reason);
    }
    Err(Box::new(Rejection { result, entered: lab.runner.executor.take_entered(), referral: lab.referral.take() }))
}

/// Whether a signature authorises calls that the oracle would report as unauthorised.
fn has_consent(oracle: &dyn Oracle, harness: &Harness, calls: &[Transaction]) -> bool {
    harness.calls.signs && oracle.is_unauthorised() && calls.iter().any(|call| call.is_signed(&harness.calls))
}

#[cfg(test)]
mod tests;
