//! A [`RevertMismatch`] is a `vm.expectRevert` that met another error. The cheatcode fails with forge's message, which has
//! custom errors and panics as hex. This module decodes them for display; the outcome keeps the message.

use super::signatures::decoded_error;
use alloy_primitives::hex;
use bellwether_evm::evm::{Outcome, Status};
use bellwether_source::compile::Build;
use bellwether_world::input::{brief::short, print::Names};

/// The start of forge's message, which goes on with `ACTUAL != EXPECTED`.
const MESSAGE_START: &str = "Error != expected error: ";

/// The most characters that are shown of a revert reason. Heuristic.
const MAX_REASON: usize = 200;

/// Both errors, each as in `revert TooHot(900)`.
pub(super) struct RevertMismatch {
    pub(super) actual: String,
    pub(super) expected: String,
}

impl RevertMismatch {
    /// `None` for any other outcome.
    pub(super) fn of(build: &Build, outcome: &Outcome, names: Names<'_>) -> Option<Self> {
        if outcome.status != Status::Revert {
            return None;
        }
        let message = String::from_utf8_lossy(&outcome.output);
        let (_, errors) = message.split_once(MESSAGE_START)?;
        let (actual, expected) = errors.trim_end_matches('\0').split_once(" != ")?;
        Some(Self { actual: describe(build, actual, names), expected: describe(build, expected, names) })
    }
}

/// Describes one side of the message: a revert reason, or revert data as hex. An unknown error stays hex.
fn describe(build: &Build, error: &str, names: Names<'_>) -> String {
    let Some(data) = error.strip_prefix("0x").and_then(|digits| hex::decode(digits).ok()) else {
        return match error.char_indices().nth(MAX_REASON) {
            Some((end, _)) => format!("revert {:?}", format!("{}…", &error[..end])),
            None => format!("revert {error:?}"),
        };
    };
    let decoded = decoded_error(build, &data, names);
    let custom_error = decoded.unwrap_or_else(|| short(error));
    Outcome::failed(Status::Revert, data.into(), 0).told_in_words(|_| Some(custom_error))
}
