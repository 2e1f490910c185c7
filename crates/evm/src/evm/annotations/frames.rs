//! Suspends and resumes call frames to evaluate annotations. Contract-level annotations are compiled into *entries*:
//! external functions that run in the frame of each state-changing call, before the call starts and after it returns.

use super::{fork::Running, history};
use crate::{
    code::{PANIC_SELECTOR, Stage},
    evm::{
        checker::{Call, Check, CheckResult, Checker, Evaluation, EvaluationError, Fork, Mark, Saved},
        frame::selector_of,
        hooks::Machine,
        mapping_keys::root_of,
        observation::SlotWrite,
    },
};
use alloy_primitives::{Bytes, U256};
use bellwether_source::spec::hook::{FORKED, Hook, Operation};
use revm::{
    bytecode::Bytecode,
    interpreter::{
        CallInput, FrameInput, InstructionResult, InterpreterAction, InterpreterResult, gas::MemoryGas,
        interpreter::ExtBytecode, interpreter_types::Jumps,
    },
};

/// The most evaluations of an annotation that are skipped after it runs out of gas. Heuristic.
const MAX_PAUSE: u32 = 4_096;
/// The most checks recorded per transaction, apart from the first failure of each annotation. Heuristic.
const MAX_CHECKS: usize = 4_096;
/// The most saved values per call. An annotated statement that exits with `continue` never releases its values.
const MAX_SAVED: usize = 1_024;

/// Called before a frame starts or resumes.
pub(in crate::evm) fn enter(machine: &mut Machine, frame: Running<'_>) {
    with_checker(machine, frame, |steering| steering.enter());
}

/// Called when a frame stops with an action. Returns the action to take, or `None` to continue the frame.
pub(in crate::evm) fn resume(
    machine: &mut Machine,
    frame: Running<'_>,
    action: InterpreterAction,
) -> Option<InterpreterAction> {
    with_checker(machine, frame, |steering| steering.resume(action))?
}

fn with_checker<'a, T>(
    machine: &mut Machine,
    frame: Running<'a>,
    work: impl FnOnce(&mut Steering<'_, 'a>) -> T,
) -> Option<T> {
    let mut checker = machine.chain.checker.take()?;
    let result = work(&mut Steering { checker: &mut checker, machine, frame });
    machine.chain.checker = Some(checker);
    Some(result)
}

struct Steering<'m, 'f> {
    checker: &'m mut Checker,
    machine: &'m mut Machine,
    frame: Running<'f>,
}

impl Steering<'_, '_> {
    fn call(&mut self) -> &mut Call {
        self.checker.calls.last_mut().expect("a frame is entered before it runs")
    }

    fn enter(&mut self) {
        let depth = self.frame.depth;
        if !self.checker.forks.is_empty() || self.checker.calls.last().is_some_and(|call| call.depth == depth) {
            return;
        }
        let (recorder, interpreter) = (&self.machine.chain.recorder, &*self.frame.interpreter);
        let programs = &recorder.programs;
        let program = recorder.program().map(|id| programs.id(programs.get(id).contract, Stage::Runtime));
        let entries = program.and_then(|id| programs.entries(id)).filter(|entries| match self.frame.is_creation {
            true => !entries.is_upgradeable,
            false => {
                !interpreter.runtime_flag.is_static
                    && !selector_of(interpreter).is_some_and(|it| entries.views.contains(&it))
            }
        });
        self.checker.calls.push(Call {
            depth,
            account: interpreter.input.target_address,
            caller: interpreter.input.caller_address,
            program: entries.and(program),
            first_check: self.checker.checks.len(),
            entries: entries.filter(|_| !self.frame.is_creation).map(|entry| entry.before.clone()).unwrap_or_default(),
            ..Call::default()
        });
        self.start_entry();
    }

    fn resume(&mut self, mut action: InterpreterAction) -> Option<InterpreterAction> {
        if let Some(hook) = self.checker.request.take() {
            self.start_evaluation(hook);
            return None;
        }
        if let InterpreterAction::NewFrame(FrameInput::Call(call)) = &mut action {
            self.checker.redirect(call);
            let mut made_up = self.checker.stand_ins.iter().chain(&self.checker.attackers);
            // A payment to an account asks it nothing.
            let is_payment = self.checker.evaluation.pretence.is_some() && call.input.is_empty();
            self.checker.evaluation.has_called_stand_in |=
                !is_payment && made_up.any(|account| *account == call.target_address);
        }
        let InterpreterAction::Return(result) = &action else { return Some(action) };
        let depth = self.frame.depth;
        match self.checker.forks.pop_if(|fork| fork.depth == depth) {
            Some(fork) => self.finish_fork(fork, result),
            // A call that an annotation makes.
            None if !self.checker.forks.is_empty() => return Some(action),
            None if !result.is_ok() => return Some(self.leave(action)),
            None => self.queue_after(action),
        }
        if !self.checker.forks.is_empty() {
            return None;
        }
        if self.call().is_discarded && !self.is_in_test() {
            return Some(self.leave(InterpreterAction::new_return(
                InstructionResult::Revert,
                Default::default(),
                self.frame.interpreter.gas,
            )));
        }
        if self.start_entry() || self.call().ending.is_none() || self.start_recheck() {
            return None;
        }
        if let Some(after) = self.call().after.take() {
            self.machine.journaled_state.inner = *after;
        }
        self.call().ending.take().map(|action| self.leave(action))
    }

    fn is_in_test(&self) -> bool {
        let (machine, test) = (&self.machine, self.machine.journaled_state.database.test_address());
        machine.chain.cheats.as_ref().is_some_and(|cheats| cheats.are_allowed(machine.tx.kind, test))
    }

    fn leave(&mut self, action: InterpreterAction) -> InterpreterAction {
        let has_failed = !action.instruction_result().is_some_and(InstructionResult::is_ok);
        if let InterpreterAction::Return(result) = &action
            && !self.call().is_discarded
        {
            let error = error_of(result);
            let lacks_gas = error == Some(EvaluationError::OutOfGas);
            // Less gas than the chain allows, and a static context, are the caller's choice.
            let (sender, gas) = (self.machine.tx.caller, self.machine.tx.gas_limit);
            let has_all_gas = gas == self.checker.gas_cap && self.call().caller == sender;
            for expectation in std::mem::take(&mut self.call().expected) {
                let must_succeed = expectation.must_revert == Some(false) && !expectation.is_excused;
                self.checker.has_lacked_gas |= lacks_gas && must_succeed;

                if error != Some(EvaluationError::ChangesState) && (!lacks_gas || has_all_gas && must_succeed) {
                    self.record(expectation.hook, expectation.judge(has_failed), has_failed);
                }
            }
        }
        let Some(call) = self.checker.calls.pop() else { return action };
        self.checker.excuse(call.account, has_failed);
        if has_failed {
            self.checker.checks.extract_if(call.first_check.., |it| !it.is_of_revert).for_each(drop);
        } else if self.checker.calls.is_empty() {
            if self.checker.has_quantifier {
                self.checker.keys.iter_mut().for_each(|keys| keys.finish(&self.machine.chain.recorder));
            }
            if self.checker.reads_payments {
                history::keep_payments(self.machine);
            }
        }
        action
    }

    /// Queues the entries that run after the frame returns. After a constructor, they run in the returned runtime code.
    fn queue_after(&mut self, action: InterpreterAction) {
        if self.frame.is_creation || self.needs_entries() {
            self.queue_entries();
        }
        if let InterpreterAction::Return(result) = &action
            && self.frame.is_creation
            && !self.call().entries.is_empty()
        {
            self.frame.interpreter.bytecode = ExtBytecode::new(Bytecode::new_legacy(result.output.clone()));
        }
        self.call().ending = Some(action);
    }

    /// Whether the call may have changed state that the entries read.
    fn needs_entries(&mut self) -> bool {
        let (program, account, journal) = (self.call().program, self.call().account, &self.machine.journaled_state);
        let Some(entries) = program.and_then(|id| self.machine.chain.recorder.programs.entries(id)) else {
            return false;
        };
        let mut slots = journal.state.get(&account).into_iter().flat_map(|it| &it.storage);
        let Some(variables) = &entries.variables else { return true };
        let is_read = |slot: U256| {
            let root = root_of(self.checker.keys.as_ref(), slot);
            root.is_none_or(|root| variables.iter().any(|variable| variable.contains(&root)))
        };
        slots.any(|(slot, word)| word.is_changed() && is_read(*slot))
    }

    fn queue_entries(&mut self) {
        let program = self.call().program;
        let entries = program.and_then(|id| self.machine.chain.recorder.programs.entries(id));
        self.call().entries = entries.map(|entry| entry.after.clone()).unwrap_or_default();
    }

    /// If cheatcodes are enabled, re-evaluates a broken invariant on the state before the call. A cheatcode may have
    /// broken it already, as `deal` does to a sum of balances.
    fn start_recheck(&mut self) -> bool {
        let first = self.call().first_check;
        let is_broken = self.checker.checks[first..]
            .iter()
            .any(|it| it.depth == self.frame.depth && matches!(it.result, CheckResult::Broken { .. }));
        if !is_broken || self.machine.chain.cheats.is_none() || self.frame.is_creation || self.call().after.is_some() {
            return false;
        }
        self.call().after = Some(self.machine.journaled_state.inner.clone().into());
        self.machine.journaled_state.inner.checkpoint_revert(self.frame.checkpoint);
        self.queue_entries();
        self.start_entry()
    }

    /// Starts the next entry, if there is one.
    fn start_entry(&mut self) -> bool {
        let Some(selector) = self.call().entries.pop() else { return false };
        if self.frame.is_creation {
            // The old pc refers to the creation code.
            self.frame.interpreter.bytecode.absolute_jump(0);
        }
        let program = self.call().program;
        let fork = Fork::open(self.machine, &mut self.frame, None, program);
        self.checker.forks.push(fork);
        let interpreter = &mut *self.frame.interpreter;
        interpreter.bytecode.absolute_jump(0);
        interpreter.stack.data_mut().clear();
        interpreter.memory.resize(0);
        *interpreter.gas.memory_mut() = MemoryGas::new();
        let calldata = std::mem::replace(&mut interpreter.input.input, CallInput::Bytes(selector.into()));
        let value = std::mem::take(&mut interpreter.input.call_value);
        self.call().input = Some((calldata, value));
        true
    }

    /// Once an entry is past the dispatcher, annotations see the real `msg.data` and `msg.value`.
    fn restore_input(&mut self) {
        if let Some(real) = self.call().input.take() {
            (self.frame.interpreter.input.input, self.frame.interpreter.input.call_value) = real;
        }
    }

    fn start_evaluation(&mut self, hook: Hook) {
        self.restore_input();
        match hook.operation {
            Operation::Mark => return self.save(hook, Ok(Bytes::new())),
            Operation::Returned => return self.returned(hook),
            _ => {}
        }
        if !self.applies(hook) {
            return self.drop_saved(hook);
        }
        let fork = Fork::open(self.machine, &mut self.frame, Some(hook), None);
        self.checker.forks.push(fork);
        self.checker.evaluation = Evaluation { first_number: self.checker.numbers.len(), ..Evaluation::default() };
        if let Some(answer) = self.frame.interpreter.stack.top() {
            *answer = U256::from(FORKED);
        }
    }

    fn returned(&mut self, hook: Hook) {
        let call = self.call();
        if let Some(at) = call.expected.iter().rposition(|it| it.hook.id == hook.id).filter(|_| !call.is_discarded) {
            let result = call.expected.remove(at).judge(false);
            self.record(hook, result, false);
        }
    }

    fn applies(&mut self, hook: Hook) -> bool {
        let Some((call, outer)) = self.checker.calls.split_last() else { return false };
        let applies = match hook.operation {
            Operation::Update => true,
            _ if call.is_discarded => false,
            // A contract may be inconsistent while one of its own calls is in progress.
            Operation::Invariant => outer.iter().all(|it| it.account != call.account || it.program.is_none()),
            Operation::AfterCall => !self.frame.is_creation && call.after.is_none(),
            Operation::AfterWrite => !self.frame.is_creation,
            Operation::Check | Operation::Expect | Operation::Assume | Operation::Old | Operation::Let => true,
            _ => false,
        };
        let is_save = hook.operation.is_save();
        match self.checker.pauses.get_mut(&hook.id).filter(|(left, _)| applies && *left > 0) {
            Some((left, _)) => {
                *left -= u32::from(!is_save);
                if is_save {
                    self.save(hook, Err(EvaluationError::OutOfGas));
                }
                false
            }
            None => applies,
        }
    }

    fn finish_fork(&mut self, fork: Fork, result: &InterpreterResult) {
        let (hook, reads) = (fork.hook, fork.reads);
        if let Some(mut past) = self.checker.evaluation.past.take().filter(|it| it.is_rewound) {
            past.switch(self.machine);
        }
        fork.close(self.machine, &mut self.frame);
        let Some(hook) = hook else { return self.restore_input() };
        let evaluation = std::mem::take(&mut self.checker.evaluation);
        let error = evaluation.error.or_else(|| error_of(result));
        if error == Some(EvaluationError::OutOfGas) && !hook.operation.is_save() {
            let (left, pause) = self.checker.pauses.entry(hook.id).or_default();
            (*left, *pause) = (*pause, (*pause * 4 + 1).min(MAX_PAUSE));
        }
        if !hook.operation.is_save() {
            self.checker.numbers.truncate(evaluation.first_number);
        }
        let result = match (hook.operation, evaluation.broken, error) {
            (Operation::Old | Operation::Let, ..) => {
                return self.save(hook, evaluation.value.ok_or(error.unwrap_or(EvaluationError::Reverts(None))));
            }
            (Operation::Update, _, None) => {
                evaluation.update.into_iter().for_each(|(slot, word)| history::store(self.machine, slot, word));
                return self.drop_saved(hook);
            }
            (Operation::Assume, broken, None) => return self.call().is_discarded |= broken.is_some(),
            (Operation::Expect, ..) => {
                let error = error.filter(|_| evaluation.must_revert.is_none() && !evaluation.has_called_stand_in);
                let has_mocks =
                    self.machine.chain.cheats.as_ref().is_some_and(|cheats| !cheats.state().mocks.is_empty());
                self.checker.expect(hook, evaluation, has_mocks && self.is_in_test());
                let Some(error) = error else { return };
                CheckResult::Error(error)
            }
            _ if evaluation.is_skipped => return self.drop_saved(hook),
            _ if evaluation.has_called_stand_in => CheckResult::Vacuous,
            (_, Some(clause), _) => CheckResult::Broken {
                clause,
                operands: evaluation.operands,
                write: self.last_write(reads),
                reads: reads..self.machine.chain.recorder.observation.reads.len(),
                is_wide: evaluation.is_wide,
            },
            // A contract or proxy under construction has no code yet, so its self-calls fail.
            (Operation::Invariant, _, Some(EvaluationError::Reverts(None))) if self.lacks_code() => return,
            (_, _, Some(error)) => CheckResult::Error(error),
            _ if evaluation.has_held => CheckResult::Held {
                is_changed: !self.frame.is_creation && (evaluation.has_read_history || self.is_changed(reads)),
            },
            _ => CheckResult::Vacuous,
        };
        self.drop_saved(hook);
        self.record(hook, result, false);
    }

    fn lacks_code(&self) -> bool {
        let account = self.machine.journaled_state.state.get(&self.frame.interpreter.input.target_address);
        account.is_some_and(|account| account.info.is_empty_code_hash())
    }

    fn record(&mut self, hook: Hook, result: CheckResult, is_of_revert: bool) {
        let (depth, call) = (self.frame.depth, self.call());
        let (account, first, is_recheck) = (call.account, call.first_check, call.after.is_some());
        let checks = &mut self.checker.checks;
        let is_same = |it: &Check| it.id == hook.id && matches!(it.result, CheckResult::Broken { .. });
        let is_broken = matches!(result, CheckResult::Broken { .. });
        if is_recheck {
            let broken = checks[first..].iter_mut().filter(|it| is_broken && is_same(it) && it.depth == depth);
            broken.for_each(|it| it.result = CheckResult::AlreadyBroken);
        } else if checks.len() < MAX_CHECKS || is_broken && !checks.iter().any(is_same) {
            checks.push(Check {
                id: hook.id,
                account,
                program: self.machine.chain.recorder.program(),
                depth,
                result,
                is_of_revert,
            });
        }
    }

    fn save(&mut self, hook: Hook, value: Result<Bytes, EvaluationError>) {
        // What an entry adds to the journal is undone before the call starts.
        let entry = self.checker.forks.first().map(|fork| fork.checkpoint.journal_i);
        let mark = Mark {
            journal: entry.unwrap_or(self.machine.journaled_state.inner.journal.len()),
            writes: self.machine.chain.recorder.observation.writes.len(),
        };
        let saved = &mut self.call().saved;
        saved.retain(|it| hook.operation != Operation::Let || it.hook != hook);
        if saved.len() >= MAX_SAVED {
            saved.remove(0);
        }
        saved.push(Saved { hook, value, mark });
    }

    /// Drops the latest old values of an annotation. Earlier ones belong to outer calls of a recursive function.
    fn drop_saved(&mut self, hook: Hook) {
        if hook.operation.is_save() {
            return;
        }
        let saved = &mut self.call().saved;
        if let Some(first) = saved.iter().rposition(|it| it.hook.id == hook.id && it.hook.number == 0) {
            let later = saved.split_off(first);
            saved.extend(later.into_iter().filter(|it| it.hook.id != hook.id));
        }
    }

    /// Whether the transaction has changed the contract's balance, or a slot that was read since `first`.
    fn is_changed(&self, first: usize) -> bool {
        let (journal, account) = (&self.machine.journaled_state, self.frame.interpreter.input.target_address);
        let reads = &self.machine.chain.recorder.observation.reads[first..];
        journal.state.get(&account).is_some_and(|it| it.info.balance != journal.database.balance(account))
            || reads.iter().any(|read| {
                let slot = journal.state.get(&read.address).and_then(|it| it.storage.get(&read.slot));
                slot.is_some_and(|slot| slot.present_value != journal.database.slot(read.address, read.slot))
            })
    }

    fn last_write(&self, first: usize) -> Option<SlotWrite> {
        let observation = &self.machine.chain.recorder.observation;
        let reads = &observation.reads[first..];
        let is_read =
            |write: &&SlotWrite| reads.iter().any(|read| (read.address, read.slot) == (write.address, write.slot));
        // A mapping's entry that was cleared is no longer read.
        let is_own =
            |write: &&SlotWrite| write.address == self.frame.interpreter.input.target_address && write.value.is_zero();
        let writes = || observation.writes.iter().rev();
        writes().find(is_read).or_else(|| writes().find(is_own).filter(|_| self.checker.keys.is_some())).copied()
    }
}

fn error_of(result: &InterpreterResult) -> Option<EvaluationError> {
    use InstructionResult::*;
    match result.result {
        Stop | Return => None,
        OutOfGas | MemoryOOG | MemoryLimitOOG | InvalidOperandOOG | StackOverflow => Some(EvaluationError::OutOfGas),
        StateChangeDuringStaticCall | CallNotAllowedInsideStatic => Some(EvaluationError::ChangesState),
        // A callee that runs out of gas leaves its caller 1/64 of it.
        Revert if result.gas.remaining() < result.gas.limit() / 32 => Some(EvaluationError::OutOfGas),
        _ => {
            let is_panic = result.output.starts_with(&PANIC_SELECTOR.to_be_bytes());
            Some(EvaluationError::Reverts(result.output.last().copied().filter(|_| is_panic)))
        }
    }
}
