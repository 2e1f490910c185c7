//! Warnings about records that a copy skipped.

use crate::{
    exchange::{Address, Copied},
    output,
};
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
