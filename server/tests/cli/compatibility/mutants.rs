//! What a release of `bellwether mutate` wrote still works: ids, suppressions and tests. Its cached verdicts are rebuilt.

use super::{assert_keeps_keys, read, run, sample};
use crate::client::project::Project;
use bellwether_source::compile::project_folder;
use serde_json::Value;

/// Each sample, with the file of its cached verdicts.
const SAMPLES: [(&str, &str); 4] = [
    ("ba83c839-mutants", "mutants-1.json"),
    ("95989edc-mutants", "mutants-2.json"),
    ("743a1c45-mutants", "mutants-2.json"),
    ("95c7fddc-mutants", "mutants-2.json"),
];

fn mutate(project: &Project, options: &str) -> Value {
    let arguments = format!("mutate --trust --workers 1 --seed 1 --format json {options}");
    serde_json::from_str(&run(project, &arguments, 0)).unwrap()
}

fn mutants(report: &Value) -> &[Value] {
    report["files"]["src/Till.sol"]["mutants"].as_array().unwrap()
}

fn with_id<'a>(report: &'a Value, id: &Value) -> &'a Value {
    mutants(report).iter().find(|mutant| mutant["id"] == *id).unwrap_or_else(|| panic!("no mutant has the id {id}"))
}

#[test]
fn mutants_keep_their_ids_suppressions_and_results() {
    for (name, verdicts) in SAMPLES {
        let project = sample(name);
        project.write("bellwether.toml", "cache = '../cache'");
        let cached = project_folder(&project.cache(), &project.root());
        std::fs::create_dir_all(&cached).unwrap();
        std::fs::rename(project.path(verdicts), cached.join(verdicts)).unwrap();
        let old = read(&project.path("report.json"));
        for options in ["--executions 2000", "--executions 0 --fresh"] {
            let new = mutate(&project, options);
            assert_keeps_keys(&old, &new);
            for mutant in mutants(&old) {
                let kept = with_id(&new, &mutant["id"]);
                for field in ["location", "replacement", "status"] {
                    assert_eq!(kept[field], mutant[field], "{options}: {mutant}");
                }
            }
        }
    }
}

#[test]
fn written_tests_still_kill_their_mutants() {
    for (name, _) in SAMPLES {
        let project = sample(name);
        project.add_copy(&project.path("generated"), "test");
        let (old, new) = (read(&project.path("report.json")), mutate(&project, "--executions 0"));
        let gaps = mutants(&old).iter().filter(|mutant| mutant["statusReason"].as_str().unwrap().starts_with("gap"));
        assert_eq!(Vec::from_iter(gaps.map(|gap| &with_id(&new, &gap["id"])["status"])), ["Killed"; 4]);
    }
}
