//! A URI is a client's name for a document. Only files have a path, and only files are supported.

use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use serde_json::Value;
use std::path::{Path, PathBuf};
use tower_lsp_server::ls_types::Uri;

/// The characters that must be escaped in a URI path, besides `%`, `?` and `#`.
const ILLEGAL: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'<')
    .add(b'>')
    .add(b'[')
    .add(b']')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');
const RESERVED: &AsciiSet = &ILLEGAL.add(b'%').add(b'?').add(b'#');

/// The path of a file; `None` for a document that is not on disk.
pub(super) fn path_of(uri: &Uri) -> Option<PathBuf> {
    let is_file = uri.scheme().as_str().eq_ignore_ascii_case("file");
    if let Some(path) = unc_path(uri).filter(|_| is_file && cfg!(windows)) {
        return Some(path.into());
    }
    is_file.then(|| uri.to_file_path())?.map(|path| Path::new(path.as_ref()).components().collect())
}

/// The URI of a file.
pub(super) fn uri_of(path: &Path) -> Option<Uri> {
    path.to_str().filter(|_| cfg!(windows)).and_then(unc_uri).or_else(|| Uri::from_file_path(path))
}

/// `\\server\share` for `file://server/share`.
fn unc_path(uri: &Uri) -> Option<String> {
    let authority = uri.authority()?.as_str();
    let is_server = !authority.is_empty() && authority != "localhost" && !authority.ends_with(':');
    let encoded = format!("//{authority}{}", uri.path().as_str());
    is_server.then(|| percent_decode_str(&encoded).decode_utf8_lossy().replace('/', "\\"))
}

fn unc_uri(path: &str) -> Option<Uri> {
    let share = path.strip_prefix(r"\\?\UNC\").or(path.strip_prefix(r"\\")).filter(|it| !it.starts_with(['?', '.']))?;
    format!("file://{}", utf8_percent_encode(&share.replace('\\', "/"), RESERVED)).parse().ok()
}

/// Escapes the malformed file URIs in a message; `None` if there are none. Some clients do not escape `[` or spaces.
pub(super) fn with_valid_uris(body: &[u8]) -> Option<Vec<u8>> {
    let mut message = serde_json::from_slice(body).ok()?;
    (repair("", &mut message) > 0).then(|| message.to_string().into_bytes())
}

/// Escapes malformed file URIs in `value` recursively, and returns how many changed.
fn repair(key: &str, value: &mut Value) -> usize {
    match value {
        Value::Object(entries) => entries.iter_mut().map(|(key, value)| repair(key, value)).sum(),
        Value::Array(items) => items.iter_mut().map(|item| repair(key, item)).sum(),
        Value::String(text)
            if (key == "uri" || key.ends_with("Uri")) && text.starts_with("file:") && text.parse::<Uri>().is_err() =>
        {
            *text = utf8_percent_encode(text, ILLEGAL).to_string();
            1
        }
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_folders_round_trip() {
        let (uri, path) = ("file://server/share/a%20b/A.sol".parse().unwrap(), r"\\server\share\a b\A.sol");
        assert_eq!(unc_path(&uri).as_deref(), Some(path));
        assert_eq!(unc_uri(path), Some(uri));
        assert_eq!(unc_path(&"file:///c%3A/A.sol".parse().unwrap()), None);
        assert_eq!(unc_uri(r"\\?\C:\A.sol"), None);
    }

    #[test]
    fn brackets_are_escaped_in_uris_only() {
        let repaired = with_valid_uris(br#"{"rootUri":"file:///[a]%20b","text":"file:///[a]"}"#).unwrap();
        assert_eq!(repaired, br#"{"rootUri":"file:///%5Ba%5D%20b","text":"file:///[a]"}"#);
        assert_eq!(with_valid_uris(&repaired), None);
    }

    #[test]
    fn only_files_have_paths() {
        for (uri, path) in [
            ("file:///p/A.sol", Some("/p/A.sol")),
            ("file:///p/a%20b/%C3%A9.sol", Some("/p/a b/\u{e9}.sol")),
            ("file:///p//A.sol", Some("/p/A.sol")),
            ("untitled:Untitled-1", None),
            ("git:/p/A.sol?ref", None),
        ] {
            assert_eq!(path_of(&uri.parse().unwrap()), path.map(PathBuf::from), "{uri}");
        }
    }
}
