//! `layout-collision`: under DELEGATECALL, an implementation writes a slot in which its proxy keeps another variable
//! (SWC-124). If another contract also declares the proxy's variable, the oracle assumes that this contract is the
//! intended implementation, and reports nothing.

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Checked::Violated, Grounds, Place, PlaceKind, Proof, Violation},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Derivation, Layout, Programs, Stage, StorageField},
    evm::{FailureKind, Instruments},
};
use bellwether_source::compile::{Build, ContractId, SourceRange};
use revm::bytecode::opcode;
use std::{collections::BTreeSet, sync::Arc};

/// The most slots of a proxy that are watched. Heuristic: a proxy has few variables.
const MAX_SLOTS: usize = 64;

const META: OracleMeta = oracle_meta!("layout-collision", "Proxy storage collision");

pub const LAYOUT_COLLISION: &str = META.id;

#[derive(Debug)]
pub(super) struct LayoutCollision;

impl Oracle for LayoutCollision {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            fix: Some("Keep the proxy's variables in ERC-1967 slots or in a namespace of their own."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn needs_on(&self, build: &Build, programs: &Programs) -> Needs {
        let delegated_writes = build.derived("slots of proxies", || slots_of_proxies(build, programs));
        Needs { instruments: Instruments { delegated_writes, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        for (index, failure) in execution.observation().failures.iter().enumerate() {
            let FailureKind::DelegatedWrite { account, slot, derivation } = failure.kind else { continue };
            let write = DelegatedWrite {
                account,
                implementation: execution.programs.get(failure.program).contract,
                slot,
                derivation,
                changed_bits: execution.before().slot(account, slot) ^ execution.slot_after(account, slot),
            };
            let Some((proxy_variable, written_variable)) = write.colliding_variables(execution) else { continue };
            // The user cannot edit a proxy that belongs to a dependency.
            let (proxy_source, _) = proxy_variable;
            let is_dependency = execution.build.source(proxy_source).foreign;
            let (source, span) = if is_dependency { written_variable } else { proxy_variable };
            let place = Place { source, span, kind: PlaceKind::Span };
            violations.add_failure(index, place, Cause::Collision(proxy_variable, written_variable));
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let Cause::Collision(declaration, _) = violation.cause else { return None };
        let build = &lab.harness().build;
        let programs = &lab.harness().programs;
        let variable = variable_of_proxy(build, programs, declaration)?;
        if has_matching_implementation(build, programs, &variable) {
            return None;
        }
        let because = "Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites \
                       the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both \
                       contracts.";
        Some(Violated(Proof::of(Grounds::Always(because))))
    }
}

/// A write to an account's storage by the code of another contract.
struct DelegatedWrite {
    account: Address,
    implementation: ContractId,
    slot: U256,
    /// How the slot is hashed from a variable's own slot, for an entry of a mapping or an array.
    derivation: Option<Derivation>,
    /// The bits of the slot that the transaction changed.
    changed_bits: U256,
}

impl DelegatedWrite {
    /// The declarations of the proxy's variable and of the implementation's variable that share the changed bits.
    fn colliding_variables(&self, execution: &Execution<'_>) -> Option<(SourceRange, SourceRange)> {
        let build = execution.build;
        let programs = execution.programs;
        let matching_programs = programs.recognise(&execution.before().code(self.account), Stage::Runtime);
        let proxy = programs.get(*matching_programs.first()?).contract;
        if self.changed_bits.is_zero() || proxy == self.implementation || !is_proxy(build, programs, proxy) {
            return None;
        }
        let proxy_layout = programs.layout(build, proxy)?;
        let implementation_layout = programs.layout(build, self.implementation)?;
        if let Some(derivation) = &self.derivation {
            return proxy_layout.derived_collision(&implementation_layout, self.slot, derivation, self.changed_bits);
        }
        let (proxy_leaf, written_leaf) =
            proxy_layout.collision(&implementation_layout, self.slot, self.changed_bits)?;
        Some((proxy_leaf.declaration?, written_leaf.declaration?))
    }
}

/// The slots in which the build's proxies keep their own variables.
fn slots_of_proxies(build: &Build, programs: &Programs) -> BTreeSet<U256> {
    proxy_layouts(build, programs).flat_map(|layout| layout.slots(MAX_SLOTS)).collect()
}

/// The state variable with this declaration, in the first proxy that has it.
fn variable_of_proxy(build: &Build, programs: &Programs, declaration: SourceRange) -> Option<StorageField> {
    for layout in proxy_layouts(build, programs) {
        if let Some(field) = layout.fields.iter().find(|field| field.declaration == Some(declaration)) {
            return Some(field.clone());
        }
    }
    None
}

fn proxy_layouts(build: &Build, programs: &Programs) -> impl Iterator<Item = Arc<Layout>> {
    let proxies = build.contract_ids().filter(move |id| is_proxy(build, programs, *id));
    proxies.filter_map(move |id| programs.layout(build, id))
}

/// Whether a contract that is no proxy has the proxy's variable too, and so may be the intended implementation.
fn has_matching_implementation(build: &Build, programs: &Programs, variable: &StorageField) -> bool {
    for id in build.contract_ids() {
        if build.is_wrapper(id) || !build.contract(id).is_deployable() || is_proxy(build, programs, id) {
            continue;
        }
        let Some(layout) = programs.layout(build, id) else { continue };
        if layout.fields.iter().any(|field| field.is_same(variable)) {
            return true;
        }
    }
    false
}

/// Whether a contract looks like a proxy: it uses DELEGATECALL, and has a fallback function or a constructor that takes
/// an address or creates a contract.
fn is_proxy(build: &Build, programs: &Programs, id: ContractId) -> bool {
    let contract = build.contract(id);
    let may_have_implementation =
        contract.abi.fallback.is_some() || constructor_takes_address(build, id) || embeds_other_contract(programs, id);
    if !may_have_implementation || !contract.is_deployable() {
        return false;
    }
    programs.get(programs.id(id, Stage::Runtime)).has_opcode(opcode::DELEGATECALL)
}

fn constructor_takes_address(build: &Build, id: ContractId) -> bool {
    let Some(constructor) = &build.contract(id).abi.constructor else { return false };
    constructor.inputs.iter().any(|input| input.ty == "address")
}

/// Whether a contract's creation code contains that of another contract, as it does for a `new` expression.
fn embeds_other_contract(programs: &Programs, id: ContractId) -> bool {
    let creation_code = programs.id(id, Stage::Creation);
    programs.embedded(creation_code).iter().any(|embedded| {
        let program = programs.get(*embedded);
        program.stage == Stage::Creation && program.contract != id
    })
}
