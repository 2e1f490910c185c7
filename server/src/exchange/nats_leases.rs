//! Leases of machine numbers on NATS: one key per machine in a key-value bucket with a TTL. Keys are created and
//! updated by compare-and-set, so no two machines hold the same number.

use super::{
    bill::Bill,
    machine::{ALL_TAKEN, MAX_BYTES, Machine, MachineRank, SetMarker, numbers_to_try},
    nats_stream,
    subjects::subjects,
};
use async_nats::jetstream::{
    Context,
    kv::{CreateErrorKind, Store, UpdateErrorKind},
    stream::{Config, DiscardPolicy},
};
use std::time::{Duration, Instant};

/// The heartbeat interval, and the TTL of a lease. Heuristic.
const INTERVAL: Duration = Duration::from_secs(5);
const LEASE_TTL: Duration = Duration::from_secs(30);
/// The interval between membership listings, per live machine. Heuristic: a thousand machines make fifty requests a
/// second.
const LIST_INTERVAL_PER_MACHINE: Duration = Duration::from_millis(20);
/// The key of the shared bill. It expires when no live machine has a cost limit.
const BILL: &str = "bill";

/// The leases of one campaign.
#[derive(Debug)]
pub(super) struct NatsLeases {
    bucket: Store,
    /// The number of this machine, and the revision of its key.
    own: Option<(u32, u64)>,
    /// This machine's contract set marker, and the revision of its key.
    own_marker: Option<(SetMarker, u64)>,
    /// The last membership listing, and its time.
    living: Living,
    last_poll: Option<Instant>,
}

/// The live machines.
#[derive(Debug, Default)]
struct Living {
    /// The leased machine numbers.
    numbers: Vec<u32>,
    markers: Vec<SetMarker>,
}

impl NatsLeases {
    /// Opens a campaign's bucket, creating it if it is missing.
    pub(super) async fn open(context: &Context, campaign: &str) -> Result<Self, String> {
        let name = bucket_name(campaign);
        // The client's bucket constructor needs information that servers before 2.10 lack, so create the underlying
        // stream directly.
        let config = Config {
            name: format!("KV_{name}"),
            description: Some("machines of bellwether that live".to_owned()),
            subjects: vec![format!("$KV.{name}.>")],
            max_messages_per_subject: 1,
            max_age: LEASE_TTL,
            max_message_size: 2 * MAX_BYTES as i32,
            discard: DiscardPolicy::New,
            allow_rollup: true,
            allow_direct: true,
            ..Config::default()
        };
        nats_stream::open(context, config).await.map_err(|error| error.to_string())?;
        Self::visit(context, campaign).await
    }

    /// Opens a campaign's existing bucket.
    pub(super) async fn visit(context: &Context, campaign: &str) -> Result<Self, String> {
        let bucket = context.get_key_value(bucket_name(campaign)).await.map_err(|error| error.to_string())?;
        Ok(Self { bucket, own: None, own_marker: None, living: Living::default(), last_poll: None })
    }

    pub(super) fn interval(&self) -> Duration {
        INTERVAL
    }

    /// Publishes the machine's status and contract set, and renews its lease or acquires a new one.
    pub(super) async fn heartbeat(&mut self, machine: &Machine, set: Option<&str>) -> Result<MachineRank, String> {
        let kept = match self.own {
            Some((number, revision)) => {
                match self.bucket.update(number.to_string(), machine.to_text().into(), revision).await {
                    Ok(revision) => Some((number, revision)),
                    // The lease has expired, and another machine may hold the number.
                    Err(error) if error.kind() == UpdateErrorKind::WrongLastRevision => None,
                    Err(error) => return Err(error.to_string()),
                }
            }
            None => None,
        };
        let (number, revision) = match kept {
            Some(own) => own,
            None => self.take(machine).await?,
        };
        self.own = Some((number, revision));
        self.marker(set.map(|set| SetMarker { number, set: set.to_owned() })).await?;
        let pause = (LIST_INTERVAL_PER_MACHINE * self.machines() as u32).max(INTERVAL);
        if self.last_poll.is_none_or(|last_poll| last_poll.elapsed() >= pause) {
            (self.living, self.last_poll) = (self.living().await?, Some(Instant::now()));
        }
        Ok(MachineRank::among(number, &self.living.numbers, &self.living.markers, set))
    }

    /// Writes this machine's contract set marker, replacing the previous one.
    async fn marker(&mut self, marker: Option<SetMarker>) -> Result<(), String> {
        if self.own_marker.as_ref().map(|(own_marker, _)| own_marker) != marker.as_ref() {
            self.remove_marker().await;
            // The peers may have changed.
            self.last_poll = None;
        }
        if let Some(marker) = marker {
            let written = self.bucket.put(marker.name(), Vec::new().into()).await;
            self.own_marker = Some((marker, written.map_err(|error| error.to_string())?));
        }
        Ok(())
    }

    async fn remove_marker(&mut self) {
        if let Some((_, revision)) = self.own_marker.take() {
            // If this fails, the key expires.
            let _ = self.bucket.stream.delete_message(revision).await;
        }
    }

    /// The number of live machines at the last listing.
    pub(super) fn machines(&self) -> usize {
        self.living.numbers.len()
    }

    /// Leases a free number.
    async fn take(&self, machine: &Machine) -> Result<(u32, u64), String> {
        let living = self.living().await?;
        for number in numbers_to_try(&living.numbers, &machine.id) {
            match self.bucket.create(number.to_string(), machine.to_text().into()).await {
                Ok(revision) => return Ok((number, revision)),
                Err(error) if error.kind() == CreateErrorKind::AlreadyExists => {}
                Err(error) => return Err(error.to_string()),
            }
        }
        Err(ALL_TAKEN.to_owned())
    }

    /// Releases the lease.
    pub(super) async fn release(&mut self) {
        self.remove_marker().await;
        if let Some((_, revision)) = self.own.take() {
            // If this fails, the lease expires.
            let _ = self.bucket.stream.delete_message(revision).await;
            // The next fleet starts a new bill.
            if self.living().await.is_ok_and(|living| living.numbers.is_empty()) {
                let _ = self.bucket.delete(BILL).await;
            }
        }
    }

    /// Merges `bill` into the shared bill and returns the result. An update lost to a concurrent write is restored by
    /// the next write.
    pub(super) async fn settle(&self, mut bill: Bill) -> Result<Bill, String> {
        bill.merge(&self.bill().await?.unwrap_or_default());
        self.bucket.put(BILL, bill.to_text().into()).await.map_err(|error| error.to_string())?;
        Ok(bill)
    }

    /// The shared bill, if any machine has a cost limit.
    pub(super) async fn bill(&self) -> Result<Option<Bill>, String> {
        let stored = self.bucket.get(BILL).await.map_err(|error| error.to_string())?;
        Ok(stored.and_then(|stored| Bill::read(&stored)))
    }

    /// The number and status of each live machine.
    pub(super) async fn statuses(&self) -> Result<Vec<(u32, Machine)>, String> {
        let mut machines = Vec::new();
        for number in self.living().await?.numbers {
            let stored = self.bucket.get(number.to_string()).await.map_err(|error| error.to_string())?;
            machines.extend(stored.and_then(|stored| Machine::read(&stored)).map(|machine| (number, machine)));
        }
        Ok(machines)
    }

    /// Lists the live machines.
    async fn living(&self) -> Result<Living, String> {
        // The client's key listing would create and delete a consumer on every call.
        let subjects = subjects(&self.bucket.stream, format!("{}>", self.bucket.prefix)).await?;
        let mut living = Living::default();
        for key in subjects.iter().filter_map(|subject| subject.strip_prefix(&self.bucket.prefix)) {
            living.numbers.extend(key.parse::<u32>().ok());
            living.markers.extend(SetMarker::named(key));
        }
        living.numbers.sort_unstable();
        Ok(living)
    }
}

fn bucket_name(campaign: &str) -> String {
    format!("bellwether-{campaign}-machines")
}
