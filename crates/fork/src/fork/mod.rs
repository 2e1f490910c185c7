//! `fork` supplies the state of a live chain at one block: from memory, from caches on disk, or from a node. It only reads, executes
//! nothing, and shows no URL. State that it cannot supply is `Missing`, which voids the transaction that needed it.

mod access;
mod block;
mod client;
mod data;
mod endpoint;
mod failure;
mod foreign;
mod http;
mod node;
mod precompiles;
pub mod reads;
mod records;
mod replies;
mod source;
mod throttle;
mod websocket;

pub use access::{ForkAccess, ForkTarget, TRUST_REMEDY};
pub use block::RemoteBlock;
pub use data::{FullBlock, Header, MinedLog, MinedTransaction};
pub use endpoint::{Endpoint, Secret, masked};
pub use precompiles::missing_precompile;
pub use reads::Missing;
pub use source::Source;
pub use source::{Usage, usage};
pub use throttle::Limits;

/// Runs `work`. If fork state was missing, also returns a message with the cause and the fix.
pub fn with_missing_state<T>(work: impl FnOnce() -> T) -> (T, Option<String>) {
    let (result, missing) = reads::with_last_miss(work);
    (result, missing.map(|missing| missing.to_string()))
}
