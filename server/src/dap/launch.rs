//! Turns the arguments of `launch` into the run that is debugged. They may come from a file of the workspace, so they grant no trust.

use crate::{
    fork_arguments::ForkArguments,
    replay::{self, Replayed},
    trust,
};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_evm::{code::Programs, evm::Status};
use bellwether_finding::{Finding, Saved, created_contracts};
use bellwether_fork::panics::Activity;
use bellwether_search::tuning::overrides::search_rng;
use bellwether_source::{
    compile::{Build, Compiler, ContractId, cache_folder},
    project::Project,
};
use bellwether_trace::{DebugBuild, Replay};
use bellwether_world::{
    harness::Harness,
    input::{Adapted, CallId, Generator, Sequence},
};
use serde::Deserialize;
use serde_json::Value;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

/// The inputs that a fuzz test gets in search of one that `vm.assume` accepts. Heuristic.
const MAX_INPUTS: usize = 1_000;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Configuration {
    project: Option<PathBuf>,
    /// An id, the name of a file, or the JSON of a finding.
    finding: Option<Value>,
    /// `Contract.test`, or `FILE:Contract:test(uint256)`.
    test: Option<String>,
    /// The run of a fact.
    run: Option<FactRun>,
    /// The sequence of the test, as in a finding.
    calls: Option<Value>,
    #[serde(default)]
    stop_on_entry: bool,
    #[serde(default)]
    no_debug: bool,
}

/// A sequence with its world, in the fields that a finding has for them.
#[derive(Deserialize)]
struct FactRun {
    contract: String,
    contract_file: String,
    suite: Option<String>,
    suite_file: Option<String>,
    sequence: Value,
    #[serde(default)]
    addresses: Vec<Value>,
}

pub(super) struct Launched {
    harness: Arc<Harness>,
    sequence: Sequence,
    /// `None` for a test, and for a finding that no longer fails.
    pub(super) finding: Option<Finding>,
    debug_build: Option<DebugBuild>,
    pub(super) stops_on_entry: bool,
    /// Whether the run is only printed.
    pub(super) is_without_debugging: bool,
    /// What the user should know of the run.
    pub(super) notes: Vec<String>,
}

impl Launched {
    pub(super) fn of(arguments: &Value, trusted: bool, fork: &ForkArguments) -> Result<Self> {
        let configuration = Configuration::deserialize(arguments).context("the launch configuration is invalid")?;
        let folder = configuration.project.as_deref();
        let open = || {
            let mut project = trust::open(folder.unwrap_or(Path::new(".")), trusted)?;
            fork.configure(&mut project);
            anyhow::Ok(project)
        };
        let (mut launched, project) = match (&configuration.finding, &configuration.test, &configuration.run) {
            (Some(finding), None, None) => Self::of_finding(finding, folder, trusted, fork)?,
            (None, Some(test), None) => {
                let project = open()?;
                (Self::of_test(test, configuration.calls.as_ref(), &project, trusted)?, project)
            }
            (None, None, Some(run)) => {
                let project = open()?;
                (Self::of_run(run, &project, trusted)?, project)
            }
            _ => bail!("the launch configuration needs either `finding` or `test`, or the `run` of a fact"),
        };
        launched.stops_on_entry = configuration.stop_on_entry;
        launched.is_without_debugging = configuration.no_debug;
        let mut compiler = Compiler::new(&cache_folder(&project), &project.root, trusted);
        match DebugBuild::of(&launched.harness, &launched.sequence, &project, &mut compiler) {
            Ok(debug_build) => launched.debug_build = debug_build,
            Err(why) => launched.notes.push(format!("Most local variables are unknown, since {why}.")),
        }
        Ok(launched)
    }

    pub(super) fn replay(&self) -> Replay<'_> {
        Replay { harness: &self.harness, sequence: &self.sequence, debug_build: self.debug_build.as_ref() }
    }

    fn new(harness: Arc<Harness>, sequence: Sequence) -> Self {
        Self {
            harness,
            sequence,
            finding: None,
            debug_build: None,
            stops_on_entry: false,
            is_without_debugging: false,
            notes: Vec::new(),
        }
    }

    fn of_finding(
        finding: &Value,
        folder: Option<&Path>,
        trusted: bool,
        fork: &ForkArguments,
    ) -> Result<(Self, Project)> {
        let (saved, name, folder) = match finding {
            Value::String(name) => {
                let (file, folder) = replay::located(Path::new(name), folder, trusted)?;
                (replay::read(&file)?, file, folder)
            }
            json => (
                Saved::read(json).context("`finding` is invalid")?,
                PathBuf::from("the finding"),
                folder.map(Path::to_owned),
            ),
        };
        let replayed = Replayed::of_saved(saved, &name, folder.as_deref(), trusted, fork)?;
        let launched = match replayed.finding(&name)? {
            Some(finding) => {
                Self { finding: Some(finding.clone()), ..Self::new(finding.harness.clone(), finding.sequence.clone()) }
            }
            None => {
                let notes = vec!["The calls of this finding no longer fail.".to_owned()];
                Self { notes, ..Self::new(replayed.harness.clone(), replayed.sequence.clone()) }
            }
        };
        Ok((launched, replayed.project))
    }

    fn of_run(run: &FactRun, project: &Project, trusted: bool) -> Result<Self> {
        let build = Arc::new(Compiler::new(&cache_folder(project), &project.root, trusted).build_linked(project));
        let (contract, programs) =
            (find_contract(&build, &run.contract_file, &run.contract)?, Arc::new(Programs::of(&build)));
        let plan = |id| Harness::with_config(build.clone(), programs.clone(), id, &project.config);
        let in_world = || match run.suite_file.as_deref().zip(run.suite.as_deref()) {
            None => Ok(plan(contract)?),
            Some((file, _)) if Harness::is_recording(file) => {
                Harness::recorded_at(&project.root, file, (&build, &programs), contract)
                    .map_err(|why| anyhow!("{file}: {why}"))
            }
            Some((file, name)) => Harness::made_for(
                &plan(find_contract(&build, file, name)?)?,
                contract,
                &created_contracts(&run.sequence),
            )
            .ok_or_else(|| anyhow!("setUp() of {name} no longer creates a {}", run.contract)),
        };
        let harness = Activity::Planning.run(&run.contract, in_world)??;
        let adapted = Adapted::read_with(&run.sequence, &run.addresses, &run.contract, &harness.calls)
            .map_err(|why| anyhow!("`run`: {why}"))?;
        if !adapted.is_whole {
            bail!("`run` does not fit {} any more; ask for the facts again", run.contract);
        }
        Ok(Self::new(Arc::new(harness), adapted.sequence))
    }

    fn of_test(test: &str, calls: Option<&Value>, project: &Project, trusted: bool) -> Result<Self> {
        let (path, name) = test.split_at(test.find('(').unwrap_or(test.len()));
        let (contract, function) = path.rsplit_once([':', '.']).context("`test` must read `Contract.test_name`")?;
        let (file, contract) =
            contract.trim_end_matches(':').rsplit_once(':').unwrap_or(("", contract.trim_end_matches(':')));
        let build = Arc::new(build_test(project, file, contract, trusted));
        let id = find_contract(&build, file, contract)?;
        let plan = || Harness::with_config(build.clone(), Arc::new(Programs::of(&build)), id, &project.config);
        let harness = Arc::new(Activity::Planning.run(contract, plan)??);
        if let Some(calls) = calls {
            let sequence = Sequence::from_json(calls, &harness.calls)
                .context("`calls` does not fit the test; save and try again")?;
            return Ok(Self::new(harness, sequence));
        }
        let signature = format!("{function}{name}");
        let mut functions = harness.interface().functions.iter();
        let function = functions.find(|it| it.signature == signature || it.name == signature);
        let function = function.ok_or_else(|| anyhow!("{contract} has no test `{signature}`"))?;
        let sequence = first_accepted_run(&harness, CallId::main(function.id));
        Ok(Self::new(harness, sequence))
    }
}

/// Compiles the file of a test contract with its imports. `file` may be empty.
fn build_test(project: &Project, file: &str, contract: &str, trusted: bool) -> Build {
    let mut compiler = Compiler::new(&cache_folder(project), &project.root, trusted);
    let mut files = compiler.files_defining(project, contract);
    files.retain(|path| file.is_empty() || project.relative(path) == file);
    // Only a build can say why the contract is missing, as after a syntax error.
    if files.is_empty() { compiler.build_linked(project) } else { compiler.build_part(project, files) }
}

fn find_contract(build: &Build, file: &str, name: &str) -> Result<ContractId> {
    build.find_contract(file, name).ok_or_else(|| match build.failed.first() {
        Some(failed) => anyhow!("there is no contract {name}, and {failed} does not compile; fix that first"),
        None => anyhow!("{} has no contract {name}", build.root.display()),
    })
}

/// A test with the first seeded input that `vm.assume` accepts.
fn first_accepted_run(harness: &Harness, test: CallId) -> Sequence {
    let mut sequence = Sequence { setup: harness.setup.clone(), transactions: Vec::new() };
    let mut executor = harness.executor();
    let (setup, Some(state)) = harness.set_up(&mut executor, &harness.setup, |_| ()) else { return sequence };
    if setup.status != Status::Success {
        return sequence;
    }
    let generator = Generator::new(harness.calls.clone(), harness.senders(), harness.senders());
    let mut rng = search_rng(0);
    for _ in 0..MAX_INPUTS {
        let call = generator.transaction(&mut rng, test);
        let outcome =
            executor.execute(&state, &harness.call(bellwether_world::harness::Action::Call(&call), state.moment()));
        sequence.transactions = vec![call];
        if !outcome.is_given_up() {
            break;
        }
    }
    sequence
}
