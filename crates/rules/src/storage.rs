//! The [`Storage`] of a contract before a call, and the cells that the call has read.

use crate::{
    cells::{Cell, Cells},
    terms::Terms,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Observation, Snapshot};

pub(crate) struct Storage<'a> {
    pub(crate) terms: &'a Terms,
    pub(crate) cells: &'a Cells,
    pub(crate) account: Address,
    pub(crate) before: &'a Snapshot,
    pub(crate) observation: &'a Observation,
}

impl Storage<'_> {
    pub(crate) fn value(&self, cell: &Cell) -> U256 {
        cell.read(self.before.slot(self.account, cell.slot))
    }

    /// The known cells that the call read, in order.
    pub(crate) fn read_cells(&self) -> impl Iterator<Item = &Cell> {
        self.read_slots().flat_map(|slot| self.cells.in_slot(slot))
    }

    pub(crate) fn read_slots(&self) -> impl DoubleEndedIterator<Item = U256> {
        self.observation.reads.iter().filter(|read| read.address == self.account).map(|read| read.slot)
    }
}
