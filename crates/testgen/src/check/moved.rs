//! The assertions that every moved variable is back in the slot where the previous version stores it.

use super::values::{bytes32, number};
use crate::{
    model::{Claim, Statement, simple},
    write::Writer,
};
use alloy_primitives::U256;
use bellwether_evm::{code::Clash, evm::Snapshot};
use bellwether_source::spec::Class;
use bellwether_upgrade::{ProbeResult, SlotProbe, probes};

/// How the message of each assertion ends.
pub(crate) const MOVED_MESSAGE: &str = "is not where the previous version stores it";

/// The assertions about the moved variables.
pub(super) struct Assertions {
    pub(super) statements: Vec<Statement>,
    /// The slots whose word a call must return.
    pub(super) returned_slots: Vec<U256>,
}

/// The assertions for a test that has reached `state`.
pub(super) fn assertions(writer: &Writer<'_>, state: &Snapshot, moved: &[Clash]) -> Assertions {
    let mut statements = Vec::new();
    // These leave their words in storage, so they come last.
    let mut of_getters = Vec::new();
    let mut written = Vec::new();
    let mut unchecked = Vec::new();
    for (part, probe) in moved.iter().zip(probes(writer.harness, state, moved)) {
        let name = format!("`{}`", part.before.name);
        let Some(probe) = probe else {
            unchecked.push(name);
            continue;
        };
        if written.contains(&probe) {
            continue;
        }
        let message = format!("{name} {MOVED_MESSAGE}");
        match of_getter(writer, &probe) {
            Some((store, claim)) => {
                // A flag would take any other variable's word for true.
                let at = if matches!(claim, Claim::True(_)) { 0 } else { of_getters.len() };
                of_getters.splice(at..at, [Statement::Blank, store, Statement::AssertWith(claim, message)]);
            }
            None => statements.extend(of_probe(writer, &probe, message)),
        }
        written.push(probe);
    }
    statements.extend(of_getters);
    if !unchecked.is_empty() && !written.is_empty() {
        let comment = format!("Also moved, but used by no call that was tried: {}.", unchecked.join(", "));
        statements.push(Statement::Comment(comment));
    }
    written.retain(|probe| matches!(probe.expected, ProbeResult::Gets { .. } | ProbeResult::Returns { .. }));
    Assertions { statements, returned_slots: written.iter().map(|probe| probe.slot).collect() }
}

/// A store in the old slot, and the claim that the variable's getter returns it. `None` for any other call.
fn of_getter(writer: &Writer<'_>, probe: &SlotProbe) -> Option<(Statement, Claim)> {
    let ProbeResult::Gets { word, value } = probe.expected else { return None };
    let calls = &writer.harness.calls;
    let function = calls.function(probe.call.call);
    let class = Class::of(&function.outputs.first()?.ty.to_string())?;
    let calldata = probe.call.calldata(calls);
    let mut arguments = Vec::new();
    for (input, word) in function.inputs.iter().zip(bellwether_evm::abi_words(calldata.get(4..)?)) {
        arguments.push(writer.literal(Class::of(&input.ty.to_string())?, word));
    }
    let main = calls.main().address;
    let account = writer.address(main);
    let read = writer.read((Some(main), &account), &function.signature, &arguments, class);
    let claim = match class {
        Class::Unsigned | Class::Signed => Claim::Compare(read.code, "==", value.to_string()),
        Class::Address => Claim::Compare(read.code, "==", format!("address({value})")),
        Class::Bytes(32) => Claim::Compare(read.code, "==", bytes32(value)),
        Class::Bool => Claim::True(read.code),
        Class::Bytes(_) => return None,
    };
    let word = match word.trailing_zeros() - value.trailing_zeros() {
        0 => bytes32(word),
        shift => format!("bytes32(uint256({value}) << {shift})"),
    };
    Some((simple!("vm.store({account}, {}, {word})", bytes32(probe.slot)), claim))
}

fn of_probe(writer: &Writer<'_>, probe: &SlotProbe, message: String) -> Vec<Statement> {
    let account = writer.address(writer.harness.calls.main().address);
    let (slot, data) = (bytes32(probe.slot), writer.data(&probe.call));
    let read = |word: U256| format!("_readWith({account}, {slot}, {}, {data})", bytes32(word));
    let mut statements = Vec::new();
    for list in &probe.lists {
        statements.push(simple!("vm.store({account}, {}, {})", bytes32(*list), bytes32(U256::ONE)));
    }
    let mut returned = |word: &U256| {
        statements.push(simple!("returned = {}", read(*word)));
        "returned".to_owned()
    };
    let claim = match &probe.expected {
        ProbeResult::Gets { word, value } => Claim::SameBytes(returned(word), format!("abi.encode({value})")),
        ProbeResult::Returns { word, output } => {
            let words = Vec::from_iter(output.iter().map(|word| number(*word)));
            Claim::SameBytes(returned(word), format!("abi.encode({})", words.join(", ")))
        }
        ProbeResult::DependsOn(word) => Claim::SameBytes(returned(word), read(U256::ZERO)).negated(),
        ProbeResult::Accesses => {
            Claim::True(format!("_usesSlot({}, {account}, {data}, {slot})", writer.address(probe.call.sender)))
        }
    };
    statements.push(Statement::AssertWith(claim, message));
    statements
}
