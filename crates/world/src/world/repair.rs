//! Repairs default arguments that a constructor, initializer or factory rejects. Random arguments that pass are usually
//! unrealistic.

use super::{defaults::PERIOD, draft::Draft};
use crate::{evm::START, input::Value};
use alloy_primitives::U256;

/// The most runs for one repair. Heuristic.
const TRIES: usize = 64;
/// Replacements for a larger number, in order: 0.5e18, 0.1e18 and a percentage.
const SMALLER: [u64; 3] = [500_000_000_000_000_000, 100_000_000_000_000_000, 100];

impl Draft<'_> {
    /// Hill-climbs until `attempt` succeeds: changes one number at a time, and keeps each change that executes more
    /// branches.
    pub(super) fn repair<T>(
        &mut self,
        arguments: &[Value],
        mut attempt: impl FnMut(&mut Self, Vec<Value>) -> Option<T>,
    ) -> Option<T> {
        let (mut candidates, mut furthest) = (vec![arguments.to_vec()], 0);
        for _ in 0..TRIES {
            let candidate = candidates.pop().filter(|_| self.has_gas())?;
            if let Some(found) = attempt(self, candidate.clone()) {
                return Some(found);
            }
            if self.branches() > furthest {
                (furthest, candidates) = (self.branches(), neighbours(candidate));
            }
        }
        None
    }
}

/// Variants of the arguments with one number reduced, or one start time delayed by a day. The likeliest come last.
fn neighbours(mut arguments: Vec<Value>) -> Vec<Vec<Value>> {
    let words = Vec::from_iter(numbers(&mut arguments).into_iter().map(|it| *it).enumerate());
    let starts =
        words.iter().filter(|it| it.1 == U256::from(START.timestamp)).map(|it| (it.0, it.1 + U256::from(PERIOD)));
    let smaller = SMALLER
        .map(U256::from)
        .into_iter()
        .flat_map(|to| words.iter().filter(move |it| to < it.1).map(move |it| (it.0, to)));
    let changed = |(at, word): (usize, U256)| {
        let mut changed = arguments.clone();
        *numbers(&mut changed)[at] = word;
        changed
    };
    starts.chain(smaller).rev().map(changed).collect()
}

fn numbers(values: &mut [Value]) -> Vec<&mut U256> {
    let within = values.iter_mut().flat_map(|value| match value {
        Value::Uint(word, _) => vec![word],
        Value::Array(items) | Value::FixedArray(items) | Value::Tuple(items) => numbers(items),
        _ => Vec::new(),
    });
    within.collect()
}
