//! Filters and records the events that oracles judge: failures, storage accesses, hashes, logs and console output.

use super::{CallSite, FrameRecord, MAX_FAILURES, MAX_SLOT_ACCESSES, Recorder};
use crate::{
    code::{BlockId, HashedSlot, ProgramId, derivation_of},
    evm::{
        call_tree::{CallKind, StorageAccess},
        instruments::Instruments,
        observation::{Failure, FailureKind, Preimage, SlotAccess, SlotWrite, Unpaid},
        placed_write::PlacedWrite,
        program_table::NONE,
        wrap::Wrap,
    },
};
use alloy_primitives::{Address, B256, Log, U256};

/// Failures of one kind at one instruction are duplicates if their histories end in this many equal blocks. Locating a
/// failure looks no further back.
const DISTINGUISHING_BLOCKS: usize = 13;
/// The most console lines recorded per run. Heuristic.
const MAX_LINES: usize = 256;
/// The longest console line, in bytes. Heuristic.
const MAX_LINE: usize = 1_024;
/// The most codeless accounts recorded per run. Heuristic: one per sender, and a few others.
const MAX_CODELESS: usize = 8;

impl Recorder {
    /// Whether the write at `pc` may address an explicit slot.
    #[inline]
    pub(in crate::evm) fn is_write_watched(&self, pc: usize) -> bool {
        self.watch.as_ref().is_some_and(|watch| watch.looks_at(pc))
    }

    /// The write with its slot's derivation, if it changes a colliding slot.
    pub(in crate::evm) fn placed(&self, write: PlacedWrite) -> Option<PlacedWrite> {
        let watch = self.watch.as_ref().filter(|_| write.before != write.after)?;
        if watch.is_contested(write.slot, write.is_transient) {
            return Some(write);
        }
        let (derivation, by_hand) = watch.derive(write.slot, &self.hashes).filter(|_| !write.is_transient)?;
        Some(PlacedWrite { derivation: Some(derivation), by_hand, ..write })
    }

    /// Whether the running frame's hashes are recorded.
    #[inline]
    pub(in crate::evm) fn keeps_hashes(&self) -> bool {
        self.detailed || self.keeps_preimages || self.watch.is_some() || !self.instruments.delegated_writes.is_empty()
    }

    /// Whether the instruction at `pc` is a site of unchecked arithmetic.
    #[inline]
    pub(in crate::evm) fn may_overflow_at(&self, pc: usize) -> bool {
        self.arithmetic.as_ref().is_some_and(|sites| sites.site(pc).is_some())
    }

    /// The overflow of the instruction at `pc` on these operands, if any.
    #[inline]
    pub(in crate::evm) fn wraps(&self, pc: usize, opcode: u8, top: U256, below: U256) -> Option<Wrap> {
        Wrap::of(self.arithmetic.as_ref()?.site(pc)?, opcode, top, below)
    }

    /// Whether the instruction at `pc` saturates instead of wrapping.
    pub(in crate::evm) fn is_saturated(&self, pc: usize) -> bool {
        self.saturates == Some((ProgramId(self.program), pc as u32))
    }

    /// The offset of the block value that the instruction at `pc` reads.
    pub(in crate::evm) fn block_offset(&self, pc: usize) -> u64 {
        self.shifted_read.filter(|(at, _)| *at == (ProgramId(self.program), pc as u32)).map_or(0, |(_, by)| by)
    }

    /// Whether the REVERT at `pc` raises a panic of the running program.
    #[inline]
    pub(in crate::evm) fn is_panic(&self, pc: usize) -> bool {
        self.table.as_ref().is_some_and(|table| table.panic.get(pc).is_some())
    }

    /// Whether an event with this first topic says that an assertion failed.
    pub(in crate::evm) fn is_assertion_event(&self, topic: B256) -> bool {
        self.programs.is_assertion_event(topic)
    }

    /// Whether the running frame's code belongs to the build.
    pub(in crate::evm) fn is_ours(&self) -> bool {
        self.table.is_some()
    }

    /// Whether DELEGATECALLs and CALLCODEs to untrusted code are recorded.
    pub(in crate::evm) fn keeps_delegates(&self) -> bool {
        self.instruments.delegates && self.frames.first().is_some_and(|frame| frame.kind != CallKind::Create)
    }

    /// Whether a call to `to` is recorded as a `CallOut`.
    pub(in crate::evm) fn keeps_call_out(&self, to: Address, has_code: impl FnOnce() -> bool) -> bool {
        self.instruments.calls_out && (self.scripted == Some(to) || !has_code())
    }

    /// Whether token transfers to the sender are recorded.
    pub(in crate::evm) fn keeps_token_moves(&self) -> bool {
        self.instruments.token_moves && self.is_ours()
    }

    /// Whether accounts that lack expected code are recorded.
    pub(in crate::evm) fn keeps_codeless(&self) -> bool {
        self.instruments.calls_out && self.is_ours() && self.forks == 0
    }

    /// Records an account that lacks expected code, if a frame of the build is on the call stack.
    pub(in crate::evm) fn record_codeless(&mut self, account: Address) {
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
    pub(in crate::evm) fn record_unpaid(&mut self, unpaid: Unpaid) {
        if self.program != NONE {
            self.observation.unpaid.get_or_insert(unpaid);
        }
    }

    /// Whether a failed call to `to` is recorded.
    pub(in crate::evm) fn keeps_failed_call(&self, to: Address) -> bool {
        let Instruments { failed_calls, refusals, .. } = self.instruments;
        (failed_calls || refusals) && self.is_ours() && self.scripted != Some(to)
    }

    /// Whether JUMPs to invalid destinations are recorded.
    pub(in crate::evm) fn keeps_jumps(&self) -> bool {
        self.instruments.jumps
    }

    /// Sets the running frame's latest call site; `None` if the call's failure is not tracked.
    pub(in crate::evm) fn calls(&mut self, call: Option<CallSite>) {
        if let Some(frame) = self.frames.last_mut() {
            frame.called = call;
        }
    }

    /// Whether SELFDESTRUCTs are recorded.
    pub(in crate::evm) fn keeps_destructions(&self) -> bool {
        self.instruments.destructions
    }

    /// The event for a write to `slot`, if the slot is watched and the frame is a DELEGATECALL or CALLCODE.
    pub(in crate::evm) fn delegated_write(&self, account: Address, slot: U256) -> Option<FailureKind> {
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
    pub(in crate::evm) fn watches(&self) -> usize {
        self.instruments.watches.len()
    }

    /// The name of watch `index`, if this write matches it.
    pub(in crate::evm) fn watched(&self, index: usize, slot: U256, value: U256) -> Option<&'static str> {
        let watch = &self.instruments.watches[index];
        self.frames.last().filter(|frame| (watch.matches)(frame.kind, slot, value)).map(|_| watch.name)
    }

    /// Records a failure of the running frame. Duplicates, as from a loop, are dropped so that they do not crowd out
    /// others.
    pub(in crate::evm) fn fail(&mut self, kind: FailureKind, pc: usize, selector: Option<[u8; 4]>) {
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
    pub(in crate::evm) fn read(&mut self, address: Address, slot: U256) {
        if self.observation.reads.len() < MAX_SLOT_ACCESSES {
            self.observation.reads.push(SlotAccess { address, slot });
        }
        if self.instruments.storage || self.detailed {
            self.accessed(StorageAccess { slot, stored: None });
        }
    }

    #[inline]
    pub(in crate::evm) fn write(&mut self, pc: usize, address: Address, slot: U256, value: U256) {
        if self.observation.writes.len() < MAX_SLOT_ACCESSES {
            let at = (self.program != NONE).then_some((ProgramId(self.program), pc as u32));
            let branches = self.observation.branches.len() as u32;
            self.kept.writes.push(self.observation.writes.len());
            self.observation.writes.push(SlotWrite { address, slot, value, at, branches });
        }
        if self.instruments.storage || self.detailed {
            self.accessed(StorageAccess { slot, stored: Some(value) });
        }
    }

    /// Adds a storage access of the running frame to the call tree.
    fn accessed(&mut self, access: StorageAccess) {
        if let Some(call) = self.frames.last().and_then(|frame| frame.call) {
            self.observation.calls.add_access(call, access);
        }
    }

    /// Adds a log of the running frame to the call tree.
    pub(in crate::evm) fn logged(&mut self, log: &Log) {
        if let Some(call) = self.frames.last().and_then(|frame| frame.call) {
            self.observation.calls.add_log(call, log);
        }
    }

    /// Records a `console.log` line.
    pub(in crate::evm) fn log_console(&mut self, mut text: String) {
        if self.observation.console.len() >= MAX_LINES {
            return;
        }
        if text.len() > MAX_LINE {
            text.truncate(text.floor_char_boundary(MAX_LINE));
            text.push('…');
        }
        self.observation.console.push(text);
    }

    /// Records that the run has used something that differs between isolated calls and others.
    pub(in crate::evm) fn depend_on_isolation(&mut self) {
        self.observation.may_depend_on_isolation = true;
    }

    pub(in crate::evm) fn hashed(&mut self, pc: usize, hash: B256, bytes: Vec<u8>) {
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
