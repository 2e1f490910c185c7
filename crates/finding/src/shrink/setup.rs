//! The passes that remove the steps of a setup and lower their arguments.

use super::attempt::{Attempt, Toward};
use alloy_primitives::{Address, U256};
use bellwether_world::input::{Field, Sequence, Setup, SetupStep, Type, Value, set_word, words};
use std::collections::BTreeSet;

/// Above this many steps, setup steps are removed in batches. Heuristic.
const FEW_STEPS: usize = 8;

impl Attempt<'_> {
    /// Removes all instances of a large world that no call reaches. It runs first, since every later pass replays the
    /// setup.
    pub(super) fn drop_unused_instances(&mut self) {
        let steps = self.best.setup.steps();
        if steps.len() <= FEW_STEPS {
            return;
        }
        let mut executor = self.harness.executor();
        executor.set_detailed(true);
        let mut reached: Vec<BTreeSet<Address>> = Vec::new();
        self.harness.run(&mut executor, &self.best, |step| {
            let calls = step.executor.observation().calls.nodes().iter();
            reached.push(calls.flat_map(|call| [call.target, call.code]).collect());
        });
        let calls = &self.harness.calls;
        let address = |step: &SetupStep| match step {
            SetupStep::Deploy(deployment) => calls.instance(deployment.instance).address,
            SetupStep::Call(call) => call.at.unwrap_or_else(|| calls.instance(call.call.target).address),
        };
        let mut used: BTreeSet<Address> = reached.iter().skip(steps.len()).flatten().copied().collect();
        used.insert(calls.main().address);
        // Keep the instances that the setup steps of used instances reach.
        loop {
            let before = used.len();
            for (step, reached) in steps.iter().zip(&reached) {
                if used.contains(&address(step)) {
                    used.extend(reached);
                }
            }
            if used.len() == before {
                break;
            }
        }
        let kept = steps.iter().filter(|step| used.contains(&address(step))).cloned().collect();
        if let Some(setup) = Setup::new(kept) {
            self.keep(Sequence { setup, ..self.best.clone() });
        }
    }

    pub(super) fn simplify_setup(&mut self) {
        // A failure usually needs few instances of a large world.
        let mut size = self.best.setup.steps().len() / FEW_STEPS;
        while size > 1 {
            self.drop_steps(size);
            size /= 2;
        }
        self.drop_steps(1);
        for nth in 0..self.best.setup.deployments().count() {
            self.simplify_deployment(nth);
            self.shift_arguments(nth);
        }
        for at in 0..self.best.setup.steps().len() {
            self.simplify_setup_call(at);
        }
    }

    /// Removes runs of steps of the setup, the last first.
    fn drop_steps(&mut self, size: usize) {
        let mut end = self.best.setup.steps().len();
        while end > 0 {
            let start = end.saturating_sub(size);
            if let Some(setup) = self.best.setup.without(start..end) {
                self.keep(Sequence { setup, ..self.best.clone() });
            }
            end = start;
        }
    }

    /// Lowers the words of a call of the setup.
    fn simplify_setup_call(&mut self, at: usize) {
        let Some(call) = self.best.setup.call(at) else { return };
        let calls = self.harness.calls.clone();
        let function = calls.function(call.call);
        for (field, _) in call.words(&calls) {
            let Field::Argument { index, position } = &field else { continue };
            let Some(input) = function.inputs.get(usize::from(*index)) else { continue };
            if input.ty.leaf(&position.path).is_some_and(Type::is_contract) {
                continue;
            }
            self.descend(
                Toward::of(&input.ty, position),
                |best| best.setup.call(at).and_then(|call| call.word(&field)),
                |best, word| best.setup.call_mut(at).is_some_and(|call| call.set_word(function, &field, word)),
            );
        }
    }

    /// Lowers a constructor's numbers by the least of them, for a failure that depends on their differences.
    fn shift_arguments(&mut self, nth: usize) {
        let mut candidate = self.best.clone();
        let arguments =
            candidate.setup.deployments_mut().nth(nth).into_iter().flat_map(|deployment| &mut deployment.arguments);
        let numbers = Vec::from_iter(arguments.filter_map(|argument| match argument {
            Value::Uint(number, _) if !number.is_zero() => Some(number),
            _ => None,
        }));
        let least = numbers.iter().map(|number| **number).min().unwrap_or_default();
        for number in numbers {
            *number -= least;
        }
        self.keep(candidate);
    }

    /// Simplifies one deployment of the setup.
    fn simplify_deployment(&mut self, nth: usize) {
        const THERE: &str = "no deployment of a setup goes while it is made simple";
        let read = |best: &Sequence| best.setup.deployments().nth(nth).expect(THERE).clone();
        let mut candidate = self.best.clone();
        candidate.setup.deployments_mut().nth(nth).expect(THERE).value = U256::ZERO;
        self.keep(candidate);
        let deployment = read(&self.best);
        let parameters = self.harness.calls.instance(deployment.instance).interface.constructor.inputs.clone();
        for (index, (parameter, value)) in parameters.iter().zip(&deployment.arguments).enumerate() {
            for (position, _) in words(value, &parameter.ty) {
                if parameter.ty.leaf(&position.path).is_some_and(Type::is_contract) {
                    continue;
                }
                let shape = Toward::of(&parameter.ty, &position);
                self.descend(
                    shape,
                    |best| bellwether_world::input::words::word(&read(best).arguments[index], &position),
                    |best, word| {
                        let deployment = best.setup.deployments_mut().nth(nth).expect(THERE);
                        set_word(&mut deployment.arguments[index], &parameter.ty, &position, word)
                    },
                );
            }
        }
    }
}
