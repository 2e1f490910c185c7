//! Merges rustdoc's JSON of a crate with that of the inner crates whose items it re-exports. Rustdoc describes only a
//! crate's own items, and numbers them anew in each file.

use crate::api::{list, text};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The keys under which rustdoc writes an id, or a list of ids.
const ID_KEYS: [&str; 6] = ["id", "items", "fields", "tuple", "variants", "impls"];

/// One document in which the items of all `crates` are local. Its root is that of the first.
pub(crate) fn merge(crates: &[Value]) -> Value {
    let names = Vec::from_iter(crates.iter().map(|json| text(&json["index"][json["root"].to_string()]["name"])));
    let mut definitions = BTreeMap::new();
    for (position, json) in crates.iter().enumerate() {
        let local = entries(&json["paths"]).filter(|(_, summary)| summary["crate_id"] == 0);
        definitions.extend(local.map(|(id, summary)| (identity(summary), unique_id(position, id))));
    }

    let (mut index, mut paths) = (Map::new(), Map::new());
    for (position, json) in crates.iter().enumerate() {
        let new_id = |id: u64| {
            let summary = &json["paths"][id.to_string()];
            let definition = if summary["crate_id"] == 0 { None } else { definitions.get(&identity(summary)) };
            definition.copied().unwrap_or(unique_id(position, id))
        };
        for (id, item) in entries(&json["index"]) {
            let mut item = item.clone();
            renumber(&mut item, false, &new_id);
            index.insert(unique_id(position, id).to_string(), item);
        }
        for (id, summary) in entries(&json["paths"]) {
            let is_foreign = list(&summary["path"]).next().is_some_and(|name| !names.contains(&text(name)));
            if is_foreign {
                paths.insert(new_id(id).to_string(), summary.clone());
            }
        }
    }
    json!({ "root": crates[0]["root"], "index": index, "paths": paths })
}

/// An item's kind and defining path, which are the same in every file.
fn identity(summary: &Value) -> String {
    format!("{} {}", summary["kind"], summary["path"])
}

/// Rustdoc's ids have 32 bits. Those of the first crate stay as they are.
fn unique_id(position: usize, id: u64) -> u64 {
    (position as u64) << 32 | id
}

fn entries(table: &Value) -> impl Iterator<Item = (u64, &Value)> {
    table.as_object().into_iter().flatten().filter_map(|(id, value)| Some((id.parse().ok()?, value)))
}

fn renumber(value: &mut Value, is_id: bool, new_id: &impl Fn(u64) -> u64) {
    match value {
        Value::Number(id) if is_id => *value = id.as_u64().map(new_id).into(),
        Value::Array(items) => items.iter_mut().for_each(|item| renumber(item, is_id, new_id)),
        Value::Object(fields) => {
            for (key, field) in fields {
                renumber(field, ID_KEYS.contains(&key.as_str()), new_id);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{api::Api, usage};

    #[test]
    fn a_reexported_item_of_an_inner_crate_is_used_with_its_type() {
        let module = |name: &str, items: &[u64]| json!({ "name": name, "inner": { "module": { "items": items } } });
        let constant = |name: &str| json!({ "name": name, "inner": { "constant": { "type": { "primitive": "u8" } } } });
        let summary = |owner: u64| json!({ "crate_id": owner, "kind": "constant", "path": ["inner", "LIMIT"] });
        let outer = json!({
            "root": 0,
            "index": { "0": module("outer", &[1]), "1": { "inner": { "use": { "name": "MAX", "id": 2 } } } },
            "paths": { "2": summary(7) },
        });
        let inner = json!({
            "root": 0,
            "index": { "0": module("inner", &[1, 2]), "1": constant("LIMIT"), "2": constant("NOT_EXPORTED") },
            "paths": { "1": summary(0) },
        });
        assert_eq!(usage::lines(&Api::new(&merge(&[outer, inner]))), ["fn f() { is::<u8>(&mut &const { MAX }); }"]);
    }
}
