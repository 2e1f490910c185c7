//! A [`Generator`] draws whole calls for one world (arguments, sender, ether, time) and changes one parameter of a call. It
//! knows which senders exist and what they can pay. It does not know sequences, energy or coverage.

use super::{
    calls::{CallId, CallTable, Delays, InstanceId},
    dictionary::Dictionary,
    env::EnvStep,
    interface::Function,
    mutate::mutate,
    number, payloads, raw_string,
    setup::Deployment,
    signed,
    transaction::{CallbackAction, Field, Transaction},
    types::Type,
    value::{self, Fitting, Value, ValueSource, arguments},
    words::{Position, ValuePart},
};
use alloy_primitives::{Address, U256, map::HashMap};
use bellwether_evm::evm::Snapshot;
use rand::{
    Rng, RngExt,
    seq::{IndexedMutRandom, IndexedRandom},
};
use std::sync::Arc;

/// The maximum number of calls in one callback. Heuristic.
const MAX_CALLBACK_CALLS: usize = 4;

/// Accounts of tests are not added once there are this many senders. Heuristic.
const MAX_SENDERS: usize = 16;

/// One ether in wei.
const ETHER: u128 = 1_000_000_000_000_000_000;

/// The longest time that passes in one step, in seconds: ten years. Heuristic.
pub const MAX_SECONDS: u64 = 10 * 365 * 86_400;

/// The last date that a call waits for, however far away: the last that fits 32 bits, in which many contracts store time.
pub const LAST_DATE: u64 = u32::MAX as u64;
/// The number of blocks in [`MAX_SECONDS`].
const MAX_BLOCKS: u64 = MAX_SECONDS / EnvStep::BLOCK_TIME;

/// Periods that contracts wait for, in seconds: a block, minutes, hours, days, weeks, a month, a year.
const TIMES: [u64; 12] = [1, 12, 60, 300, 3_600, 21_600, 86_400, 172_800, 604_800, 1_209_600, 2_592_000, 31_536_000];

/// Generates and mutates the calls of one world.
#[derive(Clone, Debug)]
pub struct Generator {
    /// The calls of the world.
    pub calls: Arc<CallTable>,
    /// The senders. Never empty in a world; if it is, the zero address sends.
    pub senders: Vec<Address>,
    /// The addresses that exist, for arguments: senders, attackers, contracts.
    pub accounts: Vec<Address>,
    /// The addresses of the instances that fit each contract type.
    pub fitting: Fitting,
    /// Values that the contract treats specially. New ones may be inserted at any time.
    pub dictionary: Dictionary,
    /// The most ether that one call sends, in wei: 10,000 ether unless changed.
    pub max_value: U256,
    /// The most values that one call of each function has asked cheatcodes for.
    pub(super) svm_draws: HashMap<CallId, usize>,
}

/// The delay before a call of an invariant test: zero half of the time.
fn invariant_delay<R: Rng + ?Sized>(rng: &mut R, most: Delays) -> EnvStep {
    if most == Delays::default() || rng.random() {
        return EnvStep::default();
    }
    let (seconds, blocks) = (rng.random_range(0..=most.seconds), rng.random_range(0..=most.blocks));
    EnvStep { seconds, blocks, ..EnvStep::default() }
}

impl Generator {
    /// A generator with an empty dictionary.
    #[must_use]
    pub fn new(calls: Arc<CallTable>, senders: Vec<Address>, accounts: Vec<Address>) -> Self {
        let max_value = U256::from(10_000 * ETHER);
        let absent = |address: &Address| {
            let mut all = (0..).map(InstanceId).zip(calls.instances());
            all.any(|(id, instance)| instance.address == *address && calls.is_created(id))
        };
        let mut fitting = calls.fitting().clone();
        fitting.values_mut().for_each(|addresses| addresses.retain(|address| !absent(address)));
        Self {
            calls,
            senders,
            accounts,
            fitting,
            dictionary: Dictionary::default(),
            max_value,
            svm_draws: HashMap::default(),
        }
    }

    /// Records that a run created a copy of this instance, so that arguments can use its address.
    pub fn know_created(&mut self, id: InstanceId, address: Address) {
        if self.accounts.contains(&address) {
            return;
        }
        self.accounts.push(address);
        let like = self.calls.instance(id).address;
        for (name, fitting) in self.calls.fitting() {
            if fitting.contains(&like) {
                self.fitting.entry(name.clone()).or_default().push(address);
            }
        }
    }

    /// Lets an account that a test sends from send any call. A contract repeats only the calls that the test made for it.
    pub fn know_sender(&mut self, account: Address, state: &Snapshot) {
        let is_eoa = !account.is_zero() && !state.has_code(account);
        if is_eoa && self.senders.len() < MAX_SENDERS && !self.senders.contains(&account) {
            self.senders.push(account);
            self.accounts.push(account);
        }
    }

    /// A deployment of the main instance.
    pub fn deployment<R: Rng + ?Sized>(&self, rng: &mut R) -> Deployment {
        self.deployment_of(rng, InstanceId::MAIN)
    }

    /// A deployment of an instance.
    pub fn deployment_of<R: Rng + ?Sized>(&self, rng: &mut R, id: InstanceId) -> Deployment {
        let instance = self.calls.instance(id);
        let constructor = &instance.interface.constructor;
        let mut deployment = Deployment {
            instance: id,
            arguments: arguments(&constructor.inputs, rng, &ValueSource { is_strict: true, ..self.source() }),
            sender: self.sender(rng),
            value: if constructor.is_payable() { self.ether(rng) } else { U256::ZERO },
        };
        self.calls.fix_arguments(&mut deployment);
        deployment
    }

    /// A transaction with this call.
    pub fn transaction<R: Rng + ?Sized>(&self, rng: &mut R, call: CallId) -> Transaction {
        let function = self.calls.function(call);
        let is_property = self.calls.property(call).is_some();
        let bare = self.calls.rules().bare;
        if is_property || bare.is_some() {
            let arguments = self.arguments(rng, call);
            let caller = self.calls.rules().caller.filter(|_| is_property);
            let sender = caller.unwrap_or_else(|| self.sender(rng));
            return Transaction {
                call,
                arguments,
                sender,
                value: if !is_property && self.calls.may_pay(function) { self.ether(rng) } else { U256::ZERO },
                env: bare.filter(|_| !is_property).map_or_else(EnvStep::default, |most| invariant_delay(rng, most)),
                at: None,
                gas_limit: None,
                callback: self.svm_callback(rng, call),
            };
        }
        // A non-payable function should revert on ether. Test that in one of a hundred calls.
        let pays = function.is_payable() || rng.random_range(0..100u32) == 0;
        // Echidna and Medusa let time pass before most calls.
        let delay_odds = if self.calls.test_rules().is_some() { 3 } else { 8u32 };
        let mut arguments = self.arguments(rng, call);
        if call.target != InstanceId::MAIN {
            self.pass_main_address(rng, function, &mut arguments);
        }
        self.fill_nested_calls(rng, &function.inputs, &mut arguments, self.calls.instance(call.target).address, 0);
        if self.calls.signs && call.target == InstanceId::MAIN && rng.random_ratio(3, 4) {
            signed::sign(rng, &function.inputs, &mut arguments);
        }
        if self.has_payload(call) && rng.random_ratio(7, 8) {
            self.fill_payloads(rng, call, &mut arguments);
        }
        Transaction {
            call,
            arguments,
            sender: self.sender(rng),
            value: if pays { self.ether(rng) } else { U256::ZERO },
            env: if rng.random_range(0..delay_odds) == 0 { self.env_step(rng) } else { EnvStep::default() },
            at: None,
            gas_limit: None,
            callback: None,
        }
    }

    fn has_payload(&self, call: CallId) -> bool {
        self.calls.payloads.range((call, 0)..=(call, usize::MAX)).next().is_some()
    }

    /// Replaces the malformed payloads among a function's arguments.
    pub fn fill_payloads<R: Rng + ?Sized>(&self, rng: &mut R, call: CallId, arguments: &mut [Value]) {
        for (index, argument) in arguments.iter_mut().enumerate() {
            payloads::fill(self.calls.formats(call, index), argument, rng, &self.source());
        }
    }

    fn arguments<R: Rng + ?Sized>(&self, rng: &mut R, call: CallId) -> Vec<Value> {
        let inputs = &self.calls.function(call).inputs;
        let mut arguments = arguments(inputs, rng, &self.source());
        if self.calls.test_rules().is_some() && !inputs.is_empty() {
            let all = inputs.iter().zip(&mut arguments);
            if self.calls.property(call).is_some() && rng.random_ratio(1, 4) {
                let width = 8 << rng.random_range(0..6u32);
                all.for_each(|(input, value)| input.ty.randomize(rng, value, width));
            } else if rng.random_ratio(1, 32) {
                all.for_each(|(input, value)| input.ty.saturate(rng, value));
            }
        }
        arguments
    }

    /// Half of the time, passes the main instance's address to another instance, as the recipient or spender of tokens.
    fn pass_main_address<R: Rng + ?Sized>(&self, rng: &mut R, function: &Function, arguments: &mut [Value]) {
        let addresses: Vec<usize> =
            (0..arguments.len()).filter(|at| function.inputs[*at].ty == Type::Address).collect();
        if let Some(at) = addresses.choose(rng)
            && rng.random()
        {
            arguments[*at] = Value::Address(self.calls.main().address);
        }
    }

    /// A call of any function, drawn uniformly in a world of one instance; `None` if there is none.
    pub fn any_transaction<R: Rng + ?Sized>(&self, rng: &mut R) -> Option<Transaction> {
        let call = self.call_of(rng, self.calls.calls())?;
        Some(self.transaction(rng, call))
    }

    /// One of `calls`. With several instances, half of the draws are restricted to the main one.
    fn call_of<R: Rng + ?Sized>(&self, rng: &mut R, calls: &[CallId]) -> Option<CallId> {
        if self.calls.instances().len() == 1 {
            return calls.choose(rng).copied();
        }
        let of_main = self.calls.of_main(calls);
        let calls = if !of_main.is_empty() && rng.random() { of_main } else { calls };
        calls.choose(rng).copied()
    }

    /// A call of any function that may change state, drawn like any call; `None` if there is none.
    pub fn state_changing_transaction<R: Rng + ?Sized>(&self, rng: &mut R) -> Option<Transaction> {
        let call = self.call_of(rng, self.calls.state_changing())?;
        Some(self.transaction(rng, call))
    }

    /// Mutates one field of a call and returns the field: an argument's leaf or length, the sender, the value, or the
    /// delay (seconds and blocks are both zero or both nonzero). The call always changes, unless it is a property
    /// without arguments or belongs to an invariant test. Returns `None` if the attacker's callback was mutated
    /// instead.
    pub fn mutate_transaction<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> Option<Field> {
        if self.mutate_callback(rng, transaction) {
            return None;
        }
        Some(self.mutate_call(rng, transaction))
    }

    /// A third of the time, mutates the attacker's callback: one word of its call, the whole call, or its return value.
    fn mutate_callback<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> bool {
        if transaction.has_svm_words() {
            let mutates_word = transaction.arguments.is_empty() || rng.random();
            if mutates_word {
                self.mutate_svm_words(rng, transaction);
            }
            return mutates_word;
        }
        if transaction.is_plain() || rng.random_range(0..3u32) > 0 {
            return false;
        }
        if (1..MAX_CALLBACK_CALLS).contains(&transaction.callback_calls().count())
            && rng.random_ratio(1, 8)
            && let Some(first) =
                self.state_changing_transaction(rng).filter(|it| !self.calls.is_created(it.call.target))
        {
            let calls = Vec::from_iter(std::iter::once(first).chain(transaction.callback_calls().cloned()));
            *transaction = transaction.with_callback_calls(calls.into_iter());
            return true;
        }
        let Some(callback) = transaction.callback.as_deref_mut() else { return false };
        match &mut callback.action {
            CallbackAction::Call(call) => {
                let function = self.calls.function(call.call);
                match rng.random_range(0..8u32) {
                    0 => {
                        let other = self.state_changing_transaction(rng);
                        let Some(other) = other.filter(|other| !self.calls.is_created(other.call.target)) else {
                            return false;
                        };
                        let (sender, rest) = (callback.account, call.callback.take());
                        **call = Transaction { sender, env: EnvStep::default(), callback: rest, ..other };
                        true
                    }
                    1 if function.is_payable() => {
                        self.mutate_value(rng, call);
                        true
                    }
                    _ => self.mutate_argument(rng, call).is_some(),
                }
            }
            CallbackAction::Return(words) => {
                let Some(word) = words.choose_mut(rng) else { return false };
                *word = number::number(rng, 256, &self.dictionary);
                true
            }
            CallbackAction::Answer => {
                let old = callback.answer.unwrap_or_default();
                let drawn = |rng: &mut R| number::number(rng, 256, &self.dictionary);
                callback.answer = Some(number::step(rng, old, 256, &self.dictionary, drawn));
                true
            }
            CallbackAction::Revert | CallbackAction::BurnGas | CallbackAction::Bomb | CallbackAction::Repeat => false,
        }
    }

    fn mutate_call<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> Field {
        let function = self.calls.function(transaction.call);
        let payable = function.is_payable();
        if self.calls.property(transaction.call).is_some() {
            return self.mutate_argument(rng, transaction).unwrap_or(Field::Sender);
        }
        if let Some(most) = self.calls.rules().bare {
            if most != Delays::default() && rng.random_range(0..4u32) == 0 {
                transaction.env = invariant_delay(rng, most);
                return Field::Seconds;
            }
            if self.calls.may_pay(function) && rng.random_ratio(1, 4) {
                return self.mutate_value(rng, transaction);
            }
            let from_sender = rng.random_range(0..8u32) == 0;

            let field = if from_sender { None } else { self.mutate_argument(rng, transaction) };
            return field.or_else(|| self.mutate_sender(rng, transaction)).unwrap_or(Field::Sender);
        }
        // The choice may not apply (no argument, not payable, one sender): then the next one is tried.
        let mut choice = rng.random_range(0..100u32);
        for _ in 0..4 {
            let field = match choice {
                0..76 => self.mutate_argument(rng, transaction),
                76..86 if payable && !self.max_value.is_zero() => Some(self.mutate_value(rng, transaction)),
                76..86 if !payable && !transaction.value.is_zero() => {
                    transaction.value = U256::ZERO;
                    Some(Field::Value)
                }
                76..94 => self.mutate_sender(rng, transaction),
                _ => Some(self.mutate_env(rng, &mut transaction.env)),
            };
            if let Some(field) = field {
                return field;
            }
            choice = rng.random_range(76..100u32);
        }
        self.mutate_env(rng, &mut transaction.env)
    }

    /// Sets a field within the world's limits: an existing sender, an affordable value and only for a payable function,
    /// a delay of at most ten years. Otherwise returns `false` and changes nothing.
    pub fn set_word(&self, transaction: &mut Transaction, field: &Field, word: U256) -> bool {
        let function = self.calls.function(transaction.call);
        let is_property = self.calls.property(transaction.call).is_some();
        let allowed = match field {
            Field::Argument { .. } => true,
            _ if is_property => false,
            Field::Seconds | Field::Blocks | Field::Prevrandao | Field::BaseFee | Field::Coinbase
                if self.calls.rules().bare.is_some() =>
            {
                word.is_zero()
            }
            Field::Value => word.is_zero() || (self.calls.may_pay(function) && word <= self.max_value),
            Field::Sender => self.senders.iter().any(|sender| U256::from_be_slice(sender.as_slice()) == word),
            Field::Seconds => word <= U256::from(MAX_SECONDS),
            Field::Blocks => word <= U256::from(MAX_BLOCKS),
            Field::Prevrandao | Field::BaseFee | Field::Coinbase => true,
        };
        allowed && transaction.set_word(function, field, word)
    }

    /// Makes a call wait from `now` until `date`. Returns `false` and changes nothing if it cannot.
    pub fn wait_until(&self, transaction: &mut Transaction, now: u64, date: u64) -> bool {
        if !(now..=LAST_DATE).contains(&date) || self.calls.property(transaction.call).is_some() {
            return false;
        }
        transaction.env =
            EnvStep { block: transaction.env.block, ..EnvStep::of_seconds(date - now) }.with_seconds(date - now);
        true
    }

    /// Whether the value and the delay of a call are within the world's limits.
    pub fn allows(&self, transaction: &Transaction) -> bool {
        let Transaction { value, env, .. } = transaction;
        *value <= self.max_value && env.seconds <= LAST_DATE && env.blocks <= LAST_DATE / EnvStep::BLOCK_TIME
    }

    /// The special values of this world.
    #[must_use]
    pub fn source(&self) -> ValueSource<'_> {
        ValueSource {
            dictionary: &self.dictionary,
            accounts: &self.accounts,
            fitting: &self.fitting,
            is_strict: false,
            is_uniform: self.calls.rules().bare.is_some() || self.calls.has_handlers(),
        }
    }

    fn sender<R: Rng + ?Sized>(&self, rng: &mut R) -> Address {
        self.tier(rng).choose(rng).copied().unwrap_or_default()
    }

    /// The senders to draw from. Most bugs need several calls of one sender, so a wider tier is less likely.
    fn tier<R: Rng + ?Sized>(&self, rng: &mut R) -> &[Address] {
        let mut ends = self.calls.test_rules().into_iter().flat_map(|rules| &rules.sender_tiers);
        ends.find(|_| rng.random_ratio(3, 5)).and_then(|end| self.senders.get(..*end)).unwrap_or(&self.senders)
    }

    /// An amount of ether for a payable function: none, half of the time.
    fn ether<R: Rng + ?Sized>(&self, rng: &mut R) -> U256 {
        let value = match rng.random_range(0..100u32) {
            0..50 => U256::ZERO,
            50..58 => U256::ONE,
            58..66 => U256::from(rng.random_range(2..=1_000u32)),
            66..84 => {
                let unit = [ETHER, ETHER / 10, ETHER / 100, ETHER * 10][rng.random_range(0..4u32) as usize];
                U256::from(unit) * U256::from(rng.random_range(1..=10u32))
            }
            84..94 => number::number(rng, 96, &self.dictionary),
            94..97 => self.usual_value(),
            _ => number::random(rng, 256),
        };
        self.affordable(value)
    }

    /// The amount, reduced to at most [`Generator::max_value`].
    fn affordable(&self, value: U256) -> U256 {
        value % (self.usual_value() + U256::ONE)
    }

    /// The largest random call value. Larger amounts soon drain the senders, so only the solver uses them.
    fn usual_value(&self) -> U256 {
        self.max_value.min(U256::from(10_000 * ETHER))
    }

    /// A random delay, with the matching number of blocks.
    fn env_step<R: Rng + ?Sized>(&self, rng: &mut R) -> EnvStep {
        EnvStep::of_seconds(self.seconds(rng))
    }

    /// A random delay in seconds: usually up to weeks, rarely years, or a code constant that may be a duration.
    pub fn seconds<R: Rng + ?Sized>(&self, rng: &mut R) -> u64 {
        match rng.random_range(0..10u32) {
            0..4 => *TIMES.choose(rng).unwrap_or(&1) + rng.random_range(0..2u64),
            4..7 => {
                let drawn = (0..4).filter_map(|_| self.dictionary.choose(rng));
                let time = drawn.filter_map(|word| u64::try_from(word).ok()).find(|s| (1..MAX_SECONDS).contains(s));
                time.unwrap_or(86_400)
            }
            7 => rng.random_range(1..=60u64),
            8 => rng.random_range(1..=86_400u64),
            _ => rng.random_range(1..=4 * 604_800u64),
        }
    }

    fn mutate_argument<R: Rng + ?Sized>(&self, rng: &mut R, call: &mut Transaction) -> Option<Field> {
        let function = self.calls.function(call.call);
        let arguments = &mut call.arguments;
        let count = arguments.len().min(function.inputs.len());
        if count == 0 {
            return None;
        }
        let first = rng.random_range(0..count as u32) as usize;
        let mut places = (0..count).map(|i| (first + i) % count);
        let index = places.find(|i| !function.inputs[*i].ty.is_constant())?;
        let content = || Position { part: ValuePart::Content, ..Position::WORD };
        let position = match &mut arguments[index] {
            Value::String(text) if self.calls.test_rules().is_none() && rng.random_ratio(1, 8) => {
                raw_string::corrupt(rng, text);
                content()
            }
            value => {
                let formats = self.calls.formats(call.call, index);
                let keeps_format = !formats.is_empty() && rng.random_ratio(3, 4);
                if keeps_format && payloads::mutate_member(formats, value, rng, &self.source())
                    || self.mutate_inner_call(rng, value)
                {
                    content()
                } else {
                    mutate(value, &function.inputs[index].ty, rng, &self.source())?
                }
            }
        };
        Some(Field::Argument { index: u16::try_from(index).ok()?, position })
    }

    fn mutate_value<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> Field {
        let old = transaction.value;
        let drawn = if rng.random_range(0..3u32) == 0 {
            self.ether(rng)
        } else {
            let stepped = number::step(rng, old, 96, &self.dictionary, |rng| number::number(rng, 96, &self.dictionary));
            self.affordable(stepped)
        };
        transaction.value = match drawn {
            new if new != old => new,
            U256::ZERO => U256::ONE,
            _ => old - U256::ONE,
        };
        Field::Value
    }

    fn mutate_sender<R: Rng + ?Sized>(&self, rng: &mut R, transaction: &mut Transaction) -> Option<Field> {
        let senders = self.tier(rng);
        let others = senders.iter().filter(|sender| **sender != transaction.sender).count();
        let chosen = rng.random_range(0..others.max(1) as u32) as usize;
        transaction.sender = *senders.iter().filter(|sender| **sender != transaction.sender).nth(chosen)?;
        Some(Field::Sender)
    }

    /// Half of the time, mutates a block field that the code reads. If it reads none, no random number is drawn.
    fn mutate_block<R: Rng + ?Sized>(&self, rng: &mut R, env: &mut EnvStep) -> Option<Field> {
        let fields: Vec<Field> = self.calls.block_reads.fields().collect();
        let field = fields.choose(rng)?.clone();
        if rng.random() {
            return None;
        }
        let block = &mut env.block;
        match field {
            Field::Prevrandao => block.prevrandao = Some(number::number(rng, 256, &self.dictionary)),
            Field::BaseFee => block.base_fee = u64::try_from(number::number(rng, 64, &self.dictionary)).ok(),
            _ => block.coinbase = Some(value::address(rng, &self.source())),
        }
        *env = env.with_block(env.block);
        Some(field)
    }

    /// Mutates either the seconds or the blocks, since input prediction learns from one parameter at a time. Both
    /// change only when the delay goes to or from zero.
    fn mutate_env<R: Rng + ?Sized>(&self, rng: &mut R, env: &mut EnvStep) -> Field {
        if let Some(field) = self.mutate_block(rng, env) {
            return field;
        }
        let blocks = rng.random_range(0..4u32) == 0;
        let (old, most) = if blocks { (env.blocks, MAX_BLOCKS) } else { (env.seconds, MAX_SECONDS) };
        let new = match rng.random_range(0..4u32) {
            0 => 0,
            1 => {
                let step = number::step(rng, U256::from(old), 32, &self.dictionary, |_| U256::ZERO);
                u64::try_from(step).unwrap_or(0)
            }
            _ if blocks => self.env_step(rng).blocks,
            _ => self.seconds(rng),
        };
        let new = match new.min(most) {
            new if new != old => new,
            0 => 1,
            _ => old - 1,
        };
        if blocks {
            *env = env.with_blocks(new);
            Field::Blocks
        } else {
            *env = env.with_seconds(new);
            Field::Seconds
        }
    }
}

#[cfg(test)]
mod tests;
