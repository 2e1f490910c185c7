//! A [`FreeWrite`] is what any account can do to a variable, alone and without paying.

use super::{
    settings::{open_settings, overwritten},
    subject_access::{Variable, direction},
};
use crate::{
    attack::{
        Lab, UNIT,
        account_storage::is_keyed_by,
        calls::{by_outsider, variants, with_word},
        effects::{has_effect, is_entry},
        numbers,
    },
    experiment::{Asset, Intervention::Repeat, Run, Scenario, magnitude},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::CallKind;
use bellwether_world::{
    input::{EnvStep, Transaction, packed::has_part},
    world::STRANGER,
};

pub(super) struct FreeWrite {
    pub(super) kind: WriteKind,
    pub(super) variable: Variable,
    /// Its last call makes the write.
    pub(super) scenario: Scenario,
    pub(super) run: Run,
}

pub(super) enum WriteKind {
    Mint(Mint),
    /// Overwrites the variable with an argument.
    Choice,
    /// Adds an argument to the variable, or subtracts one.
    Shift,
    /// Sets the variable to a fixed value.
    Switch,
    /// Clears bits of the variable.
    Erasure,
}

/// New units of the contract's own token.
pub(super) struct Mint {
    pub(super) asset: Asset,
    pub(super) to: Address,
    pub(super) amount: U256,
}

impl FreeWrite {
    /// The free writes of a run's last call.
    pub(super) fn all(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Vec<Self> {
        if lab.moves_assets(run.last()) {
            return Vec::from_iter(Self::mint(lab, run));
        }
        let mut writes = Vec::from_iter(Self::choice(lab, scenario, run));
        if writes.is_empty() {
            writes.extend(Self::shifts(lab, run));
        }
        if ignores_sender(lab, run) {
            writes.extend(Self::switch(lab, scenario, run));
            writes.extend(Self::erasure(lab, run));
        }
        writes
    }

    /// Right after the setup, an outsider can mint to itself, or mint any amount to another account.
    fn mint(lab: &mut Lab<'_>, run: &Run) -> Option<Self> {
        minted(lab, run)?;
        let (table, call) = (&lab.harness.calls, &run.last().transaction);
        let (_, by_stranger) = alone(lab, by_outsider(table, call))?;
        if minted(lab, &by_stranger)?.to != STRANGER && !mints_any_amount(lab, call) {
            return None;
        }
        let (scenario, run) = alone(lab, call.clone())?;
        let (contract, slot, ..) = *run.last().before.changes(run.end()).first()?;
        Some(Self { kind: WriteKind::Mint(minted(lab, &run)?), variable: (contract, slot), scenario, run })
    }

    fn choice(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Self> {
        let open = Some(open_settings(lab, run.last())).filter(|open| !open.is_empty())?;
        let variable = chosen_by(lab, run).into_iter().find(|variable| open.contains(variable))?;
        Some(Self { kind: WriteKind::Choice, variable, scenario: scenario.clone(), run: run.clone() })
    }

    /// The variables that the call moves by an amount of any account's choice, right after the setup.
    fn shifts(lab: &mut Lab<'_>, run: &Run) -> Vec<Self> {
        let call = &run.last().transaction;
        let is_open = !shifted(lab, run).is_empty() && outsider_can_shift(lab, call) == Some(true);
        let Some((scenario, run)) = is_open.then(|| alone(lab, call.clone())).flatten() else { return Vec::new() };
        let shift = |variable| Self { kind: WriteKind::Shift, variable, scenario: scenario.clone(), run: run.clone() };
        shifted(lab, &run).into_iter().map(shift).collect()
    }

    /// The call takes only addresses, needs no wait or payment, and has no effect a second time.
    fn switch(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Self> {
        let last = run.last();
        let changes = last.before.changes(&last.after);
        let named = last.transaction.arguments.iter().map(|argument| argument.as_address());
        let named = named.collect::<Option<Vec<_>>>()?;
        // In per-account storage, only a flag counts as a switch. Reward checkpoints are permissionless on purpose.
        let is_flag = match changes[..] {
            _ if named.is_empty() => changes.iter().all(|change| !is_entry(change.1) || run.preimages.is_empty()),
            [(_, slot, old, new)] => {
                (old ^ new).is_power_of_two() && named.iter().any(|account| is_keyed_by(*account, slot, &run.preimages))
            }
            _ => false,
        };
        let is_switch = is_flag
            && run
                .records
                .iter()
                .all(|record| record.transaction.env == EnvStep::default() && !lab.moves_assets(record))
            && lab.after(run, &last.transaction).is_none_or(|again| !has_effect(again.last()));
        let &(contract, slot, ..) = changes.first().filter(|_| is_switch)?;
        Some(Self { kind: WriteKind::Switch, variable: (contract, slot), scenario: scenario.clone(), run: run.clone() })
    }

    /// Right after the setup, the call clears bits of a variable.
    fn erasure(lab: &mut Lab<'_>, run: &Run) -> Option<Self> {
        let erased = |run: &Run| {
            let mut changes = run.last().before.changes(run.end()).into_iter();
            changes.find(|(.., old, new)| old & new == *new).map(|(contract, slot, ..)| (contract, slot))
        };
        erased(run)?;
        let (scenario, run) = alone(lab, run.last().transaction.clone())?;
        Some(Self { kind: WriteKind::Erasure, variable: erased(&run)?, scenario, run })
    }

    /// Whether the call also makes the write right after the setup.
    pub(super) fn needs_no_help(&self, lab: &mut Lab<'_>) -> bool {
        let run = alone(lab, self.call().clone()).map(|(_, run)| run);
        run.is_some_and(|run| direction(&run, self.variable).is_ne() && !lab.moves_assets(run.last()))
    }

    pub(super) fn call(&self) -> &Transaction {
        &self.run.last().transaction
    }

    pub(super) fn old_value(&self) -> U256 {
        self.run.last().before.slot(self.variable.0, self.variable.1)
    }

    pub(super) fn is_raise(&self) -> bool {
        direction(&self.run, self.variable).is_gt()
    }
}

/// The variables that the last call overwrites with its arguments.
pub(super) fn chosen_by(lab: &mut Lab<'_>, run: &Run) -> Vec<Variable> {
    let others = variants(&lab.harness.calls, &run.last().transaction);
    others.flat_map(|other| overwritten(lab, run.last(), other)).collect()
}

/// Whether the last call has the same effect when an outsider sends it, and neither looks up nor forwards `msg.sender`.
/// A comparison that the outsider fails does not count, since the call succeeds anyway.
pub(super) fn ignores_sender(lab: &mut Lab<'_>, run: &Run) -> bool {
    let mut copy = run.last().scenario();
    copy.calls[0].sender = STRANGER;
    let Some(other) = lab.success(&copy, &[]) else { return false };
    let hashed = other.preimages.iter().map(|preimage| &preimage.bytes[..]);
    let mut used = hashed.chain(other.calls.iter().map(|call| &call.input[..]));
    let outsider: U256 = STRANGER.into_word().into();
    other.end().changes(run.end()).is_empty()
        && !used.any(|bytes| has_part(bytes, &STRANGER[..]))
        && other.branches.iter().all(|branch| [branch.left, branch.right] != [outsider; 2])
}

/// The variables that the last call moves by one of its arguments.
pub(super) fn shifted(lab: &Lab<'_>, run: &Run) -> Vec<Variable> {
    let amounts = numbers(&lab.harness.calls, &run.last().transaction);
    let changes = run.last().before.changes(run.end()).into_iter();
    let by_argument = changes.filter(|(.., old, new)| amounts.iter().any(|(_, amount)| *amount == old.abs_diff(*new)));
    by_argument.map(|(contract, slot, ..)| (contract, slot)).collect()
}

/// Whether an outsider's second call moves the same variables as its first, and by another amount if it asks for one. A call that
/// fills a new record fails the first test, and a counter the second.
fn outsider_can_shift(lab: &mut Lab<'_>, call: &Transaction) -> Option<bool> {
    let table = &lab.harness.calls;
    let (_, first) = alone(lab, by_outsider(table, call))?;
    let (call, variables) = (&first.last().transaction, shifted(lab, &first));
    let again = lab.after(&first, call)?;
    if variables != shifted(lab, &again) || lab.moves_assets(first.last()) {
        return Some(false);
    }
    let amounts = numbers(table, call).into_iter();
    let mut larger = amounts.filter_map(|(field, word)| with_word(table, call, &field, word.checked_add(U256::ONE)?));
    Some(larger.any(|larger| {
        let changes = lab.after(&first, &larger).map(|other| again.end().changes(other.end())).unwrap_or_default();
        changes.iter().any(|(contract, slot, one, other)| {
            variables.contains(&(*contract, *slot)) && one.abs_diff(*other) == U256::ONE
        })
    }))
}

/// Runs a call right after the setup, without a wait; `None` unless it succeeds.
fn alone(lab: &mut Lab<'_>, call: Transaction) -> Option<(Scenario, Run)> {
    let scenario = lab.scenario_of(vec![Transaction { env: EnvStep::default(), ..call }])?;
    let run = lab.success(&scenario, &[])?;
    Some((scenario, run))
}

/// What the last call mints, if it moves no other asset and changes no other contract. NFTs are often free on purpose.
fn minted(lab: &mut Lab<'_>, run: &Run) -> Option<Mint> {
    let token = lab.subject.address;
    let [(asset, to, amount)] = Vec::from_iter(lab.runner.ledger(run.last()).entries())[..] else { return None };
    let is_alone = run.calls.iter().all(|call| call.kind == CallKind::Static || call.target == token);
    let is_own_token = asset.token() == Some(token) && asset != Asset::Erc721(token);
    (is_alone && is_own_token && amount.is_positive()).then(|| Mint { asset, to, amount: magnitude(amount) })
}

fn mints_any_amount(lab: &mut Lab<'_>, call: &Transaction) -> bool {
    let (table, plenty) = (&lab.harness.calls, UNIT * U256::from(1_000_000));
    let at_once = by_outsider(table, &Transaction { env: EnvStep::default(), ..call.clone() });
    let mut larger =
        numbers(table, call).into_iter().filter_map(|(field, _)| with_word(table, &at_once, &field, plenty));
    larger.any(|call| {
        let again = lab.scenario_of(vec![call]).and_then(|scenario| lab.success(&scenario, &[Repeat(0..1, 2)]));
        again.and_then(|again| minted(lab, &again)).is_some_and(|mint| mint.amount == plenty)
    })
}
