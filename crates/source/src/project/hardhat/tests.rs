use foundry_compilers::artifacts::EvmVersion;
use semver::Version;

use super::*;
use crate::project::{model::CompilerConfig, solc::SolcChoice, tree::Tree};

/// A Hardhat project with this configuration and a `contracts` folder.
fn with(config: &str) -> (Tree, Project) {
    let tree = Tree::new(&format!("//- contracts/A.sol\n//- hardhat.config.ts\n{config}"));
    let project = tree.load("");
    (tree, project)
}

fn pinned(minor: u64, patch: u64) -> Option<SolcChoice> {
    Some(SolcChoice::Version(Version::new(0, minor, patch)))
}

#[test]
fn an_empty_config_has_hardhats_defaults() {
    let (tree, project) = with("");
    assert_eq!(project.layout, Layout::Hardhat);
    assert_eq!(tree.show(&project.sources), ["contracts"]);
    assert_eq!(tree.show([&project.tests]), ["test"]);
    assert_eq!(tree.show(&project.libraries), ["node_modules"]);
    assert_eq!((project.scripts, project.compiler), (None, CompilerConfig::default()));
    assert_eq!(project.warnings, []);
}

#[test]
fn a_version_string_pins_solc() {
    let (_, project) = with("export default { solidity: '0.8.28' }");
    assert_eq!(project.compiler, CompilerConfig { solc: pinned(8, 28), ..CompilerConfig::default() });
}

#[test]
fn the_limits_of_amsterdam_are_named() {
    let (_, project) =
        with("export default { solidity: { version: '0.8.37', settings: { evmVersion: 'amsterdam' } } }");
    assert_eq!(project.warnings.len(), 1);
    assert!(project.warnings[0].message.contains("Amsterdam is supported in part"), "{:?}", project.warnings);
}

#[test]
fn every_form_of_compiler_settings_is_read() {
    let expected = CompilerConfig {
        listed: Vec::new(),
        solc: pinned(7, 6),
        evm_version: Some(EvmVersion::Istanbul),
        optimizer: Some(true),
        optimizer_runs: Some(800),
        via_ir: true,
    };
    let one = "{ version: '0.7.6', settings: { optimizer: { enabled: true, runs: 800 }, viaIR: true, evmVersion: 'istanbul' } }";
    for solidity in [
        one.to_owned(),
        format!("{{ compilers: [{one}] }}"),
        format!("{{ compilers: [{one}], overrides: {{}} }}"),
        format!("{{ profiles: {{ default: {one}, production: {{ version: '0.8.1' }} }} }}"),
    ] {
        let (_, project) =
            with(&format!("const config: HardhatUserConfig = {{ solidity: {solidity} }};\nexport default config;"));
        assert_eq!(project.compiler, expected, "{solidity}");
        assert_eq!(project.warnings, [], "{solidity}");
    }
}

#[test]
fn several_compilers_share_settings_but_pin_no_version() {
    let (_, project) = with(
        "module.exports = { solidity: { compilers: [
            { version: '0.8.20', settings: { optimizer: { enabled: true, runs: 200 } } },
            { version: '0.6.12', settings: { optimizer: { enabled: true, runs: 999 } } },
        ] } }",
    );
    let listed = vec![semver::Version::new(0, 8, 20), semver::Version::new(0, 6, 12)];
    assert_eq!(project.compiler, CompilerConfig { optimizer: Some(true), listed, ..CompilerConfig::default() });
    assert_eq!(project.warnings, []);
}

#[test]
fn an_override_with_another_version_unpins_solc() {
    for (version, solc) in [("0.5.0", None), ("0.8.20", pinned(8, 20))] {
        let (_, project) = with(&format!(
            "const OLD = {{ version: '{version}', settings: {{ optimizer: {{ runs: 2 }} }} }}
            module.exports = {{ solidity: {{
                compilers: [{{ version: '0.8.20', settings: {{ optimizer: {{ runs: 1_000_000 }} }} }}],
                overrides: {{ 'contracts/Old.sol': OLD }},
            }} }}"
        ));
        assert_eq!(project.compiler.solc, solc);
        assert_eq!(project.compiler.optimizer_runs, Some(1_000_000));
        assert_eq!(project.warnings, []);
    }
}

#[test]
fn a_value_that_is_not_understood_is_one_warning_with_its_line() {
    for (config, warning) in [
        (
            "solidity: pick()",
            "`solidity` is unknown (`pick` is not evaluated), so each file's pragma decides. Write the value as a literal, \
             or set `solc` in bellwether.toml",
        ),
        (
            "solidity: { version: '0.8.28', settings: { viaIR: ci() ?? true, outputSelection: all() } }",
            "`solidity.settings.viaIR` is unknown (`ci` is not evaluated), so true is used. Write the value as a literal",
        ),
        (
            "paths: { sources: find(), deploy: other(), tests: { mocha: other() } }",
            "`paths.sources` is unknown (`find` is not evaluated), so the default is used. Write the value as a literal",
        ),
        (
            "solidity: process.env.SOLC",
            "the version in `solidity` is missing, so each file's pragma decides; name a release such as \"0.8.28\"",
        ),
        (
            "solidity: '^0.8.0'",
            "the version in `solidity` is \"^0.8.0\", so each file's pragma decides; name a release such as \"0.8.28\"",
        ),
        (
            "other: extendConfig((config) => { config.solidity.compilers[0].version = '0.8.1' })",
            "changes of `solidity` in `extendConfig` are not read; move them to the exported object",
        ),
    ] {
        let (tree, project) =
            with(&format!("module.exports = {{\n{config},\ntest: {{ solidity: {{ fuzz: {{ timeout: n() }} }} }} }}"));
        assert_eq!(tree.show_warnings(&project), [format!("hardhat.config.ts:2: {warning}")]);
    }
}

#[test]
fn shorthand_later_assignments_and_imports_apply() {
    let tree = Tree::new(
        "//- src/A.sol\n//- hardhat.config.js
        const { solidity } = require('./config/compilers'), paths = { sources: 'src' };
        solidity.settings.evmVersion = 'cancun';
        module.exports = { solidity, paths };
//- config/compilers.js
        exports.solidity = { version: process.env.SOLC || '0.8.28', settings: {
            viaIr: true } };",
    );
    let project = tree.load("");
    assert_eq!((&project.compiler.solc, project.compiler.evm_version), (&pinned(8, 28), Some(EvmVersion::Cancun)));
    assert_eq!(tree.show(&project.sources), ["src"]);
    let warnings = tree.show_warnings(&project);
    std::assert_matches!(&warnings[..], [only] if only.starts_with("config/compilers.js:2: `solidity.settings.viaIr`"));
    assert_eq!(tree.load_with(&[("SOLC", "0.8.30")]).compiler.solc, pinned(8, 30));
}

#[test]
fn folders_are_taken_from_paths() {
    let tree = Tree::new(
        "//- src/A.sol\n//- hardhat.config.js\nmodule.exports = { paths: { sources: './src', tests: './spec', cache: 'c' } }",
    );
    let project = tree.load("");
    assert_eq!(tree.show(&project.sources), ["src"]);
    assert_eq!(tree.show([&project.tests]), ["spec"]);
    assert_eq!(tree.show(&project.outputs), ["artifacts", "c", "out", "cache"]);

    let tree = Tree::new(
        "//- a/A.sol\n//- b/B.sol\n//- hardhat.config.js
export default { paths: { sources: ['a', 'b'], tests: { mocha: 'm', solidity: 's' } } }",
    );
    let project = tree.load("");
    assert_eq!(tree.show(&project.sources), ["a", "b"]);
    assert_eq!(tree.show([&project.tests]), ["s"]);
}

#[test]
fn remappings_txt_is_read() {
    let tree = Tree::new("//- hardhat.config.js\n//- contracts/A.sol\n//- remappings.txt\n@x/=node_modules/x-1/\n");
    assert_eq!(tree.show_remappings(&tree.load("")), ["@x/=node_modules/x-1/"]);
}

#[test]
fn a_missing_source_folder_is_a_warning() {
    let tree = Tree::new("//- hardhat.config.cjs");
    let warnings = tree.show_warnings(&tree.load(""));
    assert_eq!(
        warnings,
        ["hardhat.config.cjs: there is no folder contracts to look for contracts in; make it, or name the right one (`paths.sources`)"]
            .map(|warning| warning.replace("folder contracts", &format!("folder {}", tree.path("contracts").display())))
            .map(|warning| warning.replace(&format!("{}/", tree.path("").display()), "")),
    );
}

#[test]
fn solidity_tests_have_their_own_settings() {
    let (tree, project) = with(
        "export default { solidity: '0.8.30', paths: { sources: { solidity: ['contracts'] } }, test: { solidity: {
            blockTimestamp: 1_700n, initialBalance: 0xffn, isolate: ci(), invariant: { failOnRevert: true } } } }",
    );
    let chain = &project.tools.chain;
    assert_eq!(
        (chain.timestamp, chain.initial_balance.to::<u8>(), project.test_config.fail_on_revert),
        (1700, 255, true)
    );
    std::assert_matches!(&tree.show_warnings(&project)[..], [only] if only.contains("`test.solidity.isolate`"));
}

#[test]
fn solidity_tests_can_start_on_a_fork() {
    let (tree, project) = with(
        "export default { solidity: '0.8.30', test: { solidity: { forking: {
            url: 'https://a.test', blockNumber: 7n, rpcEndpoints: { base: 'https://b.test' } } } } }",
    );
    let fork = &project.fork_config;
    assert_eq!((&fork.url, fork.block), (&Some("https://a.test".into()), Some(7)));
    assert_eq!(fork.endpoints["base"].url, "https://b.test".into());
    assert!(tree.show_warnings(&project).is_empty());
}

#[test]
fn a_configuration_variable_is_read_when_the_fork_needs_it() {
    let (tree, project) = with(
        "import { configVariable } from 'hardhat/config';
        export default { solidity: '0.8.30', test: { solidity: { forking: {
            url: configVariable('NODE'), rpcEndpoints: { base: configVariable('KEY', 'https://b.test/{variable}') } } } } }",
    );
    assert_eq!(project.fork_config.url, Some("${NODE}".into()));
    assert_eq!(project.fork_config.endpoints["base"].url, "https://b.test/${KEY}".into());
    assert!(tree.show_warnings(&project).is_empty());
}

#[test]
fn a_fork_names_the_variables_of_its_urls_and_never_holds_their_values() {
    let url = |forking: &str| {
        let config =
            format!("import 'dotenv/config';\nexport default {{ test: {{ solidity: {{ forking: {forking} }} }} }}");
        let tree = Tree::new(&format!(
            "//- contracts/A.sol\n//- .env\nSET=https://a.test/key\n//- hardhat.config.ts\n{config}"
        ));
        let project = tree.load("");
        assert!(tree.show_warnings(&project).is_empty(), "{forking}: {:?}", project.warnings);
        let fork = project.fork_config;
        fork.url.or(fork.endpoints.get("base").map(|endpoint| endpoint.url.clone())).map(|it| it.0)
    };
    for (forking, expected) in [
        ("{ url: process.env.SET }", Some("${SET}")),
        ("{ url: process.env.UNSET }", Some("${UNSET}")),
        ("{ url: process.env.UNSET ?? '', blockNumber: 2n }", Some("${UNSET}")),
        ("{ url: process.env.UNSET || process.env.SET }", Some("${SET}")),
        ("{ url: process.env.UNSET || 'https://b.test' }", Some("https://b.test")),
        ("{ rpcEndpoints: { base: `https://b.test/${process.env.UNSET}` } }", Some("https://b.test/${UNSET}")),
        ("process.env.SET ? { url: process.env.SET } : undefined", Some("${SET}")),
        ("process.env.UNSET ? { url: process.env.UNSET } : undefined", None),
    ] {
        assert_eq!(url(forking).as_deref(), expected, "{forking}");
    }
}

#[test]
fn a_spread_that_cannot_be_read_is_a_warning_with_its_line() {
    let warned = |config: &str| with(config).1.warnings.iter().map(|warning| warning.line.unwrap()).collect::<Vec<_>>();
    let settings =
        "export default { networks: { ...networks },\n solidity: { version: '0.8.28', settings: { ...base } } }";
    assert_eq!(warned(&format!("import base from 'package';\n{settings}")), [3]);
    assert_eq!(warned(&format!("const base = {{ viaIR: true }};\n{settings}")), [0; 0]);
    assert_eq!(warned("const base = require('./base');\nmodule.exports = { ...base, mocha: {} }"), [1]);
}
