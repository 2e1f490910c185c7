//! `--forge PROGRAM`: writes the regression test of each reported bug, and runs it under forge before and after the real fix.

use crate::{Finding, Runs, project::Bug, support::report::line};
use serde_json::Value;
use std::{collections::BTreeMap, error::Error, fs, path::Path, process::Command};

/// Whether each test function passes, by its name.
type Results = BTreeMap<String, bool>;

impl Runs<'_> {
    /// Prints a row for each of the bugs that has a finding. The tests stay in a folder beside the copy.
    pub(super) fn judge_tests(&self, forge: &Path, bugs: &[&Bug], findings: &[Finding]) -> Result<(), Box<dyn Error>> {
        let mut tests = Vec::new();
        for bug in bugs {
            let Some(finding) = findings.iter().find(|finding| self.is_of_rule(finding, bug)) else { continue };
            let output = self.command(&format!("test {} --trust --fuzz", finding.id)).output()?;
            let printed = String::from_utf8_lossy(&output.stdout);
            match printed.lines().find_map(|line| line.split_once(" written to ")) {
                Some((name, _)) => tests.push((bug, name.to_owned())),
                None => line(&format!("  {}: no test: {}", bug.id, String::from_utf8_lossy(&output.stderr).trim())),
            }
        }
        if tests.is_empty() {
            return Ok(());
        }
        let kept = self.copy.with_extension("tests").join(&bugs[0].id);
        let _ = fs::remove_dir_all(&kept);
        copy_generated(&self.copy, &kept)?;
        let with_bug = self.run_forge(forge)?;
        self.stage(self.edits(bugs, true))?;
        copy_generated(&kept, &self.copy)?;
        let with_fix = self.run_forge(forge)?;

        for (bug, name) in tests {
            for name in [name.clone(), name.replacen("test_", "testFuzz_", 1)] {
                let Some(passes) = with_bug.get(&name) else { continue };
                let colour = |passes: bool| if passes { "green" } else { "red" };
                let fixed = colour(with_fix.get(&name) == Some(&true));
                line(&format!("  {}: {name} is {} with the bug, and {fixed} with the fix", bug.id, colour(*passes)));
            }
        }
        line(&format!("  the tests are in {}", kept.display()));
        Ok(())
    }

    fn run_forge(&self, forge: &Path) -> Result<Results, Box<dyn Error>> {
        let arguments = ["test", "--json", "--match-path", "*.bellwether.t.sol"];
        let output = Command::new(forge).arg(&self.copy).args(arguments).output()?;
        let suites: BTreeMap<String, Value> = serde_json::from_slice(&output.stdout)
            .map_err(|_| format!("forge ran no test: {}", String::from_utf8_lossy(&output.stderr)))?;
        let results = suites.values().filter_map(|suite| suite["test_results"].as_object()).flatten();
        let name = |signature: &str| signature.split('(').next().unwrap_or_default().to_owned();
        Ok(results.map(|(signature, result)| (name(signature), result["status"] == "Success")).collect())
    }
}

/// Copies the files that Bellwether has written below a folder.
fn copy_generated(from: &Path, to: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(from)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default();
        if path.is_dir() {
            copy_generated(&path, &to.join(name))?;
        } else if name.to_string_lossy().contains(".bellwether.") {
            fs::create_dir_all(to)?;
            fs::copy(&path, to.join(name))?;
        }
    }
    Ok(())
}
