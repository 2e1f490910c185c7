//! Runs the recipes of `docs/hooks.md` word for word.

use super::{SOUND, git, repository, shell};
use crate::support::{npm, pypi};
use serde_json::{Value, json};
use std::{fs, os::unix::fs::PermissionsExt, path::Path};

const COMMIT: &str = "git -c user.name=A -c user.email=a@example.org -c commit.gpgsign=false commit --message edit";
const BUG: &str = "n != 5";

/// The first block of the page that has these words.
fn block_with(words: &str) -> &'static str {
    let mut blocks = include_str!("../../../../docs/hooks.md").split("```").skip(1).step_by(2);
    blocks.find(|block| block.contains(words)).unwrap().split_once('\n').unwrap().1
}

fn install_hook(folder: &Path, script: &str) {
    let hook = folder.join(".git/hooks/pre-commit");
    fs::create_dir_all(hook.parent().unwrap()).unwrap();
    fs::write(&hook, script).unwrap();
    fs::set_permissions(&hook, fs::Permissions::from_mode(0o755)).unwrap();
}

/// Runs a command, which must fail with these words, or else succeed.
#[track_caller]
fn run(folder: &Path, command: &str, failure: Option<&str>) {
    let output = shell(folder, &format!("export PRE_COMMIT_HOME=\"$PWD/.git/pre-commit\"; {command} 2>&1"));
    let said = String::from_utf8_lossy(&output.stdout);
    let code = i32::from(failure.is_some());
    assert_eq!(output.status.code(), Some(code), "{command}: {said}");
    assert!(said.contains(failure.unwrap_or_default()), "{command}: {said}");
}

/// The hook refuses a bug under `--all`, a staged bug whose fix is not staged, and the deletion of an imported file.
fn assert_guards_commits(folder: &Path) {
    run(folder, &format!("{COMMIT} --all"), Some(BUG));
    git(folder, &["add", "src"]);
    fs::write(folder.join("src/Counter.sol"), format!("{SOUND}import './Part.sol';\n")).unwrap();
    fs::write(folder.join("src/Part.sol"), "").unwrap();
    run(folder, COMMIT, Some(BUG));
    run(folder, &format!("git add src && {COMMIT}"), None);
    run(folder, &format!("git rm src/Part.sol && {COMMIT}"), Some("does not compile"));
    git(folder, &["reset", "--quiet", "--hard"]);
}

#[test]
fn the_hook_of_git() {
    let folder = repository();
    install_hook(folder.path(), block_with("exec bellwether"));
    assert_guards_commits(folder.path());
}

#[test]
#[ignore = "needs pre-commit"]
fn pre_commit_in_a_commit_and_in_ci() {
    let program = pypi::program("pre-commit==4.3.0", "pre-commit");
    let with_path =
        |command: &str| format!("PATH=\"$PATH:{}\" {}", program.parent().unwrap().display(), command.trim());
    let repository = repository();
    let folder = repository.path();
    fs::write(folder.join(".pre-commit-config.yaml"), block_with("repos:")).unwrap();
    git(folder, &["add", ".pre-commit-config.yaml"]);
    run(folder, &with_path("pre-commit install"), None);
    assert_guards_commits(folder);
    for (stage, runs) in [("pre-push", true), ("post-commit", false)] {
        let command = with_path(&format!("pre-commit run --hook-stage {stage}"));
        let output = shell(folder, &format!("PRE_COMMIT_HOME=\"$PWD/.git/pre-commit\" {command}"));
        assert_eq!(String::from_utf8_lossy(&output.stdout).contains("bellwether..."), runs, "{output:?}");
    }

    run(folder, &with_path(block_with("--from-ref")), None);
    fs::write(folder.join("src/Counter.sol"), SOUND.replace("n < type(uint256).max", BUG)).unwrap();
    run(folder, &format!("{COMMIT} --all --no-verify"), None);
    run(folder, &with_path(block_with("--from-ref")), Some(BUG));
    run(folder, &with_path("pre-commit run --all-files"), Some(BUG));
    run(folder, &format!("{COMMIT} --allow-empty"), None);
}

#[test]
#[ignore = "needs lint-staged"]
fn lint_staged() {
    let package = npm::package("lint-staged@15.5.2");
    let repository = repository();
    let folder = repository.path();
    std::os::unix::fs::symlink(package.parent().unwrap(), folder.join("node_modules")).unwrap();
    fs::write(folder.join("lint-staged.config.mjs"), block_with("export default")).unwrap();
    install_hook(folder, block_with("npx lint-staged"));
    assert_guards_commits(folder);
}

#[test]
fn the_hooks_of_an_agent_follow_it_into_a_worktree() {
    let settings: Value = serde_json::from_str(block_with("PostToolBatch")).unwrap();
    let repository = repository();
    let folder = repository.path();
    git(folder, &["stash", "--quiet"]);
    git(folder, &["worktree", "add", "--quiet", ".claude/worktrees/task"]);
    let worktree = folder.join(".claude/worktrees/task");
    git(&worktree, &["stash", "pop", "--quiet"]);
    for (name, field) in [("PostToolBatch", "/hookSpecificOutput/additionalContext"), ("Stop", "/reason")] {
        let hook = settings["hooks"][name][0]["hooks"][0]["command"].as_str().unwrap();
        let event = json!({ "hook_event_name": name, "cwd": worktree, "session_id": "one" });
        let output = shell(folder, &format!("echo '{event}' | {hook}"));
        let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert!(
            answer.pointer(field).is_some_and(|text| text.to_string().contains("src/Counter.sol:10")),
            "{output:?}"
        );
    }
}
