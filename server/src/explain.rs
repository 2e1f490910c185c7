//! `bellwether explain`: what a function was seen to do.

use crate::{
    baseline::first_error_on_disk,
    exploration::explore,
    output::{self, Format},
    run_setup::RunSetup,
    search_arguments::SearchArguments,
};
use anyhow::{Context, Result, bail};
use bellwether_diff::DiffReport;
use bellwether_evm::code::Lineage;
use bellwether_finding::escape_terminal;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::{Lines, Options};
use bellwether_oracle::oracle;
use bellwether_rules::Facts;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{
    compile::{Build, ContractId, NodeKind, SourceRange, cache_folder},
    project::suggestion,
};
use bellwether_world::harness::HarnessKind;
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    process::ExitCode,
    sync::Arc,
};

/// The default time for fuzzing, in seconds. Heuristic.
const SECONDS: u32 = 5;

/// Options of `bellwether explain`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 it ran, 2 could not run, 130 interrupted.")]
pub(crate) struct Arguments {
    /// The function, or a contract for all its state-changing functions
    #[arg(value_name = "CONTRACT[.FUNCTION]")]
    subject: String,
    /// A project's folder, or a .sol file
    #[arg(default_value = ".")]
    path: PathBuf,
    /// Fuzz for at most this many seconds first [default: 5]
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
        // Only the corpus is needed.
        project.configure(oracle::only(|_| false));
        project
    })?;
    let seed = arguments.search.seed_or_random();
    let found = find(arguments, &setup, seed);
    if setup.is_interrupted() {
        return Ok(ExitCode::from(130));
    }
    let all = found?;
    if arguments.format == Format::Json {
        let functions = Vec::from_iter(all.iter().map(|facts| facts.to_json(&facts.source().name)));
        output::verbatim(&format!("{:#}", json!({ "seed": seed, "functions": functions })));
        return Ok(ExitCode::SUCCESS);
    }
    for facts in &all {
        facts.to_text(&facts.source().name).lines().chain([""]).for_each(|line| output::line(&escape_terminal(line)));
    }
    output::line(&format!(
        "Each line is a run that was replayed (seed {seed}). Compare them with what the code is meant to do."
    ));
    Ok(ExitCode::SUCCESS)
}

fn find(arguments: &Arguments, setup: &RunSetup, seed: u64) -> Result<Vec<Facts>> {
    let project = &setup.project;
    let (contract, function) = arguments.subject.split_once('.').unwrap_or((&arguments.subject, ""));
    let build = Arc::new(setup.compiler().build_overlaid(project, project.files_and_tests(), &BTreeMap::new()));
    let named = build.contract_ids().filter(|id| build.contract(*id).name == contract);
    let Some(id) = named.min_by_key(|id| build.source(build.contract(*id).source).foreign) else {
        if !build.failed.is_empty() {
            bail!("the project does not compile: {}; fix that first", first_error_on_disk(project, &build));
        }
        let similar = suggestion(contract, build.contracts.iter().map(|it| it.name.as_str()));
        bail!("{}: no contract is called `{contract}`{similar}", arguments.path.display());
    };
    let mut definitions = definitions(&build, id, function)?;
    if function.is_empty() {
        leave_out_dependencies(&build, contract, &mut definitions);
    }

    let warn = Box::new(|warning: &str| output::note(&format!("warning: {warning}")));
    let store = CorpusStore::in_cache(&cache_folder(project), project.original_root(), warn);
    let options = Options {
        workers: arguments.search.workers(),
        seed,
        executions: arguments.executions,
        targets: definitions.iter().map(|definition| lines(&build, *definition)).collect(),
        archive: Some(Arc::new(store.context("cannot start the thread that writes the corpus")?)),
        ..Options::default()
    };
    let campaign =
        explore(setup, (&build, &deployed_as(arguments, &build, id)?), options, arguments.seconds.unwrap_or(SECONDS))?;
    let (survey, mut all) = (campaign.survey(), Vec::new());
    for (source, span) in definitions {
        let Some((home, found)) = survey.home_of(build.source(source), span) else { continue };
        let explain =
            || DiffReport::default().facts(&home.explored(), found.definition, seed, &|| setup.is_interrupted());
        all.extend(Activity::LearningRules.run(contract, explain)?);
    }
    if all.is_empty() {
        bail!("`{}` has not run; `bellwether fuzz --contract {contract}` gives the reason", arguments.subject);
    }
    Ok(all)
}

/// The definitions of a contract's functions with this name, or without one those of its state-changing external functions.
fn definitions(build: &Build, id: ContractId, name: &str) -> Result<Vec<SourceRange>> {
    let contract = build.contract(id);
    let bases = Lineage::of(build, contract.source, &contract.name).contracts;
    let mut functions = Vec::new();
    for (source, base) in &bases {
        let semantics = &build.source(*source).semantics;
        let nodes = semantics.nodes.iter().filter(|node| node.kind == NodeKind::Function);
        functions.extend(
            nodes.filter(|node| semantics.contract_name_at(node.span) == base.name).map(|node| (*source, node)),
        );
    }
    let is_wanted = |source, node: &bellwether_source::compile::Node| match name {
        "" => {
            let changes_state =
                matches!(build.semantics().at((source, node.span)).mutability(), "nonpayable" | "payable");
            node.selector.is_some() && changes_state
        }
        _ => node.name == name,
    };
    let wanted = Vec::from_iter(
        functions.iter().filter(|(source, node)| is_wanted(*source, node)).map(|(source, node)| (*source, node.span)),
    );
    if wanted.is_empty() && name.is_empty() {
        bail!("`{}` has no state-changing function; name a view as `{0}.FUNCTION`", contract.name);
    } else if wanted.is_empty() {
        let similar = suggestion(name, functions.iter().map(|(_, node)| node.name.as_str()));
        bail!("`{}` has no function `{name}`{similar}", contract.name);
    }
    Ok(wanted)
}

/// Removes the functions that a contract inherits from dependencies, and says so. A contract that has only those keeps them.
fn leave_out_dependencies(build: &Build, contract: &str, definitions: &mut Vec<SourceRange>) {
    let (inherited, own): (Vec<_>, Vec<_>) = definitions.iter().partition(|(source, _)| build.source(*source).foreign);
    if own.is_empty() {
        return;
    }
    let names = |definitions: &[SourceRange]| {
        BTreeSet::from_iter(definitions.iter().map(|definition| build.semantics().at(*definition).name()))
    };
    let left_out = Vec::from_iter(names(&inherited).difference(&names(&own)).copied());
    if let Some(first) = left_out.first() {
        output::note(&format!(
            "note: the functions from dependencies are left out ({}); name one as `{contract}.{first}`",
            left_out.join(", ")
        ));
    }
    *definitions = own;
}

/// The contract itself, or else the deployable ones that have its code.
fn deployed_as(arguments: &Arguments, build: &Build, id: ContractId) -> Result<Vec<ContractId>> {
    let contract = build.contract(id);
    let mut all = Options::default().contracts_of(build);
    all.retain(|other| {
        let (file, name) = build.qualified_name(*other);
        let has_code = build.imported_by(build.contract(*other).source).contains(&contract.source);
        HarnessKind::of(build, *other) == HarnessKind::Contract && has_code && arguments.search.selects(file, name)
    });
    if all.is_empty() {
        bail!("no deployable contract has the code of `{}`; add one, such as a mock", contract.name);
    }
    Ok(if all.contains(&id) { vec![id] } else { all })
}

fn lines(build: &Build, (source, span): SourceRange) -> Lines {
    let source = build.source(source);
    Lines {
        file: source.path.clone(),
        lines: source.lines.line(span.start) as usize..=source.lines.line(span.end) as usize,
    }
}
