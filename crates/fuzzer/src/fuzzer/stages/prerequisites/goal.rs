//! A [`Goal`] is the search for a successful call of one function. It keeps each attempt that reverts in a new way, and
//! varies the one that got furthest.

use super::{
    attempt::Attempt,
    borrow::continuations,
    clues::Clues,
    enablers, forward,
    step::{Path, Runner},
    variations::{self, first_call, later, unloaded},
};
use crate::fuzzer::context::Context;
use alloy_primitives::map::HashSet;
use bellwether_world::{
    input::{CallId, EnvStep, InstanceId, Transaction},
    world::World,
};
use std::{cmp::Reverse, collections::VecDeque};

/// The runs that a function of the main instance gets, and one of a dependency. Heuristics.
const MAX_COST: u64 = 2_000;
const MAX_DEPENDENCY_COST: u64 = 30;
/// The most reverted attempts that are kept. Heuristic.
const MAX_NODES: usize = 12;
/// The most deadlines that one call waits for in turn. Heuristic.
const MAX_WAITS: usize = 3;

pub(super) struct Goal {
    pub(super) function: CallId,
    /// The attempts to run before those of any node.
    next: VecDeque<Attempt>,
    /// The deepest first.
    nodes: Vec<Node>,
    /// The hashes of the attempts that have run, and of their edges.
    seen: HashSet<u64>,
    runs_left: u64,
    is_solved: bool,
}

/// An attempt that reverted.
struct Node {
    attempt: Attempt,
    clues: Clues,
    /// Its variations that have not run. They are made on demand.
    untried: Option<VecDeque<Attempt>>,
    /// The number of solutions that it has been combined with.
    combined: usize,
}

/// A sequence for the corpus.
pub(super) struct Found {
    pub(super) path: Path,
    /// Whether other goals can build on it.
    pub(super) is_solution: bool,
}

impl Goal {
    pub(super) fn new(cx: &Context, function: CallId) -> Self {
        let call = first_call(cx, function);
        let next = [unloaded(&call, &cx.generator.calls), call].map(|it| Attempt::new(Path::new(), it)).into();
        let runs_left = if function.target == InstanceId::MAIN { MAX_COST } else { MAX_DEPENDENCY_COST };
        Self { function, next, nodes: Vec::new(), seen: HashSet::default(), runs_left, is_solved: false }
    }

    pub(super) fn is_solved(&self) -> bool {
        self.is_solved
    }

    /// Chooses the next attempt. Returns whether there is one.
    pub(super) fn prepare(&mut self, cx: &Context, solutions: &[Path]) -> bool {
        while self.runs_left > 0 {
            if let Some(attempt) = self.next.front() {
                if !self.seen.contains(&attempt.hash()) {
                    return true;
                }
                self.next.pop_front();
                continue;
            }
            let Some(attempts) = self.nodes.iter_mut().find_map(|node| node.next(cx, solutions)) else { break };
            self.next.extend(attempts);
        }
        false
    }

    /// Runs the prepared attempt, and again after each deadline that it misses. An interrupted attempt stays prepared.
    pub(super) fn advance(&mut self, runner: &mut Runner<'_, '_>) -> Option<Found> {
        let mut attempt = self.next.front()?.clone();
        let (hash, mut found, mut last_edges) = (attempt.hash(), None, None);
        for _ in 0..=MAX_WAITS {
            let Some((path, succeeded)) = attempt.run(runner) else { break };
            let observation = runner.executor.observation();
            if succeeded {
                let has_effect = path.last().is_some_and(|it| !it.writes.is_empty() || !it.forwarders.is_empty());
                let is_new = self.seen.insert(observation.edges ^ (2 * path.len() as u64 + u64::from(has_effect)));
                found = is_new.then_some(Found { path, is_solution: has_effect });
                self.solve(runner.cx, &attempt);
                break;
            }
            if self.is_solved || last_edges.replace(observation.edges) == Some(observation.edges) {
                break;
            }
            let Some(clues) = Clues::of(runner.executor, &runner.cx.generator.calls) else { break };
            let wait = clues.wait.filter(|_| attempt.carrier.is_empty());
            // A second role or a second vote repeats the edges of the first, but reads other slots. A contract of the
            // expected type may fail the same check as an account, and pass a later one.
            let fitting = variations::fitting_arguments(&runner.cx.generator.calls, &attempt.call);
            if self.seen.insert(observation.edges ^ ((clues.depth as u64) << 32) ^ ((fitting as u64) << 16)) {
                if runner.cx.session.coverage.would_grow(observation) {
                    found = Some(Found { path, is_solution: false });
                }
                self.keep(Node { attempt: attempt.clone(), clues, untried: None, combined: 0 });
            }
            let Some(wait) = wait else { break };
            attempt.call = later(&attempt.call, wait);
        }
        self.runs_left = self.runs_left.saturating_sub(runner.cost);
        if !runner.budget.is_over() {
            self.seen.insert(hash);
        }
        found
    }

    fn keep(&mut self, node: Node) {
        self.nodes.push(node);
        self.nodes.sort_by_key(|node| Reverse(node.clues.depth));
        self.nodes.truncate(MAX_NODES);
    }

    /// Ends the search, except for the siblings of its first solution: other goals may need the other side of a vote, or
    /// the votes of all accounts.
    fn solve(&mut self, cx: &Context, solution: &Attempt) {
        if std::mem::replace(&mut self.is_solved, true) {
            return;
        }
        (self.nodes, self.next) = Default::default();
        if !solution.carrier.is_empty() {
            return;
        }
        let call = &solution.call;
        self.next.extend(
            variations::of_choices(&cx.generator.calls, call).into_iter().map(|choice| solution.with_call(choice)),
        );
        let mut made = vec![call.clone()];
        for sender in
            World::senders().into_iter().filter(|sender| *sender != call.sender && !solution.prefix.is_empty())
        {
            let again = Transaction { sender, env: EnvStep::default(), ..call.clone() };
            self.next.push_back(solution.after(made.clone()).with_call(again.clone()));
            made.push(again);
        }
    }
}

impl Node {
    /// The next attempts that follow from this one; `None` until there is a new solution.
    fn next(&mut self, cx: &Context, solutions: &[Path]) -> Option<Vec<Attempt>> {
        if let Some(solution) = solutions.get(self.combined) {
            self.combined += 1;
            return Some(self.combine(cx, solution));
        }
        let Self { attempt, clues, untried, .. } = self;
        let untried = untried.get_or_insert_with(|| {
            let context = attempt.carrier.is_empty().then(|| variations::of_context(cx, &attempt.call, clues));
            let arguments = variations::of_arguments(&cx.generator.calls, &attempt.call, clues);
            let varied = context.into_iter().flatten().chain(arguments).map(|call| attempt.with_call(call));
            varied.chain(enablers::writers(cx, attempt, clues)).chain(enablers::answers(cx, attempt, clues)).collect()
        });
        untried.pop_front().map(|it| vec![it])
    }

    /// The attempts that use another goal's solution: as the carrier, as the prefix, or after the prefix.
    fn combine(&self, cx: &Context, solution: &Path) -> Vec<Attempt> {
        let Self { attempt, clues, .. } = self;
        let Some(last) = solution.last() else { return Vec::new() };
        let mut found = Vec::new();
        if attempt.carrier.is_empty() {
            if last.forwarders.iter().any(|it| clues.senders.contains(it))
                && solution.iter().any(|step| forward::places(cx.generator.calls.function(step.call.call)).is_some())
            {
                found.push(Attempt { carrier: solution.clone(), ..attempt.clone() });
            }
            let mut writes = solution.iter().flat_map(|step| &step.writes);
            if writes.any(|write| clues.reads.iter().any(|read| read.shares_variable(write))) {
                let calls = continuations(&cx.session.harness, &attempt.call, clues, solution);
                found.extend(calls.into_iter().map(|call| Attempt::new(solution.clone(), call)));
            }
        }
        if last.writes.iter().any(|write| clues.reads.iter().any(|read| read.is(write))) {
            let missing = solution.iter().filter(|step| attempt.prefix.iter().all(|it| it.call != step.call));
            found.push(attempt.after(missing.map(|step| step.call.clone()).collect()));
        }
        found
    }
}
