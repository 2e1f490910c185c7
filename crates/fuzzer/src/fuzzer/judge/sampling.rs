//! [`Sampling`] chooses the transactions that sampled oracles see. Those oracles could experiment on almost any call, so each gets a
//! fixed share of the runs, split between functions and their paths. A short run would then leave most functions unjudged, so the
//! first call with each kind of effect may overdraw that share.
//! [`Experiments`] bounds the cost of it all.

use crate::fuzzer::{
    effort::Effort,
    judge::{
        experiments::{Experiments, Room},
        histories::Histories,
    },
};
use alloy_primitives::map::HashMap;
use bellwether_evm::evm::{Executor, Outcome, Status};
use bellwether_oracle::{
    attack::effects::{is_user, panics, sends_ether},
    experiment::Transfer,
    oracle::{SAMPLED, sampled},
};
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};

/// Each oracle gets one experiment run per this many transactions. Heuristic.
const SHARE: u64 = 64;
/// The number of initial transactions during which the share is four times as large. Heuristic.
const EARLY: u64 = 20_000;
/// The overdraft limit: one run per this many transactions. Heuristic.
const OVERDRAFT: u64 = 4;
/// The overdraft limit for the first call of a kind that moves assets. It is higher, so that frequent calls cannot use it up. Heuristic.
const RESERVE: u64 = 3;
/// A kind of call that was sampled after `n` transactions may overdraw again after `n * AGEING.0 + AGEING.1`.
/// Heuristic.
const AGEING: (u64, u64) = (8, 500);
/// The cost of starting an experiment, in runs. Heuristic.
const OVERHEAD: u64 = 4;
/// The number of buckets for a function's paths. Heuristic.
const PATH_GROUPS: u64 = 8;
/// Divides the share of calls that have no effect. Heuristic.
const IDLE_DIVISOR: u64 = 4;

type PerOracle<T> = [T; SAMPLED];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Effect {
    Panic,
    Nothing,
    /// A call with a callback, whatever its effect. Few attacks start from such a call.
    Callback,
    Storage,
    Assets,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Kind {
    call: CallId,
    is_by_user: bool,
    effect: Effect,
}

/// Calls that share a budget: they have the same kind and path bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct SampleGroup(Kind, u64);

impl SampleGroup {
    /// Tells the kinds of one function's calls apart, on any build.
    pub(crate) fn detail(self) -> u64 {
        2 * self.0.effect as u64 + u64::from(self.0.is_by_user)
    }

    /// The group of the executor's last call. `None` if the call failed without a panic.
    pub(crate) fn of(call: &Transaction, executor: &Executor, outcome: &Outcome) -> Option<Self> {
        let seen = executor.observation();
        let effect = if outcome.status != Status::Success {
            panics(outcome).then_some(Effect::Panic)?
        } else if !call.is_plain() {
            Effect::Callback
        } else {
            let mut changed =
                seen.writes.iter().filter(|write| write.value != executor.before().slot(write.address, write.slot));
            let first = changed.next();
            let moves = !call.value.is_zero()
                || sends_ether(seen)
                || first.is_some_and(|first| {
                    changed.any(|it| it.address != first.address)
                        || Transfer::all(&outcome.logs).any(|it| !it.amount.is_zero())
                });
            if moves { Effect::Assets } else { first.map_or(Effect::Nothing, |_| Effect::Storage) }
        };
        Some(Self(Kind { call: call.call, is_by_user: is_user(call.sender), effect }, seen.edges % PATH_GROUPS))
    }
}

#[derive(Default)]
pub(crate) struct Sampling {
    spent: HashMap<SampleGroup, PerOracle<u64>>,
    /// The transaction count at which each kind of call may overdraw again.
    due: HashMap<Kind, PerOracle<u64>>,
    total: PerOracle<u64>,
    groups: PerOracle<u64>,
    histories: Histories,
}

/// An oracle's share of runs after `clock` transactions.
fn allowed(clock: u64) -> u64 {
    (clock + 3 * clock.min(EARLY)) / SHARE
}

impl Sampling {
    /// Which oracles skip a call of this group, after `clock` transactions.
    pub(crate) fn skipped(
        &self,
        group: SampleGroup,
        effort: Effort,
        clock: u64,
        experiments: &Experiments,
    ) -> PerOracle<bool> {
        let allowed = allowed(clock);
        let [spent, due] = [self.spent.get(&group), self.due.get(&group.0)].map(|it| it.copied().unwrap_or_default());
        let has_effect = matches!(group.0.effect, Effect::Storage | Effect::Assets);
        let share = if has_effect { allowed } else { allowed / IDLE_DIVISOR };
        std::array::from_fn(|at| {
            if effort == Effort::Conformance {
                let checks_conformance = sampled().nth(at).is_some_and(|oracle| oracle.traits().checks_conformance);
                return !checks_conformance || group.0.effect == Effect::Panic || experiments.room(at) == Room::None;
            }
            let is_first = if has_effect { clock >= due[at] } else { due[at] == 0 };
            let is_affordable = self.total[at] < 2 * allowed && spent[at] * self.groups[at] <= share;
            let limit = if group.0.effect == Effect::Assets && due[at] == 0 { RESERVE } else { OVERDRAFT };
            let has_room = || experiments.room(at) >= if due[at] == 0 { Room::ForNew } else { Room::ForAll };
            let is_taken = effort == Effort::AllOracles
                || (is_affordable || is_first && self.total[at] < clock / limit) && has_room();
            !is_taken
                || group.0.effect == Effect::Panic
                    && !sampled().nth(at).is_some_and(|oracle| oracle.traits().samples_panics)
        })
    }

    /// The oracle that takes a skipped call after all, because it has judged that kind only after other functions.
    pub(crate) fn revisit(
        &mut self,
        group: SampleGroup,
        skipped: PerOracle<bool>,
        state: &State,
        clock: u64,
        experiments: &Experiments,
    ) -> Option<usize> {
        let kind = Some(group.0).filter(|it| it.effect == Effect::Assets)?;
        let oracle = sampled()
            .position(|oracle| oracle.traits().checks_conformance)
            .filter(|at| skipped[*at] && experiments.room(*at) != Room::None)?;
        (self.due.get(&kind)?[oracle] > 0 && self.histories.admit(state, kind.call, allowed(clock))).then_some(oracle)
    }

    pub(crate) fn count_revisit(&mut self, runs: u64) {
        self.histories.spent += runs + OVERHEAD;
    }

    pub(crate) fn count(&mut self, group: SampleGroup, oracle: usize, effort: Effort, runs: u64, clock: u64) {
        if matches!(effort, Effort::AllOracles | Effort::Conformance) {
            return;
        }
        let spent = &mut self.spent.entry(group).or_default()[oracle];
        self.groups[oracle] += u64::from(*spent == 0);
        *spent += runs + OVERHEAD;
        self.total[oracle] += runs + OVERHEAD;
        self.due.entry(group.0).or_default()[oracle] = clock.saturating_mul(AGEING.0).saturating_add(AGEING.1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::input::FunctionId;

    #[test]
    fn a_function_is_judged_once_although_another_has_spent_the_share() {
        let [spender, other] = [0, 1].map(|id| {
            SampleGroup(Kind { call: CallId::main(FunctionId(id)), is_by_user: true, effect: Effect::Assets }, 0)
        });
        let (mut sampling, room) = (Sampling::default(), &Experiments::default());
        sampling.count(spender, 0, Effort::Usual, 700, 1_000);
        assert_eq!([spender, other].map(|it| sampling.skipped(it, Effort::Usual, 4_000, room)[0]), [true, false]);
        assert!(sampling.skipped(other, Effort::Usual, 1_000, room)[0], "the overdraft is limited too");
        sampling.count(other, 0, Effort::Usual, 100, 4_000);
        assert!(sampling.skipped(other, Effort::Usual, 5_000, room)[0]);
    }
}
