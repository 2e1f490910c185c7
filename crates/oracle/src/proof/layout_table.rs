//! A [`LayoutTable`] shows the slots of two versions side by side.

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
