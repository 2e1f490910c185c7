//! Changes a test at random, as a maintainer tries variations of it: a statement less or more, another argument, or a wait.

use super::{line::Line, search::Search};
use alloy_primitives::U256;
use bellwether_world::input::{Field, Transaction};
use rand::{RngExt, seq::IndexedRandom};
use std::{collections::BTreeMap, ops::RangeInclusive};

/// The most changes of one mutant. Heuristic.
const MAX_CHANGES: usize = 4;
/// The numbers in tests that are taken for durations: an hour to ten years.
const DURATIONS: RangeInclusive<u64> = 3_600..=315_360_000;

#[derive(Clone, Copy)]
enum Tactic {
    Drop,
    Repeat,
    /// Adds a statement of any test.
    Quote,
    /// Adds a call of the finding.
    Transplant,
    /// Gives a part of a call the value that it has in another test.
    OtherValue,
    /// Changes a number a little, so that it no longer divides evenly.
    OtherNumber,
    Wait,
}

/// Each tactic with its weight. Heuristic.
const TACTICS: [(Tactic, u32); 7] = [
    (Tactic::Drop, 1),
    (Tactic::Repeat, 1),
    (Tactic::Quote, 2),
    (Tactic::Transplant, 3),
    (Tactic::OtherValue, 2),
    (Tactic::OtherNumber, 2),
    (Tactic::Wait, 1),
];

impl Search<'_> {
    /// A test with a few changes, if it then shows the finding.
    pub(super) fn mutant(&mut self, model: &[Line]) -> Option<Vec<Line>> {
        if model.is_empty() {
            return None;
        }
        let mut lines = model.to_vec();
        for _ in 0..self.rng.random_range(1..=MAX_CHANGES) {
            let (tactic, _) = *TACTICS.choose_weighted(&mut self.rng, |(_, weight)| *weight).ok()?;
            lines = self.changed(&lines, tactic).unwrap_or(lines);
        }
        self.replayer.up_to_violation(lines)
    }

    /// `None` if the tactic does not apply to the line that is drawn.
    fn changed(&mut self, lines: &[Line], tactic: Tactic) -> Option<Vec<Line>> {
        let (before, rest) = lines.split_at(self.rng.random_range(0..=lines.len()));
        let inserted = |line: Line| Some([before, &[line], rest].concat());
        let replaced = |call: Transaction| Some([before, &[Line::Added(call)], &rest[1..]].concat());
        match tactic {
            Tactic::Drop => Some([before, rest.get(1..)?].concat()),
            Tactic::Repeat => inserted(before.choose(&mut self.rng)?.clone()),
            Tactic::Quote => inserted(Line::Kept(self.quotes(before, |_| true).choose(&mut self.rng)?.clone())),
            Tactic::Transplant => {
                let own = self.own.choose(&mut self.rng)?.clone();
                Some([&self.with_variant(before, &own, &BTreeMap::new()), rest].concat())
            }
            Tactic::OtherValue => {
                let mut call = direct_call(rest.first()?)?;
                self.simpler(before, &call).concat().choose(&mut self.rng)?.apply(&mut call);
                replaced(call)
            }
            Tactic::OtherNumber => {
                let mut call = direct_call(rest.first()?)?;
                let (field, number) = self.numbers(&call).choose(&mut self.rng)?.clone();
                let others = [
                    number.saturating_add(U256::ONE),
                    number.saturating_mul(U256::from(3)),
                    number / U256::from(3),
                    number / U256::from(2),
                ];
                call.set_word(self.world.calls.function(call.call), &field, *others.choose(&mut self.rng)?);
                replaced(call)
            }
            Tactic::Wait => {
                let mut call = direct_call(rest.first()?)?;
                let durations = self.durations();
                let terms = self.rng.random_range(1..=2);
                call.env.seconds = durations.sample(&mut self.rng, terms).sum();
                replaced(call)
            }
        }
    }

    /// The amounts, times and indices in the arguments of a call.
    fn numbers(&self, call: &Transaction) -> Vec<(Field, U256)> {
        let mut words = call.words(&self.world.calls);
        words.retain(|(field, word)| match field {
            Field::Argument { index, .. } => {
                call.arguments[usize::from(*index)].as_address().is_none() && word.bit_len() <= 128
            }
            _ => false,
        });
        words
    }

    /// The waits of the tests and of the finding, and the arguments that look like durations.
    fn durations(&self) -> Vec<u64> {
        let quotes = self.suite.quotes.iter();
        let calls = quotes.clone().flat_map(|quote| &quote.calls).chain(&self.own);
        let arguments = calls.clone().flat_map(|call| self.numbers(call)).map(|(_, word)| word.saturating_to());
        let mut seconds = Vec::from_iter(arguments.filter(|number| DURATIONS.contains(number)));
        seconds.extend(quotes.map(|quote| quote.wait.seconds).chain(calls.map(|call| call.env.seconds)));
        seconds.retain(|seconds| *seconds > 0);
        seconds.sort_unstable();
        seconds.dedup();
        seconds
    }
}

/// The call of a line that does nothing else.
fn direct_call(line: &Line) -> Option<Transaction> {
    match (line, line.calls()) {
        (Line::Kept(quote), _) if quote.call.is_none() || !quote.declares.is_empty() => None,
        (_, [only]) => Some(only.clone()),
        _ => None,
    }
}
