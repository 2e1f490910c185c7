//! Explains a finding from the results of its oracle's counterfactual replays.

use super::{
    account_layouts::layout_of_slot,
    behind_proxy,
    compared::{Comparison, side},
    divergence,
    model::Finding,
    overflow, overwritten,
    revert_mismatch::RevertMismatch,
    revision::with_remedy,
    slots::{Slots, number},
    story::{self, ending, format_call},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Outcome, Status};
use bellwether_oracle::{
    oracle::{Expected, Grounds, Moved, Mover, OutOfOrder, Share},
    proof::{Assumption, Culprit, Proof, Reason},
};
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence, brief::short, print::amount},
    world::{Account, World},
};

const ANNOTATION_FAILS: &str = "These calls make the annotation false.";
const ASSERTION_FAILS: &str = "These calls make the assertion fail.";

impl Finding {
    /// The explanation, without a first sentence that only repeats the title.
    pub fn explanation(&self) -> &str {
        self.because.trim_start_matches(ANNOTATION_FAILS).trim_start_matches(ASSERTION_FAILS).trim_start()
    }
}

/// The explanation. Reports put the values of the failed comparison before it, if they are known.
pub(super) fn because(harness: &Harness, sequence: &Sequence, proof: &Proof, comparison: &Comparison) -> String {
    // The other grounds state the values themselves.
    let counterfactual = match proof.grounds {
        Grounds::Always(_) | Grounds::Credited | Grounds::Taken { .. } => proof.counterfactual.as_ref(),
        _ => None,
    };
    let mut sentences = Vec::from_iter(counterfactual.and_then(|it| divergence::describe(harness, sequence, it)));
    sentences.extend(proof.blame.iter().map(|blame| blame.loss.clone()));
    sentences.extend(proof.culprit.as_ref().and_then(|culprit| describe_culprit(harness, sequence, culprit)));
    if let Some((fault, call)) = proof.proxy_fault().zip(sequence.transactions.last()) {
        sentences.push(behind_proxy::describe_fault(harness, fault, call));
    }
    sentences.extend(describe_grounds(harness, sequence, &proof.grounds, comparison));
    sentences.extend(proof.annotation().and_then(|it| super::annotation::parts(it, harness)));
    if matches!(proof.grounds, Grounds::Wraps(_)) && !proof.assumptions.iter().any(Assumption::is_caveat) {
        sentences.push("Every user can do it.".to_owned());
    }
    if proof.needs_callback {
        sentences
            .push("The same calls are safe without reentrancy: the re-entered function reads stale state.".to_owned());
    }
    sentences.extend(proof.hint.clone());
    sentences.extend(behind_proxy::hints(harness, proof));
    if proof.assumes(Reason::OtherSetup) {
        sentences.push("It needs this setup, which is not the default one.".to_owned());
    }
    sentences.extend(level_sentences(proof));
    sentences.extend(proof.fork.iter().map(|block| format!("Found on a fork of {block}.")));
    if harness.build.is_wrapper(harness.contract) {
        sentences.push("It was called through a generated wrapper; real callers may exclude this input.".to_owned());
    }
    let because = sentences.join(" ");
    proof.base.map(|base| with_remedy(&because, base)).unwrap_or(because)
}

/// The assumptions that decide the level.
pub(super) fn level_sentences(proof: &Proof) -> impl Iterator<Item = String> {
    proof.assumptions.iter().filter(|assumption| assumption.cap() == proof.level()).filter_map(Assumption::sentence)
}

/// `None` for a slot without a name.
fn describe_culprit(harness: &Harness, sequence: &Sequence, culprit: &Culprit) -> Option<String> {
    match culprit {
        Culprit::EmptyHook { hook, caller } => Some(format!("`{hook}` is empty, so anyone can call `{caller}`.")),
        Culprit::UnresetSlot { account, slot, preimages } | Culprit::DecidingWrite { account, slot, preimages } => {
            let layout = layout_of_slot(harness, sequence, *account, *slot, preimages);
            let name = |address| story::name(harness, address);
            let slots = Slots::new(layout.as_deref(), preimages, &name);
            let [(variable, _)] = &slots.values(*slot, U256::ZERO)[..] else { return None };
            Some(match culprit {
                Culprit::DecidingWrite { .. } => format!("It works only because of the write to `{variable}`."),
                _ => format!("The call pays `{variable}`, and does not reset it."),
            })
        }
    }
}

/// `None` for the grounds of a stated finding, which brings its own words.
fn describe_grounds(
    harness: &Harness,
    sequence: &Sequence,
    grounds: &Grounds,
    comparison: &Comparison,
) -> Option<String> {
    Some(match grounds {
        Grounds::Declared | Grounds::SharedSlot(_) | Grounds::Layout(_) | Grounds::Flipped(_) => return None,
        Grounds::Always(sentence) | Grounds::ProxyFault { remedy: sentence, .. } => (*sentence).to_owned(),
        Grounds::Annotation(_) => ANNOTATION_FAILS.to_owned(),
        Grounds::UninitializedPointer => {
            "A local struct or array without a value points at storage slot 0. Declare it `memory`, or assign it first.".to_owned()
        }
        Grounds::Credited => {
            "No order or subset of the same calls gives the attacker as much: the re-entered function reads stale state.".to_owned()
        }
        Grounds::LockedEther => "Anyone can deposit ether, but no reachable code can send it: there is no call or creation \
             with value, no `delegatecall` and no `selfdestruct`."
            .to_owned(),
        Grounds::AlwaysRefused => "The callee reverted for every argument and sender tried. It depends only on the call \
             itself, so no other state can make it succeed."
            .to_owned(),
        Grounds::Drawn(_) => "Over the next blocks, the result of the same call rises and falls. Anyone can predict it, so it must \
             not serve as a secret or a random number."
            .to_owned(),
        Grounds::Compared(left, right) if comparison.values.is_empty() => {
            let [left, right] = [left, right].map(|word| short(&side(*word)));
            format!("The assertion compares {left} with {right}, and fails.")
        }
        Grounds::Compared(..) => ASSERTION_FAILS.to_owned(),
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
    })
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
