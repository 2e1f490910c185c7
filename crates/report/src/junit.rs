//! The JUnit report. Each contract is a suite, with one case for whether it was fuzzed and one per finding. An unfuzzed
//! contract is skipped with the reason, and a file that does not compile is an error. A run that fuzzed nothing is also
//! an error, because some CI servers count skipped cases as passed.

use super::{ContractResult, Problem, ProblemKind, Report, ReportedFinding, count::counted, path::path};
use bellwether_finding::Finding;
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

impl Report {
    /// The report as JUnit XML.
    pub fn to_junit(&self) -> String {
        let mut junit = quick_junit::Report::new("bellwether");
        junit.set_time(self.elapsed).add_test_suites(suites(self));
        // XML forbids these two characters, and quick-junit keeps them.
        junit.to_string().expect("writing to memory cannot fail").replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
    }
}

fn suites(report: &Report) -> Vec<TestSuite> {
    let mut suites: Vec<TestSuite> = report.contracts.iter().map(|contract| of_contract(report, contract)).collect();
    suites.extend(of_dependencies(report));
    for problem in report.errors.iter().filter(|problem| problem.kind == ProblemKind::Compiling) {
        suites.push(of_left_out(problem));
    }
    suites.extend(of_run(report));
    suites
}

/// The suite of a contract.
fn of_contract(report: &Report, contract: &ContractResult) -> TestSuite {
    let fuzzed = match (contract.told_not_fuzzed(), report.partly_checked(contract)) {
        (Some(reason), _) => skipped("fuzzed", format!("not fuzzed: {reason}")),
        (None, Some(why)) => skipped("fuzzed", format!("partly checked: {why}")),
        (None, None) => {
            passed("fuzzed", format!("{}, {}", contract.branch_summary(), counted(contract.executions, "transaction")))
        }
    };
    let fuzzed = located(fuzzed, &path(&contract.project, &contract.file), contract.line);
    let of_project = report.findings.iter().chain(&report.ignored).filter(|it| it.project == contract.project);
    let found = of_project.flat_map(|reported| {
        // Each copy is a case of the contract that fails.
        let all = std::iter::once(&reported.finding).chain(&reported.copies);
        all.filter(|finding| contract.has(finding)).map(|finding| of_finding(reported, finding))
    });
    suite(&contract.place(), std::iter::once(fuzzed).chain(found))
}

/// The suites of the contracts that failed in the world of another, and were not fuzzed themselves.
fn of_dependencies(report: &Report) -> Vec<TestSuite> {
    let mut cases = std::collections::BTreeMap::<String, Vec<TestCase>>::new();
    for reported in report.findings.iter().chain(&report.ignored) {
        for finding in std::iter::once(&reported.finding).chain(&reported.copies) {
            if !report.contracts.iter().any(|contract| contract.project == reported.project && contract.has(finding)) {
                let (file, name) = finding.harness.build.shown_name(finding.failing_contract());
                let place = format!("{}:{name}", path(&reported.project, file));
                cases.entry(place).or_default().push(of_finding(reported, finding));
            }
        }
    }
    cases.into_iter().map(|(place, cases)| suite(&place, cases)).collect()
}

fn of_finding(reported: &ReportedFinding, finding: &Finding) -> TestCase {
    let place = path(&reported.project, &finding.file);
    let description = description(&place, finding);
    let name = format!("{}: {} ({})", finding.violation.oracle, finding.what, finding.id);
    let case = match (&finding.ignored, reported.known) {
        (Some(ignored), _) => skipped(&name, format!("ignored: {}", ignored.reason)),
        (None, Some(known)) => skipped(&name, format!("known, {}: {}", known.words(), finding.message)),
        (None, None) if finding.is_serious() => {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_type(finding.violation.oracle).set_message(&finding.message).set_description(description);
            TestCase::new(name, status)
        }
        (None, None) => passed(&name, description),
    };
    located(case, &place, finding.lines.line)
}

/// A finding with the calls that prove it.
fn description(place: &str, finding: &Finding) -> String {
    let compared =
        finding.comparison.told().map(|operands| format!("{}\n", operands.replace('`', ""))).unwrap_or_default();
    let lines = finding.lines;
    format!(
        "{}[{}]: {}\n{place}:{}:{}\n{compared}{}{}\n",
        finding.level.name(),
        finding.violation.oracle,
        finding.message,
        lines.line,
        lines.column,
        finding.story.to_text(),
        finding.because
    )
}

/// The suite of a file that is not part of the build.
fn of_left_out(problem: &Problem) -> TestSuite {
    let place = path(&problem.project, &problem.file);
    let case = error("compiles", "compiling", &problem.message);
    let case = if problem.file.is_empty() { case } else { located(case, &place, problem.line) };
    suite(if place.is_empty() { "." } else { place.trim_end_matches('/') }, [case])
}

/// The suite for errors and notes about the whole run, if there are any.
fn of_run(report: &Report) -> Option<TestSuite> {
    let internal = report.errors.iter().filter(|problem| problem.kind == ProblemKind::Internal);
    let mut cases: Vec<_> = internal.map(|problem| error("no internal error", "internal", &problem.message)).collect();
    if report.nothing_ran() {
        cases.push(error(
            "anything fuzzed",
            "nothing-fuzzed",
            "nothing was fuzzed: each contract's reason is beside it",
        ));
    }
    if report.interrupted {
        cases.push(error("not interrupted", "interrupted", "the run was interrupted before its end"));
    }
    let remarks = report.errors.iter().filter(|error| matches!(error.kind, ProblemKind::Ignore | ProblemKind::Note));
    let remarks =
        remarks.map(|remark| format!("{}:{}: {}", path(&remark.project, &remark.file), remark.line, remark.message));
    let output: Vec<String> = remarks.chain(report.notes.iter().cloned()).collect();
    let mut suite = suite("bellwether", cases);
    suite.system_out = (!output.is_empty()).then(|| output.join("\n").into());
    (suite.tests > 0 || !output.is_empty()).then_some(suite)
}

fn suite(name: &str, cases: impl IntoIterator<Item = TestCase>) -> TestSuite {
    let mut suite = TestSuite::new(name);
    for mut case in cases {
        case.set_classname(name);
        suite.add_test_case(case);
    }
    suite
}

fn passed(name: &str, output: String) -> TestCase {
    let mut case = TestCase::new(name, TestCaseStatus::success());
    case.set_system_out(output);
    case
}

fn skipped(name: &str, reason: String) -> TestCase {
    let mut status = TestCaseStatus::skipped();
    status.set_message(reason);
    TestCase::new(name, status)
}

fn error(name: &str, kind: &str, message: &str) -> TestCase {
    let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
    status.set_type(kind).set_message(message);
    // XML readers join the lines of an attribute.
    if message.contains('\n') {
        status.set_description(message);
    }
    TestCase::new(name, status)
}

fn located(mut case: TestCase, file: &str, line: u32) -> TestCase {
    case.extra.insert("file".into(), file.into());
    case.extra.extend((line > 0).then(|| ("line".into(), line.to_string().into())));
    case
}

#[cfg(test)]
mod tests {
    use super::{super::sample, *};
    use expect_test::expect;

    #[test]
    fn unfuzzed_contracts_are_skipped_and_compile_failures_are_errors() {
        expect![[r#"
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="bellwether" tests="5" skipped="1" failures="0" errors="3" time="0.500">
                <testsuite name="vault/src/Token.sol:Token" tests="1" skipped="1" errors="0" failures="0">
                    <testcase name="fuzzed" classname="vault/src/Token.sol:Token" file="vault/src/Token.sol" line="1">
                        <skipped message="not fuzzed: its constructor refuses. To have it fuzzed, add a test contract whose `setUp()` deploys it, or give its arguments in `[world]` of bellwether.toml; `--exclude` leaves its file out."/>
                    </testcase>
                </testsuite>
                <testsuite name="vault/src/Vault.sol:Vault" tests="1" skipped="0" errors="0" failures="0">
                    <testcase name="fuzzed" classname="vault/src/Vault.sol:Vault" file="vault/src/Vault.sol" line="3">
                        <system-out>75 % of branches, 1,200 transactions</system-out>
                    </testcase>
                </testsuite>
                <testsuite name="vault/src/Broken.sol" tests="1" skipped="0" errors="1" failures="0">
                    <testcase name="compiles" classname="vault/src/Broken.sol" file="vault/src/Broken.sol" line="3">
                        <error message="expected `;`" type="compiling"/>
                    </testcase>
                </testsuite>
                <testsuite name="bellwether" tests="2" skipped="0" errors="2" failures="0">
                    <testcase name="no internal error" classname="bellwether">
                        <error message="internal error while fuzzing Vault" type="internal"/>
                    </testcase>
                    <testcase name="not interrupted" classname="bellwether">
                        <error message="the run was interrupted before its end" type="interrupted"/>
                    </testcase>
                    <system-out>vault: 2 contracts</system-out>
                </testsuite>
            </testsuites>
        "#]]
        .assert_eq(&sample::report().to_junit());
    }

    #[test]
    fn text_is_escaped_for_xml() {
        let report = Report { notes: vec!["a<b> &\u{1b}[0m\u{0}\u{ffff}".to_owned()], ..sample::report() };
        assert!(report.to_junit().contains("<system-out>a&lt;b&gt; &amp;\u{fffd}</system-out>"));
    }
}
