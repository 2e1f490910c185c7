//! Makes a call through a sequence that forwards one, such as a proposal from its submission to its execution. Only this
//! reaches a function that is reserved for the contract itself or for its timelock.

use super::step::{Path, Runner};
use alloy_primitives::{Address, U256};
use bellwether_world::input::{CallTable, Function, Parameter, Transaction, Type, Value, forwarding_parameters};

/// The indices of a function's target and calldata, each of which may be an array.
pub(super) fn places(function: &Function) -> Option<[usize; 2]> {
    let element = |it: &Parameter| match &it.ty {
        Type::Array(inner) => Parameter { ty: (**inner).clone(), name: it.name.clone() },
        _ => it.clone(),
    };
    forwarding_parameters(&Vec::from_iter(function.inputs.iter().map(element)))
}

/// Sets the call that a transaction forwards, if it forwards one. No ether goes with it, and no textual signature.
pub(super) fn load(outer: &mut Transaction, calls: &CallTable, to: Address, calldata: &[u8]) {
    let Some([target, data]) = places(calls.function(outer.call)) else { return };
    for argument in &mut outer.arguments[target..=data] {
        let first = match argument {
            Value::Array(items) => items.first_mut(),
            single => Some(single),
        };
        match first {
            Some(Value::Address(address)) => *address = to,
            Some(Value::Bytes(bytes)) => *bytes = calldata.to_vec(),
            Some(Value::Uint(amount, _)) => *amount = U256::ZERO,
            Some(Value::String(text)) => text.clear(),
            _ => {}
        }
    }
}

/// Appends the calls of `carrier`, with `inner` as their load and with the ids that follow from it. Returns whether
/// `inner` succeeded; `None` if the last call did not make it.
pub(super) fn carry(runner: &mut Runner<'_, '_>, path: &mut Path, carrier: &Path, inner: &Transaction) -> Option<bool> {
    let calls = runner.cx.generator.calls.clone();
    let (target, data) = (calls.instance(inner.call.target).address, inner.calldata(&calls));
    let (mut ids, mut succeeded): (Vec<(U256, U256)>, _) = (Vec::new(), true);
    for old in carrier {
        if !succeeded {
            return None;
        }
        let mut call = old.call.clone();
        call.replace_arguments(&calls, |word| ids.iter().find(|(was, _)| *was == word).map(|(_, is)| *is));
        load(&mut call, &calls, target, &data);
        let new = runner.extend(path, call)?;
        // A hash changes with the load, and a counter does not.
        ids.extend(old.ids().zip(new.ids()).filter(|(was, _)| was.bit_len() > 160));
        succeeded = new.succeeded;
    }
    let mut made = runner.executor.observation().calls.nodes().iter();
    made.find(|it| it.target == target && it.input == data).map(|it| it.success && succeeded)
}
