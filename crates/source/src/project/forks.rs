//! The forks that a [`Project`] starts its tests on, and its access to nodes.

use super::{
    chain::ChainConfig,
    crytic::Tool,
    model::{Project, ToolSettings},
};
use bellwether_fork::fork::{ForkAccess, ForkTarget, Secret, Usage};
use std::{path::Path, sync::Arc};

impl Project {
    /// Opens each configured fork and endpoint, which contacts their nodes if the workspace is `trusted`. Returns where each is configured,
    /// with its usage or the reason why it is not available.
    pub fn check_forks(&self, trusted: bool, cache: &Path) -> Vec<(String, Result<Usage, String>)> {
        let tools = self.with_forks(self.tools.clone(), trusted, cache);
        let of_harnesses = tools.crytic.iter().map(|it| (it.file.clone(), it.chain.fork.clone()));
        let aliases = self.fork_config.endpoints.keys();
        let aliases =
            aliases.map(|alias| (format!("`{alias}`"), Some(ForkTarget { url: Secret(alias.clone()), block: None })));
        let all = [("tests".to_owned(), tools.chain.fork.clone())].into_iter().chain(of_harnesses).chain(aliases);
        let open = |target: ForkTarget| {
            let access = tools.chain.fork_access.as_ref().ok_or_else(ForkAccess::untrusted);
            let opened = access.and_then(|access| access.open(&target.url.0, target.block));
            opened.map(|(source, _)| source.usage()).map_err(|missing| missing.to_string())
        };
        all.filter_map(|(place, target)| Some((place, open(target?)))).collect()
    }

    /// Adds the forks to the chains of tests and harnesses.
    pub(crate) fn with_forks(&self, mut tools: ToolSettings, trusted: bool, cache: &Path) -> ToolSettings {
        let (own, config) = (&self.config.fork, &self.fork_config);
        let fork = own.target(config.url.as_ref(), config.block);
        let access = (trusted && self.host.is_some()).then(|| {
            Arc::new(ForkAccess {
                endpoints: config.endpoints.clone(),
                variables: self.environment.expanded().into_iter().map(|(name, value)| (name, Secret(value))).collect(),
                chain_id: config.chain_id,
                latest: own.block_number.filter(|_| fork.is_none()),
                limits: own.limits(),
                root: self.root.clone(),
                cache: cache.to_owned(),
                forge_cache: self.environment.home().map(|home| home.join(".foundry/cache/rpc")),
            })
        });
        tools.harness_fork = own.target(None, None);
        let variables = self.environment.literal();
        for harness in tools.crytic.iter_mut().map(Arc::make_mut) {
            let variable = |name: &str| {
                variables.get(name).filter(|variable| harness.tool == Tool::Echidna && !variable.is_empty())
            };
            let url = variable("ECHIDNA_RPC_URL").map(|url| Secret(url.clone()));
            let block = variable("ECHIDNA_RPC_BLOCK").and_then(|block| block.parse().ok());
            harness.chain.fork = own.target(url.as_ref().or(harness.fork.url.as_ref()), block.or(harness.fork.block));
        }
        let has_rpc_aliases = !config.endpoints.is_empty();
        ToolSettings { chain: ChainConfig { fork, fork_access: access, has_rpc_aliases, ..tools.chain }, ..tools }
    }
}
