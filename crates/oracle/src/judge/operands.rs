//! The origin of an overflow's operands: an attacker's contract, or a privileged account.

use crate::{
    attack::{
        Lab,
        calls::by_outsider,
        effects::{is_user, received},
    },
    experiment::{Intervention::Replace, Record, Run},
    witness::{Assumption, Violation},
};
use alloy_primitives::U256;
use bellwether_evm::evm::selectors::{BALANCE_OF, TRANSFER_FROM};
use bellwether_world::{input::Deed, world::is_actor};

/// The assumption of a violation that needs return values from an attacker's contract, acting as a token (which may report
/// any amount) or as a dependency.
pub(crate) fn needs_attackers_answers(lab: &mut Lab<'_>, violation: &Violation) -> Option<Assumption> {
    let scenario = lab.has_reaction().then(|| lab.minimal(violation))??;
    let run = lab.runner.run(&scenario)?;
    if uses_attacker_token(lab, &run) {
        return Some(Assumption::LyingToken);
    }
    // A payment to an account does not make it a dependency.
    let mut is_chosen = |account| {
        run.records.iter().any(|record| {
            record.transaction.names(account, &lab.harness.calls)
                && (!is_user(record.transaction.sender) || is_by_appointee(lab, &run, record))
                && received(lab.runner.ledger(record), account).is_none()
        })
    };
    let mut answering = scenario
        .calls
        .iter()
        .filter_map(|call| call.reaction.as_ref())
        .filter(|it| it.answer.is_some() || it.deed == Deed::Answer);
    answering.any(|it| is_chosen(it.account)).then_some(Assumption::AccountAsContract)
}

/// Whether a call reads a balance or pulls tokens from an attacker's contract.
fn uses_attacker_token(lab: &mut Lab<'_>, run: &Run) -> bool {
    run.records.iter().any(|record| {
        // In a test's world, the test contract and its accounts can have callbacks too.
        let answering = record.transaction.reaction.as_ref().map(|reaction| reaction.account);
        let mut calls = lab.runner.run(&record.scenario()).into_iter().flat_map(|it| it.calls);
        calls.any(|call| {
            (is_actor(call.target) || Some(call.target) == answering)
                && matches!(call.selector(), Some(BALANCE_OF | TRANSFER_FROM))
        })
    })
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
