//! A secret is a key, mnemonic or token that a test has read from the environment or a file. Tests run with its real value. The
//! process records that value, and each writer passes its text through [`mask`], which finds the secret in any spelling.
//! Calls that must be replayed are [sealed](seal) instead. All of this is one atomic load until a secret has been read.

mod classify;
mod files;
mod index;
mod known;
mod masking;
mod sealing;
mod secret;

pub use files::ReadableFiles;
pub use known::{add_environment, origin_of, record_derived_key, record_file, record_keys, record_read};
pub use masking::{is_in, label_in, mask, mask_document, mask_json};
pub use sealing::{MissingSecret, is_sealed, seal, unseal};
pub use secret::{Derivation, Origin};

#[cfg(test)]
mod tests;
