//! Generates nested calls. A `bytes` argument is often calldata, as in `execute(target, value, data)`,
//! `multicall(data)`, or a struct with a target and its data. Parallel arrays, such as targets and their data, get
//! equal lengths.

use super::{
    calls::CallId,
    encode::{decode, encode},
    generate::Generator,
    interface::FunctionKind,
    mutate::mutate,
    types::{Parameter, Type},
    value::{MAX_BYTES, Value, arguments},
};
use alloy_primitives::Address;
use bellwether_source::names;
use rand::{Rng, RngExt, seq::IndexedRandom};

/// One in this many calls with `bytes` gets a nested call. Heuristic.
const NESTED_CALL_ODDS: u32 = 4;
/// One in this many calls with several arrays gets equal lengths. Heuristic.
const EQUAL_LENGTH_ODDS: u32 = 2;
/// One in this many batches repeats one call, to expose a reused `msg.value`. Heuristic.
const REPEAT_ODDS: u32 = 3;
/// The maximum nesting depth below the first inner call. Heuristic.
const MAX_DEPTH: usize = 1;
/// The maximum number of calls in one array. Heuristic.
const MAX_CALLS: usize = 8;

impl Generator {
    /// Sometimes gives arrays equal lengths, and fills `bytes` with calldata for the preceding address argument.
    /// Without such an argument, the nested call targets the instance at `own`.
    pub(super) fn fill_nested_calls<R: Rng + ?Sized>(
        &self,
        rng: &mut R,
        parameters: &[Parameter],
        values: &mut [Value],
        own: Address,
        depth: usize,
    ) {
        if parameters.iter().filter(|parameter| matches!(parameter.ty, Type::Array(_))).count() > 1
            && rng.random_range(0..EQUAL_LENGTH_ODDS) == 0
        {
            self.equalize_lengths(rng, parameters, values);
        }
        for (value, parameter) in values.iter_mut().zip(parameters) {
            match (value, &parameter.ty) {
                (Value::Tuple(items), Type::Tuple { fields, .. }) => {
                    self.fill_nested_calls(rng, fields, items, own, depth);
                }
                (Value::Array(items), Type::Array(inner)) => {
                    let Type::Tuple { fields, .. } = &**inner else { continue };
                    for item in items {
                        let Value::Tuple(items) = item else { continue };
                        self.fill_nested_calls(rng, fields, items, own, depth);
                    }
                }
                _ => {}
            }
        }
        let data: Vec<usize> = (0..parameters.len()).filter(|at| is_data(&parameters[*at])).collect();
        let Some(&data) = data.choose(rng) else { return };
        if depth > MAX_DEPTH || depth == 0 && rng.random_range(0..NESTED_CALL_ODDS) > 0 {
            return;
        }
        // The target is the nearest address before the data.
        let is_list = matches!(values[data], Value::Array(_));
        let is_target = |at: &usize| match &parameters[*at].ty {
            Type::Array(inner) => is_list && is_address(inner),
            ty => is_address(ty) && !is_list,
        };
        let target = (0..data).rev().find(is_target);
        let count = match &values[data] {
            Value::Array(items) => items.len(),
            _ => 1,
        };
        let is_repeated = count > 1 && rng.random_range(0..REPEAT_ODDS) == 0;
        let mut first = None;
        for at in 0..count.min(MAX_CALLS) {
            let repeated = first.clone().filter(|_| is_repeated);
            let drawn = repeated.or_else(|| self.inner_call(rng, target.is_none().then_some(own), depth));
            let Some((address, calldata)) = drawn else { return };
            first.get_or_insert_with(|| (address, calldata.clone()));
            set(&mut values[data], at, Value::Bytes(calldata));
            if let Some(target) = target {
                set(&mut values[target], at, Value::Address(address));
            }
        }
    }

    /// The target and calldata of a call. The target is `at` if given; otherwise half of the draws are restricted to
    /// the main instance.
    fn inner_call<R: Rng + ?Sized>(
        &self,
        rng: &mut R,
        at: Option<Address>,
        depth: usize,
    ) -> Option<(Address, Vec<u8>)> {
        let calls = &self.calls;
        let is_possible = |call: &CallId| !calls.is_created(call.target) && !is_fallback(calls.function(*call).kind);
        let possible: Vec<CallId> = calls.state_changing().iter().copied().filter(is_possible).collect();
        let own = at.unwrap_or(calls.main().address);
        let of_own = |call: &&CallId| calls.instance(call.target).address == own;
        let call = if at.is_some() || rng.random() {
            *possible.iter().filter(of_own).collect::<Vec<_>>().choose(rng)?
        } else {
            possible.choose(rng)?
        };
        let function = calls.function(*call);
        let mut calldata = function.selector?.to_vec();
        let mut values = arguments(&function.inputs, rng, &self.source());
        self.fill_nested_calls(rng, &function.inputs, &mut values, calls.instance(call.target).address, depth + 1);
        encode(&values, &mut calldata);
        Some((calls.instance(call.target).address, calldata))
    }

    /// Mutates one argument of the call encoded in a value or in one of its elements. Returns whether anything changed.
    pub(super) fn mutate_inner_call<R: Rng + ?Sized>(&self, rng: &mut R, value: &mut Value) -> bool {
        let bytes = match value {
            Value::Bytes(bytes) => bytes,
            Value::Array(items) | Value::Tuple(items) => {
                return items.iter_mut().any(|item| self.mutate_inner_call(rng, item));
            }
            _ => return false,
        };
        let known = |selector: &[u8; 4]| {
            self.calls.instances().iter().find_map(|instance| instance.interface.by_selector(*selector))
        };
        let function = bytes.first_chunk().and_then(known).filter(|it| !it.inputs.is_empty() && rng.random());
        let Some(function) = function else { return false };
        let mut values = decode(&function.inputs, &bytes[4..]);
        let at = rng.random_range(0..values.len());
        mutate(&mut values[at], &function.inputs[at].ty, rng, &self.source());
        let mut changed = bytes[..4].to_vec();
        encode(&values, &mut changed);
        changed.len() <= MAX_BYTES && std::mem::replace(bytes, changed) != *bytes
    }

    /// Gives all arrays the shortest nonzero length: a longer array has more values to get right.
    fn equalize_lengths<R: Rng + ?Sized>(&self, rng: &mut R, parameters: &[Parameter], values: &mut [Value]) {
        let lengths = values.iter().filter_map(|value| Some(value.as_array()?.len()));
        let Some(length) = lengths.filter(|length| *length > 0).min() else { return };
        for (value, parameter) in values.iter_mut().zip(parameters) {
            if let (Value::Array(items), Type::Array(inner)) = (value, &parameter.ty) {
                items.truncate(length);
                let missing = length - items.len();
                items.extend((0..missing).map(|_| inner.generate(rng, &self.source())));
            }
        }
    }
}

/// The indices of an address and of the calldata for it, if these parameters have both.
pub fn forwarding_parameters(parameters: &[Parameter]) -> Option<[usize; 2]> {
    let data = parameters.iter().position(|parameter| parameter.ty == Type::Bytes && is_data(parameter))?;
    Some([parameters[..data].iter().rposition(|it| is_address(&it.ty))?, data])
}

/// Whether a parameter may hold calldata: `bytes` or `bytes[]`, unless it is named like a signature.
fn is_data(parameter: &Parameter) -> bool {
    let is_bytes = match &parameter.ty {
        Type::Bytes => true,
        Type::Array(inner) => **inner == Type::Bytes,
        _ => false,
    };
    is_bytes && !names::SIGNATURES.is_in(&parameter.name)
}

fn is_address(ty: &Type) -> bool {
    matches!(ty, Type::Address | Type::Contract { .. })
}

fn is_fallback(kind: FunctionKind) -> bool {
    kind != FunctionKind::Function
}

/// Sets a value, or element `at` of an array. An out-of-bounds index is ignored.
fn set(value: &mut Value, at: usize, new: Value) {
    match value {
        Value::Array(items) => items.get_mut(at).into_iter().for_each(|item| *item = new.clone()),
        value => *value = new,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::input::{calls::CallTable, transaction::Transaction};

    /// How many of 100 generated transactions satisfy `wanted`.
    fn share(signature: &str, wanted: fn(&Generator, &Transaction) -> bool) -> usize {
        let calls = CallTable::sample(&[signature, "function setDelay(uint256 delay)"]);
        let generator = Generator::new(Arc::new(calls), vec![Address::repeat_byte(1)], vec![Address::repeat_byte(1)]);
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let call = generator.calls.calls()[0];
        let drawn: Vec<Transaction> = (0..100).map(|_| generator.transaction(&mut rng, call)).collect();
        drawn.iter().filter(|transaction| wanted(&generator, transaction)).count()
    }

    fn is_call(generator: &Generator, data: &Value) -> bool {
        let function = data.as_bytes().and_then(|bytes| generator.calls.main().interface.dispatch(bytes));
        function.is_some_and(|function| function.kind == FunctionKind::Function)
    }

    #[test]
    fn a_nested_call_matches_its_target_argument() {
        let handed_on =
            share("function execute(address target, uint256 value, bytes data)", |generator, transaction| {
                let [Value::Address(target), _, data] = &transaction.arguments[..] else { return false };
                *target == generator.calls.main().address && is_call(generator, data)
            });
        assert!((15..40).contains(&handed_on), "{handed_on} of 100");
    }

    #[test]
    fn a_multicall_calls_its_own_contract() {
        let handed_on = share("function multicall(bytes[] data)", |generator, transaction| {
            let Some(items) = transaction.arguments[0].as_array() else { return false };
            !items.is_empty() && items.iter().all(|data| is_call(generator, data))
        });
        assert!((10..40).contains(&handed_on), "{handed_on} of 100");
    }

    #[test]
    fn a_multicall_makes_one_call_several_times() {
        let repeated = share("function multicall(bytes[] data)", |generator, transaction| {
            let items = transaction.arguments[0].as_array().unwrap_or_default();
            items.len() > 1 && is_call(generator, &items[0]) && items.iter().all(|data| *data == items[0])
        });
        assert!((2..20).contains(&repeated), "{repeated} of 100");
    }

    #[test]
    fn structs_with_a_target_get_nested_calls() {
        let signature = "function batch((address,uint256,bytes)[] calls)";
        let handed_on = share(signature, |generator, transaction| {
            let Some(items) = transaction.arguments[0].as_array() else { return false };
            items.iter().any(|item| item.as_tuple().is_some_and(|fields| is_call(generator, &fields[2])))
        });
        assert!((15..60).contains(&handed_on), "{handed_on} of 100");
    }

    #[test]
    fn a_signature_is_not_filled_with_calldata() {
        let is_call = |generator: &Generator, transaction: &Transaction| is_call(generator, &transaction.arguments[0]);
        assert_eq!(share("function permit(bytes signature)", is_call), 0);
    }

    #[test]
    fn parallel_arrays_often_have_equal_lengths() {
        let equal = share("function pay(address[] to, uint256[] amounts, bool[] flags)", |_, transaction| {
            let mut lengths = transaction.arguments.iter().filter_map(|list| Some(list.as_array()?.len()));
            let first = lengths.next();
            lengths.all(|length| Some(length) == first)
        });
        assert!((50..80).contains(&equal), "{equal} of 100");
    }
}
