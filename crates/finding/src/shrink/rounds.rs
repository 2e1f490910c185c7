//! Shrinks a sequence with a long [`Loop`]. Removing its calls one by one would take quadratic time, and simplifying them
//! one by one would leave no loop.

use super::attempt::Attempt;
use crate::loops::Loop;
use bellwether_world::input::Sequence;

/// A loop with fewer calls is shrunk like any other calls, which may merge their amounts. Heuristic.
const MIN_CALLS: usize = 25;

/// The longest loop before the last call, if it is long.
pub(super) fn long_loop(sequence: &Sequence) -> Option<Loop> {
    let loops = Loop::split(sequence.transactions.split_last()?.1, PartialEq::eq);
    loops.into_iter().max_by_key(|it| it.range().len()).filter(|it| it.range().len() >= MIN_CALLS)
}

/// The sequence with another number of rounds of a loop.
pub(super) fn resized(sequence: &Sequence, of: Loop, rounds: usize) -> Sequence {
    Sequence { setup: sequence.setup.clone(), transactions: of.resized(&sequence.transactions, rounds) }
}

impl Attempt<'_> {
    /// Removes calls around a loop and in its round, and then rounds.
    pub(super) fn shorten_loop(&mut self, mut of: Loop) {
        let mut folded = resized(&self.best, of, 1);
        for at in (0..folded.transactions.len() - 1).rev() {
            let is_inside = (of.start..of.start + of.period).contains(&at);
            let (start, period) = (of.start - usize::from(at < of.start), of.period - usize::from(is_inside));
            let mut shorter = folded.clone();
            shorter.transactions.remove(at);
            // The call may have moved the counter too.
            let more = if is_inside { (of.rounds + 1) * of.period / period.max(1) } else { of.rounds + 1 };
            let mut counts = std::iter::once(of.rounds).chain((more - of.period).max(of.rounds + 1)..=more);
            let once = Loop { start, period, rounds: 1 };
            if let Some(rounds) =
                counts.find(|count| period > 0 && !self.interrupted && self.keep(resized(&shorter, once, *count)))
            {
                (folded, of) = (shorter, Loop { rounds, ..once });
            }
        }
        // Most loops end exactly at their limit.
        let (mut least, mut rounds) = (0_usize, of.rounds - 1);
        while least < of.rounds {
            match self.keep(resized(&folded, Loop { rounds: 1, ..of }, rounds)) {
                true => of.rounds = rounds,
                false => least = rounds + 1,
            }
            rounds = least.midpoint(of.rounds);
        }
    }
}
