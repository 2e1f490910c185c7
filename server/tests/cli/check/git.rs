//! The index, paths, submodules, monorepos, shallow clones and errors of git.

use super::{GAUGE, GUARD, Repository, TEST, assert_says, check, command, gauge};
use std::{collections::BTreeMap, fs, path::PathBuf};

/// Every file, also git's own.
fn contents(repository: &Repository) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = walkdir::WalkDir::new(repository.0.root()).into_iter().flatten();
    entries.map(|entry| (entry.path().to_owned(), fs::read(entry.path()).unwrap_or_default())).collect()
}

#[test]
fn staged_judges_the_index_and_changes_nothing() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", GUARD, "");
    assert_says(check(&repository, "--staged"), 0, &["no Solidity file or setting differs"]);
    repository.git("add --all");
    repository.write("src/Gauge.sol", GAUGE);
    repository.write("src/Draft.sol", "contract {");
    let before = contents(&repository);
    assert_says(check(&repository, "--staged"), 1, &["raise(", "./src/Gauge.sol:5"]);
    assert!(contents(&repository) == before);
}

#[test]
fn a_staged_import_of_a_file_that_was_not_added_fails() {
    let repository = gauge();
    repository.edit("src/Gauge.sol", "contract", "import './Part.sol'; contract");
    repository.git("add --all");
    repository.write("src/Part.sol", "");
    assert_says(check(&repository, "--staged"), 1, &["Part.sol\" cannot be found"]);
}

#[test]
fn several_paths_may_be_of_any_kind_or_deleted() {
    let repository = gauge();
    repository.write("README.md", "A gauge.");
    repository.edit("src/Gauge.sol", GUARD, "");
    assert_says(check(&repository, "README.md test/Gauge.t.sol"), 0, &["check passed"]);
    assert_says(check(&repository, "README.md src/Gauge.sol test/Gauge.t.sol"), 1, &["1 new finding"]);
    repository.git("rm --quiet --force src/Gauge.sol");
    assert_says(check(&repository, "src/Gauge.sol"), 1, &["test/Gauge.t.sol does not compile"]);
    assert_says(check(&repository, "src/Gage.sol"), 2, &["src/Gage.sol: no such file"]);
}

#[test]
fn a_submodule_is_judged_at_its_staged_commit() {
    let repository = Repository::of(&[("test/Gauge.t.sol", &TEST.replace("../src/", "gauge/"))]);
    repository.write("lib/gauge/src/Gauge.sol", GAUGE);
    repository.git("init --quiet lib/gauge");
    repository.commit("lib/gauge");
    repository.commit("");
    repository.edit("lib/gauge/src/Gauge.sol", "* 2", "* 3");
    repository.commit("lib/gauge");
    assert_says(check(&repository, ""), 1, &["test_double"]);
    assert_says(check(&repository, "--staged"), 0, &["no Solidity file or setting differs"]);
    repository.git("add --all");
    repository.write("notes.txt", "Not staged.");
    assert_says(check(&repository, "--staged"), 1, &["test_double"]);

    repository.commit("");
    repository.edit("test/Gauge.t.sol", "== 4", "== 2 + 2");
    repository.git("add --all");
    repository.write("notes.txt", "Changed.");
    assert_says(check(&repository, "--staged"), 0, &["also on the base revision"]);
}

#[test]
fn a_package_with_only_scripts_is_affected_by_its_neighbour() {
    let script = "import 'core/Gauge.sol'; contract Raise { function go(Gauge gauge) external { gauge.raise(1); } }";
    let repository = Repository::of(&[
        ("core/foundry.toml", ""),
        ("core/src/Gauge.sol", GAUGE),
        ("deploy/foundry.toml", "[profile.default]\nremappings = ['core/=../core/src/']"),
        ("deploy/script/Raise.s.sol", script),
        ("empty/foundry.toml", ""),
    ]);
    repository.git("rm --quiet foundry.toml");
    repository.commit("");
    assert_says(check(&repository, ""), 0, &["check passed"]);
    repository.edit("core/src/Gauge.sol", "raise", "lift");
    assert_says(check(&repository, ""), 1, &["deploy/script/Raise.s.sol does not compile"]);
}

#[test]
fn a_shallow_clone_gets_an_answer_or_the_remedy() {
    let repository = gauge();
    repository.git("checkout --quiet -b topic");
    for (old, new) in [(GUARD, ""), ("uint by", "uint256 by")] {
        repository.edit("src/Gauge.sol", old, new);
        repository.commit("");
    }
    repository.git("clone --quiet --no-local --depth 1 --no-single-branch . copy");
    assert_says(check(&repository, "copy --base HEAD~2"), 2, &["git fetch --unshallow"]);
    assert_says(check(&repository, "copy --base origin/main"), 1, &["raise(", "no common ancestor"]);
}

#[test]
fn an_error_of_git_is_an_error() {
    let repository = gauge();
    let mut of_another_owner = command(&repository.0.root(), "");
    of_another_owner.env("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1").env("GIT_CONFIG_NOSYSTEM", "1");
    let output = of_another_owner.env("GIT_CONFIG_GLOBAL", repository.0.path("none")).output().unwrap();
    assert_says((output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap()), 2, &["safe.directory"]);

    for damaged in ["1".repeat(40), "nonsense".to_owned()] {
        repository.write(".git/refs/heads/main", &damaged);
        assert_says(check(&repository, ""), 2, &["git fsck"]);
    }
}

#[test]
fn a_range_is_measured_from_the_merge_base_of_its_ends() {
    let repository = Repository::of(&[("src/Gauge.sol", &GAUGE.replace(GUARD, ""))]);
    let commit_on = |branch: &str, file: &str, text: &str| {
        repository.git(&format!("checkout --quiet -b {branch}"));
        repository.write(file, text);
        repository.commit("");
    };
    commit_on("fixed", "src/Gauge.sol", GAUGE);
    commit_on("broken", "src/Gauge.sol", &GAUGE.replace(GUARD, ""));
    commit_on("documented", "README.md", "A gauge.");
    let push = |checked_out: &str, from: &str, to: &str| {
        repository.git(&format!("checkout --quiet {checked_out}"));
        let variables = [("PRE_COMMIT", "1"), ("PRE_COMMIT_FROM_REF", from), ("PRE_COMMIT_TO_REF", to)];
        let output = command(&repository.0.root(), "--staged").envs(variables).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    assert_says(push("main", "fixed", "broken"), 1, &["raise("]);
    assert_says(push("fixed", "broken", "documented"), 0, &["no Solidity file or setting differs"]);
}
