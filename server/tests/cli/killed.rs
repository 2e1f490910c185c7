//! No compiler outlives a server that is killed in mid-compile. The compilers are mocks that never answer.

#![cfg(target_os = "linux")]

use crate::{
    client::{Client, project::Project},
    support::poll::{poll, poll_until},
};
use serde_json::{Value, json};
use std::{fs, os::unix::fs::PermissionsExt, process::Command};

const SOURCE: (&str, &str) = ("src/A.sol", "pragma solidity 0.8.37; contract A {}");

/// Kills the server once the compiler has written its process ids to `compiling`, and waits for those processes to end.
fn kill_while_compiling(project: &Project, mut options: Value) {
    options["trusted"] = json!(true);
    let server = Command::new(env!("CARGO_BIN_EXE_bellwether"));
    let mut client = Client::start_command(server).initialized(&project.root(), options);
    let ids = poll("a compilation", || {
        client.discard_unread();
        fs::read_to_string(project.path("compiling")).ok().filter(|text| text.ends_with('\n'))
    });
    let runs = |id: &str| fs::read_to_string(format!("/proc/{id}/stat")).is_ok_and(|stat| !stat.contains(") Z "));
    assert!(ids.split_whitespace().all(runs), "{ids}");
    assert!(Command::new("kill").args(["-KILL", &client.process_id().to_string()]).status().unwrap().success());
    assert_eq!(client.wait_for_end().code(), None);
    poll_until("the end of the compiler", || !ids.split_whitespace().any(runs));
}

#[test]
fn a_native_compiler_and_its_children_end_with_the_server() {
    let project = Project::files(&[SOURCE, ("bellwether.toml", "solc = \"tools/solc\"\n")]);
    let script = format!(
        "#!/bin/sh\nif [ \"$1\" = --version ]; then echo 'Version: 0.8.37+commit.00000000'; exit; fi\n\
         cat > /dev/null; sleep 900 & echo $$ $! > '{}'; wait\n",
        project.path("compiling").display()
    );
    project.write("tools/solc", &script);
    fs::set_permissions(project.path("tools/solc"), fs::Permissions::from_mode(0o755)).unwrap();
    kill_while_compiling(&project, project.options());
}

#[test]
fn an_npm_compiler_that_cannot_be_interrupted_ends_with_the_server() {
    let (project, cache) = (Project::files(&[SOURCE]), tempfile::tempdir().unwrap());
    let hang = format!("echo $PPID $$ > '{}'; exec sleep 900", project.path("compiling").display());
    let mock = include_str!("../../../tests/compile/mock_solc.js");
    let mock = format!("{mock}\nfunctions.solidity_compile = () => require('child_process').execSync({hang:?});");
    let package = cache.path().join("solc/0.8.37/node_modules/solc");
    fs::create_dir_all(&package).unwrap();
    fs::write(package.join("package.json"), "{}").unwrap();
    fs::write(package.join("soljson.js"), mock).unwrap();
    kill_while_compiling(&project, json!({ "cache": cache.path() }));
}
