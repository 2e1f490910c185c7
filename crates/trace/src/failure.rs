//! A [`Failure`] is the step at which the last transaction of a trace went wrong, with the condition that decided it and the writes
//! that this condition has read.

use crate::model::{Callee, Decision, Event, Frame, Input, Position, SourceStep, SourceTrace, StepKind, latest_first};
use alloy_primitives::Address;
use bellwether_source::{compile::SourceRange, spec::AnnotationId};
use std::{collections::VecDeque, ptr};

#[derive(Debug, Clone)]
pub struct Failure {
    pub position: Position,
    /// Whether the step reverts. Otherwise it is a check that fails in another way.
    pub is_revert: bool,
    pub decision: Option<Decision>,
    /// The account without code that the step has called.
    pub missing_code: Option<Address>,
    /// The writes whose values led to it, the latest first.
    pub inputs: Vec<Input>,
}

impl SourceTrace {
    /// Where the revert of a transaction began. A call that only passes on its callee's revert is skipped.
    pub fn revert_in(&self, transaction: usize) -> Option<Failure> {
        let traced = self.transactions.get(transaction).filter(|traced| !traced.succeeded)?;
        let steps = &traced.steps;
        let mut last = steps.len().checked_sub(1)?;
        // An unmet expectation fails a test whose code has returned.
        if has_succeeded(message_of(&steps[last])?) {
            return None;
        }
        while let Some(inner) = failed_callee(steps, last) {
            last = inner;
        }
        let mut inputs = message_of(&steps[last])?.ending()?.inputs.clone();
        // A cheatcode, or other code without source, fails at the statement that calls it.
        let is_located = |step: &SourceStep| step.frame.definition().is_some();
        let is_callee = !is_located(&steps[last]);
        let caller = steps[last].frame.ancestors().find(|frame| frame.definition().is_some())?;
        let step = steps.range(..=last).rposition(|step| ptr::eq(&*step.frame, caller))?;

        let decision = if is_callee { None } else { self.decision_behind(steps, step) };
        if let Some(decision) = &decision {
            inputs = inputs_of(decision);
        }
        let is_silent = message_of(&steps[last])?.ending()?.output.is_empty();
        let missing_code = steps[step].events.iter().rev().find_map(|event| match event {
            Event::NoCode { address, inputs } if is_silent && decision.is_none() => Some((*address, inputs)),
            _ => None,
        });
        if let Some((_, of_address)) = missing_code {
            inputs.clone_from(of_address);
        }
        let missing_code = missing_code.map(|(address, _)| address);
        Some(Failure { position: Position { transaction, step }, is_revert: true, decision, missing_code, inputs })
    }

    /// The last run of a check in the last transaction, which does not revert: an annotation, a property that returns false, or an
    /// assertion that sets a flag. The transaction may also break other annotations than this one.
    pub fn failed_check(&self, (source, span): SourceRange, annotation: Option<AnnotationId>) -> Option<Failure> {
        let transaction = self.transactions.len().checked_sub(1)?;
        let traced = &self.transactions[transaction];
        let overlaps = |step: &SourceStep| step.range.is_some_and(|(file, own)| file == source && own.overlaps(span));
        let checked = traced.steps.iter().rposition(overlaps);
        let step = checked.or_else(|| traced.steps.iter().rposition(|step| step.range.is_some()))?;
        let of_annotation = traced.annotation_inputs.iter().filter(|(id, _)| Some(*id) == annotation);
        let mut inputs = latest_first(of_annotation.map(|(_, input)| *input).collect());
        if inputs.is_empty() && checked.is_some() {
            inputs = inputs_of_statement(&traced.steps, step);
        }
        if inputs.is_empty() {
            inputs.clone_from(&message_of(traced.steps.back()?)?.ending()?.inputs);
        }
        let position = Position { transaction, step };
        Some(Failure { position, is_revert: false, decision: None, missing_code: None, inputs })
    }

    /// For a step in a test library, such as in `assertEq`, the statement of the test that calls it. Any other step stays.
    pub fn in_own_test(&self, position: Position) -> Position {
        let steps = &self.transactions[position.transaction].steps;
        let inner = &steps[position.step];
        let source = |step: &SourceStep| step.range.map(|(source, _)| self.build.source(source));
        let is_own_caller = |step: &SourceStep| {
            source(step).is_some_and(|source| !source.foreign)
                && inner.frame.ancestors().any(|frame| ptr::eq(frame, &*step.frame))
        };
        let is_in_same_test = |at: &usize| {
            source(&steps[*at]).is_some_and(|source| source.is_test)
                && message_of(&steps[*at]).map(ptr::from_ref) == message_of(inner).map(ptr::from_ref)
        };
        let caller = steps.range(..=position.step).rposition(is_own_caller).filter(is_in_same_test);
        Position { step: caller.unwrap_or(position.step), ..position }
    }

    /// The failing check at a step, or else the condition around its `revert` or around a call that leads there.
    fn decision_behind(&self, steps: &VecDeque<SourceStep>, at: usize) -> Option<Decision> {
        let step = &steps[at];
        if let Some(Event::Decided(decision)) = step.events.last() {
            return Some(decision.clone());
        }
        let (source, span) = step.range?;
        let text = span.text(&self.build.source(source).text);
        let keyword = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next();
        if !matches!(keyword, Some("revert" | "throw")) {
            return None;
        }
        let mut site = (source, span);
        for frame in step.frame.ancestors().take_while(|frame| frame.definition().is_some()) {
            let earlier = steps.range(..=at).rev().filter(|step| ptr::eq(&*step.frame, frame));
            let mut decisions = earlier.flat_map(|step| step.events.iter().rev()).filter_map(as_decision).peekable();
            // A helper that only reverts has no condition of its own.
            if decisions.peek().is_some() {
                return decisions.find(|it| it.statement.0 == site.0 && it.statement.1.contains(site.1)).cloned();
            }
            site = frame.call_site?;
        }
        None
    }
}

fn message_of(step: &SourceStep) -> Option<&Frame> {
    step.frame.message().map(|(frame, _)| frame)
}

fn has_succeeded(message: &Frame) -> bool {
    message.ending().is_some_and(|ending| ending.success)
}

/// The last step of the last callee of the call that ends with step `last`, if the callee's failure is the cause of its own.
fn failed_callee(steps: &VecDeque<SourceStep>, last: usize) -> Option<usize> {
    let message = message_of(&steps[last])?;
    let inner = steps.range(..last).rposition(|step| message_of(step).is_some_and(|it| !ptr::eq(it, message)))?;
    let callee = message_of(&steps[inner]).filter(|callee| callee.depth > message.depth && !has_succeeded(callee))?;
    let has_same_output = callee.ending()?.output == message.ending()?.output;
    let is_in_same_statement =
        steps.range(inner + 1..=last).all(|step| matches!(step.kind, StepKind::Resumed | StepKind::Exit));
    let is_checked = steps[last].events.iter().any(|event| as_decision(event).is_some());
    let has_source = matches!(steps[inner].frame.callee, Callee::Code { .. });
    (has_same_output || is_in_same_statement && (has_source || !is_checked)).then_some(inner)
}

fn as_decision(event: &Event) -> Option<&Decision> {
    if let Event::Decided(decision) = event { Some(decision) } else { None }
}

fn inputs_of(decision: &Decision) -> Vec<Input> {
    latest_first(decision.clauses.iter().flat_map(|clause| clause.inputs.iter().copied()).collect())
}

/// The writes that the conditions in a statement, and in the functions that it calls, have read.
fn inputs_of_statement(steps: &VecDeque<SourceStep>, last: usize) -> Vec<Input> {
    let frame = &steps[last].frame;
    let is_start = |step: &SourceStep| ptr::eq(&*step.frame, &**frame) && step.kind == StepKind::Statement;
    let first = steps.range(..=last).rposition(is_start).unwrap_or(0);
    let message = message_of(&steps[last]).map(ptr::from_ref);
    let own = steps.range(first..=last).filter(|step| message_of(step).map(ptr::from_ref) == message);
    latest_first(own.flat_map(|step| &step.events).filter_map(as_decision).flat_map(inputs_of).collect())
}
