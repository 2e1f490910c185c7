//! A [`TestVerdict`] is the result of one test, invariant or property. "Passed" means that it ran and held.

use super::{
    call_records::{CallRecord, CallRecords},
    fuzz_runs,
    model::Session,
};
use bellwether_evm::evm::BlockSet;
use bellwether_finding::Finding;
use bellwether_oracle::{
    oracle::traits,
    proof::{Checked, Skip, SkipKind},
};
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::{
    harness::HarnessKind,
    input::{
        CallId, Function, Interface, Omission, PropertyKind, Sequence,
        print::{counted, listed},
    },
    world::{
        crytic::{config_of, property_kind},
        foundry::symbolic_tests,
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const TOO_SHORT: &str = "the run ended before its turn; allow more `--executions` or `--seconds`";
const INTERRUPTED: &str = "a call was still running when the run ended; bound its loops, or allow more `--seconds`";
/// An interrupted fuzz test with fewer finished runs is reported as too slow. Heuristic.
const SLOW_RUNS: u64 = 8;
/// In an editor, a test is pending until `vm.assume` has rejected this many inputs. Heuristic.
const FEW_REJECTS: u64 = 256;

/// In assertion mode, a function with fewer calls than forge's default for a fuzz test is starved, if the other functions had
/// `STARVED_FACTOR` times as many on average. Heuristic.
const ENOUGH_CALLS: u64 = 256;
const STARVED_FACTOR: u64 = 8;

/// The result of one test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestVerdict {
    /// The function's signature, prefixed with the instance's name unless that is the harness.
    pub signature: String,
    /// The test's outcome.
    pub status: TestStatus,
    /// The number of runs, excluding rejected inputs.
    pub runs: u64,
}

/// A verdict with the runs that it rests on.
pub(crate) struct TestRun {
    pub(crate) call: CallId,
    pub(crate) verdict: TestVerdict,
    /// The finding that the test fails with.
    pub(crate) finding: Option<Arc<Finding>>,
    /// The blocks covered by the test's failing runs, or else by its passing runs.
    pub(crate) blocks: BlockSet,
    /// The blocks that a sample of its runs entered, in calls that reverted too. Empty for an invariant.
    pub(crate) entered: Arc<BlockSet>,
    /// Its first run.
    pub(crate) sequence: Option<Arc<Sequence>>,
}

/// How a test ended.
pub type TestStatus = Checked<(), TestFailure>;

/// The finding that a test fails with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestFailure {
    /// The finding's id.
    pub finding: String,
    /// The finding's message.
    pub message: String,
}

impl TestVerdict {
    /// The function's name.
    pub fn name(&self) -> &str {
        self.signature.split_once('(').map_or(&self.signature, |(name, _)| name)
    }

    /// Whether the test only needs more time.
    pub fn is_queued(&self) -> bool {
        self.status.skip().is_some_and(|skip| skip.kind == SkipKind::Pending)
    }

    /// Whether the test's author disabled it.
    pub fn is_disabled(&self) -> bool {
        self.status.skip().is_some_and(|skip| skip.kind == SkipKind::Disabled)
    }

    /// Why an enabled test has neither passed nor failed.
    pub fn gap(&self) -> Option<&Skip> {
        self.status.skip().filter(|_| !self.is_disabled())
    }

    /// The finding that the test fails with.
    pub fn failure(&self) -> Option<&TestFailure> {
        if let Checked::Violated(failure) = &self.status { Some(failure) } else { None }
    }

    /// The tests that could not run, one sentence for each reason.
    pub(crate) fn not_run_reasons<'a>(tests: impl IntoIterator<Item = &'a Self>) -> Vec<String> {
        let mut names: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for test in tests {
            if let Some(skip) = test.gap() {
                names.entry(&skip.reason).or_default().push(test.name());
            }
        }
        names.into_iter().map(|(why, names)| format!("{} could not run: {why}", listed(&names))).collect()
    }

    /// The tests of a contract that has no session.
    pub fn not_run(build: &Build, contract: ContractId, why: &str) -> Vec<Self> {
        let (is_suite, config) = (HarnessKind::of(build, contract) == HarnessKind::Test, config_of(build, contract));
        let symbolic = symbolic_tests(build, contract);
        let is_test = |function: &Function| match &config {
            Some(config) => config.tests_assertions() || property_kind(function, config).is_some(),
            None => {
                is_suite
                    && (PropertyKind::of_test(function).is_some_and(|kind| kind != PropertyKind::AfterInvariant)
                        || symbolic.contains(function.name.as_str()))
            }
        };
        let tests = Interface::new(&build.contract(contract).abi, &|_| None).functions.into_iter().filter(is_test);
        let status = match build.awaited_by_setup(contract).is_empty() {
            true => Checked::Skipped(not_run(why)),
            false => Checked::Skipped(Skip::pending(why, "")),
        };
        tests.map(|test| Self { signature: test.signature, status: status.clone(), runs: 0 }).collect()
    }
}

/// A test that cannot run to its end.
fn not_run(why: impl Into<String>) -> Skip {
    Skip::new(Skip::NOT_RUN, why, "")
}

/// A test that its author disabled.
fn disabled(why: &str) -> Skip {
    Skip::new(Skip::SKIPPED, why, "").of_kind(SkipKind::Disabled)
}

/// A session's results so far.
struct Results<'a> {
    session: &'a Session,
    records: CallRecords,
    findings: Vec<Arc<Finding>>,
    /// The findings of the whole campaign, one for each location.
    reported: &'a [Arc<Finding>],
}

/// The verdicts on the tests of a session, by instance and name.
pub(crate) fn verdicts(session: &Session, reported: &[Arc<Finding>]) -> Vec<TestRun> {
    let calls = &session.harness.calls;
    let Some(rules) = calls.test_rules() else { return Vec::new() };
    let records = session.call_records().clone();
    let mut findings = session.findings();
    findings.retain(|finding| traits(finding.violation.oracle).fails_tests());
    let results = Results { session, records, findings, reported };
    let properties = calls.rules().properties.iter().filter(|property| property.kind != PropertyKind::AfterInvariant);
    let mut tests: BTreeSet<CallId> = properties.map(|property| property.call).collect();
    tests.extend(rules.omitted.keys().copied().map(CallId::main));
    tests.extend(
        calls.calls().iter().filter(|call| results.is_assertion_test(**call) || results.is_failing_handler(**call)),
    );
    let unseen = CallRecord::default();
    let verdict = |test: CallId| {
        let record = results.records.0.get(&test).unwrap_or(&unseen);
        let is_own = test == CallId::main(test.function);
        let status = match rules.omitted.get(&test.function).filter(|_| is_own) {
            Some(Omission::Skipped(why)) => Checked::Skipped(disabled(why)),
            Some(Omission::Invalid(why)) => Checked::Skipped(not_run(why)),
            None => results.status(test, record),
        };
        let owner = if is_own { String::new() } else { format!("{}.", calls.instance(test.target).name) };
        let runs = match status {
            Checked::Held(()) | Checked::Skipped(_) if calls.is_symbolic_test(test) => record.succeeded,
            _ => record.calls - record.given_up,
        };
        let finding = results.failure(test).filter(|_| status.is_violated()).cloned();
        // An invariant is broken by the calls before it. Unit tests that share a finding each run their own code.
        let is_unit = calls.property(test).is_some_and(|kind| !kind.holds_in_all_states());
        let blocks = match &finding {
            Some(_) if is_unit && !record.failing_blocks.is_empty() => &record.failing_blocks,
            Some(finding) => &finding.blocks,
            None => &record.passing_blocks,
        };
        let (blocks, signature) = (blocks.clone(), owner + &calls.function(test).signature);
        TestRun {
            call: test,
            verdict: TestVerdict { signature, status, runs },
            finding,
            blocks,
            entered: Arc::new(record.entered_blocks.clone()),
            sequence: record.first_run.clone(),
        }
    };
    tests.into_iter().map(verdict).collect()
}

impl Results<'_> {
    /// In assertion mode, functions that are not tests are listed too if they fail.
    fn is_assertion_test(&self, call: CallId) -> bool {
        let harness = &self.session.harness;
        harness.is_assertion_test(call) || harness.is_in_assertion_mode() && self.failure(call).is_some()
    }

    /// A handler that fails an assertion is listed as a failed test, and the invariants keep their own verdicts.
    fn is_failing_handler(&self, call: CallId) -> bool {
        let harness = &self.session.harness;
        harness.kind() == HarnessKind::Test
            && harness.calls.property(call).is_none()
            && self.failure(call).is_some_and(|finding| !finding.violation.breaks_every_invariant())
    }

    /// The finding that a test fails with. A failing `afterInvariant()`, or a revert under `fail_on_revert`, fails every invariant.
    /// A failing setup fails every test.
    fn failure(&self, test: CallId) -> Option<&Arc<Finding>> {
        let calls = &self.session.harness.calls;
        let last = |finding: &Finding| finding.sequence.transactions.last().map(|last| last.call);
        let is_own = |finding: &&Arc<Finding>| {
            last(finding) == Some(test)
                || self
                    .records
                    .0
                    .get(&test)
                    .is_some_and(|record| record.violations.values().any(|id| *id == finding.id))
        };
        let breaks_all = |finding: &&Arc<Finding>| {
            calls.property(test) == Some(PropertyKind::Invariant)
                && (finding.violation.breaks_every_invariant()
                    || last(finding).is_some_and(|call| calls.property(call) == Some(PropertyKind::AfterInvariant)))
        };
        let of_setup = self.findings.last().filter(|_| self.session.harness.world.setup_failure.is_some());
        of_setup.or_else(|| self.findings.iter().rfind(is_own)).or_else(|| self.findings.iter().find(breaks_all))
    }

    fn status(&self, test: CallId, record: &CallRecord) -> TestStatus {
        if let Some(finding) = self.failure(test) {
            if let Some(skip) = finding.pending() {
                return Checked::Skipped(skip);
            }
            if let Some(why) = finding.proof.undecided() {
                return Checked::Skipped(not_run(why.to_string()).of_kind(SkipKind::ForgeVersion));
            }
            let location = |it: &Finding| (it.violation.oracle, it.violation.place);
            let reported = self.reported.iter().find(|it| location(it) == location(finding)).unwrap_or(finding);
            return Checked::Violated(TestFailure { finding: reported.id.clone(), message: finding.message.clone() });
        }
        if record.succeeded == 0 && record.reverted.as_ref().is_some_and(|outcome| outcome.is_skipped()) {
            return Checked::Skipped(disabled("it calls `vm.skip`"));
        }
        if let Some(skip) = self.obstacle(test, record) {
            return Checked::Skipped(skip);
        }
        if self.is_starved(test, record) {
            let why = format!("it had only {}, far fewer than the other functions", counted(record.calls, "call"));
            return Checked::Skipped(Skip::pending(format!("{why}; allow more `--executions` or `--seconds`"), ""));
        }
        let required = fuzz_runs::required(&self.session.harness, test);
        if record.calls - record.given_up >= required {
            return Checked::Held(());
        }
        let too_few = format!("fewer than {} have finished (`fuzz.runs`)", counted(required, "run"));
        Checked::Skipped(match self.session.has_runs_due() {
            true => Skip::pending(format!("{too_few}; allow more `--executions` or `--seconds`"), ""),
            false => not_run(format!("{too_few}; use `bound` on inputs that are rejected or need much gas")),
        })
    }

    fn is_starved(&self, test: CallId, record: &CallRecord) -> bool {
        let harness = &self.session.harness;
        if record.calls >= ENOUGH_CALLS || harness.calls.property(test).is_some() || !harness.is_assertion_test(test) {
            return false;
        }
        let others =
            self.records.0.iter().filter(|(call, _)| **call != test && harness.calls.property(**call).is_none());
        let calls = Vec::from_iter(others.map(|(_, other)| other.calls));
        STARVED_FACTOR * record.calls * (calls.len() as u64) < calls.iter().sum()
    }

    /// Why a test without a finding has not passed.
    fn obstacle(&self, test: CallId, record: &CallRecord) -> Option<Skip> {
        let (session, calls) = (self.session, &self.session.harness.calls);
        let kind = calls.property(test);
        if let Some(error) = session.first_panic() {
            return Some(not_run(error.to_string()));
        }
        if let Some(why) = record.unsupported.clone().or_else(|| record.fork_gap()) {
            return Some(not_run(why));
        }
        if record.interrupted && record.calls < SLOW_RUNS.min(fuzz_runs::required(&session.harness, test)).max(1) {
            return Some(not_run(INTERRUPTED));
        }
        if record.calls == 0 && calls.is_created(test.target) {
            return Some(not_run("no call created its contract"));
        }
        if record.calls < calls.rows(test).map_or(1, <[_]>::len) as u64 {
            return Some(session.given_up().map_or_else(|| Skip::pending(TOO_SHORT, ""), not_run));
        }
        if record.given_up == record.calls {
            if session.settings.keeps_states && record.calls < FEW_REJECTS && !session.is_over() {
                return Some(Skip::pending(TOO_SHORT, ""));
            }
            let why = "`vm.assume` rejected every input; use `bound`, or allow more `--executions` or `--seconds`";
            return Some(not_run(why).of_kind(SkipKind::AllRejected));
        }
        if !record.violations.is_empty() {
            return Some(not_run("it failed, but a replay did not confirm the failure"));
        }
        let must_succeed = !kind.is_some_and(PropertyKind::is_of_failure);
        if let Some(furthest) = record.furthest.as_ref().filter(|_| record.succeeded == 0 && must_succeed) {
            let ending = session.describe_outcome(&furthest.outcome);
            return Some(not_run(match calls.is_symbolic_test(test) {
                true => format!(
                    "every input reverted, the furthest with {ending}; allow more `--executions` or `--seconds`"
                ),
                false => format!("every call ended with {ending}"),
            }));
        }
        kind.filter(|kind| kind.holds_in_all_states()).and_then(|_| self.unexercised())
    }

    /// Why the invariants were not exercised, if so.
    fn unexercised(&self) -> Option<Skip> {
        let calls = &self.session.harness.calls;
        let has_targets = !calls.state_changing().is_empty();
        let targets = if has_targets || !calls.rules().fail_on_revert { calls.state_changing() } else { calls.calls() };
        let targets: Vec<&CallId> = targets.iter().filter(|call| calls.property(**call).is_none()).collect();
        let records = || targets.iter().filter_map(|call| self.records.0.get(call));
        if let Some(why) =
            records().filter(|record| record.succeeded == 0).find_map(|record| record.unsupported.as_ref())
        {
            return Some(not_run(format!("a handler cannot run: {why}")));
        }
        if let Some(why) = records().find_map(CallRecord::fork_gap) {
            return Some(not_run(format!("a handler lacks state: {why}")));
        }
        let reason = |why: &str| format!("only the initial state was checked: {why}");
        match records().map(|record| record.succeeded).max() {
            None if targets.is_empty() => {
                Some(not_run(reason("there is no function to call; add a handler or a target contract")))
            }
            None => Some(Skip::pending(reason(TOO_SHORT), "")),
            Some(0) => Some(not_run(reason("every call reverted"))),
            Some(_) => None,
        }
    }
}
