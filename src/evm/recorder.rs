//! The [`Recorder`] builds an [`Observation`] from the instruments' callbacks. It is part of the EVM context, reuses
//! its buffers between runs, and reads programs through small cached tables.

use super::{
    block_history::{BlockEntry, BlockHistory},
    call_tree::{CallKind, CallNode, StorageAccess},
    decide::{ConditionTracer, DecidingComparison, SeenOperands},
    instruments::Instruments,
    observation::{
        BlockVisit, Branch, Comparison, Failure, FailureKind, MAX_BRANCHES, MAX_COMPARISONS, MAX_TRACE, Observation,
        Preimage, SlotAccess, SlotWrite, TraceStep, Unpaid,
    },
    placed_write::PlacedWrite,
    program_table::{NONE, Table},
    wrap::Wrap,
};
use crate::{
    code::{BlockId, HashedSlot, ProgramArithmetic, ProgramId, Programs, SlotWatch, Stage, derivation_of},
    compile::ContractId,
};
use alloy_primitives::{Address, B256, Bytes, Log, U256, map::HashMap};
use revm::bytecode::opcode;
use std::{hash::BuildHasher, sync::Arc};

/// The most reads, writes or hashes recorded per run. Heuristic.
const MAX_SLOT_ACCESSES: usize = 4096;
/// The most failures recorded per run. Heuristic. Each has a block history and is judged by the oracles.
const MAX_FAILURES: usize = 256;
/// Sites for which the operand buffer keeps its capacity between runs. Heuristic. A deep recursion allocates more,
/// which is freed afterwards.
const MAX_SEEN: usize = 1 << 16;
/// Frames whose block histories keep their allocation between runs. Heuristic.
const MAX_HISTORIES: usize = 16;
/// The most code hashes cached. Heuristic. Init code has a new hash for each set of constructor arguments, so the cache
/// needs a bound.
const MAX_KNOWN: usize = 1024;
/// Failures of one kind at one instruction are duplicates if their histories end in this many equal blocks. Locating a
/// failure looks no further back.
const DISTINGUISHING_BLOCKS: usize = 13;
/// The most console lines recorded per run. Heuristic.
const MAX_LINES: usize = 256;
/// The longest console line, in bytes. Heuristic.
const MAX_LINE: usize = 1_024;
/// The most codeless accounts recorded per run. Heuristic: one per sender, and a few others.
const MAX_CODELESS: usize = 8;

/// A program, with the number of the run in which each of its parts was last seen.
#[derive(Debug)]
struct Stamped {
    table: Arc<Table>,
    /// For each block.
    visited: Vec<u32>,
    /// For both sides of each branch.
    crossed: Vec<u32>,
}

/// One frame of the running transaction.
#[derive(Debug, Clone)]
struct FrameRecord {
    program: u32,
    depth: u32,
    /// Where this frame's sites start in `seen`.
    base: usize,
    /// How many failures there were when it started: events and writes of a reverted frame do not count.
    failures: usize,
    kind: CallKind,
    /// Its index in the call tree, if it is kept there.
    call: Option<usize>,
    /// Its latest CALL or STATICCALL, if failed calls are tracked.
    called: Option<MadeCall>,
    /// Whether a call that it made failed.
    is_failed_by_callee: bool,
}

/// The call site of a CALL or STATICCALL.
#[derive(Debug, Clone, Copy)]
pub(super) struct MadeCall {
    /// The byte offset of the instruction.
    pub(super) pc: usize,
    /// The selector of the calling frame.
    pub(super) selector: Option<[u8; 4]>,
    /// The caller.
    pub(super) account: Address,
    /// The callee.
    pub(super) to: Address,
    /// Whether the call sends ether.
    pub(super) pays: bool,
}

/// How a frame ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FrameEnd {
    /// It succeeded.
    Success,
    /// REVERT.
    Revert,
    /// For any other reason, such as INVALID, or a lack of gas.
    Halt,
}

/// Collects an observation.
#[derive(Debug)]
pub struct Recorder {
    /// The record since the last [`Recorder::begin`].
    pub(super) observation: Observation,
    /// Whether this is a detailed run, which records preimages, the trace and the full call tree.
    pub(super) detailed: bool,
    /// Whether hashes are kept in a run that is not detailed.
    pub(super) keeps_preimages: bool,
    /// Whether an `AssertionFailed` event outlasts a revert.
    pub(super) keeps_reverted_events: bool,
    /// The code and the selector of the frames that returned without a revert.
    pub(super) returned: Vec<(ProgramId, [u8; 4])>,
    /// The enabled instruments.
    instruments: Instruments,
    pub(super) programs: Arc<Programs>,
    /// The programs that have run, in order of first use. In a large build most never run.
    seen_programs: Vec<Stamped>,
    /// The index of a program in `seen_programs`.
    places: HashMap<u32, u32>,
    known: HashMap<B256, Vec<ProgramId>>,
    /// The contract to choose where several have the same code.
    pub(super) preferred: Option<ContractId>,
    /// The EOA that has code in this transaction.
    pub(super) scripted: Option<Address>,
    frames: Vec<FrameRecord>,
    /// The program of the running frame, or [`NONE`], and its index in `seen_programs`.
    program: u32,
    place: usize,
    table: Option<Arc<Table>>,
    base: usize,
    clock: u64,
    seen: Vec<SeenOperands>,
    epoch: u32,
    /// One history for each frame, reused from run to run.
    histories: Vec<BlockHistory>,
    /// The running program's unchecked arithmetic sites, if instrumented.
    arithmetic: Option<Arc<ProgramArithmetic>>,
    /// The running program's slot collisions, if instrumented.
    watch: Option<Arc<SlotWatch>>,
    /// The hashes computed by programs with a watch, or by all if delegated writes are tracked.
    hashes: Vec<HashedSlot>,
    /// The instruction that saturates instead of wrapping.
    pub(super) saturates: Option<(ProgramId, u32)>,
    /// The forks of annotations that are open. In them only branches, blocks and reads are recorded.
    forks: u32,
}

impl Recorder {
    pub(super) fn new(programs: Arc<Programs>) -> Self {
        Self {
            observation: Observation::default(),
            detailed: false,
            keeps_preimages: false,
            returned: Vec::new(),
            keeps_reverted_events: false,
            instruments: Instruments::default(),
            programs,
            seen_programs: Vec::new(),
            places: HashMap::default(),
            known: HashMap::default(),
            preferred: None,
            scripted: None,
            frames: Vec::new(),
            program: NONE,
            place: 0,
            table: None,
            base: 0,
            clock: 0,
            seen: Vec::new(),
            epoch: 0,
            histories: Vec::new(),
            arithmetic: None,
            watch: None,
            hashes: Vec::new(),
            saturates: None,
            forks: 0,
        }
    }

    /// Switches on these instruments, and off all others.
    pub(super) fn set_instruments(&mut self, instruments: &Instruments) {
        self.instruments.clone_from(instruments);
    }

    /// Forgets the last transaction.
    pub(super) fn begin(&mut self) {
        self.observation.clear();
        self.frames.clear();
        self.returned.clear();
        self.forks = 0;
        (self.program, self.table, self.base) = (NONE, None, 0);
        (self.arithmetic, self.watch) = (None, None);
        self.hashes.clear();
        self.histories.truncate(MAX_HISTORIES);
        if self.seen.len() > MAX_SEEN {
            self.seen.truncate(MAX_SEEN);
            self.seen.shrink_to_fit();
        }
        self.epoch = self.epoch.wrapping_add(1);
        if self.epoch == 0 {
            // The run counter wraps after 2^32 runs, and old stamps would look new.
            let stamps = self.seen_programs.iter_mut().flat_map(|seen| [&mut seen.visited, &mut seen.crossed]);
            stamps.for_each(|stamps| stamps.fill(0));
            self.epoch = 1;
        }
    }

    /// A cheap cache key for init code. Keccak-256 would take a fifth of a large `setUp()`.
    pub(super) fn digest(&self, code: &[u8]) -> B256 {
        U256::from_limbs([self.known.hasher().hash_one(code), code.len() as u64, 0, 0]).into()
    }

    /// The program of the code with this hash. The code is compared once for each hash, as long as the hash is remembered.
    fn recognise(&mut self, hash: B256, code: &[u8], stage: Stage) -> u32 {
        let programs = &self.programs;
        if self.known.len() >= MAX_KNOWN && !self.known.contains_key(&hash) {
            // Programs that still run are recognised again at once.
            self.known.clear();
        }
        let candidates = self.known.entry(hash).or_insert_with(|| programs.recognise(code, stage));
        let preferred = candidates.iter().find(|id| Some(programs.get(**id).contract) == self.preferred);
        preferred.or(candidates.first()).map_or(NONE, |id| id.0)
    }

    /// Whether the code with this hash is of a contract of the build.
    pub(super) fn knows(&mut self, hash: B256, code: &[u8]) -> bool {
        self.recognise(hash, code, Stage::Runtime) != NONE
    }

    /// Whether the call tree is recorded. A scripted account needs it, since its callbacks appear there.
    pub(super) fn keeps_calls(&self) -> bool {
        let Instruments { calls, storage, logs, .. } = self.instruments;
        (calls || storage || logs || self.detailed || self.scripted.is_some()) && self.forks == 0
    }

    /// Whether logs are kept.
    pub(super) fn keeps_logs(&self) -> bool {
        self.instruments.logs || self.detailed
    }

    /// Adds a call to the tree, below the running frame.
    pub(super) fn open_call(&mut self, call: CallNode) -> Option<usize> {
        let parent = self.frames.last().and_then(|frame| frame.call);
        self.observation.calls.open(CallNode { parent, ..call })
    }

    /// Records the start of a frame. `call` is its index in the call tree, if any.
    pub(super) fn enter(&mut self, kind: CallKind, depth: u32, hash: B256, code: &[u8], call: Option<usize>) {
        let stage = if kind == CallKind::Create { Stage::Creation } else { Stage::Runtime };
        let program = self.recognise(hash, code, stage);
        if let Some(call) = call.filter(|_| kind == CallKind::Create && program != NONE) {
            let program = ProgramId(program);
            let arguments = code.get(self.programs.get(program).code.len()..).unwrap_or_default().to_vec().into();
            self.observation.calls.constructors.push(super::call_tree::Constructor { call, program, arguments });
        }
        self.push_frame(program, kind, depth, call);
        self.trace(TraceStep::Enter((program != NONE).then_some(ProgramId(program))));
        // A JUMPDEST records its own block entry.
        if program != NONE && code.first() != Some(&opcode::JUMPDEST) {
            self.arrive(0);
        }
    }

    /// An annotation's fork begins, in the running code or at the start of `entered`. It has a block history of its own.
    pub(super) fn fork(&mut self, entered: Option<ProgramId>) {
        self.forks += 1;
        let depth = self.frames.last().map_or(0, |frame| frame.depth);
        self.push_frame(entered.map_or(self.program, |id| id.0), CallKind::Static, depth, None);
    }

    pub(super) fn join(&mut self) {
        self.forks -= 1;
        self.frames.pop();
        self.switch();
    }

    /// The program of the running frame.
    pub(super) fn program(&self) -> Option<ProgramId> {
        (self.program != NONE).then_some(ProgramId(self.program))
    }

    fn push_frame(&mut self, program: u32, kind: CallKind, depth: u32, call: Option<usize>) {
        let outer = self.frames.last().map(|frame| (frame.base, frame.program));
        let base = outer.map_or(0, |(base, program)| base + self.sites_of(program));
        let failures = self.observation.failures.len();
        self.frames.push(FrameRecord {
            program,
            depth,
            base,
            failures,
            kind,
            call,
            called: None,
            is_failed_by_callee: false,
        });
        match self.histories.get_mut(self.frames.len() - 1) {
            Some(history) => history.clear(),
            None => self.histories.push(BlockHistory::new()),
        }
        self.switch();
        let needed = base + self.sites_of(program);
        if self.seen.len() < needed {
            self.seen.resize(needed, SeenOperands::default());
        }
    }

    /// Records the end of the running frame, with its return or revert data.
    pub(super) fn leave(&mut self, end: FrameEnd, output: &Bytes, selector: Option<[u8; 4]>) {
        let success = end == FrameEnd::Success;
        let Some(frame) = self.frames.pop() else { return };
        self.trace(TraceStep::Leave(success));
        if success && self.forks == 0 && frame.program != NONE && self.returned.len() < MAX_SLOT_ACCESSES {
            self.returned.extend(selector.map(|selector| (ProgramId(frame.program), selector)));
        }
        if !success {
            let mut index = 0;
            self.observation.failures.retain(|failure| {
                index += 1;
                index <= frame.failures
                    || !failure.kind.has_to_last()
                    || self.keeps_reverted_events && failure.kind == FailureKind::Event
            });
        }
        if let Some(call) = frame.call {
            self.observation.calls.close(call, success, output);
        }
        self.switch();
        if !success {
            self.is_failed_by(&frame, end, output);
        }
    }

    /// Records that a callee of the running frame failed.
    fn is_failed_by(&mut self, callee: &FrameRecord, end: FrameEnd, output: &Bytes) {
        let Some(caller) = self.frames.last_mut() else { return };
        caller.is_failed_by_callee = true;
        let Some(MadeCall { pc, selector, account, to, pays }) = caller.called else { return };
        if callee.kind == CallKind::Call && self.instruments.failed_calls {
            self.fail(FailureKind::FailedCall { account, to, pays }, pc, selector);
        }
        let is_panic = output.starts_with(&crate::code::PANIC_SELECTOR.to_be_bytes());
        if self.instruments.refusals
            && end == FrameEnd::Revert
            && matches!(callee.kind, CallKind::Call | CallKind::Static)
            && callee.program != NONE
            && !callee.is_failed_by_callee
            && !is_panic
            && account != to
        {
            self.fail(FailureKind::Refused { account, by: to }, pc, selector);
        }
    }

    fn sites_of(&mut self, program: u32) -> usize {
        if program == NONE {
            return 0;
        }
        let place = self.place_of(program);
        self.seen_programs[place].table.sites as usize
    }

    /// The index of a program in `seen_programs`, to which it is added if it is new.
    fn place_of(&mut self, program: u32) -> usize {
        let next = self.seen_programs.len() as u32;
        let place = *self.places.entry(program).or_insert(next);
        if place == next {
            let code = self.programs.get(ProgramId(program));
            self.seen_programs.push(Stamped {
                table: Table::of(code),
                visited: vec![0; code.blocks.len()],
                crossed: vec![0; code.conditions.branches.len() * 2],
            });
        }
        place as usize
    }

    /// Makes the innermost frame the running one.
    fn switch(&mut self) {
        let (program, base) = self.frames.last().map_or((NONE, 0), |frame| (frame.program, frame.base));
        self.place = if program == NONE { 0 } else { self.place_of(program) };
        self.table = (program != NONE).then(|| self.seen_programs[self.place].table.clone());
        (self.program, self.base) = (program, base);
        let arithmetic = self.instruments.arithmetic.as_ref();
        self.arithmetic = arithmetic.and_then(|sites| sites.of_program(ProgramId(program))).cloned();
        let contests = self.instruments.contests.as_ref();
        self.watch = contests.and_then(|contests| contests.of_program(ProgramId(program))).cloned();
    }

    /// Whether the write at `pc` may address an explicit slot.
    #[inline]
    pub(super) fn looks_at_write(&self, pc: usize) -> bool {
        self.watch.as_ref().is_some_and(|watch| watch.looks_at(pc))
    }

    /// The write with its slot's derivation, if it changes a colliding slot.
    pub(super) fn placed(&self, write: PlacedWrite) -> Option<PlacedWrite> {
        let watch = self.watch.as_ref().filter(|_| write.before != write.after)?;
        if watch.is_contested(write.slot, write.is_transient) {
            return Some(write);
        }
        let (derivation, by_hand) = watch.derive(write.slot, &self.hashes).filter(|_| !write.is_transient)?;
        Some(PlacedWrite { derivation: Some(derivation), by_hand, ..write })
    }

    /// Whether the hashes that the running frame computes are kept.
    #[inline]
    pub(super) fn keeps_hashes(&self) -> bool {
        self.detailed || self.keeps_preimages || self.watch.is_some() || !self.instruments.delegated_writes.is_empty()
    }

    /// Whether overflow detection is active in the running frame.
    #[inline]
    pub(super) fn looks_at_results(&self) -> bool {
        self.arithmetic.is_some()
    }

    /// The overflow of the instruction at `pc` on these operands, if any.
    pub(super) fn wraps(&self, pc: usize, opcode: u8, top: U256, below: U256) -> Option<Wrap> {
        Wrap::of(self.arithmetic.as_ref()?.site(pc)?, opcode, top, below)
    }

    /// Whether the instruction at `pc` saturates instead of wrapping.
    pub(super) fn is_saturated(&self, pc: usize) -> bool {
        self.saturates == Some((ProgramId(self.program), pc as u32))
    }

    /// Records the operands of a comparison.
    #[inline]
    pub(super) fn compare(&mut self, pc: usize, left: U256, right: U256) {
        let Some(table) = &self.table else { return };
        let site = table.site.get(pc).copied().unwrap_or(NONE);
        if site != NONE {
            self.clock += 1;
            self.seen[self.base + site as usize] = SeenOperands { clock: self.clock, left, right };
        }
        if self.detailed {
            let kept = &mut self.observation.comparisons;
            if kept.len() >= MAX_COMPARISONS {
                kept.pop_front();
            }
            kept.push_back(Comparison { program: ProgramId(self.program), pc: pc as u32, left, right });
        }
    }

    /// Records a JUMPI and its `condition`.
    #[inline]
    pub(super) fn branch(&mut self, pc: usize, condition: U256) {
        let Some(table) = &self.table else { return };
        let index = table.branch.get(pc).copied().unwrap_or(NONE);
        if index == NONE {
            return;
        }
        let site = &table.branches[index as usize];
        let taken = !condition.is_zero();
        let edge = spread((u64::from(self.program) << 33) | ((pc as u64) << 1) | u64::from(taken));
        self.observation.length += 1;
        let stamp = &mut self.seen_programs[self.place].crossed[index as usize * 2 + usize::from(taken)];
        // An annotation loops over all keys of a mapping, and one more key is no new path of the call.
        if self.forks == 0 || *stamp != self.epoch {
            self.observation.path = (self.observation.path.rotate_left(5) ^ edge).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        }
        if *stamp != self.epoch {
            *stamp = self.epoch;
            self.observation.edges ^= edge;
        }
        if self.observation.branches.len() < MAX_BRANCHES {
            let history = &self.histories[self.frames.len() - 1];
            let mut search = ConditionTracer::new(&table.conditions, &self.seen[self.base..], history);
            let DecidingComparison { operator, negated, left, right, .. } = search.decide(site.tested, condition);
            let (program, pc, in_source) = (ProgramId(self.program), pc as u32, site.in_source);
            self.observation.branches.push(Branch { program, pc, taken, operator, negated, left, right, in_source });
        }
        if !taken && site.falls_through {
            self.arrive(pc + 1);
        }
    }

    /// Records entry into a block that does not start with a JUMPDEST.
    #[inline]
    fn arrive(&mut self, pc: usize) {
        self.visit(pc);
        if self.detailed {
            self.trace_block(pc);
        }
    }

    /// Control entered the block at `pc`.
    #[inline]
    pub(super) fn visit(&mut self, pc: usize) {
        let Some(table) = &self.table else { return };
        let Some(&block) = table.block.get(pc) else { return };
        if block == NONE {
            return;
        }
        self.histories[self.frames.len() - 1].push(BlockEntry { block, clock: self.clock });
        let stamp = &mut self.seen_programs[self.place].visited[block as usize];
        if *stamp != self.epoch {
            *stamp = self.epoch;
            self.observation.blocks.push(BlockVisit { program: ProgramId(self.program), block: BlockId(block) });
        }
    }

    /// Traces the block at `pc`.
    pub(super) fn trace_block(&mut self, pc: usize) {
        let block = self.table.as_ref().and_then(|table| table.block.get(pc)).filter(|block| **block != NONE);
        if let Some(&block) = block {
            self.trace(TraceStep::Block(BlockId(block)));
        }
    }

    /// Adds a step to the trace, which detailed runs keep.
    pub(super) fn trace(&mut self, step: TraceStep) {
        if self.detailed && self.forks == 0 && self.observation.trace.len() < MAX_TRACE {
            self.observation.trace.push(step);
        }
    }

    /// Whether the REVERT at `pc` raises a panic of the running program.
    #[inline]
    pub(super) fn is_panic(&self, pc: usize) -> bool {
        self.table.as_ref().is_some_and(|table| table.panic.get(pc) == Some(&true))
    }

    /// Whether an event with this first topic says that an assertion failed.
    pub(super) fn is_assertion_event(&self, topic: B256) -> bool {
        self.programs.is_assertion_event(topic)
    }

    /// Whether the running frame's code belongs to the build.
    pub(super) fn is_ours(&self) -> bool {
        self.table.is_some()
    }

    /// Whether DELEGATECALLs and CALLCODEs of foreign code are kept.
    pub(super) fn keeps_delegates(&self) -> bool {
        self.instruments.delegates && self.frames.first().is_some_and(|frame| frame.kind != CallKind::Create)
    }

    /// Whether a call to `to` is recorded as a `CallOut`.
    pub(super) fn keeps_call_out(&self, to: Address, has_code: impl FnOnce() -> bool) -> bool {
        self.instruments.calls_out && (self.scripted == Some(to) || !has_code())
    }

    /// Whether token transfers to the sender are recorded.
    pub(super) fn keeps_token_moves(&self) -> bool {
        self.instruments.token_moves && self.is_ours()
    }

    /// Whether accounts that lack expected code are recorded.
    pub(super) fn keeps_codeless(&self) -> bool {
        self.instruments.calls_out && self.is_ours() && self.forks == 0
    }

    /// Records an account that lacks expected code, if a frame of the build is on the call stack.
    pub(super) fn is_codeless(&mut self, account: Address) {
        let known = &mut self.observation.codeless;
        if known.len() < MAX_CODELESS
            && self.frames.iter().any(|frame| frame.program != NONE)
            && self.scripted != Some(account)
            && !known.contains(&account)
        {
            known.push(account);
        }
    }

    /// Records the first payment that exceeds its payer's balance.
    pub(super) fn is_unpaid(&mut self, unpaid: Unpaid) {
        if self.program != NONE {
            self.observation.unpaid.get_or_insert(unpaid);
        }
    }

    /// Whether a failed call to `to` is recorded.
    pub(super) fn keeps_failed_call(&self, to: Address) -> bool {
        let Instruments { failed_calls, refusals, .. } = self.instruments;
        (failed_calls || refusals) && self.is_ours() && self.scripted != Some(to)
    }

    /// Whether JUMPs to invalid destinations are recorded.
    pub(super) fn keeps_jumps(&self) -> bool {
        self.instruments.jumps
    }

    /// Sets the running frame's latest call site; `None` if the call's failure is not tracked.
    pub(super) fn calls(&mut self, call: Option<MadeCall>) {
        if let Some(frame) = self.frames.last_mut() {
            frame.called = call;
        }
    }

    /// Whether SELFDESTRUCTs are kept.
    pub(super) fn keeps_destructions(&self) -> bool {
        self.instruments.destructions
    }

    /// The event for a write to `slot`, if the slot is watched and the frame is a DELEGATECALL or CALLCODE.
    pub(super) fn delegated_write(&self, account: Address, slot: U256) -> Option<FailureKind> {
        let slots = &self.instruments.delegated_writes;
        let is_delegated = |frame: &FrameRecord| matches!(frame.kind, CallKind::Delegate | CallKind::CallCode);
        if slots.is_empty() || !self.frames.last().is_some_and(is_delegated) {
            return None;
        }
        let derivation = match slots.contains(&slot) {
            true => None,
            false => Some(derivation_of(slot, self.hashes.iter().rev(), |at, _| slots.contains(&at))?.0),
        };
        Some(FailureKind::DelegatedWrite { account, slot, derivation })
    }

    /// The number of watches.
    #[inline]
    pub(super) fn watches(&self) -> usize {
        self.instruments.watches.len()
    }

    /// The name of watch `index`, if this write matches it.
    pub(super) fn watched(&self, index: usize, slot: U256, value: U256) -> Option<&'static str> {
        let watch = &self.instruments.watches[index];
        self.frames.last().filter(|frame| (watch.matches)(frame.kind, slot, value)).map(|_| watch.name)
    }

    /// Records a failure of the running frame. Duplicates, as from a loop, are dropped so that they do not crowd out
    /// others.
    pub(super) fn fail(&mut self, kind: FailureKind, pc: usize, selector: Option<[u8; 4]>) {
        if self.program == NONE || self.forks > 0 || self.observation.failures.len() >= MAX_FAILURES {
            return;
        }
        let history = self.histories[self.frames.len() - 1].blocks();
        let end = |history: &[BlockId]| history.len().saturating_sub(DISTINGUISHING_BLOCKS);
        let is_known = self.observation.failures.iter().any(|known| {
            known.kind.is_like(kind)
                && (known.program.0, known.pc as usize, known.selector) == (self.program, pc, selector)
                && known.history[end(&known.history)..] == history[end(&history)..]
        });
        if is_known {
            return;
        }
        let depth = self.frames.last().map_or(0, |frame| frame.depth);
        self.observation.failures.push(Failure {
            kind,
            program: ProgramId(self.program),
            pc: pc as u32,
            depth,
            selector,
            history,
        });
    }

    #[inline]
    pub(super) fn read(&mut self, address: Address, slot: U256) {
        if self.observation.reads.len() < MAX_SLOT_ACCESSES {
            self.observation.reads.push(SlotAccess { address, slot });
        }
        if self.instruments.storage || self.detailed {
            self.accessed(StorageAccess { slot, stored: None });
        }
    }

    #[inline]
    pub(super) fn write(&mut self, pc: usize, address: Address, slot: U256, value: U256) {
        if self.observation.writes.len() < MAX_SLOT_ACCESSES {
            let at = (self.program != NONE).then_some((ProgramId(self.program), pc as u32));
            let branches = self.observation.branches.len() as u32;
            self.observation.writes.push(SlotWrite { address, slot, value, at, branches });
        }
        if self.instruments.storage || self.detailed {
            self.accessed(StorageAccess { slot, stored: Some(value) });
        }
    }

    /// The running frame read or wrote a slot of its account.
    fn accessed(&mut self, access: StorageAccess) {
        if let Some(call) = self.frames.last().and_then(|frame| frame.call) {
            self.observation.calls.add_access(call, access);
        }
    }

    /// The running frame emitted a log.
    pub(super) fn logged(&mut self, log: &Log) {
        if let Some(call) = self.frames.last().and_then(|frame| frame.call) {
            self.observation.calls.add_log(call, log);
        }
    }

    /// Records a `console.log` line.
    pub(super) fn say(&mut self, mut text: String) {
        if self.observation.console.len() >= MAX_LINES {
            return;
        }
        if text.len() > MAX_LINE {
            text.truncate(text.floor_char_boundary(MAX_LINE));
            text.push('…');
        }
        self.observation.console.push(text);
    }

    pub(super) fn hashed(&mut self, pc: usize, hash: B256, bytes: Vec<u8>) {
        let is_asked_for = self.watch.is_some() || !self.instruments.delegated_writes.is_empty();
        if let Some(parent) = bytes.last_chunk::<32>().filter(|_| is_asked_for)
            && self.hashes.len() < MAX_SLOT_ACCESSES
        {
            self.hashes.push(HashedSlot {
                hash: U256::from_be_bytes(hash.0),
                parent: U256::from_be_bytes(*parent),
                has_key: bytes.len() > 32,
                by_hand: self.watch.as_ref().is_some_and(|watch| watch.is_by_hand(pc)),
            });
        }
        if (self.detailed || self.keeps_preimages) && self.observation.preimages.len() < MAX_SLOT_ACCESSES {
            self.observation.preimages.push(Preimage { hash, bytes });
        }
    }
}

/// Spreads the bits of a number over the word (the finalizer of SplitMix64).
#[inline]
pub(crate) fn spread(mut word: u64) -> u64 {
    word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compile::{Build, Bytecode, Contract, ContractKind, SourceId, Span};

    /// The programs of a sourceless contract with this runtime code.
    fn programs(code: &'static [u8]) -> Arc<Programs> {
        let contract = Contract {
            name: "A".to_owned(),
            source: SourceId(0),
            span: Span::default(),
            kind: ContractKind::Contract,
            abi: Default::default(),
            creation: Bytecode::default(),
            runtime: Bytecode { code: code.into(), ..Bytecode::default() },
            immutables: Vec::new(),
            storage: None,
            solc: semver::Version::new(0, 8, 0),
            evm_version: Default::default(),
            settings: "".into(),
        };
        Arc::new(Programs::of(&Build { contracts: vec![Arc::new(contract)], ..Build::default() }))
    }

    /// A recorder whose first frame runs that code.
    fn recorder(code: &'static [u8]) -> Recorder {
        let mut recorder = Recorder::new(programs(code));
        recorder.begin();
        enter(&mut recorder, B256::ZERO, code);
        recorder
    }

    fn enter(recorder: &mut Recorder, hash: B256, code: &[u8]) {
        let depth = recorder.frames.len() as u32;
        recorder.enter(CallKind::Call, depth, hash, code, None);
    }

    /// JUMPDEST, INVALID, JUMPDEST, INVALID.
    const TWO: &[u8] = &[0x5b, 0xfe, 0x5b, 0xfe];

    #[test]
    fn duplicate_failures_do_not_crowd_out_others() {
        let mut recorder = recorder(TWO);
        for _ in 0..2 * MAX_FAILURES {
            enter(&mut recorder, B256::ZERO, TWO);
            recorder.visit(0);
            recorder.fail(FailureKind::Invalid, 1, None);
            recorder.leave(FrameEnd::Revert, &Bytes::new(), None);
        }
        recorder.visit(2);
        recorder.fail(FailureKind::Panic(1), 3, None);
        let told: Vec<_> = recorder.observation.failures.iter().map(|failure| (failure.kind, failure.pc)).collect();
        assert_eq!(told, [(FailureKind::Invalid, 1), (FailureKind::Panic(1), 3)]);
    }

    #[test]
    fn a_reverted_event_can_be_recorded_again() {
        let mut recorder = recorder(TWO);
        enter(&mut recorder, B256::ZERO, TWO);
        recorder.visit(0);
        recorder.fail(FailureKind::Event, 1, None);
        recorder.leave(FrameEnd::Revert, &Bytes::new(), None);
        assert_eq!(recorder.observation.failures, []);
        recorder.visit(0);
        recorder.fail(FailureKind::Event, 1, None);
        assert_eq!(recorder.observation.failures.len(), 1);
    }

    #[test]
    fn the_code_hash_cache_is_bounded() {
        let mut recorder = recorder(TWO);
        for number in 1..=10 * MAX_KNOWN {
            enter(&mut recorder, U256::from(number).into(), TWO);
            assert!(recorder.is_ours(), "recognised, remembered or not");
            recorder.leave(FrameEnd::Success, &Bytes::new(), None);
            assert!(recorder.known.len() <= MAX_KNOWN);
        }
    }
}
