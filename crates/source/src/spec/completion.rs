//! The words that can be typed in an annotation.

use super::{comments::KEYWORDS, lexer::is_word};

const BUILT_INS: [(&str, &str); 7] = [
    ("old", "The value of an expression before the annotated code ran"),
    ("$result", "The function's return value"),
    ("forall", "Holds for each index, key or number: forall (address a in balances) …"),
    ("let", "Names a value: let x := … in …"),
    ("sum", "The sum of an array or a mapping, or of a member of its structs"),
    ("unchecked_sum", "A sum that wraps around"),
    ("eq_encoded", "Whether two values have the same ABI encoding"),
];

/// Completions for a line that ends at the cursor: the number of characters to replace, and the words with their
/// descriptions.
pub fn annotation_completions(line: &str) -> Option<(usize, &'static [(&'static str, &'static str)])> {
    let comment = ["///", "/**", "*"].iter().find_map(|start| line.trim_start().strip_prefix(start))?;
    let comment = comment.trim_start_matches('/').trim_start();
    let annotation = comment.strip_prefix("@custom:scribble").unwrap_or(comment).trim_start().strip_prefix('#')?;
    let before = annotation.trim_end_matches(is_word);
    let is_inside =
        KEYWORDS.iter().any(|(it, _)| before.starts_with(it)) && !before.contains(';') && !before.ends_with('.');
    let words: &[_] = if before.is_empty() { &KEYWORDS } else { &BUILT_INS };
    (before.is_empty() || is_inside).then_some((annotation.len() - before.len(), words))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keywords_follow_the_hash_and_built_ins_follow_a_keyword() {
        for (line, expected) in [
            ("  /// #if_s", Some((4, "invariant"))),
            (" * @custom:scribble #", Some((0, "invariant"))),
            ("/// #if_succeeds x == $re", Some((3, "old"))),
            ("/// #assert a.", None),
            ("/// # Heading", None),
            ("// #", None),
        ] {
            assert_eq!(annotation_completions(line).map(|(typed, words)| (typed, words[0].0)), expected, "{line}");
        }
    }
}
