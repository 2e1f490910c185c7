//! `bellwether fuzz`: the engine without an editor.

mod arguments;
mod budget;
mod builds;
mod changed;
mod cost;
mod fleet_status;
mod known;
mod prepared;
mod progress;
mod target;
mod wanted;

pub(crate) use arguments::Arguments;
pub(crate) use changed::{changed_since, hunks};
pub(crate) use prepared::rebase;

use crate::{
    exchange::{Account, Joined, Machine, SyncEvent},
    output, reported_findings,
    run_setup::on_interrupt,
    seed::random_seed,
    write_test::TestWriter,
};
use anyhow::{Context, Result, bail};
use arguments::Format;
use bellwether_finding::{Finding, Saved, check_format};
use bellwether_fork::panics::InternalError;
use bellwether_fuzzer::Options;
use bellwether_report::{Report, ReportedFinding};
use bellwether_source::writes;
use bellwether_source::{
    compile::{Timeouts, Toolchain},
    project::read_unicode,
};
use budget::Budget;
use known::{Baseline, known, old_findings};
use prepared::{FuzzRun, Prepared};
use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

/// How long a contract waits for the fleet's corpus before fuzzing starts. Heuristic.
const CORPUS_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    arguments.check()?;
    let start = Instant::now();
    let toolchain = Toolchain::waiting(Timeouts::default());
    let interrupted = on_interrupt(&toolchain)?;

    let baseline = Baseline::read(arguments)?;
    let seed = arguments.seed.unwrap_or_else(random_seed);
    let mut joined = join(arguments, seed, start)?;
    // Offset the seed, or all machines would run the same sequences.
    let seed = seed.wrapping_add(joined.as_ref().map_or(0, |joined| u64::from(joined.number())));
    let mut report = Report::new(seed, arguments.workers());
    report.is_verbose = arguments.is_verbose();
    report.targeted = !arguments.wanted()?.is_empty();
    report.only_new = baseline.is_some() || arguments.new_since.is_some();
    let roots = arguments.roots()?;
    let alone = roots.len() == 1;
    let prepare = |root: &PathBuf| Prepared::new(arguments, &toolchain, root, alone, &mut report);
    let prepared = roots.iter().map(prepare).collect::<Result<Vec<_>>>()?;
    let mut prepared = target::choose(arguments, prepared)?;
    let since = |prepared: &Prepared, revision: &String| {
        let old = old_findings(revision, &prepared.project, &toolchain, arguments);
        old.with_context(|| format!("--new-since {revision}"))
    };
    let old = prepared
        .iter()
        .map(|prepared| arguments.new_since.as_ref().map(|new_since| since(prepared, new_since)).transpose());
    let old = old.collect::<Result<Vec<_>>>()?;
    let mut left: u64 = prepared.iter().map(|prepared| prepared.contracts).sum();
    if left == 0 && report.errors.is_empty() && report.targeted {
        output::note("no line with code differs from git HEAD: nothing to fuzz");
    } else if let Some(regex) = arguments.match_test.as_ref().filter(|_| left == 0 && report.errors.is_empty()) {
        bail!("--match-test {regex}: no test matches; check the spelling, --contract and the filters in foundry.toml");
    } else if left == 0 && report.errors.is_empty() {
        let places = roots.iter().map(|root| root.display().to_string()).collect::<Vec<_>>().join(", ");
        let why = if prepared.iter().any(Prepared::has_only_parts) {
            "there are only interfaces, libraries and abstract contracts; write a contract that inherits or calls them"
        } else {
            "give a folder with .sol files, or check --contract and `exclude`"
        };
        bail!("{places}: no contract to fuzz: {why}");
    }
    check_contracts(arguments, &prepared)?;
    let mut fleet_status = fleet_status::FleetStatus::new(seed);
    let mut budget = Budget { executions: arguments.executions, time: arguments.time(start.elapsed()) };
    for (prepared, old) in prepared.iter_mut().zip(&old).filter(|(prepared, _)| prepared.contracts > 0) {
        let known = |finding: &Finding| known(baseline.as_ref(), old.as_ref(), finding);
        let run = FuzzRun { arguments, seed, interrupted: &interrupted, known: &known, joined: joined.as_ref() };
        if let Some(why) = run.why_ended(&report) {
            prepared.skip(arguments, why, &mut report)?;
            continue;
        }
        // Unused budget passes to the remaining projects.
        if let Some(time) = run.affordable().filter(|_| left > prepared.contracts) {
            budget.allow(time);
        }
        let share = budget.share(prepared.contracts, left);
        left -= prepared.contracts;
        let (executions, time) = prepared.fuzz(&run, &share, &mut fleet_status, &mut report)?;
        budget.spend(executions, time);
    }
    report.interrupted = interrupted.load(Ordering::SeqCst);
    if report.contracts.is_empty() && report.errors.is_empty() && !report.targeted {
        bail!("nothing to fuzz: there is no contract with a function that can be called");
    }
    if let Some(joined) = &mut joined {
        joined.leave();
        report.exchange = Some(joined.counts());
    }
    let forks = bellwether_fork::fork::usage();
    forks.iter().for_each(|usage| output::note(&format!("note: {usage}")));
    // An error, such as a state file that cannot be read, already says why nothing ran.
    if forks.is_empty() && arguments.fork.has_url() && report.errors.is_empty() {
        output::note(
            "warning: nothing ran on the fork; `--fork-url` applies to tests, harnesses and the contracts that they deploy",
        );
    }
    prepared.iter().for_each(|prepared| reported_findings::keep(&prepared.project, &prepared.name, &report));
    write(arguments, &report)?;
    if arguments.write_tests && !report.interrupted {
        write_tests(arguments, &prepared, &report);
    }
    let unchecked = report.unchecked().filter(|_| arguments.strict);
    if let Some(lines) = &unchecked {
        output::note(&format!("error: --strict: {}", lines.join("\n")));
    }
    let incomplete = why_incomplete(arguments, &prepared, &report);
    if let Some(why) = incomplete.as_ref().filter(|_| !report.nothing_ran()) {
        output::note(&format!("error: the run is incomplete: {why}"));
    }
    Ok(exit_code(&report, unchecked.is_some(), incomplete.is_some()))
}

/// Why a run without findings is no pass, with the remedy.
fn why_incomplete(arguments: &Arguments, projects: &[Prepared], report: &Report) -> Option<String> {
    if report.has_internal_errors() {
        return Some(format!("Bellwether had an internal error; {}", InternalError::REMEDY));
    }
    let is_compiled = |name: &String| {
        let options = Options { contracts: vec![name.clone()], ..Options::default() };
        projects.iter().any(|project| !options.contracts_of(&project.build).is_empty())
    };
    if !arguments.contract.is_empty() && arguments.contract.iter().all(is_compiled) {
        return None;
    }
    let file = projects.iter().find_map(Prepared::broken_file)?;
    Some(does_not_compile(file))
}

/// Why a file's checks did not run, with the remedy.
pub(crate) fn does_not_compile(file: &str) -> String {
    format!("{file} does not compile; fix it, or leave it out with `exclude`")
}

/// Checks that each `--contract` matches a contract. If any file fails to compile, that error is reported instead.
fn check_contracts(arguments: &Arguments, projects: &[Prepared]) -> Result<()> {
    for name in &arguments.contract {
        let options = Options { contracts: vec![name.clone()], ..Options::default() };
        if projects
            .iter()
            .all(|project| project.build.failed.is_empty() && options.contracts_of(&project.build).is_empty())
        {
            bail!("--contract {name}: no deployable contract has this name; check the spelling and `exclude`");
        }
    }
    Ok(())
}

/// Joins the fleet, with `--join`.
fn join(arguments: &Arguments, seed: u64, start: Instant) -> Result<Option<Joined>> {
    let Some(address) = &arguments.join else { return Ok(None) };
    let machine = Machine {
        id: format!("{:012x}", random_seed()),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        seed,
        workers: arguments.workers(),
        ..Machine::default()
    };
    let listener = Box::new(|event: &SyncEvent| match event {
        SyncEvent::Warning(words) | SyncEvent::Reached(words) => output::note(&format!("warning: --join {words}")),
        SyncEvent::Arrived => {}
    });
    let account = arguments.max_cost.map(|limit| Account::new(machine.id.clone(), limit.price, start));
    Joined::join(address, CORPUS_TIMEOUT, machine, account, listener).map(Some).map_err(|error| error.context("--join"))
}

/// Writes the report and the other requested outputs.
fn write(arguments: &Arguments, report: &Report) -> Result<()> {
    let text = match arguments.format {
        Format::Json => serde_json::to_string_pretty(&report.to_json())?,
        Format::Sarif => serde_json::to_string_pretty(&report.to_sarif())?,
        Format::Junit => report.to_junit().trim_end().to_owned(),
        Format::Text => report.to_text(arguments.color()),
    };
    let out = arguments.out.as_ref().map(|file| write_file(file, &format!("{text}\n")));
    if !matches!(out, Some(Ok(()))) {
        output::verbatim(text.trim_matches('\n'));
    }
    // Attempt every output, even if one fails.
    let findings = arguments.findings.as_ref().map(|folder| write_findings(&report.findings, folder));
    let lcov = arguments.lcov.as_ref().map(|file| write_file(file, &report.to_lcov()));
    let html = arguments.html.as_ref().map(|file| write_file(file, &report.to_html()));
    [out, findings, lcov, html].into_iter().flatten().collect()
}

/// Writes the regression test of each finding that fails the run. A test that cannot be written does not change the exit code.
fn write_tests(arguments: &Arguments, projects: &[Prepared], report: &Report) {
    let writer = TestWriter { in_place: false, adds_fuzz_test: false, trusted: arguments.trust, say: output::note };
    for Prepared { name, project, .. } in projects {
        for ReportedFinding { finding, .. } in report.findings.iter().filter(|it| it.project == *name && it.counts()) {
            if let Err(error) = writer.write(finding, project, None) {
                output::note(&format!("warning: no test for {}:{}: {error:#}", finding.file, finding.lines.line));
            }
        }
    }
}

fn write_file(file: &Path, text: &str) -> Result<()> {
    Ok(writes::write_output(file, text)?)
}

/// Writes one FINDING.json for each finding, named by its id.
fn write_findings(findings: &[ReportedFinding], folder: &Path) -> Result<()> {
    std::fs::create_dir_all(folder).with_context(|| format!("{} cannot be made", folder.display()))?;
    for reported in findings {
        let file = folder.join(format!("{}.json", reported.finding.id));
        let existing = read_unicode(&file).ok().and_then(|text| serde_json::from_str(&text).ok());
        if let Some(Err(newer)) = existing.map(|json| check_format(&json, Saved::NEWEST_FORMAT)) {
            output::note(&format!("warning: {} is not replaced: it {newer}", file.display()));
            continue;
        }
        let text = serde_json::to_string_pretty(&reported.to_json())? + "\n";
        write_file(&file, &text)?;
    }
    Ok(())
}

/// 0 nothing found, 1 something found or `--strict` failed, 2 nothing could be fuzzed or the run is incomplete, 130 interrupted.
fn exit_code(report: &Report, fails_strict: bool, is_incomplete: bool) -> ExitCode {
    if report.interrupted {
        ExitCode::from(130)
    } else if report.found_something() {
        ExitCode::from(1)
    } else if report.nothing_ran() {
        ExitCode::from(2)
    } else if fails_strict {
        ExitCode::from(1)
    } else if is_incomplete {
        ExitCode::from(2)
    } else {
        ExitCode::SUCCESS
    }
}
