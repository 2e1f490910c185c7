//! Operators that turn an ordinary call sequence into attacks. They choose functions and amounts by the observed [`Roles`], never by
//! name or position. They only propose: a [judge](crate::judge) decides.

pub(crate) mod books;
pub(crate) mod calls;
pub(crate) mod effects;
pub(crate) mod exits;
mod lab;
pub(crate) mod operators;
mod ordinary;
mod roles;
pub(crate) mod signatures;
pub(crate) mod trades;

pub(crate) use self::{
    lab::Lab,
    ordinary::{Ordinary, UNIT},
    roles::{Roles, numbers},
};
