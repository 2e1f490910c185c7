//! Turns a successful call into an example: few calls, an account for each role, round amounts, and rates that are not zero.

use super::replayer::{Replayer, Run};
use crate::{effect::Write, terms::Sort};
use alloy_primitives::U256;
use bellwether_evm::evm::CallKind;
use bellwether_finding::{ordinary, settings, shrink};
use bellwether_world::input::{EnvStep, Sequence};

/// The gas for each step that improves an example. Heuristic: the user is waiting.
const STEP_GAS: u64 = 120_000_000;
/// The waits after which something may have accrued, in seconds. The shortest is tried last.
const ACCRUALS: [u64; 5] = [30 * EnvStep::DAY, 4 * EnvStep::DAY, EnvStep::DAY, 3_600, 60];
/// Three per cent, as a percentage, in basis points and with 18 decimals.
const RATES: [u64; 3] = [3, 300, 30_000_000_000_000_000];

/// The simplest run that shows as much as this one.
pub(super) fn shrunk(replayer: &mut Replayer<'_>, run: Run) -> Run {
    let run = without_reverts(replayer, run);
    let (harness, limit) = (replayer.reader.harness, replayer.reader.gas + STEP_GAS);
    let sequence =
        shrink(harness, &run.sequence, |it| replayer.reader.gas < limit && as_good(replayer, &run, it).is_some());
    as_good(replayer, &run, &sequence).unwrap_or(run)
}

pub(super) fn improved(replayer: &mut Replayer<'_>, run: Run) -> Run {
    let run = shrunk(replayer, run);
    let run = with_late_wait(replayer, run);
    let run = made_ordinary(replayer, run);
    let run = with_rates(replayer, run);
    with_accrual(replayer, run)
}

/// Drops the earlier calls that revert, and keeps their waits.
fn without_reverts(replayer: &mut Replayer<'_>, run: Run) -> Run {
    let mut sequence = run.sequence.clone();
    for at in run.reverted.iter().rev() {
        let wait = sequence.transactions.remove(*at).env;
        let next = &mut sequence.transactions[*at].env;
        (next.seconds, next.blocks) =
            (next.seconds.saturating_add(wait.seconds), next.blocks.saturating_add(wait.blocks));
    }
    as_good(replayer, &run, &sequence).unwrap_or(run)
}

/// Lets time pass before the last call if that changes what it moves or books, as interest and vesting do. A wait in the
/// middle of a period shows more than one after its end, so the wait after which the call shows most is taken.
fn with_accrual(replayer: &mut Replayer<'_>, run: Run) -> Run {
    if !replayer.reader.harness.calls.block_reads.timestamp {
        return run;
    }
    let mut best = None;
    let mut has_accrued = run.last().env.seconds > 0;
    for seconds in ACCRUALS {
        let mut sequence = run.sequence.clone();
        sequence.transactions.last_mut().into_iter().for_each(|last| last.env = EnvStep::of_seconds(seconds));
        let least = best.as_ref().unwrap_or(&run).richness() + usize::from(has_accrued);
        let shows_enough = |it: &Run| it.succeeded() && it.lines.is_superset(&run.lines) && it.richness() >= least;
        let Some(later) = replayer.run(sequence).filter(shows_enough) else { continue };
        let is_as_before = |write: &Write| {
            let earlier = run.writes().iter().find(|it| it.cell == write.cell).map_or(write.old, |it| it.new);
            [U256::ZERO, U256::from(seconds)].contains(&write.new.wrapping_sub(earlier))
        };
        if later.ledger != run.ledger || !later.writes().iter().all(is_as_before) {
            (best, has_accrued) = (Some(later), true);
        }
    }
    best.unwrap_or(run)
}

/// Notes the views that the call asks, and the cells in which it stores a time: those get as much more as the call is later.
pub(super) fn with_details(replayer: &mut Replayer<'_>, mut run: Run) -> Run {
    let executor = &mut replayer.reader.executor;
    executor.set_detailed(true);
    executor.execute(&run.before, &run.call);
    let views = executor
        .observation()
        .calls
        .nodes()
        .iter()
        .filter(|node| node.kind == CallKind::Static && node.caller == replayer.reader.account);
    run.views = views.map(|node| (node.target, node.input.clone(), node.output.clone())).collect();

    let wait = run.last().env.seconds.saturating_add(1);
    let later = replayer.vary(&run, |call| {
        call.env = call.env.with_seconds(wait);
        true
    });
    let follows = |write: &&Write| {
        later
            .iter()
            .flat_map(Run::writes)
            .any(|it| it.cell == write.cell && it.new == write.new.wrapping_add(U256::ONE))
    };
    run.follow_clock = run.writes().iter().filter(follows).map(|write| write.cell.clone()).collect();
    run
}

pub(super) fn made_ordinary(replayer: &mut Replayer<'_>, run: Run) -> Run {
    let (harness, limit) = (replayer.reader.harness, replayer.reader.gas + STEP_GAS);
    let sequence =
        ordinary(harness, &run.sequence, |it| replayer.reader.gas < limit && as_good(replayer, &run, it).is_some());
    as_good(replayer, &run, &sequence).unwrap_or(run)
}

/// The run of a sequence, if that ends in the same function, in the same world, and shows no less.
fn as_good(replayer: &mut Replayer<'_>, run: &Run, sequence: &Sequence) -> Option<Run> {
    let setup = &sequence.setup;
    let is_same_world = *setup == run.sequence.setup || *setup == replayer.reader.harness.setup;
    if !is_same_world || sequence.transactions.last()?.call != run.last().call {
        return None;
    }
    let other = replayer.run(sequence.clone())?;
    (other.succeeded()
        && other.reverted.len() <= run.reverted.len()
        && other.lines.is_superset(&run.lines)
        && other.richness() >= run.richness())
    .then_some(other)
}

/// Moves all waits to the last call, where they can be varied.
fn with_late_wait(replayer: &mut Replayer<'_>, run: Run) -> Run {
    let mut sequence = run.sequence.clone();
    let seconds = sequence.transactions.iter_mut().map(|call| std::mem::take(&mut call.env).seconds);
    let total = seconds.fold(0, u64::saturating_add);
    sequence.transactions.last_mut().into_iter().for_each(|last| last.env = EnvStep::of_seconds(total));
    as_good(replayer, &run, &sequence).unwrap_or(run)
}

/// Lets the owner first set the numbers that the call reads as zero, where it then shows more.
fn with_rates(replayer: &mut Replayer<'_>, mut run: Run) -> Run {
    let (harness, terms) = (replayer.reader.harness, replayer.reader.terms);
    for settings in RATES.map(|rate| settings(harness, U256::from(rate))) {
        for setting in settings {
            let mut zeros =
                run.read.iter().filter(|(cell, value)| value.is_zero() && terms.get(cell.term).sort() == Sort::Number);
            let alone = Sequence { setup: run.sequence.setup.clone(), transactions: vec![setting.clone()] };
            let Some(set) = replayer.run(alone).filter(|set| set.ledger.entries().next().is_none()) else { continue };
            if setting.call == run.last().call
                || !zeros.any(|(cell, _)| set.writes().iter().any(|write| write.cell == *cell))
            {
                continue;
            }
            let mut sequence = run.sequence.clone();
            sequence.transactions.insert(0, setting);
            if let Some(richer) = as_good(replayer, &run, &sequence).filter(|it| it.richness() > run.richness()) {
                run = richer;
            }
        }
    }
    run
}
