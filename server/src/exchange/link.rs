//! A [`Link`] is a connection to a fleet's shared store. It dispatches to the object store or NATS backend.

use super::{
    address::Address,
    bill::Bill,
    machine::{Machine, MachineRank},
    nats::Nats,
    objects::Objects,
    record_name::RecordName,
    sent::{Sent, Stored},
    store_error::StoreError,
};
use bellwether_search::corpus::exchange::{Mailbox, Record, Topic};
use std::{collections::BTreeSet, time::Duration};

/// A connection to a shared store.
#[derive(Debug)]
pub(super) enum Link {
    Objects(Objects),
    Nats(Box<Nats>),
}

impl Link {
    /// Opens and checks the connection, creating the store if it is missing.
    pub(super) async fn open(address: &Address) -> Result<Self, StoreError> {
        match address {
            Address::Folder(folder) => Objects::folder(folder).map(Self::Objects),
            Address::Bucket(bucket) => Objects::bucket(bucket).await.map(Self::Objects),
            Address::Nats { server, campaign } => {
                Nats::connect(server, campaign).await.map(|nats| Self::Nats(Box::new(nats)))
            }
        }
    }

    /// Opens an existing store without creating anything.
    pub(super) async fn visit(address: &Address) -> Result<Self, StoreError> {
        match address {
            Address::Folder(folder) => Objects::visit_folder(folder).map(Self::Objects),
            Address::Bucket(bucket) => Objects::bucket(bucket).await.map(Self::Objects),
            Address::Nats { server, campaign } => {
                Nats::visit(server, campaign).await.map(|nats| Self::Nats(Box::new(nats)))
            }
        }
    }

    /// Whether any machine has written to the store.
    pub(super) async fn is_used(&self) -> Result<bool, String> {
        match self {
            Self::Objects(objects) => objects.is_used().await,
            // The stream exists.
            Self::Nats(_) => Ok(true),
        }
    }

    /// The polling interval for new records.
    pub(super) fn interval(&self) -> Duration {
        match self {
            Self::Objects(objects) => objects.interval(),
            Self::Nats(nats) => nats.interval(),
        }
    }

    /// The ids of a contract's stored records that the backend would duplicate if they were sent again.
    pub(super) async fn stored_ids(&mut self, topic: &Topic) -> Result<BTreeSet<String>, String> {
        match self {
            // Objects are unique by name.
            Self::Objects(_) => Ok(BTreeSet::new()),
            Self::Nats(nats) => nats.ids(topic).await,
        }
    }

    /// Recovers after a failure. Folders and buckets need no recovery.
    pub(super) async fn recover(&mut self) -> Result<(), String> {
        match self {
            Self::Objects(_) => Ok(()),
            Self::Nats(nats) => nats.recover().await,
        }
    }

    /// Sends records.
    pub(super) async fn send(&mut self, records: Vec<Record>) -> Sent {
        match self {
            Self::Objects(objects) => objects.send(records).await,
            Self::Nats(nats) => nats.send(records).await,
        }
    }

    /// Fetches new records for the mailbox's subscriptions.
    pub(super) async fn receive(&mut self, mailbox: &Mailbox) -> Result<(), String> {
        match self {
            Self::Objects(objects) => objects.receive(mailbox).await,
            Self::Nats(nats) => nats.receive(mailbox).await,
        }
    }

    /// The contracts that have records.
    pub(super) async fn topics(&mut self) -> Result<Vec<Topic>, String> {
        match self {
            Self::Objects(objects) => objects.topics().await,
            Self::Nats(nats) => nats.topics().await,
        }
    }

    /// Resets the read position, for use with a new mailbox.
    pub(super) fn rewind(&mut self) {
        if let Self::Nats(nats) = self {
            nats.rewind();
        }
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, String> {
        match self {
            Self::Objects(objects) => objects.heartbeat(machine, set).await,
            Self::Nats(nats) => nats.heartbeat(machine, set).await,
        }
    }

    /// The heartbeat interval.
    pub(super) fn heartbeat_interval(&self) -> Duration {
        match self {
            Self::Objects(objects) => objects.leases.interval(),
            Self::Nats(nats) => nats.leases.interval(),
        }
    }

    /// Merges `bill` into the shared bill and returns the result.
    pub(super) async fn settle(&self, bill: Bill) -> Result<Bill, String> {
        match self {
            Self::Objects(objects) => objects.leases.settle(bill).await,
            Self::Nats(nats) => nats.leases.settle(bill).await,
        }
    }

    /// The shared bill, if any machine has a cost limit.
    pub(super) async fn bill(&self) -> Result<Option<Bill>, String> {
        match self {
            Self::Objects(objects) => objects.leases.bill().await,
            Self::Nats(nats) => nats.leases.bill().await,
        }
    }

    /// Releases this machine's lease.
    pub(super) async fn release(&mut self) {
        match self {
            Self::Objects(objects) => objects.leases.release().await,
            Self::Nats(nats) => nats.leases.release().await,
        }
    }

    /// The number and status of each live machine.
    pub(super) async fn machines(&self) -> Result<Vec<(u32, Machine)>, String> {
        match self {
            Self::Objects(objects) => objects.leases.statuses().await,
            Self::Nats(nats) => nats.leases.statuses().await,
        }
    }

    /// The sequences and findings that were shared.
    pub(super) async fn stored(&mut self) -> Result<Stored, String> {
        match self {
            Self::Objects(objects) => objects.stored().await,
            Self::Nats(nats) => nats.stored().await,
        }
    }

    /// Reads a record; `None` if it is missing or invalid.
    pub(super) async fn read(&self, name: &RecordName) -> Result<Option<Record>, String> {
        match self {
            Self::Objects(objects) => objects.read(name).await,
            Self::Nats(nats) => nats.read(name).await,
        }
    }

    /// Removes a record, if it is there.
    pub(super) async fn remove(&self, name: &RecordName) -> Result<(), String> {
        match self {
            Self::Objects(objects) => objects.remove(name).await,
            Self::Nats(nats) => nats.remove(name).await,
        }
    }

    /// Takes the warning about records in another version's format, which is given once.
    pub(super) fn take_format_warning(&mut self) -> Option<StoreError> {
        match self {
            Self::Objects(objects) => objects.take_format_warning(),
            Self::Nats(nats) => nats.take_format_warning(),
        }
    }
}
