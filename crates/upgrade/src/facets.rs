//! Compares the variables of a facet with those of the other facets of its diamond, which run on the same storage.

use super::{demonstration::Running, report, sharing::Sharing};
use bellwether_evm::code::{Clash, Delegates};
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{oracle::proxy_overlap, proof::Assumption};
use bellwether_world::harness::Harness;
use std::{collections::BTreeSet, sync::Arc};

/// At most one finding for each variable of the facet.
pub(super) fn findings(facet: &Arc<Harness>, delegates: &Delegates, discovery: Discovery) -> Vec<Finding> {
    let Harness { build, programs, contract, .. } = &**facet;
    let (mut found, mut reported, mut running) = (Vec::new(), BTreeSet::new(), None);
    for diamond in delegates.diamonds.iter().filter(|diamond| diamond.facets.contains(contract)) {
        for other in diamond.facets.iter().filter(|other| *other != contract) {
            let layouts = programs.layout(build, *other).zip(programs.layout(build, *contract));
            for overlap @ Clash { before, after } in
                &layouts.map(|(other, own)| other.overlaps(&own)).unwrap_or_default()
            {
                let Some(place) = after.declaration.filter(|it| !build.source(it.0).foreign && !reported.contains(it))
                else {
                    continue;
                };
                let running = running.get_or_insert_with(|| Running::of(facet)).as_mut();
                let Some(sharing) = running.and_then(|running| Sharing::of((facet, running), *other, overlap)) else {
                    continue;
                };
                let effect = &sharing.effect;
                reported.insert(place);
                let [name, other, router] = [*contract, *other, diamond.router].map(|id| &build.contract(id).name);
                let what = format!("`{}` of {name} shares storage with `{}` of {other}", after.name, before.name);
                let because = format!(
                    "Both are facets of {router}, where {name}'s {effect}. Give each facet a namespace, or declare the same variables in all."
                );
                let doubt = match diamond.is_certain {
                    true => overlap.may_be_alias().then_some(Assumption::SameType),
                    false => Some(Assumption::UnroutedFacets),
                };
                let proof = sharing.into_proof().assuming(doubt);
                found.push(report::finding(
                    facet,
                    proxy_overlap(place),
                    proof,
                    Words { what, because },
                    None,
                    discovery,
                ));
            }
        }
    }
    found
}
