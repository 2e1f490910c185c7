//! Makes a shrunk sequence ordinary. Shrinking leaves one account in every role and amounts of zero or one, in which a reader sees
//! no mistake. This step gives each role its own account and chooses round numbers, as far as the predicate allows.

use super::{attempt::Attempt, together::is_address};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, Field, Sequence, Type, ValuePart},
    world::{World, users},
};
use std::collections::BTreeSet;

const ETHER: u64 = 1_000_000_000_000_000_000;
/// Less wei than this is no ordinary payment.
const DUST: u64 = 1_000_000_000;
/// The leading digits of round numbers, so that no two are equal.
const DIGITS: [u64; 6] = [1, 2, 5, 3, 4, 8];
/// The units of a round number, the most readable first.
const UNITS: [u64; 4] = [100, 1_000_000, ETHER, 10];
/// The most roles with one number whose subsets are tried. Heuristic.
const MAX_ROLES: usize = 4;
/// A larger number is a hash or a bound, and no amount.
const MAX_BITS: usize = 128;
const DAY: u64 = 86_400;
const HOUR: u64 = 3_600;

/// A word of one call.
#[derive(Debug, Clone)]
struct Place {
    at: usize,
    /// The function and the field. All places with one role and one word change together.
    role: (CallId, Field),
    word: U256,
}

impl Attempt<'_> {
    pub(super) fn make_ordinary(&mut self) {
        self.separate_roles();
        self.scale_up();
        for degenerate in [U256::ONE, U256::ZERO] {
            while self.replace_number(degenerate) {}
        }
        self.count_in_ether();
        self.round_numbers();
        self.round_waits();
    }

    /// Moves each role of an account that has an earlier one, or that is the owner, to an unused account. Later roles may have
    /// to move with it.
    fn separate_roles(&mut self) {
        for index in 0..self.accounts().len() {
            let places = self.accounts();
            let used = BTreeSet::from_iter(places.iter().map(|place| place.word));
            let Some(free) = users().map(word_of).find(|user| !used.contains(user)) else { return };
            let place = &places[index];
            let earlier = Vec::from_iter(places[..index].iter().filter(|it| it.word == place.word));
            let is_owner = place.word == word_of(World::owner());
            if earlier.iter().any(|it| it.role == place.role) || earlier.is_empty() && !is_owner {
                continue;
            }
            let later = || places[index..].iter().filter(|it| it.word == place.word);
            let is_new_role = |it: &&Place| earlier.iter().all(|known| known.role != it.role);
            let _ = self.keep_with(later().filter(|it| it.role == place.role), |_| free)
                || self.keep_with(later().filter(|it| it.role == place.role || it.role.1 == Field::Sender), |_| free)
                || self.keep_with(later().filter(is_new_role), |_| free);
        }
    }

    /// Multiplies all small numbers alike, which keeps their ratios.
    fn scale_up(&mut self) {
        let mut places = self.all_numbers();
        places.retain(|place| (U256::ONE..U256::from(UNITS[0])).contains(&place.word));
        let is_degenerate = |place: &Place| place.word == U256::ONE || place.role.1 == Field::Value && places.len() > 1;
        if places.iter().any(is_degenerate) {
            units(&places).any(|unit| self.keep_with(places.iter(), |word| word * U256::from(unit)));
        }
    }

    /// Replaces a number by a new round one in as few roles as possible. Returns whether it could.
    fn replace_number(&mut self, number: U256) -> bool {
        let all = self.all_numbers();
        // A call without ether is ordinary, and the zeros in a struct or an array set off the members that matter.
        let is_parameter = |Place { role: (call, field), .. }: &Place| {
            let inputs = &self.harness.calls.function(*call).inputs;
            matches!(field, Field::Argument { index, .. } if matches!(inputs[usize::from(*index)].ty, Type::Uint(_)))
        };
        let places =
            Vec::from_iter(all.iter().filter(|it| it.word == number && (!number.is_zero() || is_parameter(it))));
        let mut roles = Vec::new();
        for place in &places {
            if roles.len() < MAX_ROLES && !roles.contains(&&place.role) {
                roles.push(&place.role);
            }
        }
        let mut subsets = Vec::from_iter(1..1_u32 << roles.len());
        subsets.sort_by_key(|subset| subset.count_ones());
        subsets.into_iter().any(|subset| {
            let is_chosen = |place: &Place| {
                roles.iter().position(|role| **role == place.role).is_some_and(|at| subset >> at & 1 == 1)
            };
            let chosen = Vec::from_iter(places.iter().copied().filter(|place| is_chosen(place)).cloned());
            units(&chosen)
                .filter_map(|unit| unused_round(&all, unit))
                .any(|round| self.keep_with(chosen.iter(), |_| round))
        })
    }

    /// Replaces each payment of a few wei by whole ether, in all places that have its number.
    fn count_in_ether(&mut self) {
        let payments = self.all_numbers().into_iter().filter(|place| place.role.1 == Field::Value);
        let dust = payments.map(|place| place.word).filter(|word| (U256::from(2)..U256::from(DUST)).contains(word));
        for number in BTreeSet::from_iter(dust) {
            let all = self.all_numbers();
            if let Some(round) = unused_round(&all, ETHER) {
                self.keep_with(all.iter().filter(|place| place.word == number), |_| round);
            }
        }
    }

    /// Replaces each number with more than two significant digits by the next round one, in all its places.
    fn round_numbers(&mut self) {
        for number in BTreeSet::from_iter(self.all_numbers().into_iter().map(|place| place.word)) {
            let digits = number.to_string();
            if digits.trim_end_matches('0').len() <= 2 || number.bit_len() > MAX_BITS {
                continue;
            }
            let unit = U256::from(10).pow(U256::from(digits.len() - 1));
            let places = Vec::from_iter(self.all_numbers().into_iter().filter(|place| place.word == number));
            let below = number / unit * unit;
            let _ = [below + unit, below].into_iter().any(|round| self.keep_with(places.iter(), |_| round));
        }
    }

    fn round_waits(&mut self) {
        for at in 0..self.best.transactions.len() {
            let seconds = self.best.transactions[at].env.seconds;
            let mut units = [DAY, HOUR].into_iter().filter(|unit| seconds > *unit && !seconds.is_multiple_of(HOUR));
            units.any(|unit| {
                let mut candidate = self.best.clone();
                candidate.transactions[at].env.seconds = seconds.checked_next_multiple_of(unit).unwrap_or(seconds);
                self.keep(candidate)
            });
        }
    }

    /// Tries other words at some places.
    fn keep_with<'p>(&mut self, mut places: impl Iterator<Item = &'p Place>, change: impl Fn(U256) -> U256) -> bool {
        let mut candidate: Sequence = self.best.clone();
        let is_set = places.all(|Place { at, role: (call, field), word }| {
            let transaction = &mut candidate.transactions[*at];
            // A narrow type would cut the number off.
            transaction.set_word(self.harness.calls.function(*call), field, change(*word))
                && transaction.word(field) == Some(change(*word))
        });
        is_set && self.keep(candidate)
    }

    /// The senders, and the arguments that name a sender.
    fn accounts(&self) -> Vec<Place> {
        let senders = BTreeSet::from_iter(World::senders().into_iter().map(word_of));
        let mut places = self.places();
        places.retain(|Place { at, role: (_, field), word }| {
            senders.contains(word) && is_address(&self.best.transactions[*at], &self.harness.calls, field)
        });
        places.sort_by_key(|place| (place.at, place.role.1 != Field::Sender));
        places
    }

    /// The ether and the unsigned arguments.
    fn all_numbers(&self) -> Vec<Place> {
        let mut places = self.places();
        places.retain(|Place { role: (call, field), .. }| match field {
            Field::Argument { position, .. } => {
                position.part == ValuePart::Word
                    && matches!(field.leaf(self.harness.calls.function(*call)), Some(Type::Uint(_)))
            }
            other => *other == Field::Value,
        });
        places
    }

    /// The words of the plain calls. A test gets its arguments from forge, and a callback belongs to its sender.
    fn places(&self) -> Vec<Place> {
        let calls = &self.harness.calls;
        let transactions = self.best.transactions.iter().enumerate();
        let plain = transactions.filter(|(_, call)| call.is_plain() && calls.property(call.call).is_none());
        let words = plain.flat_map(|(at, call)| {
            call.words(calls).into_iter().map(move |(field, word)| Place { at, role: (call.call, field), word })
        });
        words.collect()
    }
}

/// The first round number of a unit that no place has.
fn unused_round(places: &[Place], unit: u64) -> Option<U256> {
    let mut rounds = DIGITS.iter().map(|digit| U256::from(*digit) * U256::from(unit));
    rounds.find(|round| places.iter().all(|place| place.word != *round))
}

/// Ether is counted in ether.
fn units(places: &[Place]) -> impl Iterator<Item = u64> + use<> {
    let is_ether = places.iter().any(|place| place.role.1 == Field::Value);
    UNITS.into_iter().filter(move |unit| !is_ether || *unit == ETHER)
}

fn word_of(address: Address) -> U256 {
    address.into_word().into()
}
