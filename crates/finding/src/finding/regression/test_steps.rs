//! Writes the steps that a finding repeats from a test: cheatcodes stay cheatcodes, and `deployCode` becomes a deployment.

use super::{
    calls::Writer,
    layout::Data,
    replay::ReplayedStep,
    write::{Call, Code, Creation, Expect, Form, Given, Other, Place},
};
use crate::{
    compile::{ContractId, SourceId},
    harness::Harness,
    input::{Interface, Sequence, Setup, SetupStep, Transaction, Value, encode::decode, print::solidity_string},
    world::foundry::CheatStep,
};
use alloy_primitives::hex;
use std::collections::BTreeSet;

impl Writer<'_> {
    /// A step of the setup after the inherited `setUp()`.
    pub(super) fn test_step(&mut self, call: &Transaction, replayed: &ReplayedStep) -> Call {
        let Some(step) = self.harness.cheat_step(call.call) else { return self.call(call, replayed, Expect::Success) };
        let written = self.call(call, replayed, Expect::Any);
        let function = self.harness.calls.function(call.call);
        let mut literals = self.literals(&call.arguments, &function.inputs).unwrap_or_default();
        let form = match step {
            CheatStep::Mark => {
                let test = call.arguments.last().and_then(|name| name.as_str()).unwrap_or_default();
                let call = if self.harness.recorded().is_some() { "" } else { "()" };
                Form::Comment(format!("The preparation is that of {}{call}.", test.escape_debug()))
            }
            CheatStep::Deal | CheatStep::Store | CheatStep::Etch | CheatStep::Mock => {
                // A selector is passed as bytes: a literal would fit both overloads.
                if let (Some(Value::FixedBytes(selector, 4)), Some(literal)) =
                    (call.arguments.get(1), literals.get_mut(1))
                {
                    *literal = format!("hex\"{}\"", hex::encode(&selector[..4]));
                }
                Form::Internal(format!("vm.{}", function.name), literals)
            }
            CheatStep::Deploy => match self.deployment(call, replayed, &written) {
                Some(deployment) => Form::Deployment(Box::new(deployment)),
                None => Form::Comment("A deployment of the test fails here.".to_owned()),
            },
        };
        Call { form, ..written }
    }

    fn deployment(&self, call: &Transaction, replayed: &ReplayedStep, written: &Call) -> Option<Other> {
        let [artifact, arguments, value] = &call.arguments[..] else { return None };
        let abi = &self.harness.build.contract(deployed(self.harness, call)?).abi;
        let (inputs, bytes) = (Interface::new(abi, &|_| None).constructor.inputs, arguments.as_bytes()?);
        let literals = self.literals(&decode(&inputs, bytes), &inputs);
        let code = Code::Bytes {
            creation: format!("vm.getCode({})", solidity_string(artifact.as_str()?)),
            arguments: literals.map_or_else(|| Data::Raw(bytes.to_vec()), |it| Data::Encoded("abi.encode", it)),
        };
        let sender = if written.sender == "address(this)" { self.harness.test_address() } else { call.sender };
        Some(Other {
            name: written.creates.clone()?,
            note: None,
            place: Place::Nonce(replayed.before.nonce(sender).try_into().ok()?),
            creation: Creation { sender: written.sender.clone(), value: value.as_uint()?.0, code },
        })
    }
}

/// Funds the senders of a recorded world, if the test makes any calls.
pub(super) fn recorded_accounts(writer: &Writer<'_>, sequence: &Sequence, calls: &[Transaction]) -> Option<Given> {
    let genesis = writer.harness.recorded().filter(|_| !calls.is_empty()).map(|_| &writer.harness.world.genesis)?;
    let senders = BTreeSet::from_iter(sequence.setup.as_calls().iter().chain(calls).map(|it| it.sender));
    let funded = senders.into_iter().filter(|it| writer.name(*it).is_none() && !genesis.balance(*it).is_zero());
    Some(Given { instances: Vec::new(), balances: funded.map(|it| (it.to_string(), genesis.balance(it))).collect() })
}

/// The files of the contracts that the test steps of a setup deploy.
pub(super) fn deployed_sources(harness: &Harness, setup: &Setup) -> impl Iterator<Item = SourceId> {
    harness.test_steps(setup).iter().filter_map(|step| match step {
        SetupStep::Call(call) => Some(harness.build.contract(deployed(harness, call)?).source),
        SetupStep::Deploy(_) => None,
    })
}

fn deployed(harness: &Harness, call: &Transaction) -> Option<ContractId> {
    let artifact = call.arguments.first().filter(|_| harness.cheat_step(call.call) == Some(CheatStep::Deploy))?;
    let (file, name) = artifact.as_str()?.rsplit_once(':')?;
    harness.build.find_contract(file, name)
}
