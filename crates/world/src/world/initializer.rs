//! Recognizes initializers.

use crate::input::{Function, FunctionKind, Interface};
use bellwether_source::{
    compile::{Build, ContractId, Node, NodeKind},
    names::is_called_initializer,
};
use std::sync::Arc;

/// Makes OpenZeppelin's plugins validate any function as an initializer.
const TAG: &str = "@custom:oz-upgrades-validate-as-initializer";

/// A modifier of OpenZeppelin's `Initializable`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InitializerModifier {
    Initializer,
    Reinitializer,
}

/// Whether a function is an initializer, by its modifiers, its name or its tag.
pub fn is_initializer(build: &Build, contract: Option<ContractId>, function: &Function) -> bool {
    let has_modifier = |contract| initializer_modifier(build, contract, function).is_some();
    let is_tagged = |contract| has_tag(build, contract, function);
    function.kind == FunctionKind::Function
        && (is_called_initializer(&function.name)
            || contract.is_some_and(has_modifier)
            || contract.is_some_and(is_tagged))
}

/// Whether a function is an initializer that a new proxy starts with, and not only a step of an upgrade.
pub fn is_first_initializer(build: &Build, contract: ContractId, function: &Function) -> bool {
    function.can_change_state()
        && is_initializer(build, Some(contract), function)
        && (initializer_modifier(build, contract, function) != Some(InitializerModifier::Reinitializer)
            || has_tag(build, contract, function))
}

/// Whether a contract has such a function.
pub fn has_first_initializer(build: &Build, contract: ContractId) -> bool {
    let interface = Interface::new(&build.contract(contract).abi, &|_| None);
    interface.functions.iter().any(|function| is_first_initializer(build, contract, function))
}

fn has_tag(build: &Build, contract: ContractId, function: &Function) -> bool {
    let tagged = build.derived(("tagged initializers", contract), || {
        if build.sources.iter().all(|source| source.foreign || !source.text.contains(TAG)) {
            return Vec::new();
        }
        let view = build.semantics().view(build.contract(contract));
        let members = view.members().filter(|member| member.documentation().contains(TAG));
        members.map(|member| member.name().to_owned()).collect()
    });
    tagged.contains(&function.name)
}

/// The modifier of a contract's function, which may be inherited.
pub fn initializer_modifier(build: &Build, contract: ContractId, function: &Function) -> Option<InitializerModifier> {
    let all = build.derived(("initializers", contract), || Arc::new(initializers(build, contract)));
    let named = Vec::from_iter(all.iter().filter(|(definition, _)| definition.name == function.name));
    let is_it =
        |(definition, _): &&&(Node, _)| definition.selector.is_none() || definition.selector == function.selector;
    named.iter().find(is_it).map(|(_, modifier)| *modifier)
}

/// The functions of a contract and its bases that have such a modifier, the most derived first.
fn initializers(build: &Build, contract: ContractId) -> Vec<(Node, InitializerModifier)> {
    let mut found = Vec::new();
    for (source, base) in build.semantics().bases_of(build.contract(contract)) {
        let file = &build.source(source).semantics;
        for invocation in file.nodes_of(NodeKind::Invocation) {
            let modifier = match &*invocation.name {
                "initializer" => InitializerModifier::Initializer,
                "reinitializer" => InitializerModifier::Reinitializer,
                _ => continue,
            };
            if file.contract_at(invocation.span).is_some_and(|around| around.name == base.name) {
                found.extend(file.function_at(invocation.span).map(|function| (function.clone(), modifier)));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn initializers_are_recognised_by_name() {
        for (name, expected) in [
            ("initialize", true),
            ("init", true),
            ("initializeV2", true),
            ("setup", true),
            ("__Token_init", true),
            ("setUpdater", false),
            ("final", false),
        ] {
            assert_eq!(is_called_initializer(name), expected, "{name}");
        }
    }
}
