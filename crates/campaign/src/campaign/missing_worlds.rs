//! [`MissingWorlds`] remembers why a contract has no world behind a proxy.

use bellwether_oracle::proof::Skip;
use bellwether_source::compile::{Build, Contract};
use bellwether_world::harness::{Harness, Key};
use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

/// What is known about the worlds that a campaign does not have, by their keys.
#[derive(Debug, Default)]
pub(super) struct MissingWorlds(pub(super) BTreeMap<Key, Missing>);

#[derive(Debug)]
pub(super) struct Missing {
    /// The inferred world that it was last planned from.
    pub(super) inferred: Weak<Harness>,
    /// The contract whose code needs no such world, so that a save of another contract plans nothing.
    pub(super) needless_for: Weak<Contract>,
    pub(super) skip: Option<Skip>,
}

impl MissingWorlds {
    /// Why a world is missing, although its contract may need it.
    pub(super) fn skip(&self, key: &Key) -> Option<Skip> {
        self.0.get(key)?.skip.clone()
    }

    /// The skipped worlds of a build, each with the contract's inferred one.
    pub(super) fn skipped(&self, build: &Arc<Build>) -> Vec<(Arc<Harness>, Skip)> {
        let skipped = self.0.values().filter_map(|missing| Some((missing.inferred.upgrade()?, missing.skip.clone()?)));
        skipped.filter(|(harness, _)| Arc::ptr_eq(&harness.build, build)).collect()
    }
}
