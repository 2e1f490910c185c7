//! The type of a [`Lens`].

use bellwether_source::compile::{Source, Span};

/// A code lens, with spans in the compiled text.
#[derive(Debug)]
pub(in crate::lsp) struct Lens<'a> {
    /// The source.
    pub(in crate::lsp) source: &'a Source,
    /// The span above which the lens is shown.
    pub(in crate::lsp) span: Span,
    /// The code that the lens describes. Editing this code makes the lens stale.
    pub(in crate::lsp) subject: Span,
    /// The displayed text.
    pub(in crate::lsp) title: String,

    /// The id of the finding that a click shows.
    pub(in crate::lsp) finding: Option<&'a str>,
    /// The message shown on click if there is no finding.
    pub(in crate::lsp) explanation: String,
    /// Whether the code on disk has changed since the measurement.
    pub(in crate::lsp) is_stale: bool,
    /// Whether it has no verdict, which a moment of fuzzing may change.
    pub(super) is_inconclusive: bool,
    /// Whether `calm` leaves it out.
    pub(super) is_minor: bool,
}

impl<'a> Lens<'a> {
    /// A lens above the first line of a definition.
    pub(super) fn above(source: &'a Source, subject: Span, title: String, explanation: String) -> Self {
        Self {
            source,
            span: head(source, subject),
            subject,
            title,

            finding: None,
            explanation,
            is_stale: false,
            is_inconclusive: false,
            is_minor: false,
        }
    }
}

/// The first line of a definition.
pub(in crate::lsp) fn head(source: &Source, span: Span) -> Span {
    let line = span.text(&source.text).split(['\n', '\r']).next().unwrap_or_default().trim_end();
    Span::new(span.start, span.start + line.len() as u32)
}
