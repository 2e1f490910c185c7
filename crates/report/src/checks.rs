//! The assertions and annotations of a contract, and the functions on which no check ran.

use super::count::counted;
use bellwether_fuzzer::{
    ContractSurvey,
    verdict::{CheckVerdict, Tests, UncheckedFunction, Verdict},
};
use bellwether_world::input::print::listed;
use serde_json::{Value, json};

#[derive(Debug, Clone, Default)]
pub(super) struct ReportedChecks {
    pub(super) annotations: Vec<ReportedCheck>,
    assertions: Vec<ReportedCheck>,
    without_checks: Vec<UncheckedFunction>,
}

#[derive(Debug, Clone)]
pub(super) struct ReportedCheck {
    pub(super) file: String,
    pub(super) line: u32,
    pub(super) judged: CheckVerdict,
}

/// The checks of one kind: a count, and a line for each that does not fail.
pub(super) struct Listing {
    pub(super) title: String,
    /// Each line, with whether its check held.
    pub(super) lines: Vec<(bool, String)>,
}

/// A check's verdict without its reason: `held 41,022 times`.
pub fn held_times(checks: u64) -> String {
    if checks == 0 { "held".to_owned() } else { format!("held {}", counted(checks, "time")) }
}

/// `` no check ran on `quit` ``; `None` without functions.
pub fn no_check_ran(functions: &[UncheckedFunction]) -> Option<String> {
    let names = Vec::from_iter(functions.iter().map(|function| &function.name));
    (!names.is_empty()).then(|| format!("no check ran on {}", listed(&names)))
}

impl ReportedChecks {
    pub(super) fn of(survey: &ContractSurvey, tests: &Tests) -> Self {
        let build = &survey.harness.build;
        let reported = |judged: CheckVerdict| {
            let source = build.source(judged.range.0);
            ReportedCheck { file: source.name.clone(), line: source.lines.line(judged.range.1.start), judged }
        };
        let own_assertions = survey.assertions().into_iter().filter(|it| !build.source(it.range.0).foreign);
        Self {
            annotations: survey.annotations().into_iter().map(reported).collect(),
            assertions: own_assertions.map(reported).collect(),
            without_checks: survey.functions_without_checks(tests),
        }
    }

    pub(super) fn listings(&self) -> impl Iterator<Item = Listing> {
        let kinds = [("annotations", &self.annotations), ("assertions", &self.assertions)];
        kinds.into_iter().filter(|(_, checks)| !checks.is_empty()).map(|(kind, checks)| {
            let lines = Vec::from_iter(checks.iter().filter_map(ReportedCheck::line));
            let held = lines.iter().filter(|(is_held, _)| *is_held).count();
            Listing { title: format!("{kind}: {held} of {} held", checks.len()), lines }
        })
    }

    /// The functions on which no check ran, with the remedy.
    pub(super) fn advice(&self) -> Option<String> {
        no_check_ran(&self.without_checks).map(|it| format!("{it}: add a test, or try `bellwether suggest`"))
    }

    pub(super) fn names_without_checks(&self) -> Vec<&str> {
        self.without_checks.iter().map(|function| function.name.as_str()).collect()
    }
}

impl ReportedCheck {
    fn line(&self) -> Option<(bool, String)> {
        let Self { file, line, judged } = self;
        match &judged.verdict {
            Verdict::Held(_) => Some((true, format!("✓ {file}:{line}: {}", held_times(judged.checks)))),
            Verdict::Skipped(skip) => Some((false, format!("{file}:{line}: {}: {skip}", skip.label))),
            Verdict::Violated(_) | Verdict::NotApplicable => None,
        }
    }

    pub(super) fn to_json(&self) -> Value {
        let CheckVerdict { verdict, checks, changed, .. } = &self.judged;
        let (status, reason) = match verdict {
            Verdict::Held(_) => ("holds", None),
            Verdict::Violated(_) => ("broken", None),
            other => ("inconclusive", other.skip().map(|skip| format!("{}: {skip}", skip.label))),
        };
        let mut json =
            json!({ "file": self.file, "line": self.line, "status": status, "checks": checks, "changed": changed });
        if let Some(reason) = reason {
            json["reason"] = json!(reason);
        }
        json
    }
}
