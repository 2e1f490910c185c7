//! The instances that `[world.CONTRACT]` of `bellwether.toml` adds. They come before the inferred dependencies, so they
//! serve the parameters whose types they match, and they are never replaced.

use crate::{
    input::{CallTable, InstanceId, Value},
    world::configured_values::added_arguments,
};
use std::collections::{BTreeMap, BTreeSet};

/// The added instances of a world.
#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::world) struct Added {
    pub(super) names: BTreeMap<InstanceId, String>,
    /// The constructor arguments, where the configuration gives them.
    pub(super) arguments: BTreeMap<InstanceId, String>,
    /// The instances that the configured arguments of each constructor name, including the main instance's.
    pub(super) needs: BTreeMap<InstanceId, Vec<InstanceId>>,
}

impl Added {
    /// The name of an instance, if it is an added one.
    pub(in crate::world) fn name(&self, id: InstanceId) -> Option<&String> {
        self.names.get(&id)
    }

    /// The fixed arguments of each added instance. Invalid ones are left out, and reported when the draft is settled.
    pub(super) fn values(&self, table: &CallTable) -> BTreeMap<InstanceId, Option<Vec<Value>>> {
        let parsed = |id: InstanceId| added_arguments(self.arguments.get(&id)?, id, table).ok();
        self.names.keys().map(|id| (*id, parsed(*id))).collect()
    }

    /// Delays each instance until those that it names are deployed. Instances that name each other keep their order.
    pub(super) fn sorted(&self, mut waiting: Vec<InstanceId>) -> Vec<InstanceId> {
        let needed = BTreeMap::from_iter(self.needs.keys().map(|id| (*id, self.all_needed(*id))));
        let needs = |id: &InstanceId, other: &InstanceId| needed.get(id).is_some_and(|all| all.contains(other));
        let mut order = Vec::new();
        while let Some(next) = waiting.iter().position(|id| waiting.iter().all(|it| !needs(id, it) || needs(it, id))) {
            order.push(waiting.remove(next));
        }
        order
    }

    /// The instances that one names, directly or through others.
    fn all_needed(&self, id: InstanceId) -> BTreeSet<InstanceId> {
        let (mut seen, mut open) = (BTreeSet::new(), vec![id]);
        while let Some(id) = open.pop() {
            open.extend(self.needs.get(&id).into_iter().flatten().filter(|it| seen.insert(**it)));
        }
        seen
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::{collection::vec, prop_assert, prop_assert_eq, proptest};

    proptest! {
        #[test]
        fn each_instance_follows_those_it_names_unless_they_name_it(pairs in vec((0..6_u16, 0..6_u16), 0..10)) {
            let mut added = Added::default();
            for (id, needed) in &pairs {
                added.needs.entry(InstanceId(*id)).or_default().push(InstanceId(*needed));
            }
            let order = added.sorted((0..6).map(InstanceId).collect());
            prop_assert_eq!(order.len(), 6);
            let position = |id| order.iter().position(|it| it.0 == id);
            for (id, needed) in pairs {
                prop_assert!(position(needed) < position(id) || added.all_needed(InstanceId(needed)).contains(&InstanceId(id)));
            }
        }
    }
}
