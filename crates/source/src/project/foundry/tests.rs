use foundry_compilers::artifacts::EvmVersion;
use semver::Version;

use super::*;
use crate::project::{model::CompilerConfig, solc::SolcChoice};
use crate::project::{sample_settings::SETTINGS, tree::Tree};

/// A Foundry project with this configuration and a `src` folder.
fn with(toml: &str) -> (Tree, Project) {
    let tree = Tree::new(&format!("//- src/A.sol\n//- foundry.toml\n{toml}"));
    let project = tree.load("");
    (tree, project)
}

fn error(toml: &str) -> String {
    let tree = Tree::new(&format!("//- src/A.sol\n//- foundry.toml\n{toml}"));
    let error = Project::load_with_variables(&tree.path(""), None, [].into(), &SETTINGS).unwrap_err().to_string();
    error.replace(&format!("{}/", tree.path("").display()), "")
}

#[test]
fn an_empty_file_has_forges_defaults() {
    let (tree, project) = with("");
    assert_eq!(project.layout, Layout::Foundry);
    assert_eq!(tree.show(&project.sources), ["src"]);
    assert_eq!(tree.show([&project.tests]), ["test"]);
    assert_eq!(tree.show(&project.scripts), ["script"]);
    assert_eq!(tree.show(&project.libraries), ["lib"]);
    assert_eq!(tree.show(&project.outputs), ["out", "cache", "artifacts"]);
    assert_eq!(
        project.compiler,
        CompilerConfig { optimizer: Some(false), optimizer_runs: Some(200), ..CompilerConfig::default() }
    );
    assert_eq!((project.remappings, project.warnings), (vec![], vec![]));
}

#[test]
fn folders_compiler_settings_and_remappings_are_read() {
    let (tree, project) = with(
        "[profile.default]
        src = 'code'
        test = 'code/test'
        script = './tools'
        libs = ['deps', '../shared']
        out = 'build'
        cache_path = '.forge'
        solc = '0.8.28'
        evm_version = 'Paris'
        optimizer = true
        optimizer_runs = 1_000_000
        via_ir = true
        include_paths = ['inc']
        remappings = ['@a/=deps/a/contracts/']
        [fuzz]
        runs = 1000
        [profile.default.fmt]
        line_length = 100
        [unknown]
        key = 1979-05-27\n//- code/B.sol\n//- code/test/",
    );
    assert_eq!(tree.show(&project.sources), ["code"]);
    assert_eq!(tree.show([&project.tests]), ["code/test"]);
    assert_eq!(tree.show(&project.scripts), ["tools"]);
    assert_eq!(project.libraries, [tree.path("deps"), tree.path("").parent().unwrap().join("shared")]);
    assert_eq!(tree.show(&project.outputs), ["build", ".forge", "out", "cache", "artifacts"]);
    assert_eq!(tree.show(&project.include_paths), ["inc"]);
    assert_eq!(tree.show_remappings(&project), ["@a/=deps/a/contracts/"]);
    let expected = CompilerConfig {
        listed: Vec::new(),
        solc: Some(SolcChoice::Version(Version::new(0, 8, 28))),
        evm_version: Some(EvmVersion::Paris),
        optimizer: Some(true),
        optimizer_runs: Some(1_000_000),
        via_ir: true,
    };
    assert_eq!((project.compiler, project.warnings), (expected, vec![]));
}

#[test]
fn keys_may_be_in_camel_or_kebab_case() {
    let (_, project) = with("[profile.default]\nviaIR = true\noptimizer-runs = 7\nevmVersion = 'paris'");
    assert_eq!(
        (project.compiler.via_ir, project.compiler.optimizer_runs, project.compiler.evm_version),
        (true, Some(7), Some(EvmVersion::Paris))
    );
}

#[test]
fn optimizer_runs_enable_the_optimizer() {
    for (toml, optimizer, runs) in [
        ("", false, 200),
        ("optimizer = true", true, 200),
        ("optimizer_runs = 7", true, 7),
        ("optimizer_runs = 0", false, 0),
        ("optimizer = false\noptimizer_runs = 7", false, 7),
    ] {
        let (_, project) = with(&format!("[profile.default]\n{toml}"));
        assert_eq!(
            (project.compiler.optimizer, project.compiler.optimizer_runs),
            (Some(optimizer), Some(runs)),
            "{toml}"
        );
    }
}

#[test]
fn solc_by_version_range_or_path_and_by_its_older_name() {
    let (tree, project) = with("[profile.default]\nsolc = './bin/solc'");
    assert_eq!(project.compiler.solc, Some(SolcChoice::Path(tree.path("bin/solc"))));
    let (_, project) = with("[profile.default]\nsolc = '^0.8.20'");
    std::assert_matches!(project.compiler.solc, Some(SolcChoice::Requirement(_)));
    let (_, project) = with("[profile.default]\nsolc_version = '0.8.20'\nauto_detect_solc = false");
    assert_eq!(project.compiler.solc, Some(SolcChoice::Version(Version::new(0, 8, 20))));
    let (_, project) = with("[profile.default]\nsolc_version = '0.8.20'\nsolc = '0.8.21'");
    assert_eq!(project.compiler.solc, Some(SolcChoice::Version(Version::new(0, 8, 21))));
}

#[test]
fn a_profile_overrides_default() {
    let tree = Tree::new(
        "//- ci/A.sol\n//- foundry.toml\n[profile.default]\nsrc = 'src'\nvia_ir = true\nremappings = ['a/=x/']
[profile.ci]\nsrc = 'ci'\nremappings = ['b/=y/']",
    );
    let project = tree.load_with(&[("FOUNDRY_PROFILE", "ci")]);
    assert_eq!(tree.show(&project.sources), ["ci"]);
    assert!(project.compiler.via_ir);
    assert_eq!(tree.show_remappings(&project), ["b/=y/"], "lists are replaced as a whole");
    assert_eq!(project.warnings, []);
}

#[test]
fn a_missing_profile_warns_and_falls_back_to_default() {
    let tree = Tree::new("//- src/A.sol\n//- foundry.toml\n[profile.default]\nvia_ir = true");
    let project = tree.load_with(&[("FOUNDRY_PROFILE", "ci")]);
    assert!(project.compiler.via_ir);
    assert_eq!(
        tree.show_warnings(&project),
        ["foundry.toml: there is no `[profile.ci]`, which FOUNDRY_PROFILE names; `default` is used"]
    );
    let project = tree.load_with(&[("FOUNDRY_PROFILE", "default")]);
    assert_eq!(project.warnings, []);
}

#[test]
fn folders_are_detected_as_forge_does() {
    for (files, source, libraries) in [
        ("//- src/A.sol\n//- lib/x/X.sol", "src", vec!["lib"]),
        ("//- contracts/A.sol\n//- node_modules/x/X.sol", "contracts", vec!["node_modules"]),
        ("//- contracts/A.sol\n//- src/A.sol\n//- node_modules/x/\n//- lib/y/", "src", vec!["lib", "node_modules"]),
    ] {
        let tree = Tree::new(&format!("{files}\n//- foundry.toml\n[profile.default]"));
        let project = tree.load("");
        assert_eq!(tree.show(&project.sources), [source], "{files}");
        assert_eq!(tree.show(&project.libraries), libraries, "{files}");
    }
}

#[test]
fn foundry_takes_precedence_over_hardhat() {
    let tree =
        Tree::new("//- foundry.toml\n//- hardhat.config.ts\nexport default { solidity: '0.5.0' }\n//- contracts/A.sol");
    let project = tree.load("");
    assert_eq!((project.layout, project.compiler.solc), (Layout::Foundry, None));
    assert_eq!(tree.show(&project.sources), ["contracts"]);
}

#[test]
fn a_broken_file_is_an_error_with_line_and_remedy() {
    let message = error("[profile.default]\nsrc = 'src'\nlibs = [\n'lib'\n");
    assert!(message.starts_with("foundry.toml:"), "{message}");
    let message = error("# 😀\r\n[profile.default\r\nsrc = 'src'\r\n");
    assert!(message.starts_with("foundry.toml:2: is not valid TOML: "), "{message}");
    assert!(message.ends_with("; correct this line (`forge config` rejects it too)"), "{message}");
}

#[test]
fn a_value_of_the_wrong_kind_is_an_error_with_line_and_remedy() {
    let remedy = "; correct it, or remove the line for the default";
    for (toml, message) in [
        ("src = 1", "`src` must be a string, not 1"),
        ("libs = 'lib'", "`libs` must be a list of strings, not \"lib\""),
        ("via_ir = 'yes'", "`via_ir` must be `true` or `false`, not \"yes\""),
        ("optimizer_runs = -1", "`optimizer_runs` must be a whole number below 2^32, not -1"),
        ("remappings = { a = 'b' }", "`remappings` must be a list of strings, not a table"),
    ] {
        assert_eq!(
            error(&format!("[profile.default]\n\n{toml}\n")),
            format!("foundry.toml:3: {message}{remedy}"),
            "{toml}"
        );
    }
}

#[test]
fn an_invalid_solc_version_is_an_error() {
    let message = error("[profile.default]\nsolc = '^x'");
    assert_eq!(
        message,
        "foundry.toml:2: `solc` must be a version (`0.8.28`), a range (`^0.8.20`) or a path, not \"^x\"; correct it, or remove the \
         line for the default"
    );
}

#[test]
fn recoverable_problems_are_warnings() {
    let (tree, project) = with(
        "[profile.default]\nextends = 'base.toml'\nevm_version = 'shangai'\nremappings = [\n  'good/=lib/good/',\n  'bad',\n]",
    );
    assert_eq!(tree.show_remappings(&project), ["good/=lib/good/"]);
    assert_eq!(
        tree.show_warnings(&project),
        [
            "foundry.toml:2: `extends` is ignored: there is no file base.toml; correct the path",
            "foundry.toml:3: `evm_version` must be the name of an EVM version such as `cancun`, not \"shangai\"; did you mean \
             `shanghai`?; the default is used",
            "foundry.toml:6: not a remapping: \"bad\"; write `prefix/=folder/` (it is ignored)",
        ]
    );
}

#[test]
fn a_byte_order_mark_and_crlf_do_no_harm() {
    let (_, project) = with("\u{feff}[profile.default]\r\nvia_ir = true\r\n");
    assert!(project.compiler.via_ir);
}

#[test]
fn forges_fuzz_seed_is_the_default_seed() {
    for (toml, seed) in [
        ("[fuzz]\nseed = 7", Some(7)),
        ("[fuzz]\nseed = '0xff'", Some(255)),
        ("[profile.default.fuzz]\nseed = '12'\n[fuzz]\nseed = 7", Some(12)),
        ("[fuzz]\nseed = '0x10000000000000005'", Some(5)),
        ("[fuzz]\nseed = 7\n//- bellwether.toml\nseed = 3", Some(3)),
        ("[fuzz]\nruns = 7", None),
    ] {
        let (_, project) = with(toml);
        assert_eq!((project.config.seed, project.warnings), (seed, vec![]), "{toml}");
    }
    let (tree, project) = with("[fuzz]\nruns = 7\nseed = 'x'");
    assert_eq!(
        tree.show_warnings(&project),
        ["foundry.toml:3: `seed` of `[fuzz]` is not used: write a number, such as `7` or `\"0x7\"`"]
    );
}

#[test]
fn layers_have_forges_precedence() {
    let tree = Tree::new(
        "//- src/A.sol
//- home/.foundry/foundry.toml\n[default]\ngas_price = 1\nblock_number = 1
//- base.toml\n[profile.default]\nblock_number = 2\nblock_timestamp = 2\nlibs = ['a']
//- foundry.toml\n[profile.default]\nextends = 'base.toml'\nblock_timestamp = 3\nchain_id = 3\nlibs = ['b']
//- .env\nFOUNDRY_CHAIN_ID=4\nFOUNDRY_GAS_LIMIT=4\nFOUNDRY_INVARIANT_FAIL_ON_REVERT=true",
    );
    let project = tree.load_with(&[("FOUNDRY_GAS_LIMIT", "5"), ("HOME", tree.path("home").to_str().unwrap())]);
    let chain = &project.tools.chain;
    assert_eq!([chain.gas_price, chain.number, chain.timestamp, chain.chain_id, chain.call_gas], [1, 2, 3, 4, 5]);
    assert_eq!(tree.show(&project.libraries), ["a", "b"]);
    assert_eq!((project.test_config.fail_on_revert, project.warnings), (true, vec![]));
}

#[test]
fn ignored_keys_are_named() {
    let (tree, project) = with(
        "[profile.default]\nisolat = true\nsender = 'me'\ncode_size_limit = 9\nffi = false\n//- .env\nFOUNDRY_ISOLATE=maybe",
    );
    let advisory = Vec::from_iter(project.warnings.iter().map(|warning| project.is_advisory(warning)));
    assert_eq!(advisory, [false, true, false, true]);
    assert_eq!(
        tree.show_warnings(&project),
        [
            "FOUNDRY_ISOLATE: `isolate` must be `true` or `false`, not \"maybe\"; it is ignored",
            "foundry.toml:2: `isolat` is not a known Foundry key and is ignored; did you mean `isolate`?",
            "foundry.toml:3: `sender` must be an address, not \"me\"; it is ignored",
            "foundry.toml:4: `code_size_limit` is not supported, so results can differ from Foundry's: code size is not limited",
        ]
    );
}

#[test]
fn only_trusted_tests_see_the_environment() {
    let (_, mut project) = with("//- .env\nOUR_KEY=hunter2\nOUR_URL=a/${OUR_KEY}\nFOUNDRY_SRC=${OUR_KEY}");
    assert!(!format!("{project:?}").contains("hunter2"));
    assert_eq!(project.tool_settings(true).chain.host.unwrap().variables["OUR_URL"], "a/hunter2");
    assert_eq!(project.tool_settings(false).chain.host, None);
    project.distrust("");
    assert_eq!(project.tool_settings(true).chain.host, None);
}

#[test]
fn tests_use_the_configured_evm_version_even_with_an_older_solc() {
    for (toml, run) in [
        ("", EvmVersion::Osaka),
        ("solc = '0.8.24'", EvmVersion::Cancun),
        ("solc = '0.8.24'\nevm_version = 'osaka'", EvmVersion::Osaka),
    ] {
        let (_, project) = with(&format!("[profile.default]\n{toml}"));
        assert_eq!(project.tool_settings(false).chain.evm_version, Some(run), "{toml}");
    }
}

#[test]
fn the_reference_lists_every_key() {
    use crate::project::{foundry_keys, hardhat};
    let page = format!(
        "# Foundry and Hardhat keys\n\nThis page is generated from the key tables. [Foundry and Hardhat projects](projects.md) explains the statuses.\n\n\
         ## Foundry 1.8.0\n\n{}\n## Hardhat 3.18\n\n`solidity.*` also stands for each entry of `compilers` and `overrides`.\n\n{}",
        foundry_keys::KEYS.markdown(),
        hardhat::keys::KEYS.markdown()
    );
    expect_test::expect_file![concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/project-keys.md")].assert_eq(&page);
}

#[test]
fn a_wrong_value_that_reads_like_an_advisory_is_a_mistake() {
    let (_tree, project) = with("[profile.default]\nsender = 'is not a known'");
    assert!(project.warnings[0].message.contains("is not a known"), "{:?}", project.warnings);
    assert!(!project.is_advisory(&project.warnings[0]));
}

/// The target of an import in a file, from the root, under a release of forge. The project has `files` and its own `remappings`.
fn remapped(forge: &str, files: &str, remappings: &str, (file, import): (&str, &str)) -> String {
    let tree = Tree::new(&format!(
        "//- .foundry-version\n{forge}\n//- foundry.toml\n//- remappings.txt\n{remappings}\n{files}"
    ));
    let project = tree.load("");
    let applies = |context: &Option<String>| context.as_ref().is_none_or(|context| file.starts_with(context));
    let first = project.remappings.iter().find(|it| applies(&it.context) && import.starts_with(&it.name)).unwrap();
    project.relative(&Path::new(&first.path).join(&import[first.name.len()..]))
}

#[test]
fn a_dependency_keeps_its_declared_remappings_from_forge_1_10_on() {
    let dependency = |name: &str| {
        format!(
            "//- lib/{name}/foundry.toml\n[profile.default]\nremappings = ['units/=vendor/']\n\
             //- lib/{name}/src/A.sol\n//- lib/{name}/vendor/U.sol\n"
        )
    };
    let files = dependency("alpha") + &dependency("beta");
    let import = ("lib/beta/src/A.sol", "units/U.sol");
    assert_eq!(remapped("1.9.0", &files, "", import), "lib/alpha/vendor/U.sol");
    assert_eq!(remapped("1.10.0", &files, "", import), "lib/beta/vendor/U.sol");
    assert_eq!(remapped("1.10.0", &files, "units/=mine/", import), "mine/U.sol");
    assert_eq!(remapped("1.10.0", &files, "units/U.sol=mine/V.sol", import), "mine/V.sol");
    // A name that only one dependency declares stays available to the project.
    assert_eq!(remapped("1.10.0", &dependency("beta"), "", ("src/A.sol", "units/U.sol")), "lib/beta/vendor/U.sol");
}

#[test]
fn a_dependency_imports_its_own_copy_of_a_package_from_forge_1_8_on() {
    let files = "//- lib/math/src/M.sol\n//- lib/beta/src/A.sol\n//- lib/beta/lib/math/src/M.sol\n";
    let import = ("lib/beta/src/A.sol", "math/M.sol");
    assert_eq!(remapped("1.7.1", files, "", import), "lib/math/src/M.sol");
    assert_eq!(remapped("1.8.0", files, "", import), "lib/beta/lib/math/src/M.sol");
    assert_eq!(remapped("1.8.0", files, "", ("src/A.sol", "math/M.sol")), "lib/math/src/M.sol");
}
