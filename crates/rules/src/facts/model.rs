//! The types of facts, and their text and JSON.

use bellwether_source::compile::{Source, SourceRange};
use bellwether_world::{harness::Harness, input::Sequence};
use serde_json::{Value, json};
use std::{fmt::Write, sync::Arc};

/// The most characters of a summary.
const MAX_SUMMARY: usize = 120;
/// The most statements that lead the facts of a function.
const MAX_LEAD: usize = 3;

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
    /// What a reviewer should confirm about it, since it is often a mistake: ``anyone can clear bob's `requests[1]` ``.
    pub surprise: Option<String>,
}

impl Fact {
    pub(super) fn new(topic: Topic, text: String, runs: Vec<FactRun>) -> Self {
        Self { topic, text, runs, annotation: None, before: None, surprise: None }
    }

    pub(super) fn surprising(self, surprise: Option<String>) -> Self {
        Self { surprise, ..self }
    }

    /// Adds an annotation that joins these conditions, if there are any.
    pub(super) fn stating(self, keyword: &str, joiner: &str, conditions: impl IntoIterator<Item = String>) -> Self {
        let conditions = Vec::from_iter(conditions);
        let annotation = (!conditions.is_empty()).then(|| format!("#{keyword} {};", conditions.join(joiner)));
        Self { annotation, ..self }
    }

    /// Its topic, its text and that of the baseline.
    fn with_topic(&self) -> String {
        format!("{}: {}", self.topic.name(), self.with_change())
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

    /// What a reviewer should confirm first.
    pub fn surprises(&self) -> impl Iterator<Item = &str> {
        self.facts.iter().filter_map(|fact| fact.surprise.as_deref()).take(MAX_LEAD)
    }

    /// The few statements to read first: what an edit has changed and what is surprising, or else the main effects.
    pub fn lead(&self) -> Vec<String> {
        let notable = self.facts.iter().filter_map(|fact| match (&fact.surprise, &fact.before) {
            (Some(surprise), Some(before)) => Some(format!("{surprise} (was: {before})")),
            (Some(surprise), None) => Some(surprise.clone()),
            (None, Some(_)) => Some(fact.with_topic()),
            (None, None) => None,
        });
        let mut lead = Vec::from_iter(notable);
        if !self.has_changes() {
            let main = [Topic::Blocked, Topic::Moves, Topic::Returns, Topic::Sets, Topic::Clears, Topic::Who];
            let plain = |topic| self.facts.iter().find(|fact| fact.topic == topic && fact.surprise.is_none());
            lead.extend(main.into_iter().filter_map(plain).map(Fact::with_topic));
        }
        lead.truncate(MAX_LEAD);
        lead
    }

    /// The [lead](Self::lead) as one short line of plain text. `None` without facts.
    pub fn summary(&self) -> Option<String> {
        let line = self.lead().join(" · ").replace('`', "");
        match line.char_indices().nth(MAX_SUMMARY) {
            Some((end, _)) => Some(format!("{}…", line[..end].trim_end())),
            None => (!line.is_empty()).then_some(line),
        }
    }

    /// A heading, and an indented line for each fact.
    pub fn to_text(&self, file: &str) -> String {
        let mut text = self.heading(file);
        let example = (!self.call.is_empty()).then(|| ("example", self.example()));
        let facts = self.facts.iter().map(|fact| (fact.topic.name(), fact.with_change()));
        let left_out = (!self.left_out.is_empty()).then(|| ("left out", self.left_out.join("; ")));
        let surprises = self.surprises().map(|surprise| ("confirm", surprise.to_owned()));
        for (label, line) in surprises.chain(example).chain(facts).chain(left_out) {
            let _ = writeln!(text, "  {label:<8} {}", line.replace('`', ""));
        }
        text
    }

    /// A heading, and an indented line for each statement of the [lead](Self::lead).
    pub fn to_brief_text(&self, file: &str) -> String {
        let lead = if self.facts.is_empty() { self.left_out.clone() } else { self.lead() };
        let lines = lead.into_iter().map(|line| format!("  {}\n", line.replace('`', "")));
        std::iter::once(self.heading(file)).chain(lines).collect()
    }

    /// `Contract.function`.
    pub fn qualified_name(&self) -> String {
        format!("{}.{}", self.harness.compiled().name, self.function())
    }

    fn heading(&self, file: &str) -> String {
        format!("{file}:{}: {}\n", self.line(), self.qualified_name())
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
            "confirm": Vec::from_iter(self.surprises()),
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
