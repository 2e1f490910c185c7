//! Reads the variables of a paused run, and evaluates watches on them.

mod inspector;
mod number;
mod operand;
mod view_call;
mod watch;

pub use inspector::{Inspector, Variable};
pub use operand::WatchError;
