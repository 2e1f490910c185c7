//! Confirming a finding: its sequence is replayed from a clean world, and the last call has to show the violation.

use super::{
    confirmed::{Confirmed, Unproven},
    model::{Discovery, Finding},
    realism::most_real,
    replay_record::ReplayRecord,
    shrink::merged_repeats,
    story::describe_steps,
    summary::Summary,
    wording,
    wrapper::is_caused_by_wrapper,
};
use bellwether_evm::evm::Executor;
use bellwether_oracle::oracle::{OracleSet, Violation};
use bellwether_source::project::Level;
use bellwether_world::{
    harness::{Checkpoints, Harness},
    input::Sequence,
};
use std::{ops::ControlFlow, sync::Arc};

/// Whether the last step of `sequence` reproduces `violation` from a clean world. Without transactions, that is the
/// last setup step.
pub fn shows(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
    violation: &Violation,
) -> bool {
    last_violations(harness, executor, oracles, sequence).contains(violation)
}

/// Like [`shows`], but `goes_on` receives the gas of each transaction and may stop the replay. Skips the prefix that
/// the sequence shares with the last one run with these checkpoints.
pub fn shows_while(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    checkpoints: &mut Checkpoints,
    (sequence, violation): (&Sequence, &Violation),
    mut goes_on: impl FnMut(u64) -> ControlFlow<()>,
) -> Option<bool> {
    if !harness.calls.allows_all(sequence) {
        return Some(false);
    }
    let violations = judge_last(harness, executor, oracles, checkpoints, sequence, &mut goes_on)?;
    Some(violations.contains(violation))
}

/// The violations of the last call of `sequence`, replayed from a clean world.
pub fn last_violations(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    sequence: &Sequence,
) -> Vec<Violation> {
    let (mut checkpoints, goes_on) = (Checkpoints::default(), &mut |_| ControlFlow::Continue(()));
    judge_last(harness, executor, oracles, &mut checkpoints, sequence, goes_on).unwrap_or_default()
}

/// The violations of the last step; `None` if `goes_on` stopped the replay.
fn judge_last(
    harness: &Harness,
    executor: &mut Executor,
    oracles: &mut OracleSet,
    checkpoints: &mut Checkpoints,
    sequence: &Sequence,
    goes_on: &mut dyn FnMut(u64) -> ControlFlow<()>,
) -> Option<Vec<Violation>> {
    let (mut last, mut is_void) = (Vec::new(), false);
    executor.set_instruments(oracles.instruments());
    let end = harness.run_while(executor, sequence, checkpoints, |step| {
        is_void = step.outcome.is_void();
        if is_void {
            return ControlFlow::Break(());
        }
        if step.left == 0 {
            last = oracles.judge(step.executor, step.outcome);
        }
        goes_on(step.outcome.gas)
    });
    (is_void || end.is_continue()).then_some(last)
}

/// The maximum number of times that a sequence is replaced by its witness's better attack. Heuristic.
const MAX_ATTACKS: usize = 4;

/// Replays a sequence from a clean world and, if `violation` reproduces, makes a finding of it without shrinking.
///
/// # Errors
///
/// If the violation does not reproduce, its oracle rejects it, or it needs a world that the project contradicts.
pub fn describe(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    let finding = appraise(harness, oracles, sequence, violation, level, discovery)?;
    if finding.is_contradicted() { Err(Unproven::NotClaimed) } else { Ok(finding) }
}

/// Like [`describe`], but also returns a finding that the project contradicts.
///
/// # Errors
///
/// If the violation does not reproduce, or its oracle rejects it.
pub fn appraise(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    let confirm =
        |oracles: &mut OracleSet, sequence| describe_attack(harness, oracles, sequence, violation, level, discovery);
    let finding = most_real(
        confirm(oracles, sequence)?,
        oracles,
        |oracles, sequence| confirm(oracles, sequence).ok(),
        |oracles, sequence| shows(harness, &mut harness.executor(), oracles, sequence, &violation),
    );
    Ok(finding.capped_for_wrapper())
}

/// Builds the finding for this sequence, or for its witness's better attack.
fn describe_attack(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    if is_caused_by_wrapper(harness, &violation) {
        return Err(Unproven::NotClaimed);
    }
    let mut finding = describe_as_it_is(harness, oracles, sequence, violation, level, discovery)?;
    let is_attack = finding.witness.sequence.is_some();
    for _ in 0..MAX_ATTACKS {
        let Some(transactions) =
            finding.witness.sequence.clone().filter(|attack| *attack != finding.sequence.transactions)
        else {
            break;
        };
        let shown_by = Sequence { transactions, ..finding.sequence.clone() };
        // The attack may fail after this sequence's setup.
        let Ok(attacked) = describe_as_it_is(harness, oracles, shown_by, violation, level, discovery) else { break };
        finding = attacked;
    }
    if finding.witness.blame.is_some() {
        // The explanation and the regression assertion apply only to the attack's own sequence.
        return if finding.witness.sequence.as_ref() == Some(&finding.sequence.transactions) {
            Ok(finding)
        } else {
            Err(Unproven::NotClaimed)
        };
    }
    // The shrinker does not see the calls that an attack adds.
    let merged = is_attack.then(|| merged_repeats(harness, &finding.sequence)).flatten();
    let merged =
        merged.and_then(|merged| describe_as_it_is(harness, oracles, merged, violation, level, discovery).ok());
    Ok(merged.filter(|merged| merged.most <= finding.most).unwrap_or(finding))
}

/// Builds the finding for exactly this sequence. The witness may suggest better transactions.
fn describe_as_it_is(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
    level: Level,
    discovery: Discovery,
) -> Result<Finding, Unproven> {
    if !harness.calls.allows_all(&sequence) {
        return Err(Unproven::NotClaimed);
    }
    let mut executor = harness.executor();
    executor.set_instruments(oracles.instruments());
    let mut replay = ReplayRecord::default();
    let mut summary = Summary::default();
    // The story is taken from the replay that confirms, since a setup can be slow.
    let story = describe_steps(harness, &sequence, &mut executor, |step, slots, names| {
        replay.record(harness, &sequence, step);
        replay.is_shown |= step.left == 0 && oracles.judge(step.executor, step.outcome).contains(&violation);
        summary.record(harness, step, slots, names);
    });
    let confirmed = Confirmed::of(harness, oracles, &mut executor, sequence, violation, replay)?;
    Ok(wording::finding(harness, confirmed, story, summary, level, discovery))
}
