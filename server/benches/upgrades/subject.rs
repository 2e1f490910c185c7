//! A [`Subject`] is a copy of one upgrade, and the commands that run on it.

use crate::Arguments;
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};
use tempfile::TempDir;

pub(crate) struct Subject<'a> {
    folder: TempDir,
    arguments: &'a Arguments,
}

/// The result of one run.
pub(crate) struct Run {
    /// The errors and warnings that the shipped upgrade does not have.
    pub(crate) findings: Vec<Reported>,
    /// What was not checked of the upgrade.
    skips: Vec<String>,
}

pub(crate) struct Reported(Value);

impl Reported {
    pub(crate) fn is_about_upgrade(&self) -> bool {
        let oracle = self.0["oracle"].as_str().unwrap_or_default();
        self.0.get("proxy").is_some() || ["layout-change", "layout-collision", "slot-collision"].contains(&oracle)
    }
}

impl Run {
    pub(crate) fn print(&self) {
        for Reported(finding) in &self.findings {
            let text = |field: &str| finding[field].as_str().unwrap_or_default();
            let (level, oracle, milliseconds) = (text("severity"), text("oracle"), &finding["elapsed_ms"]);
            println!("    {level}[{oracle}] after {milliseconds} ms: {:.200}", text("message"));
        }
        self.skips.iter().for_each(|skip| println!("    {skip}"));
    }
}

impl<'a> Subject<'a> {
    pub(crate) fn copy(project: &Path, arguments: &'a Arguments) -> Result<Self> {
        let subject = Self { folder: tempfile::tempdir()?, arguments };
        ensure!(Command::new("cp").arg("-R").arg(project).arg(subject.root()).status()?.success(), "cp failed");
        Ok(subject)
    }

    pub(crate) fn has_forge(&self) -> bool {
        self.arguments.forge.is_some()
    }

    pub(crate) fn apply(&self, patch: &Path, options: &[&str]) -> Result<()> {
        let output = Command::new("git").arg("apply").args(options).arg(patch).current_dir(self.root()).output()?;
        ensure!(output.status.success(), "{}: {}", patch.display(), String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    pub(crate) fn fuzz_shipped(&self) -> Result<Run> {
        self.fuzz("shipped.json", &[])
    }

    /// Runs to the end, since the first new finding may be one that the search of the shipped upgrade has only missed.
    pub(crate) fn fuzz_slip(&self) -> Result<Run> {
        self.fuzz("slip.json", &["--baseline", "../shipped.json", "--findings", "../findings"])
    }

    /// Returns whether a test was written.
    pub(crate) fn write_test(&self, Reported(finding): &Reported) -> Result<bool> {
        let file = format!("../findings/{}.json", finding["id"].as_str().context("no id")?);
        let output = self.bellwether(&["test", &file, "--trust"])?;
        if !output.status.success() {
            println!("    {}", String::from_utf8_lossy(&output.stderr).trim());
        }
        Ok(output.status.success())
    }

    /// `None` if forge ran no test.
    pub(crate) fn test_passes(&self) -> Result<Option<bool>> {
        let forge = self.arguments.forge.as_ref().context("no forge")?;
        let output =
            Command::new(forge).arg(self.root()).args(["test", "--match-path", "*.bellwether.t.sol"]).output()?;
        let text = String::from_utf8_lossy(&output.stdout);
        let has_run = text.contains("[PASS]") || text.contains("[FAIL");
        Ok((has_run && !text.contains("] setUp()")).then(|| output.status.success()))
    }

    pub(crate) fn remove_tests(&self) -> Result<()> {
        let tests = self.root().join("test");
        if tests.exists() {
            fs::remove_dir_all(tests)?;
        }
        Ok(())
    }

    fn root(&self) -> PathBuf {
        self.folder.path().join("project")
    }

    fn fuzz(&self, report: &str, options: &[&str]) -> Result<Run> {
        let (seconds, seed) = (self.arguments.seconds.to_string(), self.arguments.seed.to_string());
        let out = format!("../{report}");
        let limits = ["--seconds", &seconds, "--seed", &seed, "--workers", "1"];
        let output =
            self.bellwether(&[&["fuzz", "--trust", "--format", "json", "--out", &out], &limits[..], options].concat())?;
        ensure!(output.status.code().is_some_and(|code| code < 2), "{}", String::from_utf8_lossy(&output.stderr));

        let report = crate::read_json(&self.folder.path().join(report))?;
        let list = |field: &str| report[field].as_array().cloned().unwrap_or_default();
        let is_new =
            |it: &Value| it.get("known").is_none() && (it["severity"] == "error" || it["severity"] == "warning");
        let skips = list("errors").into_iter().filter_map(|error| Some(error["message"].as_str()?.to_owned()));
        Ok(Run {
            findings: list("findings").into_iter().filter(is_new).map(Reported).collect(),
            skips: skips
                .filter(|skip| skip.starts_with("upgrade not") || skip.starts_with("storage layout not"))
                .collect(),
        })
    }

    fn bellwether(&self, arguments: &[&str]) -> Result<Output> {
        let own = Path::new(env!("CARGO_BIN_EXE_bellwether"));
        let program = self.arguments.bellwether.as_deref().unwrap_or(own);
        Ok(Command::new(program).args(arguments).current_dir(self.root()).output()?)
    }
}
