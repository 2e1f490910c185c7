//! Leases of machine numbers in a folder or a bucket. A machine acquires a lease by creating its object exclusively:
//!
//! ```text
//! machines/
//!   3-0.json                  number 3, generation 0: the holder's status, rewritten at each heartbeat
//!   4-2.json                  number 4, generation 2; an empty object is a released lease
//!   3.29a30643673cf355        the contract set of machine 3
//! ```
//!
//! All stores support create-if-absent. A lease expires when its object is not rewritten in time. The machine that
//! creates the next generation then holds the number, unless a second listing shows another live lease for it. The
//! latest object of a number is never deleted: a machine with a stale listing could mistake a reused name for a new
//! lease. All times come from the store's clock.

use super::{
    bill::{self, Bill},
    error_chain::error_chain,
    machine::{ALL_TAKEN, MAX_BYTES, MAX_MACHINES, Machine, MachineRank, SetMarker, numbers_to_try},
};
use futures_util::TryStreamExt;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutOptions, path::Path};
use std::{
    collections::BTreeMap,
    process,
    sync::Arc,
    time::{Duration, SystemTime},
};

const FOLDER: &str = "machines";
/// A lease expires after this many missed heartbeats. Heuristic.
const MAX_MISSED_HEARTBEATS: u32 = 6;

/// The leases in one store.
#[derive(Debug)]
pub(super) struct ObjectLeases {
    store: Arc<dyn ObjectStore>,
    interval: Duration,
    own: Option<Lease>,
    /// The store's timestamp of this machine's last heartbeat.
    last_heartbeat: Option<i64>,
}

/// A lease on a machine number. Its generation counts the earlier leases on that number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Lease {
    number: u32,
    generation: u64,
}

/// A listing of the `machines` folder.
#[derive(Debug, Default)]
struct Listed {
    leases: BTreeMap<Lease, ObjectMeta>,
    markers: Vec<SetMarker>,
}

impl Lease {
    /// Parses an object name.
    fn named(name: &str) -> Option<Self> {
        let (number, generation) = name.strip_suffix(".json")?.split_once('-')?;
        let lease = Self { number: number.parse().ok()?, generation: generation.parse().ok()? };
        // Accept only the canonical spelling, so that each lease has one name.
        (lease.number < MAX_MACHINES && lease.name() == name).then_some(lease)
    }

    fn name(self) -> String {
        format!("{}-{}.json", self.number, self.generation)
    }

    fn location(self) -> Path {
        Path::from_iter([FOLDER, &self.name()])
    }
}

impl Listed {
    /// The latest lease of each number, with its object. Earlier generations are void.
    fn last(&self) -> impl Iterator<Item = (Lease, &ObjectMeta)> {
        let following = self.leases.keys().skip(1).map(|lease| Some(lease.number)).chain([None]);
        let with_following = self.leases.iter().zip(following);
        let last = with_following.filter(|((lease, _), following)| *following != Some(lease.number));
        last.map(|((lease, meta), _)| (*lease, meta))
    }

    /// The leases of a number.
    fn of_number(&self, number: u32) -> impl DoubleEndedIterator<Item = (Lease, &ObjectMeta)> {
        let leases = self.leases.range(Lease { number, generation: 0 }..=Lease { number, generation: u64::MAX });
        leases.map(|(lease, meta)| (*lease, meta))
    }

    /// The next generation's lease on a number; `None` if the generation would overflow.
    fn next(&self, number: u32) -> Option<Lease> {
        let generation =
            self.of_number(number).next_back().map_or(Some(0), |(last, _)| last.generation.checked_add(1))?;
        Some(Lease { number, generation })
    }
}

impl ObjectLeases {
    /// The leases in `store`, with this heartbeat interval.
    pub(super) fn new(store: Arc<dyn ObjectStore>, interval: Duration) -> Self {
        Self { store, interval, own: None, last_heartbeat: None }
    }

    pub(super) fn interval(&self) -> Duration {
        self.interval
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, String> {
        self.try_heartbeat(machine, set).await.map_err(|error| error_chain(&error))
    }

    async fn try_heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, Error> {
        let kept = match self.own {
            Some(own) => self.renew(own, machine).await?.map(|listed| (own, listed)),
            None => None,
        };
        let (own, listed) = match kept {
            Some(kept) => kept,
            None => {
                let (listed, now) = (self.listed().await?, self.now().await?);
                self.take(machine, &listed, now).await?
            }
        };
        self.own = Some(own);
        self.last_heartbeat = listed.leases.get(&own).map(time);
        let number = own.number;
        for (before, _) in listed.of_number(number).filter(|(lease, _)| *lease < own) {
            self.delete(&before.location()).await?;
        }
        let living = self.living(&listed, self.last_heartbeat);
        let marker = set.map(|set| SetMarker { number, set: set.to_owned() });
        let is_of_living = |it: &&SetMarker| match it.number == number {
            true => Some(*it) == marker.as_ref(),
            false => living.contains(&it.number),
        };
        for old in listed.markers.iter().filter(|marker| !is_of_living(marker)) {
            self.delete(&marker_location(old)).await?;
        }
        if let Some(marker) = marker.as_ref().filter(|marker| !listed.markers.contains(marker)) {
            self.store.put(&marker_location(marker), Vec::new().into()).await?;
        }
        Ok(MachineRank::among(number, &living, &listed.markers, set))
    }

    /// Renews a lease and returns a fresh listing; `None` if it expired and another machine took the number.
    async fn renew(&self, own: Lease, machine: &Machine) -> Result<Option<Listed>, Error> {
        self.write(own, machine, PutMode::Overwrite).await?;
        let listed = self.listed().await?;
        if listed.of_number(own.number).all(|(lease, _)| lease <= own) {
            return Ok(Some(listed));
        }
        self.delete(&own.location()).await?;
        Ok(None)
    }

    /// Leases a number that was free in `listed` at store time `now`. Also returns a fresh listing.
    async fn take(&self, machine: &Machine, listed: &Listed, now: i64) -> Result<(Lease, Listed), Error> {
        let taken = self.living(listed, Some(now));
        for lease in numbers_to_try(&taken, &machine.id).filter_map(|number| listed.next(number)) {
            match self.write(lease, machine, PutMode::Create).await {
                Ok(()) => {}
                Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => continue,
                Err(error) => return Err(error),
            }
            let after = self.listed().await?;
            let now = after.leases.get(&lease).map_or(now, time).max(now);
            let is_live = |(other, meta): (Lease, &ObjectMeta)| other != lease && self.is_live(meta, now);
            if !after.of_number(lease.number).any(is_live) {
                return Ok((lease, after));
            }
            // The previous holder is still alive. Both machines give up this number and take another.
            self.free(lease).await?;
        }
        Err(Error::Generic { store: "machines", source: ALL_TAKEN.into() })
    }

    /// Releases a lease by emptying its object, which stays so that its name is not reused.
    async fn free(&self, lease: Lease) -> Result<(), Error> {
        self.store.put(&lease.location(), Vec::new().into()).await.map(drop)
    }

    /// Deletes an object, if it is there.
    async fn delete(&self, location: &Path) -> Result<(), Error> {
        match self.store.delete(location).await {
            Ok(()) | Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Releases this machine's lease.
    pub(super) async fn release(&mut self) {
        let Some(own) = self.own.take() else { return };
        let Ok(listed) = self.listed().await else { return };
        // A later generation belongs to another machine.
        if listed.of_number(own.number).all(|(lease, _)| lease <= own) {
            // If this fails, the lease expires.
            let _ = self.free(own).await;
            for marker in listed.markers.iter().filter(|marker| marker.number == own.number) {
                let _ = self.store.delete(&marker_location(marker)).await;
            }
        }
        // The next fleet starts a new bill.
        if self.living(&listed, self.last_heartbeat).iter().all(|number| *number == own.number) {
            let _ = self.store.delete(&bill_location()).await;
        }
    }

    /// Merges `bill` into the shared bill and returns the result. An update lost to a concurrent write is restored by
    /// the next write.
    pub(super) async fn settle(&self, mut bill: Bill) -> Result<Bill, String> {
        let settled = async {
            bill.merge(&self.read_bill(self.last_heartbeat).await?.unwrap_or_default());
            self.store.put(&bill_location(), bill.to_text().into()).await?;
            Ok(bill)
        };
        settled.await.map_err(|error: Error| error_chain(&error))
    }

    /// The shared bill, if any machine has a cost limit.
    pub(super) async fn bill(&self) -> Result<Option<Bill>, String> {
        let bill = async {
            match self.store.head(&bill_location()).await {
                Ok(_) => self.read_bill(self.now().await.ok()).await,
                Err(Error::NotFound { .. }) => Ok(None),
                Err(error) => Err(error),
            }
        };
        bill.await.map_err(|error| error_chain(&error))
    }

    /// The shared bill, unless it has expired by `now`.
    async fn read_bill(&self, now: Option<i64>) -> Result<Option<Bill>, Error> {
        match self.store.get(&bill_location()).await {
            Ok(object)
                if object.meta.size <= bill::MAX_BYTES as u64
                    && now.is_none_or(|now| self.is_live(&object.meta, now)) =>
            {
                Ok(Bill::read(&object.bytes().await?))
            }
            Ok(_) | Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The number and status of each live machine.
    pub(super) async fn statuses(&self) -> Result<Vec<(u32, Machine)>, String> {
        let listed = self.listed().await.map_err(|error| error_chain(&error))?;
        if listed.last().all(|(_, meta)| meta.size == 0) {
            return Ok(Vec::new());
        }
        // A read-only client cannot get the store's time, and uses the latest heartbeat instead.
        let living = self.living(&listed, self.now().await.ok());
        let mut machines = Vec::new();
        for (lease, _) in listed.last().filter(|(lease, _)| living.contains(&lease.number)) {
            let machine = self.read(lease).await.map_err(|error| error_chain(&error))?;
            machines.extend(machine.map(|machine| (lease.number, machine)));
        }
        Ok(machines)
    }

    /// Whether the `machines` folder has any object.
    pub(super) async fn is_used(&self) -> Result<bool, Error> {
        let mut objects = self.store.list(Some(&Path::from(FOLDER)));
        Ok(objects.try_next().await?.is_some())
    }

    async fn listed(&self) -> Result<Listed, Error> {
        let mut listed = Listed::default();
        let mut objects = self.store.list(Some(&Path::from(FOLDER)));
        while let Some(meta) = objects.try_next().await? {
            let name = meta.location.filename().unwrap_or_default();
            listed.markers.extend(SetMarker::named(name));
            if let Some(lease) = Lease::named(name) {
                listed.leases.insert(lease, meta);
            }
        }
        Ok(listed)
    }

    /// Reads the store's clock from the timestamp of a temporary object.
    async fn now(&self) -> Result<i64, Error> {
        let nanoseconds = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
        let location = Path::from_iter([FOLDER, &format!("now-{}-{nanoseconds}", process::id())]);
        self.store.put(&location, Vec::new().into()).await?;
        let meta = self.store.head(&location).await;
        self.delete(&location).await?;
        Ok(time(&meta?))
    }

    /// The numbers of the machines that are live at `now`.
    fn living(&self, listed: &Listed, now: Option<i64>) -> Vec<u32> {
        let Some(now) = now.or_else(|| listed.leases.values().map(time).max()) else { return Vec::new() };
        listed.last().filter(|(_, meta)| self.is_live(meta, now)).map(|(lease, _)| lease.number).collect()
    }

    /// Whether an object is non-empty and has not expired by `now`.
    fn is_live(&self, meta: &ObjectMeta, now: i64) -> bool {
        meta.size > 0 && now.saturating_sub(time(meta)) <= (self.interval * MAX_MISSED_HEARTBEATS).as_secs() as i64
    }

    async fn read(&self, lease: Lease) -> Result<Option<Machine>, Error> {
        match self.store.get(&lease.location()).await {
            Ok(object) if object.meta.size <= MAX_BYTES as u64 => Ok(Machine::read(&object.bytes().await?)),
            Ok(_) | Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn write(&self, lease: Lease, machine: &Machine, mode: PutMode) -> Result<(), Error> {
        let options = PutOptions { mode, ..PutOptions::default() };
        self.store.put_opts(&lease.location(), machine.to_text().into(), options).await.map(drop)
    }
}

/// When an object was written, in seconds.
fn time(meta: &ObjectMeta) -> i64 {
    meta.last_modified.timestamp()
}

fn bill_location() -> Path {
    Path::from_iter([FOLDER, "bill.json"])
}

fn marker_location(marker: &SetMarker) -> Path {
    Path::from_iter([FOLDER, &marker.name()])
}

#[cfg(test)]
mod tests;
