//! Finds the getter of a storage slot by experiment. A test that calls it is readable, and survives a fix that moves the variable.

use super::replay::Replayed;
use alloy_json_abi::{Function, StateMutability};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallTarget, Snapshot, Status};
use bellwether_oracle::experiment::{Place, Query, Term};
use bellwether_source::spec::Class;
use bellwether_world::{harness::Harness, input::InstanceId};

/// The most words that are tried as keys. Heuristic.
const MAX_KEYS: usize = 10;

/// A getter that returns a part of a slot.
pub(super) struct SlotGetter {
    pub(super) query: Query,
    /// What it returns for each of two words.
    pub(super) values: [U256; 2],
    pub(super) is_unsigned: bool,
}

/// The functions of an instance's contract.
pub(super) fn functions_of(harness: &Harness, id: InstanceId) -> impl Iterator<Item = &Function> {
    let built_in = harness.blueprint(id).built_in().map(|(_, abi)| abi);
    let compiled = || Some(&harness.build.contract(harness.contract_of(id)?).abi);
    built_in.or_else(compiled).into_iter().flat_map(|abi| abi.functions())
}

/// A word as an argument of this ABI type.
pub(super) fn argument(ty: &str, word: U256) -> Term {
    if ty == "address" { Term::Account(Address::from_word(word.into())) } else { Term::Number(word) }
}

/// A whole slot, by its getter if it has one, and its word after the last call.
pub(super) fn of_word(replayed: &Replayed<'_>, account: Address, slot: U256) -> (Place, U256) {
    let word = replayed.last.after.slot(account, slot);
    let getter = find(replayed, (account, slot), [word, !word], |mask| mask == U256::MAX);
    (getter.map_or_else(|| Place::slot(account, slot), |getter| Place::Getter(getter.query)), word)
}

/// A slot, by a getter that returns all bits which are set in it after the last call.
pub(super) fn of_only_value(replayed: &Replayed<'_>, account: Address, slot: U256) -> Place {
    let word = replayed.last.after.slot(account, slot);
    let getter = find(replayed, (account, slot), [word, word ^ U256::ONE], |_| true);
    getter
        .filter(|getter| getter.values[0] == word)
        .map_or_else(|| Place::slot(account, slot), |it| Place::Getter(it.query))
}

/// A getter that returns a part of the slot in which two words differ. `is_wanted` takes the part's bits.
pub(super) fn find(
    replayed: &Replayed<'_>,
    (account, slot): (Address, U256),
    words: [U256; 2],
    is_wanted: impl Fn(U256) -> bool,
) -> Option<SlotGetter> {
    let (last, harness) = (&replayed.last, replayed.last.harness);
    let instance = harness.calls.at(account).or_else(|| harness.kind_at(&last.after, account))?;
    let (mut executor, states) = (harness.executor(), words.map(|word| last.after.with_slot(account, slot, word)));
    let mut returned = |function: &Function, keys: &[U256], state: &Snapshot| {
        let data = function.selector().into_iter().chain(keys.iter().flat_map(U256::to_be_bytes::<32>));
        let target = CallTarget::Account(account, data.collect());
        let outcome = executor
            .execute(state, &Call { target, value: U256::ZERO, gas_limit: None, scripted: None, ..last.call.clone() });
        let output = if outcome.status == Status::Success { &outcome.output[..] } else { &[] };
        Vec::from_iter(output.chunks_exact(32).map(U256::from_be_slice))
    };
    let is_usable = |function: &&Function| {
        function.state_mutability == StateMutability::View
            && function.inputs.iter().all(|it| Class::of(&it.ty).is_some())
    };
    let mut views = Vec::from_iter(functions_of(harness, instance).filter(is_usable));
    views.sort_by_key(|view| (view.outputs.len(), view.inputs.len()));
    let keys = keys(replayed);
    for function in views {
        // Only a result of one word, or a reference to one, keeps the later results at their indices.
        let flat =
            function.outputs.iter().take_while(|output| output.components.is_empty() && !output.ty.ends_with(']'));
        let masks = Vec::from_iter(flat.map(|output| mask(&output.ty).filter(|mask| is_wanted(*mask))));
        for keys in key_lists(&keys, function.inputs.len()).into_iter().filter(|_| masks.iter().any(Option::is_some)) {
            let [one, other] = states.each_ref().map(|state| returned(function, &keys, state));
            let values = one.into_iter().zip(other).map(|(one, other)| [one, other]);
            let mut parts = values.zip(&masks).enumerate();
            let part = parts.find(|(_, (values, mask))| mask.is_some_and(|mask| are_parts(*values, words, mask)));
            let Some((output, (values, _))) = part else { continue };
            let arguments = function.inputs.iter().zip(keys).map(|(input, key)| argument(&input.ty, key)).collect();
            let query = Query { output: Some(output), ..Query::new(account, function.signature(), arguments) };
            return Some(SlotGetter { query, values, is_unsigned: function.outputs[output].ty.starts_with("uint") });
        }
    }
    None
}

/// Whether two different values stand at the same byte offset of two words.
fn are_parts(values: [U256; 2], words: [U256; 2], mask: U256) -> bool {
    values[0] != values[1] && (0..32_usize).any(|byte| words.map(|word| (word >> (8 * byte)) & mask) == values)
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
fn keys(replayed: &Replayed<'_>) -> Vec<U256> {
    let call = &replayed.last.call;
    let data = if let CallTarget::Account(_, data) = &call.target { data.get(4..) } else { None };
    let arguments = data.unwrap_or_default().chunks_exact(32).map(U256::from_be_slice).take(MAX_KEYS / 2);
    let all =
        std::iter::once(call.sender.into_word().into()).chain(arguments).chain(replayed.hashed_keys.iter().copied());
    let mut keys = Vec::new();
    for key in all.chain([U256::ZERO, U256::ONE]) {
        if !keys.contains(&key) && keys.len() < MAX_KEYS {
            keys.push(key);
        }
    }
    keys
}

/// The arguments to try for a getter with up to two.
fn key_lists(keys: &[U256], length: usize) -> Vec<Vec<U256>> {
    match length {
        0 => vec![Vec::new()],
        1 => keys.iter().map(|key| vec![*key]).collect(),
        2 => keys.iter().flat_map(|outer| keys.iter().map(|inner| vec![*outer, *inner])).collect(),
        _ => Vec::new(),
    }
}
