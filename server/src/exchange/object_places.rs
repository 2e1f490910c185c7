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
    machine::{ALL_TAKEN, MAX_BYTES, MAX_MACHINES, Machine, Note, Place, numbers_to_try},
    words::words,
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
const MISSED: u32 = 6;

/// The leases in one store.
#[derive(Debug)]
pub(super) struct ObjectPlaces {
    store: Arc<dyn ObjectStore>,
    interval: Duration,
    own: Option<Claim>,
    /// The store's timestamp of this machine's last heartbeat.
    heard: Option<i64>,
}

/// A lease on a machine number. Its generation counts the earlier leases on that number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    number: u32,
    before: u64,
}

/// A listing of the `machines` folder.
#[derive(Debug, Default)]
struct Listed {
    claims: BTreeMap<Claim, ObjectMeta>,
    notes: Vec<Note>,
}

impl Claim {
    /// Parses an object name.
    fn named(name: &str) -> Option<Self> {
        let (number, before) = name.strip_suffix(".json")?.split_once('-')?;
        let claim = Self { number: number.parse().ok()?, before: before.parse().ok()? };
        // Accept only the canonical spelling, so that each lease has one name.
        (claim.number < MAX_MACHINES && claim.name() == name).then_some(claim)
    }

    fn name(self) -> String {
        format!("{}-{}.json", self.number, self.before)
    }

    fn location(self) -> Path {
        Path::from_iter([FOLDER, &self.name()])
    }
}

impl Listed {
    /// The latest lease of each number, with its object. Earlier generations are void.
    fn last(&self) -> impl Iterator<Item = (Claim, &ObjectMeta)> {
        let following = self.claims.keys().skip(1).map(|claim| Some(claim.number)).chain([None]);
        let with_following = self.claims.iter().zip(following);
        let last = with_following.filter(|((claim, _), following)| *following != Some(claim.number));
        last.map(|((claim, meta), _)| (*claim, meta))
    }

    /// The leases of a number.
    fn of_number(&self, number: u32) -> impl DoubleEndedIterator<Item = (Claim, &ObjectMeta)> {
        let claims = self.claims.range(Claim { number, before: 0 }..=Claim { number, before: u64::MAX });
        claims.map(|(claim, meta)| (*claim, meta))
    }

    /// The next generation's lease on a number; `None` if the generation would overflow.
    fn next(&self, number: u32) -> Option<Claim> {
        let before = self.of_number(number).next_back().map_or(Some(0), |(last, _)| last.before.checked_add(1))?;
        Some(Claim { number, before })
    }
}

impl ObjectPlaces {
    /// The leases in `store`, with this heartbeat interval.
    pub(super) fn new(store: Arc<dyn ObjectStore>, interval: Duration) -> Self {
        Self { store, interval, own: None, heard: None }
    }

    pub(super) fn interval(&self) -> Duration {
        self.interval
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn claim(&mut self, machine: &Machine, set: Option<&str>) -> Result<Place, String> {
        self.try_to_claim(machine, set).await.map_err(|error| words(&error))
    }

    async fn try_to_claim(&mut self, machine: &Machine, set: Option<&str>) -> Result<Place, Error> {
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
        self.heard = listed.claims.get(&own).map(time);
        let number = own.number;
        for (before, _) in listed.of_number(number).filter(|(claim, _)| *claim < own) {
            self.delete(&before.location()).await?;
        }
        let living = self.living(&listed, self.heard);
        let note = set.map(|set| Note { number, set: set.to_owned() });
        let is_of_living = |it: &&Note| match it.number == number {
            true => Some(*it) == note.as_ref(),
            false => living.contains(&it.number),
        };
        for old in listed.notes.iter().filter(|it| !is_of_living(it)) {
            self.delete(&note_location(old)).await?;
        }
        if let Some(note) = note.as_ref().filter(|note| !listed.notes.contains(note)) {
            self.store.put(&note_location(note), Vec::new().into()).await?;
        }
        Ok(Place::among(number, &living, &listed.notes, set))
    }

    /// Renews a lease and returns a fresh listing; `None` if it expired and another machine took the number.
    async fn renew(&self, own: Claim, machine: &Machine) -> Result<Option<Listed>, Error> {
        self.write(own, machine, PutMode::Overwrite).await?;
        let listed = self.listed().await?;
        if listed.of_number(own.number).all(|(claim, _)| claim <= own) {
            return Ok(Some(listed));
        }
        self.delete(&own.location()).await?;
        Ok(None)
    }

    /// Leases a number that was free in `listed` at store time `now`. Also returns a fresh listing.
    async fn take(&self, machine: &Machine, listed: &Listed, now: i64) -> Result<(Claim, Listed), Error> {
        let taken = self.living(listed, Some(now));
        for claim in numbers_to_try(&taken, &machine.id).filter_map(|number| listed.next(number)) {
            match self.write(claim, machine, PutMode::Create).await {
                Ok(()) => {}
                Err(Error::AlreadyExists { .. } | Error::Precondition { .. }) => continue,
                Err(error) => return Err(error),
            }
            let after = self.listed().await?;
            let now = after.claims.get(&claim).map_or(now, time).max(now);
            let is_heard = |(other, meta): (Claim, &ObjectMeta)| other != claim && self.is_heard(meta, now);
            if !after.of_number(claim.number).any(is_heard) {
                return Ok((claim, after));
            }
            // The previous holder is still alive. Both machines give up this number and take another.
            self.free(claim).await?;
        }
        Err(Error::Generic { store: "machines", source: ALL_TAKEN.into() })
    }

    /// Releases a lease by emptying its object, which stays so that its name is not reused.
    async fn free(&self, claim: Claim) -> Result<(), Error> {
        self.store.put(&claim.location(), Vec::new().into()).await.map(drop)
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
        if listed.of_number(own.number).all(|(claim, _)| claim <= own) {
            // If this fails, the lease expires.
            let _ = self.free(own).await;
            for note in listed.notes.iter().filter(|note| note.number == own.number) {
                let _ = self.store.delete(&note_location(note)).await;
            }
        }
        // The next fleet starts a new bill.
        if self.living(&listed, self.heard).iter().all(|number| *number == own.number) {
            let _ = self.store.delete(&bill_location()).await;
        }
    }

    /// Merges `bill` into the shared bill and returns the result. An update lost to a concurrent write is restored by
    /// the next write.
    pub(super) async fn settle(&self, mut bill: Bill) -> Result<Bill, String> {
        let settled = async {
            bill.merge(&self.read_bill(self.heard).await?.unwrap_or_default());
            self.store.put(&bill_location(), bill.to_text().into()).await?;
            Ok(bill)
        };
        settled.await.map_err(|error: Error| words(&error))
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
        bill.await.map_err(|error| words(&error))
    }

    /// The shared bill, unless it has expired by `now`.
    async fn read_bill(&self, now: Option<i64>) -> Result<Option<Bill>, Error> {
        match self.store.get(&bill_location()).await {
            Ok(object)
                if object.meta.size <= bill::MAX_BYTES as u64
                    && now.is_none_or(|now| self.is_heard(&object.meta, now)) =>
            {
                Ok(Bill::read(&object.bytes().await?))
            }
            Ok(_) | Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The number and status of each live machine.
    pub(super) async fn said(&self) -> Result<Vec<(u32, Machine)>, String> {
        let listed = self.listed().await.map_err(|error| words(&error))?;
        if listed.last().all(|(_, meta)| meta.size == 0) {
            return Ok(Vec::new());
        }
        // A read-only client cannot get the store's time, and uses the latest heartbeat instead.
        let living = self.living(&listed, self.now().await.ok());
        let mut machines = Vec::new();
        for (claim, _) in listed.last().filter(|(claim, _)| living.contains(&claim.number)) {
            let machine = self.read(claim).await.map_err(|error| words(&error))?;
            machines.extend(machine.map(|machine| (claim.number, machine)));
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
            listed.notes.extend(Note::named(name));
            if let Some(claim) = Claim::named(name) {
                listed.claims.insert(claim, meta);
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
        let Some(now) = now.or_else(|| listed.claims.values().map(time).max()) else { return Vec::new() };
        listed.last().filter(|(_, meta)| self.is_heard(meta, now)).map(|(claim, _)| claim.number).collect()
    }

    /// Whether an object is non-empty and has not expired by `now`.
    fn is_heard(&self, meta: &ObjectMeta, now: i64) -> bool {
        meta.size > 0 && now.saturating_sub(time(meta)) <= (self.interval * MISSED).as_secs() as i64
    }

    async fn read(&self, claim: Claim) -> Result<Option<Machine>, Error> {
        match self.store.get(&claim.location()).await {
            Ok(object) if object.meta.size <= MAX_BYTES as u64 => Ok(Machine::read(&object.bytes().await?)),
            Ok(_) | Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn write(&self, claim: Claim, machine: &Machine, mode: PutMode) -> Result<(), Error> {
        let options = PutOptions { mode, ..PutOptions::default() };
        self.store.put_opts(&claim.location(), machine.to_text().into(), options).await.map(drop)
    }
}

/// When an object was written, in seconds.
fn time(meta: &ObjectMeta) -> i64 {
    meta.last_modified.timestamp()
}

fn bill_location() -> Path {
    Path::from_iter([FOLDER, "bill.json"])
}

fn note_location(note: &Note) -> Path {
    Path::from_iter([FOLDER, &note.name()])
}

#[cfg(test)]
mod tests;
