//! Finds the production functions that a failing test points to. If the test passed on an earlier build, those are the functions
//! edited since that it or its `setUp()` runs. Otherwise the functions that it runs are ranked by the Ochiai coefficient, as in
//! spectrum-based fault localization.

use super::{
    history::{History, is_production},
    test_list::{CheckedCode, Test, Tests},
};
use crate::{
    coverage::outlines,
    session::{
        Session,
        sessions::is_test_code,
        verdicts::{TestRun, TestVerdict, verdicts},
    },
};
use bellwether_evm::evm::BlockSet;
use bellwether_finding::Finding;
use bellwether_source::compile::{Build, ContractId, NodeKind, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

type Functions = BTreeSet<SourceRange>;

/// The test results of these sessions and of contracts without a session. Records passing tests in the history.
pub fn judge_tests(sessions: &[Arc<Session>], reported: &[Arc<Finding>], history: &mut History) -> Tests {
    let Some(build) = history.build.clone() else { return Tests::default() };
    let (mut list, mut runs) = (Vec::new(), Vec::new());
    for session in sessions {
        let harness = &session.harness;
        let sequences = LazyCell::new(|| Arc::new(session.shared.successes().own.blocks.clone()));
        let of_sequences = LazyCell::new(|| checked_code(session, &sequences, &sequences));
        for run in verdicts(session, reported) {
            let definition = harness.definition(run.call);
            let mut test = test(&harness.build, harness.contract, run.verdict.clone(), definition);
            test.is_stale = !Arc::ptr_eq(&harness.build, &build);
            test.failing = run.finding.clone();
            test.first_run = run.sequence.clone().map(|it| (harness.clone(), it));
            let kind = harness.calls.property(run.call);
            test.is_invariant = kind.is_some_and(|kind| kind.holds_in_all_states());
            test.entered = Arc::clone(if test.is_invariant { &sequences } else { &run.entered });
            if test.has_passed() || !test.is_stale && test.verdict.is_queued() && test.verdict.runs > 0 {
                test.checked = match test.is_invariant {
                    true => Arc::clone(&of_sequences),
                    false => history.checked_code(test.id(), test.verdict.runs, || {
                        checked_code(session, &run.blocks, &run.entered)
                    }),
                };
            }
            list.push(test);
            runs.push(Some((&**session, run)));
        }
    }
    for (contract, why) in &history.worldless {
        for verdict in TestVerdict::not_run(&build, *contract, why) {
            let definition = own_function(&build, *contract, verdict.name());
            list.push(test(&build, *contract, verdict, definition));
            runs.push(None);
        }
    }
    for (test, run) in list.iter_mut().zip(&runs) {
        if test.has_passed() {
            history.record_pass(test.id(), &build);
        } else if !test.verdict.is_disabled() {
            if test.failing.is_some() && !test.is_stale {
                history.record_failure(&test.id(), &build);
            }
            suspect(test, run.as_ref(), history);
        }
    }
    if list.iter().any(|test| !test.suspects.run.is_empty()) {
        let passing = runs.iter().zip(&list).filter(|(_, it)| it.has_passed());
        let passing = passing.filter_map(|(run, _)| run.as_ref());
        let passing = Vec::from_iter(passing.map(|(session, run)| with_set_up(session, run)));
        rank(&mut list, &passing, &build);
    }
    Tests { list, build: Some(build) }
}

fn test(build: &Arc<Build>, contract: ContractId, verdict: TestVerdict, definition: Option<SourceRange>) -> Test {
    let definition = definition.unwrap_or_else(|| build.shown_at(contract));
    Test {
        build: build.clone(),
        contract,
        verdict,
        is_stale: false,
        definition,
        suspects: Default::default(),
        is_invariant: false,
        checked: Arc::default(),
        entered: Arc::default(),
        failing: None,
        first_run: None,
    }
}

fn own_function(build: &Build, contract: ContractId, name: &str) -> Option<SourceRange> {
    let contract = build.contract(contract);
    let mut nodes = build.source(contract.source).semantics.nodes.iter();
    let node =
        nodes.find(|node| node.kind == NodeKind::Function && node.name == name && contract.span.contains(node.span))?;
    Some((contract.source, node.span))
}

/// Sets the suspects of a test that does not pass on the newest build.
fn suspect(test: &mut Test, run: Option<&(&Session, TestRun)>, history: &mut History) {
    let edited = history.edited_since_pass(&test.id()).unwrap_or_default();
    let failing = run.filter(|(_, run)| run.finding.is_some() && !test.is_stale);
    let Some((session, run)) = failing else {
        // The test has not run, so any edit may break it.
        return test.suspects.edited.clone_from(&edited);
    };
    if run.finding.as_ref().is_some_and(|finding| finding.ignored.is_some()) {
        return;
    }
    if !edited.is_empty() {
        let all = with_set_up(session, run);
        // The optimizer may leave no trace of an edited function.
        test.suspects.edited = if edited.is_disjoint(&all) { (*edited).clone() } else { &*edited & &all };
    } else {
        test.suspects.run = functions(session, &run.blocks);
    }
}

/// The production functions that ran in a test or in its `setUp()`.
fn with_set_up(session: &Session, run: &TestRun) -> Functions {
    let mut blocks = session.shared.successes().in_set_up.blocks.clone();
    blocks.merge(&run.blocks);
    functions(session, &blocks)
}

/// `entered` also has the blocks of the calls that were rolled back.
fn checked_code(session: &Session, blocks: &BlockSet, entered: &BlockSet) -> Arc<CheckedCode> {
    let programs = blocks.programs().filter(|id| session.harness.code().contains(id));
    let programs = programs.map(|id| session.harness.programs.first_like(id)).collect();
    let kept = functions(session, blocks);
    let has_reverts = entered.iter().count() > blocks.iter().count();
    let reverting = if has_reverts { &functions(session, entered) - &kept } else { Functions::new() };
    Arc::new(CheckedCode { programs, functions: kept, reverting })
}

/// The production functions that ran in these blocks.
fn functions(session: &Session, blocks: &BlockSet) -> Functions {
    let (build, programs) = (&session.harness.build, &session.harness.programs);
    let products = build.products(&session.config());
    // A project may keep its test library among its sources.
    let is_own = |source| is_production(build.source(source)) && !is_test_code(build, &products, source, "");
    let mut found = Functions::new();
    for id in blocks.programs().filter(|id| session.harness.code().contains(id)) {
        let outline = outlines::outline(&session.harness, id);
        let production = outline.functions.iter().filter(|function| is_own(function.definition.0));
        found.extend(production.filter(|it| it.ran(programs.get(id), blocks.of(id))).map(|it| it.definition));
    }
    found
}

/// Whether a function only returns a stored value. Tests read their results through such functions.
fn is_getter(build: &Build, function: SourceRange) -> bool {
    let function = build.semantics().at(function);
    let computes =
        |node: Tree<'_>| matches!(node.syntax(), Syntax::Binary { .. } | Syntax::If { .. } | Syntax::Loop { .. });
    matches!(function.mutability(), "view" | "pure") && !function.descendants().any(computes)
}

/// Marks the most suspicious of the functions that each failing test runs. Getters and dependencies come last.
fn rank(tests: &mut [Test], passing: &[Functions], build: &Build) {
    let mut failures: BTreeMap<SourceRange, u64> = BTreeMap::new();
    tests.iter().flat_map(|test| &test.suspects.run).for_each(|function| *failures.entry(*function).or_default() += 1);
    // The square of the coefficient, without the number of all failing tests, which is the same for each function.
    let score = |(function, failed): (SourceRange, u64)| {
        let passed = passing.iter().filter(|functions| functions.contains(&function)).count() as u64;
        let is_own_logic = !build.source(function.0).foreign && !is_getter(build, function);
        (function, (is_own_logic, (failed * failed * 1_000_000) / (failed + passed)))
    };
    let scores: BTreeMap<SourceRange, (bool, u64)> = failures.into_iter().map(score).collect();
    for suspects in tests.iter_mut().map(|test| &mut test.suspects) {
        let best = suspects.run.iter().map(|function| scores[function]).max();
        suspects.likely = suspects.run.iter().copied().filter(|function| Some(scores[function]) == best).collect();
    }
}
