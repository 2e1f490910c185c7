//! States, entries and coverage, in memory and on disk.

pub mod formats;
mod state;
pub mod store;

pub use self::state::{Entry, State};
pub use bellwether_search::corpus::{Coverage, Keys, MemoryAccount, MemoryCharge, Objective, ReachedBy, Share};

/// Corpus sync between machines.
pub mod exchange {
    pub use bellwether_search::corpus::exchange::{
        Counts, Exchange, GoalPart, MAX_RECORD, Mailbox, Record, Refusal, Topic,
    };
}
