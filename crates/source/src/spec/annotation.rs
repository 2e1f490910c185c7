//! The types of a parsed annotation.

use super::expression::Expression;
use alloy_primitives::keccak256;
use bellwether_syntax::Span;
use serde::{Deserialize, Serialize};

/// Identifies an annotation in bytecode: a 32-bit hash of the file name, and the annotation's 16-bit index in that
/// file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AnnotationId(pub(super) u64);

impl AnnotationId {
    pub(super) fn new(file: &str, index: u16) -> Self {
        let [a, b, c, d, ..] = keccak256(file).0;
        Self(u64::from(u32::from_be_bytes([a, b, c, d])) << 16 | u64::from(index))
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Annotation {
    pub(crate) id: AnnotationId,
    /// The span from `#` to `;`. Annotations expanded from a macro have the span of the `#macro`.
    pub(crate) span: Span,
    /// The offset of the code that follows the comment.
    pub anchor: u32,
    /// For a macro expansion, the annotated member of the contract at `anchor`.
    pub member: Option<Member>,
    pub message: Option<String>,
    pub kind: Kind,
}

impl Annotation {
    /// The names that a macro gives to parameters, and `#if_assigned` to indices.
    pub fn bound_names(&self) -> impl Iterator<Item = &str> {
        let path = if let Kind::IfAssigned(path, _) = &self.kind { &path[..] } else { &[] };
        let indices =
            path.iter().filter_map(|step| if let AssignedStep::Index(name) = step { Some(name) } else { None });
        self.member.iter().flat_map(|it| it.parameters.iter().flatten()).chain(indices).map(String::as_str)
    }
}

/// A function or a state variable that a macro names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub name: String,
    /// The macro's names for a function's parameters.
    pub(super) parameters: Option<Vec<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    Invariant(Expression),
    IfSucceeds(Expression),
    IfUpdated(Expression),
    IfAssigned(Vec<AssignedStep>, Expression),
    Assert(Expression),
    /// How a call must end, by a condition on entry.
    Outcome(RevertKeyword, Expression),
    Require(Expression),
    Try(Vec<Expression>),
    Let(String, Expression),
    /// Each parameter is a type and a name.
    Define {
        name: String,
        parameters: Vec<(String, String)>,
        returns: String,
        body: Expression,
    },
    Const {
        name: String,
        ty: String,
        value: Expression,
    },
    /// A variable that only annotations have. `key` is the key type of a mapping.
    Ghost {
        name: String,
        key: Option<String>,
        ty: String,
    },
    /// Assigns a value to a ghost variable, or to an entry of one.
    Update(Expression, Expression),
    Macro(String, Vec<String>),
    /// A syntax error.
    Invalid(String),
}

/// The keyword of an annotation on reverts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RevertKeyword {
    SucceedsIf,
    RevertsIf,
    RevertsIff,
}

/// A step in the path of `#if_assigned`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AssignedStep {
    /// `[name]`, which binds the index.
    Index(String),
    Member(String),
}

impl Kind {
    /// All its expressions.
    pub fn expressions(&self) -> Vec<&Expression> {
        match self {
            Self::Require(it) | Self::Let(_, it) | Self::Define { body: it, .. } | Self::Const { value: it, .. } => {
                vec![it]
            }
            Self::Try(all) => all.iter().collect(),
            Self::Update(target, value) => vec![target, value],
            other => Vec::from_iter(other.condition()),
        }
    }

    /// Its expressions with all their parts.
    pub(super) fn all_parts(&self) -> Vec<&Expression> {
        let mut parts = self.expressions();
        Vec::from_iter(std::iter::from_fn(|| parts.pop().inspect(|part| parts.extend(part.parts()))))
    }

    /// The asserted condition, if it has one.
    pub fn condition(&self) -> Option<&Expression> {
        match self {
            Self::Invariant(it)
            | Self::IfSucceeds(it)
            | Self::IfUpdated(it)
            | Self::IfAssigned(_, it)
            | Self::Outcome(_, it)
            | Self::Assert(it) => Some(it),
            _ => None,
        }
    }
}
