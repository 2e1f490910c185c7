//! `bellwether mutate`: which changes of the code the project's tests miss.

use crate::{
    baseline::{self, first_error_on_disk, without_via_ir},
    fuzz::changed_since,
    output,
    roots::{given_file, project_name},
    run_setup::RunSetup,
    search_arguments::SearchArguments,
};
use anyhow::{Context, Result, bail};
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Lines;
use bellwether_mutate::{
    self as mutate, Mutant, MutateError, Mutation, Options, Outcome, Results, Stage, WrittenTests,
};
use bellwether_report::{MutationOutput, SurvivorListing};
use bellwether_source::writes;
use bellwether_source::{
    compile::{Build, cache_folder, project_folder},
    project::Project,
};
use clap::ValueEnum;
use parking_lot::Mutex;
use std::{
    io::IsTerminal,
    path::PathBuf,
    process::ExitCode,
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

/// The default budget for the search of one survivor. Heuristic.
pub(crate) const EXECUTIONS: u64 = 30_000;
/// How often progress is logged if standard error is not a terminal: within one stage, and between two.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
const STAGE_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    Text,
    /// Stryker's mutation-testing-report
    Json,
    Sarif,
}

/// Options of `bellwether mutate`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit code: 0 it ran, 1 the score is below --min-score, 2 could not run or score, 130 interrupted."
)]
pub(crate) struct Arguments {
    /// A project's folder, or a .sol file
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Mutate only the lines that changed since this git revision
    #[arg(long, visible_alias = "base", value_name = "REV")]
    since: Option<String>,
    /// Run only the mutant with this id; can be repeated
    #[arg(long, value_name = "ID")]
    mutant: Vec<String>,
    /// Write tests that pass now and kill the survivors
    #[arg(long)]
    write_tests: bool,
    /// Add the tests to your own test contracts, where those set up their world
    #[arg(long, requires = "write_tests")]
    in_place: bool,
    /// Exit with 1 if the tests kill less than this percentage of the mutants
    #[arg(long, value_name = "PERCENT", value_parser = percentage)]
    min_score: Option<f64>,
    /// Stop after this many seconds; the next run resumes [default: no limit]
    #[arg(long, value_name = "N")]
    seconds: Option<u64>,
    /// Search each survivor for about this many transactions; 0 skips the search
    #[arg(long, value_name = "N", default_value_t = EXECUTIONS)]
    executions: u64,
    /// Neither use nor keep stored results
    #[arg(long)]
    fresh: bool,
    #[command(flatten)]
    search: SearchArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
    /// Write the result to a file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Also write the result as one self-contained HTML page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

fn percentage(text: &str) -> Result<f64, &'static str> {
    text.parse().ok().filter(|it| (0.0..=100.0).contains(it)).ok_or("give a number from 0 to 100")
}

/// The file that keeps a project's results between runs.
pub(crate) fn store_path(project: &Project) -> PathBuf {
    project_folder(&cache_folder(project), &project.root).join("mutants-2.json")
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    if let Some(file) = &arguments.out {
        output::check_file("--out", file)?;
    }
    if let Some(file) = &arguments.html {
        output::check_file("--html", file)?;
    }
    if arguments.write_tests && arguments.executions == 0 {
        bail!("--write-tests needs the calls that the search finds; give --executions above 0");
    }
    let setup = RunSetup::open(&arguments.path, &arguments.search, |project| without_via_ir(&project))?;
    let RunSetup { project, interrupted, .. } = &setup;
    let mut options = Options {
        workers: arguments.search.workers(),
        seed: arguments.search.seed_or_random(),
        is_seed_chosen: arguments.search.seed.is_some(),
        executions: arguments.executions,
        lines: lines(arguments, project)?,
        ids: arguments.mutant.clone(),
        store: (!arguments.fresh).then(|| store_path(project)),
        needs_calls: arguments.write_tests,
        in_place: arguments.in_place,
        background: false,
    };
    let (compiler, log) = (|| setup.compiler(), Mutex::new(ProgressLog::default()));
    log.lock().show("compiling the project", "");
    let build = Arc::new(compiler().build_linked(project));
    if setup.is_interrupted() {
        return Ok(ExitCode::from(130));
    }
    if !arguments.search.contract.is_empty() {
        arguments.search.check_contracts(&build)?;
        options.lines = Some(in_contracts(options.lines.take(), &build, &arguments.search));
    }
    let is_mutated = |file: &String| options.lines.iter().flatten().any(|it| project.relative(&it.file) == *file);
    let does_not_compile =
        || format!("the project does not compile: {}; fix that first", first_error_on_disk(project, &build));
    if build.failed.iter().any(is_mutated) {
        bail!(does_not_compile());
    }

    let seconds = arguments.seconds.filter(|it| *it > 0).map(Duration::from_secs);
    let (end, flag) = (seconds.and_then(|seconds| Instant::now().checked_add(seconds)), interrupted.clone());
    let stop = Arc::new(move || flag.load(Ordering::SeqCst) || end.is_some_and(|end| Instant::now() >= end));
    let (seed, name) = (options.seed, project_name(&arguments.path, project));
    let progress = |stage: Stage, done, total| {
        log.lock().show(stage.description(), &if total == 0 { String::new() } else { format!(": {done} of {total}") });
    };
    let listing = Mutex::new(SurvivorListing::default());
    let found = |mutant: &Mutant, outcome: &Outcome, has_inputs_left| {
        if matches!(arguments.format, Format::Text) && arguments.out.is_none() {
            let mut listing = listing.lock();
            output::line(&listing.show(&name, mutant, outcome, has_inputs_left));
        }
    };
    let mut request =
        Mutation { project, build: &build, compiler: &compiler, options, stop, progress: &progress, found: &found };
    let results = match mutate::run(&request) {
        Err(MutateError::NoTests) if !build.failed.is_empty() => bail!(does_not_compile()),
        results => results.with_context(|| arguments.path.display().to_string())?,
    };
    // The tests for what has been found are written even if the time is up.
    let flag = interrupted.clone();
    request.stop = Arc::new(move || flag.load(Ordering::SeqCst));
    let write_tests = || mutate::write_tests(&request, &results.mutants, &writes::read);
    let tests = arguments.write_tests.then(|| Activity::WritingTest.run(&name, write_tests));
    output::rewrite("");
    let tests =
        tests.and_then(|it| it.map_err(|error| output::note(&format!("warning: no test is written: {error}"))).ok());
    let tests = tests.filter(|_| !setup.is_interrupted());
    tests.iter().try_for_each(|tests| save(tests, project))?;

    let report = MutationOutput { results: &results, tests: tests.as_ref(), project: &name, seed };
    print(arguments, &report, &mut listing.lock())?;
    if let Some(file) = &arguments.html {
        writes::write_output(file, &report.to_html()).context("--html")?;
    }
    Ok(ExitCode::from(if setup.is_interrupted() { 130 } else { exit_code(arguments, &results) }))
}

/// The lines that the path and `--since` select; `None` for all.
fn lines(arguments: &Arguments, project: &Project) -> Result<Option<Vec<Lines>>> {
    let file = given_file(&arguments.path, project)?;
    let Some(revision) = &arguments.since else {
        return Ok(file.map(|file| vec![Lines { file, lines: 1..=usize::MAX }]));
    };
    let commit = baseline::commit(project, revision, arguments.search.trust)?;
    let changed =
        changed_since(&project.root, &commit, arguments.search.trust).with_context(|| format!("--since {revision}"))?;
    let changed = changed.into_iter().filter(|(path, _)| file.as_ref().is_none_or(|file| file == path));
    Ok(Some(changed.map(|(file, lines)| Lines { file, lines }).collect()))
}

/// Narrows lines, or the whole project, to the contracts that `--contract` names.
fn in_contracts(lines: Option<Vec<Lines>>, build: &Build, search: &SearchArguments) -> Vec<Lines> {
    let mut narrowed = Vec::new();
    for contract in &build.contracts {
        let source = build.source(contract.source);
        if !search.selects(&source.name, &contract.name) {
            continue;
        }
        let [first, last] = [contract.span.start, contract.span.end].map(|at| source.lines.line(at) as usize);
        let whole = [Lines { file: source.path.clone(), lines: first..=last }];
        for Lines { file, lines } in lines.as_deref().unwrap_or(&whole).iter().filter(|it| it.file == source.path) {
            narrowed.push(Lines { file: file.clone(), lines: first.max(*lines.start())..=last.min(*lines.end()) });
        }
    }
    narrowed
}

/// Shows progress on the live line of a terminal. Elsewhere it logs the start, slow stages, and a line now and then.
#[derive(Default)]
struct ProgressLog {
    /// The stage of the last logged line, and its time.
    last: Option<(&'static str, Instant)>,
}

impl ProgressLog {
    fn show(&mut self, stage: &'static str, count: &str) {
        let text = format!("{stage}{count}");
        if std::io::stderr().is_terminal() {
            return output::rewrite(&text);
        }
        let interval = |logged| if logged == stage { LOG_INTERVAL } else { STAGE_INTERVAL };
        if self.last.is_none_or(|(logged, at)| at.elapsed() >= interval(logged)) {
            self.last = Some((stage, Instant::now()));
            output::note(&text);
        }
    }
}

fn save(tests: &WrittenTests, project: &Project) -> Result<()> {
    writes::save(&tests.changes)?;
    for change in &tests.changes {
        output::note(&format!("wrote {}", project.relative(&change.path)));
    }
    Ok(())
}

fn print(arguments: &Arguments, report: &MutationOutput<'_>, listing: &mut SurvivorListing) -> Result<()> {
    let text = match arguments.format {
        Format::Text => report.to_text(listing),
        Format::Json => format!("{:#}", report.to_stryker()),
        Format::Sarif => format!("{:#}", report.to_sarif()),
    };
    match (&arguments.out, arguments.format) {
        (Some(file), _) => {
            writes::write_output(file, &format!("{text}\n")).inspect_err(|_| output::line(&text)).context("--out")?;
        }
        (None, Format::Text) => output::line(&text),
        (None, _) => output::verbatim(&text),
    }
    Ok(())
}

fn exit_code(arguments: &Arguments, results: &Results) -> u8 {
    let outcomes = || results.mutants.iter().map(|(_, outcome)| outcome);
    let (code, message) = match (results.score(), arguments.min_score) {
        (_, Some(_)) if !results.unread_files.is_empty() => {
            (2, format!("--min-score needs every file, but {} is left out; see the notes", results.unread_files[0]))
        }
        // A pull request may change no code, or only code whose mutants are suppressed.
        (None, _) if arguments.since.is_some() && outcomes().all(|outcome| matches!(outcome, Outcome::Ignored(_))) => {
            return 0;
        }
        (None, _) => {
            (2, "there is no score; see the notes of the report, or give a file with production code".to_owned())
        }
        (_, Some(_)) if outcomes().any(|outcome| matches!(outcome, Outcome::Pending)) => {
            (2, "--min-score needs every mutant to be tested; allow more --seconds, or run again to resume".to_owned())
        }
        (Some(score), Some(least)) if score.percent() < least => {
            (1, format!("the tests kill {} of {} mutants, less than --min-score {least}", score.killed, score.total))
        }
        _ => return 0,
    };
    output::note(&format!("error: {message}"));
    code
}
