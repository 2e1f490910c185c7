//! Compares a proxy's variables with those of every possible implementation. Fuzzing covers only the writes of one
//! implementation; this check also covers reads and the other implementations.

use super::{demonstration::Running, report, sharing::Sharing, versions::implementations};
use bellwether_evm::code::{Clash, Layout, Stage, forwards_calls};
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{oracle::proxy_overlap, proof::Reason};
use bellwether_source::{compile::ContractId, names::is_called_initializer, project::Config};
use bellwether_world::{harness::Harness, world::are_namesakes};
use std::{collections::BTreeSet, sync::Arc};

/// At most one error and one warning for each variable of the proxy.
pub(super) fn findings(proxy: &Arc<Harness>, config: &Config, discovery: Discovery) -> Vec<Finding> {
    let Harness { build, programs, contract, .. } = &**proxy;
    let own = forwards_calls(build, *contract).then(|| programs.layout(build, *contract)).flatten();
    let Some(own) = own.filter(|own| !own.fields.is_empty()) else { return Vec::new() };
    let (candidates, is_paired) = candidates(proxy, &own, config);
    let (mut found, mut reported) = (Vec::new(), BTreeSet::new());
    for (id, layout) in candidates {
        let mut overlaps = own.overlaps(&layout);
        let doubt = match is_paired {
            true => overlaps.iter().all(Clash::may_be_alias).then(report::may_be_alias),
            false => Some(
                Reason::UnconfirmedUpgrade
                    .as_in("neither name nor file shows that the proxy is used with this contract"),
            ),
        };
        overlaps.retain(|overlap| !reported.contains(&(overlap.before.declaration, doubt.clone())));
        if overlaps.is_empty() {
            continue;
        }
        let Ok(implementation) = Harness::with_config(build.clone(), programs.clone(), id, config) else { continue };
        let implementation = Arc::new(implementation);
        let Some(mut running) = Running::of(&implementation) else { continue };
        let (name, other) = (&proxy.compiled().name, &implementation.compiled().name);
        for overlap @ Clash { before, after } in &overlaps {
            let mut places = before.declaration.into_iter().chain(after.declaration);
            let Some(place) = places.find(|(source, _)| !build.source(*source).foreign) else { continue };
            let sharing = Sharing::of((&implementation, &mut running), *contract, overlap);
            let Some(sharing) = sharing.filter(|_| reported.insert((before.declaration, doubt.clone()))) else {
                continue;
            };
            let effect = &sharing.effect;
            let what = format!("`{}` of {name} shares storage with `{}` of {other}", before.name, after.name);
            let because = format!(
                "With the storage of {name}, {other}'s {effect}. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts."
            );
            let proof = sharing.into_proof().assuming(doubt.clone());
            found.push(report::finding(proxy, proxy_overlap(place), proof, Words { what, because }, None, discovery));
        }
    }
    found
}

/// The implementations of a proxy, and whether the project pairs them with it.
fn candidates(proxy: &Harness, own: &Layout, config: &Config) -> (Vec<(ContractId, Arc<Layout>)>, bool) {
    let (build, compiled) = (&proxy.build, proxy.compiled());
    let all = implementations(build, config).into_iter().filter_map(|id| Some((id, proxy.programs.layout(build, id)?)));
    let all: Vec<_> = all.collect();
    let reserves = |layout: &Layout| own.fields.iter().all(|field| layout.fields.iter().any(|it| it.is_same(field)));
    // A contract that reserves the proxy's slots is the intended implementation, along with its other versions.
    let made_for: Vec<&str> =
        all.iter().filter(|(_, layout)| reserves(layout)).map(|(id, _)| build.contract(*id).name.as_str()).collect();
    let is_initialized = |id: ContractId| {
        Layout::is_upgradeable(build, id)
            || build.contract(id).abi.functions.keys().any(|name| is_called_initializer(name))
    };
    // A factory, script or test that creates the proxy and exactly one initializable contract pairs the two.
    let together = Vec::from_iter(build.contract_ids().filter_map(|creator| {
        let held =
            [Stage::Creation, Stage::Runtime].map(|stage| proxy.programs.embedded(proxy.programs.id(creator, stage)));
        let held = BTreeSet::from_iter(held.into_iter().flatten().map(|id| proxy.programs.get(*id).contract));
        let mut others =
            all.iter().map(|it| it.0).filter(|id| *id != creator && held.contains(id) && is_initialized(*id));
        others.next().filter(|_| creator != proxy.contract && held.contains(&proxy.contract) && others.next().is_none())
    }));
    let (paired, mut others): (Vec<_>, Vec<_>) = all.into_iter().partition(|(id, _)| {
        let other = build.contract(*id);
        let is_near = together.contains(id)
            || are_namesakes(&compiled.name, &other.name)
            || (other.source == compiled.source && is_initialized(*id));
        match made_for.is_empty() {
            true => is_near,
            false => is_near && is_initialized(*id) && made_for.iter().any(|name| are_namesakes(name, &other.name)),
        }
    });
    if !paired.is_empty() || !made_for.is_empty() {
        return (paired, true);
    }
    // A contract with an initializer is an implementation itself. It forwards calls to its own facets, and not to any contract.
    let is_implementation = is_initialized(proxy.contract);
    others.retain(|(id, _)| !is_implementation && Layout::is_upgradeable(build, *id));
    (others, false)
}
