//! Escapes in string literals. Solc accepts no other way to write an import path that is not ASCII.

use std::path::{Path, PathBuf};

/// Unescapes an import path. Returns it unchanged if an escape is malformed.
pub(super) fn import_path(written: &Path) -> PathBuf {
    written.to_str().and_then(unescaped).map_or_else(|| written.to_owned(), PathBuf::from)
}

fn unescaped(text: &str) -> Option<String> {
    String::from_utf8(bytes(text)?).ok()
}

/// Unescapes the contents of a string literal; `None` if an escape is malformed.
pub(super) fn bytes(mut text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    while let Some((plain, rest)) = text.split_once('\\') {
        bytes.extend(plain.bytes());
        let (decoded, length) = match rest.bytes().next()? {
            b'x' => (vec![u8::from_str_radix(rest.get(1..3)?, 16).ok()?], 3),
            b'u' => (char::from_u32(u32::from_str_radix(rest.get(1..5)?, 16).ok()?)?.to_string().into_bytes(), 5),
            quoted @ (b'\\' | b'"' | b'\'') => (vec![quoted], 1),
            b'n' => (vec![b'\n'], 1),
            b'r' => (vec![b'\r'], 1),
            b't' => (vec![b'\t'], 1),
            b'\r' if rest.starts_with("\r\n") => (Vec::new(), 2),
            b'\n' | b'\r' => (Vec::new(), 1),
            _ => return None,
        };
        bytes.extend(decoded);
        text = &rest[length..];
    }
    bytes.extend(text.bytes());
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::unescaped;

    #[test]
    fn escapes_are_decoded_unless_malformed() {
        assert_eq!(unescaped(r"d\u00f6rfer \xf0\x9f\x8c\xbe/A.sol").as_deref(), Some("dörfer 🌾/A.sol"));
        assert_eq!([r"a\", r"\x1", r"\xff", r"\ud800", r"\é"].map(unescaped), [None, None, None, None, None]);
    }
}
