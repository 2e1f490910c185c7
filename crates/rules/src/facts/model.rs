//! The types of facts, and their text and JSON.

use bellwether_source::compile::{Source, SourceRange};
use bellwether_world::{harness::Harness, input::Sequence};
use serde_json::{Value, json};
use std::{fmt::Write, sync::Arc};

/// The most characters of a summary.
const MAX_SUMMARY: usize = 120;

/// What a fact is about, in the order in which facts are shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// The guard of a function that never succeeds.
    Blocked,
    Who,
    When,
    /// After a switch such as a pause.
    While,
    Limits,
    Returns,
    Moves,
    Rounds,
    Sets,
    Clears,
    Books,
    Again,
    Unlike,
    /// Another path through the function.
    Also,
    Emits,
}

impl Topic {
    pub fn name(self) -> &'static str {
        match self {
            Self::Blocked => "blocked",
            Self::Who => "who",
            Self::When => "when",
            Self::While => "while",
            Self::Limits => "limits",
            Self::Returns => "returns",
            Self::Moves => "moves",
            Self::Rounds => "rounds",
            Self::Sets => "sets",
            Self::Clears => "clears",
            Self::Books => "books",
            Self::Again => "again",
            Self::Unlike => "unlike",
            Self::Also => "also",
            Self::Emits => "emits",
        }
    }
}

/// A sequence that was replayed for a fact.
#[derive(Debug, Clone, PartialEq)]
pub struct FactRun {
    pub sequence: Sequence,
    /// Whether its last call succeeds.
    pub succeeds: bool,
}

#[derive(Debug, Clone)]
pub struct Fact {
    pub topic: Topic,
    /// One line, with code in backticks.
    pub text: String,
    /// The runs that show it, the most telling first.
    pub runs: Vec<FactRun>,
    /// An annotation on the function that generalises it, from `#` to `;`.
    pub annotation: Option<String>,
    /// The same fact on the baseline, if it differs there.
    pub before: Option<String>,
}

impl Fact {
    pub(super) fn new(topic: Topic, text: String, runs: Vec<FactRun>) -> Self {
        Self { topic, text, runs, annotation: None, before: None }
    }

    /// Adds an annotation that joins these conditions, if there are any.
    pub(super) fn stating(self, keyword: &str, joiner: &str, conditions: impl IntoIterator<Item = String>) -> Self {
        let conditions = Vec::from_iter(conditions);
        let annotation = (!conditions.is_empty()).then(|| format!("#{keyword} {};", conditions.join(joiner)));
        Self { annotation, ..self }
    }

    /// Its text, followed by that of the baseline.
    pub fn with_change(&self) -> String {
        self.before.as_ref().map_or_else(|| self.text.clone(), |before| format!("{} (was: {before})", self.text))
    }
}

#[derive(Debug, Clone)]
pub struct Facts {
    /// The world of the example.
    pub harness: Arc<Harness>,
    pub definition: SourceRange,
    /// The call of the example, with its sender. Empty if no call has got to the function.
    pub call: String,
    /// The calls before it.
    pub after: Vec<String>,
    /// The changed ones come first.
    pub facts: Vec<Fact>,
    /// What was not tried, or is not shown.
    pub left_out: Vec<String>,
}

impl Facts {
    pub fn source(&self) -> &Source {
        self.harness.build.source(self.definition.0)
    }

    /// The function's name.
    pub fn function(&self) -> &str {
        self.source().semantics.function_at(self.definition.1).map_or("", |node| &node.name)
    }

    /// Whether a call of the function has succeeded.
    pub fn has_example(&self) -> bool {
        self.facts.iter().any(|fact| fact.topic != Topic::Blocked)
    }

    /// The example in one line, with code in backticks.
    pub fn example(&self) -> String {
        if self.after.is_empty() {
            self.call.clone()
        } else {
            format!("{}, after {}", self.call, self.after.join("; "))
        }
    }

    /// Whether a fact differs from the baseline's.
    pub fn has_changes(&self) -> bool {
        self.facts.iter().any(|fact| fact.before.is_some())
    }

    /// One short line of plain text: the changed facts, or else the main effects. `None` without facts.
    pub fn summary(&self) -> Option<String> {
        let main = [Topic::Blocked, Topic::Moves, Topic::Returns, Topic::Sets, Topic::Clears, Topic::Who];
        let mut shown = Vec::from_iter(self.facts.iter().filter(|fact| fact.before.is_some()));
        if !self.has_changes() {
            shown.extend(main.iter().flat_map(|topic| self.facts.iter().filter(move |fact| fact.topic == *topic)));
        }
        let parts = Vec::from_iter(shown.iter().map(|fact| format!("{}: {}", fact.topic.name(), fact.with_change())));
        let line = parts.join(" · ").replace('`', "");
        match line.char_indices().nth(MAX_SUMMARY) {
            Some((end, _)) => Some(format!("{}…", line[..end].trim_end())),
            None => (!line.is_empty()).then_some(line),
        }
    }

    /// A heading, and an indented line for each fact.
    pub fn to_text(&self, file: &str) -> String {
        let mut text = format!("{file}:{}: {}.{}\n", self.line(), self.harness.compiled().name, self.function());
        let example = (!self.call.is_empty()).then(|| ("example", self.example()));
        let facts = self.facts.iter().map(|fact| (fact.topic.name(), fact.with_change()));
        let left_out = (!self.left_out.is_empty()).then(|| ("left out", self.left_out.join("; ")));
        for (label, line) in example.into_iter().chain(facts).chain(left_out) {
            let _ = writeln!(text, "  {label:<8} {}", line.replace('`', ""));
        }
        text
    }

    pub fn to_json(&self, file: &str) -> Value {
        let facts = self.facts.iter().map(|fact| {
            let runs = fact.runs.iter().map(|run| json!({ "succeeds": run.succeeds, "run": self.run_to_json(run) }));
            json!({
                "topic": fact.topic.name(),
                "text": fact.text,
                "before": fact.before,
                "annotation": fact.annotation,
                "runs": Vec::from_iter(runs),
            })
        });
        json!({
            "file": file,
            "line": self.line(),
            "contract": self.harness.compiled().name,
            "function": self.function(),
            "example": self.example(),
            "facts": Vec::from_iter(facts),
            "left_out": self.left_out,
        })
    }

    /// A run with its world, as the debugger takes it.
    pub fn run_to_json(&self, run: &FactRun) -> Value {
        let (key, calls) = (self.harness.key(), &self.harness.calls);
        let (suite_file, suite) = key.suite.unzip();
        json!({
            "contract": key.name,
            "contract_file": key.file,
            "suite": suite,
            "suite_file": suite_file,
            "sequence": run.sequence.to_json(calls),
            "addresses": run.sequence.addresses_to_json(calls),
        })
    }

    fn line(&self) -> u32 {
        self.source().lines.line(self.definition.1.start)
    }
}
