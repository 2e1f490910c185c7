//! [`Paused`] is the whole machine at one step. A trace does not keep that: the transaction runs again up to the step.

use crate::model::Frame;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::{code::Program, evm::Snapshot};
use bellwether_source::compile::SourceRange;
use std::{collections::BTreeMap, sync::Arc};

pub(crate) type TransientSlots = BTreeMap<(Address, U256), U256>;

#[derive(Debug)]
pub struct Paused {
    pub(crate) transaction: usize,
    /// The number of the step, with the omitted steps counted.
    pub(crate) step: usize,
    pub(crate) state: Snapshot,
    pub(crate) transient: TransientSlots,
    /// The open calls of accounts, the outermost first.
    pub(crate) calls: Vec<PausedCall>,
}

#[derive(Debug, Clone)]
pub(crate) struct PausedCall {
    pub(crate) frame: Arc<Frame>,
    pub(crate) program: Option<Arc<Program>>,
    pub(crate) stack: Vec<U256>,
    pub(crate) memory: Vec<u8>,
    pub(crate) calldata: Bytes,
    /// The state at its start.
    pub(crate) before: Option<Snapshot>,
    /// Its open functions and modifiers, the outermost first.
    pub(crate) functions: Vec<PausedFunction>,
}

#[derive(Debug, Clone)]
pub(crate) struct PausedFunction {
    pub(crate) frame: Arc<Frame>,
    pub(crate) statement: Option<SourceRange>,
    /// The position of each variable in the stack, where it is known.
    pub(crate) positions: Vec<Option<usize>>,
}

impl Paused {
    /// The call stack, the innermost frame first, each with its running statement. A call of an account is listed only if it has
    /// no function with source.
    pub fn frames(&self) -> Vec<(&Arc<Frame>, Option<SourceRange>)> {
        let frames = self.functions().map(|(call, function)| match function {
            Some(function) => (&function.frame, function.statement),
            None => (&call.frame, None),
        });
        frames.collect()
    }

    /// In the order of [`frames`](Self::frames).
    pub(crate) fn functions(&self) -> impl Iterator<Item = (&PausedCall, Option<&PausedFunction>)> {
        self.calls.iter().rev().flat_map(|call| {
            let bare = call.functions.is_empty().then_some((call, None));
            call.functions.iter().rev().map(move |function| (call, Some(function))).chain(bare)
        })
    }
}
