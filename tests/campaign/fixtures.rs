//! Every `//~ ERROR oracle` note in `fixtures/` is reported on its line, and nothing else is: with the compiler's defaults,
//! with the optimizer, and via-IR. A `//~ GOAL oracle` note may be reported.
//!
//! Each test starts from the fixture's recorded counterexamples, then fuzzes to look for false positives.
//! `BELLWETHER_EXECUTIONS=100000` fuzzes longer. After adding a note, record its sequence with
//! `BELLWETHER_UPDATE=1 cargo test --test campaign notes_of`.

use crate::support::{
    campaign::{Ended, build, fuzz_build},
    counterexamples, fixture, projects,
};
use bellwether_finding::Finding;
use bellwether_source::project::{Project, SolcChoice};
use semver::Version;
use std::{collections::BTreeSet, path::Path, sync::Arc};

/// Transactions per contract.
const EXECUTIONS: u64 = 500;
/// The same for the ignored tests.
const LONG_SEARCH: u64 = 5_000;

type Notes = BTreeSet<(String, u32, String)>;

/// The notes of this kind in the project's sources: `(file, line, oracle)`.
fn notes(project: &Project, kind: &str) -> Notes {
    let mut notes = Notes::new();
    for file in project.files_and_tests() {
        let text = std::fs::read_to_string(&file).unwrap();
        for (number, line) in (1..).zip(text.lines()) {
            for note in line.split("//~ ").filter_map(|note| note.strip_prefix(kind)) {
                notes.insert((project.relative(&file), number, note.trim().to_owned()));
            }
        }
    }
    notes
}

fn name(project: &Project) -> &str {
    project.root.file_name().unwrap().to_str().unwrap()
}

fn places(findings: &[Arc<Finding>]) -> Notes {
    findings.iter().map(|it| (it.file.clone(), it.lines.line, it.violation.oracle.to_owned())).collect()
}

/// Replays and fuzzes a fixture. A contract that cannot be fuzzed fails the test.
fn replay(project: &Project) -> Ended {
    let executions = std::env::var("BELLWETHER_EXECUTIONS").map_or(EXECUTIONS, |count| count.parse().unwrap());
    counterexamples::replay(name(project), &build(project), &project.config, executions)
}

fn findings(project: &Project) -> Notes {
    places(&replay(project).findings)
}

/// Searches for the notes that have no counterexample yet, with a growing budget, and records all of them.
fn record(project: &Project) {
    let mut found = replay(project).findings;
    for seed in 1..=6 {
        if notes(project, "ERROR").is_subset(&places(&found)) {
            break;
        }
        let mut new = fuzz_build(&build(project), &project.config, seed, 10_000 << seed).findings;
        new.retain(|finding| found.iter().all(|known| known.id != finding.id));
        found.extend(new);
    }
    if !found.is_empty() {
        counterexamples::record(name(project), &found);
    }
}

fn load(root: &Path, configure: impl Fn(&mut Project)) -> Project {
    let mut project = Project::load(root).unwrap();
    configure(&mut project);
    project
}

fn check(root: &Path, configure: impl Fn(&mut Project)) {
    let project = load(root, configure);
    assert_matches_notes(&project, &findings(&project));
}

fn check_long_search(folder: &str) {
    let project = Project::load(&fixture(folder)).unwrap();
    let ended = counterexamples::replay(folder, &build(&project), &project.config, LONG_SEARCH);
    assert_matches_notes(&project, &places(&ended.findings));
}

fn assert_matches_notes(project: &Project, found: &Notes) {
    assert_eq!(found - &notes(project, "GOAL"), notes(project, "ERROR"), "{}", project.root.display());
}

/// One test for each fixture: every note of it is found, and nothing else.
macro_rules! notes_are_found {
    ($($name:ident: $folder:literal,)*) => {
        $(
            #[test]
            fn $name() {
                if std::env::var_os("BELLWETHER_UPDATE").is_some() {
                    record(&load(&fixture($folder), |_| {}));
                }
                check(&fixture($folder), |_| {});
            }
        )*

        mod long_search {$(
            #[test]
            #[ignore = "a long search for false alarms"]
            fn $name() {
                super::check_long_search($folder);
            }
        )*}

        #[test]
        fn every_fixture_has_its_test() {
            let folders: Vec<String> =
                projects().iter().map(|root| root.file_name().unwrap().to_string_lossy().into_owned()).collect();
            assert_eq!(folders, [$($folder),*]);
        }
    };
}

notes_are_found! {
    notes_of_arithmetic: "arithmetic",
    notes_of_auction: "auction",
    notes_of_before_0_8: "before-0.8",
    notes_of_calls: "calls",
    notes_of_channel: "channel",
    notes_of_checks: "checks",
    notes_of_collisions: "collisions",
    notes_of_collisions_fixed: "collisions-fixed",
    notes_of_echidna: "echidna",
    notes_of_echidna_assertion: "echidna-assertion",
    notes_of_echidna_optimization: "echidna-optimization",
    notes_of_environment: "environment",
    notes_of_governor: "governor",
    notes_of_harness: "harness",
    notes_of_legacy: "legacy",
    notes_of_lending: "lending",
    notes_of_mill: "mill",
    notes_of_narrow: "narrow",
    notes_of_overflow: "overflow",
    notes_of_pairs: "pairs",
    notes_of_patterns: "patterns",
    notes_of_payments: "payments",
    notes_of_places: "places",
    notes_of_pool: "pool",
    notes_of_slots: "slots",
    notes_of_stateful: "stateful",
    notes_of_system: "system",
    notes_of_takeover: "takeover",
    notes_of_token: "token",
    notes_of_treasury: "treasury",
    notes_of_upgrades: "upgrades",
    notes_of_vault: "vault",
    notes_of_vesting: "vesting",
    notes_of_wallet: "wallet",
    notes_of_wrapper: "wrapper",
}

#[test]
#[ignore = "repeats other tests with the optimizer"]
fn locations_are_exact_with_the_optimizer() {
    for name in ["places", "checks", "wallet", "takeover", "payments", "overflow", "calls", "slots"] {
        check(&fixture(name), |project| project.compiler.optimizer = Some(true));
    }
}

#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn locations_are_exact_via_ir() {
    for name in ["places", "checks", "wallet", "takeover", "payments"] {
        check(&fixture(name), |project| project.compiler.via_ir = true);
    }
}

fn optimized_ir(project: &mut Project) {
    project.compiler.via_ir = true;
    project.compiler.optimizer = Some(true);
}

#[test]
#[ignore = "compiles via-IR, which takes long with solc from npm"]
fn locations_are_as_exact_as_optimized_ir_allows() {
    for name in ["checks", "wallet", "takeover", "payments"] {
        check(&fixture(name), optimized_ir);
    }

    let project = load(&fixture("places"), optimized_ir);
    let mut expected = notes(&project, "ERROR");
    // The optimizer inlines the library function and drops its source mapping, so the location is the calling function.
    assert!(expected.remove(&("src/Inherited.sol".to_owned(), 7, "assertion".to_owned())));
    expected.insert(("src/Inherited.sol".to_owned(), 18, "assertion".to_owned()));
    assert_eq!(findings(&project), expected);
}

/// Releases before 0.8, whose checks end in INVALID without a panic code.
const RELEASES: [(u64, u64, u64); 4] = [(0, 4, 26), (0, 5, 17), (0, 6, 12), (0, 7, 6)];

/// The messages that each contract of `before-0.8` may get.
fn messages_of(contract: &str) -> &'static [&'static str] {
    match contract {
        "Fractions" | "Ledger" => &["division by zero"],
        "Lists" => &["index can be out of bounds", "anyone can make this function run out of gas"],
        "States" | "Corrupt" => &["value can be out of the enum's range"],
        "Pointers" => &["call of an uninitialised function pointer", "value can be out of the enum's range"],
        "Asserts" => &["assertion can fail"],
        other => panic!("{other} is not in the table"),
    }
}

#[test]
#[ignore = "a sweep over releases of solc"]
fn locations_are_exact_before_0_8_despite_merged_code() {
    for (major, minor, patch) in RELEASES {
        for optimizer in [false, true] {
            let project = load(&fixture("before-0.8"), |project| {
                project.compiler.solc = Some(SolcChoice::Version(Version::new(major, minor, patch)));
                project.compiler.optimizer = Some(optimizer);
            });
            let mut expected = notes(&project, "ERROR");
            if minor == 4 {
                // In 0.4, calling an unset function pointer in storage is a bad jump, not an INVALID.
                let unset = expected.iter().find(|(_, line, _)| *line == 268).cloned().unwrap();
                expected.remove(&unset);
            }
            let found: Notes = replay(&project)
                .findings
                .iter()
                .map(|finding| {
                    let words = finding.message.split(": ").next().unwrap();
                    assert!(
                        messages_of(&finding.contract).contains(&words),
                        "{}: {}",
                        finding.contract,
                        finding.message
                    );
                    let is_of_enum = finding
                        .violation
                        .place
                        .span
                        .text(&finding.harness.build.source(finding.violation.place.source).text);
                    assert_eq!(is_of_enum.contains("Mode("), finding.contract == "Pointers" && words.contains("enum"));
                    (finding.file.clone(), finding.lines.line, finding.violation.oracle.to_owned())
                })
                .collect();
            assert_eq!(found, expected, "0.{minor}.{patch}, optimizer {optimizer}");
        }
    }
}
