//! A [`Rehearsal`] looks for one successful call of each state-changing function of the main instance. Its score ranks candidate
//! worlds, and its sequences seed the fuzzer.
//!
//! The search is a deterministic hill climb. A call that reverts is varied one argument at a time, or preceded by a call that writes a
//! slot that it read, for as long as it gets further. The user's successful calls accumulate, so a withdrawal follows a deposit.

mod arguments;
mod enablers;
mod runner;

pub(super) use enablers::is_grant;

use super::{attempts::Attempts, environment::World, plan::Plan};
use crate::input::{CallId, EnvStep, FunctionKind, Generator, Parameter, SetupStep, Transaction, Type, Value};
use alloy_primitives::U256;
use arguments::{AMOUNTS, USER, default_call, structs, variations};
use bellwether_evm::{code::Programs, evm::Snapshot};
use enablers::Enabler;
use runner::{CallResult, Ran, Runner, Slots};
use std::{collections::BTreeMap, rc::Rc, sync::Arc};

/// Limits on passes over all functions, improvements per call, enablers per improvement, and accumulated calls.
/// Heuristics.
const ROUNDS: usize = 6;
const MAX_CLIMB: usize = 6;
const MAX_ENABLERS: usize = 20;
const MAX_HISTORY: usize = 18;
/// Enough bisection steps to narrow a 128-bit range to about one percent.
const BISECTIONS: usize = 13;

/// The functions that can succeed in a world.
#[derive(Debug, Clone, Default)]
pub(super) struct Rehearsal {
    /// For each such function, a sequence that ends by calling it.
    pub(super) seeds: Vec<Vec<Transaction>>,
    /// Two points for each function that succeeded, or one if it changed nothing.
    pub(super) score: usize,
    /// The highest possible score.
    pub(super) full_score: usize,
    pub(super) attempts: Attempts,
}

impl Rehearsal {
    pub(super) fn of(plan: &Plan, programs: &Arc<Programs>) -> Self {
        let calls = &plan.calls;
        let is_in_setup =
            |call: CallId| plan.setup.steps().iter().any(|it| matches!(it, SetupStep::Call(it) if it.call == call));
        let goals = calls.of_main(calls.state_changing()).iter().copied();
        let goals: Vec<CallId> = goals.filter(|call| calls.function(*call).kind == FunctionKind::Function).collect();
        let full_score = 2 * goals.len();
        let (wired, goals): (Vec<CallId>, Vec<CallId>) = goals.into_iter().partition(|call| is_in_setup(*call));
        let mut search = Search::new(plan, programs);
        let mut found: BTreeMap<CallId, (CallResult, Vec<Transaction>)> = BTreeMap::new();
        let mut seeds = Vec::new();
        for round in 0..ROUNDS {
            let before = search.successes;
            // Wiring may have mistaken `deposit(token, …)` for a setter, so wired functions get one attempt.
            for goal in goals.iter().chain(wired.iter().filter(|_| round == 0)) {
                let known = found.get(goal).map_or(CallResult::Reverted, |(ending, _)| *ending);
                // Before solc 0.8 a division by zero looks like an `assert`, so the search goes on after one.
                if known < CallResult::Effect
                    && let Some(attempt) =
                        search.attempt(*goal).filter(|attempt| attempt.last.ending > known.min(CallResult::NoEffect))
                {
                    let earlier = found.insert(*goal, (attempt.last.ending, search.seed(&attempt)));
                    seeds.extend(earlier.filter(|_| known == CallResult::Asserted).map(|(_, seed)| seed));
                    search.learn(attempt);
                }
            }
            if round == 0 {
                search.allow_transfers();
            } else if search.successes == before {
                break;
            }
        }
        let points =
            goals.iter().filter_map(|goal| found.get(goal)).map(|(it, _)| 1 + usize::from(*it > CallResult::NoEffect));
        let score = points.sum::<usize>() + 2 * wired.len();
        seeds.extend(found.into_values().map(|(_, seed)| seed));
        Self { seeds, score, full_score, attempts: search.runner.attempts }
    }

    /// Whether no seed reverts on a new build. A failing `assert` does not count, so adding one leaves the world as it is.
    pub(super) fn holds(&self, plan: &Plan, programs: &Arc<Programs>) -> bool {
        let mut runner = Runner::new(&plan.world, &plan.calls, plan.world.executor(programs));
        let start = runner.set_up(&plan.setup);
        self.seeds.iter().all(|seed| runner.run_all(seed, &start).iter().all(|ran| ran.ending != CallResult::Reverted))
    }
}

/// A call, and the enablers that ran before it.
struct Attempt {
    enablers: Vec<Rc<Ran>>,
    last: Rc<Ran>,
}

struct Search<'a> {
    generator: Generator,
    runner: Runner<'a>,
    /// The calls that have accumulated, and the state after them.
    history: Vec<Rc<Ran>>,
    state: Snapshot,
    enablers: Vec<Enabler>,
    /// `None` in the first round: tokens should come in through the contract's own functions where they can.
    transfers: Option<Vec<Enabler>>,
    /// The structs that successful calls took, and the hashes that they returned.
    structs: Vec<(Type, Value)>,
    ids: Vec<U256>,
    /// The slots read by each function's failed attempts. The function is not retried until one of these slots can
    /// change.
    blocked: BTreeMap<CallId, Slots>,
    successes: usize,
}

impl<'a> Search<'a> {
    fn new(plan: &'a Plan, programs: &Arc<Programs>) -> Self {
        let generator = Generator::new(Arc::new(plan.calls.clone()), World::senders(), Vec::new());
        let mut runner = Runner::new(&plan.world, &plan.calls, plan.world.executor(programs));
        let state = runner.set_up(&plan.setup);
        let enablers = enablers::admin_calls(&generator, &mut runner, &state);
        let (history, transfers, structs, ids, blocked) = Default::default();
        Self { generator, runner, history, state, enablers, transfers, structs, ids, blocked, successes: 0 }
    }

    /// Lets calls be preceded by the token transfers that are possible now.
    fn allow_transfers(&mut self) {
        let transfers = enablers::transfers(&self.generator, &mut self.runner, &self.state);
        self.blocked.retain(|_, reads| transfers.iter().all(|transfer| reads.is_disjoint(&transfer.writes)));
        self.transfers = Some(transfers);
    }

    /// The best call of a function that was found from the current state.
    fn attempt(&mut self, goal: CallId) -> Option<Attempt> {
        if self.blocked.contains_key(&goal) {
            return None;
        }
        let mut starts = Vec::from(AMOUNTS.map(|amount| default_call(&self.generator, goal, [USER; 2], amount)));
        let fresh = starts[0].clone();
        for (ty, value) in starts.iter_mut().flat_map(|call| structs(&self.generator, call)) {
            if let Some((_, known)) = self.structs.iter().find(|(of, _)| of == ty) {
                value.clone_from(known);
            }
        }
        starts.dedup();
        starts.extend((starts[0] != fresh).then_some(fresh));
        let (mut best, mut reads): (Option<Attempt>, _) = (None, Slots::new());
        for start in starts {
            if self.runner.is_spent()
                || best.as_ref().is_some_and(|best| best.last.ending >= CallResult::Asserted && !best.last.clears())
            {
                break;
            }
            let mut attempt = Attempt { enablers: Vec::new(), last: self.runner.run(start, &self.state) };
            reads.extend(&attempt.last.reads);
            for _ in 0..MAX_CLIMB {
                let Some(better) = self.improve(&attempt) else { break };
                reads.extend(&better.last.reads);
                attempt = better;
            }
            let attempt = self.bisect(&attempt).unwrap_or(attempt);
            // Prefer a smaller amount that leaves a balance for later calls.
            let merit = |it: &Attempt| (it.last.ending, !it.last.clears());
            if best.as_ref().is_none_or(|best| merit(&attempt) > merit(best)) {
                best = Some(attempt);
            }
        }
        self.blocked.insert(goal, reads);
        best
    }

    /// Tries single changes to an attempt. Returns the variant that gets furthest, if it beats the original.
    fn improve(&mut self, Attempt { enablers, last }: &Attempt) -> Option<Attempt> {
        let state = enablers.last().map_or(&self.state, |ran| &ran.after);
        let varied = variations(&self.generator, &last.call, &self.ids).into_iter().map(|call| vec![call]);
        let related = self.transfers.iter().flatten().chain(&self.enablers).filter(|enabler| {
            !enabler.writes.is_disjoint(&last.reads) && enabler.calls.iter().all(|call| call.call != last.call.call)
        });
        // Spread the tries over the enabling functions: each one's first call comes before any second.
        let mut seen: BTreeMap<CallId, usize> = BTreeMap::new();
        let mut related: Vec<(usize, &Enabler)> = related
            .map(|it| (*seen.entry(it.calls[it.calls.len() - 1].call).and_modify(|nth| *nth += 1).or_default(), it))
            .collect();
        related.sort_by_key(|(nth, _)| *nth);
        let enabled =
            related.iter().take(MAX_ENABLERS).map(|(_, it)| [&it.calls[..], std::slice::from_ref(&last.call)].concat());
        let (mut best, mut furthest) = (None, (last.ending, last.depth));
        for calls in varied.chain(enabled) {
            if furthest.0 >= CallResult::Asserted || self.runner.is_spent() {
                break;
            }
            let mut ran = self.runner.run_all(&calls, state);
            let is_complete = ran.len() == calls.len();
            let last = ran.pop()?;
            // A delay runs more code, such as interest accrual, without passing any new check.
            let only_waits = last.call.env != EnvStep::default() && last.ending == furthest.0;
            if is_complete && !only_waits && (last.ending, last.depth) > furthest {
                furthest = (last.ending, last.depth);
                best = Some(Attempt { enablers: [&enablers[..], &ran].concat(), last });
            }
        }
        best
    }

    /// Bisects the argument of a dependency's setter that got a call past one check but not to success. The search
    /// converges on the largest value that passes the check. For example, a liquidation needs a low price, but not
    /// worthless collateral.
    fn bisect(&mut self, Attempt { enablers, last }: &Attempt) -> Option<Attempt> {
        let (setter, earlier) = enablers.split_last().filter(|_| last.ending == CallResult::Reverted)?;
        let function = self.generator.calls.function(setter.call.call);
        let [Parameter { ty: Type::Uint(bits) | Type::Int(bits), .. }] = function.inputs[..] else { return None };
        let (field, word) =
            setter.call.words(&self.generator.calls).into_iter().find(|(it, _)| it.leaf(function).is_some())?;
        let state = earlier.last().map_or(&self.state, |ran| &ran.after);
        let blocked = self.runner.run(last.call.clone(), state).depth;
        let (mut low, mut high) = (word, U256::ONE << (bits.min(128) - 1));
        for _ in 0..BISECTIONS {
            let (middle, mut call) = (low.checked_mul(high)?.root(2), setter.call.clone());
            call.set_word(function, &field, middle);
            let set = self.runner.run(call, state);
            let last = self.runner.run(last.call.clone(), &set.after);
            if last.ending > CallResult::Reverted {
                return Some(Attempt { enablers: [earlier, &[set]].concat(), last });
            }
            if last.depth > blocked { low = middle } else { high = middle }
        }
        None
    }

    /// The calls of an attempt, preceded by the history calls that they depend on.
    fn seed(&self, attempt: &Attempt) -> Vec<Transaction> {
        let (mut needed, mut seed) = (attempt.last.reads.clone(), vec![attempt.last.call.clone()]);
        for ran in self.history.iter().chain(&attempt.enablers).rev() {
            if !ran.writes.is_disjoint(&needed) || !ran.call.value.is_zero() {
                needed.extend(&ran.reads);
                seed.push(ran.call.clone());
            }
        }
        seed.reverse();
        seed
    }

    /// Records a successful attempt. A call that could undo or block others (an admin call, a full withdrawal, a delay)
    /// becomes an enabler but stays out of the history.
    fn learn(&mut self, Attempt { enablers: mut all, last }: Attempt) {
        if last.ending != CallResult::Effect {
            return;
        }
        self.successes += 1;
        let known = self.structs.len() + self.ids.len();
        for (ty, value) in structs(&self.generator, &mut last.call.clone()) {
            if self.structs.iter().all(|(of, _)| of != ty) {
                self.structs.push((ty.clone(), value.clone()));
            }
        }
        let output = self.generator.calls.function(last.call.call).outputs.first();
        self.ids.extend(last.returned.filter(|_| output.is_some_and(|output| output.ty == Type::FixedBytes(32))));
        all.push(last.clone());
        let enabler = Enabler::of(&all);
        let has_new_arguments = self.structs.len() + self.ids.len() > known;
        self.blocked.retain(|_, reads| !has_new_arguments && reads.is_disjoint(&enabler.writes));
        let is_ordinary = last.call.sender != World::owner() && last.call.env == EnvStep::default() && !last.clears();
        if is_ordinary && self.history.len() + all.len() <= MAX_HISTORY {
            self.history.extend(all);
            self.state = last.after.clone();
            if self.transfers.is_some() {
                self.allow_transfers();
            }
            self.enablers.push(enabler);
        } else {
            self.enablers.insert(0, enabler);
        }
    }
}
