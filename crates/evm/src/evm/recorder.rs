//! The [`Recorder`] builds an [`Observation`] from the instruments' callbacks. It is part of the EVM context, reuses
//! its buffers between runs, and reads programs through small cached tables.

mod arguments;
mod coverage;
mod events;
mod kept;

pub use arguments::UsedArguments;

use super::{
    block_history::BlockHistory,
    call_tree::{CallKind, CallNode},
    decide::SeenOperands,
    instruments::Instruments,
    observation::{FailureKind, Observation, TraceStep},
    program_table::{NONE, Table},
};
use crate::code::{HashedSlot, ProgramArithmetic, ProgramId, Programs, SlotWatch, Stage};
use alloy_primitives::{Address, B256, Bytes, U256, map::HashMap};
use bellwether_source::compile::ContractId;
use kept::{Checkpoint, Kept};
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

/// A program's table, and where its stamps begin.
#[derive(Debug)]
struct Stamped {
    table: Arc<Table>,
    first: FirstStamps,
}

#[derive(Debug, Clone, Copy, Default)]
struct FirstStamps {
    block: usize,
    edge: usize,
}

#[derive(Debug, Clone, Copy, Default)]
struct BlockStamp {
    /// The last run that entered the block.
    visited: u32,
    /// Like `visited`, but reset when the entry is rolled back.
    kept: u32,
}

/// One frame of the running transaction.
#[derive(Debug, Clone)]
struct FrameRecord {
    program: u32,
    depth: u32,
    /// Where this frame's sites start in `seen`.
    base: usize,
    /// The number of failures when the frame started, for dropping its events and writes on revert.
    failures: usize,
    kept: Checkpoint,
    kind: CallKind,
    /// Its index in the call tree, if it is kept there.
    call: Option<usize>,
    /// Its latest CALL or STATICCALL, if failed calls are tracked.
    called: Option<CallSite>,
    /// Whether any of the frame's subcalls failed.
    is_failed_by_callee: bool,
}

/// The call site of a CALL or STATICCALL.
#[derive(Debug, Clone, Copy)]
pub(super) struct CallSite {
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
    /// The frame succeeded.
    Success,
    /// REVERT.
    Revert,
    /// An exceptional halt, such as INVALID or out of gas.
    Halt,
}

/// Collects an observation.
#[derive(Debug)]
pub(crate) struct Recorder {
    /// The record since the last [`Recorder::begin`].
    pub(super) observation: Observation,
    /// Whether this is a detailed run, which records preimages, the trace and the full call tree.
    pub(super) detailed: bool,
    /// Whether this is a light run, which records each edge once and without operands.
    pub(super) is_light: bool,
    /// Whether hashes are kept in a run that is not detailed.
    pub(super) keeps_preimages: bool,
    /// Whether an `AssertionFailed` event outlasts a revert.
    pub(super) keeps_reverted_events: bool,
    pub(super) kept: Kept,
    /// The only comparisons to record, sorted. If `None`, detailed runs record all.
    pub(super) watched_comparisons: Option<Arc<[(ProgramId, u32)]>>,
    /// The enabled instruments.
    instruments: Instruments,
    pub(super) programs: Arc<Programs>,
    /// The programs that have run, in order of first use. In a large build most never run.
    seen_programs: Vec<Stamped>,
    /// The stamps of their blocks, and for each side of their branches the last run that took it.
    block_stamps: Vec<BlockStamp>,
    edge_stamps: Vec<u32>,
    /// The index of a program in `seen_programs`.
    places: HashMap<u32, u32>,
    known: HashMap<B256, Vec<ProgramId>>,
    /// The contract to choose where several have the same code.
    pub(super) preferred: Option<ContractId>,
    /// The EOA that has code in this transaction.
    pub(super) scripted: Option<Address>,
    frames: Vec<FrameRecord>,
    /// The program of the running frame, or [`NONE`].
    program: u32,
    first: FirstStamps,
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
    /// The TIMESTAMP or NUMBER instruction that reads a later block, with the offset.
    pub(super) shifted_read: Option<((ProgramId, u32), u64)>,
    /// The number of open annotation forks. Inside a fork, only branches, blocks and reads are recorded.
    forks: u32,
}

impl Recorder {
    pub(super) fn new(programs: Arc<Programs>) -> Self {
        Self {
            observation: Observation::default(),
            detailed: false,
            is_light: false,
            keeps_preimages: false,
            kept: Kept::default(),
            watched_comparisons: None,
            keeps_reverted_events: false,
            instruments: Instruments::default(),
            programs,
            seen_programs: Vec::new(),
            block_stamps: Vec::new(),
            edge_stamps: Vec::new(),
            places: HashMap::default(),
            known: HashMap::default(),
            preferred: None,
            scripted: None,
            frames: Vec::new(),
            program: NONE,
            first: FirstStamps::default(),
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
            shifted_read: None,
            forks: 0,
        }
    }

    /// Replaces the set of enabled instruments.
    pub(super) fn set_instruments(&mut self, instruments: &Instruments) {
        self.instruments.clone_from(instruments);
    }

    pub(super) fn instruments(&self) -> &Instruments {
        &self.instruments
    }

    /// Resets the per-transaction state.
    pub(super) fn begin(&mut self) {
        self.observation.clear();
        self.frames.clear();
        self.kept.truncate(Checkpoint::default());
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
            self.block_stamps.fill(BlockStamp::default());
            self.edge_stamps.fill(0);
            self.epoch = 1;
        }
    }

    /// A cheap cache key for init code. Keccak-256 would take a fifth of a large `setUp()`.
    pub(super) fn digest(&self, code: &[u8]) -> B256 {
        U256::from_limbs([self.known.hasher().hash_one(code), code.len() as u64, 0, 0]).into()
    }

    /// Identifies the program of `code`. The result is cached by `hash`.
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

    /// Whether the code belongs to a contract of the build.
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

    /// Opens an annotation fork with its own block history, in the running code or at the start of `entered`.
    pub(super) fn fork(&mut self, entered: Option<ProgramId>) {
        self.forks += 1;
        let depth = self.frames.last().map_or(0, |frame| frame.depth);
        self.push_frame(entered.map_or(self.program, |id| id.0), CallKind::Static, depth, None);
    }

    pub(super) fn is_in_fork(&self) -> bool {
        self.forks > 0
    }

    pub(super) fn join(&mut self) {
        self.forks -= 1;
        if let Some(frame) = self.frames.pop() {
            self.roll_back(frame.kept);
        }
        self.switch();
    }

    /// Forgets what was kept since the start of a frame that has just ended.
    fn roll_back(&mut self, checkpoint: Checkpoint) {
        // After the outermost frame, no block is entered again.
        if !self.frames.is_empty() {
            for run in self.kept.blocks_since(checkpoint).chunk_by(|one, next| one.program == next.program) {
                let first = self.seen_programs[self.places[&run[0].program.0] as usize].first.block;
                for visit in run {
                    self.block_stamps[first + visit.block.0 as usize].kept = 0;
                }
            }
        }
        self.kept.truncate(checkpoint);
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
            kept: self.kept.checkpoint(),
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

    /// Records the end of the running frame, with its return or revert data. `call` reads its selector and arguments.
    pub(super) fn leave(
        &mut self,
        end: FrameEnd,
        output: &Bytes,
        call: impl FnOnce() -> Option<([u8; 4], UsedArguments)>,
    ) {
        let success = end == FrameEnd::Success;
        let Some(frame) = self.frames.pop() else { return };
        self.trace(TraceStep::Leave(success));
        let is_kept =
            success && self.forks == 0 && frame.program != NONE && self.kept.returned.len() < MAX_SLOT_ACCESSES;
        if is_kept && let Some((selector, arguments)) = call() {
            self.kept.returned.push(((ProgramId(frame.program), selector), arguments));
        }
        if !success {
            self.roll_back(frame.kept);
            let mut index = 0;
            self.observation.failures.retain(|failure| {
                index += 1;
                index <= frame.failures
                    || !failure.kind.is_dropped_on_revert()
                    || self.keeps_reverted_events && failure.kind == FailureKind::Event
            });
        }
        if let Some(call) = frame.call {
            self.observation.calls.close(call, success, output);
        }
        self.switch();
        if !success {
            self.record_callee_failure(&frame, end, output);
        }
    }

    /// Records that a callee of the running frame failed.
    fn record_callee_failure(&mut self, callee: &FrameRecord, end: FrameEnd, output: &Bytes) {
        let Some(caller) = self.frames.last_mut() else { return };
        caller.is_failed_by_callee = true;
        let Some(CallSite { pc, selector, account, to, pays }) = caller.called else { return };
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
            let first = FirstStamps { block: self.block_stamps.len(), edge: self.edge_stamps.len() };
            self.block_stamps.resize(first.block + code.blocks.len(), BlockStamp::default());
            self.edge_stamps.resize(first.edge + 2 * code.conditions.branches.len(), 0);
            self.seen_programs.push(Stamped { table: Table::of(code), first });
        }
        place as usize
    }

    /// Makes the innermost frame the running one.
    fn switch(&mut self) {
        let (program, base) = self.frames.last().map_or((NONE, 0), |frame| (frame.program, frame.base));
        self.table = None;
        if program != NONE {
            let place = self.place_of(program);
            self.table = Some(self.seen_programs[place].table.clone());
            self.first = self.seen_programs[place].first;
        }
        (self.program, self.base) = (program, base);
        let arithmetic = self.instruments.arithmetic.as_ref();
        self.arithmetic = arithmetic.and_then(|sites| sites.of_program(ProgramId(program))).cloned();
        let contests = self.instruments.contests.as_ref();
        self.watch = contests.and_then(|contests| contests.of_program(ProgramId(program))).cloned();
    }
}

/// Spreads the bits of a number over the word (the finalizer of SplitMix64).
#[inline]
pub fn spread(mut word: u64) -> u64 {
    word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_source::compile::{Build, Bytecode, Contract, ContractKind, SourceId, Span};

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
        Arc::new(Programs::of(&Build::of(Vec::new(), vec![Arc::new(contract)])))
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
            recorder.arrive(0);
            recorder.fail(FailureKind::Invalid, 1, None);
            recorder.leave(FrameEnd::Revert, &Bytes::new(), || None);
        }
        recorder.arrive(2);
        recorder.fail(FailureKind::Panic(1), 3, None);
        let failures_seen: Vec<_> =
            recorder.observation.failures.iter().map(|failure| (failure.kind, failure.pc)).collect();
        assert_eq!(failures_seen, [(FailureKind::Invalid, 1), (FailureKind::Panic(1), 3)]);
    }

    #[test]
    fn a_reverted_event_can_be_recorded_again() {
        let mut recorder = recorder(TWO);
        enter(&mut recorder, B256::ZERO, TWO);
        recorder.arrive(0);
        recorder.fail(FailureKind::Event, 1, None);
        recorder.leave(FrameEnd::Revert, &Bytes::new(), || None);
        assert_eq!(recorder.observation.failures, []);
        recorder.arrive(0);
        recorder.fail(FailureKind::Event, 1, None);
        assert_eq!(recorder.observation.failures.len(), 1);
    }

    proptest::proptest! {
        /// The model gives each frame a set, which joins the caller's if the frame returns.
        #[test]
        fn a_block_is_kept_if_its_frame_and_all_callers_return(steps in proptest::collection::vec(0..8_usize, 0..40)) {
            const CODE: &[u8] = &[0x5b, 0xfe, 0x5b, 0xfe, 0x5b, 0xfe, 0x5b, 0xfe];
            let (mut recorder, mut frames) = (recorder(CODE), vec![std::collections::BTreeSet::new()]);
            for step in steps {
                match step {
                    0..4 => {
                        recorder.arrive(2 * step);
                        frames.last_mut().unwrap().insert(step as u32);
                    }
                    4 | 5 if frames.len() > 1 => {
                        recorder.leave([FrameEnd::Success, FrameEnd::Revert][step - 4], &Bytes::new(), || None);
                        let inner = frames.pop().filter(|_| step == 4);
                        frames.last_mut().unwrap().extend(inner.into_iter().flatten());
                    }
                    _ => {
                        enter(&mut recorder, B256::ZERO, CODE);
                        frames.push(Default::default());
                    }
                }
            }
            let mut kept = Vec::from_iter(recorder.kept.blocks.iter().map(|visit| visit.block.0));
            kept.sort_unstable();
            let expected = (0..4).filter(|block| frames.iter().any(|frame| frame.contains(block)));
            proptest::prop_assert_eq!(kept, Vec::from_iter(expected));
        }
    }

    #[test]
    fn the_code_hash_cache_is_bounded() {
        let mut recorder = recorder(TWO);
        for number in 1..=10 * MAX_KNOWN {
            enter(&mut recorder, U256::from(number).into(), TWO);
            assert!(recorder.is_ours(), "recognised, remembered or not");
            recorder.leave(FrameEnd::Success, &Bytes::new(), || None);
            assert!(recorder.known.len() <= MAX_KNOWN);
        }
    }
}
