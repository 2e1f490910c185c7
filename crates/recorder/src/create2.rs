//! Recognises a call that asks a well-known factory to create a contract with `CREATE2`.

use alloy_primitives::{Address, B256, U256, address, keccak256};
use alloy_sol_types::{SolCall, SolValue, sol};

/// CreateX, which Hardhat Ignition's `create2` strategy uses.
const CREATE_X: Address = address!("ba5Ed099633D3B313e4D5F7bdc1305d3c28ba5Ed");

sol! {
    function deployCreate2(bytes32 salt, bytes initCode);
}

/// The salt and the creation code that a call passes to `CREATE2`, if its target is a factory.
pub(super) fn salt_and_code(from: Address, to: Address, data: &[u8], chain_id: u64) -> Option<(B256, Vec<u8>)> {
    if to == CREATE_X {
        let call = deployCreate2Call::abi_decode(data).ok()?;
        return Some((guarded(call.salt, from, chain_id), call.initCode.into()));
    }
    // A deterministic deployment proxy takes a salt and the code, without a selector.
    let (salt, code) = data.split_first_chunk::<32>()?;
    Some((salt.into(), code.to_vec()))
}

/// The salt that CreateX derives. A salt that starts with the sender is bound to it, and one whose next byte is 1 to the chain.
fn guarded(salt: B256, sender: Address, chain_id: u64) -> B256 {
    let (owner, is_of_chain, chain_id) = (Address::from_slice(&salt[..20]), salt[20] == 1, U256::from(chain_id));
    keccak256(match (owner == sender, is_of_chain) {
        (true, true) => (sender, chain_id, salt).abi_encode(),
        (true, false) => (sender, salt).abi_encode(),
        (false, true) if owner.is_zero() => (chain_id, salt).abi_encode(),
        (false, _) => salt.to_vec(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_is_found_in_both_forms() {
        let (sender, salt, code) = (Address::repeat_byte(1), B256::repeat_byte(7), vec![0x60, 0x80, 0x60]);
        let plain = [&salt[..], &code].concat();
        assert_eq!(salt_and_code(sender, Address::ZERO, &plain, 1), Some((salt, code.clone())));
        let call = deployCreate2Call { salt, initCode: code.clone().into() }.abi_encode();
        assert_eq!(salt_and_code(sender, CREATE_X, &call, 1), Some((keccak256(salt), code)));
        assert_eq!(salt_and_code(sender, CREATE_X, &plain, 1), None);
    }
}
