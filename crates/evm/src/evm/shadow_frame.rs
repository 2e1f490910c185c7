//! The symbolic state of one call [`Frame`].

use super::formula::NodeId;
use std::collections::BTreeMap;

/// Input-dependent words, by byte offset. Stale entries are detected on load, by comparison with the concrete value.
pub(crate) type Words = BTreeMap<usize, NodeId>;

/// The parts of a call that depend on inputs.
#[derive(Debug, Clone, Default)]
pub struct Message {
    pub data: Words,
    pub value: Option<NodeId>,
    pub sender: Option<NodeId>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Frame {
    pub(super) message: Message,
    pub(super) stack: Vec<Option<NodeId>>,
    pub(super) memory: Words,
    /// The memory offset for the return data of the pending subcall.
    pub(super) output_at: usize,
}
