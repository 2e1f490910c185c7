//! A saved finding lists the instances whose addresses its calls contain, so that a replay can follow them.

use super::{Adapted, MAX_INSTANCES, StoredWorld};
use crate::input::{
    calls::{CallTable, Origin},
    identity::{Identity, successors},
    sequence::Sequence,
};
use alloy_primitives::Address;
use serde_json::{Value as Json, json};
use std::collections::{BTreeMap, BTreeSet};

impl Sequence {
    /// The name, contract and address of each instance that an argument or a sender refers to.
    pub fn addresses_to_json(&self, calls: &CallTable) -> Json {
        let mut used = BTreeSet::new();
        self.with_addresses(|address| used.extend(calls.at(*address)));
        let instances = used.into_iter().map(|id| calls.instance(id)).filter(|it| it.origin != Origin::Created);
        instances
            .map(|instance| json!({ "name": instance.name, "contract": instance.contract, "address": instance.address.to_string() }))
            .collect()
    }
}

impl Adapted {
    /// Like [`Adapted::read`], and follows the listed instances to their current addresses.
    ///
    /// # Errors
    ///
    /// Names the field that is malformed.
    pub fn read_with(json: &Json, addresses: &[Json], main: &str, now: &CallTable) -> Result<Self, String> {
        let mut adapted = Self::read(json, main, now)?;
        let (mut instances, mut listed) = (StoredWorld::of(json, main, now)?.instances, BTreeMap::new());
        for entry in addresses.iter().take(MAX_INSTANCES) {
            let (address, identity) = parse(entry).ok_or("a malformed entry in `addresses`")?;
            let is_main = identity.contract == main && now.named(identity.name).is_none();
            let known = instances.iter().position(|instance| instance.name == identity.name).or(is_main.then_some(0));
            listed.insert(address, known.unwrap_or(instances.len()));
            instances.extend(known.is_none().then_some(identity));
        }
        let found = successors(&instances, now);
        adapted.sequence = adapted.sequence.with_addresses(|address| {
            let Some(&at) = listed.get(address) else { return };
            match found[at] {
                Some(id) => *address = now.instance(id).address,
                None => adapted.replaced = Some(instances[at].contract.to_owned()),
            }
        });
        Ok(adapted)
    }
}

fn parse(entry: &Json) -> Option<(Address, Identity<'_>)> {
    let (name, contract) = (entry["name"].as_str()?, entry["contract"].as_str()?);
    let identity = Identity { name, contract, is_created: false, functions: BTreeSet::new() };
    Some((entry["address"].as_str()?.parse().ok()?, identity))
}
