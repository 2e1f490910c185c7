//! Command line output: the only writer to standard output and standard error outside the language server. A closed
//! pipe is not an error. Secrets are masked. The live line is a progress line at the bottom of the terminal, redrawn in place.

use bellwether_finding::escape_terminal;
use bellwether_source::secrets::{is_in, mask, mask_document};
use clap::ValueEnum;
use console::Term;
use parking_lot::Mutex;
use std::io::{IsTerminal, Write};

/// The output format of status commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Human-readable text
    Text,
    /// One JSON object
    Json,
}

/// The text of the live line; empty if there is none.
static LIVE: Mutex<String> = Mutex::new(String::new());

/// Whether standard output shows colours.
pub(crate) fn has_colors() -> bool {
    std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none()
}

/// Prints a line to standard output, escaping control characters.
pub(crate) fn line(text: &str) {
    verbatim(&shown(text));
}

/// Prints text that is already escaped, such as JSON or coloured text.
pub(crate) fn verbatim(text: &str) {
    rewrite("");
    let _ = writeln!(std::io::stdout().lock(), "{}", mask_document(text, &[]));
}

/// Prints a line to standard error, above the live line.
pub(crate) fn note(text: &str) {
    let live = LIVE.lock().clone();
    rewrite("");
    let _ = writeln!(std::io::stderr().lock(), "{}", shown(text));
    rewrite(&live);
}

/// Redraws the live line, truncated to the terminal's width. An empty text clears it.
pub(crate) fn rewrite(text: &str) {
    let mut live = LIVE.lock();
    if live.is_empty() && text.is_empty() {
        return;
    }
    let mut stderr = std::io::stderr().lock();
    let _ = write!(stderr, "\r\x1b[2K{}", fitted(&shown(text), width()));
    let _ = stderr.flush();
    text.clone_into(&mut live);
}

fn shown(text: &str) -> String {
    escape_terminal(&mask_document(text, &[]))
}

/// How many columns the terminal has.
fn width() -> usize {
    usize::from(Term::stderr().size().1)
}

/// Truncates text to one line. The last column stays free, since terminals wrap there.
fn fitted(text: &str, width: usize) -> String {
    match width.saturating_sub(1) {
        0 => String::new(),
        columns => console::truncate_str(text, columns, "…").into_owned(),
    }
}

/// Prints the report of a panic that was contained.
pub(crate) fn panic(contract: &str, report: &str) {
    note(&format!("internal error: {contract}: {report}"));
}

/// Prints an error with its causes.
pub(crate) fn error(error: &anyhow::Error) {
    note(&format!("error: {error:#}"));
}

/// Checks, without changing anything, that the file which `option` names can be written.
pub(crate) fn check_file(option: &str, path: &std::path::Path) -> anyhow::Result<()> {
    bellwether_source::writes::check_writable(path).map_err(|error| {
        let remedy = "give a writable file in an existing folder";
        anyhow::anyhow!("{option} {}: cannot be written: {error}; {remedy}", path.display())
    })
}

/// Masks the secrets in the message of each panic from now on.
pub(crate) fn mask_panics() {
    let unmasked = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let message = panic.to_string();
        if is_in(&message) {
            let _ = writeln!(std::io::stderr(), "{}", mask(&message));
        } else {
            unmasked(panic);
        }
    }));
}

/// Standard error for a log, which writes each line at once.
pub(crate) struct LogOutput;

impl Write for LogOutput {
    fn write(&mut self, line: &[u8]) -> std::io::Result<usize> {
        std::io::stderr().write_all(mask(&String::from_utf8_lossy(line)).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        std::io::stderr().flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn live_line_is_truncated_by_display_width() {
        assert_eq!(fitted("src: 3 contracts", 80), "src: 3 contracts");
        assert_eq!(fitted("src: 3 contracts", 10), "src: 3 c…");
        assert_eq!(fitted("\u{5408}\u{7d04}\u{5408}\u{7d04}", 7), "\u{5408}\u{7d04}…", "two columns each");
        assert_eq!(fitted("anything", 0), "");
    }
}
