//! A [`NearMiss`] is a comment that is meant as an annotation and is not one: it has two slashes, no `#`, or a misspelt keyword.
//! Prose and commented-out code use the same words, so the more is wrong with its start, the more the rest must look like one.

use super::{
    comment_blocks::{Block, window},
    keywords::{KEYWORDS, is_keyword},
    lexer::is_word,
    parser::parse,
};
use std::ops::Range;

/// Keywords of other specification languages.
const SYNONYMS: [(&str, &str); 4] =
    [("ensures", "if_succeeds"), ("postcondition", "if_succeeds"), ("precondition", "require"), ("inv", "invariant")];
/// The longest word that is compared with the keywords.
const MAX_WORD: usize = 24;

/// Its offsets are in the block.
pub(super) struct NearMiss {
    pub(super) message: String,
    /// The text that stands for `#keyword`.
    pub(super) head: Range<usize>,
    pub(super) keyword: Option<&'static str>,
    pub(super) end: usize,
    pub(super) lacks_semicolon: bool,
}

impl NearMiss {
    /// The near miss that starts a line of a block.
    pub(super) fn at(block: &Block<'_>, is_doc: bool, line: Range<usize>) -> Option<Self> {
        let text = if is_doc { &block.documentation } else { &block.plain };
        let own = window(&text[..line.end], line.start).trim_end();
        let sign = ["# ", "#", "@custom:", "@", ""].into_iter().find(|it| own.starts_with(it))?;
        let word = first_word(&own[sign.len()..]);
        let (written, rest) = own.split_at(sign.len() + word.len());
        let (has_hash, is_spelt) = (sign == "#", is_keyword(word));
        if is_doc && has_hash && is_spelt || word.len() > MAX_WORD || !word.starts_with(char::is_alphabetic) {
            return None;
        }
        let keyword = nearest(word, has_hash);
        let proper = format!("#{}", keyword.or((is_doc && has_hash).then_some("assert"))?);
        let head = line.start..line.start + written.len();
        let whole = parse(&format!("{proper}{}", window(text, head.end)), 0).ok();
        let compares = rest.contains(['=', '<', '>']);
        let lacks_semicolon = whole.is_none() && compares && parse(&format!("{proper}{rest};"), 0).is_ok();
        let parses = whole.is_some() || lacks_semicolon;
        let is_one_word = whole.as_ref().and_then(|whole| whole.kind.condition()?.name()).is_some();
        let is_meant = rest.trim_start().starts_with("{:msg")
            || match keyword {
                // No prose has these words.
                Some(it) if it.contains('_') && (has_hash || !word.contains(' ')) => parses || has_hash && compares,
                Some("invariant") if has_hash => parses || compares && rest.ends_with(';'),
                Some(_) if has_hash => parses,
                Some("invariant") => {
                    let is_placed = is_doc && block.precedes(&["contract", "abstract", "interface"]);
                    is_placed && !is_one_word && (whole.is_some() || parses && is_spelt && sign != "@custom:")
                }
                Some("assert") => {
                    is_doc && is_spelt && whole.is_some() && compares && !rest.trim_start().starts_with('(')
                }
                Some(_) => false,
                None => whole.is_some() && compares,
            };
        is_meant.then(|| Self {
            message: match keyword {
                None => {
                    format!("`{written}` is not an annotation; use a keyword such as `#invariant` or `#if_succeeds`")
                }
                Some(_) if !is_doc => format!("an ordinary comment is not checked; start it with `/// {proper}`"),
                Some(_) if sign.is_empty() && is_spelt => format!("it is not checked without `#`; write `{proper}`"),
                Some(_) => format!("`{written}` is not an annotation; did you mean `{proper}`?"),
            },
            end: head.end + whole.map_or(rest.len(), |it| it.end - proper.len()),
            head,
            keyword,
            lacks_semicolon,
        })
    }
}

/// The first word, or the first two if they are a keyword with a space for its underscore.
fn first_word(text: &str) -> &str {
    let end = |from: usize| text[from..].find(|it| !is_word(it) && it != '-').map_or(text.len(), |at| from + at);
    let two = text[end(0)..].starts_with(' ').then(|| &text[..end(end(0) + 1)]);
    two.filter(|it| is_keyword(&it.replace(' ', "_"))).unwrap_or(&text[..end(0)])
}

fn nearest(word: &str, has_hash: bool) -> Option<&'static str> {
    let word = word.to_lowercase();
    let distances = KEYWORDS.iter().map(|(it, ..)| (strsim::osa_distance(&word, it), *it));
    let near = distances.filter(|(distance, it)| *distance <= it.len() / 4).min().map(|(_, it)| it);
    near.or_else(|| SYNONYMS.iter().find(|(it, _)| has_hash && *it == word).map(|(_, it)| *it))
}
