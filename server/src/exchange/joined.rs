//! [`Joined`] is this process's membership in a fleet: a mailbox and a sync thread. Only that thread blocks on the
//! network.

use super::{
    account::Account,
    address::Address,
    machine::{Machine, MachineRank},
    store_error::{StoreError, TRY_AGAIN},
    transport::{SyncListener, Transport},
};
use anyhow::{Context, Result, anyhow};
use bellwether_search::corpus::exchange::{Counts, Exchange, Mailbox};
use parking_lot::{Mutex, MutexGuard};
use std::{
    sync::{Arc, mpsc},
    thread::JoinHandle,
    time::Duration,
};
use tokio::sync::watch;

/// How long joining may take.
const JOIN_TIMEOUT: Duration = Duration::from_secs(20);

/// A fleet membership. Dropping it flushes outgoing records, for a few seconds at most.
#[derive(Debug)]
pub(crate) struct Joined {
    mailbox: Arc<Mailbox>,
    machine: Arc<Mutex<Machine>>,
    account: Option<Arc<Mutex<Account>>>,
    place: MachineRank,
    closing: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl Joined {
    /// Joins the fleet at `address`, and tracks its cost if there is an `account`. A contract waits at most `patience`
    /// for its shared records.
    ///
    /// # Errors
    ///
    /// If the address is unusable. The message includes a remedy.
    pub(crate) fn join(
        address: &Address,
        patience: Duration,
        machine: Machine,
        account: Option<Account>,
        listener: SyncListener,
    ) -> Result<Self> {
        let mailbox = Arc::new(Mailbox::new(patience));
        let (closing, closes) = watch::channel(false);
        let (opened, answer) = mpsc::channel();
        let machine = Arc::new(Mutex::new(machine));
        let account = account.map(|account| Arc::new(Mutex::new(account)));
        let transport =
            Transport::new(mailbox.clone(), address.clone(), Some(machine.clone()), account.clone(), listener);
        let work = move || {
            let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
                Ok(runtime) => runtime,
                Err(error) => return drop(opened.send(Err(unusable(error.to_string())))),
            };
            let begun = runtime.block_on(async { tokio::time::timeout(JOIN_TIMEOUT, transport.begin()).await });
            match begun.unwrap_or_else(|_| Err(unusable("no answer".to_owned()))) {
                Ok((link, place)) => {
                    if opened.send(Ok(place)).is_ok() {
                        runtime.block_on(transport.run(link, closes));
                    }
                }
                Err(why) => drop(opened.send(Err(why))),
            }
            // Do not wait for pending requests.
            runtime.shutdown_background();
        };
        let thread = std::thread::Builder::new().name("exchange".to_owned()).spawn(work);
        let thread = thread.context("cannot start the thread that shares findings")?;
        let place = answer
            .recv()
            .unwrap_or_else(|_| Err(unusable("internal error".to_owned())))
            .map_err(|StoreError { what, remedy }| anyhow!("{address}: {what}; {remedy}"))?;
        Ok(Self { mailbox, machine, account, place, closing, thread: Some(thread) })
    }

    /// Prepares the mailbox for the next project's campaign and returns it.
    pub(crate) fn begin_project(&self) -> Arc<dyn Exchange> {
        self.mailbox.begin_project();
        self.mailbox.clone()
    }

    /// The number that this machine got when it joined.
    pub(crate) fn number(&self) -> u32 {
        self.place.number
    }

    /// Updates the status that this machine publishes.
    pub(crate) fn update_status(&self, change: impl FnOnce(&mut Machine)) {
        change(&mut self.machine.lock());
    }

    /// The fleet's cost, if this machine tracks it.
    pub(crate) fn account(&self) -> Option<MutexGuard<'_, Account>> {
        self.account.as_ref().map(|account| account.lock())
    }

    /// The counts of sent and received records.
    pub(crate) fn counts(&self) -> Counts {
        self.mailbox.counts()
    }

    /// Flushes outgoing records and leaves the fleet.
    pub(crate) fn leave(&mut self) {
        let _ = self.closing.send(true);
        if let Some(thread) = self.thread.take() {
            // A panic has already been reported on its thread.
            let _ = thread.join();
        }
    }
}

impl Drop for Joined {
    fn drop(&mut self) {
        self.leave();
    }
}

fn unusable(what: String) -> StoreError {
    StoreError { what, remedy: TRY_AGAIN }
}
