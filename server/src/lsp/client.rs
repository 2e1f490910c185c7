//! The LSP client's capabilities, settings and commands, and the messages sent to it. This module does not depend on
//! projects or read incoming messages.

pub(super) mod capabilities;
pub(super) mod command;
pub(super) mod coverage;
pub(super) mod cpu_shares;
pub(super) mod edit;
pub(super) mod log;
pub(super) mod outbox;
pub(super) mod phases;
pub(super) mod progress;
pub(super) mod settings;
pub(super) mod status;
pub(super) mod test_item;
