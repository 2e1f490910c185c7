//! An [`Executor`] runs calls on snapshots, one at a time. The observation of a call is available until the next one.

mod effects;
pub(super) mod fast_run;
mod settings;

use super::{
    block_set::BlockSet,
    cheatcodes,
    checker::Checker,
    ecdsa,
    hooks::{Hooks, Machine},
    instrument,
    moment::{Moment, START},
    observation::{FailureKind, MAX_BRANCHES},
    observed::{Observed, priced_like},
    outcome::{Outcome, Status},
    recorder::Recorder,
    scripted::Scripted,
    shadow::Shadow,
    signatures::{Signature, Signatures, has_placeholder},
    snapshot::Snapshot,
    snapshot::TransientStorage,
    transient::CopyingHandler,
};
use crate::code::Programs;
use alloy_primitives::{Address, Bytes, TxKind, U256};
use bellwether_fork::{
    budget,
    fork::{Missing, RemoteBlock, reads},
};
use foundry_compilers::artifacts::EvmVersion;
use revm::{
    Context,
    bytecode::opcode,
    context::{
        BlockEnv, CfgEnv, Evm, FrameStack, JournalTr, TxEnv,
        result::{ExecutionResult, HaltReason, OutOfGasError},
    },
    handler::{EthPrecompiles, Handler, instructions::EthInstructions},
    interpreter::Instruction,
    primitives::hardfork::SpecId,
};
use std::{cell::OnceCell, sync::Arc};

/// Gas limit of one call. Heuristic. It is enough for real transactions, and an endless loop ends within milliseconds.
pub const CALL_GAS: u64 = 10_000_000;
/// The most gas that a transaction may use since Osaka (EIP-7825).
pub const TRANSACTION_GAS_CAP: u64 = 1 << 24;
/// The most gas that a transaction could use before: that of a mainnet block.
const BLOCK_GAS: u64 = 30_000_000;
/// The gas limit of a constructor with random arguments, where a random loop bound could take a second. Heuristic.
pub const DRAWN_CONSTRUCTOR_GAS: u64 = 3_000_000;
/// The price of a byte of init code: its calldata and its deposit.
const CODE_BYTE_GAS: u64 = 220;
/// Gas limit of one creation. Heuristic. It also pays for code above the size limit, at 200 gas a byte.
pub const CREATE_GAS: u64 = 400_000_000;

/// The bytes of EVM memory that stay allocated between calls. A test's gas limit pays for tens of megabytes. Heuristic.
const KEPT_MEMORY: usize = 8 << 20;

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
    /// The gas limit, if the sender chose a low one.
    pub gas_limit: Option<u64>,
    /// Whether it continues the transaction of the call before it, if that had the same sender and block.
    pub is_batched: bool,
    /// An EOA that has code during this transaction.
    pub scripted: Option<Box<Scripted>>,
}

/// Runs calls.
pub struct Executor {
    evm: Observed,
    tape: Option<Vec<(Snapshot, Call)>>,
    /// The blocks that all calls have entered, if they are recorded.
    entered: Option<BlockSet>,
    /// The number of calls run.
    runs: u64,
    /// The last call.
    call: Option<Call>,
    /// The state after the last call, computed lazily.
    after: OnceCell<Snapshot>,
    /// Whether the last call succeeded.
    succeeded: bool,
    /// What the last call has left in transient storage.
    transient: Option<Arc<TransientStorage>>,
    /// Whether calls run lightly, unless they are traced.
    is_light: bool,
    /// Whether the journal holds the changes of earlier calls, as in a fast run.
    carries_journal: bool,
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

    /// An executor without instruments, to check that they change no result.
    pub fn bare(programs: Arc<Programs>, version: EvmVersion) -> Self {
        Self::build(programs, version, false)
    }

    fn build(programs: Arc<Programs>, version: EvmVersion, instruments: bool) -> Self {
        ecdsa::install_ecrecover();
        let spec = spec(version);
        let machine: Context<BlockEnv, TxEnv, CfgEnv, Snapshot> =
            Context::new(Snapshot::empty(START), priced_like(spec));
        let checker = Checker::of(programs.annotations(), gas_cap(spec)).filter(|_| instruments);
        let mut machine: Machine = machine.with_chain(Hooks {
            recorder: Recorder::new(programs),
            cheats: None,
            checker,
            credit: 0,
            features: None,
            replaced: None,
            switch: Default::default(),
        });
        // The oracles would take these logs for transfers of a token.
        machine.cfg.amsterdam_eip7708_disabled = true;
        machine.cfg.disable_nonce_check = true;
        machine.cfg.disable_base_fee = true;
        machine.cfg.disable_block_gas_limit = true;
        machine.cfg.disable_eip3607 = true;
        machine.cfg.limit_contract_code_size = Some(usize::MAX);
        machine.cfg.limit_contract_initcode_size = Some(usize::MAX);
        machine.cfg.tx_gas_limit_cap = Some(u64::MAX);
        machine.cfg.tx_chain_id_check = false;
        let mut instructions = EthInstructions::new_mainnet_with_spec(priced_like(spec));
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
            tracer: None,
            signatures: Signatures::default(),
            instruments,
            creates_at: Address::ZERO,
            undo: Vec::new(),
        };
        Self {
            evm,
            tape: None,
            entered: None,
            runs: 0,
            call: None,
            after: OnceCell::new(),
            succeeded: false,
            transient: None,
            is_light: false,
            carries_journal: false,
            call_gas: CALL_GAS,
            constructor_gas: None,
            spec,
            abandoned_fork: None,
        }
    }

    /// Records every call from now on, with the state that it runs on, so that the same calls can be run again elsewhere.
    pub fn start_tape(&mut self) {
        self.tape = Some(Vec::new());
    }

    /// The calls kept since [`Executor::start_tape`].
    pub fn finish_tape(&mut self) -> Vec<(Snapshot, Call)> {
        self.tape.take().unwrap_or_default()
    }

    /// Records the blocks that calls enter from now on.
    pub fn record_entered(&mut self) {
        self.entered = Some(BlockSet::default());
    }

    /// The blocks that were entered since [`Executor::record_entered`].
    pub fn take_entered(&mut self) -> BlockSet {
        self.entered.take().unwrap_or_default()
    }

    /// Runs `call` on `state` without modifying it. A scripted account keeps its code in the resulting state.
    pub fn execute(&mut self, state: &Snapshot, call: &Call) -> Outcome {
        let gas = state.chain().map_or(self.call_gas, |chain| chain.call_gas);
        let outcome = self.run_with_gas(state, call, gas);
        if self.needs_gas_cap(state, call, &outcome, gas) {
            self.run_with_gas(state, call, self.gas_cap())
        } else {
            outcome
        }
    }

    /// Whether the last call, which had `gas`, may end differently with the gas that the chain allows.
    fn needs_gas_cap(&self, state: &Snapshot, call: &Call, outcome: &Outcome, gas: u64) -> bool {
        if call.gas_limit.is_some() || call.scripted.is_some() || !matches!(call.target, CallTarget::Account(..)) {
            return false;
        }
        let checker = self.evm.inner.ctx.chain.checker.as_ref();
        let has_lacked_gas = !self.succeeded && checker.is_some_and(|checker| checker.has_lacked_gas);
        if state.chain().is_some() {
            // Tests and harnesses have their own limit, which is no measure of a function that must succeed.
            let must_succeed = checker.is_some_and(|checker| checker.must_succeed_for == Some(call.sender));
            return must_succeed && (has_lacked_gas || outcome.gas > self.gas_cap());
        }
        // A runaway loop has more branches than legitimate work of this cost, which is mostly storage.
        let is_work =
            (1..MAX_BRANCHES as u64).contains(&self.observation().length) && !self.observation().writes.is_empty();
        gas == CALL_GAS && (has_lacked_gas || !self.succeeded && is_work && self.lacks_gas(outcome, gas))
    }

    /// The most gas that the chain allows a transaction. A call gets it only once it has run out of [`CALL_GAS`].
    pub fn gas_cap(&self) -> u64 {
        gas_cap(self.spec)
    }

    /// Whether a function that must succeed has run out of gas in the last call, although that had all the gas it can get.
    pub fn exceeds_gas_cap(&self) -> bool {
        let machine = &self.evm.inner.ctx;
        machine.tx.gas_limit == self.gas_cap() && machine.chain.checker.as_ref().is_some_and(|it| it.has_lacked_gas)
    }

    /// Whether the last call may end differently with more gas than `limit`.
    pub fn lacks_gas(&self, outcome: &Outcome, limit: u64) -> bool {
        let is_burnt = |kind| matches!(kind, FailureKind::Invalid | FailureKind::WildJump { .. });
        outcome.gas > limit / 4 * 3 && !self.observation().failures.iter().any(|failure| is_burnt(failure.kind))
    }

    /// Runs a call with symbolic tracing by `shadow`.
    pub fn trace(&mut self, state: &Snapshot, call: &Call, shadow: Box<Shadow>) -> Box<Shadow> {
        self.evm.shadow = Some(shadow);
        self.execute(state, call);
        self.evm.shadow.take().unwrap_or_default()
    }

    /// The signatures that replaced the placeholders of the last call.
    pub fn signatures(&self) -> &[Signature] {
        &self.evm.signatures.made
    }

    /// Whether the last call used `ecrecover`.
    pub fn recovered(&self) -> bool {
        self.evm.signatures.recovers
    }

    /// Runs a call with this gas limit. A call with signature placeholders runs twice: first to capture the digests,
    /// then with real signatures.
    pub fn run_with_gas(&mut self, state: &Snapshot, call: &Call, gas: u64) -> Outcome {
        if let Some(limit) = call.gas_limit {
            return self.run_with_chosen_limit(state, &Call { gas_limit: None, ..call.clone() }, limit.min(gas));
        }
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

    /// A sender can make any call run out of gas, and the code may answer that with a failing assertion. Such a call
    /// changes nothing, so it is recorded as plainly out of gas.
    fn run_with_chosen_limit(&mut self, state: &Snapshot, call: &Call, limit: u64) -> Outcome {
        let outcome = self.run_with_gas(state, call, limit);
        if self.succeeded || outcome.gas <= limit / 4 * 3 {
            return outcome;
        }
        let hooks = &mut self.evm.inner.ctx.chain;
        hooks.recorder.begin();
        if let Some(checker) = &mut hooks.checker {
            checker.begin();
        }
        Outcome::failed(Status::Halt(HaltReason::OutOfGas(OutOfGasError::Basic)), Bytes::new(), outcome.gas)
    }

    fn transact(&mut self, state: &Snapshot, call: &Call, data: Bytes, call_gas: u64) -> Outcome {
        budget::spend(TRANSACTION_BLOCKS + data.len() as u64 / BYTES_PER_BLOCK);
        let outcome = reads::transaction(|| self.run_handler(state, call, data, call_gas));
        // A run that the budget halted has no outcome.
        budget::check();
        let outcome = outcome.unwrap_or_else(|missing| self.discard(state, &missing));
        if let Some(mut entered) = self.entered.take() {
            entered.add(&self.observation().blocks);
            self.entered = Some(entered);
        }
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

    fn run_handler(&mut self, state: &Snapshot, call: &Call, data: Bytes, call_gas: u64) -> Outcome {
        let chain = state.chain();
        self.evm.set_spec(chain.and_then(|chain| chain.evm_version).map_or(self.spec, spec));

        let ctx = &mut self.evm.inner.ctx;
        ctx.cfg.chain_id = state.chain_id();
        ctx.block.gas_limit = chain.map_or(u64::MAX, |chain| chain.block_gas_limit);
        ctx.chain.recorder.keeps_reverted_events = chain.is_some_and(|chain| chain.keeps_reverted_events);
        let scripted = call.scripted.as_deref();
        ctx.journaled_state.database = scripted.map_or_else(|| state.clone(), |scripted| state.with_scripted(scripted));
        // Drop the previous call's uncommitted changes.
        if self.carries_journal {
            ctx.journaled_state.journal.append(&mut self.evm.undo);
            ctx.journaled_state.discard_tx();
            if let Some(scripted) = scripted {
                ctx.journaled_state.state.remove(&scripted.account);
            }
        } else {
            self.evm.undo.clear();
            ctx.journaled_state.finalize();
        }
        ctx.chain.recorder.scripted = scripted.map(|scripted| scripted.account);
        ctx.chain.replaced = None;
        ctx.chain.recorder.is_light = self.is_light && !ctx.chain.recorder.detailed && self.evm.shadow.is_none();
        ctx.chain.recorder.begin();
        ctx.chain.checker.iter_mut().for_each(|checker| checker.begin());
        if let Some(tracer) = &self.evm.tracer {
            tracer.borrow_mut().begin();
        }
        self.call = Some(call.clone());
        self.after.take();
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
        let continues =
            |left: &&TransientStorage| call.is_batched && left.sender == call.sender && call.moment == state.moment();
        for (account, slot, word) in
            state.transient.as_deref().filter(continues).into_iter().flat_map(|left| &left.words)
        {
            ctx.journaled_state.transient_storage.entry(*account).or_default().insert(*slot, *word);
        }
        let mut handler = CopyingHandler::default();
        let result = handler.run(&mut self.evm);
        self.evm.inner.ctx.local.shared_memory_buffer.borrow_mut().shrink_to(KEPT_MEMORY);
        self.succeeded = matches!(result, Ok(ExecutionResult::Success { .. }));
        let words = Some(handler.0.take()).filter(|words| self.succeeded && !words.is_empty());
        self.transient = words.map(|words| Arc::new(TransientStorage { sender: call.sender, words }));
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
}

fn gas_cap(spec: SpecId) -> u64 {
    if spec.is_enabled_in(SpecId::OSAKA) { TRANSACTION_GAS_CAP } else { BLOCK_GAS }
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
        EvmVersion::Amsterdam => SpecId::AMSTERDAM,
        _ => SpecId::OSAKA,
    }
}
