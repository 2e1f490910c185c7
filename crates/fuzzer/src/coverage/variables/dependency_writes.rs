//! The writes in other contracts of a world to the variables that checks read through their getters. The callee is not known,
//! so each contract with such a getter counts.

use super::{
    path::Path,
    writers::Writers,
    writes::{CompiledWrites, IdleWrite},
};
use crate::session::tallies::write_effects::WriteEffects;
use bellwether_source::compile::ContractId;
use bellwether_world::harness::Harness;
use std::{collections::BTreeSet, sync::Arc};

/// A write behind one of the getters that has only run idle. One that has not run may belong to a function which this
/// world has no use for.
pub(super) fn first_idle(harness: &Harness, effects: &WriteEffects, getters: &BTreeSet<String>) -> Option<IdleWrite> {
    let build = &harness.build;
    dependencies(harness).into_iter().find_map(|id| {
        let own_getters =
            Vec::from_iter(getters.iter().filter(|getter| build.contract(id).abi.function(getter).is_some()).cloned());
        if own_getters.is_empty() {
            return None;
        }
        let writes = build
            .derived(("writes behind getters", id, own_getters.clone()), || writes_behind(harness, id, &own_getters))?;
        writes.idle(harness, effects, |_| true).into_values().next()
    })
}

/// The other contracts of a world, apart from tests and their mocks.
fn dependencies(harness: &Harness) -> BTreeSet<ContractId> {
    let build = &harness.build;
    let contracts = harness.calls.deployed().filter_map(|(id, _)| harness.contract_of(id));
    contracts.filter(|id| *id != harness.contract && !build.source(build.contract(*id).source).is_test).collect()
}

fn writes_behind(harness: &Harness, contract: ContractId, getters: &[String]) -> Option<Arc<CompiledWrites>> {
    let build = &*harness.build;
    let layout = harness.programs.layout(build, contract)?;
    let writers = Writers::of(build, build.contract(contract));
    let mut paths = Vec::from_iter(getters.iter().flat_map(|getter| writers.read_by(&layout, getter)));
    let public = layout.variables().filter(|variable| getters.contains(&variable.name));
    paths.extend(public.map(|variable| (variable, Path::of(&layout, variable, &[]))));
    let writes = writers.of_paths(&layout, &paths).into_iter().map(|(_, write)| write).collect();
    Some(Arc::new(CompiledWrites::of(harness, contract, &writes)))
}
