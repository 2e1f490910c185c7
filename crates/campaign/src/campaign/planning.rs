//! Plans the worlds of a build's contracts on all cores, and hands them over as they become ready.

use super::{model::Campaign, panics::Panics};
use crate::pool::turns::Turns;
use bellwether_evm::code::Programs;
use bellwether_fork::{
    budget::{Budget, Interrupted, Stop},
    panics::Activity,
};
use bellwether_fuzzer::Remark;
use bellwether_source::{
    compile::{Build, ContractId},
    project::Config,
};
use bellwether_world::{
    harness::Harness,
    world::{
        Plans,
        foundry::{is_dedicated_world, is_script},
    },
};
use rayon::iter::{IntoParallelRefIterator, ParallelBridge, ParallelIterator};
use std::{
    path::Path,
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

/// Contracts that are handed over first, while the worlds of others are still planned. Heuristic.
const FIRST_CONTRACTS: usize = 8;
/// The maximum time that a planned world is held back for batching. Heuristic.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// A contract with its world, or the reason why it has none.
pub(super) type Planned = (ContractId, Result<Result<Harness, String>, Interrupted>);

/// A remark on a deploy script, or a `setUp()` without tests, that failed and so cannot be used as a world.
pub(super) fn unused_script(build: &Build, (id, planned): &Planned) -> Option<Remark> {
    let error = match planned.as_ref().ok()? {
        Ok(harness) => harness.world.setup_failure.clone()?,
        Err(why) => why.clone(),
    };
    let (what, remedy) = if is_script(build, *id) {
        ("the deploy script", "give it defaults with `vm.envOr`, or deploy the contracts in a `setUp()`")
    } else {
        is_dedicated_world(build, *id).then_some(("the contract", "correct its `setUp()`"))?
    };
    let contract = build.contract(*id);
    let source = build.source(contract.source);
    let message = format!("{what} `{}` is not used as a world: {error}; {remedy}", contract.name);
    Some(Remark {
        path: source.path.clone(),
        file: source.name.clone(),
        line: source.lines.line(contract.span.start),
        message,
    })
}

impl Campaign {
    /// Stores plans in a project's cache folder, and lets rebases carry them over to edited code without a search.
    /// Call [`replan`](Self::replan) some time after each rebase.
    pub fn keep_plans_in(&self, folder: &Path) {
        self.plans.keep_in(folder);
    }

    /// Plans the worlds that were carried over afresh, until `stop` holds. Returns whether one turned out differently,
    /// or a kept state was wrong. Either takes effect with the next rebase.
    pub fn replan(&self, stop: Arc<dyn Fn() -> bool + Send + Sync>) -> bool {
        let _phase = tracing::trace_span!(target: "phase", "plan").entered();
        let turns = self.queue.turns(stop.clone());
        let mut differs = self.sessions().values().any(|session| session.has_wrong_state());
        for harness in self.harnesses().iter().take_while(|_| !stop()) {
            let replan = || self.plans.replan(&harness.build, &harness.programs, harness.contract);
            match turns.run(Budget::until(stop.clone()), || Activity::Planning.run(&harness.compiled().name, replan)) {
                Ok(Ok(is_other)) => differs |= is_other,
                Ok(Err(error)) => self.report_panic(harness.build.qualified_name(harness.contract), &error),
                Err(Interrupted) => {}
            }
        }
        differs
    }
}

/// The inputs for planning the worlds of one build.
#[derive(Clone)]
pub(super) struct Planning<'a> {
    pub(super) plans: &'a Plans,
    pub(super) build: &'a Arc<Build>,
    pub(super) programs: Arc<Programs>,
    pub(super) config: &'a Config,
    pub(super) stop: Stop,
    pub(super) panics: &'a Panics,
    /// Set while an edit is searched beside the planning.
    pub(super) turns: Option<Turns>,
}

impl Planning<'_> {
    /// The worlds of these contracts, in order.
    pub(super) fn all(&self, ids: &[ContractId]) -> Vec<Planned> {
        ids.par_iter().map(|id| self.one(*id)).collect()
    }

    /// Passes the worlds to `ready` in parts, so that a slow constructor or `setUp()` delays no other contract. Returns the last part.
    pub(super) fn in_parts(&self, ids: &[ContractId], mut ready: impl FnMut(Vec<Planned>)) -> Vec<Planned> {
        let (send, planned) = mpsc::channel();
        let sorted = |mut part: Vec<(usize, Planned)>| {
            part.sort_by_key(|(at, _)| *at);
            part.into_iter().map(|(_, planned)| planned).collect()
        };
        std::thread::scope(|scope| {
            let plan =
                |send: &mut mpsc::Sender<_>, (at, id): (usize, &ContractId)| drop(send.send((at, self.one(*id))));
            let planner = scope.spawn(move || ids.iter().enumerate().par_bridge().for_each_with(send, plan));
            let (mut part, mut received, mut due) = (Vec::new(), 0, None::<Instant>);
            while received < ids.len() {
                match planned.recv_timeout(due.map_or(Duration::MAX, |due| due.duration_since(Instant::now()))) {
                    Ok(next) => {
                        part.push(next);
                        received += 1;
                    }
                    Err(mpsc::RecvTimeoutError::Timeout) => {}
                    Err(mpsc::RecvTimeoutError::Disconnected) => break,
                }
                let is_due = *due.get_or_insert_with(|| Instant::now() + MAX_WAIT) <= Instant::now();
                if received < ids.len() && (is_due || received == FIRST_CONTRACTS) {
                    ready(sorted(std::mem::take(&mut part)));
                    due = None;
                }
            }
            planner.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            sorted(part)
        })
    }

    fn one(&self, id: ContractId) -> Planned {
        if (self.stop)() {
            return (id, Err(Interrupted));
        }
        let plan = || Harness::planned_by(self.plans, self.build.clone(), self.programs.clone(), id, self.config);
        let contained = || match self.panics.contain(Activity::Planning, id, plan) {
            Ok(planned) => planned.map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        };
        let _phase = tracing::trace_span!(target: "phase", "plan").entered();
        (id, self.in_turn(Budget::until(self.stop.clone()), contained))
    }

    pub(super) fn in_turn<T>(&self, budget: Budget, work: impl FnOnce() -> T) -> Result<T, Interrupted> {
        match &self.turns {
            Some(turns) => turns.run(budget, work),
            None => budget.run(work),
        }
    }

    pub(super) fn world_of(&self, id: ContractId) -> Option<Harness> {
        self.one(id).1.ok()?.ok()
    }
}
