//! An [`Api`] is the merged JSON of a crate, with the paths by which other crates name its items.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Rustdoc gives the defining module of a foreign item, which is often private. These are the public modules, by a
/// prefix of that path. Other items are at the root of their crate, or in the top-level module of `std`.
const PUBLIC_MODULES: &[(&str, &str)] = &[
    ("alloy_primitives::aliases", "alloy_primitives::aliases"),
    ("alloy_primitives::map", "alloy_primitives::map"),
    ("alloy_sol_type_parser", "alloy_json_abi"),
    ("core::sync::atomic", "std::sync::atomic"),
    ("foundry_compilers_artifacts_solc", "foundry_compilers::artifacts"),
    ("rand_core", "rand"),
    ("revm_primitives::hardfork", "revm::primitives::hardfork"),
    ("revm_bytecode", "revm::bytecode"),
    ("revm_context_interface::result", "revm::context::result"),
    ("revm_database_interface", "revm::database_interface"),
    ("ruint", "alloy_primitives"),
    ("serde_core", "serde"),
    ("std::sync::mpsc", "std::sync::mpsc"),
    ("tower_lsp_server::jsonrpc", "tower_lsp_server::jsonrpc"),
];

pub(crate) struct Api<'a> {
    json: &'a Value,
    /// The public paths of each item, by its id, without the name of the crate.
    pub(crate) paths: BTreeMap<String, BTreeSet<String>>,
}

impl<'a> Api<'a> {
    pub(crate) fn new(json: &'a Value) -> Self {
        let mut api = Self { json, paths: BTreeMap::new() };
        api.add_module(&json["root"], "");
        api
    }

    /// The item with this id; null for a foreign or hidden one.
    pub(crate) fn item(&self, id: impl ToString) -> &'a Value {
        &self.json["index"][id.to_string()]
    }

    /// The shortest public path of an item; `None` if it has none.
    pub(crate) fn path(&self, id: impl ToString) -> Option<String> {
        let id = id.to_string();
        let summary = &self.json["paths"][&id];
        if summary.is_null() {
            return self.paths.get(&id)?.iter().min_by_key(|path| path.len()).cloned();
        }
        let segments: Vec<&str> = list(&summary["path"]).map(text).collect();
        let (defined, name) = (segments.join("::"), segments.last()?);
        Some(match PUBLIC_MODULES.iter().find(|(prefix, _)| defined.starts_with(prefix)) {
            Some((_, module)) => format!("{module}::{name}"),
            None if !["core", "alloc", "std"].contains(&segments[0]) => format!("{}::{name}", segments[0]),
            None if is_in_prelude(segments[1], name) => (*name).to_owned(),
            None => format!("std::{}::{name}", segments[1]),
        })
    }

    fn add_module(&mut self, id: &Value, prefix: &str) {
        for id in list(&self.item(id)["inner"]["module"]["items"]) {
            let item = self.item(id);
            let (id, name) = match variant(&item["inner"]) {
                ("use", import) if import["is_glob"] == true => {
                    self.add_module(&import["id"], prefix);
                    continue;
                }
                ("use", import) => (&import["id"], text(&import["name"])),
                _ => (id, text(&item["name"])),
            };
            self.paths.entry(id.to_string()).or_default().insert(format!("{prefix}{name}"));
            self.add_module(id, &format!("{prefix}{name}::"));
        }
    }
}

fn is_in_prelude(module: &str, name: &str) -> bool {
    let names = "Box Clone Copy Default Eq Fn FnMut FnOnce From Into IntoIterator Iterator Option Ord PartialEq \
                 PartialOrd Send String Sync Unpin Vec";
    names.split(' ').any(|known| known == name) || (module, name) == ("result", "Result")
}

/// The name and content of an enum's variant, as serde writes it.
pub(crate) fn variant(value: &Value) -> (&str, &Value) {
    let tagged = value.as_object().and_then(|object| object.iter().next());
    tagged.map_or((text(value), &Value::Null), |(name, content)| (name, content))
}

pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> + Clone {
    value.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
