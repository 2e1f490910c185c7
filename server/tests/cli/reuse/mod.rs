//! What solc is spared: unchanged tests, drafts, the baseline, and the output of other tools.

#![cfg(unix)]

mod artifacts;
mod linking;
mod source_maps;
mod workspace;
