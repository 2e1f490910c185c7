//! Proves by execution that a contract uses the bytes of a variable of another one: of its proxy, or of another facet.

use super::demonstration::{Running, SlotUse, accessed_slots};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Clash,
    evm::{Call, CallTarget, DEFAULT_SENDER},
};
use bellwether_oracle::proof::{Grounds, Proof, SharedSlot, SlotEffect};
use bellwether_source::compile::ContractId;
use bellwether_world::{
    harness::Harness,
    input::{Function, FunctionKind, Interface, encode::encode},
};
use std::sync::Arc;

/// An account without storage.
const SCRATCH: Address = Address::repeat_byte(0x5c);

/// The effect of a collision in words, and the proof for its regression test.
pub(super) struct Sharing {
    pub(super) effect: String,
    proof: SharedSlot,
}

impl Sharing {
    /// `None` if no single call of the running contract uses the bytes. `owner` declares the first variable of the overlap.
    pub(super) fn of(
        (harness, running): (&Arc<Harness>, &mut Running<'_>),
        owner: ContractId,
        overlap: &Clash,
    ) -> Option<Self> {
        let mut uses = running.uses(overlap);
        let worst = uses.iter().position(|used| matches!(used.effect, SlotEffect::Overwrites(_))).unwrap_or(0);
        let effect = uses.get(worst)?.description.clone();
        // After a fix that declares the variable in both contracts, other functions may still use it.
        let SlotUse { call, word, effect: used, .. } =
            uses.swap_remove(uses.iter().position(|used| used.is_getter).unwrap_or(worst));
        let proof = SharedSlot {
            harness: harness.clone(),
            call,
            slot: word.slot,
            mask: word.mask,
            lists: word.lists,
            effect: used,
            owner: (owner, overlap.before.name.clone()),
            owners_access: access(harness, owner, word.slot),
        };
        Some(Self { effect, proof })
    }

    pub(super) fn into_proof(self) -> Proof {
        Proof::of(Grounds::SharedSlot(Box::new(self.proof)))
    }
}

/// The function with the fewest parameters that accesses a slot when the contract's code runs in empty storage.
fn access(harness: &Harness, contract: ContractId, slot: U256) -> Option<Function> {
    let compiled = harness.build.contract(contract);
    let state = harness.world.genesis.with_code(SCRATCH, compiled.runtime.code.clone());
    let (mut executor, mut functions) = (harness.executor(), Interface::new(&compiled.abi, &|_| None).functions);
    functions.sort_by_key(|function| {
        (function.inputs.len(), function.kind != FunctionKind::Function, function.can_change_state())
    });
    functions.into_iter().find(|function| {
        let mut data = match function.kind {
            FunctionKind::Function => Vec::from_iter(function.selector.into_iter().flatten()),
            FunctionKind::Fallback => vec![0; 4],
            _ => return false,
        };
        encode(&Vec::from_iter(function.inputs.iter().map(|input| input.ty.zero())), &mut data);
        let (target, moment) = (CallTarget::Account(SCRATCH, data.into()), state.moment());
        executor.execute(
            &state,
            &Call {
                sender: DEFAULT_SENDER,
                target,
                value: U256::ZERO,
                moment,
                gas_limit: None,
                is_batched: false,
                scripted: None,
            },
        );
        accessed_slots(&executor, SCRATCH).any(|it| it == slot)
    })
}
