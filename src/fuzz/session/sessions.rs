//! The sessions of a campaign, by the file and the name of their contract.

use super::model::Session;
use crate::{
    compile::{Build, ContractId},
    harness::{HarnessKind, Key},
    project::{Config, Products},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::Ordering},
};

/// Sessions by the key of their harness.
pub(crate) type Sessions = BTreeMap<Key, Arc<Session>>;

/// Whether a contract is production code rather than a test, mock or example.
pub(crate) fn is_product(build: &Build, products: &Products, id: ContractId) -> bool {
    let (file, name) = build.qualified_name(id);
    HarnessKind::of(build, id) == HarnessKind::Contract && products.support(file, name).is_none()
}

/// Marks the sessions on support code, such as mocks and examples, unless a project has nothing else. Gives tests their share.
pub(crate) fn rank_support(sessions: &Sessions, config: &Config) {
    let products = config.products();
    let is_support = |key: &Key, session: &Session| {
        session.harness.kind() == HarnessKind::Contract && products.support(&key.file, &key.name).is_some()
    };
    let has_product = sessions.iter().any(|(key, session)| session.has_anything_to_run() && !is_support(key, session));
    let of_kind = |kind| sessions.iter().filter(move |(_, session)| session.harness.kind() == kind);
    let products = of_kind(HarnessKind::Contract).filter(|(key, it)| it.has_anything_to_run() && !is_support(key, it));
    let ratio = of_kind(HarnessKind::Test).count().checked_div(products.count()).unwrap_or(1).max(1);
    of_kind(HarnessKind::Test).for_each(|(_, test)| test.tests_per_product.store(ratio as u64, Ordering::Relaxed));
    for (key, session) in sessions {
        session.set_support(has_product && is_support(key, session));
    }
}
