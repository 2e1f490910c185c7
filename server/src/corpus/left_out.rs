//! Warnings about records that a copy skipped, and about contracts that a command skipped.

use crate::{
    exchange::{Address, Copied},
    output,
};
use bellwether_fork::panics::{Activity, InternalError};
use bellwether_report::counted;

/// Prints which records were skipped, and why.
pub(super) fn warn(from: &Address, Copied { refused, of_other_version, .. }: &Copied) {
    if *refused > 0 {
        output::note(&format!(
            "warning: {from}: {} left out: damaged, or not written by Bellwether",
            counted(*refused, "record")
        ));
    }
    if let Some(of_other_version) = of_other_version {
        output::note(&format!("warning: {from}: {of_other_version}"));
    }
}

/// Does some work on a contract. After a panic, says that the contract is left out, and returns `None`.
pub(super) fn on_panic<T>(activity: Activity, contract: &str, work: impl FnOnce() -> T) -> Option<T> {
    activity.run(contract, work).map_err(|error| warn_of_panic(contract, &error)).ok()
}

pub(super) fn warn_of_panic(contract: &str, error: &InternalError) {
    output::note(&format!("warning: {contract} is not checked: {error}"));
}
