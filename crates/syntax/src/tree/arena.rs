//! A [`SyntaxTree`] owns the nodes of one source, in breadth-first order, so that the children of a node are adjacent. It is
//! converted from solc's JSON, and keeps only the attributes that a [`Tree`](super::Tree) reads.

use crate::span::Span;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::{HashMap, VecDeque},
    ops::Range,
};

/// The kind of a list entry that is not a node: a name, a number, or an omitted part of a tuple.
pub(super) const ENTRY: &str = "entry";

/// The scalar attributes that are kept for every node.
const ATTRIBUTES: [&str; 28] = [
    "absolutePath",
    "abstract",
    "canonicalName",
    "constant",
    "contractKind",
    "declaration",
    "function",
    "functionSelector",
    "hexValue",
    "isConstructor",
    "isDeclaredConst",
    "isSlot",
    "kind",
    "local",
    "memberName",
    "mutability",
    "name",
    "operations",
    "operator",
    "referencedDeclaration",
    "stateMutability",
    "stateVariable",
    "storageLocation",
    "subdenomination",
    "unitAlias",
    "value",
    "virtual",
    "visibility",
];
/// The lists of scalars that are kept.
const SCALAR_LISTS: [&str; 2] = ["linearizedBaseContracts", "names"];
/// The objects that only repeat the types of other nodes.
const DERIVED_TYPES: [&str; 3] = ["argumentTypes", "commonType", "typeDescriptions"];

/// The index of a string in a tree's table.
pub(super) type Symbol = u32;

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) enum Scalar {
    Text(Symbol),
    Number(i64),
    True,
}

/// The syntax tree of one source.
#[derive(Debug, Default)]
pub struct SyntaxTree {
    strings: Vec<Box<str>>,
    nodes: Vec<Node>,
    attributes: Vec<(Symbol, Scalar)>,
    /// The index of each declaration, sorted by solc's id.
    declarations: Vec<(i64, u32)>,
}

#[derive(Debug)]
pub(super) struct Node {
    /// The field of its parent that holds it.
    pub(super) key: Symbol,
    pub(super) kind: Symbol,
    pub(super) ty: Symbol,
    pub(super) type_identifier: Symbol,
    pub(super) span: Option<Span>,
    pub(super) parent: Option<u32>,
    pub(super) children: Range<u32>,
    attributes: Range<u32>,
}

/// A tree without the indices that follow from the order of its nodes. This form is stored.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct FlatTree {
    strings: Vec<Box<str>>,
    nodes: Vec<FlatNode>,
    attributes: Vec<(Symbol, Scalar)>,
}

#[derive(Debug, Serialize, Deserialize)]
struct FlatNode {
    key: Symbol,
    kind: Symbol,
    ty: Symbol,
    type_identifier: Symbol,
    /// The distance from the start of its parent, and the length. Small numbers compress well.
    span: Option<(i64, u32)>,
    children: u32,
    attributes: u32,
}

impl SyntaxTree {
    pub(super) const EMPTY: Self =
        Self { strings: Vec::new(), nodes: Vec::new(), attributes: Vec::new(), declarations: Vec::new() };

    /// Reads the compact JSON AST that solc gives from 0.4.12 on.
    pub fn of_json(json: &Value) -> Self {
        Self::link(FlatTree::of_json(json))
    }

    pub(super) fn link(FlatTree { strings, nodes: flat, attributes }: FlatTree) -> Self {
        let mut nodes: Vec<Node> = Vec::with_capacity(flat.len());
        // The parent of each node that is still to come, with the offset that the node's span is relative to.
        let mut parents = VecDeque::from([(None, 0)]);
        let (mut next_child, mut next_attribute) = (1, 0);
        for (index, node) in (0..).zip(flat) {
            let (parent, origin) = parents.pop_front().unwrap_or_default();
            let span = node.span.map(|(distance, length)| {
                let start = (i64::from(origin) + distance) as u32;
                Span::new(start, start + length)
            });
            let own_origin = span.map_or(origin, |span| span.start);
            parents.extend(std::iter::repeat_n((Some(index), own_origin), node.children as usize));
            nodes.push(Node {
                key: node.key,
                kind: node.kind,
                ty: node.ty,
                type_identifier: node.type_identifier,
                span,
                parent,
                children: next_child..next_child + node.children,
                attributes: next_attribute..next_attribute + node.attributes,
            });
            next_child += node.children;
            next_attribute += node.attributes;
        }
        let mut tree = Self { strings, nodes, attributes, declarations: Vec::new() };
        for (index, node) in (0..).zip(&tree.nodes) {
            if let Some(Scalar::Number(id)) = tree.attribute(node, "id") {
                tree.declarations.push((id, index));
            }
        }
        tree.declarations.sort_unstable();
        tree
    }

    pub(super) fn node(&self, index: u32) -> Option<&Node> {
        self.nodes.get(index as usize)
    }

    pub(super) fn string(&self, symbol: Symbol) -> &str {
        self.strings.get(symbol as usize).map_or("", |string| string)
    }

    pub(super) fn attribute(&self, node: &Node, key: &str) -> Option<Scalar> {
        let attributes = self.attributes.get(node.attributes.start as usize..node.attributes.end as usize)?;
        attributes.iter().find(|(name, _)| self.string(*name) == key).map(|(_, value)| *value)
    }

    /// The index of the declaration with this id.
    pub(super) fn declaration(&self, id: i64) -> Option<u32> {
        let position = self.declarations.binary_search_by_key(&id, |(id, _)| *id).ok()?;
        Some(self.declarations[position].1)
    }
}

impl FlatTree {
    pub(super) fn of_json(json: &Value) -> Self {
        let mut converter = Converter::default();
        converter.pending.push_back(Pending { key: "", json: Part::Json(json), origin: 0 });
        while let Some(pending) = converter.pending.pop_front() {
            converter.add(pending);
        }
        converter.tree
    }
}

#[derive(Default)]
struct Converter<'a> {
    tree: FlatTree,
    symbols: HashMap<&'a str, Symbol>,
    pending: VecDeque<Pending<'a>>,
}

/// A node whose parent has been converted.
struct Pending<'a> {
    key: &'a str,
    json: Part<'a>,
    /// The offset that its span is relative to.
    origin: u32,
}

enum Part<'a> {
    Json(&'a Value),
    /// The key of an object whose values are not needed.
    Key(&'a str),
}

impl<'a> Converter<'a> {
    fn add(&mut self, Pending { key, json, origin }: Pending<'a>) {
        let (first_child, first_attribute) = (self.pending.len(), self.tree.attributes.len());
        let (mut kind, mut types, mut span) = (ENTRY, &Value::Null, None);
        match json {
            Part::Json(json @ Value::Object(fields)) => {
                (kind, types) = (text(json, "nodeType"), &json["typeDescriptions"]);
                span = Span::of_src(text(json, "src"));
                let origin = span.map_or(origin, |span| span.start);
                for (key, value) in fields {
                    self.add_field(kind, key, value, origin);
                }
            }
            Part::Json(Value::Array(items)) => self.add_children("", items, origin),
            Part::Json(scalar) => self.add_attribute("value", scalar),
            Part::Key(name) => {
                let attribute = (self.symbol("value"), Scalar::Text(self.symbol(name)));
                self.tree.attributes.push(attribute);
            }
        }
        let node = FlatNode {
            key: self.symbol(key),
            kind: self.symbol(kind),
            ty: self.symbol(text(types, "typeString")),
            type_identifier: self.symbol(text(types, "typeIdentifier")),
            span: span.map(|span| (i64::from(span.start) - i64::from(origin), span.len())),
            children: (self.pending.len() - first_child) as u32,
            attributes: (self.tree.attributes.len() - first_attribute) as u32,
        };
        self.tree.nodes.push(node);
    }

    fn add_field(&mut self, kind: &str, key: &'a str, value: &'a Value, origin: u32) {
        match (key, value) {
            ("documentation", _) => {
                // The comment is a plain string before 0.6.3. Only custom tags are read.
                let comment = value.get("text").unwrap_or(value);
                if comment.as_str().is_some_and(|comment| comment.contains("@custom:")) {
                    self.add_attribute(key, comment);
                }
            }
            ("exportedSymbols", Value::Object(symbols)) => {
                self.pending.extend(symbols.keys().map(|name| Pending { key, json: Part::Key(name), origin }));
            }
            (_, Value::Object(_) | Value::Array(_)) if DERIVED_TYPES.contains(&key) => {}
            (_, Value::Object(_)) => self.add_children(key, std::slice::from_ref(value), origin),
            (_, Value::Array(items)) => {
                let has_nodes = items.iter().any(|item| item.is_object() || item.is_null());
                if has_nodes || SCALAR_LISTS.contains(&key) {
                    self.add_children(key, items, origin);
                }
            }
            ("id", _)
                if kind.ends_with("Definition")
                    || matches!(kind, "SourceUnit" | "VariableDeclaration" | "EnumValue") =>
            {
                self.add_attribute(key, value);
            }
            _ if ATTRIBUTES.binary_search(&key).is_ok() => self.add_attribute(key, value),
            _ => {}
        }
    }

    fn add_children(&mut self, key: &'a str, items: &'a [Value], origin: u32) {
        self.pending.extend(items.iter().map(|item| Pending { key, json: Part::Json(item), origin }));
    }

    /// Leaves out `false` and `null`, which a reader takes as the default.
    fn add_attribute(&mut self, key: &'a str, value: &'a Value) {
        let scalar = match (value, value.as_i64()) {
            (Value::String(text), _) => Scalar::Text(self.symbol(text)),
            (Value::Bool(true), _) => Scalar::True,
            (_, Some(number)) => Scalar::Number(number),
            _ => return,
        };
        let key = self.symbol(key);
        self.tree.attributes.push((key, scalar));
    }

    fn symbol(&mut self, text: &'a str) -> Symbol {
        *self.symbols.entry(text).or_insert_with(|| {
            self.tree.strings.push(text.into());
            self.tree.strings.len() as Symbol - 1
        })
    }
}

fn text<'a>(json: &'a Value, key: &str) -> &'a str {
    json[key].as_str().unwrap_or("")
}

#[cfg(test)]
mod tests {
    #[test]
    fn attributes_are_sorted_for_the_search() {
        assert!(super::ATTRIBUTES.is_sorted());
    }
}
