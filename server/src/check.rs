//! `bellwether check`: judges the working tree against a git revision, and fails for what the edits have broken. It needs no
//! options, and ends by itself.

mod edits;
mod search;

use crate::{
    baseline::{OldFindings, without_via_ir},
    output::{self, Format},
    reported_findings,
    roots::{given_file, project_name, roots},
    run_setup::{RunSetup, on_interrupt},
    search_arguments::SearchArguments,
};
use anyhow::{Result, bail};
use bellwether_evm::code::Programs;
use bellwether_finding::Finding;
use bellwether_report::{Known, Report, check::CheckOutput};
use bellwether_source::compile::{Build, Timeouts, Toolchain};
use edits::Edits;
use search::Search;
use std::{
    cell::LazyCell,
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::ExitCode,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

/// Options of `bellwether check`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit code: 0 the edits broke nothing that was checked, 1 they did, 2 could not run, 130 interrupted."
)]
pub(crate) struct Arguments {
    /// A folder or a .sol file. A folder that holds several projects means all of them
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The git revision to compare with [default: the `diff.base` setting, or HEAD]
    #[arg(long, value_name = "REV")]
    base: Option<String>,
    /// Search for this many seconds [default: a few, and until each affected test has run]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    seconds: Option<u64>,
    /// Also exit with 1 if something was not checked
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    search: SearchArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
    /// Show traces, information, each contract, and all that was not checked
    #[arg(short, long, visible_alias = "trace", action = clap::ArgAction::Count)]
    verbose: u8,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let toolchain = Toolchain::waiting(Timeouts::default());
    let interrupted = on_interrupt(&toolchain)?;
    let mut report = Report::new(arguments.search.seed_or_random(), arguments.search.workers());
    (report.only_new, report.is_verbose) = (true, arguments.verbose > 0);
    let mut result = CheckOutput::new(report);
    for root in roots(std::slice::from_ref(&arguments.path))? {
        let setup = RunSetup::sharing(&root, &arguments.search, (&toolchain, &interrupted), |project| project)?;
        check_project(arguments, &root, &setup, &mut result)?;
    }
    // A comparison's compiler may still be running.
    toolchain.stop();
    result.report.interrupted = interrupted.load(Ordering::SeqCst);
    result.is_strict = arguments.strict;
    match arguments.format {
        Format::Text => output::verbatim(result.to_text(output::has_colors()).trim_matches('\n')),
        Format::Json => output::verbatim(&format!("{:#}", result.to_json())),
    }
    Ok(ExitCode::from(match () {
        () if result.report.interrupted => 130,
        () if result.has_failed() => 1,
        () if result.report.nothing_ran() && !result.has_edits => 2,
        () => 0,
    }))
}

fn check_project(arguments: &Arguments, given: &Path, setup: &RunSetup, result: &mut CheckOutput) -> Result<()> {
    let (project, trusted) = (&setup.project, arguments.search.trust);
    let (name, file) = (project_name(given, project), given_file(given, project)?);
    if project.files_and_tests().is_empty() {
        bail!("{}: no Solidity file; give a project's folder", given.display());
    }
    let edits = Edits::since(arguments.base.as_deref(), project, file.as_deref(), trusted)?;
    if let Some(edits) = &edits {
        result.base = Some(edits.baseline.name.clone());
        if edits.is_empty() {
            return Ok(());
        }
        result.has_edits = true;
    }

    let edited = edits.iter().flat_map(Edits::files).chain(file.clone()).collect();
    // Via-IR is slow, so it only confirms findings.
    let build = Arc::new(setup.compiler().comparing(edited).build_linked(&without_via_ir(project)));
    if setup.is_interrupted() {
        return Ok(());
    }
    result.report.add_left_out(&name, project, &build);
    let broken = no_longer_compiling(&build, edits.as_ref(), setup);
    if !broken.is_empty() {
        result.add_broken(&name, broken);
        return Ok(());
    }

    let since = |edits: &Edits| OldFindings::since(&edits.baseline.name, project, setup.toolchain(), trusted);
    let old = edits.as_ref().map(since).transpose()?;
    let known = |finding: &Finding| old.as_ref().filter(|old| old.has(finding)).map(|_| Known::Unchanged);
    let final_build = LazyCell::new(|| {
        let build = Arc::new(setup.compiler().build_linked(project));
        let programs = Arc::new(Programs::of(&build));
        (build, programs)
    });
    let is_confirmed = |finding: &Finding| {
        finding.awaits_via_ir(project).is_empty() || finding.fails_on(&final_build.0, &final_build.1, &project.config)
    };
    let is_breakage = |finding: &Finding| finding.is_serious() && known(finding).is_none() && is_confirmed(finding);
    let search = Search {
        setup,
        arguments: &arguments.search,
        name: &name,
        build: &build,
        file: file.as_deref(),
        time: arguments.seconds.map(Duration::from_secs),
        is_breakage: &is_breakage,
    };
    search.run(edits, result)?;
    let report = &mut result.report;
    report.mark_known(&name, known);
    report.findings.retain(|it| it.project != name || !it.counts() || is_confirmed(&it.finding));
    reported_findings::keep(project, &name, report);
    Ok(())
}

/// The files that do not compile, except those that were not edited and did not compile before either.
fn no_longer_compiling(build: &Build, edits: Option<&Edits>, setup: &RunSetup) -> BTreeSet<String> {
    let Some(edits) = edits.filter(|_| !build.failed.is_empty()) else { return build.failed.clone() };
    let project = &setup.project;
    let edited = BTreeSet::from_iter(edits.files().map(|file| project.relative(&file)));
    if !build.failed.is_disjoint(&edited) {
        return build.failed.clone();
    }
    &build.failed - &edits.baseline.failing_among(project, &build.failed, setup.compiler())
}
