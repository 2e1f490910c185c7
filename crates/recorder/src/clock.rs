//! Compares two recordings apart from the time of day.
//!
//! Hardhat's clock follows the machine's. A recording keeps the real timestamps, since deadlines and signatures in its
//! calldata depend on them. So that recording again causes no diff, a file is replaced only if more has changed.

use alloy_primitives::U256;
use bellwether_world::recording::{Action, RecordedStep, Recording};

/// By how many seconds the same time travel may differ between two runs. Heuristic.
const JITTER: u64 = 2;
/// The longest gap, in seconds, that a slow machine explains. Heuristic.
const PAUSE: u64 = 59;

/// `travels` tells for each step of `new` whether the command moved the clock before it.
pub(super) fn is_same_run(old: &Recording, new: &Recording, travels: &[Vec<bool>]) -> bool {
    let mut retimed = new.clone();
    for (index, (before, after)) in old.segments.iter().zip(&mut retimed.segments).enumerate() {
        let end = |recording: &Recording| Some(recording.segments.get(before.parent?)?.steps.last()?.time);
        let mut shift = end(old).zip(end(new)).map(|(old, new)| i128::from(new) - i128::from(old));
        for ((before, after), &has_travelled) in before.steps.iter().zip(&mut after.steps).zip(&travels[index]) {
            let now = i128::from(after.time) - i128::from(before.time);
            let drift = shift.replace(now).map_or(0, |shift| shift.abs_diff(now));
            // Without any shift, both runs travelled to the same date.
            if now != 0 && drift > u128::from(if has_travelled { JITTER } else { PAUSE }) {
                return false;
            }
            retime(after, before);
        }
    }
    retimed == *old
}

/// Gives `step` the time of `model`, also in the arguments that have moved with the clock.
fn retime(step: &mut RecordedStep, model: &RecordedStep) {
    let (time, model_time) = (U256::from(step.time), U256::from(model.time));
    step.time = model.time;
    let input = match &mut step.action {
        Action::Deploy(deploy) => &mut deploy.arguments,
        Action::Call(call) => &mut call.data,
        _ => return,
    };
    let mut bytes = input.to_vec();
    for (word, model_word) in bytes.rchunks_exact_mut(32).zip(model.action.input().rchunks_exact(32)) {
        let (value, model_value) = (U256::from_be_slice(word), U256::from_be_slice(model_word));
        let is_date = (time >> 1..time << 2).contains(&value);
        if is_date && (value + model_time).abs_diff(model_value.saturating_add(time)) <= U256::from(JITTER) {
            word.copy_from_slice(model_word);
        }
    }
    *input = bytes.into();
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::recording::{Call, Segment};
    use proptest::prelude::*;

    /// A call with a deadline, then time travel and a call with an amount.
    fn run(start: u64, deadline: u64, wait: u64, amount: u64) -> Recording {
        let steps = [(start, start + deadline), (start + wait, amount)].map(|(time, argument)| {
            let call = Call { data: U256::from(argument).to_be_bytes_vec().into(), ..Call::default() };
            RecordedStep::new(Action::Call(call), 1, time)
        });
        Recording { segments: vec![Segment { steps: steps.into(), ..Segment::default() }], ..Recording::default() }
    }

    proptest! {
        #[test]
        fn only_the_start_of_a_run_is_ignored(delay in 0..100_000_000u64) {
            let (old, start) = (run(1_800_000_000, 600, 10, 5), 1_800_000_000 + delay);
            let is_same = |new: Recording| is_same_run(&old, &new, &[vec![false, true]]);
            prop_assert!(is_same(run(start, 600, 10, 5)));
            prop_assert!(!is_same(run(start, 610, 10, 5)));
            prop_assert!(!is_same(run(start, 600, 20, 5)));
            prop_assert!(!is_same(run(start, 600, 10, 6 + delay)));
        }
    }
}
