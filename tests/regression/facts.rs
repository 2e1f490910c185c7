//! No fact is false: forge replays the run behind each one, and gets the same outcome, storage and balances.

use crate::{
    support::forge::forge_test,
    workplace::{SOLC, Workplace, write},
};

use bellwether_rules::{Explored, FactRun, Question, explain};
use bellwether_testgen::{Assertion, TestChange, pinning_test};
use bellwether_world::{
    harness::Harness,
    input::{CallId, Sequence},
};
use std::{collections::BTreeSet, sync::Arc};

const FIXTURES: [(&str, &str); 3] = [("vault", "Vault"), ("auction", "Auction"), ("lending", "LendingMarket")];

/// The runs behind all facts of a contract's state-changing functions.
fn runs(harness: &Arc<Harness>) -> Vec<FactRun> {
    let planned = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
    let worlds = [Explored { harness: harness.clone(), sequences: vec![planned] }];
    let functions = harness.interface().functions.iter().filter(|function| function.can_change_state());
    let mut runs = Vec::new();
    for definition in
        BTreeSet::from_iter(functions.filter_map(|function| harness.definition(CallId::main(function.id))))
    {
        let question =
            Question { definition, seed: 1, edited: &[], changes: Vec::new(), baseline: &|_| None, stop: &|| false };
        for run in explain(&worlds, &question).unwrap().facts.into_iter().flat_map(|fact| fact.runs) {
            if !runs.contains(&run) {
                runs.push(run);
            }
        }
    }
    runs
}

#[test]
fn forge_agrees_with_each_fact_of_the_fixtures() {
    for (fixture, contract) in FIXTURES {
        let workplace = Workplace::of_fixture(fixture);
        let harness = workplace.harness("", contract);
        let (runs, mut text) = (runs(&harness), None::<String>);
        assert!(runs.len() >= 10, "{fixture} has {} runs", runs.len());
        for (at, run) in runs.iter().enumerate() {
            let titles = (format!("test_fact{at}"), format!("fact {at}"));
            let (calls, expected) = ((&*harness, &run.sequence), Assertion::of_run(&harness, &run.sequence));
            std::assert_matches!(expected[0], Assertion::Ends(succeeds, _) if succeeds == run.succeeds);
            let test = pinning_test(calls, titles, &expected, &workplace.project, text.as_deref()).unwrap();
            match test.change {
                TestChange::Create(whole) => text = Some(whole),
                TestChange::Insert { offset, text: added } => text.as_mut().unwrap().insert_str(offset, &added),
                TestChange::Present => panic!("the run {at} of {fixture} has no test of its own"),
            }
            write(&test.path, text.as_ref().unwrap());
        }
        let outcome = forge_test(&workplace.project.root, &[SOLC], &["--match-test", "test_fact"]);
        assert_eq!((outcome.passed.len(), outcome.failed), (runs.len(), Vec::new()), "{}", outcome.output);
    }
}
