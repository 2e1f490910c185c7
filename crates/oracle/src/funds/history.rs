//! A [`History`] is a run of calls with what each one moved and stored. It is cheap to copy and to continue.

use crate::{
    attack::{
        Lab,
        deposits::SetupDeposit,
        effects::{dust, is_entry},
        exits::ids,
    },
    experiment::{Amount, Asset, Ledger, Record, Run, Transfer, magnitude},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Branch, Outcome, Snapshot};
use bellwether_world::{
    input::{CallId, CallTable, EnvStep, Transaction, Type},
    world::ACTORS,
};
use std::{collections::BTreeSet, sync::Arc};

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
    /// Whether it lowered a mapping or array entry, outside of the tokens that it paid its sender.
    pub(crate) debits: bool,
    /// The ids that it may have made: small numbers and hashes.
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
        let ledger = if succeeded { lab.runner.ledger(record).clone() } else { Ledger::default() };
        let changes = record.before.changes(&record.after);
        let is_paid_out = |contract| {
            ledger
                .entries()
                .any(|(asset, to, change)| to == call.sender && change.is_positive() && asset.token() == Some(contract))
        };
        Self {
            named: others.filter(|actor| call.names(*actor, &lab.harness.calls)).collect(),
            debits: changes
                .iter()
                .any(|&(contract, slot, old, new)| new < old && is_entry(slot) && !is_paid_out(contract)),
            writes: changes.into_iter().map(|change| (change.0, change.1)).collect(),
            ids: made_ids(&lab.harness.calls, record),
            time: record.after.moment().timestamp,
            ledger,
            call,
            succeeded,
        }
    }

    /// A deposit of the setup, without the shares that it may have bought.
    fn of_setup(deposit: &SetupDeposit) -> Self {
        let mut ledger = Ledger::default();
        ledger.record(deposit.asset, deposit.holder, deposit.amount, U256::ZERO);
        ledger.record(deposit.asset, deposit.contract, U256::ZERO, deposit.amount);
        Self {
            call: deposit.call.clone(),
            succeeded: true,
            ledger,
            writes: deposit.credits.clone(),
            debits: false,
            ids: Vec::new(),
            named: Vec::new(),
            time: deposit.made_at.timestamp,
        }
    }

    pub(super) fn has_effect(&self) -> bool {
        !self.writes.is_empty() || self.ledger.entries().next().is_some()
    }

    /// Whether its sender pays any asset.
    pub(crate) fn is_payment(&self) -> bool {
        self.spends(self.call.sender).next().is_some()
    }

    /// Whether an account gets any asset.
    pub(crate) fn is_payout_to(&self, account: Address) -> bool {
        self.gains(account).next().is_some()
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

/// The ids of the tokens that a call moved, the counters that it raised, and a hash that it returned or logged.
fn made_ids(table: &CallTable, record: &Record) -> Vec<U256> {
    let Outcome { logs, output, .. } = &record.outcome;
    let transfers = logs.iter().filter(|log| Transfer::all(std::slice::from_ref(log)).next().is_some());
    let token_ids = transfers.filter_map(|log| log.topics().get(3)).map(|id| U256::from_be_bytes(id.0));
    let indexed = logs.iter().flat_map(|log| log.topics().iter().skip(1)).map(|topic| U256::from_be_bytes(topic.0));
    let hash = output.get(..32).map(U256::from_be_slice).into_iter().chain(indexed).find(|word| is_hash(*word));
    let outputs = &table.function(record.transaction.call).outputs;
    let flags = usize::from(outputs.first().is_some_and(|output| output.ty == Type::Bool));
    token_ids.chain(ids(record).into_iter().skip(flags)).chain(hash).collect()
}

/// Whether a word is too long for an amount or an account, and is not the largest number.
pub(super) fn is_hash(word: U256) -> bool {
    word.bit_len() > 200 && word != U256::MAX
}

/// The functions of the last two calls.
pub(super) type Context = [Option<CallId>; 2];

#[derive(Debug, Clone)]
pub(crate) struct History {
    /// The timestamp before the first call.
    pub(super) start_time: u64,
    /// The deposits of the setup that are at rest.
    setup: Arc<[Step]>,
    pub(crate) steps: Vec<Arc<Step>>,
    pub(crate) state: Snapshot,
    /// The sum of the ledgers of the steps and of the setup's deposits.
    pub(crate) ledger: Ledger,
}

impl History {
    /// The history without calls, from the state after the lab's setup.
    pub(crate) fn starting(lab: &mut Lab<'_>, state: Snapshot) -> Self {
        let mut setup = Vec::from_iter(lab.setup_deposits().filter(|deposit| deposit.is_at_rest).map(Step::of_setup));
        let mut ledger = Ledger::default();
        let shares = Asset::Erc20(lab.subject.address);
        for step in &mut setup {
            let holder = step.call.sender;
            if ledger.change(shares, holder).is_zero() {
                let held = lab.runner.holding(&state, shares, holder).unwrap_or_default();
                step.ledger.record(shares, holder, U256::ZERO, held);
            }
            ledger.merge(&step.ledger);
        }
        Self { start_time: state.moment().timestamp, setup: setup.into(), steps: Vec::new(), state, ledger }
    }

    /// All calls of a run.
    pub(crate) fn of_all(lab: &mut Lab<'_>, run: &Run) -> Self {
        Self::of(lab, run, run.records.len())
    }

    /// The first `count` calls of a run.
    pub(crate) fn of(lab: &mut Lab<'_>, run: &Run, count: usize) -> Self {
        let start = Self::starting(lab, run.records[0].before.clone());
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
    pub(crate) fn then(&self, lab: &mut Lab<'_>, call: Transaction) -> Option<Self> {
        let record = lab.runner.step(&self.state, call).filter(Record::succeeded)?;
        Some(self.clone().with(lab, &record))
    }

    /// Like `then`, but waits if a guard of the call compares the block's timestamp or number with one that has not passed.
    pub(super) fn then_or_later(&self, lab: &mut Lab<'_>, call: &Transaction) -> Option<Self> {
        self.then(lab, call.clone()).or_else(|| {
            let now = self.now().saturating_add(call.env.seconds);
            let mut guards = lab.runner.executor.observation().branches.iter().rev().take(GUARD_BRANCHES);
            let block = self.state.moment().number.saturating_add(call.env.blocks);
            let reads_number = lab.harness.calls.block_reads.number;
            let opens_at = guards.find_map(|branch| {
                if let Some(time) = awaited(branch, now) {
                    return Some(time);
                }
                let blocks = awaited(branch, block)? - block;
                reads_number.then(|| now.saturating_add(blocks * EnvStep::BLOCK_TIME))
            })?;
            self.then(lab, self.at(opens_at, call))
        })
    }

    fn with(mut self, lab: &mut Lab<'_>, record: &Record) -> Self {
        let step = Step::of(lab, record);
        self.ledger.merge(&step.ledger);
        self.steps.push(Arc::new(step));
        Self { state: record.after.clone(), ..self }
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

    /// The deposits of the setup, and then the steps.
    pub(crate) fn all_steps(&self) -> impl DoubleEndedIterator<Item = &Step> + Clone {
        self.setup.iter().chain(self.steps.iter().map(Arc::as_ref))
    }

    /// The successful steps that an account sent, or that name it.
    pub(crate) fn steps_of(&self, account: Address) -> impl DoubleEndedIterator<Item = &Step> + Clone {
        self.all_steps().filter(move |step| step.concerns(account))
    }

    /// The accounts that have a part in it.
    pub(crate) fn accounts(&self) -> BTreeSet<Address> {
        let succeeded = self.all_steps().filter(|step| step.succeeded);
        succeeded.flat_map(|step| step.named.iter().copied().chain([step.call.sender])).collect()
    }

    /// Whether an account may have agreed to a loss: its contract has answered a call, or it is a depositor of the setup and has
    /// made one.
    pub(crate) fn may_consent(&self, account: Address) -> bool {
        let is_of_setup = self.setup.iter().any(|step| step.concerns(account));
        self.steps.iter().any(|step| {
            let answers = step.call.callback.as_ref().is_some_and(|callback| callback.account == account);
            answers || is_of_setup && step.call.sender == account
        })
    }

    /// The same history in which the setup has credited an account nothing.
    pub(crate) fn without_setup_credits(&self, account: Address) -> Self {
        self.erasing(self.setup.iter().filter(|step| step.concerns(account)).flat_map(Step::entries))
    }

    /// The same history in which some slots are zero.
    pub(crate) fn erasing(&self, slots: impl Iterator<Item = (Address, U256)>) -> Self {
        let state =
            slots.fold(self.state.clone(), |state, (contract, slot)| state.with_slot(contract, slot, U256::ZERO));
        Self { state, ..self.clone() }
    }

    /// The same history in which a contract has more of an asset; `None` if its balance cannot be raised.
    pub(crate) fn funded(&self, lab: &mut Lab<'_>, asset: Asset, contract: Address, extra: U256) -> Option<Self> {
        Some(Self { state: lab.runner.fund(&self.state, asset, contract, extra)?, ..self.clone() })
    }

    /// The assets that have moved.
    pub(crate) fn assets(&self) -> Vec<Asset> {
        let mut assets = Vec::from_iter(self.all_steps().flat_map(|step| step.ledger.entries().map(|entry| entry.0)));
        assets.sort();
        assets.dedup();
        assets
    }

    /// Whether an account got an asset in return for a deposit, as it gets shares, or from an account that did. An exit may spend
    /// such a receipt.
    pub(crate) fn is_receipt(&self, asset: Asset, account: Address) -> bool {
        let is_spent = |step: &Step| step.spends(account).any(|spent| spent == asset);
        let first = self.all_steps().find(|step| is_spent(step) || !step.pays(asset, account).is_zero());
        let Some(first) = first.filter(|step| !is_spent(step)) else { return false };
        let sender = first.call.sender;
        first.spends(sender).any(|spent| self.is_receipt(spent, sender) == (spent == asset))
    }

    /// All of an asset that the steps from an index on pay to these accounts.
    pub(crate) fn paid_since(&self, index: usize, asset: Asset, accounts: &[Address]) -> U256 {
        let payouts =
            self.steps[index..].iter().flat_map(|step| accounts.iter().map(|account| step.pays(asset, *account)));
        payouts.fold(U256::ZERO, U256::saturating_add)
    }

    /// How much more of an asset some accounts have than after a control, if that is more than a rounding error of `due`. A loss
    /// in the control does not count.
    pub(crate) fn gain_over(&self, control: &Self, accounts: &[Address], asset: Asset, due: U256) -> Option<U256> {
        let gain = self.ledger.net(asset, accounts) - control.ledger.net(asset, accounts).max(Amount::ZERO);
        Some(magnitude(gain)).filter(|amount| gain.is_positive() && *amount > dust(due))
    }

    /// Whether an account has only deposited or been given something: it has no loan and has made no withdrawal.
    pub(crate) fn is_passive(&self, account: Address) -> bool {
        self.steps.iter().all(|step| step.gains(account).all(|(asset, _)| self.is_receipt(asset, account)))
    }
}

/// The first timestamp or block number after the one that a branch compares the present one with.
fn awaited(branch: &Branch, now: u64) -> Option<u64> {
    let (earlier, later) = (branch.left.min(branch.right), branch.left.max(branch.right));
    // Both `>` and `>=` pass one step later.
    (earlier == U256::from(now) && later.bit_len() <= 48).then(|| later.to::<u64>() + 1)
}
