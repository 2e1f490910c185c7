//! What released versions wrote and accepted still works. The data in `tests/releases` comes from their executables
//! (see `record.sh`), and is never updated to make a test pass.

mod formats;
mod mutants;

use crate::{
    client::{Client, poll::poll_until, project::Project, uri},
    report_schema::violations,
    support::{assert_fuzzed, compilers::compiler, files::files},
};
use alloy_primitives::{hex, keccak256};
use bellwether_evm::code::Programs;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{compile::project_folder, project::Config};
use bellwether_world::harness::Harness;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    net::TcpListener,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};

const RELEASES: [&str; 8] =
    ["4b5604b", "5b796c7", "82cbfae", "5e34eea8", "ba83c839", "95989edc", "743a1c45", "95c7fddc"];
/// The index of the first release with samples of signatures, callbacks with several calls, a fleet and accepted behaviour.
const FULLY_SAMPLED: usize = 2;
/// The samples with test steps, annotation findings and generated tests.
const WITH_TESTS: [&str; 5] =
    ["5e34eea8-tests", "ba83c839-tests", "95989edc-tests", "743a1c45-tests", "95c7fddc-tests"];
/// The samples with a recording, and with a corpus and a finding in its world.
const WITH_RECORDING: [&str; 2] = ["ba83c839-recording", "95989edc-recording"];
/// The sample with gas limits, proxies and sequences of 65 calls.
const WITH_INPUTS: &str = "95989edc-inputs";
/// The sample with a callback under a gas limit, and with one that returns several words.
const WITH_CALLBACKS: &str = "743a1c45-inputs";

fn recorded(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(name)
}

/// For each release, a copy of the project as the release left it.
fn projects() -> [Project; RELEASES.len()] {
    RELEASES.map(|release| {
        let project = Project::files(&[]);
        project.add_copy(&recorded("project"), "");
        project.add_copy(&recorded(release), "");
        project
    })
}

/// A copy of a sample that is a whole project.
fn sample(name: &str) -> Project {
    let project = Project::files(&[]);
    project.add_copy(&recorded(name), "");
    project
}

fn projects_with_findings() -> impl Iterator<Item = Project> {
    projects()
        .into_iter()
        .chain(WITH_TESTS.map(sample))
        .chain(WITH_RECORDING.map(sample))
        .chain([WITH_INPUTS, WITH_CALLBACKS].map(sample))
}

fn edit(project: &Project, file: &str, old: &str, new: &str) {
    let text = std::fs::read_to_string(project.path(file)).unwrap();
    assert!(text.contains(old), "{file}: {old}");
    project.write(file, &text.replace(old, new));
}

fn read(path: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// The output of a command that has to end with this exit code and without a warning.
fn run(project: &Project, arguments: &str, code: i32) -> String {
    let mut command = crate::support::executable();
    let output = command.args(arguments.split_whitespace()).current_dir(project.root()).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    assert!(!String::from_utf8_lossy(&output.stderr).contains("warning:"), "{arguments}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The report of a short run on the release's corpus.
fn resume(project: &Project, options: &str, code: i32) -> Value {
    let arguments =
        format!("fuzz . --corpus corpus --workers 1 --seed 1 --executions 600 --format json --quiet {options}");
    serde_json::from_str(&run(project, &arguments, code)).unwrap()
}

/// The options for the levels of 0.2.0, as the upgrade steps list them.
fn old_levels() -> String {
    let (_, table) = include_str!("../../../docs/compatibility.md").split_once("[oracles]\n").unwrap();
    let levels = table.lines().map_while(|line| line.split_once(" = "));
    Vec::from_iter(levels.map(|(oracle, level)| format!("--oracle {oracle}={}", level.trim_matches('"')))).join(" ")
}

/// The report of a run with a fixed seed.
fn fuzz(project: &Project, options: &str, code: i32) -> Value {
    let arguments = format!("fuzz . --workers 1 --seed 1 --format json --quiet {options}");
    let report: Value = serde_json::from_str(&run(project, &arguments, code)).unwrap();
    assert_fuzzed(&report);
    report
}

/// The path and the type of every value that is not null, such as `.findings[].line: number`.
fn shape(path: &str, value: &Value) -> BTreeSet<String> {
    match value {
        Value::Object(fields) => fields.iter().flat_map(|(key, it)| shape(&format!("{path}.{key}"), it)).collect(),
        Value::Array(items) => items.iter().flat_map(|it| shape(&format!("{path}[]"), it)).collect(),
        Value::Null => BTreeSet::new(),
        Value::Bool(_) => [format!("{path}: boolean")].into(),
        Value::Number(_) => [format!("{path}: number")].into(),
        Value::String(_) => [format!("{path}: string")].into(),
    }
}

#[track_caller]
fn assert_keeps_keys(old: &Value, new: &Value) {
    assert_eq!(&shape("", old) - &shape("", new), BTreeSet::new(), "missing from {new:#}");
}

#[test]
fn every_call_of_a_stored_corpus_is_loaded() {
    let calls = |sequence: &Value| {
        let fields = ["function", "args", "sender", "value", "delay_seconds", "delay_blocks", "reaction", "gas_limit"];
        let calls = sequence.as_array().unwrap().iter().map(|call| json!(fields.map(|field| &call[field])));
        calls.collect::<Value>().to_string()
    };
    for project in projects().into_iter().chain([sample(WITH_CALLBACKS)]) {
        let stored = files(&project.path("corpus"));
        let stored: BTreeSet<_> = stored.iter().map(|file| calls(&read(file)["sequence"])).collect();
        assert!(stored.len() > 5);
        let sources = bellwether_source::project::Project::load(&project.root()).unwrap();
        let build = Arc::new(compiler(&sources.root, true).build(&sources));
        let programs = Arc::new(Programs::of(&build));
        let store = CorpusStore::in_folder(&project.path("corpus"), ".", Box::new(|text| panic!("{text}"))).unwrap();
        let mut loaded = BTreeSet::new();
        for id in build.contract_ids().filter(|id| build.contract(*id).is_deployable()) {
            let harness = Harness::new(build.clone(), programs.clone(), id).unwrap();
            let kept = store.load(&harness.key(), &harness.calls);
            let sequences = kept.findings.into_iter().filter_map(|finding| finding.sequence).chain(kept.sequences);
            loaded.extend(sequences.map(|sequence| calls(&sequence.to_json(&harness.calls))));
        }
        assert_eq!(loaded, stored);
    }
}

#[test]
fn stored_findings_keep_their_ids_severities_and_ignores() {
    let summary = |findings: &Value| -> BTreeSet<String> {
        // `executions` says when a finding was first found, so it differs if the search had to find it again.
        let fields = ["id", "oracle", "severity", "file", "line", "column", "executions", "ignored"];
        findings.as_array().into_iter().flatten().map(|it| json!(fields.map(|field| &it[field])).to_string()).collect()
    };
    for project in projects_with_findings() {
        let (old, new) = (read(&project.path("report.json")), resume(&project, &old_levels(), 1));
        assert_eq!(summary(&new["findings"]), summary(&old["findings"]));
        assert_eq!(summary(&new["ignored"]), summary(&old["ignored"]));
    }
}

#[test]
fn the_report_keeps_its_keys_and_old_reports_fit_the_schema() {
    for project in projects() {
        let old = read(&project.path("report.json"));
        // The search gets through every function of the samples, which would leave `never_succeeded` empty. And only a
        // new finding has `elapsed_ms`. The unknown oracle fills `errors`.
        let closed = "pragma solidity ^0.8.20;\n\
            contract Closed { uint256 count; function add() external { require(count > 0, \"closed\"); count++; }\n\
            // bellwether-ignore unknown: misspelt\n\
            function fail() external pure { assert(false); }\n\
            // bellwether-ignore assertion: intended\n\
            function failToo(bool yes) external pure { assert(!yes); } }";
        std::fs::write(project.path("src/Closed.sol"), closed).unwrap();
        let new = fuzz(&project, "--executions 3000 --corpus corpus", 1);
        assert_keeps_keys(&old, &new);
        assert_eq!([violations(&old), violations(&new)], ["", ""]);
    }
}

#[test]
fn old_reports_and_findings_are_baselines() {
    for project in projects_with_findings() {
        let count = read(&project.path("report.json"))["findings"].as_array().unwrap().len();
        for baseline in ["report.json", "findings"] {
            let report = resume(&project, &format!("--baseline {baseline}"), 0);
            let known: Vec<_> = report["findings"].as_array().unwrap().iter().map(|it| &it["known"]).collect();
            assert_eq!(known, vec!["baseline"; count]);
        }
    }
}

#[test]
fn saved_findings_replay_and_become_regression_tests() {
    for project in projects() {
        let relative = |file: &PathBuf| file.strip_prefix(project.root()).unwrap().display().to_string();
        let findings: Vec<String> = files(&project.path("findings")).iter().map(relative).collect();
        for finding in &findings {
            run(&project, &format!("replay {finding}"), 0);
        }
        run(&project, &format!("test {}", findings[0]), 0);
        assert!(!files(&project.path("test/regression")).is_empty());
    }
}

#[test]
fn every_command_keeps_its_flags() {
    for project in projects() {
        for line in std::fs::read_to_string(project.path("flags.txt")).unwrap().lines() {
            let (command, flags) = line.split_once(':').unwrap();
            let help = run(&project, &format!("{command} -h"), 0);
            let offered = help.lines().flat_map(|line| line.split_whitespace().take_while(|it| it.starts_with('-')));
            let offered: BTreeSet<_> = offered.filter_map(|flag| flag.split([',', '[', '.']).next()).collect();
            assert_eq!(
                &flags.split_whitespace().collect::<BTreeSet<_>>() - &offered,
                BTreeSet::new(),
                "bellwether {command}"
            );
        }
    }
}

#[test]
fn every_setting_keeps_its_values() {
    for release in RELEASES {
        for line in std::fs::read_to_string(recorded(release).join("settings.jsonl")).unwrap().lines() {
            let setting: Value = serde_json::from_str(line).unwrap();
            let key = setting["key"].as_str().unwrap();
            for value in setting["values"].as_array().unwrap() {
                let warnings = Config::from_json(&json!({ key: value })).1;
                // 4b5604b accepted this key and never read it.
                let is_expected = |warning: String| key == "test.framework" && warning.contains("unknown setting");
                assert!(warnings.iter().map(ToString::to_string).all(is_expected), "{release}: {warnings:?}");
            }
        }
    }
}

#[test]
fn the_server_keeps_its_capabilities_and_commands() {
    let mut client = Client::start();
    let new = client.initialize(json!({}), None, json!({}))["capabilities"].take();
    let commands = |capabilities: &Value| -> BTreeSet<String> {
        serde_json::from_value(capabilities["executeCommandProvider"]["commands"].clone()).unwrap()
    };
    for release in RELEASES {
        let old = read(&recorded(release).join("capabilities.json"));
        assert_keeps_keys(&old, &new);
        assert_eq!(&commands(&old) - &commands(&new), BTreeSet::new());
    }
    client.shut_down();
}

#[test]
fn the_server_opens_an_old_cache_and_keeps_its_methods() {
    for project in projects() {
        let cached = project_folder(&project.cache(), &project.root());
        std::fs::create_dir_all(&cached).unwrap();
        std::fs::rename(project.path("corpus"), cached.join("archive")).unwrap();
        let report = read(&project.path("report.json"));
        let old = report["findings"].as_array().unwrap().iter().find(|it| it["contract"] == "Ledger").unwrap();
        let file = project.path("src/Ledger.sol");
        let mut client = Client::open_folder(&project.root(), project.options());
        client.open(&file);
        while !client.diagnostics(&file).iter().any(|diagnostic| diagnostic["data"] == old["id"]) {}

        // With a stored corpus the fuzzer may be done before this test looks.
        let has_started = |status: &Value| status["state"] == "fuzzing" || status["state"] == "quiet";
        let status = json!({ "state": "", "contracts": 0, "notFuzzed": 0, "executionsPerSecond": 0, "findings": 0 });
        assert_keeps_keys(&status, &client.status_with(has_started, "status of the fuzzer"));
        let id = json!({ "id": old["id"] });
        assert_eq!(client.request("bellwether/finding", id.clone())["executions"], old["executions"]);
        assert_keeps_keys(&json!({ "title": "", "text": "" }), &client.request("bellwether/trace", id));
        client.notify("bellwether/activeEditor", json!({ "uri": uri(&file) }));
        assert!(client.request("bellwether/coverage", json!({ "uri": uri(&file) })).is_array());
        client.shut_down_while_fuzzing();
    }
}

#[test]
fn the_findings_of_a_fleet_load() {
    let ids = |report: &Value| -> BTreeSet<String> {
        // No release shares a finding with a gas limit, which has format 3 or 5.
        let shared = report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|finding| finding["format"] != 3 && finding["format"] != 5);
        shared.map(|finding| finding["id"].to_string()).collect()
    };
    for project in projects().into_iter().skip(FULLY_SAMPLED).chain([WITH_INPUTS, WITH_CALLBACKS].map(sample)) {
        let new = run(&project, "fuzz . --corpus shared --workers 1 --executions 1 --format json --quiet", 1);
        assert_eq!(ids(&serde_json::from_str(&new).unwrap()), ids(&read(&project.path("report.json"))));
    }
}

#[test]
fn accepted_behaviour_is_still_accepted() {
    for release in &RELEASES[FULLY_SAMPLED..] {
        let accepted = std::fs::read_to_string(recorded("accepted/Fees.sol")).unwrap();
        let project = Project::files(&[("Fees.sol", &accepted.replace("fee = to;", "require(to < 9); fee = to;"))]);
        let git = |words: &str| {
            let words = format!("-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false {words}");
            let output = Command::new("git").args(words.split(' ')).current_dir(project.root()).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        let [.., commit] = ["init", "add .", "commit -m first", "rev-parse HEAD"].map(git);
        project.write("Fees.sol", &accepted);
        let stored = std::fs::read_to_string(recorded(release).join("accepted-1.json")).unwrap();
        let stored = stored.replace("COMMIT", commit.trim()).replace("ROOT", project.root().to_str().unwrap());
        let cached = project_folder(&project.cache(), &project.root());
        std::fs::create_dir_all(&cached).unwrap();
        std::fs::write(cached.join("accepted-1.json"), stored).unwrap();

        let (mut options, file) = (project.options(), project.path("Fees.sol"));
        options["diff.enabled"] = json!(true);
        let mut client = Client::open_folder(&project.root(), options);
        client.open(&file);
        poll_until("the lens of the accepted change", || {
            let lenses = client.request("textDocument/codeLens", json!({ "textDocument": { "uri": uri(&file) } }));
            lenses.to_string().contains("behaviour change accepted")
        });
        client.shut_down_while_fuzzing();
    }
}

#[test]
fn the_report_keeps_the_keys_of_tests_and_annotations() {
    for project in WITH_TESTS.map(sample) {
        let old = read(&project.path("report.json"));
        assert_keeps_keys(&old, &fuzz(&project, "--executions 5000", 1));
        assert_eq!(violations(&old), "");
    }
}

#[test]
fn stored_test_steps_run_without_their_test() {
    for project in WITH_TESTS.map(sample) {
        edit(&project, "test/Sale.t.sol", "sha256(\"sesame\")", "0");
        edit(&project, "test/Sale.t.sol", "function test_buy", "function test_nothing() public {} function unused");
        run(&project, "replay findings/5343c291feac013f.json", 0);
        for file in files(&project.path("corpus")).iter().filter(|it| it.parent().unwrap().ends_with("findings")) {
            std::fs::remove_file(file).unwrap();
        }
        let options = "--contract Sale --executions 2000";
        assert_eq!(fuzz(&project, options, 0)["findings"], json!([]));
        assert_eq!(fuzz(&project, &format!("{options} --corpus corpus"), 1)["findings"][0]["id"], "5343c291feac013f");
    }
}

#[test]
fn generated_tests_can_be_extended_and_pass_after_the_fix() {
    // Except in 95989edc and 743a1c45, a generated contract also runs the test that it inherits.
    for (release, tests) in WITH_TESTS.into_iter().zip([5, 5, 4, 4, 5]) {
        let project = sample(release);
        project.add_copy(&project.path("generated"), "test");
        let output = run(&project, "test findings", 0);
        assert_eq!([" is already in ", " written to "].map(|words| output.matches(words).count()), [2, 1], "{output}");
        assert_eq!(fuzz(&project, "--executions 2000", 1)["tests"]["failed"], 3);

        edit(&project, "src/Meter.sol", " / 2", "");
        if release == "95c7fddc-tests" {
            // Its tests make plain calls, which pass unchanged only if the fix does not revert.
            edit(&project, "src/Meter.sol", "total += amount;", "if (total + amount <= 300) total += amount;");
            edit(&project, "src/Sale.sol", "count > 0", "sold + count < 200");
        } else {
            edit(&project, "src/Meter.sol", "total += amount;", "total += amount; require(total <= 300);");
            edit(&project, "src/Sale.sol", "assert", "require");
        }
        assert_eq!(fuzz(&project, "--executions 2000", 0)["tests"]["passed"], tests);
    }
}

#[test]
fn a_stored_fork_cache_is_read_without_a_request() {
    let node = TcpListener::bind("127.0.0.1:0").unwrap();
    node.set_nonblocking(true).unwrap();
    let project = sample("5e34eea8-fork");
    // The cache names a node's file by a hash of its URL, so the file moves with the node.
    let (old, new) = ("http://127.0.0.1:18547", format!("http://{}", node.local_addr().unwrap()));
    let file = |url: &str| format!("forks/1/nodes/{}.records", hex::encode(&keccak256(format!("{url}/"))[..8]));
    std::fs::rename(project.path(&file(old)), project.path(&file(&new))).unwrap();
    edit(&project, "foundry.toml", old, &new);
    std::fs::rename(project.path("forks"), project.cache().join("forks")).unwrap();
    project.write("bellwether.toml", "cache = '../cache'\nfork.maxRequests = 0");
    assert_eq!(fuzz(&project, "--trust --executions 100", 0)["tests"]["passed"], 1);
    assert!(node.accept().is_err(), "the node was contacted");
}

/// The samples were recorded from Hardhat 2, and have every kind of step.
#[test]
fn a_recording_loads_completely_and_deploys_its_contract() {
    for project in WITH_RECORDING.into_iter().chain(["recording-1"]).map(sample) {
        let file = project.path("bellwether-recordings/npx-hardhat-test.json");
        let written = bellwether_world::recording::Recording::read(&file).unwrap().to_text();
        assert_eq!(serde_json::from_str::<Value>(&written).unwrap(), read(&file));
        let report = fuzz(&project, "--executions 3000", 1);
        assert!(report["findings"].as_array().unwrap().iter().any(|it| it["oracle"] == "assertion"), "{report:#}");
    }
}

#[test]
fn a_finding_and_a_corpus_in_a_recorded_world_replay() {
    for project in WITH_RECORDING.map(sample) {
        let old = read(&project.path("report.json"));
        let finding = format!("findings/{}.json", old["findings"][0]["id"].as_str().unwrap());
        run(&project, &format!("replay {finding}"), 0);
        resume(&project, "--findings again", 1);
        let (old, new) = (read(&project.path(&finding)), read(&project.path(&finding.replace("findings", "again"))));
        for (key, value) in old.as_object().unwrap() {
            let may_change = ["elapsed_ms", "build", "message", "because", "values"].contains(&key.as_str());
            assert!(may_change || new[key] == *value, "{key}: {new:#}");
        }
    }
}
