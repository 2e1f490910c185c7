//! A machine without a tool or without a network gets one message, and no failed tests.

#![cfg(unix)]

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

const NODE: (&str, &str) = ("node", "echo v26.1.0");
const GIT: (&str, &str) = ("git", "");

/// Runs several tests with an empty cache and only these shell scripts on PATH.
#[track_caller]
fn check(programs: &[(&str, &str)], cause: &str, remedy: &str) {
    let folder = tempfile::tempdir().unwrap();
    for (name, script) in programs {
        let path = folder.path().join(name);
        fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(path, PermissionsExt::from_mode(0o755)).unwrap();
    }
    let mut tests = Command::new(std::env::current_exe().unwrap());
    tests.arg("javascript::").env("PATH", folder.path()).env("BELLWETHER_TEST_CACHE", folder.path());
    let output = tests.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!((output.status.code(), text.matches("the tests cannot run").count()), (Some(1), 1), "{text}");
    assert!(text.contains(cause) && text.contains(remedy) && !text.contains("FAILED"), "{text}");
}

#[test]
fn a_missing_tool_is_reported_once_with_its_remedy() {
    check(&[GIT], "`node` cannot be started", "Install Node 26");
    check(&[GIT, ("node", "echo v18.19.0")], "`node` is v18.19.0", "Install Node 26");
    check(&[NODE], "`git` cannot be started", "Install git");
    check(&[NODE, GIT], "`npm` cannot be started", "with npm");
}

#[test]
fn a_missing_network_is_reported_once_with_its_remedy() {
    let offline = "if [ $1 = ci ]; then echo 'npm error code ENOTFOUND' >&2; exit 1; fi";
    check(&[NODE, GIT, ("npm", offline)], "ENOTFOUND", "Check the network");
}
