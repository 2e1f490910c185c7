//! `bellwether replay` and `bellwether test`: replay a saved finding, or write its regression test.

use crate::{baseline::LayoutBaseline, fork_arguments::ForkArguments, output, trust, user_file};
use anyhow::{Context, Result, anyhow, bail};
use bellwether::{
    code::{Programs, predecessor},
    compile::{Compiler, cache_folder},
    corpus::store::{FORM, Kind},
    finding::{
        FileChange, Finding, FindingError, LAST_COMMIT, LayoutChecks, RegressionError, Saved, TestFiles, Verified,
        describe, last_violations, regression_path, trace, upgrade_findings,
    },
    fork::with_missing_state,
    harness::Harness,
    input::Sequence,
    oracle::{self, OracleSet},
    project::{Project, read_any_encoding},
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Arc,
};

/// Options of `bellwether replay`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// A finding, as `bellwether fuzz --findings` wrote it
    #[arg(value_name = "FINDING.json")]
    file: PathBuf,
    /// The project's folder [default: the one that the finding names, if it is below the current folder]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
    /// Show every call, with the calls inside it: arguments, results, events, and what was read and written
    #[arg(long)]
    trace: bool,
    /// Trust the project: allow its `solc` path, its `cache` setting and compilers inside it
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
}

/// Options of `bellwether test`.
#[derive(Debug, clap::Args)]
pub(crate) struct TestArguments {
    /// A finding, or a folder that `bellwether fuzz` wrote with `--findings`, `--corpus` or `--join`
    #[arg(value_name = "FINDING.json|DIR")]
    file: PathBuf,
    /// The project's folder [default: the one that the finding names, if it is below the current folder]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
    /// The file that the test goes to; for a folder of findings, the folder that the tests go to [default: the project's test folder]
    #[arg(long, value_name = "FILE|DIR")]
    out: Option<PathBuf>,
    /// Trust the project: allow its `solc` path, its `cache` setting and compilers inside it
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
}

/// Runs a saved finding again.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let replayed = Replayed::of(&arguments.file, arguments.project.as_deref(), arguments.trust, &arguments.fork)?;
    match &replayed.finding {
        Some(finding) => {
            output::line(&format!("still fails: {}:{}: {}", finding.file, finding.lines.line, finding.message));
            if arguments.trace {
                output::line(finding.trace().trim_end());
            }
            Ok(ExitCode::SUCCESS)
        }
        None => {
            output::line(&format!(
                "no longer fails: {} at {}:{}",
                replayed.saved.oracle, replayed.saved.file, replayed.saved.line
            ));
            if arguments.trace {
                output::line(trace(&replayed.harness, &replayed.sequence).trim_end());
            }
            Ok(ExitCode::from(1))
        }
    }
}

/// A saved finding, replayed on the current code.
struct Replayed {
    saved: Saved,
    finding: Option<Finding>,
    harness: Arc<Harness>,
    sequence: Sequence,
    project: Project,
}

impl Replayed {
    fn of(file: &Path, project: Option<&Path>, trusted: bool, fork: &ForkArguments) -> Result<Self> {
        let saved = read(file)?;
        let mut project = project_of(&saved, file, project, trusted)?;
        fork.configure(&mut project);
        let (replayed, missing) = with_missing_state(|| Self::on(project, saved, file, trusted));
        match (replayed?, missing) {
            (Self { finding: None, .. }, Some(why)) => bail!("{} was not replayed: {why}", file.display()),
            (replayed, _) => Ok(replayed),
        }
    }

    fn on(project: Project, saved: Saved, file: &Path, trusted: bool) -> Result<Self> {
        trust::print_warnings(&project);
        let cache = cache_folder(&project);
        let build = Arc::new(Compiler::new(&cache, &project.root, trusted).build(&project));
        if build.failed.contains(&saved.contract_file) {
            let why = build.diagnostics.first().map_or("", |diagnostic| diagnostic.message.as_str());
            bail!("{} does not compile: {why}; repair it and replay again", saved.contract_file);
        }
        let is_gone = |error: FindingError| {
            anyhow!(
                "{}: {error}; if the project is in another folder, name it with --project DIR",
                project.root.display()
            )
        };
        let contract = saved.contract(&build).map_err(is_gone)?;
        let suite = saved.suite(&build).map_err(is_gone)?;
        let programs = Arc::new(Programs::of(&build));
        let harness = Harness::with_config(build.clone(), programs, suite.unwrap_or(contract), &project.config)?;
        let harness = match suite {
            None => harness,
            Some(suite) => saved.harness_in(&harness, contract).ok_or_else(|| {
                let (suite, contract) = (&build.contract(suite).name, &saved.contract);
                anyhow!("setUp() of {suite} no longer creates a {contract}, so the finding cannot be replayed")
            })?,
        };
        let harness = Arc::new(harness);
        // A layout finding's calls may use getters that were removed with their variables.
        let sequence = match saved.is_of_layouts() {
            true => Sequence { setup: harness.setup.clone(), transactions: Vec::new() },
            false => saved.sequence(&harness.calls).with_context(|| file.display().to_string())?,
        };
        let mut oracles = OracleSet::of(&harness, oracle::enabled(&project.config));
        let violations = last_violations(&harness, &mut harness.executor(), &mut oracles, &sequence);
        let checks = LayoutChecks::of(&build, &project.config);
        let compared =
            sequence.transactions.is_empty().then(|| checks.findings(&harness, &project.config, saved.discovery));
        let finding = if let Some(finding) = compared.into_iter().flatten().find(|finding| finding.id == saved.id) {
            Some(finding)
        } else if saved.is_of_layouts() {
            match upgraded(&saved, &harness, &project, trusted) {
                Err(_) if checks.has_earlier_version(contract) => None,
                result => result?,
            }
        } else {
            saved.identify(&build, &violations, |violation| {
                let level = project.config.level_at(violation.oracle, &violation.place.names(&build));
                describe(&harness, &mut oracles, sequence.clone(), violation, level, saved.discovery).ok()
            })
        };
        Ok(Self { saved, finding, harness, sequence, project })
    }
}

fn read(file: &Path) -> Result<Saved> {
    let text = read_any_encoding(file).with_context(|| format!("{} cannot be read", file.display()))?;
    let json = serde_json::from_str(&text).with_context(|| format!("{} is not JSON", file.display()))?;
    Saved::read(&json).with_context(|| file.display().to_string())
}

/// The storage layout finding, if the layout is still incompatible with the last commit's.
fn upgraded(saved: &Saved, harness: &Arc<Harness>, project: &Project, trusted: bool) -> Result<Option<Finding>> {
    let (cache, root) = (cache_folder(project), project.root.clone());
    let compiler = move || Compiler::new(&cache, &root, trusted);
    let committed = LayoutBaseline::default()
        .of(project, &harness.build, trusted, compiler, |compile| compile())
        .with_context(|| {
            format!(
                "{}: {} compares with the last commit, and there is none; run it in a git repository",
                project.root.display(),
                saved.oracle
            )
        })?;
    let contract =
        predecessor(&committed, &harness.build, harness.contract).map_or_else(|| saved.contract(&committed), Ok)?;
    let programs = Arc::new(Programs::of(&committed));
    let before = Harness::with_config(committed, programs, contract, &project.config)?;
    let level = project.config.level(saved.oracle);
    let findings = upgrade_findings(&before, harness, LAST_COMMIT, level, saved.discovery);
    Ok(findings.into_iter().find(|finding| finding.id == saved.id))
}

/// Opens the project given by `--project`, or else the one that the finding names. The latter must be under the current
/// folder, so that an untrusted file cannot choose which folder is read and compiled.
fn project_of(saved: &Saved, file: &Path, given: Option<&Path>, trusted: bool) -> Result<Project> {
    if let Some(folder) = given {
        return trust::open(folder, trusted);
    }
    let here =
        std::env::current_dir().and_then(|here| here.canonicalize()).context("the current folder cannot be found")?;
    let is_below = |folder: &Path| folder.canonicalize().is_ok_and(|folder| folder.starts_with(&here));
    let refused = || {
        anyhow!(
            "{}: its project {:?} is not below the current folder; say where the project is with --project DIR",
            file.display(),
            saved.project
        )
    };
    let named = Path::new(&saved.project);
    if !is_below(named) {
        return Err(refused());
    }
    let project = trust::open(named, trusted)?;
    // A folder without a configuration may belong to a project further up.
    if is_below(&project.root) { Ok(project) } else { Err(refused()) }
}

/// Writes the regression test of a saved finding, or of each one in a folder.
pub(crate) fn write_test(arguments: &TestArguments) -> Result<ExitCode> {
    let named = &arguments.file;
    if !named.is_dir() {
        let replayed = Replayed::of(named, arguments.project.as_deref(), arguments.trust, &arguments.fork)?;
        let Some(finding) = &replayed.finding else {
            bail!("{}: the finding no longer fails, so there is nothing to write a test for", named.display());
        };
        write_test_of(finding, &replayed.project, arguments.out.as_deref(), arguments.trust)?;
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
                let Some(finding) = &replayed.finding else {
                    output::line(&format!("{}: the finding no longer fails, so no test is written", file.display()));
                    return Ok(());
                };
                let name = regression_path(finding, &replayed.project);
                let out = arguments.out.as_ref().map(|folder| folder.join(name.file_name().unwrap_or_default()));
                write_test_of(finding, &replayed.project, out.as_deref(), arguments.trust)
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

/// Adds a finding's regression test to `out` or, by default, to a file in the project's test folder.
fn write_test_of(finding: &Finding, project: &Project, out: Option<&Path>, trusted: bool) -> Result<()> {
    let path = match out {
        Some(path) => std::path::absolute(path)?,
        None => regression_path(finding, project),
    };
    if out.is_none() && !project.may_write_test(&path) {
        return Err(RegressionError::Outside { path }.into());
    }
    let files = TestFiles::read(&path, project, |path| {
        user_file::read(path).map_err(|why| {
            anyhow!(
                "{} {why}, so no test can be added to it; repair it, move it away, or name another file with --out",
                path.display()
            )
        })
    })?;
    let drafts = files.drafts(finding, project)?;
    if let Some(twin) = drafts.iter().find(|draft| draft.changes.is_empty()) {
        output::line(&format!("{} is already in {}", twin.name, path.display()));
        return Ok(());
    }
    let mut compiler = Compiler::new(&cache_folder(project), &project.root, trusted);
    let verified = files.verified(drafts, finding, project, &mut compiler);
    let (test, verified) = verified.with_context(|| format!("finding {}", finding.id))?;
    // The support file comes first: without it the test would break the project's build.
    for FileChange { path, after, .. } in test.changes.iter().rev() {
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder).with_context(|| format!("{} cannot be made", folder.display()))?;
        }
        user_file::write(path, after).with_context(|| format!("{} cannot be written", path.display()))?;
    }
    output::line(&format!("{} written to {}", test.name, path.display()));
    if let Verified::NotRun(why) = verified {
        output::line(&format!("{} was not run: {why}; run `forge test` to see it fail", test.name));
    }
    Ok(())
}
