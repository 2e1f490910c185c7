//! A [`Plan`] is the content of a test, decided but not yet written: the source of the contract's code, its deployer, the
//! calls with their times, and the failure that the last call must not show.

use super::{
    annotation, artifacts,
    calls::{Writer, instance_name},
    deployments,
    error::RegressionError,
    inheriting,
    layout::Data,
    pin::{Assertion, Pin},
    replay::Replayed,
    reserved::RESERVED,
    source_types::Provider,
    style::Style,
    support_file,
    test_steps::deployed_sources,
    write::{Account, Call, CallbackAction, Expect, Given, Import, Preparation, QUESTION, Suite, Test},
};
use crate::{
    compile::{Contract, Source},
    evm::{
        Snapshot, TEST_ADDRESS,
        signatures::{SIGNERS, Signer},
    },
    finding::model::Finding,
    harness::{Harness, HarnessKind},
    input::{
        CallId, FunctionKind, InstanceId, Origin, Sequence, SetupStep, Transaction,
        print::{on_one_line, solidity_string},
    },
    oracle::{Cause, Evidence, Expected, Getter, is_stated},
    project::{Layout, Project, SolcChoice},
    syntax::tokens::pragmas,
    world::{ACTORS, Actor},
};
use alloy_primitives::Address;
use foundry_compilers::resolver::parse::SolData;
use revm::bytecode::opcode;
use semver::{Version, VersionReq};
use std::path::{Component, Path};

/// The oldest compiler that tests are written for: the first with both `abicoder v2` and `unicode` strings.
pub(super) const OLDEST: Version = Version::new(0, 7, 5);

/// The most contracts of a world that become local variables.
const MAX_LOCALS: usize = 6;

/// The message with which a test that pins a behaviour fails.
pub(super) const PIN_MESSAGE: &str = "the pinned behaviour changed";

/// A test, and the parts shared by all tests of the contract.
pub(super) struct Plan {
    pub(super) suite: Suite,
    pub(super) test: Test,
}

/// The name, description and assertions of a test.
struct Purpose<'a> {
    name: String,
    comment: Vec<String>,
    message: String,
    evidence: Evidence,
    /// The finding to reproduce; `None` for a test that pins `assertions`.
    finding: Option<&'a Finding>,
    assertions: &'a [Assertion],
}

impl Plan {
    /// Plans the test of a finding for the file at `path`.
    pub(super) fn new(
        (path, style): (&Path, Style),
        finding: &Finding,
        project: &Project,
    ) -> Result<Self, RegressionError> {
        if finding.harness.build.source(finding.harness.compiled().source).is_generated_test() {
            return Err(RegressionError::NotVisible {
                why: "it is the failure of a generated test, which needs no other",
            });
        }
        let sequence = inheriting::sequence(finding);
        let replay =
            Replayed::of(&finding.harness, Some(finding.violation.oracle), &sequence).ok_or(RegressionError::Gone)?;
        let law = finding.witness.law.clone().map(Assertion::Obeys);
        let evidence = replay.evidence(finding)?;
        let title = format!("Finding {}: {}, {}:{}.", finding.id, finding.what, finding.file, finding.lines.line);
        // Typed calls are readable without the counterexample in a comment.
        let story = if style.imports_types { String::new() } else { finding.summary().to_text() };
        let fork = finding.witness.fork.iter().map(|block| match finding.harness.world.genesis.forked_block() {
            Some(first) => format!(
                "Found on a fork of {block}. Run it with `--fork-url <URL> --fork-block-number {}`.",
                first.number
            ),
            None => format!("Found on a fork of {block}."),
        });
        let comment = std::iter::once(title).chain(fork).chain(story.lines().map(str::to_owned)).collect();
        let (name, message) = (name(finding), message(finding));
        let purpose = Purpose { name, comment, message, evidence, finding: Some(finding), assertions: law.as_slice() };
        Self::of((path, style), &sequence, &replay, purpose, project)
    }

    /// Plans a test that pins what the last call of a sequence does.
    pub(super) fn pinning(
        file: (&Path, Style),
        (harness, sequence): (&Harness, &Sequence),
        (name, expected): (String, String),
        assertions: &[Assertion],
        project: &Project,
    ) -> Result<Self, RegressionError> {
        let replay = Replayed::of(harness, None, sequence).ok_or(RegressionError::Gone)?;
        let (comment, message) = (vec![format!("Pins this behaviour: {expected}.")], PIN_MESSAGE.to_owned());
        // As for a property, the last call is a low-level one that keeps its result.
        let evidence = Evidence::Broken(Expected::True);
        Self::of(
            file,
            sequence,
            &replay,
            Purpose { name, comment, message, evidence, finding: None, assertions },
            project,
        )
    }

    fn of(
        (path, style): (&Path, Style),
        sequence: &Sequence,
        replay: &Replayed<'_>,
        purpose: Purpose<'_>,
        project: &Project,
    ) -> Result<Self, RegressionError> {
        let Purpose { name, comment, message, evidence, finding, assertions } = purpose;
        let harness = replay.last.harness;
        if harness.build.is_wrapper(harness.contract) {
            return Err(RegressionError::NotVisible {
                why: "it was found through a wrapper that exists only in memory",
            });
        }
        let contract = &**harness.compiled();
        let source = &**harness.build.source(contract.source);
        let is_old = contract.solc < Version::new(0, 8, 0);
        let mut suite = match inheriting::parent(harness) {
            Some(parent) => inheriting(path, harness, parent),
            None if is_old => {
                check_compiler(project)?;
                of_code(harness, note(project, source))
            }
            // An import would compile the contract a second time, which is slow with via-IR.
            None if project.compiler.via_ir && !source.foreign => {
                Suite { pragmas: pragmas_of(source), ..of_code(harness, note(project, source)) }
            }
            None => importing(path, harness),
        };
        (suite.style, suite.support) = (style, import_path(path, &support_file::path(path, project)));
        let sources = match suite.parent {
            None => artifacts::sources(harness),
            Some(_) => {
                deployed_sources(harness, &sequence.setup).filter(|id| harness.build.source(*id).foreign).collect()
            }
        };
        suite.artifacts = sources.into_iter().map(|id| import_path(path, &harness.build.source(id).path)).collect();
        let alias = alias(&contract.name, &suite.accounts);

        let mut writer = Writer::new(harness, &suite);
        let (mut before, mut creation, mut after) = (Vec::new(), None, Vec::new());
        let is_created = harness.calls.main().origin == Origin::Created;
        let mut setup = sequence.setup.steps();
        let mut transactions = &sequence.transactions[..];
        if let ([earlier @ .., SetupStep::Call(failing)], []) = (setup, transactions)
            && (suite.parent.is_none() || harness.calls.function(failing.call).signature != "setUp()")
        {
            (setup, transactions) = (earlier, std::slice::from_ref(failing));
        }
        let steps = &replay.steps[setup.len()..];
        let start = steps.first().map_or(&replay.last.after, |step| &step.before);
        let is_inherited = |step: &&SetupStep| match step {
            SetupStep::Call(call) => harness.calls.function(call.call).signature == "setUp()",
            SetupStep::Deploy(_) => true,
        };
        let inherited = setup.iter().take_while(is_inherited).count();
        let set_up = replay.steps[..setup.len()].get(inherited).map_or(start, |step| &step.before);
        let given = suite.parent.is_some().then(|| given(&mut writer, transactions, [set_up, start]));
        for (step, replayed) in setup.iter().zip(&replay.steps).skip(inherited).filter(|_| given.is_some()) {
            if let SetupStep::Call(call) = step {
                after.push(Preparation::Call(Box::new(writer.test_step(call, replayed))));
            }
        }
        // Via-IR compiles a contract again for each `new`, and each variable takes a stack slot.
        let may_create = !project.compiler.via_ir
            && sequence.setup.deployments().count() <= MAX_LOCALS
            && !matches!(evidence, Evidence::Reads(_));
        for (step, replayed) in setup.iter().zip(&replay.steps).filter(|_| given.is_none()) {
            let prepared = match step {
                SetupStep::Deploy(deployment)
                    if deployment.instance == InstanceId::MAIN
                        && (transactions.is_empty()
                            || !is_etched(harness)
                                && !is_created
                                && harness.recorded().is_none()
                                && Signer::at(deployment.sender).is_none()) =>
                {
                    let may_create = may_create && !transactions.is_empty();
                    creation = Some(deployments::main(&mut writer, deployment, project, &alias, may_create));
                    continue;
                }
                SetupStep::Deploy(deployment) => {
                    Preparation::Deploy(Box::new(deployments::other(&mut writer, deployment, project, may_create)))
                }
                SetupStep::Call(transaction) => Preparation::Call(Box::new(writer.test_step(transaction, replayed))),
            };
            if creation.is_some() || is_created { after.push(prepared) } else { before.push(prepared) }
        }
        let given = given.or_else(|| funded_senders(&writer, transactions));
        let given = given.or_else(|| super::test_steps::recorded_accounts(&writer, sequence, transactions));
        let expects = expectations(finding, transactions, evidence);
        let mut calls = writer.calls(transactions, steps, expects);
        let question = question(&writer, evidence)?;
        if let (Evidence::Tells(_), Some(last), Some((callee, _))) = (evidence, calls.last_mut(), &question) {
            read_during_callback(last, callee);
        }
        let answers = |call: CallId| harness.calls.function(call).kind == FunctionKind::Answer;
        let reads_origin = replay.programs.iter().any(|id| harness.programs.get(*id).has_opcode(opcode::ORIGIN));
        // Handlers start pranks of their own, which a prank of `tx.origin` would prevent.
        let is_unpranked =
            harness.kind() == HarnessKind::Test && transactions.iter().any(|call| call.sender == TEST_ADDRESS);
        let reads_origin = reads_origin && !is_unpranked;
        let imports = writer.with_types(|types, _| Some(std::mem::take(&mut types.imports))).unwrap_or_default();
        let provided = |(name, provider)| match provider {
            Provider::Source(id) => (name, import_path(path, &harness.build.source(id).path)),
            Provider::SupportFile => (name, suite.support.clone()),
        };
        let pin = match finding.and_then(|it| Some((it, it.witness.annotation.as_ref()?))) {
            Some(broken) if matches!(evidence, Evidence::Broken(_)) => Some(
                annotation::pin(broken, &replay.last, &message, &|account| writer.address(account))
                    .map_err(|why| RegressionError::NotVisible { why })?,
            ),
            _ => (finding.is_none() || !assertions.is_empty())
                .then(|| Pin::new(assertions, &message, |account| writer.address(account))),
        };
        let test = Test {
            imports: imports.into_iter().map(provided).collect(),
            name,
            comment,
            before,
            creation,
            given,
            after,
            evidence,
            subject: subject(&writer, evidence, calls.last())?,
            question,
            calls,
            pin,
            message,
            variables: writer.variables,
            abi: writer.abi.into_inner(),
            origin: reads_origin || harness.calls.calls().iter().any(|call| answers(*call)),
        };
        Ok(Self { suite, test })
    }
}

/// The suite for tests that import the contract.
pub(super) fn importing(path: &Path, harness: &Harness) -> Suite {
    let contract = harness.compiled();
    let source = harness.build.source(contract.source);
    let alias = alias(&contract.name, &accounts(harness));
    Suite {
        pragmas: pragmas_of(source),
        import: Some(Import { alias, path: import_path(path, &source.path) }),
        ..of_code(harness, String::new())
    }
}

/// The suite for tests that load the contract from its artifact, as needed with an older compiler.
pub(super) fn of_code(harness: &Harness, note: String) -> Suite {
    let name = &harness.compiled().name;
    Suite {
        contract: name.clone(),
        name: format!("{name}BellwetherTest"),
        pragmas: vec![format!("solidity >={OLDEST} <0.9.0"), "abicoder v2".to_owned()],
        import: None,
        parent: None,
        artifacts: Vec::new(),
        start: harness.world.genesis.moment(),
        chain_id: harness.world.genesis.chain_id(),
        note,
        accounts: accounts(harness),
        style: Style::default(),
        support: String::new(),
    }
}

/// The shared parts of tests that inherit a test contract for its `setUp()`. They declare no accounts, whose names
/// could clash with inherited ones.
fn inheriting(path: &Path, harness: &Harness, parent: &Contract) -> Suite {
    let source = harness.build.source(parent.source);
    let contract = &harness.compiled().name;
    let world = harness.suite().map(|suite| format!("In{}", suite.name)).unwrap_or_default();
    let Version { minor, patch, .. } = parent.solc;
    Suite {
        name: format!("{contract}{world}BellwetherTest"),
        pragmas: if minor < 8 {
            vec![format!("solidity ^0.{minor}.{patch}"), "experimental ABIEncoderV2".to_owned()]
        } else {
            pragmas_of(source)
        },
        import: Some(Import { alias: parent.name.clone(), path: import_path(path, &source.path) }),
        parent: Some(parent.name.clone()),
        accounts: Vec::new(),
        ..of_code(harness, String::new())
    }
}

fn pragmas_of(source: &Source) -> Vec<String> {
    own_pragmas(&source.text).into_iter().map(|pragma| format!("solidity {pragma}")).collect()
}

/// The message with which the test of a finding fails.
pub(super) fn message(finding: &Finding) -> String {
    format!("{}: {}:{}", finding.what, finding.file, finding.lines.line)
}

/// The expected result of each call. Preparing calls must succeed, except an exploit's attacker calls, which a fix may
/// make revert.
fn expectations(finding: Option<&Finding>, transactions: &[Transaction], evidence: Evidence) -> Vec<Expect> {
    let Some((last, preparing)) = transactions.split_last() else { return Vec::new() };
    let Some(finding) = finding else {
        // A pinned call may follow calls that only one build accepts.
        return preparing.iter().map(|_| Expect::Any).chain([Expect::Finding(evidence)]).collect();
    };
    if let Some(blame) = &finding.witness.blame {
        let free_calls = finding.sequence.transactions.len().saturating_sub(blame.from);
        let expect = |at| if at + free_calls < transactions.len() { Expect::Success } else { Expect::Any };
        return (0..preparing.len()).map(expect).chain([Expect::Finding(evidence)]).collect();
    }
    let is_exploit = matches!(finding.violation.cause, Cause::Other(_)) && !is_stated(finding.violation.oracle);
    let expect = |call: &Transaction| {
        let is_test = finding.harness.calls.instance(call.call.target).address == finding.harness.test_address();
        let is_attack = is_exploit && !is_test && (call.sender == last.sender || call.reaction.is_some());
        if is_attack { Expect::Any } else { Expect::Success }
    };
    preparing.iter().map(expect).chain([Expect::Finding(evidence)]).collect()
}

/// Names the contracts of an inherited `setUp()` that no variable holds, and funds the fuzzer's accounts. `set_up` is
/// the state after `setUp()`, and `start` the state before the first transaction.
fn given(writer: &mut Writer<'_>, transactions: &[Transaction], [set_up, start]: [&Snapshot; 2]) -> Given {
    let harness = writer.harness;
    let known = writer.inherit(set_up).clone();
    let mut getters = inheriting::getters(harness, set_up, &known);
    let mut instances = Vec::new();
    for (id, instance) in (0..).map(InstanceId).zip(harness.calls.instances()) {
        if start.has_code(instance.address) && !known.contains_key(&instance.address) {
            let name = instance_name(writer.suite, harness, id);
            writer.named.insert(instance.address, name.clone());
            instances.push((name, getters.remove(&instance.address).unwrap_or_else(|| instance.address.to_string())));
        }
    }
    let reacts = |transaction: &Transaction| transaction.reaction.as_ref().map(|reaction| reaction.account);
    let acts =
        |account: Address| transactions.iter().any(|call| call.sender == account || reacts(call) == Some(account));
    let mut balances = Vec::new();
    for Actor { name, address, .. } in ACTORS {
        if !known.contains_key(&address) {
            writer.named.insert(address, format!("{name}Account"));
            instances.push((format!("{name}Account"), address.to_string()));
        }
        if acts(address) {
            balances.push((writer.address(address), set_up.balance(address)));
        }
    }
    Given { instances, balances }
}

/// Whether an Echidna or Medusa harness needs `vm.etch`, because `new` would give it another address. Forge's test
/// address is occupied and cannot be etched.
fn is_etched(harness: &Harness) -> bool {
    let address = harness.calls.main().address;
    harness.has_fixed_setup()
        && harness.crytic().is_some_and(|config| ![config.deployer().create(0), TEST_ADDRESS].contains(&address))
}

/// Funds the deployer and the senders of an Echidna or Medusa harness.
fn funded_senders(writer: &Writer<'_>, transactions: &[Transaction]) -> Option<Given> {
    let config = writer.harness.crytic().filter(|_| !transactions.is_empty())?;
    let accounts: std::collections::BTreeSet<Address> =
        transactions.iter().map(|call| call.sender).chain([config.deployer()]).collect();
    let balances = accounts.into_iter().map(|it| (writer.address(it), writer.harness.world.genesis.balance(it)));
    Some(Given { instances: Vec::new(), balances: balances.collect() })
}

/// The getter that the regression assertion reads.
fn getter(evidence: Evidence) -> Option<Getter> {
    match evidence {
        Evidence::Alters(getter) | Evidence::GainsTokens(getter) | Evidence::Tells(getter) => Some(getter),
        Evidence::Moved { tokens, .. } => tokens,
        _ => None,
    }
}

/// The instance that the regression assertion names, if any.
fn instance_of(evidence: Evidence) -> Option<InstanceId> {
    match evidence {
        Evidence::Stores(stored) | Evidence::Keeps(stored) => Some(stored.instance),
        Evidence::Shares(instance, _) => Some(instance),
        _ => getter(evidence).map(|getter| getter.instance),
    }
}

/// An expression for the account that the regression assertion checks.
fn subject(writer: &Writer<'_>, evidence: Evidence, last: Option<&Call>) -> Result<String, RegressionError> {
    let at = match evidence {
        Evidence::Freezes(_) => return Ok(last.map_or_else(|| "target".to_owned(), |call| call.target.clone())),
        Evidence::Leaves(account, _) => return Ok(writer.name(account).unwrap_or_else(|| account.to_string())),
        Evidence::Reverts(_) | Evidence::Burns | Evidence::Broken(_) => return Ok(String::new()),
        _ => instance_of(evidence).unwrap_or(InstanceId::MAIN),
    };
    writer.name(writer.harness.calls.instance(at).address).ok_or(UNKNOWN)
}

/// The target and calldata of the regression assertion's getter.
fn question(writer: &Writer<'_>, evidence: Evidence) -> Result<Option<(String, Data)>, RegressionError> {
    match getter(evidence) {
        Some(getter) => asked(writer, getter).map(Some).ok_or(UNKNOWN),
        None => Ok(None),
    }
}

/// The error for a contract whose address a test cannot know.
const UNKNOWN: RegressionError = RegressionError::NotVisible {
    why: "it shows in a contract that a call creates, and no test knows its address beforehand",
};

fn asked(writer: &Writer<'_>, getter: Getter) -> Option<(String, Data)> {
    let asked = writer.harness.contract_of(getter.instance)?;
    let mut functions = writer.harness.build.contract(asked).abi.functions();
    let function = functions.find(|function| function.selector().0 == getter.selector)?;
    let key = getter.key.map(|key| {
        let account = (key.bit_len() <= 160).then(|| writer.name(Address::from_word(key.into()))).flatten();
        account.unwrap_or_else(|| format!("uint256({key})"))
    });
    let signature = solidity_string(&function.signature());
    let data = Data::Encoded("abi.encodeWithSignature", std::iter::once(signature).chain(key).collect());
    let callee = writer.name(writer.harness.calls.instance(getter.instance).address)?;
    Some((callee, data))
}

/// For read-only reentrancy, makes the callback call the getter through the test, which stores the result.
fn read_during_callback(open: &mut Call, callee: &str) {
    let Some(CallbackAction::CallBack(call_back)) = open.reaction.as_mut().map(|reaction| &mut reaction.does) else {
        return;
    };
    let arguments = vec![solidity_string("askMeanwhile(address,bytes)"), callee.to_owned(), QUESTION.to_owned()];
    call_back.target = "address(this)".to_owned();
    call_back.data = Data::Encoded("abi.encodeWithSignature", arguments);
}

/// `test_regression_`, the oracle, and the function of the last call.
fn name(finding: &Finding) -> String {
    let setup = &finding.sequence.setup;
    let last = finding.sequence.transactions.last().or_else(|| setup.call(setup.steps().len() - 1));
    let function = last.map_or("constructor", |call| &finding.harness.calls.function(call.call).name);
    format!("test_regression_{}_{function}", finding.violation.oracle.replace('-', "_"))
}

fn accounts(harness: &Harness) -> Vec<Account> {
    let account = |Actor { name, address, .. }: Actor| Account {
        name: name.to_owned(),
        address,
        balance: harness.world.genesis.balance(address),
    };
    let signers = SIGNERS.iter().filter(|_| harness.calls.signs);
    let signers = signers.map(|it| Actor { name: it.name, address: it.address, ..ACTORS[0] });
    ACTORS.into_iter().chain(signers).map(account).collect()
}

/// The contract's own name, unless the test uses that name for something else.
fn alias(name: &str, accounts: &[Account]) -> String {
    let taken = RESERVED.contains(&name) || accounts.iter().any(|account| account.name == name);
    if taken { format!("{name}Subject") } else { name.to_owned() }
}

/// Checks that the project does not pin a compiler too old for tests. An old contract's test needs a second, newer
/// compiler.
pub(super) fn check_compiler(project: &Project) -> Result<(), RegressionError> {
    // Forge does not read the compiler setting of `bellwether.toml` or of an editor.
    match (&project.compiler.solc, &project.config.solc) {
        (Some(SolcChoice::Version(version)), None) if *version < OLDEST => {
            Err(RegressionError::Compiler { version: version.to_string() })
        }
        _ => Ok(()),
    }
}

/// The source's own pragmas, if they require 0.8 or newer.
fn own_pragmas(text: &str) -> Vec<String> {
    let pragmas: Vec<String> = pragmas(text).into_iter().map(on_one_line).collect();
    let requirements: Vec<VersionReq> =
        pragmas.iter().filter_map(|pragma| SolData::parse_version_req(pragma).ok()).collect();
    let older = [Version::new(0, 7, 6), Version::new(0, 6, 12), Version::new(0, 5, 17), Version::new(0, 4, 26)];
    let admits = |version: &Version| requirements.iter().all(|requirement| requirement.matches(version));
    if requirements.len() < pragmas.len() || pragmas.is_empty() || older.iter().any(admits) {
        return vec!["^0.8.0".to_owned()];
    }
    pragmas
}

/// A note for projects without a `foundry.toml`, where forge compiles the imports of tests, and `src` or else `contracts`.
fn note(project: &Project, source: &Source) -> String {
    let usual = ["src", "contracts"].into_iter().map(|name| project.root.join(name)).find(|folder| folder.is_dir());
    if project.layout == Layout::Foundry || usual.is_some_and(|folder| source.path.starts_with(folder)) {
        return String::new();
    }
    let folder = source.path.parent().map(|folder| project.relative(folder)).unwrap_or_default();
    format!("Run them with `forge test --contracts {}`.", if folder.is_empty() { "." } else { &folder })
}

/// The import path from the file at `from` to the file at `to`.
pub(crate) fn import_path(from: &Path, to: &Path) -> String {
    let (from, to): (Vec<_>, Vec<_>) =
        (from.parent().unwrap_or(from).components().collect(), to.components().collect());
    let shared = from.iter().zip(&to).take_while(|(from, to)| from == to).count();
    let name = |part: &Component<'_>| part.as_os_str().to_string_lossy().into_owned();
    let up = if from.len() == shared { vec![".".to_owned()] } else { vec!["..".to_owned(); from.len() - shared] };
    up.into_iter().chain(to[shared..].iter().map(name)).collect::<Vec<_>>().join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn source_pragmas_are_kept_if_they_require_0_8() {
        let cases = [
            ("pragma solidity ^0.8.20;", vec!["^0.8.20"]),
            ("pragma solidity >=0.8.4\n  <0.9.0; pragma solidity !=0.8.5;", vec!["^0.8.0"]),
            ("pragma solidity >=0.8.4 <0.9.0; pragma solidity ^0.8.10;", vec![">=0.8.4 <0.9.0", "^0.8.10"]),
            ("pragma solidity 0.8.19;", vec!["0.8.19"]),
            ("pragma solidity >=0.6.0;", vec!["^0.8.0"]),
            ("// pragma solidity 0.8.1;\ncontract A {}", vec!["^0.8.0"]),
        ];
        for (text, expected) in cases {
            assert_eq!(own_pragmas(text), expected, "{text}");
        }
    }

    #[test]
    fn imports_are_relative() {
        let path = |from: &str, to: &str| import_path(Path::new(from), Path::new(to));
        assert_eq!(path("/p/test/A.t.sol", "/p/src/A.sol"), "../src/A.sol");
        assert_eq!(path("/p/test/src/A/A.t.sol", "/p/src/A.sol"), "../../../src/A.sol");
        assert_eq!(path("/p/A.t.sol", "/p/A.sol"), "./A.sol");
        assert_eq!(path("/p/A.t.sol", "/p/src/deep/A.sol"), "./src/deep/A.sol");
    }

    #[test]
    fn reserved_contract_names_get_an_alias() {
        let accounts =
            [Account { name: "alice".to_owned(), address: Address::ZERO, balance: alloy_primitives::U256::ZERO }];
        let aliases = ["Vault", "Test", "alice", "result"].map(|name| alias(name, &accounts));
        assert_eq!(aliases, ["Vault", "TestSubject", "aliceSubject", "resultSubject"]);
    }

    #[test]
    fn a_pinned_compiler_may_be_too_old() {
        let root = tempfile::tempdir().unwrap();
        let check = |toml: &str| {
            std::fs::write(root.path().join("foundry.toml"), toml).unwrap();
            check_compiler(&Project::load(root.path()).unwrap())
        };
        assert_eq!(check(""), Ok(()));
        assert_eq!(check("[profile.default]\nsolc = \"0.7.6\"\n"), Ok(()));
        let old = Err(RegressionError::Compiler { version: "0.6.12".to_owned() });
        assert_eq!(check("[profile.default]\nsolc = \"0.6.12\"\n"), old);
    }
}
