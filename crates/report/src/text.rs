//! The text report. Errors and warnings are shown in full. Information, hints and mocks fold into a line each, unless it is verbose.

use super::{
    ContractResult, Problem, ProblemKind, Report, ReportedFinding,
    count::{counted, rate},
    groups::Group,
    reach::Reach,
    support::named,
    test_notes,
    verdicts::TestCounts,
};
use bellwether_finding::Discovery;
use bellwether_fuzzer::{FurthestCall, TargetState, verdict::Verdict};
use bellwether_oracle::proof::{Skip, SkipKind};
use bellwether_source::project::Level;
use bellwether_syntax::LineIndex;
use bellwether_world::harness::HarnessKind;
use std::fmt::Write;

/// The most characters of a headline that lists the calls. The calls follow it anyway.
const MAX_HEADLINE: usize = 100;
/// The most functions of a contract whose furthest call is replayed.
const MAX_EXPLAINED: usize = 10;
/// The most bytes of the reason why a contract has no verdict, unless the report is verbose.
const MAX_REASON: usize = 240;

/// Whether the text uses ANSI colours.
#[derive(Clone, Copy)]
pub(super) struct Paint(bool);

impl Paint {
    const RED: &'static str = "31";
    pub(super) const GREEN: &'static str = "32";
    const YELLOW: &'static str = "33";
    const BOLD: &'static str = "1";
    const DIM: &'static str = "2";
    pub(super) const ERROR: &'static str = "1;31";
    pub(super) const WARNING: &'static str = "1;33";
    const NOTE: &'static str = "1;36";

    /// The text that `write` gives, with control characters escaped.
    pub(super) fn safely(color: bool, write: impl Fn(Self) -> String) -> String {
        let plain = write(Self(false));
        let escaped = bellwether_finding::escape_terminal(&plain);
        // In coloured text, escape sequences from the project could not be distinguished from ours.
        if color && escaped == plain { write(Self(true)) } else { escaped }
    }

    pub(super) fn on(self, code: &str, text: &str) -> String {
        if self.0 { format!("\x1b[{code}m{text}\x1b[0m") } else { text.to_owned() }
    }
}

impl Report {
    /// The report as text, optionally coloured: the findings, a line for each contract, the problems, and the totals.
    pub fn to_text(&self, color: bool) -> String {
        Paint::safely(color, |paint| self.painted(paint))
    }

    fn painted(&self, paint: Paint) -> String {
        let mut text = self.findings_as_text(paint) + &self.contracts_as_text(paint);
        let is_folded = |problem: &Problem| !self.is_verbose && self.rule_hints.contains(problem);
        text += &self.problems_as_text(paint, |problem| problem.kind != ProblemKind::NotFuzzed && !is_folded(problem));
        let notes = self.notes.iter().filter(|note| self.is_verbose || !self.support_notes.contains(note));
        for note in notes.chain(&test_notes::forge_version(self.tests.values().flatten())) {
            let _ = writeln!(text, "{}: {note}", paint.on(Paint::NOTE, "note"));
        }
        text += &self.folded_information();
        if !self.is_verbose && !self.rule_hints.is_empty() {
            let hints = counted(self.rule_hints.len() as u64, "hint");
            let _ = writeln!(text, "information: {hints} about a rule that one function breaks (`-v` shows the calls)");
        }
        text.push('\n');
        let shown = Vec::from_iter(self.contracts.iter().filter(|contract| !self.is_folded(contract)));
        let count = shown.iter().filter(|contract| contract.not_fuzzed.is_some()).count();
        if count > 0 {
            let _ = writeln!(text, "{}", paint.on(Paint::YELLOW, &not_fuzzed(count, shown.len())));
        }
        text.extend(self.reach.iter().map(Reach::to_text));
        text.extend(self.test_counts().map(|counts| format!("tests: {counts}\n")));
        let _ = writeln!(text, "{}", sum(self));
        text
    }

    /// The traces, the new findings in full, and the known and ignored ones in a line each.
    pub(super) fn findings_as_text(&self, paint: Paint) -> String {
        let mut text = String::from_iter(self.traces.iter().map(|trace| format!("{trace}\n")));
        self.groups().iter().filter(|it| self.shows(it.first)).for_each(|it| group(&mut text, paint, it));
        aside(&mut text, paint, self);
        text
    }

    pub(super) fn contracts_as_text(&self, paint: Paint) -> String {
        let (mocks, shown): (Vec<_>, Vec<_>) = self.contracts.iter().partition(|contract| self.is_folded(contract));
        let (mut fuzzed, not): (Vec<_>, Vec<_>) = shown.into_iter().partition(|contract| contract.not_fuzzed.is_none());
        fuzzed.sort_by_key(|contract| contract.kind != HarnessKind::Contract || self.is_mock(contract));
        let is_foldable = |contract: &ContractResult| !self.is_verbose && self.is_passing_test_contract(contract);
        let folds = fuzzed.iter().filter(|contract| is_foldable(contract)).count() > 1;
        let passing = Vec::from_iter(fuzzed.extract_if(.., |contract| folds && is_foldable(contract)));
        let mut text = String::new();
        fuzzed.iter().for_each(|of| contract(&mut text, paint, self, of));
        if !passing.is_empty() {
            let contracts = counted(passing.len() as u64, "test contract");
            let _ = writeln!(text, "○ {contracts} passed (`-v` shows them)");
        }
        not.iter().for_each(|of| contract(&mut text, paint, self, of));
        if !mocks.is_empty() {
            let names = named(&Vec::from_iter(mocks.iter().map(|mock| mock.name.clone())), "other");
            let _ = writeln!(text, "mocks and examples: {names} (`-v` shows them; `--include` makes them count)");
        }
        text
    }

    pub(super) fn problems_as_text(&self, paint: Paint, is_shown: impl Fn(&Problem) -> bool) -> String {
        let mut text = String::new();
        self.errors.iter().filter(|it| is_shown(it)).for_each(|it| problem(&mut text, paint, it));
        text
    }

    /// The line that counts the findings which are not shown, if there are any.
    pub(super) fn folded_information(&self) -> String {
        match self.findings.iter().filter(|finding| !self.shows(finding)).count() {
            0 => String::new(),
            count => format!("information: {} (`-v` shows the calls)\n", counted(count as u64, "minor finding")),
        }
    }

    pub(super) fn test_counts(&self) -> Option<TestCounts> {
        TestCounts::of(self.tests.values().flatten())
    }

    fn shows(&self, reported: &ReportedFinding) -> bool {
        self.is_verbose || reported.finding.level <= Level::Warning
    }

    fn is_passing_test_contract(&self, contract: &ContractResult) -> bool {
        contract.kind == HarnessKind::Test
            && matches!(self.verdict(contract), Verdict::Held(_) | Verdict::NotApplicable)
            && !self.findings_of(contract).any(|finding| self.shows(finding))
    }

    fn is_folded(&self, contract: &ContractResult) -> bool {
        !self.is_verbose && self.is_mock(contract) && !self.findings_of(contract).any(|finding| self.shows(finding))
    }
}

/// Lists the known and ignored findings, one per line.
fn aside(text: &mut String, paint: Paint, report: &Report) {
    let known = report.findings.iter().filter(|reported| report.shows(reported)).filter_map(|reported| {
        let message = format!("{} ({})", reported.finding.message, reported.known?.words());
        Some(("known", reported, message))
    });
    let ignored = report.ignored.iter().filter_map(|reported| {
        let reason = reported.finding.ignored.as_ref()?.reason.clone();
        Some(("ignored", reported, reason))
    });
    let lines: Vec<_> = known.chain(ignored).collect();
    for (what, ReportedFinding { project, finding, .. }, detail) in &lines {
        let head = paint.on(Paint::DIM, &format!("{what}[{}]", finding.violation.oracle));
        let _ = writeln!(text, "{head}: {}:{}: {detail}", joined(project, &finding.file), finding.lines.line);
    }
    if !lines.is_empty() {
        text.push('\n');
    }
}

/// Findings with one likely cause.
fn group(text: &mut String, paint: Paint, Group { title, first, others }: &Group<'_>) {
    if let Some(title) = title {
        let _ = writeln!(text, "{}", paint.on(Paint::BOLD, title));
    }
    finding(text, paint, first);
    for ReportedFinding { project, finding, .. } in others {
        let head = paint.on(Paint::RED, &format!("{}[{}]", finding.level.name(), finding.violation.oracle));
        let ending = finding.summary().steps.last().map_or("", |last| &last.ending);
        let place = format!("{}:{}", joined(project, &finding.file), finding.lines.line);
        let _ = writeln!(text, "{head}: {place}: {} → {ending}; id {}", finding.summary().calls(", "), finding.id);
    }
    if !others.is_empty() {
        text.push('\n');
    }
}

/// A finding with the calls that prove it.
fn finding(text: &mut String, paint: Paint, ReportedFinding { project, finding, copies, .. }: &ReportedFinding) {
    let code = match finding.level {
        Level::Error => Paint::ERROR,
        Level::Warning => Paint::WARNING,
        _ => Paint::NOTE,
    };
    let head = format!("{}[{}]", finding.level.name(), finding.violation.oracle);
    let fits = head.len() + finding.message.chars().count() <= MAX_HEADLINE;
    let headline = if fits { &finding.message } else { &finding.what };
    let _ = writeln!(text, "{}: {}", paint.on(code, &head), paint.on(Paint::BOLD, headline));
    let _ = writeln!(text, "  --> {}:{}:{}", joined(project, &finding.file), finding.lines.line, finding.lines.column);
    for copy in copies {
        let _ = writeln!(text, "  and {}:{}:{}", joined(project, &copy.file), copy.lines.line, copy.lines.column);
    }
    let source = finding.harness.build.source(finding.place().source);
    let line = LineIndex::split(&source.text).nth(finding.lines.line as usize - 1).unwrap_or("").trim_end();
    let _ = writeln!(text, "   | {line}");
    if let Some(compared) = finding.comparison.told() {
        let _ = writeln!(text, "   = {}", compared.replace('`', ""));
    }
    if let Some((file, line)) = finding.dependency_line() {
        let _ = writeln!(text, "   = fails in {file}:{line}");
    }
    for line in finding.cause() {
        let _ = writeln!(text, "   = {}", line.to_string().replace('`', ""));
    }
    text.push_str(&finding.layouts_as_text().unwrap_or_else(|| finding.summary().to_text()));
    let _ = writeln!(text, "  {}", finding.because);
    let found = format!("{}; id {}", discovered(finding.discovery), finding.id);
    let _ = writeln!(text, "  {}\n", paint.on(Paint::DIM, &found));
}

/// The line of a contract.
fn contract(text: &mut String, paint: Paint, report: &Report, contract: &ContractResult) {
    let found = report.findings_of(contract).filter(|finding| report.shows(finding)).count();
    let mark = match report.mark(contract) {
        mark @ "✗" => paint.on(Paint::RED, mark),

        mark @ "○" => mark.to_owned(),
        mark => paint.on(Paint::YELLOW, mark),
    };
    let mut parts = vec![format!("{mark} {}/{}:{}", contract.project, contract.file, contract.name)];
    match &contract.not_fuzzed {
        Some(reason) => parts.push(format!("not fuzzed: {reason}")),
        None => {
            parts.extend(report.checked_by(contract));
            parts.push(contract.branch_summary());
            parts.push(counted(contract.executions, "transaction"));
            parts.extend(
                contract
                    .suite
                    .as_ref()
                    .map(|suite| format!("also in {}", bellwether_world::harness::Harness::describe_observed(suite))),
            );
        }
    }
    if found > 0 {
        parts.push(counted(found as u64, "finding"));
    }
    let _ = writeln!(text, "{}", parts.join(" · "));
    // The checks are listed anyway, and a note names the tests that depend on the version of forge.
    let mut gaps = report.tests(contract).iter().filter(|test| test.gap().is_some()).peekable();
    let is_noted = gaps.peek().is_some() && gaps.all(test_notes::depends_on_forge_version);
    if let Some(doubt) = report.doubt(contract).filter(|skip| skip.kind != SkipKind::Check && !is_noted) {
        let calls = report.furthest_calls.get(&contract.key()).map_or(&[][..], Vec::as_slice);
        text.push_str(&doubt_with_causes(doubt, calls, report.is_verbose));
    }
    if let Some(checks) = report.checks.get(&contract.key()) {
        for listing in checks.listings() {
            let _ = writeln!(text, "  {}", listing.title);
            for (is_held, line) in listing.lines {
                let _ = writeln!(text, "    {}", if is_held { paint.on(Paint::GREEN, &line) } else { line });
            }
        }
        text.extend(checks.advice().map(|advice| format!("  {advice}\n")));
    }
    if report.targeted && contract.not_fuzzed.is_none() {
        let _ = writeln!(text, "  {}", targets(contract));
    }
}

/// Why a contract has no verdict, and where the functions that never succeeded revert. A revert with a reason explains itself.
fn doubt_with_causes(doubt: &Skip, calls: &[FurthestCall], is_verbose: bool) -> String {
    let explained = calls.iter().filter(|call| is_verbose || !call.has_reason()).take(MAX_EXPLAINED);
    let explained = Vec::from_iter(explained.filter(|call| is_verbose || call.cause().is_past_guards));
    let needs_no_setup =
        !calls.is_empty() && explained.iter().filter(|call| call.cause().is_own_fault).count() == calls.len();
    let remedy =
        if doubt.needs_setup && needs_no_setup { "fix the code, since no setup can help" } else { doubt.remedy };
    let reason = if is_verbose { doubt.reason.clone() } else { first_items(&doubt.reason) };
    let mut text = format!("  {}: {}\n", doubt.label, Skip { reason, remedy, ..doubt.clone() });
    for call in explained {
        let Some((first, others)) = call.cause().lines.split_first() else { continue };
        let _ = writeln!(text, "    the furthest call of `{}` {first}", call.function);
        text.extend(others.iter().map(|line| format!("      {line}\n")));
    }
    text
}

/// The start of a long list whose items each begin with a name in backticks.
fn first_items(list: &str) -> String {
    let ends = ["), `", ". `"].into_iter().flat_map(|joint| list.match_indices(joint));
    let ends = ends.map(|(at, joint)| at + usize::from(joint.starts_with(')')));
    let end = ends.clone().filter(|end| *end <= MAX_REASON).max().or(ends.min());
    match end.filter(|_| list.len() > MAX_REASON) {
        Some(end) => format!("{}, and more (`-v` shows all)", &list[..end]),
        None => list.to_owned(),
    }
}

/// A problem with its file.
fn problem(text: &mut String, paint: Paint, problem: &Problem) {
    let (code, label) = match problem.kind {
        ProblemKind::Compiling | ProblemKind::NotFuzzed | ProblemKind::Ignore => (Paint::ERROR, "error"),
        ProblemKind::Internal => (Paint::ERROR, "internal error"),
        ProblemKind::Note => (Paint::NOTE, "note"),
    };
    let place = match (problem.file.is_empty(), problem.line) {
        (true, _) => String::new(),
        (false, 0) => format!("{}/{}: ", problem.project, problem.file),
        (false, line) => format!("{}/{}:{line}: ", problem.project, problem.file),
    };
    let _ = writeln!(text, "{}: {place}{}", paint.on(code, label), problem.message);
}

/// The number of contracts that were not fuzzed, out of all.
fn not_fuzzed(count: usize, all: usize) -> String {
    let contracts = counted(all as u64, "contract");
    match (count, all) {
        (1, 1) => "the only contract was not fuzzed".to_owned(),
        _ if count == all => format!("none of {contracts} was fuzzed"),
        (1, _) => format!("1 of {contracts} was not fuzzed"),
        _ => format!("{count} of {contracts} were not fuzzed"),
    }
}

/// The totals, in one line.
fn sum(report: &Report) -> String {
    let shown = Vec::from_iter(report.findings.iter().filter(|reported| report.shows(reported)));
    let known = shown.iter().filter(|reported| reported.known.is_some()).count();
    let mut parts = vec![counted((shown.len() - known) as u64, "finding")];
    for (count, what) in [(known, "known"), (report.ignored.len(), "ignored")] {
        if count > 0 {
            parts.push(format!("{count} {what}"));
        }
    }
    parts.extend(report.gaps().summary());
    parts.extend([
        format!(
            "{} in {:.1} s ({})",
            counted(report.executions(), "transaction"),
            report.elapsed.as_secs_f64(),
            rate(report.rate())
        ),
        counted(report.workers as u64, "worker"),
        format!("seed {}", report.seed),
    ]);
    if report.interrupted {
        parts.push("interrupted".to_owned());
    }
    parts.join(" · ")
}

/// The number of a contract's targets with each outcome, in one line.
fn targets(contract: &ContractResult) -> String {
    let count = |is: fn(&TargetState) -> bool| contract.targets.iter().filter(|target| is(&target.state)).count();
    format!(
        "targets: {} reached, {} unreachable, {} open",
        count(|state| matches!(state, TargetState::Reached { .. })),
        count(|state| *state == TargetState::Unreachable),
        count(|state| *state == TargetState::Open)
    )
}

/// How long the search for a finding took.
pub(super) fn discovered(Discovery { executions, elapsed, .. }: Discovery) -> String {
    if executions == 0 {
        return "found without fuzzing".to_owned();
    }
    let when = elapsed.map_or(" of an earlier run".to_owned(), |time| format!(", {:.3} s", time.as_secs_f64()));
    format!("found after {}{when}", counted(executions, "transaction"))
}

/// A file below a project, which keeps the user's spelling.
fn joined(project: &str, file: &str) -> String {
    format!("{}/{file}", project.trim_end_matches('/'))
}

#[cfg(test)]
mod tests {
    use super::super::sample;

    #[test]
    fn text_lists_contracts_problems_and_totals() {
        assert_eq!(
            sample::report().to_text(false),
            "\
○ vault/src/Vault.sol:Vault · no findings · 75 % of branches · 1,200 transactions
  targets: 1 reached, 1 unreachable, 1 open
– vault/src/Token.sol:Token · not fuzzed: its constructor refuses
error: vault/src/Broken.sol:3: expected `;`
internal error: internal error while fuzzing Vault
note: vault: 2 contracts

1 of 2 contracts was not fuzzed
0 findings · not checked: 1 file, 2 contracts · 1,200 transactions in 0.5 s (2,400/s) · 1 worker · seed 7 · interrupted
"
        );
    }

    #[test]
    fn colours_only_add_escape_sequences() {
        let (plain, mut colored) = (sample::report().to_text(false), sample::report().to_text(true));
        assert!(colored.contains("\x1b[33m–\x1b[0m vault/src/Token.sol:Token"), "{colored:?}");
        for code in ["31", "32", "33", "1;31", "1;36", "0"] {
            colored = colored.replace(&format!("\x1b[{code}m"), "");
        }
        assert_eq!(colored, plain);
    }

    #[test]
    fn a_long_reason_ends_after_a_whole_item() {
        let items = |count| vec!["`withdraw` never succeeded (revert \"paused\")"; count].join(", ");
        assert_eq!(super::first_items(&items(2)), items(2));
        assert_eq!(super::first_items(&items(30)), format!("{}, and more (`-v` shows all)", items(5)));
    }

    #[test]
    fn unfuzzed_count_is_grammatical() {
        for (count, all, expected) in [
            (1, 1, "the only contract was not fuzzed"),
            (3, 3, "none of 3 contracts was fuzzed"),
            (1, 3, "1 of 3 contracts was not fuzzed"),
            (2, 3, "2 of 3 contracts were not fuzzed"),
        ] {
            assert_eq!(super::not_fuzzed(count, all), expected);
        }
    }
}
