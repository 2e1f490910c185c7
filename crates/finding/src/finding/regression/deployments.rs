//! The deployments of a test that makes its own world.

use super::{
    calls::{Writer, instance_name, source_arguments},
    layout::Data,
    write::{Code, Creation, Other, Place},
};
use crate::{
    evm::signatures::Signer,
    harness::Harness,
    input::{Deployment, InstanceId, Origin, print::solidity_string},
    project::Project,
    world::World,
};
use alloy_primitives::hex;

/// Deploys and names an instance. Uses `new` if `may_create` is set and the type can be imported, and otherwise the
/// `untyped` code.
fn deploy(
    writer: &mut Writer<'_>,
    deployment: &Deployment,
    may_create: bool,
    untyped: impl FnOnce(&Writer<'_>) -> Code,
) -> Creation {
    let sender = writer.address(deployment.sender);
    // A recording's own bytecode is in no support file.
    let has_type =
        writer.harness.recorded().is_none() || writer.harness.deployed_contract(deployment.instance).is_some();
    let code = match (may_create && has_type).then(|| writer.create(deployment)).flatten() {
        Some(code) => code,
        None => {
            let untyped =
                has_type.then(|| from_support_file(writer, deployment)).flatten().unwrap_or_else(|| untyped(writer));
            writer.deployed(deployment.instance);
            untyped
        }
    };
    Creation { sender, value: deployment.value, code }
}

/// The creation code of a mock, a stub or a proxy, by its name in the support file.
fn from_support_file(writer: &Writer<'_>, deployment: &Deployment) -> Option<Code> {
    let id = Some(deployment.instance).filter(|id| writer.harness.deployed_contract(*id).is_none())?;
    let (name, arguments) = writer.with_types(|types, names| types.creation(id, &deployment.arguments, names))?;
    let arguments = if arguments.is_empty() { Data::Raw(Vec::new()) } else { Data::Encoded("abi.encode", arguments) };
    Some(Code::Bytes { creation: format!("type({name}).creationCode"), arguments })
}

/// The deployment of a dependency. It keeps its address from the finding, so that references between instances stay
/// valid.
pub(super) fn other(writer: &mut Writer<'_>, deployment: &Deployment, project: &Project, may_create: bool) -> Other {
    let (harness, suite) = (writer.harness, writer.suite);
    let instance = harness.calls.instance(deployment.instance);
    let note = match instance.origin {
        Origin::Deployed | Origin::Created | Origin::SetUp => None,
        Origin::StandIn => Some(format!("A stub of {}. A direct call sets its return value.", instance.contract)),
        Origin::Proxy(implementation) => {
            Some(format!("A proxy (ERC-1967) of {}.", instance_name(suite, harness, implementation)))
        }
    };
    let name = instance_name(suite, harness, deployment.instance);
    let place = if harness.recorded().is_some() {
        let nonce = (0..=u16::MAX).find(|nonce| deployment.sender.create(u64::from(*nonce)) == instance.address);
        nonce.map_or(Place::Fixed(instance.address), Place::Nonce)
    } else if World::is_at_fixed_address(deployment.instance, &harness.calls) || Signer::at(deployment.sender).is_some()
    {
        Place::Fixed(instance.address)
    } else if suite.style.frees_addresses {
        Place::Anywhere
    } else {
        Place::Nonce(deployment.instance.0)
    };
    let creation = deploy(writer, deployment, may_create && !matches!(place, Place::Fixed(_)), |writer| Code::Bytes {
        creation: creation_code(harness, deployment.instance, project),
        arguments: encoded(deployment, writer.literals(&deployment.arguments, &instance.interface.constructor.inputs)),
    });
    Other { name, note, place, creation }
}

/// An expression for an instance's creation code. A compiled contract's code is read from its artifact.
fn creation_code(harness: &Harness, instance: InstanceId, project: &Project) -> String {
    // A stored sequence may deploy the main instance that a factory creates now.
    let created = (harness.calls.instance(instance).origin == Origin::Created).then_some(harness.contract);
    let Some(contract) = harness.deployed_contract(instance).or(created) else {
        return format!("hex\"{}\"", hex::encode(harness.world.creation(instance)));
    };
    let contract = harness.build.contract(contract);
    let source = project.relative(&harness.build.source(contract.source).path);
    format!("vm.getCode({})", solidity_string(&format!("{source}:{}", contract.name)))
}

/// The encoded arguments of a deployment, readable where they can be written as literals.
fn encoded(deployment: &Deployment, literals: Option<Vec<String>>) -> Data {
    literals.map_or_else(
        || {
            let mut bytes = Vec::new();
            deployment.encode_into(&mut bytes);
            Data::Raw(bytes)
        },
        |literals| Data::Encoded("abi.encode", literals),
    )
}

/// The deployment of the contract under test, which the file imports as `alias`.
pub(super) fn main(
    writer: &mut Writer<'_>,
    deployment: &Deployment,
    project: &Project,
    alias: &str,
    may_create: bool,
) -> Creation {
    deploy(writer, deployment, may_create, |writer| main_code(writer, deployment, project, alias.to_owned()))
}

fn main_code(writer: &Writer<'_>, deployment: &Deployment, project: &Project, alias: String) -> Code {
    let Writer { harness, suite, .. } = writer;
    let contract = harness.compiled();
    let literals = writer.literals(&deployment.arguments, &harness.interface().constructor.inputs);
    let inputs = contract.abi.constructor.as_ref().map_or(&[][..], |constructor| &constructor.inputs);
    let typed = literals.as_ref().and_then(|literals| source_arguments(inputs, literals));
    let is_proxy = harness.calls.main().origin != Origin::Deployed;
    match (&suite.import, typed) {
        (Some(_), Some(arguments)) if !is_proxy => Code::New { alias, arguments },
        (import, _) => {
            let creation = match import {
                Some(_) if !is_proxy => format!("type({alias}).creationCode"),
                _ => creation_code(harness, deployment.instance, project),
            };
            Code::Bytes { creation, arguments: encoded(deployment, literals) }
        }
    }
}
