//! [`StateNames`] are the names under which an annotation on a contract sees its storage.

use alloy_json_abi::Function;
use bellwether_evm::code::{Layout, Lineage, StorageField};
use bellwether_source::compile::{Build, ContractId, Node, NodeKind, SourceId, SourceRange};

#[derive(Debug)]
pub struct StateNames {
    /// Its fields include the members of namespaces. A name that two bases declare is qualified.
    pub layout: Layout,
    /// The definitions of the bases, followed by the contract's own.
    pub bases: Vec<SourceRange>,
    has_own_sum: bool,
}

impl StateNames {
    /// There are no fields if the compiler gives no layout.
    pub fn of(build: &Build, id: ContractId) -> Self {
        let contract = build.contract(id);
        let lineage = Lineage::of(build, contract.source, &contract.name).contracts.into_iter();
        let bases = Vec::from_iter(lineage.filter_map(|(source, base)| {
            let mut nodes = build.source(source).semantics.nodes.iter();
            Some((source, nodes.find(|node| node.kind == NodeKind::Contract && node.name == base.name)?.span))
        }));
        let functions = Vec::from_iter(bases.iter().flat_map(|(source, span)| {
            let nodes = build.source(*source).semantics.nodes.iter();
            let own = nodes.filter(|node| {
                matches!(node.kind, NodeKind::Function | NodeKind::Modifier) && span.contains(node.span)
            });
            own.map(|it| it.name.as_str())
        }));
        let mut layout = Layout::of(build, id).unwrap_or_default();
        let all =
            Vec::from_iter(layout.fields.iter().chain(layout.namespaces.values().flatten()).filter(|it| !it.is_gap()));
        let owner = |field: &StorageField| {
            field.declaration.and_then(|(source, span)| Some(&build.source(source).semantics.contract_at(span)?.name))
        };
        let named = all.iter().filter_map(|field| {
            let namesakes = Vec::from_iter(all.iter().filter(|it| it.name == field.name).map(|it| owner(it)));
            let (source, span) = field.declaration?;
            // A public variable may implement an interface's function.
            let is_public = build.source(source).semantics.function_at(span).is_some();
            let mut named = StorageField::clone(field);
            if namesakes.len() > 1 || !is_public && functions.contains(&&*field.name) {
                if namesakes.iter().filter(|namesake| **namesake == owner(field)).count() != 1 {
                    return None;
                }
                named.name = format!("{}.{}", owner(field)?, field.name);
            }
            Some(named)
        });
        layout.fields = named.collect();
        Self { layout, has_own_sum: functions.contains(&"sum"), bases }
    }

    /// The most derived definition of an external function.
    pub fn definition<'a>(&self, build: &'a Build, function: &Function) -> Option<(SourceId, &'a Node)> {
        let selector = Some(function.selector().0);
        self.bases.iter().rev().find_map(|(source, span)| {
            let mut nodes = build.source(*source).semantics.nodes.iter();
            Some((*source, nodes.find(|node| node.selector == selector && span.contains(node.span))?))
        })
    }

    /// The result of a view without parameters.
    pub fn getter(&self, build: &Build, view: &Function) -> String {
        match self.definition(build, view) {
            Some((_, node)) if node.kind == NodeKind::Getter => view.name.clone(),
            _ => format!("this.{}()", view.name),
        }
    }

    /// The sum of a mapping, an array or a member of their structs.
    pub fn sum(&self, path: &str) -> String {
        format!("{}sum({path})", if self.has_own_sum { "unchecked_" } else { "" })
    }
}
