//! The settings of an [`Executor`], which hold for all later calls.

use super::Executor;
use crate::{
    code::ProgramId,
    evm::{
        cheatcode_state::Artifacts, creation::Substitute, instrument, instruments::Instruments, switch, tracer::Tracer,
    },
};
use alloy_primitives::Address;
use bellwether_source::compile::ContractId;
use revm::context::BlockEnv;
use std::{cell::RefCell, rc::Rc, sync::Arc};

impl Executor {
    /// Chooses this contract where several contracts of the build have the same code.
    pub fn prefer(&mut self, contract: ContractId) {
        self.evm.inner.ctx.chain.recorder.preferred = Some(contract);
    }

    /// Replaces the set of enabled instruments.
    pub fn set_instruments(&mut self, instruments: &Instruments) {
        self.evm.inner.ctx.chain.recorder.set_instruments(instruments);
        if self.evm.instruments {
            let looks = instruments.arithmetic.is_some();
            let table = self.evm.inner.instruction.instruction_table_mut();
            instrument::instrument_arithmetic(table, looks);
            instrument::instrument_jumps(table, instruments.jumps);
            instrument::instrument_tstore(
                table,
                instruments.contests.as_ref().is_some_and(|contests| contests.looks_at_transient()),
            );
        }
    }

    /// Makes one instruction saturate instead of wrapping; `None` turns this off. It must be an instrumented arithmetic
    /// site.
    pub fn saturate(&mut self, instruction: Option<(ProgramId, u32)>) {
        self.evm.inner.ctx.chain.recorder.saturates = instruction;
    }

    /// Adds an offset to the result of one TIMESTAMP or NUMBER instruction; `None` turns this off.
    pub fn shift_block_read(&mut self, shift: Option<((ProgramId, u32), u64)>) {
        self.evm.inner.ctx.chain.recorder.shifted_read = shift;
    }

    /// Makes `gasleft()` a constant, so that nothing depends on the gas that was used.
    pub fn set_steady_gas(&mut self, is_steady: bool) {
        instrument::steady_gas(self.evm.inner.instruction.instruction_table_mut(), is_steady);
    }

    /// The switch between mutants. The executor obeys it from the first call of this method on.
    pub fn switch(&mut self) -> &mut switch::Switch {
        self.evm.inner.instruction.instruction_table_mut()[usize::from(revm::bytecode::opcode::CALLDATALOAD)] =
            revm::interpreter::Instruction::new(instrument::switched_calldataload);
        &mut self.evm.inner.ctx.chain.switch
    }

    /// Disables the evaluation of annotations.
    pub fn skip_annotations(&mut self) {
        self.evm.inner.ctx.chain.checker = None;
    }

    /// Sets the mocks whose return values can neither break nor confirm an annotation.
    pub fn set_stand_ins(&mut self, addresses: impl Iterator<Item = Address>) {
        if let Some(checker) = &mut self.evm.inner.ctx.chain.checker {
            checker.stand_ins = addresses.collect();
        }
    }

    /// Sets the accounts that may pose as any contract. Their return values count as little as those of mocks.
    pub fn set_attackers(&mut self, addresses: impl Iterator<Item = Address>) {
        if let Some(checker) = &mut self.evm.inner.ctx.chain.checker {
            checker.attackers = addresses.collect();
        }
    }

    /// Sets a hook that replaces the init code of creations.
    pub fn substitute(&mut self, substitute: Substitute) {
        self.evm.substitute = Some(substitute);
    }

    /// Enables or disables cheatcodes (see [`with_cheatcodes`](super::Snapshot::with_cheatcodes)). When enabled, a run starts from the
    /// snapshot's cheatcode state, and its changes to the block environment persist.
    pub fn set_cheatcodes(&mut self, on: bool) {
        let machine = &mut self.evm.inner.ctx;
        if machine.chain.cheats.is_some() == on {
            return;
        }
        machine.chain.cheats = on.then(Box::default);
        machine.block = BlockEnv::default();
        let table = self.evm.inner.instruction.instruction_table_mut();
        if self.evm.instruments {
            instrument::instrument_cheatcodes::<true>(table, on);
        } else {
            instrument::instrument_cheatcodes::<false>(table, on);
        }
    }

    /// Sets the artifacts for `getCode` and `deployCode`. Cheatcodes have to be on.
    pub fn set_artifacts(&mut self, artifacts: Option<Arc<dyn Artifacts>>) {
        if let Some(cheats) = &mut self.evm.inner.ctx.chain.cheats {
            cheats.artifacts = artifacts;
            cheats.sources_use_forks.take();
        }
    }

    /// Sets whether `expectRevert` accepts a revert of the test itself. Cheatcodes have to be on.
    pub fn allow_internal_expect_revert(&mut self, allows: bool) {
        if let Some(cheats) = &mut self.evm.inner.ctx.chain.cheats {
            cheats.allows_internal_reverts = allows;
        }
    }

    /// Whether only calls of the test contract can use cheatcodes. Cheatcodes have to be on.
    pub fn limit_cheatcodes_to_tests(&mut self, only_in_tests: bool) {
        if let Some(cheats) = &mut self.evm.inner.ctx.chain.cheats {
            cheats.only_in_tests = only_in_tests;
        }
    }

    /// Sets the gas limit of calls (default: ten million). A test function may do the work of many transactions.
    pub fn set_call_gas(&mut self, gas: u64) {
        self.call_gas = gas;
    }

    /// Enables or disables detailed runs, which are slower and record preimages, the trace and the full call tree.
    pub fn set_detailed(&mut self, detailed: bool) {
        let recorder = &mut self.evm.inner.ctx.chain.recorder;
        recorder.detailed = detailed;
        recorder.observation.calls.keep_events(detailed);
    }

    /// Shows all calls and instructions to a tracer.
    pub fn set_tracer(&mut self, tracer: Rc<RefCell<dyn Tracer>>) {
        self.evm.tracer = Some(tracer);
    }

    /// Enables or disables light runs. Their observation lists each edge once, and compares its condition with zero.
    pub fn set_light(&mut self, is_light: bool) {
        self.is_light = is_light;
    }

    /// Whether the last call was a light run.
    pub fn was_light(&self) -> bool {
        self.evm.inner.ctx.chain.recorder.is_light
    }

    /// Records the comparisons at these sorted instructions in every run, and no others.
    pub fn watch_comparisons(&mut self, instructions: Arc<[(ProgramId, u32)]>) {
        self.evm.inner.ctx.chain.recorder.watched_comparisons = Some(instructions);
    }

    /// Sets whether hash preimages are recorded outside detailed runs.
    pub fn keep_preimages(&mut self, keeps: bool) {
        self.evm.inner.ctx.chain.recorder.keeps_preimages = keeps;
    }

    /// Limits the gas of constructors from now on; `None` restores the full limit.
    pub fn limit_constructors(&mut self, gas: Option<u64>) {
        self.constructor_gas = gas;
    }
}
