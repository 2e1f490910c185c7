//! The well-known addresses and constants of Foundry tests.

use alloy_primitives::{Address, U256, address};

/// The cheatcode address: the last 20 bytes of the hash of `hevm cheat code`.
pub const CHEATCODE_ADDRESS: Address = address!("7109709ECfa91a80626fF3989D68f67F5b1DD12D");
/// The account of Halmos's cheatcodes: the last 20 bytes of the hash of `svm cheat code`.
pub const SVM_ADDRESS: Address = address!("F3993A62377BCd56AE39D773740A5390411E8BC9");
/// The account that `console.log` calls: `console.log` as ASCII.
pub const CONSOLE_ADDRESS: Address = address!("000000000000000000636F6e736F6c652e6c6f67");
/// The account from which forge deploys and calls test contracts.
pub const DEFAULT_SENDER: Address = address!("1804c8AB1F12E6bbf3894d4083f33e07309d1f38");
/// The default test contract address: the second contract that [`DEFAULT_SENDER`] creates. As a transaction's sender,
/// it is an alias for the actual test contract, whose address depends on the configured sender.
pub const TEST_ADDRESS: Address = address!("7FA9385bE102ac3EAc297483Dd6233D62b3e1496");
/// The deterministic CREATE2 deployer, at the same address on most chains.
pub const CREATE2_FACTORY: Address = address!("4e59b44847b379578588920cA78FbF26c0B4956C");
/// The CREATE2 deployer's code (`deterministic-deployment-proxy`).
pub(in crate::evm) const CREATE2_FACTORY_CODE: &[u8] = &alloy_primitives::hex!(
    "7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf3"
);
/// The failure flag's slot in [`CHEATCODE_ADDRESS`]: `failed` as left-aligned ASCII.
pub const FAILED_SLOT: U256 = U256::from_be_bytes({
    let (text, mut word, mut at) = (*b"failed", [0; 32], 0);
    while at < text.len() {
        word[at] = text[at];
        at += 1;
    }
    word
});
/// The revert data of a run rejected by `vm.assume`.
pub const ASSUME: &[u8] = b"FOUNDRY::ASSUME";
/// The revert data of `vm.skip`, optionally followed by a reason.
pub const SKIP: &[u8] = b"FOUNDRY::SKIP";
/// `block.gaslimit`, and the gas limit of a test call.
pub const TEST_GAS: u64 = 1 << 30;
