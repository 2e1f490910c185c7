//! A [`Follower`] syncs records for an editor without joining the fleet, so it is assigned none of the fleet's
//! contracts. It retries until the store is reachable, and writes to the store only if sharing is enabled.

use super::{
    address::Address,
    transport::{SyncListener, Transport},
};
use bellwether_search::corpus::exchange::Mailbox;
use std::{sync::Arc, thread::JoinHandle};
use tokio::sync::watch;

/// A handle to the sync thread. Dropping the handle stops the thread.
#[derive(Debug)]
pub(crate) struct Follower {
    closing: watch::Sender<bool>,
    thread: JoinHandle<()>,
}

impl Follower {
    /// Starts receiving records from `address`. Also sends records if `shares` is true.
    ///
    /// # Errors
    ///
    /// If the thread cannot be spawned.
    pub(crate) fn start(
        mailbox: Arc<Mailbox>,
        address: Address,
        shares: bool,
        listener: SyncListener,
    ) -> std::io::Result<Self> {
        let (closing, mut closes) = watch::channel(false);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let mut transport = Transport::new(mailbox, address, None, None, listener);
        let work = move || {
            runtime.block_on(async {
                if let Some(link) = transport.reach(shares, &mut closes).await {
                    transport.run(link, closes).await;
                }
            });
            // Do not wait for pending requests.
            runtime.shutdown_background();
        };
        let thread = std::thread::Builder::new().name("exchange".to_owned()).spawn(work)?;
        Ok(Self { closing, thread })
    }

    /// Asks the thread to flush and exit, and returns its handle.
    pub(crate) fn dismiss(self) -> JoinHandle<()> {
        let _ = self.closing.send(true);
        self.thread
    }
}
