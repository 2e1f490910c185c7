//! A [`Bill`] lists the cost of each machine in a fleet, including those that have stopped.

use std::collections::BTreeMap;

/// The maximum number of machines on a bill; the cheapest are dropped beyond it. Heuristic.
const MAX_MACHINES: usize = 4096;
/// The maximum size of a serialized bill.
pub(super) const MAX_BYTES: usize = 256 << 10;
const MILLIONTHS: f64 = 1e6;

/// The cost by machine id, in millionths of the currency unit. Costs only grow, so merging concurrently written bills
/// is commutative, associative and idempotent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Bill(BTreeMap<String, u64>);

impl Bill {
    /// Records a machine's cost so far.
    pub(super) fn enter(&mut self, id: &str, amount: f64) {
        self.enter_millionths(id, (amount * MILLIONTHS) as u64);
    }

    fn enter_millionths(&mut self, id: &str, cost: u64) {
        let entered = self.0.entry(id.to_owned()).or_default();
        *entered = cost.max(*entered);
    }

    /// Merges another bill, keeping each machine's higher cost.
    pub(super) fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|(id, cost)| self.enter_millionths(id, *cost));
    }

    /// The total cost.
    pub(super) fn amount(&self) -> f64 {
        self.0.values().map(|cost| *cost as f64).sum::<f64>() / MILLIONTHS
    }

    /// The total cost without machine `id`.
    pub(super) fn amount_without(&self, id: &str) -> f64 {
        self.amount() - self.0.get(id).map_or(0.0, |cost| *cost as f64) / MILLIONTHS
    }

    /// Serializes the bill as JSON.
    pub(super) fn to_text(&self) -> String {
        let mut entries: Vec<(&String, &u64)> = self.0.iter().collect();
        entries.sort_by_key(|(_, cost)| std::cmp::Reverse(**cost));
        entries.truncate(MAX_MACHINES);
        serde_json::to_string(&BTreeMap::from_iter(entries)).unwrap_or_default()
    }

    /// Parses a bill; `None` if it is invalid or too large.
    pub(super) fn read(content: &[u8]) -> Option<Self> {
        (content.len() <= MAX_BYTES).then(|| serde_json::from_slice(content).ok()).flatten().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn bill() -> impl Strategy<Value = Bill> {
        prop::collection::btree_map("[a-d]", any::<u64>(), 0..4).prop_map(Bill)
    }

    fn merged(bill: &Bill, other: &Bill) -> Bill {
        let mut merged = bill.clone();
        merged.merge(other);
        merged
    }

    proptest! {
        #[test]
        fn bills_can_be_merged_in_any_order_and_any_number_of_times(a in bill(), b in bill(), c in bill()) {
            prop_assert_eq!(merged(&a, &b), merged(&b, &a));
            prop_assert_eq!(merged(&merged(&a, &b), &c), merged(&a, &merged(&b, &c)));
            prop_assert_eq!(merged(&merged(&a, &b), &b), merged(&a, &b));
        }

        #[test]
        fn bill_round_trips(bill in bill()) {
            prop_assert_eq!(Bill::read(bill.to_text().as_bytes()), Some(bill));
        }
    }

    #[test]
    fn invalid_bills_are_rejected() {
        let wrong: [&[u8]; 5] = [b"", b"[]", b"{\"a\": -1}", b"{\"a\": 0.5}", &[b' '; MAX_BYTES + 1]];
        assert_eq!(wrong.map(Bill::read), [const { None }; 5]);
    }

    #[test]
    fn oversized_bill_keeps_the_costliest_machines() {
        let mut bill = Bill::default();
        (0..5000_u64).for_each(|machine| bill.enter(&format!("{machine:012x}"), machine as f64));
        let read = Bill::read(bill.to_text().as_bytes()).unwrap();
        let highest_total: u64 = (5000 - MAX_MACHINES as u64..5000).sum();
        assert_eq!((read.0.len(), read.amount()), (MAX_MACHINES, highest_total as f64));
    }
}
