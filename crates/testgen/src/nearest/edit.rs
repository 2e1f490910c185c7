//! An [`Edit`] is a new test as [`Line`]s, with the test that it is most like.

use super::{
    line::{Line, completed, cost},
    model::Model,
    recorded::{Known, Suite},
};
use alloy_primitives::Address;

#[derive(Debug, Clone)]
pub(crate) struct Edit {
    /// The test that it is most like.
    pub(crate) model: Option<Model>,
    /// With all declarations that they need.
    pub(crate) lines: Vec<Line>,
    pub(crate) known: Vec<Known>,
    /// The sender of a prank that `setUp()` leaves open.
    pub(crate) open_prank: Option<Address>,
    /// The [`cost`] of its lines.
    pub(super) cost: usize,
}

impl Edit {
    pub(super) fn new(suite: &Suite, lines: &[Line]) -> Option<Self> {
        let model = Model::of(suite, lines, lines.last()?.function(&suite.world)?);
        Some(Self {
            model,
            lines: completed(suite, lines)?,
            known: suite.known.clone(),
            open_prank: suite.open_prank,
            cost: cost(suite, lines),
        })
    }

    /// Whether its model calls the failing function.
    pub(super) fn is_near(&self) -> bool {
        self.model.as_ref().is_some_and(|model| model.calls_last)
    }

    /// Whether it differs so little from its model that a reader can compare them.
    pub(super) fn is_like_model(&self) -> bool {
        self.model.as_ref().is_some_and(|model| model.difference.is_some())
    }

    /// The same, with the calls of a last helper written out.
    pub(crate) fn with_last_unrolled(&self) -> Option<Self> {
        let (Line::Kept(helper), earlier) = self.lines.split_last()? else { return None };
        let lines = earlier.iter().cloned().chain(helper.calls.iter().cloned().map(Line::Added)).collect();
        helper.call.is_none().then(|| Self { lines, ..self.clone() })
    }
}
