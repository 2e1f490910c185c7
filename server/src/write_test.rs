//! `bellwether test`: writes the regression test of a saved finding, and finishes it once the finding is fixed.

use crate::{
    fork_arguments::ForkArguments,
    output,
    replay::{Replayed, located, read},
    reported_findings::is_id,
    written_tests::WrittenTest,
};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_finding::Finding;
use bellwether_fork::panics::Activity;
use bellwether_search::corpus::store::{FORM, Kind};
use bellwether_source::{
    compile::{Compiler, cache_folder},
    project::Project,
    writes::{self, FileChange},
};
use bellwether_testgen::{Finished, RegressionError, Subject, TestFiles, Verified, finish, host_path, regression_path};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::ExitCode,
};

const NO_FUZZ_TEST: &str =
    "that needs forge-std, and an amount that can vary while the rest of the test stays the same";

/// Options of `bellwether test`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The id of a printed finding, its file, or a folder that `bellwether fuzz` wrote with `--findings`, `--corpus` or `--join`
    #[arg(value_name = "ID|FINDING.json|DIR")]
    file: Option<PathBuf>,
    /// The project's folder [default: the one that the finding names, if it is below the current folder]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
    /// The file that the test goes to; for a folder of findings, the folder that the tests go to [default: the project's test folder]
    #[arg(long, value_name = "FILE|DIR")]
    out: Option<PathBuf>,
    /// Add the test to your own test contract, or finish it there after the fix
    #[arg(long, conflicts_with = "out")]
    in_place: bool,
    /// Also write a fuzz test that varies an amount, if the bug shows for many amounts
    #[arg(long)]
    fuzz: bool,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
}

/// Writes the regression test of a saved finding, or of each one in a folder.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let Some(named) = arguments.file.as_ref().filter(|file| file.exists() || file.extension().is_some() || is_id(file))
    else {
        bail!(
            "`bellwether test` writes the regression test of a printed id, or of a FINDING.json that `bellwether fuzz --findings DIR` saved; \
             to run your own tests, use `bellwether fuzz --match-test REGEX -v`"
        );
    };
    let writer = TestWriter {
        in_place: arguments.in_place,
        adds_fuzz_test: arguments.fuzz,
        trusted: arguments.trust,
        say: output::line,
    };
    if !named.is_dir() {
        let (file, project) = located(named, arguments.project.as_deref(), arguments.trust)?;
        let replayed = Replayed::of(&file, project.as_deref(), arguments.trust, &arguments.fork)?;
        match replayed.finding(named)? {
            Some(finding) => writer.write(finding, &replayed.project, arguments.out.as_deref())?,
            None if writer.finish(&replayed)? => {}
            None => bail!("{}: the finding no longer fails, so there is nothing to write a test for", named.display()),
        }
        return Ok(ExitCode::SUCCESS);
    }
    let files = findings_in(named).with_context(|| format!("{} cannot be read", named.display()))?;
    if files.is_empty() {
        bail!(
            "{}: no FINDING.json in this folder; name a folder that `bellwether fuzz --findings` wrote",
            named.display()
        );
    }
    let mut failed = false;
    for file in files {
        let written =
            Replayed::of(&file, arguments.project.as_deref(), arguments.trust, &arguments.fork).and_then(|replayed| {
                let Some(finding) = replayed.finding(&file)? else {
                    if !writer.finish(&replayed)? {
                        output::line(&format!(
                            "{}: the finding no longer fails, so no test is written",
                            file.display()
                        ));
                    }
                    return Ok(());
                };
                let name = regression_path(finding, &replayed.project);
                let out = arguments.out.as_ref().map(|folder| folder.join(name.file_name().unwrap_or_default()));
                writer.write(finding, &replayed.project, out.as_deref())
            });
        if let Err(error) = written {
            output::error(&error);
            failed = true;
        }
    }
    Ok(if failed { ExitCode::from(2) } else { ExitCode::SUCCESS })
}

/// The candidate finding files in a folder, in a stable order. For a corpus or fleet folder, returns one file per
/// finding id, preferring a shrunk record.
fn findings_in(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = json_files(folder)?;
    let contracts = std::fs::read_dir(folder.join(FORM)).into_iter().flatten().flatten();
    let folders = contracts.map(|contract| contract.path().join(Kind::Finding.folder())).filter(|it| it.is_dir());
    let mut by_id: BTreeMap<String, Vec<(bool, PathBuf)>> = BTreeMap::new();
    for file in folders.map(|folder| json_files(&folder)).collect::<Result<Vec<_>, _>>()?.concat() {
        match read(&file) {
            Ok(saved) => by_id.entry(saved.id).or_default().push((saved.shrunk, file)),
            // Keep the unreadable file, so that its replay reports the error.
            Err(_) => files.push(file),
        }
    }
    files.extend(by_id.into_values().filter_map(|records| Some(records.into_iter().max()?.1)));
    Ok(files)
}

fn json_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "json") {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Writes regression tests to disk.
pub(crate) struct TestWriter {
    /// Whether a test goes to the user's own test contract, if that sets up its world.
    pub(crate) in_place: bool,
    pub(crate) adds_fuzz_test: bool,
    pub(crate) trusted: bool,
    /// Prints a line about what was written.
    pub(crate) say: fn(&str),
}

impl TestWriter {
    /// Adds a finding's regression test to `out` or, by default, to a file in the project's test folder.
    pub(crate) fn write(&self, finding: &Finding, project: &Project, out: Option<&Path>) -> Result<()> {
        let written = Activity::WritingTest.run(&finding.contract, || self.draft_and_save(finding, project, out));
        written.with_context(|| format!("finding {} of {}", finding.id, finding.contract))?
    }

    /// Pins what the fixed code does in the test of a finding. Returns whether the finding has a test.
    fn finish(&self, replayed: &Replayed) -> Result<bool> {
        let project = &replayed.project;
        let mut tests = WrittenTest::all(project).into_iter().filter(|test| test.finding == replayed.id());
        let found = tests
            .find_map(|test| Some((writes::read(&test.path).ok()??, test)).filter(|(text, test)| test.is_in(text)));
        let Some((text, test)) = found else { return Ok(false) };
        let (name, file) = (&test.name, project.relative(&test.path));
        if !test.is_unedited_in(&text) {
            (self.say)(&format!(
                "the finding no longer fails; {name} in {file} has changed since it was written, so it is left as it is"
            ));
            return Ok(true);
        }
        let mut compiler = Compiler::new(&cache_folder(project), &project.root, self.trusted);
        let finished = Activity::WritingTest.run(&test.contract, || {
            finish(&replayed.harness, (&test.path, &text), name, &test.others(project), project, &mut compiler)
        })?;
        match finished.map_err(|why| anyhow!("{name} in {file} cannot be finished: {why}"))? {
            Finished::AsItIs => (self.say)(&format!("the finding no longer fails, and {name} passes as it is")),
            Finished::Pinned { behaviour, .. } if !self.in_place && !file.ends_with(".bellwether.t.sol") => {
                (self.say)(&format!("the fixed code {behaviour}; with --in-place, {name} in {file} expects that"));
            }
            Finished::Pinned { text: after, name: new_name, behaviour } => {
                writes::save(&[FileChange { path: test.path.clone(), before: Some(text), after }])?;
                (self.say)(&format!("the fixed code {behaviour}; {name} in {file} now expects that, and passes"));
                if new_name != *name {
                    (self.say)(&format!("its name is now {new_name}"));
                }
            }
        }
        Ok(true)
    }

    fn draft_and_save(&self, finding: &Finding, project: &Project, out: Option<&Path>) -> Result<()> {
        let subject = Subject::nearest(finding, project);
        let finding = &subject.finding;
        let host = host_path(finding, project);
        let path = match out {
            Some(path) => std::path::absolute(path)?,
            None => host.clone().filter(|_| self.in_place).unwrap_or_else(|| regression_path(finding, project)),
        };
        if out.is_none() && !project.may_write_test(&path) {
            return Err(RegressionError::Outside { path }.into());
        }
        let text = writes::read(&path).ok().flatten().filter(|_| !self.adds_fuzz_test).unwrap_or_default();
        let is_written = |test: &WrittenTest| test.finding == finding.id && test.path == path && test.is_in(&text);
        if let Some(earlier) = WrittenTest::all(project).into_iter().find(is_written) {
            (self.say)(&format!("{} is already in {}", earlier.name, path.display()));
            return Ok(());
        }
        let files = TestFiles::read(&path, project, |path| {
            writes::read(path).map_err(|why| {
                anyhow!(
                    "{} {why}, so no test can be added to it; fix it, move it away, or name another file with --out",
                    path.display()
                )
            })
        })?;
        let with_fuzz_test = files.clone().with_fuzz_test();
        let fuzz_drafts = with_fuzz_test.drafts(&subject, project).ok();
        let has_fuzz_test = fuzz_drafts.is_some();
        let (drafts, files) = match fuzz_drafts.filter(|_| self.adds_fuzz_test) {
            Some(drafts) => (drafts, with_fuzz_test),
            None => match files.drafts(&subject, project) {
                Err(error @ RegressionError::AlreadyFails { .. }) => {
                    (self.say)(&error.to_string());
                    return Ok(());
                }
                drafts => (drafts?, files),
            },
        };
        if self.adds_fuzz_test && !has_fuzz_test {
            (self.say)(&format!("finding {} gets no fuzz test: {NO_FUZZ_TEST}", finding.id));
        }
        if let Some(twin) = drafts.iter().find(|draft| draft.changes.is_empty()) {
            (self.say)(&format!("{} is already in {}", twin.name, path.display()));
            return Ok(());
        }
        let mut compiler = Compiler::new(&cache_folder(project), &project.root, self.trusted);
        let verified = files.verified(drafts, &subject, project, &mut compiler);
        let (test, verified) = verified.with_context(|| format!("finding {}", finding.id))?;
        writes::save(&test.changes)?;
        (self.say)(&format!("{} written to {}", test.name, path.display()));
        WrittenTest::new(finding, path.clone(), &test.name, &test.changes[0].after).store(project);
        subject.note(test.is_edit).iter().for_each(|note| (self.say)(note));
        match (has_fuzz_test, self.adds_fuzz_test) {
            (true, true) => (self.say)("a fuzz test beside it varies the amount"),
            (true, false) => {
                (self.say)(&format!("`bellwether test {} --fuzz` adds a fuzz test that varies the amount", finding.id));
            }
            (false, _) => {}
        }
        if let Some(host) = host.filter(|host| *host != path && out.is_none()) {
            (self.say)(&format!("with --in-place, the test is one function in {}", project.relative(&host)));
        }
        if verified == Verified::RedAtTheseAddresses {
            (self.say)(&format!(
                "{} holds an address, so it may fail for another reason if the setup deploys one more contract",
                test.name
            ));
        }
        if let Verified::NotRun(why) = verified {
            let command = project.test_command(&test.name);
            (self.say)(&format!("{} was not run: {why}; run `{command}` to see it fail", test.name));
        }
        project.test_runner_note().into_iter().for_each(|note| (self.say)(note));
        Ok(())
    }
}
