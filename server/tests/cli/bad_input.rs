//! Oversized, deeply nested and hostile files are refused by name under a cap on memory and CPU time, and the rest is fuzzed.

use std::process::Command;

/// Standard output and standard error of a run that has a finding.
fn fuzz(files: &[(&str, String)], options: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let script = format!(
        "ulimit -d 2000000 && ulimit -t 60 && exec \"$0\" fuzz --workers 1 --seed 1 --executions 2000 {options}"
    );
    let output = Command::new("sh")
        .args(["-c", &script, env!("CARGO_BIN_EXE_bellwether")])
        .envs(crate::support::environment())
        .current_dir(folder.path())
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(1), "{text}");
    text
}

#[test]
fn files_beyond_the_limits_stop_nothing_else() {
    let ladder: String = (1..150).map(|n| format!("if (x == {n}) y = {n}; else ")).collect();
    let keys: String = (0..50_000).map(|n| format!("key{n} = 1\n")).collect();
    let text = fuzz(
        &[
            (
                "Ladder.sol",
                format!(
                    "pragma solidity ^0.8.20; contract L {{ uint y; function f(uint x) external {{ {ladder}\nassert(false); }} }}"
                ),
            ),
            ("Deep.sol", format!("contract D {{ {}", "mapping(uint => ".repeat(50_000))),
            ("Long.sol", format!("uint constant N = {}1;", "1 + ".repeat(50_000))),
            ("bellwether.toml", keys.clone()),
            ("echidna.yaml", "- ".repeat(100_000)),
            ("medusa.json", format!("[{}0]", "0,".repeat(3 << 20))),
            ("foundry.toml", format!("[profile.default]\nsrc = '.'\n{keys}")),
        ],
        "",
    );
    for (file, words) in [
        ("Ladder.sol:2", "-->"),
        ("Deep.sol", "more than 256 brackets"),
        ("Long.sol", "more than 500 operators"),
        ("echidna.yaml", "more than 64 levels"),
        ("medusa.json", "larger than 4 MiB"),
        ("foundry.toml", "more than 20 keys"),
        ("bellwether.toml", "more than 20 keys"),
    ] {
        assert!(text.lines().any(|line| line.contains(file) && line.contains(words)), "{file}: {text}");
    }
}

#[test]
fn a_projects_text_is_neither_markup_nor_a_terminal_command() {
    let source =
        "pragma solidity ^0.8.20; contract T { function test_it() public pure { revert('![a](b)'); } } // \x1b[2J";
    let files = [("\x1b[2J.t.sol", source.to_owned())];
    let text = fuzz(&files, "--color always");
    assert!(text.contains("// \\u{1b}[2J") && !text.contains("\x1b[2J"), "{text:?}");
    let sarif = fuzz(&files, "--format sarif");
    let markdown = sarif.lines().rfind(|line| line.contains("\"markdown\"") && line.contains("a](b)")).unwrap();
    assert!(!markdown.contains("![a]"), "{markdown}");
}
