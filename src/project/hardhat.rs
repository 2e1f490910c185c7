//! `hardhat.config.*`, read as text and never executed: the compiler's version and settings and the folders, as far as they stand
//! there as literals. What is computed is left to the files' pragmas and Hardhat's defaults, with a warning.

mod compilers;
pub(super) mod keys;

use std::{collections::BTreeSet, fs, path::Path};

use super::{
    document::{self, DocumentNode, Value},
    javascript::{Literal, Script},
    model::{Layout, Project},
    node,
    paths::resolve,
    remappings::Remappings,
    test_chain,
    test_config::TestConfig,
    warning::ProjectWarning,
};
use compilers::Compilers;

/// The largest configuration that is read, in bytes; chosen by hand.
const MAX_CONFIG_BYTES: u64 = 1 << 20;

/// The project whose root holds the given Hardhat configuration. What cannot be read is a warning.
pub(super) fn load(root: &Path, file: &Path) -> Project {
    let mut project = Project { layout: Layout::Hardhat, ..Project::empty(root) };
    let mut warn = |line: Option<usize>, message: String| {
        project.warnings.push(ProjectWarning { file: Some(file.to_path_buf()), line, message });
    };
    let text = match fs::metadata(file).and_then(|metadata| match metadata.len() {
        0..=MAX_CONFIG_BYTES => document::read(file),
        _ => Err(std::io::Error::other("it is larger than 1 MiB")),
    }) {
        Ok(text) => text,
        Err(error) => {
            warn(None, format!("cannot be read: {error}; Hardhat's defaults are used"));
            String::new()
        }
    };
    let script = Script::new(&text);

    let section = |name: &str| script.property(name).map(|(value, line)| value.into_document(line));
    let paths = script.property("paths").map_or(Literal::Unknown, |(paths, _)| paths);
    let mut checked =
        Vec::from_iter(section("paths").and_then(|it| it.get("root").cloned()).map(|it| it.nested("paths.root")));
    for key in ["sources", "tests"].into_iter().filter(|key| paths.get(key) == Some(&Literal::Unknown)) {
        warn(None, format!("`paths.{key}` is computed, and this file is never executed; the default folder is used"));
    }
    let (solidity, test) = (section("solidity"), section("test"));
    for line in script.computed_spreads().into_iter().chain(script.outermost_spread().filter(|_| solidity.is_none())) {
        let message = "this spread is computed, and this file is never executed; its keys have their defaults unless you write them out";
        warn(Some(line), message.to_owned());
    }
    if let Some(solidity) = solidity {
        let compilers = Compilers::of(&solidity);
        if compilers.has_computed_version() {
            let message = "the version in `solidity` is computed, and this file is never executed; each file's pragma decides \
                           (`solc` in bellwether.toml pins one)";
            warn(solidity.line, message.to_owned());
        }
        (project.compiler, project.profiles) = compilers.settings();
        let tables = compilers.all().chain([&solidity]).filter(|it| matches!(it.value, Value::Table(_)));
        checked.extend(tables.map(|table| table.clone().nested("solidity")));
    }
    if let Some(tests) = test.as_ref().and_then(|test| test.get("solidity")) {
        let tests = tests.at("profiles.default").unwrap_or(tests);
        configure_tests(&mut project, tests);
        checked.push(tests.clone().nested("test.solidity"));
    }
    project.warnings.extend(checked.iter().flat_map(|it| keys::KEYS.check(it, file)).collect::<BTreeSet<_>>());
    project.is_hardhat_2 = node::major_version(root, "hardhat") == Some(2);

    let folder = |text: &str| resolve(root, text);
    let sources = folders(paths.get("sources").map(|sources| sources.get("solidity").unwrap_or(sources)));
    project.sources =
        if sources.is_empty() { vec![folder("contracts")] } else { sources.into_iter().map(folder).collect() };
    // Hardhat 3 has one folder for each kind of test.
    let tests = paths.get("tests").map(|tests| tests.get("solidity").unwrap_or(tests));
    project.tests = folder(tests.and_then(Literal::text).unwrap_or("test"));
    project.test_folders = vec![project.tests.clone()];
    for (key, default) in [("artifacts", "artifacts"), ("cache", "cache")] {
        project.outputs.push(folder(paths.get(key).and_then(Literal::text).unwrap_or(default)));
    }
    project.libraries = vec![folder("node_modules")];

    let mut remappings = Remappings::new(root);
    remappings.read_text_file(&mut project.warnings);
    project.remappings = remappings.finish();
    project
}

/// Applies `test.solidity`.
fn configure_tests(project: &mut Project, tests: &DocumentNode) {
    let by_foundry_key = |key: &str| {
        tests.at(match key {
            "isolate" => "isolate",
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

/// One folder, or a list of them.
fn folders(literal: Option<&Literal>) -> Vec<&str> {
    match literal {
        Some(Literal::List(items)) => items.iter().filter_map(Literal::text).collect(),
        Some(one) => one.text().into_iter().collect(),
        None => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
