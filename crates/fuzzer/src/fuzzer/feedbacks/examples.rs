//! [`Examples`] are the steps from which sequences are built: for each function, one for each effect that it has had, and
//! for each variable, the functions that write it.

use alloy_primitives::{
    Address,
    map::{HashMap, HashSet},
};
use bellwether_evm::evm::spread;
use bellwether_search::corpus::State;
use bellwether_world::{
    input::{CallId, CallTable, Field, Transaction},
    world::repair::{KnownCall, Place, Variable},
};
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
/// How much likelier a writer is drawn if it changed the variable. Heuristic.
const EFFECT_WEIGHT: u32 = 8;

/// A step, with the states before and after it.
#[derive(Clone)]
pub(crate) struct Example {
    pub(crate) before: Arc<State>,
    pub(crate) step: Arc<KnownCall>,
    pub(crate) after: Arc<State>,
    /// A hash of its path, and of the direction in which it moved each variable.
    effect: u64,
}

#[derive(Default)]
pub(crate) struct Examples {
    by_function: BTreeMap<CallId, Vec<Example>>,
    writers: HashMap<Variable, Vec<CallId>>,
    /// The variables that some step has not only written, but changed.
    changed: HashSet<Variable>,
    changed_by: HashSet<(CallId, Variable)>,
    /// The variables in which some branch needs another value.
    requested: Vec<Variable>,
    /// How often in a row each function has failed as a writer.
    failures: HashMap<CallId, u32>,
    /// How a function writes a variable for a sender, once an example has been traced.
    pub(crate) sources: HashMap<(CallId, Address, Variable), WriteInputs>,
}

/// What decides a write.
#[derive(Clone, Default)]
pub(crate) struct WriteInputs {
    /// The storage from which the word is computed.
    pub(crate) places: Vec<Place>,
    /// The fields that choose the entry.
    pub(crate) keys: Vec<Field>,
}

impl Example {
    /// The lower, the better to build on.
    fn rank(&self) -> (bool, usize) {
        (self.after.is_impossible, self.after.rank())
    }
}

impl Examples {
    /// Considers the step that led to a state. Returns the variables that got a new writer, or their first change.
    pub(crate) fn add(&mut self, after: &Arc<State>, calls: &CallTable, rng: &mut impl Rng) -> Vec<Variable> {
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
        self.changed_by.extend(changed.clone().map(|variable| (function, variable)));
        let mut new = Vec::from_iter(changed.filter(|variable| self.changed.insert(*variable)));
        let is_batch = calls_own_function(&example.step.call, calls);
        for place in example.step.writes.iter().chain(&example.step.idle_writes).take(room) {
            let writers = self.writers.entry(place.variable).or_default();
            if writers.is_empty() || !is_batch && !writers.contains(&function) {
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

    /// The state after each example.
    pub(crate) fn states(&self) -> impl Iterator<Item = &Arc<State>> {
        self.by_function.values().flatten().map(|example| &example.after)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_function.is_empty()
    }

    pub(crate) fn of(&self, function: CallId, rng: &mut impl Rng) -> Option<Example> {
        let drawn = self.by_function.get(&function)?.sample(rng, 3);
        drawn.min_by_key(|example| (example.step.writes.is_empty(), example.after.oddities)).cloned()
    }

    /// An example of a function that is `wanted`. Each is as likely as any other, however seldom it succeeds.
    pub(crate) fn any(&self, wanted: impl Fn(CallId) -> bool, rng: &mut impl Rng) -> Option<Example> {
        self.of(self.by_function.keys().copied().filter(|function| wanted(*function)).choose(rng)?, rng)
    }

    pub(crate) fn request(&mut self, variable: Variable) {
        if self.has_writer(variable) && !self.requested.contains(&variable) {
            self.requested.push(variable);
        }
    }

    /// A writer of a variable that was requested.
    pub(crate) fn requested_writer(&self, rng: &mut impl Rng) -> Option<Example> {
        self.writer_of(*self.requested.choose(rng)?, rng)
    }

    pub(crate) fn has_writer(&self, variable: Variable) -> bool {
        self.writers.contains_key(&variable)
    }

    pub(crate) fn has_changed(&self, variable: Variable) -> bool {
        self.changed.contains(&variable)
    }

    pub(crate) fn is_changed_by(&self, function: CallId, variable: Variable) -> bool {
        self.changed_by.contains(&(function, variable))
    }

    /// A step that writes a variable, mostly one that changed it.
    pub(crate) fn writer_of(&self, variable: Variable, rng: &mut impl Rng) -> Option<Example> {
        let weight = |function: &CallId| {
            self.reliability(*function) * if self.is_changed_by(*function, variable) { EFFECT_WEIGHT } else { 1 }
        };
        self.write_of(*self.writers(variable).choose_weighted(rng, weight).ok()?, variable, rng)
    }

    /// A weight that falls while a writer cannot be repeated, as an initializer never can.
    pub(crate) fn reliability(&self, writer: CallId) -> u32 {
        1 + 256 / (4 + self.failures.get(&writer).copied().unwrap_or(0))
    }

    pub(crate) fn count_write(&mut self, writer: CallId, has_succeeded: bool) {
        let failures = self.failures.entry(writer).or_default();
        *failures = if has_succeeded { 0 } else { (*failures + 1).min(256) };
    }

    pub(crate) fn writers(&self, variable: Variable) -> &[CallId] {
        self.writers.get(&variable).map_or(&[], Vec::as_slice)
    }

    /// Like `writer_of`, for one function.
    pub(crate) fn write_of(&self, function: CallId, variable: Variable, rng: &mut impl Rng) -> Option<Example> {
        let examples = self.by_function.get(&function)?;
        let weight = |example: &Example| {
            if example.step.writes.iter().any(|place| place.variable == variable) {
                EFFECT_WEIGHT
            } else {
                u32::from(example.step.write_to(variable).is_some())
            }
        };
        examples.choose_weighted(rng, weight).ok().cloned()
    }

    /// Drops the examples whose states are not among the `kept` pointers.
    pub(crate) fn retain(&mut self, kept: &HashSet<usize>) {
        self.by_function.retain(|_, examples| {
            examples.retain(|example| kept.contains(&(Arc::as_ptr(&example.after) as usize)));
            !examples.is_empty()
        });
    }
}

/// Whether a call only wraps another one of the same contract, as `multicall` does. It would be a writer of everything.
fn calls_own_function(call: &Transaction, calls: &CallTable) -> bool {
    let mut values =
        call.arguments.iter().flat_map(|argument| argument.as_array().unwrap_or(std::slice::from_ref(argument)));
    values.any(|value| {
        let inner = value.as_bytes().and_then(|data| Transaction::encoded_by(data, calls));
        inner.is_some_and(|inner| inner.call.target == call.call.target)
    })
}

fn effect(before: &State, step: &KnownCall, after: &State) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&step.path, step.call.gas_limit.is_some()).hash(&mut hasher);
    step.writes.iter().fold(hasher.finish(), |hash, place| {
        let (old, new) = (place.value_in(&before.snapshot), place.value_in(&after.snapshot));
        spread(hash ^ place.variable.declaration ^ (2 * u64::from(new.is_zero()) + u64::from(old < new)))
    })
}
