//! [`Functions`] decides how often a walk calls each function. Open checks and functions with effects get equal
//! shares of the calls, and a slow function gets a bounded share of the work.

use crate::{
    fuzzer::{context::Context, goals::open_checks::OpenChecks},
    work::TRANSACTION,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::CallId,
};
use rand::{Rng, RngExt, distr::weighted::WeightedIndex};

/// The weight of a function with a full share.
const FULL: u64 = 1 << 20;
/// The calls after which a function without an effect and without an open check gets `1 / IDLE_DIVISOR` of that. Heuristics.
const TRIAL_CALLS: u64 = 64;
const IDLE_DIVISOR: u64 = 8;
/// In a production contract, a function that no check depends on gets one part in this many of a full share. Heuristic.
const UNCHECKED_DIVISOR: u64 = 4;
/// A function's effect is rare if at most one in this many calls has it. Heuristic.
const RARE: u64 = 3;
/// A walk that leaves out functions keeps one in two to one in this many. Heuristic.
const MAX_SWARM_DIVISOR: u32 = 4;

/// In ascending order.
#[derive(Default)]
pub(super) struct Functions(Vec<Function>);

struct Function {
    call: CallId,
    /// Its weight while it is neither idle nor slow.
    share: u64,
    calls: u64,
    /// The calls that had an effect.
    effects: u64,
    work: u64,
}

/// How often one walk calls each function.
pub(super) struct Weights {
    index: WeightedIndex<u64>,
    /// The work of a call above which a function counts as slow.
    pub(super) affordable: u64,
}

impl Functions {
    /// `checked` are the functions that may evaluate a check of the contract, or write what it reads.
    pub(super) fn of(harness: &Harness, checked: &[CallId]) -> Self {
        let table = &harness.calls;
        let mut functions = Vec::new();
        for &call in table.calls() {
            if table.property(call).is_some() || table.is_created(call.target) || harness.is_test_call(call) {
                continue;
            }
            let is_checked = !walks_handlers(harness) && checked.contains(&call);
            if is_checked || table.can_change_state(call) || harness.is_assertion_test(call) {
                let share = if is_checked || walks_handlers(harness) { FULL } else { FULL / UNCHECKED_DIVISOR };
                functions.push(Function { call, share, calls: 0, effects: 0, work: 0 });
            }
        }
        functions.sort_unstable_by_key(|function| function.call);
        Self(functions)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The weights for a walk. Some walks leave out most functions (swarm testing; Groce et al., ISSTA 2012), since a call that
    /// pauses or empties a protocol keeps the others from building a deep state.
    pub(super) fn weights(&self, cx: &mut Context) -> Weights {
        let mut costs = Vec::from_iter(self.0.iter().map(Function::cost));
        let middle = costs.len() / 2;
        let affordable = *costs.select_nth_unstable(middle).1 * cx.tuning.slow_function_factor;
        let is_swarm = cx.rng.random_ratio(cx.tuning.swarm_percent, 100);
        let divisor = if is_swarm { cx.rng.random_range(2..=MAX_SWARM_DIVISOR) } else { 1 };
        let weights = self.0.iter().map(|function| {
            let weight = function.weight(&cx.goals.frontier.open_checks, affordable);
            // The smaller weights count only if all functions are left out.
            if cx.rng.random_ratio(1, divisor) { weight * FULL } else { weight }
        });
        Weights { index: WeightedIndex::new(weights).expect("there is a function, and no weight is zero"), affordable }
    }

    pub(super) fn pick(&self, weights: &Weights, rng: &mut impl Rng) -> CallId {
        self.0[rng.sample(&weights.index)].call
    }

    /// Counts a call. That of an invariant is ignored.
    pub(super) fn charge(&mut self, call: CallId, work: u64) {
        if let Some(function) = self.get_mut(call) {
            function.calls += 1;
            function.work += work;
        }
    }

    /// Counts an effect, and returns whether those of the function are rare.
    pub(super) fn count_effect(&mut self, call: CallId) -> bool {
        let Some(function) = self.get_mut(call) else { return false };
        function.effects += 1;
        function.calls >= RARE * function.effects
    }

    fn get_mut(&mut self, call: CallId) -> Option<&mut Function> {
        let index = self.0.binary_search_by_key(&call, |function| function.call).ok()?;
        Some(&mut self.0[index])
    }
}

impl Function {
    /// The mean work of a call.
    fn cost(&self) -> u64 {
        (self.work / self.calls.max(1)).max(TRANSACTION)
    }

    /// A function whose calls cost more than `affordable` is called less in proportion.
    fn weight(&self, open_checks: &OpenChecks, affordable: u64) -> u64 {
        let is_idle = self.effects == 0 && self.calls >= TRIAL_CALLS && !open_checks.is_open(self.call);
        let share = if is_idle { self.share / IDLE_DIVISOR } else { self.share };
        (share * affordable / self.cost().max(affordable)).max(1)
    }
}

/// Whether the functions are a harness's handlers, which their author wrote for random arguments.
pub(super) fn walks_handlers(harness: &Harness) -> bool {
    harness.kind() != HarnessKind::Contract && harness.has_fixed_setup() && harness.calls.has_handlers()
}
