//! Recognises a transfer of less than one share of a rebasing token. It moves nothing, however much a share has come to be worth.

use super::restrictions::moved;
use crate::{
    attack::Lab,
    experiment::{Query, Run, Term},
};
use alloy_primitives::{Address, U256};

/// Whether the last call is a transfer whose amount the token rounds down to no shares. The same amount on top of the sender's
/// balance then moves that balance, while an amount that no account can hold reverts.
pub(crate) fn is_less_than_a_share(lab: &mut Lab<'_>, run: &Run) -> bool {
    rounds_to_nothing(lab, run) == Some(true)
}

/// `None` if a call that is needed to tell does not exist or reverts.
fn rounds_to_nothing(lab: &mut Lab<'_>, run: &Run) -> Option<bool> {
    let token = lab.subject.address;
    let transfer = moved(run, token)?;
    let [balance, balance_after] = balances(lab, run, transfer.from)?;
    let [received, received_after] = balances(lab, run, transfer.to)?;
    if balance != balance_after || received != received_after {
        return Some(false);
    }
    let [overdraft, impossible] = [balance.checked_add(transfer.amount)?, U256::ONE << 255_usize].map(|amount| {
        lab.call_of((transfer.from, token), "transfer(address,uint256)", vec![transfer.to.into(), amount.into()])
    });
    let overdrawn = lab.after(run, &overdraft?)?;
    let [_, left] = balances(lab, &overdrawn, transfer.from)?;
    let is_debited = balance.is_zero() || left < balance;
    Some(is_debited && lab.after(run, &impossible?).is_none())
}

/// An account's tokens before and after the last call.
fn balances(lab: &mut Lab<'_>, run: &Run, account: Address) -> Option<[U256; 2]> {
    let query = Query::new(lab.subject.address, "balanceOf(address)", vec![Term::Account(account)]);
    let before = Term::before(query.clone()).value(&mut lab.runner, run.last())?;
    Some([before, Term::after(query).value(&mut lab.runner, run.last())?])
}
