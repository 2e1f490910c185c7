//! Finds the getter of a storage slot by experiment: it writes two different words to the slot, and looks for a view
//! function whose result follows them. A test that calls the getter is readable, and survives a fix that moves the variable.

use super::replay::Replayed;
use alloy_json_abi::{Function, StateMutability};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallTarget, Executor, SlotAccess, Snapshot};
use bellwether_oracle::experiment::{Place, Query, Term};
use bellwether_source::spec::Class;
use bellwether_upgrade::{getter_kind, returned_words};
use bellwether_world::{harness::Harness, input::InstanceId};
use std::ops::Range;

/// The most words that are tried as keys. Heuristic.
const MAX_KEYS: usize = 10;

/// A getter that returns a part of a slot.
pub(super) struct SlotGetter {
    pub(super) query: Query,
    /// Its result for each of the two words.
    pub(super) values: [U256; 2],
    pub(super) is_unsigned: bool,
}

/// The functions of an instance's contract.
pub(super) fn functions_of(harness: &Harness, id: InstanceId) -> impl Iterator<Item = &Function> {
    let built_in = harness.blueprint(id).built_in().map(|(_, abi)| abi);
    let abi = built_in.or_else(|| Some(&harness.build.contract(harness.contract_of(id)?).abi));
    abi.into_iter().flat_map(|abi| abi.functions())
}

/// A word as an argument of this ABI type.
pub(super) fn argument(ty: &str, word: U256) -> Term {
    if ty == "address" { Term::Account(Address::from_word(word.into())) } else { Term::Number(word) }
}

/// A slot with its word after the last call. Getters stand for it if they return the whole word, or the fields that the call changed.
pub(super) fn of_word(replayed: &Replayed<'_>, account: Address, slot: U256) -> Vec<(Place, U256)> {
    let word = replayed.last.after.slot(account, slot);
    let earlier = replayed.last.before.slot(account, slot);
    let mut getters = find_all(replayed, (account, slot), [word, !word], |mask| mask == U256::MAX);
    if getters.is_empty() && earlier != word {
        getters = find_all(replayed, (account, slot), [word, earlier], |_| true);
    }
    if getters.is_empty() {
        return vec![(Place::slot(account, slot), word)];
    }
    getters.into_iter().map(|getter| (Place::Getter(getter.query), getter.values[0])).collect()
}

/// A slot, by a getter that returns all bits which are set in it after the last call.
pub(super) fn of_only_value(replayed: &Replayed<'_>, account: Address, slot: U256) -> Place {
    let word = replayed.last.after.slot(account, slot);
    match find(replayed, (account, slot), [word, word ^ U256::ONE], |_| true) {
        Some(getter) if getter.values[0] == word => Place::Getter(getter.query),
        _ => Place::slot(account, slot),
    }
}

/// A view that takes these keys, and returns only these bits of the slot.
pub(super) fn of_field<'a>(
    replayed: &Replayed<'a>,
    (account, slot): (Address, U256),
    bits: Range<usize>,
    keys: &[U256],
) -> Option<&'a Function> {
    let last = &replayed.last;
    let harness = last.harness;
    let instance = harness.calls.at(account).or_else(|| harness.kind_at(&last.after, account))?;
    // The second value is too large to pass a limit in the getter. A flag has only two.
    let values = [U256::ONE, if bits.len() == 8 { U256::ZERO } else { U256::MAX >> (257 - bits.len()) }];
    let words = values.map(|value| value << bits.start);
    let mut probe = Probe::new(replayed, (account, slot), words);
    let own = SlotAccess { address: account, slot };
    let views = functions_of(harness, instance).filter(|view| may_be_getter(view));
    views.filter(|view| view.inputs.len() == keys.len() && view.outputs.len() == 1).find(|view| {
        let call = probe.call_of(view, keys);
        let mut samples = probe.states.iter().zip(values);
        samples.all(|(state, value)| getter_kind(&mut probe.executor, state, &call, own, value).is_some())
    })
}

/// A getter that returns a part of the slot in which two words differ. `is_wanted` takes the part's bits.
pub(super) fn find(
    replayed: &Replayed<'_>,
    (account, slot): (Address, U256),
    words: [U256; 2],
    is_wanted: impl Fn(U256) -> bool,
) -> Option<SlotGetter> {
    find_all(replayed, (account, slot), words, is_wanted).into_iter().next()
}

/// Like [`find`], with each such result of one view.
fn find_all(
    replayed: &Replayed<'_>,
    (account, slot): (Address, U256),
    words: [U256; 2],
    is_wanted: impl Fn(U256) -> bool,
) -> Vec<SlotGetter> {
    let last = &replayed.last;
    let harness = last.harness;
    let Some(instance) = harness.calls.at(account).or_else(|| harness.kind_at(&last.after, account)) else {
        return Vec::new();
    };
    let mut probe = Probe::new(replayed, (account, slot), words);
    // The simplest getter makes the most readable test.
    let mut views: Vec<&Function> = functions_of(harness, instance).filter(|view| may_be_getter(view)).collect();
    views.sort_by_key(|view| (view.outputs.len(), view.inputs.len()));
    let keys = candidate_keys(replayed);
    for view in views {
        let masks = output_masks(view, &is_wanted);
        if masks.iter().all(Option::is_none) {
            continue;
        }
        for arguments in key_lists(&keys, view.inputs.len()) {
            let getters = probe.try_getter(view, &arguments, &masks);
            if !getters.is_empty() {
                return getters;
            }
        }
    }
    Vec::new()
}

/// Calls view functions on two states that differ only in one slot.
struct Probe {
    executor: Executor,
    /// The view functions are called with the sender and in the block of this call.
    last_call: Call,
    account: Address,
    /// The word that the slot holds in each state.
    words: [U256; 2],
    states: [Snapshot; 2],
}

impl Probe {
    fn new(replayed: &Replayed<'_>, (account, slot): (Address, U256), words: [U256; 2]) -> Self {
        let last = &replayed.last;
        let states = words.map(|word| last.after.with_slot(account, slot, word));
        Self { executor: last.harness.executor(), last_call: last.call.clone(), account, words, states }
    }

    /// The outputs of this call that return a part of the slot. Only the outputs with a mask count.
    fn try_getter(&mut self, view: &Function, keys: &[U256], masks: &[Option<U256>]) -> Vec<SlotGetter> {
        let call = self.call_of(view, keys);
        let first = returned_words(&mut self.executor, &self.states[0], &call);
        let second = returned_words(&mut self.executor, &self.states[1], &call);
        let mut getters = Vec::new();
        for (output, mask) in masks.iter().enumerate().take(first.len().min(second.len())) {
            let Some(mask) = *mask else { continue };
            let values = [first[output], second[output]];
            if !are_parts(values, self.words, mask) {
                continue;
            }
            let arguments = view.inputs.iter().zip(keys).map(|(input, key)| argument(&input.ty, *key)).collect();
            let query = Query { output: Some(output), ..Query::new(self.account, view.signature(), arguments) };
            let is_unsigned = view.outputs[output].ty.starts_with("uint");
            getters.push(SlotGetter { query, values, is_unsigned });
        }
        getters
    }

    fn call_of(&self, view: &Function, keys: &[U256]) -> Call {
        let calldata = view.selector().into_iter().chain(keys.iter().flat_map(U256::to_be_bytes::<32>));
        let target = CallTarget::Account(self.account, calldata.collect());
        Call { target, value: U256::ZERO, gas_limit: None, is_batched: false, scripted: None, ..self.last_call.clone() }
    }
}

fn may_be_getter(function: &Function) -> bool {
    function.state_mutability == StateMutability::View
        && function.inputs.iter().all(|input| Class::of(&input.ty).is_some())
}

/// The mask of each output, up to the first struct or array; `None` for an output that cannot be the wanted part.
fn output_masks(function: &Function, is_wanted: &impl Fn(U256) -> bool) -> Vec<Option<U256>> {
    let mut masks = Vec::new();
    for output in &function.outputs {
        // A struct or an array may take several words, and then the later outputs are not at their indices.
        if !output.components.is_empty() || output.ty.ends_with(']') {
            break;
        }
        masks.push(mask(&output.ty).filter(|mask| is_wanted(*mask)));
    }
    masks
}

/// Whether two different values stand at the same byte offset of two words.
fn are_parts(values: [U256; 2], words: [U256; 2], mask: U256) -> bool {
    if values[0] == values[1] {
        return false;
    }
    (0..32_usize).any(|byte| {
        let parts = words.map(|word| (word >> (8 * byte)) & mask);
        parts == values
    })
}

/// The bits that a value of this ABI type takes in storage, if it is returned as it is stored.
fn mask(ty: &str) -> Option<U256> {
    let bits: usize = match ty {
        "bool" => 8,
        "address" => 160,
        "bytes32" | "int256" => 256,
        _ => ty.strip_prefix("uint")?.parse().ok()?,
    };
    Some(U256::MAX >> (256 - bits))
}

/// The words that may be keys: the last call's sender and arguments, the keys that it hashes, and the first indices.
fn candidate_keys(replayed: &Replayed<'_>) -> Vec<U256> {
    let call = &replayed.last.call;
    let sender: U256 = call.sender.into_word().into();
    let mut words = vec![sender];
    if let CallTarget::Account(_, calldata) = &call.target
        && let Some(arguments) = calldata.get(4..)
    {
        words.extend(bellwether_evm::abi_words(arguments).take(MAX_KEYS / 2));
    }
    words.extend_from_slice(&replayed.hashed_keys);
    words.extend([U256::ZERO, U256::ONE]);

    let mut keys = Vec::new();
    for word in words {
        if keys.len() < MAX_KEYS && !keys.contains(&word) {
            keys.push(word);
        }
    }
    keys
}

/// The arguments to try for a getter with up to three.
fn key_lists(keys: &[U256], length: usize) -> Vec<Vec<U256>> {
    let keys = match length {
        0..=2 => keys,
        3 => &keys[..keys.len().min(MAX_KEYS / 2)],
        _ => &[],
    };
    let mut lists = vec![Vec::new()];
    for _ in 0..length {
        lists = lists.iter().flat_map(|list| keys.iter().map(move |key| [&list[..], &[*key]].concat())).collect();
    }
    lists
}
