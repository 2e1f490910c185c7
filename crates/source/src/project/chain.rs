//! A [`ChainConfig`] describes the chain that a harness runs on: its first block, gas limits and sender. The configuration of
//! Foundry, Hardhat, Echidna or Medusa fills it in, and the state carries it to the executor.

use super::host_reads::HostReads;
use crate::secrets::ReadableFiles;
use alloy_primitives::{Address, U256, address};
use bellwether_fork::fork::{ForkAccess, ForkTarget};
use foundry_compilers::artifacts::EvmVersion;
use semver::Version;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::PathBuf,
    sync::Arc,
};

/// Chain settings. The default is forge's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChainConfig {
    /// `block.timestamp` of the first block.
    pub timestamp: u64,
    /// `block.number` of the first block.
    pub number: u64,
    /// `block.prevrandao`, or `block.difficulty` before Paris.
    pub prevrandao: U256,
    /// `block.basefee`, in wei.
    pub base_fee: u64,
    pub coinbase: Address,
    pub chain_id: u64,
    /// `block.gaslimit`.
    pub block_gas_limit: u64,
    /// The gas limit of a transaction.
    pub call_gas: u64,
    /// `tx.gasprice`, in wei. Senders are not charged.
    pub gas_price: u64,
    /// The account that deploys the test contract and calls its tests.
    pub sender: Address,
    /// The address of the test contract, which follows from the sender.
    pub test_address: Address,
    /// `tx.origin` of test calls, if it differs from the sender.
    pub origin: Option<Address>,
    /// The balance of the test contract and of its sender, in wei.
    pub initial_balance: U256,
    /// Whether each call that a test makes is a transaction of its own.
    pub isolate: bool,
    /// The forge version that supplies the default for `isolate`. `None` if `isolate` is set by configuration or a
    /// comment, and outside Foundry projects.
    pub isolate_source: Option<Forge>,
    /// The forge release that the project pins.
    pub forge_version: Option<Version>,
    /// Whether the `failed` flag is cleared before each transaction, so that earlier assertion failures do not carry
    /// over.
    pub resets_failure_flag: bool,
    /// `isolate` for single tests, by selector.
    pub isolate_overrides: BTreeMap<[u8; 4], bool>,
    /// `fuzz.runs`: the runs after which a fuzz test has passed.
    pub fuzz_runs: u64,
    /// `fuzz.runs` for single tests, by selector.
    pub fuzz_runs_overrides: BTreeMap<[u8; 4], u64>,
    /// `invariant.runs` and `invariant.depth`: the number and the length of forge's sequences.
    pub invariant_runs: u64,
    pub invariant_depth: u64,
    /// Whether invariant runs send ether to payable functions.
    pub invariant_runs_pay: bool,
    /// Whether a failed `vm.assert*` reverts. Otherwise it records the failure and the test continues.
    pub assertions_revert: bool,
    /// Implies that assertions do not revert.
    pub legacy_assertions: bool,
    /// Whether an `AssertionFailed` event counts even if its call reverts, as in Echidna's assertion mode.
    pub keeps_reverted_events: bool,
    /// `fuzz.seed`, from which the random cheatcodes draw.
    pub seed: U256,
    /// Whether a prank may replace another and ends with its transaction, `difficulty` never reverts, `prankHere` exists
    /// and `parseBytes` returns the bytes of its text, as in Echidna and Medusa.
    pub lenient_cheatcodes: bool,
    /// The hard fork that all code runs under. `None` selects the executor's default.
    pub evm_version: Option<EvmVersion>,
    /// The files and environment variables that cheatcodes may read. `None` in an untrusted workspace.
    pub host: Option<Arc<HostAccess>>,
    /// The variables that tests would see if the workspace were trusted.
    pub withheld: WithheldVariables,
    /// The fork that the chain starts on. Its block overrides the block settings above.
    pub fork: Option<ForkTarget>,
    /// Access to RPC nodes. `None` in an untrusted workspace.
    pub fork_access: Option<Arc<ForkAccess>>,
    /// Whether the project has `rpc_endpoints`, which is known in an untrusted workspace too.
    pub has_rpc_aliases: bool,
}

impl ChainConfig {
    /// forge's defaults.
    pub const FORGE: Self = Self {
        timestamp: 1,
        number: 1,
        prevrandao: U256::ZERO,
        base_fee: 0,
        coinbase: Address::ZERO,
        chain_id: 31_337,
        block_gas_limit: 1 << 30,
        call_gas: 1 << 30,
        gas_price: 0,
        sender: address!("1804c8AB1F12E6bbf3894d4083f33e07309d1f38"),
        test_address: address!("7FA9385bE102ac3EAc297483Dd6233D62b3e1496"),
        origin: None,
        initial_balance: U256::from_limbs([u64::MAX, 0xffff_ffff, 0, 0]),
        isolate: false,
        isolate_source: None,
        forge_version: None,
        resets_failure_flag: false,
        isolate_overrides: BTreeMap::new(),
        fuzz_runs: 256,
        fuzz_runs_overrides: BTreeMap::new(),
        invariant_runs: 256,
        invariant_depth: 500,
        invariant_runs_pay: false,
        assertions_revert: true,
        legacy_assertions: false,
        keeps_reverted_events: false,
        lenient_cheatcodes: false,
        seed: U256::ZERO,
        evm_version: None,
        host: None,
        withheld: WithheldVariables(None),
        fork: None,
        fork_access: None,
        has_rpc_aliases: false,
    };

    /// Whether neither the project's settings nor a pinned forge version decide `isolate`.
    pub fn is_isolation_guessed(&self) -> bool {
        self.isolate_source == Some(Forge::Unknown)
    }

    /// Sets the sender. The test contract is the second contract that it creates.
    pub(super) fn set_sender(&mut self, sender: Address) {
        (self.sender, self.test_address) = (sender, sender.create(1));
    }
}

impl Default for ChainConfig {
    fn default() -> Self {
        Self::FORGE
    }
}

/// The forge version that a project's files indicate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Forge {
    Unknown,
    Known {
        version: Version,
        /// The name of the file that indicates the version.
        file: String,
    },
}

impl Forge {
    pub(super) fn version(&self) -> Option<&Version> {
        match self {
            Self::Unknown => None,
            Self::Known { version, .. } => Some(version),
        }
    }
}

impl fmt::Display for Forge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown => f.write_str("forge"),
            Self::Known { version, file } => write!(f, "forge {version}, which {file} asks for"),
        }
    }
}

/// The files and environment variables that cheatcodes may read.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct HostAccess {
    /// The project's root, absolute. Relative paths start here.
    pub root: PathBuf,
    /// forge's artifact folder.
    pub out: PathBuf,
    /// `bind_json.out`: where `forge bind-json` writes, if not to its default.
    pub json_bindings: Option<String>,
    /// `fs_permissions`: paths, and whether they may be read. The longest matching path decides.
    pub permissions: Vec<(PathBuf, bool)>,
    /// The variables of the process and of `.env`.
    pub variables: BTreeMap<String, String>,
    /// Decides which files are private.
    pub readable: ReadableFiles,
    /// What tests have read so far, in any build of the project.
    pub reads: HostReads,
}

/// Leaves out the variables, which may hold secrets.
impl std::fmt::Debug for HostAccess {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { root, permissions, .. } = self;
        f.debug_struct("HostAccess").field("root", root).field("permissions", permissions).finish_non_exhaustive()
    }
}

/// The names of the environment variables that are set, in a workspace that may not read them.
#[derive(Clone, PartialEq, Eq)]
pub struct WithheldVariables(pub(super) Option<Arc<BTreeSet<String>>>);

impl WithheldVariables {
    pub fn contains(&self, name: &str) -> bool {
        self.0.as_ref().is_some_and(|names| names.contains(name))
    }
}

/// Leaves out the names, which differ between machines.
impl fmt::Debug for WithheldVariables {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WithheldVariables")
    }
}
