//! Compiles a generated test and runs it as forge would, before it is written. A file that does not compile breaks the user's whole
//! `forge test`, and a test that passes with the bug present hides it.

use super::{
    inheriting,
    plan::{OLDEST, PIN_MESSAGE, message},
    replay::Replayed,
};
use crate::{
    code::Programs,
    compile::{Build, Compiler, ContractId, Severity},
    evm::{Artifacts, BuildArtifacts, Call, CallTarget, DEFAULT_SENDER, FailureKind, Outcome, Status},
    finding::{model::Finding, story::ending},
    harness::Harness,
    input::Sequence,
    project::Project,
    world::{ACTORS, Blueprint, World},
};
use alloy_primitives::{Bytes, U256};
use std::{collections::BTreeMap, path::Path, sync::Arc};

/// The result of running a generated test that may be written.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verified {
    /// The test compiles, and fails because of the finding.
    Red,
    /// The test compiles and passes, as a test of the current behaviour must.
    Green,
    /// The test could not be run, for this reason.
    NotRun(String),
}

/// Why a generated test must not be written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum VerifyError {
    /// The test file or one of its imports has this compile error.
    #[error(
        "no test was written, because the test file would not compile: {0}; fix that error, or move an existing test file away"
    )]
    Compile(String),
    /// The test passes.
    #[error("no test was written, because it passes on the current code; use `bellwether replay` to check the finding")]
    Green,
    /// The test fails with this result, which differs from the finding's.
    #[error(
        "no test was written, because it fails for another reason ({0}); use `bellwether replay` to check the finding"
    )]
    OtherFailure(String),
    /// A pinning test has this unexpected result on the current code.
    #[error("no test was written, because on the current code it {0}; write it by hand from the calls in the hover")]
    NotPinned(String),
}

/// How a test ends in Bellwether's EVM.
enum Ending {
    Passed,
    Failed(Outcome),
    NotRun(String),
}

/// Compiles the `(path, text)` files, and runs the test function `name` of the first file.
pub(super) fn verify(
    finding: &Finding,
    project: &Project,
    compiler: &mut Compiler,
    files: &[(&Path, &str)],
    name: &str,
) -> Result<Verified, VerifyError> {
    match compile_and_run((&finding.harness, &finding.sequence), project, compiler, files, name)? {
        Ending::Passed => Err(VerifyError::Green),
        Ending::Failed(outcome) if is_the_finding(finding, &outcome) => Ok(Verified::Red),
        Ending::Failed(outcome) => Err(VerifyError::OtherFailure(ending(&finding.harness, &outcome))),
        Ending::NotRun(why) => Ok(Verified::NotRun(why)),
    }
}

/// Compiles and runs a pinning test. It must pass if `is_current`, and otherwise fail at its own assertion.
pub fn verify_pin(
    calls: (&Harness, &Sequence),
    project: &Project,
    compiler: &mut Compiler,
    file: (&Path, &str),
    name: &str,
    is_current: bool,
) -> Result<Verified, VerifyError> {
    match compile_and_run(calls, project, compiler, &[file], name)? {
        Ending::Passed if is_current => Ok(Verified::Green),
        Ending::Passed => Err(VerifyError::NotPinned("passes too".to_owned())),
        Ending::Failed(outcome) if !is_current && has_message(&outcome, PIN_MESSAGE) => Ok(Verified::Red),
        Ending::Failed(outcome) => Err(VerifyError::NotPinned(format!("fails ({})", ending(calls.0, &outcome)))),
        Ending::NotRun(why) => Ok(Verified::NotRun(why)),
    }
}

fn compile_and_run(
    (harness, sequence): (&Harness, &Sequence),
    project: &Project,
    compiler: &mut Compiler,
    files: &[(&Path, &str)],
    name: &str,
) -> Result<Ending, VerifyError> {
    // `vm.getCode` reads the finding's build, except for code that must be linked to the libraries of this run.
    let deployed = sequence.setup.deployments().filter_map(|it| harness.deployed_contract(it.instance));
    let is_linked = |id: &ContractId| {
        super::inheriting::parent(harness).is_none() && !harness.build.contract(*id).creation.links.is_empty()
    };
    let linked: Vec<ContractId> = deployed.filter(is_linked).collect();
    let sources = linked.iter().map(|id| harness.build.source(harness.build.contract(*id).source));
    let mut texts: BTreeMap<_, _> = sources.map(|source| (source.path.clone(), source.text.clone())).collect();
    texts.extend(files.iter().map(|(path, text)| (path.to_path_buf(), Arc::from(*text))));
    let path = files[0].0;
    let build = Arc::new(compiler.build_texts(&settings(harness, project), &texts));
    let is_test = |id: &ContractId| {
        let contract = build.contract(*id);
        build.source(contract.source).path == path && contract.is_deployable() && contract.abi.function(name).is_some()
    };
    let Some(test) = build.contract_ids().find(is_test) else { return not_compiled(&build, project) };
    let is_too_deep = |note: &&String| note.contains("stack too deep") && !project.compiler.via_ir;
    if harness.build.notes.iter().all(|note| !is_too_deep(&note))
        && let Some(note) = build.notes.iter().find(is_too_deep)
    {
        return Err(VerifyError::Compile(note.clone()));
    }
    let linked = linked.iter().filter_map(|id| {
        let (file, name) = harness.build.qualified_name(*id);
        build.find_contract(file, name)
    });
    let blueprints: Vec<Blueprint> = std::iter::once(test).chain(linked).map(Blueprint::Contract).collect();
    run(harness, &build, test, &blueprints, name)
}

/// The project with the compiler settings for the check.
fn settings(harness: &Harness, project: &Project) -> Project {
    let mut project = project.clone();
    if project.compiler.via_ir {
        // Via-IR takes minutes. The compiler falls back to it if the stack is too deep.
        (project.compiler.via_ir, project.compiler.optimizer) = (false, Some(false));
    }
    if harness.compiled().solc < OLDEST && super::inheriting::parent(harness).is_none() {
        (project.compiler.solc, project.compiler.listed) = (None, Vec::new());
    }
    project
}

fn not_compiled(build: &Build, project: &Project) -> Result<Ending, VerifyError> {
    let error = build.diagnostics.iter().find(|diagnostic| diagnostic.severity == Severity::Error);
    let Some(error) = error else { return Ok(Ending::NotRun("its compiler is not installed".to_owned())) };
    Err(VerifyError::Compile(format!("{}: {}", project.relative(&error.file), error.message)))
}

/// Deploys the test contract, calls `setUp()`, then the test.
fn run(
    harness: &Harness,
    build: &Arc<Build>,
    test: ContractId,
    blueprints: &[Blueprint],
    name: &str,
) -> Result<Ending, VerifyError> {
    let programs = Arc::new(Programs::of(build));
    let mut chain = build.tools().chain.clone();
    chain.fork = harness.world.genesis.chain().and_then(|it| it.fork.clone());
    let world = World::of_tests_on(&chain, build, &programs, blueprints, build.test_config);
    let world = world.map_err(|error| VerifyError::OtherFailure(error.to_string()))?;
    let mut executor = world.executor(&programs);
    let unlinked = || Arc::new(BuildArtifacts { build: harness.build.clone(), libraries: BTreeMap::new() });
    let of_finding = harness.world.artifacts.clone().unwrap_or_else(unlinked);
    executor.set_artifacts(Some(Arc::new(EitherBuild(world.artifacts.clone().unwrap_or_else(unlinked), of_finding))));
    // Forge does not fund the fuzzer's accounts.
    let mut state =
        ACTORS.iter().fold(world.genesis.clone(), |state, actor| state.with_balance(actor.address, U256::ZERO));
    let functions = ["setUp", name].into_iter().filter_map(|name| build.contract(test).abi.function(name)?.first());
    let address = state.test_address();
    let calls = functions.map(|function| CallTarget::Account(address, function.selector().0.into()));
    for target in std::iter::once(CallTarget::Create(address, world.creations[0].clone())).chain(calls) {
        let call = Call { sender: DEFAULT_SENDER, target, value: U256::ZERO, moment: state.moment(), scripted: None };
        let outcome = executor.run(&state, &call);
        state = executor.commit();
        if outcome.is_void() {
            return Ok(Ending::NotRun(String::from_utf8_lossy(&outcome.output).into_owned()));
        }
        for failure in &executor.observation().failures {
            if let FailureKind::Cheatcode { name, .. } = failure.kind
                && outcome.status != Status::Success
            {
                return Ok(Ending::NotRun(format!("it compiles, but needs `vm.{name}`, which only forge has")));
            }
        }
        if outcome.status != Status::Success || state.has_failed() {
            return Ok(Ending::Failed(outcome));
        }
    }
    Ok(Ending::Passed)
}

fn has_message(outcome: &Outcome, message: &str) -> bool {
    String::from_utf8_lossy(&outcome.output).contains(message)
}

/// Whether a test fails with the finding's message, or like the project's own test or `setUp()` that it calls.
fn is_the_finding(finding: &Finding, outcome: &Outcome) -> bool {
    let ends_alike = |replay: Replayed<'_>| {
        let expected = &replay.last.outcome;
        let (CallTarget::Account(callee, _) | CallTarget::Create(callee, _)) = replay.last.call.target;
        // The data may hold addresses or gas, which depend on the build.
        (callee == finding.harness.test_address() || outcome.status == Status::Success)
            && expected.status == outcome.status
            && expected.output.get(..36) == outcome.output.get(..36)
    };
    has_message(outcome, &message(finding))
        || Replayed::of(&finding.harness, None, &inheriting::sequence(finding)).is_some_and(ends_alike)
}

/// Looks up artifacts in the test's build, then in the finding's build.
struct EitherBuild(Arc<BuildArtifacts>, Arc<BuildArtifacts>);

impl Artifacts for EitherBuild {
    fn creation(&self, name: &str) -> Result<Bytes, String> {
        self.0.creation(name).or_else(|_| self.1.creation(name))
    }

    fn runtime(&self, name: &str) -> Result<Bytes, String> {
        self.0.runtime(name).or_else(|_| self.1.runtime(name))
    }
}
