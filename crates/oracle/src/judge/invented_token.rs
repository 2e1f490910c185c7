//! Recognises a failed check that needs a token which the attacker invents.

use crate::{
    attack::{Lab, effects::received},
    experiment::Run,
    proof::Violation,
};
use alloy_primitives::U256;
use bellwether_evm::evm::{
    CallNode,
    selectors::{BALANCE_OF, TRANSFER_FROM},
};
use bellwether_world::world::{STRANGERS_CONTRACT, is_actor};

/// No real token moves an amount of more bits.
const MAX_AMOUNT_BITS: usize = 128;

/// Whether a violation needs a token that its caller invents, which may report any amount. That does not excuse a sequence in
/// which a user gains real assets, or in which the token only calls back, as a real one can. A token does more than
/// call back if it reports a balance, or takes an amount of more than `MAX_AMOUNT_BITS` bits.
pub(crate) fn is_needed(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let table = &lab.harness.calls;
    let has_own_contract = lab.has_callback_or_gas_limit()
        || lab.sequence.transactions.iter().any(|call| call.names(STRANGERS_CONTRACT, table));
    let Some(run) = has_own_contract.then(|| lab.minimal(violation)).flatten().and_then(|it| lab.runner.run(&it))
    else {
        return false;
    };
    let token_calls = calls_of_invented_token(lab, &run);
    let is_lie = |call: &CallNode| {
        let amount = call.input.last_chunk::<32>().map_or(U256::ZERO, |word| U256::from_be_bytes(*word));
        call.selector() == Some(BALANCE_OF) || amount.bit_len() > MAX_AMOUNT_BITS
    };
    let calls_back = run.records.iter().any(|record| record.transaction.callback_call().is_some());
    let attacker = run.last().transaction.sender;
    token_calls.iter().any(|call| !calls_back || is_lie(call))
        && received(&lab.ledger_of(&run, attacker), attacker).is_none()
}

/// The calls that read a balance or pull tokens from an attacker's contract.
fn calls_of_invented_token(lab: &mut Lab<'_>, run: &Run) -> Vec<CallNode> {
    let mut found = Vec::new();
    for record in &run.records {
        // In a test's world, the test contract and its accounts can have callbacks too.
        let answering = record.transaction.callback.as_ref().map(|callback| callback.account);
        let calls = lab.runner.run(&record.scenario()).into_iter().flat_map(|run| run.calls);
        found.extend(calls.filter(|call| {
            (is_actor(call.target) || call.target == STRANGERS_CONTRACT || Some(call.target) == answering)
                && matches!(call.selector(), Some(BALANCE_OF | TRANSFER_FROM))
        }));
    }
    found
}
