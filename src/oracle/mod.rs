//! The oracles, which decide whether a transaction shows a bug.

mod execution;
mod interface;
mod results;
mod set;
mod trial;
mod violations;

pub use self::{
    execution::{Execution, Replay},
    interface::{Oracle, all, enabled, find},
    results::{Grounds, Reentry, Strangers, Theft, Weight},
    set::OracleSet,
    trial::Trial,
    violations::Violations,
};
pub use crate::compat::oracle::*;
pub use bellwether_oracle::oracle::{
    Arrival, Cause, Compared, ComparedWord, Difference, Evidence, Expected, Getter, Moved, Mover, Needs, OracleMeta,
    OutOfOrder, Overwriting, Place, PlaceKind, SENTINEL_SLOT, SETTINGS, Share, StatedComparison, StatedSides,
    StoredRead, StoredWord, StrangerPower, Violation, WriteGoal,
};
