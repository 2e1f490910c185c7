//! [`Experiments`] keeps the oracles' experiments within their share of a fuzzer's work. An experiment of a new kind may use
//! all of that share. A repetition gets less and less while its oracle finds nothing, and one that an earlier build rejected
//! waits until the edit has been searched. During that search, a candidate for which there is no room waits in a backlog.

use crate::{
    session::{
        Session,
        rejections::{PerAccount, Rejected, Subject},
    },
    work::SECOND,
};
use alloy_primitives::map::HashMap;
use bellwether_oracle::oracle::Violation;
use bellwether_search::corpus::State;
use bellwether_world::input::{CallId, Transaction};
use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
};

/// Experiments get one part in this many of all work. Heuristic, as are the following.
const SHARE: u64 = 10;
/// The work that they get in advance, and the part of it that is available while an edit is searched.
const ADVANCE: u64 = SECOND;
const ADVANCE_DURING_EDIT: u64 = SECOND / 10;
/// An oracle's repetitions are charged once more for each second that it has spent without a finding, up to this factor.
const MAX_SURCHARGE: u64 = 16;

/// The experiments that an oracle can afford.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Room {
    None,
    /// Only those of a kind that it has not tried.
    ForNew,
    ForAll,
}

#[derive(Debug, Default)]
pub(crate) struct Experiments {
    /// All work of the fuzzer, with its experiments.
    all_work: u64,
    spent: PerAccount<u64>,
    /// The work of the attacks that are tried in full. It is not part of `spent`.
    spent_in_full: u64,
    fruitless: PerAccount<u64>,
    is_during_edit: bool,
    /// Whether all experiments wait for the search of a new check.
    is_suspended: bool,
    rejected_earlier: HashMap<Subject, Rejected>,
    /// The calls whose candidates wait for room, each with the state before it.
    backlog: VecDeque<(Arc<State>, Transaction)>,
    /// The candidates that have been in the backlog.
    postponed: BTreeSet<(Violation, CallId)>,
}

impl Experiments {
    /// Takes over what the sessions of earlier builds have learned.
    pub(crate) fn join(&mut self, session: &Session) {
        let rejections = session.shared.rejections();
        (self.rejected_earlier, self.fruitless) = (rejections.before(session.generation), rejections.fruitless);
    }

    pub(crate) fn begin_slice(&mut self, session: &Session, is_suspended: bool) {
        self.is_suspended = is_suspended;
        self.is_during_edit = session.is_due_for_edit() && !session.is_nearly_quiet();
    }

    /// Counts work of the fuzzer, of which experiments get their share.
    pub(crate) fn count_work(&mut self, work: u64) {
        self.all_work += work;
    }

    pub(crate) fn all_work(&self) -> u64 {
        self.all_work
    }

    /// The work of all experiments.
    pub(crate) fn spent(&self) -> u64 {
        self.spent.iter().sum()
    }

    pub(crate) fn spent_with_unsampled(&self) -> u64 {
        self.spent() + self.spent_in_full
    }

    fn allowed(&self) -> u64 {
        if self.is_suspended {
            return 0;
        }
        self.all_work / SHARE + if self.is_during_edit { ADVANCE_DURING_EDIT } else { ADVANCE }
    }

    /// Whether even the first experiment on a candidate has to wait. At other times than after an edit it never does, since
    /// the run may end first.
    pub(crate) fn is_closed(&self) -> bool {
        self.is_during_edit && self.spent() >= self.allowed()
    }

    pub(crate) fn is_during_edit(&self) -> bool {
        self.is_during_edit
    }

    pub(crate) fn charge_in_full(&mut self, work: u64) {
        self.spent_in_full += work;
    }

    /// Keeps a call until there is room, unless its function has shown this candidate before.
    pub(crate) fn postpone(&mut self, violation: Violation, state: &Arc<State>, transaction: &Transaction) {
        let is_last = |(before, last): &(Arc<State>, Transaction)| Arc::ptr_eq(before, state) && last == transaction;
        if self.postponed.insert((violation, transaction.call)) && !self.backlog.back().is_some_and(is_last) {
            self.backlog.push_back((state.clone(), transaction.clone()));
        }
    }

    /// The next call of the backlog. Those of its candidates that again find no room may return to it.
    pub(crate) fn take_due(&mut self) -> Option<(Arc<State>, Transaction)> {
        if self.is_closed() {
            return None;
        }
        let (state, transaction) = self.backlog.pop_front()?;
        self.postponed.retain(|(_, call)| *call != transaction.call);
        Some((state, transaction))
    }

    /// The room of the oracle with this account.
    pub(crate) fn room(&self, account: usize) -> Room {
        let allowed = self.allowed();
        let surcharge = (1 + self.fruitless[account] / SECOND).min(MAX_SURCHARGE);
        if self.spent() >= allowed {
            Room::None
        } else if self.spent().max(surcharge * self.spent[account]) >= allowed / 2 {
            Room::ForNew
        } else {
            Room::ForAll
        }
    }

    /// Whether an earlier build rejected any experiment.
    pub(crate) fn has_rejections(&self) -> bool {
        !self.rejected_earlier.is_empty()
    }

    /// The result of an experiment on an earlier build, unless there is time to repeat it. Its states may differ now.
    pub(crate) fn standing_rejection(&self, subject: &Subject) -> Option<&Rejected> {
        let has_time = !self.is_during_edit && 2 * SHARE * self.spent() < self.all_work;
        self.rejected_earlier.get(subject).filter(|_| !has_time)
    }

    pub(crate) fn charge(&mut self, session: &Session, account: usize, work: u64, has_found: bool) {
        self.spent[account] += work;
        let fruitless = &mut session.shared.rejections().fruitless[account];
        *fruitless = if has_found { 0 } else { *fruitless + work };
        self.fruitless[account] = *fruitless;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds that an oracle spends in each 100 s of work, if it runs an experiment whenever it has this room.
    fn seconds_spent(needed: Room) -> Vec<u64> {
        let mut experiments = Experiments::default();
        let mut period = |_| {
            let before = experiments.spent();
            for _ in 0..10_000 {
                experiments.all_work += SECOND / 100;
                if experiments.room(0) >= needed {
                    experiments.spent[0] += SECOND / 100;
                    experiments.fruitless[0] += SECOND / 100;
                }
            }
            (experiments.spent() - before + SECOND / 2) / SECOND
        };
        (0..3).map(&mut period).collect()
    }

    #[test]
    fn new_experiments_get_a_tenth_of_the_work() {
        assert_eq!(seconds_spent(Room::ForNew), [11, 10, 10]);
    }

    #[test]
    fn repetitions_without_a_finding_get_less_and_less() {
        let seconds = seconds_spent(Room::ForAll);
        assert!(seconds[0] > seconds[2] && seconds.iter().sum::<u64>() <= 4, "{seconds:?}");
    }
}
