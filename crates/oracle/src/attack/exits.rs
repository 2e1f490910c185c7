//! Closes an account's position: finds the best-paying call, using the amounts and ids that the account's calls stored.

use super::{
    account_storage,
    calls::{addressed, amount_fields, moves, with_word},
    effects::{is_entry, received},
    lab::Lab,
    roles::{ID_BITS, numbers},
};
use crate::experiment::{Asset, Intervention, Ledger, Override, Record, Run, Scenario, Term, magnitude};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Field, Generator, InstanceId, Transaction, Type, Value},
    world::{
        INITIAL_BALANCE, STRANGER,
        repair::{Path, Repairer, Work, repair},
    },
};
use std::{collections::BTreeSet, rc::Rc};

/// The most amounts and ids that are tried for one argument. Heuristic.
const MAX_AMOUNTS: usize = 8;
const MAX_IDS: usize = 2;
/// The most work to get an exit past its guards. Heuristic.
const REPAIR_WORK: Work = Work { runs: 8, gas: 4_000_000 };
/// The wait after which a lock period is taken to have ended, in seconds: ten years.
pub(crate) const LONGEST_LOCK: u64 = 10 * 365 * 86_400;

/// A call that pays its sender.
pub(crate) struct Exit {
    pub(crate) call: Transaction,
    pub(crate) paid: U256,
}

/// An account's position in a contract after a run.
pub(crate) struct Position<'r> {
    run: &'r Run,
    account: Address,
    contract: InstanceId,
    asset: Asset,
    /// The account's balance changes so far.
    ledger: Ledger,
    /// Candidate withdrawal amounts, largest first.
    amounts: Vec<U256>,
    ids: Vec<U256>,
    /// The account's first call to the contract.
    opening: Option<Transaction>,
    /// The contracts that credited the account's deposits in the setup. It may spend their shares.
    issuers: Vec<Address>,
}

/// The two delays to try: none, and one that outlasts any lock period.
pub(crate) fn waits() -> [EnvStep; 2] {
    [EnvStep::default(), EnvStep::default().with_seconds(LONGEST_LOCK)]
}

/// Candidate ids of the record that a call created: its return value, and the counters that it incremented.
pub(crate) fn ids(record: &Record) -> Vec<U256> {
    let counters = record
        .before
        .changes(&record.after)
        .into_iter()
        .filter(|change| change.3.checked_sub(change.2) == Some(U256::ONE));
    let returned = record.outcome.output.get(..32).map(U256::from_be_slice);
    returned
        .into_iter()
        .chain(counters.flat_map(|it| [it.2, it.3]))
        .filter(|it| it.bit_len() <= ID_BITS)
        .take(MAX_IDS)
        .collect()
}

impl<'r> Position<'r> {
    pub(crate) fn of(lab: &mut Lab<'_>, run: &'r Run, account: Address, contract: InstanceId, asset: Asset) -> Self {
        let own = Vec::from_iter(
            run.records.iter().filter(|record| record.transaction.sender == account && record.succeeded()),
        );
        let ledger = lab.ledger_of(run, account);
        let earlier = Vec::from_iter(
            lab.setup_deposits().filter(|deposit| deposit.holder == account && deposit.call.call.target == contract),
        );
        let credits = earlier.iter().flat_map(|it| it.credits.iter().copied());
        let issuers = credits.clone().map(|credit| credit.0).collect();
        let mut amounts = Vec::from_iter(earlier.last().map(|it| it.amount));
        for (.., change) in ledger.entries().filter(|entry| entry.1 == account) {
            amounts.push(magnitude(change));
            amounts.extend(change.is_negative().then(|| magnitude(change).saturating_add(U256::ONE)));
        }
        let raised =
            own.iter().rev().flat_map(|it| it.before.changes(&it.after)).filter(|it| it.3 > it.2 && is_entry(it.1));
        // Two balances may share a slot.
        let halves = |word: U256| [word & U256::from(u128::MAX), word >> 128];
        amounts.extend(raised.map(|it| (it.0, it.1)).chain(credits).flat_map(|it| halves(run.end().slot(it.0, it.1))));
        // Another account's call may have credited this account.
        let address =
            if contract == lab.subject.id { lab.subject.address } else { lab.harness.calls.instance(contract).address };
        amounts.extend(account_storage::keys(account, &run.preimages).map(|slot| run.end().slot(address, slot)));
        let mut distinct = BTreeSet::from([U256::ONE]);
        for amount in amounts.into_iter().filter(|amount| !amount.is_zero()) {
            distinct.extend((distinct.len() < MAX_AMOUNTS).then_some(amount));
        }
        let own = own.into_iter().filter(|it| it.transaction.call.target == contract);
        let ids = own.clone().map(|it| ids(it)).find(|it| !it.is_empty()).unwrap_or_default();
        let opening = own.map(|it| &it.transaction).chain(earlier.iter().map(|it| &it.call)).next().cloned();
        Self {
            run,
            account,
            contract,
            asset,
            ledger,
            amounts: distinct.into_iter().rev().collect(),
            ids,
            opening,
            issuers,
        }
    }

    /// The best-paying call of each function, by rising payout. No call spends more of another asset than the account
    /// has gained.
    pub(crate) fn exits(&self, lab: &mut Lab<'_>, wait: EnvStep) -> Vec<Exit> {
        let mut exits = Vec::new();
        let mut largest = Vec::new();
        for call in moves(lab, self.account) {
            if call.call.target == self.contract && lab.roles.may_pay(call.call) {
                let forms = self.forms(lab, Transaction { env: wait, ..call });
                largest.extend(forms.iter().flatten().next().cloned());
                let best =
                    forms.into_iter().filter_map(|form| form.into_iter().find_map(|call| self.attempt(lab, call)));
                exits.extend(best.max_by_key(|exit| exit.paid));
            }
        }
        if exits.is_empty() && self.opening.is_some() && !lab.runner.is_exhausted() {
            largest.retain(|call| lab.roles.example(call.call).is_some());
            exits.extend(largest.into_iter().find_map(|call| self.repaired_exit(lab, call)));
        }
        exits.sort_by_key(|exit| exit.paid);
        exits
    }

    /// An exit behind a guard that none of the position's words passes, such as a deadline or a minimum payout.
    fn repaired_exit(&self, lab: &mut Lab<'_>, call: Transaction) -> Option<Exit> {
        let table = &lab.harness.calls;
        // With another account or id, it would close another position.
        let mut pinned = call.argument_fields(table);
        pinned.retain(|field| {
            !matches!(call.type_of(field, table), Some(Type::Uint(_)))
                || call.word(field).is_some_and(|word| self.ids.contains(&word))
        });
        pinned.extend([Field::Sender, Field::Value, Field::Seconds, Field::Blocks]);
        let generator = Generator::new(table.clone(), vec![self.account], vec![self.account]);
        let mut repairer =
            Repairer::new(&lab.harness.world, &generator, &mut lab.runner.executor, self.run.end().clone());
        repairer.allow(REPAIR_WORK);
        let repaired = repair(&mut repairer, call, &Path::default(), &pinned).ok()?;
        self.attempt(lab, repaired.last_step()?.call.clone())
    }

    /// Variants of a call with the position's amounts and ids. Each inner list is sorted by falling amount.
    pub(super) fn forms(&self, lab: &Lab<'_>, call: Transaction) -> Vec<Vec<Transaction>> {
        let (table, call) = (&lab.harness.calls, self.for_same_market(lab, call));
        let mut forms = Vec::new();
        for amount in amount_fields(lab, &call) {
            let sizes = |call: &Transaction| {
                Vec::from_iter(self.amounts.iter().filter_map(|it| with_word(table, call, &amount, *it)))
            };
            forms.push(sizes(&call));
            if let Some((id, _)) = numbers(table, &call).into_iter().find(|number| number.0 != amount) {
                forms.extend(self.ids.iter().filter_map(|it| with_word(table, &call, &id, *it)).map(|it| sizes(&it)));
            }
        }
        if let Some((id, _)) = numbers(table, &call).pop().filter(|_| lab.roles.amount(call.call).is_none()) {
            forms.push(self.ids.iter().filter_map(|it| with_word(table, &call, &id, *it)).collect());
        }
        forms.dedup();
        if forms.iter().all(Vec::is_empty) { vec![vec![call]] } else { forms }
    }

    /// The call with the opening call's market, pool or token. If both call the same function, the trade is reversed.
    fn for_same_market(&self, lab: &Lab<'_>, mut call: Transaction) -> Transaction {
        let Some(opening) = &self.opening else { return call };
        if opening.call == call.call {
            return Transaction { env: call.env, at: call.at, ..reversed(opening) };
        }
        let [theirs, ours] = [opening.call, call.call].map(|it| &lab.harness.calls.function(it).inputs);
        for (parameter, value) in ours.iter().zip(&mut call.arguments) {
            let same = theirs.iter().zip(&opening.arguments).find(|it| it.0 == parameter);
            let is_amount = |it: &Value| it.as_uint().is_some_and(|it| it.0.bit_len() > ID_BITS);
            if let Some((_, same)) = same.filter(|it| !is_amount(it.1) && !is_amount(value)) {
                value.clone_from(same);
            }
        }
        call
    }

    fn attempt(&self, lab: &mut Lab<'_>, call: Transaction) -> Option<Exit> {
        let run = lab.after(self.run, &call)?;
        let ledger = lab.runner.ledger(run.last());
        let is_covered = ledger.entries().all(|(asset, account, change)| {
            account != self.account
                || change.is_positive()
                || asset.token().is_some_and(|it| self.issuers.contains(&it))
                || !(self.ledger.change(asset, account) + change).is_negative()
        });
        let paid = ledger.taken(self.asset, &[self.account]);
        (is_covered && !paid.is_zero()).then_some(Exit { call, paid })
    }
}

/// A trade in the other direction: its first two addresses swapped, or its first flag flipped.
fn reversed(call: &Transaction) -> Transaction {
    let mut back = call.clone();
    let mut tokens =
        (0..call.arguments.len()).filter(|at| call.arguments[*at].as_address().is_some_and(|it| it != call.sender));
    if let (Some(first), Some(second)) = (tokens.next(), tokens.next()) {
        back.arguments.swap(first, second);
    } else if let Some(Value::Bool(flag)) = back.arguments.iter_mut().find(|argument| argument.as_bool().is_some()) {
        *flag = !*flag;
    }
    back
}

/// Whether a slot has value for an account after a run: the slot holds the account's token balance, or a free call
/// debits the slot or pays out because of it. Debts and counters do not qualify.
pub(crate) fn is_claim(lab: &mut Lab<'_>, run: &Run, account: Address, (contract, slot): (Address, U256)) -> bool {
    let word = run.end().slot(contract, slot);
    if Term::holding(Asset::Erc20(contract), account).value(&mut lab.runner, run.last()) == Some(word) {
        return true;
    }
    let mut position =
        Position::of(lab, run, account, lab.harness.calls.at(contract).unwrap_or(lab.subject.id), Asset::Ether);
    position.amounts.push(word);
    let forms = moves(lab, account).into_iter().flat_map(|it| position.forms(lab, it).concat());
    let calls = Vec::from_iter(forms.flat_map(|form| addressed(lab, &form, STRANGER)));
    let funded = Rc::new(run.end().with_balance(contract, run.end().balance(contract).saturating_add(INITIAL_BALANCE)));
    calls.into_iter().flat_map(|call| waits().map(|env| Transaction { env, ..call.clone() })).any(|call| {
        let scenario = Scenario::new(funded.clone(), vec![call]);
        let Some(with) = lab.success(&scenario, &[]).filter(|it| !lab.runner.ledger(it.last()).has_loss(&[account]))
        else {
            return false;
        };
        let without = lab.success(&scenario, &[Intervention::Override(0, Override::Store(contract, slot, U256::ZERO))]);
        let mut paid = |it: &Run| received(lab.runner.ledger(it.last()), account);
        with.end().slot(contract, slot) < word || paid(&with) > without.and_then(|without| paid(&without))
    })
}
