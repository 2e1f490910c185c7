//! [`SlotTakers`] finds the functions that use a parameter as a slot, and the calls that run them.

use bellwether_source::compile::{Build, ContractView, Placements, SlotCall, SlotParameter, SourceId};
use bellwether_syntax::Tree;
use std::collections::BTreeSet;

pub(super) struct SlotTakers<'a> {
    build: &'a Build,
    /// Their names, with those that imports give them. A call under any other name needs no tree.
    names: BTreeSet<&'a str>,
}

impl<'a> SlotTakers<'a> {
    pub(super) fn of(build: &'a Build) -> Self {
        let parameters = build.sources.iter().flat_map(|source| &source.semantics.placements.parameters);
        let mut names: BTreeSet<&str> = parameters.map(|parameter| parameter.function.as_str()).collect();
        if names.is_empty() {
            return Self { build, names };
        }
        let aliases = Vec::from_iter(build.semantics().import_aliases());
        while let Some((_, alias)) = aliases.iter().find(|(name, alias)| names.contains(name) && !names.contains(alias))
        {
            names.insert(alias);
        }
        Self { build, names }
    }

    pub(super) fn may_run(&self, call: &SlotCall) -> bool {
        self.names.contains(call.function.as_str())
    }

    /// The parameters that the callee uses as slots, where `contract` makes the call.
    pub(super) fn parameters(
        &self,
        contract: &ContractView<'a>,
        source: SourceId,
        call: &SlotCall,
    ) -> Vec<&'a SlotParameter> {
        let Some(written) = contract.semantics.at((source, call.span)).as_call() else { return Vec::new() };
        let mut parameters = Vec::new();
        for callee in contract.targets(written.function()) {
            let placements = &self.build.source(callee.source()).semantics.placements;
            let is_of_callee = |parameter: &&SlotParameter| {
                parameter.function == callee.name() && parameter.count as usize == call.arguments.len()
            };
            // Another function of the same file may have that name too.
            if uses_slots(callee, placements) {
                parameters.extend(placements.parameters.iter().filter(is_of_callee));
            }
        }
        parameters
    }
}

fn uses_slots(function: Tree<'_>, placements: &Placements) -> bool {
    let pointers = placements.pointers.iter().map(|pointer| pointer.span);
    let mut uses = pointers.chain(placements.accesses.iter().map(|access| access.span));
    function.span().is_some_and(|function| uses.any(|span| function.contains(span)))
}
