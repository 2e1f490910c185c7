//! [`Mutations`] learns which arguments of a successful call make it revert when mutated, such as a market id, and
//! mutates those less often.

use bellwether_world::input::{CallId, Field, Generator, Transaction};
use rand::{Rng, RngExt};
use std::collections::BTreeMap;

/// The maximum number of mutations drawn for one call. Heuristic.
const DRAWS: usize = 6;
/// The most fields that are tracked. Heuristic.
const MAX_FIELDS: usize = 4096;

/// For each field of each function, how many mutations were run and how many of them succeeded.
#[derive(Default)]
pub(crate) struct Mutations(BTreeMap<(CallId, Field), (u32, u32)>);

impl Mutations {
    /// Mutates a call that succeeds. A field is accepted about as often as its mutations have succeeded.
    pub(crate) fn mutate(&self, generator: &Generator, rng: &mut impl Rng, call: &mut Transaction) -> Option<Field> {
        for _ in 1..DRAWS {
            let mut mutant = call.clone();
            let field = generator.mutate_transaction(rng, &mut mutant);
            let known = field.clone().and_then(|field| self.0.get(&(call.call, field)));
            if known.is_none_or(|(run, succeeded)| rng.random_range(0..run + 8) < succeeded + 8) {
                *call = mutant;
                return field;
            }
        }
        generator.mutate_transaction(rng, call)
    }

    /// Records whether a mutated call succeeded.
    pub(crate) fn count(&mut self, call: CallId, field: Field, has_succeeded: bool) {
        if self.0.len() >= MAX_FIELDS {
            self.0.clear();
        }
        let (run, succeeded) = self.0.entry((call, field)).or_default();
        (*run, *succeeded) = (*run + 1, *succeeded + u32::from(has_succeeded));
        if *run >= 1 << 10 {
            (*run, *succeeded) = (*run / 2, *succeeded / 2);
        }
    }
}
