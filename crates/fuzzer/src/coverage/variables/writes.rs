//! [`CompiledWrites`] maps the writes of a check's variables to a contract's code, and finds those without an effect.

use crate::session::tallies::write_effects::WriteEffects;
use bellwether_evm::code::{BlockId, ProgramId, Stage};
use bellwether_source::compile::{Build, ContractId, SourceRange};
use bellwether_world::harness::Harness;
use revm::bytecode::opcode;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub(super) struct CompiledWrites {
    /// `None` if there are no writes.
    program: Option<ProgramId>,
    writes: BTreeMap<SourceRange, Code>,
}

#[derive(Debug, Default)]
struct Code {
    blocks: BTreeSet<BlockId>,
    /// Whether it has an `SSTORE` of its own, and not only a call of a routine that the compiler shares between writes.
    has_store: bool,
}

/// A write that has never changed the stored value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct IdleWrite {
    range: SourceRange,
    has_run: bool,
}

impl CompiledWrites {
    pub(super) fn of(harness: &Harness, contract: ContractId, writes: &BTreeSet<SourceRange>) -> Self {
        let id = harness.programs.id(contract, Stage::Runtime);
        let program = harness.programs.get(id);
        let mut compiled = BTreeMap::<SourceRange, Code>::new();
        for block in program.code_blocks() {
            for instruction in program.instructions_of(program.block(block)) {
                let Some(range) = program.range(instruction.pc).filter(|range| writes.contains(range)) else {
                    continue;
                };
                let code = compiled.entry(range).or_default();
                code.blocks.insert(block);
                code.has_store |= instruction.opcode == opcode::SSTORE;
            }
        }
        Self { program: (!compiled.is_empty()).then_some(id), writes: compiled }
    }

    /// The writes without an effect, apart from those that are proved unreachable.
    pub(super) fn idle(
        &self,
        harness: &Harness,
        effects: &WriteEffects,
        is_unreachable: impl Fn(BlockId) -> bool,
    ) -> BTreeMap<SourceRange, IdleWrite> {
        let Some(own) = self.program else { return BTreeMap::new() };
        // Contracts with the same code are recorded as either.
        let programs = [own, harness.programs.first_like(own)];
        // An heir runs the same write, and the same checks on it.
        let stores = effects.effective.iter().filter_map(|(program, pc)| {
            harness.programs.find(if programs.contains(program) { own } else { *program })?.range(*pc)
        });
        let effective = BTreeSet::from_iter(stores.filter(|range| self.writes.contains_key(range)));
        let mut idle = BTreeMap::new();
        for (range, Code { blocks, has_store }) in &self.writes {
            let ran_with_change = |program: &_| blocks.iter().copied().any(effects.ran_with_change.of(*program));
            let has_effect = effective.contains(range) || !has_store && programs.iter().any(ran_with_change);
            let has_run = programs.iter().any(|program| blocks.iter().copied().any(effects.ran.of(*program)));
            // A library has branches that its user never needs, such as the one that burns tokens.
            let is_unused = !has_run
                && (harness.build.source(range.0).foreign || blocks.iter().all(|block| is_unreachable(*block)));
            if !has_effect && !is_unused {
                idle.insert(*range, IdleWrite { range: *range, has_run });
            }
        }
        idle
    }
}

impl IdleWrite {
    pub(crate) fn describe(self, build: &Build) -> String {
        let (source, span) = self.range;
        let source = build.source(source);
        let function = source.semantics.function_at(span).filter(|function| !function.name.is_empty());
        let within = function.map(|function| format!(" in `{}`", function.name)).unwrap_or_default();
        let what = if self.has_run { "has never changed the stored value" } else { "has not run in a successful call" };
        format!("the write{within} at {}:{} {what}", source.name, source.lines.line(span.start))
    }
}
