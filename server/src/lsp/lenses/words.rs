//! The titles and explanations of code lenses. A check mark means that the verdict holds on the current code.

use crate::lsp::client::test_item::TestCounts;
use bellwether_fuzzer::{
    ContractSurvey, FunctionSurvey, NeverSucceeded, Share,
    verdict::{AnnotationVerdict, Test, TestStatus, Verdict, summary},
};
use bellwether_report::counted;
use bellwether_world::{harness::HarnessKind, input::print::grouped};

/// The title for a contract whose assertions are all proved.
pub(super) const PROVED: &str = "proved: no assertion here can fail within this world";
pub(super) const SCORE: &str = "Bellwether made small changes to this function and ran the tests on each. A hint marks a missed \
    change for which it found calls, and its quick fix writes the test. `bellwether mutate` lists all of them.";

pub(super) const PROOF: &str =
    "Static analysis shows that no call, in any state, reaches a failing assertion of this contract.";
const UNCHECKED: &str = "This code ran, and no oracle reports an error or a warning. Nothing checks its logic yet: \
                         add a test, an assertion or an annotation.";
pub(super) const QUICK_FIX: &str =
    "A quick fix on the contract's name writes a `setUp()` or a `[world]` entry to fill in.";

/// Marks a title as stale, for code edited since the result.
pub(in crate::lsp) fn stale(title: &str) -> String {
    format!("stale: {}", title.trim_start_matches(['✓', '✗', ' ']))
}

/// The title for a contract that is not fuzzed. The reason is cut at its first colon; a diagnostic on the contract's
/// name has the rest.
pub(super) fn not_fuzzed(why: &str) -> String {
    format!("not fuzzed: {}", first_clause(why))
}

fn first_clause(why: &str) -> &str {
    why.split_once(": ").map_or(why, |(reason, _)| reason)
}

/// The title for a fuzzed contract. `minor` counts its findings below warning level.
pub(super) fn of_contract(contract: &ContractSurvey, verdict: &Verdict, tests: TestCounts, minor: usize) -> String {
    match verdict {
        Verdict::Skipped(doubt) if doubt.is_given_up() => return not_fuzzed(&doubt.reason),
        Verdict::Skipped(doubt) if contract.executions == 0 => return doubt.label.clone(),
        _ => {}
    }
    let passed = (tests.all() > 0 && !(verdict.is_held() && tests.passed == tests.all()))
        .then(|| format!("{} of {} passed", tests.passed, counted(tests.all() as u64, "test")));
    if contract.harness.kind() == HarnessKind::Test {
        return joined(verdict, minor, [passed]);
    }
    joined(
        verdict,
        minor,
        [passed, covered(contract.branches), Some(counted(rounded(contract.executions), "transaction"))],
    )
}

/// The title for a contract with functions that never succeeded: the first function's revert, and the remedy.
pub(super) fn never_succeeded(functions: &[NeverSucceeded]) -> Option<String> {
    let (first, others) = functions.split_first()?;
    let more = (!others.is_empty()).then(|| format!(", like {}", counted(others.len() as u64, "other function")));
    let more = more.unwrap_or_default();
    Some(format!("{first}{more}: {}", NeverSucceeded::REMEDY).replace('`', ""))
}

/// The title for a function. `minor` counts its findings below warning level, and `evaluations` those of each assertion.
pub(super) fn of_function(function: &FunctionSurvey, verdict: &Verdict, minor: usize, evaluations: &[u64]) -> String {
    let evaluated = evaluated(evaluations).filter(|_| verdict.is_held());
    joined(verdict, minor, [evaluated, covered(function.branches).filter(|_| function.branches.covered > 0)])
}

/// How often a function's assertions were evaluated. `None` unless that is known for all.
fn evaluated(evaluations: &[u64]) -> Option<String> {
    let least = evaluations.iter().copied().min().filter(|least| *least > 0)?;
    let times = counted(rounded(least), "time");
    Some(if evaluations.len() == 1 {
        format!("assert evaluated {times}")
    } else {
        format!("each assert evaluated at least {times}")
    })
}

/// The title and explanation for a test.
pub(super) fn of_test(test: &Test) -> (String, String) {
    let (name, runs) = (test.verdict.name(), test.verdict.runs);
    let why = test.verdict.status.skip().map(ToString::to_string).unwrap_or_default();
    match &test.verdict.status {
        TestStatus::Held(()) => ("✓ passed".to_owned(), format!("`{name}` held in {}.", counted(runs, "run"))),
        TestStatus::Violated(failure) => ("✗ failed".to_owned(), failure.message.clone()),
        _ if test.verdict.is_queued() && runs == 0 => {
            ("waiting to run".to_owned(), format!("`{name}` has not run on this code yet."))
        }
        // The remedy after the semicolon is for the command line.
        _ if test.verdict.is_queued() => {
            ("pending".to_owned(), format!("`{name}` is pending: {}.", why.split(';').next().unwrap_or_default()))
        }
        _ if test.verdict.is_disabled() => ("skipped".to_owned(), format!("`{name}` is skipped: {why}.")),
        _ => (format!("not run: {}", first_clause(&why).replace('`', "")), format!("`{name}` could not run: {why}.")),
    }
}

/// The title and explanation for an annotation with this number of findings.
pub(super) fn of_annotation(annotation: &AnnotationVerdict, findings: usize) -> (String, String) {
    match &annotation.verdict {
        Verdict::Held(_) if findings == 0 => {
            let changed = (annotation.changed > 0)
                .then(|| format!(", {} on changed state", grouped(&rounded(annotation.changed).to_string(), ',')));
            let title =
                format!("✓ held in {}{}", counted(rounded(annotation.checks), "check"), changed.unwrap_or_default());
            (title, "No call has broken this annotation. State is changed if the call wrote something that the annotation reads.".to_owned())
        }
        Verdict::Skipped(doubt) if findings == 0 => (doubt.label.clone(), format!("{}: {doubt}.", doubt.label)),
        _ => ("✗ broken".to_owned(), "A call sequence makes this annotation false.".to_owned()),
    }
}

/// The explanation for an edited function's lens.
pub(super) fn of_edit(summary: &str) -> String {
    format!("Compared with the baseline: {summary}. Hover over the function for the calls.")
}

/// The explanation for a verdict's lens.
pub(super) fn explanation(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Held(checks) => {
            format!("These checks ran on this code and held: {checks}. The fuzzer has found no bug here.")
        }
        Verdict::NotApplicable => UNCHECKED.to_owned(),
        Verdict::Violated(what) => format!("This code fails: {what}. The list of tests has the details."),
        Verdict::Skipped(doubt) if doubt.needs_setup => {
            format!("{}: {doubt}. {QUICK_FIX}", doubt.label)
        }
        Verdict::Skipped(doubt) => format!("{}: {doubt}.", doubt.label),
    }
}

/// Joins a verdict, the number of minor findings and other details into a title.
fn joined<const N: usize>(verdict: &Verdict, minor: usize, details: [Option<String>; N]) -> String {
    let mark = match verdict {
        Verdict::Held(_) => "✓ ",
        Verdict::Violated(_) => "✗ ",
        Verdict::NotApplicable | Verdict::Skipped(_) => "",
    };
    let words = (minor == 0 || *verdict != Verdict::NotApplicable).then(|| summary(verdict));
    let minor = (minor > 0).then(|| counted(minor as u64, "minor finding"));
    format!("{mark}{}", Vec::from_iter([words, minor].into_iter().chain(details).flatten()).join(" · "))
}

/// Branch coverage, rounded down: `fuzzed 97 % of branches`. The verb sets it apart from the coverage of the tests.
/// `None` if there are no branches.
fn covered(share: Share) -> Option<String> {
    (share.known > 0)
        .then(|| format!("fuzzed {} % of branches", u64::from(share.covered) * 100 / u64::from(share.known)))
}

/// Truncates numbers of 1,000 or more to two significant digits, so that titles seldom change.
fn rounded(number: u64) -> u64 {
    let unit = if number < 1_000 { 1 } else { 10_u64.pow(number.ilog10() - 1) };
    number / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentage_is_rounded_down() {
        for (covered, known, words) in [
            (199, 200, Some("fuzzed 99 % of branches")),
            (200, 200, Some("fuzzed 100 % of branches")),
            (0, 7, Some("fuzzed 0 % of branches")),
            (0, 0, None),
        ] {
            assert_eq!(super::covered(Share { covered, known }).as_deref(), words);
        }
    }

    #[test]
    fn the_least_evaluated_assertion_is_named() {
        assert_eq!(evaluated(&[41_022]).as_deref(), Some("assert evaluated 41,000 times"));
        assert_eq!(evaluated(&[41_022, 7]).as_deref(), Some("each assert evaluated at least 7 times"));
        assert_eq!([evaluated(&[]), evaluated(&[5, 0])], [None, None]);
    }

    #[test]
    fn large_numbers_keep_two_significant_digits() {
        assert_eq!([0, 999, 1_299, 41_022, 999_999].map(rounded), [0, 999, 1_200, 41_000, 990_000]);
    }

    #[test]
    fn a_stale_title_has_no_mark() {
        assert_eq!(["✓ 75 % of branches", "✗ 1 finding"].map(stale), ["stale: 75 % of branches", "stale: 1 finding"]);
    }

    #[test]
    fn not_fuzzed_reason_is_cut_at_the_first_colon() {
        for (why, title) in [
            ("token_ must be a contract: it calls `decimals()` of it", "not fuzzed: token_ must be a contract"),
            ("its constructor always reverts", "not fuzzed: its constructor always reverts"),
        ] {
            assert_eq!(not_fuzzed(why), title);
        }
    }
}
