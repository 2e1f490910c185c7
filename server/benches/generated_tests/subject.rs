//! A [`Subject`] is a copy of a project with one patch. Its findings are those that the project does not have without the patch.

use crate::{
    Arguments, cache, campaign, compilers,
    copy::{ProjectCopy, results},
    row::{Row, Test, Version},
};
use anyhow::{Context, Result, ensure};
use bellwether_evm::code::Programs;
use bellwether_finding::Finding;
use bellwether_fuzzer::Options;
use bellwether_source::{compile::Build, project::Project};
use bellwether_testgen::{GeneratedTest, Subject as Origin, TestFiles, host_path, regression_path};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};

pub(crate) struct Subject {
    name: String,
    copy: ProjectCopy,
    patch: PathBuf,
}

/// A test that is in the copy.
struct Written {
    row: usize,
    file: PathBuf,
    name: String,
}

impl Subject {
    pub(crate) fn new(name: &str, project: &Path, patch: &Path) -> Result<Self> {
        let root = cache::cache().join("generated-tests").join(project.file_name().unwrap_or_default());
        Ok(Self { name: name.to_owned(), copy: ProjectCopy::new(project, root), patch: patch.canonicalize()? })
    }

    pub(crate) fn measure(&self, arguments: &Arguments) -> Result<Vec<Row>> {
        let (project, patched) = (self.copy.project(), self.apply(&self.patch, &["--numstat"])?);
        let files = Vec::from_iter(patched.lines().filter_map(|line| line.rsplit('\t').next()));
        let original = campaign::build(&project);
        let mut seen = BTreeSet::from_iter(fuzz(&project, &original, &files, arguments)?.iter().map(|it| bug(it)));
        self.apply(&self.patch, &[])?;
        let mut findings = fuzz(&project, &campaign::build(&project), &files, arguments)?;
        let programs = Arc::new(Programs::of(&original));
        findings
            .retain(|it| !bellwether_diff::fails_on(it, &original, &programs, &project.config) && seen.insert(bug(it)));
        findings.sort_by_key(|finding| finding.level);
        findings.truncate(arguments.per_patch);

        // Each test is measured as the only one. Forge then runs all at once.
        let (mut rows, mut styles) = (Vec::new(), Vec::new());
        let subjects = Vec::from_iter(findings.iter().map(|finding| Origin::nearest(finding, &project)));
        for subject in &subjects {
            let (finding, generated) = (&subject.finding, generate(subject, &project));
            if let (Some(out), Ok((test, _))) = (&arguments.out, &generated) {
                let folder = out.join(&self.name).join(format!("{}-{}", test.name, finding.id));
                fs::create_dir_all(&folder)?;
                for change in &test.changes {
                    fs::write(folder.join(change.path.file_name().unwrap_or_default()), &change.after)?;
                }
            }
            styles.push(generated.as_ref().ok().map(|(_, style)| *style));
            let test = generated.and_then(|(test, style)| {
                Test::of(&test, host_path(finding, &project).is_some(), style == 0).context("it has no function")
            });
            let (oracle, calls) = (finding.violation.oracle, finding.sequence.transactions.len());
            let test = test.map_err(|why| format!("{}: {why}", finding.message));
            rows.push(Row { patch: self.name.clone(), oracle, calls, test });
        }
        let mut written = Vec::new();
        for (row, style) in styles.into_iter().enumerate().filter_map(|(row, style)| Some((row, style?))) {
            let (file, files) = test_files(&subjects[row].finding, &project)?;
            let drafts = files.drafts(&subjects[row], &project)?;
            let test = drafts.get(style).or(drafts.last()).context("no draft")?;
            test.changes.iter().for_each(|change| self.copy.write(&change.path, &change.after));
            written.push(Written { row, file, name: test.name.clone() });
        }
        if !written.is_empty() {
            self.run(&written, Version::Bug, &mut rows)?;
            self.apply(&self.patch, &["--reverse"])?;
            self.run(&written, Version::Original, &mut rows)?;
            for (version, extension) in [(Version::SecondFix, "fix.patch"), (Version::HalfFix, "half.patch")] {
                let patch = self.patch.with_extension(extension);
                if patch.exists() {
                    self.apply(&patch, &[])?;
                    self.run(&written, version, &mut rows)?;
                    self.apply(&patch, &["--reverse"])?;
                }
            }
        }
        Ok(rows)
    }

    /// Runs `git apply`, and returns its output.
    fn apply(&self, patch: &Path, options: &[&str]) -> Result<String> {
        let mut git = Command::new("git");
        // Inside of a repository, git would skip the files of the copy.
        git.current_dir(&self.copy.root).env("GIT_CEILING_DIRECTORIES", cache::cache());
        let output = git.arg("apply").args(options).arg(patch).output()?;
        ensure!(output.status.success(), "the patch does not apply: {}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs the tests under forge, and records those that end otherwise than they should.
    fn run(&self, tests: &[Written], version: Version, rows: &mut [Row]) -> Result<()> {
        let names = Vec::from_iter(tests.iter().map(|it| it.name.as_str())).join("|");
        let mut forge = self.copy.forge_with(&["test", "--json", "--match-test", &format!("^({names})\\b")]);
        forge.env("FOUNDRY_DYNAMIC_TEST_LINKING", "true");
        let results = results(forge);
        for Written { row, file, name } in tests {
            let (file, name) = (format!("{}:", file.strip_prefix(&self.copy.root)?.display()), format!("::{name}()"));
            let fault = match &results {
                Err(output) => Some(output.clone()),
                Ok(all) => match all.iter().find(|(key, _)| key.starts_with(&file) && key.ends_with(&name)) {
                    None => Some("it did not run".to_owned()),
                    Some((_, result))
                        if result["status"] == if version.is_correct() { "Success" } else { "Failure" } =>
                    {
                        None
                    }
                    Some((_, result)) => Some(format!("{} {}", result["status"], result["reason"])),
                },
            };
            if let Ok(test) = &mut rows[*row].test {
                test.faults.insert(version, fault);
            }
        }
        Ok(())
    }
}

/// The findings in the contracts that have code from these files.
fn fuzz(project: &Project, build: &Arc<Build>, files: &[&str], arguments: &Arguments) -> Result<Vec<Arc<Finding>>> {
    ensure!(!build.has_errors(), "the project does not compile: {:?}", build.diagnostics);
    let contracts = build.contracts.iter().filter(|it| {
        let own = build.source(it.source);
        let is_patched = build.imported_by(it.source).iter().any(|id| files.contains(&&*build.source(*id).name));
        is_patched && it.is_deployable() && !own.is_test && !own.foreign
    });
    let contracts = Vec::from_iter(contracts.map(|it| format!("{}:{}", build.source(it.source).name, it.name)));
    ensure!(!contracts.is_empty(), "the patch changes no contract");
    let executions = Some(arguments.executions * contracts.len() as u64);
    let options = Options { contracts, executions, ..campaign::options(build, arguments.seed, 0) };
    Ok(campaign::run(build, &project.config, options).findings)
}

/// What identifies a bug, in any world and wherever a patch moves its code.
fn bug(finding: &Finding) -> [String; 5] {
    let source = finding.harness.build.source(finding.place().source);
    let function = source.semantics.function_name_at(finding.span);
    [finding.violation.oracle, &finding.file, function, finding.span.text(&source.text), &finding.what]
        .map(str::to_owned)
}

/// The file to which the editor adds the test of a finding, and its text.
fn test_files(finding: &Finding, project: &Project) -> Result<(PathBuf, TestFiles)> {
    let path = host_path(finding, project).unwrap_or_else(|| regression_path(finding, project));
    let files = TestFiles::read(&path, project, |path| path.exists().then(|| fs::read_to_string(path)).transpose())?;
    Ok((path, files))
}

/// The test that the editor keeps, and its index among the drafts.
fn generate(subject: &Origin, project: &Project) -> Result<(GeneratedTest, usize)> {
    let (_, files) = test_files(&subject.finding, project)?;
    let drafts = files.drafts(subject, project)?;
    let (test, _) = files.verified(drafts.clone(), subject, project, &mut compilers::compiler(&project.root, true))?;
    let style = drafts.iter().position(|it| *it == test).unwrap_or_default();
    Ok((test, style))
}
