//! `api-usage CRATE.json` reads rustdoc's JSON and prints a program that uses each documented item with its full type.
//! The program compiles for as long as that API is kept. Each line stands alone, so `sort -u` merges several releases.

mod api;
mod print;
mod usage;

use std::{error::Error, io::Write};

fn main() -> Result<(), Box<dyn Error>> {
    let path = std::env::args().nth(1).ok_or("usage: api-usage CRATE.json")?;
    let text = std::fs::read(&path).map_err(|error| format!("{path}: {error}"))?;
    let json = serde_json::from_slice(&text).map_err(|error| format!("{path} is not rustdoc's JSON: {error}"))?;
    let mut out = std::io::stdout().lock();
    for line in usage::lines(&api::Api::new(&json)) {
        writeln!(out, "const _: () = {{ {line} }};")?;
    }
    Ok(())
}
