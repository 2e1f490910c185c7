//! Replaces a wrapped result by the nearest value of its type, and compares the effects.

use super::judgement::{Judgement, judged};
use crate::{
    attack::Lab,
    experiment::{
        Divergence, Experiment, Intervention, Observable, Override, Query, Relation, Run, Runner, Scenario, Select,
        Term, map_amounts,
    },
    proof::{Arrival, Counterfactual, Difference, Place, Violation},
};
use alloy_primitives::{U256, U512};
use bellwether_evm::evm::{Branch, Failure, FailureKind, Operator, Status, Wrap};
use bellwether_source::compile::OperationKind;
use bellwether_world::{
    harness::Harness,
    input::Transaction,
    world::{ACTORS, is_deployer},
};
use revm::context::result::HaltReason;

/// The minimum bit width at which a match between an operand and a truncated hash is not a coincidence. Heuristic.
const MIN_HASH_BITS: u16 = 32;
const BALANCE_OF: &str = "balanceOf(address)";

/// The effect of the wrapped result. It holds if there is no effect or the code checks for the overflow.
pub fn difference(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Difference> {
    judged(lab, |lab| {
        let scenario = lab.last_call()?;
        let failure = lab.sighting(&scenario, violation)?.failure;
        let Some((difference, proof)) = saturate(&mut lab.runner, &scenario, &failure, violation.place) else {
            return Some(Judgement::Held(()));
        };
        lab.record(proof);
        Some(Judgement::Violated(difference))
    })
}

/// Compares a one-call scenario with the run in which the instruction of a failure saturates.
fn saturate(
    runner: &mut Runner<'_>,
    scenario: &Scenario,
    failure: &Failure,
    place: Place,
) -> Option<(Difference, Counterfactual)> {
    let FailureKind::Wrap(wrap) = failure.kind else { return None };
    let experiment = Experiment {
        scenario,
        interventions: &[Intervention::Override(0, Override::Saturate(failure.program, failure.pc))],
        observables: &[Observable::Storage, Observable::Ledger, Observable::Events, Observable::Calls],
        relation: Relation::Equal,
    };
    let mut compared = experiment.run(runner)?;
    let (wrapped, exact) = (&compared.actual, &compared.counterfactual);
    // If a loop ends only because its counter wraps, that is intended.
    let is_endless = matches!(exact.last().outcome.status, Status::Halt(HaltReason::OutOfGas(_)));
    if !wrapped.succeeded() || is_endless || is_tested(wrapped, exact, &wrap) || is_of_a_hash(wrapped, &wrap) {
        return None;
    }
    let is_refused = !exact.succeeded();
    // A stored word meets a zero by chance too, as in the overflow check of `0 + word`.
    let is_only_tested = compared.divergences.is_empty() && is_tested_for_sign(wrapped, &wrap);
    let is_guard = !is_refused && (always_holds(runner.harness, place) || is_only_tested);
    if is_guard {
        // The exact difference is negative, so the guard would have stopped the call.
        compared =
            Experiment { interventions: &[Intervention::Drop(Select::At(vec![0]))], ..experiment }.run(runner)?;
    }
    let arrival = match *compared.divergences.first()? {
        Divergence::Slot { .. } | Divergence::Balance { .. } if is_refused => Arrival::Refused,
        Divergence::Slot { .. } if is_guard => Arrival::AlwaysHolds,
        _ if is_refused || is_guard => return None,
        Divergence::Slot { account: address, slot, words: [wrapped, exact] } => {
            Arrival::Stored { address, slot, wrapped, exact }
        }
        Divergence::Balance { .. } => Arrival::Paid,
        Divergence::Events(_) => Arrival::Logged,
        _ => Arrival::Passed,
    };
    let [wrapped, exact] = [&compared.actual, &compared.counterfactual].map(|run| tokens_of_actors(runner, run));
    Some((
        Difference { wrap, arrival, changes_balances: wrapped != exact, preimages: compared.actual.preimages.clone() },
        Counterfactual::new("with exact arithmetic", compared),
    ))
}

/// The sum of the actors' balances in the called contract after a run. `None` unless that is a token.
fn tokens_of_actors(runner: &mut Runner<'_>, run: &Run) -> Option<U512> {
    let (table, call) = (&runner.harness.calls, &run.last().transaction);
    let called = table.instance(call.call.target);
    called.interface.by_signature(BALANCE_OF)?;
    let token = call.at.unwrap_or(called.address);
    let balances = ACTORS.iter().map(|actor| {
        let balance = Term::after(Query::new(token, BALANCE_OF, vec![Term::Account(actor.address)]));
        balance.value(runner, run.last()).map(U512::from)
    });
    balances.sum()
}

/// Whether the violation stays once the deployer's arguments are capped at `bits` bits.
pub fn survives_capping(lab: &mut Lab<'_>, bits: usize, calls: Vec<Transaction>, violation: &Violation) -> bool {
    let (most, mut capped) = (!(U256::MAX << bits), calls.clone());
    for call in capped.iter_mut().filter(|call| is_deployer(call.sender)) {
        map_amounts(&lab.harness.calls, call, |amount| amount.min(most));
    }
    if capped == calls {
        return true;
    }
    let mut is_gone = false;
    for start in lab.starts() {
        let control = lab.control(&Scenario::new(start, capped.clone()), &[], violation);
        if control.is_violated() {
            return true;
        }
        is_gone |= control.is_held();
    }
    !is_gone
}

/// Whether the operation is an unsigned subtraction in a check such as `a - b >= 0`, which always holds.
fn always_holds(harness: &Harness, place: Place) -> bool {
    let operations = &harness.build.source(place.source).semantics.operations;
    operations.iter().any(|operation| operation.always_holds && operation.span == place.span)
}

/// Whether the run asks if an unsigned difference is below zero, as [`always_holds`] but in any function. The optimizer
/// removes such a comparison if it sees the zero.
fn is_tested_for_sign(wrapped: &Run, wrap: &Wrap) -> bool {
    let asks_if_negative = |branch: &Branch| match branch.operator {
        Operator::Less => branch.left == wrap.word() && branch.right.is_zero(),
        Operator::Greater => branch.left.is_zero() && branch.right == wrap.word(),
        _ => false,
    };
    let mut in_source = wrapped.branches.iter().filter(|branch| branch.in_source);
    // A loop that counts down compares `n - 1` with `n`, which is zero by chance.
    let is_unsigned_difference = wrap.kind == OperationKind::Subtract && !wrap.ty.signed;
    is_unsigned_difference && wrap.operands != [U256::ZERO, U256::ONE] && in_source.any(asks_if_negative)
}

/// Whether the first branch that the runs take differently is an overflow check: it compares the result with an operand.
fn is_tested(wrapped: &Run, exact: &Run, wrap: &Wrap) -> bool {
    let pairs = wrapped.branches.iter().zip(&exact.branches);
    let mut diverging =
        pairs.filter(|(one, other)| (one.program, one.pc, one.taken) != (other.program, other.pc, other.taken));
    // A truncation has one operand.
    let computed_from = if wrap.kind == OperationKind::Narrow { &wrap.operands[..1] } else { &wrap.operands[..] };
    let tests = |left: U256, right: U256| left == wrap.word() && computed_from.contains(&right);
    diverging.next().is_some_and(|(branch, _)| tests(branch.left, branch.right) || tests(branch.right, branch.left))
}

/// Whether an operand is a hash. Overflow leaves such a value just as random.
fn is_of_a_hash(wrapped: &Run, wrap: &Wrap) -> bool {
    // The compiler truncates lazily, so an operand may be the whole hash.
    let mask = U256::MAX >> (256 - usize::from(wrap.from.bits));
    let mut hashes = wrapped.preimages.iter().map(|preimage| U256::from_be_bytes(preimage.hash.0) & mask);
    let is_operand = |hash: U256| wrap.operands.iter().any(|operand| *operand & mask == hash);
    wrap.from.bits >= MIN_HASH_BITS && hashes.any(is_operand)
}
