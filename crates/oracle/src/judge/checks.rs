//! Judges whether a failed check, such as an `assert` or a panic, shows a bug or only rejects its input. The failing
//! call runs again with other arguments, with other storage, and right after the setup.

use super::caveats::is_division;
use crate::{
    attack::{Lab, arguments::others, calls::with_word},
    experiment::{Intervention, Override, Scenario},
    proof::{Cause, ComparedWord, Place, Violation, operands},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{BlockId, Exit, Program, ProgramId},
    evm::{Branch, Failure, FailureKind, Observation, Outcome, SlotAccess, Snapshot},
};
use bellwether_source::compile::SourceRange;
use bellwether_syntax::{Syntax, Tree};
use bellwether_world::{
    input::{CallTable, Field, FunctionKind, PropertyKind, Transaction, Type, ValuePart},
    world::is_actor,
};
use std::collections::BTreeSet;

/// The most arrays that are lengthened for one check. Heuristic.
const MAX_ARRAYS: usize = 8;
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
    let call = lab.last.as_ref()?.transaction;
    let kind = lab.harness.calls.property(call.call);
    let outcome = lab.replay_last_step()?;
    let violations = (lab.detect)(&lab.runner.executor, &outcome);
    let is_shown = violations.iter().any(|(_, shown)| shown == violation);
    is_shown.then_some((kind, outcome))
}

/// A call with other arguments that passes the check and only then does its work, so that the check guards its input.
pub(crate) fn guarded_call(lab: &mut Lab<'_>, violation: &Violation) -> Option<Transaction> {
    let passing = other_arguments(lab, violation).ok()?;
    let last = lab.last.as_ref()?;
    let before = last.before.clone();
    let failing = last.transaction;

    let writes_before_check = count_writes(lab, &before, failing);
    let all_writes = count_writes(lab, &before, &passing);
    if all_writes <= writes_before_check {
        return None;
    }
    if writes_before_check == 0 {
        return Some(passing);
    }

    // Bookkeeping such as a checkpoint may come first, if the check compares an argument itself.
    let sides = failed_check(lab, &before, failing, violation)?.sides?;
    let inputs = failing.words(&lab.harness.calls);
    for side in sides {
        if !side.word.is_zero() && inputs.iter().any(|(_, word)| *word == side.word) {
            return Some(passing);
        }
    }
    None
}

/// Runs a call, and counts its storage writes.
fn count_writes(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction) -> usize {
    lab.run(state, call);
    lab.runner.executor.observation().writes.len()
}

/// Whether the same call shows the violation right after the setup, or after the call that created its contract.
pub fn fails_from_the_start(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    let Some(last) = &lab.last else { return true };
    let call = last.transaction;
    let mut start = last.start.clone();
    let created_callee = call.at.filter(|callee| !start.has_code(*callee) && last.before.has_code(*callee));
    if let Some(callee) = created_callee
        && let Some(state) = state_after_creation(lab, callee)
    {
        start = state;
    }
    shows(lab, &start, call, violation)
}

/// The state after the call that creates a contract.
fn state_after_creation(lab: &mut Lab<'_>, contract: Address) -> Option<Snapshot> {
    let scenario = lab.scenario()?;
    let run = lab.runner.run(&scenario)?;
    let creation = run.records.iter().find(|record| record.after.has_code(contract))?;
    Some(creation.after.clone())
}

/// Whether a call shows the violation. The executor then has the call's observation.
fn shows(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> bool {
    failure_index(lab, state, call, violation).is_some()
}

/// Runs a call, and finds the violation among the failures of the executor's observation.
fn failure_index(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> Option<usize> {
    let violations = lab.run(state, call);
    let (index, _) = violations.into_iter().find(|(_, shown)| shown == violation)?;
    Some(index)
}

/// Whether the earlier calls only made the check reachable, and changed none of its operands.
pub(crate) fn is_only_reached(lab: &mut Lab<'_>, violation: &Violation) -> bool {
    divides_by_argument(lab, violation) == Some(true)
        || checks_argument_length(lab, violation) == Some(true)
        || has_untouched_operand(lab, violation) == Some(true)
}

/// Whether the check fails on the length of an array that the caller passed. A longer array must end differently, if
/// only at an earlier check of its items, and no variable that the call reads may affect the comparison.
fn checks_argument_length(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let table = &lab.harness.calls;
    let last = lab.last.as_ref()?;
    let start = last.start.clone();
    let before = last.before.clone();
    let call = last.transaction;

    let mut lengths = call.words(table);
    lengths.retain(|(field, _)| is_length(field));
    if lengths.is_empty() {
        return None;
    }
    let check = failed_check(lab, &before, call, violation)?;
    let operands = compared_words(lab, &before, call, violation)?;
    let block = check.block?;

    // An array that is too short has the smaller operand as its length.
    let smaller = operands[0].min(operands[1]);
    let mut short_arrays = lengths.iter().filter(|(_, length)| *length == smaller).take(MAX_ARRAYS);
    let depends_on_length = short_arrays.any(|(field, length)| {
        let Some(longer) = with_word(table, call, field, *length + U256::ONE) else { return false };
        compared_words(lab, &before, &longer, violation) != Some(operands)
    });
    if !depends_on_length || check.reads.len() > MAX_SLOTS {
        return Some(false);
    }

    for &SlotAccess { address, slot } in &check.reads {
        let initial = start.slot(address, slot);
        let incremented = before.slot(address, slot).wrapping_add(U256::ONE);
        for word in [initial, incremented] {
            let state = before.with_slot(address, slot, word);
            let operands_differ = compared_words(lab, &state, call, violation) != Some(operands);
            if operands_differ && enters_block(lab.runner.executor.observation(), check.program, block) {
                return Some(false);
            }
        }
    }
    Some(true)
}

fn is_length(field: &Field) -> bool {
    matches!(field, Field::Argument { position, .. } if position.part == ValuePart::Length)
}

/// The operands of the failing comparison, if a call shows the violation.
fn compared_words(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> Option<[U256; 2]> {
    if !shows(lab, state, call, violation) {
        return None;
    }
    let branch = failing_branch(lab.runner.executor.observation())?;
    Some([branch.left, branch.right])
}

fn enters_block(observation: &Observation, program: ProgramId, block: BlockId) -> bool {
    observation.blocks.iter().any(|visit| visit.program == program && visit.block == block)
}

fn writes_slot(observation: &Observation, access: SlotAccess) -> bool {
    observation.writes.iter().any(|write| write.address == access.address && write.slot == access.slot)
}

fn is_failed_check(failure: &Failure) -> bool {
    matches!(failure.kind, FailureKind::Panic(_) | FailureKind::Invalid)
}

/// The branch of the last check that failed. A proxy or another caller still branches as it passes the revert on.
fn failing_branch(observation: &Observation) -> Option<&Branch> {
    let failure = observation.failures.iter().rfind(|failure| is_failed_check(failure))?;
    observation.branches.iter().rfind(|branch| branch.program == failure.program)
}

/// Whether the check compares zero or an argument against a variable that no call has written. The earlier calls then
/// only made the check reachable.
fn has_untouched_operand(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let table = &lab.harness.calls;
    let scenario = lab.minimal(violation)?;
    let run = lab.runner.run(&scenario)?;
    let observation = lab.runner.executor.observation();
    let check = failing_branch(observation)?;
    let variable = *observation.reads.last()?;
    let initial = scenario.start.slot(variable.address, variable.slot);
    let compared = other_operand([check.left, check.right], initial)?;

    let is_unchanged = run.records.iter().all(|record| record.before.slot(variable.address, variable.slot) == initial);
    if !is_unchanged || writes_slot(observation, variable) {
        return Some(false);
    }
    let call = &run.last().transaction;
    let arguments = passed_numbers(table, call);
    if !compared.is_zero() && !arguments.contains(&compared) {
        return Some(false);
    }
    if passes_with_variable_above(lab, &scenario, variable, compared, violation) {
        return Some(true);
    }

    // The next entry of a batch would fail the same check, so the variable has to exceed them all.
    let is_batch = call.arguments.iter().any(|argument| argument.as_array().is_some_and(|items| items.len() > 1));
    if !is_batch {
        return Some(false);
    }
    let largest = arguments.into_iter().max()?;
    Some(passes_with_variable_above(lab, &scenario, variable, largest, violation))
}

/// The signed and unsigned arguments of a call. A proxy's `fallback` declares none, so any word after the selector may be one.
fn passed_numbers(table: &CallTable, call: &Transaction) -> Vec<U256> {
    let function = table.function(call.call);
    if function.kind == FunctionKind::Fallback {
        let calldata = call.calldata(table);
        return bellwether_evm::abi_words(calldata.get(4..).unwrap_or_default()).collect();
    }
    let mut words = call.words(table);
    words.retain(|(field, _)| matches!(field.leaf(function), Some(Type::Uint(_) | Type::Int(_))));
    words.into_iter().map(|(_, word)| word).collect()
}

/// Whether the violation disappears once a variable exceeds a number. This is taken for granted if no word is larger.
fn passes_with_variable_above(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    variable: SlotAccess,
    number: U256,
    violation: &Violation,
) -> bool {
    if number == U256::MAX {
        return true;
    }
    let larger = Override::Store(variable.address, variable.slot, number + U256::ONE);
    lab.control(scenario, &[Intervention::Override(scenario.last(), larger)], violation).is_held()
}

/// The operand that `known` is compared with; `None` if neither operand is `known`.
fn other_operand([left, right]: [U256; 2], known: U256) -> Option<U256> {
    if left == known {
        return Some(right);
    }
    (right == known).then_some(left)
}

/// Whether the called function divides by a zero argument, or by the length of an empty argument.
fn divides_by_argument(lab: &Lab<'_>, violation: &Violation) -> Option<bool> {
    let call = lab.last.as_ref()?.transaction;
    let Place { source, span, .. } = violation.place;
    let (function_source, function_span) = lab.harness.definition(call.call)?;
    if !is_division(violation) || function_source != source || !function_span.contains(span) {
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
    let declaration = *semantics.definitions(divisor).first()?;
    let function = declaration.enclosing_function().as_function()?;
    let position = function.parameters().iter().position(|parameter| parameter == declaration)?;

    let argument = call.arguments.get(position)?;
    let parameter = lab.harness.calls.function(call.call).inputs.get(position)?;
    Some(*argument == parameter.ty.zero())
}

/// Whether the check fails on a word that a stub or an attacker's contract has just returned.
pub(crate) fn has_made_up_operand(lab: &mut Lab<'_>) -> Option<bool> {
    let last_call = lab.last_call()?;
    let run = lab.runner.run(&last_call)?;
    let check = failing_branch(lab.runner.executor.observation())?;
    let smaller_operand = check.left.min(check.right);

    let last_success = run.calls.iter().rfind(|call| call.success)?;
    let is_made_up = is_actor(last_success.target) || lab.harness.calls.is_stand_in(last_success.target);
    let returns_operand = bellwether_evm::abi_words(&last_success.output).any(|word| word == smaller_operand);
    Some(is_made_up && returns_operand)
}

/// A call with other arguments that passes the check on the same state and reads the same slots.
///
/// # Errors
///
/// The number of calls that were tried.
pub fn other_arguments(lab: &mut Lab<'_>, violation: &Violation) -> Result<Transaction, usize> {
    let Some(last) = &lab.last else { return Err(0) };
    let before = last.before.clone();
    let call = last.transaction;
    let Some(check) = failed_check(lab, &before, call, violation) else { return Err(0) };

    let candidates = others(lab, call, check.sides);
    let tried = candidates.len();
    for candidate in candidates {
        if passes(lab, &before, &candidate, violation, &check) {
            return Ok(candidate);
        }
    }
    Err(tried)
}

/// Why the function that shows the violation fails in every call. `None` if a call may succeed.
pub(crate) fn fails_in_every_call(lab: &mut Lab<'_>, violation: &Violation) -> Option<&'static str> {
    let last = lab.last.as_ref()?;
    let before = last.before.clone();
    let call = last.transaction;
    // This only sets a level, so it must not shift the search's schedule.
    lab.free_runs += 1;
    let index = failure_index(lab, &before, call, violation)?;
    let failure = lab.runner.executor.observation().failures.get(index)?;
    lab.proofs.explain(&lab.harness.build, &lab.harness.programs, failure)
}

/// The two sides of the comparison in the failing expression; none if it is not one comparison of the called contract itself.
pub fn sides(lab: &mut Lab<'_>, violation: &Violation) -> Option<[ComparedWord; 2]> {
    let last = lab.last.as_ref()?;
    let before = last.before.clone();
    let call = last.transaction;
    // Only an `assert` has sides in the source.
    asserted_condition(lab, violation)?;
    failed_check(lab, &before, call, violation)?.operands
}

/// The account that an assertion requires as `msg.sender`, if the assertion checks nothing else.
pub fn accepted_sender(lab: &mut Lab<'_>, violation: &Violation) -> Option<Address> {
    let last = lab.last.as_ref()?;
    let call = last.transaction;
    if !call.is_plain() {
        return None;
    }
    let before = last.before.clone();
    let check = failed_check(lab, &before, call, violation)?;
    let [left, right] = check.sides?;
    let sender: U256 = call.sender.into_word().into();
    let accepted_word = other_operand([left.word, right.word], sender)?;
    let accepted = Address::from_word(accepted_word.into());

    let funded = before.with_balance(accepted, before.balance(accepted).max(call.value));
    let by_accepted = Transaction { sender: accepted, ..call.clone() };
    passes(lab, &funded, &by_accepted, violation, &check).then_some(accepted)
}

/// Whether an `assert` fails in a setup that Bellwether has inferred, and asks another contract of that setup.
pub(crate) fn rejects_inferred_dependency(lab: &Lab<'_>, violation: &Violation) -> bool {
    if !lab.is_in_setup() || lab.harness.has_fixed_setup() {
        return false;
    }
    let Some(condition) = asserted_condition(lab, violation) else { return false };
    condition.descendants().filter_map(Tree::as_call).any(|call| call.is_external())
}

/// The condition of the `assert` that fails.
fn asserted_condition<'a>(lab: &Lab<'a>, violation: &Violation) -> Option<Tree<'a>> {
    let Place { source, span, .. } = violation.place;
    let call = lab.harness.build.semantics().at((source, span)).as_call()?;
    if call.callee.name() != "assert" {
        return None;
    }
    Some(call.arguments.get(0))
}

/// Runs a call, and returns the check at which it shows the violation.
fn failed_check(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation) -> Option<FailedCheck> {
    let harness = lab.harness;
    let index = failure_index(lab, state, call, violation)?;
    let observation = lab.runner.executor.observation();
    let failure = observation.failures.get(index)?;
    let program = harness.programs.get(failure.program);
    let last_decision = failure.history.iter().copied().rfind(|block| ends_in_branch(program, *block));
    let has_all_branches = observation.length == observation.branches.len() as u64;

    // Under a test, the failing contract is never the outermost frame, so its branch is recognised by the offset.
    let deciding_pc = match last_decision {
        Some(block) if harness.has_fixed_setup() && has_all_branches => Some(program.block(block).last),
        _ => None,
    };
    let deciding_branch = observation
        .branches
        .iter()
        .rfind(|branch| branch.program == failure.program && (failure.depth == 0 || Some(branch.pc) == deciding_pc));

    let assertion = (violation.place.source, violation.place.span);
    let operands = match deciding_branch {
        Some(branch) if has_all_branches => {
            operands::of_assertion(&harness.build, program, (&failure.history[..], branch), assertion)
        }
        _ => None,
    };

    let mut block = block_of_expression(lab, failure, violation.place);
    // The condition of an `invalid()` in assembly stands outside of it.
    if block.is_none() && violation.cause == Cause::Invalid(None) {
        block = last_decision;
    }
    Some(FailedCheck {
        program: failure.program,
        block,
        reads: observation.reads.iter().copied().collect(),
        sides: deciding_branch.map(ComparedWord::of_branch),
        operands,
    })
}

fn ends_in_branch(program: &Program, block: BlockId) -> bool {
    program.block(block).exit == Exit::Branch
}

/// The last basic block of an expression before its check. A passing call enters this block too.
fn block_of_expression(lab: &Lab<'_>, failure: &Failure, place: Place) -> Option<BlockId> {
    let build = &lab.harness.build;
    let program = lab.harness.programs.get(failure.program);
    let own_block =
        last_block_with(program, failure, &|(source, span)| source == place.source && place.span.contains(span));
    if own_block.is_some() {
        return own_block;
    }

    // Code that the optimizer has merged has the range of another expression of the same kind.
    let expression = build.source(place.source).semantics.nodes.iter().rfind(|node| node.span == place.span)?;
    last_block_with(program, failure, &|(source, span)| {
        build.source(source).semantics.smallest(span, |node| node.kind == expression.kind).is_some()
    })
}

/// The last block with an instruction in a wanted source range, up to the branch that leads to the failure.
fn last_block_with(program: &Program, failure: &Failure, is_wanted: &dyn Fn(SourceRange) -> bool) -> Option<BlockId> {
    let latest_first = failure.history.iter().copied().rev().skip(1);
    for block in latest_first.skip_while(|block| !ends_in_branch(program, *block)) {
        let instructions = program.instructions_of(program.block(block));
        let mut ranges = instructions.iter().filter_map(|instruction| program.range(instruction.pc));
        if ranges.any(is_wanted) {
            return Some(block);
        }
    }
    None
}

/// Whether a call passes the check, fails no other, and reads the same slots. Otherwise it only avoids the check.
fn passes(lab: &mut Lab<'_>, state: &Snapshot, call: &Transaction, violation: &Violation, check: &FailedCheck) -> bool {
    if shows(lab, state, call, violation) {
        return false;
    }
    let observation = lab.runner.executor.observation();
    if observation.failures.iter().any(is_failed_check) {
        return false;
    }
    let Some(block) = check.block else { return false };
    if !enters_block(observation, check.program, block) {
        return false;
    }
    // A write counts too: a condition that short-circuits does not read the entry that the call then writes.
    check.reads.iter().all(|read| observation.reads.contains(read) || writes_slot(observation, *read))
}
