//! Makes every Node.js process of a command load the hook.

use anyhow::Result;
use std::{env, fs, process::Command};
use tempfile::TempDir;

/// Sets the command's environment. The returned folder has to outlive the command.
pub(super) fn install(command: &mut Command) -> Result<TempDir> {
    let folder = tempfile::tempdir()?;
    let hook = folder.path().join("hook.cjs");
    fs::write(&hook, include_str!("hook.cjs"))?;
    // Node.js unescapes quotes as JSON does.
    let option = format!(" --require {}", serde_json::to_string(&hook)?);
    // After the user's options, since Yarn's resolver has to load first.
    let mut options = env::var_os("NODE_OPTIONS").unwrap_or_default();
    options.push(&option);
    command.env("NODE_OPTIONS", options);
    #[cfg(unix)]
    wrap_node(command, &folder, &option)?;
    Ok(folder)
}

/// Test scripts often overwrite `NODE_OPTIONS`, so a `node` at the front of `PATH` adds the option again.
#[cfg(unix)]
fn wrap_node(command: &mut Command, folder: &TempDir, option: &str) -> Result<()> {
    use std::os::unix::fs::PermissionsExt;
    // The executable itself: a version manager's shim could search `PATH` and find the wrapper again.
    let output = Command::new("node").args(["-p", "process.execPath"]).env_remove("NODE_OPTIONS").output();
    let node = output.ok().filter(|it| it.status.success()).and_then(|it| String::from_utf8(it.stdout).ok());
    let (Some(node), Some(path)) = (node, env::var_os("PATH")) else { return Ok(()) };
    let wrapper = folder.path().join("node");
    let [option, node] = [option, node.trim_end()].map(|text| text.replace('\'', r"'\''"));
    fs::write(&wrapper, format!("#!/bin/sh\nexport NODE_OPTIONS=\"$NODE_OPTIONS\"'{option}'\nexec '{node}' \"$@\"\n"))?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o700))?;
    command.env("PATH", env::join_paths([folder.path().to_owned()].into_iter().chain(env::split_paths(&path)))?);
    Ok(())
}
