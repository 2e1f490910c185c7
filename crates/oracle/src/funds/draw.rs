//! Draws the next call of a history: an ordinary call, with the numbers and accounts that the history has given a meaning.

use super::{
    forms::{Position, subject_calls},
    history::{Context, History, Step, is_hash},
};
use crate::{
    attack::{ID_BITS, Lab},
    experiment::magnitude,
};
use alloy_primitives::{Address, U256, uint};
use bellwether_world::{
    input::{CallId, EnvStep, Field, Transaction, Type},
    world::is_actor,
};
use rand::{
    RngExt,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;
use std::collections::{BTreeMap, BTreeSet};

/// Waits, and arguments that may be durations.
const DURATIONS: [u64; 6] =
    [3_600, EnvStep::DAY, 7 * EnvStep::DAY, 30 * EnvStep::DAY, 100 * EnvStep::DAY, 400 * EnvStep::DAY];
/// First deposits: 100 and 1 of a token with 18 decimals, and 1,000 of one with 6.
const DEPOSITS: [U256; 4] = uint!([
    100_000_000_000_000_000_000_U256,
    100_000_000_000_000_000_000_U256,
    1_000_000_000_000_000_000_U256,
    1_000_000_000_U256
]);
/// The calls of one function that are tried before another is drawn, and the functions that are drawn. Heuristic.
const ATTEMPTS: usize = 4;
/// The successful calls that are remembered for each function. Heuristic.
const MAX_EXAMPLES: usize = 8;
/// A function that is unrelated to the funds is tried this many times less often. Heuristic.
const UNRELATED_PENALTY: u32 = 16;
const MAX_RELATED_SLOTS: usize = 4_096;

#[derive(Debug)]
pub(super) struct Draw {
    pub(super) rng: ChaCha8Rng,
    /// The function of the latest call that was added to a history.
    pub(super) last_function: Option<CallId>,
    /// Calls that had an effect.
    examples: BTreeMap<CallId, Vec<Transaction>>,
    /// How often an account has tried a function after two others.
    tries: BTreeMap<(Context, Address, CallId), u32>,
    /// The functions that move assets, or write a slot that such a function reads, and so on.
    related: BTreeSet<CallId>,
    related_slots: BTreeSet<(Address, U256)>,
}

/// The numbers from which arguments are drawn.
struct Numbers {
    own: Position,
    /// The payments of all accounts.
    payments: Vec<U256>,
    /// The ids of all accounts.
    ids: Vec<U256>,
    now: u64,
}

impl Draw {
    pub(super) fn new(rng: ChaCha8Rng) -> Self {
        Self {
            rng,
            last_function: None,
            examples: BTreeMap::new(),
            tries: BTreeMap::new(),
            related: BTreeSet::new(),
            related_slots: BTreeSet::new(),
        }
    }

    /// The history after a call of `sender` that has an effect, with a hash of the call's path. Its account arguments are drawn
    /// from `accounts`.
    pub(super) fn step(
        &mut self,
        lab: &mut Lab<'_>,
        history: &History,
        sender: Address,
        accounts: &[Address],
    ) -> Option<(History, u64)> {
        // The functions that have least often followed the last two come first.
        let context = history.context();
        let mut calls = subject_calls(lab, sender).to_vec();
        calls.shuffle(&mut self.rng);
        calls.sort_by_key(|call| {
            let tries = 1 + self.tries.get(&(context, sender, call.call)).copied().unwrap_or_default();
            if self.is_unrelated(call.call) { tries * UNRELATED_PENALTY } else { tries }
        });
        let payments = history.steps.iter().flat_map(|step| {
            step.spends(step.call.sender).map(|asset| magnitude(step.ledger.change(asset, step.call.sender)))
        });
        let numbers = Numbers {
            own: Position::of(history, sender),
            payments: payments.filter(|amount| amount.bit_len() > 2 * ID_BITS).collect(),
            ids: history.steps.iter().flat_map(|step| step.ids.iter().copied()).collect(),
            now: history.now(),
        };
        for template in calls.iter().take(ATTEMPTS) {
            *self.tries.entry((context, sender, template.call)).or_default() += 1;
            for _ in 0..ATTEMPTS {
                let call = self.vary(lab, template, &numbers, accounts);
                let Some(next) = history.then_or_later(lab, &call) else { continue };
                if next.last().has_effect() {
                    self.last_function = Some(call.call);
                    self.remember(lab, next.last());
                    return Some((next, lab.runner.executor.observation().path));
                }
            }
        }
        None
    }

    /// Whether a function has had an effect, but none on the funds.
    fn is_unrelated(&self, function: CallId) -> bool {
        self.examples.contains_key(&function) && !self.related.contains(&function)
    }

    /// Learns from the step that the lab has just run.
    pub(super) fn remember(&mut self, lab: &Lab<'_>, step: &Step) {
        if step.ledger.entries().next().is_some() || step.writes.iter().any(|slot| self.related_slots.contains(slot)) {
            self.related.insert(step.call.call);
        }
        if self.related.contains(&step.call.call) && self.related_slots.len() < MAX_RELATED_SLOTS {
            self.related_slots
                .extend(lab.runner.executor.observation().reads.iter().map(|read| (read.address, read.slot)));
        }
        let examples = self.examples.entry(step.call.call).or_default();
        if examples.len() == MAX_EXAMPLES {
            examples.swap_remove(self.rng.random_range(0..MAX_EXAMPLES));
        }
        examples.push(step.call.clone());
    }

    fn vary(&mut self, lab: &Lab<'_>, template: &Transaction, numbers: &Numbers, accounts: &[Address]) -> Transaction {
        let table = &lab.harness.calls;
        let function = table.function(template.call);
        let example = self.examples.get(&template.call).and_then(|examples| examples.choose(&mut self.rng));
        let example = example.filter(|_| self.rng.random_ratio(2, 3)).cloned();
        let is_ordinary = example.is_some();
        let examples_sender = example.as_ref().map(|example| example.sender);
        let mut call = Transaction { sender: template.sender, ..example.unwrap_or_else(|| template.clone()) };

        let wait = if self.rng.random_ratio(1, 3) { self.duration() } else { 0 };
        call.env = EnvStep::of_seconds(wait);
        if function.is_payable() && self.rng.random_ratio(3, 4) && (!is_ordinary || !call.value.is_zero()) {
            call.value = self.amount(numbers);
        }
        for (field, word) in call.words(table) {
            let drawn = match field.leaf(function) {
                Some(Type::Address) if is_actor(Address::from_word(word.into())) => {
                    // An argument that was another account than the sender mostly stays one.
                    let is_other = examples_sender.is_some_and(|sender| sender != Address::from_word(word.into()));
                    let others = Vec::from_iter(accounts.iter().copied().filter(|account| *account != call.sender));
                    let accounts =
                        if is_other && !others.is_empty() && self.rng.random_bool(0.5) { &others } else { accounts };
                    accounts.choose(&mut self.rng).map(|account| account.into_word().into())
                }
                Some(Type::Bool) => Some(U256::from(self.rng.random_bool(0.5))),
                Some(Type::FixedBytes(32)) => self.hash(numbers),
                Some(Type::Uint(bits)) => {
                    let is_amount = lab.roles.amount(call.call) == Some(&field);
                    Some(self.number(numbers, word, *bits, is_amount, is_ordinary))
                }
                _ => None,
            };
            if let Some(drawn) = drawn.filter(|_| matches!(field, Field::Argument { .. })) {
                call.set_word(function, &field, drawn);
            }
        }
        call
    }

    /// A number in the place of `word`. In an ordinary call, that says whether it is an id or an amount.
    fn number(&mut self, numbers: &Numbers, word: U256, bits: usize, is_amount: bool, is_ordinary: bool) -> U256 {
        let is_small = word.bit_len() <= ID_BITS;
        let may_be_amount = bits > 64;
        if is_amount && may_be_amount {
            return self.amount(numbers);
        }
        if is_ordinary && self.rng.random_ratio(3, 4) {
            return match word {
                _ if is_small => self.id(numbers).unwrap_or(word),
                _ if is_hash(word) => self.hash(numbers).unwrap_or(word),
                _ if numbers.payments.contains(&word) || word.bit_len() > 48 && may_be_amount => self.amount(numbers),
                _ => word,
            };
        }
        match self.rng.random_range(0..6) {
            0 | 1 if may_be_amount => self.amount(numbers),
            0..=2 => U256::from(self.duration()),
            3 => self.id(numbers).unwrap_or(word),
            4 if !is_small => U256::from(numbers.now + self.duration()),
            _ => word,
        }
    }

    fn amount(&mut self, numbers: &Numbers) -> U256 {
        let known = if self.rng.random_bool(0.5) && !numbers.own.amounts.is_empty() {
            &numbers.own.amounts
        } else {
            &numbers.payments
        };
        let known = if known.is_empty() { &DEPOSITS[..] } else { known };
        let amount = known.choose(&mut self.rng).copied().unwrap_or_default();
        match self.rng.random_range(0..12) {
            0 => U256::ZERO,
            1 => U256::ONE,
            2 | 3 => amount >> 1,
            4 => amount >> 2,
            _ => amount,
        }
    }

    /// Mostly one of the sender's own.
    fn id(&mut self, numbers: &Numbers) -> Option<U256> {
        let ids =
            if self.rng.random_ratio(3, 4) && !numbers.own.ids.is_empty() { &numbers.own.ids } else { &numbers.ids };
        ids.choose(&mut self.rng).copied()
    }

    /// Mostly a hash that a call of the sender has made, if there is one.
    fn hash(&mut self, numbers: &Numbers) -> Option<U256> {
        let hashes = Vec::from_iter(numbers.own.ids.iter().copied().filter(|id| is_hash(*id)));
        let hash = *hashes.choose(&mut self.rng)?;
        self.rng.random_ratio(3, 4).then_some(hash)
    }

    fn duration(&mut self) -> u64 {
        DURATIONS[self.rng.random_range(0..DURATIONS.len())]
    }
}
