//! A build from another tool's artifacts equals solc's, whatever has happened to them.

use super::workspace::{Editor, SOLC, Workspace};
use crate::support::forge::forge_command;
use bellwether_source::compile::Build;
use serde_json::{Value, json};
use std::{fs, process::Command, time::Duration};

const FEES: &str = "library Fees { function fee() public pure returns (uint) { return 2; } }";
const VAULT: &str = "import 'fees/Fees.sol';
    contract Vault { uint immutable cap = 0xbeef; uint paid; function pay() external { paid = cap + Fees.fee() + 0xcafe; } }";
const TEST: &str = "import '../src/Vault.sol'; contract T { function test_it() public { new Vault().pay(); } }";
const NONE: [&str; 0] = [];

/// The files that a build with an empty cache compiles. Its contracts must be those of an untrusted build.
fn compiled(workspace: &Workspace) -> Vec<String> {
    let [(own, all), (reused, files)] = [false, true].map(|trusted| {
        let _ = fs::remove_dir_all(workspace.0.path("cache"));
        let build = workspace.compiler(trusted).build(&workspace.project());
        assert!(build.failed.is_empty(), "{:?}", build.diagnostics);
        (format!("{:?}", build.contracts), workspace.compiled())
    });
    assert!(all.iter().any(|file| file.ends_with("Vault.sol")), "an untrusted workspace's artifacts are not used");
    assert_eq!(reused, own);
    files
}

/// The same while a file is edited, and its time of modification is `later` by some seconds.
fn compiled_with(workspace: &Workspace, file: &str, (old, new): (&str, &str), later: u64) -> Vec<String> {
    let (text, path) = (workspace.read(file), workspace.path(file));
    let modified = path.metadata().unwrap().modified().unwrap();
    let date = |at| fs::File::open(&path).unwrap().set_modified(at).unwrap();
    workspace.edit(file, old, new);
    date(modified + Duration::from_secs(later));
    let files = compiled(workspace);
    workspace.write(file, &text);
    date(modified);
    files
}

fn built_by_forge(settings: &str) -> Workspace {
    let workspace = Workspace::new(&[
        ("foundry.toml", &format!("[profile.default]\nevm_version = 'cancun'\n{settings}")),
        ("lib/fees/src/Fees.sol", FEES),
        ("src/Vault.sol", VAULT),
        ("test/T.t.sol", TEST),
    ]);
    let output = forge_command(&workspace.path(""), &[SOLC]).arg("build").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    workspace
}

#[test]
fn forge_artifacts_are_used_unless_stale_or_damaged() {
    let workspace = built_by_forge("");
    assert_eq!(compiled(&workspace), NONE);
    assert_eq!(compiled_with(&workspace, "test/T.t.sol", ("test_it", "test_pay"), 0), ["test/T.t.sol"]);
    for (file, edit) in [
        ("lib/fees/src/Fees.sol", ("2", "3")),
        ("foundry.toml", ("cancun", "paris")),
        ("cache/solidity-files-cache.json", ("{", "")),
    ] {
        assert_eq!(compiled_with(&workspace, file, edit, 0).len(), 3, "{file}");
    }
    for (edit, later) in [
        (("61beef", "61dead"), 60),
        (("61beef", "61be?f"), 0),
        (("61cafe", "61dead"), 0),
        ((";;;", ";"), 0),
        (("sourceMap", "other"), 0),
        (("linkReferences", "other"), 0),
        (("{", ""), 0),
    ] {
        assert_eq!(compiled_with(&workspace, "out/Vault.sol/Vault.json", edit, later), ["src/Vault.sol"], "{edit:?}");
    }
}

#[test]
fn via_ir_artifacts_need_no_fast_build_and_their_tests_are_linked() {
    let workspace = built_by_forge("via_ir = true");
    let mut editor = Editor::open(&workspace);
    let before = editor.complete(&workspace);
    assert!(before.contracts.iter().all(|contract| contract.is_through_ir()));
    assert_eq!(workspace.compiled(), NONE);
    workspace.edit("src/Vault.sol", "0xcafe", "1");
    let after = editor.build(&workspace);
    let test = |build: &Build| build.contract(build.find_contract("", "T").unwrap()).runtime.code.clone();
    assert!(after.failed.is_empty() && test(&after) != test(&before));
}

#[test]
fn hardhat_artifacts_are_used_unless_stale_or_damaged() {
    for (format, vault, fees, remappings, uncovered) in [
        ("hh", "contracts/Vault.sol", "fees/Fees.sol", json!([]), 0),
        ("hh3", "project/contracts/Vault.sol", "npm/fees@1.0.0/Fees.sol", json!(["project/:fees/=npm/fees@1.0.0/"]), 1),
    ] {
        let config =
            format!("module.exports = {{ solidity: {{ version: '{SOLC}', settings: {{ evmVersion: 'cancun' }} }} }};");
        let workspace = Workspace::new(&[
            ("hardhat.config.js", &config),
            ("node_modules/fees/Fees.sol", FEES),
            ("contracts/Vault.sol", VAULT),
        ]);
        let selection = json!({ "*": { "*": ["evm.bytecode", "evm.deployedBytecode"] } });
        let input = json!({
            "language": "Solidity",
            "sources": { vault: { "content": VAULT }, fees: { "content": FEES } },
            "settings": { "evmVersion": "cancun", "remappings": remappings, "outputSelection": selection },
        });
        workspace.write("input.json", &input.to_string());
        let mut solc = Command::new(workspace.0.path("solc"));
        solc.arg("--standard-json").stdin(fs::File::open(workspace.path("input.json")).unwrap());
        let output: Value = serde_json::from_slice(&solc.output().unwrap().stdout).unwrap();
        for (source, name) in [(vault, "Vault"), (fees, "Fees")] {
            let code = output["contracts"][source][name]["evm"]["bytecode"]["object"].as_str().unwrap();
            let file = format!("artifacts/{}/{name}.json", source.trim_start_matches("project/"));
            workspace.write(&file, &json!({ "bytecode": format!("0x{code}") }).to_string());
        }
        let mut info = json!({ "_format": format!("{format}-sol-build-info-1"), "id": "1", "solcLongVersion": SOLC, "input": input });
        let (info_file, mut output_file) = ("artifacts/build-info/1.json", "artifacts/build-info/1.output.json");
        if format == "hh" {
            (info["output"], output_file) = (output, info_file);
        } else {
            info["userSourceNameMap"] = json!({ "contracts/Vault.sol": vault });
            workspace.write(output_file, &json!({ "id": "1", "output": output }).to_string());
        }
        workspace.write(info_file, &info.to_string());
        workspace.write("cache/solidity-files-cache.json", "{}");

        assert_eq!(compiled(&workspace).len(), uncovered, "{format}");
        for (file, edit) in [
            ("contracts/Vault.sol", ("0xcafe", "1")),
            (info_file, (SOLC, "0.8.36")),
            (output_file, ("61beef", "61dead")),
        ] {
            assert_eq!(compiled_with(&workspace, file, edit, 0)[0], "contracts/Vault.sol", "{format}: {file}");
        }
    }
}
