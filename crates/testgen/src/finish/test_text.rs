//! A [`TestText`] is a compiled test function in the text of its file, whose last statements can be replaced.

use crate::{model::uses, progress::statements};
use bellwether_source::compile::Span;
use bellwether_syntax::{Syntax, Tree};
use std::ops::Range;

/// A range of the text, with what replaces it.
pub(super) type TextEdit = (Range<usize>, String);

pub(super) struct TestText<'a> {
    pub(super) text: &'a str,
    pub(super) function: Tree<'a>,
    pub(super) body: Vec<Tree<'a>>,
}

impl<'a> TestText<'a> {
    pub(super) fn new(text: &'a str, function: Tree<'a>) -> Self {
        Self { text, function, body: statements(function) }
    }

    pub(super) fn code(&self, code: Tree<'_>) -> &'a str {
        span(code).text(self.text)
    }

    /// The end of a statement. Its span may leave out the semicolon.
    pub(super) fn end(&self, statement: Tree<'_>) -> usize {
        let end = span(statement).end as usize;
        end + usize::from(self.text[end..].starts_with(';'))
    }

    /// A line break with the indentation of a statement.
    pub(super) fn newline(&self, statement: Tree<'_>) -> String {
        let line = self.text[..start(statement)].rsplit('\n').next();
        let indent = line.filter(|line| line.trim().is_empty()).unwrap_or(" ");
        format!("{}{indent}", if self.text.contains("\r\n") { "\r\n" } else { "\n" })
    }

    /// Whether `vm.expectRevert()` precedes a statement.
    pub(super) fn expects_any_revert(&self, at: usize) -> bool {
        at > 0 && self.code(self.body[at - 1]).trim_end_matches(';').ends_with(".expectRevert()")
    }

    /// The edits that end the test with `code` from an offset on. They also remove the variables that only the old end read.
    pub(super) fn ending(&self, offset: usize, code: String) -> Vec<TextEdit> {
        let mut kept = code.clone();
        let mut edits = vec![(offset..self.body.last().map_or(offset, |last| self.end(*last)), code)];
        let mut next = offset;
        for statement in self.body.iter().copied().rev().filter(|statement| start(*statement) < offset) {
            let changes_state = statement.descendants().filter_map(Tree::as_call).any(|call| call.may_change_state());
            let is_unused =
                statement.declares().next().is_some() && statement.declares().all(|it| !uses(&kept, it.name()));
            match statement.syntax() {
                Syntax::Let { value, .. } if is_unused && changes_state => {
                    edits.push((start(statement)..start(value), String::new()));
                    kept += &format!(";{}", self.code(value));
                }
                _ if is_unused => edits.push((start(statement)..next, String::new())),
                _ => kept += &format!(";{}", self.code(statement)),
            }
            next = start(statement);
        }
        edits
    }

    /// The text after some edits, which do not overlap.
    pub(super) fn edited(&self, mut edits: Vec<TextEdit>) -> String {
        edits.sort_by_key(|(range, _)| range.start);
        let mut text = self.text.to_owned();
        for (range, new) in edits.into_iter().rev() {
            text.replace_range(range, &new);
        }
        text
    }
}

fn span(code: Tree<'_>) -> Span {
    code.span().unwrap_or_default()
}

pub(super) fn start(code: Tree<'_>) -> usize {
    span(code).start as usize
}
