//! A [`History`] is a run of calls with what each one moved and stored. It is cheap to copy and to continue.

use crate::{
    attack::{Lab, effects::is_entry, exits::ids},
    experiment::{Amount, Asset, Ledger, Record, Run, Transfer, magnitude},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, Snapshot};
use bellwether_world::{
    input::{CallId, EnvStep, Transaction},
    world::ACTORS,
};
use std::sync::Arc;

/// The most units of a fungible asset that a free call may move. Heuristic.
const FREE_UNITS: u64 = 1_000;
/// The branches before a revert among which its time lock is sought. Heuristic.
const GUARD_BRANCHES: usize = 6;

/// An executed call.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) call: Transaction,
    pub(crate) succeeded: bool,
    pub(crate) ledger: Ledger,
    /// The slots that it changed.
    pub(crate) writes: Vec<(Address, U256)>,
    /// The ids that it may have made.
    pub(super) ids: Vec<U256>,
    /// The actors in its arguments, apart from its sender.
    pub(crate) named: Vec<Address>,
    /// The timestamp of its block.
    pub(super) time: u64,
}

impl Step {
    fn of(lab: &mut Lab<'_>, record: &Record) -> Self {
        let (call, succeeded) = (record.transaction.clone(), record.succeeded());
        let others = ACTORS.iter().map(|actor| actor.address).filter(|actor| *actor != call.sender);
        let minted = record.outcome.logs.iter().filter(|log| Transfer::all(std::slice::from_ref(log)).next().is_some());
        let token_ids = minted.filter_map(|log| log.topics().get(3)).map(|id| U256::from_be_bytes(id.0));
        Self {
            named: others.filter(|actor| call.names(*actor, &lab.harness.calls)).collect(),
            ledger: if succeeded { lab.runner.ledger(record).clone() } else { Ledger::default() },
            writes: record.before.changes(&record.after).into_iter().map(|change| (change.0, change.1)).collect(),
            ids: token_ids.chain(ids(record)).collect(),
            time: record.after.moment().timestamp,
            call,
            succeeded,
        }
    }

    /// The assets of which an account has more, with the amounts.
    pub(crate) fn gains(&self, account: Address) -> impl Iterator<Item = (Asset, U256)> {
        let own = self.ledger.entries().filter(move |entry| entry.1 == account && entry.2.is_positive());
        own.map(|(asset, _, change)| (asset, magnitude(change)))
    }

    /// The assets of which an account has less.
    pub(crate) fn spends(&self, account: Address) -> impl Iterator<Item = Asset> {
        self.ledger.entries().filter(move |entry| entry.1 == account && entry.2.is_negative()).map(|entry| entry.0)
    }

    /// How much more of an asset an account has; zero if it has less.
    pub(crate) fn pays(&self, asset: Asset, account: Address) -> U256 {
        magnitude(self.ledger.change(asset, account).max(Amount::ZERO))
    }

    /// Whether it changes storage, and moves next to nothing.
    pub(crate) fn is_free(&self) -> bool {
        let is_dust = |(asset, _, change): (Asset, Address, Amount)| {
            matches!(asset, Asset::Ether | Asset::Erc20(_)) && magnitude(change) <= U256::from(FREE_UNITS)
        };
        self.succeeded && !self.writes.is_empty() && self.ledger.entries().all(is_dust)
    }

    /// Whether a number may be the id of something that it made.
    pub(crate) fn has_made(&self, id: U256) -> bool {
        self.ids.contains(&id)
    }

    pub(crate) fn concerns(&self, account: Address) -> bool {
        self.succeeded && (self.call.sender == account || self.named.contains(&account))
    }

    /// The mapping and array entries that it changed, outside of the tokens that its sender paid.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (Address, U256)> {
        let is_paid = |contract| self.spends(self.call.sender).any(|asset| asset.token() == Some(contract));
        self.writes.iter().copied().filter(move |(contract, slot)| is_entry(*slot) && !is_paid(*contract))
    }
}

/// The functions of the last two calls.
pub(super) type Context = [Option<CallId>; 2];

/// A call that reverts.
pub(crate) struct Refusal {
    /// The timestamp that its last guard waits for, if it compares one with the block's.
    pub(crate) opens_at: Option<u64>,
}

#[derive(Debug, Clone)]
pub(crate) struct History {
    /// The timestamp before the first call.
    pub(super) start_time: u64,
    pub(crate) steps: Vec<Arc<Step>>,
    pub(crate) state: Snapshot,
    /// The sum of the steps' ledgers.
    pub(crate) ledger: Ledger,
}

impl History {
    pub(crate) fn starting(state: Snapshot) -> Self {
        Self { start_time: state.moment().timestamp, steps: Vec::new(), state, ledger: Ledger::default() }
    }

    /// The first `count` calls of a run.
    pub(crate) fn of(lab: &mut Lab<'_>, run: &Run, count: usize) -> Self {
        let start = Self::starting(run.records[0].before.clone());
        run.records[..count].iter().fold(start, |history, record| history.with(lab, record))
    }

    /// Continues with calls, whether or not they succeed. `None` if the lab's budget is spent.
    pub(crate) fn replay(&self, lab: &mut Lab<'_>, calls: &[Transaction]) -> Option<Self> {
        calls.iter().try_fold(self.clone(), |history, call| {
            let record = lab.runner.step(&history.state, call.clone())?;
            Some(history.with(lab, &record))
        })
    }

    /// Continues with a call that succeeds.
    pub(crate) fn then(&self, lab: &mut Lab<'_>, call: Transaction) -> Result<Self, Refusal> {
        let record = lab.runner.step(&self.state, call).ok_or(Refusal { opens_at: None })?;
        if record.succeeded() {
            return Ok(self.clone().with(lab, &record));
        }
        let now = self.now() + record.transaction.env.seconds;
        let guards = lab.runner.executor.observation().branches.iter().rev().take(GUARD_BRANCHES);
        Err(Refusal { opens_at: guards.filter_map(|branch| awaited_time(branch, now)).next() })
    }

    fn with(mut self, lab: &mut Lab<'_>, record: &Record) -> Self {
        let step = Step::of(lab, record);
        self.ledger.merge(&step.ledger);
        self.steps.push(Arc::new(step));
        Self { state: record.after.clone(), ..self }
    }

    /// The same steps, ending in another state.
    pub(crate) fn in_state(self, state: Snapshot) -> Self {
        Self { state, ..self }
    }

    pub(crate) fn now(&self) -> u64 {
        self.state.moment().timestamp
    }

    /// The call in the first block at or after a timestamp.
    pub(crate) fn at(&self, time: u64, call: &Transaction) -> Transaction {
        Transaction { env: EnvStep::of_seconds(time.saturating_sub(self.now())), ..call.clone() }
    }

    /// The last step of a history that has one.
    pub(crate) fn last(&self) -> &Step {
        &self.steps[self.steps.len() - 1]
    }

    pub(super) fn context(&self) -> Context {
        let mut functions = self.steps.iter().rev().map(|step| step.call.call);
        [functions.next(), functions.next()]
    }

    pub(crate) fn calls(&self) -> Vec<Transaction> {
        self.steps.iter().map(|step| step.call.clone()).collect()
    }

    /// The assets that have moved.
    pub(crate) fn assets(&self) -> Vec<Asset> {
        let mut assets = Vec::from_iter(self.steps.iter().flat_map(|step| step.ledger.entries().map(|entry| entry.0)));
        assets.sort();
        assets.dedup();
        assets
    }

    /// Whether an account got an asset in return for a payment, as it gets shares. An exit may spend such a receipt.
    pub(crate) fn is_receipt(&self, asset: Asset, account: Address) -> bool {
        let is_spent = |step: &&Arc<Step>| step.spends(account).any(|spent| spent == asset);
        let first = self.steps.iter().find(|step| is_spent(step) || !step.pays(asset, account).is_zero());
        first.is_some_and(|step| !is_spent(&step) && step.spends(step.call.sender).next().is_some())
    }

    /// All of an asset that the steps from an index on pay to these accounts.
    pub(crate) fn paid_since(&self, index: usize, asset: Asset, accounts: &[Address]) -> U256 {
        let payouts =
            self.steps[index..].iter().flat_map(|step| accounts.iter().map(|account| step.pays(asset, *account)));
        payouts.fold(U256::ZERO, U256::saturating_add)
    }

    /// Whether an account has only deposited or been given something: it has no loan and has made no withdrawal.
    pub(crate) fn is_passive(&self, account: Address) -> bool {
        self.steps.iter().all(|step| step.gains(account).all(|(asset, _)| self.is_receipt(asset, account)))
    }
}

/// The future timestamp that a branch compares the present one with.
fn awaited_time(branch: &Branch, now: u64) -> Option<u64> {
    let (earlier, later) = (branch.left.min(branch.right), branch.left.max(branch.right));
    // Both `>` and `>=` pass one second later.
    (earlier == U256::from(now) && later.bit_len() <= 48).then(|| later.to::<u64>() + 1)
}

/// The calls without those that are dropped. Their waits pass before the next call that stays.
pub(crate) fn without(calls: &[Transaction], is_dropped: impl Fn(usize, &Transaction) -> bool) -> Vec<Transaction> {
    let mut kept = Vec::new();
    let mut wait = EnvStep::default();
    for (index, call) in calls.iter().enumerate() {
        wait = EnvStep {
            seconds: wait.seconds.saturating_add(call.env.seconds),
            blocks: wait.blocks.saturating_add(call.env.blocks),
            ..call.env
        };
        if !is_dropped(index, call) {
            kept.push(Transaction { env: std::mem::take(&mut wait), ..call.clone() });
        }
    }
    kept
}
