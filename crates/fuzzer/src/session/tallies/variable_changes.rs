//! [`VariableChanges`] record the state variables and struct members that transactions changed after the setup. A change
//! counts even if the transaction restores the value, as a reentrancy guard does, but not if it is rolled back.

use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::{
    code::{Derivation, Layout, Part, ProgramId, StorageType},
    evm::{Executor, SlotWrite},
};
use bellwether_source::compile::ContractKind;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Setup, SetupStep},
};
use std::collections::{BTreeMap, BTreeSet};

/// The most slots whose changed bits are cached. Heuristic.
const MAX_CACHED: usize = 4_096;

/// External functions, each by its code and selector.
type Functions = BTreeSet<(ProgramId, [u8; 4])>;

#[derive(Debug, Clone, Default)]
pub(crate) struct VariableChanges {
    /// A slot and its changed bits for each variable. Readers resolve the slot again, since a session outlives a rename.
    changed: BTreeMap<(ProgramId, String), (Derivation, U256)>,
    /// The bits that were already attributed to variables.
    cached: BTreeMap<(ProgramId, Derivation), U256>,
    /// The programs that changed a slot of no known variable, with the functions that returned in those transactions.
    pub(crate) untraced: BTreeMap<ProgramId, BTreeSet<[u8; 4]>>,
    /// The functions that returned while their contract was set up.
    pub(crate) in_setup: Functions,
    /// The functions that returned later.
    pub(crate) after_setup: Functions,
}

impl VariableChanges {
    /// Adds the executor's last call, which was a step of a setup.
    pub(crate) fn add_setup(&mut self, executor: &Executor) {
        self.in_setup.extend(executor.returned());
    }

    /// Adds the executor's last call, which succeeded in a world with this `setup`.
    pub(crate) fn add(&mut self, harness: &Harness, setup: &Setup, call: CallId, executor: &Executor) {
        let has_call =
            |setup: &Setup| setup.steps().iter().any(|step| matches!(step, SetupStep::Call(it) if it.call == call));
        if has_call(&harness.setup) && !has_call(setup) {
            // The call makes up for a step that this setup left out.
            return;
        }
        let (before, mut latest, mut created) = (executor.before(), HashMap::<_, U256>::default(), BTreeSet::new());
        for write in executor.kept_writes() {
            let Some(program) = owner(harness, executor, write) else { continue };
            if !before.has_code(write.address) {
                created.insert(program);
                continue;
            }
            let old = latest.insert((write.address, write.slot), write.value);
            let bits = write.value ^ old.unwrap_or_else(|| before.slot(write.address, write.slot));
            if !bits.is_zero() && !self.attribute(harness, program, executor.derivation(write.slot), bits) {
                let own = executor.returned().filter(|(of, _)| *of == program);
                self.untraced.entry(program).or_default().extend(own.map(|(_, selector)| selector));
            }
        }
        for function in executor.returned() {
            if !created.contains(&function.0) {
                self.after_setup.insert(function);
            } else if harness.calls.property(call).is_none() {
                // A factory initializes its product.
                self.in_setup.insert(function);
            }
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.changed.extend(other.changed.clone());
        for (program, selectors) in &other.untraced {
            self.untraced.entry(*program).or_default().extend(selectors);
        }
        self.in_setup.extend(&other.in_setup);
        self.after_setup.extend(&other.after_setup);
    }

    /// The changed values, in the harness's build.
    pub(crate) fn parts(&self, harness: &Harness) -> Vec<Part> {
        let of_slots = self.changed.iter().filter_map(|((program, _), (slot, bits))| {
            let layout = harness.programs.layout(&harness.build, harness.programs.find(*program)?.contract)?;
            Some(changed_parts(&layout, slot, *bits))
        });
        of_slots.flatten().collect()
    }

    /// Records the variables that hold these bits of a slot. Returns whether the layout explains the slot.
    fn attribute(&mut self, harness: &Harness, program: ProgramId, slot: Derivation, bits: U256) -> bool {
        if self.cached.get(&(program, slot)).is_some_and(|known| *known & bits == bits) {
            return true;
        }
        let Some(layout) = harness.programs.layout(&harness.build, harness.programs.get(program).contract) else {
            return false;
        };
        let parts = changed_parts(&layout, &slot, bits);
        if parts.is_empty() {
            return false;
        }
        if self.cached.len() >= MAX_CACHED {
            self.cached.clear();
        }
        for part in parts {
            *self.cached.entry((program, slot)).or_default() |= part.mask;
            // Private variables of two bases may share a name.
            let field =
                layout.variables().position(|variable| variable.declaration == part.declaration).unwrap_or_default();
            self.changed.insert((program, format!("{field} {}", part.name)), (slot, part.mask));
        }
        true
    }
}

/// The values that overlap these bits of a slot. An array's own slot is named `list.length`.
fn changed_parts(layout: &Layout, slot: &Derivation, bits: U256) -> Vec<Part> {
    let mut parts = layout.parts_among(layout.variables(), slot.root, Some(slot));
    parts.retain(|part| !(part.mask & bits).is_zero());
    for part in parts.iter_mut().filter(|part| matches!(part.ty, StorageType::Array(..))) {
        part.name += ".length";
    }
    parts
}

/// The program whose layout applies to a write. A linked library writes to the storage of its caller, which returns
/// after it.
fn owner(harness: &Harness, executor: &Executor, write: &SlotWrite) -> Option<ProgramId> {
    let is_library =
        |id: &ProgramId| harness.build.contract(harness.programs.get(*id).contract).kind == ContractKind::Library;
    let (writer, _) = write.at?;
    if !is_library(&writer) {
        return Some(writer);
    }
    let checked =
        executor.checks().iter().filter(|check| check.account == write.address).filter_map(|check| check.program);
    let later = executor.returned().map(|(id, _)| id).skip_while(|id| *id != writer);
    checked.chain(later).find(|id| !is_library(id))
}
