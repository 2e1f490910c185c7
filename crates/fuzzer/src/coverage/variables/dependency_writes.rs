//! [`DependencyWrites`] are the writes in other contracts of a world to the variables that checks read through their getters.

use super::{
    path::Path,
    writers::Writers,
    writes::{CompiledWrites, IdleWrite},
};
use crate::session::tallies::write_effects::WriteEffects;
use bellwether_source::compile::ContractId;
use bellwether_world::harness::Harness;
use std::collections::{BTreeMap, BTreeSet};

/// The writes behind each getter's name. The callee is not known, so each contract with such a getter counts.
#[derive(Debug, Default)]
pub(super) struct DependencyWrites(BTreeMap<String, Vec<CompiledWrites>>);

/// The other contracts of a world, apart from tests and their mocks.
pub(super) fn dependencies(harness: &Harness) -> BTreeSet<ContractId> {
    let build = &harness.build;
    let contracts = harness.calls.deployed().filter_map(|(id, _)| harness.contract_of(id));
    contracts.filter(|id| *id != harness.contract && !build.source(build.contract(*id).source).is_test).collect()
}

impl DependencyWrites {
    pub(super) fn of(harness: &Harness, getters: &BTreeSet<&String>) -> Self {
        let build = &*harness.build;
        let mut found = Self::default();
        for id in dependencies(harness) {
            let contract = build.contract(id);
            let own_getters = Vec::from_iter(getters.iter().filter(|getter| contract.abi.function(getter).is_some()));
            if own_getters.is_empty() {
                continue;
            }
            let Some(layout) = harness.programs.layout(build, id) else { continue };
            let writers = Writers::of(build, contract);
            for &getter in own_getters {
                let mut paths = writers.read_by(&layout, getter);
                let public = layout.variables().filter(|variable| variable.name == *getter);
                paths.extend(public.map(|variable| (variable, Path::of(&layout, variable, &[]))));
                let writes = writers.of_paths(&layout, &paths).into_iter().map(|(_, write)| write).collect();
                found.0.entry(getter.clone()).or_default().push(CompiledWrites::of(harness, id, &writes));
            }
        }
        found
    }

    /// A write behind one of the getters that has only run idle. One that has not run may belong to a function which this
    /// world has no use for.
    pub(super) fn first_idle(
        &self,
        harness: &Harness,
        effects: &WriteEffects,
        getters: &BTreeSet<String>,
    ) -> Option<IdleWrite> {
        let mut compiled = getters.iter().filter_map(|getter| self.0.get(getter)).flatten();
        compiled.find_map(|writes| writes.idle(harness, effects, |_| true).into_values().next())
    }
}
