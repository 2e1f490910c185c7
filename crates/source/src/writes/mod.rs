//! Every file that Bellwether writes goes through this module, and so does every edit that it gives to an editor.
//!
//! - A [`FileChange`] edits a user's file. It is refused if it adds a secret, or if the file has changed since it was read.
//! - Reports and caches are replaced whole, with their secrets masked.

mod change;
mod error;
mod replace;
mod results;

pub use change::{FileChange, read, save};
pub use error::WriteError;
pub use replace::{HALF_WRITTEN, check_writable, remove_half_written};
pub use results::{write_cache, write_output, write_source_cache};

#[cfg(test)]
mod tests;
