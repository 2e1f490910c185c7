//! Restrictions that a token declares but does not enforce: a lock that `transferFrom` bypasses, and a pause that stops nothing.

use super::{
    judgement::{HELD, Judgement, judged},
    subject_access::SubjectAccess,
};
use crate::{
    attack::{
        Lab,
        calls::{sized, template},
        effects::is_user,
    },
    experiment::{Intervention::Insert, Law, Query, Record, Run, Scenario, Term, Transfer},
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{FunctionKind, Transaction, takes_signature},
    world::{STRANGER, World, is_actor, users},
};

/// The last call moves tokens with an allowance, although their owner cannot `transfer` them.
pub(crate) fn bypassed_lock(lab: &mut Lab<'_>, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let call = &last.last().transaction;
        let token = lab.subject.address;
        let moved = moved(last, token).filter(|it| it.from != call.sender && is_user(call.sender))?;
        let [from, to, amount] = &call.arguments[..] else { return None };
        let by = |sender, signature, arguments| lab.call_of((sender, token), signature, arguments);
        let direct = by(moved.from, "transfer(address,uint256)", vec![to.clone(), amount.clone()])?;
        // An allowlisted operator may be exempt, so the spender is a fresh account.
        let approve = by(moved.from, "approve(address,uint256)", vec![STRANGER.into(), amount.clone()])?;
        let spend =
            by(STRANGER, "transferFrom(address,address,uint256)", vec![from.clone(), to.clone(), amount.clone()])?;
        let approve = Transaction { env: call.env, ..approve };
        let approval = Scenario::new(last.last().scenario().start, vec![approve]);
        let Some(approved) = lab.success(&approval, &[]) else { return HELD };
        let [transfer, transfer_from] = [direct.call, spend.call];
        let access = SubjectAccess::of_calls(lab, approved.end(), vec![direct, spend]);
        if access.is_open(transfer) || !access.is_open(transfer_from) {
            return HELD;
        }
        let loss = format!(
            "`transfer` reverts for {}, but any approved account can move the same tokens.",
            lab.name(moved.from)
        );
        let remedy = "Put the restriction in the function that both share.";
        Some(Violated(Proof::new(
            lab.scenario()?,
            Law::reverts(),
            "`transferFrom` bypasses a restriction of `transfer`",
            loss,
            remedy,
        )))
    })
}

/// An unprivileged account's last call also moves tokens while `paused()` is true, and every other function works as well.
pub(crate) fn idle_pause(lab: &mut Lab<'_>, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, interface) = (&lab.harness.calls, &lab.harness.calls.instance(lab.subject.id).interface);
        let token = lab.subject.address;
        interface.by_signature("paused()").and(moved(last, token))?;
        // A pause may exempt the owner.
        users().find(|user| *user == last.last().transaction.sender)?;
        let query = Query::new(token, "paused()", Vec::new());
        let is_paused = |lab: &mut Lab<'_>, record: &Record| {
            Term::after(query.clone()).value(&mut lab.runner, record) == Some(U256::ONE)
        };
        let (mut scenario, subject) = (lab.scenario()?, lab.subject);
        let functions = table.state_changing().iter().filter(|it| it.target == subject.id);
        if !is_paused(lab, last.last()) {
            let switches = functions.clone().filter(|id| table.function(**id).inputs.is_empty());
            let mut switches = switches.map(|id| Transaction {
                at: subject.route(*id),
                ..Transaction::with_nothing(*id, World::owner(), table)
            });
            scenario = switches.find_map(|switch| {
                let paused = lab.vary(&scenario, &[Insert(scenario.last(), vec![switch])]);
                lab.success(&paused, &[]).is_some_and(|run| is_paused(lab, run.last())).then_some(paused)
            })?;
        }
        let run = lab.runner.run(&scenario)?;
        if moved(&run, token).is_none() {
            return HELD;
        }
        let pause = &run.records.iter().rev().take_while(|record| is_paused(lab, record)).last()?.transaction;
        let others = Vec::from_iter(functions.copied().filter(|id| {
            let function = table.function(*id);
            *id != pause.call && function.kind == FunctionKind::Function && !takes_signature(&function.inputs)
        }));
        let senders = [pause.sender, last.last().transaction.sender];
        let calls = others.iter().flat_map(|id| senders.map(|sender| template(lab, *id, sender)));
        let calls = calls.flat_map(|call| [sized(lab, &call, U256::ZERO), call]).collect();
        let access = SubjectAccess::of_calls(lab, run.end(), calls);
        if !others.iter().all(|id| access.is_usable(*id)) {
            return None;
        }
        let loss = "Every function still succeeds while `paused()` is true, so a pause protects no holder.".to_owned();
        Some(Violated(Proof::new(
            scenario,
            Law::reverts(),
            "pausing the token has no effect",
            loss,
            "Check the flag in transfers.",
        )))
    })
}

/// The transfer of a token between two actors that a successful call logs.
pub(super) fn moved(run: &Run, token: Address) -> Option<Transfer> {
    let is_it = |it: &Transfer| {
        it.asset.token() == Some(token)
            && !it.amount.is_zero()
            && it.from != it.to
            && is_actor(it.from)
            && is_actor(it.to)
    };
    Transfer::all(&run.last().outcome.logs).find(is_it).filter(|_| run.succeeded())
}
