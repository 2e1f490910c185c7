//! Gain from one entitlement that pays more than once: in another call, in one batch, or to another account.

use crate::{
    attack::{
        Lab, account_storage,
        calls::{sent_by, variants, with_entries},
        effects::{credited, is_customer, is_entry, is_plain, is_user, payer, payout, spent},
        numbers,
    },
    experiment::{
        Asset,
        Intervention::{self, Drop, Repeat, Replace},
        Law, Override, Run, Scenario, Select, Term, map_accounts,
    },
    judge::{
        caveats::has_unseen_payment,
        judgement::{HELD, Judgement, judged},
    },
    witness::{Checked::Violated, Culprit, Witness},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{EnvStep, Transaction},
    world::STRANGER,
};
use std::collections::BTreeSet;

/// The last call repeats the previous call and pays again. The amount is owed to the recipient, not chosen by the
/// caller, and storage does not record the payout.
pub(crate) fn endless_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, at) = (&lab.harness.calls, scenario.last());
        let [.., first, call] = &scenario.calls[..] else { return None };
        let is_repeated =
            *call == Transaction { env: EnvStep::default(), ..first.clone() } && call.call.target == lab.subject.id;
        let is_fair = is_repeated
            && is_customer(lab.harness, call.sender)
            && scenario.calls.iter().all(|call| is_plain(table, call));
        let run = is_fair.then(|| lab.success(scenario, &[]))??;
        let ledger = lab.runner.ledger(run.last());
        let (recipient, asset, due) =
            payout(ledger, call.sender).filter(|_| !ledger.has_loss(&[call.sender]) && call.value.is_zero())?;
        let contract = payer(ledger, asset).filter(|it| *it == lab.subject.address && Some(*it) != asset.token())?;
        let funds = Intervention::Override(0, Override::Fund(asset, contract, due.saturating_mul(U256::from(4))));
        let is_owed_to = |account| {
            due > U256::ONE
                && account_storage::keys(account, &run.preimages).any(|slot| run.end().slot(contract, slot) == due)
        };
        // A user may have its own claim paid to another wallet.
        let is_redirected =
            is_user(call.sender) && call.names(recipient, table) && !is_owed_to(recipient) && is_owed_to(call.sender);
        let holder = if is_redirected { call.sender } else { recipient };
        let is_allotted = is_owed_to(holder);
        // A running total of payouts does not stop the next payout while the recipient's entry is unchanged.
        let is_total = |(_, slot, old, new): (Address, U256, U256, U256)| {
            let follows = |shift: usize| [old.wrapping_sub(new), new.wrapping_sub(old)].contains(&(due << shift));
            is_allotted && !is_entry(slot) && (0..256).step_by(8).any(follows)
        };
        let mut paid = |call: Transaction, to: Address| {
            let run = lab.success(&run.last().scenario(), &[Replace(0, vec![call]), Repeat(0..1, 1), funds.clone()])?;
            let is_recorded = run
                .last()
                .before
                .changes(run.end())
                .into_iter()
                .any(|change| Some(change.0) != asset.token() && !is_total(change));
            Some(lab.runner.ledger(run.last()).taken(asset, &[to])).filter(|it| !it.is_zero() && !is_recorded)
        };
        let mut for_outsider = call.clone();
        map_accounts(table, &mut for_outsider, &|it| if it == recipient || it == holder { STRANGER } else { it });
        if paid(call.clone(), recipient) != Some(due) {
            return HELD;
        }
        let is_claim = !numbers(table, call).iter().any(|number| number.1 == U256::ONE && due == U256::ONE)
            && paid(for_outsider, STRANGER).is_none()
            && variants(table, call).all(|it| paid(it, recipient).is_none_or(|it| it == due));
        if !is_claim {
            return None;
        }
        let is_open = paid(Transaction { sender: STRANGER, ..call.clone() }, recipient).is_some();
        // A role that the setup or the deployer gave may include any number of payouts.
        let stakes = Vec::from_iter((0..at).filter(|at| {
            scenario.calls[*at].sender == recipient && lab.runner.ledger(&run.records[*at]).has_loss(&[recipient])
        }));
        let has_paid_in = stakes.iter().any(|at| scenario.calls[*at].call.target == lab.subject.id);
        let has_stake = !stakes.is_empty()
            && (is_user(recipient) && has_paid_in || {
                let funds = Intervention::Override(0, Override::Fund(asset, contract, due.saturating_add(due)));
                let unstaked = lab.runner.run(&lab.vary(scenario, &[Drop(Select::At(stakes)), funds]))?;
                unstaked.records.iter().all(|record| credited(lab.runner.ledger(record), recipient).is_none())
            });
        let has_stake = has_stake || {
            let credits =
                lab.setup_deposits().filter(|deposit| deposit.holder == recipient).flat_map(|deposit| &deposit.credits);
            let erased = Vec::from_iter(
                credits.map(|credit| Intervention::Override(0, Override::Store(credit.0, credit.1, U256::ZERO))),
            );
            !erased.is_empty()
                && lab
                    .success(scenario, &erased)
                    .is_none_or(|it| credited(lab.runner.ledger(it.last()), recipient).is_none())
        };
        let holding = Term::holding(asset, recipient);
        let law = Law::at_most(holding.clone(), Term::Number(holding.value(&mut lab.runner, &run.records[at - 1])?));
        let claim = if is_redirected { format!("{}'s claim", lab.name(holder)) } else { "its claim".to_owned() };
        let loss = format!(
            "{} gets {} with each call, and {claim} does not fall.",
            lab.name(recipient),
            asset.text(lab.harness, due)
        );
        if !is_open && (holder != call.sender || !has_stake && !is_allotted) {
            return None;
        }
        let (title, remedy) = ("a claim can be repeated", "Deduct the claim before paying it.");
        let culprit = unreset_slot(lab, &run, (recipient, contract), (asset, due));
        Some(Violated(Witness { culprit, ..Witness::new(scenario.clone(), law, title, loss, remedy) }))
    })
}

/// The recipient's only entry that still holds the amount after its payout, and without which nothing is paid. A stake
/// in another asset may equal the amount by chance.
fn unreset_slot(
    lab: &mut Lab<'_>,
    run: &Run,
    (recipient, account): (Address, Address),
    (asset, due): (Asset, U256),
) -> Option<Culprit> {
    let mut entries = BTreeSet::from_iter(account_storage::keys(recipient, &run.preimages));
    for record in &run.records {
        let Some((_, paid)) = spent(lab.runner.ledger(record), recipient).filter(|it| it.0 != asset) else { continue };
        let raise = |slot| record.after.slot(account, slot).wrapping_sub(record.before.slot(account, slot));
        entries.retain(|slot| raise(*slot) != paid);
    }
    let stakes = lab
        .setup_deposits()
        .filter(|deposit| deposit.holder == recipient && deposit.asset != asset && deposit.amount == due);
    for (_, slot) in stakes.flat_map(|stake| &stake.credits) {
        entries.remove(slot);
    }
    let stops_payout = |slot: &U256| {
        let erased = Intervention::Override(0, Override::Store(account, *slot, U256::ZERO));
        let erased = lab.success(&run.last().scenario(), &[erased]);
        erased.is_none_or(|erased| lab.runner.ledger(erased.last()).taken(asset, &[recipient]).is_zero())
    };
    let owed = entries.into_iter().filter(|slot| run.end().slot(account, *slot) == due);
    let [slot] = Vec::from_iter(owed.filter(stops_payout))[..] else { return None };
    Some(Culprit::UnresetSlot { account, slot, preimages: run.preimages.clone() })
}

/// The last call passes a duplicate array entry. It pays more than two separate calls do, but records only one claim.
pub(crate) fn doubled_claim(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let call = scenario.calls.last().filter(|call| is_user(call.sender) && is_plain(&lab.harness.calls, call))?;
        let is_uniform = call
            .arguments
            .iter()
            .filter_map(|argument| argument.as_array())
            .all(|items| items.iter().all(|item| *item == items[0]));
        let (once, attacker) = (with_entries(call, &|_| 1).filter(|entry| is_uniform && entry != call)?, call.sender);
        let single = lab.success(scenario, &[Replace(scenario.last(), vec![once.clone()])])?;
        let ledger = lab.runner.ledger(single.last());
        let (asset, due) = credited(ledger, attacker).filter(|_| spent(ledger, attacker).is_none())?;
        let again =
            lab.after(&single, &once).is_some_and(|it| !lab.runner.ledger(it.last()).change(asset, attacker).is_zero());
        let Some(run) = lab.success(scenario, &[]) else { return HELD };
        if again {
            return None;
        }
        let booked = |it: &Run| {
            Vec::from_iter(
                account_storage::changes(attacker, &it.last().before, it)
                    .into_iter()
                    .filter(|change| Some(change.0) != asset.token()),
            )
        };
        let Some((_, paid)) = credited(lab.runner.ledger(run.last()), attacker)
            .filter(|it| it.0 == asset && it.1 > due && booked(&run) == booked(&single))
        else {
            return HELD;
        };
        let holding = Term::holding(asset, attacker);
        let law = Law::at_most(holding.clone(), Term::Number(holding.value(&mut lab.runner, single.last())?));
        let loss = format!(
            "{} gets {} for a claim of {}, which a second call does not pay again.",
            lab.name(attacker),
            asset.text(lab.harness, paid),
            asset.text(lab.harness, due)
        );
        let remedy = "Mark each entry as used before the next.";
        Some(Violated(Witness::new(scenario.clone(), law, "a claim can be repeated within one batch", loss, remedy)))
    })
}

/// An account claims and transfers its position. The new holder is paid for the same period, and so is the next holder.
pub(crate) fn handed_over(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, [.., first, handover, second]) = (&lab.harness.calls, &scenario.calls[..]) else { return None };
        let (holder, heir, at) = (first.sender, second.sender, scenario.last());
        let is_fair = holder != heir
            && handover.sender == holder
            && [handover, second].iter().all(|it| it.env == EnvStep::default() && it.call.target == lab.subject.id)
            && first.call == second.call
            && scenario.calls.iter().all(|call| is_plain(table, call));
        let run = is_fair.then(|| lab.success(scenario, &[]))??;
        let (asset, due) = credited(lab.runner.ledger(&run.records[at - 2]), holder)?;
        let paid = |lab: &mut Lab<'_>, run: Run| {
            let (sender, ledger) = (run.last().transaction.sender, lab.runner.ledger(run.last()));
            credited(ledger, sender).is_some_and(|it| it.0 == asset && it.1 > due >> 1) && !ledger.has_loss(&[sender])
        };
        // The holder is debited but pays nothing. An owner that awards a prize is not debited.
        let passed =
            lab.runner.run(&run.records[at - 1].scenario()).filter(|it| account_storage::is_debited(holder, it))?;
        let ledger = lab.runner.ledger(passed.last());
        // A token that does not go to the heir buys it a new position, as a deposit of WETH does for ether.
        let buys_position = spent(ledger, holder).is_some_and(|(token, _)| !ledger.change(token, heir).is_positive());
        let is_free = !ledger.change(asset, holder).is_negative() && !buys_position;
        let is_chosen = numbers(table, second)
            .iter()
            .chain(&numbers(table, handover))
            .any(|it| it.1 == due && account_storage::is_debited(heir, &run));
        if !is_free || is_chosen {
            return None;
        }
        if !paid(lab, run.clone()) {
            return HELD;
        }
        if has_unseen_payment(lab, run.last()) {
            return None;
        }
        let mut onward = [handover.clone(), second.clone()];
        let next = |it: Address| {
            if it == holder {
                heir
            } else if it == heir {
                STRANGER
            } else {
                it
            }
        };
        onward.iter_mut().for_each(|it| map_accounts(table, it, &next));
        let funds = payer(lab.runner.ledger(run.last()), asset)
            .map(|it| Intervention::Override(at, Override::Fund(asset, it, due << 1)));
        let without = Drop(Select::At(vec![at - 1]));
        let mut pays = |changes: &[Intervention]| lab.success(scenario, changes).is_some_and(|it| paid(lab, it));
        let is_multiplied = !pays(std::slice::from_ref(&without))
            && !pays(&[Replace(at, vec![sent_by(table, second, holder)]), without])
            && pays(&Vec::from_iter([Intervention::Insert(at + 1, onward.into())].into_iter().chain(funds)));
        let holding = Term::holding(asset, heir);
        let law = Law::at_most(holding.clone(), Term::Number(holding.value(&mut lab.runner, passed.last())?));
        let loss = format!(
            "{} claims {}, and each account that gets its position can claim again.",
            lab.name(holder),
            asset.text(lab.harness, due)
        );
        let remedy = "Settle both accounts before their positions change.";
        is_multiplied.then(|| {
            Violated(
                Witness::new(scenario.clone(), law, "a claim can be repeated from another account", loss, remedy)
                    .blaming(at - 1),
            )
        })
    })
}
