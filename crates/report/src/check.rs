//! [`CheckOutput`] is the result of `bellwether check`: a report, the behaviour diff, and whether the edits have broken something.

use super::{DiffOutput, Report, count::counted, path::path, text::Paint};
use bellwether_diff::{Change, DiffReport};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt::Write, sync::Arc};

/// The most changes in behaviour, and the most things that were not checked, that are listed without `-v`.
const MAX_LISTED: usize = 5;

#[derive(Debug)]
pub struct CheckOutput {
    pub report: Report,
    /// The revision that the working tree is compared with; `None` if everything is checked.
    pub base: Option<String>,
    /// Whether anything differs from the base.
    pub has_edits: bool,
    /// Whether it fails for what was not checked.
    pub is_strict: bool,
    /// The files that no longer compile.
    broken: Vec<String>,
    /// The diff of each project.
    diffs: Vec<(String, DiffReport)>,
}

impl CheckOutput {
    pub fn new(report: Report) -> Self {
        Self { report, base: None, has_edits: false, is_strict: false, broken: Vec::new(), diffs: Vec::new() }
    }

    pub fn add_broken(&mut self, project: &str, files: BTreeSet<String>) {
        self.broken.extend(files.iter().map(|file| path(project, file)));
    }

    pub fn add_diff(&mut self, project: &str, diff: DiffReport) {
        self.diffs.push((project.to_owned(), diff));
    }

    pub fn has_failed(&self) -> bool {
        self.has_breakage() || self.is_strict && !self.report.gaps().0.is_empty()
    }

    /// The report's JSON, with `passed`, `base`, `broken_files` and `changes`.
    pub fn to_json(&self) -> Value {
        let mut json = self.report.to_json();
        let changes = self.diffs.iter().flat_map(|(project, diff)| {
            let mut all = DiffOutput::new(diff, project, "", self.report.seed).to_json();
            let changes = all["changes"].as_array_mut().map(std::mem::take).unwrap_or_default();
            changes.into_iter().map(move |mut change| {
                change["project"] = json!(project);
                change
            })
        });
        json["passed"] = json!(!self.has_failed());
        json["base"] = json!(self.base);
        json["broken_files"] = json!(self.broken);
        json["changes"] = changes.collect();
        json
    }

    /// What is broken, what has changed, what was not checked, and the verdict.
    pub fn to_text(&self, color: bool) -> String {
        Paint::safely(color, |paint| self.painted(paint))
    }

    fn painted(&self, paint: Paint) -> String {
        if let Some(base) = self.base.as_ref().filter(|_| !self.has_edits) {
            return format!("check passed: no Solidity file or setting differs from {base}");
        }
        let report = &self.report;
        let mut text = report.findings_as_text(paint);
        for (project, change) in self.changes().filter(|(_, change)| change.fails_check()) {
            let head = paint.on(Paint::WARNING, &format!("warning[{}]", change.kind.name()));
            let _ =
                writeln!(text, "{head}: {}\n  --> {}\n{}", change.message, place(project, change), change.details());
            text += "  If that is intended, write `// bellwether-ignore behaviour: REASON` above the function.\n\n";
        }
        if report.is_verbose {
            text += &report.contracts_as_text(paint);
        }
        text += &report.problems_as_text(paint, |problem| report.is_verbose || problem.is_error());
        let changed = self.changes().filter(|(_, change)| !change.fails_check());
        text += &self.listed("changed", changed.map(|(project, it)| format!("{}: {}", place(project, it), it.message)));
        if !self.has_breakage() {
            let gaps = report.gaps().0.into_iter().map(|((_, subject), reason)| format!("{subject}: {reason}"));
            text += &self.listed("not checked", gaps);
        }
        text + &report.folded_information() + &self.verdict(paint)
    }

    fn listed(&self, label: &str, lines: impl Iterator<Item = String>) -> String {
        let lines = Vec::from_iter(lines);
        let shown = if self.report.is_verbose { lines.len() } else { lines.len().min(MAX_LISTED) };
        let more = (shown < lines.len()).then(|| format!("{} more (`-v` shows them)", lines.len() - shown));
        lines.into_iter().take(shown).chain(more).map(|line| format!("{label}: {line}\n")).collect()
    }

    /// The closing line.
    fn verdict(&self, paint: Paint) -> String {
        let report = &self.report;
        let found = report.findings.iter().filter(|finding| finding.counts()).count()
            + self.changes().filter(|(_, change)| change.fails_check()).count();
        let noun = if self.base.is_some() { "new finding" } else { "finding" };
        let mut parts = vec![match self.broken.len() {
            0 => counted(found as u64, noun),
            1 => format!("{} does not compile", self.broken[0]),
            files => format!("{files} files do not compile"),
        }];
        if self.broken.is_empty() {
            parts[0] += &self.base.as_ref().map(|base| format!(" since {base}")).unwrap_or_default();
            // After a breakage, the rest has not had its turn.
            if !self.has_breakage() {
                parts.extend(report.test_counts().map(|counts| format!("tests: {counts}")));
                parts.extend(report.gaps().summary());
            }
            let fuzzed = report.contracts.iter().filter(|contract| contract.not_fuzzed.is_none()).count() as u64;
            let (transactions, seconds) = (counted(report.executions(), "transaction"), report.elapsed.as_secs_f64());
            parts.push(format!("{}, {transactions} in {seconds:.1} s", counted(fuzzed, "contract")));
            parts.push(format!("seed {}", report.seed));
        }
        let word = match () {
            () if report.interrupted => paint.on(Paint::WARNING, "check interrupted"),
            () if self.has_failed() => paint.on(Paint::ERROR, "check failed"),
            () => paint.on(Paint::GREEN, "check passed"),
        };
        format!("{word}: {}", parts.join(" · "))
    }

    fn has_breakage(&self) -> bool {
        !self.broken.is_empty()
            || self.report.found_something()
            || self.changes().any(|(_, change)| change.fails_check())
    }

    fn changes(&self) -> impl Iterator<Item = (&str, &Arc<Change>)> {
        self.diffs.iter().flat_map(|(project, diff)| diff.changes.iter().map(move |change| (project.as_str(), change)))
    }
}

fn place(project: &str, change: &Change) -> String {
    format!("{}:{}", path(project, &change.edit.source.name), change.edit.line())
}
