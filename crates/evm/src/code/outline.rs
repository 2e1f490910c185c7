//! A [`ProgramOutline`] groups a program's blocks by source line, and its blocks and branches by function. It is static
//! and holds no coverage.

use super::{
    block::BlockId,
    lines::{Line, Lines},
    program::{Program, ProgramId},
    programs::Programs,
};
use alloy_primitives::map::HashMap;
use bellwether_source::compile::{Build, NodeKind, SourceId, SourceRange, Span};
use revm::bytecode::opcode;
use std::collections::{BTreeMap, BTreeSet};

/// The lines and functions of a program.
#[derive(Debug, Default)]
pub struct ProgramOutline {
    /// The blocks of each line with code; see [`Lines::blocks`].
    pub lines: BTreeMap<Line, Vec<BlockId>>,
    /// The functions and modifiers that have code in the program, in source order.
    pub functions: Vec<FunctionOutline>,
}

/// The code of a function or a modifier in one program.
#[derive(Debug, PartialEq, Eq)]
pub struct FunctionOutline {
    /// Its definition.
    pub definition: SourceRange,
    /// The blocks with instructions that map to the function, in order.
    pub blocks: Vec<BlockId>,
    /// The pcs of its user-written JUMPIs, in order.
    pub branches: Vec<u32>,
}

impl FunctionOutline {
    /// Whether a run that `entered` these blocks executed the function. The optimizer shares blocks between functions,
    /// so only the entry block counts or, if the function was inlined, a block of its body.
    pub fn ran(&self, program: &Program, entered: impl Fn(BlockId) -> bool) -> bool {
        let mut entries = self.blocks.iter().filter(|block| program.function_entries().contains(block)).peekable();
        if entries.peek().is_some() {
            return entries.any(|block| entered(*block));
        }
        let (source, whole) = self.definition;
        let is_of_body = |block: &&BlockId| {
            let mut ranges = program
                .instructions_of(program.block(**block))
                .iter()
                .filter_map(|instruction| program.range(instruction.pc));
            ranges.any(|(of, span)| of == source && span != whole && whole.contains(span))
        };
        self.blocks.iter().filter(|block| entered(**block)).any(|block| is_of_body(&block))
    }
}

impl ProgramOutline {
    /// Outlines a program of a build.
    pub fn of(build: &Build, programs: &Programs, id: ProgramId) -> Self {
        let lines = Lines::of(build, programs).blocks(id);
        Self { lines, functions: functions(build, programs.get(id)) }
    }

    /// For each line, the minimum (best) state of its blocks. Skips lines for which `state_of` gives none.
    pub fn line_states<S: Ord>(&self, state_of: impl Fn(BlockId) -> Option<S>) -> impl Iterator<Item = (Line, S)> {
        let best = move |blocks: &Vec<BlockId>| blocks.iter().filter_map(|block| state_of(*block)).min();
        self.lines.iter().filter_map(move |(line, blocks)| Some((*line, best(blocks)?)))
    }
}

fn functions(build: &Build, program: &Program) -> Vec<FunctionOutline> {
    let mut definitions: HashMap<SourceId, Vec<Span>> = HashMap::default();
    let mut function_at = |(source, span): SourceRange| {
        let spans = definitions.entry(source).or_insert_with(|| definitions_in(build, source));
        // Function spans do not overlap.
        let at = spans.partition_point(|function| function.start <= span.start).checked_sub(1)?;
        spans[at].contains(span).then_some((source, spans[at]))
    };
    let mut found: BTreeMap<SourceRange, (BTreeSet<BlockId>, Vec<u32>)> = BTreeMap::new();
    for block in program.code_blocks() {
        for instruction in program.instructions_of(program.block(block)) {
            let Some(function) = program.range(instruction.pc).and_then(&mut function_at) else { continue };
            let (blocks, branches) = found.entry(function).or_default();
            blocks.insert(block);
            if instruction.opcode == opcode::JUMPI && program.source_jumps(build).binary_search(&instruction.pc).is_ok()
            {
                branches.push(instruction.pc);
            }
        }
    }
    let outline = |(definition, (blocks, branches)): (SourceRange, (BTreeSet<BlockId>, Vec<u32>))| FunctionOutline {
        definition,
        blocks: blocks.into_iter().collect(),
        branches,
    };
    found.into_iter().map(outline).collect()
}

/// The functions and modifiers that a source defines, in order.
fn definitions_in(build: &Build, source: SourceId) -> Vec<Span> {
    let nodes = build.source(source).semantics.nodes.iter();
    let is_function = |kind| matches!(kind, NodeKind::Function | NodeKind::Modifier);
    let mut spans: Vec<Span> = nodes.filter(|node| is_function(node.kind)).map(|node| node.span).collect();
    spans.sort_unstable();
    spans
}
