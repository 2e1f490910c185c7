//! A [`Lane`] is a kind of work. One table gives each lane its share in each [`Phase`], and the [`Scheduler`] picks the lane
//! that is furthest behind its share. A lane without a waiting task leaves its share to the others. No share is zero, so no
//! kind of work starves.

use bellwether_fuzzer::{
    stride::{Bid, Stride},
    work::TYPICAL_SLICE,
};

/// The kinds of work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    /// Unit tests and the first inputs of fuzz tests that may run edited code, the shrinking of new findings, and
    /// the start of a stored corpus.
    First,
    /// The search in worlds with edited code, until the edit has had its share.
    Edit,
    /// The behaviour diff.
    Diff,
    /// The search for calls that break learned rules.
    Rules,
    /// The other unit tests, and the runs that fuzz tests need in order to pass.
    Tests,
    /// Slow shrinking, minor findings, and slow replays of earlier findings.
    Findings,
    /// The search in contracts of the open file.
    OpenFile,
    /// The search in contracts that the last changed file affects.
    Changed,
    /// The search in all other contracts.
    Rest,
    /// The planning of worlds and the replay of findings after a build. It has no tasks, and takes [turns](super::turns).
    Planning,
}

/// One value for each lane, in the order of [`Lane::ALL`].
pub(super) type PerLane<T> = [T; Lane::ALL.len()];

/// What the user waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// The verdict on an assertion or annotation that was just written.
    NewCheck,
    /// The verdict on an edit.
    AfterEdit,
    /// A first search of each production contract.
    MinimumSearch,
    /// Nothing in particular.
    Later,
    /// The behaviour diff alone.
    Comparing,
}

impl Lane {
    pub(super) const ALL: [Self; 10] = [
        Self::First,
        Self::Edit,
        Self::Diff,
        Self::Rules,
        Self::Tests,
        Self::Findings,
        Self::OpenFile,
        Self::Changed,
        Self::Rest,
        Self::Planning,
    ];

    /// Its share in each phase. The three lanes of the other search divide one share. Heuristics.
    fn share(self, phase: Phase) -> u64 {
        let [new_check, after_edit, later, comparing] = match self {
            Self::First => [30, 3_000, 3_000, 30],
            Self::Planning => [90, 600, 40, 30],
            Self::Edit => [90, 72, 72, 25],
            Self::Diff => [3, 15, 60, 70],
            Self::Rules => [6, 36, 60, 70],
            Self::Tests => [3, 8, 40, 5],
            Self::Findings => [1, 2, 40, 2],
            Self::OpenFile | Self::Changed | Self::Rest => [1, 3, 40, 25],
        };
        match phase {
            Phase::NewCheck => new_check,
            Phase::AfterEdit => after_edit,
            Phase::MinimumSearch if self == Self::Tests => after_edit,
            Phase::MinimumSearch | Phase::Later => later,
            Phase::Comparing => comparing,
        }
    }

    /// Its part of the share of the search. Zero for a lane with a share of its own. Heuristics.
    fn part_of_search(self) -> u64 {
        match self {
            Self::OpenFile => 7,
            Self::Changed => 3,
            Self::Rest => 1,
            _ => 0,
        }
    }
}

#[derive(Debug)]
pub(super) struct Scheduler(Stride);

/// A lane that was picked, with its share at that time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Grant {
    pub(super) lane: Lane,
    share: f64,
}

impl Grant {
    pub(super) fn of(lane: Lane, phase: Phase) -> Self {
        Self { lane, share: lane.share(phase) as f64 }
    }
}

impl Default for Scheduler {
    fn default() -> Self {
        Self(Stride::new(Lane::ALL.len(), TYPICAL_SLICE))
    }
}

impl Scheduler {
    /// Picks among the lanes in which a task `waits`.
    pub(super) fn next(&mut self, phase: Phase, waits: PerLane<bool>) -> Option<Grant> {
        for idle in (0..waits.len()).filter(|lane| !waits[*lane]) {
            self.0.rest(idle);
        }
        let waiting = || Lane::ALL.into_iter().filter(|lane| waits[*lane as usize]);
        let parts: u64 = waiting().map(Lane::part_of_search).sum();
        let bid = self.0.pick(waiting().map(|lane| {
            let fraction = if lane.part_of_search() == 0 { 1.0 } else { lane.part_of_search() as f64 / parts as f64 };
            Bid { client: lane as usize, share: lane.share(phase) as f64 * fraction }
        }))?;
        Some(Grant { lane: Lane::ALL[bid.client], share: bid.share })
    }

    pub(super) fn charge(&mut self, grant: Grant, work: u64) {
        self.0.charge(Bid { client: grant.lane as usize, share: grant.share }, work);
    }

    /// Whether a lane has had more than its share, by more than a slice of the search makes up for.
    pub(super) fn is_ahead(&self, lane: Lane, phase: Phase) -> bool {
        self.0.lead(lane as usize) > TYPICAL_SLICE as f64 / Lane::Edit.share(phase) as f64
    }

    /// Forgets the work by which lanes are ahead, for a new build. A lane that is behind stays so, however often builds come.
    pub(super) fn forgive(&mut self) {
        for lane in Lane::ALL {
            self.0.forgive(lane as usize);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{TYPICAL_SLICE as SLICE, *};
    use proptest::prelude::*;

    /// The work of each lane, if those with a cost always have a slice of that cost waiting.
    fn simulate(scheduler: &mut Scheduler, phase: Phase, costs: PerLane<Option<u64>>, total: u64) -> PerLane<u64> {
        let mut done = PerLane::<u64>::default();
        while done.iter().sum::<u64>() < total {
            let grant = scheduler.next(phase, costs.map(|cost| cost.is_some())).unwrap();
            let cost = costs[grant.lane as usize].unwrap();
            scheduler.charge(grant, cost);
            done[grant.lane as usize] += cost;
        }
        done
    }

    fn only(lanes: &[Lane]) -> PerLane<Option<u64>> {
        Lane::ALL.map(|lane| lanes.contains(&lane).then_some(SLICE))
    }

    #[test]
    fn the_search_keeps_its_share_whichever_contracts_are_in_focus() {
        let slices = |lanes: &[Lane]| {
            let done = simulate(&mut Scheduler::default(), Phase::Later, only(lanes), 1_600 * SLICE);
            Vec::from_iter(lanes.iter().map(|lane| (done[*lane as usize] / SLICE + 5) / 10))
        };
        assert_eq!(slices(&[Lane::Tests, Lane::Rest]), [80, 80]);
        assert_eq!(slices(&[Lane::Tests, Lane::OpenFile, Lane::Rest]), [80, 70, 10]);
    }

    #[test]
    fn after_an_edit_the_rules_get_more_than_the_diff_and_less_than_the_search() {
        let costs = only(&[Lane::Edit, Lane::Rules, Lane::Diff]);
        let done = simulate(&mut Scheduler::default(), Phase::AfterEdit, costs, 100 * SLICE);
        let [edit, rules, diff] = [Lane::Edit, Lane::Rules, Lane::Diff].map(|lane| done[lane as usize]);
        assert!(edit > rules && rules > 2 * diff, "{done:?}");
    }

    #[test]
    fn affected_tests_go_first_but_not_forever() {
        let (mut scheduler, costs) = (Scheduler::default(), only(&[Lane::First, Lane::Edit]));
        assert_eq!(simulate(&mut scheduler, Phase::AfterEdit, costs, 40 * SLICE)[Lane::Edit as usize], 0);
        assert!(simulate(&mut scheduler, Phase::AfterEdit, costs, 40 * SLICE)[Lane::Edit as usize] > 0);
    }

    #[test]
    fn a_lane_that_was_idle_does_not_catch_up() {
        let mut scheduler = Scheduler::default();
        simulate(&mut scheduler, Phase::Later, only(&[Lane::Rest]), 1_000 * SLICE);
        let done = simulate(&mut scheduler, Phase::Later, only(&[Lane::Tests, Lane::Rest]), 20 * SLICE);
        assert!(done[Lane::Tests as usize].abs_diff(done[Lane::Rest as usize]) <= 2 * SLICE, "{done:?}");
    }

    #[test]
    fn no_lane_starves_if_builds_come_without_a_pause() {
        let (mut scheduler, mut has_run) = (Scheduler::default(), PerLane::<bool>::default());
        for _ in 0..4_000 {
            scheduler.forgive();
            let done = simulate(&mut scheduler, Phase::AfterEdit, only(&Lane::ALL), 5 * SLICE);
            has_run = std::array::from_fn(|lane| has_run[lane] || done[lane] > 0);
        }
        assert_eq!(has_run, [true; Lane::ALL.len()]);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn shares_do_not_depend_on_the_cost_of_slices(costs in prop::array::uniform5(SLICE / 8..20 * SLICE)) {
            let [edit, diff, tests, findings, rest] = costs.map(Some);
            let costs = [None, edit, diff, None, tests, findings, None, None, rest, None];
            let done = simulate(&mut Scheduler::default(), Phase::AfterEdit, costs, 10_000 * SLICE);
            for lane in [Lane::Edit, Lane::Diff, Lane::Tests, Lane::Findings, Lane::Rest] {
                let percent = done[lane as usize] as f64 / (100 * SLICE) as f64;
                prop_assert!((percent - lane.share(Phase::AfterEdit) as f64).abs() < 1.0, "{lane:?}: {percent}");
            }
        }
    }
}
