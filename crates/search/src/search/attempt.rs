//! One attempt at an objective. Probe runs measure how each input word changes the operand difference at the objective
//! and at the branches before it, and the predicted inputs are then run (HARVEY §IV, extended to several words at
//! once). If only the state affects the difference, `storage` searches for another state.

use super::{
    constraint::PathConstraint,
    knowledge::{Search, Switches},
    objective_search::{ObjectiveSearch, Reached},
    probe::Probed,
    queue::Candidate,
    runner::Runner,
    variable::Assignment,
};
use crate::corpus::State;
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_analysis::solve::{Relation, WorkBudget};
use bellwether_evm::evm::Observation;
use bellwether_world::input::{Field, Transaction};
use rand::{
    RngExt,
    seq::{IndexedRandom, SliceRandom},
};
use std::{ops::Range, sync::Arc};

/// The number of kept states sampled as starting points in later attempts. Heuristic.
const SAMPLED_STATES: usize = 48;

/// Makes one attempt at an objective, and lowers its priority in the queue if the attempt is stuck.
pub fn attempt(runner: &mut impl Runner, candidate: Candidate) -> Reached {
    let Candidate { objective, entry, attempt, state: reactivated_in } = candidate;
    // The first attempt has a small budget.
    let search = runner.parts().search;
    let tuning = search.tuning.clone();
    let most = (tuning.first_attempt_budget << attempt.min(8)).min(tuning.attempt_budget);
    search.budget = WorkBudget::transactions(most);
    let starts_elsewhere = reactivated_in.is_some();
    let state = reactivated_in.unwrap_or_else(|| entry.state.clone());
    let mut search =
        ObjectiveSearch { runner, state, objective, attempt, tuning, alternative: None, prefix_failed: false };
    let reached = if starts_elsewhere { search.reach(&entry.transaction) } else { search.go(&entry.transaction) };
    let Search { queue, budget, .. } = runner.parts().search;
    match reached {
        Reached::No { stuck: true } => queue.penalise(objective),
        Reached::No { stuck: false } if budget.is_spent() && queue.is_near_target() => queue.requeue(objective),
        _ => {}
    }
    reached
}

impl<R: Runner> ObjectiveSearch<'_, R> {
    /// Searches from `transaction`. Every second retry starts from a different state than the corpus entry's.
    fn go(&mut self, transaction: &Transaction) -> Reached {
        if self.attempt > 1
            && self.attempt.is_multiple_of(2)
            && self.has_other_states(transaction)
            && let Err(reached) = self.move_elsewhere(transaction)
        {
            return reached;
        }
        self.reach(transaction)
    }

    /// Whether earlier calls can change the state that a transaction runs on. A fuzz test always starts after `setUp()`.
    fn has_other_states(&mut self, transaction: &Transaction) -> bool {
        self.calls().property(transaction.call).is_none_or(|kind| kind.holds_in_all_states())
    }

    /// Searches for a variant of `transaction` that reaches the objective, from the current state or another reachable
    /// state.
    fn reach(&mut self, transaction: &Transaction) -> Reached {
        self.try_rounds(transaction).unwrap_or_else(|reached| reached)
    }

    /// Like `reach`; an early end is returned as the error.
    fn try_rounds(&mut self, transaction: &Transaction) -> Result<Reached, Reached> {
        let switches: Switches = self.search().switches;
        let mut assignment = Assignment::new(transaction, &self.state);
        // Words of the transaction are searched first, for every objective; other states only in later attempts.
        let asks = self.attempt > 0;
        // After many failed predictions, some attempts use only cheap mutations.
        let predicts =
            switches.prediction && (self.attempt < self.tuning.predicting_attempts || self.runner.parts().rng.random());
        let mut stuck = asks && (predicts || !switches.prediction);

        for round in 0..self.tuning.attempt_rounds {
            match self.run(&assignment) {
                Ok(()) => {}
                Err(Reached::No { .. }) => break,
                Err(reached) => return Err(reached),
            }
            let Some(constraint) = self.constraint() else { break };
            let reads = slots_read(self.runner.observation(), self.tuning.looked_slots);
            if round == 0 {
                let objective = self.objective;
                self.search().queue.record_reads(objective, &reads);
            }

            if switches.input_to_state {
                self.copy_operand(&assignment, &constraint)?;
                if asks && round == 0 {
                    self.repeat_words(&assignment)?;
                }
            }
            let Probed { mut columns, bound } =
                if predicts { self.probe_fields(&assignment, &constraint)? } else { Probed::default() };
            let fits = round == 0 && self.attempt < self.tuning.fitting_attempts;
            let mut better = self.follow(&assignment, &constraint, &columns, fits)?;
            if !bound.is_empty() {
                let loosened = self.eliminate_coupling(&assignment, &constraint, bound)?;
                better = self.follow(&assignment, &constraint, &loosened, fits)?.or(better);
                columns.extend(loosened);
            }
            let moved = columns.iter().any(|column| column.at_goal.can_be_followed());
            stuck &= !moved;
            if let Some(better) = better {
                assignment = better;
                continue;
            }
            // If no variable affects the operand difference on this path, try another path.
            if !moved && let Some(alternative) = self.alternative.take() {
                assignment = alternative;
                continue;
            }
            let mut moving = Vec::new();
            if asks && switches.aggressive && self.tuning.storage_depth > 0 && self.has_other_states(transaction) {
                moving = self.search_storage(&assignment, &constraint, &columns, &reads)?;
                stuck &= moving.is_empty();
            }
            if predicts && switches.demand_driven && self.attempt > 0 && assignment.earlier.is_empty() {
                let (assignment, mut earlier) = self.probe_earlier(&assignment, &constraint, &moving)?;
                if earlier.iter().any(|column| column.at_goal.can_be_followed()) {
                    stuck = false;
                    earlier.append(&mut columns);
                    self.follow(&assignment, &constraint, &earlier, false)?;
                }
            }
            if predicts && switches.demand_driven && !moved && (1..=self.tuning.setup_attempts).contains(&self.attempt)
            {
                stuck &= !self.search_setup(&assignment, &constraint)?;
            }
            break;
        }
        Ok(Reached::No { stuck })
    }

    /// Replaces a word of the input that equals one operand of an equality by the other operand.
    fn copy_operand(&mut self, assignment: &Assignment, constraint: &PathConstraint) -> Result<(), Reached> {
        if constraint.relation != Relation::Zero {
            return Ok(());
        }
        let (left, right) = (constraint.operands.left, constraint.operands.right);
        let words = assignment.words(&self.calls());
        let mut assignments = Vec::new();
        for (from, to) in [(left, right), (right, left)] {
            // Small numbers occur everywhere by chance.
            for (variable, _) in words.iter().filter(|(_, word)| *word == from && from > U256::from(255)).take(2) {
                let mut changed = assignment.clone();
                if variable.set_word(&mut changed, self.runner.parts().generator, to) {
                    assignments.push(changed);
                }
            }
            assignments.extend(self.same_hash(assignment, from, to));
        }
        assignments.iter().try_for_each(|changed| self.run(changed))
    }

    /// Sets one argument equal to another of the same shape: passing an address twice often takes the same path but
    /// corrupts the accounting.
    fn repeat_words(&mut self, assignment: &Assignment) -> Result<(), Reached> {
        let calls = self.calls();
        let function = calls.function(assignment.transaction.call);
        let mut words = assignment.transaction.words(&calls);
        words.shuffle(self.runner.parts().rng);
        let mut left = self.tuning.repeated_words;
        for (at, (field, word)) in words.iter().enumerate() {
            let shape = field.shape(function);
            let is_alike = |(other, held): &&(Field, U256)| other.shape(function) == shape && held != word;
            for (_, other) in words[at + 1..].iter().filter(is_alike) {
                if left == 0 {
                    return Ok(());
                }
                let mut changed = assignment.clone();
                if self.runner.parts().generator.set_word(&mut changed.transaction, field, *other) {
                    left -= 1;
                    self.run(&changed)?;
                }
            }
        }
        Ok(())
    }

    /// Moves to another kept state in which a slot that the transaction reads has a different value: first the highest,
    /// then the lowest, since bounds tend to break there, and later a random one. Takes the first of a few such states
    /// from which the run reaches the objective's branch.
    fn move_elsewhere(&mut self, transaction: &Transaction) -> Result<(), Reached> {
        self.run(&Assignment::new(transaction, &self.state))?;
        let mut slots = slots_read(self.runner.observation(), self.tuning.looked_slots);
        slots.shuffle(self.runner.parts().rng);
        // Scanning every state for every slot would cost more than the attempt. Only the extremes need a full scan.
        let count = self.runner.states().len();
        let end = self.runner.parts().rng.random_range(count.min(SAMPLED_STATES)..=count);
        let states = if self.attempt <= 4 { 0..count } else { end.saturating_sub(SAMPLED_STATES)..end };
        let choices =
            slots.into_iter().map(|slot| self.other_words(slot, states.clone())).filter(|words| !words.is_empty());
        let choices: Vec<_> = choices.take(self.tuning.elsewhere_states).collect();
        for words in choices.iter().cycle().take(self.tuning.elsewhere_states) {
            let choice = match self.attempt {
                ..=2 => words.iter().max_by_key(|(word, _)| *word),
                3..=4 => words.iter().min_by_key(|(word, _)| *word),
                _ => words.choose(self.runner.parts().rng),
            };
            let Some((_, state)) = choice else { break };
            self.state = state.clone();
            self.run(&Assignment::new(transaction, &self.state))?;
            if self.constraint().is_some() {
                break;
            }
        }
        Ok(())
    }

    /// The other values that a slot holds in these kept states, each with the latest, and so deepest, state that has
    /// it.
    fn other_words(&self, (address, slot): (Address, U256), states: Range<usize>) -> Vec<(U256, Arc<State>)> {
        let mut seen = HashSet::<U256>::from_iter([self.state.snapshot.slot(address, slot)]);
        let states = self.runner.states()[states].iter().rev().filter(|state| state.depth < self.runner.max_depth());
        let words = states.map(|state| (state.snapshot.slot(address, slot), state));
        words.filter(|(word, _)| seen.insert(*word)).map(|(word, state)| (word, state.clone())).collect()
    }
}

/// Up to `most` distinct slots that a run read, excluding those of attacker accounts, which hold their scripts.
fn slots_read(observation: &Observation, most: usize) -> Vec<(Address, U256)> {
    let mut slots = Vec::new();
    for access in observation.reads.iter().filter(|read| !bellwether_world::world::is_actor(read.address)) {
        if !slots.contains(&(access.address, access.slot)) && slots.len() < most {
            slots.push((access.address, access.slot));
        }
    }
    slots
}
