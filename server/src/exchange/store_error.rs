//! The error for an unusable shared store or unusable records.

/// The remedy for a failure on the remote side.
pub(super) const TRY_AGAIN: &str = "try again, or leave the option out";

/// Why a shared store cannot be used, and the remedy.
#[derive(Debug)]
pub(super) struct StoreError {
    pub(super) what: String,
    pub(super) remedy: &'static str,
}

impl StoreError {
    /// The error for a store that no machine has written to.
    pub(super) fn unused() -> Self {
        Self {
            what: "no fleet data at this location".to_owned(),
            remedy: "check the address, or begin one with `bellwether fuzz --join`",
        }
    }
}
