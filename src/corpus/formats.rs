//! The corpus formats of forge, Echidna and Medusa.

use crate::{
    convert::{IntoReleased, ToEngine, mirror},
    harness::Harness,
    input::Sequence,
};
use alloy_primitives::Address;
use bellwether_search::corpus::formats as engine;
use engine::Fit;
use std::collections::BTreeSet;

pub use engine::{Expressed, ForeignCall, Format, Inexpressible, read};

mirror! {
    /// An imported sequence and its fit. It belongs to the contract of the project that it fits best.
    #[derive(Debug, Clone, PartialEq)]
    pub struct Adopted copies engine::Adopted {
        /// The sequence.
        pub sequence: Sequence => twin,
        /// How well it fits.
        pub fit: Fit,
    }
}

/// Converts another fuzzer's calls to transactions in one contract's world. Unknown senders are mapped
/// deterministically to the world's accounts.
#[derive(Debug)]
pub struct Adoption<'a> {
    harness: &'a Harness,
    senders: BTreeSet<Address>,
}

impl<'a> Adoption<'a> {
    /// Maps the foreign `senders` to the accounts of a harness.
    pub fn new(harness: &'a Harness, senders: &BTreeSet<Address>) -> Self {
        Self { harness, senders: senders.clone() }
    }

    /// Converts calls to a sequence; `None` if no contract in this world accepts any of them.
    pub fn adopt(&self, calls: &[ForeignCall]) -> Option<Adopted> {
        engine::Adoption::new(&self.harness.to_engine(), &self.senders).adopt(calls).into_released()
    }
}

/// Exports a sequence as a file of a fuzzer's corpus. The file is named by its content, so the name is stable.
///
/// # Errors
///
/// If the format cannot express the sequence.
pub fn write(format: Format, harness: &Harness, sequence: &Sequence) -> Result<Expressed, Inexpressible> {
    engine::write(format, &harness.to_engine(), &sequence.to_engine())
}
