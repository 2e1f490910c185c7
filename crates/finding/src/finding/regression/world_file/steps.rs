//! The [`Steps`] of an inferred setup as statements. Each contract gets a state variable, and one that is needed before
//! it exists gets a predicted address.

use super::pranks::{ACCOUNTS, Block, in_braces};
use crate::{
    evm::Snapshot,
    finding::regression::{
        abi::integer,
        calls::{Writer, instance_name},
        deployments, inheriting,
        layout::{Lines, wrapped},
        replay::{Replayed, ReplayedStep},
        write::{Expect, Other, Place, Preparation, body::options, uses},
    },
    input::{CallTable, Deployment, FunctionKind, InstanceId, Origin, Setup, SetupStep, Transaction, Value},
    project::Project,
    world::World,
};
use alloy_primitives::{Address, hex};
use heck::ToUpperCamelCase;
use revm::bytecode::opcode;
use std::collections::BTreeMap;

/// The members of forge-std's `Test` that a contract or a parameter may be named after, and the loop's variables.
const TAKEN: [&str; 11] = ["bound", "deal", "fail", "failed", "hoax", "log", "logs", "rewind", "skip", "i", ACCOUNTS];

/// The statements of a setup.
pub(super) struct Steps<'a> {
    pub(super) writer: Writer<'a>,
    pub(super) blocks: Vec<Block>,
    /// The declarations of the state variables.
    pub(super) variables: Vec<String>,
    replay: &'a Replayed<'a>,
    /// The variable of each instance.
    names: BTreeMap<InstanceId, String>,
    /// The deployments with a `CREATE` address that are still to come.
    coming: Vec<&'a Deployment>,
}

impl<'a> Steps<'a> {
    pub(super) fn of(writer: Writer<'a>, setup: &'a Setup, replay: &'a Replayed<'a>, project: &Project) -> Self {
        let calls = &writer.harness.calls;
        let coming = Vec::from_iter(setup.deployments().filter(|it| planned_nonce(it.instance, calls).is_some()));
        let names = variable_names(&writer, setup, project);
        let mut this = Self { writer, blocks: Vec::new(), variables: Vec::new(), replay, names, coming };
        for deployment in &this.coming {
            this.writer.named.insert(calls.instance(deployment.instance).address, this.predicted(deployment.instance));
        }
        for (at, (step, replayed)) in setup.steps().iter().zip(&replay.steps).enumerate() {
            match step {
                SetupStep::Deploy(deployment) => this.deploy(deployment, replayed.succeeded, project),
                SetupStep::Call(call) => this.call(call, replayed),
            }
            let after = replay.steps.get(at + 1).map_or(&replay.last.after, |next| &next.before);
            let main = calls.main();
            if main.origin == Origin::Created && after.has_code(main.address) && !replayed.before.has_code(main.address)
            {
                this.name_created_main(after);
            }
        }
        this
    }

    pub(super) fn reads_origin(&self) -> bool {
        self.replay.programs.iter().any(|id| self.writer.harness.programs.get(*id).has_opcode(opcode::ORIGIN))
    }

    fn deploy(&mut self, deployment: &Deployment, succeeded: bool, project: &Project) {
        let (id, mut lines) = (deployment.instance, Lines::default());
        let (instance, name) = (self.writer.harness.calls.instance(id), self.names[&id].clone());
        if !succeeded {
            lines.line("// The constructor reverts with these arguments.");
        }
        if instance.origin == Origin::StandIn {
            lines.line(&format!("// A stub of {}. It returns zeros unless a call is mocked.", instance.contract));
        }
        let nonce = planned_nonce(id, &self.writer.harness.calls);
        if let Some(nonce) = nonce.filter(|_| !self.writer.suite.style.frees_addresses) {
            lines.line(&format!("vm.setNonceUnsafe({}, {nonce});", self.writer.address(deployment.sender)));
        }
        let ty = nonce.and_then(|_| self.create(deployment, &mut lines));
        if ty.is_none() {
            let other = deployments::other(&mut self.writer, deployment, project, false);
            self.writer.take_statements().iter().for_each(|statement| lines.line(statement));
            let place = if nonce.is_some() { Place::Anywhere } else { other.place };
            lines.text +=
                &Preparation::Deploy(Box::new(Other { name: name.clone(), note: None, place, ..other })).unpranked();
        }
        self.declare(instance.address, name, ty);
        let (address, predicted) = (self.writer.address(instance.address), self.predicted(id));
        if self.is_predicted(id) {
            lines.require(&format!("{address} == {predicted}"), "update the nonce of the prediction");
        }
        self.push(deployment.sender, &lines.text, false);
        self.coming.retain(|it| it.instance != id);
    }

    /// Deploys an instance with `new`. Returns the type of its variable; `None` if the file cannot import it.
    fn create(&self, deployment: &Deployment, lines: &mut Lines) -> Option<String> {
        let (harness, id, values) = (self.writer.harness, deployment.instance, &deployment.arguments);
        let (instance, name) = (harness.calls.instance(id), &self.names[&id]);
        let proxy = format!("{name}Proxy");
        let (cast, (contract, arguments)) = self.writer.with_types(|types, names| {
            if !matches!(instance.origin, Origin::Proxy(_)) {
                return Some((None, types.creation(id, values, names)?));
            }
            let (ty, cast) = types.as_instance(id, &format!("address({proxy})"))?;
            types.know(name, &ty);
            // The variable is still empty, but it can name the initializer's selector.
            let needs_itself = deployment.encoded_arguments().windows(20).any(|it| it == instance.address.as_slice());
            let names =
                |it| if it == instance.address && !needs_itself { Some(format!("address({name})")) } else { names(it) };
            Some((
                Some((ty, cast)),
                types.creation(id, values, &names).or_else(|| types.proxy_creation(id, values, &names))?,
            ))
        })?;
        let (statements, mut own) = (self.writer.take_statements(), Lines::default());
        statements.iter().for_each(|statement| own.line(statement));
        let variable = if cast.is_some() { format!("{contract} {proxy}") } else { name.clone() };
        let head = format!("{variable} = new {contract}{}", options(deployment.value, None));
        let parameters = Vec::from_iter(instance.interface.constructor.inputs.iter().map(|it| it.name.as_str()));
        // A scope frees the stack slots of local variables.
        let has_locals = !statements.is_empty() || cast.is_some();
        with_named_arguments(if has_locals { 12 } else { 8 }, &head, &parameters, &arguments)
            .iter()
            .for_each(|line| own.line(line));
        if let Some((_, cast)) = &cast {
            own.line(&format!("{name} = {cast};"));
        }
        lines.text += &if has_locals { in_braces("", &own.text) } else { own.text };
        Some(cast.map_or(contract, |(ty, _)| ty))
    }

    fn call(&mut self, transaction: &Transaction, step: &ReplayedStep) {
        let calls = &self.writer.harness.calls;
        if calls.function(transaction.call).kind == FunctionKind::Answer {
            return self.mock_call(transaction);
        }
        let mut call = self.writer.call(transaction, step, Expect::Success);
        if let (Some(created), Some(name)) = (step.created, &mut call.creates) {
            if created.address == calls.main().address {
                *name = format!("{}Address", self.names[&InstanceId::MAIN]);
            } else if let Some(free) = self.writer.with_types(|types, _| Some(types.local(name))) {
                *name = free;
            }
            self.declare(created.address, name.clone(), None);
        }
        let has_locals = !call.statements.is_empty();
        let text = Preparation::Call(Box::new(call)).unpranked();
        self.push(transaction.sender, &if has_locals { in_braces("", &text) } else { text }, true);
    }

    /// Sets a return value of a stub.
    fn mock_call(&mut self, answer: &Transaction) {
        let calls = &self.writer.harness.calls;
        let function = calls.function(answer.call);
        let signature = function.signature.split(' ').next().unwrap_or_default();
        let result = match self.writer.literals(&answer.arguments, &function.inputs) {
            Some(literals) => {
                let short = |(literal, value): (String, &Value)| match value {
                    Value::Uint(number, _) if !literal.starts_with("type(") => integer(&number.to_string()),
                    _ => literal,
                };
                format!(
                    "abi.encode({})",
                    Vec::from_iter(literals.into_iter().zip(&answer.arguments).map(short)).join(", ")
                )
            }
            None => format!("hex\"{}\"", hex::encode(&answer.calldata(calls)[4..])),
        };
        let (stub, mut lines) = (self.writer.address(calls.instance(answer.call.target).address), Lines::default());
        lines.call("vm.mockCall", &[stub, format!("abi.encodeWithSignature(\"{signature}\")"), result], ";");
        self.push(answer.sender, &lines.text, false);
    }

    /// Gives the main instance a variable, after a factory has created it.
    fn name_created_main(&mut self, state: &Snapshot) {
        let harness = self.writer.harness;
        let (main, name) = (harness.calls.main().address, self.names[&InstanceId::MAIN].clone());
        let mut lines = Lines::default();
        let getter = || inheriting::getters(harness, state, &self.writer.named).remove(&main);
        let address = self.writer.name(main).or_else(getter).unwrap_or_else(|| {
            lines
                .line("// The factory does not return this address. Read it from the factory, or an edit may move it.");
            main.to_string()
        });
        let (ty, cast) = self.writer.with_types(|types, _| types.as_instance(InstanceId::MAIN, &address)).unzip();
        lines.line(&format!("{name} = {};", cast.unwrap_or(address)));
        self.push(World::owner(), &lines.text, false);
        self.declare(main, name, ty);
    }

    /// Declares the variable of a contract, as an `address` if it has no contract type.
    fn declare(&mut self, address: Address, name: String, ty: Option<String>) {
        self.writer.with_types(|types, _| ty.as_ref().map(|ty| types.know(&name, ty)));
        self.writer.named.insert(address, if ty.is_some() { format!("address({name})") } else { name.clone() });
        self.variables.push(format!("{} {name}", ty.unwrap_or_else(|| "address".to_owned())));
    }

    /// Adds a step, after the predictions of the addresses that it is the first to need.
    fn push(&mut self, sender: Address, statements: &str, is_one_call: bool) {
        let mut lines = Lines::default();
        for (at, deployment) in self.coming.iter().enumerate() {
            let (name, deployer) = (self.predicted(deployment.instance), self.writer.address(deployment.sender));
            if !uses(statements, &name) || self.is_predicted(deployment.instance) {
                continue;
            }
            let earlier = self.coming[..at].iter().filter(|it| it.sender == deployment.sender).count();
            let nonce = match planned_nonce(deployment.instance, &self.writer.harness.calls) {
                Some(nonce) if !self.writer.suite.style.frees_addresses => nonce.to_string(),
                _ => format!("vm.getNonce({deployer}) + {earlier}"),
            };
            lines.declare(&name, "vm.computeCreateAddress", &[deployer, nonce]);
            self.variables.push(format!("address {name}"));
        }
        self.blocks.push(Block { sender: self.writer.address(sender), text: lines.text + statements, is_one_call });
    }

    /// The variable for the address at which an instance will be.
    fn predicted(&self, id: InstanceId) -> String {
        format!("predicted{}", self.names[&id].to_upper_camel_case())
    }

    fn is_predicted(&self, id: InstanceId) -> bool {
        self.variables.contains(&format!("address {}", self.predicted(id)))
    }
}

/// The deployer's nonce that gives an instance its planned address; `None` for a hard-coded address.
fn planned_nonce(id: InstanceId, calls: &CallTable) -> Option<u16> {
    (0..calls.instances().len() as u16).find(|nonce| World::address(InstanceId(*nonce)) == calls.instance(id).address)
}

/// The variables of the main instance and the deployed ones. A mock or a stub is named after the parameter that it is
/// first passed for.
fn variable_names(writer: &Writer<'_>, setup: &Setup, project: &Project) -> BTreeMap<InstanceId, String> {
    let (harness, calls, steps) = (writer.harness, &writer.harness.calls, setup.as_calls());
    let local = |name: &str| writer.with_types(|types, _| Some(types.local(name)));
    let contracts =
        calls.instances().iter().map(|it| it.contract.as_str()).filter(|it| it.starts_with(char::is_lowercase));
    TAKEN.into_iter().chain(contracts).for_each(|name| drop(local(name)));
    let config = project.config.world.get(&harness.compiled().name);
    let wanted = |id: InstanceId| {
        let instance = calls.instance(id);
        if calls.deployed().any(|(_, it)| it.origin == Origin::Proxy(id)) {
            return format!("{}Implementation", instance.contract);
        }
        let mut passed = steps.iter().flat_map(|it| it.arguments.iter().zip(&calls.function(it.call).inputs));
        let parameter = passed.find(|(value, it)| **value == Value::Address(instance.address) && it.name.len() > 2);
        let is_nameless = harness.contract_of(id).is_none() && config.is_none_or(|it| !it.adds(&instance.name));
        parameter.filter(|_| is_nameless).map_or(&instance.name, |(_, it)| &it.name).clone()
    };
    let others = setup.deployments().map(|it| it.instance).filter(|id| *id != InstanceId::MAIN);
    let name = |id| local(&wanted(id)).unwrap_or_else(|| instance_name(writer.suite, harness, id));
    [InstanceId::MAIN].into_iter().chain(others).map(|id| (id, name(id))).collect()
}

/// The lines of `head({parameter: argument});`, or of a plain call if a parameter has no name.
fn with_named_arguments(column: usize, head: &str, parameters: &[&str], arguments: &[String]) -> Vec<String> {
    if parameters.is_empty() || parameters.len() != arguments.len() || parameters.contains(&"") {
        return wrapped(column, head, arguments, ";");
    }
    let named = Vec::from_iter(parameters.iter().zip(arguments).map(|(name, value)| format!("{name}: {value}")));
    // `forge fmt` lets the semicolon exceed the line width.
    match &wrapped(column + "{}".len(), head, &named, "")[..] {
        [_, inner @ .., _] => [&[format!("{head}({{")], inner, &["});".to_owned()]].concat(),
        _ => vec![format!("{head}({{{}}});", named.join(", "))],
    }
}
