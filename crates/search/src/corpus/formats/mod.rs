//! The corpus formats of forge, Echidna and Medusa. Each file is a list of calls: sender, target, calldata, value and
//! delay. [`read`] parses a file, [`Adoption`] converts its calls to a sequence, and [`write()`] exports a sequence if
//! the format can express it. This module does no I/O and executes nothing.

mod adoption;
mod argument;
mod echidna;
mod expressed;
mod foreign_call;
mod forge;
mod haskell;
mod json;
mod medusa;

pub use adoption::{Adopted, Adoption, Fit};
pub use expressed::{Expressed, Inexpressible, write};
pub use foreign_call::{ForeignCall, Format};

/// Parses a corpus file, detecting the format from the fields of its first call.
///
/// # Errors
///
/// If the file is invalid. The message gives the position.
pub fn read(text: &str) -> Result<(Format, Vec<ForeignCall>), String> {
    let json: serde_json::Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
    // forge wraps a persisted failure in an object.
    let calls = json.get("call_sequence").unwrap_or(&json);
    let calls = calls.as_array().ok_or("no list of calls")?;
    let first = calls.first().ok_or("an empty list of calls")?;
    type Reader = fn(&[serde_json::Value]) -> Result<Vec<ForeignCall>, String>;
    let (format, reader): (_, Reader) = if first.pointer("/call/tag").is_some() {
        (Format::Echidna, echidna::read)
    } else if first.pointer("/call/data").is_some() {
        (Format::Medusa, medusa::read)
    } else if first.get("calldata").is_some() {
        (Format::Forge, forge::read)
    } else {
        return Err("no call of forge, Echidna or Medusa at [0]".to_owned());
    };
    Ok((format, reader(calls)?))
}

#[cfg(test)]
mod tests;
