//! Operators that turn an ordinary call sequence into attacks. They choose functions and amounts by the observed `Roles`, never by
//! name or position. They only propose: a [judge](crate::judge) decides.

pub(crate) mod account_storage;
pub(crate) mod arguments;
pub mod callbacks;
pub mod calls;
mod control;
pub(crate) mod deposits;
pub mod effects;
pub(crate) mod exits;
pub mod flatten;
mod focus;
mod funding;
pub(crate) mod gain;
mod lab;
pub(crate) mod operators;
mod ordinary;
pub(crate) mod payouts;
pub(crate) mod reentry;
mod roles;
pub(crate) mod senders;
mod sighting;
pub(crate) mod signatures;
mod subject;
pub(crate) mod trades;
mod waits;

pub use self::lab::LastCall;
pub(crate) use self::{
    ordinary::{Ordinary, UNIT},
    roles::Roles,
    sighting::Sighting,
    subject::Subject,
};
pub use control::NOT_CHECKED;
pub use lab::Lab;
pub use roles::{ID_BITS, numbers};
