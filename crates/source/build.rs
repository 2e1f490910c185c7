//! Hashes the code that shapes a compiled file, so that the compile cache never hides a change of that code.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    io::{Result, Write, stdout},
};
use walkdir::WalkDir;

fn main() -> Result<()> {
    let mut hasher = DefaultHasher::new();
    for folder in ["src/compile", "src/spec", "../syntax/src"] {
        writeln!(stdout(), "cargo::rerun-if-changed={folder}")?;
        for entry in WalkDir::new(folder).sort_by_file_name() {
            let entry = entry?;
            if entry.file_type().is_file() {
                std::fs::read(entry.path())?.hash(&mut hasher);
            }
        }
    }
    writeln!(stdout(), "cargo::rustc-env=BELLWETHER_CODE_HASH={:016x}", hasher.finish())
}
