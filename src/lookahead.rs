//! Static reachability of targets.

pub use crate::compat::lookahead::*;
pub use bellwether_analysis::lookahead::{Ahead, Lookahead, LookaheadId, SplitPoint, WorkCounts};
