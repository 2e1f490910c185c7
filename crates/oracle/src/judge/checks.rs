//! Judges whether a failed check, such as an `assert` or a panic, shows a bug or only rejects its input. The failing
//! call runs again with other arguments, and in earlier states.

use crate::{
    attack::{Lab, arguments::others},
    proof::{Cause, ComparedWord, Place, Violation, operands},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{BlockId, Exit, Program, ProgramId},
    evm::{Failure, FailureKind, Observation, Outcome, SlotAccess, Snapshot},
};
use bellwether_source::compile::SourceRange;
use bellwether_syntax::Tree;
use bellwether_world::input::{PropertyKind, Transaction};
use std::collections::BTreeSet;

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

/// Whether the same call gets past the check in an earlier state of the sequence, so that the calls since have broken it.
/// Otherwise they may only have opened the way to a check that never passes for these arguments.
pub(crate) fn has_passed_earlier(lab: &mut Lab<'_>, violation: &Violation) -> Option<bool> {
    let scenario = lab.scenario()?;
    let run = lab.runner.run(&scenario)?;
    let (last, earlier) = run.records.split_last()?;
    let check = failed_check(lab, &last.before, &last.transaction, violation)?;
    Some(earlier.iter().rev().any(|record| {
        let Some(run) = lab.runner.step(&record.before, last.transaction.clone()) else { return false };
        let observation = lab.runner.executor.observation();
        run.succeeded() && check.block.is_none_or(|block| enters_block(observation, check.program, block))
    }))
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

/// The operand that `known` is compared with; `None` if neither operand is `known`.
fn other_operand([left, right]: [U256; 2], known: U256) -> Option<U256> {
    if left == known {
        return Some(right);
    }
    (right == known).then_some(left)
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
