//! A [`Lab`] runs the experiments on one call sequence.

use super::{
    account_storage,
    deposits::SetupDeposit,
    effects::{is_user, payer},
    roles::{Roles, numbers},
    subject::{Subject, instance_at},
};
use crate::{
    experiment::{Asset, Intervention, Ledger, Override, Record, Run, Runner, Scenario, panics::Proofs},
    proof::{Assumption, Counterfactual, Grounds, Proof, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Outcome, Snapshot};
use bellwether_source::project::Products;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, MadeCalls, Sequence, Setup, Transaction, Value},
    world::{STRANGER, is_deployer},
};
use std::{cell::OnceCell, collections::BTreeMap, rc::Rc};

/// The transaction budget for all experiments on one sequence. Heuristic.
const BUDGET: u64 = 20_000;

/// Returns the violations of an executor's last run, each with the index of its trace event.
type Detector<'a> = dyn FnMut(&Executor, &Outcome) -> Vec<(usize, Violation)> + 'a;

/// The last call of a sequence.
#[derive(Debug)]
pub struct LastCall<'a> {
    pub transaction: &'a Transaction,
    /// The state before the call.
    pub before: Snapshot,
    /// The state right after the setup.
    pub start: Snapshot,
}

/// The call that creates a lab's subject, after those that it needs.
pub(super) struct Creation {
    pub(super) calls: Vec<Transaction>,
    /// The state before the calls.
    pub(super) start: Rc<Snapshot>,
    /// Whether the fuzzer chose parameters of the instance, which may be unrealistic.
    pub(super) is_drawn: bool,
}

/// The context in which an oracle tries to prove one violation: a sequence, a runner, and the observed roles of the functions.
pub struct Lab<'a> {
    pub(crate) harness: &'a Harness,
    pub(crate) runner: Runner<'a>,
    pub(crate) sequence: &'a Sequence,
    pub(crate) products: &'a Products,
    pub(crate) roles: &'a Roles,
    /// Calls that led to new states.
    pub(crate) made: &'a MadeCalls,
    pub(crate) detect: &'a mut Detector<'a>,
    /// `None` if the violation happens during setup.
    pub(crate) last: Option<LastCall<'a>>,
    /// What the experiments have recorded so far for the proof.
    pub(crate) draft: Proof,
    /// Whether attacks may be built around the sequence. A shrunk sequence must be the attack itself.
    pub(crate) may_search: bool,

    /// Whether an experiment needed one of the [starts](Self::starts), and there was none.
    pub(crate) is_undeployed: bool,
    /// Whether an attack was set aside because one of the project's mocks decides on its sender.
    pub(crate) has_mock_authority: bool,
    /// Another violation that the experiments have shown, with its transactions. It needs its own triage.
    pub(crate) referral: Option<(Violation, Vec<Transaction>)>,
    pub(crate) proofs: Proofs,
    /// The runs that are not charged to the search.
    pub(crate) free_runs: u64,
    pub(crate) subject: Subject<'a>,
    /// For each account, one call of each of the subject's functions. Computed on first use.
    pub(crate) subject_calls: BTreeMap<Address, Rc<[Transaction]>>,
    pub(super) creation: Option<Creation>,
    /// The transactions that concern the subject, unless it is the main instance.
    pub(super) focused_calls: Option<Vec<Transaction>>,
    pub(super) deposits: OnceCell<Vec<SetupDeposit>>,
    /// Whether a proof was set aside because it needs a wait of the setup.
    pub(super) needs_wait: bool,
    /// The state after the sequence's own setup, and after the subject's creation.
    pub(super) start: Option<Rc<Snapshot>>,
    /// The state after the planned setup, computed on first use.
    planned: Option<Rc<Snapshot>>,
}

impl std::fmt::Debug for Lab<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Lab").field("last", &self.last).finish_non_exhaustive()
    }
}

impl<'a> Lab<'a> {
    pub(crate) fn new(
        harness: &'a Harness,
        executor: Executor,
        (sequence, last): (&'a Sequence, Option<LastCall<'a>>),
        (roles, made): (&'a Roles, &'a MadeCalls),
        products: &'a Products,
        detect: &'a mut Detector<'a>,
    ) -> Self {
        let runner = Runner::new(harness, executor, BUDGET);
        let start = last.as_ref().map(|last| Rc::new(last.start.clone()));
        Self {
            harness,
            runner,
            sequence,
            products,
            roles,
            made,
            detect,
            last,
            draft: Proof::default(),
            may_search: true,

            is_undeployed: false,
            has_mock_authority: false,
            referral: None,
            proofs: Proofs::default(),
            free_runs: 0,
            subject: Subject::planned(&harness.calls, InstanceId::MAIN),
            subject_calls: BTreeMap::new(),
            creation: None,
            focused_calls: None,
            deposits: OnceCell::new(),
            needs_wait: false,
            start,
            planned: None,
        }
    }

    /// The contract with its world.
    pub fn harness(&self) -> &'a Harness {
        self.harness
    }

    /// Whether the violation happens during setup.
    pub fn is_in_setup(&self) -> bool {
        self.last.is_none()
    }

    /// Whether any transaction has an attacker callback or a gas limit.
    pub fn has_callback_or_gas_limit(&self) -> bool {
        self.sequence.transactions.iter().any(|transaction| !transaction.is_plain())
    }

    /// Records the experiment that proves the violation.
    pub(crate) fn record(&mut self, counterfactual: Counterfactual) {
        self.draft.counterfactual = Some(counterfactual);
    }

    /// Records something that the proof does not show.
    pub(crate) fn assume(&mut self, assumption: Assumption) {
        self.draft.assume(assumption);
    }

    /// The proof with these grounds, and with what the experiments have recorded.
    pub(crate) fn conclude(&mut self, grounds: Grounds) -> Proof {
        Proof { grounds, ..std::mem::take(&mut self.draft) }
    }

    /// All transactions, from the state after the setup.
    pub(crate) fn scenario(&self) -> Option<Scenario> {
        self.scenario_of(self.focused_calls.as_ref().unwrap_or(&self.sequence.transactions).clone())
    }

    /// A scenario that runs `calls` from the state after the setup.
    pub(crate) fn scenario_of(&self, calls: Vec<Transaction>) -> Option<Scenario> {
        Some(Scenario::new(self.start.clone()?, calls))
    }

    /// The states after the planned setup and after the sequence's own. A shrunk setup is left out, because it may
    /// lack the call that gives the contract its owner.
    pub(crate) fn starts(&mut self) -> Vec<Rc<Snapshot>> {
        let own: &Setup = &self.sequence.setup;
        let planned = self.harness.planned_setup(own);
        if own != planned && self.planned.is_none() {
            self.planned = self.harness.set_up(&mut self.runner.executor, planned, |_| ()).1.map(Rc::new);
            if let Some((start, creation)) = self.planned.clone().zip(self.creation.as_ref()) {
                let run = self.runner.run(&Scenario::new(start, creation.calls.clone()));
                self.planned = run.map(|it| Rc::new(it.end().clone()));
            }
        }
        let whole = self.start.iter().filter(|_| !self.lacks_steps_of(planned));
        let starts = Vec::from_iter(self.planned.iter().chain(whole).cloned());
        self.is_undeployed = starts.is_empty() && self.start.is_some();
        starts
    }

    /// Whether the sequence's setup is shorter than `planned`. The forcer configures nothing, so it does not count.
    pub(crate) fn lacks_steps_of(&self, planned: &Setup) -> bool {
        let count = |setup: &Setup| setup.as_calls().iter().filter(|call| !self.harness.forces_ether(call)).count();
        let own = &self.sequence.setup;
        own.steps().len() < planned.steps().len() && count(own) < count(planned)
    }

    /// The instance at an address after the setup.
    pub(super) fn instance_at(&self, address: Address) -> Option<InstanceId> {
        instance_at(self.harness, self.start.as_deref().unwrap_or(&self.harness.world.genesis), address)
    }

    /// The deposits that the setup made in the subject.
    pub(crate) fn setup_deposits(&self) -> impl Iterator<Item = &SetupDeposit> {
        let all = self.deposits.get_or_init(|| self.roles.deposits.of(self.harness, &self.sequence.setup));
        all.iter().filter(|it| it.contract == self.subject.address)
    }

    /// The holders of the setup's deposits of an asset that are at rest, each with its total.
    pub(crate) fn setup_principals(&self, asset: Asset) -> BTreeMap<Address, U256> {
        let mut totals = BTreeMap::<Address, U256>::new();
        for deposit in self.setup_deposits().filter(|deposit| deposit.is_at_rest && deposit.asset == asset) {
            let total = totals.entry(deposit.holder).or_default();
            *total = total.saturating_add(deposit.amount);
        }
        totals
    }

    pub(crate) fn name(&self, account: Address) -> String {
        self.harness.name_of(account).unwrap_or_else(|| account.to_string())
    }

    /// A scenario after interventions.
    pub(crate) fn vary(&self, scenario: &Scenario, interventions: &[Intervention]) -> Scenario {
        scenario.with(&self.harness.calls, interventions)
    }

    /// Whether a condition holds for the scenario's calls from each of the [starts](Self::starts). A test uses only the
    /// scenario's own start: its setup is not fuzzed, and the calls may need the steps that the test added. A subject that
    /// was created with drawn parameters is never as planned.
    pub(crate) fn as_planned(&mut self, scenario: &Scenario, holds: impl Fn(&mut Self, &Scenario) -> bool) -> bool {
        let starts = if self.harness.has_fixed_setup() { vec![scenario.start.clone()] } else { self.starts() };
        self.creation.as_ref().is_none_or(|creation| !creation.is_drawn)
            && starts.into_iter().all(|start| {
                (self.creation.is_none() || start.has_code(self.subject.address))
                    && holds(self, &Scenario::new(start, scenario.calls.clone()))
            })
    }

    /// Whether the sequence starts as planned already, so that [`as_planned`](Self::as_planned) would only repeat an experiment.
    pub(crate) fn starts_as_planned(&self) -> bool {
        let setup = &self.sequence.setup;
        self.creation.is_none() && (self.harness.has_fixed_setup() || setup == self.harness.planned_setup(setup))
    }

    /// The run of a scenario after interventions, if its last call succeeds.
    pub(crate) fn success(&mut self, scenario: &Scenario, interventions: &[Intervention]) -> Option<Run> {
        self.runner.run(&self.vary(scenario, interventions)).filter(Run::succeeded)
    }

    /// Runs one call on the final state of `run`; `None` unless it succeeds.
    pub(crate) fn after(&mut self, run: &Run, call: &Transaction) -> Option<Run> {
        self.runner.run(&Scenario::new(Rc::new(run.end().clone()), vec![call.clone()])).filter(Run::succeeded)
    }

    /// The ledger of one account's calls.
    pub(crate) fn ledger_of(&mut self, run: &Run, account: Address) -> Ledger {
        let mut total = Ledger::default();
        let own = run.records.iter().filter(|record| record.transaction.sender == account && record.succeeded());
        own.for_each(|record| total.merge(self.runner.ledger(record)));
        total
    }

    pub(crate) fn moves_assets(&mut self, record: &Record) -> bool {
        self.runner.ledger(record).entries().next().is_some()
    }

    /// Whether the deployer or a test account sets a parameter, such as a price. The fuzzed value may be unrealistic.
    pub(crate) fn is_setting(&mut self, record: &Record) -> bool {
        let call = &record.transaction;
        (is_deployer(call.sender) || !is_user(call.sender) && call.sender != STRANGER && !self.moves_assets(record))
            && !self.subject.is_of_other_token(call.call)
            && call.arguments.iter().any(|argument| !matches!(argument, Value::Address(_) | Value::Bool(_)))
            && !self.runner.ledger(record).has_loss(&[call.sender])
    }

    /// Whether a call pays out its sender's recorded claim: it debits the sender, or pays an amount that depends on
    /// neither its arguments nor the payer's funds. A loan and an owner's sweep do neither.
    pub(crate) fn pays_claim(&mut self, record: &Record, asset: Asset) -> bool {
        let (call, ledger) = (&record.transaction, self.runner.ledger(record));
        let (paid, Some(payer)) = (ledger.taken(asset, &[call.sender]), payer(ledger, asset)) else { return false };
        let Some(run) = self.runner.run(&record.scenario()) else { return false };
        let own = Vec::from_iter(
            account_storage::changes(call.sender, &record.before, &run)
                .into_iter()
                .filter(|change| Some(change.0) != asset.token()),
        );
        if !own.is_empty() || paid.is_zero() || !numbers(&self.harness.calls, call).is_empty() {
            return own.iter().any(|(_, old, new)| new < old);
        }
        let richer = self.success(&record.scenario(), &[Intervention::Override(0, Override::Fund(asset, payer, paid))]);
        richer.is_some_and(|richer| self.runner.ledger(richer.last()) == ledger)
    }
}
