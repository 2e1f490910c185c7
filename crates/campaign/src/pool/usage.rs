//! The [`Usage`] of a campaign is the work that each kind of task has done since its code last changed.

use super::{
    lanes::{Lane, PerLane},
    task::Spent,
};

/// How a campaign's work was divided.
#[derive(Debug, Clone, Copy, Default)]
pub struct Usage {
    /// Without the experiments.
    lanes: PerLane<u64>,
    experiments: u64,
}

impl Usage {
    pub(super) fn add(&mut self, lane: Lane, spent: &Spent) {
        self.lanes[lane as usize] += spent.work.saturating_sub(spent.experiments);
        self.experiments += spent.experiments;
    }

    /// Whether an edit was searched at all.
    pub fn has_edit(&self) -> bool {
        self.lanes[Lane::Edit as usize] > 0
    }

    /// The name of each kind of work, with its share in percent. Empty before any work.
    pub fn shares(&self) -> Vec<(&'static str, u64)> {
        let of = |lanes: &[Lane]| lanes.iter().map(|lane| self.lanes[*lane as usize]).sum::<u64>();
        let kinds = [
            ("first", of(&[Lane::First])),
            ("edit", of(&[Lane::Edit])),
            ("diff", of(&[Lane::Diff, Lane::Rules])),
            ("tests", of(&[Lane::Tests])),
            ("experiments", self.experiments),
            ("other", of(&[Lane::Findings, Lane::OpenFile, Lane::Changed, Lane::Rest])),
        ];
        let total = of(&Lane::ALL) + self.experiments;
        kinds
            .into_iter()
            .filter_map(|(name, work)| Some((name, (100 * work + total / 2).checked_div(total)?)))
            .collect()
    }
}
