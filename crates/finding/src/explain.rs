//! Explains a finding from the results of its oracle's counterfactual replays.

use super::{
    account_layouts::layout_of_slot,
    compared::{Comparison, side},
    divergence, overflow, overwritten,
    revert_mismatch::RevertMismatch,
    revision::with_remedy,
    slots::{Slots, number},
    story::{self, ending, format_call},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Outcome, Status};
use bellwether_oracle::{
    oracle::{Expected, Grounds, Moved, Mover, OutOfOrder, Share},
    witness::{Assumption, Culprit, Witness},
};
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence, brief::short, print::amount},
    world::{Account, World},
};

/// The explanation. Reports put the values of the failed comparison before it, if they are known.
pub(super) fn because(harness: &Harness, sequence: &Sequence, witness: &Witness, comparison: &Comparison) -> String {
    // The other grounds state the values themselves.
    let proof = witness
        .counterfactual
        .as_ref()
        .filter(|_| matches!(witness.values, Grounds::Always(_) | Grounds::Taken { .. }));
    let mut sentences = Vec::from_iter(proof.and_then(|proof| divergence::describe(harness, sequence, proof)));
    sentences.extend(witness.blame.iter().map(|blame| blame.loss.clone()));
    sentences.extend(witness.culprit.as_ref().and_then(|culprit| describe_culprit(harness, sequence, culprit)));
    sentences.extend(witness.proof.clone());
    sentences.push(describe_grounds(harness, sequence, &witness.values, comparison));
    sentences.extend(witness.annotation.as_ref().and_then(|it| super::annotation::parts(it, harness)));
    if matches!(witness.values, Grounds::Wraps(_)) && witness.caveats.is_empty() {
        sentences.push("Every user can do it.".to_owned());
    }
    if witness.needs_callback {
        sentences
            .push("The same calls are safe without reentrancy: the re-entered function reads stale state.".to_owned());
    }
    sentences.extend(witness.hint.clone());
    if witness.assumptions.contains(&Assumption::OtherSetup) {
        sentences.push("It needs this setup, which is not the default one.".to_owned());
    }
    let caveats = witness.caveats.iter().filter(|(level, _)| *level == witness.most());
    sentences.extend(caveats.map(|(level, reason)| format!("Reported as {level}: {reason}.")));
    sentences.extend(witness.fork.iter().map(|block| format!("Found on a fork of {block}.")));
    let because = sentences.join(" ");
    witness.base.map(|base| with_remedy(&because, base)).unwrap_or(because)
}

/// `None` for a slot without a name.
fn describe_culprit(harness: &Harness, sequence: &Sequence, culprit: &Culprit) -> Option<String> {
    match culprit {
        Culprit::EmptyHook { hook, caller } => Some(format!("`{hook}` is empty, so anyone can call `{caller}`.")),
        Culprit::UnresetSlot { account, slot, preimages } => {
            let layout = layout_of_slot(harness, sequence, *account, *slot, preimages);
            let name = |address| story::name(harness, address);
            let slots = Slots::new(layout.as_deref(), preimages, &name);
            let [(variable, _)] = &slots.values(*slot, U256::ZERO)[..] else { return None };
            Some(format!("The call pays `{variable}`, and does not reset it."))
        }
    }
}

fn describe_grounds(harness: &Harness, sequence: &Sequence, grounds: &Grounds, comparison: &Comparison) -> String {
    match grounds {
        Grounds::Always(sentence) => (*sentence).to_owned(),
        Grounds::Compared(left, right) if comparison.values.is_empty() => {
            let [left, right] = [left, right].map(|word| short(&side(*word)));
            format!("The assertion compares {left} with {right}, and fails.")
        }
        Grounds::Compared(..) => "These calls make the assertion fail.".to_owned(),
        Grounds::RefusesSender { accepted, .. } => format!(
            "The assertion acts as access control: a call by {} passes. Use `require` for that.",
            story::name(harness, *accepted).unwrap_or_else(|| accepted.to_string())
        ),
        Grounds::Broken { expected, ended, .. } => broken(harness, *expected, ended),
        Grounds::Wraps(difference) => overflow::because(harness, sequence, difference),
        Grounds::Overwrites(overwriting) => overwritten::because(harness, overwriting),
        Grounds::InSetup => "It fails during setup, so the contract cannot be deployed this way.".to_owned(),
        Grounds::OtherArguments(other) => {
            format!("The check only rejects invalid arguments: `{}` passes.", format_call(harness, other))
        }
        Grounds::FromTheStart => {
            "The same call also fails right after setup, so no earlier call caused the failure."
                .to_owned()
        }
        Grounds::Reentered { gain } => format!(
            "Without reentrancy, the same calls leave the attackers with {} less: the re-entered function reads \
             stale state. Update state before the external call, or add a reentrancy guard.",
            amount(*gain)
        ),
        Grounds::OutOfOrder(found) => out_of_order(harness, sequence, found),
        Grounds::Taken { share, only_first, .. } => {
            let attacker =
                if *only_first { "The first unprivileged account to call" } else { "Any unprivileged account" };
            let why = match share {
                Share::Chosen => "chooses the amount",
                Share::BeyondStake => "chooses its profit, without risk or delay",
                Share::All => "takes more when others deposit more",
                Share::OfAnother => "takes what belongs to another account",
                Share::EachTime => "is paid again each time it repeats the call",
                Share::EachRound => "profits again each time it repeats its calls",
            };
            format!("{attacker} can do this, and {why}.")
        }
        Grounds::Tricked { taken, tricked } => {
            let victim = account_name(harness, *tricked);
            format!(
                "If {victim} calls an attacker's contract, that contract can make this call and receive {}. With \
                 another `tx.origin` it receives nothing. Check `msg.sender` instead.",
                amount(*taken)
            )
        }
        Grounds::Copied { taken, author } => {
            let author_name = account_name(harness, *author);
            format!(
                "Only the hash of the argument was public until {author_name} sent it. An attacker who front-runs the \
                 call receives {}, and {author_name} then receives nothing.",
                amount(*taken)
            )
        }
        Grounds::Moved { mover, moved } => describe_block_dependence(harness, *mover, moved),
        Grounds::LedThere { tried: 0 } => {
            "Earlier calls caused the failure: the same call does not fail here right after setup, and no other arguments avoid it."
                .to_owned()
        }
        Grounds::LedThere { tried } => {
            let plural = if *tried == 1 { "" } else { "s" };
            format!(
                "Earlier calls caused the failure: the same call does not fail here right after setup, and of \
                 {tried} call{plural} with other arguments none passes now."
            )
        }
    }
}

/// Describes the state that a reentrant call leaves, or the stale value that it reads.
fn out_of_order(harness: &Harness, sequence: &Sequence, found: &OutOfOrder) -> String {
    match found {
        OutOfOrder::Left { account, slot, left, in_turn, preimages } => {
            let layout = layout_of_slot(harness, sequence, *account, *slot, preimages);
            let name = |address: Address| story::name(harness, address);
            let described =
                Slots::new(layout.as_deref(), preimages, &name).describe(*slot, *in_turn, *left).into_iter().next();
            let (variable, in_turn, left) = described.unwrap_or_else(|| {
                let [in_turn, left] = [in_turn, left].map(|word| short(&number(*word)));
                (format!("slot {slot:#x}"), in_turn, left)
            });
            format!(
                "The reentrant call leaves `{variable}` at {left}; without reentrancy, the same calls leave it at \
                 {in_turn}. No profit was found."
            )
        }
        OutOfOrder::Told { getter, told } => {
            let [meanwhile, before, after] = told.map(|word| short(&word.to_string()));
            let (instance, function) = (harness.calls.instance(getter.target), harness.calls.function(*getter));
            let getter = match getter.target {
                InstanceId::MAIN => function.name.clone(),
                _ => format!("{}.{}", instance.name, function.name),
            };
            let otherwise = match before == after {
                true => format!("{before} before and after it"),
                false => format!("{before} before and {after} after it"),
            };
            format!(
                "During the external call, `{getter}` returns {meanwhile}; it returns {otherwise}. This is \
                 read-only reentrancy: no loss was found here, but another contract could rely on the stale \
                 value."
            )
        }
    }
}

/// Describes how a property failed.
fn broken(harness: &Harness, expected: Expected, ended: &Outcome) -> String {
    match (&ended.status, expected) {
        (Status::Success, Expected::Success) => "It records a failed assertion.".to_owned(),
        (Status::Success, Expected::True) => "It returns false.".to_owned(),
        (Status::Success, Expected::Revert) => "It must revert, but succeeds.".to_owned(),
        (Status::Revert, _) if ended.output.is_empty() => "It reverts without a reason.".to_owned(),
        _ => match RevertMismatch::of(&harness.build, ended, &|address| story::name(harness, address)) {
            Some(errors) => format!("It expects {}, but the call ends with {}.", errors.expected, errors.actual),
            None => format!("It ends with {}.", ending(harness, ended)),
        },
    }
}

/// An actor's name, or else the address.
fn account_name(harness: &Harness, account: Address) -> String {
    match World::account(account, &harness.calls) {
        Account::Actor(actor) => actor.name.to_owned(),
        _ => account.to_string(),
    }
}

/// Describes a payout that depends on the block.
fn describe_block_dependence(harness: &Harness, mover: Mover, moved: &Moved) -> String {
    let Moved { by, who, is_paid, token, .. } = *moved;
    let who = account_name(harness, who);
    let (count, plural) = (by.unsigned_abs(), if by.unsigned_abs() == 1 { "" } else { "s" });
    let when = if by < 0 { "earlier" } else { "later" };
    let (block, chosen) = match mover {
        Mover::Seconds => {
            (format!("In a block {count} second{plural} {when}"), "the proposer of a block chooses its time")
        }
        Mover::Blocks => (format!("{count} block{plural} {when}"), "the sender can predict the block's values"),
    };
    let (here, there) = match (token, is_paid) {
        (None, true) => ("is paid", "is not"),
        (None, false) => ("is not paid", "is"),
        (Some(_), true) => ("gets tokens", "does not"),
        (Some(_), false) => ("gets no tokens", "does"),
    };
    format!("{who} {here}. {block} the same call succeeds as well, and {who} {there}; {chosen}.")
}
