//! Reads `solidity` of a Hardhat configuration: its compilers, each with its own settings, and the overrides for single files.

use crate::project::{
    document::{DocumentNode, Value},
    evm::parse_evm_version,
    model::CompilerConfig,
    profiles::{CodeOptions, CompilerProfiles, ProfileId},
    solc::SolcChoice,
};
use semver::{Version, VersionReq};

/// The compiler entries of a configuration. Each is a version string, or a table with `version` and `settings`.
pub(super) struct Compilers<'a> {
    listed: &'a [DocumentNode],
    overrides: &'a [(String, DocumentNode)],
    /// Whether per-file overrides may select solc versions that cannot be read statically.
    has_computed_overrides: bool,
}

impl<'a> Compilers<'a> {
    pub(super) fn of(solidity: &'a DocumentNode) -> Self {
        // Hardhat 3 has build profiles, of which `default` is built by default.
        let solidity = solidity.at("profiles.default").unwrap_or(solidity);
        // `solidity` is either a single compiler or a table with `compilers`.
        let compilers = solidity.get("compilers").unwrap_or(solidity);
        let listed = match &compilers.value {
            Value::List(items) => items.as_slice(),
            _ => std::slice::from_ref(compilers),
        };
        let overrides = solidity.get("overrides");
        Self {
            listed,
            overrides: overrides.map(DocumentNode::entries).unwrap_or_default(),
            has_computed_overrides: overrides.is_some_and(|overrides| !matches!(overrides.value, Value::Table(_))),
        }
    }

    /// The listed compilers, and then those of the overrides.
    pub(super) fn all(&self) -> impl Iterator<Item = &'a DocumentNode> {
        self.listed.iter().chain(self.overrides.iter().map(|(_, compiler)| compiler))
    }

    /// The versions that are not exact releases, and the compilers without a version.
    pub(super) fn without_version(&self) -> impl Iterator<Item = &'a DocumentNode> {
        self.all().filter(|compiler| release(compiler).is_none()).map(version_node)
    }

    /// The settings that all compilers share, and the profiles for those that differ.
    pub(super) fn settings(&self) -> (CompilerConfig, CompilerProfiles) {
        let config = self.shared_config();
        let profiles = self.profiles(&config);
        (config, profiles)
    }

    fn shared_config(&self) -> CompilerConfig {
        let pinned = if self.has_computed_overrides { None } else { unanimous(self.all().map(release)) };
        let listed = if pinned.is_some() { Vec::new() } else { self.listed.iter().filter_map(release).collect() };
        let listed_options: Vec<CodeOptions> = self.listed.iter().map(code_options).collect();
        CompilerConfig {
            solc: pinned.map(SolcChoice::Version),
            listed,
            evm_version: unanimous(listed_options.iter().map(|options| options.evm_version)),
            optimizer: unanimous(listed_options.iter().map(|options| options.optimizer)),
            optimizer_runs: unanimous(listed_options.iter().map(|options| options.optimizer_runs)),
            via_ir: unanimous(listed_options.iter().map(|options| options.via_ir)).unwrap_or(false),
        }
    }

    /// The settings of each listed release, and a profile for each override.
    fn profiles(&self, shared: &CompilerConfig) -> CompilerProfiles {
        let mut profiles = CompilerProfiles::default();
        for compiler in self.listed {
            let Some(version) = release(compiler) else { continue };
            let mut options = code_options(compiler);
            // Keep a shared `viaIR` only in the shared settings, so that turning it off there affects all compilers.
            if shared.via_ir {
                options.via_ir = None;
            }
            profiles.by_release.entry(version).or_insert(options);
        }
        for (file, compiler) in self.overrides {
            let profile = ProfileId(Some(profiles.additional.len()));
            let requirement = release(compiler).and_then(|version| VersionReq::parse(&format!("={version}")).ok());
            profiles.overrides.insert(file.clone(), (profile, requirement));
            profiles.additional.push(code_options(compiler));
        }
        profiles
    }
}

/// The value of a setting, if every compiler sets it to the same one.
fn unanimous<T: PartialEq>(mut values: impl Iterator<Item = Option<T>>) -> Option<T> {
    let first = values.next().flatten()?;
    let all_agree = values.all(|value| value.as_ref() == Some(&first));
    all_agree.then_some(first)
}

/// The `version` of a compiler, or the entry itself if it has no such key.
fn version_node(compiler: &DocumentNode) -> &DocumentNode {
    compiler.get("version").unwrap_or(compiler)
}

/// The release of solc that a compiler names, if its version is an exact one.
fn release(compiler: &DocumentNode) -> Option<Version> {
    version_node(compiler).text()?.trim().parse().ok()
}

fn code_options(compiler: &DocumentNode) -> CodeOptions {
    let Some(settings) = compiler.get("settings") else { return CodeOptions::default() };
    let evm_version = settings.at("evmVersion").and_then(DocumentNode::text);
    let runs = settings.at("optimizer.runs").and_then(DocumentNode::u64);
    let details = settings.at("optimizer.details").map(DocumentNode::to_json);
    let metadata = match settings.at("metadata").map(DocumentNode::to_json) {
        Some(serde_json::Value::Object(metadata)) => metadata,
        _ => serde_json::Map::new(),
    };
    CodeOptions {
        evm_version: evm_version.and_then(|name| parse_evm_version(name).ok()),
        optimizer: settings.at("optimizer.enabled").and_then(DocumentNode::boolean),
        optimizer_runs: runs.and_then(|runs| u32::try_from(runs).ok()),
        optimizer_details: details.filter(serde_json::Value::is_object),
        via_ir: settings.at("viaIR").and_then(DocumentNode::boolean),
        experimental: settings.at("experimental").and_then(DocumentNode::boolean),
        revert_strings: settings.at("debug.revertStrings").and_then(DocumentNode::text).map(str::to_owned),
        metadata,
    }
}
