//! Failing, endless and huge runs. A shell stands in for Hardhat, and copies a prepared log.

use super::hardhat::stored;
use crate::{client::project::Project, support::executable};
use serde_json::json;

const START: &str = "{\"start\":{\"chain_id\":1,\"accounts\":[],\"time\":1}}\n";

/// The log's line for a call in a test.
fn call(test: &str, selector: u32) -> String {
    let (account, data) = (format!("0x{:040x}", 1), format!("0x{selector:08x}"));
    let test = json!({ "name": test, "fixture": false });
    let call = json!({ "test": test, "from": account, "to": account, "nonce": 0, "value": "0x0", "data": data, "block": 1, "time": 1 });
    format!("{}\n", json!({ "transaction": call }))
}

/// Records `log`, followed by the shell command `then`. Returns standard error.
#[track_caller]
fn record(project: &Project, log: &str, then: &str, options: &[&str], code: i32) -> String {
    project.write("log", &format!("{START}{log}"));
    let mut command = executable();
    command.args(["record", "--name", "run"]).args(options).args(["--", "sh", "-c"]);
    command.arg(format!("cp log \"$BELLWETHER_RECORD_LOG\"; {then}"));
    let output = command.current_dir(project.root()).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn project() -> Project {
    Project::files(&[("hardhat.config.js", "module.exports = {};")])
}

#[test]
fn an_unsuccessful_run_is_stored_beside_the_last_good_one() {
    let project = project();
    record(&project, &call("good", 1), "true", &[], 0);
    assert!(record(&project, "", "true", &[], 2).contains("nothing was recorded"));
    // A surviving `sleep` would hold the pipes open, and this test with them.
    for (then, reason) in [
        ("exit 3", "failed (exit status: 3)"),
        ("trap '' TERM; sleep 3600 & wait", "stopped after 2 s"),
        ("kill -INT $PPID; sleep 3600", "interrupted"),
    ] {
        let message = record(&project, &(call(reason, 2) + "{\"transac"), then, &["--timeout", "2"], 1);
        assert!([reason, "unreadable entry", "Kept the last good"].iter().all(|it| message.contains(it)), "{message}");
        let partial = stored(&project, "run.partial");
        assert!(!partial.complete && partial.segments[0].name == reason && partial.left_out.len() == 2, "{partial:?}");
        assert_eq!(stored(&project, "run").segments[0].name, "good");
    }
    record(&project, &call("fixed", 1), "true", &[], 0);
    assert_eq!(stored(&project, "run").segments[0].name, "fixed");
    assert!(!project.path("bellwether-recordings/run.partial.json").exists());
}

#[test]
fn a_hundred_thousand_transactions_do_not_crowd_out_a_rare_call() {
    let (project, revert) = (project(), "{\"revert\":1}\n");
    let loops = (call("loop", 2).repeat(1000) + revert).repeat(100);
    let log = format!("{}{{\"snapshot\":1}}\n{loops}{}", call("fixture", 1), call("rare", 3));
    let message = record(&project, &log, "true", &[], 0);
    assert!(message.contains("`loop` repeats a step") && message.contains("30002 of 50002 steps"), "{message}");
    let segments = stored(&project, "run").segments;
    assert_eq!(segments.iter().map(|it| it.steps.len()).sum::<usize>(), 20_000);
    assert_eq!(segments.last().map(|it| (it.name.as_str(), it.parent)), Some(("rare", Some(0))));
}

#[test]
fn a_run_that_passes_a_private_key_is_not_stored() {
    let key = "7c19e4d0a6b3f58291cd47e0b85a36f2d9140c7be3a85f6027d1b94ce05a3f68";
    let project = project();
    project.write(".env", &format!("PRIVATE_KEY=0x{key}\n"));
    let log = call("careless", 1).replace("0x00000001\"", &format!("0x00000001{key}\""));
    assert!(log.contains(key));
    let message = record(&project, &log, "true", &[], 2);
    assert!(message.contains("PRIVATE_KEY") && !message.contains(key), "{message}");
    assert!(!project.path("bellwether-recordings/run.json").exists());
}

#[test]
fn wrong_arguments_are_named() {
    let project = project();
    for (arguments, message) in [
        ("record", "<COMMAND>"),
        ("record -- no-such-program", "cannot run `no-such-program`"),
        ("record --name ../up -- true", "letters, digits"),
        ("record --timeout 0 -- true", "--timeout"),
    ] {
        let output = executable().args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
        assert!(
            output.status.code() == Some(2) && String::from_utf8_lossy(&output.stderr).contains(message),
            "{output:?}"
        );
    }
    assert!(!project.path("bellwether-recordings").exists());
}
