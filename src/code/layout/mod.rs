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
mod types;

pub use compare::{Change, ChangeKind};
pub(crate) use deployed::Declarers;
pub use leaves::{Clash, GetterArgument, Leaf};
pub use locate::{Derivation, DerivationStep, MAX_STEPS, Part};
pub(crate) use model::Field;
pub use model::Layout;
pub(crate) use namespaces::named_layout;
pub(crate) use read::Lineage;
pub use types::Type;
