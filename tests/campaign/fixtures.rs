//! Every `//~ ERROR oracle` note in `fixtures/` is found on its line, and nothing else is: with the compiler's defaults,
//! with the optimizer, and through the IR. What a `//~ GOAL oracle` note says may be found: the governor's defect takes luck, of
//! forty seeds two found it within 400,000 transactions.

use crate::support::{campaign::fuzz, fixture, projects, slow};
use bellwether::project::{Project, SolcChoice};
use semver::Version;
use std::{collections::BTreeSet, path::Path};

/// Enough for most defects.
const EXECUTIONS: u64 = 100_000;
/// Enough for the deepest defect (four calls in `channel`) with room to spare.
const MORE_EXECUTIONS: u64 = 400_000;
/// Enough for what must be found in projects of many contracts.
const FEWER_EXECUTIONS: u64 = 40_000;
/// Enough for each of seventy test contracts.
const FEWEST_EXECUTIONS: u64 = 10_000;
/// Seeds, each with its number of transactions. One seed may have no luck: the defect of `pool` is found within 60,000 transactions with 11
/// of 16 seeds, and with the first one not within 600,000.
const SEEDS: [(u64, u64); 3] = [(1, EXECUTIONS), (2, MORE_EXECUTIONS), (3, MORE_EXECUTIONS)];
const LARGE: [&str; 6] = ["arithmetic", "stateful", "mill", "collisions", "collisions-fixed", "slots"];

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

/// What the fuzzer finds with the first seed, and with others as long as something is missing.
fn findings(project: &Project) -> Notes {
    let demanded = notes(project, "ERROR");
    let mut found = Notes::new();
    for (seed, executions) in SEEDS {
        found.extend(found_with(project, seed, executions));
        if demanded.is_subset(&found) {
            break;
        }
    }
    found
}

/// What the fuzzer finds with a seed in so many transactions, or in fewer where a project is large: `(file, line, oracle)`. Contracts that
/// cannot be fuzzed fail the test.
fn found_with(project: &Project, seed: u64, executions: u64) -> Notes {
    let of_size = |names: &[&str]| names.iter().any(|name| project.root.ends_with(name));
    let most = match (of_size(&["harness"]), of_size(&LARGE)) {
        (true, _) => FEWEST_EXECUTIONS,
        (_, true) => FEWER_EXECUTIONS,
        _ => u64::MAX,
    };
    let result = fuzz(project, seed, executions.min(most));
    assert_eq!(result.errors, Vec::<String>::new());
    result
        .findings
        .iter()
        .map(|finding| (finding.file.clone(), finding.lines.line, finding.violation.oracle.to_owned()))
        .collect()
}

fn load(root: &Path, configure: impl Fn(&mut Project)) -> Project {
    let mut project = Project::load(root).unwrap();
    configure(&mut project);
    project
}

fn check(root: &Path, configure: impl Fn(&mut Project)) {
    let project = load(root, configure);
    let goals = notes(&project, "GOAL");
    let demanded: Notes = findings(&project).difference(&goals).cloned().collect();
    assert_eq!(demanded, notes(&project, "ERROR"), "{}", root.display());
}

/// One test for each fixture: every note of it is found, and nothing else.
macro_rules! notes_are_found {
    ($($name:ident: $folder:literal,)*) => {
        $(
            #[test]
            fn $name() {
                check(&fixture($folder), |_| {});
            }
        )*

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
    notes_of_payments: "payments",
    notes_of_places: "places",
    notes_of_pool: "pool",
    notes_of_slots: "slots",
    notes_of_stateful: "stateful",
    notes_of_system: "system",
    notes_of_takeover: "takeover",
    notes_of_token: "token",
    notes_of_treasury: "treasury",
    nothing_in_upgrades_by_itself: "upgrades",
    notes_of_vault: "vault",
    notes_of_vesting: "vesting",
    notes_of_wallet: "wallet",
    notes_of_wrapper: "wrapper",
}

#[test]
fn places_are_exact_with_the_optimizer() {
    for name in ["places", "checks", "wallet", "takeover", "payments", "overflow", "calls", "slots"] {
        check(&fixture(name), |project| project.compiler.optimizer = Some(true));
    }
}

#[test]
fn places_are_exact_through_the_ir() {
    if !slow::is_asked() {
        return;
    }
    for name in ["places", "checks", "wallet", "takeover", "payments"] {
        check(&fixture(name), |project| project.compiler.via_ir = true);
    }
}

fn optimized_ir(project: &mut Project) {
    project.compiler.via_ir = true;
    project.compiler.optimizer = Some(true);
}

#[test]
fn places_are_as_exact_as_the_optimized_ir_tells() {
    if !slow::is_asked() {
        return;
    }
    for name in ["checks", "wallet", "takeover", "payments"] {
        check(&fixture(name), optimized_ir);
    }

    let project = load(&fixture("places"), optimized_ir);
    let mut expected = notes(&project, "ERROR");
    // The optimizer inlines the library's function and leaves nothing that leads back to it: the place is the function
    // that was called.
    assert!(expected.remove(&("src/Inherited.sol".to_owned(), 7, "assertion".to_owned())));
    expected.insert(("src/Inherited.sol".to_owned(), 18, "assertion".to_owned()));
    assert_eq!(findings(&project), expected);
}

/// Releases before 0.8, whose checks end in INVALID and have no code that tells what they check.
const RELEASES: [(u64, u64, u64); 4] = [(0, 4, 26), (0, 5, 17), (0, 6, 12), (0, 7, 6)];

/// What the only kind of check in each contract of `before-0.8` says; two contracts have a second kind.
fn says(contract: &str) -> &'static [&'static str] {
    match contract {
        "Fractions" | "Ledger" => &["division by zero"],
        "Lists" => &["index can be out of bounds"],
        "States" | "Corrupt" => &["value can be out of the enum's range"],
        "Pointers" => &["call of an uninitialised function pointer", "value can be out of the enum's range"],
        "Asserts" => &["assertion can fail"],
        other => panic!("{other} is not in the table"),
    }
}

#[test]
fn places_are_exact_before_0_8_also_where_the_optimizer_keeps_one_copy_of_equal_code() {
    for (major, minor, patch) in RELEASES {
        for optimizer in [false, true] {
            let project = load(&fixture("before-0.8"), |project| {
                project.compiler.solc = Some(SolcChoice::Version(Version::new(major, minor, patch)));
                project.compiler.optimizer = Some(optimizer);
            });
            let mut expected = notes(&project, "ERROR");
            if minor == 4 {
                // A pointer in storage that was never set leads to no INVALID there, but to no place at all.
                let unset = expected.iter().find(|(_, line, _)| *line == 268).cloned().unwrap();
                expected.remove(&unset);
            }
            let result = fuzz(&project, 1, FEWER_EXECUTIONS);
            assert_eq!(result.errors, Vec::<String>::new());
            let found: Notes = result
                .findings
                .iter()
                .map(|finding| {
                    let words = finding.message.split(": ").next().unwrap();
                    assert!(says(&finding.contract).contains(&words), "{}: {}", finding.contract, finding.message);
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
