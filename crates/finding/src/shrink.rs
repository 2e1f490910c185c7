//! A [`Shrinker`] minimises a failing sequence. It removes calls and callbacks, replaces related accounts and values
//! together, then moves each argument toward zero and senders, ether and delays toward their defaults. Irrelevant
//! choices get a canonical form, so that different runs report the same counterexample. A candidate is kept only if it
//! shows the same violation, so shrinking cannot drift to another bug.
//!
//! It can be interrupted at any transaction and resumed. It works in steps and caches the results of the interrupted
//! step, so it returns to the same candidate without running anything twice.

mod accounts;
mod attempt;
mod caller;
mod functions;
mod hashed;
mod items;
mod large;
mod nested;
mod ordinary;
mod passes;
mod repair;
mod repaired;
mod repeats;
mod rounds;
mod setup;
mod test_steps;
mod together;

use super::loops::Loop;
use attempt::{Attempt, MAX_TRIES};
use bellwether_world::{harness::Harness, input::Sequence};
use passes::ShrinkUnit;
use repair::SequenceRepair;
pub(super) use repeats::merged_repeats;
use rounds::{long_loop, resized};

/// The smallest sequence found for which `fails` still holds. `fails` must hold for `sequence`.
pub fn shrink(harness: &Harness, sequence: &Sequence, mut fails: impl FnMut(&Sequence) -> bool) -> Sequence {
    let mut shrinker = Shrinker::of(sequence.clone());
    while !shrinker.run(harness, |candidate| Some(fails(candidate))) {}
    shrinker.best
}

/// An [ordinary](Shrinker::for_example) sequence for which `holds` is still true.
pub fn ordinary(harness: &Harness, sequence: &Sequence, mut holds: impl FnMut(&Sequence) -> bool) -> Sequence {
    let mut shrinker = Shrinker::for_example(sequence.clone());
    while !shrinker.run(harness, |candidate| Some(holds(candidate))) {}
    shrinker.best
}

/// A sequence that is being shrunk.
#[derive(Debug, Clone)]
pub struct Shrinker {
    /// The smallest sequence found by the steps that are done.
    best: Sequence,
    /// The smallest sequence at the beginning of this round: a round that changes nothing is the last one.
    before: Sequence,
    step: ShrinkUnit,
    /// Whether each candidate of this step failed, in the order of trying.
    answers: Vec<bool>,
    /// Candidates tried so far, in all steps.
    tries: usize,
    repair: SequenceRepair,
}

impl Shrinker {
    /// A shrinker that has tried nothing yet.
    pub fn of(sequence: Sequence) -> Self {
        Self {
            before: sequence.clone(),
            best: sequence,
            step: ShrinkUnit::FIRST,
            answers: Vec::new(),
            tries: 0,
            repair: SequenceRepair::default(),
        }
    }

    /// One that shrinks no further, and makes an example that is easy to read: each role has its own account, and numbers are
    /// round and not zero.
    pub fn for_example(sequence: Sequence) -> Self {
        Self { step: ShrinkUnit::Ordinary, ..Self::of(sequence) }
    }

    /// The smallest failing sequence so far.
    pub fn best(&self) -> &Sequence {
        &self.best
    }

    /// Tries smaller sequences until none fails or the budget is spent. `fails` interrupts shrinking by returning
    /// `None`. Returns whether shrinking has finished.
    pub fn run(&mut self, harness: &Harness, mut fails: impl FnMut(&Sequence) -> Option<bool>) -> bool {
        loop {
            let folded = long_loop(&self.best).filter(|_| self.step.folds_loop());
            let best = folded.map_or_else(|| self.best.clone(), |of| resized(&self.best, of, 1));
            let unrolled = |sequence: &Sequence, of: Loop| resized(sequence, Loop { rounds: 1, ..of }, of.rounds);
            let length = best.transactions.len();
            let mut fails = |candidate: &Sequence| match folded {
                None => fails(candidate),
                Some(of) if candidate.transactions.len() == length => fails(&unrolled(candidate, of)),
                Some(_) => Some(false),
            };
            let mut attempt = Attempt {
                harness,
                best,
                fails: &mut fails,
                answers: &mut self.answers,
                asked: 0,
                tries: &mut self.tries,
                repair: &mut self.repair,
                interrupted: false,
            };
            self.step.make(&mut attempt);
            if attempt.interrupted {
                return false;
            }
            let best = attempt.best;
            self.best = folded.map_or_else(|| best.clone(), |of| unrolled(&best, of));
            self.answers.clear();
            let Some(next) = self.step.next(&best, self.best != self.before).filter(|_| self.tries < MAX_TRIES) else {
                return true;
            };
            if next == ShrinkUnit::FIRST {
                self.before = self.best.clone();
            }
            self.step = next;
        }
    }
}
