//! A [`Table`] holds the recorder's precomputed lookup tables for one program.

use super::decide::{ConditionTable, PlainTest};
use crate::code::{Exit, OffsetIndex, Program, WordOrigin};
use parking_lot::Mutex;
use revm::bytecode::opcode;
use std::sync::{Arc, Weak};

/// Sentinel for a missing index.
pub(super) const NONE: u32 = u32::MAX;

/// The facts about a program that instruments look up, by byte offset.
#[derive(Debug)]
pub(super) struct Table {
    /// The site index of a comparison that feeds a branch condition.
    pub(super) site: OffsetIndex,
    /// The index into `branches` of a JUMPI.
    pub(super) branch: OffsetIndex,
    pub(super) branches: Vec<BranchSite>,
    pub(super) conditions: ConditionTable,
    /// The block that starts at an offset.
    pub(super) block: OffsetIndex,
    /// The REVERTs that raise a panic that originates in this program.
    pub(super) panic: OffsetIndex,
    pub(super) sites: u32,
}

/// A JUMPI.
#[derive(Debug)]
pub(super) struct BranchSite {
    /// The origin of the word that it tests.
    pub(super) tested: WordOrigin,
    pub(super) plain: Option<PlainTest>,
    /// Whether the fall-through block lacks a JUMPDEST, so that the JUMPI has to record its entry.
    pub(super) falls_through: bool,
    /// Whether the JUMPI maps to source code.
    pub(super) in_source: bool,
}

impl Table {
    /// The table of a program, which all executors and all builds with that program share.
    pub(super) fn of(program: &Arc<Program>) -> Arc<Self> {
        static TABLES: Mutex<Vec<(Weak<Program>, Arc<Table>)>> = Mutex::new(Vec::new());
        if let Some((_, table)) = TABLES.lock().iter().find(|(known, _)| known.as_ptr() == Arc::as_ptr(program)) {
            return table.clone();
        }
        let table = Arc::new(Self::new(program));
        let mut tables = TABLES.lock();
        tables.retain(|(known, _)| known.strong_count() > 0);
        tables.push((Arc::downgrade(program), table.clone()));
        table
    }

    fn new(program: &Program) -> Self {
        let site = OffsetIndex::new(program.sites.iter().copied());
        let conditions = ConditionTable::new(program, |pc| site.get(pc as usize));
        let branches = program.conditions.branches.iter().map(|(&pc, &tested)| BranchSite {
            tested,
            plain: conditions.plain(tested),
            falls_through: program.code.get(pc as usize + 1) != Some(&opcode::JUMPDEST),
            in_source: program.is_in_source(pc),
        });
        let panics = program.blocks.iter().filter(|block| block.exit == Exit::Revert && program.is_panic(block));
        Self {
            site,
            branch: OffsetIndex::new(program.conditions.branches.keys().copied()),
            branches: branches.collect(),
            conditions,
            block: OffsetIndex::new(program.blocks.iter().map(|block| block.start)),
            panic: OffsetIndex::new(panics.map(|block| block.last)),
            sites: program.sites.len() as u32,
        }
    }
}
