//! The text of a hook's answer. Claude Code replaces a long one by a short preview, so it starts with the verdict and is cut to fit.

use bellwether_report::check::CheckOutput;
use bellwether_source::secrets::mask;
use std::path::Path;

/// Claude Code passes on 10,000 UTF-16 units. A text never has more of those than bytes.
const MAX_BYTES: usize = 10_000;

/// The text of a check, with its closing line moved to the top. Secrets are masked here, since it is stored and cut.
pub(super) fn verdict_first(result: &CheckOutput) -> String {
    let text = mask(&result.to_text(false)).into_owned();
    match text.trim().rsplit_once('\n') {
        Some((details, verdict)) => format!("{verdict}\n\n{}", details.trim_end()),
        None => text.trim().to_owned(),
    }
}

/// The whole message for the check of a folder. A `warning` follows the verdict.
pub(super) fn fitted(text: &str, warning: Option<&str>, folder: &Path) -> String {
    let mut lines = Vec::from_iter(text.lines());
    if let Some(warning) = warning {
        lines.insert(lines.len().min(1), warning);
    }
    let options = std::env::args_os().skip(1).filter(|argument| argument != "--hook");
    let command = Vec::from_iter(options.map(|argument| argument.to_string_lossy().into_owned())).join(" ");
    let rest = format!("The rest is left out. To see it, run `bellwether {command}` in {}", folder.display());
    cut(format!("bellwether {}", lines.join("\n")), &rest)
}

/// A text that is too long ends after a whole line, and then with `rest`.
fn cut(text: String, rest: &str) -> String {
    if text.len() <= MAX_BYTES {
        return text;
    }
    let kept = &text[..text.floor_char_boundary(MAX_BYTES.saturating_sub(rest.len() + 1))];
    let kept = kept.rsplit_once('\n').map_or(kept, |(whole_lines, _)| whole_lines);
    format!("{kept}\n{rest}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_cut_between_lines_or_else_between_characters() {
        assert_eq!(cut("short".to_owned(), "rest"), "short");
        assert_eq!(cut(format!("verdict\n{}", "→".repeat(MAX_BYTES)), "rest"), "verdict\nrest");
        let one_line = cut("→".repeat(MAX_BYTES), "more");
        assert!(one_line.len() <= MAX_BYTES && one_line.ends_with("→\nmore"));
    }
}
