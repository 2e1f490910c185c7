//! Varies the amounts of an example: up to where the call reverts, and by one, to see which way it rounds.

use super::{
    effects::changes,
    model::{Fact, Topic},
    names::{Named, Names, first_of, number},
    replayer::{Replayer, Run},
};

use alloy_primitives::U256;
use bellwether_oracle::experiment::{boundary::bisect, magnitude};
use bellwether_world::{
    harness::Harness,
    input::{Field, Transaction, Type, print::amount},
    world::INITIAL_BALANCE,
};

// These limits are heuristics.
/// The most inputs whose limits are sought.
pub(super) const MAX_INPUTS: usize = 3;
/// The bits of the largest amount that is tried.
const MAX_BITS: usize = 128;
/// A smaller number is no amount of which a share is taken.
const MIN_DIVIDED: u64 = 20;
/// The most results whose rounding is shown.
const MAX_ROUNDED: usize = 3;

/// An amount that a call takes.
pub(super) struct Input {
    name: String,
    field: Field,
    value: U256,
    largest: U256,
}

/// The ether of the last call, and its numeric parameters that are no keys of what it reads.
pub(super) fn inputs(harness: &Harness, run: &Run) -> Vec<Input> {
    let function = harness.calls.function(run.last().call);
    let is_key = |value: U256| run.read.iter().any(|(cell, _)| cell.keys.contains(&value));
    let inputs = run.last().words(&harness.calls).into_iter().filter_map(|(field, value)| match &field {
        Field::Value if function.is_payable() => {
            Some(Input { name: "msg.value".to_owned(), field, value, largest: INITIAL_BALANCE >> 1 })
        }
        Field::Argument { index, .. } if !is_key(value) => {
            let parameter = function.inputs.get(usize::from(*index))?;
            let Type::Uint(bits) = parameter.ty else { return None };
            let name =
                if parameter.name.is_empty() { format!("argument {}", index + 1) } else { parameter.name.clone() };
            Some(Input { name, field, value, largest: (U256::MAX >> (256 - bits.min(MAX_BITS))).max(value) })
        }
        _ => None,
    });
    inputs.collect()
}

pub(super) fn limits(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let harness = replayer.reader.harness;
    let (mut parts, mut runs, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
    for input in inputs(harness, example).into_iter().take(MAX_INPUTS) {
        let field = &input.field;
        let with =
            |value: U256| move |call: &mut Transaction| call.set_word(harness.calls.function(call.call), field, value);
        let (mut passing, mut failing) = (Vec::new(), Vec::new());
        for far in [U256::ZERO, input.largest] {
            if replayer.succeeds(example, with(far)) {
                passing.push(far);
                continue;
            }
            let (inside, outside) = bisect(input.value, far, |value| replayer.succeeds(example, with(value)));
            passing.push(inside);
            failing.extend(replayer.vary(example, with(outside)).map(|run| (inside, outside, run)));
        }
        passing.dedup();
        runs.extend(failing.iter().map(|(.., run)| run.shown()));
        runs.extend(passing.iter().filter_map(|value| Some(replayer.vary(example, with(*value))?.shown())));

        // A variable names a limit only if the limit moves with it.
        let mut bounds = Vec::new();
        for (inside, outside, _) in &failing {
            for (cell, value) in
                example.read.iter().filter(|(_, value)| [inside, outside].contains(&value) && *value > U256::ONE)
            {
                let moved = if outside > inside { *value + U256::ONE } else { *value - U256::ONE };
                let (account, shift) = (replayer.reader.account, cell.mask.trailing_zeros());
                let word = example.before.slot(account, cell.slot) & !cell.mask | (moved << shift) & cell.mask;
                if replayer.succeeds_on(&example.before.with_slot(account, cell.slot, word), example, with(*outside)) {
                    bounds.push((cell, *value));
                }
            }
        }
        let names = Names { reader: &replayer.reader, run: example };
        let named = |value: U256| {
            let stored = bounds.iter().map(|(cell, value)| names.cell(cell, *value));
            let mut all = stored.chain(names.given().filter(|it| it.text != input.name));
            all.find(|it| it.value == value && value > U256::ONE)
        };
        let text = |value: U256| {
            let digits = if input.field == Field::Value { amount(value) } else { number(value) };
            if value == input.largest && input.largest.bit_len() == MAX_BITS {
                return "at a huge amount".to_owned();
            }
            named(value).map_or_else(|| format!("at {digits}"), |it| format!("at {digits} (`{}`)", it.text))
        };
        let succeeds = Vec::from_iter(passing.iter().map(|value| text(*value))).join(" and ");
        let reverts = String::from_iter(failing.iter().map(|(inside, outside, run)| {
            let moment = match named(*outside) {
                None if !outside.is_zero() && outside > inside => format!("at {} + 1", number(*inside)),
                None if !outside.is_zero() => format!("at {} − 1", number(*inside)),
                _ => text(*outside),
            };
            format!(", reverts {moment}{}", names.reason(run))
        }));
        parts.push(format!("`{}` succeeds {succeeds}{reverts}", input.name));
        conditions
            .extend(failing.iter().filter_map(|(inside, outside, _)| condition(&input, [*inside, *outside], named)));
    }
    (!parts.is_empty())
        .then(|| Fact::new(Topic::Limits, parts.join("; "), runs).stating("reverts_if", " || ", conditions))
}

/// The condition under which the call reverts beyond a limit, if the limit is zero or has a name.
fn condition(input: &Input, [inside, outside]: [U256; 2], named: impl Fn(U256) -> Option<Named>) -> Option<String> {
    let beyond = if outside > inside { ">" } else { "<" };
    match (named(inside), named(outside)) {
        _ if input.name.contains(' ') => None,
        (Some(limit), _) => Some(format!("{} {beyond} {}", input.name, limit.code?)),
        (_, Some(limit)) => Some(format!("{} {beyond}= {}", input.name, limit.code?)),
        _ => outside.is_zero().then(|| format!("{} == 0", input.name)),
    }
}

/// Finds the results that are in proportion to an amount of the example, and adds one to that amount.
pub(super) fn rounds(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let calls = &replayer.reader.harness.calls;
    let mut amounts = Vec::new();
    for call in example.sequence.transactions.iter().rev() {
        for (field, value) in call.words(calls) {
            if is_amount(replayer.reader.harness, call, &field)
                && value >= U256::from(MIN_DIVIDED)
                && !amounts.contains(&value)
            {
                amounts.push(value);
            }
        }
    }
    amounts.into_iter().take(2 * MAX_INPUTS).find_map(|value| rounds_with(replayer, example, value))
}

fn is_amount(harness: &Harness, call: &Transaction, field: &Field) -> bool {
    *field == Field::Value || matches!(field.leaf(harness.calls.function(call.call)), Some(Type::Uint(_)))
}

fn rounds_with(replayer: &mut Replayer<'_>, example: &Run, value: U256) -> Option<Fact> {
    let harness = replayer.reader.harness;
    let mut first_success = |others: [U256; 2]| {
        others.into_iter().find_map(|other| {
            let mut sequence = example.sequence.clone();
            for call in &mut sequence.transactions {
                let original = call.clone();
                call.replace_words(&harness.calls, |field, word| {
                    (word == value && is_amount(harness, &original, field)).then_some(other)
                });
            }
            Some((other, replayer.run(sequence).filter(Run::succeeded)?))
        })
    };
    let (scaled, scaled_run) = first_success([value.checked_add(value)?, value >> 1])?;
    let (odd, odd_run) = first_success([value + U256::ONE, value - U256::ONE])?;

    let [round, at_scale, at_odd] =
        [example, &scaled_run, &odd_run].map(|run| changes(Names { reader: &replayer.reader, run }));
    let rounded = round.iter().filter_map(|(label, change)| {
        let [scaled_change, odd_change] =
            [&at_scale, &at_odd].map(|all| all.iter().find(|it| it.0 == *label).map(|it| magnitude(it.1)));
        let is_proportional = magnitude(*change).checked_mul(scaled)? == scaled_change?.checked_mul(value)?;
        let (floor, remainder) = magnitude(*change).checked_mul(odd)?.div_rem(value);
        match odd_change?.checked_sub(floor).filter(|_| is_proportional && !remainder.is_zero())?.saturating_to::<u8>()
        {
            0 => Some(format!("{label} down")),
            1 => Some(format!("{label} up")),
            _ => None,
        }
    });
    let rounded = Vec::from_iter(rounded);
    let step = if odd > value { "more" } else { "less" };
    let text = format!("{}, seen with one {step} than {}", first_of(rounded.clone(), MAX_ROUNDED), number(value));
    (!rounded.is_empty()).then(|| Fact::new(Topic::Rounds, text, vec![odd_run.shown(), example.shown()]))
}
