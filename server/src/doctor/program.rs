//! Queries the versions of programs on PATH. Programs inside an untrusted project are skipped.

use bellwether_source::compile::command;
use std::{
    io::Read,
    path::PathBuf,
    process::{Child, Stdio},
    sync::mpsc,
    time::Duration,
};

/// The timeout for `--version`. Heuristic: VS Code takes a second.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The programs on PATH.
#[derive(Debug)]
pub(super) struct Programs {
    /// Programs in this folder are skipped.
    untrusted: Option<PathBuf>,
}

impl Programs {
    /// The programs on PATH, excluding any in the `untrusted` folder.
    pub(super) fn outside_of(untrusted: Option<PathBuf>) -> Self {
        Self { untrusted }
    }

    /// The first line of `name --version` that contains a digit; `None` if there is no such program.
    pub(super) fn version(&self, name: &str) -> Option<Result<String, String>> {
        let folder = std::env::temp_dir();
        let mut command = command(name, &folder, self.untrusted.as_deref())?;
        command.arg("--version").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
        let printed = command.spawn().map_err(|error| error.to_string()).and_then(output_of);
        Some(printed.and_then(|printed| {
            let line = printed.lines().find(|line| line.contains(|letter: char| letter.is_ascii_digit()));
            line.map(|line| line.trim().to_owned()).ok_or_else(|| "it printed no version".to_owned())
        }))
    }
}

/// Reads a child's standard output to the end, with a timeout.
fn output_of(mut child: Child) -> Result<String, String> {
    let mut output = child.stdout.take().ok_or("its output cannot be read")?;
    let (send, receive) = mpsc::channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let result = output.read_to_end(&mut bytes).map(|_| String::from_utf8_lossy(&bytes).into_owned());
        let _ = send.send(result.map_err(|error| error.to_string()));
    });
    let printed = receive.recv_timeout(TIMEOUT).unwrap_or_else(|_| Err("it gave no answer".to_owned()));
    // The child may have exited already.
    let _ = child.kill();
    let _ = child.wait();
    printed
}

/// Parses the first version number in a text: 0.11.2 in `NVIM v0.11.2`.
pub(super) fn number(text: &str) -> Option<Vec<u32>> {
    let start = text.find(|letter: char| letter.is_ascii_digit())?;
    let number: String = text[start..].chars().take_while(|letter| letter.is_ascii_digit() || *letter == '.').collect();
    number.trim_end_matches('.').split('.').map(|part| part.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_version_numbers() {
        for (text, version) in [
            ("NVIM v0.11.2", Some(vec![0, 11, 2])),
            ("v20.1.0", Some(vec![20, 1, 0])),
            ("Version: 0.8.37+commit.f401782d.Linux.g++", Some(vec![0, 8, 37])),
            ("1.", Some(vec![1])),
            ("none", None),
        ] {
            assert_eq!(number(text), version, "{text}");
        }
    }
}
