//! A weighted fair queue: [`Round`] and [`FairQueue`] decide which waiting task runs next. Each task has a [`Rank`]. Of
//! every eight slices, five go to the first rank, two to the second and one to the rest, which alternates with tests
//! and mocks. If a rank has no waiting task, the highest rank with one takes the slice, so no thread idles and no task
//! starves. A pool has one round for all campaigns, and each campaign has its own queue. Slices are counted, never
//! timed.
//!
//! Within a rank, tasks run round-robin. A contract without new coverage backs off for more and more rounds, and
//! production contracts that back off yield some of their slices to tests and mocks.

use crate::{compile::Build, fuzz::session::Session, harness::Harness};
use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

/// The priority of a contract, by the files that the user works on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// The contract is in the open file.
    OpenFile,
    /// The contract is in the most recently changed file, or imports that file.
    Changed,
    /// Any other production contract.
    Rest,
    /// Tests, mocks and examples.
    Support,
}

/// One in this many slices of [`Rank::Rest`] goes to support code, which is one in sixteen of all. Heuristic.
const SUPPORT: usize = 2;

/// Support code gets an extra slice once production contracts have backed off for this many times its own wait.
/// Heuristic: if only support code still finds new coverage, it gets every other slice.
const IDLE: u64 = 15;

/// The ranks of eight slices, repeated. Heuristic.
const ROUND: [Rank; 8] = [
    Rank::OpenFile,
    Rank::OpenFile,
    Rank::Changed,
    Rank::OpenFile,
    Rank::Rest,
    Rank::OpenFile,
    Rank::Changed,
    Rank::OpenFile,
];

/// The files that the user works on. By default there are none, and all contracts have the same rank.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Focus {
    /// The path of the open file.
    pub looked: Option<PathBuf>,
    /// The path of the file that changed last.
    pub changed: Option<PathBuf>,
}

impl Rank {
    /// All ranks, highest first.
    pub(super) const ALL: [Self; 4] = [Self::OpenFile, Self::Changed, Self::Rest, Self::Support];
}

/// Counts slices, and gives the rank of the next one.
#[derive(Debug, Default)]
pub(crate) struct Round {
    slices: usize,
    /// The rounds that production contracts have backed off since support code last got an extra slice.
    idle: u64,
}

impl Round {
    /// The rank of the next slice: the scheduled rank, or else the highest rank with a waiting task. `rounds` returns
    /// the delay of a rank's next task. `None` if no task waits.
    pub(crate) fn next(&mut self, rounds: impl Fn(Rank) -> Option<u64>) -> Option<Rank> {
        let turn = ROUND[self.slices % ROUND.len()];
        let is_supports = turn == Rank::Rest && (self.slices / ROUND.len()) % SUPPORT == SUPPORT - 1;
        let support = is_supports.then_some(Rank::Support);
        let next = support.into_iter().chain([turn]).chain(Rank::ALL).find(|rank| rounds(*rank).is_some())?;
        self.slices += 1;
        if next != Rank::Rest {
            return Some(next);
        }
        if rounds(Rank::Support).is_some_and(|rounds| self.idle >= rounds * IDLE) {
            self.idle = 0;
            return Some(Rank::Support);
        }
        // A reranked item has a delay of zero.
        self.idle += rounds(next)?.saturating_sub(1);
        Some(next)
    }
}

impl Focus {
    /// The rank of each source of a build.
    fn ranks(&self, build: &Build) -> Vec<Rank> {
        let changed = self.changed.as_ref().and_then(|changed| build.source_at(changed));
        let affected = changed.map_or_else(Vec::new, |changed| build.dependents_of(changed));
        let rank = |at: usize| {
            if self.looked.as_ref() == Some(&build.sources[at].path) {
                Rank::OpenFile
            } else if affected.get(at) == Some(&true) {
                Rank::Changed
            } else {
                Rank::Rest
            }
        };
        (0..build.sources.len()).map(rank).collect()
    }
}

/// The ranks of contracts by a [`Focus`], for each build that has fuzzers: usually one.
#[derive(Debug, Default)]
pub(crate) struct Ranks {
    focus: Focus,
    by_build: Vec<(Arc<Build>, Vec<Rank>)>,
}

/// The maximum number of builds whose ranks are cached. Contracts in files that fail to compile stay on older builds.
/// Heuristic.
const MAX_BUILDS: usize = 4;

impl Ranks {
    pub(crate) fn by(focus: Focus) -> Self {
        Self { focus, by_build: Vec::new() }
    }

    /// The path of the open file.
    pub(crate) fn looked(&self) -> Option<&PathBuf> {
        self.focus.looked.as_ref()
    }

    /// The rank of a session. Support code in the open or changed file ranks like production code.
    pub(crate) fn of(&mut self, session: &Session) -> Rank {
        match self.of_subject(&session.harness) {
            _ if session.is_outdated && session.harness.has_fixed_setup() => Rank::Support,
            Rank::Rest if session.is_support() => Rank::Support,
            rank => rank,
        }
    }

    fn of_subject(&mut self, harness: &Harness) -> Rank {
        let known = self.by_build.iter().position(|(build, _)| Arc::ptr_eq(build, &harness.build));
        let at = known.unwrap_or_else(|| {
            self.by_build.truncate(MAX_BUILDS - 1);
            self.by_build.insert(0, (harness.build.clone(), self.focus.ranks(&harness.build)));
            0
        });
        self.by_build[at].1[harness.compiled().source.0 as usize]
    }
}

/// Waiting items by rank. An item that is pushed with a delay of `n` rounds waits until the others have had `n` turns.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    waiting: [BTreeMap<Turn, T>; Rank::ALL.len()],
    /// The round of each rank.
    rounds: [u64; Rank::ALL.len()],
    arrivals: u64,
}

/// An item's position in the queue: by round, then by arrival.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Turn {
    round: u64,
    arrival: u64,
    /// The delay that it was pushed with, in rounds.
    pub(super) rounds: u64,
}

impl<T> Default for FairQueue<T> {
    fn default() -> Self {
        Self { waiting: std::array::from_fn(|_| BTreeMap::new()), rounds: Default::default(), arrivals: 0 }
    }
}

impl<T> FairQueue<T> {
    /// Adds an item to a rank, with a delay of `rounds`.
    pub(crate) fn push(&mut self, rank: Rank, rounds: u64, waiting: T) {
        let turn = Turn { round: self.rounds[rank as usize] + rounds, arrival: self.arrivals, rounds };
        self.arrivals += 1;
        self.waiting[rank as usize].insert(turn, waiting);
    }

    /// The first turn of a rank whose item `may_go`.
    pub(crate) fn first(&self, rank: Rank, may_go: impl Fn(&T) -> bool) -> Option<Turn> {
        self.waiting[rank as usize].iter().find(|(_, item)| may_go(item)).map(|(turn, _)| *turn)
    }

    /// The items of a rank, in the order of their turns.
    pub(super) fn iter(&self, rank: Rank) -> impl Iterator<Item = (&Turn, &T)> {
        self.waiting[rank as usize].iter()
    }

    /// Removes the item at position `turn` of a rank.
    pub(crate) fn take(&mut self, rank: Rank, turn: Turn) -> Option<T> {
        let round = &mut self.rounds[rank as usize];
        *round = turn.round.max(*round);
        self.waiting[rank as usize].remove(&turn)
    }

    /// Removes all items.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = T> {
        self.waiting.iter_mut().flat_map(|waiting| std::mem::take(waiting).into_values())
    }

    /// Recomputes the rank of every item.
    pub(crate) fn rank_again(&mut self, mut rank: impl FnMut(&T) -> Rank) {
        for waiting in std::mem::take(&mut self.waiting).into_iter().flat_map(BTreeMap::into_values) {
            self.push(rank(&waiting), 0, waiting);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The order in which items get this many slices, if each returns after its slice.
    fn slices(waiting: &[(Rank, char)], count: usize) -> String {
        let waiting: Vec<_> = waiting.iter().map(|(rank, name)| (*rank, *name, 1)).collect();
        slices_after_rounds(&waiting, count)
    }

    /// Like `slices`, with a delay in rounds for each item.
    fn slices_after_rounds(waiting: &[(Rank, char, u64)], count: usize) -> String {
        let (mut turns, mut round) = (FairQueue::default(), Round::default());
        waiting.iter().for_each(|one| turns.push(one.0, one.2, *one));
        let mut order = String::new();
        for _ in 0..count {
            let rank = round.next(|rank| turns.first(rank, |_| true).map(|turn| turn.rounds)).unwrap();
            let next = turns.take(rank, turns.first(rank, |_| true).unwrap()).unwrap();
            order.push(next.1);
            turns.push(next.0, next.2, next);
        }
        order
    }

    #[test]
    fn ranks_share_slices_five_to_two_to_one() {
        use Rank::{Changed, OpenFile, Rest};
        for (waiting, order) in [
            (&[(OpenFile, 'a'), (Changed, 'b'), (Rest, 'c')][..], "aabacabaaabacaba"),
            (&[(Rest, 'c'), (Changed, 'b'), (OpenFile, 'a'), (Rest, 'd'), (OpenFile, 'A')], "aAbacAbaAabAdabA"),
            // If no item of a rank waits, the highest rank with one takes the slice.
            (&[(Changed, 'b'), (Rest, 'c')], "bbbbcbbb"),
            (&[(OpenFile, 'a'), (Rest, 'c')], "aaaacaaa"),
            (&[(OpenFile, 'a'), (Changed, 'b')], "aabaaaba"),
        ] {
            assert_eq!(slices(waiting, order.len()), order);
        }
    }

    #[test]
    fn support_code_gets_one_slice_in_sixteen() {
        use Rank::{OpenFile, Rest, Support};
        for (waiting, order) in [
            (&[(Support, 's'), (Rest, 'c')][..], "ccccccccccccsccc"),
            (&[(OpenFile, 'a'), (Rest, 'c'), (Support, 's')], "aaaacaaaaaaasaaa"),
            // If nothing else waits, support gets all slices.
            (&[(Support, 's'), (Support, 't')], "stst"),
        ] {
            assert_eq!(slices(waiting, order.len()), order);
        }
    }

    #[test]
    fn equal_ranks_run_round_robin() {
        for rank in Rank::ALL {
            assert_eq!(slices(&[(rank, 'a'), (rank, 'b'), (rank, 'c')], 10), "abcabcabca", "{rank:?}");
        }
    }

    #[test]
    fn a_longer_delay_gives_fewer_slices() {
        use Rank::Rest;
        for (waiting, order) in [
            (&[(Rest, 'a', 1), (Rest, 'b', 2)][..], "abaabaabaaba"),
            (&[(Rest, 'a', 1), (Rest, 'b', 4), (Rest, 'c', 2)], "acaabcaacaabca"),
            (&[(Rest, 'a', 3), (Rest, 'b', 3)], "abababab"),
        ] {
            assert_eq!(slices_after_rounds(waiting, order.len()), order);
        }
    }

    #[test]
    fn support_gets_more_slices_when_production_code_backs_off() {
        use Rank::{Rest, Support};
        let support = |rest: u64, support: u64| {
            let slices = slices_after_rounds(&[(Rest, 'c', rest), (Support, 's', support)], 160);
            slices.matches('s').count()
        };
        let found = [(1, 1), (4, 1), (16, 1), (64, 1), (64, 64)].map(|(rest, supports)| support(rest, supports));
        assert_eq!(found, [10, 35, 85, 85, 18], "of 160 slices");
    }

    #[test]
    fn reranking_resets_the_delay() {
        let (mut turns, mut round) = (FairQueue::default(), Round::default());
        turns.push(Rank::Rest, 64, 'a');
        turns.rank_again(|_| Rank::Rest);
        let rank = round.next(|rank| turns.first(rank, |_| true).map(|turn| turn.rounds));
        assert_eq!((rank, round.idle), (Some(Rank::Rest), 0));
    }

    #[test]
    fn a_rank_can_change_while_others_wait() {
        let mut turns = FairQueue::default();
        "abc".chars().for_each(|name| turns.push(Rank::Rest, 1, name));
        turns.rank_again(|name| if *name == 'c' { Rank::OpenFile } else { Rank::Rest });
        let mut take = |rank, may_go: fn(&char) -> bool| {
            let turn = turns.first(rank, may_go)?;
            turns.take(rank, turn)
        };
        assert_eq!(take(Rank::Rest, |name| *name != 'a'), Some('b'));
        assert_eq!(take(Rank::OpenFile, |_| true), Some('c'));
        assert_eq!(take(Rank::Changed, |_| true), None);
        turns.rank_again(|_| Rank::Changed);
        assert_eq!([Rank::OpenFile, Rank::Rest].map(|rank| turns.first(rank, |_| true)), [None, None]);
        assert_eq!(turns.drain().collect::<String>(), "a");
    }
}
