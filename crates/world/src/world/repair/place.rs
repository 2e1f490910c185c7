//! A [`Place`] is a storage slot, traced back to its [`Variable`] and mapping keys through the hashes of a run. It needs no
//! storage layout, so it also works for libraries, namespaces and code without a source.

use alloy_primitives::U256;
use bellwether_evm::evm::{Preimage, SlotAccess, Snapshot, formula::BALANCE_SLOT, spread};

/// The most slots from a hash to a member or an element. Heuristic.
const MAX_OFFSET: u64 = 1 << 16;
/// The deepest nesting of mappings and arrays that is followed. Heuristic.
const MAX_NESTING: usize = 4;

/// A state variable of one account, or one member of the structs in a mapping, at any key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Variable {
    /// A hash of the account and the slot of the declaration.
    pub declaration: u64,
    member: u64,
}

#[derive(Debug, Clone)]
pub struct Place {
    pub slot: SlotAccess,
    pub variable: Variable,
    /// Its word-sized mapping keys, the outermost first.
    pub keys: Vec<U256>,
}

impl Place {
    pub fn of(slot: SlotAccess, preimages: &[Preimage]) -> Self {
        let (mut root, mut member, mut keys) = (slot.slot, 0, Vec::new());
        for _ in 0..MAX_NESTING {
            let Some((preimage, offset)) = hashed_from(root, preimages) else { break };
            let Some((key, parent)) = preimage.split_last_chunk::<32>() else { break };
            if key.len() == 32 {
                keys.insert(0, U256::from_be_slice(key));
            }
            // An array has no key, and its offset is an index.
            member = spread(member + if key.is_empty() { MAX_OFFSET } else { offset });
            root = U256::from_be_bytes(*parent);
        }
        Self { slot, variable: Variable { declaration: slot_hash(SlotAccess { slot: root, ..slot }), member }, keys }
    }

    pub fn value_in(&self, state: &Snapshot) -> U256 {
        let SlotAccess { address, slot } = self.slot;
        if slot == BALANCE_SLOT { state.balance(address) } else { state.slot(address, slot) }
    }
}

/// The preimage of the hash just below a slot, and the slot's offset from it.
fn hashed_from(slot: U256, preimages: &[Preimage]) -> Option<(&[u8], u64)> {
    if slot.bit_len() <= 64 {
        return None;
    }
    let start = slot.as_limbs()[3].to_be_bytes();
    let preimage = preimages.iter().find(|preimage| preimage.hash.0.first_chunk() == Some(&start))?;
    let offset = u64::try_from(slot.wrapping_sub(preimage.hash.into())).ok()?;
    (offset < MAX_OFFSET).then_some((&preimage.bytes, offset))
}

pub(super) fn slot_hash(SlotAccess { address, slot }: SlotAccess) -> u64 {
    let account: U256 = address.into_word().into();
    spread(spread(account.as_limbs()[0] ^ account.as_limbs()[2]) ^ slot.as_limbs()[0])
}
