//! The pass that removes setup steps replayed from a test. Arguments are not shrunk, since other values could create a
//! state that the test never had.

use super::attempt::Attempt;
use bellwether_world::input::{Sequence, Setup, SetupStep};

impl Attempt<'_> {
    pub(super) fn drop_test_steps(&mut self) {
        let harness = self.harness;
        let all = harness.test_steps(&self.best.setup).to_vec();
        let Some(mark) = all.iter().rfind(|step| harness.is_mark(step)).cloned() else { return };
        let planned = self.best.setup.steps()[..self.best.setup.steps().len() - all.len()].to_vec();
        let mut steps = Vec::from_iter(all.into_iter().filter(|step| !harness.is_mark(step)));
        let keeps = |attempt: &mut Self, steps: &[SetupStep]| {
            let mark = steps.first().map(|_| mark.clone());
            let setup = Setup::new([&planned, mark.as_slice(), steps].concat());
            setup.is_some_and(|setup| attempt.keep(Sequence { setup, ..attempt.best.clone() }))
        };
        keeps(self, &steps);
        let mut size = steps.len();
        while size > 0 {
            let mut end = steps.len();
            while end > 0 {
                let start = end.saturating_sub(size);
                let shorter = [&steps[..start], &steps[end..]].concat();
                if keeps(self, &shorter) {
                    steps = shorter;
                }
                end = start;
            }
            size /= 2;
        }
        // Turn the calls after the last test-only step into ordinary transactions.
        let is_ordinary = |step: &&SetupStep| matches!(step, SetupStep::Call(it) if harness.cheat_step(it.call).is_none() && !harness.is_called(it.sender));
        let (before, calls) = steps.split_at(steps.len() - steps.iter().rev().take_while(is_ordinary).count());
        let mark = before.first().map(|_| mark.clone());
        let calls = calls.iter().filter_map(|step| if let SetupStep::Call(call) = step { Some(call) } else { None });
        let transactions = calls.chain(&self.best.transactions).cloned().collect();
        if let Some(setup) = Setup::new([&planned, mark.as_slice(), before].concat()) {
            self.keep(Sequence { setup, transactions });
        }
    }
}
