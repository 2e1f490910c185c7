//! An [`Executor`] runs calls on snapshots, one at a time. The observation of a call is available until the next one.

use super::{
    changes::{Changes, ReadSet},
    cheatcode_state::Artifacts,
    cheatcodes,
    checker::{Check, Checker},
    creation::Substitute,
    hooks::{Hooks, Machine},
    instrument,
    instruments::Instruments,
    mapping_keys,
    moment::{Moment, START},
    observation::{BlockVisit, FailureKind, MAX_BRANCHES, Observation, SlotWrite},
    observed::Observed,
    outcome::{Outcome, Status},
    recorder::Recorder,
    scripted::Scripted,
    shadow::Shadow,
    signatures::{Signature, Signatures, has_placeholder},
    snapshot::Snapshot,
};
use crate::{
    budget,
    code::{Derivation, ProgramId, Programs},
    compile::ContractId,
    fork::{Missing, RemoteBlock, reads},
};
use alloy_primitives::{Address, Bytes, TxKind, U256};
use foundry_compilers::artifacts::EvmVersion;
use revm::{
    Context,
    bytecode::opcode,
    context::{
        BlockEnv, CfgEnv, Evm, FrameStack, JournalTr, TxEnv,
        result::{EVMError, ExecutionResult, InvalidTransaction},
    },
    handler::{EthPrecompiles, Handler, MainnetHandler, instructions::EthInstructions},
    interpreter::Instruction,
    primitives::hardfork::SpecId,
    state::{Account, EvmState},
};
use std::{cell::OnceCell, convert::Infallible, sync::Arc};

/// Gas limit of one call. Heuristic. It is enough for real transactions, and an endless loop ends within milliseconds.
pub const CALL_GAS: u64 = 10_000_000;
/// The gas limit with which a call is repeated if it runs out of [`CALL_GAS`]: more than a mainnet transaction may use (EIP-7825).
const RETRY_GAS: u64 = 30_000_000;
/// The gas limit of a constructor with random arguments, where a random loop bound could take a second. Heuristic.
pub const DRAWN_CONSTRUCTOR_GAS: u64 = 3_000_000;
/// The price of a byte of init code: its calldata and its deposit.
const CODE_BYTE_GAS: u64 = 220;
/// Gas limit of one creation. Heuristic. It also pays for code above the size limit, at 200 gas a byte.
pub const CREATE_GAS: u64 = 400_000_000;

/// The time overhead of a transaction, in units of basic blocks. Heuristic.
const TRANSACTION_BLOCKS: u64 = 128;
/// The bytes of calldata or init code that take as long as a basic block. Heuristic.
const BYTES_PER_BLOCK: u64 = 4;

/// The recipient of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallTarget {
    /// An account, with calldata.
    Account(Address, Bytes),
    /// A new contract at this address, with its init code. The address does not depend on what the same sender deployed before.
    Create(Address, Bytes),
}

/// One transaction, ready to be run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// The sender.
    pub sender: Address,
    /// The recipient.
    pub target: CallTarget,
    /// `msg.value`, in wei.
    pub value: U256,
    /// The block in which it runs.
    pub moment: Moment,
    /// An EOA that has code during this transaction.
    pub scripted: Option<Box<Scripted>>,
}

type Error = EVMError<Infallible, InvalidTransaction>;

/// Runs calls.
pub struct Executor {
    evm: Observed,
    tape: Option<Vec<(Snapshot, Call)>>,
    /// The number of calls run.
    runs: u64,
    /// The last call.
    call: Option<Call>,
    /// The state after the last call, computed lazily.
    after: OnceCell<Snapshot>,
    /// Whether the last call succeeded.
    succeeded: bool,
    /// The gas limit of calls.
    call_gas: u64,
    /// The gas limit of a creation, excluding its code cost, while constructor arguments are being fuzzed.
    constructor_gas: Option<u64>,
    /// The hard fork for states that do not name one.
    spec: SpecId,
    /// The fork that the last call had selected when it failed.
    abandoned_fork: Option<Arc<RemoteBlock>>,
}

impl std::fmt::Debug for Executor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Executor").finish_non_exhaustive()
    }
}

impl Executor {
    /// An executor that recognises `programs` and follows the rules of `version`.
    pub fn new(programs: Arc<Programs>, version: EvmVersion) -> Self {
        Self::build(programs, version, true)
    }

    /// An executor without instruments, to measure what they cost.
    pub fn bare(programs: Arc<Programs>, version: EvmVersion) -> Self {
        Self::build(programs, version, false)
    }

    fn build(programs: Arc<Programs>, version: EvmVersion, instruments: bool) -> Self {
        let spec = spec(version);
        let machine: Context<BlockEnv, TxEnv, CfgEnv, Snapshot> = Context::new(Snapshot::empty(START), spec);
        let checker = Checker::of(programs.annotations()).filter(|_| instruments);
        let mut machine: Machine = machine.with_chain(Hooks {
            recorder: Recorder::new(programs),
            cheats: None,
            checker,
            credit: 0,
            replaced: None,
        });
        machine.cfg.disable_nonce_check = true;
        machine.cfg.disable_base_fee = true;
        machine.cfg.disable_block_gas_limit = true;
        machine.cfg.disable_eip3607 = true;
        machine.cfg.limit_contract_code_size = Some(usize::MAX);
        machine.cfg.limit_contract_initcode_size = Some(usize::MAX);
        machine.cfg.tx_gas_limit_cap = Some(u64::MAX);
        machine.cfg.tx_chain_id_check = false;
        let mut instructions = EthInstructions::new_mainnet_with_spec(spec);
        instructions.instruction_table_mut()[usize::from(opcode::GASPRICE)] = Instruction::new(instrument::gas_price);
        if instruments {
            instrument::install(instructions.instruction_table_mut());
        }
        let inner = Evm {
            ctx: machine,
            inspector: (),
            instruction: instructions,
            precompiles: EthPrecompiles::new(spec),
            frame_stack: FrameStack::new_prealloc(8),
        };
        let evm = Observed {
            inner,
            substitute: None,
            shadow: None,
            signatures: Signatures::default(),
            instruments,
            creates_at: Address::ZERO,
        };
        Self {
            evm,
            tape: None,
            runs: 0,
            call: None,
            after: OnceCell::new(),
            succeeded: false,
            call_gas: CALL_GAS,
            constructor_gas: None,
            spec,
            abandoned_fork: None,
        }
    }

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
                instruments.contests.as_ref().is_some_and(|it| it.looks_at_transient()),
            );
        }
    }

    /// Makes one instruction saturate instead of wrapping; `None` turns this off. It must be an instrumented arithmetic
    /// site.
    pub fn saturate(&mut self, instruction: Option<(ProgramId, u32)>) {
        self.evm.inner.ctx.chain.recorder.saturates = instruction;
    }

    /// Adds an offset to the result of one TIMESTAMP or NUMBER instruction; `None` turns this off.
    #[doc(hidden)]
    pub fn shift_block_read(&mut self, shift: Option<((ProgramId, u32), u64)>) {
        self.evm.inner.ctx.chain.recorder.shifted_read = shift;
    }

    /// Makes `gasleft()` a constant, so that nothing depends on the gas that was used.
    #[doc(hidden)]
    pub fn set_steady_gas(&mut self, is_steady: bool) {
        instrument::steady_gas(self.evm.inner.instruction.instruction_table_mut(), is_steady);
    }

    /// Disables the evaluation of annotations.
    #[doc(hidden)]
    pub fn skip_annotations(&mut self) {
        self.evm.inner.ctx.chain.checker = None;
    }

    /// Sets the mocks whose return values can neither break nor confirm an annotation.
    #[doc(hidden)]
    pub fn set_stand_ins(&mut self, addresses: impl Iterator<Item = Address>) {
        if let Some(checker) = &mut self.evm.inner.ctx.chain.checker {
            checker.stand_ins = addresses.collect();
        }
    }

    /// The annotations that the last call evaluated, apart from those in calls that reverted.
    #[doc(hidden)]
    pub fn checks(&self) -> &[Check] {
        self.evm.inner.ctx.chain.checker.as_ref().map_or(&[], |checker| &checker.checks)
    }

    /// Sets a hook that replaces the init code of creations.
    #[doc(hidden)]
    pub fn substitute(&mut self, substitute: Substitute) {
        self.evm.substitute = Some(substitute);
    }

    /// Enables or disables cheatcodes (see [`Snapshot::with_cheatcodes`]). When enabled, a run starts from the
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

    /// Records the comparisons at these sorted instructions in every run, and no others.
    #[doc(hidden)]
    pub fn watch_comparisons(&mut self, instructions: Arc<[(ProgramId, u32)]>) {
        self.evm.inner.ctx.chain.recorder.watched_comparisons = Some(instructions);
    }

    /// Sets whether hash preimages are recorded outside detailed runs.
    #[doc(hidden)]
    pub fn keep_preimages(&mut self, keeps: bool) {
        self.evm.inner.ctx.chain.recorder.keeps_preimages = keeps;
    }

    /// Records every call from now on, with the state that it runs on, so that the same calls can be run again elsewhere.
    pub fn start_tape(&mut self) {
        self.tape = Some(Vec::new());
    }

    /// The calls kept since [`Executor::start_tape`].
    pub fn take_tape(&mut self) -> Vec<(Snapshot, Call)> {
        self.tape.take().unwrap_or_default()
    }

    /// Runs `call` on `state` without modifying it. A scripted account keeps its code in the resulting state.
    pub fn run(&mut self, state: &Snapshot, call: &Call) -> Outcome {
        let gas = state.chain().map_or(self.call_gas, |chain| chain.call_gas);
        let outcome = self.run_with_gas(state, call, gas);
        let is_default = gas == CALL_GAS && state.chain().is_none() && matches!(call.target, CallTarget::Account(..));
        // A runaway loop has more branches than legitimate work of this cost, which is mostly storage.
        let is_work =
            (1..MAX_BRANCHES).contains(&self.observation().branches.len()) && !self.observation().writes.is_empty();
        if is_default && is_work && call.scripted.is_none() && !self.succeeded && self.lacks_gas(&outcome, gas) {
            return self.run_with_gas(state, call, RETRY_GAS);
        }
        outcome
    }

    /// Limits the gas of constructors from now on; `None` restores the full limit.
    #[doc(hidden)]
    pub fn limit_constructors(&mut self, gas: Option<u64>) {
        self.constructor_gas = gas;
    }

    /// Whether the last call may end differently with more gas than `limit`.
    #[doc(hidden)]
    pub fn lacks_gas(&self, outcome: &Outcome, limit: u64) -> bool {
        let is_burnt = |kind| matches!(kind, FailureKind::Invalid | FailureKind::WildJump { .. });
        outcome.gas > limit / 4 * 3 && !self.observation().failures.iter().any(|failure| is_burnt(failure.kind))
    }

    /// Runs a call with symbolic tracing by `shadow`.
    #[doc(hidden)]
    pub fn trace(&mut self, state: &Snapshot, call: &Call, shadow: Box<Shadow>) -> Box<Shadow> {
        self.evm.shadow = Some(shadow);
        self.run(state, call);
        self.evm.shadow.take().unwrap_or_default()
    }

    /// The signatures that replaced the placeholders of the last call.
    #[doc(hidden)]
    pub fn signatures(&self) -> &[Signature] {
        &self.evm.signatures.made
    }

    /// Whether the last call used `ecrecover`.
    #[doc(hidden)]
    pub fn recovered(&self) -> bool {
        self.evm.signatures.recovers
    }

    /// Runs a call with this gas limit. A call with signature placeholders runs twice: first to capture the digests,
    /// then with real signatures.
    #[doc(hidden)]
    pub fn run_with_gas(&mut self, state: &Snapshot, call: &Call, gas: u64) -> Outcome {
        self.runs += 1;
        if let Some(tape) = &mut self.tape {
            tape.push((state.clone(), call.clone()));
        }
        let (CallTarget::Account(_, data) | CallTarget::Create(_, data)) = &call.target;
        self.evm.signatures = if has_placeholder(data) { Signatures::capturing() } else { Signatures::default() };
        let outcome = self.transact(state, call, data.clone(), gas);
        let Some(signed) = self.evm.signatures.sign(data).filter(|_| !outcome.is_void()) else { return outcome };
        let shadow = self.evm.shadow.take();
        let outcome = self.transact(state, call, signed.into(), gas);
        self.evm.shadow = shadow;
        outcome
    }

    fn transact(&mut self, state: &Snapshot, call: &Call, data: Bytes, call_gas: u64) -> Outcome {
        budget::spend(TRANSACTION_BLOCKS + data.len() as u64 / BYTES_PER_BLOCK);
        let outcome = reads::transaction(|| self.execute(state, call, data, call_gas));
        // A run that the budget halted has no outcome.
        budget::check();
        let outcome = outcome.unwrap_or_else(|missing| self.discard(state, &missing));
        let ctx = &mut self.evm.inner.ctx;
        self.abandoned_fork = None;
        if let Some(before) = ctx.chain.replaced.take_if(|_| !self.succeeded) {
            self.abandoned_fork = ctx.journaled_state.database.forked_block().cloned();
            ctx.journaled_state.state.clear();
            ctx.journaled_state.database = before;
        } else if ctx.chain.replaced.is_some() {
            // The journal only has the changes since the state was replaced.
            self.after();
        }
        outcome
    }

    /// Discards a call that needed unavailable fork state, so that no conclusion is drawn from it.
    fn discard(&mut self, state: &Snapshot, missing: &Missing) -> Outcome {
        let hooks = &mut self.evm.inner.ctx.chain;
        hooks.recorder.begin();
        hooks.checker.iter_mut().for_each(|checker| checker.begin());
        (hooks.replaced, self.succeeded) = (Some(state.clone()), false);
        Outcome::failed(Status::Refused, missing.to_string().into_bytes().into(), 0)
    }

    fn execute(&mut self, state: &Snapshot, call: &Call, data: Bytes, call_gas: u64) -> Outcome {
        let chain = state.chain();
        self.evm.set_spec(chain.and_then(|chain| chain.evm_version).map_or(self.spec, spec));

        let ctx = &mut self.evm.inner.ctx;
        ctx.cfg.chain_id = state.chain_id();
        ctx.block.gas_limit = chain.map_or(u64::MAX, |chain| chain.block_gas_limit);
        ctx.chain.recorder.keeps_reverted_events = chain.is_some_and(|chain| chain.keeps_reverted_events);
        let scripted = call.scripted.as_deref();
        ctx.journaled_state.database = scripted.map_or_else(|| state.clone(), |scripted| state.with_scripted(scripted));
        // Drop the previous call's uncommitted changes.
        let _ = ctx.journaled_state.finalize();
        ctx.chain.recorder.scripted = scripted.map(|scripted| scripted.account);
        ctx.chain.replaced = None;
        ctx.chain.recorder.begin();
        ctx.chain.checker.iter_mut().for_each(|checker| checker.begin());
        (self.call, self.after) = (Some(call.clone()), OnceCell::new());
        cheatcodes::set_block(&mut ctx.block, call.moment);
        let (kind, gas_limit) = match &call.target {
            CallTarget::Account(address, _) => (TxKind::Call(*address), call_gas),
            CallTarget::Create(address, _) => {
                self.evm.creates_at = *address;
                let limited = self.constructor_gas.map(|gas| gas + CODE_BYTE_GAS * data.len() as u64);
                (TxKind::Create, limited.unwrap_or(CREATE_GAS.max(call_gas)))
            }
        };
        ctx.tx =
            TxEnv { caller: call.sender, kind, data, value: call.value, gas_limit, gas_price: 0, ..TxEnv::default() };
        let (CallTarget::Account(target, _) | CallTarget::Create(target, _)) = call.target;
        cheatcodes::begin(ctx, target);
        let result = MainnetHandler::<_, Error, _>::default().run(&mut self.evm);
        self.succeeded = matches!(result, Ok(ExecutionResult::Success { .. }));
        match result {
            Ok(ExecutionResult::Success { gas, output, logs, .. }) => Outcome {
                status: Status::Success,
                created: output.address().copied(),
                gas: gas.tx_gas_used(),
                output: output.into_data(),
                logs,
            },
            Ok(ExecutionResult::Revert { gas, output, .. }) => {
                Outcome::failed(Status::Revert, output, gas.tx_gas_used())
            }
            Ok(ExecutionResult::Halt { reason, gas, .. }) => {
                Outcome::failed(Status::Halt(reason), Bytes::new(), gas.tx_gas_used())
            }
            Err(_) => Outcome::failed(Status::Refused, Bytes::new(), 0),
        }
    }

    /// Commits the last call, and returns the resulting state.
    pub fn commit(&mut self) -> Snapshot {
        if self.after.get().is_none() {
            let changes = self.evm.inner.ctx.journaled_state.finalize();
            self.after = self.with(changes).into();
        }
        self.after().clone()
    }

    /// The state after the last call, without committing. It is computed lazily, and is somewhat slower than a commit.
    pub fn after(&self) -> &Snapshot {
        self.after.get_or_init(|| self.with(self.evm.inner.ctx.journaled_state.state.clone()))
    }

    /// The value of a storage slot after the last call. Cheaper than building [`after`](Self::after).
    pub fn slot_after(&self, address: Address, slot: U256) -> U256 {
        match self.change_of(address) {
            Ok(Some(change)) if change.is_created() || change.storage.contains_key(&slot) => {
                change.storage.get(&slot).map_or(U256::ZERO, |slot| slot.present_value)
            }
            Ok(_) => self.before().slot(address, slot),
            Err(after) => after.slot(address, slot),
        }
    }

    /// The balance of an account after the last call, in wei. Cheaper than building [`after`](Self::after).
    pub fn balance_after(&self, address: Address) -> U256 {
        match self.change_of(address) {
            Ok(Some(change)) => change.info.balance,
            Ok(None) => self.before().balance(address),
            Err(after) => after.balance(address),
        }
    }

    /// The journal's entry for an account, if the last call touched it. `Err` holds the resulting state if that must be
    /// read instead.
    fn change_of(&self, address: Address) -> Result<Option<&Account>, &Snapshot> {
        let change = self.evm.inner.ctx.journaled_state.state.get(&address);
        match self.after.get() {
            Some(after) => Err(after),
            None if change.is_some_and(Account::is_selfdestructed) => Err(self.after()),
            None => Ok(change.filter(|change| change.is_touched())),
        }
    }

    /// The state changes of the last call, which must not be committed yet.
    #[doc(hidden)]
    pub fn changes(&self) -> Changes {
        let (machine, before) = (&self.evm.inner.ctx, self.before());
        let cheats = machine.chain.cheats.as_deref().filter(|_| self.succeeded);
        let moment = cheats.map(|_| cheatcodes::moment(machine)).or(self.call.as_ref().map(|call| call.moment));
        let keeps_other =
            machine.chain.replaced.is_some() || cheats.is_some_and(|cheats| !before.has_cheats(cheats.kept().as_ref()));
        Changes::of(
            &machine.journaled_state.database,
            &machine.journaled_state.state,
            moment != Some(before.moment()),
            keeps_other,
        )
    }

    /// Adds the accounts and slots loaded by the last call, which must not be committed yet.
    #[doc(hidden)]
    pub fn add_reads(&self, reads: &mut ReadSet) {
        reads.changes_fork |= self.evm.inner.ctx.chain.replaced.is_some();
        reads.add(&self.evm.inner.ctx.journaled_state.state);
    }

    /// The state before the last call.
    pub fn before(&self) -> &Snapshot {
        let machine = &self.evm.inner.ctx;
        machine.chain.replaced.as_ref().unwrap_or(&machine.journaled_state.database)
    }

    /// The block of the fork on which the last call ended.
    #[doc(hidden)]
    pub fn forked_block(&self) -> Option<&Arc<RemoteBlock>> {
        self.abandoned_fork.as_ref().or(self.evm.inner.ctx.journaled_state.database.forked_block())
    }

    /// The number of calls executed.
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// The last call; `None` before the first.
    pub fn call(&self) -> Option<&Call> {
        self.call.as_ref()
    }

    /// The state after applying the last call's `changes`. A failed call's cheatcode effects are discarded.
    fn with(&self, changes: EvmState) -> Snapshot {
        let (machine, before) = (&self.evm.inner.ctx, &self.evm.inner.ctx.journaled_state.database);
        let keys = machine.chain.checker.as_ref().and_then(|checker| checker.keys.as_ref());
        let paths = keys.map(|keys| keys.paths(&changes, |slot| before.mapping_path(slot).is_some()));
        let after = match machine.chain.cheats.as_deref().filter(|_| self.succeeded) {
            Some(cheats) => before.with(changes, cheatcodes::moment(machine)).with_cheats(cheats.kept()),
            None => before.with(changes, self.call.as_ref().map_or(before.moment(), |call| call.moment)),
        };
        after.with_mapping_paths(paths.unwrap_or_default())
    }

    /// The functions that returned in the last call and were not rolled back, each by its code and selector.
    #[doc(hidden)]
    pub fn returned(&self) -> &[(ProgramId, [u8; 4])] {
        if self.succeeded { &self.evm.inner.ctx.chain.recorder.kept.returned } else { &[] }
    }

    /// The blocks that the last call entered in frames that were not rolled back.
    #[doc(hidden)]
    pub fn kept_blocks(&self) -> &[BlockVisit] {
        if self.succeeded { &self.evm.inner.ctx.chain.recorder.kept.blocks } else { &[] }
    }

    /// The writes of the last call that were not rolled back, in order.
    #[doc(hidden)]
    pub fn kept_writes(&self) -> impl Iterator<Item = &SlotWrite> {
        let recorder = &self.evm.inner.ctx.chain.recorder;
        recorder.kept.writes.iter().filter(|_| self.succeeded).map(|at| &recorder.observation.writes[*at])
    }

    /// Traces a slot back through the last call's hashes, which are recorded only if annotations need them.
    #[doc(hidden)]
    pub fn derivation(&self, slot: U256) -> Derivation {
        mapping_keys::derivation(self.evm.inner.ctx.chain.checker.as_ref().and_then(|it| it.keys.as_ref()), slot)
    }

    /// The observation of the last call.
    pub fn observation(&self) -> &Observation {
        &self.evm.inner.ctx.chain.recorder.observation
    }
}

/// The revm spec of an EVM version. Older versions map to Byzantium, whose opcodes every supported solc uses.
fn spec(version: EvmVersion) -> SpecId {
    match version {
        EvmVersion::Constantinople | EvmVersion::Petersburg => SpecId::PETERSBURG,
        EvmVersion::Istanbul => SpecId::ISTANBUL,
        EvmVersion::Berlin => SpecId::BERLIN,
        EvmVersion::London => SpecId::LONDON,
        EvmVersion::Paris => SpecId::MERGE,
        EvmVersion::Shanghai => SpecId::SHANGHAI,
        EvmVersion::Cancun => SpecId::CANCUN,
        EvmVersion::Prague => SpecId::PRAGUE,
        EvmVersion::Homestead | EvmVersion::TangerineWhistle | EvmVersion::SpuriousDragon | EvmVersion::Byzantium => {
            SpecId::BYZANTIUM
        }
        _ => SpecId::OSAKA,
    }
}
