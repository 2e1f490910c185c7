//! Proves by execution that an upgrade misreads old storage. The old build is set up, and the new code runs on its
//! storage. A value is written to a variable's old slot, and getters are called before and after the upgrade.

use super::getter_kind::{GetterKind, getter_kind};
use alloy_primitives::{Address, Bytes, I256, U256};
use bellwether_evm::{
    code::{Clash, GetterArgument, Leaf},
    evm::{Call, Executor, Outcome, SlotAccess, Snapshot, Status},
};
use bellwether_oracle::{
    oracle::{Compared, StoredRead},
    proof::SlotEffect,
};
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, EnvStep, Function, FunctionKind, Transaction, Type, Value},
    world::{ACTORS, PROXY_SLOTS, World},
};

/// The sample key of `bytes1` to `bytes32`: a first byte of 1.
const BYTES_KEY: U256 = U256::from_limbs([0, 0, 0, 1 << 56]);

/// An old build with its storage, and the new build that replaces it.
pub(super) struct Upgrade<'a> {
    pub(super) before: Running<'a>,
    pub(super) after: Running<'a>,
    /// The state after the new build's own setup.
    pub(super) fresh: Snapshot,
    /// False for a manifest, which has only the old layout. `before` then holds the new code and is never called.
    pub(super) has_old_code: bool,
}

/// A build that runs on a state.
pub(super) struct Running<'a> {
    pub(super) harness: &'a Harness,
    pub(super) executor: Executor,
    pub(super) state: Snapshot,
}

/// A difference between two runs.
pub(super) struct Demonstration {
    /// The call that shows the difference.
    pub(super) call: Transaction,
    /// How a regression test can detect the difference, if at all.
    pub(super) read: Option<StoredRead>,
    /// A clause that describes the runs.
    pub(super) description: String,
}

/// A call that uses the bytes of another contract's variable.
pub(super) struct SlotUse {
    pub(super) call: Transaction,
    pub(super) word: Word,
    pub(super) effect: SlotEffect,
    pub(super) description: String,
    /// Whether the call is the getter of the contract's own variable there.
    pub(super) is_getter: bool,
}

/// A variable's slot and bit mask, and the length slots of the arrays that must be non-empty to reach it.
#[derive(Clone)]
pub(super) struct Word {
    pub(super) slot: U256,
    pub(super) mask: U256,
    pub(super) lists: Vec<U256>,
}

impl<'a> Upgrade<'a> {
    /// Sets both builds up, and copies the old storage to the new contract. `None` if either setup fails.
    pub(super) fn of(before: Option<&'a Harness>, after: &'a Harness) -> Option<Self> {
        let has_old_code = before.is_some();
        let before = Running::of(before.unwrap_or(after))?;
        let mut after = Running::of(after)?;
        let fresh = after.state.clone();
        let (old, new) = (before.main(), after.main());
        for (address, slot, _, word) in before.harness.world.genesis.changes(&before.state) {
            if address == old && !PROXY_SLOTS.contains(&slot) {
                after.state = after.state.with_slot(new, slot, word);
            }
        }
        for (address, slot, ..) in after.harness.world.genesis.changes(&fresh) {
            if address == new && !PROXY_SLOTS.contains(&slot) {
                after.state = after.state.with_slot(new, slot, before.state.slot(old, slot));
            }
        }
        Some(Self { before, after, fresh, has_old_code })
    }

    /// Proves that a variable now reads another's data: changing only the other variable changes its getter's result.
    pub(super) fn reads(&mut self, clash: &Clash) -> Option<Demonstration> {
        for call in self.readers(&clash.after) {
            let is_getter = self.after.function(&call).name == clash.after.getter();
            // A function other than the getter may return several variables, so vary only the overlapping bytes.
            let mask = clash.before.mask() & if is_getter { U256::MAX } else { clash.after.mask() };
            let word = Word::of(&clash.before, mask)?;
            let words = word.two(self.before.stored(&word), &clash.before);
            let part = self.after.part(&call, &clash.after);
            let [one, other] = words.map(|value| part.of(&self.after.call_with(&call, &word, value)));
            let own = self.before.same(&call, self.after.harness);
            let is_new_difference = match &own {
                _ if !self.has_old_code => true,
                Some(own) => {
                    let part = self.before.part(own, &clash.after);
                    let [one, other] = words.map(|value| part.of(&self.before.call_with(own, &word, value)));
                    one == other
                }
                None => is_getter,
            };
            if one != other && is_new_difference {
                let description = format!(
                    "{} {} while `{}` holds {}, and {} while it holds {}",
                    self.after.format_call(&call),
                    self.after.describe_result(&one),
                    clash.before.name,
                    shown(words[0], &clash.before),
                    self.after.describe_result(&other),
                    shown(words[1], &clash.before),
                );
                let read = if part.is_whole() { self.read_of_two(&call, &word, &clash.before) } else { None };
                return Some(Demonstration { call, read, description });
            }
        }
        None
    }

    /// Proves that a variable does not return what it returned before the upgrade.
    pub(super) fn differs(&mut self, kept: &Clash) -> Option<Demonstration> {
        let word = Word::of(&kept.before, kept.before.mask()).filter(|_| self.has_old_code)?;
        let (own, call) = (self.before.getter(&kept.before)?, self.after.getter(&kept.after)?);
        let stored = self.before.stored(&word);
        let [one, _] = word.two(stored, &kept.before);
        // The maximum value matters only if the new type is narrower.
        let is_cut = kept.after.mask().count_ones() < kept.before.mask().count_ones();
        let full = (stored & !word.mask) | word.mask;
        for value in [one].into_iter().chain(is_cut.then_some(full)) {
            let (own_part, part) = (self.before.part(&own, &kept.before), self.after.part(&call, &kept.after));
            let was = own_part.of(&self.before.call_with(&own, &word, value));
            let is = part.of(&self.after.call_with(&call, &word, value));
            if was.status == Status::Success && was.output != is.output {
                let description = format!(
                    "{} {} where it {} before the upgrade",
                    self.after.format_call(&call),
                    self.after.describe_result(&is),
                    self.before.describe_result(&was).replacen("returns", "returned", 1),
                );
                let output = <[u8; 32]>::try_from(was.output.as_ref()).ok().map(U256::from_be_bytes);
                let output = output.filter(|_| own_part.is_whole() && part.is_whole());
                let list = word.only_list();
                let read = output.zip(list).map(|(output, list)| StoredRead {
                    slot: word.slot,
                    list,
                    word: (self.fresh.slot(self.after.main(), word.slot) & !word.mask) | (value & word.mask),
                    compared: Compared::Output(output),
                });
                return Some(Demonstration { call, read, description });
            }
        }
        None
    }

    /// Whether a retyped variable's getter returns the same as before, for 1 and for the maximum of the old type.
    pub(super) fn survives(&mut self, kept: &Clash) -> bool {
        let word = Word::of(&kept.before, kept.before.mask()).filter(|_| self.has_old_code);
        let (Some(word), Some(own), Some(call)) =
            (word, self.before.getter(&kept.before), self.after.getter(&kept.after))
        else {
            return false;
        };
        let kinds = |function: &Function| {
            Vec::from_iter(function.outputs.iter().map(|output| std::mem::discriminant(&output.ty)))
        };
        let rest = self.before.stored(&word) & !word.mask;
        let (own_part, part) = (self.before.part(&own, &kept.before), self.after.part(&call, &kept.after));
        kinds(self.before.function(&own)) == kinds(self.after.function(&call))
            && [U256::from(1) << word.mask.trailing_zeros(), word.mask].into_iter().all(|value| {
                let was = own_part.of(&self.before.call_with(&own, &word, rest | value));
                was.status == Status::Success && was == part.of(&self.after.call_with(&call, &word, rest | value))
            })
    }

    /// The calls that may return a variable: its getter first.
    fn readers(&self, leaf: &Leaf) -> Vec<Transaction> {
        let others = plain_views(self.after.harness).into_iter();
        let others = others.filter(|call| self.after.function(call).name != leaf.getter());
        self.after.getter(leaf).into_iter().chain(others).collect()
    }

    /// A regression check that a call depends on a slot; `None` if the dependence does not show after the new build's
    /// own setup.
    fn read_of_two(&self, call: &Transaction, word: &Word, leaf: &Leaf) -> Option<StoredRead> {
        let words = word.two(self.fresh.slot(self.after.main(), word.slot), leaf);
        let mut fresh = Running::at(self.after.harness, self.fresh.clone());
        let [one, other] = words.map(|value| fresh.call_with(call, word, value));
        let list = word.only_list()?;
        let read = StoredRead { slot: word.slot, list, word: words[0], compared: Compared::With(words[1]) };
        (one.output != other.output).then_some(read)
    }
}

impl<'a> Running<'a> {
    pub(super) fn of(harness: &'a Harness) -> Option<Self> {
        let mut executor = harness.executor();
        let (_, state) = harness.set_up(&mut executor, &harness.setup, |_| {});
        Some(Self { harness, executor, state: state? })
    }

    pub(super) fn at(harness: &'a Harness, state: Snapshot) -> Self {
        Self { harness, executor: harness.executor(), state }
    }

    /// The whole slot of a variable.
    pub(super) fn stored(&self, word: &Word) -> U256 {
        self.state.slot(self.main(), word.slot)
    }

    /// The calls that write or read the bytes shared with another contract's variable. A write ends the list.
    pub(super) fn uses(&mut self, Clash { before: variable, after }: &Clash) -> Vec<SlotUse> {
        let Some(word) = Word::of(variable, variable.mask() & after.mask()) else { return Vec::new() };
        let rest = self.stored(&word) & !word.mask;
        let sender = U256::from_be_slice(World::owner().as_slice()) << after.mask().trailing_zeros();
        let values = [U256::ZERO, sender, U256::MAX].map(|value| rest | (value & word.mask));
        let mut functions = Vec::from_iter(&self.harness.interface().functions);
        functions.retain(|function| function.kind == FunctionKind::Function);
        functions.sort_by_key(|function| function.can_change_state());
        let mut uses = Vec::new();
        for function in functions {
            let (call, mut results) = (plain_call(function, sample_arguments(function)), Vec::new());
            let overwritten = values.into_iter().find(|value| {
                results.push(Part::WHOLE.of(&self.call_with(&call, &word, *value)));
                !((self.executor.slot_after(self.main(), word.slot) ^ *value) & word.mask).is_zero()
            });
            let (effect, verb) = match (overwritten, results.iter().position(|result| *result != results[0])) {
                (Some(value), _) => (SlotEffect::Overwrites(value), "overwrites"),
                (None, Some(other)) => (SlotEffect::DependsOn([values[0], values[other]]), "depends on"),
                (None, None) => continue,
            };
            let description = format!("{} {verb} `{}`", self.format_call(&call), variable.name);
            uses.push(SlotUse {
                call,
                word: word.clone(),
                effect,
                description,
                is_getter: function.name == after.getter(),
            });
            if overwritten.is_some() {
                break;
            }
        }
        uses
    }

    pub(super) fn main(&self) -> Address {
        self.harness.calls.main().address
    }

    fn function(&self, call: &Transaction) -> &Function {
        self.harness.calls.function(call.call)
    }

    /// The outcome of a call while this value is stored.
    pub(super) fn call_with(&mut self, call: &Transaction, word: &Word, value: U256) -> Outcome {
        let (state, call) = self.prepare(call, word, value);
        self.executor.execute(&state, &call)
    }

    /// Whether a call is a getter that returns `value` while the slot holds `stored`, and of which kind.
    pub(super) fn getter_kind(
        &mut self,
        call: &Transaction,
        word: &Word,
        stored: U256,
        value: U256,
    ) -> Option<GetterKind> {
        let (state, call) = self.prepare(call, word, stored);
        let own = SlotAccess { address: self.main(), slot: word.slot };
        getter_kind(&mut self.executor, &state, &call, own, value)
    }

    /// The state in which this value is stored, and the call to run on it.
    fn prepare(&self, call: &Transaction, word: &Word, value: U256) -> (Snapshot, Call) {
        let main = self.main();
        let mut state = self.state.with_slot(main, word.slot, value);
        for list in &word.lists {
            let length = state.slot(main, *list).max(U256::from(1));
            state = state.with_slot(main, *list, length);
        }
        let call = self.harness.call(Action::Call(call), state.moment());
        (state, call)
    }

    /// The call that returns a part of a variable, if the contract has its getter.
    pub(super) fn getter(&self, leaf: &Leaf) -> Option<Transaction> {
        let is_it = |function: &&Function| {
            function.kind == FunctionKind::Function
                && function.name == leaf.getter()
                && function.inputs.len() == leaf.arguments.len()
        };
        let function = self.harness.calls.main().interface.functions.iter().find(is_it)?;
        let arguments = leaf.arguments.iter().zip(&function.inputs).map(|(argument, input)| match argument {
            GetterArgument::Key => key(&input.ty).map(|(value, _)| value),
            GetterArgument::Index(index) => Some(Value::Uint(U256::from(*index), 256)),
        });
        Some(plain_call(function, arguments.collect::<Option<_>>()?))
    }

    /// The part of a call's result that holds a variable: a struct member by name, or else the whole result.
    fn part(&self, call: &Transaction, leaf: &Leaf) -> Part {
        let outputs = &self.function(call).outputs;
        let member = leaf.name.rsplit_once('.').map(|(_, member)| member);
        let at = member.and_then(|member| outputs.iter().position(|output| output.name == member));
        let at = at.filter(|at| outputs.len() > 1 && !outputs[*at].ty.is_dynamic());
        Part(at.map(|at| 32 * outputs[..at].iter().map(|output| output.ty.head_words()).sum::<usize>()))
    }

    /// Translates a call of the harness `of` to this build, if the function exists here.
    pub(super) fn same(&self, call: &Transaction, of: &Harness) -> Option<Transaction> {
        let signature = &of.calls.function(call.call).signature;
        let function = self.harness.calls.main().interface.by_signature(signature)?;
        Some(plain_call(function, call.arguments.clone()))
    }

    pub(super) fn format_call(&self, call: &Transaction) -> String {
        format!("`{}`", bellwether_finding::format_call(self.harness, call))
    }

    /// The result of a call as a verb phrase: `returns 5`, `fails`.
    pub(super) fn describe_result(&self, outcome: &Returned) -> String {
        match (&outcome.status, outcome.output.as_ref()) {
            (Status::Success, word) if word.len() == 32 => format!("returns {}", number(U256::from_be_slice(word))),
            (Status::Success, bytes) => format!("returns {}", alloy_primitives::hex::encode_prefixed(bytes)),
            _ => "fails".to_owned(),
        }
    }
}

/// The byte offset of the compared word in return data; `None` compares all of it.
pub(super) struct Part(Option<usize>);

/// The status of a call and the compared part of its return data.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Returned {
    pub(super) status: Status,
    pub(super) output: Bytes,
}

impl Part {
    pub(super) const WHOLE: Self = Self(None);

    fn is_whole(&self) -> bool {
        self.0.is_none()
    }

    pub(super) fn of(&self, outcome: &Outcome) -> Returned {
        let word = self.0.filter(|at| outcome.output.len() >= at + 32).map(|at| outcome.output.slice(at..at + 32));
        Returned { status: outcome.status.clone(), output: word.unwrap_or_else(|| outcome.output.clone()) }
    }
}

impl Word {
    /// Locates the `mask` bytes of a variable or member, using the sample mapping keys passed to its getter.
    pub(super) fn of(leaf: &Leaf, mask: U256) -> Option<Self> {
        let keys: Option<Vec<U256>> = leaf.keys().map(key_word).collect();
        let (slot, lists) = leaf.slot(&keys?)?;
        Some(Self { slot, mask, lists })
    }

    /// Two slot values that differ within the mask: the stored value (or a plausible nonzero one), and zero.
    pub(super) fn two(&self, stored: U256, leaf: &Leaf) -> [U256; 2] {
        let rest = stored & !self.mask;
        let lowest = U256::from(1) << self.mask.trailing_zeros();
        let alice = U256::from_be_slice(ACTORS[1].address.as_slice()) << leaf.mask().trailing_zeros();
        let likely = if leaf.is_address() { [stored, alice, lowest] } else { [stored, lowest, lowest] };
        let one = likely.into_iter().map(|word| word & self.mask).find(|word| !word.is_zero()).unwrap_or(self.mask);
        [rest | one, rest]
    }

    /// The length slot of the array that must be non-empty. `Some(None)` if there is no such array, and `None` for
    /// several, which tests do not support.
    pub(super) fn only_list(&self) -> Option<Option<U256>> {
        (self.lists.len() < 2).then(|| self.lists.first().copied())
    }
}

/// The slots of an account that the executor's last call read or wrote.
pub(super) fn accessed_slots(executor: &Executor, account: Address) -> impl Iterator<Item = U256> {
    let observation = executor.observation();
    let writes = observation.writes.iter().map(|write| (write.address, write.slot));
    let all = observation.reads.iter().map(|read| (read.address, read.slot)).chain(writes);
    all.filter_map(move |(address, slot)| (address == account).then_some(slot))
}

/// A call of each view function without parameters.
pub(super) fn plain_views(harness: &Harness) -> Vec<Transaction> {
    let is_plain = |function: &&Function| {
        function.kind == FunctionKind::Function && !function.can_change_state() && function.inputs.is_empty()
    };
    harness.interface().functions.iter().filter(is_plain).map(|function| plain_call(function, Vec::new())).collect()
}

/// A call sent by the deployer.
pub(super) fn plain_call(function: &Function, arguments: Vec<Value>) -> Transaction {
    let (call, sender) = (CallId::main(function.id), World::owner());
    Transaction {
        call,
        arguments,
        sender,
        value: U256::ZERO,
        env: EnvStep::default(),
        at: None,
        gas_limit: None,
        callback: None,
    }
}

/// Arguments that are sample mapping keys, as far as their types have one.
pub(super) fn sample_arguments(function: &Function) -> Vec<Value> {
    function.inputs.iter().map(|input| key(&input.ty).map_or_else(|| input.ty.zero(), |(key, _)| key)).collect()
}

/// A sample mapping key of this type, and its word.
fn key(ty: &Type) -> Option<(Value, U256)> {
    let alice = ACTORS[1].address;
    match ty {
        Type::Address | Type::Contract { .. } => Some((Value::Address(alice), U256::from_be_slice(alice.as_slice()))),
        Type::Uint(bits) => Some((Value::Uint(U256::from(1), *bits), U256::from(1))),
        Type::Int(bits) => Some((Value::Int(I256::ONE, *bits), U256::from(1))),
        Type::Bool => Some((Value::Bool(true), U256::from(1))),
        Type::FixedBytes(size) => Some((Value::FixedBytes(BYTES_KEY.into(), *size), BYTES_KEY)),
        _ => None,
    }
}

/// The word of the key that [`key`] gives for the same type.
fn key_word(ty: &bellwether_evm::code::StorageType) -> Option<U256> {
    use bellwether_evm::code::StorageType;
    let alice = U256::from_be_slice(ACTORS[1].address.as_slice());
    match ty {
        StorageType::Contract => Some(alice),
        StorageType::Value(name, _) if name.starts_with("address") => Some(alice),
        StorageType::Value(name, _) if name.starts_with("bytes") => Some(BYTES_KEY),
        StorageType::Value(..) => Some(U256::from(1)),
        _ => None,
    }
}

/// Formats a stored value.
pub(super) fn shown(word: U256, leaf: &Leaf) -> String {
    let value = (word & leaf.mask()) >> leaf.mask().trailing_zeros();
    let named = ACTORS.iter().find(|actor| U256::from_be_slice(actor.address.as_slice()) == value);
    match named.filter(|_| leaf.is_address()) {
        Some(actor) => actor.name.to_owned(),
        None => number(value),
    }
}

fn number(word: U256) -> String {
    if word < U256::from(1_000_000_000_u64) { word.to_string() } else { format!("{word:#x}") }
}
