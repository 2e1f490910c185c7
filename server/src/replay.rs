//! `bellwether replay`: runs a saved finding again, on the current code.

use crate::{baseline::LayoutBaseline, fork_arguments::ForkArguments, output, reported_findings, trust};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_evm::code::Programs;
use bellwether_finding::{Finding, FindingError, NOT_REPLAYED, Saved, describe, trace};
use bellwether_fork::{fork::with_missing_state, panics::Activity};
use bellwether_fuzzer::verdict::{Checked, Skip};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_source::{
    compile::{Build, Compiler, SetupFact, cache_folder},
    project::{Project, read_unicode},
};
use bellwether_upgrade::{Base, LayoutChecks};
use bellwether_world::{
    harness::{Harness, ProxyWorld},
    input::Sequence,
    world::Plans,
};
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Arc,
};

/// Options of `bellwether replay`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The id of a printed finding, or the file that `bellwether fuzz --findings` wrote
    #[arg(value_name = "ID|FINDING.json")]
    file: PathBuf,
    /// The project's folder [default: the one that the finding names, if it is below the current folder]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
    /// Show every call, with the calls inside it: arguments, results, events, and what was read and written
    #[arg(short = 'v', long, visible_alias = "verbose", action = clap::ArgAction::Count)]
    trace: u8,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
}

/// Runs a saved finding again.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let (file, project) = located(&arguments.file, arguments.project.as_deref(), arguments.trust)?;
    let replayed = Replayed::of(&file, project.as_deref(), arguments.trust, &arguments.fork)?;
    let Replayed { saved, harness, sequence, .. } = &replayed;
    let result = replayed.finding(&arguments.file);
    if let Ok(Some(finding)) = result {
        output::line(&format!("still fails: {}:{}: {}", finding.file, finding.lines.line, finding.message));
        if arguments.trace > 0 {
            output::line(finding.trace().trim_end());
        }
        return Ok(ExitCode::SUCCESS);
    }
    if result.is_ok() {
        output::line(&format!("no longer fails: {} at {}:{}", saved.oracle, saved.file, saved.line));
    }
    if arguments.trace > 0 {
        output::line(trace(harness, sequence).trim_end());
    }
    result.map(|_| ExitCode::from(1))
}

/// The file of a finding that is given by its id or its file, and its project's folder if that is known.
pub(crate) fn located(finding: &Path, project: Option<&Path>, trusted: bool) -> Result<(PathBuf, Option<PathBuf>)> {
    if !reported_findings::is_id(finding) {
        return Ok((finding.to_owned(), project.map(Path::to_owned)));
    }
    let (file, root) = reported_findings::find(finding, project.unwrap_or(Path::new(".")), trusted)?;
    Ok((file, Some(root)))
}

/// A saved finding, replayed on the current code.
pub(crate) struct Replayed {
    saved: Saved,
    result: Checked<(), Finding>,
    pub(crate) harness: Arc<Harness>,
    pub(crate) sequence: Sequence,
    pub(crate) project: Project,
}

impl Replayed {
    pub(crate) fn of(file: &Path, project: Option<&Path>, trusted: bool, fork: &ForkArguments) -> Result<Self> {
        let saved = read(file)?;
        let project = open(&saved, file, project, trusted, fork)?;
        Self::on_whole_project(project, saved, file, trusted)
    }

    /// Compiles only the files of the finding's contract and test, unless the same calls no longer fail there: its world may need
    /// contracts that those do not import. `file` names the finding in errors.
    pub(crate) fn of_saved(
        saved: Saved,
        file: &Path,
        project: Option<&Path>,
        trusted: bool,
        fork: &ForkArguments,
    ) -> Result<Self> {
        let project = open(&saved, file, project, trusted, fork)?;
        let suite = saved.suite.iter().map(|(file, _)| file).filter(|file| !Harness::is_recording(file));
        let files = suite.chain([&saved.contract_file]).map(|name| project.root.join(name)).collect();
        let part = Compiler::new(&cache_folder(&project), &project.root, trusted).build_part(&project, files);
        let (replayed, _) =
            with_missing_state(|| Self::on(project.clone(), Arc::new(part), saved.clone(), file, trusted));
        if let Ok(replayed) = replayed
            && matches!(&replayed.result, Checked::Violated(finding) if saved.has_sequence_of(finding))
        {
            return Ok(replayed);
        }
        Self::on_whole_project(project, saved, file, trusted)
    }

    fn on_whole_project(project: Project, saved: Saved, file: &Path, trusted: bool) -> Result<Self> {
        let build = Compiler::new(&cache_folder(&project), &project.root, trusted).build_linked(&project);
        let (replayed, missing) = with_missing_state(|| Self::on(project, Arc::new(build), saved, file, trusted));
        match (replayed?, missing) {
            (replayed, Some(why)) if !replayed.result.is_violated() => {
                bail!("{} was not replayed: {why}", file.display())
            }
            (replayed, _) => Ok(replayed),
        }
    }

    pub(crate) fn id(&self) -> &str {
        &self.saved.id
    }

    /// The finding, or `None` if it is fixed. An inconclusive replay is an error.
    pub(crate) fn finding(&self, file: &Path) -> Result<Option<&Finding>> {
        match &self.result {
            Checked::Violated(finding) => Ok(Some(finding)),
            Checked::Held(()) | Checked::NotApplicable => Ok(None),
            Checked::Skipped(skip) => bail!("{} was not replayed: {skip}", file.display()),
        }
    }

    fn on(project: Project, build: Arc<Build>, saved: Saved, file: &Path, trusted: bool) -> Result<Self> {
        let contract = saved.contract.clone();
        let replayed = Activity::Replaying.run(&contract, || Self::replay(project, build, saved, file, trusted));
        replayed.with_context(|| format!("{} was not replayed, so {contract} is not checked", file.display()))?
    }

    fn replay(project: Project, build: Arc<Build>, saved: Saved, file: &Path, trusted: bool) -> Result<Self> {
        if let Some(file) = saved.files().find(|file| build.failed.contains(*file)) {
            let why = build.diagnostics.first().map_or("", |diagnostic| diagnostic.message.as_str());
            bail!("{file} does not compile: {why}; fix it and replay again");
        }
        let is_gone = |error: FindingError| {
            anyhow!(
                "{}: {error}; if the project is in another folder, name it with --project DIR",
                project.root.display()
            )
        };
        let contract = saved.contract(&build).map_err(is_gone)?;
        let suite = saved.suite(&build).map_err(is_gone)?;
        // The finding may be the failure of a test contract's setup.
        build.record_setup_fact(contract, SetupFact::HasWorked);
        let programs = Arc::new(Programs::of(&build));
        if let Some(recording) = saved.flipped_in() {
            let harness =
                Harness::with_config(build.clone(), programs.clone(), contract, &project.config).or_else(|error| {
                    Harness::recorded_at(&project.root, recording, (&build, &programs), contract).map_err(|_| error)
                });
            let harness = Arc::new(harness?);
            let result = saved.flip_on(&harness, &project);
            let sequence = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
            return Ok(Self { saved, result, harness, sequence, project });
        }
        let harness = match saved.recording() {
            Some(file) => Harness::recorded_at(&project.root, file, (&build, &programs), contract)
                .map_err(|why| anyhow!("the finding cannot be replayed in {file}: {why}"))?,
            None => Harness::with_config(build.clone(), programs, suite.unwrap_or(contract), &project.config)?,
        };
        let harness = match suite {
            None => harness,
            Some(suite) => saved.harness_in(&harness, contract).ok_or_else(|| {
                let (suite, contract) = (&build.contract(suite).name, &saved.contract);
                match &harness.world.setup_failure {
                    Some(why) => anyhow!("the finding cannot be replayed in {suite}: {why}"),
                    None => {
                        anyhow!("setUp() of {suite} no longer creates a {contract}, so the finding cannot be replayed")
                    }
                }
            })?,
        };
        let (harness, checks) = (Arc::new(harness), LayoutChecks::of(&build, &project.config));
        let harness = match saved.proxy_world().map(|world| behind_proxy((&harness, world), &checks, &project, trusted))
        {
            None => harness,
            Some(Checked::Held(proxied)) => Arc::new(proxied),
            Some(other) => {
                let result = other.skip().cloned().map_or(Checked::NotApplicable, Checked::Skipped);
                let sequence = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
                return Ok(Self { saved, result, harness, sequence, project });
            }
        };
        // A layout finding's calls may use getters that were removed with their variables.
        let adapted = (!saved.is_of_layouts()).then(|| saved.adapted(&harness.calls)).transpose();
        let adapted = adapted.map_err(|why| anyhow!("{}: {why}", file.display()))?;
        let sequence = match &adapted {
            Some(adapted) => harness.calls.conform(adapted.sequence.clone()),
            None => Sequence { setup: harness.setup.clone(), transactions: Vec::new() },
        };
        let compared = (sequence.transactions.is_empty() && harness.proxied().is_none())
            .then(|| checks.findings(&harness, &project.config, saved.discovery));
        let result = if let Some(finding) = saved.among(&build, compared.unwrap_or_default()) {
            Checked::Violated(finding)
        } else if let Some(adapted) = &adapted {
            // Switching an oracle off fixes nothing.
            let mut oracles = OracleSet::of(&harness, oracle::all()).under(&project.config);
            saved.replay(&harness, &mut oracles, adapted, |oracles, sequence, violations| {
                saved.identify(&build, violations, |violation| {
                    let level = project.config.level_at(violation.oracle, &violation.place.names(&build));
                    let finding = describe(&harness, oracles, sequence.clone(), violation, level, saved.discovery)?;
                    Ok(finding.under(&project.config))
                })
            })
        } else {
            let result = match upgraded(&saved, &harness, &project, trusted) {
                Err(_) if checks.has_earlier_version(contract) => Checked::Held(()),
                result => result?,
            };
            checks.skips(&harness).pop().filter(|_| !result.is_violated()).map_or(result, Checked::Skipped)
        };
        Ok(Self { saved, result, harness, sequence, project })
    }
}

pub(crate) fn read(file: &Path) -> Result<Saved> {
    let text = read_unicode(file).with_context(|| format!("{} cannot be read", file.display()))?;
    let json = serde_json::from_str(&text).with_context(|| format!("{} is not JSON", file.display()))?;
    Saved::read(&json).with_context(|| file.display().to_string())
}

/// The build of the revision that upgrades start from, if there is one.
fn base_build(harness: &Harness, project: &Project, trusted: bool) -> (LayoutBaseline, Option<Arc<Build>>) {
    let (cache, root) = (cache_folder(project), project.root.clone());
    let compiler = move || Compiler::new(&cache, &root, trusted);
    let mut baseline = LayoutBaseline::configured(project, None);
    let build = baseline.of(project, &harness.build, trusted, compiler, |compile| compile());
    (baseline, build)
}

/// The world behind a proxy that is made from an inferred one.
fn behind_proxy(
    (inferred, world): (&Arc<Harness>, ProxyWorld),
    checks: &LayoutChecks,
    project: &Project,
    trusted: bool,
) -> Checked<Harness, ()> {
    if world != ProxyWorld::FromBase {
        return checks.proxy_world((inferred, world), None, &Plans::default(), &project.config);
    }
    match base_build(inferred, project, trusted) {
        (baseline, Some(build)) => {
            let (programs, name) = (Arc::new(Programs::of(&build)), baseline.name());
            let base = Base { build: &build, programs: &programs, name: &name, is_deployed: baseline.is_deployed };
            checks.proxy_world((inferred, world), Some(base), &Plans::default(), &project.config)
        }
        (baseline, None) if baseline.is_undeployed() => Checked::NotApplicable,
        (baseline, None) => Checked::Skipped(baseline.gap().unwrap_or_else(|| {
            Skip::new(NOT_REPLAYED, "it upgrades from the last commit, and there is none", "run it in a git repository")
        })),
    }
}

/// The storage layout finding, if the layout is still incompatible with the base revision's.
fn upgraded(saved: &Saved, harness: &Arc<Harness>, project: &Project, trusted: bool) -> Result<Checked<(), Finding>> {
    let (baseline, committed) = base_build(harness, project, trusted);
    if baseline.is_undeployed() {
        return Ok(Checked::NotApplicable);
    }
    if let Some(skip) = baseline.gap() {
        return Ok(Checked::Skipped(skip));
    }
    let committed = committed.with_context(|| {
        format!(
            "{}: {} compares with the last commit, and there is none; run it in a git repository",
            project.root.display(),
            saved.oracle
        )
    })?;
    let (programs, name) = (Arc::new(Programs::of(&committed)), baseline.name());
    let base = Base { build: &committed, programs: &programs, name: &name, is_deployed: baseline.is_deployed };
    Ok(match LayoutChecks::compare_with_base(base, harness, &project.config, saved.discovery) {
        Checked::Violated(all) => saved.among(&harness.build, all).map_or(Checked::Held(()), Checked::Violated),
        Checked::Held(()) => Checked::Held(()),
        Checked::NotApplicable => Checked::NotApplicable,
        Checked::Skipped(skip) => Checked::Skipped(skip),
    })
}

/// The finding's project, ready for a build.
fn open(saved: &Saved, file: &Path, given: Option<&Path>, trusted: bool, fork: &ForkArguments) -> Result<Project> {
    let mut project = project_of(saved, file, given, trusted)?;
    fork.configure(&mut project);
    trust::print_warnings(&project);
    Ok(project)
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
