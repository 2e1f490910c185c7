//! The titles and explanations of code lenses. Only a test, an assertion or an annotation gets a check mark.

use bellwether_fuzzer::{
    Share,
    verdict::{CheckVerdict, Skip, SkipKind, Test, TestStatus, Verdict, summary},
};
use bellwether_report::{counted, held_times};
use bellwether_world::input::print::grouped;

pub(super) const FAILING: &str = "✗ failing";
pub(super) const SCORE: &str = "Bellwether made small changes to this function and ran the tests on each. A hint marks a missed \
    change for which it found calls, and its quick fix writes the test. `bellwether mutate` lists all of them.";
const UNCHECKED: &str = "This code ran, and no oracle reports an error or a warning. Nothing checks its logic yet: \
                         add a test, an assertion or an annotation.";
pub(super) const QUICK_FIX: &str =
    "A quick fix on the contract's name writes a `setUp()` or a `[world]` entry to fill in.";
/// The most characters of a reason in a title. A click shows all of it.
const MAX_REASON: usize = 80;

/// Marks a title as stale, for code edited since the result.
pub(super) fn stale(title: &str) -> String {
    format!("stale: {}", title.trim_start_matches(['✓', '✗', ' ']))
}

/// A verdict with the start of its reason.
pub(in crate::lsp) fn with_reason(label: &str, reason: &str) -> String {
    let reason = reason.split([';', '\n']).next().unwrap_or_default();
    let reason = reason.split_once(": ").map_or(reason, |(start, _)| start).replace('`', "");
    match reason.char_indices().nth(MAX_REASON) {
        Some((end, _)) => format!("{label}: {}…", reason[..end].trim_end()),
        None => format!("{label}: {reason}"),
    }
}

fn inconclusive(skip: &Skip) -> String {
    // An inconclusive check has the reason at its own line.
    let needs_no_reason = skip.label == Skip::PENDING || matches!(skip.kind, SkipKind::Check | SkipKind::FailingTest);
    if needs_no_reason { skip.label.clone() } else { with_reason(&skip.label, &skip.reason) }
}

/// The start of the title for a function or a contract. `minor` counts its findings below warning level.
pub(in crate::lsp) fn of_code(verdict: &Verdict, minor: usize) -> Vec<String> {
    let words = match verdict {
        Verdict::Violated(what) => Some(format!("✗ {what}")),
        Verdict::Held(_) => Some(format!("{} held", summary(verdict))),
        Verdict::NotApplicable => (minor == 0).then(|| summary(verdict)),
        Verdict::Skipped(skip) => Some(inconclusive(skip)),
    };
    words.into_iter().chain((minor > 0).then(|| counted(minor as u64, "minor finding"))).collect()
}

/// The title and explanation for a test.
pub(super) fn of_test(test: &Test) -> (String, String) {
    let (name, runs) = (test.verdict.name(), test.verdict.runs);
    let explanation = match &test.verdict.status {
        TestStatus::Violated(failure) => return (FAILING.to_owned(), failure.message.clone()),
        // The remedy after the semicolon is for the command line.
        TestStatus::Skipped(skip) if test.verdict.is_queued() => {
            format!("`{name}` is pending: {}.", skip.reason.split(';').next().unwrap_or_default())
        }
        TestStatus::Skipped(skip) => format!("`{name}` has no result: {skip}."),
        _ => format!("`{name}` held in {}.", counted(runs, "run")),
    };
    (test.verdict.status.skip().map_or_else(|| held(runs), inconclusive), explanation)
}

/// The title and explanation for an assertion or an annotation. `None` for an assertion without a result.
pub(super) fn of_check(check: &CheckVerdict, is_proved: bool) -> Option<(String, String)> {
    Some(match &check.verdict {
        Verdict::Held(_) if is_proved => {
            let proof = "Static analysis shows that no call of this contract, in any state, makes it fail.";
            (format!("{} · proved", held(check.checks)), proof.to_owned())
        }
        Verdict::Held(_) => {
            let changed = (check.changed > 0).then(|| {
                format!(", {} of them after a change of what it reads", grouped(&check.changed.to_string(), ','))
            });
            let explanation =
                format!("It {}{}. That is no proof.", held_times(check.checks), changed.unwrap_or_default());
            (held(check.checks), explanation)
        }
        Verdict::Skipped(skip) => (inconclusive(skip), explanation(&check.verdict)),
        Verdict::Violated(_) => (FAILING.to_owned(), "A call sequence makes it false.".to_owned()),
        Verdict::NotApplicable => return None,
    })
}

/// A large count is rounded down to a power of ten, so that the title seldom changes.
pub(in crate::lsp) fn held(times: u64) -> String {
    match times {
        0 => "✓ held".to_owned(),
        1 => "✓ held once".to_owned(),
        2..10 => format!("✓ {}", held_times(times)),
        _ => format!("✓ held {}+ times", grouped(&10_u64.pow(times.ilog10()).to_string(), ',')),
    }
}

/// The explanation for an edited function's lens.
pub(super) fn of_edit(summary: &str) -> String {
    format!("Compared with the base: {summary}. Hover over the function for the calls.")
}

/// The explanation for a verdict's lens.
pub(in crate::lsp) fn explanation(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Held(checks) => {
            format!("These checks ran on this code and held: {checks}. They say nothing about what they do not state.")
        }
        Verdict::NotApplicable => UNCHECKED.to_owned(),
        Verdict::Violated(what) => format!("This code fails: {what}. The list of tests has the details."),
        Verdict::Skipped(skip) if skip.needs_setup => format!("{}: {skip}. {QUICK_FIX}", skip.label),
        Verdict::Skipped(skip) => format!("{}: {skip}.", skip.label),
    }
}

/// Branch coverage, rounded down: `fuzzed 97 % of branches`. The verb sets it apart from the coverage of the tests.
/// `None` if there are no branches.
pub(in crate::lsp) fn covered(share: Share) -> Option<String> {
    (share.known > 0)
        .then(|| format!("fuzzed {} % of branches", u64::from(share.covered) * 100 / u64::from(share.known)))
}

/// Numbers of 1,000 or more keep two significant digits, so that titles seldom change.
pub(super) fn transactions(count: u64) -> String {
    let unit = if count < 1_000 { 1 } else { 10_u64.pow(count.ilog10() - 1) };
    counted(count / unit * unit, "transaction")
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
    fn counts_are_rounded_down() {
        assert_eq!([999, 1_299].map(transactions), ["999 transactions", "1,200 transactions"]);
        assert_eq!(
            [1, 9, 10, 41_022].map(held),
            ["✓ held once", "✓ held 9 times", "✓ held 10+ times", "✓ held 10,000+ times"]
        );
    }

    #[test]
    fn a_stale_title_has_no_mark() {
        assert_eq!(["✓ held once", "✗ 1 finding"].map(stale), ["stale: held once", "stale: 1 finding"]);
    }

    #[test]
    fn a_reason_is_cut_to_its_first_clause() {
        let title = |reason: &str| with_reason(Skip::NOT_FUZZED, reason);
        assert_eq!(
            title("`token_` must be a contract: it calls `decimals()`"),
            "not fuzzed: token_ must be a contract"
        );
        assert_eq!(title(&"é".repeat(200)), format!("not fuzzed: {}…", "é".repeat(MAX_REASON)));
    }
}
