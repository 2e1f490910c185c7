//! Finds the variable to blame for a result that an upgrade has changed. Losses with the same variable are one finding.

use crate::{experiment::values_at, proof::CallResult};
use alloy_primitives::U256;
use bellwether_evm::{
    code::{Layout, StorageField, StorageType},
    evm::{SlotAccess, Snapshot},
};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::{Action, Harness},
    input::Transaction,
    world::PROXY_SLOTS,
};
use std::sync::Arc;

/// A variable that a call reads, and whose value differs between an upgraded proxy and its control.
#[derive(Debug)]
pub(crate) struct LostVariable {
    /// `None` if a dependency declares it, or no variable leads to its slot.
    pub(crate) declaration: Option<SourceRange>,
    /// Its slots that differ, each with the variable's bits.
    pub(crate) words: Vec<(U256, U256)>,
}

impl LostVariable {
    /// The first variable whose value in `control` changes the result of a call in `upgraded`.
    pub(crate) fn of(harness: &Harness, call: &Transaction, upgraded: &Snapshot, control: &Snapshot) -> Option<Self> {
        let (proxy, layout) = (harness.calls.main().address, flat_layout(harness));
        let mut executor = harness.executor();
        executor.set_detailed(true);
        executor.keep_preimages(true);
        let (outcome, _) = harness.world.act(&mut executor, &harness.calls, Action::Call(call), upgraded);
        let observation = executor.observation();

        let mut differing = Vec::new();
        for slot in slots_of_proxy(harness, &observation.reads) {
            let changed_bits = upgraded.slot(proxy, slot) ^ control.slot(proxy, slot);
            let values = values_at(&layout, slot, &observation.preimages);
            if values.is_empty() && !changed_bits.is_zero() {
                add_word(&mut differing, None, (slot, U256::MAX));
            }
            for value in values.iter().filter(|value| !(value.mask() & changed_bits).is_zero()) {
                add_word(&mut differing, own_declaration(harness, value.variable), (slot, value.mask()));
            }
        }
        differing.into_iter().find(|variable| {
            let restored = variable.words.iter().fold(upgraded.clone(), |state, &(slot, mask)| {
                state.with_slot(proxy, slot, state.slot(proxy, slot) & !mask | control.slot(proxy, slot) & mask)
            });
            let (other, _) = harness.world.act(&mut executor, &harness.calls, Action::Call(call), &restored);
            CallResult::of(&other) != CallResult::of(&outcome)
        })
    }

    /// The declarations that [`of`](Self::of) may give for a call with these reads. A hashed slot may be of any mapping or array.
    pub(crate) fn candidates(harness: &Harness, reads: &[SlotAccess]) -> Vec<SourceRange> {
        let layout = flat_layout(harness);
        let mut variables = Vec::new();
        let mut has_hashed_slot = false;
        for slot in slots_of_proxy(harness, reads) {
            let values = values_at(&layout, slot, &[]);
            has_hashed_slot |= values.is_empty();
            variables.extend(values.iter().map(|value| value.variable));
        }
        if has_hashed_slot {
            variables.extend(layout.fields.iter().filter(|field| has_hashed_data(field)));
        }
        variables.into_iter().filter_map(|variable| own_declaration(harness, variable)).collect()
    }
}

fn add_word(variables: &mut Vec<LostVariable>, declaration: Option<SourceRange>, word: (U256, U256)) {
    match variables.iter_mut().find(|variable| variable.declaration == declaration) {
        Some(variable) => variable.words.push(word),
        None => variables.push(LostVariable { declaration, words: vec![word] }),
    }
}

fn slots_of_proxy(harness: &Harness, reads: &[SlotAccess]) -> Vec<U256> {
    let of_proxy = reads.iter().filter(|read| read.address == harness.calls.main().address);
    of_proxy.map(|read| read.slot).filter(|slot| !PROXY_SLOTS.contains(slot)).collect()
}

fn has_hashed_data(field: &StorageField) -> bool {
    let is_compound = matches!(
        field.ty,
        StorageType::Mapping(..) | StorageType::Array(..) | StorageType::Struct(_) | StorageType::Bytes(_)
    );
    is_compound && !field.is_gap()
}

fn own_declaration(harness: &Harness, variable: &StorageField) -> Option<SourceRange> {
    variable.declaration.filter(|(source, _)| !harness.build.source(*source).foreign)
}

/// The contract's layout, with the members of its namespaces as variables.
fn flat_layout(harness: &Harness) -> Arc<Layout> {
    harness.build.derived(("flat layout", harness.contract), || {
        let mut layout = Layout::of(&harness.build, harness.contract).unwrap_or_default();
        let members = std::mem::take(&mut layout.namespaces).into_values().flatten();
        layout.fields.extend(members);
        Arc::new(layout)
    })
}
