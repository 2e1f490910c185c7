//! A panic costs one contract in every command. `BELLWETHER_PANIC` injects one into the work on `Dial`.

use crate::{base::Repository, report_schema::violations, support::executable};
use serde_json::Value;

const DIAL: &str = "contract Dial {
    uint public level;
    function turn(uint8 by) external { level = by; assert(level < 256); }
}";
const KNOB: &str = "contract Knob { function push(uint8 x) external pure { assert(x != 7); } }";
const TEST: &str = "import '../src/Dial.sol';
    contract DialTest { function test_turn() public { Dial dial = new Dial(); dial.turn(2); require(dial.level() == 2); } }";
const REASON: &str = "(injected by BELLWETHER_PANIC)";
const REMEDY: &str = "report this bug of Bellwether";

struct Run {
    code: i32,
    out: String,
    error: String,
}

impl Run {
    fn of(repository: &Repository, injected: &str, arguments: &str) -> Self {
        let mut command = executable();
        command.args(arguments.split(' ')).env("BELLWETHER_PANIC", injected).env("RUST_BACKTRACE", "0");
        let output = command.current_dir(repository.0.root()).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        Self { code: output.status.code().unwrap(), out: text(output.stdout), error: text(output.stderr) }
    }

    fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|_| panic!("{}{}", self.out, self.error))
    }

    /// Asserts the exit code, and that one line has these words with the reason and the remedy.
    #[track_caller]
    fn assert_lists(&self, code: i32, words: &str) {
        let text = format!("{}{}", self.out, self.error);
        assert_eq!(self.code, code, "{text}");
        assert!(text.lines().any(|line| [words, REASON, REMEDY].iter().all(|part| line.contains(part))), "{text}");
    }
}

fn dial_and_knob() -> Repository {
    Repository::of(&[("src/Dial.sol", DIAL), ("src/Knob.sol", KNOB)])
}

#[track_caller]
fn assert_not_checked(report: &Value, subject: &str) {
    let gaps = report["not_checked"].as_array().unwrap().iter().filter(|gap| gap["kind"] == "contract");
    let [gap] = Vec::from_iter(gaps)[..] else { panic!("{report:#}") };
    let reason = gap["reason"].as_str().unwrap();
    assert!(gap["subject"] == subject && reason.contains(REASON) && reason.contains(REMEDY), "{report:#}");
    assert_eq!(violations(report), "");
}

#[test]
fn fuzz_reports_the_other_contracts() {
    let repository = dial_and_knob();
    for activity in ["Planning", "Rebasing", "Fuzzing", "Reporting"] {
        let fuzz = |options: &str| {
            Run::of(&repository, &format!("{activity}:Dial"), &format!("fuzz --workers=1 --seed=1 {options}"))
        };
        let report = fuzz("--executions=3000 --format=json").json();
        assert_not_checked(&report, "src/Dial.sol:Dial");
        assert_eq!(report["findings"][0]["contract"], "Knob", "{activity}: {report:#}");

        // Without a budget of transactions, contracts start one by one.
        let run = fuzz("--until-quiet=500");
        run.assert_lists(1, "");
        assert!(!run.out.contains('✓') && run.out.contains("not checked: 1 contract"), "{activity}: {}", run.out);
    }
}

#[test]
fn a_finding_survives_a_panic_in_shrinking_tracing_or_writing_its_test() {
    let repository = dial_and_knob();
    let fuzz = |injected, options: &str| {
        Run::of(&repository, injected, &format!("fuzz --workers=1 --seed=1 --executions=3000 {options}"))
    };
    let report = fuzz("Shrinking:Knob", "--format=json").json();
    assert_not_checked(&report, "src/Knob.sol:Knob");
    let id = report["findings"][0]["id"].as_str().unwrap();

    let traced = fuzz("Tracing:Knob", "-v");
    traced.assert_lists(1, "no trace");
    traced.assert_lists(1, "the cause of the failure at src/Knob.sol:2 is unknown");
    assert!(traced.out.contains("push(7)"), "{}", traced.out);
    fuzz("WritingTest:Knob", "--write-tests").assert_lists(1, "no test for src/Knob.sol:2");
    Run::of(&repository, "WritingTest:Knob", &format!("test {id}")).assert_lists(2, "of Knob");
    // Exit code 1 would say that it is fixed.
    Run::of(&repository, "Replaying:Knob", &format!("replay {id}")).assert_lists(2, "Knob is not checked");
}

#[test]
fn the_tests_of_a_contract_with_a_panic_do_not_pass() {
    let repository = Repository::of(&[("src/Dial.sol", DIAL), ("test/Dial.t.sol", TEST)]);
    let fuzz = |injected| Run::of(&repository, injected, "fuzz --workers=1 --seed=1 --executions=500 --strict");
    let sound = fuzz("");
    assert!(sound.code == 0 && sound.out.contains("1 passed"), "{}", sound.out);
    for injected in ["Planning:DialTest", "Comparing:DialTest"] {
        let run = fuzz(injected);
        run.assert_lists(1, "test_turn");
        assert!(!run.out.contains("1 passed"), "{}", run.out);
    }
}

#[test]
fn check_lists_the_contract_and_claims_no_breakage() {
    let repository = dial_and_knob();
    repository.edit("src/Dial.sol", "level = by;", "level = by / 2;");
    for activity in ["LearningRules", "Planning", "Comparing"] {
        let run =
            Run::of(&repository, &format!("{activity}:Dial"), "check --workers=1 --seed=1 --strict --format=json");
        let report = run.json();
        assert_not_checked(&report, "src/Dial.sol:Dial");
        assert!(run.code == 1 && report["always_reverts"] == serde_json::json!([]), "{activity}: {report:#}");
    }
}

#[test]
fn diff_and_suggest_go_on_with_the_other_contracts() {
    let repository = dial_and_knob();
    repository.edit("src/Dial.sol", "level = by;", "level = by / 2;");
    repository.edit("src/Knob.sol", "x != 7", "x != 8");
    for activity in ["Planning", "Comparing"] {
        let run = Run::of(&repository, &format!("{activity}:Dial"), "diff --workers=1 --seed=1 --executions=3000");
        run.assert_lists(1, "Dial: ");
        assert!(run.out.contains("push(") && run.out.contains(REASON), "{}", run.out);
    }
    for activity in ["Planning", "Fuzzing", "LearningRules"] {
        let run = Run::of(&repository, &format!("{activity}:Dial"), "suggest --workers=1 --seed=1 --executions=1000");
        run.assert_lists(0, "note: Dial: not checked");
    }
}

#[test]
fn mutate_neither_scores_nor_stores_what_a_panic_has_touched() {
    let repository = Repository::of(&[("src/Dial.sol", DIAL), ("test/Dial.t.sol", TEST)]);
    let mutate = |injected| Run::of(&repository, injected, "mutate --workers=1 --seed=1 --executions=0 --min-score=1");
    mutate("Mutating:DialTest").assert_lists(2, "DialTest is not checked");
    mutate("Mutating:src/Dial.sol").assert_lists(2, "src/Dial.sol is not checked");
    // Without its only test, every mutant had survived.
    let sound = mutate("");
    assert_eq!(sound.code, 0, "{}{}", sound.out, sound.error);
}

#[test]
fn corpus_commands_leave_the_contracts_sequences_alone() {
    let repository = dial_and_knob();
    Run::of(&repository, "", "fuzz --workers=1 --seed=1 --executions=1000 --corpus=kept");
    let files = || {
        let entries = walkdir::WalkDir::new(repository.0.path("kept")).sort_by_file_name().into_iter().flatten();
        Vec::from_iter(entries.map(walkdir::DirEntry::into_path).filter(|it| it.to_string_lossy().contains("Dial")))
    };
    let before = files();
    assert!(before.iter().any(|file| file.is_file()), "{before:?}");
    for activity in ["Planning", "Fuzzing"] {
        let run = Run::of(&repository, &format!("{activity}:Dial"), "corpus minimise kept");
        run.assert_lists(0, "Dial is not checked");
        assert_eq!(files(), before);
    }
    Run::of(&repository, "Planning:Dial", "corpus export echidna kept out").assert_lists(0, "Dial is not checked");
}
