//! The hover on a finding. An editor shows about twelve lines without scrolling, so it leads with the suspect and leaves the
//! rest of the run to the trace.

use crate::lsp::{edit_marks::edits_behind, view::View};
use bellwether_finding::{CauseLine, Change, Finding, StoryStep, code_span, escape_markdown};
use bellwether_report::counted;
use bellwether_source::compile::{Source, SourceRange, Span};
use bellwether_world::input::print::listed;

const STALE: &str = "Edited since this was found: the next build shows whether it still fails.";
/// The most edits, lines of the cause, calls, and changes of one call that are shown. Heuristic.
const MAX_EDITS: usize = 2;
const MAX_CAUSES: usize = 2;
const MAX_CALLS: usize = 6;
const MAX_CHANGES: usize = 2;
/// The most characters of a call with its arguments.
const MAX_CALL: usize = 90;

pub(super) struct FindingHover<'a> {
    pub(super) finding: &'a Finding,
    pub(super) view: &'a View,
    /// False if the client shows the diagnostic in the same pop-up.
    pub(super) has_title: bool,
    /// Whether its lines were edited since the build.
    pub(super) is_edited: bool,
}

impl FindingHover<'_> {
    pub(super) fn text(&self) -> String {
        let finding = self.finding;
        let mut parts = Vec::from_iter(self.is_edited.then(|| self.styled("*", STALE)));
        if self.has_title {
            let (title, contract) = (self.styled("**", &self.prose(&finding.what)), finding.contract_at_fault());
            parts.push(format!("{title} · {} · {}", self.code(contract), finding.violation.oracle));
        }
        let cause = self.cause();
        parts.extend((!cause.is_empty()).then(|| cause.join(if self.is_markdown() { "  \n" } else { "\n" })));

        let table = if self.is_markdown() { finding.layouts_as_markdown() } else { finding.layouts_as_text() };
        let inside = finding.dependency_line().map(|(file, line)| format!("Fails in `{file}:{line}`."));
        let fix = finding.fix().map(|fix| format!("Fix: {fix}"));
        let sentences = [inside, Some(finding.explanation().to_owned()), fix].into_iter().flatten();
        let explanation = self.prose(Vec::from_iter(sentences).join(" ").trim());
        let evidence = table.map_or_else(|| self.calls(), |table| table.trim_end().to_owned());
        // Without a cause, the explanation says what is wrong.
        parts.extend(if cause.is_empty() { [explanation, evidence] } else { [evidence, explanation] });
        parts.push(self.styled("*", &found(finding)));
        parts.retain(|part| !part.is_empty());
        parts.join("\n\n") + "\n"
    }

    /// The suspect, the compared values, and where those were written.
    fn cause(&self) -> Vec<String> {
        let edits = Vec::from_iter(self.view.projects.iter().flat_map(|results| edits_behind(results, self.finding)));
        // Many edits would not say which one is at fault.
        let edits = edits.iter().filter(|_| edits.len() <= MAX_EDITS).map(|edit| CauseLine {
            before: "runs the edit at ".to_owned(),
            source: edit.source.clone(),
            span: edit.changed,
            after: format!(", in `{}`", edit.function),
        });
        let lines = self.finding.cause().iter().take(MAX_CAUSES).cloned().chain(edits).map(|line| {
            let place = self.link(self.prose(&line.location()), &line.source, line.span);
            format!("{}{place}{}", self.prose(&line.before), self.prose(&line.after))
        });
        let compared = self.finding.comparison.told().map(|compared| self.prose(&compared));
        let suspect = self.suspect().or_else(|| self.cause_of_test());
        let suspect = suspect.map(|text| format!("{} {text}", self.styled("**", "Suspect:")));
        suspect.into_iter().chain(compared).chain(lines).collect()
    }

    fn suspect(&self) -> Option<String> {
        let suspect = self.finding.suspect()?;
        let step = self.finding.story.steps.get(self.finding.sequence.setup.steps().len() + suspect.call)?;
        let callees = Vec::from_iter(suspect.callees.iter().take(2).filter_map(|range| self.function(*range)));
        let callees =
            if callees.is_empty() { String::new() } else { format!(", which calls {}", callees.join(" and ")) };
        let why = if suspect.is_turning_point {
            "The check holds until this call"
        } else {
            "Without this call, the last one passes"
        };
        Some(format!("{}{callees}. {why}.", self.call(step)))
    }

    /// The functions that a failing test points to.
    fn cause_of_test(&self) -> Option<String> {
        let mut causes = self.view.projects.iter().flat_map(|results| results.measured().0.tests.causes());
        let cause = causes.find(|cause| cause.tests.iter().any(|test| test.finding() == Some(&self.finding.id)))?;
        let tests = counted(cause.tests.len() as u64, "failing test");
        Some(self.prose(&format!("{}, judging by {tests}.", listed(&cause.functions))))
    }

    /// The calls after the setup. Of many, the first and the last ones.
    fn calls(&self) -> String {
        let summary = self.finding.summary();
        let steps = if self.finding.proof.varies_world() { summary.folded() } else { summary.told_steps() };
        let hidden = if steps.len() > MAX_CALLS { 2..steps.len() + 3 - MAX_CALLS } else { 0..0 };
        // The cause has the writes that matter.
        let changes = if self.finding.cause().is_empty() && hidden.is_empty() { MAX_CHANGES } else { 0 };
        let mut lines = Vec::new();
        for (index, step) in steps.iter().enumerate() {
            if hidden.contains(&index) {
                lines.extend(
                    (index == hidden.start)
                        .then(|| format!("- … {} in the trace", counted(hidden.len() as u64, "more call"))),
                );
                continue;
            }
            let wait = if step.wait.is_empty() { String::new() } else { format!("{} later, ", step.wait) };
            let mut line = format!("- {wait}{}: {}", self.prose(&step.sender), self.call(step));
            if step.ending != "ok" {
                line += &format!(" → {}", self.prose(&step.ending));
            }
            for Change { name, before, after } in step.changes.iter().filter(|_| !step.failed).take(changes) {
                line += &format!(" · {} {}", self.code(name), self.prose(&format!("{before} → {after}")));
            }
            lines.push(line);
        }
        lines.join("\n")
    }

    /// A call, linked to its function.
    fn call(&self, step: &StoryStep) -> String {
        let text = self.code(&if step.call.chars().count() > MAX_CALL { step.brief_call() } else { step.call.clone() });
        let build = &self.finding.harness.build;
        match step.definition.map(|definition| build.shown_range(definition)) {
            Some((source, span)) => self.link(text, build.source(source), span),
            None => text,
        }
    }

    fn function(&self, (source, span): SourceRange) -> Option<String> {
        let source = self.finding.harness.build.source(source);
        Some(self.link(self.code(&source.semantics.function_at(span)?.name), source, span))
    }

    fn link(&self, text: String, source: &Source, span: Span) -> String {
        let documents = &self.view.documents;
        let place = documents.locate(&source.path, &source.text, span, None).filter(|_| self.is_markdown());
        match place.zip(documents.uri(&source.path)) {
            Some((place, uri)) => format!("[{text}](<{}#L{}>)", uri.as_str(), place.range.start.line + 1),
            None => text,
        }
    }

    fn is_markdown(&self) -> bool {
        self.view.capabilities.hover_markdown
    }

    fn prose(&self, text: &str) -> String {
        if self.is_markdown() { escape_markdown(text) } else { text.replace('`', "") }
    }

    fn code(&self, text: &str) -> String {
        if self.is_markdown() { code_span(text) } else { text.to_owned() }
    }

    fn styled(&self, mark: &str, text: &str) -> String {
        if self.is_markdown() { format!("{mark}{text}{mark}") } else { text.to_owned() }
    }
}

/// How a finding was found: `Found after 41,022 transactions, 0.1 s after the build, with seed 7.` The time is omitted
/// for findings from an earlier process. Adds a note while the finding is not shrunk.
fn found(finding: &Finding) -> String {
    let discovery = &finding.discovery;
    // A comparison of layouts, or a recording, needs no search.
    if discovery.executions == 0 {
        return "Found without fuzzing.".to_owned();
    }
    let time = match discovery.elapsed.map(|elapsed| (elapsed.as_millis(), elapsed.as_secs_f64())) {
        None => String::new(),
        Some((milliseconds @ 0..1_000, _)) => format!(" {milliseconds} ms after the build,"),
        Some((_, seconds)) => format!(" {seconds:.1} s after the build,"),
    };
    let pending = if finding.shrunk { "" } else { " Its calls are not shrunk yet." };
    format!(
        "Found after {},{time} with seed {}.{pending}",
        counted(discovery.executions, "transaction"),
        discovery.seed
    )
}
