//! The stub contract: its bytecode matches its source, and it returns the data that was set.

use crate::support::sandbox::Sandbox;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, Executor, START, Snapshot, Status};
use bellwether_world::world::{World, stand_in};
use std::sync::Arc;

/// Bytes of creation code before the runtime code.
const CREATION: usize = 0x1d;

#[test]
fn the_bytecode_matches_the_source() {
    let mut project = Sandbox::new(&format!(
        "//- bellwether.toml\nsolc = \"0.8.30\"\n\
         //- foundry.toml\n[profile.default]\nevm_version = \"byzantium\"\noptimizer = true\noptimizer_runs = 200\n\
         //- src/StandIn.sol\n{}",
        stand_in::SOURCE
    ));
    let build = project.build();
    let made = &build.contracts[0].runtime.code;
    // Freshly compiled code ends with metadata.
    assert!(made.starts_with(&stand_in::creation()[CREATION..]), "{made}");
}

#[test]
fn the_stub_returns_the_last_data_set_or_zeros() {
    let at = Address::repeat_byte(0x51);
    // Calls `at` with its calldata and returns what that returns.
    let caller = Address::repeat_byte(0xca);
    let forward = [
        &[0x36, 0x60, 0, 0x60, 0, 0x37, 0x60, 0, 0x60, 0, 0x36, 0x60, 0, 0x60, 0, 0x73][..],
        at.as_slice(),
        &[0x5a, 0xf1, 0x50, 0x3d, 0x60, 0, 0x60, 0, 0x3e, 0x3d, 0x60, 0, 0xf3],
    ]
    .concat();
    let runtime = stand_in::creation()[CREATION..].to_vec();
    let mut state = Snapshot::empty(START)
        .with_balance(World::owner(), U256::MAX >> 1)
        .with_code(at, runtime.into())
        .with_code(caller, forward.into());
    let programs = Arc::new(bellwether_evm::code::Programs::of(&bellwether_source::compile::Build::default()));
    let mut executor = Executor::new(programs, Default::default());
    let mut call = |state: &Snapshot, to: Address, data: Vec<u8>| {
        let target = CallTarget::Account(to, Bytes::from(data));
        let outcome = executor.execute(
            state,
            &Call {
                sender: World::owner(),
                target,
                value: U256::ZERO,
                moment: START,
                gas_limit: None,
                is_batched: false,
                scripted: None,
            },
        );
        assert_eq!(outcome.status, Status::Success);
        (outcome.output, executor.commit())
    };
    let price = vec![0xa0, 0x35, 0xb1, 0xfe];
    let words: Vec<u8> = [7_u64, 0, 9].iter().flat_map(|word| U256::from(*word).to_be_bytes::<32>()).collect();
    let (answer, _) = call(&state, caller, price.clone());
    assert_eq!(answer.to_vec(), [0; 256]);
    state = call(&state, at, [price.clone(), words.clone()].concat()).1;
    assert_eq!(call(&state, caller, price.clone()).0.to_vec(), words);
    // Shorter return data replaces the longer.
    state = call(&state, at, [price.clone(), words[..32].to_vec()].concat()).1;
    assert_eq!(call(&state, caller, price).0.to_vec(), words[..32]);
    assert_eq!(call(&state, caller, vec![1, 2, 3, 4]).0.to_vec(), [0; 256], "of another function nothing was said");
}
