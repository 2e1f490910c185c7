//! A test is a list of [`Line`]s: statements of the project's tests, and calls that none of those makes.

use super::recorded::{Known, Quote, Suite, Test};
use bellwether_world::{
    harness::Harness,
    input::{CallId, EnvStep, InstanceId, Sequence, Setup, SetupStep, Transaction, Value},
    world::{foundry::CheatStep, is_actor},
};
use std::{collections::BTreeSet, sync::Arc};

#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "the search copies lines, and a box would cost an allocation each")]
pub(crate) enum Line {
    Kept(Arc<Quote>),
    Added(Transaction),
}

impl Line {
    pub(crate) fn calls(&self) -> &[Transaction] {
        match self {
            Self::Kept(quote) => &quote.calls,
            Self::Added(call) => std::slice::from_ref(call),
        }
    }

    pub(super) fn is(&self, quote: &Quote) -> bool {
        matches!(self, Self::Kept(own) if own.is_like(quote))
    }

    /// The function of its last call, unless that is a cheatcode.
    pub(super) fn function(&self, world: &Harness) -> Option<CallId> {
        Some(self.calls().last()?.call).filter(|call| world.cheat_step(*call).is_none())
    }
}

/// Whether the statements that something needs are among these lines, or can be added.
pub(super) fn can_provide(lines: &[Line], needs: &[Arc<Quote>]) -> bool {
    needs.iter().all(|need| has(lines, need) || need.is_pure() && !redeclares(lines, need))
}

fn has(lines: &[Line], quote: &Quote) -> bool {
    lines.iter().any(|line| matches!(line, Line::Kept(own) if own.text == quote.text))
}

fn redeclares(lines: &[Line], quote: &Quote) -> bool {
    let declared = |line: &Line| match line {
        Line::Kept(own) => own.declares.iter().any(|(name, _)| quote.declares.iter().any(|(other, _)| name == other)),
        Line::Added(_) => false,
    };
    lines.iter().any(declared)
}

/// The expression of the tests for an argument that follows some lines.
fn known<'s>(suite: &'s Suite, lines: &[Line], value: &Value, parameter: &str) -> Option<&'s Known> {
    let usable =
        suite.known.iter().filter(|known| known.stands_for(value, parameter) && can_provide(lines, &known.needs));
    usable.min_by_key(|known| known.needs.iter().filter(|need| !has(lines, need)).count())
}

/// The values of an added call, with the names of their parameters.
fn values<'c>(world: &'c Harness, call: &'c Transaction) -> impl Iterator<Item = (Value, &'c str)> {
    let inputs = world.calls.function(call.call).inputs.iter().map(|input| input.name.as_str());
    call.arguments.iter().cloned().zip(inputs).chain([(Value::Address(call.sender), "")])
}

/// The lines with the declarations that they need. `None` if a statement lacks an earlier one, or declares a name again.
pub(super) fn completed(suite: &Suite, lines: &[Line]) -> Option<Vec<Line>> {
    let mut all = Vec::new();
    for line in lines {
        let needs = match line {
            Line::Kept(quote) if quote.is_modifiers && !all.is_empty() || !can_provide(&all, &quote.needs) => {
                return None;
            }
            Line::Kept(quote) => quote.needs.clone(),
            Line::Added(call) => {
                let used = values(&suite.world, call).filter_map(|(value, name)| known(suite, &all, &value, name));
                used.flat_map(|known| known.needs.clone()).collect()
            }
        };
        for need in needs {
            if !has(&all, &need) && !redeclares(&all, &need) {
                all.push(Line::Kept(need));
            }
        }
        if matches!(line, Line::Kept(quote) if redeclares(&all, quote)) {
            return None;
        }
        all.push(line.clone());
    }
    Some(all)
}

/// Lines that make exactly these calls, with a statement of the tests wherever one does.
pub(super) fn quoting(suite: &Suite, calls: &[Transaction]) -> Vec<Line> {
    let quotes = Vec::from_iter(suite.tests.iter().flat_map(|test| &test.quotes).cloned().map(Line::Kept));
    let waits = Vec::from_iter(quotes.iter().filter(|line| line.calls().is_empty()).map(|wait| vec![wait.clone()]));
    let now = suite.start.moment().timestamp;
    let mut lines = Vec::new();
    while let Some(next) = calls.get(transactions(&lines, now).len()) {
        let own = quotes.iter().filter(|line| line.calls().first().is_some_and(|first| first.call == next.call));
        let longer = own.flat_map(|line| {
            std::iter::once(&Vec::new())
                .chain(&waits)
                .map(|wait| [&lines[..], wait, std::slice::from_ref(line)].concat())
                .collect::<Vec<_>>()
        });
        let fitting =
            longer.filter(|longer| calls.starts_with(&transactions(longer, now)) && completed(suite, longer).is_some());
        let has_no_wait_left =
            |longer: &Vec<Line>| matches!(longer.last(), Some(Line::Kept(last)) if last.wait == EnvStep::default());
        let best = fitting.filter(has_no_wait_left).max_by_key(|longer| transactions(longer, now).len());
        lines = best.unwrap_or_else(|| [lines.clone(), vec![Line::Added(next.clone())]].concat());
    }
    lines
}

/// The transactions of some lines. A wait goes to the next one.
pub(crate) fn transactions(lines: &[Line], mut now: u64) -> Vec<Transaction> {
    let mut calls = Vec::new();
    let mut wait = EnvStep::default();
    let sum = |one: EnvStep, other: EnvStep| EnvStep {
        seconds: one.seconds.saturating_add(other.seconds),
        blocks: one.blocks.saturating_add(other.blocks),
        ..other
    };
    for line in lines {
        for call in line.calls() {
            let env = sum(std::mem::take(&mut wait), call.env);
            now = now.saturating_add(env.seconds);
            calls.push(Transaction { env, ..call.clone() });
        }
        if let Line::Kept(quote) = line {
            wait = sum(wait, quote.wait);
            wait.seconds = quote.warps_to.map_or(wait.seconds, |time| time.saturating_sub(now));
        }
    }
    calls
}

/// The sequence of some lines. A step that only a test can make is a part of the setup, with all before it. So are the first
/// calls of tokens, which fund the accounts.
pub(super) fn sequence(suite: &Suite, lines: &[Line]) -> Option<Sequence> {
    let world = &suite.world;
    let mut calls = transactions(lines, suite.start.moment().timestamp);
    let is_cheat = |call: &Transaction| {
        world.cheat_step(call.call).is_some()
            || !world.can_send(call.sender, &suite.start) && !world.is_sent_by_contract(call)
    };
    let is_of_token = |call: &&Transaction| {
        call.call.target != InstanceId::MAIN && world.calls.instance(call.call.target).interface.is_token()
    };
    let funding = calls.iter().take_while(is_of_token).count().min(calls.len().saturating_sub(1));
    let transactions = calls.split_off(calls.iter().rposition(is_cheat).map_or(0, |at| at + 1).max(funding));
    let setup =
        Setup::new(suite.setup.steps().iter().cloned().chain(calls.into_iter().map(SetupStep::Call)).collect())?;
    (!transactions.is_empty()).then_some(Sequence { setup, transactions })
}

/// How far some lines are from a test that a maintainer would write. Lower is better.
pub(super) fn cost(suite: &Suite, lines: &[Line]) -> usize {
    let world = &suite.world;
    let of_line = |(at, line): (usize, &Line)| match line {
        Line::Kept(_) => 4,
        Line::Added(call) if world.cheat_step(call.call) == Some(CheatStep::Deal) => 5,
        Line::Added(call) => {
            let of_value = |(value, name): (Value, &str)| match &value {
                _ if known(suite, &lines[..at], &value, name).is_some() => 0,
                Value::Address(account) if *account == world.test_address() || suite.start.has_code(*account) => 0,
                Value::Address(account) => {
                    if is_actor(*account) {
                        3
                    } else {
                        2
                    }
                }
                Value::Bool(_) => 0,
                Value::Uint(number, _) => {
                    if number.to_string().trim_end_matches('0').len() <= 2 {
                        1
                    } else {
                        3
                    }
                }
                _ => 4,
            };
            let of_wait = 3 * usize::from(call.env != EnvStep::default()) + usize::from(call.env.blocks > 0);
            6 + values(world, call).map(of_value).sum::<usize>() + unusual_parts(suite, call) + of_wait
        }
    };
    // A reader compares the test with one other.
    let kept = |test: &Test| {
        BTreeSet::from_iter((0..lines.len()).filter(|at| test.quotes.iter().any(|quote| lines[*at].is(quote))))
    };
    let shared = suite.tests.iter().map(|test| kept(test).len()).max().unwrap_or_default();
    lines.iter().enumerate().map(of_line).sum::<usize>() + lines.len() - shared
}

/// The number of values, the sender among them, that no test has in the same part of a call of the same function.
fn unusual_parts(suite: &Suite, call: &Transaction) -> usize {
    let recorded = suite.quotes.iter().flat_map(|quote| &quote.calls);
    let others = Vec::from_iter(recorded.filter(|other| other.call == call.call));
    let is_usual = |at: usize| {
        let is_own_account = |call: &Transaction| call.arguments[at].as_address() == Some(call.sender);
        others.iter().any(|other| match is_own_account(other) {
            true => is_own_account(call),
            false => other.arguments[at] == call.arguments[at],
        })
    };
    let has_usual_sender = others.iter().any(|other| other.sender == call.sender);
    (0..call.arguments.len()).filter(|at| !is_usual(*at)).count() + usize::from(!has_usual_sender)
}
