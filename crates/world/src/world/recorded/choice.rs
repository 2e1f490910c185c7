//! Lists the scenarios of a contract, the best world first.

use super::{
    history::{History, StepResult},
    scenario::Scenario,
};
use bellwether_source::compile::ContractId;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// The most steps that are visited for the scenarios of one contract. Heuristic.
const MAX_WORK: usize = 500_000;

/// How the tests use one instance.
#[derive(Default)]
struct Usage<'a> {
    /// The selectors of the transactions that go to it.
    functions: BTreeSet<Option<&'a [u8; 4]>>,
    /// The segments in which it runs.
    segments: BTreeSet<usize>,
    /// The number of steps in which it runs, its creation included.
    steps: usize,
}

/// The scenarios, and the number of tests that were not examined. The instance with the most tested functions comes first.
pub(super) fn scenarios(history: &History, contract: ContractId) -> (Vec<Scenario>, usize) {
    let mut usages = Vec::from_iter(usages(history, contract));
    usages.sort_by_key(|(_, it)| Reverse((it.functions.len(), it.segments.len())));
    let tests =
        usages.iter().flat_map(|(subject, it)| leaves(history, &it.segments).into_iter().map(|leaf| (*subject, leaf)));
    let (mut scenarios, mut work, mut left_out) = (Vec::new(), 0, 0);
    for (subject, segment) in tests {
        if work < MAX_WORK {
            let last = history.steps.partition_point(|step| step.segment <= segment) - 1;
            scenarios.extend(Scenario::new(history, (contract, subject), last, &mut work));
        } else {
            left_out += 1;
        }
    }
    scenarios.sort_by_key(|scenario| scenario.is_broken);
    (scenarios, left_out)
}

/// The instances of a contract. If it has a proxy anywhere, only its proxies count.
fn usages(history: &History, contract: ContractId) -> BTreeMap<usize, Usage<'_>> {
    let mut usages = BTreeMap::<usize, Usage<'_>>::new();
    for step in &history.steps {
        for run in step.runs.iter().filter(|run| run.contract == contract) {
            let usage = usages.entry(run.account).or_default();
            usage.segments.insert(step.segment);
            usage.steps += 1;
            if !step.is_deployment() && step.target == history.accounts[run.account].address {
                usage.functions.insert(step.data.first_chunk());
            }
        }
    }
    // A contract that nothing calls may be the implementation of a proxy that could not be created.
    let failed = history.steps.iter().enumerate().filter(|(_, step)| step.ending != StepResult::Success);
    let orphaned = BTreeSet::from_iter(
        failed.flat_map(|(at, step)| step.accounts.iter().filter(move |it| history.accounts[**it].born < at)),
    );
    let is_proxy = |account: &usize| history.accounts[*account].contract != Some(contract);
    let has_proxy = usages.keys().any(is_proxy);
    usages.retain(|account, usage| {
        usage.steps > 1 || history.accounts[*account].missing.is_some() || !orphaned.contains(account)
    });
    usages.retain(|it, _| if has_proxy { is_proxy(it) } else { history.role(*it) == Some(contract) });
    usages
}

/// The segments that no other of them continues.
fn leaves(history: &History, segments: &BTreeSet<usize>) -> BTreeSet<usize> {
    let parent = |segment: &usize| history.recording.segments[*segment].parent;
    let mut continued = BTreeSet::new();
    for segment in segments {
        for ancestor in std::iter::successors(parent(segment), parent) {
            if Some(&ancestor) < segments.first() || !continued.insert(ancestor) {
                break;
            }
        }
    }
    segments - &continued
}
