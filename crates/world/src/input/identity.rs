//! The [`Identity`] of an instance across builds is its contract. Its name and address depend on the other instances of
//! the world, so the name only tells instances of one contract apart.

use super::calls::{CallTable, Instance, InstanceId, Origin};
use std::collections::BTreeSet;

/// An instance of an earlier world.
pub(super) struct Identity<'a> {
    pub(super) name: &'a str,
    pub(super) contract: &'a str,
    pub(super) is_created: bool,
    /// The signatures of its known functions.
    pub(super) functions: BTreeSet<&'a str>,
}

impl<'a> Identity<'a> {
    pub(super) fn of(instance: &'a Instance) -> Self {
        Self {
            name: &instance.name,
            contract: &instance.contract,
            is_created: instance.origin == Origin::Created,
            functions: instance.interface.functions.iter().map(|function| function.signature.as_str()).collect(),
        }
    }

    /// Whether an instance has all of its known functions.
    pub(super) fn fits(&self, instance: &Instance) -> bool {
        self.functions.iter().all(|signature| instance.interface.by_signature(signature).is_some())
    }

    fn is_made_like(&self, instance: &Instance) -> bool {
        self.is_created == (instance.origin == Origin::Created)
    }
}

/// The successor of each instance; no two share one. The first is the main instance. Another contract takes the place
/// of an instance only if none of its own contract is left.
pub(super) fn successors(earlier: &[Identity<'_>], now: &CallTable) -> Vec<Option<InstanceId>> {
    let rules: [fn(&Identity<'_>, &Instance) -> bool; 4] = [
        |was, is| was.contract == is.contract && was.is_made_like(is) && was.name == is.name,
        |was, is| was.contract == is.contract && was.is_made_like(is),
        |was, is| was.name == is.name,
        |was, is| was.is_made_like(is) && !was.functions.is_empty() && was.fits(is),
    ];
    let mut found = vec![None; earlier.len()];
    found[0] = Some(InstanceId::MAIN);
    let mut free = Vec::from_iter((0..).map(InstanceId).zip(now.instances()).skip(1));
    for matches in rules {
        for (was, successor) in earlier.iter().zip(&mut found).filter(|(_, successor)| successor.is_none()) {
            *successor = free.iter().position(|(_, is)| matches(was, is)).map(|at| free.remove(at).0);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// A world whose instances are named by their position.
    fn world(contracts: &[u8]) -> CallTable {
        let main = CallTable::sample(&[]).main().clone();
        let others = contracts.iter().enumerate().map(|(at, contract)| Instance {
            name: format!("instance{at}"),
            contract: format!("Contract{contract}"),
            ..main.clone()
        });
        CallTable::new([main.clone()].into_iter().chain(others).collect(), Default::default(), Default::default())
    }

    proptest! {
        #[test]
        fn added_instances_displace_none(
            old in prop::collection::vec(0..4_u8, 0..6),
            added in prop::collection::vec(0..6_u8, 0..4),
        ) {
            let (before, after) = (world(&old), world(&[added, old].concat()));
            let found = successors(&Vec::from_iter(before.instances().iter().map(Identity::of)), &after);
            prop_assert_eq!(BTreeSet::from_iter(&found).len(), found.len());
            for (was, is) in before.instances().iter().zip(found) {
                prop_assert_eq!(Some(&was.contract), is.map(|id| &after.instance(id).contract));
            }
        }
    }
}
