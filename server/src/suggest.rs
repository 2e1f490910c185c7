//! `bellwether suggest`: annotations that held while the project was fuzzed.

use crate::{
    baseline::first_error_on_disk,
    exploration::explore,
    output::{self, Format},
    roots::given_file,
    run_setup::RunSetup,
    search_arguments::SearchArguments,
};
use anyhow::{Result, bail};

use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Options;
use bellwether_oracle::oracle::{self, UserCheck};
use bellwether_rules::Suggestions;
use bellwether_source::compile::ContractId;
use bellwether_world::harness::HarnessKind;
use serde_json::json;
use std::{
    collections::BTreeMap,
    path::PathBuf,
    process::ExitCode,
    sync::{Arc, atomic::Ordering},
};

/// The default time for fuzzing, in seconds. Heuristic.
const SECONDS_PER_CONTRACT: u32 = 2;
const MAX_SECONDS: u32 = 60;

/// Options of `bellwether suggest`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 it ran, 2 could not run, 130 interrupted.")]
pub(crate) struct Arguments {
    /// A project's folder, or a .sol file
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Fuzz for this many seconds [default: 2 for each contract, up to 60]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    seconds: Option<u32>,
    /// Fuzz for about this many transactions instead
    #[arg(long, value_name = "N", conflicts_with = "seconds")]
    executions: Option<u64>,
    #[command(flatten)]
    search: SearchArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let setup = RunSetup::open(&arguments.path, &arguments.search, |mut project| {
        // Only the corpus is needed. Annotations stay on, so that those already written are known.
        project.configure(oracle::only(|traits| traits.user_check == Some(UserCheck::Annotation)));
        project
    })?;
    let seed = arguments.search.seed_or_random();
    let found = find(arguments, &setup, seed);
    if setup.is_interrupted() {
        output::note("interrupted: candidates that were not fuzzed to the end are not suggested");
        return Ok(ExitCode::from(130));
    }
    let Suggestions { suggestions, notes } = found?;
    if arguments.format == Format::Json {
        output::verbatim(&format!("{:#}", json!({ "seed": seed, "suggestions": suggestions, "notes": notes })));
        return Ok(ExitCode::SUCCESS);
    }
    let mut by_place = Vec::from_iter(&suggestions);
    by_place.sort_by_key(|it| (&it.file, it.line));
    for same in by_place.chunk_by(|one, next| (&one.file, one.line) == (&next.file, next.line)) {
        let function = same[0].function.as_ref().map(|name| format!(".{name}")).unwrap_or_default();
        output::line(&format!("{}:{}: above {}{function}", same[0].file, same[0].line, same[0].contract));
        same.iter().flat_map(|it| it.comment.lines()).for_each(|line| output::line(&format!("    {line}")));
    }
    notes.iter().for_each(|note| output::line(&format!("note: {note}")));
    output::line(&match suggestions.len() {
        0 => format!(
            "No new rule across functions held often enough (seed {seed}). Allow more `--seconds`, or add tests."
        ),
        _ => format!("These held in this run (seed {seed}). Copy those that the code is meant to keep."),
    });
    Ok(ExitCode::SUCCESS)
}

fn find(arguments: &Arguments, setup: &RunSetup, seed: u64) -> Result<Suggestions> {
    let RunSetup { project, interrupted, .. } = setup;
    let file = given_file(&arguments.path, project)?;
    let files = file.clone().map_or_else(|| project.files_and_tests(), |file| vec![file]);
    let build = Arc::new(setup.compiler().build_overlaid(project, files, &BTreeMap::new()));

    let products = project.config.products();
    let is_wanted = |id: &ContractId| {
        let (contract, source) = (build.contract(*id), build.source(build.contract(*id).source));
        let is_product = || products.support(&source.name, &contract.name).is_none();
        !source.foreign
            && HarnessKind::of(&build, *id) == HarnessKind::Contract
            && file.as_ref().map_or_else(is_product, |file| *file == source.path)
            && arguments.search.selects(&source.name, &contract.name)
    };
    arguments.search.check_contracts(&build)?;
    let contracts = Vec::from_iter(Options::default().contracts_of(&build).into_iter().filter(is_wanted));
    if contracts.is_empty() && build.failed.is_empty() {
        bail!("{}: no deployable contract; give a project's folder or a .sol file with one", arguments.path.display());
    } else if contracts.is_empty() {
        bail!("the project does not compile: {}; fix that first", first_error_on_disk(project, &build));
    }
    let options =
        Options { workers: arguments.search.workers(), seed, executions: arguments.executions, ..Options::default() };
    let seconds = arguments.seconds.unwrap_or(MAX_SECONDS.min(SECONDS_PER_CONTRACT * contracts.len() as u32));
    let campaign = explore(setup, (&build, &contracts), options, seconds)?;
    let (survey, mut found) = (campaign.survey(), Suggestions::default());
    let panicked = campaign.panicked();
    for id in contracts {
        let name = &build.contract(id).name;
        let surveyed = survey.contracts.iter().find(|contract| contract.harness.contract == id);
        let added = match (panicked.iter().find(|it| it.contract == id), surveyed) {
            (Some(panicked), _) => Err(panicked.error.clone()),
            (None, Some(contract)) => Activity::LearningRules.run(name, || {
                found.add(&contract.harness, &contract.explored(), seed, &|| interrupted.load(Ordering::SeqCst));
            }),
            (None, None) => {
                found.notes.push(format!("{name}: not fuzzed; run `bellwether fuzz` for the reason"));
                continue;
            }
        };
        found.notes.extend(added.err().map(|error| format!("{name}: not checked: {error}")));
    }
    found.notes.extend(
        build.failed.iter().map(|file| format!("{file} does not compile; run `bellwether fuzz` for the error")),
    );
    Ok(found)
}
