//! Writes the deployments of a test that makes its own world. Each contract gets a variable, and one that is needed before it exists
//! gets a predicted address.

use super::{
    Variable, Writer,
    calls::options,
    endings::{Form, Role},
};
use crate::{
    abi::bare,
    inheriting,
    model::{Check, Statement, TestStep, code_of, simple, uses},
    replay::ReplayedStep,
    script::{Script, is_hard_coded, named_arguments},
    spelling::{noun_of, short_name},
};
use alloy_primitives::{Address, U256, hex};
use bellwether_evm::evm::{Snapshot, TEST_ADDRESS};
use bellwether_world::input::{
    Deployment, InstanceId, Origin, Parameter, SetupStep, Value,
    print::{amount, solidity_string},
};
use heck::ToUpperCamelCase;

/// The highest nonce that is tried for an address.
const MAX_NONCE: u64 = 4_096;

/// The address at which a contract is deployed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// The sender's next `CREATE` address.
    Anywhere,
    /// The `CREATE` address for this nonce of the sender.
    Nonce(u64),
    Fixed(Address),
}

/// The code that deploys an instance.
pub(super) struct Creation {
    /// The contract type of `value`; `None` for `address`.
    pub(super) ty: Option<String>,
    pub(super) value: String,
    /// The deployment in a form that may fail.
    pub(super) attempt: Form,
}

impl Writer<'_> {
    /// Names the main instance and the deployed ones. A dependency is named after the parameter that it is first passed for.
    pub(super) fn name_instances(&mut self, script: &Script) {
        let (harness, calls) = (self.harness, &self.harness.calls);
        if inheriting::parent(harness).is_some() && script.deployer().is_none() {
            return;
        }
        let deployments =
            script.own().iter().filter_map(|it| if let SetupStep::Deploy(it) = it { Some(it) } else { None });
        let deployments = Vec::from_iter(deployments.cloned());
        let config = self.project.config.world.get(&harness.compiled().name);
        let wanted = |id: InstanceId| {
            let instance = calls.instance(id);
            let rules = calls.proxy_rules().and_then(|rules| Some([rules.upgrade.as_ref()?.old, rules.implementation]));
            if rules.is_some_and(|implementations| implementations.contains(&id)) {
                return instance.name.clone();
            }
            if deployments.iter().any(|deployment| calls.instance(deployment.instance).origin == Origin::Proxy(id)) {
                let is_of_main = calls.main().origin == Origin::Proxy(id);
                return if is_of_main {
                    "implementation".to_owned()
                } else {
                    format!("{} implementation", short_name(&instance.contract))
                };
            }
            let is_nameless = harness.contract_of(id).is_none();
            let mut passed = script.own().iter().flat_map(|step| {
                // A call's parameter of type `address` is mostly an account, such as `from`.
                let is_telling = is_nameless || matches!(step, SetupStep::Deploy(_));
                named_arguments(harness, step).into_iter().filter(move |(_, it)| is_telling || it.ty.is_contract())
            });
            let parameter = passed.find(|(value, it)| **value == Value::Address(instance.address) && it.name.len() > 2);
            match parameter {
                _ if config.is_some_and(|config| config.adds(&instance.name)) => instance.name.clone(),
                Some((_, it)) if id != InstanceId::MAIN && !matches!(it.name.trim_matches('_'), "to" | "spender") => {
                    noun_of(&it.name).to_owned()
                }
                _ if is_nameless => instance.name.clone(),
                _ => short_name(&instance.contract).to_owned(),
            }
        };
        let others = deployments.iter().map(|deployment| deployment.instance).filter(|id| *id != InstanceId::MAIN);
        self.names = [InstanceId::MAIN].into_iter().chain(others).map(|id| (id, self.local(&wanted(id)))).collect();
        self.coming = deployments.into_iter().filter(|deployment| self.place(deployment) == Place::Anywhere).collect();
        for id in self.coming.iter().map(|it| it.instance).filter(|_| !self.needs.contract_addresses) {
            self.named.insert(calls.instance(id).address, self.predicted(id));
        }
    }

    /// A deployment that has to succeed.
    pub(super) fn deploy(&mut self, deployment: &Deployment, replayed: &ReplayedStep) -> TestStep {
        let (mut step, creation) = self.begin(deployment, replayed);
        if !replayed.succeeded {
            step.prepare.push(Statement::comment("The constructor reverts with these arguments."));
        }
        let is_inline = self.is_old_version(deployment.instance) && creation.value.contains("hex\"");
        if let Some(old) = self.harness.upgraded_from().filter(|_| is_inline) {
            step.prepare.push(Statement::Comment(format!("The version of {}.", old.name)));
        }
        let variable = self.declare_instance(deployment, &creation);
        step.act.push(simple!("{variable} = {}", creation.value));
        self.end(deployment, replayed, step)
    }

    /// A deployment that shows the bug, with the check that `check` makes once the contract has a name.
    pub(crate) fn last_deployment<E>(
        &mut self,
        deployment: &Deployment,
        replayed: &ReplayedStep,
        check: impl FnOnce(&Self) -> Result<Check, E>,
    ) -> Result<TestStep, E> {
        let (mut step, creation) = self.begin(deployment, replayed);
        let variable = self.declare_instance(deployment, &creation);
        let check = check(self)?;
        match uses(&code_of(&check.after), &self.names[&deployment.instance]) {
            true => Form::Internal(format!("{variable} = {}", creation.value)),
            false => creation.attempt,
        }
        .write(Role::Checked(&check), &mut step);
        self.predict(&mut step);
        Ok(step)
    }

    fn begin(&mut self, deployment: &Deployment, replayed: &ReplayedStep) -> (TestStep, Creation) {
        self.changes_state |= !self.is_set_up;
        let (mut step, place) = (TestStep::default(), self.place(deployment));
        match place {
            Place::Nonce(nonce) => {
                step.prepare.push(simple!("vm.setNonceUnsafe({}, {nonce})", self.address(deployment.sender)));
            }
            // The addresses of the contracts that it creates depend on its nonce.
            Place::Fixed(address) if self.needs.contract_addresses => {
                step.prepare.push(simple!("vm.setNonceUnsafe({address}, 1)"));
            }
            Place::Fixed(_) | Place::Anywhere => {}
        }
        let typed = match place {
            Place::Fixed(_) => None,
            _ => self.creation_for_proxy(deployment).or_else(|| self.typed_creation(deployment, replayed)),
        };
        let creation = typed.unwrap_or_else(|| self.untyped_creation(deployment, place));
        let rules = self.harness.calls.proxy_rules();
        let is_upgrade_target =
            place == Place::Anywhere && rules.is_some_and(|it| it.implementation == deployment.instance);
        step.act = self.take_statements();
        step.prank = self.prank(deployment.sender, replayed);
        // With forge's dynamic test linking, `new` does not use up a single prank.
        step.has_several_calls = true;
        if self.is_set_up || !is_upgrade_target || replayed.reads_sender {
            return (step, creation);
        }
        // Any account may deploy the new implementation.
        step.prank = None;
        (step, creation)
    }

    fn declare_instance(&mut self, deployment: &Deployment, creation: &Creation) -> String {
        let (address, name) =
            (self.harness.calls.instance(deployment.instance).address, &self.names[&deployment.instance]);
        self.declare(address, &name.clone(), creation.ty.as_deref())
    }

    fn end(&mut self, deployment: &Deployment, replayed: &ReplayedStep, mut step: TestStep) -> TestStep {
        // A scope frees the stack slots of local variables.
        let has_locals = step.act.len() > 1 + usize::from(uses(&code_of(&step.act), &self.beacon));
        if has_locals && self.is_set_up {
            step.act = vec![Statement::Block(String::new(), step.act)];
        }
        self.predict(&mut step);
        let (id, predicted) = (deployment.instance, self.predicted(deployment.instance));
        if self.is_declared(&predicted) {
            let address = self.address(self.harness.calls.instance(id).address);
            step.then.push(simple!("require({address} == {predicted}, \"update the nonce of the prediction\")"));
        }
        self.coming.retain(|it| it.instance != id);
        step.then.extend(self.name_main(replayed));
        step
    }

    pub(super) fn has_fixed_address(&self, deployment: &Deployment) -> bool {
        matches!(self.place(deployment), Place::Fixed(_))
    }

    fn place(&self, deployment: &Deployment) -> Place {
        let address = self.harness.calls.instance(deployment.instance).address;
        if is_hard_coded(self.harness, deployment.instance) {
            return Place::Fixed(address);
        }
        if !self.needs.contract_addresses {
            return Place::Anywhere;
        }
        match (0..MAX_NONCE).find(|nonce| deployment.sender.create(*nonce) == address) {
            Some(nonce) => Place::Nonce(nonce),
            // Forge's test address is occupied.
            None if address == TEST_ADDRESS => Place::Anywhere,
            None => Place::Fixed(address),
        }
    }

    /// The deployment with `new`; `None` if the test cannot name the contract.
    fn typed_creation(&self, deployment: &Deployment, replayed: &ReplayedStep) -> Option<Creation> {
        let (id, instance) = (deployment.instance, self.harness.calls.instance(deployment.instance));
        let (name, is_proxy) = (&self.names[&id], matches!(instance.origin, Origin::Proxy(_)));
        let needs_itself =
            deployment.encoded_arguments().windows(20).any(|window| window == instance.address.as_slice());
        self.with_types(|types, names| {
            // A state variable is still empty here, but it can name the initializer's selector.
            let own = types.as_instance(id, "").filter(|_| is_proxy && self.is_set_up && !needs_itself);
            own.iter().for_each(|(ty, _)| types.know(name, ty));
            let names =
                |it| if it == instance.address && own.is_some() { Some(format!("address({name})")) } else { names(it) };
            let (contract, arguments) = types.creation(id, &deployment.arguments, &names)?;
            let parameters =
                self.harness.deployed_contract(id).and_then(|it| self.harness.build.contract(it).abi.constructor());
            let parameters =
                Vec::from_iter(parameters.iter().flat_map(|parameter| &parameter.inputs).map(|it| it.name.as_str()));
            // Names tell several arguments apart, and show the user which one to correct.
            let arguments = match parameters.len() > 1 || !replayed.succeeded {
                true => labelled(&parameters, &arguments),
                false => arguments.join(", "),
            };
            let new = format!("new {contract}{}({arguments})", options(deployment.value, None));
            let (ty, value) = types.convert(Some(id), &new, Some(&contract));
            Some(Creation { ty, value, attempt: Form::Typed(new) })
        })
    }

    fn untyped_creation(&self, deployment: &Deployment, place: Place) -> Creation {
        let (harness, id) = (self.harness, deployment.instance);
        let inputs = &harness.calls.instance(id).interface.constructor.inputs;
        let mut arguments = self.encoded(&deployment.arguments, inputs, &deployment.encoded_arguments());
        // A stored sequence may deploy the main instance that a factory creates now.
        let created = (harness.calls.instance(id).origin == Origin::Created).then_some(harness.contract);
        let artifact = harness.deployed_contract(id).or(created).map(|id| self.artifact(id));
        let code = match &artifact {
            Some(artifact) => format!("vm.getCode({})", solidity_string(artifact)),
            None => match self.with_types(|types, names| types.creation(id, &deployment.arguments, names)) {
                Some((contract, values)) => {
                    arguments = (!values.is_empty()).then(|| format!("abi.encode({})", values.join(", ")));
                    format!("type({contract}).creationCode")
                }
                None => self
                    .old_creation_code(id)
                    .unwrap_or_else(|| format!("hex\"{}\"", hex::encode(harness.world.creation(id)))),
            },
        };
        let (code, wei) = (with_arguments(code, arguments.as_deref()), amount(deployment.value));
        let address = match (place, artifact) {
            (Place::Fixed(address), _) => format!("_deployAt({code}, {wei}, {address})"),
            (_, Some(artifact)) => self.deploy_artifact(&artifact, arguments, deployment.value),
            (_, None) => format!("_deploy({code}, {wei})"),
        };
        let (ty, value) = self.with_types(|types, _| types.convert(Some(id), &address, None));
        Creation { ty, value, attempt: Form::LowLevel(format!("_create({code}, {wei})")) }
    }

    /// An expression that deploys a compiled contract, and returns its address.
    pub(super) fn deploy_artifact(&self, artifact: &str, arguments: Option<String>, value: U256) -> String {
        let artifact = solidity_string(artifact);
        if self.framework.has("deployCode") && value.is_zero() {
            return format!("deployCode({})", Vec::from_iter([artifact].into_iter().chain(arguments)).join(", "));
        }
        let code = with_arguments(format!("vm.getCode({artifact})"), arguments.as_deref());
        format!("_deploy({code}, {})", amount(value))
    }

    /// Encoded constructor arguments, readable where they can be written as literals; `None` if there are none.
    pub(super) fn encoded(&self, values: &[Value], inputs: &[Parameter], bytes: &[u8]) -> Option<String> {
        (!bytes.is_empty()).then(|| match self.literals(values, inputs) {
            Some(literals) => {
                format!("abi.encode({})", Vec::from_iter(literals.iter().map(|literal| bare(literal))).join(", "))
            }
            None => format!("hex\"{}\"", hex::encode(bytes)),
        })
    }

    /// Gives the main instance a variable, if a factory has just created it without returning it.
    pub(super) fn name_main(&mut self, replayed: &ReplayedStep) -> Vec<Statement> {
        let main = self.harness.calls.main().address;
        let name = self.names.get(&InstanceId::MAIN).filter(|_| self.name(main).is_none());
        let Some(name) = name.filter(|_| replayed.after.has_code(main)).cloned() else { return Vec::new() };
        self.name_created((InstanceId::MAIN, main), &name, &replayed.after)
    }

    /// Gives a variable to each wanted contract that an earlier step has created without returning it. Returns the name of each, with
    /// its declaration.
    pub(super) fn name_contracts(
        &mut self,
        state: &Snapshot,
        is_wanted: impl Fn(Address) -> bool,
    ) -> Vec<(String, Vec<Statement>)> {
        let harness = self.harness;
        let mut created = Vec::from_iter(state.created().filter(|it| self.name(*it).is_none() && is_wanted(*it)));
        created.reverse();
        let named = created.into_iter().filter_map(|address| {
            let id = harness.calls.at(address).or_else(|| harness.kind_at(state, address))?;
            let name = self.local(&harness.calls.instance(id).contract);
            let declaration = self.name_created((id, address), &name, state);
            Some((name, declaration))
        });
        named.collect()
    }

    fn name_created(&mut self, (id, address): (InstanceId, Address), name: &str, state: &Snapshot) -> Vec<Statement> {
        let known = self.named.keys().chain(self.inherited.keys()).copied().filter(|it| state.has_code(*it));
        let mut getters = inheriting::getters(self.harness, state, known).into_iter();
        let getter = getters.find(|(it, by)| *it == address && self.name(by.owner).is_some()).map(|(_, by)| by);
        let is_main = id == InstanceId::MAIN;
        let read = getter.as_ref().filter(|_| is_main && self.has_signatures);
        let moved = read.and_then(|_| self.move_main(&format!("address({})", self.locate((id, address), read))));
        let value = self.locate((id, address), getter.as_ref().filter(|_| moved.is_none()));
        let ty = self.with_types(|types, _| types.as_instance(id, "")).map(|(ty, _)| ty);
        self.kinds.insert(address, id);
        let variable = self.declare(address, name, ty.as_deref());
        let warning = "No call returns this address, and an edit may move it.";
        getter
            .is_none()
            .then(|| Statement::comment(warning))
            .into_iter()
            .chain(moved.into_iter().flatten())
            .chain([simple!("{variable} = {value}")])
            .collect()
    }

    /// Predicts the addresses that a step is the first to need.
    pub(super) fn predict(&mut self, step: &mut TestStep) {
        let code = format!("{};{}", code_of(&step.prepare), code_of(&step.act));
        for (at, deployment) in self.coming.iter().enumerate() {
            let (name, deployer) = (self.predicted(deployment.instance), self.address(deployment.sender));
            if uses(&code, &name) && !self.is_declared(&name) {
                let earlier = self.coming[..at].iter().filter(|it| it.sender == deployment.sender).count();
                let nonce = format!("vm.getNonce({deployer}) + {earlier}");
                step.prepare.insert(0, simple!("{name} = vm.computeCreateAddress({deployer}, {nonce})"));
                self.variables.push(Variable { declaration: format!("address {name}"), name, is_local: false });
            }
        }
    }

    fn predicted(&self, id: InstanceId) -> String {
        format!("predicted{}", self.names[&id].to_upper_camel_case())
    }

    fn is_declared(&self, name: &str) -> bool {
        self.variables.iter().any(|variable| variable.name == name)
    }
}

fn with_arguments(code: String, arguments: Option<&str>) -> String {
    match arguments {
        Some(arguments) => format!("abi.encodePacked({code}, {arguments})"),
        None => code,
    }
}

/// Arguments with the names of their parameters, if each has one.
fn labelled(parameters: &[&str], arguments: &[String]) -> String {
    if parameters.is_empty() || parameters.len() != arguments.len() || parameters.contains(&"") {
        return arguments.join(", ");
    }
    let pairs = Vec::from_iter(parameters.iter().zip(arguments).map(|(name, value)| format!("{name}: {value}")));
    format!("{{{}}}", pairs.join(", "))
}
