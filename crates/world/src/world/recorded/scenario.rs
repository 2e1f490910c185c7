//! A [`Scenario`] is the part of one test that concerns one instance: a fixture, which is taken as given, and the steps
//! after it. A suite without snapshots runs all its tests on one chain, so most earlier steps do not belong to it.

use super::history::{History, ReplayedStep, StepKind, StepResult};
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
        let related = related_steps(history, subject, last, work);
        let all = Vec::from_iter(related.iter().take(MAX_STEPS).map(|at| &history.steps[*at]));
        let born = related.iter().take(MAX_STEPS).position(|at| *at == history.accounts[subject].born)?;
        // A proxy has a later implementation only after its upgrade.
        let runs =
            |step: &&ReplayedStep| step.runs.iter().any(|run| (run.contract, run.account) == (contract, subject));
        let ready = if history.role(subject) == Some(contract) { born } else { all.iter().position(runs)? };
        let end = fixture_length(history, &all, ready);
        let is_cut = related.len() > MAX_STEPS;
        let mut scenario = Self { subject, steps: Vec::new(), fixture: 0, is_broken: false, is_cut };
        for (at, step) in all.into_iter().enumerate() {
            let is_needed = at == born || !step.is_deployment() && step.accounts.contains(&subject);
            match step.ending {
                StepResult::Success => {}
                StepResult::Panic | StepResult::Revert if at >= end && !step.is_deployment() => {}
                _ if at >= end => break,
                _ if !is_needed => continue,
                StepResult::Panic if at >= ready => {
                    scenario.fixture += usize::from(at == born);
                    scenario.steps.push(related[at]);
                    return Some(Self { is_broken: true, ..scenario });
                }
                _ => return None,
            }
            scenario.steps.push(related[at]);
            scenario.fixture += usize::from(at < end);
        }
        Some(scenario)
    }

    pub(super) fn steps<'a>(&'a self, history: &'a History) -> impl Iterator<Item = &'a ReplayedStep> {
        self.steps.iter().map(|at| &history.steps[*at])
    }
}

/// The steps up to `last` that involve the subject, or a contract that such a step involves.
fn related_steps(history: &History, subject: usize, last: usize, work: &mut usize) -> Vec<usize> {
    let kind = |account: usize| (history.role(account), &history.accounts[account].code);
    let name = |segment: usize| &history.recording.segments[segment].name;
    let (mut needed, mut kept) = (BTreeSet::from([subject]), BTreeSet::new());
    let mut kinds = BTreeMap::from([(kind(subject), history.birthplace(subject))]);
    for _ in 0..MAX_PASSES {
        let known = needed.len();
        for at in std::iter::successors(Some(last), |at| history.steps[*at].previous) {
            // Accounts are numbered in the order of their creation.
            if needed.first().is_none_or(|oldest| at < history.accounts[*oldest].born) {
                break;
            }
            *work += 1;
            let step = &history.steps[at];
            // An earlier test's copy of a needed contract.
            let is_superseded = |account: &usize| {
                let own = history.birthplace(*account);
                let is_rerun = |of: &usize| own < *of && (own < history.birthplace(subject) || name(own) == name(*of));
                !needed.contains(account) && kinds.get(&kind(*account)).is_some_and(is_rerun)
            };
            let is_essential = |it: &usize| history.accounts[*it].born == at && needed.contains(it);
            let is_own = [history.birthplace(subject), history.steps[last].segment].contains(&step.segment);
            if !step.accounts.is_disjoint(&needed)
                && (is_own || step.accounts.iter().any(is_essential) || !step.accounts.iter().any(is_superseded))
                && kept.insert(at)
            {
                for account in step.accounts.iter().copied().filter(|account| needed.insert(*account)) {
                    kinds.entry(kind(account)).or_insert(history.birthplace(account));
                }
            }
        }
        if needed.len() == known {
            break;
        }
    }
    kept.into_iter().collect()
}

/// The number of steps that make the world. The subject exists after the step `ready`.
fn fixture_length(history: &History, steps: &[&ReplayedStep], ready: usize) -> usize {
    let is_fixture = |at: &usize| history.recording.segments[steps[*at].segment].fixture;
    let deploys = |at: &usize| steps[*at].is_deployment();
    let rest_of = |first: usize| (first..steps.len()).take_while(move |at| steps[*at].segment == steps[first].segment);
    let is_possible = |at: &usize| steps[*at].kind != StepKind::Cheat;
    let last = if is_fixture(&ready) {
        // Later hooks that deploy nothing prepare single tests.
        rest_of((ready..steps.len()).take_while(is_fixture).filter(deploys).last().unwrap_or(ready)).last()
    } else {
        rest_of(ready).take_while(is_possible).filter(deploys).last()
    };
    let last = last.unwrap_or(ready);
    let mut initialized = BTreeSet::new();
    let is_first = |at: &usize| steps[*at].kind == StepKind::Initializer && initialized.insert(steps[*at].target);
    (0..steps.len()).take_while(|at| *at <= last || is_possible(at)).filter(is_first).fold(last, usize::max) + 1
}
