//! An [`Acceptance`] is a comment that marks a change as intended:
//!
//! ```solidity
//! // bellwether-ignore behaviour take/sum-held-total: fees are booked apart
//! function take(uint amount) external {
//! ```
//!
//! It names the edited declaration and one change of it, and also covers the hints of that edit. Without that name, it covers each
//! change of the code that follows. Either form lapses once the baseline has it. This module reads text alone, so it also works without a build.

use bellwether_finding::{BEHAVIOUR, Suppression, suppressions};
use bellwether_source::compile::{Build, Span};
use bellwether_syntax::{edits::comment_before, tokens::tokens};
use std::{
    collections::BTreeMap,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    sync::Arc,
};

/// The name of the change after which no call of a function succeeds.
pub(super) const ALWAYS_REVERTS: &str = "always-reverts";
/// Stands for the declarations outside of all contracts and functions.
const FILE: &str = "file";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acceptance {
    pub path: PathBuf,
    /// The text of its file.
    pub text: Arc<str>,
    pub comment: Span,
    /// Its line, from 1.
    pub line: u32,
    /// `DECLARATION/CHANGE`; `None` if it covers all changes.
    pub change: Option<String>,
    pub reason: String,
    /// The text to delete with it; `None` if the comment says more.
    pub removal: Option<Span>,
    /// The name of the declaration that follows it, if one does.
    pub declaration: Option<String>,
    /// The lines of the code that it is about.
    lines: RangeInclusive<u32>,
}

/// An acceptance that covers nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StaleAcceptance {
    pub acceptance: Acceptance,
    /// The cause and the remedy.
    pub message: String,
}

/// The acceptances of some files, judged against their baseline.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Acceptances {
    pub live: Vec<Acceptance>,
    pub stale: Vec<StaleAcceptance>,
}

/// A contract, a function or a modifier.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Declaration {
    /// It is unique in its file: the second `take` is `take.2`.
    pub name: String,
    pub start: u32,
}

impl Acceptance {
    /// Those of a file, in their order.
    pub fn all_in(path: &Path, text: &Arc<str>) -> Vec<Self> {
        let mut comments = suppressions(text);
        comments.retain(|comment| comment.mark.oracles.contains(&BEHAVIOUR));
        if comments.is_empty() {
            return Vec::new();
        }
        let declarations = Declaration::all_in(text);
        let read = |comment: Suppression| {
            let mut following = declarations.iter().filter(|declaration| declaration.start == comment.start);
            // The first declaration of a file starts where the file does.
            let named = following.clone().find(|it| comment.mark.change.as_deref().map(owner) == Some(&it.name));
            Self {
                path: path.to_owned(),
                text: text.clone(),
                comment: comment.comment,
                line: comment.line,
                removal: removal(text, &comment),
                declaration: named.or(following.next()).map(|declaration| declaration.name.clone()),
                change: comment.mark.change,
                reason: comment.mark.reason,
                lines: comment.lines,
            }
        };
        comments.into_iter().map(read).collect()
    }

    /// The declaration that it names, if another one follows it.
    fn missing_declaration(&self) -> Option<&str> {
        self.change.as_deref().map(owner).filter(|name| self.declaration.as_deref() != Some(name))
    }

    fn has_words_of(&self, other: &Self) -> bool {
        self.change == other.change && self.reason == other.reason
    }

    fn has_place_of(&self, other: &Self) -> bool {
        self.path == other.path && self.declaration == other.declaration
    }
}

impl Acceptances {
    /// Each version is given as the paths and texts of its files. Messages call the baseline `base`.
    pub fn between<'a>(
        before: impl IntoIterator<Item = (&'a Path, &'a Arc<str>)>,
        after: impl IntoIterator<Item = (&'a Path, &'a Arc<str>)>,
        base: &str,
    ) -> Self {
        let files = BTreeMap::from_iter(after);
        let current = Vec::from_iter(files.iter().flat_map(|(path, text)| Acceptance::all_in(path, text)));
        if current.is_empty() {
            return Self::default();
        }
        let mut live = current;
        let mut lapsed = Vec::new();
        let mut take = |is_it: &dyn Fn(&Acceptance) -> bool| {
            let at = live.iter().position(is_it);
            lapsed.extend(at.map(|at| live.remove(at)));
            at.is_some()
        };
        let mut unmatched = Vec::from_iter(before.into_iter().flat_map(|(path, text)| Acceptance::all_in(path, text)));
        unmatched.retain(|old| !take(&|new| new.has_words_of(old) && new.has_place_of(old)));
        // A comment moves with a function that is renamed, or put in another file.
        for old in unmatched {
            let declarations = files.get(&*old.path).map(|text| Declaration::all_in(text)).unwrap_or_default();
            if declarations.iter().all(|declaration| Some(&declaration.name) != old.declaration.as_ref()) {
                take(&|new| new.has_words_of(&old));
            }
        }

        let mut stale = Vec::new();
        for acceptance in lapsed {
            let message = format!("{base} already has this acceptance, so it covers nothing; delete it");
            stale.push(StaleAcceptance { acceptance, message });
        }
        for acceptance in live.extract_if(.., |acceptance| acceptance.missing_declaration().is_some()) {
            let name = acceptance.missing_declaration().unwrap_or_default();
            let message = format!(
                "this acceptance is for `{name}`, which does not follow it, so it covers nothing; move it or delete it"
            );
            stale.push(StaleAcceptance { acceptance, message });
        }
        Self { live, stale }
    }

    pub(super) fn between_builds(before: &Build, after: &Build) -> Self {
        let [before, after] =
            [before, after].map(|build| build.sources.iter().map(|source| (source.path.as_path(), &source.text)));
        Self::between(before, after, "the base")
    }

    /// The reason of the comment that covers the change with this name, which is on one of these lines.
    pub(super) fn reason(&self, path: &Path, name: &str, lines: [u32; 2]) -> Option<&str> {
        let covers = |acceptance: &&Acceptance| match &acceptance.change {
            Some(change) => change == name,
            None => lines.iter().any(|line| acceptance.lines.contains(line)),
        };
        let mut in_file = self.live.iter().filter(|acceptance| acceptance.path == path);
        in_file.find(covers).map(|acceptance| acceptance.reason.as_str())
    }

    /// Whether a comment accepts that the code on a line always reverts.
    pub fn retire(&self, path: &Path, line: u32) -> bool {
        self.live.iter().any(|acceptance| {
            let is_about_reverts = |change: &str| change.contains(&format!("/{ALWAYS_REVERTS}"));
            acceptance.path == path
                && acceptance.lines.contains(&line)
                && acceptance.change.as_deref().is_none_or(is_about_reverts)
        })
    }
}

impl Declaration {
    /// The declaration that the name of a change starts with; `None` if the text lacks it.
    pub fn of_change(text: &str, change: &str) -> Option<Self> {
        Self::all_in(text).into_iter().find(|declaration| declaration.name == owner(change))
    }

    /// The name of the declaration that starts at an offset, or else that of the file.
    pub(super) fn name_at(text: &str, start: u32) -> String {
        let found = Self::all_in(text).into_iter().find(|declaration| declaration.start == start);
        found.map_or_else(|| FILE.to_owned(), |declaration| declaration.name)
    }

    /// The file comes last. The members of interfaces have no behaviour, and are left out.
    fn all_in(text: &str) -> Vec<Self> {
        let tokens = tokens(text);
        let mut found = Vec::new();
        let mut is_in_interface = false;
        for (at, pair) in tokens.windows(2).enumerate() {
            let [token, next] = pair else { continue };
            match (token.depth, token.text) {
                (0, "interface") => is_in_interface = true,
                (0, "}") => is_in_interface = false,
                _ if is_in_interface => {}
                (0, "contract" | "library") => {
                    let first = tokens[..at].last().filter(|before| before.text == "abstract").unwrap_or(token);
                    found.push((next.text, first.start));
                }
                (0 | 1, "function" | "modifier") if next.is_word() => found.push((next.text, token.start)),
                (1, "constructor" | "receive" | "fallback")
                    if next.text == "(" && tokens[at - 1].text != "function" =>
                {
                    found.push((token.text, token.start));
                }
                _ => {}
            }
        }
        found.extend(tokens.first().map(|first| (FILE, first.start)));

        let mut counts = BTreeMap::<&str, usize>::new();
        let numbered = found.into_iter().map(|(name, start)| {
            let count = counts.entry(name).or_default();
            *count += 1;
            let name = if *count == 1 { name.to_owned() } else { format!("{name}.{count}") };
            Self { name, start: start as u32 }
        });
        numbered.collect()
    }

    /// The text to insert at its start in order to accept all of its changes.
    pub fn acceptance_of_all(&self, text: &str, reason: &str) -> String {
        comment_before(text, self.start as usize, &format!("// bellwether-ignore {BEHAVIOUR}: {reason}"))
    }

    /// The text to insert at its start in order to accept a change.
    pub fn acceptance(&self, text: &str, change: &str, reason: &str) -> String {
        comment_before(text, self.start as usize, &format!("// bellwether-ignore {BEHAVIOUR} {change}: {reason}"))
    }
}

/// The declaration in the name of a change.
fn owner(change: &str) -> &str {
    change.split_once('/').map_or(change, |(declaration, _)| declaration)
}

/// A comment with its line, or with the space before it if the line has code.
fn removal(text: &str, Suppression { mark, comment, .. }: &Suppression) -> Option<Span> {
    let written = comment.text(text).trim_end();
    if mark.oracles != [BEHAVIOUR] || written.contains(['\n', '\r']) {
        return None;
    }
    let before = text[..comment.start as usize].trim_end_matches([' ', '\t']);
    let after = &text[comment.start as usize + written.len()..];
    let line_end = after.trim_start_matches([' ', '\t']);
    let next_line = ["\r\n", "\n", "\r"].into_iter().find_map(|end| line_end.strip_prefix(end));
    let starts_line = before.is_empty() || before.ends_with(['\n', '\r']);
    let rest = next_line.filter(|_| starts_line).unwrap_or(after);
    Some(Span::new(before.len() as u32, (text.len() - rest.len()) as u32))
}

#[cfg(test)]
mod tests;
