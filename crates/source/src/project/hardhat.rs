//! Reads `hardhat.config.*` without executing it: the compilers and their settings, the folders, and the settings of
//! Solidity tests. A value known only at run time causes a warning, and falls back to the pragmas and Hardhat's
//! defaults.

mod compilers;
mod forking;
pub(super) mod keys;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use super::{
    boundary::Boundary,
    document::{DocumentNode, Value},
    environment::Environment,
    evm::{AMSTERDAM_LIMITS, parse_evm_version},
    javascript::{self, COMPUTED, Exported, UnknownKey},
    model::{Layout, Project},
    node,
    paths::resolve,
    remappings::Remappings,
    test_chain,
    test_config::TestConfig,
    warning::{WarningKind, capped},
};
use compilers::Compilers;
use foundry_compilers::artifacts::EvmVersion;

/// Loads a Hardhat project from its configuration file. Unreadable settings become warnings.
pub(super) fn load(root: &Path, file: &Path, boundary: &Boundary, environment: &Environment) -> Project {
    let mut project = Project { layout: Layout::Hardhat, ..Project::empty(root) };
    let Exported { document, mut unknown, mut problems, sources } =
        javascript::read(file, boundary, environment, &keys::is_read);
    let has_fork = forking::tests_of(&document).is_some_and(|it| it.get("forking").is_some());
    if has_fork || unknown.iter().any(forking::is_fork_key) {
        let (fork, still_unknown) = forking::read(|variables| {
            let exported = javascript::read_with(file, boundary, (environment, variables), &keys::is_read);
            (exported.document, exported.unknown)
        });
        unknown.retain(|it| !forking::is_fork_key(it) || still_unknown.iter().any(|other| other.key == it.key));
        project.fork_config = fork;
    }
    problems.extend(unknown.iter().map(|key| (Some(key.line), describe(key))));
    if !matches!(document.value, Value::Table(_) | Value::Nothing | Value::Other(COMPUTED)) {
        problems
            .push((None, format!("the export must be an object, not {}; the defaults are used", document.describe())));
    }

    let is_unknown = |node: &DocumentNode| node.value == Value::Other(COMPUTED);
    if !matches!(document.value, Value::Table(_)) || document.get("solidity").is_some_and(is_unknown) {
        project.lost_configs.push(file.to_owned());
    }

    let mut checked = Vec::from_iter(document.get("paths").map(|paths| paths.clone().nested("paths")));
    if let Some(solidity) = document.get("solidity") {
        let compilers = Compilers::of(solidity);
        for compiler in compilers.without_version().filter(|it| it.value != Value::Other(COMPUTED)) {
            let version = compiler.text().map_or("missing".to_owned(), |_| compiler.describe());
            let message = format!(
                "the version in `solidity` is {version}, so each file's pragma decides; name a release such as \"0.8.28\""
            );
            problems.push((compiler.line, message));
        }
        let forks = compilers.all().filter_map(|compiler| compiler.at("settings.evmVersion"));
        let amsterdam = forks.filter(|fork| fork.text().map(parse_evm_version) == Some(Ok(EvmVersion::Amsterdam)));
        problems.extend(amsterdam.map(|fork| (fork.line, AMSTERDAM_LIMITS.to_owned())));
        (project.compiler, project.profiles) = compilers.settings();
        let tables = compilers.all().chain([solidity]).filter(|it| matches!(it.value, Value::Table(_)));
        checked.extend(tables.map(|table| table.clone().nested("solidity")));
    }
    if let Some(tests) = forking::tests_of(&document) {
        configure_tests(&mut project, tests);
        checked.push(tests.clone().nested("test.solidity"));
    }
    for problem in checked.iter().flat_map(|table| keys::KEYS.check(table)) {
        match problem.kind {
            // It already has its warning.
            WarningKind::ComputedValue => continue,
            WarningKind::Advisory => project.advisories.push(sources.warning(problem.line, problem.message.clone())),
            WarningKind::Mistake => {}
        }
        problems.push((problem.line, problem.message));
    }
    let problems = BTreeSet::from_iter(problems).into_iter();
    project.warnings = capped(problems.map(|(line, message)| sources.warning(line, message)).collect());
    project.is_hardhat_2 = node::major_version(root, "hardhat") == Some(2);

    let folders = |key: &str, default: &str| folders(root, document.at(key), default);
    project.sources = folders("paths.sources", "contracts");
    project.test_folders = folders("paths.tests", "test");
    project.tests = project.test_folders[0].clone();
    project.outputs = [folders("paths.artifacts", "artifacts"), folders("paths.cache", "cache")].concat();
    project.libraries = vec![root.join("node_modules")];

    let mut remappings = Remappings::new(root);
    remappings.read_text_file(&mut project.warnings);
    project.remappings = remappings.finish();
    project
}

/// The warning for a key whose value is unknown.
fn describe(UnknownKey { key, reason, assumed, .. }: &UnknownKey) -> String {
    let subject = if key.is_empty() { "the configuration".to_owned() } else { format!("`{key}`") };
    let has_versions = key.starts_with("solidity") && !key.contains(".settings");
    let instead = match assumed {
        Some(value) => format!("{value} is used"),
        None if has_versions => "each file's pragma decides".to_owned(),
        None => "the default is used".to_owned(),
    };
    let remedy = if has_versions { ", or set `solc` in bellwether.toml" } else { "" };
    format!("{subject} is unknown ({reason}), so {instead}. Write the value as a literal{remedy}")
}

/// Applies `test.solidity`.
fn configure_tests(project: &mut Project, tests: &DocumentNode) {
    let by_foundry_key = |key: &str| {
        tests.at(match key {
            "isolate" => "isolate",
            "fuzz.runs" => "fuzz.runs",
            "invariant.runs" => "invariant.runs",
            "invariant.depth" => "invariant.depth",
            "sender" => "from",
            "initial_balance" => "initialBalance",
            "block_base_fee_per_gas" => "blockBaseFeePerGas",
            "block_coinbase" => "coinbase",
            "block_timestamp" => "blockTimestamp",
            "block_prevrandao" => "prevRandao",
            "gas_limit" => "gasLimit",
            "block_gas_limit" => "blockGasLimit",
            "allow_internal_expect_revert" => "allowInternalExpectRevert",
            "invariant.fail_on_revert" => "invariant.failOnRevert",
            _ => return None,
        })
    };
    project.tools.chain = test_chain::read(by_foundry_key);
    project.tools.chain.origin = tests.get("txOrigin").and_then(DocumentNode::address);
    project.test_config = TestConfig::default().with_values(by_foundry_key);
    project.config.seed = tests.at("fuzz.seed").and_then(DocumentNode::uint).map(|seed| seed.as_limbs()[0]);
    if let Some(host) = &mut project.host {
        let lists = ["readFile", "readWriteFile", "readDirectory", "dangerouslyReadWriteDirectory"];
        let paths = lists.into_iter().filter_map(|key| tests.get("fsPermissions")?.get(key)?.texts()).flatten();
        host.permissions = paths.map(|path| (resolve(&project.root, path), true)).collect();
    }
}

/// The folders of a key of `paths`, at least one. Hardhat 3 has a list, and separate folders for Solidity.
fn folders(root: &Path, node: Option<&DocumentNode>, default: &str) -> Vec<PathBuf> {
    let node = node.map(|node| node.get("solidity").unwrap_or(node));
    let named = node.into_iter().flat_map(|node| std::iter::once(node).chain(node.items()));
    let folders: Vec<PathBuf> = named.filter_map(DocumentNode::text).map(|folder| resolve(root, folder)).collect();
    if folders.is_empty() { vec![root.join(default)] } else { folders }
}

#[cfg(test)]
mod tests;
