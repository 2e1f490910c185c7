//! Escapes in import paths. Solc accepts no other way to write a path that is not ASCII.

use std::path::{Path, PathBuf};

/// The path that the text of an import's string literal stands for; the text itself if an escape is malformed.
pub(super) fn import_path(written: &Path) -> PathBuf {
    written.to_str().and_then(unescaped).map_or_else(|| written.to_owned(), PathBuf::from)
}

fn unescaped(mut text: &str) -> Option<String> {
    let mut bytes = Vec::new();
    while let Some((plain, rest)) = text.split_once('\\') {
        bytes.extend(plain.bytes());
        let (decoded, length) = match rest.bytes().next()? {
            b'x' => (vec![u8::from_str_radix(rest.get(1..3)?, 16).ok()?], 3),
            b'u' => (char::from_u32(u32::from_str_radix(rest.get(1..5)?, 16).ok()?)?.to_string().into_bytes(), 5),
            quoted @ (b'\\' | b'"' | b'\'') => (vec![quoted], 1),
            _ => return None,
        };
        bytes.extend(decoded);
        text = &rest[length..];
    }
    bytes.extend(text.bytes());
    String::from_utf8(bytes).ok()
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
