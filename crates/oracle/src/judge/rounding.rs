//! Recognises the calls of a rebasing token that move less than their event says: a transfer of less than one share, and the
//! booking of a charge that balances already show.

use super::restrictions::moved;
use crate::{
    attack::Lab,
    experiment::{Asset, Query, Run, Term, Transfer},
};
use alloy_primitives::{Address, U256};
use bellwether_world::input::{EnvStep, Transaction};

/// Whether the last call is a transfer whose amount the token rounds down to no shares. The same amount on top of the sender's
/// balance then moves that balance, while an amount that no account can hold reverts.
pub(crate) fn is_less_than_a_share(lab: &mut Lab<'_>, run: &Run) -> bool {
    rounds_to_nothing(lab, run) == Some(true)
}

/// Whether the last call burns what `balanceOf` has already stopped showing: that balance falls with time, or has run out
/// during a wait.
pub(crate) fn books_running_charge(lab: &mut Lab<'_>, run: &Run) -> bool {
    let (token, last) = (lab.subject.address, run.last());
    let mut burns = Transfer::all(&last.outcome.logs).filter(|it| it.asset == Asset::Erc20(token) && it.to.is_zero());
    let Some(holder) = burns.next().map(|burn| burn.from) else { return false };
    let Some(getter) = lab.call_of((holder, token), "balanceOf(address)", vec![holder.into()]) else { return false };
    let [now, later] = [0, EnvStep::DAY].map(|wait| {
        let env = EnvStep::of_seconds(last.transaction.env.seconds.saturating_add(wait));
        let record = lab.runner.step(&last.before, Transaction { env, ..getter.clone() })?;
        U256::try_from_be_slice(&record.outcome.output).filter(|_| record.succeeded())
    });
    let has_waited = lab.sequence.transactions.iter().any(|call| call.env.seconds > 0);
    now.zip(later).is_some_and(|(now, later)| later < now || now.is_zero() && has_waited)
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
