//! Decodes calldata, logs and revert data by the selectors and topics of a build. The callee does not matter: a
//! selector has the same types everywhere.

use alloy_json_abi::{EventParam, Param};
use alloy_primitives::{B256, Bytes, LogData, U256, hex};
use bellwether_source::compile::Build;
use bellwether_world::input::{
    Parameter, Type,
    brief::short,
    encode::decode,
    print::{Names, brief},
};
use std::collections::HashMap;

/// The most bytes shown of calldata or return data that cannot be decoded. Heuristic.
const MAX_BYTES: usize = 36;

/// A function or an error.
struct Signature {
    name: String,
    inputs: Vec<Parameter>,
    outputs: Vec<Parameter>,
}

/// An event.
struct Event {
    name: String,
    /// Each parameter, and whether it is indexed.
    parameters: Vec<(Parameter, bool)>,
}

/// Functions and errors by selector, and events by topic.
pub struct Signatures {
    functions: HashMap<[u8; 4], Signature>,
    errors: HashMap<[u8; 4], Signature>,
    events: HashMap<B256, Event>,
}

impl Signatures {
    /// Collects the signatures of all contracts in a build.
    pub fn of(build: &Build) -> Self {
        let (mut functions, mut errors, mut events) = (HashMap::new(), HashMap::new(), HashMap::new());
        for contract in &build.contracts {
            for function in contract.abi.functions() {
                functions.entry(function.selector().0).or_insert_with(|| Signature {
                    name: function.name.clone(),
                    inputs: parameters(&function.inputs),
                    outputs: parameters(&function.outputs),
                });
            }
            for error in contract.abi.errors() {
                let (name, inputs) = (error.name.clone(), parameters(&error.inputs));
                errors.entry(error.selector().0).or_insert(Signature { name, inputs, outputs: Vec::new() });
            }
            for event in contract.abi.events() {
                let parameters =
                    event.inputs.iter().filter_map(|input| Some((parameter(&plain(input))?, input.indexed)));
                events
                    .entry(event.selector())
                    .or_insert_with(|| Event { name: event.name.clone(), parameters: parameters.collect() });
            }
        }
        Self { functions, errors, events }
    }

    /// A call in readable form: `deposit{value: 1 ether}(5)`. `options` stands between the name and the arguments.
    pub fn call(&self, data: &[u8], options: &str, names: Names<'_>) -> String {
        let known =
            data.split_first_chunk::<4>().and_then(|(selector, rest)| Some((self.functions.get(selector)?, rest)));
        match known {
            Some((function, rest)) => {
                format!("{}{options}({})", function.name, values(&function.inputs, rest, names).join(", "))
            }
            None if data.is_empty() => format!("receive{options}()"),
            None => format!("fallback{options}({})", bytes(data)),
        }
    }

    /// The decoded return values of a call, if any.
    pub fn result(&self, data: &[u8], output: &[u8], names: Names<'_>) -> Option<String> {
        let function = data.first_chunk::<4>().and_then(|selector| self.functions.get(selector));
        match function {
            Some(function) if function.outputs.is_empty() => None,
            Some(function) if !output.is_empty() => Some(values(&function.outputs, output, names).join(", ")),
            _ => (!output.is_empty()).then(|| bytes(output)),
        }
    }

    /// A custom error with its arguments; `None` if the build does not declare it.
    pub fn error(&self, output: &[u8], names: Names<'_>) -> Option<String> {
        let (selector, rest) = output.split_first_chunk::<4>()?;
        let error = self.errors.get(selector)?;
        Some(format!("{}({})", error.name, values(&error.inputs, rest, names).join(", ")))
    }

    /// A log in readable form: `Transfer(from: alice, to: bob, value: 5)`.
    pub fn log(&self, log: &LogData, names: Names<'_>) -> String {
        let known = log.topics().split_first().and_then(|(topic, rest)| Some((self.events.get(topic)?, rest)));
        let Some((event, topics)) = known else {
            let topics = log.topics().iter().map(|topic| short(&topic.to_string()));
            return format!("log({})", topics.chain([bytes(&log.data)]).collect::<Vec<_>>().join(", "));
        };
        let unindexed: Vec<Parameter> =
            event.parameters.iter().filter(|(_, indexed)| !indexed).map(|(parameter, _)| parameter.clone()).collect();
        let mut data = decode(&unindexed, &log.data).into_iter();
        let mut topics = topics.iter();
        let shown = event.parameters.iter().filter_map(|(parameter, indexed)| {
            let value = match indexed {
                false => brief(&data.next()?, &parameter.ty, names),
                true => indexed_value(topics.next()?, parameter, names),
            };
            Some(if parameter.name.is_empty() { value } else { format!("{}: {value}", parameter.name) })
        });
        format!("{}({})", event.name, shown.collect::<Vec<_>>().join(", "))
    }
}

/// A custom error of any contract of the build: its name, and its arguments if it has some.
pub(super) fn decoded_error(build: &Build, output: &[u8], names: Names<'_>) -> Option<String> {
    let (selector, data) = output.split_first_chunk::<4>()?;
    let error = build.error(*selector)?;
    let arguments = values(&parameters(&error.inputs), data, names).join(", ");
    Some(if error.inputs.is_empty() { error.name.clone() } else { format!("{}({arguments})", error.name) })
}

/// The value of an indexed parameter, or its hash if the value does not fit in a word.
fn indexed_value(topic: &B256, parameter: &Parameter, names: Names<'_>) -> String {
    let is_word = !parameter.ty.is_dynamic() && parameter.ty.head_words() == 1;
    let value = is_word.then(|| decode(std::slice::from_ref(parameter), topic.as_slice()).into_iter().next()).flatten();
    value.map_or_else(|| short(&topic.to_string()), |value| brief(&value, &parameter.ty, names))
}

fn values(parameters: &[Parameter], data: &[u8], names: Names<'_>) -> Vec<String> {
    let values = decode(parameters, data);
    values.iter().zip(parameters).map(|(value, parameter)| brief(value, &parameter.ty, names)).collect()
}

/// Formats undecoded bytes: one word as a number, anything else as truncated hex.
fn bytes(data: &[u8]) -> String {
    match data.len() {
        32 => short(&U256::from_be_slice(data).to_string()),
        length if length > MAX_BYTES => {
            format!("{}… {length} bytes", hex::encode_prefixed(&data[..MAX_BYTES]))
        }
        _ => hex::encode_prefixed(Bytes::copy_from_slice(data)),
    }
}

fn parameters(params: &[Param]) -> Vec<Parameter> {
    params.iter().filter_map(parameter).collect()
}

fn parameter(param: &Param) -> Option<Parameter> {
    Some(Parameter { name: param.name.clone(), ty: Type::of(param, &|_| None)? })
}

/// Converts an event parameter to a function parameter.
fn plain(input: &EventParam) -> Param {
    let EventParam { ty, name, components, internal_type, .. } = input.clone();
    Param { ty, name, components, internal_type }
}
