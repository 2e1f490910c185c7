//! [`Breakpoints`] decides at which steps a run stops. All conditions in a transaction are evaluated in one replay.

use bellwether_finding::TracedRun;
use bellwether_source::compile::SourceId;
use bellwether_trace::{Inspector, Position, StepKind, Value};
use std::{collections::BTreeMap, ops::ControlFlow};

#[derive(Debug, Default)]
pub(super) struct Breakpoints {
    /// The lines with a breakpoint, each with its condition.
    lines: BTreeMap<(SourceId, u32), Option<String>>,
    /// Whether the condition stops the run, for the steps of the transactions that were replayed.
    evaluated: BTreeMap<Position, bool>,
}

impl Breakpoints {
    pub(super) fn clear(&mut self, source: Option<SourceId>) {
        self.lines.retain(|(file, _), _| Some(*file) != source);
        self.evaluated.clear();
    }

    pub(super) fn add(&mut self, line: (SourceId, u32), condition: Option<String>) {
        self.lines.insert(line, condition.filter(|condition| !condition.trim().is_empty()));
    }

    /// Whether a step is a stop; `None` if the replay for its condition was interrupted.
    pub(super) fn stops_at(
        &mut self,
        run: &TracedRun<'_>,
        position: Position,
        is_interrupted: &mut dyn FnMut() -> bool,
    ) -> Option<bool> {
        match self.at(run, position) {
            None => return Some(false),
            Some(None) => return Some(true),
            Some(Some(_)) => {}
        }
        if !self.evaluated.contains_key(&position) {
            let results = self.evaluate(run, position.transaction, is_interrupted)?;
            self.evaluated.extend(results);
        }
        self.evaluated.get(&position).copied()
    }

    /// The breakpoint at a step, with its condition.
    fn at(&self, run: &TracedRun<'_>, position: Position) -> Option<Option<&str>> {
        let step = run.trace.step(position);
        let range = step.range.filter(|_| step.kind == StepKind::Statement)?;
        self.lines.get(&(range.0, run.trace.line(range))).map(Option::as_deref)
    }

    /// A condition that has no value stops too, so that its mistake is seen.
    fn evaluate(
        &self,
        run: &TracedRun<'_>,
        transaction: usize,
        is_interrupted: &mut dyn FnMut() -> bool,
    ) -> Option<BTreeMap<Position, bool>> {
        let condition = |step| self.at(run, Position { transaction, step }).flatten();
        let steps = Vec::from_iter(
            (0..run.trace.transactions[transaction].steps.len()).filter(|step| condition(*step).is_some()),
        );
        let mut results = BTreeMap::from_iter(steps.iter().map(|step| (Position { transaction, step: *step }, true)));
        let names = |address| run.name(address);
        let is_whole = run.replay.visit(&run.trace, transaction, &steps, |position, paused| {
            let inspector = Inspector::new(run.replay.harness, &run.trace, paused, 0, &names);
            let value =
                inspector.zip(condition(position.step)).and_then(|(inspector, text)| inspector.evaluate(text).ok());
            results.insert(position, value.is_none_or(|variable| variable.value != Value::Bool(false)));
            if is_interrupted() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        is_whole.then_some(results)
    }
}
