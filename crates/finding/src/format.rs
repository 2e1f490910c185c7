//! The number of a stored file's format. A later format may change what the calls do, so a file that is newer than this
//! release is refused before any other field is read.

use serde_json::Value;

/// A file was written by a later release, or its format is no whole number.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}; {}", self.reason(), self.remedy())]
pub struct NewerFormat {
    /// The file's format, as it is written.
    pub found: String,
    pub newest: u64,
}

impl NewerFormat {
    /// What is wrong with the file, without the remedy.
    pub fn reason(&self) -> String {
        if !self.is_whole_number() {
            return format!("has format {}, which is not a whole number", self.found);
        }
        format!("has format {}, but this release reads formats up to {}", self.found, self.newest)
    }

    pub fn remedy(&self) -> &'static str {
        if self.is_whole_number() {
            UPDATE_BELLWETHER
        } else {
            "write the number without quotes or decimals, or restore the file"
        }
    }

    /// Whether a release can have written the format.
    pub fn is_whole_number(&self) -> bool {
        self.found.bytes().all(|byte| byte.is_ascii_digit())
    }
}

/// The remedy for a [`NewerFormat`].
pub const UPDATE_BELLWETHER: &str = "update Bellwether";

/// The most characters of an unknown format that a message repeats.
const MAX_SHOWN: usize = 20;

/// Checks the field `format`, which a file of format 1 does not have.
///
/// # Errors
///
/// If the field is anything but a whole number up to `newest`.
pub fn check_format(json: &Value, newest: u64) -> Result<(), NewerFormat> {
    let Some(format) = json.get("format") else { return Ok(()) };
    if format.as_u64().is_some_and(|number| number <= newest) {
        return Ok(());
    }
    Err(NewerFormat { found: format.to_string().chars().take(MAX_SHOWN).collect(), newest })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_whole_number_asks_for_an_update() {
        let remedy = |format| check_format(&json!({ "format": format }), 6).unwrap_err().remedy();
        assert_eq!(remedy(json!(7)), UPDATE_BELLWETHER);
        for malformed in [json!(6.0), json!("6"), json!(-1), json!(null)] {
            assert!(remedy(malformed).starts_with("write the number"));
        }
    }
}
