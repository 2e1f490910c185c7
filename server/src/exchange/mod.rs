//! Corpus sync between machines, through a folder, an object store bucket or a NATS server. The engine is unaware of
//! these backends: it sees only the [mailbox](bellwether_search::corpus::exchange::Mailbox), which this module drains and
//! fills.

mod account;
mod address;
mod bill;
mod blocks;
mod bucket;
mod copy;
#[cfg(test)]
pub(crate) mod documented;
mod error_chain;
mod follower;
mod joined;
mod link;
mod machine;
mod nats;
mod nats_history;
mod nats_leases;
mod nats_stream;
mod object_leases;
mod objects;
mod price;
mod record_name;
mod sent;
mod shared_finding;
mod store_error;
mod subjects;
mod transport;
mod visit;

pub(crate) use account::Account;
pub(crate) use address::Address;
pub(crate) use blocks::Blocks;
pub(crate) use copy::{Copied, copy, remove, sync};
pub(crate) use follower::Follower;
pub(crate) use joined::Joined;
pub(crate) use machine::{Growth, GrowthPoint, Machine, MachineContract};
pub(crate) use price::Price;
pub(crate) use shared_finding::SharedFinding;
pub(crate) use transport::SyncEvent;
pub(crate) use visit::{Fleet, Visitor};
