//! Liveness: after an unprivileged account's calls, a call that worked reverts, however long its sender waits. That call need not
//! be an exit, so these judges compare no cash-outs.

use super::{
    interference::Interference,
    judgement::{HELD, Judgement, judged},
    privilege::asks_mock_authority,
};
use crate::{
    attack::{
        Lab, account_storage,
        calls::{by_outsider, moves, sent_by, sized, variants},
        effects::{callee, has_effect, is_plain, is_user, received, spent},
        exits::waits,
    },
    experiment::{
        Asset, Change,
        Intervention::{self, Drop, Insert, React, Replace},
        Law, Override, Run, Scenario, Select,
    },
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::PANIC_SELECTOR,
    evm::{Branch, Edge, Operator, Status},
};
use bellwether_world::{
    input::{CallbackAction, EnvStep, Transaction},
    world::users,
};

const DONATION: &str = "a donation blocks this function";
const NO_EXACT_BALANCE: &str = "Anyone can raise a balance, so do not require an exact one.";

/// The last call reverts because of calls that cost the attacker next to nothing.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let table = &lab.harness.calls;
        let is_harmed = |_: &mut Lab<'_>, it: &Interference| !it.run.succeeded();
        let found = Interference::of(lab, scenario)?;
        if !is_harmed(lab, &found) {
            return HELD;
        }
        if found.attack().any(|it| lab.moves_assets(it)) {
            return Some(donation(lab, scenario, &found));
        }
        // Neither time nor a setting has changed what the victim may expect.
        let is_fair = is_user(found.attacker)
            && found.attack().all(|it| it.transaction.call.target == lab.subject.id && !asks_mock_authority(lab, it))
            && found
                .run
                .records
                .iter()
                .all(|record| record.transaction.env == EnvStep::default() && !lab.is_setting(record));
        let (law, title, loss) = is_fair.then(|| shutdown(lab, scenario, &found))??;
        let anyone = Vec::from_iter(
            found.positions.iter().map(|at| Replace(*at, vec![by_outsider(table, &scenario.calls[*at])])),
        );
        Interference::as_planned(lab, &lab.vary(scenario, &anyone), is_harmed).then(|| {
            Violated(
                Proof::new(scenario.clone(), law, title, loss, "Restrict this function.").blaming(found.positions[0]),
            )
        })
    })
}

/// Whether the last call fails only because of another user's calls, and changes state without them.
pub(crate) fn is_locked_out(lab: &mut Lab<'_>) -> bool {
    let Some(scenario) = lab.scenario() else { return false };
    Interference::of(lab, &scenario)
        .is_some_and(|found| is_user(found.attacker) && !found.run.succeeded() && has_effect(found.honest.last()))
}

/// A function that moves assets reverts for every user, and none of them can undo that. The attack needs no earlier call, so it is not
/// the end of a sale or a round.
fn shutdown(lab: &mut Lab<'_>, scenario: &Scenario, found: &Interference) -> Option<(Law, &'static str, String)> {
    let (table, call) = (&lab.harness.calls, scenario.calls.last()?);
    if !lab.moves_assets(found.honest.last()) {
        return None;
    }
    let fresh = lab.runner.run(&lab.vary(scenario, &[Drop(Select::NotSentBy(found.attacker))]))?;
    if !fresh.records.iter().all(|record| has_effect(record) && record.transaction.call != call.call) {
        return None;
    }
    let others = users().map(|user| sent_by(table, call, user)).chain(variants(table, call)).chain([sized(
        lab,
        call,
        U256::ONE,
    )]);
    let mut retries = others.flat_map(|other| waits().map(|env| Transaction { env, ..other.clone() }));
    if retries.any(|it| lab.after(&found.run, &it).is_some_and(|it| has_effect(it.last()))) {
        return None;
    }
    let repairs = moves(lab, found.victim)
        .into_iter()
        .chain(found.attack().map(|it| sent_by(table, &it.transaction, found.victim)));
    let repairs = repairs.flat_map(|repair| {
        Vec::from_iter(variants(table, &repair).chain([
            sized(lab, &repair, U256::ZERO),
            sized(lab, &repair, U256::MAX),
            repair.clone(),
        ]))
    });
    let mut repairs =
        Vec::from_iter(repairs).into_iter().flat_map(|it| waits().map(|env| Transaction { env, ..it.clone() }));
    let loss = format!(
        "After {}'s call, `{}` reverts for every user, also ten years later.",
        lab.name(found.attacker),
        table.function(call.call).name
    );
    (!repairs.any(|repair| lab.success(scenario, &[Insert(scenario.last(), vec![repair])]).is_some())).then_some((
        Law::succeeds(),
        "anyone can shut down another function",
        loss,
    ))
}

/// The attacker only gives an asset away, and an equality then fails.
fn donation(lab: &mut Lab<'_>, scenario: &Scenario, found: &Interference) -> Judgement {
    judged(lab, |lab| {
        let (asset, amount) = spent(&lab.ledger_of(&found.run, found.attacker), found.attacker)?;
        // A call that writes other storage makes a deposit or a bid.
        let is_gift = found.attack().all(|it| {
            asset.token().is_none_or(|token| token == callee(&lab.harness.calls, &it.transaction))
                && !account_storage::is_booked(it, asset)
                && lab.runner.ledger(it).entries().any(|(_, to, change)| change.is_positive() && it.after.has_code(to))
        });
        let loss = format!(
            "After {} sends the contract {}, {}'s call reverts.",
            lab.name(found.attacker),
            asset.text(lab.harness, amount),
            lab.name(found.victim)
        );
        if !is_gift {
            return None;
        }
        is_final(lab, scenario, &found.run, &found.honest)
            .then(|| Violated(Proof::new(scenario.clone(), Law::succeeds(), DONATION, loss, NO_EXACT_BALANCE)))
            .or(HELD)
    })
}

/// The exploit in which force-sent ether blocks the final withdrawal of `honest`. An `assert` about the balance is left
/// to the `assertion` oracle.
pub(crate) fn forced_ether(lab: &mut Lab<'_>, scenario: &Scenario, honest: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, &honest.last().transaction);
        received(lab.runner.ledger(honest.last()), call.sender).filter(|_| is_plain(table, call))?;
        let contract = callee(table, call);
        let gift = Intervention::Override(scenario.last(), Override::Fund(Asset::Ether, contract, U256::ONE));
        let attack = lab.vary(scenario, &[gift]);
        let run = lab.runner.run(&attack)?;
        if run.succeeded() {
            return HELD;
        }
        let outcome = &run.last().outcome;
        let is_refused = outcome.status == Status::Revert && !outcome.output.starts_with(&PANIC_SELECTOR.to_be_bytes());
        let loss = format!(
            "After anyone forces 1 wei into the contract with `selfdestruct`, {}'s last call reverts.",
            lab.name(call.sender)
        );
        (is_refused && is_final(lab, &attack, &run, honest)).then(|| {
            Violated(Proof::new(
                scenario.clone(),
                Law::succeeds().given(Change::Gift(contract)),
                DONATION,
                loss,
                NO_EXACT_BALANCE,
            ))
        })
    })
}

/// Whether the attack's last call fails at an equality that `honest` passes, whichever call the victim makes first.
fn is_final(lab: &mut Lab<'_>, attack: &Scenario, run: &Run, honest: &Run) -> bool {
    let takes = |edge: Edge| honest.branches.iter().any(|branch| Edge::of(branch) == edge);
    let departs = |check: &Branch| takes(Edge::of(check).other());
    // Via-IR gives the jump of a `require` no source range.
    let is_strict = run
        .branches
        .iter()
        .rfind(|branch| branch.in_source || departs(branch) && !takes(Edge::of(branch)))
        .is_some_and(|check| {
            matches!(check.operator, Operator::Equal | Operator::Differ) && check.left != check.right && departs(check)
        });
    let calls = moves(lab, run.last().transaction.sender).into_iter();
    let mut repairs = calls.filter(|call| call.arguments.iter().all(|argument| argument.as_address().is_some()));
    is_strict && !repairs.any(|repair| lab.success(attack, &[Insert(attack.last(), vec![repair])]).is_some())
}

/// The attacker made itself a recipient of the victim's call, and rejects the payment.
pub(crate) fn refusal(lab: &mut Lab<'_>, attack: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, attack.calls.last()?);
        let attacker = call.callback.as_ref().filter(|callback| callback.action == CallbackAction::Revert)?.account;
        if attack.calls.iter().any(|call| call.sender != attacker && call.names(attacker, table))
            || attacker == call.sender
        {
            return None;
        }
        let blocks = |lab: &mut Lab<'_>, it: &Scenario| {
            lab.success(it, &[]).is_none() && lab.success(it, &[React(it.last(), None)]).is_some()
        };
        // Without the attacker the call must still matter: a purchase from the attacker, or a payout of its prize, does not.
        let without = lab.success(attack, &[Drop(Select::SentBy(attacker))])?;
        lab.runner.ledger(without.last()).entries().next()?;
        if lab.success(attack, &[]).is_some() {
            return HELD;
        }
        let is_open = lab.success(attack, &[React(attack.last(), None)]).is_some() && lab.as_planned(attack, blocks);
        let loss = format!(
            "{} becomes a recipient and reverts when paid, so {}'s call reverts too.",
            lab.name(attacker),
            lab.name(call.sender)
        );
        let remedy = "Let each recipient withdraw in a call of its own.";
        is_open.then(|| {
            Violated(Proof::new(
                attack.clone(),
                Law::succeeds(),
                "a recipient that reverts blocks this function",
                loss,
                remedy,
            ))
        })
    })
}
