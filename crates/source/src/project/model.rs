//! The data types of a [`Project`]. The parent module and each layout's module discover and load them.

use super::{
    boundary::Boundary,
    chain::{ChainConfig, HostAccess},
    config::Config,
    denied_warnings::DeniedWarnings,
    environment::Environment,
    fork_settings::ForkConfig,
    profiles::CompilerProfiles,
    property_config::PropertyConfigs,
    solc::SolcChoice,
    test_config::TestConfig,
    test_filter::{Pattern, TestFilter},
    warning::{ProjectWarning, WarningKind},
};
use alloy_primitives::Address;
use foundry_compilers::artifacts::{EvmVersion, remappings::Remapping};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// The file of our own settings, at a project's root.
pub const CONFIG_FILE: &str = "bellwether.toml";

/// The tool whose conventions a project follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// There is a `foundry.toml` (perhaps beside a Hardhat configuration).
    Foundry,
    /// There is a `hardhat.config.*`.
    Hardhat,
    /// Neither: a folder with contracts, or a single file.
    Plain,
}

/// The role of a Solidity file in its project.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileRole {
    /// The user's own code, which is fuzzed.
    Contract,
    /// A test.
    Test,
    /// A deployment script.
    Script,
    /// Everything else: compiled only where it is imported.
    Dependency,
}

/// The compiler's configuration in a project; `None` is the compiler's default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CompilerConfig {
    /// The configured compiler. If unset, each file's pragma selects one. A configured executable may run only in a
    /// trusted workspace ([`Project::distrust`] removes it).
    pub solc: Option<SolcChoice>,
    /// The configured releases, if each file's pragma chooses among several.
    pub listed: Vec<semver::Version>,
    /// The EVM version to compile for.
    pub evm_version: Option<EvmVersion>,
    /// Whether the optimizer runs.
    pub optimizer: Option<bool>,
    /// How often each opcode is expected to run in the contract's life: the optimizer's `runs`.
    pub optimizer_runs: Option<u32>,
    /// Whether to compile via-IR.
    pub via_ir: bool,
}

/// The settings of other tools that decide how a build's tests run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ToolSettings {
    /// The chain of Solidity tests.
    pub chain: ChainConfig,
    /// The Foundry profile, unless it is `default`.
    pub profile: Option<String>,
    /// The fixed addresses of libraries, by source name and library name.
    pub libraries: BTreeMap<(String, String), Address>,
    /// The configurations of Echidna and Medusa.
    pub crytic: Vec<std::sync::Arc<super::crytic::CryticConfig>>,
    /// The fork of harnesses that have no configuration.
    pub harness_fork: Option<bellwether_fork::fork::ForkTarget>,
    pub filter: TestFilter,
    /// `symbolic.enabled`: every `check…` and `prove…` function is a test.
    pub runs_symbolic_tests: bool,
}

/// A folder of contracts and its configuration. All paths are absolute and free of `.` and `..`; symbolic links are kept.
#[derive(Clone, Debug)]
pub struct Project {
    /// The folder that everything is relative to.
    pub root: PathBuf,
    /// The tool whose conventions the project follows.
    pub layout: Layout,
    /// The folders, or single files, whose contracts are fuzzed. They need not exist.
    pub sources: Vec<PathBuf>,
    /// The folder that regression tests are written to: `test.directory`, or else the layout's test folder. It need not exist. It is
    /// outside of the workspace only if the user's own settings name it.
    pub tests: PathBuf,
    /// Every folder whose files are tests: the layout's, and `tests`.
    pub test_folders: Vec<PathBuf>,
    /// The folder of deployment scripts.
    pub scripts: Option<PathBuf>,
    /// The folders in which an import such as `pkg/A.sol` is looked for, as `pkg/A.sol` or `pkg/src/A.sol`, in this order: the
    /// project's own (they need not exist), then existing `node_modules` of the folders above, nearest first.
    pub libraries: Vec<PathBuf>,
    /// Further folders for the compiler's include path.
    pub include_paths: Vec<PathBuf>,
    /// How import paths are rewritten. Targets are absolute, contexts relative to the root (as foundry-compilers compares
    /// them); names, targets and slashes are as forge normalises them. The first match is the one that solc would choose.
    pub remappings: Vec<Remapping>,
    /// Folders that tools write to: never sources.
    pub outputs: Vec<PathBuf>,
    /// The compiler's configuration.
    pub compiler: CompilerConfig,
    /// How forge runs tests.
    pub test_config: TestConfig,
    /// How Echidna and Medusa call contracts with properties.
    pub properties: PropertyConfigs,
    /// Bellwether's settings: `bellwether.toml`, overridden by [`Project::configure`].
    pub config: Config,
    /// The parts of the configuration that could not be used as written.
    pub warnings: Vec<ProjectWarning>,
    /// The configuration files that cannot be understood, so that defaults stand in for their settings.
    pub(super) lost_configs: Vec<PathBuf>,
    /// The warnings of the kind [`WarningKind::Advisory`].
    pub(super) advisories: Vec<ProjectWarning>,
    /// The folders to which the project's configuration may direct regression tests.
    pub(super) boundary: Boundary,
    pub(crate) tools: ToolSettings,
    /// The host access of tests, before environment variables are added. `None` once the project is distrusted.
    pub(super) host: Option<HostAccess>,
    pub(super) fork_config: ForkConfig,
    pub(super) environment: Environment,
    pub(super) profiles: CompilerProfiles,
    /// Files that are compiled only where they are imported.
    pub(super) skip: Vec<Pattern>,
    /// Whether compilers must not be downloaded.
    pub(crate) offline: bool,
    pub(crate) is_hardhat_2: bool,
    /// The compiler's warnings that fail `forge build`, if any do.
    pub(super) denied_warnings: Option<DeniedWarnings>,
    /// The paths that tests may read once the workspace is trusted.
    pub(super) readable: Vec<PathBuf>,
    /// The output folders that the project's own tool rebuilds.
    pub(super) own_outputs: Vec<PathBuf>,
    /// For a snapshot, the roots that it was made from. The first is in the work tree.
    pub(super) originals: Vec<PathBuf>,
}

impl Project {
    /// A plain project with nothing in it, for the layouts to fill in.
    pub(super) fn empty(root: &Path) -> Self {
        Self {
            root: root.to_path_buf(),
            layout: Layout::Plain,
            sources: Vec::new(),
            tests: root.join("test"),
            test_folders: Vec::new(),
            scripts: None,
            libraries: Vec::new(),
            include_paths: Vec::new(),
            remappings: Vec::new(),
            outputs: Vec::new(),
            own_outputs: Vec::new(),
            compiler: CompilerConfig::default(),
            test_config: TestConfig::default(),
            properties: PropertyConfigs::default(),
            config: Config::default(),
            warnings: Vec::new(),
            lost_configs: Vec::new(),
            advisories: Vec::new(),
            boundary: Boundary::default(),
            tools: ToolSettings::default(),
            host: Some(HostAccess { root: root.to_owned(), out: root.join("out"), ..HostAccess::default() }),
            fork_config: ForkConfig::default(),
            environment: Environment::default(),
            profiles: CompilerProfiles::default(),
            skip: Vec::new(),
            offline: false,
            is_hardhat_2: false,
            denied_warnings: None,
            readable: Vec::new(),
            originals: Vec::new(),
        }
    }

    /// Whether one of the project's warnings is about an unsupported or unknown key of another tool, which need not be a mistake.
    pub fn is_advisory(&self, warning: &ProjectWarning) -> bool {
        self.advisories.contains(warning)
    }

    pub(super) fn warn(&mut self, kind: WarningKind, warning: ProjectWarning) {
        if kind == WarningKind::Advisory {
            self.advisories.push(warning.clone());
        }
        self.warnings.push(warning);
    }

    /// Whether a warning with this code fails the project's own build.
    pub fn denies_warning(&self, file: &Path, code: u64) -> bool {
        let is_test = self.test_folders.iter().any(|folder| file.starts_with(folder));
        self.denied_warnings.as_ref().is_some_and(|denied| denied.includes(file, code, is_test))
    }
}
