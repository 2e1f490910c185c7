//! Confirming a finding: its sequence is replayed from a clean world, and the last call has to show the violation.

use super::{
    behind_proxy,
    call_site::call_site,
    compared::compared,
    empty_hook::empty_hook,
    explain::because,
    failing_check::failing_check,
    identity,
    ignore::ignored,
    model::{Discovery, Finding, TextRange},
    overwritten::owner,
    realism::most_real,
    replay_record::{Attack, ReplayRecord},
    shrink::merged_repeats,
    story::describe_steps,
    turning_point::turning_point,
    wrapper::is_caused_by_wrapper,
};
use bellwether_evm::{
    code::{Line, Lines},
    evm::{BlockVisit, Executor},
};
use bellwether_oracle::{
    experiment::Law,
    oracle::{Cause, OracleSet, Place, Violation, function_place, traits},
    witness::Witness,
};
use bellwether_source::{
    compile::{SourceId, Span},
    project::Level,
};
use bellwether_world::{
    harness::{Checkpoints, Harness},
    input::{Sequence, SetupStep},
};
use std::{collections::BTreeSet, ops::ControlFlow, sync::Arc};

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

/// Why a violation does not become a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unproven {
    /// The violation does not reproduce from a clean world.
    NotShown,
    /// The oracle rejects the violation after counterfactual replays. Another sequence may prove it.
    NotClaimed,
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
    let (mut replay, mut is_shown) = (ReplayRecord::default(), false);
    let story = describe_steps(harness, &sequence, &mut executor, |step, slots, names| {
        replay.record(harness, &sequence, step);
        replay.summary.record(harness, step, slots, names);
        is_shown |= step.left == 0 && oracles.judge(step.executor, step.outcome).contains(&violation);
    });
    if replay.is_void {
        return Err(Unproven::NotClaimed);
    }
    if !is_shown {
        return Err(Unproven::NotShown);
    }

    let triaged = oracles.triage(&violation, harness, &sequence, replay.last_call(&sequence));
    let witness = triaged.violation().ok_or(Unproven::NotClaimed)?;
    let mut witness = replay.executed.qualify(harness, Witness { fork: replay.fork.take(), ..witness });
    let attack = replay.attack(&sequence, &violation, &witness);
    let hook = attack.as_ref().and_then(|attack| blame_empty_hook(harness, attack, &violation, &mut witness));
    let faulty = hook.or_else(|| faulty_function(harness, &witness));
    let call_site = faulty.or_else(|| call_site(harness, executor.observation(), violation.place));
    let place = call_site.unwrap_or(violation.place);
    let source = harness.build.source(place.source);

    let is_blamed_here = witness.blame.is_none() || hook.is_some();
    let is_open_upgrade = is_blamed_here && attack.is_some_and(|attack| attack.upgrades(harness));
    let last = sequence.transactions.last();
    let what = behind_proxy::title(harness, &witness, last, title(harness, &violation, &witness, is_open_upgrade));
    behind_proxy::qualify(harness, &mut witness, last, &executor.observation().reads);
    let comparison = match &witness.annotation {
        Some(annotation) => super::annotation::comparison(annotation, harness),
        None => compared(harness, &violation, &witness.values),
    };
    let failing_check = failing_check(harness, executor.observation(), &witness.values);
    let turning_point = turning_point(harness, &mut executor, oracles, (&sequence, &replay.steps), &violation);
    let finding = Finding {
        id: identity::id(harness, &violation),
        violation,
        level: level.max(witness.most()),
        most: witness.most(),
        ignored: ignored(&harness.build, &violation, &[]),
        because: because(harness, &witness, &comparison),
        witness: Arc::new(Witness { failing_check, ..witness }),
        comparison,
        contract: harness.compiled().name.clone(),
        file: source.name.clone(),
        path: source.path.clone(),
        span: place.span,
        lines: text_range(harness, place.source, place.span),
        message: format!("{what}: {}{}", setup_prefix(harness, &sequence), story.calls(", ")),
        what,
        discovery,
        summary: replay.summary.of(harness, &sequence, &story),
        call_site,
        sequence,
        passed: lines_of(harness, &replay.last_blocks),
        blocks: replay.blocks,
        line_values: Arc::default(),
        cause: Arc::default(),
        shrunk: false,
        story,
        turning_point,
        stored: None,
        harness: harness.clone(),
    };
    Ok(finding)
}

/// If an unauthorised call got through an empty hook, records that in the witness and returns the hook's location.
fn blame_empty_hook(
    harness: &Harness,
    attack: &Attack<'_>,
    violation: &Violation,
    witness: &mut Witness,
) -> Option<Place> {
    if witness.culprit.is_some() || !traits(violation.oracle).is_unauthorised {
        return None;
    }
    let (hook, culprit) = empty_hook(harness, attack.call, attack.before)?;
    witness.culprit = Some(culprit);
    // The fix of a hook makes the call revert.
    witness.law.get_or_insert_with(Law::reverts);
    Some(hook)
}

/// The function that a judge has blamed.
fn faulty_function(harness: &Harness, witness: &Witness) -> Option<Place> {
    let faulty = witness.sequence.as_ref()?.get(witness.blame.as_ref()?.fault)?;
    Some(function_place(harness, faulty.call))
}

fn title(harness: &Harness, violation: &Violation, witness: &Witness, is_open_upgrade: bool) -> String {
    if let Some(title) =
        witness.annotation.as_ref().and_then(|annotation| super::annotation::title(annotation, harness))
    {
        return title;
    }
    match &witness.blame {
        _ if is_open_upgrade => "anyone can upgrade the contract".to_owned(),
        Some(blame) => blame.title.to_owned(),
        None => title_of_cause(harness, violation.cause),
    }
}

/// The lines of these blocks, in order.
fn lines_of(harness: &Harness, blocks: &[BlockVisit]) -> Vec<Line> {
    let lines = Lines::of(&harness.build, &harness.programs);
    let all: BTreeSet<Line> = blocks.iter().flat_map(|visit| lines.of_block(visit.program, visit.block)).collect();
    all.into_iter().collect()
}

/// The title for a cause. A collision's title names both variables.
fn title_of_cause(harness: &Harness, cause: Cause) -> String {
    let Cause::Collision(own, written) = cause else { return cause.describe().to_owned() };
    format!("{} is written as {}", owner(harness, own), owner(harness, written))
}

/// The range in lines and columns.
pub(super) fn text_range(harness: &Harness, source: SourceId, span: Span) -> TextRange {
    let source = harness.build.source(source);
    let (line, column) = source.lines.position(&source.text, span.start);
    let (end_line, end_column) = source.lines.position(&source.text, span.end);
    TextRange { line, column, end_line, end_column }
}

/// The test functions that build a finding's state, as a prefix for its list of calls.
fn setup_prefix(harness: &Harness, Sequence { setup, transactions }: &Sequence) -> String {
    if transactions.is_empty() && harness.repeated_test(setup).is_none() {
        return String::new();
    }
    if harness.recorded().is_some() {
        let test = harness.repeated_test(setup).map(|test| format!("part of the test {test:?}, "));
        return format!("recorded fixture, {}", test.unwrap_or_default());
    }
    let Some(suite) = harness.suite() else { return String::new() };
    let whole = setup.steps().iter().filter_map(|step| match step {
        SetupStep::Call(call) if harness.is_test_call(call.call) => {
            Some(format!("{}.{}(), ", suite.name, harness.calls.function(call.call).name))
        }
        _ => None,
    });
    whole.chain(harness.repeated_test(setup).map(|test| format!("part of {}(), ", test.escape_debug()))).collect()
}
