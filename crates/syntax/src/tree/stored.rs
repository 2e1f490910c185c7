//! A [`StoredTree`] is a compressed [`SyntaxTree`], as the build cache keeps it. Most files of a build are dependencies that
//! nothing asks about, so a tree is unpacked at its first use.

use super::arena::{FlatTree, SyntaxTree};
use base64::{Engine, engine::general_purpose::STANDARD};
use flate2::{
    Compression,
    read::{DeflateDecoder, DeflateEncoder},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{io::Read, sync::OnceLock};

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct StoredTree {
    /// In postcard's format, deflated, in base64.
    packed: String,
    #[serde(skip)]
    unpacked: OnceLock<SyntaxTree>,
}

impl StoredTree {
    /// Reads solc's AST. Returns the tree for use at once, and its stored form.
    pub fn of_json(json: &Value) -> (SyntaxTree, Self) {
        let flat = FlatTree::of_json(json);
        let stored = Self { packed: pack(&flat).unwrap_or_default(), unpacked: OnceLock::new() };
        (SyntaxTree::link(flat), stored)
    }

    /// Empty if the compiler gave no AST.
    pub fn get(&self) -> &SyntaxTree {
        self.unpacked.get_or_init(|| SyntaxTree::link(unpack(&self.packed).unwrap_or_default()))
    }
}

fn pack(tree: &FlatTree) -> Option<String> {
    let bytes = postcard::to_vec(tree).ok()?;
    let mut deflated = Vec::new();
    DeflateEncoder::new(&bytes[..], Compression::new(3)).read_to_end(&mut deflated).ok()?;
    Some(STANDARD.encode(deflated))
}

fn unpack(packed: &str) -> Option<FlatTree> {
    let deflated = STANDARD.decode(packed).ok()?;
    let mut bytes = Vec::new();
    DeflateDecoder::new(&deflated[..]).read_to_end(&mut bytes).ok()?;
    postcard::from_bytes(&bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{span::Span, tree::node::Tree};
    use proptest::prelude::*;
    use serde_json::json;

    fn node() -> impl Strategy<Value = Value> {
        let leaf = ("[a-cé]{0,3}", 0..99_u32, 0..9_u32).prop_map(
            |(name, start, length)| json!({ "nodeType": "Identifier", "name": name, "src": format!("{start}:{length}:0") }),
        );
        leaf.prop_recursive(5, 40, 4, |inner| {
            (prop::collection::vec(inner, 0..4), 0..99_u32).prop_map(
                |(parts, start)| json!({ "nodeType": "TupleExpression", "components": parts, "src": format!("{start}:5:0") }),
            )
        })
    }

    fn in_order(json: &Value) -> Vec<(&str, Option<Span>)> {
        let own = (json["name"].as_str().unwrap_or(""), Span::of_src(json["src"].as_str().unwrap()));
        let parts = json["components"].as_array().into_iter().flatten();
        std::iter::once(own).chain(parts.flat_map(in_order)).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn a_stored_tree_has_the_nodes_of_the_json(json in node()) {
            let text = serde_json::to_string(&StoredTree::of_json(&json).1).unwrap();
            let stored: StoredTree = serde_json::from_str(&text).unwrap();
            let root = Tree::new(stored.get());
            prop_assert_eq!(Vec::from_iter(root.descendants().map(|node| (node.name(), node.span()))), in_order(&json));
            for node in root.descendants() {
                prop_assert!(node.children().all(|child| child.parent() == node));
            }
        }
    }

    #[test]
    fn a_file_without_an_ast_has_an_empty_tree() {
        assert!(!Tree::new(StoredTree::default().get()).exists());
    }
}
