//! A [`Substitution`] puts the baseline's code into the world of the current build.

use super::{
    edits::{Edits, has_code_of},
    storage::LayoutPair,
};
use alloy_primitives::Bytes;
use bellwether_evm::{
    code::{ProgramId, Programs, Stage, named_layout, predecessor},
    evm::{Branch, Creation, Executor, Snapshot, Switch},
};
use bellwether_oracle::proof::Skip;
use bellwether_source::compile::{Build, Contract, ContractId, SourceId};
use bellwether_world::harness::Harness;
use foundry_compilers::artifacts::StorageLayout;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub(super) const OTHER_BASE: &str = "choose another revision with `--base` or `diff.base`";

/// A contract whose code the edits change.
#[derive(Debug)]
pub(super) struct Replaced {
    pub(super) old_id: ContractId,
    pub(super) old: Arc<Contract>,
    pub(super) new: Arc<Contract>,
    /// The old and the new layout, with their namespaces.
    pub(super) storage: [Option<Arc<StorageLayout>>; 2],
    pub(super) layouts: LayoutPair,
    /// The selectors that only one version has, or whose return types changed.
    pub(super) unshared_selectors: BTreeSet<[u8; 4]>,
}

/// The baseline's code for the contracts of the current build.
#[derive(Debug)]
pub(super) struct Substitution {
    pub(super) build: Arc<Build>,
    pub(super) programs: Arc<Programs>,
    pub(super) contracts: BTreeMap<ContractId, Replaced>,
    /// Contracts that cannot be compared at all, and why.
    pub(super) refused: BTreeMap<ContractId, Skip>,
    /// Notes on the contracts, functions and variables that only one build has.
    pub(super) notes: Vec<String>,
    /// The setting of the switch, if the baseline holds many mutants.
    pub(super) switch: Option<(u32, u32)>,
}

impl Substitution {
    pub(super) fn new(before: Arc<Build>, after: &Build, programs: &Programs, edits: &Edits) -> Self {
        let edited: BTreeSet<SourceId> = edits.list.iter().map(|edit| edit.place.0).collect();
        let dependents: Vec<Vec<bool>> = edited.iter().map(|id| after.dependents_of(*id)).collect();
        let (mut contracts, mut refused, mut notes) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        for (id, new) in after.contract_ids().zip(&after.contracts) {
            let is_own = !after.source(new.source).foreign;
            // A factory keeps its current code, so that its predicted addresses stay valid. The contracts that it
            // creates are replaced.
            let is_affected =
                || has_code_of(new, &edited) || is_own && programs.embedded(programs.id(id, Stage::Runtime)).is_empty();
            if new.creation.code.is_empty() || !dependents.iter().any(|of| of[new.source.0 as usize]) || !is_affected()
            {
                continue;
            }
            let file = edits.files.get(&new.source).map(|file| &before.source(*file).name);
            let old_id =
                file.and_then(|file| before.find_contract(file, &new.name).or_else(|| predecessor(&before, after, id)));
            let Some(old_id) = old_id.filter(|id| !before.contract(*id).creation.code.is_empty()) else {
                let reason = format!("the base has no deployable {}", new.name);
                if old_id.is_some() || before.failed.contains(&after.source(new.source).name) {
                    refused.insert(id, Skip::new("contract", reason, OTHER_BASE));
                } else if is_own {
                    notes.push(reason);
                }
                continue;
            };
            let old = before.contract(old_id).clone();
            // The old constructor ignores arguments that were appended.
            if !constructor(new).starts_with(&constructor(&old)) {
                let reason = format!("the constructor of {} has other parameters in the base", new.name);
                refused.insert(id, Skip::new("contract", reason, OTHER_BASE));
                continue;
            }
            let storage = [named_layout(&before, old_id), named_layout(after, id)];
            let has_same_declarations = edits.list.iter().all(|edit| !edit.function.is_empty());
            let layouts = LayoutPair::of(storage.each_ref().map(Option::as_deref), has_same_declarations);
            let (added, removed) = (functions_beyond(new, &old), functions_beyond(&old, new));
            if is_own {
                let name = &new.name;
                notes.extend(added.values().map(|it| format!("{name}.{it} is not in the base")));
                notes.extend(removed.values().map(|it| format!("{name}.{it} was removed")));
                notes.extend(layouts.note().map(|note| format!("{name}: {note}")));
            }
            let unshared_selectors = added.into_keys().chain(removed.into_keys()).collect();
            contracts.insert(id, Replaced { old_id, old, new: new.clone(), storage, layouts, unshared_selectors });
        }
        // A baseline lasts for many saves.
        let programs = before.derived(("baseline programs", before.id.clone()), || Arc::new(Programs::of(&before)));
        Self { programs, build: before, contracts, refused, notes, switch: None }
    }

    /// Whether a program of the baseline is one that replaces current code.
    pub(super) fn is_old_code(&self, program: ProgramId) -> bool {
        let contract = self.programs.get(program).contract;
        self.contracts.values().any(|it| it.old_id == contract)
    }

    /// Whether a branch of the baseline only chooses between mutants.
    pub(super) fn is_switch(&self, branch: &Branch) -> bool {
        let range = self.switch.and_then(|_| self.programs.get(branch.program).range(branch.pc));
        range.is_some_and(|(source, span)| Switch::is_asked_by(span.text(&self.build.source(source).text)))
    }

    /// Whether tests that were written for the current code can run on the baseline: they may call any function and read any slot.
    pub(super) fn suits_tests(&self) -> bool {
        self.contracts.values().all(|contract| contract.unshared_selectors.is_empty() && contract.layouts.is_same())
    }

    /// Whether a contract that imports a file has other variables than in the baseline.
    pub(super) fn changes_layout_with(&self, build: &Build, file: SourceId) -> bool {
        let mut changed = self.contracts.values().filter(|contract| !contract.layouts.is_same());
        changed.any(|contract| build.imported_by(contract.new.source).contains(&file))
    }

    /// An executor that deploys the baseline's code, and the first state of the world with the baseline's libraries.
    pub(super) fn prepare(self: &Arc<Self>, harness: &Harness) -> (Executor, Snapshot) {
        let (libraries, mut genesis) = (harness.libraries(), harness.world.genesis.clone());
        for ((file, name), address) in &libraries {
            if let Some(library) = harness.build.find_contract(file, name).and_then(|id| self.contracts.get(&id)) {
                genesis = genesis.with_code(*address, library.old.runtime.linked(&libraries));
            }
        }
        let (this, current) = (self.clone(), harness.programs.clone());
        let mut executor = harness.world.executor(&self.programs);
        if self.switch.is_some() {
            executor.switch().selected = self.switch;
        }
        if let Some(main) = self.contracts.get(&harness.contract) {
            executor.prefer(main.old_id);
        }
        executor.substitute(Box::new(move |code| {
            let code = current.expand_stub(code).unwrap_or_else(|| code.clone());
            let replaced = this.contracts.values().find_map(|Replaced { old, new, .. }| {
                let arguments = new.creation.arguments_in(&code).or_else(|| old.creation.arguments_in(&code))?;
                let with = |of: &Contract| Bytes::from([&of.creation.linked(&libraries)[..], arguments].concat());
                Some(Creation { code: with(old), addressed_as: with(new) })
            });
            replaced.unwrap_or_else(|| Creation { addressed_as: code.clone(), code })
        }));
        (executor, genesis)
    }
}

fn constructor(contract: &Contract) -> Vec<String> {
    contract.abi.constructor.iter().flat_map(|it| &it.inputs).map(|input| input.selector_type().into_owned()).collect()
}

/// The signatures of `contract` that `other` lacks, by selector.
fn functions_beyond(contract: &Contract, other: &Contract) -> BTreeMap<[u8; 4], String> {
    let known: BTreeSet<String> = other.abi.functions().map(|function| function.signature_with_outputs()).collect();
    let beyond = contract.abi.functions().filter(|function| !known.contains(&function.signature_with_outputs()));
    beyond.map(|it| (it.selector().0, it.signature())).collect()
}
