//! The expectation of one event, as `vm.expectEmit` takes it.

use super::values::number;
use crate::{
    model::{Statement, simple},
    write::Writer,
};
use alloy_dyn_abi::{DynSolValue, EventExt};
use alloy_json_abi::EventParam;
use alloy_primitives::Log;
use bellwether_source::spec::Class;
use bellwether_world::input::{Type, print::solidity_literal};

/// The statements before the call; `None` if the event is unknown, or has an argument without a literal.
pub(super) fn expectation(writer: &Writer<'_>, log: &Log) -> Option<[Statement; 2]> {
    let abis = writer.harness.build.contracts.iter().map(|contract| &contract.abi);
    let mut events = abis.flat_map(|abi| abi.events()).filter(|it| log.topics().first() == Some(&it.selector()));
    let (event, decoded) = events.find_map(|event| Some((event, event.decode_log(&log.data).ok()?)))?;
    let (mut topics, mut data) = (decoded.indexed.iter(), decoded.body.iter());
    let argument = |input: &EventParam| match if input.indexed { topics.next()? } else { data.next()? } {
        // The topic of a string or a struct is only its hash.
        _ if input.indexed && Class::of(&input.ty).is_none() => None,
        DynSolValue::Uint(word, _) => Some(number(*word)),
        DynSolValue::Int(word, _) => Some(word.to_string()),
        value => solidity_literal(value, &Type::Bool, &|address| writer.name(address)),
    };
    let arguments = event.inputs.iter().map(argument).collect::<Option<Vec<_>>>()?;
    let library = writer.abi.borrow_mut().event(event);
    Some([
        simple!("vm.expectEmit(true, true, true, true)"),
        simple!("emit {library}.{}({})", event.name, arguments.join(", ")),
    ])
}
