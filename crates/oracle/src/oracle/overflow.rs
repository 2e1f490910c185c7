//! `overflow`: unchecked arithmetic wraps (SWC-101): before 0.8, in `unchecked` blocks, in assembly, and in narrowing
//! conversions. Triage reruns the call with a saturated result, which must change storage, payments, external calls or
//! events, or make it revert. It shows harm if it changes a token's balances. An overflow that the code tests
//! for right away is not reported.
//!
//! Nor are amounts of more than [`MAX_BITS`] bits that no caller passes, and timestamps that are decades away.

mod cancelling;

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement, arithmetic,
        attacker::{self, StrangerPower, Strangers},
        caveats, holders,
    },
    proof::{
        Cause,
        Checked::{NotApplicable, Violated},
        Difference, Grounds, Place, Proof, Reason, Violation,
    },
};
use alloy_primitives::U256;
use bellwether_evm::{
    code::{ArithmeticSite, Program, Programs},
    evm::{Call, CallTarget, Failure, FailureKind, START, Wrap},
};
use bellwether_source::compile::{Build, IntegerType, Jump, Operation, OperationKind, SourceId, SourceRange};
use bellwether_world::world::is_deployer;

const META: OracleMeta = oracle_meta!("overflow", "Unchecked arithmetic wraps around");

/// The bits of the largest realistic amount: 5 · 10^15 tokens with 18 decimals. Heuristic.
const MAX_BITS: usize = 112;
/// The fewest bits of an argument that counts as a factor of an operand. Heuristic: small numbers divide others by
/// chance.
const MIN_FACTOR_BITS: usize = 64;
/// The number of basic blocks before a truncation to search for the helper's call site. Heuristic.
const MAX_BLOCKS_BACK: usize = 8;
/// The assumed lifetime of a contract, in seconds: thirty years. Heuristic.
const MAX_AGE: u64 = 30 * 365 * 24 * 3600;

/// A separate cause for the deployer's overflows, so that they do not use up the triage budget for an attacker's.
const PRIVILEGED: Cause = Cause::Other("arithmetic can overflow in a privileged call");

#[derive(Debug)]
pub(super) struct Overflow;

impl Oracle for Overflow {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            holds_for_any_caller: true,
            fix: Some("Use checked arithmetic, or check the range before the operation or conversion."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { arithmetic: true, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let call = execution.call;
        if call.moment.timestamp > START.timestamp + MAX_AGE {
            return;
        }
        let (failures, mut cancelled) = (&execution.observation().failures, 0);
        let is_candidate = |it: &Failure| matches!(&it.kind, FailureKind::Wrap(wrap) if is_realistic(wrap, call));
        if !failures.iter().any(is_candidate) {
            return;
        }
        let wraps = Vec::from_iter(failures.iter().map(|failure| {
            let FailureKind::Wrap(wrap) = failure.kind else { return None };
            Some((wrap, place(execution.build, execution.programs, failure)?))
        }));
        for (index, failure) in failures.iter().enumerate() {
            if index >= cancelled && index + 1 < failures.len() {
                cancelled = index + cancelling::cancelling(wraps[index..].iter().map_while(|it| *it)).unwrap_or(0);
            }
            if let Some((wrap, place)) = wraps[index]
                && index >= cancelled
                && is_candidate(failure)
                && !is_compilers_offset(execution, failure, &wrap)
            {
                let place = violations.arithmetic(execution, index, place);
                violations.add_failure(
                    index,
                    place,
                    if is_deployer(call.sender) { PRIVILEGED } else { cause(wrap.kind) },
                );
            }
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        Some(
            arithmetic::difference(lab, violation)
                .and_then(|difference| prove_harm(difference, violation, lab).map_or(NotApplicable, Violated)),
        )
    }
}

/// Finds out who can make an overflow have its effect.
fn prove_harm(difference: Difference, violation: &Violation, lab: &mut Lab<'_>) -> Option<Proof> {
    let unprivileged = Violation { cause: cause(difference.wrap.kind), ..*violation };
    let Strangers { power, attack } = Some(attacker::unprivileged_with_victims(lab, &unprivileged))
        .filter(|it| it.power != StrangerPower::None)
        .or_else(|| holders::any_holder(lab, &unprivileged, MAX_BITS))
        .unwrap_or_default();
    if lab.is_undeployed {
        return None;
    }
    if power == StrangerPower::None || caveats::needs_privileged_signature(lab) {
        lab.assume(Reason::PrivilegedAccount.as_in("only a privileged account can trigger it"));
    } else if violation.cause == PRIVILEGED {
        // The search may never repeat these arguments with another sender.
        let attack = lab.scenario_of(attack)?;
        lab.referral = lab.shows(&attack, &[], &unprivileged).then_some((unprivileged, attack.calls));
        return None;
    } else if !arithmetic::survives_capping(lab, MAX_BITS, attack, violation) {
        lab.assume(
            Reason::PrivilegedAccount.as_in(format!("it needs an amount above 2^{MAX_BITS} from a privileged account")),
        );
    }
    let shows_harm = difference.changes_balances;
    Some(lab.conclude(Grounds::Wraps(Box::new(difference))).with_harm(shows_harm))
}

fn cause(kind: OperationKind) -> Cause {
    Cause::Other(match kind {
        OperationKind::Add => "sum can wrap around",
        OperationKind::Subtract => "difference can wrap around",
        OperationKind::Multiply => "product can wrap around",
        OperationKind::Power => "power can wrap around",
        OperationKind::Narrow => "conversion can lose digits",
    })
}

/// Whether an addition in optimized via-IR code is compiler-generated. The compiler subtracts an ABI offset by adding
/// its negation, which it may have pushed long before.
fn is_compilers_offset(execution: &Execution<'_>, failure: &Failure, wrap: &Wrap) -> bool {
    let contract = execution.build.contract(execution.programs.get(failure.program).contract);
    wrap.kind == OperationKind::Add
        && wrap.operands.iter().any(is_negated_offset)
        && contract.is_through_ir()
        && contract.is_optimized()
}

/// Whether a word is a small negated offset. `type(uint256).max` is excluded, since it is the typical input for a real
/// overflow.
fn is_negated_offset(word: &U256) -> bool {
    (2..=16).contains(&word.wrapping_neg().bit_len())
}

/// Whether the operands are realistic: plausible amounts, or values that the caller passes.
fn is_realistic(wrap: &Wrap, call: &Call) -> bool {
    let data = match &call.target {
        CallTarget::Account(_, data) => data.get(4..).unwrap_or_default(),
        CallTarget::Create(..) => &[],
    };
    // An operand may be an argument plus an amount, or an argument times an amount such as a price.
    let is_near = |passed: U256, word: U256| passed.abs_diff(word).bit_len() <= MAX_BITS;
    let is_multiple = |passed: U256, word: U256| {
        let [most, least] = [MAX_BITS, MIN_FACTOR_BITS];
        passed.bit_len() >= least && (word % passed).is_zero() && (word / passed).bit_len() <= most
    };
    let is_made_of = |passed: U256, word: U256| is_near(passed, word) || is_multiple(passed, word);
    let is_passed = |word: &U256| bellwether_evm::abi_words(data).any(|passed| is_made_of(passed, *word));
    let numbers = wrap.operands.iter().zip(wrap.numbers());
    let mut large = numbers.filter(|(_, number)| number.magnitude.bit_len() > MAX_BITS).peekable();
    large.peek().is_none() || large.any(|(word, _)| is_passed(word))
}

/// The conversion that called the truncating helper, from the latest internal call on the path.
fn called_for<'a>(
    build: &'a Build,
    program: &Program,
    failure: &Failure,
    sought: (OperationKind, IntegerType),
) -> Option<(SourceId, &'a Operation)> {
    let way = failure.history.iter().rev().take(MAX_BLOCKS_BACK).map(|block| program.block(*block).last);
    let calls = way.filter(|pc| program.element(*pc).is_some_and(|element| element.jump == Jump::In));
    calls.filter_map(|pc| program.range(pc)).find_map(|(source, span)| {
        let operations = build.source(source).semantics.operations.iter();
        let is_it = |known: &&Operation| known.side_of == Some(span) && (known.kind, known.ty) == sought;
        let mut sides = operations.filter(is_it);
        sides.next().filter(|_| sides.next().is_none()).map(|operation| (source, operation))
    })
}

/// The operation that called the running helper. Unoptimized via-IR code has one helper for all operations of a kind and type.
fn caller_of_helper(
    build: &Build,
    program: &Program,
    failure: &Failure,
    sought: (OperationKind, IntegerType),
) -> Option<SourceRange> {
    let mut jumps = failure.history.iter().rev().map(|block| program.block(*block).last);
    let is_call = |pc: &u32| program.is_in_source(*pc) && program.element(*pc).is_some_and(|it| it.jump == Jump::In);
    let (source, span) = program.range(jumps.find(is_call)?)?;
    let operations = build.source(source).semantics.operations.iter();
    let is_it = |it: &&Operation| (it.kind, it.ty) == sought && (it.span.contains(span) || it.within == Some(span));
    let operation = operations.filter(is_it).min_by_key(|operation| operation.span.len())?;
    (!build.source(source).foreign).then_some((source, operation.span))
}

/// The source location of an overflow. Without one in the source map, it is the operation that called the compiler's
/// helper, the called function's only operation of that kind, or else the whole function.
fn place(build: &Build, programs: &Programs, failure: &Failure) -> Option<Place> {
    let arithmetic = programs.arithmetic(build).of_program(failure.program)?;
    let ArithmeticSite { kind, ty, place, .. } = *arithmetic.site(failure.pc as usize)?;
    let program = programs.get(failure.program);
    let contract = build.contract(program.contract);
    if contract.is_through_ir() && !contract.is_optimized() && !program.is_in_source(failure.pc) {
        let (source, span) = caller_of_helper(build, program, failure, (kind, ty))?;
        return Some(Place::of(build, source, span));
    }
    if let Some((source, span)) = place {
        return Some(Place::of(build, source, span));
    }
    if let Some((source, operation)) = called_for(build, program, failure, (kind, ty)) {
        return Some(Place::of(build, source, operation.span));
    }
    let functions = programs.definitions(build).with_selector(failure.selector?);
    let own = functions.iter().filter(|(source, _)| !build.source(*source).foreign);
    let (source, function) =
        own.max_by_key(|(source, span)| *source == contract.source && contract.span.contains(*span))?;
    let operations = build.source(*source).semantics.operations.iter();
    let is_it = |known: &&Operation| known.unchecked && (known.kind, known.ty) == (kind, ty);
    let mut inside = operations.filter(|known| is_it(known) && function.contains(known.span));
    let only = inside.next().filter(|_| inside.next().is_none());
    Some(Place::of(build, *source, only.map_or(*function, |only| only.span)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_small_numbers_are_offsets() {
        let is_offset = |offset: u64| is_negated_offset(&U256::from(offset).wrapping_neg());
        assert_eq!([4, 31, 32, 0x120].map(is_offset), [true; 4]);
        assert_eq!([0, 1, 1 << 16].map(is_offset), [false; 3]);
    }
}
