//! A [`Source`] is where the blocks of a fork come from: a node with its caches, or an anvil state file. A process opens each once, so that
//! builds and projects share its state, its latest block and its budget.

use super::{
    block::{Backing, RemoteBlock, Upstream, is_same_block},
    data::{FullBlock, Header},
    endpoint::Secret,
    foreign::{AnvilState, DEV_CHAIN, ForgeBlock},
    node::Node,
    reads::Missing,
    records::{RecordFile, evict},
    replies::{GET_BLOCK, Replies},
    throttle::Limits,
};
use alloy_primitives::{U64, hex};
use parking_lot::Mutex;
use reqwest::Url;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fmt::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

/// The cache folder, including the format version.
const FOLDER: &str = "forks/1";
/// The maximum number of blocks that [`usage`] lists per source.
const MAX_NAMED: usize = 3;

/// The opened sources, by cache folder and URL, or by file and modification time.
static SOURCES: Mutex<BTreeMap<(PathBuf, String), Arc<Source>>> = Mutex::new(BTreeMap::new());

pub struct Source {
    /// The node's host, or the file's name.
    pub(super) name: String,
    /// `None` for a file.
    replies: Option<Arc<Replies>>,
    cache: PathBuf,
    forge_cache: Option<PathBuf>,
    blocks: Mutex<BTreeMap<u64, Arc<RemoteBlock>>>,
}

/// This process's usage of one node or state file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Usage {
    /// The node, the blocks and the requests.
    pub summary: String,
    /// Why the last request failed, with the remedy.
    pub failure: Option<String>,
}

impl fmt::Display for Usage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.summary)?;
        self.failure.iter().try_for_each(|failure| write!(f, " ({failure})"))
    }
}

/// The usage of each node and state file that this process has forked.
pub fn usage() -> Vec<Usage> {
    SOURCES.lock().values().map(|source| source.usage()).collect()
}

impl Source {
    pub(super) fn of_node(
        url: Url,
        auth: Option<Secret>,
        limits: Limits,
        cache: &Path,
        forge_cache: Option<&Path>,
    ) -> Arc<Self> {
        let key = (cache.to_owned(), format!("{url} {auth:?}"));
        let known = SOURCES.lock().get(&key).cloned();
        let source = known.unwrap_or_else(|| {
            let (cache, forge_cache) = (cache.join(FOLDER), forge_cache.map(Path::to_owned));
            let replies = Arc::new(Replies::open(Node::new(url, auth, limits), &cache));
            let source = Self {
                name: replies.node.name(),
                replies: Some(replies),
                cache,
                forge_cache,
                blocks: Mutex::default(),
            };
            SOURCES.lock().entry(key).or_insert_with(|| Arc::new(source)).clone()
        });
        source.replies.iter().for_each(|replies| replies.node.throttle.lock().limits = limits);
        source
    }

    /// `chain_id` applies if no transaction in the file names a chain.
    pub(super) fn of_file(path: &Path, chain_id: Option<u64>) -> Result<Arc<Self>, Missing> {
        let key = (path.to_owned(), format!("{:?}", path.metadata().and_then(|it| it.modified()).ok()));
        if let Some(known) = SOURCES.lock().get(&key) {
            return Ok(known.clone());
        }
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let state = AnvilState::read(path).map_err(|error| {
            Missing::because(format!(
                "{name} is not an anvil state file ({error}); write it again with `anvil --dump-state`"
            ))
        })?;
        let (number, backing) =
            (state.header.number.to(), Backing::File { name: name.clone(), is_complete: state.is_complete });
        let chain_id = state.chain_id.or(chain_id).unwrap_or(DEV_CHAIN);
        let blocks = Mutex::new(
            [(number, Arc::new(RemoteBlock::new(chain_id, number, state.header, backing, state.entries)))].into(),
        );
        let source = Self { name, replies: None, cache: PathBuf::new(), forge_cache: None, blocks };
        let mut sources = SOURCES.lock();
        sources.retain(|other, _| other.0 != path || *other == key);
        Ok(sources.entry(key).or_insert_with(|| Arc::new(source)).clone())
    }

    /// The block with this number, or the latest. `likely_chain` helps to find it in forge's cache while the node is down.
    pub fn block(&self, number: Option<u64>, likely_chain: Option<u64>) -> Result<Arc<RemoteBlock>, Missing> {
        let number = match (number, &self.replies) {
            (Some(number), _) => number,
            (None, Some(replies)) => replies.latest()?,
            (None, None) => self.first_block(),
        };
        if let Some(known) = self.blocks.lock().get(&number) {
            return Ok(known.clone());
        }
        let block = self.open(number, likely_chain)?;
        Ok(self.blocks.lock().entry(number).or_insert_with(|| Arc::new(block)).clone())
    }

    /// Sends a read-only RPC request.
    pub fn request<T: DeserializeOwned>(&self, method: &'static str, params: Value) -> Result<T, Missing> {
        Ok(self.replies()?.get(method, params)?.0)
    }

    pub fn header(&self, number: u64) -> Result<Header, Missing> {
        Ok(self.replies()?.header(number)?.0)
    }

    pub fn full_block(&self, number: u64) -> Result<FullBlock, Missing> {
        self.request(GET_BLOCK, json!([U64::from(number), true]))
    }

    fn first_block(&self) -> u64 {
        self.blocks.lock().keys().next().copied().unwrap_or_default()
    }

    fn replies(&self) -> Result<&Arc<Replies>, Missing> {
        self.replies.as_ref().ok_or_else(|| {
            Missing::because(format!(
                "{} holds only the state of block {}; fork that block, or a node",
                self.name,
                self.first_block()
            ))
        })
    }

    fn open(&self, number: u64, likely_chain: Option<u64>) -> Result<RemoteBlock, Missing> {
        let replies = self.replies()?;
        let files = self.forge_cache.as_ref().map(|cache| ForgeBlock::files(cache, number)).unwrap_or_default();
        let chain_id = replies.number("eth_chainId");
        let (chain_id, header, is_live, mut entries) =
            match chain_id.clone().and_then(|id| Ok((id, replies.header(number)?))) {
                Ok((id, (header, is_live))) => {
                    let forges = files.get(&id).and_then(|file| ForgeBlock::read(file).ok());
                    let entries =
                        forges.filter(|forge| is_same_block(&forge.header, &header, id)).map(|forge| forge.entries);
                    (id, header, is_live, entries.unwrap_or_default())
                }
                Err(Missing::Deferred) => return Err(Missing::Deferred),
                Err(missing) => {
                    let (id, block) =
                        from_forge(&files, chain_id.ok().or(likely_chain), replies.node.host()).map_err(|damaged| {
                            Missing::because(match damaged.or(replies.file.is_damaged.then(|| replies.file.path())) {
                                Some(file) => format!("the cache {} is damaged, and {missing}", file.display()),
                                None => format!("block {number} is not cached, and {missing}"),
                            })
                        })?;
                    (id, block.header, false, block.entries)
                }
            };
        // A restarted development chain reuses block numbers for different blocks.
        let version = header.hash.map_or_else(|| header.timestamp.to_string(), |hash| hex::encode(&hash[..8]));
        let (cache, own) = RecordFile::open(&self.cache.join(chain_id.to_string()).join(format!("{number}-{version}")));
        if is_live && own.is_empty() {
            evict(&self.cache);
        }
        entries.extend(own);
        let upstream = Upstream { replies: replies.clone(), cache, is_verified: is_live.into() };
        Ok(RemoteBlock::new(chain_id, number, header, Backing::Node(Arc::new(upstream)), entries))
    }

    pub fn usage(&self) -> Usage {
        let mut summary = format!("fork of {}", self.name);
        let blocks = Vec::from_iter(self.blocks.lock().values().cloned());
        for (at, block) in blocks.iter().enumerate().take(MAX_NAMED + 1) {
            let _ = match at {
                0 => write!(summary, ", {block}"),
                MAX_NAMED => write!(summary, " and {} more", blocks.len() - at),
                _ => write!(summary, " and {}", block.number),
            };
        }
        let node = self.replies.as_ref().map(|replies| &replies.node);
        if let Some(node) = node {
            let (dropped, pace) = (node.dropped(), node.throttle.lock());
            let _ = write!(summary, ": {} of {} requests", pace.requests, pace.limits.max_requests);
            if dropped > 0 {
                let _ = write!(summary, ", inputs dropped for uncached state: {dropped}");
            }
        }
        Usage { summary, failure: node.and_then(|node| node.failure()).map(|failure| failure.to_string()) }
    }
}

/// The unique block in forge's cache that matches this chain id, or else this host. The error has the path of a corrupt
/// candidate, if any.
fn from_forge<'a>(
    files: &'a BTreeMap<u64, PathBuf>,
    chain: Option<u64>,
    host: &str,
) -> Result<(u64, ForgeBlock), Option<&'a Path>> {
    let mut found = Vec::new();
    for (id, file) in files.iter().filter(|(id, _)| chain.is_none_or(|chain| chain == **id)) {
        let block = ForgeBlock::read(file).map_err(|_| Some(file.as_path()))?;
        if chain.is_some() || block.hosts.iter().any(|known| known == host) {
            found.push((*id, block));
        }
    }
    found.pop().filter(|_| found.is_empty()).ok_or(None)
}

impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl PartialEq for Source {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

#[cfg(test)]
mod tests;
