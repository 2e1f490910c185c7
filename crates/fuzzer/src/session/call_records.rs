//! [`CallRecords`] count the outcomes of the fuzzer's top-level calls. Calls between contracts are not counted.

use alloy_primitives::{Address, I256, U256, hex};
use bellwether_evm::{
    code::ProgramId,
    evm::{BlockSet, Executor, NEEDS_VALIDATION, Observation, Operator, Outcome, Status},
};
use bellwether_finding::RevertCause;
use bellwether_fork::fork::Missing;
use bellwether_oracle::{oracle::Violation, proof::Skip};
use bellwether_world::input::{CallId, PropertyKind, Sequence};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

/// The calls of a function that must revert before it is reported as always reverting. Heuristic.
pub(crate) const MANY_CALLS: u64 = 100;
/// The passing runs of a test whose blocks are recorded, in each slice. Heuristic.
const RECORDED_RUNS: u64 = 4;

/// How the calls of each function ended.
#[derive(Debug, Clone, Default)]
pub struct CallRecords(pub BTreeMap<CallId, CallRecord>);

/// How the calls of a function ended.
#[derive(Debug, Clone, Default)]
pub struct CallRecord {
    /// The number of calls.
    pub calls: u64,
    /// The calls that succeeded.
    pub succeeded: u64,
    /// The calls that `vm.assume` or `vm.skip` ended.
    pub(crate) given_up: u64,
    /// The calls that `vm.assume` rejected, a subset of `given_up`.
    rejected: u64,
    /// Whether the end of a run interrupted a call.
    pub(crate) interrupted: bool,
    /// The oracles that could not finish their check of a call, each with the reason.
    pub(crate) unjudged: BTreeMap<&'static str, Skip>,
    /// Why the deposits of a call were not followed to an exit, and whether they have been since.
    pub(crate) unfollowed: Option<Skip>,
    pub(crate) is_followed: bool,
    /// Why a cash-out after a call gave no verdict.
    pub(crate) unfinished: Option<Skip>,
    /// Whether a rule of a token standard was checked on a call, and held.
    pub(crate) held_standard: bool,
    /// Whether a run of the test that passed fails with isolation.
    pub(crate) fails_with_isolation: bool,
    /// The contracts, as `FILE:NAME`, whose upgrade validation was skipped in or before a call.
    pub(crate) unvalidated: BTreeSet<String>,
    /// The inputs that were dropped rather than kept waiting for a fork's state. They are not among the calls.
    dropped: u64,
    /// Why an input or an attack could not get a fork's state.
    unavailable: Option<Missing>,
    /// For a test or an invariant, the first run that was not rejected.
    pub(crate) first_run: Option<Arc<Sequence>>,
    /// The outcome of the first call that reverted.
    pub(crate) reverted: Option<Outcome>,
    /// The error of the first call that needed an unsupported cheatcode.
    pub(crate) unsupported: Option<String>,
    /// The violated assertions and properties, each with its finding id, which is stable when lines move.
    pub(crate) violations: BTreeMap<Violation, String>,
    /// For each of the user's checks that a call has failed, the first such sequence.
    pub(crate) failing_runs: BTreeMap<Violation, Arc<Sequence>>,
    /// The blocks that its first violating calls entered.
    pub(crate) failing_blocks: BlockSet,
    /// For a test, the blocks that a sample of its passing runs entered and did not roll back.
    pub(crate) passing_blocks: BlockSet,
    /// For a test, the blocks that a sample of its runs entered, in calls that reverted too.
    pub(crate) entered_blocks: BlockSet,
    /// The last source branch before the first revert: the program and the byte offset of the JUMPI.
    pub(crate) reverted_at: Option<(ProgramId, u32)>,
    /// Whether any call reverted after a branch other than `reverted_at`.
    pub(crate) reverted_elsewhere: bool,
    /// The reverting call that got furthest.
    pub(crate) furthest: Option<Arc<FailedCall>>,
    /// The largest number returned, with the calls that lead to it.
    pub(crate) best: Option<(I256, Sequence)>,
}

/// A call that has reverted.
#[derive(Debug)]
pub(crate) struct FailedCall {
    /// The basic blocks that it entered.
    pub(crate) blocks: usize,
    /// Whether it failed a check of its sender.
    pub(crate) lacks_role: bool,
    pub(crate) outcome: Outcome,
    pub(crate) sequence: Sequence,
    /// Why it reverts, once that has been asked.
    pub(crate) cause: OnceLock<RevertCause>,
}

/// Whether a call reverted after comparing its sender with another account, or with an error that names a role of its sender.
fn is_denied(sender: Address, outcome: &Outcome, observation: &Observation) -> bool {
    let Some(last) = observation.branches.iter().rfind(|branch| branch.in_source) else { return false };
    let word: U256 = sender.into_word().into();
    let is_other_account = (last.left == word) != (last.right == word);
    let is_flag = last.left.max(last.right) <= U256::ONE;
    let names_sender = || {
        let spellings = [sender.into_word().to_vec(), hex::encode(sender).into_bytes()];
        spellings.iter().any(|name| outcome.output.windows(name.len()).any(|part| part == name))
    };
    matches!(last.operator, Operator::Equal | Operator::Differ) && (is_other_account || is_flag && names_sender())
}

impl CallRecord {
    /// Why missing fork state makes the function's verdict inconclusive, if it does.
    pub(crate) fn fork_gap(&self) -> Option<String> {
        const SCATTERED: &str = "most inputs were dropped, since each needs other state of the fork; bound them to fewer accounts, or fuzz longer";
        self.unavailable
            .as_ref()
            .map(Missing::to_string)
            .or_else(|| (self.dropped > self.calls).then(|| SCATTERED.to_owned()))
    }

    fn is_furthest(&self, blocks: usize) -> bool {
        self.furthest.as_ref().is_none_or(|furthest| blocks > furthest.blocks)
    }

    /// The first call's outcome, if there were at least `many` calls and none succeeded.
    pub(crate) fn always_reverted(&self, many: u64) -> Option<&Outcome> {
        self.reverted.as_ref().filter(|_| self.succeeded == 0 && self.calls >= many)
    }
}

impl CallRecords {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Counts a call and how it ended.
    pub(crate) fn count(&mut self, call: CallId, outcome: &Outcome) -> &mut CallRecord {
        let record = self.0.entry(call).or_default();
        record.calls += 1;
        record.succeeded += u64::from(outcome.status == Status::Success);
        record.given_up += u64::from(outcome.is_given_up());
        record.rejected += u64::from(outcome.is_given_up() && !outcome.is_skipped());
        record
    }

    /// Records a call's outcome. Returns whether it is an optimization property that reached a new maximum.
    pub(crate) fn record(
        &mut self,
        call: CallId,
        kind: Option<PropertyKind>,
        (outcome, executor): (&Outcome, &Executor),
        sequence: impl Fn() -> Sequence,
    ) -> bool {
        let record = self.count(call, outcome);
        let observation = executor.observation();
        if let Some(new) =
            observation.calls.unvalidated.as_ref().filter(|unvalidated| !unvalidated.is_subset(&record.unvalidated))
        {
            record.unvalidated.extend(new.iter().cloned());
        }
        if kind.is_some() && record.first_run.is_none() && !outcome.is_given_up() {
            record.first_run = Some(Arc::new(sequence()));
        }
        let is_test = kind.is_some_and(|kind| !kind.holds_in_all_states());
        if is_test && !outcome.is_given_up() && record.calls - record.given_up <= RECORDED_RUNS {
            record.entered_blocks.add(&observation.blocks);
        }
        if is_test && outcome.status == Status::Success && record.succeeded <= RECORDED_RUNS {
            record.passing_blocks.add(executor.kept_blocks());
        }
        if record.unsupported.is_none() && outcome.status != Status::Success && observation.lacks_cheatcode() {
            record.unsupported = Some(reason(outcome));
        }
        if observation.calls.skips_validation
            && outcome.status == Status::Success
            && kind.is_some_and(PropertyKind::is_of_failure)
        {
            record.unsupported = Some(NEEDS_VALIDATION.to_owned());
        }
        if outcome.status != Status::Success && record.succeeded == 0 {
            let blocks = observation.blocks.len();
            if record.is_furthest(blocks) {
                let lacks_role = executor.last_call().is_some_and(|call| is_denied(call.sender, outcome, observation));
                let failed = FailedCall {
                    blocks,
                    lacks_role,
                    outcome: outcome.clone(),
                    sequence: sequence(),
                    cause: OnceLock::new(),
                };
                record.furthest = Some(Arc::new(failed));
            }
            let last = observation.branches.iter().rfind(|branch| branch.in_source);
            let place = last.map(|branch| (branch.program, branch.pc));
            if record.reverted.is_none() {
                record.reverted = Some(outcome.clone());

                record.reverted_at = place;
            }
            record.reverted_elsewhere |= record.reverted_at != place;
        }
        if kind != Some(PropertyKind::Maximised) {
            return false;
        }
        let Some(value) = optimization_value(outcome) else { return false };
        let is_better = record.best.as_ref().is_none_or(|(best, _)| value > *best);
        if is_better {
            record.best = Some((value, sequence()));
        }
        is_better
    }

    pub(crate) fn record_missing(&mut self, call: CallId, missing: Missing) {
        let record = self.0.entry(call).or_default();
        match missing {
            Missing::Deferred => record.dropped += 1,
            Missing::Unavailable(_) => record.unavailable = Some(missing),
        }
    }

    pub(crate) fn record_interrupted(&mut self, call: CallId) {
        self.0.entry(call).or_default().interrupted = true;
    }

    pub(crate) fn record_unjudged(&mut self, call: CallId, oracle: &'static str, skip: Skip) {
        self.0.entry(call).or_default().unjudged.insert(oracle, skip);
    }

    pub(crate) fn record_unfollowed(&mut self, call: CallId, skip: Skip) {
        self.0.entry(call).or_default().unfollowed = Some(skip);
    }

    pub(crate) fn record_unfinished(&mut self, call: CallId, skip: Skip) {
        self.0.entry(call).or_default().unfinished = Some(skip);
    }

    pub(crate) fn record_followed(&mut self, call: CallId) {
        self.0.entry(call).or_default().is_followed = true;
    }

    pub(crate) fn record_held_standard(&mut self, call: CallId) {
        self.0.entry(call).or_default().held_standard = true;
    }

    pub(crate) fn record_failure_with_isolation(&mut self, test: CallId) {
        self.0.entry(test).or_default().fails_with_isolation = true;
    }

    pub(crate) fn record_violation(
        &mut self,
        call: CallId,
        violation: Violation,
        observation: &Observation,
        id: impl FnOnce() -> String,
    ) {
        let CallRecord { violations, failing_blocks, .. } = self.0.entry(call).or_default();
        violations.entry(violation).or_insert_with(|| {
            failing_blocks.add(&observation.blocks);
            id()
        });
    }

    pub(crate) fn record_failing_run(
        &mut self,
        call: CallId,
        violation: Violation,
        sequence: impl FnOnce() -> Sequence,
    ) {
        self.0.entry(call).or_default().failing_runs.entry(violation).or_insert_with(|| Arc::new(sequence()));
    }

    pub fn has_succeeded(&self, call: CallId) -> bool {
        self.0.get(&call).is_some_and(|record| record.succeeded > 0)
    }

    /// The calls of a function that `vm.assume` rejected.
    pub(crate) fn rejected(&self, call: CallId) -> u64 {
        self.0.get(&call).map_or(0, |record| record.rejected)
    }

    /// Adds the records of another fuzzer, which are empty afterwards.
    pub(crate) fn merge_from(&mut self, other: &mut Self) {
        for (call, other) in std::mem::take(&mut other.0) {
            let record = self.0.entry(call).or_default();
            record.calls += other.calls;
            record.succeeded += other.succeeded;
            record.given_up += other.given_up;
            record.rejected += other.rejected;
            record.dropped += other.dropped;
            record.unavailable = record.unavailable.take().or(other.unavailable);
            record.first_run = record.first_run.take().or(other.first_run);
            record.interrupted |= other.interrupted;
            record.unjudged.extend(other.unjudged);
            record.unfollowed = record.unfollowed.take().or(other.unfollowed);
            record.is_followed |= other.is_followed;
            record.unfinished = record.unfinished.take().or(other.unfinished);
            record.held_standard |= other.held_standard;
            record.fails_with_isolation |= other.fails_with_isolation;
            record.unvalidated.extend(other.unvalidated);
            record.violations.extend(other.violations);
            for (violation, sequence) in other.failing_runs {
                record.failing_runs.entry(violation).or_insert(sequence);
            }
            record.failing_blocks.merge(&other.failing_blocks);
            record.entered_blocks.merge(&other.entered_blocks);
            record.passing_blocks.merge(&other.passing_blocks);
            record.unsupported = record.unsupported.take().or(other.unsupported);
            if other.furthest.as_ref().is_some_and(|furthest| record.is_furthest(furthest.blocks)) {
                record.furthest = other.furthest;
            }
            if record.reverted.is_none() {
                record.reverted = other.reverted;
                (record.reverted_at, record.reverted_elsewhere) = (other.reverted_at, other.reverted_elsewhere);
            } else if other.reverted.is_some() {
                record.reverted_elsewhere |= other.reverted_elsewhere || record.reverted_at != other.reverted_at;
            }
            let is_better = |(value, _): &(I256, Sequence)| record.best.as_ref().is_none_or(|(best, _)| value > best);
            if other.best.as_ref().is_some_and(is_better) {
                record.best = other.best;
            }
        }
    }
}

/// The number that a call of an optimization property has returned. `None` if it failed, or returned anything else.
pub(crate) fn optimization_value(outcome: &Outcome) -> Option<I256> {
    if outcome.status != Status::Success {
        return None;
    }
    <[u8; 32]>::try_from(outcome.output.as_ref()).ok().map(I256::from_be_bytes)
}

/// The revert reason, without quotes.
fn reason(outcome: &Outcome) -> String {
    let description = outcome.told(|_| None);
    let text = description.strip_prefix("revert \"").and_then(|text| text.strip_suffix('"'));
    text.map_or(description.clone(), str::to_owned)
}
