//! Judges a project's build as its own tool would: with its settings, its scripts and its excluded files.

use super::subject::Subject;
use crate::run_setup::RunSetup;
use bellwether_report::check::CheckOutput;
use bellwether_source::{
    compile::{Build, Compiler, Diagnostic, Severity},
    project::{Layout, Project},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
};

pub(super) struct Builder<'a> {
    pub(super) subject: &'a Subject,
    pub(super) setup: &'a RunSetup,
    /// The subject's project, perhaps without via-IR.
    pub(super) project: &'a Project,
}

impl Builder<'_> {
    /// Compiles the sources and tests. Reports the errors and returns `None` if the edits have broken them.
    pub(super) fn build(&self, result: &mut CheckOutput) -> Option<Arc<Build>> {
        let edited = self.subject.edits.iter().flat_map(|edits| &edits.sources).chain(&self.subject.files);
        let edited = BTreeSet::from_iter(edited.cloned());
        let build = self.judged(|compiler| compiler.comparing(edited.clone()).build_linked(self.project), result)?;
        Some(Arc::new(build))
    }

    /// Compiles the scripts, excluded files and dependencies that the edits affect. forge generates code for all of them.
    pub(super) fn build_rest(&self, result: &mut CheckOutput) {
        let built = BTreeSet::from_iter(self.project.files_and_tests());
        let rest = Vec::from_iter(self.affected_files().into_iter().filter(|file| !built.contains(file)));
        if !rest.is_empty() {
            let compile =
                |mut compiler: Compiler| compiler.build_baseline(self.project, rest.clone(), &BTreeMap::new());
            if let Some(build) = self.judged(compile, result) {
                result.report.add_left_out(&self.subject.name, self.project, &build);
            }
        }
    }

    fn affected_files(&self) -> Vec<PathBuf> {
        let Subject { inputs, edits, files, .. } = self.subject;
        let Some(edits) = edits else {
            // Without a base, a file may be excluded because it does not compile.
            let is_wanted =
                |file: &&PathBuf| !self.project.excluded(file) && (files.is_empty() || files.contains(file));
            return inputs.roots.iter().filter(is_wanted).cloned().collect();
        };
        let has_other_compiler = edits.base.project().is_some_and(|before| before.compiler != self.project.compiler);
        let mut affected = inputs.dependents(|file| has_other_compiler || edits.sources.contains(file));
        if edits.affects_all {
            affected.extend(inputs.roots.iter().map(PathBuf::as_path));
        }
        affected.into_iter().map(Path::to_owned).collect()
    }

    fn judged(&self, compile: impl Fn(Compiler) -> Build, result: &mut CheckOutput) -> Option<Build> {
        let mut build = compile(self.own_compiler());
        let mut broken = self.newly_rejected(&build);
        if broken.is_empty() && !build.failed.is_empty() {
            // They failed on the base too, perhaps for a setting that is given on forge's command line.
            build = compile(self.setup.compiler());
            let edited = self.subject.edits.iter().flat_map(|edits| &edits.sources);
            let edited = edited.filter(|file| !self.project.excluded(file)).map(|file| self.project.relative(file));
            broken = edited.filter(|file| build.failed.contains(file)).collect();
        }
        if self.setup.is_interrupted() {
            return None;
        }
        if broken.is_empty() {
            return Some(build);
        }
        let name = &self.subject.name;
        result.report.add_left_out(name, self.project, &build);
        for warning in denied_warnings(self.project, &build) {
            result.add_denied_warning(name, self.project, warning);
        }
        result.add_broken(name, broken);
        None
    }

    /// Other settings are tried after "stack too deep" only if the project's own are not known, or not used.
    fn own_compiler(&self) -> Compiler {
        // A Hardhat configuration is a program. Only the base can show that it was read correctly.
        let knows_settings = match self.project.layout {
            Layout::Foundry => true,
            Layout::Hardhat => self.subject.edits.is_some(),
            Layout::Plain => false,
        };
        let compiler = self.setup.compiler();
        if knows_settings && self.project.compiler == self.subject.project.compiler {
            compiler.without_fallback()
        } else {
            compiler
        }
    }

    /// The files that fail the build, unless they do so on the base too.
    fn newly_rejected(&self, build: &Build) -> BTreeSet<String> {
        let rejected = rejected_files(self.project, build);
        let Some(edits) = &self.subject.edits else { return rejected };
        let base = &edits.base;
        let lacks_import =
            !base.differences.unknown.is_empty() || base.may_lack_imports() && !self.subject.inputs.are_whole();
        if rejected.is_empty() || lacks_import {
            return rejected;
        }
        let files: BTreeSet<PathBuf> = rejected.iter().map(|file| self.project.root.join(file)).collect();
        match (base.project(), base.compile(&files, self.own_compiler())) {
            (Some(project), Some(before)) => &rejected - &rejected_files(project, &before),
            _ => rejected,
        }
    }
}

fn rejected_files(project: &Project, build: &Build) -> BTreeSet<String> {
    let warned = denied_warnings(project, build).map(|warning| project.relative(&warning.file));
    warned.chain(build.failed.iter().cloned()).collect()
}

fn denied_warnings<'a>(project: &'a Project, build: &'a Build) -> impl Iterator<Item = &'a Diagnostic> {
    build.diagnostics.iter().filter(|diagnostic| {
        let code = diagnostic.code.as_ref().and_then(|code| code.parse().ok());
        diagnostic.severity == Severity::Warning
            && code.is_some_and(|code| project.denies_warning(&diagnostic.file, code))
    })
}
