//! [`Findings`] holds a session's candidate violations, and the findings of the confirmed ones. A fuzzer claims a
//! violation before triage, so that others do not repeat the work.

mod earlier;
mod entrance;

pub use earlier::Earlier;
pub(crate) use entrance::Entrance;

use bellwether_finding::Finding;
use bellwether_oracle::{
    oracle::{Violation, is_recomputed, traits},
    proof::Skip,
};
use bellwether_source::project::{Config, Level};
use parking_lot::{Mutex, MutexGuard};
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    mem,
    sync::Arc,
};

type Claims = BTreeMap<Violation, Claim>;

/// The most fingerprints remembered for one violation. Heuristic.
const MAX_FINGERPRINTS: usize = 256;

/// The triage state of a violation.
#[derive(Debug)]
enum Claim {
    /// The violation is being confirmed, or its finding is reported elsewhere.
    Open,
    /// Triage has not proved the violation on any sequence so far.
    Deferred(Deferred),
    /// The violation was confirmed.
    Confirmed(Arc<Finding>),
}

/// A violation that waits for another sequence to prove it.
#[derive(Debug, Default)]
struct Deferred {
    /// The number of occurrences.
    times: u64,
    /// Fingerprints of the sequences that reached the violation.
    fingerprints: BTreeSet<u64>,
    entrances: BTreeSet<Entrance>,
    /// Whether a sequence showed it under an assumption.
    is_invented: bool,
    /// The transactions spent on its triage.
    runs: u64,
    /// A finding that is kept until another sequence ranks higher.
    provisional: Option<Arc<Finding>>,
}

impl Deferred {
    /// Records a fingerprint. False if it is known, or the set is full.
    fn is_new(&mut self, fingerprint: u64) -> bool {
        self.fingerprints.len() < MAX_FINGERPRINTS && self.fingerprints.insert(fingerprint)
    }
}

impl Claim {
    fn finding(&self) -> Option<&Arc<Finding>> {
        match self {
            Self::Confirmed(finding) => Some(finding),
            Self::Deferred(deferred) => deferred.provisional.as_ref(),
            Self::Open => None,
        }
    }

    fn into_finding(self) -> Option<Arc<Finding>> {
        match self {
            Self::Confirmed(finding) => Some(finding),
            Self::Deferred(deferred) => deferred.provisional,
            Self::Open => None,
        }
    }

    fn finding_mut(&mut self) -> Option<&mut Arc<Finding>> {
        match self {
            Self::Confirmed(finding) => Some(finding),
            Self::Deferred(deferred) => deferred.provisional.as_mut(),
            Self::Open => None,
        }
    }
}

/// Whether to retry at the `times`-th occurrence: at powers of two, and at cubes.
pub(crate) fn is_due(times: u64) -> bool {
    let root = (times as f64).cbrt().round() as u64;
    times.is_power_of_two() || root.checked_pow(3) == Some(times)
}

/// Claimed violations, each with its finding once it is confirmed.
#[derive(Debug, Default)]
pub struct Findings {
    claims: Mutex<Claims>,
    inconclusive: Mutex<Inconclusive>,
}

/// The replays that decided nothing.
#[derive(Debug, Default)]
struct Inconclusive {
    earlier: Vec<(Arc<Earlier>, Skip)>,
    unreproduced: BTreeSet<Violation>,
    refused: BTreeMap<Violation, Arc<Finding>>,
    /// The findings of the last build that the running rebase has yet to replay.
    awaited: Vec<Arc<Finding>>,
}

impl Findings {
    /// Claims a violation if it `counts`: true for the first fuzzer that sees it. A deferred one is claimed again:
    /// - once for each `entrance`, which is told whether an earlier sequence needed an assumption;
    /// - for a new `fingerprint`, while its triage has used less than its share of `runs`;
    /// - when its count is a power of two or a cube, while its triage has used less than `runs`.
    pub(crate) fn claim(
        &self,
        violation: Violation,
        counts: impl Fn() -> bool,
        runs: u64,
        entrance: impl FnOnce(bool) -> Option<Entrance>,
        fingerprint: impl FnOnce() -> u64,
    ) -> bool {
        let mut claims = self.lock();
        let all = claims.keys().filter(|violation| !traits(violation.oracle).is_sampled).count() as u64;
        match claims.entry(violation) {
            Entry::Vacant(vacant) if counts() => {
                vacant.insert(Claim::Open);
                true
            }
            Entry::Vacant(_) => false,
            Entry::Occupied(mut known) => match known.get_mut() {
                // The fuzzer's sampling already rate-limits these oracles.
                Claim::Deferred(_) if traits(violation.oracle).is_sampled => counts(),
                Claim::Deferred(deferred) => {
                    deferred.times += 1;
                    let is_new_fingerprint = deferred.runs < runs / all && deferred.is_new(fingerprint());
                    let is_new_entrance =
                        entrance(deferred.is_invented).is_some_and(|it| deferred.entrances.insert(it));
                    (is_new_entrance || is_new_fingerprint || deferred.runs < runs && is_due(deferred.times))
                        && counts()
                }
                Claim::Open | Claim::Confirmed(_) => false,
            },
        }
    }

    /// Gives up a claim whose confirmation was interrupted, so that the violation can be claimed again.
    pub(super) fn release(&self, violation: Violation) {
        if let Entry::Occupied(claim) = self.lock().entry(violation)
            && claim.get().finding().is_none()
        {
            claim.remove();
        }
    }

    /// Defers a claimed violation that triage did not prove in `runs` transactions.
    pub(super) fn defer(&self, violation: Violation, runs: u64) {
        match self.lock().get_mut(&violation) {
            Some(Claim::Deferred(deferred)) => deferred.runs += runs,
            Some(claim @ Claim::Open) => *claim = Claim::Deferred(Deferred { times: 1, runs, ..Deferred::default() }),
            Some(Claim::Confirmed(_)) | None => {}
        }
    }

    /// Like `defer`, for a violation that was shown only under an assumption.
    pub(super) fn defer_invented(&self, violation: Violation, runs: u64) {
        self.defer(violation, runs);
        if let Some(Claim::Deferred(deferred)) = self.lock().get_mut(&violation) {
            deferred.is_invented = true;
        }
    }

    /// Records a call that always reverts in an inferred world. Returns whether it is new.
    pub(super) fn add_refused(&self, finding: Arc<Finding>) -> bool {
        self.inconclusive().refused.insert(finding.violation, finding).is_none()
    }

    /// The calls that always revert in an inferred world.
    pub(super) fn refused(&self) -> Vec<Arc<Finding>> {
        self.inconclusive().refused.values().cloned().collect()
    }

    /// Whether the violation's oracle already reports its location at this level or above.
    pub(super) fn reports(&self, violation: &Violation, most: Level) -> bool {
        let is_same = |other: &Violation| (other.oracle, other.place) == (violation.oracle, violation.place);
        self.lock().values().filter_map(Claim::finding).any(|it| is_same(&it.violation) && it.most <= most)
    }

    /// The finding of a violation, if it was confirmed.
    pub(crate) fn get(&self, violation: &Violation) -> Option<Arc<Finding>> {
        self.lock().get(violation)?.finding().cloned()
    }

    /// Whether a violation needs no more search. A note that needs an unreal world leaves it open.
    pub(crate) fn settles(&self, violation: &Violation) -> bool {
        self.get(violation).is_some_and(|finding| finding.level.is_serious() || !finding.proof.varies_world())
    }

    /// Adds a confirmed finding. Findings of one oracle at one location share an id, and only the most severe is kept.
    /// Returns false if an existing finding is kept instead.
    pub(crate) fn insert(&self, finding: Arc<Finding>) -> bool {
        let mut claims = self.lock();
        // A finding with a call sequence outranks a finding from a layout comparison.
        let rank = |finding: &Finding| (finding.rank(), is_recomputed(&finding.violation));
        let known = claims.get(&finding.violation).and_then(Claim::finding);
        if known
            .is_some_and(|known| (known.is_provisional() || finding.is_provisional()) && known.rank() <= finding.rank())
        {
            return false;
        }
        let is_same = |claim: &Claim| {
            let other = claim.finding().filter(|other| other.id == finding.id);
            other.filter(|other| other.violation != finding.violation).map(|other| rank(other))
        };
        if claims.values().filter_map(is_same).any(|other| other <= rank(&finding)) {
            if !finding.is_provisional() {
                claims.insert(finding.violation, Claim::Open);
            } else if let Some(claim @ Claim::Open) = claims.get_mut(&finding.violation) {
                *claim = Claim::Deferred(Deferred::default());
            }
            return false;
        }
        claims.values_mut().filter(|claim| is_same(claim).is_some()).for_each(|claim| *claim = Claim::Open);
        self.inconclusive().earlier.retain(|(old, _)| old.saved.id != finding.id);
        let violation = finding.violation;
        let claim = match finding.is_provisional() {
            true => Claim::Deferred(Deferred { times: 1, provisional: Some(finding), ..Deferred::default() }),
            false => Claim::Confirmed(finding),
        };
        claims.insert(violation, claim);
        true
    }

    /// Replaces a violation's finding with `shorter`, under the current settings. `None` if the finding was already
    /// moved out.
    pub(crate) fn replace(&self, shorter: Finding, config: impl FnOnce() -> Config) -> Option<Arc<Finding>> {
        let mut claims = self.lock();
        let known = claims.get_mut(&shorter.violation)?.finding_mut()?;
        *known = Arc::new(shorter.under(&config()));
        Some(known.clone())
    }

    /// Confirmed findings, ordered by violation.
    pub(crate) fn all(&self) -> Vec<Arc<Finding>> {
        self.lock().values().filter_map(Claim::finding).cloned().collect()
    }

    /// Moves the confirmed findings out; their violations stay claimed.
    pub(crate) fn take(&self) -> Vec<Arc<Finding>> {
        let mut claims = self.lock();
        let taken = claims.values_mut().filter(|claim| claim.finding().is_some());
        taken.filter_map(|claim| mem::replace(claim, Claim::Open).into_finding()).collect()
    }

    /// Applies the levels and suppressions of these settings to every finding.
    pub(super) fn judge_by(&self, config: &Config) {
        for finding in self.lock().values_mut().filter_map(Claim::finding_mut) {
            *finding = Finding::shared_under(finding, config);
        }
    }

    /// Keeps an earlier finding for this reason, or forgets it once a replay has decided it.
    pub(super) fn set_undecided(&self, old: &Arc<Earlier>, skip: Option<Skip>) {
        let skip = skip.filter(|_| self.all().iter().all(|confirmed| confirmed.id != old.saved.id));
        let earlier = &mut self.inconclusive().earlier;
        // A finding of this process supersedes its copies.
        let is_copy = |other: &Earlier| old.finding.is_some() && other.saved.id == old.saved.id;
        earlier.retain(|(other, _)| !Arc::ptr_eq(other, old) && !is_copy(other));
        earlier.extend(skip.map(|skip| (old.clone(), skip)));
    }

    /// The earlier findings whose replay was inconclusive, and why.
    pub fn undecided(&self) -> Vec<(Arc<Earlier>, Skip)> {
        self.inconclusive().earlier.clone()
    }

    pub(super) fn set_awaited(&self, awaited: Vec<Arc<Finding>>) {
        self.inconclusive().awaited = awaited;
    }

    pub(super) fn stop_awaiting(&self, finding: &Arc<Finding>) {
        self.inconclusive().awaited.retain(|awaited| !Arc::ptr_eq(awaited, finding));
    }

    /// Whether a finding that `matches` has yet to be replayed.
    pub(super) fn awaits(&self, matches: impl Fn(&Finding) -> bool) -> bool {
        self.inconclusive().awaited.iter().any(|finding| matches(finding))
    }

    pub(super) fn add_unreproduced(&self, violation: Violation) {
        self.inconclusive().unreproduced.insert(violation);
    }

    /// The user's checks that failed during fuzzing, and in no replay.
    pub fn unreproduced(&self) -> Vec<Violation> {
        let all = self.inconclusive().unreproduced.clone();
        all.into_iter().filter(|violation| self.get(violation).is_none()).collect()
    }

    fn inconclusive(&self) -> MutexGuard<'_, Inconclusive> {
        self.inconclusive.lock()
    }

    fn lock(&self) -> MutexGuard<'_, Claims> {
        self.claims.lock()
    }
}

/// Whether a finding's last call goes to the contract that was fuzzed, and not to another one of its world.
pub fn ends_in_own_contract(finding: &Finding) -> bool {
    let (harness, last) = (&finding.harness, finding.sequence.transactions.last());
    last.is_some_and(|call| harness.contract_of(call.call.target) == Some(harness.contract))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_oracle::oracle::layout_change;
    use bellwether_source::compile::{SourceId, Span};
    use bellwether_world::input::{CallId, FunctionId};

    /// Which of these fingerprints are triaged, in order, if each triage takes ten transactions.
    fn tried(fingerprints: &[u64], affordable: u64) -> Vec<bool> {
        let findings = Findings::default();
        let violation = layout_change((SourceId(0), Span::new(0, 1)));
        let mut claim = |fingerprint: &u64| {
            let is_claimed = findings.claim(violation, || true, affordable, |_| None, || *fingerprint);
            if is_claimed {
                findings.defer(violation, 10);
            }
            is_claimed
        };
        fingerprints.iter().map(&mut claim).collect()
    }

    #[test]
    fn a_deferred_violation_is_retried_for_a_new_fingerprint() {
        // The second, fourth and eighth occurrences are retried too.
        assert_eq!(tried(&[1, 1, 1, 1, 1, 1, 2, 2], 1_000), [true, true, false, true, false, false, true, true]);
    }

    #[test]
    fn each_function_is_triaged_once_without_budget() {
        let (findings, violation) = (Findings::default(), layout_change((SourceId(0), Span::new(0, 1))));
        let claimed = [0, 0, 0, 1, 1, 0, 2].map(|function| {
            let entrance =
                Entrance { call: CallId::main(FunctionId(function)), is_by_deployer: false, history: [false; 5] };
            let is_claimed = findings.claim(violation, || true, 0, |_| Some(entrance), || 0);
            findings.defer(violation, 10);
            is_claimed
        });
        assert_eq!(claimed, [true, true, false, true, false, false, true]);
    }

    #[test]
    fn retries_stop_when_the_budget_is_spent() {
        assert_eq!(tried(&[1, 2, 3, 4, 5, 6, 7], 40), [true, true, true, true, false, false, false]);
        assert_eq!(tried(&[1, 1, 1, 1, 1, 1, 1, 1], 30), [true, true, false, true, false, false, false, false]);
    }
}
