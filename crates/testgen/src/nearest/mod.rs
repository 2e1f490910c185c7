//! A maintainer writes a regression test by copying the nearest test and changing it. This module records the project's tests as
//! [statements](recorded), and [searches](search) for the [`Edit`] of them that shows a finding.

mod change;
mod edit;
mod line;
mod model;
mod mutation;
mod naming;
mod recorded;
mod replayer;
mod search;
mod transplant;

pub(super) use edit::Edit;
pub(super) use line::Line;
pub(super) use naming::in_pattern;
pub(super) use recorded::{Known, Quote};

use super::{
    inheriting::{host_of, parent_id},
    script::Script,
};
use bellwether_finding::Finding;
use bellwether_source::{
    compile::{ContractId, SourceRange, Span},
    project::Project,
};
use bellwether_syntax::tokens::tokens;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{InstanceId, Sequence},
    world::foundry::CheatStep,
};
use recorded::Suite;
use std::{cmp::Reverse, sync::Arc};

/// The most test contracts that are recorded for one finding. Heuristic.
const MAX_SUITES: usize = 3;

/// What a regression test is written from.
#[derive(Debug, Clone)]
pub struct Subject {
    /// The finding, with the world and the calls of its test.
    pub finding: Finding,
    pub(super) edit: Option<Arc<Edit>>,
    /// The nearest test contract, if the contract has tests.
    suite: Option<String>,
}

impl Subject {
    /// The finding's own calls.
    pub fn plain(finding: &Finding) -> Self {
        Self { finding: finding.clone(), edit: None, suite: None }
    }

    /// Whether another subject of the same finding and build has the same test.
    pub fn is_like(&self, other: &Self) -> bool {
        self.finding.sequence == other.finding.sequence && self.edit.is_some() == other.edit.is_some()
    }

    /// The edit of the nearest test that shows the same failure, or else the finding's own calls.
    pub fn nearest(finding: &Finding, project: &Project) -> Self {
        let Some(contract) = contract_under_test(finding) else { return Self::plain(finding) };
        let suites = suites(finding, contract, project);
        let failing = failing_function(finding);
        let recorded = suites.iter().filter_map(|suite| {
            let recorded = world(finding, suite, contract).and_then(|world| Suite::record(suite, world, failing));
            let tests = recorded.as_ref().map(|recorded| recorded.tests.len());
            tracing::debug!(suite = suite.compiled().name, ?tests, "a test contract is recorded");
            recorded
        });
        let suite = suites.first().map(|suite| suite.compiled().name.clone());
        let mut edits = Vec::new();
        for (same, edit) in recorded.filter_map(|suite| search::edit(&suite, finding)) {
            let is_like_model = edit.is_like_model();
            edits.push((same, edit));
            if is_like_model {
                break;
            }
        }
        match edits.into_iter().min_by_key(|(_, edit)| (!edit.is_near(), edit.cost)) {
            Some((same, edit)) => Self { finding: same, edit: Some(Arc::new(edit)), suite },
            None => Self { suite, ..Self::plain(finding) },
        }
    }

    /// Why a test is no edit of another one, if the contract has tests.
    pub fn note(&self, is_edit: bool) -> Option<String> {
        let suite = self.suite.as_ref().filter(|_| !is_edit)?;
        let why = match &self.edit {
            Some(edit) if edit.model.is_some() => {
                format!("an edit of a unit test of {suite} cannot check this failure")
            }
            _ => format!("no edit of a unit test of {suite} shows this failure"),
        };
        Some(format!("{why}, so the test makes the fuzzer's calls"))
    }
}

/// The lines for some calls in the world of a test contract, if its tests make some of the same calls.
pub(super) fn with_same_calls(world: &Arc<Harness>, script: &Script) -> Option<Edit> {
    let suite = Harness::new(world.build.clone(), world.programs.clone(), world.suite().and(parent_id(world))?).ok()?;
    let calls =
        script.own().iter().map(|step| step.transaction().filter(|call| !world.is_test_call(call.call)).cloned());
    let mut calls = calls.collect::<Option<Vec<_>>>()?;
    calls.retain(|call| world.cheat_step(call.call) != Some(CheatStep::Mark));
    let suite = Suite::record(&suite, world.clone(), None)?;
    Edit::new(&suite, &line::quoting(&suite, &calls))
        .filter(|edit| edit.lines.iter().any(|line| matches!(line, Line::Kept(_))))
}

/// The production contract whose tests may be near to a finding. One in a proxy's life, on a fork or in a harness needs its own world.
fn contract_under_test(finding: &Finding) -> Option<ContractId> {
    let (harness, proof) = (&finding.harness, &finding.proof);
    let is_special = harness.proxied().is_some() || harness.recorded().is_some() || finding.stored.is_some();
    if is_special || proof.fork.is_some() || proof.shared_slot().is_some() || proof.old_slot().is_some() {
        return None;
    }
    let last = finding.sequence.transactions.last()?;
    match harness.kind() {
        HarnessKind::Contract => Some(harness.contract),
        // Forge does not check the annotation that a test breaks.
        HarnessKind::Test if harness.calls.property(last.call).is_some() => Some(proof.annotation()?.contract),
        _ => None,
    }
}

/// The function in which a finding's check fails.
fn failing_function(finding: &Finding) -> Option<SourceRange> {
    let source = finding.violation.place.source;
    let annotation = finding.proof.annotation().and_then(|broken| broken.written(&finding.harness));
    let span = annotation.map_or(finding.violation.place.span, |it| Span::new(it.anchor, it.anchor + 1));
    Some((source, finding.harness.build.source(source).semantics.function_at(span)?.span))
}

/// The project's test contracts that can deploy a contract. Those that name the finding's functions most come first.
fn suites(finding: &Finding, contract: ContractId, project: &Project) -> Vec<Arc<Harness>> {
    let (harness, build) = (&finding.harness, &finding.harness.build);
    let called = Vec::from_iter(finding.sequence.transactions.iter().map(|it| &*harness.calls.function(it.call).name));
    let own = parent_id(harness);
    let mut ranked = Vec::from_iter(build.contract_ids().filter_map(|id| {
        let (suite, source) = (build.contract(id), build.source(build.contract(id).source));
        let is_suite = source.is_test
            && !source.is_generated_test()
            && suite.is_deployable()
            && HarnessKind::of(build, id) == HarnessKind::Test;
        let has_contract =
            || own == Some(id) || build.imported_by(suite.source).contains(&build.contract(contract).source);
        let words = (is_suite && has_contract()).then(|| tokens(suite.span.text(&source.text)))?;
        let names = |name: &&&str| words.iter().any(|word| word.text == **name);
        let last = words.iter().filter(|word| Some(&word.text) == called.last()).count();
        Some((Reverse((last.min(2), called.iter().filter(names).count(), own == Some(id), last)), id))
    }));
    ranked.sort();
    let planned = ranked
        .into_iter()
        .take(MAX_SUITES)
        .filter_map(|(_, id)| Harness::new(build.clone(), harness.programs.clone(), id).ok());
    planned.filter(|suite| host_of(suite, project).is_some()).map(Arc::new).collect()
}

/// The world of a test contract's `setUp()` in which a contract can be called. If only tests create it, its creator is the main one.
fn world(finding: &Finding, suite: &Arc<Harness>, contract: ContractId) -> Option<Arc<Harness>> {
    let own =
        finding.harness.suite().is_some_and(|own| Arc::ptr_eq(own, suite.compiled())).then(|| finding.harness.clone());
    let creators = suite
        .members_made_by_setup()
        .filter(|other| *other != contract && !suite.build.source(suite.build.contract(*other).source).is_test);
    let made = std::iter::once(contract)
        .chain(creators)
        .filter_map(|main| Harness::made_by_tests(suite, main, std::slice::from_ref(suite)));
    own.into_iter().chain(made.map(Arc::new)).find(|world| {
        let planned = Script::of(world, &Sequence { setup: world.setup.clone(), transactions: Vec::new() });
        let mut instances = (0..world.calls.instances().len() as u16).map(InstanceId);
        planned.own().iter().all(|step| !world.is_test_call(step.call_id()))
            && instances.any(|id| world.contract_of(id) == Some(contract))
    })
}
