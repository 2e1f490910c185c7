//! The [`Location`] of a finding is where the author can fix it, which may not be where it fails.

use super::{
    empty_hook::empty_hook,
    replay_record::{Attack, ReplayRecord},
    trace::backtrace::{call_site, is_installed, last_own_statement},
    triage::Confirmed,
};
use bellwether_evm::evm::Status;
use bellwether_oracle::{
    experiment::Law,
    oracle::{Grounds, Place, Violation, function_place, traits},
    proof::Proof,
};
use bellwether_source::compile::SourceRange;
use bellwether_trace::{Replay, SourceTrace};
use bellwether_world::harness::Harness;
use std::cell::LazyCell;

pub(super) struct Location {
    /// Where it is shown, if that is not the violation's place.
    pub(super) call_site: Option<Place>,
    /// The assertion or call at which a test fails.
    pub(super) failing_check: Option<SourceRange>,
    /// Whether the attacker's own call replaces the implementation of a proxy.
    pub(super) is_open_upgrade: bool,
}

impl Location {
    /// Locates a finding by its replay. An empty hook that let the attack through becomes the proof's culprit.
    pub(super) fn of(confirmed: &mut Confirmed, replay: &ReplayRecord) -> Self {
        let Confirmed { harness, sequence, violation, proof } = confirmed;
        let attack = replay.attack(sequence, violation, proof);
        let hook = attack.as_ref().and_then(|attack| blame_empty_hook(harness, attack, violation, proof));
        let is_blamed_here = proof.blame.is_none() || hook.is_some();
        let is_open_upgrade = is_blamed_here && attack.is_some_and(|attack| attack.upgrades(harness));

        let trace = LazyCell::new(|| {
            let (before, ..) = replay.steps.last()?;
            Replay::new(harness, sequence).record_one(replay.steps.len() - 1, before)
        });
        let last_trace = || trace.as_ref();
        let faulty = hook.or_else(|| faulty_function(harness, proof));
        let call_site = faulty.or_else(|| call_of_dependency(harness, violation.place, last_trace));
        // The tracer would delay the finding of a long test by many times its run.
        let failing_check = failing_check(harness, &proof.grounds, || replay.is_last_short.then(last_trace)?);
        Self { call_site, failing_check, is_open_upgrade }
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

/// If an unauthorised call got through an empty hook, records that in the proof and returns the hook's location.
fn blame_empty_hook(harness: &Harness, attack: &Attack<'_>, violation: &Violation, proof: &mut Proof) -> Option<Place> {
    if proof.culprit.is_some() || !traits(violation.oracle).is_unauthorised {
        return None;
    }
    let (hook, culprit) = empty_hook(harness, attack.call, attack.before)?;
    proof.culprit = Some(culprit);
    // The fix of a hook makes the call revert.
    proof.law.get_or_insert_with(Law::reverts);
    Some(hook)
}

/// The function that a judge has blamed.
fn faulty_function(harness: &Harness, proof: &Proof) -> Option<Place> {
    let faulty = proof.attack.as_ref()?.get(proof.blame.as_ref()?.fault)?;
    Some(function_place(harness, faulty.call))
}
