//! An ordinary example of a line: few calls, in which the values that the line computes are not zero.

use super::{
    shrink::{ordinary, shrink},
    trace::TracedRun,
};
use alloy_primitives::U256;
use bellwether_trace::{Event, Replay, Value as Traced};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction, Value},
    world::World,
};
use std::{cell::Cell, collections::BTreeSet, path::Path};

/// The most replays for shrinking, and for all of one example. Heuristic: the user is waiting.
const MAX_SHRINKING: usize = 300;
const MAX_REPLAYS: usize = 1_500;

/// Improves a replay's sequence, whose last call runs a line (from 1). It stays as it is if a call reverts.
pub fn example_through(replay: Replay<'_>, path: &Path, line: u32) -> Sequence {
    let (harness, replays) = (replay.harness, Cell::new(0));
    let zeros = |sequence: &Sequence| {
        replays.set(replays.get() + 1);
        (replays.get() <= MAX_REPLAYS).then(|| zeros_on_line(Replay { sequence, ..replay }, path, line))?
    };
    let Some(most) = zeros(replay.sequence) else { return replay.sequence.clone() };
    let is_as_good = |sequence: &Sequence| zeros(sequence).is_some_and(|count| count <= most);
    let shrunk = shrink(harness, replay.sequence, |it| replays.get() < MAX_SHRINKING && is_as_good(it));
    let example = ordinary(harness, &shrunk, is_as_good);
    if zeros(&example).is_none_or(|count| count == 0) {
        return example;
    }

    // The amounts may be too small, or a rate may have to be set first.
    let has_no_zero = |sequence: &Sequence| zeros(sequence) == Some(0);
    let with_setting = settings(harness, U256::ONE).map(|setting| {
        let transactions = std::iter::once(setting).chain(example.transactions.iter().cloned()).collect();
        ordinary(harness, &Sequence { setup: example.setup.clone(), transactions }, is_as_good)
    });
    let larger = ordinary(harness, &shrunk, has_no_zero);
    let better = std::iter::once(larger).chain(with_setting).find(has_no_zero);
    better.unwrap_or(example)
}

/// The owner's call of each function that takes a number, with this one for all its numbers.
pub fn settings(harness: &Harness, value: U256) -> impl Iterator<Item = Transaction> {
    let table = &harness.calls;
    let owner = if harness.suite().is_some() { harness.test_address() } else { World::owner() };
    let senders = BTreeSet::from([owner, World::owner()]);
    let calls = table.of_main(table.state_changing()).iter();
    calls.flat_map(move |call| senders.clone().into_iter().map(move |sender| (*call, sender))).filter_map(
        move |(call, sender)| {
            let mut setting = Transaction::with_nothing(call, sender, table);
            let mut has_number = false;
            for argument in &mut setting.arguments {
                if let Value::Uint(number, bits) = argument
                    && value.bit_len() <= *bits
                {
                    (*number, has_number) = (value, true);
                }
            }
            has_number.then_some(setting)
        },
    )
}

/// How often the last call assigns zero on a line, or stores what is there already. `None` if it misses the line, or a call reverts.
fn zeros_on_line(replay: Replay<'_>, path: &Path, line: u32) -> Option<usize> {
    let Sequence { setup, transactions } = replay.sequence;
    let last = setup.steps().len() + transactions.len().checked_sub(1)?;
    let run = TracedRun::of(replay, last);
    let source = run.trace.build.source_at(path)?;
    run.end_of_run_through(source, line)?;
    if run.trace.transactions.iter().any(|traced| !traced.succeeded) {
        return None;
    }
    let steps = run.trace.transactions.get(last)?.steps.iter();
    let on_line =
        steps.filter(|step| step.range.is_some_and(|range| range.0 == source && run.trace.line(range) == line));
    let is_zero = |event: &&Event| match event {
        Event::Assigned { value, .. } => *value == Traced::Unsigned(U256::ZERO),
        Event::Write { old, new, .. } => *old == Some(*new),
        _ => false,
    };
    Some(on_line.flat_map(|step| &step.events).filter(is_zero).count())
}
