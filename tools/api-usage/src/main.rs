//! `api-usage CRATE.json INNER.json...` reads rustdoc's JSON and prints a program that uses each documented item of the
//! crate with its full type, including those that it re-exports from the inner crates.
//! The program compiles for as long as that API is kept. Each line stands alone, so `sort -u` merges several releases.

mod api;
mod merge;
mod print;
mod usage;

use std::{error::Error, io::Write};

fn main() -> Result<(), Box<dyn Error>> {
    let mut crates = Vec::new();
    for path in std::env::args().skip(1) {
        let text = std::fs::read(&path).map_err(|error| format!("{path}: {error}"))?;
        crates.push(serde_json::from_slice(&text).map_err(|error| format!("{path} is not rustdoc's JSON: {error}"))?);
    }
    if crates.is_empty() {
        return Err("usage: api-usage CRATE.json INNER.json...".into());
    }
    let json = merge::merge(&crates);
    let mut out = std::io::stdout().lock();
    for line in usage::lines(&api::Api::new(&json)) {
        writeln!(out, "const _: () = {{ {line} }};")?;
    }
    Ok(())
}
