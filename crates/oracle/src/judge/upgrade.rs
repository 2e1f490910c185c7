//! Judges whether an upgrade loses what earlier calls did. The same calls run in up to four timelines:
//!
//! ```text
//! upgraded        old version, history, upgrade, transactions
//! old             old version, history,          transactions
//! early upgrade   old version, upgrade, history, transactions
//! new             new version,          history, transactions
//! ```
//!
//! A new version may mean to answer differently than the old one. So a result counts as lost only if the old version and one of the last
//! two timelines agree on it, and the upgraded proxy does not. Every earlier call must have succeeded or reverted alike in those three,
//! since the same arguments can mean another thing in the new version, such as another token.

use super::lost_variable::LostVariable;
use crate::proof::CallResult;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Snapshot};
use bellwether_world::{
    harness::{Action, Harness, Proxied},
    input::{CallId, Function, FunctionKind, InstanceId, Sequence, Setup, SetupStep, Transaction, Type, Value},
    world::{PROXY_SLOTS, World, is_deployer},
};

/// The most accounts and numbers that getters are asked about. Heuristic.
const MAX_KEYS: usize = 3;

/// The states after one sequence in each timeline.
pub struct Timelines<'a> {
    harness: &'a Harness,
    executor: &'a mut Executor,
    upgraded: Snapshot,
    /// The upgraded one, as if the upgrade had set the variables that it leaves unset. Those have findings of their own.
    filled: Option<Snapshot>,
    old: Snapshot,
    /// Those in which the new version has made all calls.
    controls: Vec<Snapshot>,
    history: Vec<Transaction>,
    /// The slots that the migration has changed, and whether the history had changed them before.
    migrated: Vec<MigratedSlot>,
    /// The transactions that were executed so far.
    pub runs: u64,
}

struct MigratedSlot {
    address: Address,
    slot: U256,
    was_used: bool,
}

/// A result that an upgrade has changed.
#[derive(Debug)]
pub(crate) struct Loss {
    pub(crate) actual: CallResult,
    pub(crate) expected: CallResult,
    /// `None` if no single variable explains it.
    pub(crate) variable: Option<LostVariable>,
}

/// Why a loss may be intended.
pub(crate) enum Excuse {
    /// This function, which the upgrade may call, gives the result back.
    Repair(String),
    /// The migration assigns the variable, and only a getter shows that.
    Assigned,
    /// The migration sets the variable from arguments that were guessed.
    GuessedArguments(String),
}

impl<'a> Timelines<'a> {
    /// The timelines after a setup. `None` if it has no upgrade, or fails.
    pub fn after(harness: &'a Harness, executor: &'a mut Executor, setup: &Setup) -> Option<Self> {
        let parts = harness.calls.proxy_rules()?.parts(setup.steps())?;
        let history = harness.history_on_new_version(&Sequence { setup: setup.clone(), transactions: Vec::new() });
        let genesis = harness.world.genesis.clone();
        let (upgraded, old) = (genesis.clone(), genesis.clone());
        let (controls, migrated) = (Vec::new(), Vec::new());
        let mut timelines =
            Self { harness, executor, upgraded, filled: None, old, controls, history, migrated, runs: 0 };
        let start = timelines.run_steps(genesis, parts.start);
        let (mut old, mut successes) = (start.clone(), Vec::new());
        for call in parts.history.iter().filter_map(SetupStep::transaction) {
            let (result, after) = timelines.run(&old, call);
            old = after;
            successes.extend(harness.on_new_version(call).map(|_| result.succeeded()));
        }
        let (replacement, migration) = parts.upgrade.split_at(1);
        let replaced = timelines.run_steps(old.clone(), replacement);
        timelines.upgraded = timelines.run_steps(replaced.clone(), migration);
        let mut settings = Vec::new();
        for (address, slot, before, after) in replaced.changes(&timelines.upgraded) {
            let was_used = start.slot(address, slot) != before;
            let moment = replaced.moment();
            let is_clock = [moment.timestamp, moment.number].map(U256::from).contains(&after);
            if !was_used && (is_clock || !before.is_zero()) {
                settings.push((address, slot, after));
            }
            timelines.migrated.push(MigratedSlot { address, slot, was_used });
        }
        timelines.old = old;

        let (Proxied { fresh, unset, .. }, proxy) = (harness.proxied()?, harness.calls.main().address);
        let filled = unset.iter().fold(timelines.upgraded.clone(), |state, variable| variable.set_in(&state, proxy));
        timelines.filled = (!unset.is_empty()).then_some(filled);
        timelines.runs += fresh.setup.steps().len() as u64;
        let new = fresh.set_up(timelines.executor, &fresh.setup, |_| {}).1;
        let early_upgrade = (!parts.history.is_empty()).then(|| timelines.run_steps(start, parts.upgrade));
        for mut control in early_upgrade.into_iter().chain(new) {
            let mut is_alike = true;
            for (call, has_succeeded) in timelines.history.clone().iter().zip(&successes) {
                let (result, after) = timelines.run(&control, call);
                is_alike &= result.succeeded() == *has_succeeded;
                control = after;
            }
            // A setting or a start time that the migration assigns is meant to change results, so the controls get it too.
            for (address, slot, word) in &settings {
                control = control.with_slot(*address, *slot, *word);
            }
            timelines.controls.extend(is_alike.then_some(control));
        }
        Some(timelines)
    }

    /// Makes a call in every timeline. Returns false, and makes it in none, if it succeeds only with or only without the upgrade.
    pub fn advance(&mut self, call: &Transaction) -> bool {
        let (actual, upgraded) = self.run(&self.upgraded.clone(), call);
        let (expected, old) = self.run(&self.old.clone(), call);
        let is_new_function = self.harness.on_old_version(call).is_none();
        if actual.succeeded() != expected.succeeded() && !is_new_function {
            return false;
        }
        (self.upgraded, self.old) = (upgraded, old);
        self.filled = self.filled.take().map(|filled| self.run(&filled, call).1);
        for control in std::mem::take(&mut self.controls) {
            let (result, after) = self.run(&control, call);
            self.controls.extend((result.succeeded() == actual.succeeded()).then_some(after));
        }
        true
    }

    /// A call of each getter that both versions have, for a few of the accounts and numbers in these calls.
    pub fn getters(&self, calls: &[Transaction]) -> Vec<Transaction> {
        let all = || self.history.iter().chain(calls);
        let arguments = || all().flat_map(|call| &call.arguments);
        let accounts = all().map(|call| call.sender).chain(arguments().filter_map(Value::as_address));
        let accounts = first_distinct(accounts.chain([World::owner()]));
        let numbers = arguments().filter_map(|argument| Some(argument.as_uint()?.0));
        let numbers = first_distinct([U256::ZERO, U256::ONE].into_iter().chain(numbers));
        let words =
            first_distinct(arguments().filter(|argument| matches!(argument, Value::FixedBytes(_, 32))).cloned());

        let is_getter = |function: &&Function| function.kind == FunctionKind::Function && !function.can_change_state();
        let mut getters = Vec::new();
        for function in self.harness.interface().functions.iter().filter(is_getter) {
            for round in 0..MAX_KEYS {
                let mut call = Transaction::with_nothing(CallId::main(function.id), accounts[0], &self.harness.calls);
                for (position, (argument, input)) in call.arguments.iter_mut().zip(&function.inputs).enumerate() {
                    let index = round + position;
                    match input.ty {
                        Type::Address | Type::Contract { .. } => {
                            *argument = Value::Address(accounts[index % accounts.len()]);
                        }
                        Type::Uint(bits) if numbers[round % numbers.len()].bit_len() <= bits => {
                            *argument = Value::Uint(numbers[round % numbers.len()], bits);
                        }
                        Type::FixedBytes(32) if round < words.len() => argument.clone_from(&words[round]),
                        _ => {}
                    }
                }
                if getters.last() != Some(&call) && self.is_shared(&call) {
                    getters.push(call);
                }
            }
        }
        getters
    }

    /// The result of a call, if the upgrade has changed it.
    pub(crate) fn loss(&mut self, call: &Transaction) -> Option<Loss> {
        if call.call.target != InstanceId::MAIN || !self.is_shared(call) {
            return None;
        }
        let (actual, expected) = (self.run(&self.upgraded.clone(), call).0, self.run(&self.old.clone(), call).0);
        if actual == expected || expected.0.as_ref().is_none_or(|output| self.names_implementation(output)) {
            return None;
        }
        let control = self.controls.clone().into_iter().find(|control| self.run(control, call).0 == expected)?;
        if self.filled.clone().is_some_and(|filled| self.run(&filled, call).0 != actual) {
            return None;
        }
        self.runs += 2;
        Some(Loss { actual, expected, variable: LostVariable::of(self.harness, call, &self.upgraded, &control) })
    }

    /// The migration's write of a lost variable.
    fn migrated_slot(&self, loss: &Loss) -> Option<&MigratedSlot> {
        let (proxy, words) = (self.harness.calls.main().address, &loss.variable.as_ref()?.words);
        self.migrated.iter().find(|it| it.address == proxy && words.iter().any(|(slot, _)| *slot == it.slot))
    }

    /// A function that only the new version has, and whose call in `start` gives the last of `calls` its result back.
    fn repair(&mut self, start: &Snapshot, calls: &[Transaction], expected: &CallResult) -> Option<&'a Function> {
        let (harness, (call, earlier)) = (self.harness, calls.split_last()?);
        let account = call.arguments.iter().find_map(Value::as_address).unwrap_or(call.sender);
        let mut functions = harness.interface().state_changing().iter().map(|id| harness.interface().function(*id));
        functions.find(|function| {
            let mut attempt = Transaction::with_nothing(CallId::main(function.id), account, &harness.calls);
            let key = |ty: &Type| match ty {
                Type::Address => Some(Value::Address(account)),
                _ => call.arguments.iter().find(|value| ty.accepts(value)).cloned(),
            };
            for (argument, input) in attempt.arguments.iter_mut().zip(&function.inputs) {
                let value = match &input.ty {
                    Type::Array(item) => key(item).map(|key| Value::Array(vec![key])),
                    ty => key(ty),
                };
                *argument = value.unwrap_or_else(|| argument.clone());
            }
            harness.on_old_version(&attempt).is_none()
                && [World::owner(), account].into_iter().any(|sender| {
                    let (_, after) = self.run(start, &Transaction { sender, ..attempt.clone() });
                    let after = earlier.iter().fold(after, |state, earlier| self.run(&state, earlier).1);
                    self.run(&after, call).0 == *expected
                })
        })
    }

    /// Whether the owner has made a call on the old version.
    pub(crate) fn has_owners_history(&self) -> bool {
        self.history.iter().any(|call| is_deployer(call.sender))
    }

    /// Whether return data has the address of the code that the proxy runs without the upgrade.
    fn names_implementation(&self, output: &[u8]) -> bool {
        let implementation = self.old.slot(self.harness.calls.main().address, PROXY_SLOTS[0]);
        output.chunks(32).any(|word| U256::from_be_slice(word) == implementation)
    }

    /// Whether the old version has a call's function, with the same return types.
    fn is_shared(&self, call: &Transaction) -> bool {
        let outputs = |call: &Transaction| {
            let outputs = self.harness.calls.function(call.call).outputs.iter();
            Vec::from_iter(outputs.map(|output| alloy_dyn_abi::DynSolType::from(&output.ty)))
        };
        self.harness.on_old_version(call).is_some_and(|old| outputs(&old) == outputs(call))
    }

    fn run(&mut self, state: &Snapshot, call: &Transaction) -> (CallResult, Snapshot) {
        self.runs += 1;
        let (outcome, after) = self.harness.world.act(self.executor, &self.harness.calls, Action::Call(call), state);
        (CallResult::of(&outcome), after)
    }

    fn run_steps(&mut self, state: Snapshot, steps: &[SetupStep]) -> Snapshot {
        self.runs += steps.len() as u64;
        let Harness { world, calls, .. } = self.harness;
        steps.iter().fold(state, |state, step| world.act(self.executor, calls, Action::of(step), &state).1)
    }
}

/// The result of the last call of a sequence, if the upgrade has changed it, and why that may be intended.
pub(crate) fn lost_result<'a>(
    harness: &'a Harness,
    executor: &'a mut Executor,
    sequence: &Sequence,
) -> Option<(Loss, Option<Excuse>)> {
    let (last, earlier) = sequence.transactions.split_last()?;
    let upgrade = harness.calls.proxy_rules()?.upgrade.as_ref()?;
    // An initializer that runs again has a finding of its own.
    if earlier.iter().any(|call| upgrade.reopened.iter().any(|initializer| initializer.call == call.call)) {
        return None;
    }
    let migration = upgrade.migration.len();
    let loses_without_migration = |executor: &mut Executor| {
        let end = sequence.setup.steps().len();
        let setup = sequence.setup.without(end.checked_sub(migration)?..end)?;
        let mut timelines = Timelines::after(harness, executor, &setup)?;
        Some(earlier.iter().all(|call| timelines.advance(call)) && timelines.loss(last).is_some())
    };

    let mut timelines = Timelines::after(harness, executor, &sequence.setup)?;
    let upgraded = timelines.upgraded.clone();
    if !earlier.iter().all(|call| timelines.advance(call)) {
        return None;
    }
    let loss = timelines.loss(last)?;
    // A migration may overwrite the owner's settings.
    let is_of_owner = timelines.has_owners_history() || timelines.history.is_empty();
    if migration > 0 && is_of_owner && loses_without_migration(&mut harness.executor()) == Some(false) {
        return None;
    }
    let is_getter = !harness.calls.function(last.call).can_change_state();
    let excuse = match (timelines.migrated_slot(&loss), upgrade.guessed.first()) {
        (Some(_), Some(guessed)) => Some(Excuse::GuessedArguments(harness.calls.function(*guessed).name.clone())),
        (Some(slot), None) if slot.was_used && is_getter => Some(Excuse::Assigned),
        _ => {
            let repair = timelines.repair(&upgraded, &sequence.transactions, &loss.expected);
            repair.map(|function| Excuse::Repair(function.name.clone()))
        }
    };
    Some((loss, excuse))
}

fn first_distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut distinct = Vec::new();
    for item in items {
        if distinct.len() < MAX_KEYS && !distinct.contains(&item) {
            distinct.push(item);
        }
    }
    distinct
}
