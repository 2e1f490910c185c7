//! The sabotage, indifference and rewrite checks, with one case of each kind.

use crate::{
    client::{PATIENCE, project::newest_compiler},
    metamorphic::{
        indifference,
        plan::{Plan, Tally},
        rewrites, sabotage,
        titles::Shown,
    },
    support::forge::forge_test,
};
use std::{path::Path, time::Duration};

const PROJECT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/metamorphic/project");

fn check(project: &str, kinds: &[&'static str], run: impl FnOnce(&Plan<'_>, &mut Tally)) {
    let plan = Plan {
        project: Path::new(project),
        binary: Path::new(env!("CARGO_BIN_EXE_bellwether")),
        seed: 1,
        count: kinds.len(),
        patience: Duration::from_secs(20),
        timeout: PATIENCE,
    };
    let mut tally = Tally::default();
    run(&plan, &mut tally);
    assert!(tally.violations.is_empty() && tally.skipped.is_empty(), "{tally:#?}");
    assert_eq!(tally.counts, kinds.iter().map(|kind| (*kind, 1)).collect());
}

#[test]
#[ignore = "a long run of random changes"]
fn every_sabotage_changes_a_verdict() {
    let forge = |root: &Path| {
        let outcome = forge_test(root, &[newest_compiler().0.split('+').next().unwrap()], &["--fuzz-seed=1"]);
        if outcome.passed.is_empty() && outcome.failed.is_empty() {
            return Err(outcome.output);
        }
        Ok(outcome.failed.into_iter().map(|(test, _)| test).collect())
    };
    check(PROJECT, &sabotage::KINDS, |plan, tally| sabotage::check(plan, &forge, tally));
}

#[test]
#[ignore = "a long run of random changes"]
fn indifferent_changes_keep_verdicts_and_findings() {
    check(PROJECT, &indifference::KINDS, indifference::check);
}

#[test]
#[ignore = "a long run of random changes"]
fn rewrites_that_keep_the_meaning_keep_the_findings() {
    check(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/metamorphic/rewritten"), &rewrites::KINDS, rewrites::check);
}

#[test]
fn a_missing_or_stale_verdict_does_not_count_as_changed() {
    assert_eq!(["", "stale: 1 finding", "pending: 2 tests"].map(Shown::of), [Shown::Pending; 3]);
    assert_eq!(["✓ 3 tests", "no findings · 75 % of branches"].map(Shown::of), [Shown::Clean; 2]);
}
