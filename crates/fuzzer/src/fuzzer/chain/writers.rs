//! Changes a place by a known call that writes its variable, with the keys of that place.

use super::model::{Chain, MAX_SOLVED};
use crate::fuzzer::feedbacks::examples::{Example, WriteInputs};
use alloy_primitives::U256;
use bellwether_world::{
    input::{Field, Transaction},
    world::repair::{Goal, Path, Place, Renaming, copy_keys, solve_with_earlier},
};
use rand::{RngExt, seq::IteratorRandom};

/// A place that should change, for a call that reads it.
#[derive(Clone, Copy)]
pub(in crate::fuzzer) struct Demand<'a> {
    pub(crate) place: &'a Place,
    pub(crate) reader: &'a Transaction,
    /// The reader's branch distance, which may be the amount that is missing.
    pub(crate) distance: U256,
}

impl Chain<'_, '_> {
    /// One of the places that a known call writes.
    pub(crate) fn writable<'p>(&mut self, places: &'p [Place]) -> Option<&'p Place> {
        places.iter().filter(|place| self.cx.feedbacks.examples.has_writer(place.variable)).choose(&mut self.cx.rng)
    }

    /// Calls a writer of a place. Returns whether that succeeded.
    pub(crate) fn change(&mut self, demand: Demand<'_>, depth: u32) -> bool {
        self.writer_of(demand.place).is_some_and(|writer| self.change_by(&writer, demand, depth))
    }

    /// Like `change`, with a given writer.
    pub(crate) fn change_by(&mut self, writer: &Example, demand: Demand<'_>, depth: u32) -> bool {
        // A writer that copies or computes the word has no new effect until its sources have changed.
        let sources = self.sources(writer, demand.place);
        let (mut call, mut pinned) = self.aimed(writer, demand);
        if depth > 0 && self.cx.rng.random_ratio(1, 3) {
            pinned.extend(self.grow_batch(&mut call).unwrap_or_default());
        }
        let mut has_new_source = false;
        if let Some(place) = self.writable(&sources)
            && depth > 0
            && self.cx.rng.random_ratio(2, 3)
        {
            has_new_source = self.change(Demand { place, reader: &call, ..demand }, depth - 1);
        }
        if self.cx.rng.random_ratio(1 + u32::from(has_new_source), 3) {
            self.vary_amount(&mut call, Some(demand.distance));
        }
        // Repair would lower an amount to what the sender has. With the amount pinned, the sender gets more first.
        if depth > 0 && self.cx.rng.random_ratio(1, 4) {
            pinned.extend(call.argument_fields(&self.cx.generator.calls));
        }
        let succeeded =
            self.achieve(call, &writer.step.path, &pinned, depth) || depth > 0 && self.repeat_with_causes(writer);
        let has_written = |chain: &Self| {
            chain.state.last_step.as_ref().is_some_and(|last| last.write_to(demand.place.variable).is_some())
        };
        if succeeded && !has_written(self) {
            self.steer_last_step(&writer.step.path);
        }
        self.cx.feedbacks.examples.count_write(writer.step.call.call, succeeded);
        succeeded && has_written(self)
    }

    /// Solves the last steps together, so that the very last one stays on a path that it has left.
    fn steer_last_step(&mut self, path: &Path) -> Option<()> {
        let (before, last) = self.state.own_step()?;
        let goal = Goal::Edge(path.missed_by(&last.path).choose(&mut self.cx.rng)?);
        let after = std::mem::replace(&mut self.state, before);
        let count = self.cx.rng.random_range(1..=MAX_SOLVED);
        if solve_with_earlier(self, count, &last.call, goal).is_none_or(|solved| self.call(solved, path, &[]).is_err())
        {
            self.state = after;
        }
        Some(())
    }

    /// Repeats an example after the steps that it depended on. If it fails, the chain stays as it was.
    pub(crate) fn repeat_with_causes(&mut self, example: &Example) -> bool {
        let start = self.state.clone();
        let outer = std::mem::take(&mut self.renaming);
        let causes = example.step.causes();
        let skipped = if self.cx.rng.random() { 0 } else { self.cx.rng.random_range(0..causes.len().max(1)) };
        self.repeat_all(&causes[skipped..]);
        let succeeded = !causes.is_empty() && self.repeat(&example.step);
        self.renaming = outer;
        if !succeeded {
            self.state = start;
        }
        succeeded
    }

    /// A writer of a place. One that clears it is of no use if it is zero.
    pub(crate) fn writer_of(&mut self, place: &Place) -> Option<Example> {
        let is_zero = place.value_in(&self.state.snapshot).is_zero();
        let clears = |writer: &Example| {
            writer
                .step
                .write_to(place.variable)
                .is_some_and(|written| written.value_in(&writer.after.snapshot).is_zero())
        };
        let drawn = (0..if is_zero { 4 } else { 1 })
            .filter_map(|_| self.cx.feedbacks.examples.writer_of(place.variable, &mut self.cx.rng));
        drawn.min_by_key(clears)
    }

    /// The variables from which a writer computes a place's.
    pub(crate) fn sources(&mut self, writer: &Example, place: &Place) -> Vec<Place> {
        self.write_inputs(writer, place).places
    }

    fn write_inputs(&mut self, writer: &Example, place: &Place) -> WriteInputs {
        let key = (writer.step.call.call, writer.step.call.sender, place.variable);
        if !self.cx.feedbacks.examples.sources.contains_key(&key)
            && let Some(written) = writer.step.write_to(place.variable)
            && let Some(trace) = self.trace(&writer.before, &writer.step.call)
        {
            let places = trace.sources(written, self.executor.observation());
            let entries = writer.step.writes.iter().filter(|entry| entry.variable == place.variable).chain([written]);
            let keys = entries.flat_map(|entry| trace.keys_of(entry)).collect();
            self.cx.feedbacks.examples.sources.insert(key, WriteInputs { places, keys });
        }
        self.cx.feedbacks.examples.sources.get(&key).cloned().unwrap_or_default()
    }

    /// A writer's call with the keys of the demanded place, and the fields that have to keep those.
    pub(super) fn aimed(
        &mut self,
        writer: &Example,
        Demand { place, reader, .. }: Demand<'_>,
    ) -> (Transaction, Vec<Field>) {
        // A transfer writes two entries of one mapping.
        let entries = writer.step.writes.iter().filter(|written| written.variable == place.variable);
        let written = entries.choose(&mut self.cx.rng).or_else(|| writer.step.write_to(place.variable));
        let keys = written.map_or(&[][..], |written| &written.keys);
        let moves = keys.iter().copied().zip(place.keys.iter().copied());
        // Accounts swap, so that a transfer does not go to its own sender.
        let senders = &self.cx.generator.senders;
        let moves_back = moves.clone().map(|(old, new)| (new, old)).filter(|(new, _)| {
            senders.iter().any(|sender| *new == U256::from_be_slice(sender.as_slice())) && !keys.contains(new)
        });
        let outer = std::mem::replace(&mut self.renaming, Renaming::of(moves.chain(moves_back)));
        let mut call = self.call_of(&writer.step);
        self.renaming = outer;
        // In `deposit(amount, receiver)`, the sender only pays, and the wanted account may have nothing to pay with.
        let choosing = self.write_inputs(writer, place).keys;
        if !choosing.is_empty() && !choosing.contains(&Field::Sender) && self.cx.rng.random_ratio(3, 4) {
            call.sender = writer.step.call.sender;
        }
        let generator = &self.cx.generator;
        let guards = &self.cx.feedbacks.guards;
        let function = call.call;
        let is_key = |field: &Field| guards.may_be_key(function, field);
        let words = call.words(&generator.calls).into_iter();
        let mut pinned = Vec::from_iter(
            words.filter(|(field, word)| place.keys.contains(word) && is_key(field)).map(|(field, _)| field),
        );
        if pinned.len() < place.keys.len().max(1) && self.cx.rng.random_ratio(2, 3) {
            // The writer gets to the place through a hash or an id, which the reader may have too.
            copy_keys(generator, reader, &mut call, |field| is_key(field) && !pinned.contains(field));
            if !place.keys.is_empty() {
                let is_shared = |(field, word): &(Field, U256)| {
                    matches!(field, Field::Argument { .. }) && is_key(field) && reader.word(field) == Some(*word)
                };
                pinned.extend(call.words(&generator.calls).into_iter().filter(is_shared).map(|(field, _)| field));
            }
        }
        if self.cx.rng.random_ratio(1, 4) {
            pinned.clear();
        }
        if self.cx.rng.random() && self.bring_dates_near(&mut call) {
            pinned.clear();
        }
        (call, pinned)
    }

    /// The reader of a place, with the keys under which the last step wrote that variable, such as a new id.
    pub(crate) fn reading_last_write(&self, place: &Place, reader: &Transaction) -> Transaction {
        let writes = self
            .state
            .last_step
            .iter()
            .flat_map(|step| &step.writes)
            .filter(|written| written.variable == place.variable);
        let Some(written) = writes.min_by_key(|written| written.slot != place.slot) else { return reader.clone() };
        let generator = &self.cx.generator;
        let guards = &self.cx.feedbacks.guards;
        let mut call =
            Renaming::of(place.keys.iter().copied().zip(written.keys.iter().copied())).apply(reader, generator, guards);
        // The key may be a hash of arguments, such as a whole struct.
        let is_hashed = written.slot != place.slot && written.keys.iter().any(|key| key.bit_len() > 160);
        if let Some(last) = &self.state.last_step
            && is_hashed
            && call == *reader
        {
            copy_keys(generator, &last.call, &mut call, |field| guards.may_be_key(reader.call, field));
        }
        call
    }
}
