//! A [`Carrier`] syncs records between a mailbox and the shared store, on its own thread. A lost connection and its
//! recovery are each reported once; outgoing records are queued in between.

use super::{
    account::Account,
    address::Address,
    link::Link,
    machine::{Machine, Place},
    unusable::{TRY_AGAIN, Unusable},
};
use bellwether::corpus::exchange::Mailbox;
use std::{
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// The timeout for the final flush at shutdown.
const CLOSE: Duration = Duration::from_secs(5);
/// How often to poll for outgoing records, and the delay after a failure.
const LOOK: Duration = Duration::from_millis(100);
const AGAIN: Duration = Duration::from_secs(1);
/// The delay before retrying a link that failed to open. Heuristic.
const REOPEN: Duration = Duration::from_secs(10);
/// Records sent per batch. Heuristic.
const BATCH: usize = 256;

/// An event of the sync thread. The strings are user-facing messages.
#[derive(Debug)]
pub(crate) enum News {
    /// The store is unreachable, or some of its records are unusable.
    Trouble(String),
    /// The connection was established or restored.
    Reached(String),
    /// Records from other machines arrived.
    Arrived,
}

/// A callback for sync events.
pub(crate) type Tell = Box<dyn Fn(&News) + Send>;

/// The state of the sync thread.
pub(super) struct Carrier {
    mailbox: Arc<Mailbox>,
    address: Address,
    /// The status to publish, if this process is a fleet member.
    machine: Option<Arc<Mutex<Machine>>>,
    /// The fleet's cost, if this machine has a cost limit.
    account: Option<Arc<Mutex<Account>>>,
    tell: Tell,
    /// Whether the last sync failed.
    alone: bool,
    /// The times of the last poll and of the last heartbeat.
    looked: Option<Instant>,
    said: Option<Instant>,
    /// The contract set announced in the last heartbeat.
    set: Option<String>,
}

impl Carrier {
    pub(super) fn new(
        mailbox: Arc<Mailbox>,
        address: Address,
        machine: Option<Arc<Mutex<Machine>>>,
        account: Option<Arc<Mutex<Account>>>,
        tell: Tell,
    ) -> Self {
        Self { mailbox, address, machine, account, tell, alone: false, looked: None, said: None, set: None }
    }

    /// Opens the link and leases a machine number.
    pub(super) async fn begin(&self) -> Result<(Link, Place), Unusable> {
        let mut link = Link::open(&self.address).await?;
        let place = self.claim(&mut link).await.map_err(|what| Unusable { what, remedy: TRY_AGAIN })?;
        Ok((link, place))
    }

    /// Retries until the link opens; `None` on shutdown. Creates nothing in the store unless it `shares`.
    pub(super) async fn reach(&mut self, shares: bool, closes: &mut watch::Receiver<bool>) -> Option<Link> {
        while !*closes.borrow() {
            let opened = if shares { Link::open(&self.address).await } else { Link::visit(&self.address).await };
            match opened {
                Ok(link) => {
                    (self.tell)(&News::Reached(format!("{}: following what other machines find", self.address)));
                    return Some(link);
                }
                Err(Unusable { what, .. }) => self.stand(Err(what)),
            }
            if let Ok(Err(_)) = tokio::time::timeout(REOPEN, closes.changed()).await {
                return None;
            }
        }
        None
    }

    /// Syncs until shutdown, then flushes the remaining records.
    pub(super) async fn run(mut self, mut link: Link, mut closes: watch::Receiver<bool>) {
        while !*closes.borrow() {
            let carried = self.carry(&mut link).await;
            let pause = if carried.is_ok() { LOOK } else { AGAIN };
            self.stand(carried);
            // An error means that the sender was dropped.
            if let Ok(Err(_)) = tokio::time::timeout(pause, closes.changed()).await {
                break;
            }
        }
        // A fuzzer may have rejected a record since the last poll.
        self.tell_refused();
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
        let why = match tokio::time::timeout(CLOSE, rest).await {
            Ok(Ok(())) => return,
            Ok(Err(why)) => why,
            Err(_) => "no answer".to_owned(),
        };
        (self.tell)(&News::Trouble(format!("{}: {why}; the latest results were not shared", self.address)));
    }

    /// Runs one round: sends, then renews the lease and polls if they are due.
    async fn carry(&mut self, link: &mut Link) -> Result<(), String> {
        if self.alone {
            link.recover().await?;
            // The lease may be gone too.
            self.said = None;
        }
        self.send(link).await?;
        let is_due = |at: Option<Instant>, interval: Duration| at.is_none_or(|at| at.elapsed() >= interval);
        let set = self.mailbox.contract_set();
        // Renew first, so that the peers are known by the time a subscription completes.
        if self.machine.is_some() && (is_due(self.said, link.news()) || self.set != set) {
            self.claim(link).await?;
            (self.said, self.set) = (Some(Instant::now()), set);
        }
        if is_due(self.looked, link.interval()) || self.mailbox.is_asked() {
            self.receive(link).await?;
            self.looked = Some(Instant::now());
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
            (self.tell)(&News::Arrived);
        }
        self.tell_refused();
        if let Some(Unusable { what, remedy }) = link.take_other_form() {
            (self.tell)(&News::Trouble(format!("{}: {what}; {remedy}", self.address)));
        }
        Ok(())
    }

    /// Reports rejected records.
    fn tell_refused(&self) {
        if let Some(refused) = self.mailbox.take_refusal() {
            let words = format!("{}: {refused}; skipping this record and others like it", self.address);
            (self.tell)(&News::Trouble(words));
        }
    }

    /// Sends a heartbeat, which renews the lease.
    async fn claim(&self, link: &mut Link) -> Result<Place, String> {
        let set = self.mailbox.contract_set();
        let place = link.claim(&self.machine().unwrap_or_default(), set.as_deref()).await?;
        self.mailbox.set_place(place.position, place.peers);
        self.settle(link, place.machines).await?;
        Ok(place)
    }

    /// Syncs the bill. `machines` counts the live machines, including this one.
    async fn settle(&self, link: &Link, machines: usize) -> Result<(), String> {
        let Some(account) = &self.account else { return Ok(()) };
        let account = || account.lock().unwrap_or_else(PoisonError::into_inner);
        let own = account().bill(Instant::now());
        let bill = link.settle(own).await?;
        account().settle(&bill, machines, Instant::now());
        Ok(())
    }

    fn machine(&self) -> Option<Machine> {
        let said = |machine: &Arc<Mutex<Machine>>| machine.lock().unwrap_or_else(PoisonError::into_inner).clone();
        self.machine.as_ref().map(said)
    }

    /// Updates the connection state, and reports a change.
    fn stand(&mut self, carried: Result<(), String>) {
        let alone = carried.is_err();
        match carried {
            Err(why) if !self.alone => {
                let words = format!("{}: {why}; fuzzing continues alone, and joins again when it can", self.address);
                (self.tell)(&News::Trouble(words));
            }
            Ok(()) if self.alone => (self.tell)(&News::Reached(format!("{}: joined again", self.address))),
            _ => {}
        }
        if self.alone != alone {
            self.alone = alone;
            self.mailbox.set_alone(alone);
        }
    }
}
