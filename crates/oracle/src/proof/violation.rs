//! A [`Violation`] is an oracle, a source location and a cause. It does not depend on the transactions that led to it:
//! two equal violations are the same bug.

use bellwether_source::{
    compile::{Build, Bytecode, Node, NodeKind, SourceElement, SourceId, SourceRange, Span},
    project::PlaceNames,
};

/// A bug, independent of how it was reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Violation {
    /// The name of the oracle.
    pub oracle: &'static str,
    /// The source location.
    pub place: Place,
    /// The cause.
    pub cause: Cause,
}

/// The source location of a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    /// The source.
    pub source: SourceId,
    /// The range in the source text.
    pub span: Span,
    /// The kind of code there.
    pub kind: PlaceKind,
}

/// The kind of code at a place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PlaceKind {
    /// The expression or statement that fails.
    Span,
    /// A whole function, constructor or modifier, because the failing expression is unknown.
    Function,
}

impl Place {
    /// The location of a range. Its kind is `Function` if the range is exactly a function's.
    pub(crate) fn of(build: &Build, source: SourceId, span: Span) -> Self {
        let is_whole = |node: &Node| node.span == span && node.kind != NodeKind::Getter;
        let is_function = build.source(source).semantics.function_at(span).is_some_and(is_whole);
        Self { source, span, kind: if is_function { PlaceKind::Function } else { PlaceKind::Span } }
    }

    /// Whether any of this bytecode maps to the location.
    pub fn is_in_code(self, code: &Bytecode) -> bool {
        let is_it = |made: &SourceElement| made.source == Some(self.source) && self.span.contains(made.span);
        code.map.elements().any(is_it)
    }

    /// The location's file, contract, function and expression.
    pub fn names(self, build: &Build) -> PlaceNames<'_> {
        let source = build.source(self.source);
        PlaceNames {
            file: &source.name,
            contract: source.semantics.contract_name_at(self.span),
            function: source.semantics.function_name_at(self.span),
            expression: self.span.text(&source.text),
        }
    }
}

/// The cause of a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Cause {
    /// The code reverts with `Panic(code)`.
    Panic(u64),
    /// An expression of this kind fails with INVALID, which solc emitted before 0.8.
    Invalid(Option<NodeKind>),
    /// A library's `assert` rejects this call's arguments, with INVALID.
    Guard,
    /// The code emits an `AssertionFailed` event.
    Event,
    /// The variable declared at the first range is overwritten through the declaration or slot expression at the
    /// second.
    Collision(SourceRange, SourceRange),
    /// An oracle-specific cause, as a phrase that follows "this ".
    Other(&'static str),
}

impl Cause {
    /// A short phrase that follows "this ".
    pub fn describe(self) -> &'static str {
        match self {
            Self::Panic(0x01) | Self::Event | Self::Invalid(Some(NodeKind::Assert)) => "assertion can fail",
            Self::Guard => "a library's guard can refuse this",
            Self::Panic(0x11) => "arithmetic can overflow",
            Self::Panic(0x12) | Self::Invalid(Some(NodeKind::Division)) => "division by zero",
            Self::Panic(0x21) | Self::Invalid(Some(NodeKind::Conversion)) => "value can be out of the enum's range",
            Self::Panic(0x31) | Self::Invalid(Some(NodeKind::Pop)) => "pop on an empty array",
            Self::Panic(0x32) | Self::Invalid(Some(NodeKind::Index)) => "index can be out of bounds",
            Self::Panic(0x51) | Self::Invalid(Some(NodeKind::Call)) => "call of an uninitialised function pointer",
            Self::Panic(_) | Self::Invalid(_) => "check can fail",
            Self::Collision(..) => "variable is written as another one",
            Self::Other(words) => words,
        }
    }
}
