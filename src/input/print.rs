//! Values and calls as text, for display and as Solidity.

use crate::{
    convert::ToEngine,
    input::{CallTable, Transaction},
};
use bellwether_world::input::print as engine;

pub use engine::{
    Names, amount, brief, counted, display, duration, grouped, on_one_line, solidity_literal, solidity_literals,
    solidity_string,
};

/// A call for display, with long words [abbreviated](super::brief::short): `deposit(1)`, `buy{value: 1 ether}(alice)`.
#[must_use]
pub fn display_call(transaction: &Transaction, calls: &CallTable, names: Names<'_>) -> String {
    engine::display_call(&transaction.to_engine(), calls, names)
}

/// A Solidity expression of type `bytes` that is the calldata of a call: readable where all its arguments have
/// literals, raw otherwise.
#[must_use]
pub fn solidity_calldata(transaction: &Transaction, calls: &CallTable, names: Names<'_>) -> String {
    engine::solidity_calldata(&transaction.to_engine(), calls, names)
}
