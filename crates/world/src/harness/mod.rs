//! A [`Harness`] is the subject of a session: one contract of a build, with everything needed to run sequences on it:
//! programs, world and call table. It runs the sequences given to it, from the start or from a snapshot, and chooses
//! nothing.

mod checkpoints;
mod created;
mod libraries;
mod literals;
mod members;
mod payload_formats;
mod provenance;
mod proxied;
mod proxy_world;
mod recorded;
mod recorded_world;
mod running;
mod set_up_world;
mod source;
mod start;
mod step;
pub mod test_calls;
pub mod token_quirks;

pub use checkpoints::Checkpoints;
pub use members::Member;
pub use proxy_world::ProxyWorld;
pub use recorded::RecordedRun;
pub use source::WorldSource;
pub use step::ExecutedStep;

pub use crate::world::Action;
use crate::{
    input::{BlockReads, CallId, CallTable, FunctionKind, InstanceId, Interface, Sequence, Setup, takes_signature},
    world::{
        Account, Blueprint, Plan, Plans, World, WorldError,
        assertions::own_assertions,
        configured_values::{fixed_arguments, with_configured_calls},
        crytic::config_of,
        foundry::{is_suite, only_sets_up},
        inherited_definition,
        proxied::{OldVersion, UnsetVariable},
        recorded::RecordedWorld,
    },
};
use alloy_primitives::Address;
use bellwether_evm::code::{ProgramId, Programs, Stage};
use bellwether_source::{
    compile::{Build, Contract, ContractId, NodeKind, Span},
    project::{Config, WorldConfig, crytic::CryticConfig},
};
use revm::bytecode::opcode;
use std::{
    collections::BTreeSet,
    sync::{Arc, OnceLock},
};

/// A contract, ready to be deployed and called.
#[derive(Debug, Clone)]
pub struct Harness {
    /// The build that it belongs to.
    pub build: Arc<Build>,
    /// All code of the build.
    pub programs: Arc<Programs>,
    /// The contract.
    pub contract: ContractId,
    /// The accounts and the genesis state.
    pub world: World,
    /// The functions that can be called.
    pub calls: Arc<CallTable>,
    /// The planned setup. Every other setup is a variation of it.
    pub setup: Setup,
    /// The number of user-configured calls at the end of the setup. Every variation keeps them unchanged.
    pub configured_calls: usize,
    /// The origin of each instance.
    blueprints: Vec<Blueprint>,
    code: BTreeSet<ProgramId>,
    /// Whether any of the code reads `tx.origin`.
    reads_origin: bool,
    kind: HarnessKind,
    crytic: Option<Arc<CryticConfig>>,
    /// The call tree of each setup step, recorded when a test is first replayed. Shared by all sessions that this test
    /// contract seeds.
    pub recorded_setup: OnceLock<Option<Vec<RecordedRun>>>,
    /// For a contract fuzzed in a test's world, the test contract whose `setUp()` builds it.
    suite: Option<ContractId>,
    recorded: Option<RecordedWorld>,
    proxied: Option<Proxied>,
}

/// What a harness behind a proxy knows beyond its plan.
#[derive(Debug, Clone)]
pub struct Proxied {
    pub world: ProxyWorld,
    /// A new deployment of the contract, which accepts the same transactions.
    pub fresh: Arc<Harness>,
    pub old: Option<OldVersion>,
    pub unset: Vec<UnsetVariable>,
}

impl Proxied {
    /// Whether the same variables are unset in both, wherever they are declared.
    fn has_unset_variables_of(&self, other: &Self) -> bool {
        let facts =
            |variable: &UnsetVariable| (variable.words.clone(), variable.cause.clone(), variable.setter.clone());
        self.unset.iter().map(facts).eq(other.unset.iter().map(facts))
    }
}

/// The kind of contract that a session fuzzes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HarnessKind {
    /// A production contract.
    Contract,
    /// A test contract of Foundry, in the world that its `setUp()` makes.
    Test,
    /// A contract with properties of its own, as Echidna and Medusa read them.
    Properties,
}

impl HarnessKind {
    /// Classifies a contract.
    pub fn of(build: &Build, contract: ContractId) -> Self {
        if config_of(build, contract).is_some() {
            Self::Properties
        } else if is_suite(build, contract) || only_sets_up(build, contract) {
            Self::Test
        } else {
            Self::Contract
        }
    }

    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Contract => "contract",
            Self::Test => "test",
            Self::Properties => "properties",
        }
    }
}

/// Identifies a fuzzed contract in one of its worlds across builds, while its name and file stay the same. It keys
/// sessions, stored files and findings. A contract's own world sorts before its others.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The name of its source.
    pub file: String,
    /// Its name.
    pub name: String,
    /// The source and the name of the test contract whose `setUp()` makes the world; `None` for the contract's own
    /// world. For a recording, both are its file. A world that was made for a proxy has its kind here.
    pub suite: Option<(String, String)>,
}

impl Harness {
    /// Prepares the contract.
    ///
    /// # Errors
    ///
    /// If a library that it is linked to cannot be deployed.
    pub fn new(build: Arc<Build>, programs: Arc<Programs>, contract: ContractId) -> Result<Self, WorldError> {
        Self::with_config(build, programs, contract, &Config::default())
    }

    /// Prepares the contract, in the world that a configuration asks for.
    ///
    /// # Errors
    ///
    /// If a library that it is linked to cannot be deployed, or its world cannot be as it is configured.
    pub fn with_config(
        build: Arc<Build>,
        programs: Arc<Programs>,
        contract: ContractId,
        config: &Config,
    ) -> Result<Self, WorldError> {
        Self::planned_by(&Plans::default(), build, programs, contract, config)
    }

    /// Prepares the contract in its configured world, reusing the cached plans that are still valid.
    ///
    /// # Errors
    ///
    /// If a linked library cannot be deployed, or the configuration cannot be honoured.
    pub fn planned_by(
        plans: &Plans,
        build: Arc<Build>,
        programs: Arc<Programs>,
        contract: ContractId,
        config: &Config,
    ) -> Result<Self, WorldError> {
        let unchanged = WorldConfig::default();
        let wanted = config.world.get(&build.contract(contract).name).unwrap_or(&unchanged);
        let plan = plans.plan(&build, &programs, contract, wanted)?;
        Self::of_plan(build, programs, contract, plan, wanted)
    }

    fn of_plan(
        build: Arc<Build>,
        programs: Arc<Programs>,
        contract: ContractId,
        plan: Plan,
        wanted: &WorldConfig,
    ) -> Result<Self, WorldError> {
        let Plan { world, calls, setup, configured_calls, blueprints } = plan;
        let used = (0..).map(InstanceId).zip(&blueprints).filter(|(id, _)| calls.is_used(*id));
        let contracts: Vec<ContractId> = used.flat_map(|(_, blueprint)| blueprint.code()).collect();
        let code = code_of(&build, &programs, &contracts);
        let kind = HarnessKind::of(&build, contract);
        let crytic = config_of(&build, contract);
        let mut calls = calls.with_block_reads(block_reads(&programs, &code));
        if kind == HarnessKind::Contract {
            calls.fixed_arguments = fixed_arguments(wanted, &calls)?;
        }
        calls.signs = kind == HarnessKind::Contract && checks_signatures(&build, contract, &calls);
        calls.payloads = payload_formats::find(&build, &calls, |id| blueprints.get(usize::from(id.0))?.contract());
        let calls = Arc::new(calls);
        let reads_origin = reads(&programs, &code, opcode::ORIGIN);
        let mut harness = Self {
            build,
            programs,
            contract,
            blueprints,
            world,
            calls,
            setup,
            configured_calls,
            code,
            reads_origin,
            kind,
            suite: None,
            recorded: None,
            proxied: None,
            recorded_setup: OnceLock::new(),
            crytic,
        };
        harness.fund_literals();
        Ok(harness)
    }

    /// For a contract fuzzed in a test's world, the test contract whose `setUp()` builds it.
    pub fn suite(&self) -> Option<&Arc<Contract>> {
        self.suite.map(|suite| self.build.contract(suite))
    }

    /// Whether a call runs a test of the suite that builds the world. Only the first call of a sequence can.
    pub fn is_test_call(&self, call: CallId) -> bool {
        self.suite.is_some() && self.contract_of(call.target) == self.suite
    }

    /// Whether the user wrote the setup, so that it is never mutated.
    pub fn has_fixed_setup(&self) -> bool {
        self.world.has_cheatcodes()
    }

    /// Whether any of its code reads `tx.origin`.
    pub fn reads_origin(&self) -> bool {
        self.reads_origin
    }

    /// The kind of contract that is fuzzed.
    pub fn kind(&self) -> HarnessKind {
        self.kind
    }

    /// The configured senders, or else all actors.
    pub fn senders(&self) -> Vec<Address> {
        let configured = &self.calls.rules().senders;
        if configured.is_empty() { World::senders() } else { configured.clone() }
    }

    /// The senders that shrinking prefers: all except the last sender tier of an invariant test.
    pub fn main_senders(&self) -> Vec<Address> {
        let crowd = self.calls.test_rules().and_then(|rules| rules.sender_tiers.iter().nth_back(1));
        self.senders().into_iter().take(crowd.map_or(usize::MAX, |start| *start)).collect()
    }

    /// Whether each function is a test that fails if an assertion does.
    pub fn is_in_assertion_mode(&self) -> bool {
        self.crytic().is_some_and(CryticConfig::tests_assertions)
    }

    /// In assertion mode, each function of the harness is a test, except getters and forge-std functions.
    pub fn is_assertion_test(&self, call: CallId) -> bool {
        let is_getter = || {
            let definition = self.definition(call).map(|(source, span)| (self.build.source(source), span));
            definition.is_some_and(|(source, span)| {
                source.name.contains("forge-std/")
                    || source.semantics.function_at(span).is_some_and(|node| node.kind == NodeKind::Getter)
            })
        };
        self.is_in_assertion_mode() && call == CallId::main(call.function) && !is_getter()
    }

    /// The configuration of an Echidna or Medusa harness.
    pub fn crytic(&self) -> Option<&CryticConfig> {
        self.crytic.as_deref()
    }

    /// The name of an account in findings.
    pub fn name_of(&self, address: Address) -> Option<String> {
        let address = if address == bellwether_evm::evm::TEST_ADDRESS { self.test_address() } else { address };
        match World::account(address, &self.calls) {
            Account::Actor(actor) => Some(actor.name.to_owned()),
            Account::Instance(InstanceId::MAIN) if !self.has_fixed_setup() || self.crytic().is_some() => {
                Some(self.compiled().name.to_lowercase())
            }
            Account::Instance(id) => Some(self.calls.instance(id).name.clone()),
            Account::Literal(address) => match bellwether_evm::evm::crowd::number(address) {
                Some(number) => Some(format!("user{number}")),
                None => self.world.name(address).map(str::to_owned),
            },
        }
    }

    /// Where a test contract is deployed in its world.
    pub fn test_address(&self) -> Address {
        self.world.genesis.test_address()
    }

    /// The key that identifies this harness across builds.
    pub fn key(&self) -> Key {
        let qualified = |contract| {
            let (file, name) = self.build.qualified_name(contract);
            (file.to_owned(), name.to_owned())
        };
        let (file, name) = qualified(self.contract);
        let recording = self.recorded().map(|it| (it.history.file.clone(), it.history.file.clone()));
        let proxy = self.proxied().map(|proxied| proxied.world.key());
        Key { file, name, suite: self.suite.map(qualified).or(recording).or(proxy) }
    }

    /// The functions of the main instance.
    pub fn interface(&self) -> &Arc<Interface> {
        &self.calls.main().interface
    }

    /// The compiled contract.
    pub fn compiled(&self) -> &Arc<Contract> {
        self.build.contract(self.contract)
    }

    /// The `assert`s in the contract's runtime code, apart from those of dependencies.
    pub fn own_assertions(&self) -> Vec<bellwether_source::compile::SourceRange> {
        own_assertions(&self.build, self.programs.get(self.programs.id(self.contract, Stage::Runtime)))
    }

    /// The contract of an instance; `None` for a stub.
    pub fn contract_of(&self, instance: InstanceId) -> Option<ContractId> {
        self.blueprints[usize::from(instance.0)].contract()
    }

    /// The blueprint of an instance.
    pub fn blueprint(&self, instance: InstanceId) -> &Blueprint {
        &self.blueprints[usize::from(instance.0)]
    }

    /// The contract whose creation code deploys an instance; `None` if that code is not in the build.
    pub fn deployed_contract(&self, instance: InstanceId) -> Option<ContractId> {
        self.blueprints[usize::from(instance.0)].deployed()
    }

    /// The contracts of the instances that the `setUp()` of a test contract makes.
    pub fn members_made_by_setup(&self) -> impl Iterator<Item = ContractId> {
        self.blueprints.iter().filter_map(|blueprint| match blueprint {
            Blueprint::SetUp(contract) => Some(*contract),
            _ => None,
        })
    }

    /// Whether a contract of another build runs the same code as this one.
    pub fn runs_code_of(&self, other: ContractId, programs: &Programs) -> bool {
        [Stage::Creation, Stage::Runtime].iter().all(|stage| {
            let id = self.programs.id(self.contract, *stage);
            id == programs.id(other, *stage) && self.programs.agree_on(programs, id)
        })
    }

    /// The instances of its world, the main one first.
    pub fn members(&self) -> Vec<Member> {
        let ids = (0..self.calls.instances().len() as u16).map(InstanceId);
        // In a test contract's world, `Created` instances are only guesses at the contracts that its tests deploy.
        let is_member =
            |id: &InstanceId| self.calls.is_used(*id) && !(self.observed_in().is_some() && self.calls.is_created(*id));
        ids.filter(is_member).map(|id| self.member(id)).collect()
    }

    /// The planned setup that `setup` is a variation of. A stored finding may use dependencies that mocks have replaced since.
    pub fn planned_setup(&self, setup: &Setup) -> &Setup {
        let covers = |declared: &&Setup| {
            setup.deployments().count() > 1
                && setup
                    .deployments()
                    .all(|own| declared.deployments().any(|deployment| deployment.instance == own.instance))
        };
        self.world.declared_setup.as_ref().filter(covers).unwrap_or(&self.setup)
    }

    /// Adapts a stored corpus sequence to the current configuration. Findings get no calls added, since shrinking has
    /// removed the unneeded calls.
    pub fn conform(&self, sequence: Sequence) -> Sequence {
        let mut sequence = self.calls.conform(sequence);
        if !self.has_fixed_setup() && self.proxied.is_none() {
            if !self.calls.has_added_instances(&sequence.setup) {
                sequence.setup = self.setup.clone();
            }
            sequence.setup = with_configured_calls(&sequence.setup, &self.setup, self.configured_calls);
        } else if self.recorded.is_some() && !self.has_recorded_fixture(&sequence.setup) {
            sequence.setup = self.setup.clone();
        }
        sequence
    }

    /// The world in one line: `Pool(stakeToken_ = token, feed_ = a stand-in for IPriceFeed)`.
    pub fn told_world(&self) -> String {
        let main = self.member(InstanceId::MAIN);
        if let Some(old) = self.upgraded_from() {
            return format!("{}, upgraded from {}", main.contract, old.name);
        }
        match self.observed_in() {
            Some(origin) => format!("{}, in {}", main.contract, Self::describe_observed(origin)),
            None => members::describe(&self.calls, &main),
        }
    }

    fn member(&self, id: InstanceId) -> Member {
        let deployed = self.deployed_contract(id).map(|contract| self.build.contract(contract).name.as_str());
        members::member(&self.calls, &self.setup, id, deployed)
    }

    /// The programs that sequences may run: the code of all instances, linked libraries and embedded contracts. Among
    /// programs with identical code, the harness's own is preferred, then the first.
    pub fn code(&self) -> &BTreeSet<ProgramId> {
        &self.code
    }

    /// Whether every run has the same effect on both harnesses: code, world, rules and ids are equal. Source positions
    /// and names may differ.
    pub fn runs_the_same(&self, other: &Self) -> bool {
        self.compiled().evm_version == other.compiled().evm_version
            && self.world.creations == other.world.creations
            && self.world.genesis == other.world.genesis
            && self.setup == other.setup
            && self.calls.fixed_arguments == other.calls.fixed_arguments
            && self.calls.added == other.calls.added
            && self.crytic == other.crytic
            && self.proxied().zip(other.proxied()).is_none_or(|(own, others)| own.has_unset_variables_of(others))
            && self.suite.is_some() == other.suite.is_some()
            && self.recorded().zip(other.recorded()).is_none_or(|(own, others)| own.is_like(others))
            && self.calls.takes_the_same(&other.calls)
            && self.runs_code_of(other.contract, &other.programs)
            && other.code.iter().all(|id| self.programs.agree_on(&other.programs, *id))
            && self
                .world
                .artifacts
                .as_ref()
                .is_none_or(|artifacts| artifacts.agree_with(self.contract, &other.build, other.contract))
    }

    /// Whether a call force-sends ether, limits its gas or impersonates a contract. Only the user's own checks are judged after
    /// one: other oracles would mistake it for an exploit.
    pub fn is_forced(&self, call: &crate::input::Transaction) -> bool {
        self.forces_ether(call) || call.gas_limit.is_some() || self.is_sent_by_contract(call)
    }

    /// Whether the sender of a call is a real contract of the world, as in a test's prank.
    pub fn is_sent_by_contract(&self, call: &crate::input::Transaction) -> bool {
        self.is_called(call.sender) && !self.calls.is_stand_in(call.sender)
    }

    /// Whether a transaction or its callback forces ether into an account.
    pub fn forces_ether(&self, transaction: &crate::input::Transaction) -> bool {
        let mut calls = std::iter::once(transaction).chain(transaction.callback_calls());
        calls.any(|call| self.blueprint(call.call.target).forces_ether())
    }

    /// Whether a call gives a library a struct from calldata, although the library has a function that makes one.
    pub fn forges_struct(&self, call: CallId) -> bool {
        let with_maker = format!("{}{}", self.calls.function(call).name, bellwether_syntax::MADE_BY);
        let functions = &self.calls.instance(call.target).interface.functions;
        self.build.is_wrapper(self.contract) && functions.iter().any(|function| function.name.starts_with(&with_maker))
    }

    /// The definition of a function: its source and span, as far as the syntax tree shows them.
    pub fn definition(&self, call: CallId) -> Option<(bellwether_source::compile::SourceId, Span)> {
        let function = self.calls.function(call);
        let is_it = |node: &bellwether_source::compile::Node| match function.kind {
            FunctionKind::Function => node.selector.is_some() && node.selector == function.selector,
            _ => node.kind == NodeKind::Function && node.name == function.name,
        };
        let own = self.build.contract(self.contract_of(call.target)?);
        let inside = |span: Span| own.span.contains(span);
        let nodes = &self.build.source(own.source).semantics.nodes;
        if let Some(node) = nodes.iter().find(|node| inside(node.span) && is_it(node)) {
            return Some((own.source, node.span));
        }
        let definitions = self.programs.definitions(&self.build);
        let elsewhere = match (function.kind, function.selector) {
            (FunctionKind::Function, Some(selector)) => definitions.with_selector(selector),
            (FunctionKind::Function, None) => &[],
            _ => definitions.with_name(&function.name),
        };
        inherited_definition(&self.build, self.contract_of(call.target)?, elsewhere)
    }
}

/// The programs that sequences in a world of these contracts may run; see [`Harness::code`].
fn code_of(build: &Build, programs: &Programs, contracts: &[ContractId]) -> BTreeSet<ProgramId> {
    let stages = |contract: &ContractId| [Stage::Creation, Stage::Runtime].map(|stage| programs.id(*contract, stage));
    let mut open: Vec<ProgramId> = contracts.iter().flat_map(stages).collect();
    let mut seen: BTreeSet<ProgramId> = open.iter().map(|id| programs.first_like(*id)).collect();
    let mut found: BTreeSet<ProgramId> = open.iter().copied().collect();
    while let Some(id) = open.pop() {
        let program = programs.get(id);
        let compiled = build.contract(program.contract);
        let links = if program.stage == Stage::Creation { &compiled.creation.links } else { &compiled.runtime.links };
        let libraries = links.iter().filter_map(|link| build.find_contract(&link.file, &link.library));
        let libraries = libraries.map(|library| programs.id(library, Stage::Runtime));
        for next in libraries.chain(programs.embedded(id).iter().copied()) {
            let next = programs.first_like(next);
            if seen.insert(next) {
                found.insert(next);
                open.push(next);
            }
        }
    }
    found
}

/// Whether a contract takes signatures, or has code from a file that uses `ecrecover`.
fn checks_signatures(build: &Build, contract: ContractId, calls: &CallTable) -> bool {
    let mut sources: Vec<_> = build.contract(contract).runtime.map.elements().filter_map(|it| it.source).collect();
    sources.dedup();
    calls.main().interface.functions.iter().any(|function| takes_signature(&function.inputs))
        || BTreeSet::from_iter(sources)
            .into_iter()
            .any(|id| build.source(id).semantics.nodes.iter().any(|node| node.name == "ecrecover"))
}

/// The fields of a block that the programs read.
fn block_reads(programs: &Programs, ids: &BTreeSet<ProgramId>) -> BlockReads {
    let reads = |opcode| reads(programs, ids, opcode);
    BlockReads {
        prevrandao: reads(opcode::DIFFICULTY),
        // A transaction pays the base fee as its gas price.
        base_fee: reads(opcode::BASEFEE) || reads(opcode::GASPRICE),
        coinbase: reads(opcode::COINBASE),
        timestamp: reads(opcode::TIMESTAMP),
        number: reads(opcode::NUMBER) || reads(opcode::BLOCKHASH),
    }
}

/// Whether any of the programs contains this opcode.
fn reads(programs: &Programs, ids: &BTreeSet<ProgramId>, opcode: u8) -> bool {
    ids.iter().any(|id| programs.get(*id).has_opcode(opcode))
}
