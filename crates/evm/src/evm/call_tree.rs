//! A [`CallTree`] holds the nested calls of one transaction, each with its storage accesses and logs. It records them
//! without interpreting them.

use crate::code::ProgramId;
use alloy_primitives::{Address, Bytes, Log, U256};
use std::{collections::BTreeSet, sync::Arc};

/// The most calls recorded per transaction. Heuristic, meant to exceed any real transaction.
const MAX_CALLS: usize = 4096;
/// The most storage accesses recorded per transaction. Heuristic.
const MAX_ACCESSES: usize = 4096;
/// The most logs recorded per transaction. Heuristic.
const MAX_LOGS: usize = 4096;
/// Bytes of calldata and log data recorded per transaction: a loop can send a megabyte for the gas of a call.
const MAX_BYTES: usize = 1 << 22;

/// How code was called.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallKind {
    /// CALL, or the transaction itself.
    Call,
    /// CALLCODE
    CallCode,
    /// DELEGATECALL
    Delegate,
    /// STATICCALL
    Static,
    /// CREATE or CREATE2, or the transaction itself.
    Create,
}

/// A read or a write of a slot in the storage of the call's target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StorageAccess {
    /// The slot.
    pub slot: U256,
    /// The word that was stored there; `None` for a read.
    pub stored: Option<U256>,
}

/// One call of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallNode {
    /// The parent's index in [`CallTree::nodes`]; `None` for the top-level call, or if the parent was not recorded.
    pub parent: Option<usize>,
    /// The call depth: 0 for the top-level call.
    pub depth: u32,
    /// How the code was called.
    pub kind: CallKind,
    /// The account that called.
    pub caller: Address,
    /// The account whose storage and balance the code works on; zero for a creation that could not start.
    pub target: Address,
    /// The account whose code runs. It differs from `target` for DELEGATECALL and CALLCODE.
    pub code: Address,
    /// CALLVALUE, in wei. A DELEGATECALL inherits its parent's value.
    pub value: U256,
    /// Its calldata; empty for a creation, or if the tree's byte limit was reached.
    pub input: Bytes,
    /// Whether it succeeded.
    pub success: bool,
    /// Its revert data, or in a detailed run also its return data; empty if the tree's byte limit was reached.
    pub output: Bytes,
    /// The call's storage accesses, in order, excluding subcalls.
    pub storage: Vec<StorageAccess>,
    /// The call's logs, in order, excluding subcalls.
    pub logs: Vec<Log>,
}

impl CallNode {
    /// The first four bytes of the calldata: the function that was called.
    pub fn selector(&self) -> Option<[u8; 4]> {
        self.input.first_chunk().copied()
    }
}

/// An event within a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallEvent {
    /// A subcall, as an index into [`CallTree::nodes`].
    Call(usize),
    /// A storage access, as an index into [`CallNode::storage`].
    Storage(usize),
    /// A log, as an index into [`CallNode::logs`].
    Log(usize),
}

/// The creation of a contract of the build.
#[derive(Debug, Clone)]
pub struct Constructor {
    /// Its index in [`CallTree::nodes`].
    pub call: usize,
    pub program: ProgramId,
    /// The encoded arguments.
    pub arguments: Bytes,
}

/// The calls of one transaction.
#[derive(Debug, Default)]
pub struct CallTree {
    nodes: Vec<CallNode>,
    pub constructors: Vec<Constructor>,
    /// The events with their call indices, in order; empty unless `keeps_events`.
    events: Vec<(usize, CallEvent)>,
    keeps_events: bool,
    /// The revert data of the last failed `vm.assert*`. Recorded even if all instruments are off.
    pub failed_assertion: Option<Bytes>,
    /// The contracts, as `FILE:NAME`, whose upgrade validation this transaction or an earlier one skipped.
    pub unvalidated: Option<Arc<BTreeSet<String>>>,
    /// Whether this transaction skipped one.
    pub skips_validation: bool,
    lacks_calls: bool,
    accesses: usize,
    logs: usize,
    bytes: usize,
}

impl CallTree {
    /// The calls in pre-order.
    pub fn nodes(&self) -> &[CallNode] {
        &self.nodes
    }

    /// Whether calls were left out because the tree was full.
    pub fn lacks_calls(&self) -> bool {
        self.lacks_calls
    }

    /// Whether a call's effects persist: neither it nor an ancestor failed.
    pub fn lasts(&self, index: usize) -> bool {
        let mut around = std::iter::successors(Some(index), |index| self.nodes[*index].parent);
        around.all(|index| self.nodes[index].success)
    }

    /// The ordered events of each call, by call index. Recorded only in a detailed run.
    pub fn events(&self) -> Vec<Vec<CallEvent>> {
        let mut events = vec![Vec::new(); self.nodes.len()];
        for (call, event) in &self.events {
            events[*call].push(*event);
        }
        events
    }

    /// Sets whether the order of events is recorded.
    pub(super) fn keep_events(&mut self, keeps_events: bool) {
        self.keeps_events = keeps_events;
    }

    fn record(&mut self, call: usize, event: CallEvent) {
        if self.keeps_events {
            self.events.push((call, event));
        }
    }

    pub(super) fn clear(&mut self) {
        self.nodes.clear();
        self.constructors.clear();
        self.events.clear();
        self.failed_assertion = None;
        self.lacks_calls = false;
        (self.unvalidated, self.skips_validation) = (None, false);
        (self.accesses, self.logs, self.bytes) = (0, 0, 0);
    }

    /// Whether `bytes` more fit within the byte limit.
    pub(super) fn has_room_for(&self, bytes: usize) -> bool {
        bytes <= MAX_BYTES - self.bytes
    }

    /// Records the start of a call. `None` if the tree is full.
    pub(super) fn open(&mut self, call: CallNode) -> Option<usize> {
        if self.nodes.len() >= MAX_CALLS || !self.has_room_for(call.input.len()) {
            self.lacks_calls = true;
            return None;
        }
        self.bytes += call.input.len();
        let (index, parent) = (self.nodes.len(), call.parent);
        self.nodes.push(call);
        if let Some(parent) = parent {
            self.record(parent, CallEvent::Call(index));
        }
        Some(index)
    }

    /// Records a call's result and output.
    pub(super) fn close(&mut self, index: usize, success: bool, output: &Bytes) {
        self.nodes[index].success = success;
        if (!success || self.keeps_events) && self.has_room_for(output.len()) {
            self.bytes += output.len();
            self.nodes[index].output.clone_from(output);
        }
    }

    pub(super) fn add_access(&mut self, index: usize, access: StorageAccess) {
        if self.accesses < MAX_ACCESSES {
            self.accesses += 1;
            self.nodes[index].storage.push(access);
            self.record(index, CallEvent::Storage(self.nodes[index].storage.len() - 1));
        }
    }

    pub(super) fn add_log(&mut self, index: usize, log: &Log) {
        let bytes = log.data.data.len();
        if self.logs < MAX_LOGS && self.has_room_for(bytes) {
            self.logs += 1;
            self.bytes += bytes;
            self.nodes[index].logs.push(log.clone());
            self.record(index, CallEvent::Log(self.nodes[index].logs.len() - 1));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::LogData;

    fn call(parent: Option<usize>, input: Bytes) -> CallNode {
        let (caller, target, code) = Default::default();
        CallNode {
            parent,
            depth: parent.map_or(0, |parent| parent as u32 + 1),
            kind: CallKind::Call,
            caller,
            target,
            code,
            value: U256::ZERO,
            input,
            success: false,
            output: Bytes::new(),
            storage: Vec::new(),
            logs: Vec::new(),
        }
    }

    #[test]
    fn effects_persist_unless_an_ancestor_fails() {
        let mut tree = CallTree::default();
        for (parent, success) in [(None, true), (Some(0), false), (Some(1), true), (Some(0), true)] {
            let index = tree.open(call(parent, Bytes::new())).unwrap();
            tree.close(index, success, &Bytes::new());
        }
        assert_eq!([0, 1, 2, 3].map(|index| tree.lasts(index)), [true, false, false, true]);
    }

    #[test]
    fn event_order_is_recorded_on_request() {
        let (log, access) = (Log::default(), StorageAccess { slot: U256::ZERO, stored: None });
        let events = |keeps: bool| {
            let mut tree = CallTree::default();
            tree.keep_events(keeps);
            tree.open(call(None, Bytes::new()));
            tree.add_access(0, access);
            tree.open(call(Some(0), Bytes::new()));
            tree.add_access(1, access);
            tree.add_log(0, &log);
            tree.add_access(0, access);
            tree.events()
        };
        use CallEvent::{Call, Log as Logged, Storage};
        assert_eq!(events(true), [vec![Storage(0), Call(1), Logged(0), Storage(1)], vec![Storage(0)]]);
        assert_eq!(events(false), [vec![], vec![]]);
    }

    #[test]
    fn a_tree_is_bounded() {
        let mut tree = CallTree::default();
        let (log, access) = (Log::default(), StorageAccess { slot: U256::ZERO, stored: None });
        for _ in 0..2 * MAX_CALLS {
            tree.open(call(None, Bytes::new()));
            tree.add_access(0, access);
            tree.add_log(0, &log);
        }
        assert_eq!(tree.nodes().len(), MAX_CALLS);
        assert!(tree.lacks_calls());
        assert_eq!((tree.nodes()[0].storage.len(), tree.nodes()[0].logs.len()), (MAX_ACCESSES, MAX_LOGS));

        tree.clear();
        let half = Bytes::from(vec![0; MAX_BYTES / 2 + 1]);
        assert!(tree.open(call(None, half.clone())).is_some());
        assert!(tree.open(call(None, half.clone())).is_none(), "no room for a second half");
        tree.add_log(0, &Log { data: LogData::new_unchecked(Vec::new(), half), ..Log::default() });
        assert_eq!(tree.nodes()[0].logs, []);
    }
}
