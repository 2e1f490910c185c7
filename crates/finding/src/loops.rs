//! A [`Loop`] is a part of a sequence in which a few calls repeat many times. Sequences store every call; the shrinker,
//! the counterexample and the regression test treat the rounds as one.

use bellwether_source::spec::hook;
use bellwether_world::harness::Harness;
use std::ops::Range;

/// Fewer rounds are written out.
const MIN_ROUNDS: usize = 10;

/// `period` items from `start` on, which occur `rounds` times in a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Loop {
    pub start: usize,
    pub period: usize,
    pub rounds: usize,
}

impl Loop {
    /// The most calls in a round. Heuristic: request, approve, settle.
    pub const MAX_PERIOD: usize = 3;
    /// The most calls in a sequence with a loop, which covers limits of 1,000 and 1,024.
    pub const MAX_CALLS: usize = 1_100;

    /// Whether the fuzzer makes loops in a harness: its code has annotations or assertions, and no setting limits its sequences.
    pub fn is_allowed(harness: &Harness) -> bool {
        let is_annotated = !harness.programs.annotations().all.is_empty()
            && harness.code().iter().any(|id| hook::is_in(&harness.programs.get(*id).code));
        harness.calls.rules().max_calls.is_none() && (is_annotated || !harness.own_assertions().is_empty())
    }

    /// Splits a list into loops. An item outside of any is a loop of one round.
    pub fn split<T>(items: &[T], is_same: impl Fn(&T, &T) -> bool) -> Vec<Self> {
        let at = |start: usize| {
            let rest = items.get(start..).filter(|rest| !rest.is_empty())?;
            let mut loops = (1..=Self::MAX_PERIOD).map(|period| {
                let repeats = rest.iter().zip(rest.iter().skip(period)).take_while(|(one, next)| is_same(one, next));
                Self { start, period, rounds: 1 + repeats.count() / period }
            });
            Some(loops.find(|it| it.rounds >= MIN_ROUNDS).unwrap_or(Self { start, period: 1, rounds: 1 }))
        };
        std::iter::successors(at(0), |last| at(last.range().end)).collect()
    }

    pub fn range(self) -> Range<usize> {
        self.start..self.start + self.period * self.rounds
    }

    /// The list with another number of rounds of this loop.
    pub fn resized<T: Clone>(self, items: &[T], rounds: usize) -> Vec<T> {
        let repeated = items[self.start..][..self.period].iter().cycle().take(self.period * rounds);
        items[..self.start].iter().chain(repeated).chain(&items[self.range().end..]).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prelude::*};

    proptest! {
        #[test]
        fn loops_unroll_to_the_list(parts in vec((vec(0_u8..3, 1..4), 1_usize..30), 0..4)) {
            let items = Vec::from_iter(parts.iter().flat_map(|(round, times)| round.repeat(*times)));
            let loops = Loop::split(&items, u8::eq);
            let unrolled = loops.iter().flat_map(|it| items[it.start..][..it.period].repeat(it.rounds));
            prop_assert_eq!(&Vec::from_iter(unrolled), &items);
            prop_assert!(parts.iter().all(|(_, times)| *times < MIN_ROUNDS) || loops.len() < items.len());
        }
    }
}
