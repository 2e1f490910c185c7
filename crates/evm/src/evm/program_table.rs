//! A [`Table`] holds the recorder's precomputed lookup tables for one program.

use super::decide::ConditionTable;
use crate::code::{Exit, Program, WordOrigin};
use revm::bytecode::opcode;
use std::{
    cell::RefCell,
    sync::{Arc, Weak},
};

/// Sentinel for a missing index.
pub(super) const NONE: u32 = u32::MAX;

/// The facts about a program that instruments look up, by byte offset.
#[derive(Debug)]
pub(super) struct Table {
    /// The site index of a comparison that feeds a branch condition, or [`NONE`].
    pub(super) site: Vec<u32>,
    /// The index into `branches` of a JUMPI, or [`NONE`].
    pub(super) branch: Vec<u32>,
    pub(super) branches: Vec<BranchSite>,
    pub(super) conditions: ConditionTable,
    /// The block that starts at an offset, or [`NONE`].
    pub(super) block: Vec<u32>,
    /// Whether a REVERT raises a panic that originates in this program.
    pub(super) panic: Vec<bool>,
    pub(super) sites: u32,
}

/// A JUMPI.
#[derive(Debug)]
pub(super) struct BranchSite {
    /// The origin of the word that it tests.
    pub(super) tested: WordOrigin,
    /// Whether the fall-through block lacks a JUMPDEST, so that the JUMPI has to record its entry.
    pub(super) falls_through: bool,
    /// Whether the JUMPI maps to source code.
    pub(super) in_source: bool,
}

impl Table {
    /// The table of a program. The executors of a thread share it, since each experiment has an executor of its own.
    pub(super) fn of(program: &Arc<Program>) -> Arc<Self> {
        thread_local! {
            static TABLES: RefCell<Vec<(Weak<Program>, Weak<Table>)>> = RefCell::default();
        }
        TABLES.with_borrow_mut(|tables| {
            tables.retain(|(_, table)| table.strong_count() > 0);
            let known = tables.iter().find(|(known, _)| known.as_ptr() == Arc::as_ptr(program));
            known.and_then(|(_, table)| table.upgrade()).unwrap_or_else(|| {
                let table = Arc::new(Self::new(program));
                tables.push((Arc::downgrade(program), Arc::downgrade(&table)));
                table
            })
        })
    }

    fn new(program: &Program) -> Self {
        let size = program.read_length();
        let mut site = vec![NONE; size];
        for (index, pc) in program.sites.iter().enumerate() {
            site[*pc as usize] = index as u32;
        }
        let mut table = Self {
            conditions: ConditionTable::new(program, |pc| Some(site[pc as usize]).filter(|site| *site != NONE)),
            site,
            branch: vec![NONE; size],
            branches: Vec::new(),
            block: vec![NONE; size],
            panic: vec![false; size],
            sites: program.sites.len() as u32,
        };
        for (pc, tested) in &program.conditions.branches {
            table.branch[*pc as usize] = table.branches.len() as u32;
            let falls_through = program.code.get(*pc as usize + 1) != Some(&opcode::JUMPDEST);
            table.branches.push(BranchSite { tested: *tested, falls_through, in_source: program.is_in_source(*pc) });
        }
        for (index, block) in program.blocks.iter().enumerate() {
            table.block[block.start as usize] = index as u32;
            if block.exit == Exit::Revert && program.is_panic(block) {
                table.panic[block.last as usize] = true;
            }
        }
        table
    }
}
