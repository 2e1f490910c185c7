//! A [`ProjectCopy`] is the folder that the benchmark edits. It is in the same place in each run, so that compiled tests are
//! found in the cache.

use crate::{
    client::project::{copy, newest_compiler},
    forge::forge_command,
};
use bellwether_source::{
    compile::{Build, Compiler, WantedCompiler, default_cache, needed_compilers, project_folder},
    project::{FileRole, Project},
};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};

pub(crate) struct ProjectCopy {
    pub(crate) root: PathBuf,
}

impl ProjectCopy {
    /// A fresh copy, without corpus or findings of an earlier run.
    pub(crate) fn new(original: &Path, root: PathBuf) -> Self {
        let stored = fs::read_dir(project_folder(&default_cache(), &root)).into_iter().flatten().flatten();
        let stored = stored.filter(|entry| entry.file_name() != "build").map(|entry| entry.path());
        for folder in stored.chain([root.clone()]).filter(|folder| folder.is_dir()) {
            fs::remove_dir_all(folder).unwrap();
        }
        copy(original, &root);
        Self { root }
    }

    pub(crate) fn project(&self) -> Project {
        Project::load(&self.root).unwrap()
    }

    pub(crate) fn read(&self, file: impl AsRef<Path>) -> String {
        fs::read_to_string(self.root.join(file)).unwrap()
    }

    pub(crate) fn write(&self, file: impl AsRef<Path>, text: &str) {
        let path = self.root.join(file);
        fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, text)).unwrap();
    }

    /// The files with test contracts, their bases and handlers. Mocks are not among them.
    pub(crate) fn test_files(&self) -> Vec<PathBuf> {
        let (project, marks) = (self.project(), ["function test", "function invariant", "function setUp", "Test.sol"]);
        let mut files = project.files_and_tests();
        files
            .retain(|file| project.role(file) == FileRole::Test && marks.iter().any(|it| self.read(file).contains(it)));
        files
    }

    /// Compiles these files without via-IR.
    pub(crate) fn compile(&self, compiler: &mut Compiler, texts: impl Iterator<Item = (PathBuf, String)>) -> Build {
        let mut project = self.project();
        project.compiler.via_ir = false;
        compiler.build_texts(&project, &texts.map(|(path, text)| (path, text.into())).collect())
    }

    /// `forge test --json`, offline and without FFI.
    pub(crate) fn forge(&self) -> Command {
        self.forge_with(&["test", "--json"])
    }

    /// A subcommand of forge, offline and without FFI.
    pub(crate) fn forge_with(&self, subcommand: &[&str]) -> Command {
        let needed = needed_compilers(&self.project(), false, &default_cache());
        let release = |wanted| if let WantedCompiler::Release(it) = wanted { Some(it.to_string()) } else { None };
        let mut versions: Vec<String> = needed.into_iter().filter_map(|needed| release(needed.wanted)).collect();
        if !versions.iter().any(|version| version.starts_with("0.8.")) {
            // Generated tests need a newer compiler than the project has. Online, forge would download it.
            versions.extend(newest_compiler().0.split('+').next().map(str::to_owned));
        }
        let mut forge = forge_command(&self.root, &versions.iter().map(String::as_str).collect::<Vec<_>>());
        forge.args(subcommand).args(["--threads", "1", "--root"]).arg(&self.root).env("FOUNDRY_FFI", "false");
        forge
    }
}

/// The result of each test by `FILE:CONTRACT::TEST`, or forge's output if it ran none.
pub(crate) fn results(mut forge: Command) -> Result<BTreeMap<String, Value>, String> {
    results_in(&forge.output().unwrap())
}

/// The same from a forge that has ended.
pub(crate) fn results_in(output: &Output) -> Result<BTreeMap<String, Value>, String> {
    let text = || String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned();
    // A long invariant campaign prints its progress first.
    let last_line = output.stdout.trim_ascii_end().rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
    let suites: BTreeMap<String, Value> = serde_json::from_slice(last_line).map_err(|_| text())?;
    let tests = suites.iter().flat_map(|(suite, it)| {
        let tests = it["test_results"].as_object().into_iter().flatten();
        tests.map(move |(test, result)| (format!("{suite}::{test}"), result.clone()))
    });
    Some(tests.collect::<BTreeMap<_, _>>()).filter(|tests| !tests.is_empty()).ok_or_else(text)
}
