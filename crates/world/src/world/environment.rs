//! A [`World`] is the environment of a contract at the start of a session: named and funded accounts, a block
//! environment, and the linked libraries. It is the same for every session of a build.

use super::{
    actors::{ACTORS, ATTACKER_CONTRACT_CODE, Actor, INITIAL_BALANCE, STRANGER, STRANGERS_CONTRACT},
    blueprint::Blueprint,
};
use crate::input::{CallTable, InstanceId, Setup, Transaction};
use alloy_primitives::{Address, B256, Bytes, U256, address};
use bellwether_evm::{
    code::Programs,
    evm::{
        Artifacts, BuildArtifacts, CHEATCODE_ADDRESS, Call, CallTarget, DEFAULT_SENDER, Executor, START, Snapshot,
        Status, TEST_GAS,
        signatures::{SIGNERS, Signer},
    },
};
use bellwether_fork::fork::Missing;
use bellwether_source::{
    compile::{Build, Contract, ContractId},
    project::{ChainConfig, TestConfig},
};
use foundry_compilers::artifacts::EvmVersion;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The kind of account at an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Account {
    /// An account that sends transactions.
    Actor(Actor),
    /// A contract of the world.
    Instance(InstanceId),
    /// An address that the world does not know: a library, a contract that a run created, or a number.
    Literal(Address),
}

/// The addresses of libraries, by file and name.
type LibraryAddresses = BTreeMap<(String, String), Address>;

/// The account that deploys libraries, and nothing else.
const LIBRARY_DEPLOYER: Address = address!("0x000000000000000000000000000000000011b4a4");

/// Why a world could not be made.
#[derive(Debug, thiserror::Error)]
pub enum WorldError {
    /// The deployment of a library fails.
    #[error("library {name} cannot be deployed: {why}")]
    Library {
        /// Its name.
        name: String,
        /// The status of the failed deployment.
        why: String,
    },
    /// A library that has to be linked was not compiled.
    #[error("library {name} of {file} is not part of the build: check the import")]
    Missing {
        /// Its source.
        file: String,
        /// Its name.
        name: String,
    },
    /// The configuration cannot be honoured.
    #[error("{place}: {problem}")]
    Configured {
        /// The location of the setting.
        place: String,
        /// The problem with the setting.
        problem: String,
    },
    /// A test contract cannot be set up.
    #[error("{what} fails: {told}{}", at(place))]
    SetUp {
        /// The failing step: `setUp()`, or `its constructor`.
        what: String,
        /// A description of the failure.
        told: String,
        /// The file and the line where it fails, as far as known.
        place: Option<(String, u32)>,
    },
}

impl WorldError {
    pub(super) fn of_fork(missing: Missing) -> Self {
        Self::Configured { place: "its fork is not available".to_owned(), problem: missing.to_string() }
    }
}

/// A location as the suffix of a message.
fn at(place: &Option<(String, u32)>) -> String {
    place.as_ref().map(|(file, line)| format!(", at {file}:{line}")).unwrap_or_default()
}

/// Accounts, libraries and the contract's creation code linked to them.
#[derive(Debug, Clone)]
pub struct World {
    /// The state before the contract is deployed.
    pub genesis: Snapshot,
    /// The creation code of each instance, linked.
    pub creations: Vec<Bytes>,
    /// The EOAs whose addresses a test contract stores.
    pub people: Vec<Address>,
    /// Sequences that succeed after the planned setup.
    pub seeds: Arc<[Vec<Transaction>]>,
    /// The setup derived from declared parameter types, if the planned setup uses other dependencies.
    pub(crate) declared_setup: Option<Setup>,
    /// The address of the implementation behind each proxy that a test contract has deployed.
    pub(crate) implementations: BTreeMap<Address, Address>,
    /// The names of libraries, forge's default sender, and the EOAs in `people`.
    names: BTreeMap<Address, String>,
    /// The EVM hard fork.
    version: EvmVersion,
    /// The artifacts that cheatcodes look up by name; `None` without cheatcodes.
    pub artifacts: Option<Arc<BuildArtifacts>>,
    /// Whether `vm.expectRevert` accepts a revert in the test's own frame.
    allows_internal_reverts: bool,
    /// Whether only the test contract may use cheatcodes, and fuzzed calls may not.
    only_tests_cheat: bool,
    /// Why the setup of the test contract fails. No call can follow it then.
    pub setup_failure: Option<String>,
    /// Whether that failure is reported on the setup itself, as a failing test.
    pub reports_setup: bool,
    /// The environment variables in which a deploy script gets a dummy key.
    pub dummy_keys: Vec<(String, B256)>,
}

impl World {
    /// The world for these instances.
    ///
    /// # Errors
    ///
    /// If a library that one of them is linked to cannot be deployed.
    pub fn new(build: &Build, programs: &Arc<Programs>, blueprints: &[Blueprint]) -> Result<Self, WorldError> {
        Ok(Self::from_genesis(Snapshot::empty(START), build, programs, blueprints)?.0)
    }

    /// The world for the instances of a test contract, which begins as forge's do: at the first block, with cheatcodes.
    ///
    /// # Errors
    ///
    /// If a library that one of them is linked to cannot be deployed.
    pub fn of_tests(
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        blueprints: &[Blueprint],
        config: TestConfig,
    ) -> Result<Self, WorldError> {
        Self::of_tests_on(&build.tools().chain, build, programs, blueprints, config)
    }

    /// Like `of_tests`, with an explicit chain configuration.
    pub fn of_tests_on(
        chain: &ChainConfig,
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        blueprints: &[Blueprint],
        config: TestConfig,
    ) -> Result<Self, WorldError> {
        let genesis = Snapshot::for_tests_on(Arc::new(chain.clone()));
        let (mut world, libraries) = Self::from_genesis(genesis.clone(), build, programs, blueprints)?;
        // Under forge the actors have no ether, and tests use addresses such as 0xb0b. Only the senders of invariant tests need it.
        let suite = blueprints.first().and_then(Blueprint::contract).map(|id| build.contract(id));
        for Actor { address, .. } in ACTORS {
            if !suite.is_some_and(|suite| has_invariants(suite) && !names_address(suite, address)) {
                world.genesis = world.genesis.with_balance(address, genesis.balance(address));
            }
        }
        world.genesis = world.genesis.on_configured_fork().map_err(WorldError::of_fork)?;
        world.names.insert(DEFAULT_SENDER, "forge".to_owned());
        let artifacts = BuildArtifacts { build: build.clone(), libraries };
        let allows_internal_reverts = config.allow_internal_expect_revert;
        Ok(Self { artifacts: Some(Arc::new(artifacts)), allows_internal_reverts, ..world })
    }

    /// The world of an Echidna or Medusa harness, at the first block of its tool's chain.
    pub(super) fn of_harness(
        build: &Arc<Build>,
        programs: &Arc<Programs>,
        blueprints: &[Blueprint],
        chain: bellwether_source::project::ChainConfig,
    ) -> Result<Self, WorldError> {
        let genesis = Snapshot::empty(START).with_cheatcodes().with_chain(Arc::new(chain));
        let (world, libraries) = Self::from_genesis(genesis, build, programs, blueprints)?;
        Ok(Self { artifacts: Some(Arc::new(BuildArtifacts { build: build.clone(), libraries })), ..world })
    }

    /// Adds the named EOAs that a test contract stores.
    pub(super) fn with_accounts(mut self, accounts: impl Iterator<Item = (Address, String)>) -> Self {
        for (address, name) in accounts {
            self.people.push(address);
            self.names.insert(address, name);
        }
        self
    }

    /// Adds names for more accounts.
    pub(super) fn with_names(mut self, names: impl Iterator<Item = (Address, String)>) -> Self {
        self.names.extend(names);
        self
    }

    /// This world for fuzzing a contract that the test deploys: the instances are reordered, the actors are funded, and
    /// their calls cannot use cheatcodes.
    pub(super) fn for_deployed_contract(&self, order: &[usize]) -> Self {
        let creations = order.iter().map(|was| self.creations[*was].clone()).collect();
        let genesis =
            ACTORS.iter().fold(self.genesis.clone(), |state, it| state.with_balance(it.address, INITIAL_BALANCE));
        Self { creations, only_tests_cheat: true, genesis, ..self.clone() }
    }

    fn from_genesis(
        mut genesis: Snapshot,
        build: &Build,
        programs: &Arc<Programs>,
        blueprints: &[Blueprint],
    ) -> Result<(Self, LibraryAddresses), WorldError> {
        for actor in ACTORS {
            genesis = genesis.with_balance(actor.address, INITIAL_BALANCE);
        }
        genesis =
            genesis.with_balance(LIBRARY_DEPLOYER, INITIAL_BALANCE).with_balance(SIGNERS[0].address, INITIAL_BALANCE);
        genesis = genesis.with_code(STRANGERS_CONTRACT, ATTACKER_CONTRACT_CODE.into());
        let mut linker = Linker { build, programs, addresses: BTreeMap::new(), deployer: LIBRARY_DEPLOYER };
        for contract in blueprints.iter().flat_map(Blueprint::code) {
            linker.link(contract, &mut genesis, &mut BTreeSet::new())?;
        }
        let asks_for_code =
            |text: &str| ["getCode", "getDeployedCode", "deployCode"].iter().any(|it| text.contains(it));
        if genesis.has_code(CHEATCODE_ADDRESS)
            && build.sources.iter().any(|source| !source.is_dependency() && asks_for_code(&source.text))
        {
            // A test may name any contract. If a library cannot be deployed, the cheatcode reports the error.
            for contract in build.contract_ids() {
                let _ = linker.link(contract, &mut genesis, &mut BTreeSet::new());
            }
        }
        let names = linker.addresses.iter().map(|((_, name), address)| (*address, name.clone())).collect();
        let creations =
            blueprints.iter().map(|blueprint| blueprint.creation(build, &linker.addresses, &Self::address)).collect();
        let main = blueprints.first().and_then(Blueprint::contract);
        let version = main.map_or_else(EvmVersion::default, |main| build.contract(main).evm_version);
        let (people, artifacts) = (Vec::new(), None);
        let (allows_internal_reverts, only_tests_cheat) = (false, false);
        let world = Self {
            genesis,
            creations,
            people,
            seeds: Arc::default(),
            declared_setup: None,
            implementations: BTreeMap::new(),
            names,
            version,
            artifacts,
            allows_internal_reverts,
            only_tests_cheat,
            setup_failure: None,
            reports_setup: false,
            dummy_keys: Vec::new(),
        };
        Ok((world, linker.addresses))
    }

    /// The creation code of one more contract, which may be of another build. It gets libraries of its own.
    pub(super) fn link_beside(
        &mut self,
        build: &Build,
        programs: &Arc<Programs>,
        contract: ContractId,
    ) -> Result<Bytes, WorldError> {
        let deployer = LIBRARY_DEPLOYER.create(u64::MAX - self.creations.len() as u64);
        let mut linker = Linker { build, programs, addresses: BTreeMap::new(), deployer };
        linker.link(contract, &mut self.genesis, &mut BTreeSet::new())?;
        Ok(build.contract(contract).creation.linked(&linker.addresses))
    }

    /// An executor with the rules of the EVM version that the main contract was compiled for.
    pub fn executor(&self, programs: &Arc<Programs>) -> Executor {
        let mut executor = Executor::new(programs.clone(), self.version);
        if self.has_cheatcodes() {
            executor.set_cheatcodes(true);
            executor.set_call_gas(TEST_GAS);
            self.prepare(&mut executor);
        }
        executor
    }

    /// Gives an executor the artifacts and cheatcode settings of this world. Has no effect in a world without tests.
    pub fn prepare(&self, executor: &mut Executor) {
        executor.allow_internal_expect_revert(self.allows_internal_reverts);
        executor.limit_cheatcodes_to_tests(self.only_tests_cheat);
        executor.set_artifacts(self.artifacts.clone().map(|artifacts| artifacts as Arc<dyn Artifacts>));
    }

    /// Whether contracts can use cheatcodes, and so reach states that are impossible on a real chain.
    pub fn has_cheatcodes(&self) -> bool {
        self.artifacts.is_some()
    }

    /// The address of the deployer.
    pub fn owner() -> Address {
        ACTORS[0].address
    }

    /// All actors' addresses, the owner's included.
    pub fn senders() -> Vec<Address> {
        ACTORS.iter().map(|actor| actor.address).collect()
    }

    /// The address of an instance. It depends on nothing but the index in the call table, so that arguments can name instances
    /// that are deployed later, and stay valid when the setup changes.
    pub fn address(instance: InstanceId) -> Address {
        Self::owner().create(u64::from(instance.0))
    }

    /// Whether an instance is at a hard-coded address.
    pub fn is_at_fixed_address(instance: InstanceId, calls: &CallTable) -> bool {
        calls.instance(instance).address != Self::address(instance)
    }

    /// Classifies an address, given the instances of `calls`.
    pub fn account(address: Address, calls: &CallTable) -> Account {
        let actor = ACTORS.into_iter().find(|actor| actor.address == address).map(Account::Actor);
        let instance = || calls.at(address).map(Account::Instance);
        actor.or_else(instance).unwrap_or(Account::Literal(address))
    }

    /// The creation code of an instance, linked.
    pub fn creation(&self, instance: InstanceId) -> &Bytes {
        &self.creations[usize::from(instance.0)]
    }

    /// The name of a library, forge's default sender, a signer, the stranger, or an EOA that a test contract stores.
    pub fn name(&self, address: Address) -> Option<&str> {
        if address == STRANGER {
            return Some("stranger");
        }
        self.names.get(&address).map(String::as_str).or_else(|| Some(Signer::at(address)?.name))
    }
}

fn has_invariants(suite: &Contract) -> bool {
    suite
        .abi
        .functions()
        .any(|function| function.name.starts_with("invariant") || function.name.starts_with("statefulFuzz"))
}

/// Whether a contract's code pushes this address as a constant.
fn names_address(contract: &Contract, address: Address) -> bool {
    let bytes = U256::from_be_slice(address.as_slice()).to_be_bytes_trimmed_vec();
    let push = [&[revm::bytecode::opcode::PUSH0 + bytes.len() as u8], &bytes[..]].concat();
    memchr::memmem::find(&contract.creation.code, &push).is_some()
}

struct Linker<'a> {
    build: &'a Build,
    programs: &'a Arc<Programs>,
    addresses: LibraryAddresses,
    /// The account from whose nonces the addresses follow.
    deployer: Address,
}

impl Linker<'_> {
    /// Deploys the libraries that a contract needs, in dependency order.
    fn link(
        &mut self,
        contract: ContractId,
        state: &mut Snapshot,
        open: &mut BTreeSet<ContractId>,
    ) -> Result<(), WorldError> {
        if !open.insert(contract) {
            return Ok(());
        }
        let compiled = self.build.contract(contract).clone();
        for link in compiled.creation.links.iter().chain(&compiled.runtime.links) {
            let key = (link.file.clone(), link.library.clone());
            if self.addresses.contains_key(&key) {
                continue;
            }
            let missing = || WorldError::Missing { file: link.file.clone(), name: link.library.clone() };
            let library = self.build.find_contract(&link.file, &link.library).ok_or_else(missing)?;
            self.link(library, state, open)?;
            let code = self.build.contract(library).creation.linked(&self.addresses);
            let mut executor = Executor::new(self.programs.clone(), compiled.evm_version);
            let configured =
                self.build.tools().libraries.get(&key).copied().filter(|_| self.deployer == LIBRARY_DEPLOYER);
            let address = configured.unwrap_or_else(|| self.deployer.create(self.addresses.len() as u64));
            let call = Call {
                sender: LIBRARY_DEPLOYER,
                target: CallTarget::Create(address, code),
                value: U256::ZERO,
                moment: state.moment(),
                gas_limit: None,
                is_batched: false,
                scripted: None,
            };
            let outcome = executor.execute(state, &call);
            match outcome.status {
                Status::Success => {
                    *state = executor.commit().with_preset(address);
                    self.addresses.insert(key, address);
                }
                status => {
                    return Err(WorldError::Library { name: link.library.clone(), why: format!("{status:?}") });
                }
            }
        }
        Ok(())
    }
}
