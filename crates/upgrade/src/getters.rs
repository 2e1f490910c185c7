//! Compares getters across an upgrade, on the values that the old version's setup stored.

use super::demonstration::{
    Demonstration, Part, Running, Upgrade, Word, accessed_slots, plain_call, plain_views, sample_arguments, shown,
};
use alloy_primitives::U256;
use bellwether_evm::{code::Leaf, evm::Status};
use bellwether_oracle::oracle::{Compared, StoredRead};
use bellwether_world::{
    harness::Action,
    input::{Function, FunctionKind, Transaction},
    world::{InitializerModifier, PROXY_SLOTS, initializer_modifier},
};
use std::collections::BTreeSet;

/// A getter that finds nothing after the upgrade, because it reads another slot than before.
pub(super) struct Loss {
    /// The deleted variable.
    pub(super) leaf: Leaf,
    pub(super) proof: Demonstration,
    pub(super) getter: String,
    /// A function of the new version that may copy the value.
    pub(super) migration: Option<String>,
}

/// An offset into the old code that the new code jumps to.
pub(super) struct StalePointer {
    /// A getter that it changes, if there is one.
    pub(super) proof: Option<Demonstration>,
}

impl Upgrade<'_> {
    /// The loss of a variable that the new version does not declare.
    pub(super) fn loses(&mut self, leaf: Leaf) -> Option<Loss> {
        let word = Word::of(&leaf, leaf.mask()).filter(|_| self.has_old_code)?;
        let stored = self.before.stored(&word);
        if (stored & word.mask).is_zero() {
            return None;
        }
        for old_call in plain_views(self.before.harness) {
            let Some(call) = self.after.same(&old_call, self.before.harness) else { continue };
            let [was, without] = [stored, stored & !word.mask]
                .map(|value| Part::WHOLE.of(&self.before.call_with(&old_call, &word, value)));
            let is = Part::WHOLE.of(&self.after.call_with(&call, &word, stored));
            let read_slots = Vec::from_iter(
                accessed_slots(&self.after.executor, self.after.main()).filter(|slot| !PROXY_SLOTS.contains(slot)),
            );
            let returned_the_value = was.status == Status::Success && was != without;
            if !returned_the_value || is != without || read_slots.is_empty() {
                continue;
            }
            let getter = self.after.format_call(&call);
            let description = match is.output.len() {
                32 => format!(
                    "{getter} {}, although `{}` holds {}",
                    self.after.describe_result(&is),
                    leaf.name,
                    shown(stored, &leaf)
                ),
                _ => format!("{getter} behaves as if `{}` had never been set", leaf.name),
            };
            let read = self.read_of_old_slot([&old_call, &call], &word, &leaf);
            let migration = self.migration(&read_slots);
            return Some(Loss { leaf, proof: Demonstration { call, read, description }, getter, migration });
        }
        None
    }

    /// Whether a view that read a deleted variable is still there, and reads other storage. The setup may leave that variable empty.
    pub(super) fn reads_elsewhere(&mut self, leaf: &Leaf) -> bool {
        let Some(word) = Word::of(leaf, leaf.mask()).filter(|_| self.has_old_code) else { return false };
        let old = self.before.harness;
        let stored = self.before.stored(&word);
        let is_view = |function: &&Function| function.kind == FunctionKind::Function && !function.can_change_state();
        for view in old.interface().functions.iter().filter(is_view) {
            let old_call = plain_call(view, sample_arguments(view));
            let Some(call) = self.after.same(&old_call, old) else { continue };
            self.before.call_with(&old_call, &word, stored);
            self.after.call_with(&call, &word, stored);
            let [old_slots, new_slots] = [&self.before, &self.after]
                .map(|running| BTreeSet::from_iter(accessed_slots(&running.executor, running.main())));
            let has_new_slot = new_slots.difference(&old_slots).any(|slot| !PROXY_SLOTS.contains(slot));
            if old_slots.contains(&word.slot) && !new_slots.contains(&word.slot) && has_new_slot {
                return true;
            }
        }
        false
    }

    /// Whether the old setup stores another internal function in a variable than the new setup does.
    pub(super) fn stale_pointer(&mut self, leaf: &Leaf) -> Option<StalePointer> {
        let word = Word::of(leaf, leaf.mask()).filter(|_| self.has_old_code)?;
        let stored = self.before.stored(&word);
        let [old, new] = [stored, self.fresh.slot(self.after.main(), word.slot)].map(|value| value & word.mask);
        if old.is_zero() || new.is_zero() || old == new {
            return None;
        }
        let proof = plain_views(self.after.harness).into_iter().find_map(|call| {
            let [upgraded, right] = [stored, stored & !word.mask | new]
                .map(|value| Part::WHOLE.of(&self.after.call_with(&call, &word, value)));
            let description = format!(
                "{} {}, while it {} in a new deployment",
                self.after.format_call(&call),
                self.after.describe_result(&upgraded),
                self.after.describe_result(&right),
            );
            (upgraded != right).then_some(Demonstration { call, read: None, description })
        });
        Some(StalePointer { proof })
    }

    /// A regression check that the new getter returns what is stored in the old slot. The value is not the setup's own, which
    /// a new deployment returns anyway.
    fn read_of_old_slot(
        &mut self,
        [old_call, call]: [&Transaction; 2],
        word: &Word,
        leaf: &Leaf,
    ) -> Option<StoredRead> {
        let [probe, _] = word.two(self.before.stored(word) & !word.mask, leaf);
        let expected = self.before.call_with(old_call, word, probe).output;
        let value = self.fresh.slot(self.after.main(), word.slot) & !word.mask | probe & word.mask;
        let mut fresh = Running::at(self.after.harness, self.fresh.clone());
        if fresh.call_with(call, word, value).output == expected {
            return None;
        }
        let compared = Compared::Output(U256::from_be_bytes(<[u8; 32]>::try_from(expected.as_ref()).ok()?));
        Some(StoredRead { slot: word.slot, list: word.only_list()?, word: value, compared })
    }

    /// A function that only the new version has, and that is a reinitializer or writes one of these slots.
    fn migration(&mut self, slots: &[U256]) -> Option<String> {
        let (old, harness, main) = (self.before.harness.interface(), self.after.harness, self.after.main());
        let is_new = |function: &&Function| {
            function.kind == FunctionKind::Function
                && function.can_change_state()
                && old.by_signature(&function.signature).is_none()
        };
        let migration = harness.interface().functions.iter().filter(is_new).find(|function| {
            let call = plain_call(function, sample_arguments(function));
            let Running { executor, state, .. } = &mut self.after;
            let outcome = executor.execute(state, &harness.call(Action::Call(&call), state.moment()));
            let mut writes = executor.observation().writes.iter();
            outcome.status == Status::Success
                && writes.any(|write| write.address == main && slots.contains(&write.slot))
                || initializer_modifier(&harness.build, harness.contract, function)
                    == Some(InitializerModifier::Reinitializer)
        });
        migration.map(|function| function.name.clone())
    }
}
