//! The symbolic state of one call [`Frame`].

use super::formula::NodeId;
use std::collections::BTreeMap;

/// Words that depend on inputs, by byte offset. A stale one is recognised by its value when it is loaded.
pub(crate) type Words = BTreeMap<usize, NodeId>;

/// The parts of a call that depend on inputs.
#[derive(Debug, Clone, Default)]
pub struct Message {
    pub data: Words,
    pub value: Option<NodeId>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Frame {
    pub(super) message: Message,
    pub(super) stack: Vec<Option<NodeId>>,
    pub(super) memory: Words,
    /// Where the output of the open call goes.
    pub(super) output_at: usize,
}
