//! Mutation testing in the editor: a hint and a hover on each change that the tests miss, and the score of each function.

use super::{
    documents::Documents,
    project::{mutation::Mutated, results::Results},
};
use bellwether_finding::MUTANT;
use bellwether_mutate::{Mutant, Outcome, Score};
use bellwether_report::counted;
use bellwether_source::compile::{Source, Span};
use std::{collections::BTreeMap, path::Path};
use tower_lsp_server::ls_types::{Diagnostic, DiagnosticSeverity, MessageType, NumberOrString, Range};

/// A survivor, located in the current document.
pub(super) struct Missed<'a> {
    pub(super) range: Range,
    pub(super) mutant: &'a Mutant,
    pub(super) outcome: &'a Outcome,
}

/// The survivors of a file that calls tell from the original, except where the text has been edited since.
pub(super) fn missed<'a>(results: &'a Results, documents: &Documents, path: &Path) -> Vec<Missed<'a>> {
    let gaps =
        results.mutants.values().filter(|(mutant, outcome)| mutant.source.path == path && outcome.gap().is_some());
    let located = gaps.filter_map(|(mutant, outcome)| {
        let first_line = mutant.original().split(['\n', '\r']).next().unwrap_or_default();
        let span = Span::new(mutant.span.start, mutant.span.start + first_line.len() as u32);
        let range = documents.locate(path, &mutant.source.text, span, results.built_text(path))?.unedited()?;
        Some(Missed { range, mutant, outcome })
    });
    let mut missed = Vec::from_iter(located);
    missed.sort_by_key(|it| (it.range.start.line, it.mutant.kind));
    missed
}

impl Missed<'_> {
    fn message(&self) -> String {
        format!("If you {}, {}", self.mutant.description(), self.outcome.reason())
    }

    pub(super) fn diagnostic(&self) -> Diagnostic {
        Diagnostic {
            range: self.range,
            severity: Some(DiagnosticSeverity::HINT),
            code: Some(NumberOrString::String(MUTANT.to_owned())),
            source: Some("bellwether".to_owned()),
            message: self.message().replace('`', ""),
            ..Diagnostic::default()
        }
    }

    pub(super) fn hover(&self, markdown: bool) -> String {
        let calls = self.outcome.gap().map_or("", |it| &it.calls).replace('`', "'");
        let text = format!("{}\n\n{calls}", self.message().replace('`', "'"));
        // Revert reasons come from the contract, so they must not be read as Markdown.
        if markdown { format!("```text\n{text}```\n") } else { text }
    }
}

/// The functions of a file that have a score, each with its lens's title.
pub(super) fn scores<'a>(results: &'a Results, path: &Path) -> Vec<(&'a Source, Span, String)> {
    let mut functions = BTreeMap::<Span, (&Source, Vec<&Outcome>)>::new();
    for (mutant, outcome) in results.mutants.values().filter(|(it, _)| it.source.path == path) {
        let Some(function) = mutant.function else { continue };
        functions.entry(function).or_insert_with(|| (&mutant.source, Vec::new())).1.push(outcome);
    }
    let titled = |(span, (source, outcomes)): (Span, (&'a Source, Vec<&Outcome>))| {
        Some((source, span, title(Score::of(outcomes.into_iter())?)))
    };
    functions.into_iter().filter_map(titled).collect()
}

fn title(score: Score) -> String {
    format!("tests catch {} of {}", score.killed, counted(score.total as u64, "change"))
}

/// The answer to the user's request.
pub(super) fn message(Mutated { scope, results, .. }: &Mutated) -> (MessageType, String) {
    let file = || scope.file.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let name = scope.function.clone().unwrap_or_else(file);
    let results = match results {
        Ok(results) => results,
        Err(why) => return (MessageType::WARNING, format!("Bellwether: {name} is not checked: {why}.")),
    };
    let verdict = results.score().map_or_else(|| "no change could be judged".to_owned(), title);
    let unscored = results.mutants.len() - results.score().map_or(0, |it| it.total);
    let unscored = (unscored > 0)
        .then(|| format!(" Not scored: {}; `bellwether mutate` lists them.", counted(unscored as u64, "change")));
    let more = (results.notes.len() > 1).then(|| format!(" (and {} more)", results.notes.len() - 1));
    let note = results.notes.first().map(|note| format!(" {note}{}.", more.unwrap_or_default()));
    (
        MessageType::INFO,
        format!("Bellwether: in {name}, {verdict}.{}{}", unscored.unwrap_or_default(), note.unwrap_or_default()),
    )
}
