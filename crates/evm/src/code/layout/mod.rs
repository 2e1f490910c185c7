//! A [`Layout`] is a contract's storage layout, including ERC-7201 namespaces. It combines solc's output with the
//! source declarations, which supply namespaces, annotations and enum members. Two layouts can be checked for upgrade
//! safety. The analysis is static and never sees stored values.

mod compare;
mod deployed;
mod leaves;
mod locate;
mod model;
mod namespaces;
mod read;
mod solc_format;
mod types;
mod values;

pub use compare::{Change, ChangeKind};
pub use deployed::Declarers;
pub use leaves::{Clash, GetterArgument, Leaf};
pub(crate) use locate::MAX_STEPS;
pub use locate::{Derivation, DerivationStep, Part};
pub use model::Field;
pub use model::{Layout, data_slot, entry_slot};
pub use namespaces::named_layout;
pub use read::Lineage;
pub(super) use read::namespace_slot;
pub use types::Type;
pub use values::{PathStep, StoredValue};
