//! [`Feedbacks`] are what a fuzzer learns from its transactions about the contract: which calls succeed, what they write, and which
//! of them deserve an attack.

pub(super) mod callback_candidate;
pub(super) mod credit;
pub(super) mod enablers;
pub(super) mod examples;
pub(super) mod fullest_calls;
pub(super) mod keys;
pub(super) mod leads;
pub(super) mod literal_senders;
mod mutations;
mod rerun;
pub(super) mod successes;
pub(super) mod unpaid;

use super::{
    facts::{Facts, Feedback},
    progress::{Gain, Progress},
};
use alloy_primitives::map::HashSet;
use bellwether_world::{input::Generator, world::repair::Guards};
use credit::Credit;
use enablers::Enablers;
use examples::Examples;
use fullest_calls::FullestCalls;
use keys::KnownKeys;
use leads::Leads;
use successes::Successes;

#[derive(Default)]
pub(super) struct Feedbacks {
    pub(super) successes: Successes,
    pub(super) examples: Examples,
    pub(super) fullest_calls: FullestCalls,
    pub(super) guards: Guards,
    pub(super) enablers: Enablers,
    pub(super) keys: KnownKeys,
    pub(super) leads: Leads,
    pub(super) credit: Credit,
}

impl Feedbacks {
    /// Learns from a transaction. Returns whether it shows something new.
    pub(super) fn observe(&mut self, facts: &Facts<'_>, generator: &mut Generator, progress: &mut Progress) -> bool {
        generator.observe(facts);
        self.leads.observe(facts);
        let function = facts.transaction.call;
        // An amount of zero often takes the same path as any other.
        let is_first_write = facts.novelty.has_written
            && generator.calls.can_change_state(function)
            && !self.successes.has_written(function);
        let is_first_success = self.fullest_calls.observe(facts) || is_first_write;
        if is_first_success {
            progress.add(Gain::FirstSuccess);
        }
        facts.novelty.new_path || facts.novelty.covers_more || is_first_success
    }

    /// Drops all that holds a state which is not among the `kept` pointers.
    pub(super) fn retain(&mut self, kept: &HashSet<usize>) {
        self.examples.retain(kept);
        self.fullest_calls.retain(kept);
        self.leads.clear();
    }
}
