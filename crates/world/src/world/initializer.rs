//! Recognizes initializers.

use crate::input::{Function, FunctionKind};
use bellwether_source::{
    compile::{Build, ContractId, NodeKind},
    names::is_called_initializer,
};

/// Whether a function is an initializer, by its modifiers or its name.
pub(super) fn is_initializer(build: &Build, contract: Option<ContractId>, function: &Function) -> bool {
    let has_modifier = |contract| {
        let nodes = &build.source(build.contract(contract).source).ast.nodes;
        nodes.iter().filter(|node| node.kind == NodeKind::Function && node.name == function.name).any(|node| {
            let mut inside = nodes.iter().filter(|it| it.kind == NodeKind::Invocation && node.span.contains(it.span));
            inside.any(|it| matches!(&*it.name, "initializer" | "reinitializer"))
        })
    };
    function.kind == FunctionKind::Function
        && (is_called_initializer(&function.name) || contract.is_some_and(has_modifier))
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
