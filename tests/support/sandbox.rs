//! A temporary project built from an inline fixture. It shares solc processes with other tests, but no compiled files.

use super::compilers::compiler;
use bellwether_source::{
    compile::{Build, Compiler, default_cache, project_folder},
    project::Project,
};
use std::{path::PathBuf, sync::Arc};

/// A temporary project, deleted on drop.
pub struct Sandbox {
    folder: tempfile::TempDir,
    compiler: Compiler,
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // Absent if nothing was compiled.
        let _ = std::fs::remove_dir_all(self.compiled_files());
    }
}

impl Sandbox {
    /// Creates the files of a fixture, in which a `//- path` line starts each file.
    pub fn new(tree: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let solc = default_cache().join("solc");
        std::fs::create_dir_all(&solc).unwrap();
        let cache = folder.path().join("cache");
        std::fs::create_dir_all(&cache).unwrap();
        super::links::symlink(solc, cache.join("solc")).unwrap();
        let root = folder.path().join("project");
        std::fs::create_dir_all(&root).unwrap();
        let sandbox = Self { compiler: compiler(&root, true), folder };
        for file in tree.split("//- ").skip(1) {
            let (path, text) = file.split_once('\n').unwrap();
            sandbox.write(path.trim(), text);
        }
        sandbox
    }

    /// One file, `A.sol`, for the newest compiler.
    pub fn single(contract: &str) -> Self {
        Self::new(&format!("//- A.sol\n// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n{contract}"))
    }

    /// Simulates a restart: a new compiler with the same cache.
    pub fn restart(&mut self) {
        self.compiler = compiler(&self.root(), true);
    }

    /// Simulates a restart in an untrusted workspace.
    pub fn distrust(&mut self) {
        self.compiler = compiler(&self.root(), false);
    }

    /// The folder of the project's compiled files.
    pub fn compiled_files(&self) -> PathBuf {
        project_folder(&default_cache(), &self.root())
    }

    /// A private cache, for tests that start solc processes of their own.
    pub fn cache(&self) -> PathBuf {
        self.folder.path().join("cache")
    }

    pub fn root(&self) -> PathBuf {
        self.folder.path().join("project")
    }

    pub fn write(&self, path: &str, text: &str) {
        let path = self.root().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    pub fn project(&self) -> Project {
        Project::load(&self.root()).unwrap()
    }

    /// Compiles the current files, except the tests affected by a change.
    pub fn build_before_tests(&mut self) -> Arc<Build> {
        let project = self.project();
        Arc::new(self.compiler.build_before_tests(&project))
    }

    /// Compiles the current files.
    pub fn build(&mut self) -> Arc<Build> {
        let project = self.project();
        Arc::new(self.compiler.build(&project))
    }
}
