//! [`CheckOutput`] is the result of `bellwether check`: a report, the behaviour diff, and whether the edits have broken something.

use super::{
    ContractResult, DiffOutput, Problem, Report, count::counted, diff::stale_acceptances, gaps::Unchecked, path::path,
    text::Paint,
};
use bellwether_diff::{Change, DiffReport};
use bellwether_rules::Facts;
use bellwether_source::{
    compile::{Build, ContractId, Diagnostic, LeftOut},
    project::Project,
};
use bellwether_world::input::print::listed;
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt::Write, sync::Arc, time::Duration};

/// The most changes in behaviour, and the most things that were not checked, that are listed without `-v`.
const MAX_LISTED: usize = 5;
/// The most things that were not compared that are listed without `-v`. More are only counted.
const MAX_NOT_COMPARED: usize = 2;

#[derive(Debug, Clone)]
pub struct CheckOutput {
    pub report: Report,
    /// The revision that the working tree is compared with; `None` if everything is checked.
    pub base: Option<String>,
    /// Whether anything differs from the base.
    pub has_edits: bool,
    /// Whether it fails for what was not checked.
    pub is_strict: bool,
    /// Whether another run of the same check may decide otherwise, as after a time limit, a panic or a crash of solc.
    pub is_unfinished: bool,
    /// The new and edited functions that have no facts here, as `Contract.function`.
    pub unexplained: Vec<String>,
    /// The facts of the others, each with its file.
    facts: Vec<(String, Facts)>,
    /// The files that no longer compile.
    broken: Vec<String>,
    /// The diff of each project.
    diffs: Vec<(String, DiffReport)>,
    /// The production files that the base lacks.
    new_files: Vec<String>,
    /// The changes after which a function always reverts.
    dead_functions: Vec<Arc<Change>>,
    /// The contracts and tests that no longer run, each with the reason.
    broken_contracts: Vec<ContractResult>,
    /// The edits whose tests could not run, each with its place and the reason.
    untested: Vec<String>,
}

impl CheckOutput {
    pub fn new(report: Report) -> Self {
        Self {
            report,
            base: None,
            has_edits: false,
            is_strict: false,
            is_unfinished: false,
            unexplained: Vec::new(),
            facts: Vec::new(),
            broken: Vec::new(),
            diffs: Vec::new(),
            new_files: Vec::new(),
            dead_functions: Vec::new(),
            broken_contracts: Vec::new(),
            untested: Vec::new(),
        }
    }

    pub fn add_broken(&mut self, project: &str, files: BTreeSet<String>) {
        self.broken.extend(files.iter().map(|file| path(project, file)));
    }

    pub fn add_diff(&mut self, project: &str, diff: DiffReport) {
        self.diffs.push((project.to_owned(), diff));
    }

    pub fn add_facts(&mut self, project: &str, facts: Option<Facts>) {
        self.facts.extend(facts.map(|facts| (path(project, &facts.source().name), facts)));
    }

    pub fn add_denied_warning(&mut self, name: &str, project: &Project, warning: &Diagnostic) {
        let message = format!("`deny` in foundry.toml makes this warning an error: {}", warning.message);
        let reason = LeftOut { file: warning.file.clone(), span: warning.span, message };
        self.report.errors.push(Problem::of_left_out(name, project, &reason));
    }

    pub fn add_new_file(&mut self, project: &str, file: &str) {
        self.new_files.push(path(project, file));
    }

    pub fn add_dead_functions(&mut self, changes: Vec<Arc<Change>>) {
        self.dead_functions.extend(changes);
    }

    pub fn add_broken_contract(&mut self, project: &str, build: &Build, contract: ContractId, why: &str) {
        let broken = ContractResult::not_fuzzed(project, build, contract, why.to_owned());
        if self.broken_contracts.iter().all(|known| known.key() != broken.key()) {
            self.broken_contracts.push(ContractResult { cannot_be_fuzzed: true, ..broken });
        }
    }

    /// Lists an edit as not checked. `place` is relative to the project.
    pub fn add_unchecked_edit(&mut self, project: &str, place: &str, reason: &str) {
        let subject = if place.is_empty() { project.to_owned() } else { path(project, place) };
        self.report.skipped.add(Unchecked::Edit, subject, reason);
    }

    /// Keeps the check from passing, since the tests of an edit could not run. `place` is relative to the project.
    pub fn add_untested_edit(&mut self, project: &str, place: &str, reason: &str) {
        self.untested.push(format!("{}: {reason}", path(project, place)));
        self.add_unchecked_edit(project, place, reason);
    }

    pub fn add_time_limit(&mut self, project: &str, limit: Duration) {
        let reason = format!(
            "the limit of {} s ended the check before its work was done; allow more `--seconds`",
            limit.as_secs()
        );
        self.report.skipped.add(Unchecked::Run, project.to_owned(), reason);
    }

    /// Whether a contract could not be set up in any world, and its author has not disabled it.
    pub fn cannot_run(&self, project: &str, build: &Build, contract: ContractId) -> bool {
        let (file, name) = build.shown_name(contract);
        let mut results =
            self.report.contracts.iter().filter(|result| result.key() == [project, file, name]).peekable();
        results.peek().is_some()
            && results.all(|it| it.cannot_be_fuzzed && !self.report.tests(it).iter().any(|test| test.is_disabled()))
    }

    /// Leaves out the gaps of the contracts that the edits turned out not to affect. A test that cannot run may read edited data.
    pub fn omit_unaffected(&mut self, project: &str, build: &Build, contracts: &[ContractId], has_edited_data: bool) {
        for (file, name) in contracts.iter().map(|id| build.shown_name(*id)) {
            let key = [project, file, name].map(str::to_owned);
            let tests = self.report.tests.entry(key.clone()).or_default();
            if has_edited_data && tests.iter().any(|test| test.gap().is_some() && !test.is_queued()) {
                continue;
            }
            tests.retain(|test| test.gap().is_none());
            self.report.contracts.retain(|contract| contract.key() != key || contract.executions > 0);
            self.report.unaffected.insert(key);
        }
    }

    /// Takes the result of the tests on the final build if that is broken, and else only its time limits and panics.
    pub fn confirm_with(&mut self, of_final_build: Self) {
        if of_final_build.has_breakage() {
            *self = of_final_build;
        } else {
            self.is_unfinished |= of_final_build.is_unfinished;
            self.report.take_panics_of(&of_final_build.report);
            let gaps = of_final_build.report.skipped.0.into_iter();
            self.report.skipped.0.extend(gaps.filter(|((kind, _), _)| *kind == Unchecked::Run));
        }
    }

    /// Whether the text says more than that the check has passed.
    pub fn has_news(&self) -> bool {
        self.has_breakage()
            || self.is_incomplete()
            || self.changes().next().is_some()
            || !self.facts.is_empty()
            || !self.report.gaps().0.is_empty()
            || !self.not_compared().is_empty()
    }

    pub fn has_failed(&self) -> bool {
        self.has_breakage() || self.is_strict && !self.report.gaps().0.is_empty()
    }

    /// Whether the edits could not be checked, so that the check does not pass even without a failure.
    pub fn is_incomplete(&self) -> bool {
        self.report.has_internal_errors() || !self.untested.is_empty()
    }

    pub fn has_passed(&self) -> bool {
        !self.has_failed() && !self.is_incomplete()
    }

    /// The report's JSON, with the check's own keys.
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
        json["passed"] = json!(self.has_passed());
        json["base"] = json!(self.base);
        json["broken_files"] = json!(self.broken);
        json["changes"] = changes.collect();
        json["functions"] = self.facts.iter().map(|(file, facts)| facts.to_json(file)).collect();
        json["not_compared"] = json!(self.not_compared());
        let functions = self.changes().filter(|(_, change)| self.is_dead(change));
        let functions = functions.map(
            |(project, it)| json!({ "subject": place(project, it), "name": self.name_of(it), "reason": it.message }),
        );
        let setups = self.broken_contracts.iter().map(|it| json!({ "subject": it.place(), "reason": it.not_fuzzed }));
        json["always_reverts"] = functions.chain(setups).collect();
        json
    }

    /// What is broken, what has changed, what was not checked, and the verdict.
    pub fn to_text(&self, color: bool) -> String {
        Paint::safely(color, |paint| self.painted(paint))
    }

    fn painted(&self, paint: Paint) -> String {
        if let Some(base) = &self.base
            && !self.has_edits
            && !self.has_news()
        {
            return format!("check passed: no Solidity file or setting differs from {base}");
        }
        let report = &self.report;
        let mut text = report.findings_as_text(paint);
        for (project, change) in self.changes().filter(|(_, change)| self.fails_for(change)) {
            let is_dead = self.is_dead(change);
            let kind = if is_dead { "always-reverts" } else { change.kind.name() };
            let head = paint.on(Paint::WARNING, &format!("warning[{kind}]"));
            let tail = if is_dead { ", and no call of it succeeds" } else { "" };
            let _ = writeln!(
                text,
                "{head}: {}{tail}\n  --> {}\n{}",
                change.message,
                place(project, change),
                change.details()
            );
            let command = accept_command(&path(project, &change.edit.source.name), self.name_of(change));
            let _ = writeln!(text, "  If that is intended, run: {command}\n");
        }
        for broken @ ContractResult { project, file, line, name, .. } in &self.broken_contracts {
            let head = paint.on(Paint::ERROR, "error[always-reverts]");
            let why = broken.told_not_fuzzed().unwrap_or_default();
            let _ = writeln!(text, "{head}: `{name}` no longer runs: {why}\n  --> {}:{line}\n", path(project, file));
        }
        if report.is_verbose {
            text += &report.contracts_as_text(paint);
        }
        text += &report.problems_as_text(paint, |problem| report.is_verbose || problem.is_error());
        let changed = self.changes().filter(|(_, change)| !self.fails_for(change));
        let (accepted, changed): (Vec<_>, Vec<_>) = changed.partition(|(_, change)| change.ignored.is_some());
        for (label, changes) in [("changed", changed), ("accepted", accepted)] {
            let lines = changes.into_iter().map(|(project, it)| format!("{}: {}", place(project, it), it.message));
            text += &self.listed(label, lines);
        }
        text += &self.listed("note", self.diffs.iter().flat_map(|(project, diff)| stale_acceptances(project, diff)));
        if !self.has_breakage() {
            let gaps = report.gaps().0.into_iter().map(|((_, subject), reason)| format!("{subject}: {reason}"));
            text += &self.listed("error", self.untested.iter().cloned());
            text += &self.facts_as_text();
            text += &self.listed("not checked", gaps.filter(|gap| !self.untested.contains(gap)));
            text += &self.not_compared_as_text();
        }
        text + &report.folded_information() + &self.verdict(paint)
    }

    /// The functions with something to confirm come first.
    fn facts_as_text(&self) -> String {
        let mut functions = Vec::from_iter(&self.facts);
        functions.retain(|(_, facts)| self.report.is_verbose || facts.facts.len() + facts.left_out.len() > 0);
        functions.sort_by_key(|(_, facts)| facts.surprises().next().is_none());
        let print = if self.report.is_verbose { Facts::to_text } else { Facts::to_brief_text };
        let mut text =
            String::from_iter(functions.iter().map(|(file, facts)| format!("facts: {}", print(facts, file))));
        if let Some((_, first)) = functions.first().filter(|_| !self.report.is_verbose) {
            let _ = writeln!(text, "facts: `-v` or `bellwether explain {}` shows all", first.qualified_name());
        }
        if let Some(first) = self.unexplained.first() {
            let _ =
                writeln!(text, "facts: not shown for {}; run `bellwether explain {first}`", listed(&self.unexplained));
        }
        text
    }

    fn not_compared_as_text(&self) -> String {
        let lines = self.not_compared();
        if lines.len() > MAX_NOT_COMPARED && !self.report.is_verbose {
            return format!("not compared: {} edits or files (`-v` shows them)\n", lines.len());
        }
        self.listed("not compared", lines.into_iter())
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
            + self.changes().filter(|(_, change)| self.fails_for(change)).count()
            + self.broken_contracts.len();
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
            () if self.is_incomplete() => paint.on(Paint::ERROR, "check incomplete"),
            () => paint.on(Paint::GREEN, "check passed"),
        };
        format!("{word}: {}", parts.join(" · "))
    }

    pub fn has_breakage(&self) -> bool {
        !self.broken.is_empty()
            || !self.broken_contracts.is_empty()
            || self.report.found_something()
            || self.changes().any(|(_, change)| self.fails_for(change))
    }

    /// The changes in one project.
    pub fn changes_in<'a>(&'a self, project: &'a str) -> impl Iterator<Item = &'a Arc<Change>> {
        self.changes().filter(move |(name, _)| *name == project).map(|(_, change)| change)
    }

    /// The name by which a comment accepts what the check says of a change.
    pub fn name_of<'a>(&self, change: &'a Arc<Change>) -> &'a str {
        match &change.name_if_always_reverts {
            Some(name) if self.is_dead(change) => name,
            _ => &change.name,
        }
    }

    pub fn fails_for(&self, change: &Arc<Change>) -> bool {
        change.fails_check() || self.is_dead(change)
    }

    fn is_dead(&self, change: &Arc<Change>) -> bool {
        self.dead_functions.iter().any(|dead| Arc::ptr_eq(dead, change))
    }

    /// The edits whose comparison was inconclusive, and the code that only one version has.
    fn not_compared(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(
            self.new_files.iter().map(|file| format!("{file} is new, except for code that moved there")),
        );
        for (project, diff) in &self.diffs {
            for edit in &diff.edits {
                let place = format!("{}:{}", path(project, &edit.edit.source.name), edit.edit.line());
                let is_listed = self.report.skipped.0.contains_key(&(Unchecked::Edit, place.clone()));
                if !is_listed && let Some(skip) = edit.verdict.skip() {
                    lines.push(format!("{place}: `{}`: {skip}", edit.edit.name()));
                }
            }
            lines.extend(diff.not_compared.iter().cloned());
        }
        lines
    }

    fn changes(&self) -> impl Iterator<Item = (&str, &Arc<Change>)> {
        self.diffs.iter().flat_map(|(project, diff)| diff.changes.iter().map(move |change| (project.as_str(), change)))
    }
}

/// The command that accepts the change with this name.
pub fn accept_command(file: &str, name: &str) -> String {
    let argument = format!("{file}:{name}");
    let is_plain = argument.chars().all(|letter| letter.is_alphanumeric() || "/:.-_@".contains(letter));
    let argument = if is_plain { argument } else { format!("'{}'", argument.replace('\'', r"'\''")) };
    format!("bellwether accept {argument} \"<reason>\"")
}

fn place(project: &str, change: &Change) -> String {
    format!("{}:{}", path(project, &change.edit.source.name), change.edit.line())
}
