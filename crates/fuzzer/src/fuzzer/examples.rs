//! [`Examples`] are the steps from which sequences are built: for each function, one for each effect that it has had, and
//! for each variable, the functions that write it.

use alloy_primitives::{
    Address,
    map::{HashMap, HashSet},
};
use bellwether_evm::evm::spread;
use bellwether_repair::{KnownCall, Place, Variable};
use bellwether_search::corpus::State;
use bellwether_world::input::CallId;
use rand::{
    Rng, RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

/// The most examples of one function. Heuristic.
const MAX_EXAMPLES: usize = 16;
/// The most variables whose writers are kept. Each created contract adds its own. Heuristic.
const MAX_VARIABLES: usize = 4_096;
/// One in this many steps replaces an example with the same effect, although its sequence is no shorter. Heuristic.
const TURNOVER: u32 = 16;

/// A step, with the states before and after it.
#[derive(Clone)]
pub(super) struct Example {
    pub(super) before: Arc<State>,
    pub(super) step: Arc<KnownCall>,
    pub(super) after: Arc<State>,
    /// A hash of its path, and of the direction in which it moved each variable.
    effect: u64,
}

#[derive(Default)]
pub(super) struct Examples {
    by_function: BTreeMap<CallId, Vec<Example>>,
    writers: HashMap<Variable, Vec<CallId>>,
    /// The variables that some step has not only written, but changed.
    changed: HashSet<Variable>,
    /// The storage from which a function computes a variable for a sender, once an example has been traced.
    pub(super) sources: HashMap<(CallId, Address, Variable), Vec<Place>>,
}

impl Example {
    /// The lower, the better to build on.
    fn rank(&self) -> (bool, usize) {
        (self.after.is_impossible, self.after.length)
    }
}

impl Examples {
    /// Considers the step that led to a state. Returns the variables that got a new writer, or their first change.
    pub(super) fn add(&mut self, after: &Arc<State>, rng: &mut impl Rng) -> Vec<Variable> {
        let Some((before, step)) = after.own_step().filter(|(_, step)| step.writes.len() + step.idle_writes.len() > 0)
        else {
            return Vec::new();
        };
        let (function, effect) = (step.call.call, effect(&before, &step, after));
        let examples = self.by_function.entry(function).or_default();
        let example = Example { before, step, after: after.clone(), effect };
        if let Some(known) = examples.iter_mut().find(|known| known.effect == effect) {
            let (new, old) = (example.rank(), known.rank());
            if new < old || new <= (old.0, old.1 + 1) && rng.random_ratio(1, TURNOVER) {
                *known = example;
            }
            return Vec::new();
        }
        let room = MAX_VARIABLES.saturating_sub(self.writers.len());
        let changed = example.step.writes.iter().take(room).map(|place| place.variable);
        let mut new = Vec::from_iter(changed.filter(|variable| self.changed.insert(*variable)));
        for place in example.step.writes.iter().chain(&example.step.idle_writes).take(room) {
            let writers = self.writers.entry(place.variable).or_default();
            if !writers.contains(&function) {
                writers.push(function);
                new.push(place.variable);
            }
        }
        if examples.len() == MAX_EXAMPLES {
            let drawn = [(); 2].map(|()| rng.random_range(0..MAX_EXAMPLES));
            examples.swap_remove(drawn[usize::from(examples[drawn[0]].rank() < examples[drawn[1]].rank())]);
        }
        examples.push(example);
        new
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_function.is_empty()
    }

    pub(super) fn of(&self, function: CallId, rng: &mut impl Rng) -> Option<Example> {
        let drawn = self.by_function.get(&function)?.sample(rng, 3);
        drawn.min_by_key(|example| example.step.writes.is_empty()).cloned()
    }

    /// An example of a function that is `wanted`. Each is as likely as any other, however seldom it succeeds.
    pub(super) fn any(&self, wanted: impl Fn(CallId) -> bool, rng: &mut impl Rng) -> Option<Example> {
        self.of(self.by_function.keys().copied().filter(|function| wanted(*function)).choose(rng)?, rng)
    }

    pub(super) fn has_writer(&self, variable: Variable) -> bool {
        self.writers.contains_key(&variable)
    }

    pub(super) fn has_changed(&self, variable: Variable) -> bool {
        self.changed.contains(&variable)
    }

    pub(super) fn writer_of(&self, variable: Variable, rng: &mut impl Rng) -> Option<Example> {
        let examples = self.by_function.get(self.writers.get(&variable)?.choose(rng)?)?;
        examples.iter().filter(|example| example.step.write_to(variable).is_some()).choose(rng).cloned()
    }

    /// Drops the examples whose states are not among the `kept` pointers.
    pub(super) fn retain(&mut self, kept: &HashSet<usize>) {
        self.by_function.retain(|_, examples| {
            examples.retain(|example| kept.contains(&(Arc::as_ptr(&example.after) as usize)));
            !examples.is_empty()
        });
    }
}

fn effect(before: &State, step: &KnownCall, after: &State) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&step.path, step.call.gas_limit.is_some()).hash(&mut hasher);
    step.writes.iter().fold(hasher.finish(), |hash, place| {
        let (old, new) = (place.value_in(&before.snapshot), place.value_in(&after.snapshot));
        spread(hash ^ place.variable.declaration ^ (2 * u64::from(new.is_zero()) + u64::from(old < new)))
    })
}
