//! [`Edits`] of a source give a [`Rewritten`] one, whose ranges map back to the original.

use crate::spec::annotation::AnnotationId;
use bellwether_syntax::Span;
use std::{cmp::Reverse, ops::Range};

/// The origin of a range of rewritten text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Location {
    Source(Span),
    Annotation(AnnotationId),
    /// Code that all annotations share.
    Runtime,
}

/// An expression whose type is requested from solc.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Probe {
    pub(super) host: usize,
    /// The address of the expression.
    pub(super) expression: usize,
    /// The nesting depth below the expression, for the elements of a sum.
    pub(super) steps: usize,
}

/// Generated code.
#[derive(Debug, Clone)]
pub(super) struct Code {
    pub(super) text: String,
    pub(super) location: Location,
    pub(super) probes: Vec<(Probe, Range<usize>)>,
}

impl Code {
    pub(super) fn new(text: impl Into<String>, location: Location) -> Self {
        Self { text: text.into(), location, probes: Vec::new() }
    }
}

/// The order of edits at one offset: inner ranges close first, and outer ranges open first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Order {
    Close(Reverse<(u32, usize)>),
    Open(Reverse<u32>, usize),
    Replace,
}

#[derive(Debug, Default)]
pub(super) struct Edits {
    edits: Vec<(Span, Order, Vec<Code>)>,
    /// The functions into which each annotation was inserted.
    pub(super) sites: Vec<(Span, AnnotationId)>,
}

impl Edits {
    pub(super) fn is_empty(&self) -> bool {
        self.edits.is_empty()
    }

    /// Inserts code around a range. If two edits wrap the same range, the earlier edit is outermost.
    pub(super) fn wrap(&mut self, span: Span, before: Vec<Code>, after: Vec<Code>) {
        let count = self.edits.len();
        self.edits.push((Span::new(span.start, span.start), Order::Open(Reverse(span.end), count), before));
        self.edits.push((Span::new(span.end, span.end), Order::Close(Reverse((span.start, count))), after));
    }

    /// Replaces a range, which may be empty. No other edit may lie inside of it.
    pub(super) fn replace(&mut self, span: Span, code: Vec<Code>) {
        self.edits.push((span, Order::Replace, code));
    }

    pub(super) fn apply(mut self, source: &str) -> Rewritten {
        self.edits.sort_by(|one, other| (one.0.start, &one.1).cmp(&(other.0.start, &other.1)));
        let mut new = Rewritten { text: String::new(), pieces: Vec::new(), probes: Vec::new(), sites: self.sites };
        let mut copied = 0;
        for (span, _, codes) in self.edits {
            new.push(Span::new(copied, span.start).text(source), Origin::Copied(copied));
            copied = copied.max(span.end);
            for Code { text, location, probes } in codes {
                let at = |offset: usize| (new.text.len() + offset) as u32;
                let probes =
                    Vec::from_iter(probes.into_iter().map(|(probe, it)| (probe, Span::new(at(it.start), at(it.end)))));
                new.probes.extend(probes);
                new.push(&text, Origin::Inserted(span, location));
            }
        }
        new.push(&source[copied as usize..], Origin::Copied(copied));
        new
    }
}

#[derive(Debug, Clone, Copy)]
enum Origin {
    /// Copied from this offset of the original source.
    Copied(u32),
    /// Inserted in place of this range.
    Inserted(Span, Location),
}

#[derive(Debug)]
pub(crate) struct Rewritten {
    pub(crate) text: String,
    /// The origin of each piece, with its offset in `text`.
    pieces: Vec<(u32, Origin)>,
    pub(super) probes: Vec<(Probe, Span)>,
    sites: Vec<(Span, AnnotationId)>,
}

impl Rewritten {
    fn push(&mut self, text: &str, origin: Origin) {
        if !text.is_empty() {
            self.pieces.push((self.text.len() as u32, origin));
            self.text.push_str(text);
        }
    }

    pub(crate) fn has_probes(&self) -> bool {
        !self.probes.is_empty()
    }

    pub(crate) fn locate(&self, span: Span) -> Location {
        let piece = |offset: u32| self.pieces[self.pieces.partition_point(|piece| piece.0 <= offset).saturating_sub(1)];
        let (first, last) = (piece(span.start), piece(span.end.saturating_sub(1).max(span.start)));
        let start = match (first, last.1) {
            ((_, Origin::Inserted(one, location)), Origin::Inserted(other, _)) if one == other => return location,
            ((_, Origin::Inserted(replaced, _)), _) => replaced.start,
            ((at, Origin::Copied(from)), _) => from + span.start - at,
        };
        let end = match last {
            (_, Origin::Inserted(replaced, _)) => replaced.end,
            (at, Origin::Copied(from)) => from + span.end - at,
        };
        Location::Source(Span::new(start, end))
    }

    /// The annotations that may have caused a compiler error at this range.
    pub(crate) fn suspects(&self, span: Span) -> Vec<AnnotationId> {
        match self.locate(span) {
            Location::Annotation(id) => vec![id],
            Location::Source(span) => {
                self.sites.iter().filter(|site| site.0.contains(span)).map(|site| site.1).collect()
            }
            Location::Runtime => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn code(text: &str) -> Vec<Code> {
        vec![Code::new(text, Location::Runtime)]
    }

    #[test]
    fn wrappers_nest_whatever_their_order() {
        let mut edits = Edits::default();
        edits.wrap(Span::new(0, 1), code("("), code(")"));
        edits.wrap(Span::new(0, 2), code("{"), code("}"));
        edits.wrap(Span::new(1, 2), code("["), code("]"));
        edits.wrap(Span::new(0, 2), code("<"), code(">"));
        assert_eq!(edits.apply("ab").text, "{<(a)[b]>}");
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn copied_text_maps_back_to_itself(wrapped in prop::collection::vec((0..8_u32, 1..3_u32), 0..5), first in 0..10_usize, more in 0..10_usize) {
            let (source, last, mut edits) = ("abcdefghij", (first + more).min(9), Edits::default());
            wrapped.iter().for_each(|(start, length)| edits.wrap(Span::new(*start, start + length), code("(("), code(")")));
            let new = edits.apply(source);
            let [start, end] = [first, last].map(|at| new.text.find(&source[at..=at]).unwrap() as u32);
            prop_assert_eq!(new.locate(Span::new(start, end + 1)), Location::Source(Span::new(first as u32, last as u32 + 1)));
        }
    }
}
