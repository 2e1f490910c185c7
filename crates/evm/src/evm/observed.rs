//! [`Observed`] is revm with hooks where frames begin and end, for the recorder and the cheatcodes.

use super::{
    annotations::{self, Running},
    call_tree::{CallKind, CallNode},
    cheatcodes::{self, EndingCall, MissingCheatcode, Opened},
    creation::Substitute,
    frame::selector_of,
    hooks::Machine,
    observation::{FailureKind, TraceStep},
    recorder::{FrameEnd, UsedArguments},
    shadow::Shadow,
    signatures::{ECRECOVER, Signatures},
    tracer::{MachineState, Tracer},
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_fork::fork::{missing_precompile, reads};
use revm::{
    JournalEntry,
    context::{Evm, FrameStack, JournalTr},
    context_interface::{
        context::ContextError,
        journaled_state::{JournalCheckpoint, account::JournaledAccountTr},
    },
    handler::{
        EthFrame, EthPrecompiles, EvmTr, FrameInitOrResult, FrameResult, FrameTr, ItemOrResult, evm::FrameInitResult,
        instructions::EthInstructions,
    },
    interpreter::{
        CallOutcome, CallScheme, CreateInputs, CreateScheme, FrameInput, Gas, InstructionResult, InterpreterAction,
        InterpreterResult,
        interpreter::EthInterpreter,
        interpreter_action::FrameInit,
        interpreter_types::{Jumps, LoopControl},
    },
    primitives::hardfork::SpecId,
};
use std::{
    cell::{RefCell, RefMut},
    convert::Infallible,
    rc::Rc,
};

/// The price of `ecrecover`.
const ECRECOVER_GAS: u64 = 3_000;
/// The bytes of a created contract that take as long to hash and scan as a basic block takes to run. Heuristic.
const CODE_BYTES_PER_BLOCK: u64 = 8;

type Inner = Evm<Machine, (), EthInstructions<EthInterpreter, Machine>, EthPrecompiles, EthFrame<EthInterpreter>>;

/// The hard fork whose gas prices apply. Amsterdam charges for state from a second budget, which cheatcodes and gas limits do not model.
pub(super) fn priced_like(spec: SpecId) -> SpecId {
    spec.min(SpecId::OSAKA)
}

/// The EVM, with hooks where frames begin and end.
pub(super) struct Observed {
    pub(super) inner: Inner,
    pub(super) substitute: Option<Substitute>,
    pub(super) shadow: Option<Box<Shadow>>,
    pub(super) tracer: Option<Rc<RefCell<dyn Tracer>>>,
    pub(super) signatures: Signatures,
    pub(super) instruments: bool,
    /// The address of the contract that a creation transaction deploys.
    pub(super) creates_at: Address,
    /// The journal's entries for the last transaction.
    pub(super) undo: Vec<JournalEntry>,
}

impl Observed {
    /// Switches to the rules of a hard fork. The handler updates the journal and the precompiles.
    pub(super) fn set_spec(&mut self, spec: SpecId) {
        if self.inner.ctx.cfg.spec != spec {
            self.inner.ctx.cfg.set_spec_and_mainnet_gas_params(priced_like(spec));
            self.inner.ctx.cfg.spec = spec;
            let mainnet = EthInstructions::<EthInterpreter, Machine>::new_mainnet_with_spec(priced_like(spec));
            *self.inner.instruction.gas_table_mut() = *mainnet.gas_table();
        }
    }

    /// Runs the cheatcode hook for a new frame. Returns a result if the call is intercepted.
    fn open(&mut self, init: &mut FrameInit) -> Option<FrameResult> {
        let caller = if init.depth > 0 { Some(&self.inner.frame_stack.get().interpreter.bytecode) } else { None };
        match cheatcodes::open(&mut self.inner.ctx, init, caller) {
            Opened::Frame => None,
            Opened::Answer(result) => Some(result),
            Opened::Missing(result, missing) => {
                if init.depth > 0 {
                    self.record_missing_cheatcode(missing);
                }
                Some(result)
            }
        }
    }

    /// Intercepts an `ecrecover` call for a signature that the executor generated.
    fn recover(&mut self, input: &FrameInput) -> Option<FrameResult> {
        let FrameInput::Call(call) = input else { return None };
        if call.bytecode_address != ECRECOVER || call.transfers_value() {
            return None;
        }
        let signer = self.signatures.recover(&call.input.as_bytes(&self.inner.ctx))?;
        let mut gas = Gas::new(call.gas_limit);
        gas.record_regular_cost(ECRECOVER_GAS).then(|| {
            let result = InterpreterResult::new(InstructionResult::Return, signer.into_word().into(), gas);
            FrameResult::Call(CallOutcome::new(result, call.return_memory_offset.clone()))
        })
    }

    /// Voids a transaction that calls a precompile which only the forked chain has.
    fn check_precompile(&self, input: &FrameInput) {
        if let Some(block) = self.inner.ctx.journaled_state.database.forked_block()
            && let FrameInput::Call(call) = input
            && let Some(missing) =
                missing_precompile(block.chain_id, call.bytecode_address, call.known_bytecode.1.original_byte_slice())
            && !call.input.is_empty()
            && !self.inner.precompiles.contains(&call.bytecode_address)
        {
            reads::record_miss(missing);
        }
    }

    /// Records that the running frame called an unsupported cheatcode.
    fn record_missing_cheatcode(&mut self, MissingCheatcode { name, selector }: MissingCheatcode) {
        let caller = &self.inner.frame_stack.get().interpreter;
        // The instruction pointer has already moved on by one.
        let (pc, own) = (caller.bytecode.pc().saturating_sub(1), selector_of(caller));
        self.inner.ctx.chain.recorder.fail(FailureKind::Cheatcode { name, selector }, pc, own);
    }

    /// Opens a frame, unless the call was intercepted. A call without a frame ends at once.
    fn start(
        &mut self,
        init: FrameInit,
        answer: Option<FrameResult>,
        ending: Option<EndingCall>,
    ) -> Result<FrameInitResult<'_, EthFrame<EthInterpreter>>, ContextError<Infallible>> {
        let depth = init.depth;
        let started = match answer {
            Some(result) => Some(result),
            None => self.start_in_revm(init)?,
        };
        match started {
            Some(mut result) => {
                // Precompiles and cheatcodes run no basic blocks, so charge one block per unit of gas, which takes
                // about as long.
                let ended = result.interpreter_result();
                if ended.result.is_ok() {
                    self.inner.ctx.chain.draw(ended.gas.total_gas_spent());
                }
                if let Some(ending) = ending {
                    self.close(ending, None, &mut result);
                }
                Ok(ItemOrResult::Result(result))
            }
            None => {
                if let Some(cheats) = &mut self.inner.ctx.chain.cheats {
                    cheatcodes::enter(cheats, depth);
                }
                Ok(ItemOrResult::Item(self.inner.frame_stack.get()))
            }
        }
    }

    /// Starts the frame, and returns its result if it ends at once.
    ///
    /// Echidna lets a harness be its own deployer. revm raises the deployer's nonce and then refuses to create a
    /// contract at an address that has one, so another account creates it, and the constructor gets the real caller.
    fn start_in_revm(&mut self, mut init: FrameInit) -> Result<Option<FrameResult>, ContextError<Infallible>> {
        let mut own_deployment_value = None;
        if let FrameInput::Create(create) = &mut init.frame_input
            && create.scheme() == (CreateScheme::Custom { address: create.caller() })
        {
            own_deployment_value = Some(create.value());
            self.inner.ctx.journaled_state.load_account_mut(self.creates_at)?.set_nonce(0);
            let code = create.init_code().clone();
            let gas = create.gas_limit();
            **create = CreateInputs::new(Address::ZERO, create.scheme(), U256::ZERO, code, gas, create.reservoir());
        }
        if let ItemOrResult::Result(result) = self.inner.frame_init(init)? {
            return Ok(Some(result));
        }
        if let Some(value) = own_deployment_value {
            let input = &mut self.inner.frame_stack.get().interpreter.input;
            input.caller_address = self.creates_at;
            input.call_value = value;
        }
        Ok(None)
    }

    /// Runs the innermost frame until it calls or ends.
    fn interpret(&mut self) -> InterpreterAction {
        let is_watched = self.inner.ctx.chain.cheats.as_ref().is_some_and(|cheats| cheats.watches_instructions());
        if is_watched || self.tracer.is_some() {
            return self.interpret_stepwise(is_watched);
        }
        let (machine, frame, instructions) =
            (&mut self.inner.ctx, self.inner.frame_stack.get(), &self.inner.instruction);
        match self.shadow.as_mut().filter(|shadow| !shadow.is_full()) {
            Some(shadow) => shadow.run(machine, &mut frame.interpreter, instructions, frame.depth),
            None => frame.interpreter.run_plain(instructions.instruction_table(), instructions.gas_table(), machine),
        }
    }

    /// Like `interpret`, but shows each instruction to the tracer, and to the cheatcodes if they watch.
    fn interpret_stepwise(&mut self, is_watched: bool) -> InterpreterAction {
        let machine = &mut self.inner.ctx;
        let instructions = &self.inner.instruction;
        let EthFrame { interpreter, depth, .. } = self.inner.frame_stack.get();
        let mut tracer = self.tracer.as_ref().map(|tracer| tracer.borrow_mut());
        loop {
            if is_watched && let Some(action) = cheatcodes::inspect_instruction(machine, interpreter, *depth + 1) {
                return action;
            }
            if let Some(tracer) = &mut tracer {
                tracer.step(&MachineState { machine, frame: interpreter });
            }
            if let Err(result) = interpreter.step(instructions.instruction_table(), instructions.gas_table(), machine) {
                if interpreter.bytecode.action().is_none() {
                    interpreter.halt(result);
                }
                return interpreter.take_next_action();
            }
        }
    }

    /// The tracer, unless an annotation is being evaluated.
    fn call_tracer(&self) -> Option<RefMut<'_, dyn Tracer>> {
        let tracer = self.tracer.as_ref()?;
        (!self.inner.ctx.chain.recorder.is_in_fork()).then(|| tracer.borrow_mut() as RefMut<'_, dyn Tracer>)
    }

    /// Shows the tracer a call that has just started, and that has also ended if there is a `result`.
    fn trace_call(&mut self, mut call: CallNode, result: Option<&FrameResult>) {
        if result.is_none() && call.kind == CallKind::Create {
            call.target = self.inner.frame_stack.get().interpreter.input.target_address;
            call.code = call.target;
        }
        let Some(mut tracer) = self.call_tracer() else { return };
        match result.map(FrameResult::interpreter_result) {
            None => tracer.enter(call, self.inner.ctx.chain.recorder.program()),
            Some(ended) => {
                tracer.enter(call, None);
                tracer.leave(ended.result.is_ok(), &ended.output);
            }
        }
    }

    /// Like `interpret`, but also evaluates annotations.
    fn interpret_annotated(&mut self) -> InterpreterAction {
        let (machine, frame) = self.running();
        annotations::enter(machine, frame);
        loop {
            let action = self.interpret();
            let (machine, frame) = self.running();
            if let Some(action) = annotations::resume(machine, frame, action) {
                return action;
            }
        }
    }

    fn running(&mut self) -> (&mut Machine, Running<'_>) {
        let EthFrame { interpreter, depth, checkpoint, input, .. } = self.inner.frame_stack.get();
        let (is_creation, shadow) = (matches!(input, FrameInput::Create(_)), self.shadow.as_deref_mut());
        (&mut self.inner.ctx, Running { interpreter, depth: *depth, checkpoint: *checkpoint, is_creation, shadow })
    }

    /// Runs the cheatcode hook at the end of a call. It may change `result`.
    fn close(&mut self, ending: EndingCall, checkpoint: Option<JournalCheckpoint>, result: &mut FrameResult) {
        let succeeded = result.interpreter_result().result.is_ok();
        cheatcodes::close(&mut self.inner.ctx, ending, result);
        if let Some(checkpoint) = checkpoint
            && succeeded
            && !result.interpreter_result().result.is_ok()
        {
            // An unmet expectation fails the top-level call, so undo its changes.
            self.inner.ctx.journaled_state.checkpoint_revert(checkpoint);
        }
    }
}

impl EvmTr for Observed {
    type Context = Machine;
    type Instructions = EthInstructions<EthInterpreter, Machine>;
    type Precompiles = EthPrecompiles;
    type Frame = EthFrame<EthInterpreter>;

    fn all(&self) -> (&Self::Context, &Self::Instructions, &Self::Precompiles, &FrameStack<Self::Frame>) {
        self.inner.all()
    }

    fn all_mut(
        &mut self,
    ) -> (&mut Self::Context, &mut Self::Instructions, &mut Self::Precompiles, &mut FrameStack<Self::Frame>) {
        self.inner.all_mut()
    }

    fn frame_init(
        &mut self,
        mut init: FrameInit,
    ) -> Result<FrameInitResult<'_, Self::Frame>, ContextError<Infallible>> {
        if let FrameInput::Create(create) = &mut init.frame_input
            && init.depth == 0
        {
            let scheme = CreateScheme::Custom { address: self.creates_at };
            let code = create.init_code().clone();
            let (caller, value, gas, reservoir) =
                (create.caller(), create.value(), create.gas_limit(), create.reservoir());
            **create = CreateInputs::new(caller, scheme, value, code, gas, reservoir);
        }
        if let FrameInput::Create(create) = &mut init.frame_input
            && let Some(code) = self.inner.ctx.chain.recorder.programs.expand_stub(create.init_code())
        {
            create.set_init_code(code);
        }
        if let FrameInput::Create(create) = &init.frame_input
            && init.depth > 0
        {
            self.inner.ctx.chain.draw(create.init_code().len() as u64 / CODE_BYTES_PER_BLOCK);
        }
        let cheats = self.inner.ctx.chain.cheats.is_some();
        if self.inner.ctx.chain.features.is_none() {
            cheatcodes::log_console(&mut self.inner.ctx, &init.frame_input);
        }
        let answer = if cheats { self.open(&mut init) } else { None };
        let answer = answer.or_else(|| self.recover(&init.frame_input));
        if answer.is_none() {
            self.check_precompile(&init.frame_input);
        }
        // Substitute the code only after a prank has set the deployer.
        if let (FrameInput::Create(create), Some(substitute)) = (&mut init.frame_input, &self.substitute) {
            substitute(create.init_code()).apply(create);
        }
        let ending = cheats.then(|| EndingCall::of(&init.frame_input, init.depth));
        if !self.instruments {
            return self.start(init, answer, ending);
        }
        let (kind, depth) = (kind(&init.frame_input), init.depth as u32);
        let machine = &self.inner.ctx;
        let recorder = &machine.chain.recorder;
        let has_room = |bytes| recorder.observation.calls.has_room_for(bytes);
        let call = recorder.keeps_calls().then(|| opened(&init.frame_input, depth, machine, has_room)).flatten();
        let traced = self.tracer.as_ref().and_then(|_| opened(&init.frame_input, depth, machine, |_| true));
        let started = match self.start(init, answer, ending)? {
            ItemOrResult::Item(_) => None,
            ItemOrResult::Result(result) => Some(result),
        };
        let recorder = &mut self.inner.ctx.chain.recorder;
        if let (Some(result), Some(_)) = (&started, kind) {
            let success = result.interpreter_result().result.is_ok();
            recorder.trace(TraceStep::CallWithoutFrame(success));
            if let Some(call) = call {
                let output = &result.interpreter_result().output;
                let index = recorder.open_call(call);
                index.into_iter().for_each(|index| recorder.observation.calls.close(index, success, output));
            }
        } else if let Some(kind) = kind {
            let frame = self.inner.frame_stack.get();
            let (hash, code) = match &frame.input {
                FrameInput::Call(call) => (call.known_bytecode.0, call.known_bytecode.1.original_bytes()),
                FrameInput::Create(create) => (recorder.digest(create.init_code()), create.init_code().clone()),
                FrameInput::Empty => Default::default(),
            };
            let account = frame.interpreter.input.target_address;
            let call = call.and_then(|call| match kind {
                // The address is known only now.
                CallKind::Create => recorder.open_call(CallNode { target: account, code: account, ..call }),
                _ => recorder.open_call(call),
            });
            recorder.enter(kind, depth, hash, &code, call);
        }
        if let Some(call) = traced {
            self.trace_call(call, started.as_ref());
        }
        match started {
            Some(result) => Ok(ItemOrResult::Result(result)),
            None => Ok(ItemOrResult::Item(self.inner.frame_stack.get())),
        }
    }

    fn frame_run(&mut self) -> Result<FrameInitOrResult<Self::Frame>, ContextError<Infallible>> {
        if self.inner.ctx.chain.replaced.is_some() {
            // A change of fork has emptied the journal, where revm expects the account of a running frame.
            let account = self.inner.frame_stack.get().interpreter.input.target_address;
            let Ok(_) = self.inner.ctx.journaled_state.load_account(account);
        }
        let (machine, frame) = (&mut self.inner.ctx, self.inner.frame_stack.get());
        if machine.chain.cheats.as_ref().is_some_and(|cheats| cheats.validation_depth > frame.depth)
            && let Some(missing) =
                cheatcodes::resume_after_validation(machine, &frame.interpreter.bytecode, frame.depth)
        {
            self.record_missing_cheatcode(missing);
        }
        let action = if self.inner.ctx.chain.checker.is_some() { self.interpret_annotated() } else { self.interpret() };
        let (machine, frame) = (&mut self.inner.ctx, self.inner.frame_stack.get());
        let next = frame.process_next_action::<_, ContextError<Infallible>>(machine, action)?;
        frame.set_finished(next.is_result());
        Ok(next)
    }

    fn frame_return_result(
        &mut self,
        mut result: <Self::Frame as FrameTr>::FrameResult,
    ) -> Result<Option<FrameResult>, ContextError<Infallible>> {
        if self.inner.frame_stack.get().is_finished() {
            if let Some(mut tracer) = self.call_tracer() {
                let ended = result.interpreter_result();
                tracer.leave(ended.result.is_ok(), &ended.output);
            }
            let frame = self.inner.frame_stack.get();
            if self.instruments {
                let ended = result.interpreter_result();
                let end = match ended.result {
                    result if result.is_ok() => FrameEnd::Success,
                    InstructionResult::Revert => FrameEnd::Revert,
                    _ => FrameEnd::Halt,
                };
                let interpreter = &frame.interpreter;
                let call = || {
                    let selector = selector_of(interpreter)?;
                    let calldata = interpreter.input.input.as_bytes_memory(&interpreter.memory);
                    Some((selector, UsedArguments::of(&calldata[4..], interpreter.input.call_value)))
                };
                self.inner.ctx.chain.recorder.leave(end, &ended.output, call);
            }
            if self.inner.ctx.chain.cheats.is_some() {
                let ending = EndingCall::of(&frame.input, frame.depth);
                let checkpoint = (frame.depth == 0).then_some(frame.checkpoint);
                self.close(ending, checkpoint, &mut result);
            }
        }
        self.inner.frame_return_result(result)
    }
}

/// The call tree node for a starting call. It has the calldata if `has_room` accepts its length.
fn opened(input: &FrameInput, depth: u32, machine: &Machine, has_room: impl Fn(usize) -> bool) -> Option<CallNode> {
    let kind = kind(input)?;
    let (caller, target, code, value, input) = match input {
        FrameInput::Call(call) => {
            let input = call.input.as_bytes(machine);
            let input = if has_room(input.len()) { input.to_vec().into() } else { Bytes::new() };
            (call.caller, call.target_address, call.bytecode_address, call.value.get(), input)
        }
        FrameInput::Create(create) => (create.caller(), Address::ZERO, Address::ZERO, create.value(), Bytes::new()),
        FrameInput::Empty => return None,
    };
    let (success, storage, logs) = Default::default();
    let output = Bytes::new();
    Some(CallNode { parent: None, depth, kind, caller, target, code, value, input, success, output, storage, logs })
}

/// The kind of call; `None` for an empty input.
fn kind(input: &FrameInput) -> Option<CallKind> {
    match input {
        FrameInput::Call(call) => Some(match call.scheme {
            CallScheme::Call => CallKind::Call,
            CallScheme::CallCode => CallKind::CallCode,
            CallScheme::DelegateCall => CallKind::Delegate,
            CallScheme::StaticCall => CallKind::Static,
        }),
        FrameInput::Create(_) => Some(CallKind::Create),
        FrameInput::Empty => None,
    }
}
