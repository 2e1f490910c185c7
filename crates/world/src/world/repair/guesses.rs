//! [`Guesses`] tries the guessed enablers of a guard in turn. Those that need no others come first.

use super::{
    blocked::Blocked,
    enablers::{self, Enabler},
    path::Path,
    runner::{Runner, RunnerParts},
    unblock::{EnablerSource, Request, unblock},
};
use crate::input::{CallId, Field, Transaction};
use bellwether_evm::evm::SlotAccess;
use std::collections::VecDeque;

/// The calls of one function that may leave a place as it was, before its other arguments are skipped. Heuristic.
const MAX_MISSES: usize = 2;

#[derive(Debug, Default)]
pub struct Guesses {
    /// The untried enablers of the present guard, each with the depth of its own enablers.
    untried: Option<VecDeque<(Enabler, u32)>>,
    /// The calls that have not changed their slot, each with its depth.
    misses: Vec<(CallId, SlotAccess, u32)>,
}

impl Guesses {
    /// Appends a call after guessed enablers.
    ///
    /// # Errors
    ///
    /// If the call stays blocked. The sequence is then as it was.
    pub fn unblock(
        runner: &mut impl Runner,
        call: &Transaction,
        pinned: &[Field],
        depth: u32,
    ) -> Result<(), Box<Blocked>> {
        unblock::<Self, _>(runner, Request { call, path: &Path::default(), pinned, depth })
    }
}

impl<R: Runner> EnablerSource<R> for Guesses {
    fn append_next(&mut self, runner: &mut R, blocked: &Blocked, request: Request<'_>) -> Option<Transaction> {
        let untried = self.untried.get_or_insert_with(|| {
            enablers::guess(runner.parts(), blocked).into_iter().map(|enabler| (enabler, 0)).collect()
        });
        let start = runner.position();
        while !runner.is_spent() {
            let (enabler, depth) = untried.pop_front()?;
            let miss = (enabler.call.call, enabler.place.slot, depth);
            if self.misses.iter().filter(|known| **known == miss).count() == MAX_MISSES {
                continue;
            }
            match changes_place(runner, &enabler, depth) {
                Some(true) => return Some(blocked.call.clone()),
                None if depth + 1 < request.depth => untried.push_back((enabler, depth + 1)),
                Some(false) | None => {}
            }
            self.misses.push(miss);
            runner.go_to(start.clone());
        }
        None
    }

    fn record(&mut self, _: &mut R, _: bool) {}

    fn keeps(&mut self, _: &mut R, blocked: &Blocked, again: &Blocked) -> bool {
        // The distance between two accounts or hashes means nothing.
        let is_amount = blocked.distance.bit_len() <= 128;
        let has_passed = again.guard != blocked.guard && again.progress() > blocked.progress();
        let has_helped = has_passed || is_amount && again.is_much_nearer_than(blocked);
        if has_helped {
            *self = Self::default();
        }
        has_helped
    }
}

/// Appends an enabler, and returns whether it has changed its place. `None` if it is blocked.
fn changes_place(runner: &mut impl Runner, enabler: &Enabler, depth: u32) -> Option<bool> {
    let Enabler { call, pinned, place } = enabler;
    let before = place.value_in(runner.parts().state);
    let result = Guesses::unblock(runner, call, pinned, depth);
    let RunnerParts { guards, state, last_step, .. } = runner.parts();
    let score = guards.guessed_writers.entry((call.call, place.variable)).or_default();
    score.count_try();
    result.ok()?;

    let step = last_step.filter(|step| step.call.call == call.call);
    // Without the key, it may have made an entry to which repair can redirect the call.
    let has_new_entry =
        pinned.len() < place.keys.len() && step.is_some_and(|step| step.write_to(place.variable).is_some());
    let has_changed = has_new_entry || place.value_in(state) != before;
    if has_changed {
        score.count_pass();
    } else {
        // This says more than a revert.
        score.count_try();
    }
    if let Some(step) = step {
        guards.learn_writer(step);
    }
    Some(has_changed)
}
