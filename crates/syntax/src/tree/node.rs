//! A [`Tree`] points at a node of a [`SyntaxTree`], and moves to its relatives.

use super::arena::{ENTRY, Node, Scalar, SyntaxTree};
use crate::span::{SourceId, SourceRange, Span};

static NO_NODES: SyntaxTree = SyntaxTree::EMPTY;

/// A node with its descendants.
#[derive(Clone, Copy)]
pub struct Tree<'a> {
    file: &'a SyntaxTree,
    source: SourceId,
    index: u32,
}

/// A list of nodes. An omitted tuple component is an empty tree.
#[derive(Debug, Clone, Copy)]
pub struct Trees<'a> {
    first: Tree<'a>,
    count: u32,
}

impl<'a> Tree<'a> {
    pub const EMPTY: Self = Self { file: &NO_NODES, source: SourceId(0), index: 0 };

    /// The root of a tree that belongs to no build.
    pub fn new(file: &'a SyntaxTree) -> Self {
        Self::of_source(file, SourceId(0))
    }

    pub fn of_source(file: &'a SyntaxTree, source: SourceId) -> Self {
        Self { file, source, index: 0 }
    }

    pub fn exists(self) -> bool {
        self.node().is_some() && self.kind() != ENTRY
    }

    pub fn source(self) -> SourceId {
        self.source
    }

    pub fn span(self) -> Option<Span> {
        self.node()?.span
    }

    pub fn range(self) -> Option<SourceRange> {
        Some((self.source, self.span()?))
    }

    /// The type of an expression or variable, as in the compiler's messages.
    pub fn ty(self) -> &'a str {
        self.node().map_or("", |node| self.file.string(node.ty))
    }

    pub fn type_identifier(self) -> &'a str {
        self.node().map_or("", |node| self.file.string(node.type_identifier))
    }

    pub fn parent(self) -> Self {
        self.node().and_then(|node| node.parent).map_or(Self::EMPTY, |index| Self { index, ..self })
    }

    /// This node and all above it, inner before outer.
    pub fn ancestors(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |node| Some(node.parent())).take_while(|node| node.node().is_some())
    }

    /// The direct children in the compiler's order, without type names.
    pub fn children(self) -> impl DoubleEndedIterator<Item = Self> {
        self.fields().iter().filter(|child| !matches!(child.kind(), "" | ENTRY) && child.key() != "typeName")
    }

    /// This node and all below it, outer before inner.
    pub fn descendants(self) -> impl Iterator<Item = Self> {
        let mut stack = vec![self];
        std::iter::from_fn(move || stack.pop().inspect(|node| stack.extend(node.children().rev())))
    }

    /// The declaration with this id, if it is in the same source.
    pub fn declaration(self, id: i64) -> Option<Self> {
        Some(Self { index: self.file.declaration(id)?, ..self })
    }

    fn node(self) -> Option<&'a Node> {
        self.file.node(self.index)
    }

    /// solc's `nodeType`.
    pub(super) fn kind(self) -> &'a str {
        self.node().map_or("", |node| self.file.string(node.kind))
    }

    /// The field of its parent that holds it.
    pub(super) fn key(self) -> &'a str {
        self.node().map_or("", |node| self.file.string(node.key))
    }

    /// The contents of all its fields that are not scalars.
    pub(super) fn fields(self) -> Trees<'a> {
        let children = self.node().map_or(0..0, |node| node.children.clone());
        Trees { first: Self { index: children.start, ..self }, count: children.len() as u32 }
    }

    pub(super) fn child(self, key: &str) -> Self {
        self.fields().iter().find(|child| child.key() == key).unwrap_or(Self::EMPTY)
    }

    pub(super) fn list(self, key: &str) -> Trees<'a> {
        let mut items = self.fields().iter().filter(|child| child.key() == key);
        let Some(first) = items.next() else { return Trees { first: Self::EMPTY, count: 0 } };
        Trees { first, count: items.next_back().unwrap_or(first).index - first.index + 1 }
    }

    fn attribute(self, key: &str) -> Option<Scalar> {
        self.file.attribute(self.node()?, key)
    }

    pub(super) fn optional_text(self, key: &str) -> Option<&'a str> {
        if let Scalar::Text(symbol) = self.attribute(key)? { Some(self.file.string(symbol)) } else { None }
    }

    pub(super) fn text(self, key: &str) -> &'a str {
        self.optional_text(key).unwrap_or("")
    }

    pub(super) fn number(self, key: &str) -> Option<i64> {
        if let Scalar::Number(number) = self.attribute(key)? { Some(number) } else { None }
    }

    pub(super) fn flag(self, key: &str) -> bool {
        matches!(self.attribute(key), Some(Scalar::True))
    }
}

impl<'a> Trees<'a> {
    pub fn iter(self) -> impl DoubleEndedIterator<Item = Tree<'a>> {
        (0..self.count()).map(move |index| self.get(index))
    }

    pub fn count(self) -> usize {
        self.count as usize
    }

    pub fn get(self, index: usize) -> Tree<'a> {
        if index < self.count() { Tree { index: self.first.index + index as u32, ..self.first } } else { Tree::EMPTY }
    }

    pub fn only(self) -> Option<Tree<'a>> {
        (self.count == 1).then_some(self.first)
    }
}

/// Two trees are equal if they are the same node.
impl PartialEq for Tree<'_> {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.file, other.file) && (self.source, self.index) == (other.source, other.index)
    }
}

impl Eq for Tree<'_> {}

impl std::hash::Hash for Tree<'_> {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (self.source, self.index).hash(state);
    }
}

impl std::fmt::Debug for Tree<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} `{}` at {:?}", self.kind(), self.last_name(), self.range())
    }
}
