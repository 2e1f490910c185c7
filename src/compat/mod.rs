//! Released items that the engine no longer uses, as thin views of those that replaced them.

mod aliases;
mod trial;

pub use aliases::*;
