//! A panic must not end the server, so panics are caught for each event, each request and each builder thread.
//! [`PanicReporter`] logs them all and shows the first to the user.

use super::client::outbox::{Outbox, Outgoing};
use bellwether_fork::panics::Panic;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};
use tower_lsp_server::ls_types::MessageType;

/// Reports panics. Across all clones, only the first is shown to the user.
#[derive(Debug, Clone)]
pub(super) struct PanicReporter {
    outbox: Outbox,
    was_shown: Arc<AtomicBool>,
}

impl PanicReporter {
    pub(super) fn new(outbox: Outbox) -> Self {
        Self { outbox, was_shown: Arc::default() }
    }

    /// Reports a panic.
    pub(super) fn report(&self, panic: &Panic) {
        tracing::error!("internal error: {panic}");
        if !self.was_shown.swap(true, Ordering::SeqCst) {
            let words = "Bellwether had an internal error, and continues. What it shows may be incomplete until the server is restarted; \
                         the server's log has the details.";
            self.outbox.send(Outgoing::Show(MessageType::ERROR, words.to_owned()));
        }
    }
}
