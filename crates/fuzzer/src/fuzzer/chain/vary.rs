//! Variants of a call that a user would make in a chain's state: the whole balance, another account, a date near now, or
//! the same call once a stored date has come.

use super::model::Chain;
use alloy_primitives::U256;
use bellwether_world::{
    input::{Choice, Field, Transaction, Type, generate::LAST_DATE},
    world::repair::copy_keys,
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};

/// The number of earlier steps whose storage and results are drawn from. Heuristic.
const RECENT_STEPS: usize = 8;

impl Chain<'_, '_> {
    pub(crate) fn vary(&mut self, call: &mut Transaction) {
        let reads = self.cx.generator.calls.block_reads;
        let is_varied = match self.cx.rng.random_range(0..8_u32) {
            0..3 => self.vary_amount(call, None),
            3 | 4 => self.vary_account(call),
            5 | 6 if reads.timestamp || reads.number => self.vary_delay(call),
            _ => self.cx.rng.random() && self.grow_batch(call).is_some(),
        };
        if !is_varied {
            self.cx.feedbacks.successes.mutations.mutate(&self.cx.generator, &mut self.cx.rng, call);
        }
    }

    /// Replaces the dates among the arguments that no wait can reach, and keeps their order. Returns whether there are any.
    pub(crate) fn bring_dates_near(&mut self, call: &mut Transaction) -> bool {
        let mut dates = Vec::from_iter(
            self.cx.feedbacks.guards.dates(call.call).filter_map(|field| Some((call.word(field)?, field))),
        );
        dates.sort();
        let mut latest = self.state.snapshot.moment().timestamp.saturating_add(call.env.seconds);
        let mut is_changed = false;
        for (date, field) in dates {
            if date < U256::from(LAST_DATE) {
                latest = latest.max(date.to());
            } else {
                latest = latest.saturating_add(self.cx.generator.seconds(&mut self.cx.rng));
                is_changed |= self.cx.generator.set_word(call, field, U256::from(latest));
            }
        }
        is_changed
    }

    /// Makes a call concern the same object and user as the last step.
    pub(crate) fn follow_last_step(&mut self, call: &mut Transaction) {
        let (Some(last), function) = (&self.state.last_step, call.call) else { return };
        copy_keys(&self.cx.generator, &last.call, call, |field| self.cx.feedbacks.guards.may_be_key(function, field));
    }

    /// Changes a number. One that is too large or too small is useful too, since repair moves it to its bound. `gap` is an
    /// amount that is missing somewhere.
    pub(crate) fn vary_amount(&mut self, call: &mut Transaction, gap: Option<U256>) -> bool {
        let calls = self.cx.generator.calls.clone();
        let mut numbers = Vec::new();
        for Choice { field, word, ty } in call.choices(&calls) {
            if field == Field::Value || matches!(ty, Some(Type::Uint(_))) {
                numbers.push((field, word));
            }
        }
        let is_amount = |(field, _): &(Field, U256)| !self.cx.feedbacks.guards.may_be_key(call.call, field);
        if numbers.iter().any(is_amount) {
            numbers.retain(is_amount);
        }
        let Some((field, old)) = numbers.choose(&mut self.cx.rng) else { return false };
        let stored = self.stored_words();
        let rng = &mut self.cx.rng;
        let new = match (rng.random_range(0..if gap.is_some() { 12 } else { 9_u32 }), gap.unwrap_or_default()) {
            // Repair leaves amounts at their bounds, where they round to zero or use everything up.
            (0..3, _) if !(8..128).contains(&old.bit_len()) && rng.random() => {
                U256::from(rng.random_range(1..=100_u128) * 10_u128.pow(if rng.random() { 18 } else { 6 }))
            }
            (0 | 1, _) => {
                *old >> rng.random_range(1..=old.bit_len().max(1)).min(rng.random_range(1..=old.bit_len().max(1)))
            }
            (2, _) => old.saturating_mul(U256::from(rng.random_range(2..=10_u32))),
            (3, _) => (*old | U256::ONE).saturating_shl(rng.random_range(4..64)),
            (4, _) => U256::from(rng.random_range(0..2_u8)),
            (5, _) if calls.block_reads.timestamp && old.bit_len() > 24 && rng.random() => {
                U256::from(self.state.snapshot.moment().timestamp.saturating_add(self.cx.generator.seconds(rng)))
            }
            (5..9, _) => {
                // A slot often packs two amounts.
                let halves = stored.iter().flat_map(|word| [*word >> 128_usize, *word & U256::from(u128::MAX)]);
                let word = halves.filter(|word| !word.is_zero()).choose(rng).unwrap_or(U256::ONE);
                let part = word * U256::from(rng.random_range(1..10_u8)) / U256::from(10);
                [word, word, word, word + U256::ONE, word - U256::ONE, word >> 1_usize, part]
                    [rng.random_range(0..7_usize)]
            }
            (9 | 10, gap) => gap,
            (_, gap) => old.saturating_add(gap),
        };
        self.cx.generator.set_word(call, field, new)
    }

    /// Replaces the sender or an account among the arguments, half of the time by one that this or a recent call names.
    pub(crate) fn vary_account(&mut self, call: &mut Transaction) -> bool {
        let (generator, rng) = (&self.cx.generator, &mut self.cx.rng);
        let accounts = |call: &Transaction| {
            let mut words = call.words(&generator.calls);
            words.retain(|(field, _)| {
                *field == Field::Sender || field.leaf(generator.calls.function(call.call)) == Some(&Type::Address)
            });
            words
        };
        let Some((field, old)) = accounts(call).choose(rng).cloned() else { return false };
        let recent = self.state.last_calls(self.cx.tuning.related_calls).into_iter().chain([&*call]).flat_map(accounts);
        let named =
            recent.map(|(_, account)| account).filter(|account| *account != old).choose(rng).filter(|_| rng.random());
        let new = named.or_else(|| Some(generator.senders.choose(rng)?.into_word().into()));
        new.is_some_and(|new| generator.set_word(call, &field, new))
    }

    /// Waits for a usual period, or until about a stored date, or for half of that time.
    fn vary_delay(&mut self, call: &mut Transaction) -> bool {
        let (now, stored) = (self.state.snapshot.moment().timestamp, self.stored_words());
        let (generator, rng) = (&self.cx.generator, &mut self.cx.rng);
        // A date may be packed at any byte, and has at least a byte of zeros above it unless it is a `uint32`.
        let packed = stored.iter().flat_map(|word| {
            (0..=28_usize).map(move |byte| (*word >> (8 * byte)).wrapping_to::<u64>() & 0xff_ffff_ffff)
        });
        let date = match packed
            .filter(|date| (now.saturating_add(1)..LAST_DATE.min(now.saturating_add(1 << 27))).contains(date))
            .choose(rng)
        {
            Some(date) if rng.random() => [date - 1, date, date + 1, now.midpoint(date)][rng.random_range(0..4_usize)],
            _ => now.saturating_add(generator.seconds(rng)),
        };
        generator.wait_until(call, now, date)
    }

    /// The present values of the places that recent steps wrote, and of the slots that the last run read.
    pub(crate) fn stored_words(&self) -> Vec<U256> {
        let snapshot = &self.state.snapshot;
        let steps = self.state.last_step.iter().flat_map(|last| last.history()).take(RECENT_STEPS);
        let read = self
            .executor
            .observation()
            .reads
            .iter()
            .rev()
            .take(RECENT_STEPS)
            .map(|read| snapshot.slot(read.address, read.slot));
        steps.flat_map(|step| &step.writes).map(|place| place.value_in(snapshot)).chain(read).collect()
    }
}
