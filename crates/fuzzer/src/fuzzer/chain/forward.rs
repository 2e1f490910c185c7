//! Makes a call through a sequence that forwards one, such as a proposal from its submission to its execution. Only this
//! reaches a function that is reserved for the contract itself or for its timelock.

use super::model::Chain;
use crate::fuzzer::{context::Context, feedbacks::Feedbacks, pick};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, CallTable, Field, Parameter, Transaction, Type, Value, forwarding_parameters},
    world::{
        World,
        repair::{Path, repeat_as},
    },
};
use rand::{RngExt, seq::IteratorRandom};

/// The examples among which one with many forwarding steps is sought. Heuristic.
const DRAWS: usize = 8;

impl Chain<'_, '_> {
    /// Moves to a sequence that forwards a call, and repeats it with `inner`. `None` if no function forwards one.
    pub(crate) fn forward(&mut self, inner: &Transaction) -> Option<()> {
        let last = self.move_to_forwarder()?;
        let calls = &self.cx.generator.calls;
        self.replace_forwarded_call(&last, calls.instance(inner.call.target).address, &inner.calldata(calls))
    }

    /// Repeats the chain's steps and then `last`, with another target and calldata in each call that takes those.
    /// `None` if none does.
    pub(crate) fn replace_forwarded_call(
        &mut self,
        last: &Transaction,
        target: Address,
        calldata: &[u8],
    ) -> Option<()> {
        let calls = self.cx.generator.calls.clone();
        let steps = self.state.steps();
        let first =
            steps.iter().map(|(_, step)| &step.call).chain([last]).position(|call| forwards(&calls, call.call))?;
        self.keeps_delays = true;
        for step in self.rewind_by(steps.len() - first) {
            let mut call = self.call_of(&step);
            let pinned = self.set_forwarded_call(&mut call, target, calldata);
            repeat_as(self, &step, call, &Path::default(), &pinned);
        }
        let mut last = self.renaming.apply(last, &self.cx.generator, &self.cx.feedbacks.guards);
        let pinned = self.set_forwarded_call(&mut last, target, calldata);
        self.achieve(last, &Path::default(), &pinned, 1);
        Some(())
    }

    /// Moves to the state before a call that may forward one, and returns that call. It takes the calldata itself, or
    /// depends on steps that do.
    fn move_to_forwarder(&mut self) -> Option<Transaction> {
        let Context { generator, feedbacks: Feedbacks { examples, successes, .. }, rng, .. } = &mut *self.cx;
        let calls = &generator.calls;
        let function = calls.state_changing().iter().copied().filter(|call| forwards(calls, *call)).choose(rng)?;
        if rng.random() {
            let drawn = (0..DRAWS).filter_map(|_| examples.any(|call| call.target == function.target, rng));
            let dependent =
                drawn.filter(|example| example.step.causes().iter().any(|cause| forwards(calls, cause.call.call)));
            if let Some(example) = dependent.max_by_key(|example| example.step.causes().len()) {
                self.state = example.before;
                return Some(example.step.call.clone());
            }
        }
        let Some(entry) = successes.example_of(function, rng) else {
            return Some(generator.modest_call(function, World::owner()));
        };
        self.state = entry.state.clone();
        Some(pick::again(entry.transaction.clone(), &mut self.cx.rng))
    }

    /// Sets the call that `outer` forwards, without ether and without a textual signature. Returns the fields that hold it.
    fn set_forwarded_call(&mut self, outer: &mut Transaction, target: Address, calldata: &[u8]) -> Vec<Field> {
        let Context { generator, rng, .. } = &mut *self.cx;
        let Some([first, last]) = forwarded_parameters(&generator.calls, outer.call) else { return Vec::new() };
        for index in first..=last {
            generator.resize_arrays(rng, outer, index, 1);
            let item = match &mut outer.arguments[index] {
                Value::Array(items) => items.first_mut(),
                single => Some(single),
            };
            match item {
                Some(Value::Address(address)) => *address = target,
                Some(Value::Bytes(bytes)) => *bytes = calldata.to_vec(),
                Some(Value::Uint(amount, _)) => *amount = U256::ZERO,
                Some(Value::String(signature)) => signature.clear(),
                _ => {}
            }
        }
        // A small number after the calldata may choose `delegatecall`.
        for argument in &mut outer.arguments[last..] {
            if let Value::Uint(kind, 8) = argument
                && *kind == U256::ONE
            {
                *kind = U256::ZERO;
            }
        }
        let fields = outer.words(&generator.calls).into_iter().map(|(field, _)| field);
        fields.filter(|field| matches!(field, Field::Argument { index, .. } if usize::from(*index) == first)).collect()
    }
}

fn forwards(calls: &CallTable, function: CallId) -> bool {
    forwarded_parameters(calls, function).is_some()
}

/// The indices of a function's target and calldata, each of which may be an array.
fn forwarded_parameters(calls: &CallTable, function: CallId) -> Option<[usize; 2]> {
    let items = calls.function(function).inputs.iter().map(|input| match &input.ty {
        Type::Array(item) => Parameter { ty: (**item).clone(), name: input.name.clone() },
        _ => input.clone(),
    });
    forwarding_parameters(&Vec::from_iter(items))
}
