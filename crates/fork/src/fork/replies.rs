//! [`Replies`] caches a node's responses other than state: chain id, latest block, headers, transactions and logs. Each
//! is requested once per process, which pins "latest" until the node prunes that block. If the node fails, the response from an
//! earlier run is used.

use super::{
    client::{Client, decode},
    data::Header,
    failure::Failure,
    node::{Key, Node},
    reads::{self, Missing, OnMiss},
    records::RecordFile,
};
use alloy_primitives::U64;
use dashmap::DashMap;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

pub(super) const GET_BLOCK: &str = "eth_getBlockByNumber";

pub(super) struct Replies {
    pub(super) node: Arc<Node>,
    /// The responses used by this process, each with whether it came from the node.
    pinned: DashMap<String, (Value, bool)>,
    stored: HashMap<String, Value>,
    /// The last pruned block in whose place the node was asked for a newer one.
    abandoned: AtomicU64,
    pub(super) file: RecordFile,
}

impl Replies {
    pub(super) fn open(node: Node, cache: &Path) -> Self {
        let (file, stored) = RecordFile::open::<(String, Value)>(&cache.join("nodes").join(node.id()));
        Self {
            node: Arc::new(node),
            pinned: DashMap::new(),
            stored: stored.into_iter().collect(),
            abandoned: u64::MAX.into(),
            file,
        }
    }

    /// The answer to a request, and whether it came from the node.
    pub(super) fn get<T: DeserializeOwned>(
        self: &Arc<Self>,
        method: &'static str,
        params: Value,
    ) -> Result<(T, bool), Missing> {
        let request = request(method, &params);
        if !self.pinned.contains_key(&request) {
            let (replies, key) = (self.clone(), request.clone());
            let validate: fn(&Value) -> Result<(), Failure> = |value| decode::<T>(value).map(drop);
            let job = move |client: &Client<'_>| {
                if !replies.pinned.contains_key(&key) {
                    let value = client.call(method, &params)?;
                    validate(&value)?;
                    if replies.stored.get(&key) != Some(&value) {
                        replies.file.append(&(&key, &value));
                    }
                    replies.pinned.entry(key).or_insert((value, true));
                }
                Ok(())
            };
            if let Err(missing) = self.node.fetch(Key { group: request.clone(), item: String::new() }, Box::new(job)) {
                let stored = self.stored.get(&request).filter(|_| missing != Missing::Deferred).ok_or(missing)?;
                self.pinned.entry(request.clone()).or_insert_with(|| (stored.clone(), false));
            }
        }
        let reply = self.pinned.get(&request).ok_or(Missing::Deferred)?;
        Ok((decode(&reply.0).map_err(|failure| self.node.explain(failure))?, reply.1))
    }

    /// The numeric response to a parameterless request. Such requests are few, so every reader waits for them.
    pub(super) fn number(self: &Arc<Self>, method: &'static str) -> Result<u64, Missing> {
        Ok(reads::with_policy(OnMiss::Wait, || self.get::<U64>(method, json!([]))).0?.0.to())
    }

    /// The number of the block that counts as the latest.
    pub(super) fn latest(self: &Arc<Self>) -> Result<u64, Missing> {
        const METHOD: &str = "eth_blockNumber";
        let number = self.number(METHOD)?;
        if self.node.has_pruned(number) && self.abandoned.swap(number, Ordering::Relaxed) != number {
            self.pinned.remove(&request(METHOD, &json!([])));
        }
        self.number(METHOD)
    }

    pub(super) fn header(self: &Arc<Self>, number: u64) -> Result<(Header, bool), Missing> {
        let (header, is_live) = self.get::<Header>(GET_BLOCK, json!([U64::from(number), false]))?;
        let is_valid = header.number == U64::from(number) && header.hash.is_some();
        is_valid.then_some((header, is_live)).ok_or_else(|| self.node.explain(Failure::Invalid))
    }
}

fn request(method: &str, params: &Value) -> String {
    format!("{method} {params}")
}
