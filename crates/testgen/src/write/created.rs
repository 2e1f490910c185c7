//! Names the contracts and the ids that a call makes and returns. They may change with the code, so a test must not hold them.

use super::{
    Writer,
    endings::{Form, prepared},
};
use crate::{
    model::{TestStep, simple},
    nearest::Known,
    replay::{CreatedContract, ReplayedStep},
    source_types::source_type,
    spelling::short_name,
};
use bellwether_source::spec::Class;
use bellwether_world::input::{InstanceId, Transaction, Value, encode::decode};

impl Writer<'_> {
    /// Whether a function has several results of one word each, and declares these contracts as `address`.
    pub(super) fn returns_as_addresses(&self, call: &Transaction, created: &[CreatedContract]) -> bool {
        let outputs = self.outputs(call);
        let is_address = |contract: &CreatedContract| {
            outputs.get(contract.output).is_some_and(|output| source_type(output) == "address")
        };
        !created.is_empty()
            && outputs.len() > 1
            && outputs.iter().all(|output| Class::of(&output.ty).is_some())
            && created.iter().all(is_address)
    }

    /// The declaration of a variable for a call's only result, if that is an id which a later call takes.
    pub(super) fn name_result(&mut self, call: &Transaction, replayed: &ReplayedStep) -> Option<String> {
        let output = self.output(call).filter(|output| source_type(output) == output.ty)?.clone();
        let [value] = &decode(&self.harness.calls.function(call.call).outputs, &replayed.output)[..] else {
            return None;
        };
        let (word, _) = value.as_word().zip(matches!(value, Value::Uint(..) | Value::FixedBytes(..)).then_some(()))?;
        let (_, parameter) = replayed
            .later_keys
            .iter()
            .find(|(key, _)| key == value && call.arguments.iter().all(|own| own.as_word() != Some(word)))?;
        let text = self.local([&*output.name, parameter, "id"].into_iter().find(|name| !name.is_empty())?);
        let known = Known {
            value: value.clone(),
            text: text.clone(),
            parameter: parameter.clone(),
            contract: None,
            needs: Vec::new(),
        };
        self.types.borrow_mut().known.push(known);
        Some(format!("{} {text}", output.ty))
    }

    /// Makes a call that returns new contracts, and names them.
    pub(super) fn create(&mut self, call: &Transaction, form: Form, created: &[CreatedContract], step: &mut TestStep) {
        let (results, count) = match form {
            Form::Typed(code) if self.returns_as_addresses(call, created) => (code, self.outputs(call).len()),
            Form::Typed(code) | Form::Internal(code) => (code, 1),
            Form::LowLevel(code) => {
                step.act.extend([simple!("(ok, returned) = {code}"), prepared()]);
                let count = created.last().map_or(0, |last| last.output + 1);
                let is_created = |at: usize| created.iter().any(|contract| contract.output == at);
                let types = Vec::from_iter((0..count).map(|at| if is_created(at) { "address" } else { "uint256" }));
                let decoded = format!("abi.decode(returned, ({}))", types.join(", "));
                if count == 1 {
                    return self.name_returned(created[0], decoded, None, step);
                }
                (decoded, count)
            }
        };
        if count <= 1 {
            let declared = self.output(call).and_then(|it| it.internal_type.as_ref()?.as_contract());
            return self.name_returned(created[0], results, declared.map(ToOwned::to_owned), step);
        }
        let mut declarations = vec![String::new(); count];
        let mut addresses = Vec::new();
        for contract in created.iter().filter(|contract| contract.output < count) {
            let name = self.local(&format!("{} address", self.noun_for(*contract)));
            declarations[contract.output] = format!("{}address {name}", if contract.output > 0 { " " } else { "" });
            addresses.push((*contract, name));
        }
        step.act.push(simple!("({}) = {results}", declarations.join(",")));
        for (contract, address) in addresses {
            self.name_returned(contract, address, None, step);
        }
    }

    /// Assigns an expression of type `address`, or of the type `contract`, to the variable of a new contract.
    fn name_returned(
        &mut self,
        created: CreatedContract,
        value: String,
        contract: Option<String>,
        step: &mut TestStep,
    ) {
        let is_main = created.address == self.harness.calls.main().address;
        let kind = self.kind_of(created);
        let name = match self.names.get(&InstanceId::MAIN) {
            Some(name) if is_main => name.clone(),
            _ => self.local(self.noun_for(created)),
        };
        let address = contract.as_ref().map_or_else(|| value.clone(), |_| format!("address({value})"));
        let (value, contract) = match self.move_main(&address).filter(|_| is_main) {
            Some(statements) => {
                step.act.extend(statements);
                (created.address.to_string(), None)
            }
            None => (value, contract),
        };
        let (ty, value) = self.with_types(|types, _| types.convert(kind, &value, contract.as_deref()));
        self.kinds.extend(kind.map(|id| (created.address, id)));
        let variable = self.declare(created.address, &name, ty.as_deref());
        step.act.push(simple!("{variable} = {value}"));
    }

    fn kind_of(&self, created: CreatedContract) -> Option<InstanceId> {
        if created.address == self.harness.calls.main().address { Some(InstanceId::MAIN) } else { created.kind }
    }

    fn noun_for(&self, created: CreatedContract) -> &str {
        self.kind_of(created).map_or("created", |id| short_name(&self.harness.calls.instance(id).contract))
    }
}
