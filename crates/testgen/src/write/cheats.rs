//! Writes the steps that are no transactions: the answer of a stub becomes `vm.mockCall`, a repeated cheatcode stays one,
//! `deployCode` becomes a deployment, and the proxy's admin makes the upgrade.

use super::{Writer, calls::options};
use crate::{
    abi::bare,
    model::{Statement, TestStep, simple},
    replay::ReplayedStep,
    script::deployed_by,
};
use alloy_primitives::{Address, hex};
use bellwether_world::{
    input::{FunctionKind, Interface, Transaction, Value, encode::decode},
    world::{foundry::CheatStep, proxied::PROXY_ADMIN},
};

impl Writer<'_> {
    /// Writes a call into a step if it stands for a cheatcode, and returns whether it does.
    pub(super) fn cheat(&mut self, call: &Transaction, replayed: &ReplayedStep, step: &mut TestStep) -> bool {
        let function = self.harness.calls.function(call.call);
        let statement = match self.harness.cheat_step(call.call) {
            None if function.kind == FunctionKind::Answer => self.mock_call(call),
            None if call.sender == PROXY_ADMIN && call.arguments.len() == 2 => {
                step.act.push(Statement::comment("The diamond stores its owner here."));
                let [slot, owner] = [0, 1].map(|index| call.arguments[index].as_word().unwrap_or_default());
                let [proxy, owner] =
                    [self.harness.calls.main().address, Address::from_word(owner)].map(|it| self.address(it));
                simple!("vm.store({proxy}, {slot}, bytes32(uint256(uint160({owner}))))")
            }
            None if call.sender == PROXY_ADMIN => self.upgrade_by_admin(call, step),
            None => return false,
            Some(CheatStep::Mark) => {
                let test = call.arguments.last().and_then(|name| name.as_str()).unwrap_or_default();
                let call = if self.harness.recorded().is_some() { "" } else { "()" };
                Statement::Comment(format!("As in {test}{call}."))
            }
            Some(CheatStep::Deal | CheatStep::Store | CheatStep::Etch | CheatStep::Mock) => {
                let mut literals = self.bare_literals(call).unwrap_or_default();
                // A selector is passed as bytes: a literal would fit both overloads.
                if let (Some(Value::FixedBytes(selector, 4)), Some(literal)) =
                    (call.arguments.get(1), literals.get_mut(1))
                {
                    *literal = format!("bytes(hex\"{}\")", hex::encode(&selector[..4]));
                }
                simple!("vm.{}({})", function.name, literals.join(", "))
            }
            Some(CheatStep::Deploy) => match self.deploy_code(call, replayed, step) {
                Some(deployment) => deployment,
                None => Statement::comment("A deployment of the test fails here."),
            },
        };
        step.act.push(statement);
        true
    }

    fn bare_literals(&self, call: &Transaction) -> Option<Vec<String>> {
        let literals = self.literals(&call.arguments, &self.harness.calls.function(call.call).inputs)?;
        Some(literals.iter().map(|literal| bare(literal)).collect())
    }

    fn mock_call(&self, answer: &Transaction) -> Statement {
        let calls = &self.harness.calls;
        let signature = calls.function(answer.call).signature.split(' ').next().unwrap_or_default();
        let result = match self.bare_literals(answer) {
            Some(literals) => format!("abi.encode({})", literals.join(", ")),
            None => format!("hex\"{}\"", hex::encode(answer.calldata(calls).get(4..).unwrap_or_default())),
        };
        let stub = self.address(calls.instance(answer.call.target).address);
        simple!("vm.mockCall({stub}, abi.encodeWithSignature(\"{signature}\"), {result})")
    }

    fn deploy_code(&mut self, call: &Transaction, replayed: &ReplayedStep, step: &mut TestStep) -> Option<Statement> {
        let [artifact, arguments, value] = &call.arguments[..] else { return None };
        let (id, created) = (deployed_by(self.harness, call)?, *replayed.created.first()?);
        let (contract, value, bytes) = (self.harness.build.contract(id), value.as_uint()?.0, arguments.as_bytes()?);
        let inputs = Interface::new(&contract.abi, &|_| None).constructor.inputs;
        let values = decode(&inputs, bytes);
        let (ty, value) = match self.with_types(|types, names| types.creation_of(id, &values, names)) {
            Some((ty, arguments)) => {
                let new = format!("new {ty}{}({})", options(value, None), arguments.join(", "));
                (Some(ty), new)
            }
            None => (None, self.deploy_artifact(artifact.as_str()?, self.encoded(&values, &inputs, bytes), value)),
        };
        step.prepare.extend(self.take_statements());
        if self.needs.contract_addresses {
            let is_test = self.address(call.sender) == super::THIS;
            let nonce = replayed.before.nonce(if is_test { self.harness.test_address() } else { call.sender });
            step.prepare.push(simple!("vm.setNonceUnsafe({}, {nonce})", self.address(call.sender)));
        }
        step.prank = self.prank(call.sender, replayed);
        let name = self.local(&contract.name);
        let variable = self.declare(created.address, &name, ty.as_deref());
        Some(simple!("{variable} = {value}"))
    }
}
