//! A [`Trace`] runs consecutive steps with their numeric arguments as symbolic inputs of one formula, and solves for a
//! branch of the last step.

use crate::{
    evm::{Branch, CallTarget, Edge, Executor, Message, Shadow, Snapshot, formula::Condition},
    harness::{Action, Harness},
    input::{Field, Transaction, Type, encode::encode},
    solve::{MAX_INPUTS, propagate},
};
use alloy_primitives::U256;
use rand::{Rng, seq::IndexedRandom};

/// The maximum number of symbolic inputs per step. Heuristic.
const STEP_INPUTS: usize = 16;
/// The bits of the largest `msg.value` that an account can pay.
const VALUE_BITS: usize = 80;

#[derive(Debug, Default)]
pub(crate) struct Trace {
    shadow: Box<Shadow>,
    /// The step and field of each input.
    inputs: Vec<(usize, Field)>,
}

impl Trace {
    /// Runs an action. If `words` gives its step index and transaction, that transaction's numeric fields become
    /// symbolic inputs.
    pub(crate) fn run(
        &mut self,
        harness: &Harness,
        executor: &mut Executor,
        state: &Snapshot,
        action: Action<'_>,
        words: Option<(usize, &Transaction)>,
    ) {
        let call = harness.call(action, state.moment());
        let (CallTarget::Account(_, data) | CallTarget::Create(_, data)) = &call.target;
        let message = words.map(|(step, words)| self.declare(harness, step, words, data.len()));
        self.shadow.begin(message.unwrap_or_default());
        self.shadow = executor.trace(state, &call, std::mem::take(&mut self.shadow));
    }

    /// The words to set so that the last step takes `edge`, or passes `vm.assume` if there is no edge.
    pub(crate) fn solve(
        &self,
        branches: &[Branch],
        edge: Option<Edge>,
        rng: &mut impl Rng,
        work: usize,
    ) -> Option<Vec<(usize, &Field, U256)>> {
        let mut conditions = self.shadow.formula.conditions.clone();
        if let Some(edge) = edge {
            let misses = |it: Condition| {
                it.branch.and_then(|at| branches.get(at)).is_some_and(|it| Edge::of(it).other() == edge)
            };
            let at = *Vec::from_iter((0..conditions.len()).filter(|at| misses(conditions[*at]))).choose(rng)?;
            conditions.truncate(at + 1);
            conditions[at].holds ^= true;
        }
        let solved = propagate(&self.shadow.formula, &conditions, rng, work).filter(|it| !it.is_empty())?;
        Some(solved.into_iter().map(|(index, word)| (self.inputs[index].0, &self.inputs[index].1, word)).collect())
    }

    fn declare(&mut self, harness: &Harness, step: usize, call: &Transaction, length: usize) -> Message {
        let (function, mut message) = (harness.calls.function(call.call), Message::default());
        let encoded = |call: &Transaction| {
            let mut bytes = Vec::new();
            encode(&call.arguments, &mut bytes);
            bytes
        };
        let original = encoded(call);
        let numbers = call.words(&harness.calls).into_iter().filter_map(|(field, word)| match field.leaf(function) {
            Some(Type::Uint(bits)) => Some((field, word, *bits)),
            Some(Type::Int(_) | Type::FixedBytes(32)) => Some((field, word, 256)),
            Some(Type::Bool) => Some((field, word, 1)),
            _ => (field == Field::Value).then_some((field, word, VALUE_BITS)),
        });
        for (field, word, bits) in numbers.take(STEP_INPUTS.min(MAX_INPUTS - self.inputs.len())) {
            let node = self.shadow.formula.input(self.inputs.len(), word, bits);
            // Find the argument's calldata offset: flipping its lowest bit changes the last byte of its word.
            let mut changed = call.clone();
            changed.set_word(function, &field, word ^ U256::ONE);
            if field == Field::Value {
                message.value = Some(node);
            } else if let Some(last) = encoded(&changed).iter().zip(&original).position(|(a, b)| a != b) {
                message.data.insert(length - original.len() + last - 31, node);
            }
            self.inputs.push((step, field));
        }
        message
    }
}
