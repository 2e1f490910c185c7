//! A [`Transport`] syncs records between a mailbox and the shared store, on its own thread. A lost connection and its
//! recovery are each reported once; outgoing records are queued in between.

use super::{
    account::Account,
    address::Address,
    link::Link,
    machine::{Machine, MachineRank},
    store_error::{StoreError, TRY_AGAIN},
};
use bellwether_search::corpus::exchange::Mailbox;
use parking_lot::Mutex;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// The timeout for the final flush at shutdown.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);
/// How often to poll for outgoing records, and the delay after a failure.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The delay before retrying a link that failed to open. Heuristic.
const REOPEN_DELAY: Duration = Duration::from_secs(10);
/// Records sent per batch. Heuristic.
const BATCH: usize = 256;

/// An event of the sync thread. The strings are user-facing messages.
#[derive(Debug)]
pub(crate) enum SyncEvent {
    /// The store is unreachable, or some of its records are unusable.
    Warning(String),
    /// The connection was established or restored.
    Reached(String),
    /// Records from other machines arrived.
    Arrived,
}

/// A callback for sync events.
pub(crate) type SyncListener = Box<dyn Fn(&SyncEvent) + Send>;

/// The state of the sync thread.
pub(super) struct Transport {
    mailbox: Arc<Mailbox>,
    address: Address,
    /// The status to publish, if this process is a fleet member.
    machine: Option<Arc<Mutex<Machine>>>,
    /// The fleet's cost, if this machine has a cost limit.
    account: Option<Arc<Mutex<Account>>>,
    listener: SyncListener,
    /// Whether the last sync failed.
    alone: bool,
    /// The times of the last poll and of the last heartbeat.
    last_poll: Option<Instant>,
    last_heartbeat: Option<Instant>,
    /// The contract set announced in the last heartbeat.
    set: Option<String>,
}

impl Transport {
    pub(super) fn new(
        mailbox: Arc<Mailbox>,
        address: Address,
        machine: Option<Arc<Mutex<Machine>>>,
        account: Option<Arc<Mutex<Account>>>,
        listener: SyncListener,
    ) -> Self {
        Self {
            mailbox,
            address,
            machine,
            account,
            listener,
            alone: false,
            last_poll: None,
            last_heartbeat: None,
            set: None,
        }
    }

    /// Opens the link and leases a machine number.
    pub(super) async fn begin(&self) -> Result<(Link, MachineRank), StoreError> {
        let mut link = Link::open(&self.address).await?;
        let place = self.heartbeat(&mut link).await.map_err(|what| StoreError { what, remedy: TRY_AGAIN })?;
        Ok((link, place))
    }

    /// Retries until the link opens; `None` on shutdown. Creates nothing in the store unless `shares` is true.
    pub(super) async fn reach(&mut self, shares: bool, closes: &mut watch::Receiver<bool>) -> Option<Link> {
        while !*closes.borrow() {
            let opened = if shares { Link::open(&self.address).await } else { Link::visit(&self.address).await };
            match opened {
                Ok(link) => {
                    (self.listener)(&SyncEvent::Reached(format!(
                        "{}: following what other machines find",
                        self.address
                    )));
                    return Some(link);
                }
                Err(StoreError { what, .. }) => self.set_connection_state(Err(what)),
            }
            if let Ok(Err(_)) = tokio::time::timeout(REOPEN_DELAY, closes.changed()).await {
                return None;
            }
        }
        None
    }

    /// Syncs until shutdown, then flushes the remaining records.
    pub(super) async fn run(mut self, mut link: Link, mut closes: watch::Receiver<bool>) {
        while !*closes.borrow() {
            let carried = self.carry(&mut link).await;
            let pause = if carried.is_ok() { POLL_INTERVAL } else { RETRY_DELAY };
            self.set_connection_state(carried);
            // An error means that the sender was dropped.
            if let Ok(Err(_)) = tokio::time::timeout(pause, closes.changed()).await {
                break;
            }
        }
        // A fuzzer may have rejected a record since the last poll.
        self.report_rejected();
        let rest = async {
            if self.alone {
                // If this fails, so does sending.
                let _ = link.recover().await;
            }
            let sent = self.send(&mut link).await;
            // Best effort: the last few seconds of cost do not matter to the remaining machines.
            let _ = self.settle(&link, 1).await;
            link.release().await;
            sent
        };
        let why = match tokio::time::timeout(FLUSH_TIMEOUT, rest).await {
            Ok(Ok(())) => return,
            Ok(Err(why)) => why,
            Err(_) => "no answer".to_owned(),
        };
        (self.listener)(&SyncEvent::Warning(format!("{}: {why}; the latest results were not shared", self.address)));
    }

    /// Runs one round: sends, then renews the lease and polls if they are due.
    async fn carry(&mut self, link: &mut Link) -> Result<(), String> {
        if self.alone {
            link.recover().await?;
            // The lease may be gone too.
            self.last_heartbeat = None;
        }
        self.send(link).await?;
        let is_due = |at: Option<Instant>, interval: Duration| at.is_none_or(|at| at.elapsed() >= interval);
        let set = self.mailbox.contract_set();
        // Renew first, so that the peers are known by the time a subscription completes.
        if self.machine.is_some() && (is_due(self.last_heartbeat, link.heartbeat_interval()) || self.set != set) {
            self.heartbeat(link).await?;
            (self.last_heartbeat, self.set) = (Some(Instant::now()), set);
        }
        if is_due(self.last_poll, link.interval()) || self.mailbox.is_asked() {
            self.receive(link).await?;
            self.last_poll = Some(Instant::now());
        }
        Ok(())
    }

    /// Sends all queued records.
    async fn send(&self, link: &mut Link) -> Result<(), String> {
        loop {
            let records = self.mailbox.take_outgoing(BATCH);
            if records.is_empty() {
                return Ok(());
            }
            let sent = link.send(records).await;
            self.mailbox.count_sent(sent.count, sent.known_there);
            if let Some(why) = sent.why {
                self.mailbox.put_back(sent.failed);
                return Err(why);
            }
        }
    }

    async fn receive(&self, link: &mut Link) -> Result<(), String> {
        let (topics, subscription) = self.mailbox.subscriptions();
        if topics.is_empty() {
            return Ok(());
        }
        let before = self.mailbox.counts().received;
        link.receive(&self.mailbox).await?;
        self.mailbox.complete(subscription);
        if self.mailbox.counts().received > before {
            (self.listener)(&SyncEvent::Arrived);
        }
        self.report_rejected();
        if let Some(StoreError { what, remedy }) = link.take_format_warning() {
            (self.listener)(&SyncEvent::Warning(format!("{}: {what}; {remedy}", self.address)));
        }
        Ok(())
    }

    /// Reports rejected records.
    fn report_rejected(&self) {
        if let Some(refused) = self.mailbox.take_refusal() {
            let words = format!("{}: {refused}; skipping this record and others like it", self.address);
            (self.listener)(&SyncEvent::Warning(words));
        }
    }

    /// Sends a heartbeat, which renews the lease.
    async fn heartbeat(&self, link: &mut Link) -> Result<MachineRank, String> {
        let set = self.mailbox.contract_set();
        let place = link.heartbeat(&self.machine().unwrap_or_default(), set.as_deref()).await?;
        self.mailbox.set_place(place.position, place.peers);
        self.settle(link, place.machines).await?;
        Ok(place)
    }

    /// Syncs the bill. `machines` counts the live machines, including this one.
    async fn settle(&self, link: &Link, machines: usize) -> Result<(), String> {
        let Some(account) = &self.account else { return Ok(()) };
        let account = || account.lock();
        let own = account().bill(Instant::now());
        let bill = link.settle(own).await?;
        account().settle(&bill, machines, Instant::now());
        Ok(())
    }

    fn machine(&self) -> Option<Machine> {
        let status = |machine: &Arc<Mutex<Machine>>| machine.lock().clone();
        self.machine.as_ref().map(status)
    }

    /// Updates the connection state, and reports a change.
    fn set_connection_state(&mut self, carried: Result<(), String>) {
        let alone = carried.is_err();
        match carried {
            Err(why) if !self.alone => {
                let words = format!("{}: {why}; fuzzing continues alone, and joins again when it can", self.address);
                (self.listener)(&SyncEvent::Warning(words));
            }
            Ok(()) if self.alone => (self.listener)(&SyncEvent::Reached(format!("{}: joined again", self.address))),
            _ => {}
        }
        if self.alone != alone {
            self.alone = alone;
            self.mailbox.set_alone(alone);
        }
    }
}
