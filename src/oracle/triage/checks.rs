//! Checks, run otherwise: with other arguments, and on the state right after the setup.

pub use crate::oracle::operands::ComparedWord;
use crate::{
    attack::numbers,
    code::{BlockId, Exit, ProgramId},
    compile::{Node, SourceRange},
    evm::{Branch, Failure, FailureKind, Outcome, SlotAccess, Snapshot},
    experiment::{Intervention, Override},
    input::{Field, Origin, PropertyKind, Transaction, Type, ValuePart},
    oracle::{
        operands,
        trial::Trial,
        violation::{Place, Violation},
    },
    syntax::Definition,
    world::{ACTORS, is_actor},
};
use alloy_primitives::{Address, U256};
use std::collections::BTreeSet;

/// Calls with other arguments that are tried at most. Chosen by hand: four words with a dozen values each.
const MAX_TRIED: usize = 48;

/// Lengths that code asks for: an address, a word, and two of them.
const LENGTHS: [u64; 3] = [20, 32, 64];

/// Who calls, as people write it.
const SENDERS: [&str; 3] = ["sender", "msgSender", "_msgSender"];

/// The check that a violation failed at, as the code has it.
struct FailedCheck {
    program: ProgramId,
    /// A block of the failing expression; none if the code does not tell it.
    block: Option<BlockId>,
    /// The slots that were read before it failed.
    reads: BTreeSet<SlotAccess>,
    /// The sides of the comparison that decided.
    sides: Option<[ComparedWord; 2]>,
    /// The same, if they are the operands of an `assert`.
    operands: Option<[ComparedWord; 2]>,
}

/// The property that the last call states, and its outcome, if it shows the violation.
pub(in crate::oracle) fn last_outcome(
    trial: &mut Trial<'_>,
    violation: &Violation,
) -> Option<(Option<PropertyKind>, Outcome)> {
    let kind = trial.harness.calls.property(trial.last.as_ref()?.transaction.call);
    let outcome = trial.replay_last_step()?;
    (trial.judge)(&trial.lab.runner.executor, &outcome)
        .iter()
        .any(|(_, shown)| shown == violation)
        .then_some((kind, outcome))
}

/// A call with other arguments that passes the check and only then does its work, so that the check guards its input.
pub(in crate::oracle) fn guarded_call(trial: &mut Trial<'_>, violation: &Violation) -> Option<Transaction> {
    let other = other_arguments(trial, violation).ok()?;
    let (before, failing) = trial.last.as_ref().map(|last| (last.before.clone(), last.transaction))?;
    let [done, all] = [failing, &other].map(|call| {
        trial.run(&before, call);
        trial.runner.executor.observation().writes.len()
    });
    if all <= done || done == 0 {
        return (all > done).then_some(other);
    }
    // Bookkeeping such as a checkpoint may come first, if the check compares an argument itself.
    let sides = failed_check(trial, &before, failing, violation)?.sides?;
    let words = failing.words(&trial.harness.calls);
    sides.iter().any(|side| !side.word.is_zero() && words.iter().any(|(_, word)| *word == side.word)).then_some(other)
}

/// Whether the same call shows the violation right after the setup, or after the call that created its contract.
pub(in crate::oracle) fn fails_from_the_start(trial: &mut Trial<'_>, violation: &Violation) -> bool {
    let Some(last) = &trial.last else { return true };
    let (start, transaction) = (last.start.clone(), last.transaction.clone());
    let is_created = transaction.at.filter(|at| !start.has_code(*at) && last.before.has_code(*at));
    let start = is_created
        .and_then(|at| {
            let run = trial.lab.runner.run(&trial.lab.scenario()?)?;
            run.records.iter().map(|record| &record.after).find(|state| state.has_code(at)).cloned()
        })
        .unwrap_or(start);
    trial.run(&start, &transaction).iter().any(|(_, shown)| shown == violation)
}

/// Whether the check compares with a variable that no call has written, so that the earlier calls only opened the way to it.
pub(in crate::oracle) fn has_untouched_operand(trial: &mut Trial<'_>, violation: &Violation) -> Option<bool> {
    let (scenario, table) = (trial.minimal(violation)?, &trial.harness.calls);
    let run = trial.runner.run(&scenario)?;
    let (seen, check) = (trial.runner.executor.observation(), run.branches.last()?);
    let SlotAccess { address, slot } = *seen.reads.last()?;
    let word = scenario.start.slot(address, slot);
    let is_untouched = run.records.iter().all(|it| it.before.slot(address, slot) == word)
        && seen.writes.iter().all(|it| (it.address, it.slot) != (address, slot));
    let other = if check.left == word { check.right } else { Some(check.left).filter(|_| check.right == word)? };
    let is_given = other.is_zero() || numbers(table, &run.last().transaction).iter().any(|it| it.1 == other);
    let larger =
        Intervention::Override(scenario.last(), Override::Store(address, slot, other.saturating_add(U256::ONE)));
    Some(is_untouched && is_given && (other == U256::MAX || !trial.shows(&scenario, &[larger], violation)))
}

/// Whether the check fails on a word that a stand-in or an attacker's contract has just returned.
pub(in crate::oracle) fn has_made_up_operand(trial: &mut Trial<'_>) -> Option<bool> {
    let (table, last) = (&trial.harness.calls, trial.last_call()?);
    let run = trial.runner.run(&last)?;
    let (check, answer) = (run.branches.last()?, run.calls.iter().rfind(|it| it.success)?);
    let is_made_up = is_actor(answer.target)
        || table.at(answer.target).is_some_and(|it| table.instance(it).origin == Origin::StandIn);
    Some(is_made_up && answer.output.chunks_exact(32).any(|it| U256::from_be_slice(it) == check.left.min(check.right)))
}

/// A call with other arguments that comes past the check on the same state and from the same words of storage, or else how many
/// were tried.
///
/// # Errors
///
/// The number of calls that were tried.
pub(in crate::oracle) fn other_arguments(trial: &mut Trial<'_>, violation: &Violation) -> Result<Transaction, usize> {
    let Some(last) = &trial.last else { return Err(0) };
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    let Some(check) = failed_check(trial, &before, &transaction, violation) else { return Err(0) };
    let others = others(trial, &transaction, check.sides);
    let tried = others.len();
    others.into_iter().find(|other| passes(trial, &before, other, violation, &check)).ok_or(tried)
}

/// The two sides of the comparison in the failing expression; none if it is not one comparison of the called contract itself.
pub(in crate::oracle) fn sides(trial: &mut Trial<'_>, violation: &Violation) -> Option<[ComparedWord; 2]> {
    let last = trial.last.as_ref()?;
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    asserted_condition(trial, violation)?;
    failed_check(trial, &before, &transaction, violation)?.operands
}

/// The account that comes past an assertion which compares the sender with it, and nothing else.
pub(in crate::oracle) fn accepted_sender(trial: &mut Trial<'_>, violation: &Violation) -> Option<Address> {
    let last = trial.last.as_ref().filter(|last| last.transaction.reaction.is_none())?;
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    let condition = asserted_condition(trial, violation)?;
    if !condition.windows(2).any(|it| it == ["=", "="]) || !SENDERS.iter().any(|it| condition.contains(it)) {
        return None;
    }
    let check = failed_check(trial, &before, &transaction, violation)?;
    let sender: U256 = transaction.sender.into_word().into();
    let accepted = match check.sides?.map(|side| side.word) {
        [one, other] if one == sender => other,
        [one, other] if other == sender => one,
        _ => return None,
    };
    let accepted = Address::from_word(accepted.into());
    let funded = before.with_balance(accepted, before.balance(accepted).max(transaction.value));
    let by_accepted = Transaction { sender: accepted, ..transaction };
    passes(trial, &funded, &by_accepted, violation, &check).then_some(accepted)
}

/// The tokens between the brackets of an `assert`.
fn asserted_condition<'a>(trial: &Trial<'a>, violation: &Violation) -> Option<Vec<&'a str>> {
    let source = trial.harness.build.source(violation.place.source);
    match &Vec::from_iter(Definition::at(&source.text, violation.place.span).words())[..] {
        ["assert", "(", condition @ .., ")"] => Some(condition.to_vec()),
        _ => None,
    }
}

/// The check at which a call fails.
fn failed_check(
    trial: &mut Trial<'_>,
    state: &Snapshot,
    call: &Transaction,
    violation: &Violation,
) -> Option<FailedCheck> {
    let (failure, _) = trial.run(state, call).into_iter().find(|(_, shown)| shown == violation)?;
    let observation = trial.runner.executor.observation();
    let failure = observation.failures.get(failure)?;
    // Under a test, the failing contract is never the outermost frame.
    let program = trial.harness.programs.get(failure.program);
    let mut blocks = failure.history.iter().rev().map(|block| program.block(*block));
    let has_all = trial.harness.has_fixed_setup() && observation.length == observation.branches.len() as u64;
    let deciding = blocks.find(|block| has_all && block.exit == Exit::Branch).map(|block| block.last);
    let is_own =
        |branch: &&Branch| branch.program == failure.program && (failure.depth == 0 || Some(branch.pc) == deciding);
    let decided = observation.branches.iter().rfind(is_own);
    let (build, assertion) = (&trial.harness.build, (violation.place.source, violation.place.span));
    let operands = decided.filter(|_| observation.length == observation.branches.len() as u64);
    Some(FailedCheck {
        operands: operands
            .and_then(|branch| operands::of_assertion(build, program, (&failure.history[..], branch), assertion)),
        program: failure.program,
        block: block_of(trial, failure, violation.place),
        reads: observation.reads.iter().copied().collect(),
        sides: decided.map(ComparedWord::of_branch),
    })
}

/// The last block with code of a place before a failure was decided: whoever comes past the check enters it, too.
fn block_of(trial: &Trial<'_>, failure: &Failure, place: Place) -> Option<BlockId> {
    let program = trial.harness.programs.get(failure.program);
    let last_with = |is_it: &dyn Fn(SourceRange) -> bool| {
        let has_it = |block: &&BlockId| {
            let instructions = program.instructions_of(program.block(**block));
            instructions.iter().filter_map(|instruction| program.range(instruction.pc)).any(is_it)
        };
        let decides = |block: &&BlockId| program.block(**block).exit == Exit::Branch;
        failure.history.iter().rev().skip(1).skip_while(|block| !decides(block)).find(has_it).copied()
    };
    let build = &trial.harness.build;
    last_with(&|(source, span)| source == place.source && place.span.contains(span)).or_else(|| {
        // Merged code has the range of another expression of the same kind.
        let own = build.source(place.source).ast.nodes.iter().rfind(|node| node.span == place.span)?;
        let is_alike = |node: &Node| node.kind == own.kind;
        last_with(&|(source, span)| build.source(source).ast.smallest(span, is_alike).is_some())
    })
}

/// Whether a call comes past the check without failing at any, from the same words of storage: else it only stays away from what
/// fails.
fn passes(
    trial: &mut Trial<'_>,
    state: &Snapshot,
    call: &Transaction,
    violation: &Violation,
    check: &FailedCheck,
) -> bool {
    let shows = trial.run(state, call).iter().any(|(_, shown)| shown == violation);
    let observation = trial.runner.executor.observation();
    let fails = |failure: &Failure| matches!(failure.kind, FailureKind::Panic(_) | FailureKind::Invalid);
    let enters = |block| observation.blocks.iter().any(|seen| (seen.program, seen.block) == (check.program, block));
    // A condition that ends early does not read the entry that the call then writes.
    let writes =
        |read: &SlotAccess| observation.writes.iter().any(|it| (it.address, it.slot) == (read.address, read.slot));
    !shows
        && !observation.failures.iter().any(fails)
        && check.block.is_some_and(enters)
        && check.reads.iter().all(|read| observation.reads.contains(read) || writes(read))
}

/// The same call with another word in one of its arguments, or another amount of ether: near the two sides of a comparison, too.
pub(super) fn others(trial: &Trial<'_>, call: &Transaction, sides: Option<[ComparedWord; 2]>) -> Vec<Transaction> {
    let function = trial.harness.calls.function(call.call);
    let fields = other_words(trial, call, sides);
    let mut others: Vec<Transaction> = Vec::new();
    // All fields get their first value before any gets its second.
    for nth in 0..fields.iter().map(|field| field.others.len()).max().unwrap_or(0) {
        for OtherWords { field, word, others: words } in &fields {
            let Some(value) = words.get(nth).filter(|value| *value != word) else { continue };
            let mut other = call.clone();
            if other.set_word(function, field, *value) && !others.contains(&other) {
                others.push(other);
                if others.len() == MAX_TRIED {
                    return others;
                }
            }
        }
    }
    others
}

/// The same call with other words in all of its arguments at once, which differ from each other where they can.
pub(super) fn others_together(trial: &Trial<'_>, call: &Transaction) -> Vec<Transaction> {
    let function = trial.harness.calls.function(call.call);
    let fields = other_words(trial, call, None);
    let longest = fields.iter().map(|field| field.others.len()).max().unwrap_or(0);
    let together = (0..longest).map(|nth| {
        let mut other = call.clone();
        for (place, OtherWords { field, others: words, .. }) in fields.iter().enumerate() {
            other.set_word(function, field, words[(nth + place) % words.len()]);
        }
        other
    });
    together.take(MAX_TRIED).collect()
}

fn other_words(trial: &Trial<'_>, call: &Transaction, sides: Option<[ComparedWord; 2]>) -> Vec<OtherWords> {
    let function = trial.harness.calls.function(call.call);
    let one = U256::ONE;
    let is_tried = |field: &Field| matches!(field, Field::Argument { .. } | Field::Value);
    let fields = call.words(&trial.harness.calls).into_iter().filter(|(field, _)| is_tried(field));
    let with_others = fields.map(|(field, word)| {
        let ty = match field {
            Field::Argument { index, .. } => Some(&function.inputs[usize::from(index)].ty),
            _ => None,
        };
        let near = sides.iter().flatten().flat_map(|side| [side.word, side.word.wrapping_sub(one)]);
        let plain = [U256::ZERO, one, U256::from(2), word.wrapping_sub(one), word.wrapping_add(one), word >> 1];
        let plain = plain.into_iter().chain(near).chain([U256::from(1_000_000_007)]);
        let others = match ty {
            _ if is_length(&field) => plain.chain(LENGTHS.map(U256::from)).collect(),
            Some(Type::Address | Type::Contract { .. }) => {
                ACTORS.iter().map(|actor| actor.address.into_word().into()).collect()
            }
            // Their first byte is the highest.
            Some(Type::FixedBytes(_)) => plain.flat_map(|word| [word, word << 248]).collect(),
            _ => plain.collect(),
        };
        OtherWords { field, word, others }
    });
    with_others.collect()
}

/// Whether a field is the length of a list, of bytes or of a text.
fn is_length(field: &Field) -> bool {
    matches!(field, Field::Argument { position, .. } if position.part == ValuePart::Length)
}

/// A word of a call, and what else it may be.
struct OtherWords {
    field: Field,
    word: U256,
    others: Vec<U256>,
}
