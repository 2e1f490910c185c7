//! The inputs that a test contract fixes: its fixtures, the rows of its table tests, and the calls of `beforeTestSetup`.

use crate::input::{
    CallTable, Function, FunctionId, Interface, Omission, Parameter, Property, PropertyKind, TestRules, Type, Value,
    encode::{decode, encode},
};
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{B256, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, DEFAULT_SENDER, Executor, Snapshot, Status};
use std::collections::BTreeMap;

/// The maximum number of rows read from a fixture's getter, in case the getter never reverts.
const MAX_ROWS: usize = 10_000;

/// A test contract after `setUp()`.
pub(super) struct Inputs<'a> {
    pub(super) executor: &'a mut Executor,
    pub(super) state: &'a Snapshot,
    pub(super) interface: &'a Interface,
}

impl Inputs<'_> {
    /// Reads the inputs of `tests`, and removes the tests with invalid inputs.
    pub(super) fn read(mut self, tests: &mut Vec<Property>) -> TestRules {
        let mut rules = TestRules { has_handlers: true, ..TestRules::default() };
        for test in tests.iter().filter(|test| !test.kind.holds_in_all_states()) {
            let function = self.interface.function(test.call.function);
            let read = self.prelude(function).and_then(|prelude| {
                rules.preludes.extend((!prelude.is_empty()).then_some((function.id, prelude)));
                if test.kind == PropertyKind::UnitTest && !function.inputs.is_empty() {
                    rules.rows.insert(function.id, self.rows(function)?);
                }
                Ok(())
            });
            rules.omitted.extend(read.err().map(|mistake| (function.id, Omission::Invalid(mistake))));
        }
        tests.retain(|test| !rules.omitted.contains_key(&test.call.function));
        rules
    }

    /// The fixtures of the fuzz tests and handlers that have any.
    pub(super) fn fixtures(mut self, calls: &CallTable) -> BTreeMap<(u16, FunctionId), Vec<Vec<Value>>> {
        let (mut known, mut fixtures) = (BTreeMap::new(), BTreeMap::new());
        for call in calls.calls() {
            let column = |input: &Parameter| {
                let key = (input.name.clone(), input.ty.to_string());
                Vec::clone(known.entry(key).or_insert_with(|| self.fixture(input).unwrap_or_default()))
            };
            let columns: Vec<Vec<Value>> = calls.function(*call).inputs.iter().map(column).collect();
            if columns.iter().any(|values| !values.is_empty()) {
                fixtures.insert((call.target.0, call.function), columns);
            }
        }
        fixtures
    }

    fn rows(&mut self, test: &Function) -> Result<Vec<Vec<Value>>, String> {
        let column = |input: &Parameter| {
            self.fixture(input).filter(|values| !values.is_empty()).ok_or_else(|| {
                format!("`{}` has no values: add a public `fixture…` array of that name and type", input.name)
            })
        };
        let columns: Vec<Vec<Value>> = test.inputs.iter().map(column).collect::<Result<_, _>>()?;
        if columns.iter().any(|column| column.len() != columns[0].len()) {
            return Err("its fixtures differ in length: give each parameter one value per row".to_owned());
        }
        Ok((0..columns[0].len()).map(|row| columns.iter().map(|column| column[row].clone()).collect()).collect())
    }

    /// The values of `fixtureAmount` for the parameter `amount`: a public array, or a function that returns one.
    fn fixture(&mut self, input: &Parameter) -> Option<Vec<Value>> {
        let wanted = Some(input.name.trim_matches('_')).filter(|name| !name.is_empty())?;
        let is_named = |name: &str| name.trim_matches('_').eq_ignore_ascii_case(wanted);
        let fixture = self
            .interface
            .functions
            .iter()
            .find(|function| function.name.strip_prefix("fixture").is_some_and(is_named))?;
        let values: Vec<Value> = if fixture.inputs.is_empty() {
            match self.ask(fixture, &[])?.pop()? {
                Value::Array(values) | Value::FixedArray(values) => values,
                _ => return None,
            }
        } else if !matches!(&fixture.inputs[..], [index] if index.ty == Type::Uint(256)) {
            return None;
        } else {
            let rows = (0..MAX_ROWS).map_while(|index| self.ask(fixture, &[Value::Uint(U256::from(index), 256)]));
            // The getter of a struct returns its fields.
            let is_struct = matches!(input.ty, Type::Tuple { .. });
            rows.filter_map(|mut row| if is_struct { Some(Value::Tuple(row)) } else { row.pop() }).collect()
        };
        values.iter().all(|value| input.ty.accepts(value)).then_some(values)
    }

    fn prelude(&mut self, test: &Function) -> Result<Vec<(FunctionId, Vec<Value>)>, String> {
        let Some(hook) = self.interface.by_signature("beforeTestSetup(bytes4)") else { return Ok(Vec::new()) };
        let selector = Value::FixedBytes(B256::right_padding_from(&test.selector.unwrap_or_default()), 4);
        let answer = self.ask(hook, &[selector]).unwrap_or_default();
        let (mut state, mut prelude) = (self.state.clone(), Vec::new());
        for data in answer.iter().filter_map(Value::as_array).flatten().filter_map(Value::as_bytes) {
            let function = data.first_chunk().and_then(|selector| self.interface.by_selector(*selector));
            let function = function.ok_or("`beforeTestSetup` names a function that the test contract lacks")?;
            call(self.executor, &state, data.to_vec())
                .ok_or_else(|| format!("`{}`, which `beforeTestSetup` calls first, reverts", function.name))?;
            state = self.executor.commit();
            prelude.push((function.id, decode(&function.inputs, &data[4..])));
        }
        Ok(prelude)
    }

    fn ask(&mut self, function: &Function, arguments: &[Value]) -> Option<Vec<Value>> {
        let mut data = function.selector?.to_vec();
        encode(arguments, &mut data);
        let output = call(self.executor, self.state, data)?;
        let types = function.outputs.iter().map(|output| DynSolType::parse(&output.ty.to_string()).ok());
        let values = DynSolType::Tuple(types.collect::<Option<_>>()?).abi_decode_params(&output).ok()?;
        values.as_tuple().map(<[Value]>::to_vec)
    }
}

/// Calls the test contract from forge's default sender. Returns the output, or `None` if the call fails.
pub(super) fn call(executor: &mut Executor, state: &Snapshot, data: Vec<u8>) -> Option<Bytes> {
    let target = CallTarget::Account(state.test_address(), data.into());
    let call = Call {
        sender: DEFAULT_SENDER,
        target,
        value: U256::ZERO,
        moment: state.moment(),
        gas_limit: None,
        is_batched: false,
        scripted: None,
    };
    let outcome = executor.execute(state, &call);
    (outcome.status == Status::Success).then_some(outcome.output)
}
