//! The laws of findings in which two variables share storage, or a new version reads what the old one stored.

use super::{
    derivation::{Derivation, unchanged},
    getter::Getter,
};
use crate::transient::{Transient, TransientUse};
use alloy_primitives::{U256, U512};
use bellwether_evm::evm::FailureKind;
use bellwether_oracle::{
    experiment::{Change, Effect, Law, Place, Term},
    oracle::{Compared, Overwriting, StoredRead, overwritten_by_pointer},
};
use bellwether_source::compile::SourceRange;
use bellwether_world::input::InstanceId;
use std::collections::BTreeSet;

impl Derivation<'_, '_> {
    /// The law of a write to an explicit slot that changes another variable.
    pub(super) fn of_slot_collision(&self, overwriting: &Overwriting) -> Option<Law> {
        let (last, account, slot) = (self.last(), overwriting.write.account, overwriting.write.slot);
        if overwriting.write.is_transient {
            return Some(match Transient::of(overwriting, self.replayed)?.usage {
                TransientUse::Reads => Law::never(Effect::SameResults),
                _ => Law::never(Effect::Collision),
            });
        }
        let writes = last.writes.iter().filter(|write| (write.address, write.slot) == (account, slot));
        if BTreeSet::from_iter(writes.map(|write| write.at)).len() != 1 || last.is_deployment {
            // The call also sets the variable as intended, so it changes after a fix too.
            return Some(self.of_slot(account, slot));
        }
        let (declaration, part) = &overwriting.variable;
        let is_main = account == self.address(InstanceId::MAIN);
        let by_getter = is_main.then(|| self.of_getter(InstanceId::MAIN, *declaration, overwriting.written)).flatten();
        Some(by_getter.unwrap_or_else(|| self.untouched(Place::Slot { account, slot, mask: part.mask })))
    }

    /// The law of delegated code that writes the variable `own` of its proxy as its variable `written`.
    pub(super) fn of_proxy_collision(&self, own: SourceRange, written: SourceRange) -> Option<Law> {
        let last = self.last();
        let mut slots = Vec::new();
        for failure in &last.failures {
            if let FailureKind::DelegatedWrite { account, slot, .. } = failure.kind
                && let Some(proxy) = last.harness.calls.at(account)
            {
                slots.push((proxy, account, slot));
            }
        }
        let proxies = BTreeSet::from_iter(slots.iter().map(|(proxy, ..)| *proxy));
        if let Some(law) = proxies.into_iter().find_map(|proxy| self.of_getter(proxy, own, written)) {
            return Some(law);
        }
        match slots.into_iter().find(|(_, account, slot)| last.own_slots.contains(&(*account, *slot))) {
            Some((_, account, slot)) => Some(Law::never(Effect::SharedSlot(account, slot))),
            None => Some(self.untouched(self.proxy_variable(own)?)),
        }
    }

    /// The law of a write through a storage pointer that was never assigned.
    pub(super) fn of_uninitialized_pointer(&self) -> Option<Law> {
        let (last, harness) = (self.last(), self.last().harness);
        let overwrites = Vec::from_iter(last.writes.iter().filter_map(|write| {
            let found = overwritten_by_pointer(&harness.build, &harness.programs, &last.before, write);
            let (_, part) = found.filter(|(place, _)| *place == self.finding.violation.place)?;
            Some((harness.calls.at(write.address)?, write, part))
        }));
        if !last.is_deployment
            && let Some(law) =
                overwrites.iter().find_map(|(instance, _, part)| self.keeps_getter(*instance, &part.label, None))
        {
            return Some(law);
        }
        let (_, write, _) = overwrites.first()?;
        Some(self.of_slot(write.address, write.slot))
    }

    /// The call does not change what a getter of the variable `own` returns.
    fn of_getter(&self, instance: InstanceId, own: SourceRange, written: SourceRange) -> Option<Law> {
        let name =
            |(source, span): SourceRange| Some(self.last().harness.build.source(source).semantics.declared(span)?.0);
        self.keeps_getter(instance, name(own)?, name(written))
    }

    fn keeps_getter(&self, instance: InstanceId, name: &str, written: Option<&str>) -> Option<Law> {
        let candidates = Getter::candidates(self.last(), instance, name, written);
        let altered = candidates.into_iter().find(|getter| getter.is_altered_by(self.last()))?;
        Some(unchanged(Place::Getter(self.query(altered)?)))
    }

    /// The call leaves a variable's bits alone. Only a variable that has a value shows whether it is still there.
    fn untouched(&self, place: Place) -> Law {
        let term = place.clone().before();
        let has_value = self.replayed.value(&term).is_some_and(|value| !value.is_zero());
        Law { only_if: has_value.then_some(term), ..unchanged(place) }
    }

    /// The proxy's variable that delegated code changes.
    fn proxy_variable(&self, own: SourceRange) -> Option<Place> {
        let last = self.last();
        let harness = last.harness;
        let mut layouts = harness.build.contract_ids().filter_map(|id| harness.programs.layout(&harness.build, id));
        let field =
            layouts.find_map(|layout| layout.fields.iter().find(|field| field.declaration == Some(own)).cloned())?;
        last.failures.iter().find_map(|failure| {
            let FailureKind::DelegatedWrite { account, slot, derivation } = failure.kind else { return None };
            let start = U512::from(derivation.map_or(slot, |it| it.root)) * U512::from(32);
            // The bits of the slot below a position in the layout.
            let below = |byte: U512| !(U256::MAX << (8 * byte.saturating_sub(start).min(U512::from(32)).to::<usize>()));
            let mask = below(field.end) & !below(field.begin);
            let changed = last.before.slot(account, slot) ^ last.after.slot(account, slot);
            (!(changed & mask).is_zero()).then_some(Place::Slot { account, slot, mask })
        })
    }

    /// A getter reads storage as the previous version wrote it.
    pub(super) fn of_stored_read(&self, StoredRead { slot, list, word: stored, compared }: StoredRead) -> Law {
        let store = |slot, word| Change::Store { account: self.address(InstanceId::MAIN), slot, word };
        let bound = match compared {
            Compared::With(other) => Term::Again(store(slot, other)),
            Compared::Output(output) => Term::Bytes(output.to_be_bytes_vec()),
        };
        let given = list.map(|list| store(list, U256::ONE)).into_iter().chain([store(slot, stored)]).collect();
        Law { given, ..Law::equal(Term::Output, bound) }
    }
}
