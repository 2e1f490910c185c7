//! [`CompilerProfiles`] hold the compiler settings that differ between files or releases: Foundry's compilation restrictions,
//! and Hardhat's `compilers` and `overrides`.

use super::test_filter::Pattern;
use foundry_compilers::artifacts::EvmVersion;
use semver::{Version, VersionReq};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// solc's code generation settings. `None` inherits the value.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct CodeOptions {
    pub(crate) evm_version: Option<EvmVersion>,
    pub(crate) optimizer: Option<bool>,
    pub(crate) optimizer_runs: Option<u32>,
    pub(crate) optimizer_details: Option<Value>,
    pub(crate) via_ir: Option<bool>,
    pub(crate) experimental: Option<bool>,
    pub(crate) revert_strings: Option<String>,
    /// `settings.metadata` of solc's standard JSON.
    pub(crate) metadata: Map<String, Value>,
}

impl CodeOptions {
    pub(super) fn over(self, weaker: Self) -> Self {
        Self {
            evm_version: self.evm_version.or(weaker.evm_version),
            optimizer: self.optimizer.or(weaker.optimizer),
            optimizer_runs: self.optimizer_runs.or(weaker.optimizer_runs),
            optimizer_details: self.optimizer_details.or(weaker.optimizer_details),
            via_ir: self.via_ir.or(weaker.via_ir),
            experimental: self.experimental.or(weaker.experimental),
            revert_strings: self.revert_strings.or(weaker.revert_strings),
            metadata: weaker.metadata.into_iter().chain(self.metadata).collect(),
        }
    }
}

/// The index of an additional compiler profile. The default selects the project's main settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProfileId(pub(super) Option<usize>);

/// Compiler settings beside those of [`CompilerConfig`](super::CompilerConfig).
#[derive(Clone, Debug, Default)]
pub(super) struct CompilerProfiles {
    /// The fallback settings.
    pub(super) defaults: CodeOptions,
    pub(super) by_release: BTreeMap<Version, CodeOptions>,
    pub(super) additional: Vec<CodeOptions>,
    pub(super) restrictions: Vec<Restriction>,
    /// Hardhat's `overrides`, by source name. Their settings replace the main ones.
    pub(super) overrides: BTreeMap<String, (ProfileId, Option<VersionReq>)>,
    /// Whether the optimizer and via-IR are off, whatever the settings say.
    pub(super) is_unoptimized: bool,
}

/// Constraints on the settings for some files and their importers.
#[derive(Clone, Debug)]
pub(super) struct Restriction {
    pub(super) paths: Pattern,
    pub(super) version: Option<VersionReq>,
    pub(super) via_ir: Option<bool>,
    pub(super) bytecode_hash: Option<String>,
    /// The minimum and maximum.
    pub(super) optimizer_runs: [Option<u32>; 2],
    pub(super) evm_version: [Option<EvmVersion>; 2],
}

impl Restriction {
    pub(super) fn allows(&self, options: &CodeOptions) -> bool {
        let hash = options.metadata.get("bytecodeHash").and_then(Value::as_str).unwrap_or("ipfs");
        self.via_ir.is_none_or(|via_ir| via_ir == options.via_ir.unwrap_or(false))
            && self.bytecode_hash.as_ref().is_none_or(|wanted| wanted == hash)
            && within(options.evm_version, self.evm_version)
            && within(options.optimizer_runs, self.optimizer_runs)
            && (options.optimizer == Some(true) || self.optimizer_runs[0].unwrap_or(0) == 0)
    }
}

fn within<T: Ord>(value: Option<T>, [least, most]: [Option<T>; 2]) -> bool {
    least <= value && (most.is_none() || value <= most)
}
