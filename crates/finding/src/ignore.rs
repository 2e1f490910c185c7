//! Suppressions. A comment (`// bellwether-ignore assertion: …`) or an `[[ignore]]` entry in the settings marks an
//! oracle's findings as intended, with a reason. A suppressed finding is still found and confirmed, but is reported
//! separately.
//!
//! A trailing comment covers its own line. One on lines of its own covers the next line of code, or the whole contract,
//! function or modifier declared there. This module does not know whether a suppression is used.

use bellwether_oracle::oracle::{OracleMeta, Violation};
use bellwether_source::{
    compile::{Build, Comments, LineIndex, NodeKind, Source, SourceId, Span},
    project::{CONFIG_FILE, Config, IgnoreRule, suggestion},
};
use bellwether_syntax::outline;
use std::ops::RangeInclusive;

/// The prefix of a suppression comment.
const MARK: &str = "bellwether-ignore";
/// An example comment, for messages.
const EXAMPLE: &str = "`// bellwether-ignore assertion: why this is intended`";

/// Why a finding is ignored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ignored {
    /// The user's reason.
    pub reason: String,
    /// The suppression that applies.
    pub by: IgnoredBy,
}

/// The location of a suppression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IgnoredBy {
    /// A comment.
    Comment {
        /// The source's name, relative to the root.
        file: String,
        /// Its line, from 1.
        line: u32,
    },
    /// An entry of the setting `ignore`.
    Rule {
        /// Its index in the list.
        index: usize,
        /// Its line in `bellwether.toml`, from 1; `None` in an editor's settings.
        line: Option<usize>,
    },
}

impl Ignored {
    /// The suppression's file, relative to the root, and its line, from 1. `None` for an editor's settings.
    pub fn place(&self) -> Option<(&str, u32)> {
        match &self.by {
            IgnoredBy::Comment { file, line } => Some((file, *line)),
            IgnoredBy::Rule { line, .. } => line.map(|line| (CONFIG_FILE, line as u32)),
        }
    }
}

/// A comment that ignores findings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IgnoreComment {
    /// The line that it begins on, from 1.
    pub line: u32,
    /// The oracles that it names.
    pub oracles: Vec<&'static str>,
    /// Why the behaviour is intended.
    pub reason: String,
    scope: CommentScope,
}

/// What a suppression comment says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mark {
    pub oracles: Vec<&'static str>,
    /// The name of the one change that it accepts, which follows [`BEHAVIOUR`]: `take/sum-held-total`.
    pub change: Option<String>,
    pub reason: String,
}

/// A suppression comment in a text that has no build.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suppression {
    pub mark: Mark,
    /// The whole comment, which may have other lines.
    pub comment: Span,
    /// The line of the mark, from 1.
    pub line: u32,
    /// The offset of the code that follows it. For a trailing comment, its own.
    pub start: u32,
    /// The lines that it covers.
    pub lines: RangeInclusive<u32>,
}

/// A malformed suppression comment, which has no effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IgnoreMistake {
    /// Its line, from 1.
    pub line: u32,
    /// The mistake, and what to do.
    pub message: String,
}

/// The code that a comment covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CommentScope {
    /// Any span that includes this line.
    On(u32),
    /// Any span that starts on this line.
    From(u32),
    /// A declaration.
    Declaration(Span),
}

impl IgnoreComment {
    /// The lines that it covers.
    pub fn lines(&self, source: &Source) -> RangeInclusive<u32> {
        match self.scope {
            CommentScope::On(line) | CommentScope::From(line) => line..=line,
            CommentScope::Declaration(span) => source.lines.line(span.start)..=source.lines.line(span.end),
        }
    }

    fn covers(&self, source: &Source, span: Span) -> bool {
        let (first, last) = (source.lines.line(span.start), source.lines.line(span.end));
        match self.scope {
            // An annotation is a comment itself, and stands before the code.
            CommentScope::From(_) | CommentScope::Declaration(_)
                if span.text(&source.text).starts_with('#') && first == self.line + 1 =>
            {
                true
            }
            CommentScope::On(line) => (first..=last).contains(&line),
            CommentScope::From(line) => first == line,
            CommentScope::Declaration(declaration) => declaration.contains(span),
        }
    }
}

/// Why a violation is ignored, if it is: by a comment in the source, or else by a rule.
pub(super) fn ignored(build: &Build, violation: &Violation, rules: &[IgnoreRule]) -> Option<Ignored> {
    let source = build.source(violation.place.source);
    let names_it = |comment: &IgnoreComment| {
        comment.oracles.contains(&violation.oracle) && comment.covers(source, violation.place.span)
    };
    if let Some(comment) = ignore_comments(source).0.into_iter().find(names_it) {
        let by = IgnoredBy::Comment { file: source.name.clone(), line: comment.line };
        return Some(Ignored { reason: comment.reason, by });
    }
    let place = violation.place.names(build);
    let fits = |rule: &IgnoreRule| rule.oracle == violation.oracle && rule.place.fits(&place);
    let index = rules.iter().position(fits)?;
    let IgnoreRule { reason, line, .. } = &rules[index];
    Some(Ignored { reason: reason.clone(), by: IgnoredBy::Rule { index, line: *line } })
}

/// The name that suppresses the warnings of the behaviour diff, in place of an oracle id.
pub const BEHAVIOUR: &str = "behaviour";

/// The name that suppresses the hint about a rule that all functions but one follow.
pub const HINT: &str = "hint";

/// The name that leaves the mutants of some code out of mutation testing.
pub const MUTANT: &str = "mutant";

/// The names that a suppression accepts besides those of oracles.
pub const NON_ORACLES: [&str; 3] = [BEHAVIOUR, HINT, MUTANT];

/// The reason of the comment that ignores one of the [`NON_ORACLES`] at a span, if there is one.
pub fn ignored_at(source: &Source, span: Span, name: &'static str) -> Option<String> {
    let is_it = |comment: &IgnoreComment| {
        comment.oracles.contains(&name) && comment.lines(source).contains(&source.lines.line(span.start))
    };
    ignore_comments(source).0.into_iter().find(is_it).map(|comment| comment.reason)
}

/// The rules of a configuration.
pub(super) fn rules(config: &Config) -> &[IgnoreRule] {
    config.ignore.as_deref().unwrap_or_default()
}

/// The malformed suppression comments of a build, by source.
pub fn ignore_mistakes(build: &Build) -> Vec<(SourceId, IgnoreMistake)> {
    let sources = (0..).map(SourceId).zip(&build.sources);
    sources.flat_map(|(id, source)| ignore_comments(source).1.into_iter().map(move |mistake| (id, mistake))).collect()
}

/// The valid and the malformed suppression comments of a source.
pub fn ignore_comments(source: &Source) -> (Vec<IgnoreComment>, Vec<IgnoreMistake>) {
    let (mut found, mut mistakes) = (Vec::new(), Vec::new());
    let text = &*source.text;
    if !text.contains(MARK) {
        return (found, mistakes);
    }
    let comments = Comments::of(text);
    for comment in comments.spans() {
        for (at, written) in marks(comment.text(text)) {
            let line = source.lines.line(comment.start + at as u32);
            match read(written) {
                Ok(Mark { oracles, reason, .. }) => match scope(source, &comments, comment) {
                    Some(scope) => found.push(IgnoreComment { line, oracles, reason, scope }),
                    None => mistakes.push(IgnoreMistake {
                        line,
                        message: format!("no code follows this `{MARK}`: put it before the code that it is about"),
                    }),
                },
                Err(message) => mistakes.push(IgnoreMistake { line, message }),
            }
        }
    }
    (found, mistakes)
}

/// The `(line, oracle)` pairs suppressed in an uncompiled source text. Lines start at 1. A comment above a contract or
/// function covers all its lines.
pub fn ignored_lines(text: &str) -> Vec<(u32, &'static str)> {
    let mut found = Vec::new();
    for Suppression { mark, lines, .. } in suppressions(text) {
        for line in lines {
            found.extend(mark.oracles.iter().map(|oracle| (line, *oracle)));
        }
    }
    found
}

/// The valid suppression comments of an uncompiled source text.
pub fn suppressions(text: &str) -> Vec<Suppression> {
    let mut found = Vec::new();
    if !text.contains(MARK) {
        return found;
    }
    let (lines, contracts) = (LineIndex::new(text), outline(text));
    let functions = contracts.iter().flat_map(|contract| &contract.members).filter_map(|member| member.function);
    let declarations: Vec<Span> = functions.chain(contracts.iter().map(|contract| contract.span)).collect();
    let comments = Comments::of(text);
    for comment in comments.spans() {
        for (at, written) in marks(comment.text(text)) {
            let code = if follows_code(text, &comments, comment) {
                Some(comment.start)
            } else {
                comments.next_code(text, comment.end)
            };
            let (Ok(mark), Some(start)) = (read(written), code) else { continue };
            let end = declarations.iter().find(|span| span.start == start).map_or(start, |span| span.end);
            let line = lines.line(comment.start + at as u32);
            found.push(Suppression { mark, comment, line, start, lines: lines.line(start)..=lines.line(end) });
        }
    }
    found
}

/// Whether there is code before a comment on its line.
fn follows_code(text: &str, comments: &Comments, comment: Span) -> bool {
    let start = text[..comment.start as usize].rfind(['\n', '\r']).map_or(0, |end| end as u32 + 1);
    !comments.fill(text, Span::new(start, comment.start))
}

/// The suppression lines of a comment, each as its offset and the text after the prefix.
fn marks(comment: &str) -> impl Iterator<Item = (usize, &str)> {
    let is_frame = |letter: char| letter.is_whitespace() || matches!(letter, '/' | '*');
    let offset = move |line: &str| line.as_ptr() as usize - comment.as_ptr() as usize;
    LineIndex::split(comment).filter_map(move |line| {
        let written = line.trim_start_matches(is_frame).strip_prefix(MARK)?;
        let written = written.trim_end().trim_end_matches("*/");
        written.chars().next().is_none_or(|next| next.is_whitespace() || next == ':').then(|| (offset(line), written))
    })
}

/// Parses the text after the prefix.
fn read(written: &str) -> Result<Mark, String> {
    let (names, reason) = written.split_once(':').unwrap_or((written, ""));
    let mut oracles = Vec::new();
    let mut change = None;
    for name in names.split(|letter: char| letter == ',' || letter.is_whitespace()).filter(|name| !name.is_empty()) {
        if oracles == [BEHAVIOUR] && change.is_none() && name.contains('/') {
            change = Some(name.to_owned());
            continue;
        }
        let Some(id) = OracleMeta::ids().chain(NON_ORACLES).find(|id| *id == name) else {
            // Without a colon, the remaining words are probably the reason and not oracle ids.
            if !oracles.is_empty() && !written.contains(':') {
                break;
            }
            let did_you_mean = suggestion(name, OracleMeta::ids());
            let all = || format!("; the oracles are {}", OracleMeta::ids().collect::<Vec<_>>().join(", "));
            let hint = if did_you_mean.is_empty() { all() } else { did_you_mean };
            return Err(format!("there is no oracle `{name}` to ignore{hint}"));
        };
        oracles.push(id);
    }
    if oracles.is_empty() {
        return Err(format!("this `{MARK}` names no oracle: write {EXAMPLE}"));
    }
    match reason.trim() {
        "" => Err(format!("this `{MARK}` has no reason, so it ignores nothing: write {EXAMPLE}")),
        reason if reason.starts_with('<') && reason.ends_with('>') => {
            Err(format!("this `{MARK}` has no reason yet, so it ignores nothing: write it in place of `{reason}`"))
        }
        reason => Ok(Mark { oracles, change, reason: reason.to_owned() }),
    }
}

/// The code that a comment covers; `None` if no code follows it.
fn scope(source: &Source, comments: &Comments, comment: Span) -> Option<CommentScope> {
    let text = &*source.text;
    if follows_code(text, comments, comment) {
        return Some(CommentScope::On(source.lines.line(comment.start)));
    }
    let next = comments.next_code(text, comment.end)?;
    let is_declared = |kind| matches!(kind, NodeKind::Contract | NodeKind::Function | NodeKind::Modifier);
    let declared = source.semantics.nodes.iter().find(|node| node.span.start == next && is_declared(node.kind));
    Some(declared.map_or(CommentScope::From(source.lines.line(next)), |node| CommentScope::Declaration(node.span)))
}

#[cfg(test)]
mod tests;
