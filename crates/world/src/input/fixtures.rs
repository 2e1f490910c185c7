//! Fixtures: the values that a test contract supplies for the parameters of its fuzz tests and handlers.

use super::{
    calls::{CallId, CallTable},
    transaction::Transaction,
    value::Value,
};
use rand::{Rng, RngExt, seq::IndexedRandom};

/// The percentage of arguments that come from their fixture, as in forge.
const FIXTURE_PERCENT: u32 = 40;

impl CallTable {
    fn fixtures(&self, call: CallId) -> &[Vec<Value>] {
        self.test_rules()
            .and_then(|rules| rules.fixtures.get(&(call.target.0, call.function)))
            .map_or(&[], Vec::as_slice)
    }

    /// The length of a function's longest fixture.
    pub fn fixture_rows(&self, call: CallId) -> usize {
        self.fixtures(call).iter().map(Vec::len).max().unwrap_or(0)
    }

    /// Sets each parameter that has a fixture to its value in this row. Shorter fixtures wrap around.
    pub fn set_fixture_row(&self, transaction: &mut Transaction, row: usize) {
        for (values, argument) in self.fixtures(transaction.call).iter().zip(&mut transaction.arguments) {
            if let Some(at) = row.checked_rem(values.len()) {
                argument.clone_from(&values[at]);
            }
        }
    }

    /// Replaces some arguments with values of their fixtures.
    pub fn draw_fixtures(&self, rng: &mut impl Rng, transaction: &mut Transaction) {
        for (values, argument) in self.fixtures(transaction.call).iter().zip(&mut transaction.arguments) {
            if let Some(value) = values.choose(rng).filter(|_| rng.random_ratio(FIXTURE_PERCENT, 100)) {
                argument.clone_from(value);
            }
        }
    }
}
