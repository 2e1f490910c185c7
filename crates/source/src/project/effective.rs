//! The effective settings of a file or a build, after the user's overrides have been applied to the [`Project`].

use super::{
    chain::HostAccess,
    model::{Layout, Project, ToolSettings},
    profiles::{CodeOptions, ProfileId},
    solc::SolcChoice,
    solc::release_of,
};
use foundry_compilers::artifacts::EvmVersion;
use semver::{Version, VersionReq};
use std::sync::Arc;

impl Project {
    /// The compiler profile and solc version requirements of a source. `closure` lists the source and its transitive
    /// imports. `None` if no profile meets their restrictions.
    pub(crate) fn profile_of(&self, file: &str, closure: &[&str]) -> Option<(ProfileId, Vec<VersionReq>)> {
        if let Some((profile, version)) = self.profiles.overrides.get(file) {
            return Some((*profile, version.iter().filter(|_| self.config.solc.is_none()).cloned().collect()));
        }
        let restrictions = self.profiles.restrictions.iter();
        let restrictions: Vec<_> =
            restrictions.filter(|restriction| closure.iter().any(|name| restriction.paths.matches(name))).collect();
        let mut profiles = std::iter::once(None).chain((0..self.profiles.additional.len()).map(Some)).map(ProfileId);
        let profile =
            profiles.find(|id| restrictions.iter().all(|restriction| restriction.allows(&self.options_of(*id))))?;
        Some((profile, restrictions.iter().filter_map(|restriction| restriction.version.clone()).collect()))
    }

    /// The settings of a profile for a release of solc.
    pub(crate) fn code_options(&self, profile: ProfileId, solc: &Version) -> CodeOptions {
        let release = release_of(solc);
        let of_release = self.profiles.by_release.get(&release).filter(|_| profile == ProfileId::default());
        let mut options = self.options_of(profile).over(of_release.cloned().unwrap_or_default());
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
    #[doc(hidden)]
    #[must_use]
    pub fn unoptimized(mut self) -> Self {
        self.profiles.is_unoptimized = true;
        self
    }

    fn options_of(&self, profile: ProfileId) -> CodeOptions {
        let main = CodeOptions {
            evm_version: self
                .compiler
                .evm_version
                .or((self.layout == Layout::Foundry).then(|| self.forge_evm_version())),
            optimizer: self.compiler.optimizer,
            optimizer_runs: self.compiler.optimizer_runs,
            via_ir: self.compiler.via_ir.then_some(true),
            ..self.profiles.defaults.clone()
        };
        match profile.0.map(|at| self.profiles.additional[at].clone()) {
            Some(own) if self.layout == Layout::Hardhat => own,
            Some(own) => own.over(main),
            None => main,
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
        let host = self.host.clone().filter(|_| trusted);
        tools.chain.host = host.map(|host| Arc::new(HostAccess { variables: self.environment.expanded(), ..host }));
        tools
    }

    /// A machine-independent fingerprint of [`Self::tool_settings`]. It contains the text of `.env`, so callers must
    /// hash it.
    pub(crate) fn tool_fingerprint(&self, trusted: bool) -> String {
        let host = self.host.as_ref().filter(|_| trusted).map(|host| {
            let permissions = host.permissions.iter().map(|(path, read)| (self.relative(path), read));
            (permissions.collect::<Vec<_>>(), &self.environment.dotenv)
        });
        format!("{:?} {host:?} {:?} {:?}", self.tool_settings(false), self.fork_config, self.extra.fork)
    }
}
