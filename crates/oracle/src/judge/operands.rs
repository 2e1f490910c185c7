//! The origin of a failed check's operands: an attacker's contract, or a privileged account.

use crate::{
    attack::{
        Lab,
        calls::by_outsider,
        effects::{is_user, received},
    },
    experiment::{Intervention::Replace, Record, Run},
    proof::{Assumption, Violation},
};
use alloy_primitives::U256;
use bellwether_evm::evm::{
    CallNode,
    selectors::{BALANCE_OF, TRANSFER_FROM},
};
use bellwether_world::{
    input::CallbackAction,
    world::{STRANGERS_CONTRACT, is_actor},
};

/// No real token moves an amount of more bits.
const MAX_AMOUNT_BITS: usize = 128;

/// Whether a violation needs a token that its caller invents, which may report any amount. That does not excuse a sequence in
/// which a user gains real assets, or in which the token only calls back, as a real one can. A token does more than
/// call back if it reports a balance, or takes an amount of more than `MAX_AMOUNT_BITS` bits.
pub(crate) fn needs_invented_token(lab: &mut Lab<'_>, violation: &Violation) -> bool {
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

/// The assumption of an overflow that needs return values from an attacker's contract in the place of a dependency.
pub(crate) fn needs_attackers_answers(lab: &mut Lab<'_>, violation: &Violation) -> Option<Assumption> {
    let scenario = lab.has_callback_or_gas_limit().then(|| lab.minimal(violation))??;
    let run = lab.runner.run(&scenario)?;
    // A payment to an account does not make it a dependency.
    let mut is_chosen = |account| {
        run.records.iter().any(|record| {
            record.transaction.names(account, &lab.harness.calls)
                && (!is_user(record.transaction.sender) || is_by_appointee(lab, &run, record))
                && received(lab.runner.ledger(record), account).is_none()
        })
    };
    let mut answering =
        scenario.calls.iter().filter_map(|call| call.callback.as_ref()).filter(|it| {
            it.answer.is_some() || matches!(it.action, CallbackAction::Answer | CallbackAction::Return(_))
        });
    answering.any(|it| is_chosen(it.account)).then_some(Assumption::AccountAsContract)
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

/// Whether a privileged account set one of the operands, and the last caller passes none of them.
pub(crate) fn is_set_by_owner(lab: &mut Lab<'_>, operands: &[U256]) -> bool {
    let table = &lab.harness.calls;
    let Some(run) = lab.scenario().and_then(|it| lab.runner.run(&it)) else { return false };
    let passes =
        |it: &Record| it.transaction.words(table).iter().any(|word| word.1 > U256::ONE && operands.contains(&word.1));
    !passes(run.last())
        && run
            .records
            .iter()
            .any(|record| passes(record) && (lab.is_setting(record) || is_by_appointee(lab, &run, record)))
}

/// Whether a user makes this call of the run with a role that another account gave it.
fn is_by_appointee(lab: &mut Lab<'_>, run: &Run, record: &Record) -> bool {
    let (user, mut calls) = (record.transaction.sender, run.records.iter().map(|record| &record.transaction));
    calls.any(|call| call.sender != user && call.names(user, &lab.harness.calls))
        && !lab.moves_assets(record)
        && lab
            .success(&record.scenario(), &[Replace(0, vec![by_outsider(&lab.harness.calls, &record.transaction)])])
            .is_none()
}
