//! An [`Account`] tracks this machine's cost and estimates the fleet's.

use super::{bill::Bill, price::Price};
use std::time::{Duration, Instant};

/// The running cost of this machine and the fleet.
#[derive(Debug)]
pub(crate) struct Account {
    /// The id of this machine.
    id: String,
    price: Price,
    /// When billing started.
    since: Instant,
    bill: Bill,
    /// When the bill was last synced. `machines` is the number of live machines at that time.
    settled: Instant,
    machines: usize,
}

impl Account {
    /// An account for a machine that is billed at an hourly `price` from `since`.
    pub(crate) fn new(id: String, price: Price, since: Instant) -> Self {
        Self { id, price, since, bill: Bill::default(), settled: since, machines: 1 }
    }

    /// This machine's cost so far.
    fn own(&self, now: Instant) -> f64 {
        self.price.of(now.saturating_duration_since(self.since))
    }

    /// The fleet's cost so far. For the time since the last sync, other machines are assumed to have this one's price.
    pub(crate) fn total(&self, now: Instant) -> f64 {
        let running = self.machines.saturating_sub(1) as f64;
        let others = self.bill.amount_without(&self.id);
        others + running * self.price.of(now.saturating_duration_since(self.settled)) + self.own(now)
    }

    /// The time until the fleet's cost reaches `amount`.
    pub(crate) fn time_until(&self, amount: f64, now: Instant) -> Duration {
        let left = (amount - self.total(now)).max(0.0);
        self.price.time_for(left / self.machines.max(1) as f64).unwrap_or(Duration::MAX)
    }

    /// This machine's copy of the bill, with its own cost updated.
    pub(super) fn bill(&mut self, now: Instant) -> Bill {
        let own = self.own(now);
        self.bill.enter(&self.id, own);
        self.bill.clone()
    }

    /// Merges the shared bill. `machines` counts the live machines, including this one.
    pub(super) fn settle(&mut self, bill: &Bill, machines: usize, now: Instant) {
        self.bill.merge(bill);
        (self.settled, self.machines) = (now, machines);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn single_machine_cost_is_proportional_to_time() {
        let start = Instant::now();
        let account = Account::new("a".to_owned(), Price(0.5), start);
        assert_eq!(account.total(start + 3 * HOUR), 1.5);
        assert_eq!(account.time_until(2.0, start + 3 * HOUR), HOUR);
        assert_eq!(account.time_until(1.0, start + 3 * HOUR), Duration::ZERO);
    }

    #[test]
    fn other_machines_are_extrapolated_from_the_last_sync() {
        let start = Instant::now();
        let mut account = Account::new("a".to_owned(), Price(0.5), start);
        let mut bill = account.bill(start + HOUR);
        bill.enter("ended", 2.0);
        bill.enter("b", 0.25);
        account.settle(&bill, 2, start + HOUR);
        assert_eq!(account.total(start + HOUR), 2.75);
        // Both live machines run for another half hour.
        assert_eq!(account.total(start + HOUR + HOUR / 2), 3.25);
        // The two machines share the remaining budget.
        assert_eq!(account.time_until(3.75, start + HOUR), HOUR);
        // This machine's cost is not counted twice.
        account.settle(&bill, 1, start + 2 * HOUR);
        assert_eq!(account.total(start + 2 * HOUR), 3.25);
    }
}
