//! Runs `tests/nvim/story.lua` in a real Neovim with the plugin in `editors/nvim`. Linux only, where Neovim can be
//! fetched and leftover processes can be listed.

#![cfg(target_os = "linux")]

use crate::client;
use crate::client::project::Project;
use crate::support::neovim;
use std::path::Path;

/// The processes that inherited a variable of the environment.
fn processes_with(variable: &str) -> Vec<String> {
    let processes = std::fs::read_dir("/proc").unwrap().filter_map(Result::ok);
    let inherited = |entry: &std::fs::DirEntry| {
        let environment = std::fs::read(entry.path().join("environ")).unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|pair| pair == variable.as_bytes())
    };
    let words = |entry: std::fs::DirEntry| {
        let line = std::fs::read(entry.path().join("cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&line).replace('\0', " ")
    };
    processes.filter(inherited).map(words).collect()
}

#[test]
#[ignore = "needs Neovim"]
fn the_plugin_works_in_neovim() {
    let project = Project::fixture("vault");
    let root = project.root();
    let home = root.with_file_name("home");
    let folder = |name: &str| Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name);
    let mark = format!("STORY_PROJECT={}", root.display());
    let output = neovim::neovim()
        .args(["--headless", "--clean", "-l"])
        .arg(folder("tests/nvim/story.lua"))
        .envs(crate::support::environment())
        .env("STORY_PLUGIN", folder("editors/nvim"))
        .env("STORY_SERVER", env!("CARGO_BIN_EXE_bellwether"))
        .env("STORY_PROJECT", &root)
        .env("STORY_SETTINGS", project.options().to_string())
        // Neovim's own log and state.
        .env("XDG_STATE_HOME", home.join("state"))
        .env("XDG_DATA_HOME", home.join("data"))
        .current_dir(&root)
        .output()
        .unwrap();
    let log = std::fs::read_to_string(home.join("state/nvim/lsp.log")).unwrap_or_default();
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && told.contains("- left"), "{told}\n--- lsp.log\n{log}");

    // The server and its children exit with the editor.
    client::poll::poll_until(format_args!("the end of {:#?}", processes_with(&mark)), || {
        processes_with(&mark).is_empty()
    });
}
