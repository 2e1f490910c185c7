//! Recognises the calls that damage a world's wiring. Many functions revert after one, so the search seldom builds on it.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::SlotWrite;
use bellwether_search::corpus::State;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Generator, Origin, Setup, Transaction, Type},
    world::{is_deployer, is_initializer},
};

/// Whether a call replaces a contract that the setup stored, or takes its sender's role from all accounts that can send.
pub(super) fn unwires(generator: &Generator, before: &State, call: &Transaction, writes: &[SlotWrite]) -> bool {
    let address = |word: U256| Address::from_word(word.into());
    writes.iter().any(|write| {
        let old = address(before.snapshot.slot(write.address, write.slot));
        let new = address(write.value);
        let is_lost = old != new
            && (generator.calls.at(old).is_some() || old == call.sender && !generator.senders.contains(&new));
        is_lost
            && before
                .ancestors()
                .last()
                .is_some_and(|root| address(root.snapshot.slot(write.address, write.slot)) == old)
    })
}

/// Whether a call makes up for an initializer that its setup left out. It cannot be repeated in other worlds.
pub(super) fn initializes_late(harness: &Harness, before: &State, call: CallId) -> bool {
    let makes_call = |setup: &Setup| setup.steps().iter().any(|step| step.call_id() == call);
    makes_call(&harness.setup)
        && !makes_call(&before.setup)
        && is_initializer(&harness.build, harness.contract_of(call.target), harness.calls.function(call))
}

/// Whether the deployer passes an account where the world has a real contract. The account would pass every guard of
/// that contract, and triage rejects what follows from that.
pub(super) fn passes_account_for_contract(generator: &Generator, call: &Transaction) -> bool {
    let calls = &generator.calls;
    let mut arguments = calls.function(call.call).inputs.iter().zip(&call.arguments);
    is_deployer(call.sender)
        && arguments.any(|(input, argument)| {
            let Type::Contract { name, .. } = &input.ty else { return false };
            let Some(account) = argument.as_address() else { return false };
            generator.senders.contains(&account) && calls.at(account).is_none() && calls.has_real_instance_of(name)
        })
}

/// Whether a call upgrades the main instance to some other code, so that later calls no longer run the contract.
pub(super) fn replaces_implementation(harness: &Harness, before: &State, writes: &[SlotWrite]) -> bool {
    let main = harness.calls.main();
    let Origin::Proxy(implementation) = main.origin else { return false };
    if harness.proxied().is_some() {
        return false;
    }
    let implementation: U256 = harness.calls.instance(implementation).address.into_word().into();
    writes.iter().any(|write| {
        write.address == main.address
            && write.value != implementation
            && before.snapshot.slot(write.address, write.slot) == implementation
    })
}
