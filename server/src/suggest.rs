//! `bellwether suggest`: annotations that held while the project was fuzzed.

use crate::{
    baseline::first_error,
    fork_arguments::ForkArguments,
    output::{self, Format},
    roots::given_file,
    seed::random_seed,
    suggestion_search::SuggestionSearch,
    trust,
};
use anyhow::{Result, bail};
use bellwether::{
    compile::{Compiler, ContractId, Timeouts, Toolchain, cache_folder},
    fuzz::Options,
    project::Config,
    suggest::Suggestions,
};
use serde_json::json;
use std::{
    path::PathBuf,
    process::ExitCode,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::available_parallelism,
    time::Duration,
};

/// Options of `bellwether suggest`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 it ran, 2 could not run, 130 interrupted.")]
pub(crate) struct Arguments {
    /// A project's folder, or a .sol file
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Fuzz for this many seconds
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    seconds: u32,
    /// Fuzz for about this many transactions instead
    #[arg(long, value_name = "N", conflicts_with = "seconds")]
    executions: Option<u64>,
    /// Use this many threads [default: all cores]
    #[arg(long, value_name = "N")]
    workers: Option<usize>,
    /// Make all random choices from this seed [default: random, printed]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Compile with this compiler: an executable or a version
    #[arg(long, value_name = "PATH|VERSION")]
    solc: Option<String>,
    /// Trust the project: allow its `solc` path, its `cache` setting and compilers inside it
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    fork: ForkArguments,
    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let toolchain = Toolchain::waiting(Timeouts::default());
    let interrupted = crate::fuzz::on_interrupt(&toolchain)?;
    let seed = arguments.seed.unwrap_or_else(random_seed);
    let found = find(arguments, &toolchain, seed, &interrupted);
    if interrupted.load(Ordering::SeqCst) {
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
            "No candidate held often enough (seed {seed}). Allow more time, or add tests that change more state."
        ),
        _ => format!("These held in this run (seed {seed}). Copy those that the code is meant to keep."),
    });
    Ok(ExitCode::SUCCESS)
}

fn find(arguments: &Arguments, toolchain: &Toolchain, seed: u64, interrupted: &Arc<AtomicBool>) -> Result<Suggestions> {
    let mut project = trust::open(&arguments.path, arguments.trust)?;
    arguments.fork.configure(&mut project);
    project.configure(Config { solc: arguments.solc.clone(), ..Config::default() });
    trust::print_warnings(&project);
    let file = given_file(&arguments.path, &project)?;
    let files = file.clone().map_or_else(|| project.files_and_tests(), |file| vec![file]);
    let mut search = SuggestionSearch {
        compiler: Compiler::sharing(toolchain, &cache_folder(&project), &project.root, &project.root, arguments.trust),
        project,
        files,
        workers: arguments.workers.unwrap_or_else(|| available_parallelism().map_or(1, usize::from)),
        seed,
        time: Duration::from_secs(arguments.seconds.into()),
        executions: arguments.executions,
        interrupted: interrupted.clone(),
    };
    let build = search.build();

    let products = search.project.config.products();
    let is_wanted = |id: &ContractId| {
        let (contract, source) = (build.contract(*id), build.source(build.contract(*id).source));
        let is_product = || products.support(&source.name, &contract.name).is_none();
        !source.foreign && file.as_ref().map_or_else(is_product, |file| *file == source.path)
    };
    let contracts = Vec::from_iter(Options::default().contracts_of(&build).into_iter().filter(is_wanted));
    if contracts.is_empty() && build.failed.is_empty() {
        bail!("{}: no deployable contract; give a project's folder or a .sol file with one", arguments.path.display());
    } else if contracts.is_empty() {
        bail!("the project does not compile: {}; fix that first", first_error(&search.project, &build));
    }
    search.run(&build, &contracts, |round| output::note(&format!("round {round} of 3")))
}
