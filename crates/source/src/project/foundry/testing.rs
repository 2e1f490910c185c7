//! Reads which Foundry tests run, on which chain, and which files they may read.

use super::version;
use crate::project::{
    chain::Forge,
    document::DocumentNode,
    fork_settings::ForkConfig,
    foundry_keys::{library, permission},
    foundry_toml::FoundryToml,
    model::Project,
    paths::resolve,
    test_chain,
    test_config::TestConfig,
    test_filter::{Pattern, Selection, TestFilter},
};

/// Fills in the test settings of a project whose folders and remappings are known.
pub(super) fn configure(project: &mut Project, toml: &FoundryToml, forge: Forge) {
    project.tools.chain = test_chain::read(|key| toml.get(key));
    let chain = &mut project.tools.chain;
    chain.forge_version = forge.version().cloned();
    let allow_internal_expect_revert = chain.forge_version.as_ref().is_some_and(|pinned| pinned.major == 0);
    project.test_config =
        TestConfig { allow_internal_expect_revert, ..TestConfig::default() }.with_values(|key| toml.get(key));
    chain.invariant_runs_pay = match toml.get("invariant.payable_value_weight").and_then(DocumentNode::u64) {
        Some(weight) => weight > 0,
        None => chain.forge_version.as_ref().is_some_and(|pinned| *pinned >= version::PAYING),
    };
    if toml.get("isolate").and_then(DocumentNode::boolean).is_none() {
        chain.isolate = chain.forge_version.as_ref().is_some_and(version::isolates);
        chain.isolate_source = Some(forge);
    }
    project.tools.runs_symbolic_tests = toml.get("symbolic.enabled").and_then(DocumentNode::boolean).unwrap_or(false);
    project.fork_config = ForkConfig::read(toml.get("eth_rpc_url"), toml.get("fork_block_number"));
    project.fork_config.chain_id = toml.get("chain_id").or(toml.get("chain")).and_then(test_chain::chain_id);
    toml.all("rpc_endpoints").for_each(|table| project.fork_config.add_endpoints(table));
    project.tools.profile.clone_from(&toml.profile);

    let selection = |subject: &str, pattern: fn(&str) -> Option<Pattern>| {
        let read = |prefix: &str| pattern(toml.get(&format!("{prefix}_{subject}"))?.text()?);
        Selection { only: read("match"), except: read("no_match") }
    };
    project.tools.filter = TestFilter {
        test: selection("test", Pattern::regex),
        contract: selection("contract", Pattern::regex),
        path: selection("path", Pattern::glob),
    };

    for (file, name, address) in toml.items("libraries").iter().filter_map(library) {
        let remapped = project
            .remappings
            .iter()
            .find_map(|remapping| Some(format!("{}{}", remapping.path, file.strip_prefix(&remapping.name)?)));
        let file = project.relative(&resolve(&project.root, remapped.as_deref().unwrap_or(file)));
        project.tools.libraries.insert((file, name.to_owned()), address);
    }

    if let Some(host) = &mut project.host {
        host.out.clone_from(&project.outputs[0]);
        host.json_bindings = toml.get("bind_json.out").and_then(DocumentNode::text).map(str::to_owned);
        let configured = toml.get("fs_permissions").map(|list| list.items().iter().filter_map(permission).collect());
        let permissions: Vec<_> = configured.unwrap_or(vec![("out", true)]);
        host.permissions = permissions.into_iter().map(|(path, read)| (resolve(&project.root, path), read)).collect();
    }
}
