//! Calls a `view` function for a watch, on a copy of the paused state.

use super::inspector::Inspector;
use crate::value::Value;
use alloy_dyn_abi::{DynSolValue, FunctionExt};
use alloy_json_abi::{Function, StateMutability};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Stage,
    evm::{Call, CallTarget, Status},
};

impl<'a> Inspector<'a> {
    /// A `view` or `pure` function of an account. A proxy has those of any contract of the build. `None` for overloads with
    /// the same number of parameters.
    pub(super) fn view_function(&self, account: Address, name: &str, arguments: usize) -> Option<&'a Function> {
        let (build, programs) = (&self.harness.build, &self.harness.programs);
        let recognised = programs.recognise(&self.state.code(account), Stage::Runtime).into_iter();
        let recognised = recognised.map(|program| build.contract(programs.get(program).contract));
        let running = self.call.program.iter().filter(|_| account == self.account());
        let running = running.map(|program| self.build().contract(program.contract));
        let contracts = running.chain(recognised).chain(&build.contracts);
        let mut overloads = contracts.filter_map(|it| it.abi.function(name)).map(|overloads| {
            let is_view = |it: &Function| matches!(it.state_mutability, StateMutability::View | StateMutability::Pure);
            Vec::from_iter(overloads.iter().filter(|it| it.inputs.len() == arguments && is_view(it)))
        });
        let [only] = overloads.find(|fitting| !fitting.is_empty())?[..] else { return None };
        Some(only)
    }

    /// The result; `None` if the call reverts.
    pub(super) fn call_view(&self, account: Address, function: &Function, arguments: &[U256]) -> Option<Value> {
        let mut calldata = function.selector().to_vec();
        for argument in arguments {
            calldata.extend(argument.to_be_bytes::<32>());
        }
        let call = Call {
            sender: self.message.caller,
            target: CallTarget::Account(account, calldata.into()),
            value: U256::ZERO,
            moment: self.state.moment(),
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        let outcome = self.harness.executor().execute(self.state, &call);
        if outcome.status != Status::Success {
            return None;
        }
        let mut results = function.abi_decode_output(&outcome.output).ok()?;
        if results.len() == 1 {
            return Some(decoded(results.remove(0), &function.outputs[0].components));
        }
        Some(decoded(DynSolValue::Tuple(results), &function.outputs))
    }
}

/// `members` names the parts of a tuple.
fn decoded(value: DynSolValue, members: &[alloy_json_abi::Param]) -> Value {
    let bytes = |start: Vec<u8>, is_text| Value::Bytes { length: U256::from(start.len()), start, is_text };
    match value {
        DynSolValue::Bool(truth) => Value::Bool(truth),
        DynSolValue::Int(number, _) => Value::Signed(number),
        DynSolValue::Uint(number, _) => Value::Unsigned(number),
        DynSolValue::FixedBytes(word, size) => Value::FixedBytes(word[..size].to_vec()),
        DynSolValue::Address(address) => Value::Address(address),
        DynSolValue::Bytes(data) => bytes(data, false),
        DynSolValue::String(text) => bytes(text.into_bytes(), true),
        DynSolValue::Array(items) | DynSolValue::FixedArray(items) => Value::Array {
            length: U256::from(items.len()),
            items: items.into_iter().map(|item| decoded(item, members)).collect(),
        },
        DynSolValue::Tuple(parts) => {
            let named = parts
                .into_iter()
                .zip(members)
                .map(|(part, member)| (member.name.clone(), decoded(part, &member.components)));
            Value::Struct(named.collect())
        }
        _ => Value::Unknown,
    }
}
