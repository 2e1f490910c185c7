//! An [`Attempt`] is one step of the shrinker. This file has the passes that remove calls and lower single words.

use super::{caller::Caller, repair::SequenceRepair};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::DEFAULT_SENDER;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{
        BlockWords, CallId, Callback, CallbackAction, EnvStep, Field, FunctionKind, Position, Sequence, Shape,
        Transaction, Type, Value, ValuePart, print::FEW_FIELDS, set_word, words,
    },
    world::World,
};
use std::collections::BTreeSet;

/// The maximum number of candidates tried. Heuristic.
pub(super) const MAX_TRIES: usize = 4000;
/// The maximum number of arguments in a sequence for which each is adjusted to compensate for a removed call. This
/// takes quadratic time. Heuristic.
const MAX_COMPENSATED: usize = 32;
/// In a test harness, every value up to this one is tried before bisection. Heuristic.
const MAX_ENUMERATED: u64 = 20;
/// The smallest value that counts as large. Heuristic.
pub(super) const LARGE: u64 = 1 << 16;
/// The maximum number of remainders tried for a large word. Heuristic.
const MAX_REMAINDERS: usize = 32;

/// One run of a step from its start. The results up to the last interruption are cached.
pub(super) struct Attempt<'a> {
    pub(super) harness: &'a Harness,
    pub(super) best: Sequence,
    pub(super) fails: &'a mut dyn FnMut(&Sequence) -> Option<bool>,
    pub(super) answers: &'a mut Vec<bool>,
    /// The number of candidates so far in this attempt.
    pub(super) asked: usize,
    pub(super) tries: &'a mut usize,
    pub(super) repair: &'a mut SequenceRepair,
    pub(super) interrupted: bool,
}

impl Attempt<'_> {
    /// Keeps the candidate if it differs and still fails.
    pub(super) fn keep(&mut self, candidate: Sequence) -> bool {
        if self.interrupted
            || candidate == self.best
            || (self.misplaces_test(&candidate) && !self.misplaces_test(&self.best))
        {
            return false;
        }
        let fails = match self.answers.get(self.asked) {
            Some(known) => *known,
            None if *self.tries >= MAX_TRIES => return false,
            None => {
                let Some(fails) = (self.fails)(&candidate) else {
                    self.interrupted = true;
                    return false;
                };
                *self.tries += 1;
                self.answers.push(fails);
                fails
            }
        };
        self.asked += 1;
        if fails {
            self.best = candidate;
        }
        fails
    }

    /// Whether a seeding test function is not called as forge calls it (first, by the default sender), or the sequence
    /// ends with a test step.
    fn misplaces_test(&self, sequence: &Sequence) -> bool {
        let is_misplaced = |(index, call): (usize, &Transaction)| {
            self.harness.calls.instance(call.call.target).address == self.harness.test_address()
                && (index > 0 || call.sender != DEFAULT_SENDER)
        };
        let ends_in_test = sequence.transactions.is_empty() && !self.harness.test_steps(&sequence.setup).is_empty();
        ends_in_test || self.harness.suite().is_some() && sequence.transactions.iter().enumerate().any(is_misplaced)
    }

    /// Removes runs of calls, long ones first, never the last call.
    pub(super) fn drop_calls(&mut self) {
        let mut size = self.best.transactions.len().saturating_sub(1);
        while size > 0 {
            let mut start = 0;
            while start + size < self.best.transactions.len() && !self.interrupted {
                let mut candidate = self.best.clone();
                candidate.transactions.drain(start..start + size);
                let is_small =
                    candidate.transactions.iter().map(|transaction| transaction.arguments.len()).sum::<usize>()
                        <= MAX_COMPENSATED;
                // Compensate for the removed calls: keep their delays, and adjust ids and amounts in the remaining
                // calls.
                let shorter = self.keep(candidate.clone())
                    || self.keep(self.with_delay_moved(candidate.clone(), start, size))
                    || (is_small && self.keep_renumbered(&candidate, size))
                    || (size == 1
                        && !self.interrupted
                        && is_small
                        && (self.keep_merged(&candidate, start)
                            || self.keep_with_one_step(&candidate)
                            || self.keep_with_extreme(&candidate)));
                if !shorter {
                    start += 1;
                }
            }
            size /= 2;
        }
        // A failure in the constructor needs no call at all.
        if !self.best.transactions.is_empty() {
            self.keep(Sequence { transactions: Vec::new(), ..self.best.clone() });
        }
    }

    /// The candidate with the delays of the removed calls added to the call after them.
    fn with_delay_moved(&self, mut candidate: Sequence, start: usize, size: usize) -> Sequence {
        let gone = &self.best.transactions[start..start + size];
        if let Some(next) = candidate.transactions.get_mut(start) {
            for call in gone {
                next.env.seconds = next.env.seconds.saturating_add(call.env.seconds);
                next.env.blocks = next.env.blocks.saturating_add(call.env.blocks);
            }
        }
        candidate
    }

    /// Tries adding an amount of the removed call, at index `gone`, to another call of the same function.
    fn keep_merged(&mut self, candidate: &Sequence, gone: usize) -> bool {
        let calls = self.harness.calls.clone();
        let removed = self.best.transactions[gone].clone();
        let function = calls.function(removed.call);
        let amounts = removed
            .words(&calls)
            .into_iter()
            .filter(|(field, word)| matches!(field, Field::Argument { .. } | Field::Value) && !word.is_zero());
        amounts.collect::<Vec<_>>().into_iter().any(|(field, amount)| {
            (0..candidate.transactions.len()).any(|index| {
                let mut candidate = candidate.clone();
                let call = &mut candidate.transactions[index];
                let sum = call.word(&field).and_then(|word| word.checked_add(amount));
                call.call == removed.call
                    && sum.is_some_and(|sum| call.set_word(function, &field, sum))
                    && self.keep(candidate)
            })
        })
    }

    /// Tries the candidate with one id, or all ids, lowered by the number of removed calls. Contracts mostly assign ids
    /// sequentially.
    fn keep_renumbered(&mut self, candidate: &Sequence, gone: usize) -> bool {
        let calls = self.harness.calls.clone();
        let (least, most) = (U256::from(gone), U256::from(self.best.transactions.len()));
        let may_count =
            |(field, word): &(Field, U256)| matches!(field, Field::Argument { .. }) && (least..=most).contains(word);
        let all = candidate.transactions.iter().enumerate();
        let places: Vec<(usize, Field, U256)> = all
            .flat_map(|(at, call)| {
                call.words(&calls).into_iter().filter(may_count).map(move |(field, word)| (at, field, word))
            })
            .collect();
        let numbers: BTreeSet<U256> = places.iter().map(|(.., word)| *word).collect();
        let several = (numbers.len() > 1).then_some(None);
        numbers.into_iter().map(Some).chain(several).any(|number| {
            let mut renumbered = candidate.clone();
            let mut chosen = places.iter().filter(|(.., word)| number.is_none_or(|number| *word == number));
            let is_set = chosen.all(|(at, field, word)| {
                let call = &mut renumbered.transactions[*at];
                call.set_word(calls.function(call.call), field, *word - least)
            });
            is_set && self.keep(renumbered)
        })
    }

    /// Tries decrementing or incrementing each argument of the candidate.
    fn keep_with_one_step(&mut self, candidate: &Sequence) -> bool {
        let neighbours = |word: U256, _: Option<&Type>| vec![word.checked_sub(U256::ONE), word.checked_add(U256::ONE)];
        self.keep_with_other_word(candidate, neighbours)
    }

    /// Tries the minimum or maximum of its type for each argument: one call may replace the sum of several.
    fn keep_with_extreme(&mut self, candidate: &Sequence) -> bool {
        let extremes = |_: U256, ty: Option<&Type>| match ty {
            Some(Type::Int(bits)) => {
                let most = (U256::ONE << (bits - 1)) - U256::ONE;
                vec![Some(!most), Some(most)]
            }
            Some(Type::Uint(bits)) => vec![Some(U256::MAX >> (256 - bits))],
            _ => Vec::new(),
        };
        self.keep_with_other_word(candidate, extremes)
    }

    /// Tries replacing each argument word of the candidate with the values from `others`.
    fn keep_with_other_word(
        &mut self,
        candidate: &Sequence,
        others: impl Fn(U256, Option<&Type>) -> Vec<Option<U256>>,
    ) -> bool {
        let calls = self.harness.calls.clone();
        (0..candidate.transactions.len()).any(|index| {
            let call = &candidate.transactions[index];
            let function = calls.function(call.call);
            call.words(&calls).into_iter().any(|(field, word)| {
                if !matches!(field, Field::Argument { .. }) {
                    return false;
                }
                others(word, field.leaf(function)).into_iter().flatten().any(|other| {
                    let mut candidate = candidate.clone();
                    candidate.transactions[index].set_word(function, &field, other) && self.keep(candidate)
                })
            })
        })
    }

    /// Removes each gas limit. Removes each callback, reduces it to its return value, or moves its call after the transaction.
    pub(super) fn drop_callbacks(&mut self) {
        for index in 0..self.best.transactions.len() {
            self.drop_gas_limit(index);
            self.drop_callback_calls(index);
            let Some(callback) = self.best.transactions[index].callback.clone() else { continue };
            let mut candidate = self.best.clone();
            candidate.transactions[index].callback = None;
            if self.keep(candidate.clone()) {
                continue;
            }
            self.simplify_answer(index);
            if self.only_answers(index) {
                continue;
            }
            if let CallbackAction::Call(call) = callback.action
                && call.is_plain()
            {
                candidate.transactions.insert(index + 1, Transaction { sender: callback.account, ..*call });
                self.keep(candidate);
            }
        }
    }

    /// A limit is never lowered: the least gas that works here would not work under forge, or after the smallest edit.
    fn drop_gas_limit(&mut self, index: usize) {
        if self.best.transactions[index].gas_limit.is_some() {
            let mut candidate = self.best.clone();
            candidate.transactions[index].gas_limit = None;
            self.keep(candidate);
        }
    }

    /// Removes calls from a callback that makes several.
    fn drop_callback_calls(&mut self, index: usize) {
        for at in (0..self.best.transactions[index].callback_calls().count()).rev() {
            let mut calls = Vec::from_iter(self.best.transactions[index].callback_calls().cloned());
            if calls.len() > 1 {
                calls.remove(at);
                self.edit(index, |call| *call = call.with_callback_calls(calls.into_iter()));
            }
        }
    }

    /// Tries removing the call from a callback that has a custom return value. Returns whether the sequence still
    /// fails.
    fn only_answers(&mut self, index: usize) -> bool {
        let callback = self.best.transactions[index].callback.as_deref();
        let does_both = callback.is_some_and(|callback| {
            callback.answer.is_some() && matches!(callback.action, CallbackAction::Repeat | CallbackAction::Call(_))
        });
        does_both && self.edit_callback(index, |callback| callback.action = CallbackAction::Answer)
    }

    /// Resets a callback's return value to the default for token hooks, or else lowers it while the sequence fails.
    fn simplify_answer(&mut self, index: usize) {
        for at in 0..self.best.transactions[index].returned_words().map_or(0, <[_]>::len) {
            self.descend(
                Toward::Zero,
                |best| best.transactions.get(index)?.returned_words()?.get(at).copied(),
                |best, word| best.set_returned_word(index, at, word),
            );
        }
        if !self.edit_callback(index, |callback| callback.answer = None) {
            self.descend(
                Toward::Zero,
                |best| best.transactions.get(index)?.callback.as_ref()?.answer,
                |best, word| {
                    let callback = best.transactions.get_mut(index).and_then(|call| call.callback.as_mut());
                    callback.map(|callback| callback.answer = Some(word)).is_some()
                },
            );
        }
    }

    fn edit_callback(&mut self, index: usize, change: impl FnOnce(&mut Callback)) -> bool {
        self.edit(index, |call| {
            if let Some(callback) = &mut call.callback {
                change(callback);
            }
        })
    }

    /// Sorts adjacent independent calls by function, so that permutations shrink to the same sequence. The last call,
    /// which fails, stays in place.
    pub(super) fn order_calls(&mut self) {
        let last = self.best.transactions.len().saturating_sub(1);
        for end in (1..last).rev() {
            for index in 0..end {
                let mut candidate = self.best.clone();
                let calls = &mut candidate.transactions;
                // Swap only calls with equal delays, so that the timing stays the same.
                if calls[index].call > calls[index + 1].call && calls[index].env == calls[index + 1].env {
                    calls.swap(index, index + 1);
                    self.keep(candidate);
                }
            }
        }
    }

    /// Turns a fallback call without data into a plain transfer, if the contract accepts those.
    fn name_receive(&mut self, index: usize) {
        let calls = self.harness.calls.clone();
        let call = &self.best.transactions[index];
        let is_plain = calls.function(call.call).kind == FunctionKind::Fallback && call.calldata(&calls).is_empty();
        let target = call.call.target;
        let receive =
            calls.instance(target).interface.functions.iter().find(|function| function.kind == FunctionKind::Receive);
        if let (true, Some(receive)) = (is_plain, receive) {
            self.edit(index, |call| {
                call.call = CallId { target, function: receive.id };
                call.arguments.clear();
            });
        }
    }

    pub(super) fn simplify_call(&mut self, index: usize) {
        if self.harness.calls.property(self.best.transactions[index].call).is_none() {
            self.simplify_context(index);
        }
        self.simplify_arguments(index);
    }

    /// Simplifies the delay, block fields, value and sender of a call.
    fn simplify_context(&mut self, index: usize) {
        self.edit(index, |call| call.env = EnvStep::default());
        self.edit(index, |call| call.env.block = BlockWords::default());
        self.edit(index, |call| call.env.block.prevrandao = None);
        self.edit(index, |call| call.env.block.base_fee = None);
        self.edit(index, |call| call.env.block.coinbase = None);
        self.edit(index, |call| call.env = call.env.with_blocks(call.env.blocks.min(1)));
        self.edit(index, |call| call.value = U256::ZERO);
        self.name_receive(index);
        for sender in self.harness.main_senders() {
            // The first sender that works is the simplest.
            if self.best.transactions[index].sender == sender || self.edit(index, |call| call.sender = sender) {
                break;
            }
        }
    }

    fn simplify_arguments(&mut self, index: usize) {
        let function = self.harness.calls.function(self.best.transactions[index].call).clone();
        for (argument, parameter) in function.inputs.iter().enumerate() {
            if !parameter.ty.is_address() {
                let zero = parameter.ty.zero();
                self.edit(index, |call| call.arguments[argument] = zero);
            }
            if !self.best.transactions[index].has_call_at(argument, &self.harness.calls) {
                self.shorten(index, argument, &parameter.ty);
            }
        }
        for (field, _) in self.best.transactions[index].words(&self.harness.calls) {
            if field != Field::Sender && !self.best.transactions[index].is_nested_call(&field, &self.harness.calls) {
                self.lower(index, Caller::Sender, &field);
            }
        }
        let callback_call = self.best.transactions[index].callback_call();
        for (field, _) in callback_call.map(|call| call.words(&self.harness.calls)).unwrap_or_default() {
            if matches!(field, Field::Argument { .. } | Field::Value) {
                self.lower(index, Caller::Called, &field);
            }
        }
    }

    /// Removes elements of arrays, and bytes, from the end.
    fn shorten(&mut self, index: usize, argument: usize, ty: &Type) {
        loop {
            let value = &self.best.transactions[index].arguments[argument];
            let longest = words(value, ty)
                .into_iter()
                .find(|(position, word)| position.part == ValuePart::Length && !word.is_zero());
            let Some((position, length)) = longest else { return };
            let halves = [U256::ZERO, length / U256::from(2), length - U256::from(1)];
            let shorter = halves.into_iter().any(|length| {
                self.edit(index, |call| {
                    let value: &mut Value = &mut call.arguments[argument];
                    set_word(value, ty, &position, length);
                })
            });
            if !shorter {
                return;
            }
        }
    }

    fn edit(&mut self, index: usize, change: impl FnOnce(&mut Transaction)) -> bool {
        let mut candidate = self.best.clone();
        let Some(call) = candidate.transactions.get_mut(index) else { return false };
        change(call);
        self.keep(candidate)
    }

    /// Lowers one word of a call or of its reentrant call.
    fn lower(&mut self, index: usize, caller: Caller, field: &Field) {
        let Some(call) = caller.call(&self.best.transactions[index]).map(|call| call.call) else { return };
        let harness = self.harness;
        let function = harness.calls.function(call);
        let toward = match field {
            Field::Argument { index, position } => {
                let input = function.inputs.get(usize::from(*index));
                if input.and_then(|input| input.ty.leaf(&position.path)).is_some_and(Type::is_contract) {
                    // A contract argument must keep pointing at its instance.
                    return;
                }
                input.map_or(Toward::Zero, |input| Toward::of(&input.ty, position))
            }
            _ => Toward::Zero,
        };
        self.descend(
            toward,
            |best| caller.call(best.transactions.get(index)?)?.word(field),
            |best, word| {
                let call = best.transactions.get_mut(index).and_then(|call| caller.call_mut(call));
                call.is_some_and(|call| call.set_word(function, field, word))
            },
        );
    }

    /// Moves one word toward its simplest value: small values at once, then by halving the distance.
    pub(super) fn descend(
        &mut self,
        toward: Toward,
        read: impl Fn(&Sequence) -> Option<U256>,
        write: impl Fn(&mut Sequence, U256) -> bool,
    ) {
        let Some(start) = read(&self.best) else { return };
        let attempt = |this: &mut Self, word: U256| {
            let mut candidate = this.best.clone();
            write(&mut candidate, word) && this.keep(candidate)
        };
        if toward == Toward::Unset && (start.is_zero() || attempt(self, U256::ZERO)) {
            return;
        }
        if matches!(toward, Toward::Account | Toward::Unset) {
            // A named account is clearer to a reader than a small number.
            for account in World::senders() {
                let word = U256::from_be_slice(account.as_slice());
                if start == word || attempt(self, word) {
                    return;
                }
            }
            attempt(self, U256::from_be_slice(Address::ZERO.as_slice()));
            return;
        }
        let negative = toward == Toward::SignedZero && start.bit(255);
        let sign = |magnitude: U256| if negative { U256::ZERO.wrapping_sub(magnitude) } else { magnitude };
        let size = sign(start);
        if negative && attempt(self, size) {
            // The positive number of the same size fails as well, and is simpler.
            return self.descend(Toward::Zero, read, write);
        }
        if toward == Toward::SignedZero && !negative && size >= U256::from(LARGE) {
            // A large positive number may stand for a small negative one.
            for small in (1..=3).map(U256::from) {
                if attempt(self, U256::ZERO.wrapping_sub(small)) {
                    return;
                }
            }
        }
        // Handlers reduce their arguments by a modulus, so a large value may be equivalent to a small one.
        let most = if self.harness.kind() == HarnessKind::Test { MAX_ENUMERATED } else { 2 };
        for small in (0..=most).map(U256::from) {
            if size <= small || attempt(self, sign(small)) {
                return;
            }
        }
        let most = U256::from(most);
        let mut remainders = self.remainders(size).into_iter().filter(|remainder| *remainder > most);
        let size = remainders.find(|remainder| attempt(self, sign(*remainder))).unwrap_or(size);
        // Bisect for the smallest failing value: `low` passes and `high` fails.
        let (mut low, mut high) = (most, size);
        while high - low > U256::from(1) {
            let middle = low + (high - low) / U256::from(2);
            if attempt(self, sign(middle)) {
                high = middle;
            } else {
                low = middle;
            }
        }
    }

    /// The small remainders of a large value modulo the code's constants and masks, in ascending order.
    fn remainders(&self, size: U256) -> Vec<U256> {
        if size < U256::from(LARGE) {
            return Vec::new();
        }
        let code = self.harness.code().iter().flat_map(|id| self.harness.programs.get(*id).constants());
        let divisors = code.flat_map(|constant| {
            let next = constant.wrapping_add(U256::from(1));
            [*constant, if (*constant & next).is_zero() { next } else { U256::ZERO }]
        });
        let remainders = divisors.filter(|divisor| !divisor.is_zero()).map(|divisor| size % divisor);
        let small: BTreeSet<U256> = remainders.filter(|remainder| *remainder < U256::from(LARGE)).collect();
        small.into_iter().take(MAX_REMAINDERS).collect()
    }
}

/// The value that a word is moved toward.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Toward {
    /// Zero, from above.
    Zero,
    /// Zero, from either side.
    SignedZero,
    /// An account of the world.
    Account,
    /// The zero address, which is omitted when a large struct is printed, or else an account.
    Unset,
}

impl Toward {
    pub(super) fn of(ty: &Type, position: &Position) -> Self {
        if ty.leaf(&position.path).is_some_and(Type::is_address) && position.part == ValuePart::Word {
            let is_large = matches!(ty, Type::Tuple { fields, .. } if fields.len() > FEW_FIELDS);
            return if is_large { Self::Unset } else { Self::Account };
        }
        match bellwether_world::input::words::shape(ty, position) {
            Some(Shape::Signed(_)) => Self::SignedZero,
            _ => Self::Zero,
        }
    }
}
