//! When the call of an example succeeds: its wait is varied up to the exact second at which it starts to revert.

use super::{
    effects::MAX_AHEAD,
    model::{Fact, Topic},
    names::{Named, Names},
    replayer::{Replayer, Run},
};
use crate::terms::Sort;
use alloy_primitives::U256;
use bellwether_oracle::experiment::boundary::bisect;
use bellwether_world::input::{EnvStep, Transaction, print::duration};

/// The longest wait that is tried: ten years.
const LONGEST: u64 = 3_650 * EnvStep::DAY;
/// A period that code adds to a time is a multiple of this.
const MINUTE: u64 = 60;
/// A smaller number is more likely an amount than a time. It is in 2001.
const EARLIEST: u64 = 1_000_000_000;

/// Two runs one second apart, of which one succeeds.
struct Boundary {
    earlier: Run,
    later: Run,
}

pub(super) fn when(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let reads = replayer.reader.harness.calls.block_reads;
    let wait = example.last().env.seconds;
    if !(reads.timestamp || reads.number) || !example.has_effect() || !replayer.succeeds(example, waiting(wait)) {
        return None;
    }
    let [opens, closes] = [0, LONGEST.max(wait)].map(|far| boundary(replayer, example, far));
    if opens.is_none() && closes.is_none() && !uses_stored_time(Names { reader: &replayer.reader, run: example }) {
        return None;
    }
    let ends = [(&opens, 0), (&closes, LONGEST)]
        .map(|(found, far)| found.is_none().then(|| replayer.vary(example, waiting(far)))?);

    let names = Names { reader: &replayer.reader, run: example };
    let (mut parts, mut runs, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
    for ((found, end), otherwise) in
        [opens, closes].iter().zip(&ends).zip(["succeeds at once", "still succeeds 10 years later"])
    {
        if let Some(boundary) = found {
            let (text, condition) = boundary.describe(names);
            parts.push(text);
            conditions.extend(condition);
            runs.extend([boundary.earlier.shown(), boundary.later.shown()]);
        } else if let Some(run) = end.as_ref().filter(|run| run.succeeded()) {
            parts.push(otherwise.to_owned());
            runs.push(run.shown());
        }
    }
    runs.sort_by_key(|run| run.succeeds);
    Some(Fact::new(Topic::When, parts.join("; "), runs).stating("reverts_if", " || ", conditions))
}

/// Whether the call reads or clears a number that looks like a time. Only then is it news that it works at any time.
fn uses_stored_time(names: Names<'_>) -> bool {
    let times = U256::from(EARLIEST)..=U256::from(names.run.call.moment.timestamp.saturating_add(MAX_AHEAD));
    names.stored(Sort::Number).any(|number| times.contains(&number.value))
}

fn waiting(seconds: u64) -> impl Fn(&mut Transaction) -> bool {
    move |call| {
        call.env = EnvStep::of_seconds(seconds);
        true
    }
}

/// The boundary between the example's wait and another one, if the call reverts after that.
fn boundary(replayer: &mut Replayer<'_>, example: &Run, far: u64) -> Option<Boundary> {
    if replayer.succeeds(example, waiting(far)) {
        return None;
    }
    let near = U256::from(example.last().env.seconds);
    let (inside, outside) = bisect(near, U256::from(far), |seconds| replayer.succeeds(example, waiting(seconds.to())));
    let [earlier, later] =
        [inside.min(outside), inside.max(outside)].map(|it| replayer.vary(example, waiting(it.to())));
    Some(Boundary { earlier: earlier?, later: later? })
}

impl Boundary {
    /// The boundary in words, and the condition under which the call reverts.
    fn describe(&self, names: Names<'_>) -> (String, Option<String>) {
        let runs = [&self.earlier, &self.later];
        let [timestamps, numbers] = [runs.map(|run| run.call.moment.timestamp), runs.map(|run| run.call.moment.number)];
        let by_time = anchor(names, timestamps, MINUTE).map(|anchor| ("block.timestamp", timestamps, anchor));
        let by_block = || {
            anchor(names, numbers, u64::MAX)
                .filter(|_| numbers[0] != numbers[1])
                .map(|it| ("block.number", numbers, it))
        };
        let (moments, condition) = match by_time.or_else(by_block) {
            Some((clock, [_, later], anchor)) => {
                let (is_at_later, text) = (anchor.value == U256::from(later), &anchor.text);
                let moments = match is_at_later {
                    true => [format!("at `{text}` − 1"), format!("at `{text}`")],
                    false => [format!("at `{text}`"), format!("at `{text}` + 1")],
                };
                let operator = match (self.later.succeeded(), is_at_later) {
                    (true, true) => "<",
                    (true, false) => "<=",
                    (false, true) => ">=",
                    (false, false) => ">",
                };
                (moments, anchor.code.map(|code| format!("{clock} {operator} {code}")))
            }
            None => (runs.map(|run| format!("after a wait of {}", duration(run.last().env.seconds))), None),
        };
        let outcome = |run: &Run, moment: &str| match run.succeeded() {
            true => format!("succeeds {moment}"),
            false => format!("reverts {moment}{}", names.reason(run)),
        };
        (format!("{}, {}", outcome(&self.earlier, &moments[0]), outcome(&self.later, &moments[1])), condition)
    }
}

/// What equals one of two moments: a number that the call has read or was given, a sum of two, or a time plus a round period.
fn anchor(names: Names<'_>, moments: [u64; 2], round: u64) -> Option<Named> {
    let mut numbers = Vec::from_iter(names.stored(Sort::Number).chain(names.given()));
    numbers.retain(|it| !it.value.is_zero() && it.value <= U256::from(moments[1]));
    numbers.sort_by_key(|it| std::cmp::Reverse(it.value));
    let is_moment = |value: U256| moments.map(U256::from).contains(&value);
    let plus = |base: &Named, text: &str, code: Option<&str>, value: U256| Named {
        text: format!("{} + {text}", base.text),
        code: base.code.as_ref().zip(code).map(|(base, code)| format!("{base} + {code}")),
        value: base.value + value,
        is_stored: true,
    };
    if let Some(at) = numbers.iter().position(|it| is_moment(it.value)) {
        return Some(numbers.swap_remove(at));
    }
    let mut sums =
        numbers.iter().enumerate().flat_map(|(at, base)| numbers[at + 1..].iter().map(move |other| (base, other)));
    if let Some((base, other)) = sums.find(|(base, other)| is_moment(base.value + other.value)) {
        return Some(plus(base, &other.text, other.code.as_deref(), other.value));
    }
    // A time that the contract has stored is that of an earlier call.
    let start = U256::from(names.run.before.moment().timestamp);
    numbers.iter().filter(|base| base.value <= start && base.value > start >> 1).find_map(|base| {
        let period =
            moments.iter().map(|moment| moment.saturating_sub(base.value.to())).find(|it| it.is_multiple_of(round))?;
        let literal = if period.is_multiple_of(EnvStep::DAY) {
            format!("{} days", period / EnvStep::DAY)
        } else {
            period.to_string()
        };
        Some(plus(base, &duration(period), Some(&literal), U256::from(period)))
    })
}
