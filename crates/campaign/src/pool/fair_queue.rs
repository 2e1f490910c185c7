//! A [`FairQueue`] orders the waiting tasks of one lane. The most urgent goes first. Among equals, a task waits until the
//! others have done as much work as its delay, which is the cost of its last slice or a multiple of that.

use super::focus::Rank;
use bellwether_fuzzer::session::priority::Priority;
use std::collections::BTreeMap;

/// A task with a lower value goes first, whatever its delay.
pub(super) type Urgency = (Priority, Rank);

/// An item's position in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Turn {
    pub(super) urgency: Urgency,
    due: u64,
    arrival: u64,
}

#[derive(Debug)]
pub(super) struct FairQueue<T> {
    waiting: BTreeMap<Turn, T>,
    /// When the item that was taken last was due.
    now: u64,
    arrivals: u64,
}

impl<T> Default for FairQueue<T> {
    fn default() -> Self {
        Self { waiting: BTreeMap::new(), now: 0, arrivals: 0 }
    }
}

impl<T> FairQueue<T> {
    pub(super) fn push(&mut self, urgency: Urgency, delay: u64, item: T) {
        self.waiting.insert(Turn { urgency, due: self.now + delay, arrival: self.arrivals }, item);
        self.arrivals += 1;
    }

    /// The first turn whose item `may_go`.
    pub(super) fn first(&self, may_go: impl Fn(&T) -> bool) -> Option<Turn> {
        self.waiting.iter().find(|(_, item)| may_go(item)).map(|(turn, _)| *turn)
    }

    /// Removes an item, so that it can run.
    pub(super) fn take(&mut self, turn: Turn) -> Option<T> {
        self.now = self.now.max(turn.due);
        self.waiting.remove(&turn)
    }

    /// Removes the items that `leave`, in the order of their turns.
    pub(super) fn extract(&mut self, leaves: impl Fn(&T) -> bool) -> Vec<T> {
        self.waiting.extract_if(.., |_, item| leaves(item)).map(|(_, item)| item).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const USUAL: Urgency = (Priority::Search, Rank::Rest);

    /// The order in which items get this many slices, if each returns with its delay.
    fn slices(items: &[(char, Urgency, u64)], count: usize) -> String {
        let mut queue = FairQueue::default();
        for item in items {
            queue.push(item.1, 0, *item);
        }
        let mut order = String::new();
        for _ in 0..count {
            let item = queue.take(queue.first(|_| true).unwrap()).unwrap();
            order.push(item.0);
            queue.push(item.1, item.2, item);
        }
        order
    }

    #[test]
    fn equal_items_take_turns() {
        assert_eq!(slices(&[('a', USUAL, 5), ('b', USUAL, 5), ('c', USUAL, 5)], 7), "abcabca");
    }

    #[test]
    fn a_slice_of_three_times_the_cost_comes_a_third_as_often() {
        assert_eq!(slices(&[('a', USUAL, 100), ('b', USUAL, 300)], 12), "abaabaaabaaa");
    }

    #[test]
    fn an_urgent_item_goes_first_whatever_its_delay() {
        assert_eq!(slices(&[('a', USUAL, 1), ('b', (Priority::UnitTests, Rank::Rest), 1_000)], 3), "bbb");
    }
}
