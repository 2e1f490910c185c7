//! `bellwether diff`: how a project behaves differently from a git revision.

use crate::{
    baseline::{self, Baseline, first_error_on_disk, without_via_ir},
    deadline::Deadline,
    output,
    reported_changes::ReportedChanges,
    roots::{given_file, project_name},
    run_setup::RunSetup,
    search_arguments::SearchArguments,
};
use anyhow::{Context, Result, bail};
use bellwether_campaign::Campaign;
use bellwether_diff::{DiffReport, focus_on_edits};
use bellwether_fuzzer::{Event, Lines, Options, verdict::Skip};
use bellwether_oracle::oracle;
use bellwether_report::DiffOutput;
use bellwether_source::writes;
use bellwether_source::{compile::Build, project::Project};
use clap::ValueEnum;
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    Text,
    Json,
    Markdown,
    Sarif,
}

/// Options of `bellwether diff`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 no difference found, 1 a difference, 2 could not run, 130 interrupted.")]
pub(crate) struct Arguments {
    /// A project's folder, or a .sol file
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The git revision to compare with [default: the `diff.base` setting, or HEAD]
    #[arg(long, value_name = "REV")]
    base: Option<String>,
    /// Stop after this many seconds; 0 is no limit [default: 60, or no limit with --executions or --until-quiet]
    #[arg(long, value_name = "N")]
    seconds: Option<u64>,
    /// Stop after about this many transactions, on both builds together
    #[arg(long, value_name = "N")]
    executions: Option<u64>,
    /// Stop when each contract has run this many transactions without new coverage [default: a million]
    #[arg(long, value_name = "N", num_args = 0..=1, require_equals = true)]
    until_quiet: Option<Option<u64>>,
    /// Stop at the first difference
    #[arg(long)]
    fail_fast: bool,
    /// Also exit with 1 if something was not checked, such as an edit with an inconclusive result
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    search: SearchArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
    /// Write the result to a file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    if let Some(file) = &arguments.out {
        output::check_file("--out", file)?;
    }
    let setup = RunSetup::open(&arguments.path, &arguments.search, |project| {
        let mut project = without_via_ir(&project);
        // The fuzzers only supply call sequences for the comparison.
        project.configure(oracle::only(|_| false));
        project
    })?;
    let RunSetup { project, interrupted, .. } = &setup;
    let configured = || project.config.diff_base.clone();
    let base = arguments.base.clone().or_else(configured).unwrap_or_else(|| "HEAD".to_owned());
    let commit = baseline::commit(project, &base, arguments.search.trust)?;
    let mut baseline = Baseline::of_commit(project, &base, &commit, arguments.search.trust)?;

    let compiler = || setup.compiler();
    let file = given_file(&arguments.path, project)?;
    let edited = baseline.edited(project).chain(file.clone()).collect();
    let build = Arc::new(compiler().only(file.clone()).comparing(edited).build_linked(project));
    let (before, seed) = (baseline.build_for(project, &build, compiler)?, arguments.search.seed_or_random());
    let mut report = match &before {
        Some(before) => compare(arguments, project, [before, &build], file.as_deref(), seed, interrupted)?,
        None if build.failed.is_empty() => DiffReport::default(),
        None => bail!("the project does not compile: {}; fix that first", first_error_on_disk(project, &build)),
    };
    report.not_compared.extend(baseline.other_files(project, &build, file.as_deref()));
    baseline.missing(&build).iter().for_each(|note| report.skip(Skip::new("package", note, "")));
    for file in &build.failed {
        report.skip(Skip::new("file", format!("{file} does not compile"), "fix its errors"));
    }
    let lacks_base = report.edits.is_empty() && before.is_some_and(|before| !before.failed.is_empty());

    ReportedChanges::of_diff(&report).keep(project);
    let name = project_name(&arguments.path, project);
    let output = DiffOutput::new(&report, &name, &base, seed);
    let text = match arguments.format {
        Format::Text => output.to_text(),
        Format::Markdown => output.to_markdown(),
        Format::Json => format!("{:#}", output.to_json()),
        Format::Sarif => format!("{:#}", output.to_sarif()),
    };
    match &arguments.out {
        Some(file) => {
            writes::write_output(file, &format!("{text}\n")).inspect_err(|_| output::line(&text)).context("--out")?;
        }
        None if matches!(arguments.format, Format::Json | Format::Sarif) => output::verbatim(&text),
        None => output::line(&text),
    }
    Ok(ExitCode::from(match () {
        () if interrupted.load(Ordering::SeqCst) => 130,
        () if report.changes.iter().any(|change| change.ignored.is_none()) => 1,
        () if !output.has_run() || lacks_base => 2,
        () if arguments.strict && !report.not_checked().is_empty() => 1,
        () => 0,
    }))
}

/// Whether a file declares a contract that can be deployed.
fn has_deployable(build: &Build, file: &Path) -> bool {
    build.source_at(file).is_some_and(|source| build.contracts_in(source).any(|contract| contract.is_deployable()))
}

/// The files whose contracts are compared: `file` itself, or its importers if it has no deployable contract.
fn compared_for<'a>(build: &'a Build, file: &Path) -> Vec<&'a str> {
    let Some(asked) = build.source_at(file) else { return Vec::new() };
    if has_deployable(build, file) {
        return vec![&build.source(asked).name];
    }
    let importing = build.sources.iter().zip(build.dependents_of(asked)).filter(|(_, imports)| *imports);
    importing.map(|(source, _)| source.name.as_str()).collect()
}

fn compare(
    arguments: &Arguments,
    project: &Project,
    [before, build]: [&Arc<Build>; 2],
    file: Option<&Path>,
    seed: u64,
    interrupted: &Arc<AtomicBool>,
) -> Result<DiffReport> {
    let (mut contracts, lines) = focus_on_edits(before, build);
    if let Some(files) = file.map(|file| compared_for(build, file)) {
        contracts.retain(|contract| contract.rsplit_once(':').is_some_and(|(file, _)| files.contains(&file)));
    }
    arguments.search.check_contracts(build)?;
    contracts
        .retain(|contract| contract.rsplit_once(':').is_some_and(|(file, name)| arguments.search.selects(file, name)));
    let options = Options {
        workers: arguments.search.workers(),
        seed,
        executions: if contracts.is_empty() { Some(0) } else { arguments.executions },
        until_quiet: arguments.until_quiet.is_some(),
        quiet_after: arguments.until_quiet.flatten().unwrap_or(Options::default().quiet_after),
        targets: lines.into_iter().map(|(file, line)| Lines { file, lines: line..=line }).collect(),
        contracts,
        ..Options::default()
    };
    let (campaign, events) = Campaign::start_with_events(options)?;
    // Start all tasks together, so that the result is deterministic for a seed.
    campaign.set_paused(true);
    campaign.only_compare();
    let is_counted = arguments.executions.is_some() || arguments.until_quiet.is_some();
    let seconds = arguments.seconds.or((!is_counted).then_some(60)).filter(|seconds| *seconds > 0);
    let mut deadline = Deadline::new(seconds.map(Duration::from_secs), interrupted);
    deadline.start_if(true);
    campaign.rebase_until(build, &project.config, 1, deadline.stop());
    campaign.compare(before.clone(), build, || ());
    campaign.set_paused(false);

    let mut problems = Vec::new();
    while !deadline.is_final() {
        match events.recv_timeout(Deadline::TICK) {
            Ok(Event::Quiet { .. }) => break,
            Ok(Event::Undeployable { harness, why, .. }) => {
                problems.push(format!("{}: {why}", harness.compiled().name));
            }
            Ok(Event::Worldless { contract, why, .. }) => {
                problems.push(format!("{}: {why}", build.contract(contract).name));
            }
            Ok(Event::Panicked { contract, report, .. }) => output::panic(&contract, &report),
            _ => {}
        }
        if deadline.has_passed() || arguments.fail_fast && !campaign.diff_report().changes.is_empty() {
            campaign.end();
        }
    }
    campaign.wind_up(Deadline::WIND_UP);
    let mut report = campaign.diff_report();
    for panicked in campaign.panicked() {
        let problem = format!("{}: {}", panicked.name(), panicked.error);
        if !problems.contains(&problem) {
            problems.push(problem);
        }
    }
    problems.into_iter().for_each(|why| report.skip(Skip::new("contract", why, "")));
    Ok(report)
}
