//! A [`Checkout`] is a copy of one project, and the commands that run on it.

use crate::Arguments;
use anyhow::{Context, Result, ensure};
use bellwether_source::compile::{default_cache, project_folder};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
    time::Instant,
};
use tempfile::TempDir;

pub(crate) struct Checkout<'a> {
    folder: TempDir,
    pub(crate) arguments: &'a Arguments,
}

/// The result of one check.
pub(crate) struct Verdict {
    pub(crate) has_passed: bool,
    pub(crate) seconds: f64,
    /// The time after the working tree was compiled.
    pub(crate) search_seconds: f64,
    /// The messages of the broken rules that are warnings.
    pub(crate) broken_rules: Vec<String>,
    /// The forms of all broken rules, also of hints.
    pub(crate) forms: BTreeSet<String>,
}

impl<'a> Checkout<'a> {
    pub(crate) fn copy(project: &Path, arguments: &'a Arguments) -> Result<Self> {
        let checkout = Self { folder: tempfile::tempdir()?, arguments };
        copy_folder(project, &checkout.root())?;
        Ok(checkout)
    }

    /// Copies a folder into the project, and stages it.
    pub(crate) fn add(&self, folder: &Path, name: &str) -> Result<()> {
        copy_folder(folder, &self.root().join(name))?;
        self.git(&["add", "--force", name]).map(drop)
    }

    pub(crate) fn git(&self, arguments: &[&str]) -> Result<String> {
        let identity = ["-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.org"];
        let output = Command::new("git").args(identity).args(arguments).current_dir(self.root()).output()?;
        ensure!(output.status.success(), "git {arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Compiles the last commit, and keeps a copy of the cache.
    pub(crate) fn warm_up(&self, runs_forge: bool) -> Result<()> {
        self.bellwether(&["fuzz", "--seconds", "1"])?;
        if runs_forge {
            self.time_forge()?;
        }
        copy_folder(&self.cache(), &self.folder.path().join("warm"))
    }

    /// Forgets all that was compiled and found since the warm-up.
    pub(crate) fn restore_cache(&self) -> Result<()> {
        fs::remove_dir_all(self.cache())?;
        copy_folder(&self.folder.path().join("warm"), &self.cache())
    }

    /// Forgets what was found since the warm-up, except the rules of the base.
    pub(crate) fn restore_cache_with_rules(&self) -> Result<()> {
        let (learned, kept) = (self.cache().join("rules"), self.folder.path().join("warm/rules"));
        if learned.exists() {
            let _ = fs::remove_dir_all(&kept);
            copy_folder(&learned, &kept)?;
        }
        self.restore_cache()
    }

    pub(crate) fn forget_rules(&self) {
        let _ = fs::remove_dir_all(self.cache().join("rules"));
        let _ = fs::remove_dir_all(self.folder.path().join("warm/rules"));
    }

    /// Runs the check with `factor` times the work for rules that are not cached, and with other random numbers. Returns the rules
    /// that it has learned, and its report.
    pub(crate) fn check_with_effort(&self, factor: u64, options: &[&str]) -> Result<String> {
        let mut command = self.command(&[&["check", "--format", "json"], options].concat());
        command.env("BELLWETHER_RULE_EFFORT", factor.to_string()).env("BELLWETHER_SEED_STREAM", "1");
        let output = command.env("BELLWETHER_LOG", "bellwether_server::baseline=debug").output()?;
        let log = String::from_utf8_lossy(&output.stderr);
        let learned = String::from_iter(log.lines().filter(|line| line.contains("rules of ")));
        Ok(learned + &String::from_utf8_lossy(&output.stdout))
    }

    /// Runs the check, and prints why it fails.
    pub(crate) fn check(&self, label: &str, options: &[&str]) -> Result<Verdict> {
        let started = Instant::now();
        let output = self.bellwether(&[&["check", "--format", "json"], options].concat())?;
        let seconds = started.elapsed().as_secs_f64();
        let report: Value = serde_json::from_slice(&output.stdout)
            .with_context(|| format!("{label}: {}", String::from_utf8_lossy(&output.stderr)))?;
        let search_seconds = report["elapsed_ms"].as_f64().unwrap_or_default() / 1000.0;
        let has_passed = output.status.success();
        eprintln!(
            "  {label}: {} in {seconds:.1} s ({search_seconds:.1})",
            if has_passed { "passed" } else { "failed" }
        );

        let list = |field: &str| report[field].as_array().into_iter().flatten();
        let is_new =
            |it: &&Value| it.get("known").is_none() && (it["severity"] == "error" || it["severity"] == "warning");
        let opened = list("changes").filter(|change| change["kind"] == "access-opened");
        let broken = Vec::from_iter(list("changes").filter(|change| change["kind"] == "broken-rule"));
        for finding in list("findings").chain(opened).filter(is_new).take(3).chain(broken.iter().copied()) {
            let kind = finding.get("oracle").unwrap_or(&finding["name"]);
            let kind = format!("{} {kind}", finding["severity"]);
            eprintln!("    {kind} {}:{}: {:.200}", finding["file"], finding["line"], finding["message"].to_string());
        }
        list("always_reverts").take(3).for_each(|entry| eprintln!("    always reverts: {:.200}", entry.to_string()));
        list("broken_files").take(3).for_each(|file| eprintln!("    {file} does not compile"));
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let forms = broken.iter().filter_map(|change| text(&change["rule"])).collect();
        let broken_rules = broken.into_iter().filter(is_new).filter_map(|change| text(&change["message"])).collect();
        Ok(Verdict { has_passed, seconds, search_seconds, broken_rules, forms })
    }

    /// The seconds of `forge test`; `None` without forge.
    pub(crate) fn time_forge(&self) -> Result<Option<f64>> {
        let Some(forge) = &self.arguments.forge else { return Ok(None) };
        let started = Instant::now();
        let output = Command::new(forge).arg(self.root()).arg("test").output()?;
        ensure!(String::from_utf8_lossy(&output.stdout).contains("[PASS]"), "forge ran no test: {output:?}");
        Ok(Some(started.elapsed().as_secs_f64()))
    }

    pub(crate) fn root(&self) -> PathBuf {
        self.folder.path().join("project")
    }

    fn cache(&self) -> PathBuf {
        project_folder(&default_cache(), &self.root())
    }

    fn bellwether(&self, arguments: &[&str]) -> Result<Output> {
        Ok(self.command(arguments).output()?)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let own = Path::new(env!("CARGO_BIN_EXE_bellwether"));
        let mut command = Command::new(self.arguments.bellwether.as_deref().unwrap_or(own));
        command.args(arguments).args(["--seed", &self.arguments.seed.to_string()]);
        command.args(self.arguments.workers.map(|workers| format!("--workers={workers}"))).current_dir(self.root());
        command
    }
}

impl Drop for Checkout<'_> {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(self.cache());
    }
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    ensure!(Command::new("cp").arg("-pR").arg(from).arg(to).status()?.success(), "{} cannot be copied", from.display());
    Ok(())
}
