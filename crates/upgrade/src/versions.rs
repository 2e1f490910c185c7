//! Finds the earlier versions of upgradeable contracts: by annotation, by an upgrade in a test or script, by name, and in manifests.

use super::last_upgrade::upgrade_function;
use bellwether_evm::code::{Declarers, Layout, forwards_calls};
use bellwether_oracle::proof::{Assumption, Reason};
use bellwether_source::{
    compile::{Build, ContractId},
    names::is_called_initializer,
    project::{
        Config,
        openzeppelin::{self, DeployedLayout},
    },
};
use bellwether_syntax::{natspec_tag, upgrade_calls};
use std::{
    cell::LazyCell,
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

const ANNOTATION: &str = "@custom:oz-upgrades-from";
/// Substrings of testnet manifest names. The OpenZeppelin plugins name an unknown chain by its id.
const TESTNETS: &str = "test sepolia holesky hoodi goerli rinkeby ropsten kovan mumbai amoy fuji alfajores \
    unknown-97. unknown-17000. unknown-80002. unknown-84532. unknown-421614. unknown-560048. unknown-11155420.";

/// A contract and a version that it replaces.
#[derive(Debug)]
pub(super) struct Version {
    pub(super) contract: ContractId,
    pub(super) earlier: Earlier,
    /// The earlier version, for messages.
    pub(super) name: String,
    /// Why the upgrade may never happen.
    pub(super) doubt: Option<Assumption>,
}

#[derive(Debug)]
pub(super) enum Earlier {
    Contract(ContractId),
    Deployed(Layout),
}

pub(super) fn of(build: &Build, config: &Config, proxied: &BTreeSet<ContractId>) -> Vec<Version> {
    let mut contracts = implementations(build, config);
    let has_own_proxy = LazyCell::new(|| {
        let is_production = |id: ContractId| {
            let source = build.source(build.contract(id).source);
            !source.foreign && !source.is_test
        };
        build.contract_ids().any(|id| is_production(id) && forwards_calls(build, id))
    });
    // Code that is older than OpenZeppelin's `Initializable` has initializers with a flag of its own.
    let is_numbered_version = |id: ContractId| {
        let contract = build.contract(id);
        !numbered(&contract.name).1.is_empty()
            && contract.abi.functions.keys().any(|name| is_called_initializer(name))
            && *has_own_proxy
    };
    contracts.retain(|id| {
        Layout::is_upgradeable(build, *id)
            || upgrades_itself(build, *id)
            || proxied.contains(id)
            || is_numbered_version(*id)
    });
    if contracts.is_empty() {
        return Vec::new();
    }
    let mut versions: Vec<Version> = contracts.iter().filter_map(|id| annotated(build, *id)).collect();
    let named = contracts.iter().filter_map(|id| by_name(build, *id, &contracts));
    for version in scripted(build, &contracts).into_iter().chain(named) {
        if versions.iter().all(|known| known.contract != version.contract) {
            versions.push(version);
        }
    }
    versions.extend(deployed(build, &contracts));
    versions
}

/// The project's deployable contracts, without proxies, tests and mocks.
pub(super) fn implementations(build: &Build, config: &Config) -> Vec<ContractId> {
    let products = build.products(config);
    let is_wanted = |id: &ContractId| {
        let (contract, (file, name)) = (build.contract(*id), build.qualified_name(*id));
        contract.is_deployable()
            && !build.source(contract.source).foreign
            && products.support(file, name).is_none()
            && !forwards_calls(build, *id)
    };
    build.contract_ids().filter(is_wanted).collect()
}

fn upgrades_itself(build: &Build, id: ContractId) -> bool {
    upgrade_function(build.contract(id)).is_some() || build.contract(id).abi.function("proxiableUUID").is_some()
}

fn pair(build: &Build, old: ContractId, contract: ContractId) -> Version {
    Version { contract, earlier: Earlier::Contract(old), name: build.contract(old).name.clone(), doubt: None }
}

/// The contract's `oz-upgrades-from` reference, if that names no single contract of the build.
pub(super) fn unresolved_reference(build: &Build, id: ContractId) -> Option<&str> {
    reference(build, id).filter(|_| annotated(build, id).is_none())
}

fn reference(build: &Build, id: ContractId) -> Option<&str> {
    let contract = build.contract(id);
    let text = Some(&build.source(contract.source).text).filter(|text| text.contains(ANNOTATION))?;
    natspec_tag(text, contract.span.start, ANNOTATION)
}

fn annotated(build: &Build, id: ContractId) -> Option<Version> {
    let reference = reference(build, id)?;
    let (file, name) = reference.rsplit_once(':').unwrap_or(("", reference));
    let is_named = |old: &ContractId| {
        let (path, own) = build.qualified_name(*old);
        *old != id && own == name && Path::new(path).ends_with(file)
    };
    Some(pair(build, only(build.contract_ids().filter(is_named))?, id))
}

fn scripted(build: &Build, contracts: &[ContractId]) -> Vec<Version> {
    let mut names: BTreeMap<&str, Option<ContractId>> = BTreeMap::new();
    for id in contracts {
        names.entry(&build.contract(*id).name).and_modify(|ambiguous| *ambiguous = None).or_insert(Some(*id));
    }
    let mut found = Vec::new();
    if names.len() < 2 {
        return found;
    }
    // Include mocks, or `new Mock(vault)` would be mistaken for the vault.
    let others = build
        .contract_ids()
        .filter(|id| build.contract(*id).is_deployable() && build.contract(*id).abi.fallback.is_none());
    for id in others.filter(|id| build.contract(*id).abi.function("implementation").is_none()) {
        names.entry(&build.contract(id).name).or_insert(None);
    }
    for (path, text) in openzeppelin::upgrade_scripts(&build.root) {
        for (old, new) in upgrade_calls(&text, |name| names.contains_key(name)) {
            let is_rollback = numbered(old).0 == numbered(new).0 && numbered(old) > numbered(new);
            let name = format!("{old} (upgraded in {})", relative(build, &path));
            let ids = names[old].zip(names[new]).filter(|_| !is_rollback);
            found.extend(ids.map(|(old, new)| Version { name, ..pair(build, old, new) }));
        }
    }
    found
}

fn by_name(build: &Build, id: ContractId, contracts: &[ContractId]) -> Option<Version> {
    let of = |id: &ContractId| numbered(&build.contract(*id).name);
    let own = of(&id);
    let previous = contracts.iter().map(of).filter(|other| other.0 == own.0 && *other < own).max()?;
    let old = *only(contracts.iter().filter(|other| of(other) == previous))?;
    // `Vault` beside `VaultV2` is the latest version if it appends variables.
    let is_latest = || is_safe_upgrade(build, id, old) && !is_safe_upgrade(build, old, id);
    if previous.1.is_empty() && (own.1 < vec![2] || is_latest()) {
        return None;
    }
    Some(Version { doubt: (!upgrades_itself(build, old)).then(Assumption::paired_by_name), ..pair(build, old, id) })
}

fn is_safe_upgrade(build: &Build, old: ContractId, new: ContractId) -> bool {
    Layout::of(build, old).zip(Layout::of(build, new)).is_some_and(|(old, new)| old.changes_to(&new).is_empty())
}

/// `("Vault", [2, 1])` for `VaultV2_1`.
fn numbered(name: &str) -> (&str, Vec<u32>) {
    let split = name.rsplit_once(['V', 'v']).and_then(|(stem, number)| {
        Some((stem.trim_end_matches('_'), number.split('_').map(|part| part.parse().ok()).collect::<Option<_>>()?))
    });
    split.unwrap_or((name, Vec::new()))
}

/// The last deployment of each contract on each network.
fn deployed(build: &Build, contracts: &[ContractId]) -> Vec<Version> {
    let declarers: Vec<_> = contracts.iter().map(|id| (*id, Declarers::of(build, *id))).collect();
    let mut found = Vec::new();
    for path in openzeppelin::manifests(&build.root) {
        // Loading the project reports a manifest that cannot be read.
        let (layouts, file) = (openzeppelin::deployed_layouts(&path).unwrap_or_default(), relative(build, &path));
        let mut latest = BTreeMap::new();
        for layout in &layouts {
            let rank = |(distance, is_named)| (Reverse(is_named), distance);
            let ranks: Vec<_> =
                declarers.iter().filter_map(|(id, it)| Some((rank(it.distance(layout)?), *id))).collect();
            let Some(&(best @ (Reverse(is_named), distance), _)) = ranks.iter().min() else {
                latest.extend(renamed(build, contracts, layout).map(|id| (id, (layout, false))));
                continue;
            };
            let ids: Vec<_> = ranks.iter().filter(|(rank, _)| *rank == best).map(|(_, id)| *id).collect();
            let is_certain = ids.len() == 1 && (is_named || distance == 0);
            latest.extend(ids.into_iter().map(|id| (id, (layout, is_certain))));
        }
        for (contract, (layout, is_certain)) in latest {
            let Some(earlier) = Layout::of_deployed(layout).map(Earlier::Deployed) else { continue };
            let doubt = match is_certain {
                true => TESTNETS
                    .split(' ')
                    .any(|name| file.contains(name))
                    .then(|| Reason::UnconfirmedUpgrade.as_in("the deployment is on a testnet")),
                false => Some(
                    Reason::UnconfirmedUpgrade
                        .as_in("the deployment may be of another contract with the same bases or variables"),
                ),
            };
            found.push(Version { contract, earlier, name: format!("the deployment in {file}"), doubt });
        }
    }
    found
}

/// For a deployment whose contract no longer exists, the only contract that has most of its variables.
fn renamed(build: &Build, contracts: &[ContractId], deployed: &DeployedLayout) -> Option<ContractId> {
    let name = &deployed.storage.last()?.contract;
    let labels = Vec::from_iter(deployed.storage.iter().filter(|item| item.contract == *name).map(|item| &item.label));
    let has_most = |id: &ContractId| {
        let own = build.contract(*id).storage.iter().flat_map(|layout| &layout.storage);
        3 * own.filter(|variable| labels.contains(&&variable.label)).count() > 2 * labels.len()
    };
    let mut declared = build.sources.iter().flat_map(|source| &source.semantics.declarations.contracts);
    only(contracts.iter().copied().filter(has_most)).filter(|_| declared.all(|contract| contract.name != *name))
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

fn relative(build: &Build, path: &Path) -> String {
    path.strip_prefix(&build.root).unwrap_or(path).to_string_lossy().replace('\\', "/")
}
