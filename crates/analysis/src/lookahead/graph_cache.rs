//! Keeps the control-flow graphs of recently analysed code. A graph depends only on its bytecode, so all sessions and builds of a
//! process share it, and a save analyses only the programs that it changed.

use super::{
    code::Code,
    control_flow::{ControlFlowGraph, Precision},
    domain::Words,
};
use alloy_primitives::Bytes;
use bellwether_evm::code::{Program, Stage};
use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};

/// The memory beyond which the least recently used graphs are dropped. Heuristic.
const MAX_BYTES: usize = 8 << 20;

/// The graphs, the most recently used first. Each is built outside the lock.
static GRAPHS: Mutex<Vec<(Key, Slot)>> = Mutex::new(Vec::new());

type Slot = Arc<Cached>;

#[derive(Default)]
struct Cached {
    /// Held by the thread that builds the graph.
    building: Mutex<()>,
    graph: OnceLock<Arc<ControlFlowGraph>>,
}

/// Everything that a graph depends on.
#[derive(PartialEq, Eq)]
struct Key {
    /// The source map decides how much of the code is decoded.
    instructions: usize,
    stage: Stage,
    precision: Precision,
    loose: Vec<(usize, usize)>,
    code: Bytes,
}

/// The graph of a program whose deployed code may differ in the `loose` ranges. `None` if `stop` ended its analysis.
pub(super) fn graph_of(
    program: &Arc<Program>,
    loose: &[(usize, usize)],
    precision: Precision,
    stop: &dyn Fn() -> bool,
) -> Option<Arc<ControlFlowGraph>> {
    let (instructions, code) = (program.instructions.len(), program.code.clone());
    let slot = slot(Key { instructions, stage: program.stage, precision, loose: loose.to_vec(), code });
    let _building = slot.building.lock();
    if let Some(graph) = slot.graph.get() {
        return Some(graph.clone());
    }
    // With words of its own, the graph does not depend on earlier analyses.
    let mut words = Words::default();
    let graph = ControlFlowGraph::new(&Code::new(program.clone(), loose, &mut words), &mut words, precision, stop)?;
    Some(slot.graph.get_or_init(|| Arc::new(graph)).clone())
}

fn slot(key: Key) -> Slot {
    let mut graphs = GRAPHS.lock();
    let slot = graphs.iter().position(|(known, _)| *known == key).map(|at| graphs.remove(at).1).unwrap_or_default();
    let mut bytes = 0;
    graphs.retain(|(key, slot)| {
        bytes += key.code.len() + slot.graph.get().map_or(0, |graph| graph.bytes());
        bytes <= MAX_BYTES
    });
    graphs.insert(0, (key, Arc::clone(&slot)));
    slot
}
