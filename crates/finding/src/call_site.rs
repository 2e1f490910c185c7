//! A failure in a dependency is shown at the nearest frame in the project's own code, which is where the author can fix it. The violation
//! keeps the dependency's line, so ids, baselines and ignores do not depend on this.

use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::{MAX_TRACE, Observation, TraceStep},
};
use bellwether_oracle::oracle::{Located, MergedCode, Place, PlaceKind, TracedFrames};
use bellwether_source::compile::{Jump, Node, NodeKind, Source};
use bellwether_world::harness::Harness;

/// The folders that forge, npm and Soldeer install into.
const DEPENDENCIES: [&str; 3] = ["lib", "node_modules", "dependencies"];

/// The project code that led to `place` in a detailed run; `None` if `place` is not in a dependency. For an external
/// call of an inherited function, returns the location of the inheriting contract's name.
pub(super) fn call_site(harness: &Harness, observation: &Observation, place: Place) -> Option<Place> {
    if !is_dependency(harness.build.source(place.source)) {
        return None;
    }
    let traced = || {
        let Site { mapped, frame, position } = walk(harness, observation.trace.iter().copied(), place)?;
        let frames = TracedFrames::of(harness, observation);
        let path = frames.path(frame, position).filter(|_| mapped.kind.is_some());
        Some(path.map_or(mapped, |path| MergedCode::default().original(&path, mapped)))
    };
    // A long trace is cut off, but each failure has the last blocks of its own frame.
    let recent =
        observation.failures.iter().rev().filter(|_| observation.trace.len() >= MAX_TRACE).find_map(|failure| {
            let blocks = failure.history.iter().copied().map(TraceStep::Block);
            walk(harness, std::iter::once(TraceStep::Enter(Some(failure.program))).chain(blocks), place)
        });
    let (source, span) = recent.map(|site| site.mapped).or_else(traced)?.range;
    Some(Place { source, span, kind: PlaceKind::Span })
}

fn is_dependency(source: &Source) -> bool {
    !source.is_test && is_installed(source)
}

/// Whether a file belongs to an installed package, including a test library.
pub(super) fn is_installed(source: &Source) -> bool {
    source.foreign && source.name.split('/').any(|folder| DEPENDENCIES.contains(&folder))
}

/// An expression, and the frame and block of the trace in which it ran.
#[derive(Clone, Copy)]
struct Site {
    mapped: Located,
    frame: usize,
    position: usize,
}

/// An external call in progress.
struct Frame {
    /// The number of frames that started before it.
    index: usize,
    /// The number of blocks that it has run.
    blocks: usize,
    program: Option<ProgramId>,
    /// The last expression of the project's own code in the frame itself, then in each internal call in progress.
    levels: Vec<Option<Site>>,
}

/// Follows the call stack along a trace. Returns the innermost project expression on the stack when `place` last ran.
fn walk(harness: &Harness, trace: impl Iterator<Item = TraceStep>, place: Place) -> Option<Site> {
    let (mut frames, mut started, mut site) = (Vec::new(), 0, None);
    for step in trace {
        match step {
            TraceStep::Enter(program) => {
                frames.push(Frame { index: started, blocks: 0, program, levels: vec![None] });
                started += 1;
            }
            TraceStep::Leave(_) => drop(frames.pop()),
            TraceStep::Block(block) => site = run_block(harness, &mut frames, block, place).or(site),
            TraceStep::CallWithoutFrame(_) => {}
        }
    }
    site
}

/// Updates the innermost frame. Returns the call site if the block has code of `place`.
fn run_block(harness: &Harness, frames: &mut [Frame], block: BlockId, place: Place) -> Option<Site> {
    let program = harness.programs.get(frames.last()?.program?);
    let (block, mut site) = (program.block(block), None);
    for (source, span) in program.instructions_of(block).iter().filter_map(|instruction| program.range(instruction.pc))
    {
        let file = harness.build.source(source);
        let is_use = |node: &Node| {
            matches!(node.kind, NodeKind::Call | NodeKind::Invocation | NodeKind::Arithmetic | NodeKind::Division)
        };
        if source == place.source && place.span.contains(span) {
            site = site.or_else(|| innermost(harness, frames));
        } else if !file.foreign
            && let Some(node) = file.ast.smallest(span, is_use)
        {
            let (frame, mapped) = (frames.last_mut()?, Located { range: (source, node.span), kind: Some(node.kind) });
            *frame.levels.last_mut()? = Some(Site { mapped, frame: frame.index, position: frame.blocks });
        }
    }
    let Frame { levels, blocks, .. } = frames.last_mut()?;
    *blocks += 1;
    match program.element(block.last).map(|element| element.jump) {
        Some(Jump::In) => levels.push(None),
        Some(Jump::Out) if levels.len() > 1 => drop(levels.pop()),
        Some(Jump::Out) => levels.fill(None),
        _ => {}
    }
    site
}

fn innermost(harness: &Harness, frames: &[Frame]) -> Option<Site> {
    let contract_name = |frame: &Frame| {
        let id = harness.programs.get(frame.program?).contract;
        let source = harness.build.contract(id).source;
        let mapped = Located { range: (source, harness.build.name_span(id)), kind: None };
        (!harness.build.source(source).foreign).then_some(Site { mapped, frame: frame.index, position: 0 })
    };
    let call = frames.iter().flat_map(|frame| &frame.levels).rev().find_map(|level| *level);
    call.or_else(|| frames.iter().rev().find_map(contract_name))
}
