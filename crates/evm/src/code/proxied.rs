//! The contracts of a build that the project's scripts, tests and factories put behind a proxy.

use super::forwarding::forwards_calls;
use bellwether_source::{
    compile::{Build, ContractId},
    project::openzeppelin::{deployment_files, package_files},
};
use bellwether_syntax::{may_deploy_proxy, proxied_contracts};
use std::collections::{BTreeMap, BTreeSet};

/// The project's own contracts behind a proxy. Files that the build lacks, such as scripts, are read from disk.
pub fn proxied(build: &Build) -> BTreeSet<ContractId> {
    build.derived("proxied", || find(build))
}

fn find(build: &Build) -> BTreeSet<ContractId> {
    let compiled = build
        .sources
        .iter()
        .filter(|source| (!source.is_dependency() || may_deploy_proxy(&source.text)) && source.name.ends_with(".sol"));
    let mut files = BTreeMap::from_iter(compiled.map(|source| (source.name.as_str(), &*source.text)));
    let others = deployment_files(&build.root, |name| !files.contains_key(name));
    let strings = others.iter().flat_map(|(_, text)| text.split(['"', '\'']));
    let imports = BTreeSet::from_iter(strings.filter(|string| string.ends_with(".sol") && !string.starts_with('.')));
    let mut helpers = package_files(&build.root, imports.into_iter());
    helpers.retain(|(name, text)| !files.contains_key(name.as_str()) && may_deploy_proxy(text));
    files.extend(others.iter().chain(&helpers).map(|(name, text)| (name.as_str(), text.as_str())));
    let proxies = build.contract_ids().filter(|id| forwards_calls(build, *id)).map(|id| {
        let proxy = build.contract(id);
        let parameters = proxy.abi.constructor.iter().flat_map(|it| &it.inputs);
        (proxy.name.as_str(), parameters.map(|parameter| (parameter.ty.as_str(), parameter.name.as_str())).collect())
    });
    let found = proxied_contracts(&files, &proxies.collect());
    let found = found.iter().filter_map(|(file, name)| build.find_contract(file, name));
    found.filter(|id| !build.source(build.contract(*id).source).foreign).collect()
}
