//! [`Worlds`] are the sessions of one contract: in its inferred world, and in those of tests' `setUp()` functions.
//! Reports on a contract combine them.

use super::{model::Session, sessions::Sessions};
use crate::{
    progress::{Progress, TargetReport},
    target::{At, Target, TargetState},
};
use bellwether_evm::code::Stage;
use bellwether_search::corpus::{ReachedBy, Share};
use bellwether_world::harness::Harness;
use std::{collections::BTreeMap, sync::Arc};

/// The sessions of one contract, its own world first.
pub struct Worlds<'a>(Vec<&'a Arc<Session>>);

impl<'a> Worlds<'a> {
    /// The sessions of each contract that has anything to run, in the order of their keys.
    pub fn of(sessions: &'a Sessions) -> Vec<Self> {
        let running: Vec<_> = sessions.iter().filter(|(_, session)| session.has_anything_to_run()).collect();
        let of_one = running.chunk_by(|(one, _), (other, _)| (&one.file, &one.name) == (&other.file, &other.name));
        of_one.map(|worlds| Self(worlds.iter().map(|(_, session)| *session).collect())).collect()
    }

    /// The sessions.
    pub fn sessions(&self) -> &[&'a Arc<Session>] {
        &self.0
    }

    /// The session that stands for the contract: in its own world, if it has one.
    pub fn first(&self) -> &'a Arc<Session> {
        self.0[0]
    }

    /// The session with the highest branch coverage. The first wins a tie.
    pub(crate) fn farthest(&self) -> &'a Arc<Session> {
        let reached = |session: &&&Arc<Session>| session.branches().covered;
        self.0.iter().rev().max_by_key(reached).copied().unwrap_or(self.0[0])
    }

    /// The sessions' combined coverage.
    pub(crate) fn reached(&self) -> ReachedBy<'a> {
        let (first, others) = (self.0[0], &self.0[1..]);
        first.coverage.alone().with(others.iter().map(|session| &session.coverage))
    }

    /// Transactions executed.
    pub(crate) fn executions(&self) -> u64 {
        self.sum(|session| session.executions())
    }

    /// Transactions that succeeded.
    pub(crate) fn succeeded(&self) -> u64 {
        self.sum(|session| session.succeeded())
    }

    /// Why fuzzing was abandoned, if it was abandoned in every world.
    pub(crate) fn given_up(&self) -> Option<String> {
        let reasons: Option<Vec<String>> = self.0.iter().map(|session| session.given_up()).collect();
        reasons?.into_iter().next()
    }

    /// Whether a block is proved unreachable in every world.
    pub(crate) fn is_unreachable(&self, at: At) -> bool {
        self.0.iter().all(|session| session.shared.unreachable().is_some_and(|blocks| blocks.contains(&at)))
    }

    /// The contract's fuzzing progress.
    pub fn progress(&self) -> Progress {
        let (first, reached) = (self.first(), self.reached());
        let contract = first.harness.contract;
        let suites = self.0.iter().filter_map(|session| session.harness.observed_in());
        Progress {
            harness: first.harness.clone(),
            suite: suites.map(str::to_owned).next(),
            executions: self.executions(),
            succeeded: self.succeeded(),
            trial_runs: self.sum(|session| session.shared.trial_runs()),
            given_up: self.given_up(),
            support: first.role.is_support(),
            paths: self.0.iter().map(|session| session.path_count()).sum(),
            branches: source_branches(&first.harness, &reached),
            instructions: reached.instructions(contract),
            quiet: self.0.iter().all(|session| session.is_quiet()),
            memory: self.sum(|session| session.meter.bytes()),
            rerun: self.sum(|session| session.rerun()),
            awaiting_rerun: self.0.iter().map(|session| session.shared.replays.len()).sum(),
        }
    }

    /// The contract's targets with their states. A target is unreachable only if proved so in every world.
    pub fn targets(&self) -> TargetReport {
        let of = |session: &Session| session.targets.list().iter().cloned().zip(session.targets.states()).collect();
        let mut targets: Vec<(Target, TargetState)> = of(self.first());
        let programs = &self.first().harness.programs;
        for session in self.0[1..].iter().filter(|session| Arc::ptr_eq(&session.harness.programs, programs)) {
            let others: Vec<(Target, TargetState)> = of(session);
            let others: BTreeMap<_, _> = others.iter().map(|(target, state)| (target.place(), *state)).collect();
            for (target, state) in &mut targets {
                if let Some(other) = others.get(&target.place()) {
                    *state = state.or(*other);
                }
            }
        }
        let lookahead = self.0.iter().map(|session| session.steering.time()).sum();
        TargetReport { harness: self.first().harness.clone(), targets, lookahead }
    }

    fn sum(&self, of: impl Fn(&Session) -> u64) -> u64 {
        self.0.iter().map(|session| of(session)).sum()
    }
}

/// The covered outcomes of the branches that a contract's author wrote, as reports count them.
pub fn source_branches(harness: &Harness, reached: &ReachedBy<'_>) -> Share {
    let runtime = harness.programs.id(harness.contract, Stage::Runtime);
    let (build, program) = (&harness.build, harness.programs.get(runtime));
    let has_edge = |pc, taken| reached.has_edge(harness.contract, runtime, pc, taken);
    let (covered, known) = program.covered_outcomes(build, program.source_jumps(build), has_edge);
    Share { covered, known }
}
