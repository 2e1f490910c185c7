//! Each stored file names its format, and one of a later release is refused and kept.

use super::{WITH_CALLBACKS, WITH_INPUTS, edit, fuzz, read, run, sample};
use crate::{client::project::Project, support::files::files};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs, path::PathBuf};

const RELAY_FINDING: &str = "findings/9bb6fdcf38e7b37f.json";
const REFUSAL: &str = "has format 99, but this release reads formats up to";

/// The standard output and error of a command that has to end with this exit code.
fn output(project: &Project, arguments: &str, code: i32) -> [String; 2] {
    let output = crate::support::executable().args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap())
}

/// Gives the files of `Relay` in a folder the format 99, and returns them.
fn make_newer(project: &Project, folder: &str) -> Vec<(PathBuf, Value)> {
    let mut newer = Vec::new();
    for file in files(&project.path(folder)) {
        let mut json = read(&file);
        if json["contract"] == "Relay" {
            json["format"] = json!(99);
            fs::write(&file, json.to_string()).unwrap();
            newer.push((file, json));
        }
    }
    assert!(!newer.is_empty());
    newer
}

#[test]
fn findings_of_formats_2_to_6_replay() {
    let mut formats = BTreeSet::new();
    for project in [WITH_INPUTS, WITH_CALLBACKS].map(sample) {
        for file in files(&project.path("findings")) {
            run(&project, &format!("replay findings/{}", file.file_name().unwrap().display()), 0);
            formats.insert(read(&file)["format"].as_u64().unwrap());
        }
    }
    assert_eq!(formats, [2, 3, 4, 5, 6].into());
}

#[test]
fn a_stored_sequence_of_65_calls_runs_to_its_end() {
    let project = sample(WITH_INPUTS);
    for file in files(&project.path("corpus")).iter().filter(|file| file.parent().unwrap().ends_with("findings")) {
        fs::remove_file(file).unwrap();
    }
    let report = fuzz(&project, "--contract Stairs --executions 90 --corpus corpus", 1);
    assert_eq!(report["findings"][0]["id"], "cb2a95bcad74310b");
}

#[test]
fn new_files_of_a_corpus_and_a_fleet_name_their_format() {
    let project = sample(WITH_INPUTS);
    fuzz(&project, "--contract PumpV2 --executions 3000 --corpus kept --join ./fleet", 1);
    for folder in ["kept/1", "fleet/1"] {
        let stored = files(&project.path(folder)).into_iter().map(|file| read(&file));
        let formats = BTreeSet::from_iter(stored.map(|json| (json["oracle"].is_string(), json["format"].as_u64())));
        assert_eq!(formats, [(false, Some(2)), (true, Some(4))].into(), "{folder}");
    }
}

#[test]
fn a_newer_finding_is_refused_by_name_and_not_replaced() {
    let project = sample(WITH_INPUTS);
    make_newer(&project, "findings");
    for command in ["replay", "test", "fuzz --baseline"] {
        let [_, errors] = output(&project, &format!("{command} {RELAY_FINDING}"), 2);
        assert!(errors.contains(&format!("{RELAY_FINDING}: {REFUSAL}")), "{command}: {errors}");
    }
    let [_, errors] = output(&project, "fuzz --contract Relay --executions 10 --corpus corpus --findings findings", 1);
    assert!(errors.contains(REFUSAL), "{errors}");
    assert_eq!(read(&project.path(RELAY_FINDING))["format"], 99);
}

#[test]
fn a_newer_finding_in_a_corpus_is_kept_and_never_fixed() {
    let project = sample(WITH_INPUTS);
    edit(&project, "src/Relay.sol", "if (gasleft() < 200_000) dropped++;", "");
    let command = "fuzz --contract Relay --workers 1 --seed 1 --executions 2000 --format json --strict";
    output(&project, command, 0);

    let newer = make_newer(&project, "corpus");
    fs::create_dir(project.path("corpus/7")).unwrap();
    let [report, errors] = output(&project, &format!("{command} --corpus corpus"), 1);
    assert!(errors.contains(REFUSAL) && errors.contains("a corpus of layout 7"), "{errors}");
    let report: Value = serde_json::from_str(&report).unwrap();
    assert!(report["not_checked"].to_string().contains(REFUSAL), "{report:#}");
    for (file, json) in newer {
        assert_eq!(read(&file), json);
    }
}

#[test]
fn findings_and_sequences_with_secrets_or_shared_transactions_replay() {
    let project = sample("95c7fddc-formats");
    project.write(".env", "SAFE_CODE=0x48168fa99cb7e014e77dbf4af79fc5b2a50caac8e820883ea7326f88bc713ac9");
    let mut formats = BTreeSet::new();
    for file in files(&project.path("findings")) {
        run(&project, &format!("replay --trust findings/{}", file.file_name().unwrap().display()), 0);
        formats.insert(read(&file)["format"].as_u64().unwrap());
    }
    assert_eq!(formats, [7, 8].into());

    for file in files(&project.path("corpus")).iter().filter(|file| file.parent().unwrap().ends_with("findings")) {
        fs::remove_file(file).unwrap();
    }
    assert!(files(&project.path("corpus")).iter().any(|file| read(file)["format"] == 4));
    let report = fuzz(&project, "--trust --contract SafeTest --executions 35 --corpus corpus", 1);
    assert_eq!(report["tests"]["failed"], 1);
}

#[test]
fn a_named_acceptance_still_covers_its_change() {
    let repository = crate::base::Repository::of(&[]);
    repository.0.write("src/Fees.sol", &fs::read_to_string(super::recorded("accepted/Fees.sol")).unwrap());
    repository.commit("");
    repository.0.write("src/Fees.sol", &fs::read_to_string(super::recorded("95c7fddc-formats/accepted.txt")).unwrap());
    let text = run(&repository.0, "check --workers 1 --seed 1", 0);
    assert!(text.contains("accepted: src/Fees.sol"), "{text}");
}
