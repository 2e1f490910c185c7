//! Finds the getter of a storage slot by experiment. A test that calls it is readable, and survives a fix that moves the variable.

use super::values::{Expr, result_class, type_name};
use crate::regression::{
    abi::bare,
    model::{Claim, Statement, simple},
    write::Writer,
};
use alloy_json_abi::{Function, StateMutability};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallTarget, Snapshot, Status};
use bellwether_oracle::oracle::Replay;
use bellwether_source::spec::Class;

/// The most words of the last call that are tried as keys. Heuristic.
const MAX_KEYS: usize = 6;
/// The longest value that stays inside the assertion, in bytes.
const MAX_INLINE: usize = 32;

/// The assertion that a slot holds, or with `!=` does not hold, the word `expected`, as far as that differs from the word `other`. `None` if
/// no getter returns a differing part of the slot.
pub(super) fn assertion(
    writer: &Writer<'_>,
    replay: &Replay<'_>,
    (account, slot): (Address, U256),
    operator: &'static str,
    words: [U256; 2],
) -> Option<Vec<Statement>> {
    let (Expr { code, class }, value) = find(writer, replay, (account, slot), words, |_| true)?;
    let (mut literal, mut statements) = (bare(&writer.literal(class, value).code), Vec::new());
    if literal.len() > MAX_INLINE {
        let name = writer.local(if operator == "==" { "expected" } else { "wrong" });
        statements.push(simple!("{} {name} = {literal}", type_name(class)));
        literal = name;
    }
    statements.push(Statement::Assert(match class {
        Class::Bool if value.is_zero() == (operator == "==") => Claim::False(code),
        Class::Bool => Claim::True(code),
        _ => Claim::Compare(code, operator, literal),
    }));
    Some(statements)
}

/// The call of a getter that returns a whole slot, and its value after the last call.
pub(super) fn of_word(writer: &Writer<'_>, replay: &Replay<'_>, at: (Address, U256)) -> Option<(Expr, String)> {
    let word = replay.after.slot(at.0, at.1);
    let (getter, value) = find(writer, replay, at, [word, !word], |mask| mask == U256::MAX)?;
    let value = bare(&writer.literal(getter.class, value).code);
    Some((getter, value))
}

/// The call of a getter that returns a part of the slot in which two words differ, and its value for the first. `is_wanted` takes the
/// part's bits.
fn find(
    writer: &Writer<'_>,
    replay: &Replay<'_>,
    (account, slot): (Address, U256),
    [expected, other]: [U256; 2],
    is_wanted: impl Fn(U256) -> bool,
) -> Option<(Expr, U256)> {
    let (callee, mut executor) = (writer.name(account)?, replay.harness.executor());
    let [with_expected, with_other] = [expected, other].map(|word| replay.after.with_slot(account, slot, word));
    let mut returned = |function: &Function, keys: &[U256], state: &Snapshot| {
        let data = function.selector().into_iter().chain(keys.iter().flat_map(U256::to_be_bytes::<32>));
        let target = CallTarget::Account(account, data.collect());
        let outcome = executor.run(state, &Call { target, value: U256::ZERO, scripted: None, ..replay.call.clone() });
        let word = outcome.output.first_chunk::<32>().filter(|_| outcome.status == Status::Success)?;
        Some(U256::from_be_bytes(*word))
    };
    let is_view = |function: &&Function| function.state_mutability == StateMutability::View;
    let mut views = Vec::from_iter(writer.functions_at(account).filter(is_view));
    views.sort_by_key(|view| view.inputs.len());
    for function in views {
        let Some(class) = result_class(function) else { continue };
        let Some(mask) = mask(&function.outputs[0].ty).filter(|mask| is_wanted(*mask)) else { continue };
        let key_classes: Option<Vec<Class>> = function.inputs.iter().map(|input| Class::of(&input.ty)).collect();
        let Some(key_classes) = key_classes else { continue };
        for keys in key_lists(replay, key_classes.len()) {
            let Some(value) = returned(function, &keys, &with_expected) else { continue };
            let Some(other_value) = returned(function, &keys, &with_other) else { continue };
            if value == other_value || !are_parts([value, other_value], [expected, other], mask) {
                continue;
            }
            let keys = Vec::from_iter(key_classes.iter().zip(keys).map(|(class, key)| writer.literal(*class, key)));
            return Some((writer.read((Some(account), &callee), &function.signature(), &keys, class), value));
        }
    }
    None
}

/// Whether two values stand at the same byte offset of two words.
fn are_parts(values: [U256; 2], words: [U256; 2], mask: U256) -> bool {
    (0..32_usize).any(|byte| words.map(|word| (word >> (8 * byte)) & mask) == values)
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

/// The arguments to try for a getter with up to two: the last call's sender, and the words of its calldata.
fn key_lists(replay: &Replay<'_>, length: usize) -> Vec<Vec<U256>> {
    let data = if let CallTarget::Account(_, data) = &replay.call.target { data.get(4..) } else { None };
    let words = data.unwrap_or_default().chunks_exact(32).map(U256::from_be_slice);
    let keys = Vec::from_iter(std::iter::once(replay.call.sender.into_word().into()).chain(words).take(MAX_KEYS));
    match length {
        0 => vec![Vec::new()],
        1 => keys.iter().map(|key| vec![*key]).collect(),
        2 => keys.iter().flat_map(|outer| keys.iter().map(|inner| vec![*outer, *inner])).collect(),
        _ => Vec::new(),
    }
}
