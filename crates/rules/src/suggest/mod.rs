//! Suggests learned rules as annotations. Three more forms are offered only here, since an edit often changes them on purpose:
//! bounds, prices and quotes.

mod choice;
mod limits;
mod offers;
mod prices;
mod quotes;

pub use choice::{Suggestion, Suggestions};
