//! The output formats of mutation testing: text, SARIF, and Stryker's mutation-testing-report JSON.

use super::{
    MutationOutput,
    path::path,
    sarif::{SCHEMA, of_line},
};
use crate::mutate::{Mutant, Outcome};
use bellwether_world::input::print::counted;
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};

/// The scores from which Stryker's viewers show green, and below which they show red: its defaults.
const THRESHOLDS: [u32; 2] = [80, 60];

impl MutationOutput<'_> {
    /// The mutants that need attention, those with calls first.
    fn survivors(&self) -> Vec<&(Mutant, Outcome)> {
        let mut survivors = Vec::from_iter(self.results.mutants.iter().filter(|(_, it)| it.is_survivor()));
        survivors.sort_by_key(|(_, outcome)| (outcome.gap().is_none(), outcome.name() == "not-covered"));
        survivors
    }

    fn place(&self, mutant: &Mutant) -> String {
        format!("{}:{}", path(self.project, &mutant.source.name), mutant.line())
    }

    /// The reason, the calls and the written test, as lines.
    fn details(&self, mutant: &Mutant, outcome: &Outcome) -> String {
        let calls = outcome.gap().map(|it| format!("\n{}", it.calls.trim_end())).unwrap_or_default();
        let test = self.tests.and_then(|tests| tests.tests.get(&mutant.id)).map(|test| match test {
            Ok(name) => format!("\n  new test: {name}"),
            Err(why) => format!("\n  no test written: {why}"),
        });
        format!("{}{calls}{}", outcome.reason(), test.unwrap_or_default())
    }

    /// What is left out of the score.
    fn notes(&self) -> Vec<String> {
        let mutants = self.results.mutants.iter();
        let unscored =
            mutants.filter(|(_, it)| matches!(it, Outcome::Loops(_) | Outcome::Invalid(_) | Outcome::LeftOut(_)));
        let unscored = unscored.map(|(mutant, outcome)| {
            format!("{}: {}: {} ({})", self.place(mutant), outcome.name(), mutant.description(), outcome.reason())
        });
        unscored.chain(self.results.notes.iter().cloned()).collect()
    }

    fn summary(&self) -> String {
        let mut counts = BTreeMap::<&str, u64>::new();
        self.results.mutants.iter().for_each(|(_, it)| *counts.entry(it.name()).or_default() += 1);
        let list = |names: &[&str]| {
            let counts = names.iter().filter_map(|name| Some(format!("{} {name}", counts.get(name)?)));
            Some(Vec::from_iter(counts).join(", ")).filter(|it| !it.is_empty())
        };
        let mut sentences = vec![match self.results.score() {
            _ if self.results.mutants.is_empty() => "There is no code to mutate, so there is no score.".to_owned(),
            None => "No mutant could be judged, so there is no score.".to_owned(),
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

    /// The survivors and the score as plain text, for terminals.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for (mutant, outcome) in self.survivors() {
            let (status, kind, change) = (outcome.name(), mutant.kind.name(), mutant.description());
            let (place, details) = (self.place(mutant), self.details(mutant, outcome));
            let _ = writeln!(text, "{status}[{kind}]: {change}\n  --> {place} (mutant {})\n  {details}\n", mutant.id);
        }
        self.notes().iter().fold(text, |text, note| format!("{text}note: {note}\n")) + &self.summary()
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
