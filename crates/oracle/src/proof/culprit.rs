//! A [`Culprit`] is the piece of code or state that the evidence singles out as the cause of a finding.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Preimage;

#[derive(Debug, Clone)]
pub enum Culprit {
    /// The slot that holds a claim, and that its payout leaves as it is. The hashes name it.
    UnresetSlot { account: Address, slot: U256, preimages: Vec<Preimage> },
    /// The write of the blamed call without which the attack gains nothing.
    DecidingWrite { account: Address, slot: U256, preimages: Vec<Preimage> },
    /// The project's empty override of a function that an inherited function calls.
    EmptyHook { hook: String, caller: String },
}
