//! A [`Scenario`] is the part of one test that concerns one instance: a fixture, which is taken as given, and the steps
//! after it. A suite without snapshots runs all its tests on one chain, so most earlier steps do not belong to it.

use super::{
    code::Code,
    history::{History, ReplayedStep, StepKind, StepResult},
};
use bellwether_source::compile::ContractId;
use std::collections::{BTreeMap, BTreeSet};

/// The most steps of a scenario. Heuristic.
const MAX_STEPS: usize = 512;
/// The most passes in which related contracts are collected. Heuristic.
const MAX_PASSES: usize = 4;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Scenario {
    /// The account under test.
    pub(super) subject: usize,
    /// Indices into the history.
    pub(super) steps: Vec<usize>,
    /// The number of steps of the fixture.
    pub(super) fixture: usize,
    /// Whether the fixture ends early: before a call that panics, or with a constructor that does.
    pub(super) is_broken: bool,
    /// Whether steps beyond the limit were dropped.
    pub(super) is_cut: bool,
}

impl Scenario {
    /// The scenario that ends with the step `last`; `None` if its fixture no longer works. Adds the number of visited
    /// steps to `work`.
    pub(super) fn new(
        history: &History,
        (contract, subject): (ContractId, usize),
        last: usize,
        work: &mut usize,
    ) -> Option<Self> {
        let mut related = related_steps(history, subject, last, work);
        let is_cut = related.len() > MAX_STEPS;
        related.truncate(MAX_STEPS);
        let steps: Vec<&ReplayedStep> = related.iter().map(|index| &history.steps[*index]).collect();

        // These are positions in `steps`, not in the history.
        let creation = related.iter().position(|index| *index == history.accounts[subject].born)?;
        let ready = if history.role(subject) == Some(contract) {
            creation
        } else {
            // A proxy has a later implementation only after its upgrade.
            steps.iter().position(|step| runs_code_on(step, contract, subject))?
        };
        let fixture_end = fixture_length(history, &steps, ready);

        let mut scenario = Self { subject, steps: Vec::new(), fixture: 0, is_broken: false, is_cut };
        for (at, step) in steps[..fixture_end].iter().enumerate() {
            if step.ending == StepResult::Success {
                scenario.steps.push(related[at]);
                scenario.fixture += 1;
                continue;
            }
            // The fixture can do without a failing step, unless that step creates or calls the subject.
            let calls_subject = !step.is_deployment() && step.accounts.contains(&subject);
            if at != creation && !calls_subject {
                continue;
            }
            // A panic is worth replaying once the contract's code is in place. Any other failure leaves no usable fixture.
            if step.ending != StepResult::Panic || at < ready {
                return None;
            }
            scenario.steps.push(related[at]);
            if at == creation {
                scenario.fixture += 1;
            }
            scenario.is_broken = true;
            return Some(scenario);
        }
        for (at, step) in steps.iter().enumerate().skip(fixture_end) {
            if ends_test(step) {
                break;
            }
            scenario.steps.push(related[at]);
        }
        Some(scenario)
    }

    pub(super) fn steps<'a>(&'a self, history: &'a History) -> impl Iterator<Item = &'a ReplayedStep> {
        self.steps.iter().map(|at| &history.steps[*at])
    }
}

fn runs_code_on(step: &ReplayedStep, contract: ContractId, account: usize) -> bool {
    step.runs.iter().any(|run| run.contract == contract && run.account == account)
}

/// A test goes on after a call that fails, but not without a contract that it needs.
fn ends_test(step: &ReplayedStep) -> bool {
    match step.ending {
        StepResult::Success => false,
        StepResult::Panic | StepResult::Revert => step.is_deployment(),
        StepResult::Skipped => true,
    }
}

/// The steps up to `last` that involve the subject, or a contract that such a step involves.
fn related_steps(history: &History, subject: usize, last: usize, work: &mut usize) -> Vec<usize> {
    let mut needed = NeededAccounts::new(history, subject);
    let mut related = BTreeSet::new();
    let test_segment = history.steps[last].segment;
    // An account that one pass adds may be involved in steps that this pass has already left behind.
    for _ in 0..MAX_PASSES {
        let needed_before = needed.accounts.len();
        for at in std::iter::successors(Some(last), |at| history.steps[*at].previous) {
            if needed.are_all_created_after(at) {
                break;
            }
            *work += 1;
            if needed.is_related(at, test_segment) && related.insert(at) {
                for &account in &history.steps[at].accounts {
                    needed.insert(account);
                }
            }
        }
        if needed.accounts.len() == needed_before {
            break;
        }
    }
    related.into_iter().collect()
}

/// Accounts of one kind are copies of each other: they act as the same contract and have the same creation code.
type AccountKind<'a> = (Option<ContractId>, &'a Option<Code>);

fn account_kind(history: &History, account: usize) -> AccountKind<'_> {
    (history.role(account), &history.accounts[account].code)
}

/// The accounts that a scenario is known to need.
struct NeededAccounts<'a> {
    history: &'a History,
    /// The segment that creates the subject.
    subject_segment: usize,
    accounts: BTreeSet<usize>,
    /// For each kind, the segment that creates the first account of that kind that was added.
    segment_by_kind: BTreeMap<AccountKind<'a>, usize>,
}

impl<'a> NeededAccounts<'a> {
    fn new(history: &'a History, subject: usize) -> Self {
        let subject_segment = history.birthplace(subject);
        let mut needed = Self { history, subject_segment, accounts: BTreeSet::new(), segment_by_kind: BTreeMap::new() };
        needed.insert(subject);
        needed
    }

    fn insert(&mut self, account: usize) {
        let history = self.history;
        if self.accounts.insert(account) {
            self.segment_by_kind.entry(account_kind(history, account)).or_insert(history.birthplace(account));
        }
    }

    /// Whether none of the accounts exists at a step.
    fn are_all_created_after(&self, at: usize) -> bool {
        // Accounts are numbered in the order of their creation.
        self.accounts.first().is_none_or(|oldest| at < self.history.accounts[*oldest].born)
    }

    /// Whether a step belongs to the scenario of the test in `test_segment`.
    fn is_related(&self, at: usize, test_segment: usize) -> bool {
        let step = &self.history.steps[at];
        if step.accounts.is_disjoint(&self.accounts) {
            return false;
        }
        if step.segment == self.subject_segment || step.segment == test_segment {
            return true;
        }
        for account in &step.accounts {
            if self.history.accounts[*account].born == at && self.accounts.contains(account) {
                return true;
            }
        }
        // Earlier tests use shared contracts too, but together with their own copies of the others.
        !step.accounts.iter().any(|account| self.is_superseded(*account))
    }

    /// Whether an account is an earlier test's copy of a needed one.
    fn is_superseded(&self, account: usize) -> bool {
        let history = self.history;
        if self.accounts.contains(&account) {
            return false;
        }
        let Some(&needed_segment) = self.segment_by_kind.get(&account_kind(history, account)) else { return false };
        let segment = history.birthplace(account);
        if segment >= needed_segment {
            return false;
        }
        // Two segments of one name are two runs of the same hook.
        let segments = &history.recording.segments;
        segment < self.subject_segment || segments[segment].name == segments[needed_segment].name
    }
}

/// The number of steps that make the world. The subject exists after the step `ready`.
fn fixture_length(history: &History, steps: &[&ReplayedStep], ready: usize) -> usize {
    let last_setup = if is_in_hook(history, steps[ready]) {
        end_of_deploying_hooks(history, steps, ready)
    } else {
        last_deployment_in_test(steps, ready)
    };
    // The fixture extends to the first initializer call of each contract, but not past a cheatcode.
    let mut last = last_setup;
    let mut initialized = BTreeSet::new();
    for (at, step) in steps.iter().enumerate() {
        if at > last_setup && step.kind == StepKind::Cheat {
            break;
        }
        if step.kind == StepKind::Initializer && initialized.insert(step.target) {
            last = last.max(at);
        }
    }
    last + 1
}

/// Whether a step was recorded in a fixture, such as a `beforeEach` hook, and not in a test's body.
fn is_in_hook(history: &History, step: &ReplayedStep) -> bool {
    history.recording.segments[step.segment].fixture
}

/// The last step of the last hook that deploys a contract, among the consecutive hooks from the step `ready` on. Later
/// hooks, which deploy nothing, prepare single tests.
fn end_of_deploying_hooks(history: &History, steps: &[&ReplayedStep], ready: usize) -> usize {
    let mut last = ready;
    for (at, step) in steps.iter().enumerate().skip(ready) {
        if !is_in_hook(history, step) {
            break;
        }
        if step.is_deployment() {
            last = at;
        }
    }
    let segment = steps[last].segment;
    while steps.get(last + 1).is_some_and(|next| next.segment == segment) {
        last += 1;
    }
    last
}

/// The last deployment from the step `ready` on, in the same test and before any cheatcode; `ready` if there is none.
fn last_deployment_in_test(steps: &[&ReplayedStep], ready: usize) -> usize {
    let segment = steps[ready].segment;
    let mut last = ready;
    for (at, step) in steps.iter().enumerate().skip(ready) {
        if step.segment != segment || step.kind == StepKind::Cheat {
            break;
        }
        if step.is_deployment() {
            last = at;
        }
    }
    last
}
