//! The output formats of mutation testing: text, SARIF, and Stryker's mutation-testing-report JSON.

use super::{
    MutationOutput, SurvivorListing,
    path::path,
    sarif::{SCHEMA, of_line},
};
use bellwether_mutate::{Mutant, Outcome};
use bellwether_world::input::print::counted;
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};

/// The scores from which Stryker's viewers show green, and below which they show red: its defaults.
const THRESHOLDS: [u32; 2] = [80, 60];
/// The characters of a source line that the text shows.
const MAX_LINE: usize = 160;

impl SurvivorListing {
    /// The lines for a survivor that is shown before the run ends.
    pub fn show(&mut self, project: &str, mutant: &Mutant, outcome: &Outcome, has_inputs_left: bool) -> String {
        let caveat =
            if has_inputs_left { "\n  so far: fuzz or invariant tests of this function have inputs left" } else { "" };
        self.entry(project, mutant, outcome.name(), &(explanation(outcome) + caveat))
    }

    fn entry(&mut self, project: &str, mutant: &Mutant, status: &str, details: &str) -> String {
        self.shown.insert(mutant.id.clone());
        let heading = format!("== {}\n\n", heading(project, mutant));
        let is_new = std::mem::replace(&mut self.heading, heading.clone()) != heading;
        let code = String::from_iter(mutant.source_line().chars().take(MAX_LINE));
        format!(
            "{}{status}[{}]: {}\n  --> {} (mutant {})\n   | {code}\n  {details}\n",
            if is_new { &heading } else { "" },
            mutant.kind.name(),
            mutant.description(),
            place(project, mutant),
            mutant.id
        )
    }
}

/// The function of a mutant, or else its file.
pub(super) fn heading(project: &str, mutant: &Mutant) -> String {
    Some(mutant.scope()).filter(|scope| !scope.is_empty()).unwrap_or_else(|| path(project, &mutant.source.name))
}

pub(super) fn place(project: &str, mutant: &Mutant) -> String {
    format!("{}:{}", path(project, &mutant.source.name), mutant.line())
}

/// The reason for an outcome, and its calls.
fn explanation(outcome: &Outcome) -> String {
    outcome.reason() + &outcome.gap().map(|gap| format!("\n{}", gap.calls.trim_end())).unwrap_or_default()
}

impl MutationOutput<'_> {
    /// The mutants that need attention, those with calls first.
    pub(super) fn survivors(&self) -> Vec<&(Mutant, Outcome)> {
        let mut survivors = Vec::from_iter(self.results.mutants.iter().filter(|(_, it)| it.is_survivor()));
        survivors.sort_by_key(|(_, outcome)| (outcome.gap().is_none(), outcome.name() == "not-covered"));
        survivors
    }

    /// The reason, the calls and the written test, as lines.
    pub(super) fn details(&self, mutant: &Mutant, outcome: &Outcome) -> String {
        explanation(outcome) + &self.written_test(mutant).map(|line| format!("\n  {line}")).unwrap_or_default()
    }

    fn written_test(&self, mutant: &Mutant) -> Option<String> {
        Some(match self.tests?.tests.get(&mutant.id)? {
            Ok(name) => format!("new test: {name}"),
            Err(why) => format!("no test written: {why}"),
        })
    }

    /// What is left out of the score.
    pub(super) fn notes(&self) -> Vec<String> {
        let mutants = self.results.mutants.iter();
        let unscored =
            mutants.filter(|(_, it)| matches!(it, Outcome::Loops(_) | Outcome::Invalid(_) | Outcome::LeftOut(_)));
        let unscored = unscored.map(|(mutant, outcome)| {
            format!(
                "{}: {}: {} ({})",
                place(self.project, mutant),
                outcome.name(),
                mutant.description(),
                outcome.reason()
            )
        });
        unscored.chain(self.results.notes.iter().cloned()).collect()
    }

    pub(super) fn summary(&self) -> String {
        let mut counts = BTreeMap::<&str, u64>::new();
        self.results.mutants.iter().for_each(|(_, it)| *counts.entry(it.name()).or_default() += 1);
        let list = |names: &[&str]| {
            let counts = names.iter().filter_map(|name| Some(format!("{} {name}", counts.get(name)?)));
            Some(Vec::from_iter(counts).join(", ")).filter(|it| !it.is_empty())
        };
        let mut sentences = vec![match self.results.score() {
            _ if self.results.mutants.is_empty() => "There is no code to mutate, so there is no score.".to_owned(),
            None => "No mutant could be judged, so there is no score.".to_owned(),
            // Kills come first, so a share of the judged mutants would be too high.
            Some(score) if counts.contains_key("pending") => {
                let total = counted(score.total as u64 + counts["pending"], "change");
                format!("Tests catch {} of {total} so far (seed {}).", score.killed, self.seed)
            }
            Some(score) => {
                // Rounded down, so that 100% means all.
                let (killed, total, percent) =
                    (score.killed, counted(score.total as u64, "change"), score.percent().floor());
                format!("Tests catch {killed} of {total} ({percent}%, seed {}).", self.seed)
            }
        }];
        sentences.extend(list(&["gap", "not-covered", "no-difference", "survived"]).map(|it| format!("Missed: {it}.")));
        let unscored = list(&["loops", "does-not-compile", "left-out", "ignored", "pending"]);
        sentences.extend(unscored.map(|it| format!("Not scored: {it}.")));
        if self.results.reused > 0 {
            sentences.push(format!("Reused {} of earlier runs.", counted(self.results.reused as u64, "result")));
        }
        if self.results.is_stopped {
            sentences.push("The run was stopped; run again to resume.".to_owned());
        }
        match self.tests.map(|it| Vec::from_iter(it.tests.values().flatten())) {
            Some(killers) if killers.is_empty() => sentences.push("No test was written.".to_owned()),
            Some(killers) => sentences.push(format!(
                "Wrote {} for {}. They pin today's behaviour: confirm that it is intended.",
                counted(BTreeSet::from_iter(&killers).len() as u64, "test"),
                counted(killers.len() as u64, "change")
            )),
            None if self.results.mutants.iter().any(|(_, it)| it.gap().is_some()) => {
                sentences.push("`--write-tests` writes the calls as tests.".to_owned());
            }
            None => {}
        }
        sentences.join(" ")
    }

    /// The survivors and the score as plain text, without what `listing` has shown.
    pub fn to_text(&self, listing: &mut SurvivorListing) -> String {
        let (mut text, mut later) = (String::new(), String::new());
        let mut mutants = Vec::from_iter(&self.results.mutants);
        mutants.sort_by_key(|(mutant, _)| (&mutant.source.name, mutant.span.start));
        for (mutant, outcome) in mutants {
            let subject = format!("{} (mutant {})", place(self.project, mutant), mutant.id);
            if !listing.shown.contains(&mutant.id) {
                if outcome.is_survivor() {
                    text += &listing.entry(self.project, mutant, outcome.name(), &self.details(mutant, outcome));
                    text += "\n";
                }
            } else if matches!(outcome, Outcome::Killed { .. }) {
                let _ = writeln!(later, "note: {subject} is no gap after all: {} on a later input", outcome.reason());
            } else if let Some(test) = self.written_test(mutant) {
                let _ = writeln!(later, "{subject}: {test}");
            }
        }
        self.notes().iter().fold(text + &later, |text, note| format!("{text}note: {note}\n")) + &self.summary()
    }

    /// SARIF 2.1.0, with a result for each survivor.
    pub fn to_sarif(&self) -> Value {
        let survivors = self.survivors();
        let rules = BTreeSet::from_iter(survivors.iter().map(|(it, _)| it.kind.name()));
        let results = survivors.iter().map(|(mutant, outcome)| {
            json!({
                "ruleId": mutant.kind.name(),
                "level": if outcome.gap().is_some() && mutant.kind.is_security_slip() { "warning" } else { "note" },
                "message": { "text": format!("If you {}, {}", mutant.description(), self.details(mutant, outcome)) },
                "locations": [of_line(self.project, &mutant.source.name, mutant.line())],
                "partialFingerprints": { "bellwetherMutant/v1": mutant.id },
                "properties": { "outcome": outcome.name() },
            })
        });
        let notes = self
            .notes()
            .into_iter()
            .chain([self.summary()])
            .map(|it| json!({ "level": "note", "message": { "text": it } }));
        let rules = Value::from_iter(rules.into_iter().map(|id| json!({ "id": id })));
        let is_complete = self.results.mutants.iter().all(|(_, it)| !matches!(it, Outcome::Pending));
        json!({
            "$schema": SCHEMA,
            "version": "2.1.0",
            "runs": [{
                "tool": { "driver": { "name": "bellwether mutate", "version": env!("CARGO_PKG_VERSION"), "rules": rules } },
                "invocations": [{
                    "executionSuccessful": is_complete && (self.results.score().is_some() || self.results.mutants.is_empty()),
                    "toolExecutionNotifications": Value::from_iter(notes),
                }],
                "results": Value::from_iter(results),
            }],
        })
    }

    /// Version 2 of Stryker's mutation-testing-report schema. Its viewers count a timeout as a kill, so a mutant that loops is a
    /// runtime error.
    pub fn to_stryker(&self) -> Value {
        let (mut files, mut tests) = (Map::new(), BTreeMap::<String, BTreeSet<&String>>::new());
        for (mutant, outcome) in &self.results.mutants {
            let source = &mutant.source;
            let [start, end] = [mutant.span.start, mutant.span.end].map(|offset| {
                let (line, column) = source.lines.position(&source.text, offset);
                json!({ "line": line, "column": column })
            });
            let status = match outcome {
                Outcome::Pending => "Pending",
                Outcome::Killed { .. } => "Killed",
                Outcome::Survived { is_covered: true, .. } => "Survived",
                Outcome::Survived { .. } => "NoCoverage",
                Outcome::Loops(_) | Outcome::LeftOut(_) => "RuntimeError",
                Outcome::Invalid(_) => "CompileError",
                Outcome::Ignored(_) => "Ignored",
            };
            let mut entry = json!({
                "id": mutant.id,
                "mutatorName": mutant.kind.name(),
                "description": mutant.description(),
                "replacement": mutant.replacement,
                "location": { "start": start, "end": end },
                "status": status,
                "statusReason": format!("{}: {}", outcome.name(), self.details(mutant, outcome)),
            });
            if let Outcome::Killed { by, file } = outcome {
                entry["killedBy"] = json!([format!("{file}:{by}")]);
                tests.entry(file.clone()).or_default().insert(by);
            }
            let file = files.entry(path(self.project, &source.name));
            let file = file.or_insert_with(|| json!({ "language": "solidity", "source": *source.text, "mutants": [] }));
            if let Some(mutants) = file["mutants"].as_array_mut() {
                mutants.push(entry.take());
            }
        }
        let tests = tests.into_iter().map(|(file, names)| {
            let tests = names.into_iter().map(|name| json!({ "id": format!("{file}:{name}"), "name": name }));
            (path(self.project, &file), json!({ "tests": Value::from_iter(tests) }))
        });
        json!({
            "schemaVersion": "2",
            "thresholds": { "high": THRESHOLDS[0], "low": THRESHOLDS[1] },
            "framework": { "name": "Bellwether", "version": env!("CARGO_PKG_VERSION") },
            "config": { "seed": self.seed, "notes": self.results.notes },
            "files": files,
            "testFiles": Map::from_iter(tests),
        })
    }
}
