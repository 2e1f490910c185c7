//! Repays a contract during its callback. Transfers the amount passed to the callback, in each token whose balance the
//! contract checks.

use crate::fuzzer::{budget::TransactionBudget, context::Context};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CallNode, Executor, selectors::BALANCE_OF};
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::{CallId, Transaction, Value};
use std::{collections::BTreeSet, sync::Arc};

/// The maximum number of tokens that one callback pays. Heuristic.
const MAX_TOKENS: usize = 3;
/// Wider words are taken for addresses, hashes or negative numbers.
const AMOUNT_BITS: usize = 128;

/// Takes a call that fails although its callback accepts. Returns the same call with payments, if that succeeds.
pub(super) fn repay(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    unpaid: &Transaction,
    budget: &mut TransactionBudget<'_>,
) -> Option<Transaction> {
    let payer = unpaid.callback.as_ref().filter(|_| !budget.is_spent() && cx.uses("repayment"))?.account;
    let outcome = cx.runner.peek_in_detail(&cx.session, executor, &state.snapshot, unpaid, budget);
    let (table, nodes) = (cx.generator.calls.clone(), outcome.map(|_| executor.observation().calls.nodes())?);
    let callback = nodes.iter().find(|node| node.depth > 0 && node.target == payer)?;
    let creditor = callback.caller;
    let tokens: BTreeSet<Address> =
        nodes.iter().filter(|node| asks_own_balance(node, creditor)).map(|node| node.target).collect();
    let transfers = tokens.into_iter().filter_map(|token| {
        let target = table.at(token)?;
        Some(CallId {
            target,
            function: table.instance(target).interface.by_signature("transfer(address,uint256)")?.id,
        })
    });
    let transfers = Some(Vec::from_iter(transfers.take(MAX_TOKENS))).filter(|it| !it.is_empty())?;

    // The callback's arguments hold the debt, or only the fee on top of an amount in the outer call.
    let requested = largest(bellwether_evm::abi_words(callback.input.get(4..)?));
    let loan = largest(unpaid.words(&table).into_iter().map(|(_, word)| word));
    BTreeSet::from([requested, requested + loan]).into_iter().find_map(|amount| {
        let arguments = vec![Value::Address(creditor), Value::Uint(amount, 256)];
        let pay = |call: &CallId| Transaction {
            arguments: arguments.clone(),
            ..Transaction::with_nothing(*call, payer, &table)
        };
        let paid = unpaid.with_callback_calls(transfers.iter().map(pay));
        (!budget.is_spent() && cx.execute(executor, state, paid.clone(), KeepState::Yes, budget).succeeded)
            .then_some(paid)
    })
}

fn asks_own_balance(call: &CallNode, account: Address) -> bool {
    call.caller == account && call.input.strip_prefix(&BALANCE_OF) == Some(&account.into_word()[..])
}

fn largest(words: impl Iterator<Item = U256>) -> U256 {
    words.filter(|word| word.bit_len() <= AMOUNT_BITS).max().unwrap_or_default()
}
