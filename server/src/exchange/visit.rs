//! A [`Visitor`] reads a fleet's status and shared records without joining it.

use super::{
    address::Address, link::Link, machine::Machine, record_name::RecordName, shared_finding::SharedFinding,
    store_error::StoreError,
};
use anyhow::{Context, Result, anyhow};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The timeout for reading a fleet's status.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of finding records read per snapshot, and concurrently. Heuristic.
const MAX_READ: usize = 1024;
const AT_ONCE: usize = 16;

/// A snapshot of a fleet.
#[derive(Debug)]
pub(crate) struct Fleet {
    /// The number and status of each live machine.
    pub(crate) machines: Vec<(u32, Machine)>,
    /// The number of shared sequences.
    pub(crate) entries: u64,
    /// The number of finding records. Each update of a finding adds a record.
    pub(crate) findings: u64,
    /// The findings whose records have been read.
    pub(crate) found: BTreeSet<SharedFinding>,
    /// The total cost, including stopped machines, if there is a cost limit.
    pub(crate) cost: Option<f64>,
    /// A message, with a remedy, if there are records in another version's format.
    pub(crate) of_other_version: Option<String>,
}

/// Takes snapshots of the fleet at an address.
#[derive(Debug)]
pub(crate) struct Visitor<'a> {
    address: &'a Address,
    /// A cache of finding records, which are immutable.
    read: BTreeMap<RecordName, Option<SharedFinding>>,
}

impl<'a> Visitor<'a> {
    pub(crate) fn new(address: &'a Address) -> Self {
        Self { address, read: BTreeMap::new() }
    }

    /// Takes a snapshot.
    ///
    /// # Errors
    ///
    /// If the address is unusable. The message includes a remedy.
    pub(crate) fn look(&mut self) -> Result<Fleet> {
        let address = self.address;
        address.check_exists()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.context("cannot use the network")?;
        let look = self.look_around();
        let seen = runtime.block_on(async { tokio::time::timeout(TIMEOUT, look).await });
        runtime.shutdown_background();
        let seen = seen.unwrap_or_else(|_| Err(unusable("no answer".to_owned())));
        seen.map_err(|StoreError { what, remedy }| anyhow!("{address}: {what}; {remedy}"))
    }

    async fn look_around(&mut self) -> Result<Fleet, StoreError> {
        let mut link = Link::visit(self.address).await?;
        let is_used = link.is_used().await.map_err(unusable)?;
        let stored = link.stored().await.map_err(unusable)?;
        let of_other_version = link.take_format_warning();
        if !is_used {
            return Err(of_other_version.unwrap_or_else(StoreError::unused));
        }
        let machines = link.machines().await.map_err(unusable)?;
        let cost = link.bill().await.map_err(unusable)?.map(|bill| bill.amount());
        let unread: Vec<&RecordName> = stored.findings.iter().filter(|name| !self.read.contains_key(name)).collect();
        let link = &link;
        let read = |name: RecordName| async move {
            let record = link.read(&name).await?;
            Ok((name, record.as_ref().and_then(SharedFinding::read)))
        };
        let read: Vec<_> = stream::iter(unread.into_iter().take(MAX_READ).cloned().map(read))
            .buffered(AT_ONCE)
            .try_collect()
            .await
            .map_err(unusable)?;
        self.read.extend(read);
        let found = stored.findings.iter().filter_map(|name| self.read.get(name)?.clone()).collect();
        let of_other_version = of_other_version.map(|StoreError { what, remedy }| format!("{what}; {remedy}"));
        let (entries, findings) = (stored.entries, stored.findings.len() as u64);
        Ok(Fleet { machines, entries, findings, found, cost, of_other_version })
    }
}

fn unusable(what: String) -> StoreError {
    StoreError { what, remedy: "try again" }
}
