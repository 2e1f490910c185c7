//! A [`Workspace`] is a temporary copy of a project, with a cache that its servers and command lines share.

use super::{edits::Sources, plan::Plan};
use crate::{
    client::project::{Project, copy},
    support::cache::solc_outputs,
};
use bellwether_source::compile::{Build, Compiler};
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

pub(super) struct Workspace<'a> {
    pub(super) plan: &'a Plan<'a>,
    project: Project,
}

impl<'a> Workspace<'a> {
    pub(super) fn new(plan: &'a Plan<'a>) -> Self {
        let workspace = Self { plan, project: Project::files(&[]) };
        workspace.project.add_copy(plan.project, "");
        crate::support::links::symlink(workspace.project.cache(), workspace.beside("bellwether")).unwrap();
        workspace
    }

    pub(super) fn root(&self) -> PathBuf {
        self.project.root()
    }

    /// A path in the root's parent.
    pub(super) fn beside(&self, name: &str) -> PathBuf {
        self.root().with_file_name(name)
    }

    /// The project's own contracts and tests.
    pub(super) fn sources(&self) -> Sources {
        let project = bellwether_source::project::Project::load(&self.root()).unwrap();
        let files = project.files_and_tests();
        files.iter().map(|file| (project.relative(file), fs::read_to_string(file).unwrap())).collect()
    }

    pub(super) fn write(&self, sources: &Sources) {
        sources.iter().for_each(|(file, text)| self.project.write(file, text));
    }

    pub(super) fn executable(&self) -> Command {
        let mut command = Command::new(self.plan.binary);
        command.env("XDG_CACHE_HOME", self.beside("")).env("BELLWETHER_SOLC_OUTPUTS", solc_outputs());
        command.env_remove("FOUNDRY_PROFILE");
        command
    }

    /// Runs a subcommand that must exit with `code`.
    pub(super) fn expect_exit(&self, code: i32, arguments: &[&str]) -> Result<(), String> {
        let output = self.executable().current_dir(self.beside("")).args(arguments).arg("--trust").output().unwrap();
        if output.status.code() == Some(code) {
            return Ok(());
        }
        let text = [output.stderr, output.stdout].concat();
        Err(format!("`bellwether {}` has {}: {}", arguments.join(" "), output.status, String::from_utf8_lossy(&text)))
    }

    /// The findings of `bellwether fuzz` on a file, or on the project if `file` is empty. Each copy of a
    /// bug is one. An error if it cannot run, as when a file does not compile.
    pub(super) fn fuzz(&self, file: &str, executions: u64) -> Result<Vec<Value>, String> {
        let mut command = self.executable();
        // With a trailing slash, the project would get another folder in the corpus than its files.
        let path = if file.is_empty() { self.root() } else { self.root().join(file) };
        command.arg("fuzz").arg(path).arg("--corpus").arg(self.project.cache());
        command.args(["--trust", "--format=json", "--workers=1"]);
        let output = command
            .args([format!("--seed={}", self.plan.seed), format!("--executions={executions}")])
            .output()
            .unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        if !matches!(output.status.code(), Some(0 | 1)) {
            return Err(format!("{} {}", report["errors"], String::from_utf8_lossy(&output.stderr)));
        }
        let mut findings = Vec::new();
        for finding in report["findings"].as_array().into_iter().flatten() {
            for place in finding["places"].as_array().map_or(std::slice::from_ref(finding), Vec::as_slice) {
                let mut copy = finding.clone();
                (copy["file"], copy["line"]) = (place["file"].clone(), place["line"].clone());
                findings.push(copy);
            }
        }
        Ok(findings)
    }

    pub(super) fn build(&self) -> Build {
        let project = bellwether_source::project::Project::load(&self.root()).unwrap();
        Compiler::new(&self.project.cache(), &project.root, true).build_linked(&project)
    }

    /// Succeeds if the finding still fails in the project at `root`.
    pub(super) fn replay(&self, root: &Path, finding: &Value) -> Result<(), String> {
        fs::write(self.beside("finding.json"), finding.to_string()).unwrap();
        self.expect_exit(0, &["replay", "finding.json", "--project", root.to_str().unwrap()])
    }

    /// The ids of the findings in the cache.
    pub(super) fn stored_findings(&self) -> Vec<String> {
        let (mut ids, mut open) = (Vec::new(), self.corpus_folders());
        while let Some(path) = open.pop() {
            open.extend(entries(&path));
            if path.parent().unwrap().ends_with("findings") {
                // The server may be replacing the file.
                let finding: Value = serde_json::from_slice(&fs::read(path).unwrap_or_default()).unwrap_or_default();
                ids.extend(finding["id"].as_str().map(str::to_owned));
            }
        }
        ids.sort();
        ids
    }

    pub(super) fn save_cache(&self) {
        copy(&self.cached_projects(), &self.beside("saved"));
    }

    pub(super) fn restore_cache(&self) {
        self.clear_cache();
        copy(&self.beside("saved"), &self.cached_projects());
    }

    pub(super) fn clear_cache(&self) {
        fs::remove_dir_all(self.cached_projects()).unwrap();
    }

    /// Leaves only the compile cache.
    pub(super) fn clear_corpus(&self) {
        self.corpus_folders().iter().for_each(|folder| fs::remove_dir_all(folder).unwrap());
    }

    fn corpus_folders(&self) -> Vec<PathBuf> {
        let all = entries(&self.cached_projects()).into_iter().flat_map(|project| entries(&project));
        all.filter(|path| path.is_dir() && !path.ends_with("build")).collect()
    }

    fn cached_projects(&self) -> PathBuf {
        self.project.cache().join("projects")
    }
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}
