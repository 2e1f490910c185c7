//! All access to RPC nodes goes through [`ForkAccess`], which a project has only in a trusted workspace.

use super::{
    block::RemoteBlock,
    endpoint::{Endpoint, Secret, masked},
    foreign::DEV_CHAIN,
    reads::Missing,
    source::Source,
    throttle::Limits,
};
use alloy_chains::NamedChain;
use reqwest::Url;
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

/// The chain ids that development nodes report, whichever chain they fork.
pub(super) const DEV_CHAINS: [u64; 2] = [DEV_CHAIN, 1_337];

/// The fork on which a configuration starts its tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForkTarget {
    /// A URL, an alias or a file.
    pub url: Secret,
    /// The block number; `None` for the latest block.
    pub block: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForkAccess {
    /// The RPC endpoints, by alias.
    pub endpoints: BTreeMap<String, Endpoint>,
    pub variables: BTreeMap<String, Secret>,
    /// The chain id that the project's configuration sets.
    pub chain_id: Option<u64>,
    /// The block number for forks that do not specify one.
    pub latest: Option<u64>,
    pub limits: Limits,
    /// The base folder for the paths of state files.
    pub root: PathBuf,
    pub cache: PathBuf,
    pub forge_cache: Option<PathBuf>,
}

/// The end of each message about something that a test may do only in a trusted workspace. Such a message travels as revert
/// data, so this also marks it for the editor.
pub const TRUST_REMEDY: &str = "; trust it, or pass --trust";

impl ForkAccess {
    /// The error for a project without fork access.
    pub fn untrusted() -> Missing {
        Missing::because(format!("a fork needs a trusted workspace{TRUST_REMEDY}"))
    }

    /// Opens a block of the node or file that a test names.
    pub fn open(&self, name: &str, number: Option<u64>) -> Result<(Arc<Source>, Arc<RemoteBlock>), Missing> {
        let source = self.source(name)?;
        let named =
            |alias: &str| alias.parse::<NamedChain>().ok().filter(|chain| !DEV_CHAINS.contains(&u64::from(*chain)));
        let chains = Vec::from_iter(self.aliases(name, &self.url(name)?).filter_map(|(alias, _)| named(alias)));
        let expected = chains.first().copied().filter(|_| chains.len() == 1);
        let block = source.block(number.or(self.latest), expected.map(u64::from))?;
        let id = block.chain_id;
        match expected {
            Some(expected) if id != u64::from(expected) && Some(id) != self.chain_id && !DEV_CHAINS.contains(&id) => {
                Err(Missing::because(format!(
                    "{} is on chain {id}, not on `{expected}`; correct the URL, or set `chain_id = {id}`",
                    source.name
                )))
            }
            _ => Ok((source, block)),
        }
    }

    /// The URL behind an alias, a masked URL or a text with variables.
    pub fn url(&self, name: &str) -> Result<Secret, Missing> {
        // A test may have put a masked URL into an endpoint's variable.
        let aliased = self.endpoints.get(name).map(|endpoint| endpoint.url.expanded(&self.variables)).transpose()?;
        let name = aliased.as_ref().map_or(name, |url| &url.0);
        let configured = self.endpoints.values().filter_map(|endpoint| endpoint.url.expanded(&self.variables).ok());
        let mut known = configured.chain(self.variables.values().filter(|it| it.0.contains("://")).cloned());
        let unmasked = known.find_map(|Secret(url)| Some(format!("{url}{}", name.strip_prefix(&masked(&url)?)?)));
        let url = Secret(unmasked.unwrap_or_else(|| name.to_owned()));
        if aliased.is_some() { Ok(url) } else { url.expanded(&self.variables) }
    }

    /// The endpoint with this name, or else those with this URL.
    fn aliases(&self, name: &str, url: &Secret) -> impl Iterator<Item = (&String, &Endpoint)> {
        let is_alias = self.endpoints.contains_key(name);
        self.endpoints.iter().filter(move |(alias, it)| {
            if is_alias { *alias == name } else { it.url.expanded(&self.variables).as_ref() == Ok(url) }
        })
    }

    pub fn source(&self, name: &str) -> Result<Arc<Source>, Missing> {
        let url = self.url(name)?;
        let auth = self.aliases(name, &url).find_map(|(_, it)| it.auth.as_ref());
        let auth = auth.map(|auth| auth.expanded(&self.variables)).transpose()?;
        let file = self.root.join(&url.0);
        let is_local = ["localhost:", "127.0.0.1:"].iter().any(|host| url.0.starts_with(host));
        match Url::parse(&if is_local { format!("http://{}", url.0) } else { url.0 }) {
            Ok(url) if matches!(url.scheme(), "http" | "https" | "ws" | "wss") => {
                Ok(Source::of_node(url, auth, self.limits, &self.cache, self.forge_cache.as_deref()))
            }
            _ if file.is_file() => Source::of_file(&file, self.chain_id),
            _ => {
                // Any other string may be an API key or a mistyped URL.
                let is_alias = self.endpoints.contains_key(name) || name.parse::<NamedChain>().is_ok();
                let subject = if is_alias { format!("the fork `{name}`") } else { "the fork".to_owned() };
                Err(Missing::because(format!(
                    "{subject} has neither a URL nor an existing state file; correct it, or add it to `[rpc_endpoints]`"
                )))
            }
        }
    }
}
