//! Compiles a generated test and runs it as forge would, before it is written. A file that does not compile breaks the user's whole
//! `forge test`, and a test that passes with the bug present hides it.

use super::{
    check::MOVED_MESSAGE,
    draft::OLDEST,
    inheriting,
    plan::{PIN_MESSAGE, calls, failure_message},
    progress::{Progress, statements},
    replay::Replayed,
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Bytes, U256};
use bellwether_evm::{
    code::Programs,
    evm::{
        Artifacts, BuildArtifacts, Call, CallNode, CallTarget, DEFAULT_SENDER, Outcome, Status, TestResult,
        selectors::{ERROR, PANIC},
    },
};
use bellwether_finding::{Finding, ending};
use bellwether_source::{
    compile::{Build, Compiler, ContractId, Severity},
    project::Project,
};
use bellwether_syntax::Tree;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::Sequence,
    world::{ACTORS, Blueprint, World},
};
use std::{collections::BTreeMap, path::Path, sync::Arc};

const NO_COMPILER: &str = "its compiler is not installed";
/// The nonces that the test contract skips, so that all contracts get other addresses.
const OTHER_NONCES: u64 = 7;
/// The message of an unmet `vm.expectRevert()`.
const UNEXPECTED_SUCCESS: &str = "did not revert as expected";
/// The message of one that meets another error.
const OTHER_ERROR: &str = "!= expected error";

/// The result of running a generated test that may be written.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verified {
    /// The test compiles, and fails because of the finding.
    Red,
    /// The same, but it fails earlier once the contracts have other addresses.
    RedAtTheseAddresses,
    /// The test compiles and passes, as a test of the current behaviour must.
    Green,
    /// The test could not be run, for this reason.
    NotRun(String),
}

/// Why a generated test must not be written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no test was written, because {}", self.reason())]
#[non_exhaustive]
pub enum VerifyError {
    /// The test file or one of its imports has this compile error.
    Compile(String),
    /// The test passes.
    Green,
    /// The test fails with this result, which differs from the finding's.
    OtherFailure(String),
    /// A pinning test has this unexpected result on the current code.
    NotPinned(String),
}

impl VerifyError {
    /// What is wrong with the test, and the remedy.
    pub fn reason(&self) -> String {
        match self {
            Self::Compile(error) => {
                format!("the test file would not compile: {error}; fix that error, or move an existing test file away")
            }
            Self::Green => "it passes on the current code; use `bellwether replay` to check the finding".to_owned(),
            Self::OtherFailure(ending) => {
                format!("it fails for another reason ({ending}); use `bellwether replay` to check the finding")
            }
            Self::NotPinned(ending) => {
                format!("on the current code it {ending}; write it by hand from the calls in the hover")
            }
        }
    }
}

/// How a test ends in Bellwether's EVM.
#[expect(clippy::large_enum_variant, reason = "there is one for each run")]
pub(super) enum VerifiedEnd {
    Passed(Pass),
    Failed(Failure),
    NotRun(String),
}

/// The calls of a test that has passed.
#[derive(Default)]
pub(super) struct Pass {
    pub(super) reverted: Vec<FailedCall>,
    /// The selectors of those that have succeeded.
    succeeded: Vec<[u8; 4]>,
}

/// A call of a test that has reverted.
pub(super) struct FailedCall {
    /// The index of the top-level statement that has made it.
    pub(super) statement: Option<usize>,
    pub(super) node: CallNode,
}

pub(super) struct Failure {
    pub(super) outcome: Outcome,
    /// The test's last call, if that has reverted.
    pub(super) call: Option<FailedCall>,
    /// The number of statements after the failing one. `None` if the setup fails.
    statements_left: Option<usize>,
}

impl Failure {
    fn selector(&self) -> Option<[u8; 4]> {
        self.call.as_ref()?.node.selector()
    }
}

/// A compiled test.
#[derive(Clone)]
pub(super) struct CompiledTest<'a> {
    /// The world whose fork and artifacts it uses.
    origin: &'a Harness,
    pub(super) build: Arc<Build>,
    pub(super) programs: Arc<Programs>,
    pub(super) contract: ContractId,
    blueprints: Vec<Blueprint>,
    name: &'a str,
}

/// Compiles the `(path, text)` files, and runs the test function `name` of the first file. It must fail in one of its `checked` last
/// statements, also with the contracts at other addresses.
pub(super) fn verify(
    finding: &Finding,
    project: &Project,
    compiler: &mut Compiler,
    files: &[(&Path, &str)],
    (name, checked): (&str, Option<usize>),
) -> Result<Verified, VerifyError> {
    let (harness, sequence) = calls(finding);
    let Some(test) = CompiledTest::of((harness, &sequence), project, compiler, files, name)? else {
        return Ok(Verified::NotRun(NO_COMPILER.to_owned()));
    };
    let is_intended = |failure: &Failure| {
        checked.is_none_or(|checked| failure.statements_left.is_some_and(|left| left < checked))
            && is_the_finding(finding, &failure.outcome, failure.selector())
    };
    match test.run(0)? {
        VerifiedEnd::Passed(_) => Err(VerifyError::Green),
        VerifiedEnd::Failed(failure) if !is_intended(&failure) => {
            Err(VerifyError::OtherFailure(ending(&finding.harness, &failure.outcome)))
        }
        VerifiedEnd::NotRun(why) => Ok(Verified::NotRun(why)),
        VerifiedEnd::Failed(_) => Ok(match test.run(OTHER_NONCES)? {
            // The project's own setup may need its addresses.
            VerifiedEnd::Failed(failure) if failure.statements_left.is_none() || is_intended(&failure) => Verified::Red,
            _ => Verified::RedAtTheseAddresses,
        }),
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
    let last = calls.1.transactions.last().and_then(|call| calls.0.calls.function(call.call).selector);
    let is_own = |outcome: &Outcome, failed_call: Option<[u8; 4]>| {
        [PIN_MESSAGE, UNEXPECTED_SUCCESS, OTHER_ERROR].iter().any(|message| has_message(outcome, message))
            || last.is_some() && failed_call == last
    };
    let Some(test) = CompiledTest::of(calls, project, compiler, &[file], name)? else {
        return Ok(Verified::NotRun(NO_COMPILER.to_owned()));
    };
    match test.run(0)? {
        VerifiedEnd::Passed(_) if is_current => Ok(Verified::Green),
        VerifiedEnd::Passed(_) => Err(VerifyError::NotPinned("passes too".to_owned())),
        VerifiedEnd::Failed(failure) if !is_current && is_own(&failure.outcome, failure.selector()) => {
            Ok(Verified::Red)
        }
        VerifiedEnd::Failed(Failure { outcome, .. }) => {
            Err(VerifyError::NotPinned(format!("fails ({})", ending(calls.0, &outcome))))
        }
        VerifiedEnd::NotRun(why) => Ok(Verified::NotRun(why)),
    }
}

impl<'a> CompiledTest<'a> {
    /// Compiles a test for the calls of a world. `None` if its compiler is not installed.
    pub(super) fn of(
        (harness, sequence): (&'a Harness, &Sequence),
        project: &Project,
        compiler: &mut Compiler,
        files: &[(&Path, &str)],
        name: &'a str,
    ) -> Result<Option<Self>, VerifyError> {
        // `vm.getCode` reads the finding's build, except for code that must be linked to the libraries of this run.
        let deployed =
            sequence.setup.deployments().filter_map(|deployment| harness.deployed_contract(deployment.instance));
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
            build.source(contract.source).path == path
                && contract.is_deployable()
                && contract.abi.function(name).is_some()
        };
        let Some(test) = build.contract_ids().find(is_test) else {
            return compile_error(&build, project).map_or(Ok(None), Err);
        };
        if build.was_stack_too_deep() && !harness.build.was_stack_too_deep() && !project.compiler.via_ir {
            return Err(VerifyError::Compile(format!("{}: stack too deep as configured", project.relative(path))));
        }
        let linked = linked.iter().filter_map(|id| {
            let (file, name) = harness.build.qualified_name(*id);
            build.find_contract(file, name)
        });
        let blueprints: Vec<Blueprint> = std::iter::once(test).chain(linked).map(Blueprint::Contract).collect();
        let programs = Arc::new(Programs::of(&build));
        Ok(Some(Self { origin: harness, build, programs, contract: test, blueprints, name }))
    }

    /// The definition of the test function.
    pub(super) fn function(&self) -> Tree<'_> {
        let contract = self.build.semantics().definition_of(self.build.contract(self.contract));
        contract.definitions().find(|member| member.name() == self.name).unwrap_or(contract)
    }

    /// A unit test of the project that fails where the same function reverts with the same error, unless another one still gets
    /// through that function. Generated tests, such as those in `written`, do not count: they may be waiting to be finished too.
    pub(super) fn test_of_broken_function(&self, call: &CallNode, written: &[String]) -> Option<&str> {
        let members = self.build.semantics().view(self.build.contract(self.contract)).members().collect::<Vec<_>>();
        let is_unit_test = |member: &Tree<'_>| {
            let has_no_parameter = member.as_function().is_some_and(|function| function.parameters().count() == 0);
            has_no_parameter && member.name().starts_with("test") && !member.name().starts_with("testFail")
        };
        let is_generated = |test: &Tree<'_>| {
            self.build.source(test.source()).is_generated_test()
                || test.name() == self.name
                || written.iter().any(|name| name == test.name())
        };
        let others = members.into_iter().filter(|member| is_unit_test(member) && !is_generated(member));
        let mut failing = None;
        for name in others.map(Tree::name) {
            match (CompiledTest { name, ..self.clone() }).run(0) {
                Ok(VerifiedEnd::Passed(pass)) if pass.succeeded.contains(&call.selector()?) => return None,
                Ok(VerifiedEnd::Failed(Failure { call: Some(FailedCall { node, .. }), .. }))
                    if node.selector() == call.selector() && node.output == call.output =>
                {
                    failing = failing.or(Some(name));
                }
                _ => {}
            }
        }
        failing
    }

    /// Deploys the test contract, calls `setUp()`, then the test. Before `setUp()`, the contract skips some nonces.
    pub(super) fn run(&self, skipped_nonces: u64) -> Result<VerifiedEnd, VerifyError> {
        let Self { origin: harness, build, programs, contract: test, blueprints, name } = self;
        let mut chain = build.tools().chain.clone();
        chain.fork = harness.world.genesis.chain().and_then(|it| it.fork.clone());
        let world = World::of_tests_on(&chain, build, programs, blueprints, build.test_config);
        let world = world.map_err(|error| VerifyError::OtherFailure(error.to_string()))?;
        let mut executor = world.executor(programs);
        executor.set_detailed(true);
        let unlinked = || Arc::new(BuildArtifacts { build: harness.build.clone(), libraries: BTreeMap::new() });
        let of_finding = harness.world.artifacts.clone().unwrap_or_else(unlinked);
        executor
            .set_artifacts(Some(Arc::new(EitherBuild(world.artifacts.clone().unwrap_or_else(unlinked), of_finding))));
        // Forge does not fund the fuzzer's accounts.
        let mut state =
            ACTORS.iter().fold(world.genesis.clone(), |state, actor| state.with_balance(actor.address, U256::ZERO));
        let functions =
            ["setUp", *name].into_iter().filter_map(|name| build.contract(*test).abi.function(name)?.first());
        let address = state.test_address();
        let calls = functions.map(|function| CallTarget::Account(address, function.selector().0.into()));
        let (progress, total) =
            (Progress::watch(&mut executor, programs, self.function()), statements(self.function()).len());
        let mut pass = Pass::default();
        for target in std::iter::once(CallTarget::Create(address, world.creations[0].clone())).chain(calls) {
            let is_deployment = matches!(target, CallTarget::Create(..));
            let call = Call {
                sender: DEFAULT_SENDER,
                target,
                value: U256::ZERO,
                moment: state.moment(),
                gas_limit: None,
                is_batched: false,
                scripted: None,
            };
            let outcome = executor.execute(&state, &call);
            state = executor.commit();
            if is_deployment && skipped_nonces > 0 {
                state = state.with_nonce(address, state.nonce(address) + skipped_nonces);
            }
            let (progress, nodes) = (progress.borrow(), executor.observation().calls.nodes());
            let own = Vec::from_iter(nodes.iter().enumerate().filter(|(_, node)| node.depth == 1));
            let failed = own.iter().filter(|(_, node)| !node.success);
            pass.succeeded =
                own.iter().filter(|(_, node)| node.success).filter_map(|(_, node)| node.selector()).collect();
            pass.reverted = failed
                .map(|(at, node)| FailedCall { statement: progress.statement_of(*at), node: (*node).clone() })
                .collect();
            match TestResult::of(&outcome, executor.observation(), state.has_failed()) {
                TestResult::Passed => {}
                TestResult::NotRun(why) if outcome.is_void() => return Ok(VerifiedEnd::NotRun(why)),
                TestResult::NeedsCheatcode(name) => {
                    return Ok(VerifiedEnd::NotRun(format!(
                        "it compiles, but needs `vm.{name}`, which only forge has"
                    )));
                }
                TestResult::Failed | TestResult::Rejected | TestResult::NotRun(_) => {
                    let call = pass.reverted.pop().filter(|_| own.last().is_some_and(|(_, node)| !node.success));
                    let statement = call.as_ref().and_then(|call| call.statement).or(progress.count().checked_sub(1));
                    let statements_left = statement.map(|at| total - at - 1);
                    return Ok(VerifiedEnd::Failed(Failure { outcome, call, statements_left }));
                }
            }
        }
        Ok(VerifiedEnd::Passed(pass))
    }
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

fn compile_error(build: &Build, project: &Project) -> Option<VerifyError> {
    let error = build.diagnostics.iter().find(|diagnostic| diagnostic.severity == Severity::Error)?;
    Some(VerifyError::Compile(format!("{}: {}", project.relative(&error.file), error.message)))
}

/// Whether a test reverts with a message, or logs it as the assertions of ds-test do.
fn has_message(outcome: &Outcome, message: &str) -> bool {
    let mut texts = std::iter::once(&outcome.output).chain(outcome.logs.iter().map(|log| &log.data.data));
    texts.any(|text| String::from_utf8_lossy(text).contains(message))
}

/// Whether a test fails at its assertion, or as the last call of the finding does.
fn is_the_finding(finding: &Finding, outcome: &Outcome, failed_call: Option<[u8; 4]>) -> bool {
    // What these laws are given makes the last call fail, which succeeds in the finding.
    if finding.proof.law.as_ref().is_some_and(|law| !law.given.is_empty()) && outcome.status != Status::Success {
        let last = finding
            .sequence
            .transactions
            .last()
            .and_then(|transaction| finding.harness.calls.function(transaction.call).selector);
        if last.is_some() && last == failed_call {
            return true;
        }
    }
    let ends_alike = |replay: Replayed<'_>| {
        let expected = &replay.last.outcome;
        let is_test = replay.last.harness.kind() == HarnessKind::Test;
        (expected.status == Status::Success) == (outcome.status == Status::Success)
            && reason(&expected.output, is_test) == reason(&outcome.output, is_test)
    };
    [&*finding.what, &failure_message(finding), UNEXPECTED_SUCCESS, MOVED_MESSAGE]
        .iter()
        .any(|message| has_message(outcome, message))
        || Replayed::of(&finding.harness, None, &inheriting::sequence(finding)).is_some_and(ends_alike)
}

/// The part of revert data that does not depend on the build: a panic's code, a message, or else the selector. The message of a
/// test's assertion may hold addresses or gas, so its numbers are left out.
fn reason(data: &[u8], is_test: bool) -> Vec<u8> {
    let Some((selector, arguments)) = data.split_first_chunk::<4>() else { return Vec::new() };
    match (*selector, DynSolType::String.abi_decode(arguments)) {
        (_, Ok(DynSolValue::String(message))) if is_test => {
            let words = message.split(|it: char| !it.is_alphanumeric());
            let words = words.filter(|word| !word.starts_with(|it: char| it.is_ascii_digit()));
            selector.iter().copied().chain(words.flat_map(str::bytes)).collect()
        }
        (PANIC | ERROR, _) => data.to_vec(),
        _ => selector.to_vec(),
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_of_a_test_are_alike_only_if_they_differ_in_numbers_alone() {
        let error = |message: &str| [&ERROR[..], &DynSolValue::String(message.to_owned()).abi_encode()].concat();
        let panic = |code: u8| [&PANIC[..], &U256::from(code).to_be_bytes::<32>()].concat();
        for (one, other, is_test, is_alike) in [
            (error("owner: 0xAb12 != 7"), error("owner: 0xCd34 != 80"), true, true),
            (error("owner: 0xAb12 != 7"), error("supply: 0xAb12 != 7"), true, false),
            (error("code 1"), error("code 2"), false, false),
            (panic(0x01), panic(0x11), true, false),
            (panic(0x11), panic(0x11), true, true),
        ] {
            assert_eq!(reason(&one, is_test) == reason(&other, is_test), is_alike, "{one:02x?} {other:02x?}");
        }
    }
}
