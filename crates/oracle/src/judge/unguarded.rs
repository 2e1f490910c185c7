//! Missing access checks: a free call writes a variable that the contract's access table protects.
//!
//! | The call | is reported if |
//! |---|---|
//! | mints | the contract has any role |
//! | chooses a value | another setter is restricted, the record has an owner, or the contract grants roles |
//! | adds or subtracts an amount | every other free call that does so is restricted |
//! | flips a switch | a restricted call undoes it |
//! | erases a value | that value is a role |

use super::{
    caveats::has_unseen_payment,
    free_write::{FreeWrite, Mint, WriteKind, chosen_by, ignores_sender, shifted},
    judgement::{HELD, Judgement, judged},
    privilege::asks_mock_authority,
    settings::REMEDY,
    subject_access::{SubjectAccess, direction},
};
use crate::{
    attack::{
        Lab, UNIT,
        account_storage::{entry_of, is_keyed_by},
        calls::with_word,
        effects::{has_effect, is_plain},
        numbers,
    },
    experiment::{Law, Row, Run, Scenario, Term},
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::CallKind;
use bellwether_world::{
    input::{Transaction, packed::holds},
    world::{ACTORS, is_actor},
};

/// The title of a write that no restricted function makes, so that the attacker takes no right from anyone.
const OPEN_SETTING: &str = "anyone can overwrite a setting";

/// The title of a finding, and the sentences that say why the variable is protected.
type Reason = (&'static str, String);

pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    judged(lab, |lab| {
        if !is_free(lab, run) {
            return None;
        }
        let writes = FreeWrite::all(lab, scenario, run);
        let Some((write, (title, loss))) = writes.iter().find_map(|write| Some((write, protection(lab, write)?)))
        else {
            return HELD;
        };
        let is_real = !asks_mock_authority(lab, run.last())
            && !has_unseen_payment(lab, run.last())
            && lab.as_planned(&write.scenario, |lab, attack| lab.success(attack, &[]).is_some());
        let law = match write.kind {
            WriteKind::Mint(_) => Law::reverts(),
            _ => Law::equal(Term::stored(write.variable.0, write.variable.1), Term::Number(write.old_value())),
        };
        let proof = Proof::new(write.scenario.clone(), law, title, loss, REMEDY);
        is_real.then(|| Violated(proof.with_harm(title != OPEN_SETTING)))
    })
}

/// Whether the last call changes the subject without ether, a signature or a wallet's approval.
fn is_free(lab: &mut Lab<'_>, run: &Run) -> bool {
    let call = &run.last().transaction;
    // A static call to a wallet, as in ERC-1271, may be an approval check.
    let mut static_calls = run.calls.iter().filter(|call| call.kind == CallKind::Static);
    let asks_wallet = static_calls.any(|call| is_actor(call.target) && run.end().has_code(call.target));
    call.call.target == lab.subject.id
        && is_plain(&lab.harness.calls, call)
        && call.value.is_zero()
        && !asks_wallet
        && has_effect(run.last())
        && ignores_value(lab, run)
}

/// Whether the last call neither checks nor stores its ether. A function may be `payable` only to save gas.
fn ignores_value(lab: &mut Lab<'_>, run: &Run) -> bool {
    let mut paid = run.last().scenario();
    paid.calls[0].value = UNIT;
    let operands = |run: &Run| Vec::from_iter(run.branches.iter().map(|branch| (branch.left, branch.right)));
    let is_same = |paid: Run| operands(&paid) == operands(run) && paid.end().changes(run.end()).is_empty();
    !lab.harness.calls.function(paid.calls[0].call).is_payable() || lab.success(&paid, &[]).is_some_and(is_same)
}

/// Why a stranger should not be able to make a write.
fn protection(lab: &mut Lab<'_>, write: &FreeWrite) -> Option<Reason> {
    // A holder may be unable to make a write that has just been made, and a role is checked before it is erased.
    let state = if matches!(write.kind, WriteKind::Erasure) { &write.run.last().before } else { write.run.end() };
    let access = SubjectAccess::of_functions(lab, state, &write.scenario.calls);
    match &write.kind {
        WriteKind::Mint(mint) => any_role(lab, mint, &access),
        WriteKind::Choice if ignores_sender(lab, &write.run) => restricted_setter(lab, write, &access)
            .or_else(|| record_owner(lab, write))
            .or_else(|| role_grant(lab, write, &access)),
        WriteKind::Choice => restricted_setter(lab, write, &access).filter(|_| write.needs_no_help(lab)),
        WriteKind::Shift => restricted_shifts(lab, write, &access),
        WriteKind::Switch => restricted_opposite(lab, write, &access),
        WriteKind::Erasure => erased_role(lab, write, &access),
    }
}

fn any_role(lab: &Lab<'_>, mint: &Mint, access: &SubjectAccess) -> Option<Reason> {
    let function = name_of(lab, access.restricted().next()?);
    let loss = format!(
        "{} gets {} for nothing. `{function}` is restricted, so the contract has roles.",
        lab.name(mint.to),
        mint.asset.text(lab.harness, mint.amount),
    );
    Some(("anyone can mint", loss))
}

/// A restricted function that only resets the variable is not a setter.
fn restricted_setter(lab: &mut Lab<'_>, write: &FreeWrite, access: &SubjectAccess) -> Option<Reason> {
    let mut others = access.restricted().filter(|row| row.call.call != write.call().call);
    let setter = others.find(|row| {
        // The setter may just have written the same value again.
        let from_before = Scenario::new(write.run.last().scenario().start, vec![row.call.clone()]);
        let runs = [row.run.clone(), lab.success(&from_before, &[])];
        runs.iter()
            .flatten()
            .any(|run| direction(run, write.variable).is_ne() && chosen_by(lab, run).contains(&write.variable))
    })?;
    let loss = format!(
        "`{}` is reserved for {}, but {} overwrites its value here.",
        name_of(lab, setter),
        lab.name(setter.call.sender),
        lab.name(write.call().sender)
    );
    Some(("anyone can overwrite a restricted setting", loss))
}

/// An account has created the variable's struct through another function, and the struct still stores its address.
fn record_owner(lab: &Lab<'_>, write: &FreeWrite) -> Option<Reason> {
    let (run, (contract, slot)) = (&write.run, write.variable);
    let (last, earlier) = run.records.split_last()?;
    let start = entry_of(slot, &run.preimages)?.hash;
    let creation = earlier.iter().rfind(|record| {
        let Transaction { sender, call, .. } = record.transaction;
        let names_sender = |(address, member, old, new): (Address, U256, U256, U256)| {
            (address, old) == (contract, U256::ZERO)
                && entry_of(member, &run.preimages).is_some_and(|entry| entry.hash == start)
                && holds(new, sender)
                && holds(last.before.slot(address, member), sender)
        };
        sender != last.transaction.sender
            && call != last.transaction.call
            && record.before.changes(&record.after).into_iter().any(names_sender)
    })?;
    let owner = lab.name(creation.transaction.sender);
    let loss = format!("The record names {owner}, who made it. Any account can put a value of its choice there.");
    Some(("anyone can edit another account's record", loss))
}

/// A restricted function looks like a role grant: it takes an account, and no number.
fn role_grant(lab: &mut Lab<'_>, write: &FreeWrite, access: &SubjectAccess) -> Option<Reason> {
    let grant = access.restricted().find(|row| {
        row.call.arguments.iter().any(|argument| argument.as_address().is_some())
            && numbers(&lab.harness.calls, &row.call).is_empty()
    })?;
    if is_indexed_by_number(lab, write) {
        return None;
    }
    let mut others = ACTORS.iter().filter(|actor| actor.address != write.call().sender);
    let holder = others.find(|actor| is_keyed_by(actor.address, write.variable.1, &write.run.preimages));
    let loss = format!(
        "Any account can replace {} with a value of its choice. `{}` is restricted, so the contract has roles.",
        holder.map_or("it".to_owned(), |holder| format!("{}'s entry", holder.name)),
        name_of(lab, grant)
    );
    Some((OPEN_SETTING, loss))
}

/// Whether a numeric argument chooses the entry. Such a mapping or array may be shared on purpose.
fn is_indexed_by_number(lab: &mut Lab<'_>, write: &FreeWrite) -> bool {
    let (table, run, (contract, slot)) = (&lab.harness.calls, &write.run, write.variable);
    let written = run.last().before.changes(run.end());
    numbers(table, write.call()).into_iter().any(|(field, word)| {
        let other = with_word(table, write.call(), &field, word ^ U256::ONE).and_then(|call| lab.after(run, &call));
        let other = other.filter(|other| other.end().slot(contract, slot) == run.end().slot(contract, slot));
        let changes = other.map(|other| run.end().changes(other.end())).unwrap_or_default();
        changes.iter().any(|change| written.iter().all(|own| (own.0, own.1) != (change.0, change.1)))
    })
}

/// Other functions move the variable in the same direction for free, and all of them are restricted.
fn restricted_shifts(lab: &mut Lab<'_>, write: &FreeWrite, access: &SubjectAccess) -> Option<Reason> {
    let same_way = Vec::from_iter(access.writers(write.variable).filter(|row| {
        row.call.call != write.call().call
            && row.run.as_ref().is_some_and(|run| {
                direction(run, write.variable).is_gt() == write.is_raise()
                    && !lab.runner.ledger(run.last()).has_loss(&[row.call.sender])
            })
    }));
    if !same_way.iter().all(|row| row.is_restricted()) {
        return None;
    }
    // A function that only counts its calls there does not protect the variable.
    let moves_by_amount = |run: &Run| shifted(lab, run).contains(&write.variable);
    let writer = same_way.iter().find(|row| row.run.as_ref().is_some_and(moves_by_amount))?;
    let (title, verb) = match write.is_raise() {
        true => ("anyone can raise a restricted value", "raises"),
        false => ("anyone can lower a restricted value", "lowers"),
    };
    let loss = format!(
        "`{}` is reserved for {}, but {} {verb} the same value here, by an amount of their choice.",
        name_of(lab, writer),
        lab.name(writer.call.sender),
        lab.name(write.call().sender)
    );
    Some((title, loss))
}

/// A restricted call restores exactly the state before the write.
fn restricted_opposite(lab: &Lab<'_>, write: &FreeWrite, access: &SubjectAccess) -> Option<Reason> {
    let restores = |run: &Run| run.end().changes(&write.run.last().before).is_empty();
    let opposite = access.restricted().find(|row| row.run.as_ref().is_some_and(restores))?;
    let loss =
        format!("Its opposite, `{}`, is reserved for {}.", name_of(lab, opposite), lab.name(opposite.call.sender));
    Some(("anyone can undo a restricted call", loss))
}

/// After the write, a role's holder fails the check that it passed.
fn erased_role(lab: &mut Lab<'_>, write: &FreeWrite, access: &SubjectAccess) -> Option<Reason> {
    let lost = access.restricted().find(|row| {
        let holder = row.call.sender;
        (holds(write.old_value(), holder) || is_keyed_by(holder, write.variable.1, &write.run.preimages))
            && row.run.is_some()
            && lab.after(&write.run, &row.call).is_none()
    })?;
    let loss = format!("{} can no longer call `{}`.", lab.name(lost.call.sender), name_of(lab, lost));
    Some(("anyone can revoke a role", loss))
}

fn name_of<'a>(lab: &Lab<'a>, row: &Row<Run>) -> &'a str {
    &lab.harness.calls.function(row.call.call).name
}
