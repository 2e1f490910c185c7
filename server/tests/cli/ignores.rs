//! Suppressions by comment and by `bellwether.toml`, and levels by location. A suppressed finding is listed separately
//! and does not fail the run. An unused suppression is reported.

use crate::support::{assert_fuzzed, given, redact::redact};
use expect_test::{Expect, expect};
use serde_json::{Value, json};
use std::process::Output;
use tempfile::TempDir;

/// A contract whose assertion fails on line 5, with text before and after the assertion, and a `bellwether.toml`.
fn counter(above: &str, behind: &str, config: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let source = format!(
        "pragma solidity ^0.8.20;\ncontract Counter {{\n    uint256 n;\n    function check(uint256 by) external {{ n = by;{above}\n        \
         assert(by != 5);{behind}\n    }}\n}}\n"
    );
    std::fs::write(folder.path().join("Counter.sol"), source).unwrap();
    std::fs::write(folder.path().join("bellwether.toml"), config).unwrap();
    folder
}

fn fuzz(folder: &TempDir, more: &[&str]) -> Output {
    crate::support::executable()
        .args(["fuzz", ".", "--executions", "2000", "--workers", "1", "--seed", "1"])
        .args(more)
        .current_dir(folder.path())
        .output()
        .unwrap()
}

/// The exit code, and the JSON's `findings`, `ignored` and `errors`, each as lines.
fn outcome(folder: &TempDir) -> (Option<i32>, Vec<String>) {
    let output = fuzz(folder, &["--format", "json"]);
    let json: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let list = |key: &str| json[key].as_array().unwrap().clone();
    let findings =
        list("findings").into_iter().map(|it| format!("{} on line {}", it["oracle"].as_str().unwrap(), it["line"]));
    let ignored = list("ignored").into_iter().map(|it| format!("ignored: {}", it["ignored"]));
    let errors = list("errors")
        .into_iter()
        .map(|it| format!("{}:{}: {}", it["file"].as_str().unwrap(), it["line"], it["message"].as_str().unwrap()));
    (output.status.code(), findings.chain(ignored).chain(errors).collect())
}

fn by(file: &str, line: u32, reason: &str) -> String {
    format!("ignored: {}", json!({ "reason": reason, "file": file, "line": line }))
}

const RULE: &str = "[[ignore]]\noracle = \"assertion\"\nfile = \"Counter.sol\"\nreason = \"five is meant\"\n";

#[test]
fn suppressed_findings_are_listed_separately() {
    let comment = "// bellwether-ignore assertion: five is meant";
    for (folder, by) in [
        (counter(&format!("\n        {comment}"), "", ""), by("Counter.sol", 5, "five is meant")),
        (counter("", &format!(" {comment}"), ""), by("Counter.sol", 5, "five is meant")),
        (counter("", "", RULE), by("bellwether.toml", 1, "five is meant")),
        (
            counter(
                "",
                "",
                &format!("{RULE}function = \"check\"\ncontract = \"Counter\"\nexpression = \"assert(by!=5)\""),
            ),
            by("bellwether.toml", 1, "five is meant"),
        ),
    ] {
        assert_eq!(outcome(&folder), (Some(0), vec![by]));
    }
}

#[test]
fn a_comment_before_a_declaration_covers_all_of_it() {
    for line in [2, 4] {
        let folder = counter("", "", "");
        let file = folder.path().join("Counter.sol");
        let mut lines: Vec<String> = std::fs::read_to_string(&file).unwrap().lines().map(str::to_owned).collect();
        lines.insert(line - 1, "/* bellwether-ignore assertion: an exercise */".to_owned());
        std::fs::write(&file, lines.join("\n")).unwrap();
        assert_eq!(outcome(&folder), (Some(0), vec![by("Counter.sol", line as u32, "an exercise")]));
    }
}

#[test]
fn the_text_report_lists_suppressions_with_reasons() {
    let folder = counter("", " // bellwether-ignore assertion: five is meant", "");
    given::store(&folder.path().join("corpus"), folder.path(), "Counter", "check(5)");
    let output = fuzz(&folder, &["--corpus=corpus"]);
    let expected: Expect = expect![[r#"
        ignored[assertion]: ./Counter.sol:5: five is meant

        ○ ./Counter.sol:Counter · no findings · 100 % of branches · 2,000 transactions
          assertions: 0 of 1 held

        0 findings · 1 ignored · 2,000 transactions in … · 1 worker · seed 1
    "#]];
    expected.assert_eq(&redact(&String::from_utf8_lossy(&output.stdout), folder.path()));
}

#[test]
fn invalid_suppressions_are_reported_and_have_no_effect() {
    for (comment, said) in [
        (
            "// bellwether-ignore assertion",
            "Counter.sol:5: this `bellwether-ignore` has no reason, so it ignores nothing: write `// bellwether-ignore assertion: why this is intended`",
        ),
        (
            "// bellwether-ignore asertion: meant",
            "Counter.sol:5: there is no oracle `asertion` to ignore; did you mean `assertion`?",
        ),
    ] {
        let found = vec!["assertion on line 5".to_owned(), said.to_owned()];
        assert_eq!(outcome(&counter("", &format!(" {comment}"), "")), (Some(1), found), "{comment}");
    }
    let output = fuzz(&counter("", "", &RULE.replace("five is meant", "")), &[]);
    assert_eq!(output.status.code(), Some(1));
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("bellwether.toml:1: an `ignore` entry has no reason: write `reason = \"...\"`"), "{said}");
}

#[test]
fn an_unused_suppression_is_reported_if_its_code_ran() {
    let idle = |place: &str| {
        vec![
            "assertion on line 5".to_owned(),
            format!(
                "{place}: `compiler-check` found nothing to ignore here in 2,000 transactions: remove it, or it may hide a later bug"
            ),
        ]
    };
    let comment = counter("", " // bellwether-ignore compiler-check: meant", "");
    assert_eq!(outcome(&comment), (Some(1), idle("Counter.sol:5")));
    let rule = counter("", "", &RULE.replace("assertion", "compiler-check"));
    assert_eq!(outcome(&rule), (Some(1), idle("bellwether.toml:1")));
    // Not reported if the code never ran or the oracle is off.
    let elsewhere = counter(
        "",
        "",
        &RULE.replace("Counter.sol\"", "Counter.sol\"\nfunction = \"other\"").replace("assertion", "compiler-check"),
    );
    assert_eq!(outcome(&elsewhere).1, ["assertion on line 5"]);
    let off = counter("", " // bellwether-ignore checked-arithmetic: meant", "");
    assert_eq!(outcome(&off).1, ["assertion on line 5"]);
    let not_run = counter(
        "",
        "\n        if (by > 1 && by < 1) {\n            n /= by; // bellwether-ignore compiler-check: meant\n        }",
        "",
    );
    assert_eq!(outcome(&not_run).1, ["assertion on line 5"]);
}

#[test]
fn the_last_matching_levels_entry_wins() {
    let level = |place: &str, level: &str| format!("[[levels]]\n{place}\noracles.assertion = \"{level}\"\n");
    let severity = |config: &str| {
        let output = fuzz(&counter("", "", config), &["--format", "json"]);
        let json: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_fuzzed(&json);
        (output.status.code(), json["findings"][0]["severity"].as_str().unwrap_or("none").to_owned())
    };
    for (config, code, expected) in [
        (level("file = \"Counter.sol\"", "hint"), 0, "hint"),
        (level("contract = \"Counter\"", "warning"), 1, "warning"),
        (level("function = \"check\"", "off"), 0, "none"),
        (level("function = \"other\"", "off"), 1, "error"),
        (level("file = \"**\"", "off") + &level("function = \"check\"", "information"), 0, "information"),
        (level("function = \"check\"", "warning") + "[oracles]\nassertion = \"off\"\n", 1, "warning"),
    ] {
        assert_eq!(severity(&config), (Some(code), expected.to_owned()), "{config}");
    }
}
