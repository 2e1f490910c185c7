//! Variants of an inferred setup that differ in one choice: a number, an address, the length of a list, or whether a call
//! is made. Unlike a setup with random arguments, such a variant mostly still works.

use crate::fuzzer::context::Context;
use alloy_primitives::U256;
use bellwether_world::{
    harness::Harness,
    input::{
        Choice, Field, FunctionKind, Instance, InstanceId, Setup, SetupStep, Transaction, Type, Value,
        generate::MAX_SECONDS,
    },
    world::{is_initializer, replace_codeless},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};

/// A number with this many bits is an amount of tokens, and neither a date nor an unlimited allowance. Heuristic.
const AMOUNT_BITS: std::ops::Range<usize> = 36..160;
/// Usual counts, percentages, basis points and fixed-point numbers.
const USUAL_NUMBERS: [u128; 12] =
    [0, 1, 2, 4, 10, 12, 50, 1_000, 1_000_000, 10_u128.pow(15), 10_u128.pow(18), 10_u128.pow(27)];

/// Whether two setups can differ.
pub(super) fn has_choice(harness: &Harness) -> bool {
    if harness.has_fixed_setup() || harness.proxied().is_some() {
        return false;
    }
    let has_choice = |instance: &Instance| {
        let constructor = &instance.interface.constructor;
        !constructor.inputs.is_empty() || constructor.is_payable()
    };
    let found = harness.setup.steps().len() - harness.configured_calls;
    let calls = harness.setup.steps()[..found].iter().any(|step| matches!(step, SetupStep::Call(_)));
    calls || harness.calls.signs || harness.calls.instances().iter().any(has_choice)
}

/// The number of first steps of a setup that are guesses. The others are the project's own.
pub(super) fn inferred_steps(harness: &Harness, setup: &Setup) -> usize {
    if !has_choice(harness) || !harness.test_steps(setup).is_empty() {
        return 0;
    }
    setup.steps().len().saturating_sub(harness.configured_calls)
}

/// The setup with another choice in one step. `None` if the drawn change does not apply.
pub(super) fn setup_variant(cx: &mut Context, setup: &Setup, step: usize) -> Option<Setup> {
    let mut calls = setup.as_calls();
    let instance = calls[step].call.target;
    match cx.rng.random_range(0..8_u32) {
        0 | 1 if is_optional(&cx.session.harness, &calls[step]) => return setup.without(step..step + 1),
        2 | 3 if cx.generator.calls.instance(instance).interface.is_token() => {
            let inferred = inferred_steps(&cx.session.harness, setup);
            scale_supply(cx, &mut calls[..inferred], instance);
        }
        4 => vary_setup_list(cx, &mut calls[step])?,
        5 => vary_setup_address(cx, &mut calls[step])?,
        _ => vary_setup_number(cx, &mut calls[step], |_| true)?,
    }
    replace_codeless(&mut calls[step], &cx.generator.calls);
    Some(setup.with_words_of(&calls)).filter(|variant| variant != setup)
}

/// Whether a setup leaves out an initializer of the main instance that the plan calls.
pub(super) fn lacks_initializer(harness: &Harness, setup: &Setup) -> bool {
    let planned = harness.setup.steps().iter().map(SetupStep::call_id).filter(|call| call.target == InstanceId::MAIN);
    let mut left_out = planned.filter(|call| setup.steps().iter().all(|step| step.call_id() != *call));
    left_out.any(|call| is_initializer(&harness.build, Some(harness.contract), harness.calls.function(call)))
}

/// Whether a real deployment may make this call later, or never.
fn is_optional(harness: &Harness, step: &Transaction) -> bool {
    let function = harness.calls.function(step.call);
    let contract = harness.contract_of(step.call.target);
    function.kind == FunctionKind::Function && contract.is_some() && !is_initializer(&harness.build, contract, function)
}

/// Multiplies a token's supply and its distribution alike.
fn scale_supply(cx: &mut Context, steps: &mut [Transaction], token: InstanceId) {
    let factor = U256::from(1_000_u64.pow(cx.rng.random_range(1..=3)));
    let calls = &cx.generator.calls;
    for step in steps.iter_mut().filter(|step| step.call.target == token) {
        let function = calls.function(step.call);
        step.replace_words(calls, |field, word| {
            let is_amount =
                matches!(field.leaf(function), Some(Type::Uint(_))) && AMOUNT_BITS.contains(&word.bit_len());
            is_amount.then(|| word * factor)
        });
    }
}

fn vary_setup_list(cx: &mut Context, step: &mut Transaction) -> Option<()> {
    let lists = step.arguments.iter().map(Value::as_array).enumerate();
    let (index, length) = lists.filter_map(|(index, list)| Some((index, list?.len()))).choose(&mut cx.rng)?;
    let length = *[1, length.saturating_sub(1), length + 1, length + 2, 2 * length].choose(&mut cx.rng)?;
    if step.arguments[index].as_array()?.first().is_some_and(|item| item.as_address().is_some()) && cx.rng.random() {
        // Refill it with distinct accounts that can send.
        cx.generator.resize_arrays(&mut cx.rng, step, index, 1);
    }
    cx.generator.resize_arrays(&mut cx.rng, step, index, length);
    Some(())
}

/// A parameter with a contract type gets another instance of it, and a plain address any instance.
fn vary_setup_address(cx: &mut Context, step: &mut Transaction) -> Option<()> {
    let calls = &cx.generator.calls;
    let addresses = step.choices(calls).into_iter().filter(|choice| choice.ty.is_some_and(Type::is_address));
    let Choice { field, ty, .. } = addresses.choose(&mut cx.rng)?;
    let address = match ty? {
        Type::Contract { name, .. } => *cx.generator.fitting.get(name)?.choose(&mut cx.rng)?,
        _ => calls.deployed().filter(|(id, _)| *id != step.call.target).choose(&mut cx.rng)?.1.address,
    };
    cx.generator.set_word(step, &field, address.into_word().into()).then_some(())
}

/// The setup with another value for a number of one step.
pub(super) fn with_other_number(cx: &mut Context, setup: &Setup, step: usize, field: &Field) -> Option<Setup> {
    let mut calls = setup.as_calls();
    vary_setup_number(cx, &mut calls[step], |own| own == field)?;
    Some(setup.with_words_of(&calls)).filter(|variant| variant != setup)
}

fn vary_setup_number(cx: &mut Context, step: &mut Transaction, is_wanted: impl Fn(&Field) -> bool) -> Option<()> {
    let mut numbers = step.choices(&cx.generator.calls);
    numbers.retain(|choice| {
        matches!(choice.ty, Some(Type::Uint(_) | Type::Int(_) | Type::Bool | Type::FixedBytes(_) | Type::Enum { .. }))
            && is_wanted(&choice.field)
    });
    let Choice { field, word, ty } = numbers.choose(&mut cx.rng)?.clone();
    let new = match (ty?, cx.rng.random_range(0..8_u32)) {
        // A Merkle root of zero often switches its check off.
        (Type::FixedBytes(_), _) => U256::ZERO,
        (Type::Bool, _) => word ^ U256::ONE,
        (Type::Enum { members, .. }, _) => U256::from(cx.rng.random_range(0..*members)),
        (_, 1..)
            if word.abs_diff(U256::from(cx.session.harness.world.genesis.moment().timestamp))
                < U256::from(MAX_SECONDS) =>
        {
            word + U256::from(cx.generator.seconds(&mut cx.rng))
        }
        (_, 0) => word.checked_mul(U256::from(1_000))?,
        (_, 1) => U256::from(cx.generator.seconds(&mut cx.rng)),
        _ => U256::from(*USUAL_NUMBERS.choose(&mut cx.rng)?),
    };
    cx.generator.set_word(step, &field, new).then_some(())
}
