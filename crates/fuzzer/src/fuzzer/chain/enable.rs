//! [`KnownWriters`] draws the enablers of a blocked call from the calls that have written the variables of its guard.

use super::{model::Chain, writers::Demand};
use crate::fuzzer::feedbacks::examples::Example;
use bellwether_world::{
    input::{CallId, Field, Transaction},
    world::repair::{Blocked, EnablerSource, GuardId, Path, Place, Request, Runner, unblock},
};
use rand::RngExt;
use std::sync::Arc;

/// The number of writers that may bring a call no nearer to passing its guard. Heuristic.
const MAX_SETBACKS: u32 = 2;
/// The writers of a guard's variables that are drawn for one try. Heuristic.
const ENABLER_DRAWS: usize = 3;

#[derive(Default)]
struct KnownWriters {
    setbacks: u32,
    /// The guard and the function of the last enabler.
    tried: Option<(Option<GuardId>, CallId)>,
}

/// A writer of a place that may block a call.
struct KnownEnabler<'a> {
    place: &'a Place,
    writer: Example,
    /// The call's guard, if that reads the place itself.
    guard: Option<GuardId>,
}

impl EnablerSource<Chain<'_, '_>> for KnownWriters {
    fn append_next(
        &mut self,
        chain: &mut Chain<'_, '_>,
        blocked: &Blocked,
        request: Request<'_>,
    ) -> Option<Transaction> {
        while self.setbacks < MAX_SETBACKS && !chain.is_spent() {
            let KnownEnabler { place, writer, guard } = chain.enabler(blocked)?;
            self.tried = Some((guard, writer.step.call.call));
            let before = chain.state.clone();
            let demand = Demand { place, reader: &blocked.call, distance: blocked.distance };
            let has_written = chain.change_by(&writer, demand, request.depth - 1);
            if Arc::ptr_eq(&before, &chain.state) {
                self.setbacks += 1;
            } else if has_written && request.pinned.is_empty() {
                return Some(chain.reading_last_write(place, &blocked.call));
            } else {
                return Some(blocked.call.clone());
            }
        }
        None
    }

    fn record(&mut self, chain: &mut Chain<'_, '_>, has_helped: bool) {
        if let Some((guard, writer)) = self.tried.take()
            && has_helped
        {
            chain.cx.feedbacks.enablers.count_help(guard, writer);
        }
    }

    fn keeps(&mut self, chain: &mut Chain<'_, '_>, blocked: &Blocked, again: &Blocked) -> bool {
        if again.guard != blocked.guard || again.is_further_than(blocked) {
            return true;
        }
        self.setbacks += 1;
        // The writer may help together with the next one, or have reset what earlier ones did.
        again.distance == blocked.distance && chain.cx.rng.random()
    }
}

impl Chain<'_, '_> {
    /// Makes a call, after the writers that it needs, which are nested at most `depth` deep. If it still does not get
    /// through, the chain stays as it was.
    pub(crate) fn achieve(&mut self, call: Transaction, path: &Path, pinned: &[Field], depth: u32) -> bool {
        let depth = if self.cx.session.settings.techniques.demand_driven { depth } else { 0 };
        unblock::<KnownWriters, _>(self, Request { call: &call, path, pinned, depth }).is_ok()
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
            if self.cx.feedbacks.enablers.tries(blocked.guard, writer.step.call.call, &mut self.cx.rng) {
                return Some(KnownEnabler { place, writer, guard: blocked.guard });
            }
            if self.cx.feedbacks.examples.is_changed_by(writer.step.call.call, place.variable) {
                fallback = Some(KnownEnabler { place, writer, guard: blocked.guard });
            }
        }
        if let Some(place) = self.writable(&blocked.last_reads)
            && let Some(writer) = self.writer_of(place)
            && self.cx.feedbacks.examples.is_changed_by(writer.step.call.call, place.variable)
            && self.cx.feedbacks.enablers.tries(None, writer.step.call.call, &mut self.cx.rng)
        {
            return Some(KnownEnabler { place, writer, guard: None });
        }
        // A guard's own writers may help only in the right order, which takes many tries.
        if self.cx.rng.random_ratio(1, 3) { fallback } else { None }
    }
}
