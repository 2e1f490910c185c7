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
    /// The table of a program. Programs with the same code share one, as most do in the base and in consecutive builds.
    pub(super) fn of(program: &Program) -> Arc<Self> {
        let kept: Arc<Arc<Self>> = program.analysis(|| Self::find_or_make(program));
        Arc::clone(&*kept)
    }

    fn find_or_make(program: &Program) -> Arc<Self> {
        static ALIVE: Mutex<Vec<Weak<Table>>> = Mutex::new(Vec::new());
        let known = ALIVE.lock().iter().filter_map(Weak::upgrade).find(|table| table.fits(program));
        if let Some(table) = known {
            return table;
        }
        let table = Arc::new(Self::new(program));
        let mut alive = ALIVE.lock();
        alive.retain(|known| known.strong_count() > 0);
        alive.push(Arc::downgrade(&table));
        table
    }

    /// Whether a program has the table's code, and its source map places the same branches in the source.
    fn fits(&self, program: &Program) -> bool {
        let mut branches = program.conditions.branches.keys().zip(&self.branches);
        Arc::ptr_eq(&self.conditions.code, &program.disassembly)
            && branches.all(|(pc, site)| site.in_source == program.is_in_source(*pc))
    }

    fn new(program: &Program) -> Self {
        let site = OffsetIndex::new(program.sites.iter().copied());
        let conditions = ConditionTable::new(&program.disassembly, |pc| site.get(pc as usize));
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::code::Stage;
    use bellwether_source::compile::{Bytecode, ContractId, Jump, SourceElement, SourceId, Span};

    /// A branch, whose instructions each have a range of their own in `source`.
    fn program(source: Option<SourceId>) -> Program {
        let code = vec![opcode::CALLVALUE, opcode::PUSH1, 4, opcode::JUMPI, opcode::JUMPDEST];
        let map = (0..4).map(|end| SourceElement { source, span: Span::new(0, end), jump: Jump::Regular }).collect();
        Program::new(ContractId(0), Stage::Runtime, &Bytecode { code: code.into(), links: Vec::new(), map })
    }

    #[test]
    fn programs_share_a_table_unless_their_maps_disagree() {
        let programs = [Some(SourceId(0)), Some(SourceId(1)), None].map(program);
        let [one, same, other] = programs.each_ref().map(Table::of);
        assert!(Arc::ptr_eq(&one, &same));
        assert!(one.branches[0].in_source && !other.branches[0].in_source);
    }
}
