//! [`Histories`] samples a function again once another function has changed the state before it. A rule may break only
//! then, on the same path: a vault rounds only after a yield.

use alloy_primitives::map::HashMap;
use bellwether_search::corpus::State;
use bellwether_world::input::CallId;

/// The most samples of one function after another. Heuristic.
const MAX_SAMPLES: u8 = 3;
/// The initial budget, in runs. Heuristic.
const FREE_RUNS: u64 = 500;

#[derive(Default)]
pub(crate) struct Histories {
    /// The number of samples, by the function and an earlier one.
    samples: HashMap<(CallId, CallId), u8>,
    /// The runs that those samples took.
    pub(crate) spent: u64,
}

impl Histories {
    /// Whether to sample a call on this state, when `earned` runs have been added to the budget.
    pub(crate) fn admit(&mut self, state: &State, call: CallId, earned: u64) -> bool {
        let most = self.most_samples(earned);
        if most == 0 {
            return false;
        }
        let mut new = Vec::new();
        for after in state.ancestors() {
            if let Some((before, earlier)) = &after.from
                && !new.contains(&earlier.call)
                && self.samples.get(&(call, earlier.call)).is_none_or(|sample| *sample < most)
                && !before.snapshot.changes(&after.snapshot).is_empty()
            {
                new.push(earlier.call);
                *self.samples.entry((call, earlier.call)).or_default() += 1;
            }
        }
        !new.is_empty()
    }

    /// Half of the budget is kept for first samples, so that frequent histories cannot crowd out a rare one.
    fn most_samples(&self, earned: u64) -> u8 {
        let budget = FREE_RUNS + earned;
        if self.spent < budget / 2 { MAX_SAMPLES } else { u8::from(self.spent < budget) }
    }
}
