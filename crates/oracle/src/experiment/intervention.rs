//! A [`Scenario`] is a call sequence from a given state, and an [`Intervention`] is one change to it.

use super::ledger::Asset;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::{
    code::ProgramId,
    evm::{Moment, Snapshot},
};
use bellwether_world::input::{CallTable, Callback, EnvStep, FunctionKind, Transaction, Type};
use std::{ops::Range, rc::Rc};

/// Transactions to run on a state.
#[derive(Debug, Clone)]
pub(crate) struct Scenario {
    pub(crate) start: Rc<Snapshot>,
    pub(crate) calls: Vec<Transaction>,
    /// The overrides, each with the index of its call after all interventions.
    pub(super) overrides: Vec<(usize, Override)>,
}

/// A change to a scenario. Numbers are positions of calls.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Intervention {
    /// Replaces the first account by the second, as sender, callback account and argument.
    Impersonate(Select, Address, Address),
    Drop(Select),
    Insert(usize, Vec<Transaction>),
    /// Replaces a call by others, for example by its flattened callback.
    Replace(usize, Vec<Transaction>),
    /// Repeats these calls this many more times, in the same block.
    Repeat(Range<usize>, usize),
    /// Moves calls to the end, in their order.
    Postpone(Select),
    /// Multiplies amounts.
    Scale(Select, Amounts, u64),
    /// Sets the time that passes before calls.
    Delay(Select, EnvStep),
    /// Sets what an account does when it is called during a transaction.
    React(usize, Option<Callback>),
    Override(usize, Override),
}

/// A condition for one call that no transaction can express, so it never appears in a published sequence.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Override {
    /// The call runs in this block.
    Block(Moment),
    /// The callee succeeds and returns `output` for `input`.
    Callee { callee: Address, input: Bytes, output: Bytes },
    /// An account has this much more of an asset.
    Fund(Asset, Address, U256),
    /// A slot holds this word.
    Store(Address, U256, U256),
    /// The instruction at this offset saturates instead of wrapping.
    Saturate(ProgramId, u32),
}

/// The calls that an intervention applies to.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Select {
    At(Vec<usize>),
    SentBy(Address),
    NotSentBy(Address),
}

/// The amounts of a call.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Amounts {
    /// `msg.value`.
    Value,
    /// `msg.value` and the unsigned arguments. Zero arguments become one, so that a price of zero does not stay free.
    All,
    /// `msg.value` and the unsigned arguments that are this number.
    Equal(U256),
}

impl Scenario {
    pub(crate) fn new(start: Rc<Snapshot>, calls: Vec<Transaction>) -> Self {
        Self { start, calls, overrides: Vec::new() }
    }

    /// The position of the last call.
    pub(crate) fn last(&self) -> usize {
        self.calls.len().saturating_sub(1)
    }

    /// The calls that meet a condition on their position and content.
    pub(crate) fn select(&self, mut wanted: impl FnMut(usize, &Transaction) -> bool) -> Select {
        Select::At((0..self.calls.len()).filter(|at| wanted(*at, &self.calls[*at])).collect())
    }

    /// The scenario after these interventions, in order.
    pub(crate) fn with(&self, table: &CallTable, interventions: &[Intervention]) -> Self {
        let mut changed = self.clone();
        interventions.iter().for_each(|intervention| changed.apply(table, intervention));
        changed
    }

    /// Drops each call before the last one if `holds` is true without it.
    pub(crate) fn minimized(self, mut holds: impl FnMut(&Self) -> bool) -> Self {
        (0..self.last()).rev().fold(self, |scenario, at| {
            let mut shorter = scenario.clone();
            shorter.calls.remove(at);
            if holds(&shorter) { shorter } else { scenario }
        })
    }

    fn apply(&mut self, table: &CallTable, intervention: &Intervention) {
        match intervention {
            Intervention::Impersonate(select, from, to) => {
                self.edit(select, |call| map_accounts(table, call, &|it| if it == *from { *to } else { it }));
            }
            Intervention::Drop(select) => drop(self.take(select)),
            Intervention::Insert(at, calls) => drop(self.calls.splice(at..at, calls.iter().cloned())),
            Intervention::Replace(at, calls) => drop(self.calls.splice(at..=at, calls.iter().cloned())),
            Intervention::Repeat(range, times) => {
                let round =
                    self.calls[range.clone()].iter().map(|it| Transaction { env: EnvStep::default(), ..it.clone() });
                let rounds: Vec<_> = round.cycle().take(range.len() * times).collect();
                self.calls.splice(range.end..range.end, rounds);
            }
            Intervention::Postpone(select) => {
                let postponed = self.take(select);
                self.calls.extend(postponed);
            }
            Intervention::Scale(select, amounts, factor) => self.edit(select, |call| {
                let scale = |amount: U256| amount.saturating_mul(U256::from(*factor));
                call.value = scale(call.value);
                map_amounts(table, call, |amount| match amounts {
                    Amounts::All => scale(amount).max(U256::ONE),
                    Amounts::Equal(number) if amount == *number => scale(amount),
                    Amounts::Equal(_) | Amounts::Value => amount,
                });
            }),
            Intervention::Delay(select, env) => self.edit(select, |call| call.env = *env),
            Intervention::React(at, callback) => {
                self.calls[*at].gas_limit = None;
                self.calls[*at].callback = callback.clone().map(Box::new);
            }
            Intervention::Override(at, condition) => self.overrides.push((*at, condition.clone())),
        }
    }

    fn edit(&mut self, select: &Select, edit: impl Fn(&mut Transaction)) {
        self.calls.iter_mut().enumerate().filter(|(at, call)| select.has(*at, call)).for_each(|(_, call)| edit(call));
    }

    fn take(&mut self, select: &Select) -> Vec<Transaction> {
        let mut positions = 0..;
        self.calls.extract_if(.., |call| positions.next().is_some_and(|at| select.has(at, call))).collect()
    }
}

impl Select {
    fn has(&self, at: usize, call: &Transaction) -> bool {
        match self {
            Self::At(positions) => positions.contains(&at),
            Self::SentBy(sender) => call.sender == *sender,
            Self::NotSentBy(sender) => call.sender != *sender,
        }
    }
}

/// Maps the accounts in a call's sender, arguments and callback. A mock's return values stay, since the sender does not
/// choose them.
pub fn map_accounts(table: &CallTable, call: &mut Transaction, map: &dyn Fn(Address) -> Address) {
    call.sender = map(call.sender);
    if table.function(call.call).kind != FunctionKind::Answer {
        call.replace_arguments(table, |word| {
            let account = (word.bit_len() <= 160).then(|| Address::from_word(word.into()))?;
            (map(account) != account).then(|| map(account).into_word().into())
        });
    }
    if let Some(callback) = &mut call.callback {
        callback.account = map(callback.account);
    }
    if let Some(callback) = call.callback_call_mut() {
        map_accounts(table, callback, map);
    }
}

/// Maps the unsigned arguments of a call.
pub(crate) fn map_amounts(table: &CallTable, call: &mut Transaction, map: impl Fn(U256) -> U256) {
    let function = table.function(call.call);
    call.replace_words(table, |field, word| matches!(field.leaf(function), Some(Type::Uint(_))).then(|| map(word)));
}
