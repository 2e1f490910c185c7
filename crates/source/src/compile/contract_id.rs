//! A [`ContractId`] names a contract within one build.

/// Index of a contract in the contracts of a build.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ContractId(pub u32);
