//! File paths and URIs for reports, relative to the working directory.

/// The path of a project's file, with forward slashes. It is relative if the project's path is.
pub(super) fn path(project: &str, file: &str) -> String {
    let project = project.strip_prefix("./").unwrap_or(project).trim_end_matches('/');
    let path = match project {
        _ if is_absolute(file) => file.to_owned(),
        "." | "" => file.to_owned(),
        project => format!("{project}/{file}"),
    };
    // A file name must not inject records into line-based formats.
    path.replace(char::is_control, "?")
}

/// The URI of a project's file: a relative reference, or a `file` URI for an absolute path.
pub(super) fn uri(project: &str, file: &str) -> String {
    let path = path(project, file);
    let encoded: String = path.bytes().map(encode).collect();
    match (is_absolute(&path), path.starts_with('/')) {
        (true, true) => format!("file://{encoded}"),
        // A Windows drive letter.
        (true, false) => format!("file:///{}", encoded.replacen("%3A", ":", 1)),
        (false, _) => encoded,
    }
}

/// Whether a URI is absolute.
pub(super) fn is_absolute_uri(uri: &str) -> bool {
    uri.starts_with("file://")
}

fn is_absolute(path: &str) -> bool {
    path.starts_with('/') || (path.as_bytes().get(1) == Some(&b':') && path.as_bytes()[0].is_ascii_alphabetic())
}

fn encode(byte: u8) -> String {
    match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' | b'/' | b'@' | b'+' => {
            char::from(byte).to_string()
        }
        byte => format!("%{byte:02X}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_relative_to_the_working_directory() {
        for (project, file, at, reference) in [
            (".", "src/A.sol", "src/A.sol", "src/A.sol"),
            ("./a/", "src/A.sol", "a/src/A.sol", "a/src/A.sol"),
            ("../b", "A.sol", "../b/A.sol", "../b/A.sol"),
            (".", "my file: caf\u{e9}#1.sol", "my file: caf\u{e9}#1.sol", "my%20file%3A%20caf%C3%A9%231.sol"),
            ("/root", "A.sol", "/root/A.sol", "file:///root/A.sol"),
            (".", "/lib/A.sol", "/lib/A.sol", "file:///lib/A.sol"),
            ("C:/root", "A.sol", "C:/root/A.sol", "file:///C:/root/A.sol"),
            (".", "A\nSF:B.sol", "A?SF:B.sol", "A%3FSF%3AB.sol"),
        ] {
            assert_eq!((path(project, file), uri(project, file)), (at.to_owned(), reference.to_owned()));
        }
    }
}
