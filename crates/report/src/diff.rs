//! The output formats of a behaviour diff.

use super::{
    DiffOutput,
    path::path,
    sarif::{SCHEMA, of_line},
};
use bellwether_diff::{Change, DiffReport, Edit, EditReport, StaleAcceptance};
use bellwether_world::input::print::counted;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt::Write, sync::Arc};

impl<'a> DiffOutput<'a> {
    /// `project` is the path of the project's root as the user gave it, and `base` the revision.
    pub fn new(report: &'a DiffReport, project: &'a str, base: &'a str, seed: u64) -> Self {
        Self { report, project, base, seed }
    }

    /// False if there are edits and none of them could be compared.
    pub fn has_run(&self) -> bool {
        self.report.edits.is_empty() || self.report.edits.iter().any(|edit| edit.sequences > 0)
    }

    fn verdict(&self) -> String {
        let Self { base, seed, .. } = self;
        let open = Vec::from_iter(self.report.not_checked().into_iter().map(|(noun, count)| counted(count, noun)));
        let verdict = match self.report.changes.len() {
            0 if !open.is_empty() && self.report.edits.iter().all(|edit| edit.sequences == 0) => {
                format!("Inconclusive: no edit could be compared with {base}.")
            }
            0 if !open.is_empty() => {
                format!("Inconclusive: some edits were not fully compared with {base} (seed {seed}).")
            }
            0 if self.report.edits.is_empty() => format!("No existing function was edited since {base}."),
            0 if !self.has_run() => format!("No edit could be compared with {base}."),
            0 => format!("No difference from {base} found (seed {seed}). This is not a proof of equivalence."),
            1 => format!("1 change in behaviour since {base} (seed {seed})."),
            count => format!("{count} changes in behaviour since {base} (seed {seed})."),
        };
        if open.is_empty() { verdict } else { format!("{verdict} Not checked: {}.", open.join(", ")) }
    }

    fn place(&self, edit: &Edit) -> String {
        format!("{}:{}", path(self.project, &edit.source.name), edit.line())
    }

    /// Notes on edits with no behaviour change, on unreached lines, and on code that was not compared.
    fn notes(&self) -> Vec<String> {
        let edits = self.report.edits.iter().filter_map(|report @ EditReport { edit, changes, unreached, .. }| {
            let note = match (changes.is_empty(), unreached.is_empty()) {
                (true, _) => report.explanation(),
                (false, false) => format!("changed lines not reached: {unreached:?}"),
                (false, true) => return None,
            };
            Some(format!("{} {}: {note}", self.place(edit), edit.name()))
        });
        let shown =
            BTreeSet::from_iter(self.report.edits.iter().filter_map(|edit| Some(edit.verdict.skip()?.to_string())));
        edits
            .chain(
                self.report
                    .not_compared
                    .iter()
                    .filter(|note| !shown.contains(*note))
                    .map(|note| format!("not compared: {note}")),
            )
            .chain(stale_acceptances(self.project, self.report).map(|line| format!("note: {line}")))
            .collect()
    }

    /// The diff as plain text, for terminals.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for change in &self.report.changes {
            let (level, kind, place) = (change.level.name(), change.kind.name(), self.place(&change.edit));
            let _ = writeln!(text, "{level}[{kind}]: {}\n  --> {place}\n{}", change.message, change.details());
        }
        text + &[self.notes(), vec![self.verdict()]].concat().join("\n")
    }

    /// The diff as Markdown, for job summaries and pull requests.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("## Behaviour diff\n\n{}\n", self.verdict());
        for change in &self.report.changes {
            let (level, place) = (change.level.name(), self.place(&change.edit).replace('`', "'"));
            let _ = write!(text, "\n**{level}** at `{place}`: {}\n\n{}", change.message, change.details_as_markdown());
        }
        // An indented block keeps file names and reasons from being read as Markdown.
        self.notes().iter().flat_map(|note| note.lines()).fold(text, |text, line| text + "\n    " + line)
    }

    /// One JSON object.
    pub fn to_json(&self) -> Value {
        let change = |change: &Arc<Change>| {
            json!({
                "id": change.id,
                "contract": change.contract,
                "function": change.function,
                "file": change.edit.source.name,
                "line": change.edit.line(),
                "kind": change.kind.name(),
                "name": change.name,
                "rule": change.rule_form(),
                "severity": change.level.name(),
                "message": change.message,
                "ignored": change.ignored,
                "sequence": change.sequence.to_json(&change.harness.calls),
                "before": change.before.join("; "),
                "after": change.after.join("; "),
            })
        };
        let edit = |report: &EditReport| {
            json!({
                "name": report.edit.name(),
                "file": report.edit.source.name,
                "line": report.edit.line(),
                "sequences": report.sequences,
                "summary": report.summary,
                "conclusive": report.is_conclusive,
                "remedy": report.remedy(),
            })
        };
        let edits = self.report.edits.iter();
        let unreached = edits
            .flat_map(|edit| edit.unreached.iter().map(|line| json!({ "file": edit.edit.source.name, "line": line })));
        json!({
            "base": self.base,
            "seed": self.seed,
            "changes": Value::from_iter(self.report.changes.iter().map(change)),
            "edits": Value::from_iter(self.report.edits.iter().map(edit)),
            "unreached": Value::from_iter(unreached),
            "not_compared": self.report.not_compared,
            "not_checked": self.report.not_checked().values().sum::<u64>(),
        })
    }

    /// SARIF 2.1.0, without ignored changes.
    pub fn to_sarif(&self) -> Value {
        let changes = self.report.changes.iter().filter(|change| change.ignored.is_none());
        let rules: BTreeSet<&str> = changes.clone().map(|change| change.kind.name()).collect();
        let results = changes.map(|change| {
            json!({
                "ruleId": change.kind.name(),
                "level": if change.level == bellwether_source::project::Level::Warning { "warning" } else { "note" },
                "message": { "text": format!("{}\n{}", change.message, change.details()) },
                "locations": [of_line(self.project, &change.edit.source.name, change.edit.line())],
                "partialFingerprints": { "bellwetherChange/v1": change.id },
            })
        });
        let notes = self.notes().into_iter().map(|note| json!({ "level": "note", "message": { "text": note } }));
        let rules = Value::from_iter(rules.into_iter().map(|id| json!({ "id": id })));
        json!({
            "$schema": SCHEMA,
            "version": "2.1.0",
            "runs": [{
                "tool": { "driver": { "name": "bellwether diff", "version": env!("CARGO_PKG_VERSION"), "rules": rules } },
                "invocations": [{ "executionSuccessful": self.has_run(), "toolExecutionNotifications": Value::from_iter(notes) }],
                "results": Value::from_iter(results),
            }],
        })
    }
}

/// The comments in edited files that accept nothing, each with its place.
pub(super) fn stale_acceptances<'a>(project: &'a str, diff: &'a DiffReport) -> impl Iterator<Item = String> + 'a {
    diff.acceptances.stale.iter().filter_map(move |StaleAcceptance { acceptance, message }| {
        let source = diff.edits.iter().map(|it| &it.edit.source).find(|source| source.path == acceptance.path)?;
        Some(format!("{}:{}: {message}", path(project, &source.name), acceptance.line))
    })
}
