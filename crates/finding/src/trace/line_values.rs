//! The values on the lines that one call ran: arguments, locals, the operands of conditions, and storage writes by variable name.
//! Of a function or a loop that runs several times, only the last run is shown.

use super::run::TracedRun;
use crate::{compared::Compared, model::Finding, trace_values::LineValues};
use bellwether_source::compile::{SourceId, SourceRange};
use bellwether_trace::{Callee, Clause, Decision, Event, Frame, Position, Replay, StepKind};
use bellwether_world::input::brief::short;
use std::{collections::BTreeMap, ptr};

/// The most values shown for one line; the last ones are kept. Heuristic.
const MAX_VALUES: usize = 4;

/// The values of each line, each with what it is the value of.
type Lines = BTreeMap<(SourceId, u32), Vec<(String, String)>>;

impl Finding {
    /// The values on the lines that its last call ran. The first use replays the sequence.
    pub fn line_values(&self) -> &[LineValues] {
        self.line_values.get_or_init(|| {
            if self.sequence.transactions.is_empty() {
                return Vec::new();
            }
            let last = self.sequence.len() - 1;
            let run = TracedRun::of(Replay::new(&self.harness, &self.sequence), last);
            let end = run.trace.positions().next_back();
            end.map(|end| run.line_values(end)).unwrap_or_default()
        })
    }
}

impl TracedRun<'_> {
    /// The values of a transaction from its start up to a step.
    pub fn line_values(&self, end: Position) -> Vec<LineValues> {
        let mut lines = Lines::new();
        for step in self.trace.transactions[end.transaction].steps.range(..=end.step) {
            if step.kind == StepKind::Entry {
                self.add_arguments(&step.frame, &mut lines);
            }
            for event in &step.events {
                match (event, step.range) {
                    (Event::Decided(decision), _) => self.add_decision(decision, &mut lines),
                    (Event::Assigned { name, value }, Some(range)) => {
                        let label = format!("{name} = {}", self.values(std::slice::from_ref(value)));
                        self.add(&mut lines, range, name.clone(), label);
                    }
                    (Event::Write { address, slot, old, new }, Some(range)) if *old != Some(*new) => {
                        for change in self.changes(end.transaction, &step.frame, (*address, *slot), *old, *new) {
                            let label = format!("{}: {} → {}", change.name, change.before, change.after);
                            self.add(&mut lines, range, change.name, label);
                        }
                    }
                    _ => {}
                }
            }
        }
        let lines = lines.into_iter().map(|((source, line), values)| LineValues {
            source,
            line,
            values: values.into_iter().map(|(_, label)| label).collect(),
        });
        lines.collect()
    }

    /// The step after which the values of the last run through a line are complete: the end of its function, or of its round of
    /// a loop.
    pub fn end_of_run_through(&self, source: SourceId, line: u32) -> Option<Position> {
        let is_on_line = |(file, span): SourceRange| {
            let lines = &self.trace.build.source(file).lines;
            file == source && (lines.line(span.start)..=lines.line(span.end)).contains(&line)
        };
        let is_there = |position: &Position| {
            let step = self.trace.step(*position);
            let header = step.frame.definition().filter(|_| step.kind == StepKind::Entry).map(|it| it.range);
            step.range.is_some_and(is_on_line) || header.is_some_and(|it| it.0 == source && self.trace.line(it) == line)
        };
        let found = self.trace.positions().rfind(is_there)?;
        let steps = &self.trace.transactions[found.transaction].steps;
        let start = &steps[found.step];
        let function = start.frame.ancestors().find(|frame| frame.call_site.is_some() || frame.definition().is_none());
        let function = function.unwrap_or(&start.frame);
        let later = steps.range(found.step + 1..).take_while(|step| {
            let goes_back =
                ptr::eq(&*step.frame, &*start.frame) && step.kind == StepKind::Statement && step.range < start.range;
            step.frame.ancestors().any(|frame| ptr::eq(frame, function)) && !goes_back
        });
        Some(Position { step: found.step + later.count(), ..found })
    }

    fn add_arguments(&self, frame: &Frame, lines: &mut Lines) {
        let Callee::Code { definition, arguments, .. } = &frame.callee else { return };
        // A modifier also starts a frame when it goes on after its `_`.
        let Some(arguments) = arguments else { return };
        self.clear(lines, definition.range);
        for (name, value) in definition.parameter_names().zip(arguments).filter(|(name, _)| !name.is_empty()) {
            let label = format!("{name} = {}", self.values(std::slice::from_ref(value)));
            self.add(lines, definition.range, name.to_owned(), label);
        }
    }

    fn add_decision(&self, decision: &Decision, lines: &mut Lines) {
        if decision.holds {
            self.clear(lines, decision.statement);
        }
        let describe = |clause: &Clause| match self.compared(decision, clause) {
            Some(Compared::Sides([left, right], operator)) => {
                Some(format!("{} {operator} {}", short(&left.value), short(&right.value)))
            }
            _ => None,
        };
        let compared = decision.clauses.iter().map(describe).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty());
        let label = compared.map_or_else(|| decision.holds.to_string(), |compared| compared.join(", "));
        self.add(lines, decision.condition, self.code(decision.condition), label);
    }

    /// Removes the values of an earlier run of some code. Its first line may have those of other code too.
    fn clear(&self, lines: &mut Lines, (source, span): SourceRange) {
        let index = &self.trace.build.source(source).lines;
        let later = (source, index.line(span.start) + 1)..(source, index.line(span.end) + 1);
        for key in Vec::from_iter(lines.range(later).map(|(key, _)| *key)) {
            lines.remove(&key);
        }
    }

    fn add(&self, lines: &mut Lines, range: SourceRange, subject: String, label: String) {
        let values = lines.entry((range.0, self.trace.line(range))).or_default();
        values.retain(|(known, _)| *known != subject);
        values.push((subject, label));
        if values.len() > MAX_VALUES {
            values.remove(0);
        }
    }
}
