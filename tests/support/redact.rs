//! Redacts the unstable parts of snapshots: folders, times, and transaction counts, which any change of the search
//! affects.

use bellwether_source::compile::default_cache;
use std::path::Path;

/// The text between each pair is replaced by `…`.
const MEASURED: [(&str, &str); 4] =
    [("found after ", "; id"), ("Found after ", " with seed"), (" transactions in ", " ·"), ("lookahead ", "\n")];

/// Replaces `root` with `$ROOT`, the user's cache with `$CACHE`, and measurements with `…`.
pub fn redact(text: &str, root: &Path) -> String {
    let text = text.replace(&*root.to_string_lossy(), "$ROOT").replace(&*default_cache().to_string_lossy(), "$CACHE");
    MEASURED.iter().fold(text, |text, (start, end)| cut(&text, start, end))
}

fn cut(text: &str, start: &str, end: &str) -> String {
    let mut parts = text.split(start);
    let mut rest = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        rest.push_str(start);
        match part.find(end) {
            Some(at) => rest.extend(["…", &part[at..]]),
            None => rest.push_str(part),
        }
    }
    rest
}
