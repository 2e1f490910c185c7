//! [`Rejections`] are the experiments that showed no bug, each with the code that it ran. A later build keeps those whose
//! code is unchanged, so that a save does not repeat them.

use alloy_primitives::map::HashMap;
use bellwether_evm::{
    code::{CodeChange, ProgramId, Stage},
    evm::{BlockSet, UnchangedCode},
};
use bellwether_oracle::{
    oracle::{SAMPLED, sample_index},
    proof::Checked,
};
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, CallId},
};

/// One value for each sampled oracle, and a last one for all other oracles together.
pub(crate) type PerAccount<T> = [T; SAMPLED + 1];

/// The index of an oracle in a [`PerAccount`].
pub(crate) fn account_of(oracle: &str) -> usize {
    sample_index(oracle).unwrap_or(SAMPLED)
}

/// Identifies an experiment across builds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Subject {
    pub(crate) oracle: &'static str,
    pub(crate) call: CallId,
    /// A hash of what else tells it from the oracle's other experiments on this function.
    pub(crate) detail: u64,
}

/// The result of an experiment that showed no bug: it held, did not apply, or ran out of budget.
pub(crate) type Rejected = Checked<(), ()>;

#[derive(Debug, Default)]
pub struct Rejections {
    known: HashMap<Subject, Rejection>,
    /// The work that each oracle has spent since its last finding.
    pub(crate) fruitless: PerAccount<u64>,
}

#[derive(Debug)]
struct Rejection {
    /// The generation of the first build that rejected it.
    since: u64,
    result: Rejected,
    code: BlockSet,
}

impl Rejections {
    pub(crate) fn add(&mut self, subject: Subject, generation: u64, result: Rejected, code: &BlockSet) {
        let new = || Rejection { since: generation, result: Checked::NotApplicable, code: BlockSet::default() };
        let rejection = self.known.entry(subject).or_insert_with(new);
        rejection.code.merge(code);
        if result != Checked::NotApplicable {
            rejection.result = result;
        }
    }

    /// The experiments that a build before this generation rejected.
    pub(crate) fn before(&self, generation: u64) -> HashMap<Subject, Rejected> {
        let earlier = self.known.iter().filter(|(_, rejection)| rejection.since < generation);
        earlier.map(|(subject, rejection)| (*subject, rejection.result.clone())).collect()
    }

    /// The rejections whose code is the same in the changed world of `now`. A changed constructor may affect them all.
    pub fn rebased(&self, before: &Harness, now: &Harness, change: &CodeChange, adaptation: &Adaptation) -> Self {
        let mut rebased = Self { known: HashMap::default(), fruitless: self.fruitless };
        let is_changed_constructor =
            |id: &ProgramId| now.programs.get(*id).stage == Stage::Creation && !change.changed_in(*id).is_empty();
        if self.known.is_empty() || now.code().iter().any(is_changed_constructor) {
            return rebased;
        }
        let unchanged =
            UnchangedCode::of(now.code().iter().copied(), change, before.programs.clone(), now.programs.clone());
        for (subject, Rejection { since, result, code }) in &self.known {
            if let Some(call) = adaptation.call(subject.call)
                && let Some(code) = unchanged.blocks(code)
            {
                let rejection = Rejection { since: *since, result: result.clone(), code };
                rebased.known.insert(Subject { call, ..*subject }, rejection);
            }
        }
        rebased
    }
}
