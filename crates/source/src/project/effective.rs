//! The effective settings of a file or a build, after the user's overrides have been applied to the [`Project`].

use super::chain::WithheldVariables;
use super::{
    chain::HostAccess,
    host_reads::HostReads,
    model::{Layout, Project, ToolSettings},
    profiles::{CodeOptions, ProfileId, Restriction},
    solc::{SolcChoice, release_of},
};
use crate::secrets::{self, ReadableFiles};
use foundry_compilers::artifacts::EvmVersion;
use semver::{Version, VersionReq};
use std::sync::Arc;

impl Project {
    /// The compiler profile and solc version requirements of a source. `closure` lists the source and its transitive
    /// imports. `None` if no profile meets their restrictions.
    pub(crate) fn profile_of(&self, file: &str, closure: &[&str]) -> Option<(ProfileId, Vec<VersionReq>)> {
        if let Some((profile, version)) = self.profiles.overrides.get(file) {
            // A compiler in the user's settings wins over the version of a Hardhat override.
            let requirements = match version {
                Some(version) if self.config.solc.is_none() => vec![version.clone()],
                _ => Vec::new(),
            };
            return Some((*profile, requirements));
        }
        let mut restrictions = Vec::new();
        for restriction in &self.profiles.restrictions {
            if closure.iter().any(|name| restriction.paths.matches(name)) {
                restrictions.push(restriction);
            }
        }
        let profile = self.first_profile_meeting(&restrictions)?;
        let requirements = restrictions.iter().filter_map(|restriction| restriction.version.clone()).collect();
        Some((profile, requirements))
    }

    /// Tries the main settings, and then the additional profiles in order.
    fn first_profile_meeting(&self, restrictions: &[&Restriction]) -> Option<ProfileId> {
        let additional = (0..self.profiles.additional.len()).map(|index| ProfileId(Some(index)));
        std::iter::once(ProfileId::default()).chain(additional).find(|profile| {
            let options = self.options_of(*profile);
            restrictions.iter().all(|restriction| restriction.allows(&options))
        })
    }

    /// The settings of a profile for a release of solc.
    pub(crate) fn code_options(&self, profile: ProfileId, solc: &Version) -> CodeOptions {
        let release = release_of(solc);
        let mut options = self.options_of(profile);
        if profile == ProfileId::default()
            && let Some(release_options) = self.profiles.by_release.get(&release)
        {
            options = options.over(release_options.clone());
        }
        // From 0.8.20 on, solc defaults to Shanghai or later, but Hardhat 2 stays with Paris.
        if self.is_hardhat_2 && release >= Version::new(0, 8, 20) {
            options.evm_version.get_or_insert(EvmVersion::Paris);
        }
        if self.layout == Layout::Plain {
            options.metadata.insert("bytecodeHash".to_owned(), "none".into());
        }
        if self.profiles.is_unoptimized {
            options.optimizer = Some(false);
            options.via_ir = None;
        }
        options
    }

    /// The project with the optimizer and via-IR off in every profile.
    #[must_use]
    pub fn unoptimized(mut self) -> Self {
        self.profiles.is_unoptimized = true;
        self
    }

    /// The settings of a profile, before any that depend on the release of solc.
    fn options_of(&self, profile: ProfileId) -> CodeOptions {
        let Some(index) = profile.0 else { return self.main_options() };
        let options = self.profiles.additional[index].clone();
        // A Hardhat override replaces the main settings, while a Foundry profile inherits from them.
        if self.layout == Layout::Hardhat { options } else { options.over(self.main_options()) }
    }

    fn main_options(&self) -> CodeOptions {
        let evm_version = match self.compiler.evm_version {
            None if self.layout == Layout::Foundry => Some(self.forge_evm_version()),
            configured => configured,
        };
        CodeOptions {
            evm_version,
            optimizer: self.compiler.optimizer,
            optimizer_runs: self.compiler.optimizer_runs,
            via_ir: self.compiler.via_ir.then_some(true),
            ..self.profiles.defaults.clone()
        }
    }

    /// forge's default: Osaka, or the newest version that a pinned solc knows.
    fn forge_evm_version(&self) -> EvmVersion {
        match &self.compiler.solc {
            Some(SolcChoice::Version(solc)) => {
                EvmVersion::Osaka.normalize_version_solc(solc).unwrap_or(EvmVersion::Osaka)
            }
            _ => EvmVersion::Osaka,
        }
    }

    /// The test settings. Tests can read files and environment variables only in a `trusted` workspace.
    pub(crate) fn tool_settings(&self, trusted: bool) -> ToolSettings {
        let mut tools = self.tools.clone();
        tools.chain.evm_version = match self.layout {
            Layout::Foundry => self.options_of(ProfileId::default()).evm_version,
            Layout::Hardhat => Some(EvmVersion::Osaka),
            Layout::Plain => None,
        };
        let variables = self.environment.expanded();
        match &self.host {
            Some(host) if trusted => {
                let public = [&self.libraries[..], &self.outputs].concat();
                let readable = ReadableFiles { root: self.root.clone(), permitted: self.readable.clone(), public };
                secrets::add_environment(&variables, &readable);
                tools.chain.host = Some(Arc::new(HostAccess { variables, readable, ..host.clone() }));
            }
            _ => tools.chain.withheld = WithheldVariables(Some(Arc::new(variables.into_keys().collect()))),
        }
        tools
    }

    /// Treats the project's keys as secrets, after a program has run that may have read them.
    pub fn record_keys(&self) {
        secrets::record_keys(&self.environment.expanded());
    }

    /// A machine-independent fingerprint of [`Self::tool_settings`]. It contains the text of `.env`, so callers must
    /// hash it.
    pub(crate) fn tool_fingerprint(&self, trusted: bool) -> String {
        let host = match &self.host {
            Some(host) if trusted => {
                let permissions: Vec<_> =
                    host.permissions.iter().map(|(path, may_read)| (self.relative(path), may_read)).collect();
                Some((permissions, &self.environment.dotenv, host.reads.revision))
            }
            _ => None,
        };
        // The settings of a trusted workspace hold absolute paths and the process's variables, so `host` stands in for them.
        format!("{:?} {host:?} {:?} {:?}", self.tool_settings(false), self.fork_config, self.config.fork)
    }
}

/// Makes the tests of a project's builds record their reads in this list.
pub fn record_reads_in(project: &mut Project, reads: &HostReads) {
    if let Some(host) = &mut project.host {
        host.reads = reads.clone();
    }
}
