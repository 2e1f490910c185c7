//! Where each command of a debugger stops in a trace. All of them cross transactions, and stop at the ends of the run.

use bellwether_trace::{DefinitionKind, Frame, Position, SourceStep, SourceTrace, StepKind};
use std::ptr;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Move {
    Into,
    Over,
    Out,
    Back,
    Continue,
    ContinueBack,
}

impl Move {
    pub(super) fn of_command(command: &str) -> Option<Self> {
        match command {
            "stepIn" => Some(Self::Into),
            "next" => Some(Self::Over),
            "stepOut" => Some(Self::Out),
            "stepBack" => Some(Self::Back),
            "continue" => Some(Self::Continue),
            "reverseContinue" => Some(Self::ContinueBack),
            _ => None,
        }
    }

    pub(super) fn is_backwards(self) -> bool {
        matches!(self, Self::Back | Self::ContinueBack)
    }

    /// The steps with a statement in its direction, the nearest first.
    pub(super) fn candidates(self, trace: &SourceTrace, from: Position) -> Vec<Position> {
        let located = trace.positions().filter(|position| trace.step(*position).range.is_some());
        match self.is_backwards() {
            true => located.rev().filter(|position| *position < from).collect(),
            false => located.filter(|position| *position > from).collect(),
        }
    }

    /// Whether a step ends this move, apart from breakpoints.
    pub(super) fn ends_at(self, from: &SourceStep, step: &SourceStep) -> bool {
        let own = function_of(&from.frame);
        let other = function_of(&step.frame);
        let is_inside =
            |outer: &Frame, inner: &Frame| !ptr::eq(outer, inner) && inner.ancestors().any(|it| ptr::eq(it, outer));
        let is_in_transaction =
            || other.ancestors().last().map(ptr::from_ref) == own.ancestors().last().map(ptr::from_ref);
        let starts = matches!(step.kind, StepKind::Statement | StepKind::Exit);
        match self {
            Self::Into => starts,
            Self::Over => starts && !is_inside(own, other),
            // The statement before may be a call, which is skipped as a whole.
            Self::Back if is_in_transaction() => starts && (ptr::eq(own, other) || is_inside(other, own)),
            Self::Back => starts && other.ancestors().all(|frame| frame.call_site.is_none()),
            Self::Out => !ptr::eq(own, other) && !is_inside(own, other),
            Self::Continue | Self::ContinueBack => false,
        }
    }
}

/// A modifier counts as a part of its function.
fn function_of(frame: &Frame) -> &Frame {
    let is_modifier = |frame: &&Frame| frame.definition().is_some_and(|it| it.kind == DefinitionKind::Modifier);
    frame.ancestors().find(|frame| !is_modifier(frame)).unwrap_or(frame)
}
