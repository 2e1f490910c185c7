//! Changes the storage that blocks a call, by calls of its writers, which may in turn be blocked (demand-driven
//! sequences, HARVEY §V).

use super::{model::Chain, writers::Demand};
use crate::fuzzer::examples::Example;
use alloy_primitives::Address;
use bellwether_world::{
    input::{EnvStep, Field, Transaction},
    world::repair::{Blocked, Goal, GuardId, Path, Place, Runner, append_with_effect},
};
use rand::{RngExt, seq::IteratorRandom};
use std::sync::Arc;

/// The number of writers that may bring a call no nearer to passing its guard. Heuristic.
const MAX_SETBACKS: u32 = 2;
/// The most writers before one call. Heuristic.
const MAX_WRITERS: usize = 8;
/// The writers of a guard's variables that are drawn for one try. Heuristic.
const ENABLER_DRAWS: usize = 3;

/// How a blocked call is to be made.
#[derive(Clone, Copy)]
struct Wanted<'a> {
    /// Its wait before any repair.
    env: EnvStep,
    path: &'a Path,
    pinned: &'a [Field],
    depth: u32,
}

/// A writer of a place that may block a call.
struct KnownEnabler<'a> {
    place: &'a Place,
    writer: Example,
    /// The call's guard, if that reads the place itself.
    guard: Option<GuardId>,
}

impl Chain<'_, '_> {
    /// Makes a call, after the writers that it needs, which are nested at most `depth` deep. If it still does not get
    /// through, the chain stays as it was.
    pub(crate) fn achieve(&mut self, call: Transaction, path: &Path, pinned: &[Field], depth: u32) -> bool {
        let start = self.state.clone();
        let Err(blocked) = append_with_effect(self, &call, path, pinned) else { return true };
        let wanted = Wanted { env: call.env, path, pinned, depth };
        let succeeded = depth > 0 && self.cx.session.techniques.demand_driven && self.enable(blocked, wanted);
        if !succeeded {
            self.state = start;
        }
        succeeded
    }

    /// Appends writers until a blocked call gets through. Returns whether it has.
    fn enable(&mut self, mut blocked: Box<Blocked>, wanted: Wanted<'_>) -> bool {
        let Wanted { env, path, pinned, depth } = wanted;
        let start_depth = self.state.depth;
        let mut setbacks = 0;
        let mut has_solved = false;
        let mut has_come_nearer = false;
        for _ in 0..MAX_WRITERS {
            if setbacks == MAX_SETBACKS || self.is_spent() {
                break;
            }
            // The wait that it has gained so far may be wrong after the writer.
            let mut call = Transaction { env, ..blocked.call.clone() };
            if self.achieve_with_other_sender(&call, &blocked, wanted) {
                return true;
            }

            let before = self.state.clone();
            let mut tried = None;
            if !(has_come_nearer && self.repeat_last_writer(depth - 1)) {
                let Some(KnownEnabler { place, writer, guard }) = self.enabler(&blocked) else { break };
                tried = Some((guard, writer.step.call.call));
                if self.change_by(&writer, Demand { place, reader: &call, distance: blocked.distance }, depth - 1)
                    && pinned.is_empty()
                {
                    call = self.reading_last_write(place, &call);
                }
            }
            has_come_nearer = false;
            if Arc::ptr_eq(&before, &self.state) {
                setbacks += 1;
                continue;
            }

            let result = append_with_effect(self, &call, path, pinned);
            let has_helped = result.as_ref().err().is_none_or(|again| again.is_further_than(&blocked));
            if has_helped && let Some((guard, writer)) = tried {
                self.cx.enablers.count_help(guard, writer);
            }
            let Err(again) = result else { return true };
            let is_same_guard = again.guard == blocked.guard;
            if is_same_guard
                && !std::mem::replace(&mut has_solved, true)
                && let Some(solved) = self.solve_with_earlier(
                    self.state.depth.saturating_sub(start_depth).min(3),
                    &again.call,
                    Goal::LastCheck,
                )
                && self.call(solved, path, pinned).is_ok()
            {
                return true;
            }
            setbacks += u32::from(is_same_guard && !has_helped);
            if is_same_guard && !has_helped && (again.distance > blocked.distance || self.cx.rng.random()) {
                // The writer may have reset what earlier ones did.
                self.state = before;
            } else {
                has_come_nearer = is_same_guard && again.distance < blocked.distance - (blocked.distance >> 3_usize);
                blocked = again;
            }
        }
        false
    }

    /// The sender may have used up its turn, and another one may first need a role or a balance.
    fn achieve_with_other_sender(&mut self, call: &Transaction, blocked: &Blocked, wanted: Wanted<'_>) -> bool {
        let is_used_up = blocked.keys.contains(&Field::Sender)
            && blocked.places.first().is_some_and(|place| !place.value_in(&self.state.snapshot).is_zero());
        if !is_used_up || wanted.pinned.contains(&Field::Sender) || self.cx.rng.random() {
            return false;
        }
        let other = Transaction { sender: self.other_sender(call), ..call.clone() };
        self.achieve(other, &Path::default(), &[wanted.pinned, &blocked.keys].concat(), wanted.depth)
    }

    /// Repeats the last step with the same arguments, if need be from another account, as a quorum takes.
    fn repeat_last_writer(&mut self, depth: u32) -> bool {
        let Some((_, step)) = self.state.own_step() else { return false };
        let call = Transaction { env: EnvStep::default(), ..step.call.clone() };
        let mut pinned = self.argument_fields(&call);
        let Err(blocked) = self.call(call.clone(), &step.path, &pinned) else { return true };
        pinned.push(Field::Sender);
        let other = Transaction { sender: self.other_sender(&call), ..call };
        blocked.keys.contains(&Field::Sender) && self.achieve(other, &Path::default(), &pinned, depth)
    }

    /// Another sender for a call, if possible one that has not called its function lately.
    fn other_sender(&mut self, call: &Transaction) -> Address {
        let recent = self.state.last_calls(MAX_WRITERS);
        let others = self.cx.generator.senders.iter().copied().filter(|sender| *sender != call.sender);
        let unused = others
            .clone()
            .filter(|sender| recent.iter().all(|earlier| earlier.call != call.call || earlier.sender != *sender));
        unused.choose(&mut self.cx.rng).or_else(|| others.choose(&mut self.cx.rng)).unwrap_or(call.sender)
    }

    /// A place that may block a call, with a writer. Writers that have not helped at its guard become rare.
    fn enabler<'p>(&mut self, blocked: &'p Blocked) -> Option<KnownEnabler<'p>> {
        let mut fallback = None;
        for _ in 0..ENABLER_DRAWS {
            let Some(place) = self.writable(&blocked.places) else { break };
            let Some(writer) = self.writer_of(place) else { continue };
            // The function that hands over a role needs that role itself.
            if writer.step.call.call == blocked.call.call
                && blocked.operands.contains(&blocked.call.sender.into_word().into())
            {
                continue;
            }
            if self.cx.enablers.tries(blocked.guard, writer.step.call.call, &mut self.cx.rng) {
                return Some(KnownEnabler { place, writer, guard: blocked.guard });
            }
            if self.cx.examples.is_changed_by(writer.step.call.call, place.variable) {
                fallback = Some(KnownEnabler { place, writer, guard: blocked.guard });
            }
        }
        if let Some(place) = self.writable(&blocked.last_reads)
            && let Some(writer) = self.writer_of(place)
            && self.cx.examples.is_changed_by(writer.step.call.call, place.variable)
            && self.cx.enablers.tries(None, writer.step.call.call, &mut self.cx.rng)
        {
            return Some(KnownEnabler { place, writer, guard: None });
        }
        // A guard's own writers may help only in the right order, which takes many tries.
        if self.cx.rng.random_ratio(1, 3) { fallback } else { None }
    }
}
