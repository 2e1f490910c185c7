//! With `--baseline` or `--new-since`, only new findings fail the run.

use crate::support::given;
use serde_json::Value;
use std::{
    path::Path,
    process::{Command, Output},
};
use tempfile::TempDir;

const BASE: &str = "pragma solidity ^0.8.20;
contract Base {
    uint256 internal sum;
    // What is added.
    function add(uint256 by) external {
        sum = by;
    }
}
";
const COUNTER: &str = "pragma solidity ^0.8.20;
import {Base} from \"./Base.sol\";
contract Counter is Base {
    function check(uint256 by) external {
        assert(by != 5);
    }
}
";
const OTHER: &str = "pragma solidity ^0.8.20;
contract Other {
    function check(uint256 by) external {
        assert(by != 7);
    }
}
";

fn project() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [("Base.sol", BASE), ("Counter.sol", COUNTER), ("Other.sol", OTHER), ("bellwether.toml", "")] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

fn edit(folder: &TempDir, name: &str, old: &str, new: &str) {
    let file = folder.path().join(name);
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(text.contains(old));
    std::fs::write(file, text.replace(old, new)).unwrap();
}

/// Runs on a new corpus with the calls that break each version of the two assertions.
fn fuzz(folder: &Path, more: &[&str]) -> Output {
    let corpus = tempfile::tempdir().unwrap();
    let calls = [("Counter", "check(5)"), ("Counter", "check(6)"), ("Other", "check(7)"), ("Other", "check(8)")];
    given::store_all(corpus.path(), folder, &calls);
    let mut command = crate::support::executable();
    command.args(["fuzz", ".", "--executions", "200", "--workers", "1", "--seed", "1", "--corpus"]).arg(corpus.path());
    command.args(more).current_dir(folder).output().unwrap()
}

/// The exit code, and each finding's file with its `known` reason or `new`.
fn found(folder: &TempDir, more: &[&str]) -> (Option<i32>, Vec<String>) {
    let output = fuzz(folder.path(), &[more, &["--format", "json"]].concat());
    let json: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let told = |finding: &Value| {
        let known = finding.get("known").map_or("new", |known| known.as_str().unwrap());
        format!("{} {known}", finding["file"].as_str().unwrap())
    };
    (output.status.code(), json["findings"].as_array().unwrap().iter().map(told).collect())
}

fn git(folder: &TempDir, arguments: &[&str]) {
    let identity = ["-c", "user.name=somebody", "-c", "user.email=somebody@example.org", "-c", "commit.gpgsign=false"];
    let done = Command::new("git").args(identity).args(arguments).current_dir(folder.path()).output().unwrap();
    assert!(done.status.success(), "{arguments:?}: {done:?}");
}

#[test]
fn baseline_findings_do_not_fail_the_run() {
    let folder = project();
    let both = ["Counter.sol", "Other.sol"];
    let with = |known: [&str; 2]| vec![format!("{} {}", both[0], known[0]), format!("{} {}", both[1], known[1])];
    assert_eq!(found(&folder, &["--findings", "saved"]), (Some(1), with(["new", "new"])));
    let report = fuzz(folder.path(), &["--format", "json", "--out", "report.json"]);
    assert_eq!(report.status.code(), Some(1));
    let marked = format!("\u{feff}{}", std::fs::read_to_string(folder.path().join("report.json")).unwrap());
    let utf16: Vec<u8> = marked.replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(folder.path().join("bom.json"), marked).unwrap();
    std::fs::write(folder.path().join("utf16.json"), utf16).unwrap();
    for baseline in ["saved", "report.json", "bom.json", "utf16.json"] {
        assert_eq!(found(&folder, &["--baseline", baseline]), (Some(0), with(["baseline", "baseline"])), "{baseline}");
    }
    let text = String::from_utf8(fuzz(folder.path(), &["--baseline", "saved"]).stdout).unwrap();
    assert!(
        text.starts_with("known[assertion]: ./Counter.sol:5: assertion can fail: check(5) (in the baseline)\n"),
        "{text}"
    );
    assert!(text.contains("\n0 findings · 2 known · "), "{text}");

    // One finding moves down a line; the other is replaced by a new bug.
    edit(&folder, "Counter.sol", "import", "\nimport");
    edit(&folder, "Other.sol", "by != 7", "by != 8");
    assert_eq!(found(&folder, &["--baseline", "saved"]), (Some(1), with(["baseline", "new"])));
}

#[test]
fn a_finding_is_old_only_if_it_fails_on_the_base_too() {
    let folder = project();
    git(&folder, &["init", "--quiet"]);
    git(&folder, &["add", "."]);
    git(&folder, &["commit", "--quiet", "--message", "all"]);
    git(&folder, &["tag", "before"]);
    let told = |counter: &str, other: &str| vec![format!("Counter.sol {counter}"), format!("Other.sol {other}")];
    assert_eq!(found(&folder, &["--new-since", "before"]), (Some(0), told("unchanged", "unchanged")));
    // Editing a comment changes nothing.
    edit(&folder, "Base.sol", "// What is added.", "// What is added, or so.");
    assert_eq!(found(&folder, &["--new-since", "before"]), (Some(0), told("unchanged", "unchanged")));
    edit(&folder, "Base.sol", "sum = by", "sum = by / 2");
    assert_eq!(found(&folder, &["--new-since", "before"]), (Some(0), told("unchanged", "unchanged")));
    edit(&folder, "Counter.sol", "by != 5", "by != 6");
    assert_eq!(found(&folder, &["--new-since", "before"]), (Some(1), told("new", "unchanged")));
    git(&folder, &["commit", "--quiet", "--all", "--message", "half"]);
    assert_eq!(found(&folder, &["--new-since", "HEAD"]), (Some(0), told("unchanged", "unchanged")));
    assert_eq!(found(&folder, &["--new-since", "HEAD~1"]), (Some(1), told("new", "unchanged")));
}

#[test]
fn a_bad_baseline_or_revision_is_an_error_with_a_remedy() {
    let folder = project();
    std::fs::write(folder.path().join("bad.json"), "{").unwrap();
    std::fs::write(folder.path().join("other.json"), "{}").unwrap();
    git(&folder, &["init", "--quiet"]);
    for (arguments, says) in [
        (
            ["--baseline", "absent.json"],
            "--baseline absent.json: no such file or folder; write one with `bellwether fuzz --format json --out FILE`",
        ),
        (["--baseline", "bad.json"], "--baseline bad.json: is not JSON"),
        (
            ["--baseline", "other.json"],
            "--baseline other.json: is neither a report of `bellwether fuzz --format json` nor a finding",
        ),
        (["--new-since", "HEAD"], "--new-since HEAD: cannot read revision `HEAD`"),
        (["--new-since", "absent"], "in a shallow clone run `git fetch --unshallow`"),
    ] {
        let output = fuzz(folder.path(), &arguments);
        let error = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {error}");
        assert!(
            error.starts_with("error: ") && error.contains(says) && output.stdout.is_empty(),
            "{arguments:?}: {error}"
        );
    }
}
