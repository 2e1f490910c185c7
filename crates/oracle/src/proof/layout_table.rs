//! A [`LayoutTable`] shows the slots of two versions side by side.

use bellwether_source::compile::{SourceId, Span};
/// A slot with the variables that two versions keep there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SlotRow {
    pub slot: String,
    pub old: String,
    pub new: String,
}

/// The slots that a layout change concerns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LayoutTable {
    /// The name of the old version.
    pub since: String,
    pub rows: Vec<SlotRow>,
    /// The number of further slots that differ.
    pub omitted: usize,
}

/// A new variable among stored ones, with the edits that move it behind them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Insertion {
    pub name: String,
    pub source: SourceId,
    /// Replacements in the source, in order.
    pub edits: Vec<(Span, String)>,
}
