//! Files as Windows and its editors save them give the same result, or a message that names the cause.

use crate::support::{files::files, given};
use serde_json::{Value, json};
use std::{fs, path::Path};
use tempfile::TempDir;

const FAILING: &str = "pragma solidity ^0.8.20;
contract A {
    function f(uint256 v) external pure {
        assert(
            v != 5
        );
    }
}
";
const PASSING: &str = "pragma solidity ^0.8.20;
contract A {
    uint256 public x;
    function f(uint256 v) external { x = v; }
}
";
/// The ids that commit 47bb0a3b gives the finding in `FAILING`, with each kind of line end.
const LF_ID: &str = "e4aa41c7d3f95657";
const CRLF_ID: &str = "8d1e703ca594998f";

fn project(source: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    write(&folder, "bellwether.toml", "");
    write(&folder, "A.sol", source);
    folder
}

fn write(folder: &TempDir, name: impl AsRef<Path>, content: impl AsRef<[u8]>) {
    let file = folder.path().join(name);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, content).unwrap();
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// The exit code, with standard output and standard error.
fn run(folder: &TempDir, command: &str) -> (Option<i32>, String) {
    let output = crate::support::executable().args(command.split(' ')).current_dir(folder.path()).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Runs `fuzz` with more options, and asserts its exit code and a part of its output.
#[track_caller]
fn assert_fuzz(folder: &TempDir, options: &str, code: i32, words: &str) {
    let (actual, text) = run(folder, format!("fuzz --workers 1 --seed 1 --executions 300 {options}").trim_end());
    assert!(actual == Some(code) && text.contains(words), "exit code {actual:?}: {text}");
}

/// Stores the call that breaks `FAILING` in the corpus `kept`.
fn give_call(folder: &TempDir) {
    given::store_all(&folder.path().join("kept"), folder.path(), &[("A", "f(5)")]);
}

#[test]
fn line_ends_do_not_change_an_id_and_the_earlier_id_still_matches() {
    let folder = project(FAILING);
    give_call(&folder);
    assert_fuzz(&folder, "--corpus kept", 1, &format!("id {LF_ID}"));
    write(&folder, "A.sol", FAILING.replace('\n', "\r\n"));
    assert_fuzz(&folder, "--corpus kept", 1, &format!("id {LF_ID}"));
    for id in [LF_ID, CRLF_ID] {
        write(&folder, "known.json", json!({ "oracle": "assertion", "id": id }).to_string());
        assert_fuzz(&folder, "--corpus kept --baseline known.json", 0, "1 known");
    }
}

#[test]
fn a_stored_finding_is_read_in_utf16_and_a_quoted_format_is_damage() {
    let folder = project(FAILING);
    give_call(&folder);
    assert_fuzz(&folder, "--corpus kept", 1, "f(5)");
    let stored = files(&folder.path().join("kept"));
    let file = stored.iter().find(|file| file.parent().unwrap().ends_with("findings")).unwrap();
    let mut finding: Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();

    write(&folder, file, utf16(&finding.to_string()));
    let (code, text) = run(&folder, "fuzz --workers 1 --seed 1 --executions 1 --corpus kept");
    assert!(code == Some(1) && !text.contains("damaged"), "{text}");

    finding["format"] = json!("2");
    write(&folder, file, finding.to_string());
    let (_, text) = run(&folder, "fuzz --workers 1 --seed 1 --executions 1 --corpus kept");
    assert!(text.contains("1 file that is damaged") && !text.contains("later release"), "{text}");
}

#[test]
fn macros_manifests_and_imported_calls_are_read_in_utf16() {
    let folder = project(&PASSING.replace("contract", "/// #macro zero(x);\ncontract"));
    let macros = "zero:
  variables:
    n: uint256
  properties:
    <contract>:
      - msg: it stays zero
        prop: '#invariant n == 0;'
";
    write(&folder, "a.scribble.yaml", utf16(macros));
    write(&folder, ".openzeppelin/mainnet.json", utf16(r#"{"impls": {}}"#));
    let (code, text) = run(&folder, "fuzz --workers 1 --seed 1 --executions 300 --corpus kept");
    assert!(code == Some(1) && text.contains("error[annotation]") && !text.contains("manifest"), "{text}");

    assert_eq!(run(&folder, "corpus export echidna kept exported").0, Some(0));
    for file in files(&folder.path().join("exported")) {
        write(&folder, &file, utf16(&fs::read_to_string(&file).unwrap()));
    }
    let (code, text) = run(&folder, "corpus import exported imported");
    assert!(code == Some(0) && text.contains(" for A"), "{text}");
}

#[test]
fn strict_fails_for_an_unreadable_file_of_checks() {
    let folder = project(PASSING);
    write(&folder, "bellwether.toml", "[oracles\n");
    assert_fuzz(&folder, "--strict", 1, "  bellwether.toml: is not valid TOML");
    write(&folder, "bellwether.toml", "unknown = 1\n");
    write(&folder, "echidna.yaml", "unknownKey: 1\n");
    assert_fuzz(&folder, "--strict", 0, "unknownKey");
    write(&folder, "echidna.yaml", "- sender\n");
    assert_fuzz(&folder, "--strict", 1, "  echidna.yaml: cannot be read: the configuration must be a table");
    write(&folder, "echidna.yaml", "sender:\n\t- '0x1'\n");
    write(&folder, "medusa.json", "{");
    write(&folder, ".openzeppelin/mainnet.json", "{");
    assert_fuzz(&folder, "", 0, "not checked: 3 files");
    assert_fuzz(&folder, "--strict", 1, "  echidna.yaml: cannot be read: ");
}

#[test]
fn a_prefix_that_matches_no_function_is_reported() {
    let folder = project(PASSING);
    write(&folder, "echidna.yaml", "prefix: “inv_”\n");
    assert_fuzz(&folder, "", 0, "echidna.yaml: the prefix `“inv_”` matches no function");
    for (settings, command) in
        [("prefix: f", "fuzz"), ("prefix: inv_\ntestMode: assertion", "fuzz"), ("prefix: inv_", "fuzz A.sol")]
    {
        write(&folder, "echidna.yaml", settings);
        let (_, text) = run(&folder, &format!("{command} --workers 1 --executions 10"));
        assert!(!text.contains("the prefix"), "{text}");
    }
}

#[test]
fn a_source_that_solc_cannot_take_is_refused_with_its_line_and_cause() {
    let folder = project(&format!("\u{feff}{PASSING}"));
    assert_fuzz(&folder, "", 2, "A.sol:1: starts with a byte-order mark, which solc rejects");
    write(&folder, "A.sol", [PASSING.as_bytes(), &b"// Caf\xe9\n"[..]].concat());
    assert_fuzz(&folder, "", 2, "A.sol:6: byte ");
    write(&folder, "A.sol", PASSING.replace("x = v", "y = v"));
    let (_, text) = run(&folder, "mutate");
    assert!(text.contains("the project does not compile: A.sol:4: Undeclared identifier"), "{text}");
}

#[cfg(unix)]
#[test]
fn a_remapping_with_backslashes_is_named_as_the_cause() {
    let folder = project(&PASSING.replace("contract", "import \"safe/Safe.sol\";\ncontract"));
    write(&folder, "lib/vendor/safe/Safe.sol", "pragma solidity ^0.8.20;");
    write(&folder, "remappings.txt", r"safe/=lib\vendor\safe\");
    assert_fuzz(&folder, "", 2, "its remapping has backslashes");
}
