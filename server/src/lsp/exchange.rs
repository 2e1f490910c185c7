//! [`EditorExchange`] connects the editor to a fleet: one mailbox for all projects, and a thread that syncs it with the
//! address in the user's settings. Without an address the mailbox stays empty.

use super::event::ServerEvent;
use crate::exchange::{Address, Follower, SyncEvent};
use bellwether_search::corpus::exchange::{Exchange, Mailbox};
use bellwether_source::project::Config;
use std::{
    path::Path,
    sync::{Arc, mpsc::Sender},
    thread::JoinHandle,
    time::Duration,
};

/// The corpus sync shared by all projects.
#[derive(Debug)]
pub(super) struct EditorExchange {
    mailbox: Arc<Mailbox>,
    /// The configured address, if any.
    following: Option<Following>,
    events: Sender<ServerEvent>,
}

/// An address in the settings.
#[derive(Debug)]
struct Following {
    /// The address as written in the settings, and whether local results are sent to it.
    written: String,
    shares: bool,
    /// The sync thread, if the address is valid.
    follower: Option<Follower>,
}

impl EditorExchange {
    /// Starts without an address. Sync events go to `events`.
    pub(super) fn new(events: Sender<ServerEvent>) -> Self {
        // In an editor, fuzzing never waits for the shared corpus.
        let mailbox = Arc::new(Mailbox::new(Duration::ZERO));
        mailbox.set_shares(false);
        Self { mailbox, following: None, events }
    }

    /// The exchange, for campaigns.
    pub(super) fn mailbox(&self) -> Arc<dyn Exchange> {
        self.mailbox.clone()
    }

    /// Starts syncing with the configured address. Returns a warning if the address is invalid.
    pub(super) fn configure(&mut self, config: &Config) -> Option<String> {
        let shares = config.share_findings.unwrap_or(false) && config.exchange.is_some();
        self.mailbox.set_shares(shares);
        let now = self.following.as_ref().map(|following| (&following.written, following.shares));
        if now == config.exchange.as_ref().map(|written| (written, shares)) {
            return None;
        }
        drop(self.dismiss());
        let written = config.exchange.clone()?;
        let (follower, warning) = match self.follow(&written, shares) {
            Ok(follower) => (Some(follower), None),
            Err(why) => (None, Some(format!("`exchange`: {why}"))),
        };
        self.following = Some(Following { written, shares, follower });
        warning
    }

    fn follow(&self, written: &str, shares: bool) -> Result<Follower, String> {
        let address: Address = written.parse().map_err(|error: anyhow::Error| error.to_string())?;
        if matches!(&address, Address::Folder(folder) if !Path::is_absolute(folder)) {
            return Err(format!("{written}: give the whole path of the folder"));
        }
        let events = self.events.clone();
        let listener = Box::new(move |sync_event: &SyncEvent| {
            let event = match sync_event {
                SyncEvent::Warning(words) => ServerEvent::ExchangeWarning(words.clone()),
                SyncEvent::Reached(words) => return tracing::info!("exchange: {words}"),
                SyncEvent::Arrived => ServerEvent::Received,
            };
            // The receiver is gone once the server has shut down.
            let _ = events.send(event);
        });
        Follower::start(self.mailbox.clone(), address, shares, listener)
            .map_err(|error| format!("cannot start the thread that shares findings: {error}"))
    }

    /// Stops syncing. Join the handle to wait for the final flush.
    pub(super) fn dismiss(&mut self) -> Option<JoinHandle<()>> {
        self.following.take()?.follower.map(Follower::dismiss)
    }
}
