//! A [`Confirmed`] violation has been replayed and accepted by its oracle, and has a place in the project's own code. It has no words yet.

use super::{
    behind_proxy,
    empty_hook::empty_hook,
    replay_record::{Attack, ReplayRecord},
    trace::backtrace::{call_site, is_installed, last_own_statement},
    turning_point::{TurningPoint, turning_point},
};
use bellwether_evm::evm::{Executor, MAX_TRACE, Status};
use bellwether_oracle::{
    experiment::Law,
    oracle::{Grounds, OracleSet, Place, Violation, function_place, traits},
    witness::Witness,
};
use bellwether_source::compile::SourceRange;
use bellwether_trace::{Replay, SourceTrace};
use bellwether_world::{harness::Harness, input::Sequence};
use std::cell::LazyCell;

/// Why a violation does not become a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unproven {
    /// The violation does not reproduce from a clean world.
    NotShown,
    /// The oracle rejects the violation after counterfactual replays. Another sequence may prove it.
    NotClaimed,
}

pub(super) struct Confirmed {
    pub(super) sequence: Sequence,
    pub(super) violation: Violation,
    pub(super) witness: Witness,
    pub(super) replay: ReplayRecord,
    /// Where it is shown, if that is not the violation's place.
    pub(super) call_site: Option<Place>,
    /// Whether the attacker's own call replaces the implementation of a proxy.
    pub(super) is_open_upgrade: bool,
    pub(super) turning_point: Option<TurningPoint>,
}

impl Confirmed {
    /// Judges a replay. `executor` has just run its last step.
    pub(super) fn of(
        harness: &Harness,
        oracles: &mut OracleSet,
        executor: &mut Executor,
        sequence: Sequence,
        violation: Violation,
        mut replay: ReplayRecord,
    ) -> Result<Self, Unproven> {
        if replay.is_void {
            return Err(Unproven::NotClaimed);
        }
        if !replay.is_shown {
            return Err(Unproven::NotShown);
        }
        let triaged = oracles.triage(&violation, harness, &sequence, replay.last_call(&sequence));
        let witness = triaged.violation().ok_or(Unproven::NotClaimed)?;
        let mut witness = replay.executed.qualify(harness, Witness { fork: replay.fork.take(), ..witness });

        let attack = replay.attack(&sequence, &violation, &witness);
        let hook = attack.as_ref().and_then(|attack| blame_empty_hook(harness, attack, &violation, &mut witness));
        let is_blamed_here = witness.blame.is_none() || hook.is_some();
        let is_open_upgrade = is_blamed_here && attack.is_some_and(|attack| attack.upgrades(harness));

        let trace = LazyCell::new(|| {
            let (before, ..) = replay.steps.last()?;
            Replay::new(harness, &sequence).record_one(replay.steps.len() - 1, before)
        });
        let last_trace = || trace.as_ref();
        let faulty = hook.or_else(|| faulty_function(harness, &witness));
        let call_site = faulty.or_else(|| call_of_dependency(harness, violation.place, last_trace));
        // The tracer would delay the finding of a long test by many times its run.
        let is_short = executor.observation().trace.len() < MAX_TRACE;
        witness.failing_check = failing_check(harness, &witness.values, || is_short.then(last_trace)?);

        behind_proxy::qualify(harness, &mut witness, sequence.transactions.last(), &executor.observation().reads);
        let turning_point = turning_point(harness, executor, oracles, (&sequence, &replay.steps), &violation);
        Ok(Self { sequence, violation, witness, replay, call_site, is_open_upgrade, turning_point })
    }
}

/// A failure in a dependency is shown where the author can fix it.
fn call_of_dependency<'t>(
    harness: &Harness,
    place: Place,
    trace: impl FnOnce() -> Option<&'t SourceTrace>,
) -> Option<Place> {
    let source = harness.build.source(place.source);
    if source.is_test || !is_installed(source) {
        return None;
    }
    call_site(trace()?, place)
}

/// The failed comparison of a test or property, or else its statement that reverts. The finding itself is at its name.
fn failing_check<'t>(
    harness: &Harness,
    grounds: &Grounds,
    trace: impl FnOnce() -> Option<&'t SourceTrace>,
) -> Option<SourceRange> {
    let Grounds::Broken { compared, ended, .. } = grounds else { return None };
    let stated = compared.as_ref().map(|compared| compared.range);
    let stated = stated.filter(|(source, _)| !is_installed(harness.build.source(*source)));
    if stated.is_some() || ended.status == Status::Success {
        return stated;
    }
    last_own_statement(trace()?)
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
