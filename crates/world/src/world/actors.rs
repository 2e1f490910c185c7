//! The actors: the accounts that send transactions, each with a name, an address and a role.

use alloy_primitives::{Address, U256, address};
use bellwether_evm::evm::TEST_ADDRESS;
use bellwether_evm::evm::signatures::SIGNERS;

/// The role of an actor. An action that only the deployer can perform is not an attack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActorRole {
    /// Deploys the instances, and sends transactions.
    Deployer,
    /// Sends transactions.
    User,
}

/// An account that sends transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Actor {
    /// The name in counterexamples and tests.
    pub name: &'static str,
    /// The address: never zero, a precompile or a contract.
    pub address: Address,
    /// Its role.
    pub role: ActorRole,
}

/// All accounts that send transactions, the deployer first.
pub const ACTORS: [Actor; 4] = [
    Actor { name: "owner", address: address!("0x000000000000000000000000000000000000f00d"), role: ActorRole::Deployer },
    Actor { name: "alice", address: address!("0x00000000000000000000000000000000000a11ce"), role: ActorRole::User },
    Actor { name: "bob", address: address!("0x0000000000000000000000000000000000000b0b"), role: ActorRole::User },
    Actor { name: "carol", address: address!("0x00000000000000000000000000000000000ca401"), role: ActorRole::User },
];

/// An account without a role or an asset. Only attacks and experiments use it, so no corpus names it.
pub const STRANGER: Address = address!("0x0000000000000000000000000000000007751de2");

/// An outside contract that accepts every call and does nothing. Attacks use it as a call target and as a recipient.
pub const STRANGERS_CONTRACT: Address = address!("0x5712a49e72c0d8be41f6093bd52e7c18a0b3f9d4");

/// The code of that contract: `STOP`.
pub(super) const ATTACKER_CONTRACT_CODE: [u8; 1] = [0];

/// The first of Hardhat's default accounts.
const HARDHAT_DEPLOYER: Address = address!("0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266");

/// Whether an account is a deployer: the owner, the first signer, a test contract, or the default deployer of Hardhat,
/// Echidna or Medusa.
pub fn is_deployer(account: Address) -> bool {
    account == TEST_ADDRESS
        || account == HARDHAT_DEPLOYER
        || account == SIGNERS[0].address
        || account == bellwether_source::project::crytic::DEPLOYER
        || ACTORS.iter().any(|actor| actor.role == ActorRole::Deployer && actor.address == account)
}

/// The unprivileged actors.
pub fn users() -> impl DoubleEndedIterator<Item = Address> + Clone {
    ACTORS.iter().filter(|actor| actor.role == ActorRole::User).map(|actor| actor.address)
}

/// Whether an account is one of the actors.
pub fn is_actor(account: Address) -> bool {
    ACTORS.iter().any(|actor| actor.address == account)
}

/// The balance of every named account at the start, in wei: a million ether. Heuristic.
pub const INITIAL_BALANCE: U256 = U256::from_limbs([0x1bce_cced_a100_0000, 0xd3c2, 0, 0]);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actors_have_ordinary_addresses_and_a_million_ether() {
        for actor in ACTORS {
            assert!(U256::from_be_slice(actor.address.as_slice()) > U256::from(0x200), "{}", actor.name);
        }
        assert_eq!(INITIAL_BALANCE, U256::from(1_000_000) * U256::from(10).pow(U256::from(18)));
    }
}
