//! A [`Survey`] watches a short trial of a contract. It collects candidates for a function's example, and what its siblings do.

use super::region::Region;
use crate::{
    effect::Effect,
    learn::{Explored, Log},
    reader::Reader,
    terms::Terms,
    trial::{Observer, Step, TURN_GAS, Trial},
};
use bellwether_evm::evm::Observation;
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_source::compile::SourceRange;
use bellwether_world::input::{CallId, InstanceId, Sequence};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

// These limits are heuristics.
/// The gas of the trial in one world.
const GAS: u64 = 140_000_000;
/// The most candidates with the same effects.
const MAX_ALIKE: usize = 3;

/// What sets a candidate apart: its function, its effects, and whether it returns more than zeros.
type Kind = (CallId, BTreeSet<Effect>, bool);

pub(super) struct Survey<'a> {
    region: &'a Region<'a>,
    /// The function's own call; `None` if it is internal.
    entry: Option<CallId>,
    pub(super) log: Log,
    /// The shortest sequences of each kind.
    candidates: BTreeMap<Kind, Vec<Sequence>>,
}

impl<'a> Survey<'a> {
    pub(super) fn of(
        world: &Explored,
        (region, definition): (&'a Region<'a>, SourceRange),
        terms: &Arc<Terms>,
        seed: u64,
        stop: &dyn Fn() -> bool,
    ) -> Self {
        let entry = entry(world, definition);
        let mut survey = Self { region, entry, log: Log::default(), candidates: BTreeMap::new() };
        let (own, others) = world.sequences.iter().cloned().partition::<Vec<_>, _>(|it| survey.ends_in_entry(it));
        let mut trial = Trial::new(world.harness.clone(), terms.clone(), seed);
        trial.add(own.into_iter().chain(others));
        while trial.gas() < GAS && !stop() {
            if reads::with_policy(OnMiss::Drop, || trial.run(TURN_GAS, &mut survey, stop)).0 == 0 {
                break;
            }
        }
        survey
    }

    pub(super) fn entry(&self) -> Option<CallId> {
        self.entry
    }

    pub(super) fn ends_in_entry(&self, sequence: &Sequence) -> bool {
        sequence.transactions.last().is_some_and(|last| self.entry.is_none_or(|entry| last.call == entry))
    }

    /// Those with the most effects come first.
    pub(super) fn candidates(&self) -> Vec<Sequence> {
        let mut kinds = Vec::from_iter(&self.candidates);
        kinds.sort_by_key(|((_, effects, returns), _)| std::cmp::Reverse((effects.len(), *returns)));
        let ranked = |rank: usize| kinds.iter().filter_map(move |(_, sequences)| sequences.get(rank).cloned());
        (0..MAX_ALIKE).flat_map(ranked).collect()
    }
}

/// The call of the main instance that a definition implements.
fn entry(world: &Explored, definition: SourceRange) -> Option<CallId> {
    let harness = &world.harness;
    let mut calls = harness.interface().functions.iter().map(|function| CallId::main(function.id));
    calls.find(|call| harness.definition(*call) == Some(definition))
}

impl Observer for Survey<'_> {
    fn favours(&self, observation: &Observation) -> bool {
        !self.region.lines(&observation.blocks).is_empty()
    }

    fn observe(&mut self, step: Step<'_>, reader: &mut Reader<'_>) {
        let is_wanted = |call: CallId| self.entry.map_or(call.target == InstanceId::MAIN, |entry| call == entry);
        if let Some((last, (_, _, output))) = step.transaction().zip(step.execution)
            && is_wanted(last.call)
            && last.is_plain()
        {
            let effects = step.observed.as_ref().map(|observed| observed.effects.clone()).unwrap_or_default();
            let alike = self.candidates.entry((last.call, effects, output.iter().any(|byte| *byte != 0))).or_default();
            let rank = |sequence: &Sequence| (sequence.setup != reader.harness.setup, sequence.transactions.len());
            let sequence = step.sequence();
            alike.push(sequence);
            alike.sort_by_key(rank);
            alike.truncate(MAX_ALIKE);
        }
        self.log.observe(step, reader);
    }
}
