//! `bellwether diff` in a repository.

#![cfg(unix)]

use crate::changed::{Repository, SOURCE};
use serde_json::{Value, json};

/// The exit code, and standard output or else standard error.
fn diff(repository: &Repository, options: &[&str]) -> (i32, String) {
    let mut command = crate::support::executable();
    command.args(["diff", "p", "--executions", "2000", "--workers", "1", "--seed", "1"]).args(options);
    let output = command.current_dir(repository.path("")).output().unwrap();
    let text = if output.stdout.is_empty() { output.stderr } else { output.stdout };
    (output.status.code().unwrap(), String::from_utf8(text).unwrap())
}

#[test]
fn a_change_in_a_renamed_file_is_reported_in_every_format_and_git_is_untouched() {
    let repository = Repository::new();
    assert_eq!(diff(&repository, &[]), (0, "No existing function was edited since HEAD.\n".to_owned()));
    repository.git(&["mv", "p/src/Gate.sol", "p/src/Door.sol"]);
    repository.write("p/src/Door.sol", &SOURCE.replace("opened = 0", "opened = 1"));
    let state = || {
        (
            repository.git(&["--no-optional-locks", "status", "--porcelain"]),
            std::fs::read(repository.path(".git/index")).unwrap(),
        )
    };
    let before = state();
    let formats = ["json", "sarif", "markdown", "text"].map(|format| diff(&repository, &["--format", format]));
    assert!(
        formats.iter().all(|(code, text)| *code == 1 && text.contains("`close` now leaves `opened = 1`")),
        "{formats:?}"
    );
    let report: Value = serde_json::from_str(&formats[0].1).unwrap();
    let fields = ["contract", "function", "file", "line", "kind", "severity", "before", "after"];
    assert_eq!(
        json!(fields.map(|field| &report["changes"][0][field])),
        json!(["Gate", "close", "src/Door.sol", 10, "storage", "hint", "opened = 0", "opened = 1"])
    );
    assert_eq!((report["changes"][0]["sequence"].as_array().unwrap().len(), &report["unreached"]), (2, &json!([])));
    assert_eq!(state(), before);

    repository.commit();
    assert_eq!([diff(&repository, &[]).0, diff(&repository, &["--base", "HEAD~1"]).0], [0, 1]);
}

#[test]
fn a_failed_diff_exits_with_2_and_a_remedy() {
    let repository = Repository::new();
    let fails = |options: &[&str], words: &str| {
        let (code, text) = diff(&repository, options);
        assert!(code == 2 && text.contains(words), "{code}: {text}");
    };
    fails(&["--base", "HEAD~5"], "git fetch --unshallow");
    fails(&["--base=--all"], "is not a revision");
    repository.write("p/src/Gate.sol", &SOURCE.replace("= 0;", "= zero;"));
    fails(&[], "the project does not compile: src/Gate.sol");
    repository.commit();
    repository.write("p/src/Gate.sol", SOURCE);
    fails(&[], "src/Gate.sol does not compile in the base");
    std::fs::remove_dir_all(repository.path(".git")).unwrap();
    fails(&[], "commit the project");
}

#[test]
fn a_file_is_compared_without_the_rest_of_its_project() {
    let repository = Repository::new();
    let other = |n: u8| format!("contract Other {{ uint public n; function set() external {{ n = {n}; }} }}");
    repository.write("p/src/Other.sol", &other(1));
    repository.commit();
    repository.write("p/src/Other.sol", &other(2));
    let code = |file: &str| {
        let mut command = crate::support::executable();
        command.args(["diff", file, "--executions=2000", "--workers=1", "--seed=1"]);
        command.current_dir(repository.path("")).output().unwrap().status.code()
    };
    assert_eq!(["p/src/Gate.sol", "p/src/Other.sol"].map(code), [Some(0), Some(1)]);
}
