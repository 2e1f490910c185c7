//! Whether a failed check only rejects its input: reruns the call with other arguments, and right after the setup.

use super::caveats::is_division;
use crate::{
    attack::{Lab, arguments::others, calls::with_word, numbers},
    experiment::{Intervention, Override},
    witness::{Cause, ComparedWord, Place, Violation, operands},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{BlockId, Exit, ProgramId},
    evm::{Branch, Failure, FailureKind, Observation, Outcome, SlotAccess, Snapshot},
};
use bellwether_source::compile::{Node, Semantics, SourceRange};
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::{
    input::{Field, PropertyKind, Transaction, ValuePart},
    world::is_actor,
};
use std::collections::BTreeSet;

/// The most lists that are lengthened for one check. Heuristic.
const MAX_LISTS: usize = 8;
/// The most slots that are varied for one check. Heuristic.
const MAX_SLOTS: usize = 128;

/// The bytecode-level details of a failed check.
struct FailedCheck {
    program: ProgramId,
    /// A block of the failing expression, if the source map shows one.
    block: Option<BlockId>,
    /// The slots that were read before the check failed.
    reads: BTreeSet<SlotAccess>,
    /// The operands of the deciding comparison.
    sides: Option<[ComparedWord; 2]>,
    /// The compared values, if they are the operands of an `assert`.
    operands: Option<[ComparedWord; 2]>,
}

/// The last call's property kind and outcome, if it shows the violation.
pub fn last_outcome(lab: &mut Lab<'_>, violation: &Violation) -> Option<(Option<PropertyKind>, Outcome)> {
    let kind = lab.harness.calls.property(lab.last.as_ref()?.transaction.call);
    let outcome = lab.replay_last_step()?;
    (lab.detect)(&lab.runner.executor, &outcome).iter().any(|(_, shown)| shown == violation).then_some((kind, outcome))
}

/// A call with other arguments that passes the check and only then does its work, so that the check guards its input.
pub(crate) fn guarded_call(lab: &mut Lab<'_>, violation: &Violation) -> Option<Transaction> {
    let other = other_arguments(lab, violation).ok()?;
    let (before, failing) = lab.last.as_ref().map(|last| (last.before.clone(), last.transaction))?;
    let [writes_before_check, all_writes] = [failing, &other].map(|call| {
        lab.run(&before, call);
        lab.runner.executor.observation().writes.len()
    });
    if all_writes <= writes_before_check {
        return None;
    }
    if writes_before_check == 0 {
        return Some(other);
    }
    // Bookkeeping such as a checkpoint may come first, if the check compares an argument itself.
    let sides = failed_check(lab, &before, failing, violation)?.sides?;
    let words = failing.words(&lab.harness.calls);
    let is_argument = |side: &ComparedWord| !side.word.is_zero() && words.iter().any(|(_, word)| *word == side.word);
    sides.iter().any(is_argument).then_some(other)
}

/// Whether the same call shows the violation right after the setup, or after the call that created its contract.
pub fn fails_from_the_start(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let Some(last) = &lab.last else { return true };
    let (start, transaction) = (last.start.clone(), last.transaction.clone());
    let created = transaction.at.filter(|callee| !start.has_code(*callee) && last.before.has_code(*callee));
    let start = created.and_then(|callee| first_state_with(lab, callee)).unwrap_or(start);
    shows(lab, &start, &transaction, violation)
}

/// The state after the call that creates a contract.
fn first_state_with(lab: &mut Lab<'_>, contract: Address) -> Option<Snapshot> {
    let run = lab.runner.run(&lab.scenario()?)?;
    run.records.iter().map(|record| &record.after).find(|state| state.has_code(contract)).cloned()
}

/// Runs a call. The executor then has its observation.
fn shows(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> bool {
    lab.run(state, call).iter().any(|(_, shown)| shown == violation)
}

/// Whether the earlier calls only made the check reachable, and changed none of its operands.
pub(crate) fn is_only_reached(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    [divides_by_argument, checks_own_length, has_untouched_operand]
        .iter()
        .any(|judge| judge(lab, violation) == Some(true))
}

/// Whether the check fails on the length of a list that the caller passed. A longer list ends otherwise, if only at an
/// earlier check of its items, while no variable that the call reads has a say in the comparison.
fn checks_own_length(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let (table, last) = (&lab.harness.calls, lab.last.as_ref()?);
    let (start, before, call) = (last.start.clone(), last.before.clone(), last.transaction);
    let is_length =
        |field: &Field| matches!(field, Field::Argument { position, .. } if position.part == ValuePart::Length);
    let lengths = Vec::from_iter(call.words(table).into_iter().filter(|(field, _)| is_length(field)));
    if lengths.is_empty() {
        return None;
    }
    let check = failed_check(lab, &before, call, violation)?;
    let operands = compared_words(lab, &before, call, violation)?;
    let block = check.block?;

    let smaller = operands[0].min(operands[1]);
    let mut candidates = lengths.iter().filter(|(_, length)| *length == smaller).take(MAX_LISTS);
    let is_of_list = candidates.any(|(field, length)| {
        let longer = with_word(table, call, field, *length + U256::ONE);
        longer.is_some_and(|longer| compared_words(lab, &before, &longer, violation) != Some(operands))
    });
    if !is_of_list || check.reads.len() > MAX_SLOTS {
        return Some(false);
    }
    for &SlotAccess { address, slot } in &check.reads {
        for word in [start.slot(address, slot), before.slot(address, slot).wrapping_add(U256::ONE)] {
            let differs =
                compared_words(lab, &before.with_slot(address, slot, word), call, violation) != Some(operands);
            if differs && enters(lab.runner.executor.observation(), check.program, block) {
                return Some(false);
            }
        }
    }
    Some(true)
}

/// The operands of the failing comparison, if a call shows the violation.
fn compared_words(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> Option<[U256; 2]> {
    if !shows(lab, state, call, violation) {
        return None;
    }
    failing_branch(lab.runner.executor.observation()).map(|branch| [branch.left, branch.right])
}

fn enters(seen: &Observation, program: ProgramId, block: BlockId) -> bool {
    seen.blocks.iter().any(|visit| visit.program == program && visit.block == block)
}

fn is_failed_check(failure: &Failure) -> bool {
    matches!(failure.kind, FailureKind::Panic(_) | FailureKind::Invalid)
}

/// The branch of the last check that failed. A proxy or another caller still branches as it passes the revert on.
fn failing_branch(seen: &Observation) -> Option<&Branch> {
    let failure = seen.failures.iter().rfind(|failure| is_failed_check(failure))?;
    seen.branches.iter().rfind(|branch| branch.program == failure.program)
}

/// Whether the check compares against a variable that no call has written. The earlier calls then only made the check
/// reachable.
fn has_untouched_operand(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let (scenario, table) = (lab.minimal(violation)?, &lab.harness.calls);
    let run = lab.runner.run(&scenario)?;
    let seen = lab.runner.executor.observation();
    let check = *failing_branch(seen)?;
    let SlotAccess { address, slot } = *seen.reads.last()?;
    let word = scenario.start.slot(address, slot);
    let is_untouched = run.records.iter().all(|record| record.before.slot(address, slot) == word)
        && seen.writes.iter().all(|write| (write.address, write.slot) != (address, slot));
    let other = other_operand([check.left, check.right], word)?;
    let call = &run.last().transaction;
    let given = Vec::from_iter(numbers(table, call).into_iter().map(|(_, number)| number));
    let is_given = other.is_zero() || given.contains(&other);
    let mut passes_above = |number: U256| {
        let larger = Override::Store(address, slot, number.saturating_add(U256::ONE));
        number == U256::MAX
            || lab.control(&scenario, &[Intervention::Override(scenario.last(), larger)], violation).is_held()
    };
    // The next entry of a batch would fail the same check.
    let is_batch = call.arguments.iter().any(|argument| argument.as_array().is_some_and(|items| items.len() > 1));
    let largest = given.into_iter().max().filter(|_| is_batch);
    Some(is_untouched && is_given && (passes_above(other) || largest.is_some_and(passes_above)))
}

/// What `known` is compared with.
fn other_operand([left, right]: [U256; 2], known: U256) -> Option<U256> {
    if left == known { Some(right) } else { (right == known).then_some(left) }
}

/// Whether the called function divides by a zero argument, or by the length of an empty argument.
fn divides_by_argument(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let (call, Place { source, span, .. }) = (lab.last.as_ref()?.transaction, violation.place);
    let (file, function) = lab.harness.definition(call.call)?;
    if !is_division(violation) || file != source || !function.contains(span) {
        return None;
    }
    let semantics = lab.harness.build.semantics();
    let (Syntax::Binary { right, .. } | Syntax::Assignment { right, .. }) = semantics.at((source, span)).syntax()
    else {
        return None;
    };
    let divisor = match right.bare().syntax() {
        Syntax::Member { base, name: "length" } => base,
        _ => right.bare(),
    };
    let divisor = *semantics.definitions(divisor).first()?;
    let position =
        divisor.enclosing_function().as_function()?.parameters().iter().position(|parameter| parameter == divisor)?;
    Some(*call.arguments.get(position)? == lab.harness.calls.function(call.call).inputs.get(position)?.ty.zero())
}

/// Whether the check fails on a word that a stub or an attacker's contract has just returned.
pub(crate) fn has_made_up_operand(lab: &mut Lab<'_>) -> Option<bool> {
    let (table, last) = (&lab.harness.calls, lab.last_call()?);
    let run = lab.runner.run(&last)?;
    let check = failing_branch(lab.runner.executor.observation())?;
    let answer = run.calls.iter().rfind(|call| call.success)?;
    let is_stub = table.is_stand_in(answer.target);
    let is_returned =
        answer.output.chunks_exact(32).any(|word| U256::from_be_slice(word) == check.left.min(check.right));
    Some((is_actor(answer.target) || is_stub) && is_returned)
}

/// A call with other arguments that passes the check on the same state and reads the same slots.
///
/// # Errors
///
/// The number of calls that were tried.
pub fn other_arguments(lab: &mut Lab<'_>, violation: &Violation) -> Result<Transaction, usize> {
    let Some(last) = &lab.last else { return Err(0) };
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    let Some(check) = failed_check(lab, &before, &transaction, violation) else { return Err(0) };
    let others = others(lab, &transaction, check.sides);
    let tried = others.len();
    others.into_iter().find(|other| passes(lab, &before, other, violation, &check)).ok_or(tried)
}

/// Why the function that shows the violation fails in every call. `None` if a call may succeed.
pub(crate) fn fails_in_every_call(lab: &mut Lab<'_>, violation: &Violation) -> Option<&'static str> {
    let (before, call) = lab.last.as_ref().map(|last| (last.before.clone(), last.transaction))?;
    // This only sets a level, so it must not shift the search's schedule.
    lab.free_runs += 1;
    let (index, _) = lab.run(&before, call).into_iter().find(|(_, shown)| shown == violation)?;
    lab.proofs.explain(
        &lab.harness.build,
        &lab.harness.programs,
        lab.runner.executor.observation().failures.get(index)?,
    )
}

/// The two sides of the comparison in the failing expression; none if it is not one comparison of the called contract itself.
pub fn sides(lab: &mut Lab<'_>, violation: &Violation) -> Option<[ComparedWord; 2]> {
    let last = lab.last.as_ref()?;
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    asserted_condition(lab, violation)?;
    failed_check(lab, &before, &transaction, violation)?.operands
}

/// The account that an assertion requires as `msg.sender`, if the assertion checks nothing else.
pub fn accepted_sender(lab: &mut Lab<'_>, violation: &Violation) -> Option<Address> {
    let last = lab.last.as_ref().filter(|last| last.transaction.is_plain())?;
    let (before, transaction) = (last.before.clone(), last.transaction.clone());
    let semantics = lab.harness.build.semantics();
    let compares_caller = |node: Tree<'_>| match node.syntax() {
        Syntax::Binary { operator: "==", left, right } => is_caller(&semantics, left) || is_caller(&semantics, right),
        _ => false,
    };
    if !asserted_condition(lab, violation)?.descendants().any(compares_caller) {
        return None;
    }
    let check = failed_check(lab, &before, &transaction, violation)?;
    let sender: U256 = transaction.sender.into_word().into();
    let accepted = other_operand(check.sides?.map(|side| side.word), sender)?;
    let accepted = Address::from_word(accepted.into());
    let funded = before.with_balance(accepted, before.balance(accepted).max(transaction.value));
    let by_accepted = Transaction { sender: accepted, ..transaction };
    passes(lab, &funded, &by_accepted, violation, &check).then_some(accepted)
}

/// Whether an expression may give the caller: it reads `msg.sender` itself, through a local variable, or through a function
/// such as `_msgSender()`.
fn is_caller<'a>(semantics: &Semantics<'a>, side: Tree<'a>) -> bool {
    let reads_sender = |code: Tree<'_>| code.descendants().any(|node| node.is_global("msg", "sender"));
    // A local variable is declared in the statement that gives its value.
    let source_of = |definition: Tree<'_>| match definition.parent().syntax() {
        Syntax::Let { value, .. } => reads_sender(value),
        _ => reads_sender(definition.body()),
    };
    reads_sender(side) || semantics.references(side).iter().any(|used| source_of(used.definition))
}

/// The condition of the `assert` that fails.
fn asserted_condition<'a>(lab: &Lab<'a>, violation: &Violation) -> Option<Tree<'a>> {
    let call = lab.harness.build.semantics().at((violation.place.source, violation.place.span)).as_call()?;
    (call.callee.name() == "assert").then(|| call.arguments.get(0))
}

/// The check at which a call fails.
fn failed_check(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> Option<FailedCheck> {
    let (failure, _) = lab.run(state, call).into_iter().find(|(_, shown)| shown == violation)?;
    let observation = lab.runner.executor.observation();
    let failure = observation.failures.get(failure)?;
    // Under a test, the failing contract is never the outermost frame.
    let program = lab.harness.programs.get(failure.program);
    let last_decision = failure.history.iter().rfind(|block| program.block(**block).exit == Exit::Branch).copied();
    let has_all_branches = observation.length == observation.branches.len() as u64;
    let deciding_pc = last_decision
        .filter(|_| lab.harness.has_fixed_setup() && has_all_branches)
        .map(|block| program.block(block).last);
    let is_own =
        |branch: &&Branch| branch.program == failure.program && (failure.depth == 0 || Some(branch.pc) == deciding_pc);
    let decided = observation.branches.iter().rfind(is_own);

    let assertion = (violation.place.source, violation.place.span);
    let operands = decided.filter(|_| has_all_branches).and_then(|branch| {
        operands::of_assertion(&lab.harness.build, program, (&failure.history[..], branch), assertion)
    });
    // The condition of an `invalid()` in assembly stands outside of it.
    let guard_of_invalid = last_decision.filter(|_| violation.cause == Cause::Invalid(None));
    Some(FailedCheck {
        program: failure.program,
        block: block_of(lab, failure, violation.place).or(guard_of_invalid),
        reads: observation.reads.iter().copied().collect(),
        sides: decided.map(ComparedWord::of_branch),
        operands,
    })
}

/// The last basic block of an expression before its check. A passing call enters this block too.
fn block_of(lab: &Lab<'_>, failure: &Failure, place: Place) -> Option<BlockId> {
    let program = lab.harness.programs.get(failure.program);
    let last_with = |is_wanted: &dyn Fn(SourceRange) -> bool| {
        let has_wanted = |block: &&BlockId| {
            let instructions = program.instructions_of(program.block(**block));
            instructions.iter().filter_map(|instruction| program.range(instruction.pc)).any(is_wanted)
        };
        let decides = |block: &&BlockId| program.block(**block).exit == Exit::Branch;
        failure.history.iter().rev().skip(1).skip_while(|block| !decides(block)).find(has_wanted).copied()
    };
    let build = &lab.harness.build;
    last_with(&|(source, span)| source == place.source && place.span.contains(span)).or_else(|| {
        // Merged code has the range of another expression of the same kind.
        let own = build.source(place.source).ast.nodes.iter().rfind(|node| node.span == place.span)?;
        let is_alike = |node: &Node| node.kind == own.kind;
        last_with(&|(source, span)| build.source(source).ast.smallest(span, is_alike).is_some())
    })
}

/// Whether a call passes the check, fails no other, and reads the same slots. Otherwise it only avoids the check.
fn passes(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation, check: &FailedCheck) -> bool {
    let still_fails = shows(lab, state, call, violation);
    let observation = lab.runner.executor.observation();
    // A condition that short-circuits does not read the entry that the call then writes.
    let writes = |read: &SlotAccess| {
        observation.writes.iter().any(|write| (write.address, write.slot) == (read.address, read.slot))
    };
    !still_fails
        && !observation.failures.iter().any(is_failed_check)
        && check.block.is_some_and(|block| enters(observation, check.program, block))
        && check.reads.iter().all(|read| observation.reads.contains(read) || writes(read))
}
