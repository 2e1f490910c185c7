//! Proposes the variant of a call that a [`Fix`] expects to pass an [`Obstacle`].

use super::{
    guard::{Fix, Guard, GuardId},
    place::Place,
    reshape::{with_hashed_text, with_solved_length, with_well_formed_bytes},
    runner::{Runner, RunnerParts},
    step::KnownCall,
    trace::{Goal, Trace, WORK},
};
use crate::input::{Field, Generator, Transaction, Type, Value, encode::decode, text_of};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_analysis::solve::{Difference, Relation, secant, unsigned, word};
use bellwether_evm::evm::{Branch, Operator};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use std::sync::Arc;

/// Indices and ids that no call has shown are drawn below this number. Heuristic.
const SMALL_KEYS: u64 = 8;

/// A guard, as one run met it.
pub(super) struct Obstacle {
    pub(super) id: GuardId,
    pub(super) guard: Guard,
    pub(super) goal: Goal,
    /// Its branch, and the index of that in the run.
    pub(super) branch: Option<(usize, Branch)>,
    /// The storage that it read, the last read first.
    pub(super) places: Vec<Place>,
    /// The texts that the run hashed last.
    pub(super) hashed: Vec<Vec<u8>>,
    /// The last account without code that the run called.
    pub(super) codeless: Option<Address>,
}

/// `None` if the fix does not apply. `trace` caches the trace of the call.
pub(super) fn propose(
    fix: Fix,
    runner: &mut impl Runner,
    call: &Transaction,
    obstacle: &Obstacle,
    trace: &mut Option<Trace>,
) -> Option<Transaction> {
    match fix {
        Fix::HashedText => with_hashed_text(runner.parts(), call, &obstacle.hashed),
        Fix::SetupKey => with_setup_key(runner.parts(), call, obstacle),
        Fix::Format | Fix::Length | Fix::Instance if obstacle.goal != Goal::LastCheck => None,
        Fix::Instance => with_instance(runner.parts(), call, obstacle.codeless?).map(|(fixed, _)| fixed),
        Fix::Format => with_well_formed_bytes(runner, call, obstacle.goal),
        Fix::Length => with_solved_length(runner, call, obstacle.goal),
        Fix::Operand => with_other_operand(&runner.parts(), call, obstacle),
        Fix::EarlierResult => with_earlier_result(runner.parts(), call, obstacle),
        Fix::NewKey => with_new_key(runner.parts(), call, obstacle),
        Fix::Sender => with_other_sender(runner.parts(), call, obstacle),
        Fix::Inversion | Fix::Prediction if obstacle.guard.operands.is_empty() => None,
        Fix::Inversion => {
            let (trace, mut solved) = (traced(runner, call, trace)?, call.clone());
            let RunnerParts { generator, rng, .. } = runner.parts();
            trace.solve(obstacle.goal, std::slice::from_mut(&mut solved), generator, rng, WORK).then_some(solved)
        }
        Fix::Prediction => predicted(runner, call, obstacle),
    }
}

/// The trace of a call, which is made only once.
pub(super) fn traced<'a>(
    runner: &mut impl Runner,
    call: &Transaction,
    cached: &'a mut Option<Trace>,
) -> Option<&'a Trace> {
    if cached.is_none() && runner.pay_for_trace() {
        let RunnerParts { scope, executor, state, guards, .. } = runner.parts();
        guards.learn_keys(call.call, cached.insert(Trace::of_call(scope, executor, state, call)));
    }
    cached.as_ref()
}

fn with_other_operand(parts: &RunnerParts<'_>, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let (generator, now, (_, branch)) = (parts.generator, parts.state.moment(), obstacle.branch?);
    let is_equality = matches!(branch.operator, Operator::Equal | Operator::Differ);
    let gap = word(Relation::of(branch.operator, !branch.held()).nearest(Difference::of(&branch).value));
    let sides = [(branch.left, branch.right.wrapping_add(gap)), (branch.right, branch.left.wrapping_sub(gap))];
    for field in obstacle.guard.operands.iter().chain([&Field::Sender]) {
        let start = U256::from(match field {
            Field::Seconds => now.timestamp,
            Field::Blocks => now.number,
            _ => 0,
        });
        let own = call.word(field).map(|word| word.wrapping_add(start));
        let Some(&(_, wanted)) = sides.iter().find(|(operand, _)| own == Some(*operand)) else { continue };
        let is_account = call.type_of(field, &generator.calls).is_some_and(Type::is_address);
        let mut fixed = call.clone();
        let is_set = match field {
            Field::Seconds => generator.wait_until(&mut fixed, now.timestamp, wanted.saturating_to()),
            // The neighbour of an address is nobody's account.
            _ if is_account && !(is_equality && gap.is_zero()) => {
                let mut others = generator.senders.iter().map(|sender| U256::from_be_slice(sender.as_slice()));
                others.any(|other| own != Some(other) && generator.set_word(&mut fixed, field, other))
            }
            _ => generator.set_word(&mut fixed, field, wanted.wrapping_sub(start)),
        };
        if is_set {
            return Some(fixed);
        }
    }
    None
}

fn with_earlier_result(parts: RunnerParts<'_>, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let RunnerParts { generator, rng, state, last_step, .. } = parts;
    let (keys, mut fixed) = (&obstacle.guard.keys, call.clone());
    let has_untraced_argument = call.arguments.iter().any(Value::is_dynamic);
    if keys.is_empty() && !has_untraced_argument {
        return None;
    }
    // The entries of the same mapping or array that earlier calls wrote, apart from those that are like the blocking one.
    let mut entries: Vec<(&Arc<KnownCall>, &Place, &Place)> = Vec::new();
    for step in last_step?.history() {
        for read in &obstacle.places {
            let is_other = |written: &&Place| {
                written.variable.declaration == read.variable.declaration
                    && written.slot != read.slot
                    && (written.keys != read.keys || read.keys.is_empty())
                    && (written.variable != read.variable || written.value_in(state) != read.value_in(state))
            };
            entries.extend(step.writes.iter().filter(is_other).map(|written| (step, written, read)));
        }
    }
    let has_member = |(_, written, read): &(_, &Place, &Place)| written.variable == read.variable;
    if entries.iter().any(has_member) && rng.random_ratio(3, 4) {
        entries.retain(has_member);
    }
    let step = match entries.choose(rng) {
        Some((step, written, read)) => {
            for field in keys {
                let depth = read.keys.iter().position(|key| call.word(field) == Some(*key));
                if let Some(key) = depth.and_then(|depth| written.keys.get(depth)) {
                    generator.set_word(&mut fixed, field, *key);
                }
            }
            *step
        }
        // Mostly no call has created what the guard looks for.
        None if obstacle.places.iter().any(|place| !place.keys.is_empty()) && rng.random_ratio(3, 4) => return None,
        None => last_step?.history().choose(rng)?,
    };
    if fixed == *call && rng.random_ratio(2, 3) {
        // The key is a hash of the arguments, or an index.
        let is_hashed = obstacle.places.iter().flat_map(|place| &place.keys).any(|key| key.bit_len() > 160);
        // A trace follows only the first words of large arguments.
        let copies_all = is_hashed && rng.random();
        copy_keys(generator, &step.call, &mut fixed, |field| copies_all || keys.contains(field));
    }
    if fixed == *call {
        let field = keys.iter().filter(|field| matches!(field, Field::Argument { .. })).choose(rng)?;
        generator.set_word(
            &mut fixed,
            field,
            step.results().filter(|result| call.word(field) != Some(*result)).choose(rng)?,
        );
    }
    if fixed != *call && !keys.contains(&Field::Sender) && rng.random() {
        generator.set_word(&mut fixed, &Field::Sender, step.call.sender.into_word().into());
    }
    Some(fixed)
}

fn with_setup_key(parts: RunnerParts<'_>, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let RunnerParts { generator, rng, guards, state, .. } = parts;
    let read = obstacle.places.iter().find(|read| !read.keys.is_empty() && read.value_in(state).is_zero())?;
    let entries = guards.setup.of(read.variable).iter().map(|(_, entry)| entry);
    let written = entries.filter(|entry| !entry.value_in(state).is_zero()).choose(rng)?;
    let inputs = &generator.calls.function(call.call).inputs;
    let mut fixed = call.clone();
    for (old, new) in read.keys.iter().zip(&written.keys) {
        for field in &obstacle.guard.keys {
            if call.word(field) == Some(*old) {
                generator.set_word(&mut fixed, field, *new);
            } else if let Field::Argument { index, .. } = field
                && let Some(preimage) = guards.setup.preimage(*new)
            {
                // The key is the hash of a whole struct.
                let index = usize::from(*index);
                if inputs[index].ty.is_dynamic() || 32 * inputs[index].ty.head_words() == preimage.len() {
                    fixed.arguments[index] = decode(&inputs[index..=index], preimage).pop()?;
                }
            }
        }
    }
    Some(fixed)
}

/// Gives a call the keys, strings and bytes of another one. Parameters of one type are paired in order. A key that is left
/// over may be the hash of a text that is left over, such as the description of a proposal.
pub fn copy_keys(generator: &Generator, from: &Transaction, to: &mut Transaction, is_key: impl Fn(&Field) -> bool) {
    let calls = &generator.calls;
    let keys = Vec::from_iter(to.words(calls).into_iter().map(|(field, _)| field).filter(is_key));
    let mut unpaired = Vec::from_iter(calls.function(from.call).inputs.iter().zip(&from.arguments));
    for (at, (input, argument)) in (0..).zip(calls.function(to.call).inputs.iter().zip(&mut to.arguments)) {
        let has_key = keys.iter().any(|field| matches!(field, Field::Argument { index, .. } if *index == at));
        if !has_key && !input.ty.is_dynamic() {
            continue;
        }
        if let Some(pair) = unpaired
            .iter()
            .position(|(other, _)| other.ty == input.ty || other.ty.is_address() && input.ty.is_address())
        {
            argument.clone_from(unpaired.remove(pair).1);
        } else if input.ty == Type::FixedBytes(32)
            && let Some(text) = unpaired.iter().find_map(|(_, value)| text_of(value))
        {
            *argument = Value::FixedBytes(keccak256(text), 32);
        }
    }
    if keys.contains(&Field::Sender) {
        generator.set_word(to, &Field::Sender, from.sender.into_word().into());
    }
}

fn with_new_key(parts: RunnerParts<'_>, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let RunnerParts { generator, rng, state, .. } = parts;
    let field = obstacle.guard.keys.iter().filter(|field| **field != Field::Sender).choose(rng)?;
    let (old, mut fixed) = (call.word(field)?, call.clone());
    let new = match call.type_of(field, &generator.calls) {
        Some(ty) if ty.is_address() => {
            let accounts = if rng.random_ratio(3, 4) { &generator.senders } else { &generator.accounts };
            accounts.iter().map(|account| account.into_word().into()).filter(|new| *new != old).choose(rng)?
        }
        // The key may be a period, such as `block.timestamp / 1 days`.
        None if *field == Field::Seconds && rng.random() => {
            let now = state.moment().timestamp;
            return generator.wait_until(&mut fixed, now, now.saturating_add(generator.seconds(rng))).then_some(fixed);
        }
        Some(_) if rng.random() => U256::from(rng.random_range(0..SMALL_KEYS)),
        _ => old.wrapping_add(U256::ONE),
    };
    generator.set_word(&mut fixed, field, new).then_some(fixed)
}

/// The call with a contract of the world in place of an account without code, and the field that passes it.
pub fn with_instance(parts: RunnerParts<'_>, call: &Transaction, codeless: Address) -> Option<(Transaction, Field)> {
    let RunnerParts { generator, rng, .. } = parts;
    let mut choices = call.choices(&generator.calls);
    choices.retain(|choice| {
        choice.ty.is_some_and(Type::is_address) && choice.word.to_be_bytes() == codeless.into_word().0
    });
    let field = choices.choose(rng)?.field.clone();
    let (_, instance) = generator.calls.deployed().filter(|(id, _)| *id != call.call.target).choose(rng)?;
    let mut fixed = call.clone();
    generator.set_word(&mut fixed, &field, instance.address.into_word().into());
    Some((fixed, field))
}

fn with_other_sender(parts: RunnerParts<'_>, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let RunnerParts { generator, rng, .. } = parts;
    // A check without known storage may be in code that only builds the revert's message.
    if !obstacle.guard.keys.contains(&Field::Sender) && !obstacle.places.is_empty() {
        return None;
    }
    let sender = generator.senders.iter().filter(|sender| **sender != call.sender).choose(rng)?;
    let mut fixed = call.clone();
    generator.set_word(&mut fixed, &Field::Sender, sender.into_word().into()).then_some(fixed)
}

/// Input prediction (HARVEY §IV-B), from one more run with an operand moved by a sixteenth.
fn predicted(runner: &mut impl Runner, call: &Transaction, obstacle: &Obstacle) -> Option<Transaction> {
    let ((index, first), mut fixed) = (obstacle.branch?, call.clone());
    let field = obstacle.guard.operands.choose(runner.parts().rng)?;
    let old = call.word(field)?;
    let moved = if old.bit_len() > 4 { old - (old >> 4_usize) } else { old + U256::ONE };
    if !runner.parts().generator.set_word(&mut fixed, field, moved) {
        return None;
    }
    runner.run(&fixed)?;
    let RunnerParts { executor, generator, rng, .. } = runner.parts();
    let second = executor.observation().branches.get(index).filter(|second| second.pc == first.pc)?;
    let [before, after] = [&first, second].map(|branch| Difference::of(branch).value);
    let wanted = Relation::of(first.operator, !first.held()).nearest(before);
    let root = secant((unsigned(old), before), (unsigned(moved), after), wanted).into_iter().flatten().choose(rng)?;
    (!root.is_negative() && generator.set_word(&mut fixed, field, word(root))).then_some(fixed)
}
