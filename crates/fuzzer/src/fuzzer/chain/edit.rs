//! Mutates the sequence of a chain at one of its steps, and repairs the later ones.

use super::model::Chain;
use crate::fuzzer::pick::any_example;
use alloy_primitives::U256;
use bellwether_world::{
    input::Field,
    world::repair::{KnownCall, Path, Renaming, repeat_as},
};
use rand::{
    RngExt,
    seq::{IndexedRandom, IteratorRandom},
};
use std::sync::Arc;

/// The most consecutive steps that are deleted or doubled. Heuristic.
const MAX_RUN: usize = 4;

impl Chain<'_, '_> {
    /// Goes back to before a random step, more likely a late one. Returns the steps from that one on.
    pub(crate) fn rewind(&mut self) -> Vec<Arc<KnownCall>> {
        let depth = self.state.depth.max(1);
        let count = self.cx.rng.random_range(1..=depth).min(self.cx.rng.random_range(1..=2 * depth));
        self.rewind_by(count)
    }

    /// Takes back the last `count` steps, and returns them.
    pub(crate) fn rewind_by(&mut self, count: usize) -> Vec<Arc<KnownCall>> {
        let mut steps = self.state.steps();
        let later = steps.split_off(steps.len().saturating_sub(count));
        if let Some((before, _)) = later.first() {
            self.state = before.clone();
        }
        later.into_iter().map(|(_, step)| step).collect()
    }

    /// A test's calls before its last cheatcode are part of the setup. Half of the time, repeats them without the cheatcodes,
    /// so that they can be edited.
    pub(crate) fn leave_test_steps(&mut self) {
        let planned = &self.cx.store.roots[0];
        if self.state.ancestor(0).last_step.is_some()
            && self.state.setup.steps().starts_with(planned.setup.steps())
            && self.cx.rng.random()
        {
            let steps = Vec::from_iter(self.state.last_step.iter().flat_map(KnownCall::history).cloned());
            self.state = planned.clone();
            self.repeat_all(steps.iter().rev());
        }
    }

    /// Deletes, doubles, moves, varies or inserts steps, or repeats them for a second object or user.
    pub(crate) fn edit(&mut self) {
        if self.cx.rng.random_ratio(1, 5) {
            return self.repeat_for_another();
        }
        let mut later = self.rewind();
        let Some(first) = later.first().cloned() else { return self.append_example() };
        let run = if self.cx.rng.random() { 1 } else { self.cx.rng.random_range(1..=later.len().min(MAX_RUN)) };
        match self.cx.rng.random_range(0..8_u32) {
            0 => drop(later.drain(..run)),
            1 | 2 => {
                for _ in 0..=self.cx.rng.random_range(0..6_u32).saturating_sub(3) {
                    self.repeat_all(&later[..run]);
                    self.renaming = Renaming::default();
                }
            }
            3 => {
                let end = self.cx.rng.random_range(0..later.len());
                later[..=end].rotate_right(if self.cx.rng.random() { 1 } else { end });
            }
            4 => self.append_example(),
            _ => {
                let mut call = first.call.clone();
                self.vary(&mut call);
                if !repeat_as(self, &first, call, &Path::default(), &[]) {
                    return;
                }
                later.remove(0);
            }
        }
        self.repeat_all(&later);
    }

    /// Makes a known call, often a variant of it.
    pub(crate) fn append_example(&mut self) {
        let Some(example) = any_example(self.cx) else { return };
        let (mut call, mut path) = (self.call_of(&example.step), &example.step.path);
        let any_path = Path::default();
        if self.cx.rng.random() {
            self.follow_last_step(&mut call);
        }
        if self.cx.rng.random() {
            self.vary(&mut call);
            path = &any_path;
        }
        if self.cx.rng.random() {
            self.bring_dates_near(&mut call);
        }
        let depth = u32::from(self.cx.rng.random_ratio(1, 3));
        if !self.achieve(call, path, &[], depth) && self.cx.rng.random_ratio(1, 4) {
            self.repeat_with_causes(&example);
        }
    }

    /// Repeats the steps of one object or user for a second one: after the sequence, or each right after its original.
    fn repeat_for_another(&mut self) {
        let Some((steps, mut second)) = self.steps_of_one() else { return };
        let is_its = |step: &Arc<KnownCall>| steps.iter().any(|its| Arc::ptr_eq(its, step));
        let own = self.state.steps();
        let first = own.iter().position(|(_, step)| is_its(step)).filter(|_| self.cx.rng.random());
        let later = self.rewind_by(first.map_or(0, |first| own.len() - first));
        let is_later = |step: &&Arc<KnownCall>| later.iter().any(|later| Arc::ptr_eq(later, step));
        std::mem::swap(&mut self.renaming, &mut second);
        self.repeat_all(steps.iter().filter(|step| !is_later(step)));
        for step in &later {
            std::mem::swap(&mut self.renaming, &mut second);
            self.keeps_delays = true;
            self.repeat(step);
            std::mem::swap(&mut self.renaming, &mut second);
            self.keeps_delays = false;
            if is_its(step) {
                self.repeat(step);
            }
        }
        // Later calls may refer to either.
        if self.cx.rng.random() {
            self.renaming = second;
        }
    }

    /// The steps that involve a random key or sender of the sequence, or that led to a random step. The renaming starts
    /// with another user, or is empty: a second object gets its id when its first step is repeated.
    fn steps_of_one(&mut self) -> Option<(Vec<Arc<KnownCall>>, Renaming)> {
        let (generator, rng) = (&self.cx.generator, &mut self.cx.rng);
        let history = Vec::from_iter(self.state.last_step.as_ref()?.history());
        let chosen = *history[..history.len().min(rng.random_range(1..=2 * MAX_RUN))].choose(rng)?;
        let sender: U256 = chosen.call.sender.into_word().into();
        let other = generator.senders.iter().filter(|other| **other != chosen.call.sender).choose(rng);
        let renaming = Renaming::of(other.filter(|_| rng.random()).map(|other| (sender, other.into_word().into())));
        if rng.random() {
            return Some(([chosen.causes(), vec![chosen.clone()]].concat(), renaming));
        }
        let key = chosen.writes.iter().flat_map(|place| &place.keys).copied().chain([sender]).choose(rng)?;
        let involves = |step: &&Arc<KnownCall>| {
            step.call.word(&Field::Sender) == Some(key) || step.results().any(|result| result == key)
        };
        Some((history.into_iter().rev().filter(involves).cloned().collect(), renaming))
    }
}
