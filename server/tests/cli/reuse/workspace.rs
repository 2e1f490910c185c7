//! A project in a repository, with a compiler that logs its inputs.

use crate::{changed::Repository, support::forge};
use bellwether_source::{
    compile::{Build, Compiler, CompilerEvent, IncrementalCompiler},
    project::{Config, Project},
};
use serde_json::Value;
use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, sync::mpsc, time::Duration};

pub(super) const SOLC: &str = "0.8.37";

pub(super) struct Workspace(pub(super) Repository);

impl Workspace {
    pub(super) fn new(files: &[(&str, &str)]) -> Self {
        let workspace = Self(Repository::new());
        fs::remove_dir_all(workspace.path("")).unwrap();
        files.iter().for_each(|(name, text)| workspace.write(name, text));
        workspace.0.commit();
        let command = forge::forge_command(&workspace.path(""), &[SOLC]);
        let home = command.get_envs().find(|(name, _)| *name == "HOME").unwrap().1.unwrap().display();
        let (solc, inputs) = (format!("'{home}/.svm/{SOLC}/solc-{SOLC}' \"$@\""), workspace.0.path("inputs"));
        fs::create_dir(&inputs).unwrap();
        let logging = format!("tee '{}'/$$ | {solc}", inputs.display());
        let variables = crate::support::shared_solc::environment();
        let exports = String::from_iter(variables.iter().map(|(name, value)| format!("export {name}={value:?}\n")));
        workspace.0.write("solc", &format!("#!/bin/sh\n{exports}[ $1 = --version ] && exec {solc}\n{logging}\n"));
        fs::set_permissions(workspace.0.path("solc"), PermissionsExt::from_mode(0o755)).unwrap();
        workspace
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path("p").join(name)
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        self.0.write(&format!("p/{name}"), text);
    }

    pub(super) fn edit(&self, name: &str, old: &str, new: &str) {
        assert!(self.read(name).contains(old), "{old}");
        self.write(name, &self.read(name).replacen(old, new, 1));
    }

    pub(super) fn project(&self) -> Project {
        let mut project = Project::load(&self.0.path("p")).unwrap();
        project.configure(Config { solc: Some(self.0.path("solc").display().to_string()), ..Config::default() });
        project
    }

    pub(super) fn compiler(&self, trusted: bool) -> Compiler {
        Compiler::new(&self.0.path("cache"), &self.0.path("p"), trusted)
    }

    /// The files for which solc generated code since the last call, each as often as it did.
    pub(super) fn compiled(&self) -> Vec<String> {
        let mut files = Vec::new();
        for path in self.0.path("inputs").read_dir().unwrap().map(|entry| entry.unwrap().path()) {
            let input: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            let selection = input["settings"]["outputSelection"].as_object().unwrap().iter();
            files.extend(selection.filter(|(_, it)| it["*"].to_string().contains("evm.")).map(|it| it.0.clone()));
            fs::remove_file(path).unwrap();
        }
        files.retain(|name| name.ends_with(".sol"));
        files.sort();
        files
    }
}

/// The compiler of the language server.
pub(super) struct Editor(pub(super) IncrementalCompiler, mpsc::Receiver<CompilerEvent>);

impl Editor {
    pub(super) fn open(workspace: &Workspace) -> Self {
        let (send, events) = mpsc::channel();
        Self(IncrementalCompiler::new(workspace.compiler(true), move |event| drop(send.send(event))).unwrap(), events)
    }

    pub(super) fn build(&mut self, workspace: &Workspace) -> Build {
        self.0.build(&workspace.project(), &|| false)
    }

    pub(super) fn complete(&mut self, workspace: &Workspace) -> Build {
        loop {
            let build = self.build(workspace);
            if self.0.in_background().is_none() {
                return build;
            }
            while self.1.recv_timeout(Duration::from_secs(240)).unwrap() != CompilerEvent::Ready {}
        }
    }
}
