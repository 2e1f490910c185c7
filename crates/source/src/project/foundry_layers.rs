//! The [`Layers`] of a Foundry configuration, in forge's order of precedence: environment variables, the project's file with
//! the file that it extends, and the user's global file.

use super::{
    document::{self, DocumentNode, Value},
    environment::Variables,
    error::ProjectError,
    foundry_keys::KEYS,
    paths::resolve,
    warning::ProjectWarning,
};
use heck::ToSnakeCase;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

/// The relevant tables that may appear outside a profile.
const SECTIONS: [&str; 6] = ["bind_json", "fuzz", "invariant", "rpc_endpoints", "symbolic", "vyper"];

/// A table with the keys of a profile.
pub(super) struct Layer {
    /// Its file, or the name of its environment variable.
    pub(super) origin: PathBuf,
    pub(super) table: DocumentNode,
}

impl Layer {
    pub(super) fn warning(&self, line: Option<usize>, message: String) -> ProjectWarning {
        if self.origin.is_absolute() {
            ProjectWarning { file: Some(self.origin.clone()), line, message }
        } else {
            ProjectWarning { file: None, line: None, message: format!("{}: {message}", self.origin.display()) }
        }
    }
}

/// Configuration layers, highest precedence first.
#[derive(Default)]
pub(super) struct Layers {
    pub(super) layers: Vec<Layer>,
    /// Whether a file defines the selected profile.
    pub(super) has_profile: bool,
    pub(super) warnings: Vec<ProjectWarning>,
}

impl Layers {
    /// Adds the `FOUNDRY_*` and `DAPP_*` variables that name a key.
    pub(super) fn add_variables(&mut self, variables: &Variables) {
        for prefix in ["FOUNDRY_", "DAPP_TEST_", "DAPP_"] {
            // Remappings add to those of the files, and forge takes no permissions from the environment.
            for key in KEYS.names().filter(|key| !["remappings", "ffi", "fs_permissions"].contains(key)) {
                let name = format!("{prefix}{}", key.replace('.', "_").to_uppercase());
                if let Some(text) = variables.get(&name).filter(|text| !text.is_empty()) {
                    let text = if key == "libraries" { &format!("[{}]", text.trim_matches(['[', ']'])) } else { text };
                    let plain = DocumentNode { line: None, value: Value::Text(text.clone()) };
                    let is_typed = |node: &DocumentNode| node.text().is_none() && !key.contains("match_");
                    let toml =
                        DocumentNode::from_toml(&format!("it = {text}")).ok().and_then(|it| it.get("it").cloned());
                    let list = || text.starts_with('[').then(|| DocumentNode::from_yaml(text).ok()).flatten();
                    let value = toml.or_else(list).filter(is_typed).unwrap_or(plain);
                    self.layers.push(Layer { origin: name.into(), table: value.nested(key) });
                }
            }
        }
    }

    /// Adds the tables of a file for a profile.
    pub(super) fn add_file(&mut self, file: &Path, profile: &str) -> Result<(), ProjectError> {
        let document = parse(file)?;
        let extends = profile_table(&document, profile).and_then(|table| table.get("extends"));
        let base = extends.and_then(|extends| {
            let warn = |reason: &String| {
                let message = format!("`extends` is ignored: {reason}");
                self.warnings.push(ProjectWarning { file: Some(file.to_owned()), line: extends.line, message });
            };
            read_base(file, extends, profile).inspect_err(warn).ok()
        });
        let replaces =
            extends.and_then(|extends| extends.get("strategy")?.text()).is_some_and(|it| it != "extend-arrays");
        let (base_file, base) = base.unwrap_or_else(|| (file.to_owned(), table([])));
        self.has_profile |= [&document, &base].iter().any(|it| profile_table(it, profile).is_some());
        for (mut own, inherited) in tables(&document, profile).into_iter().zip(tables(&base, profile)) {
            if !replaces {
                extend_arrays(&mut own, &inherited);
            }
            self.layers.push(Layer { origin: file.to_owned(), table: own });
            self.layers.push(Layer { origin: base_file.clone(), table: inherited });
        }
        Ok(())
    }

    /// The value of a dotted key, and the layer that sets it.
    pub(super) fn find(&self, key: &str) -> Option<(&Layer, &DocumentNode)> {
        self.layers.iter().find_map(|layer| Some((layer, layer.table.at(key)?)))
    }

    /// Warns about keys that are unknown or unsupported, and about wrong values.
    pub(super) fn check(&mut self) {
        for layer in &self.layers {
            let found = KEYS.check(&layer.table, &layer.origin);
            self.warnings.extend(found.into_iter().map(|it| layer.warning(it.line, it.message)));
        }
    }
}

fn parse(file: &Path) -> Result<DocumentNode, ProjectError> {
    let text = document::read(file).map_err(|source| ProjectError::Unreadable { file: file.to_owned(), source })?;
    DocumentNode::from_toml(&text).map_err(|(line, message)| ProjectError::Syntax {
        file: file.to_owned(),
        line,
        message,
    })
}

fn read_base(file: &Path, extends: &DocumentNode, profile: &str) -> Result<(PathBuf, DocumentNode), String> {
    let path = extends.get("path").unwrap_or(extends).text().ok_or("it must be a path, or a table with `path`")?;
    let base_file = resolve(file.parent().unwrap_or(file), path);
    if !base_file.exists() {
        return Err(format!("there is no file {path}; correct the path"));
    }
    let base = parse(&base_file).map_err(|error| error.to_string())?;
    match profile_table(&base, profile).and_then(|table| table.get("extends")) {
        Some(_) => Err(format!("{path} has `extends` too, which forge does not allow; remove one of them")),
        None => Ok((base_file, base)),
    }
}

/// `[profile.NAME]`, or the older `[NAME]`.
fn profile_table<'a>(document: &'a DocumentNode, profile: &str) -> Option<&'a DocumentNode> {
    let legacy = Some(document).filter(|_| !SECTIONS.contains(&profile));
    let mut tables = document.get("profile").into_iter().chain(legacy).flat_map(DocumentNode::entries);
    tables.find(|(name, _)| name.eq_ignore_ascii_case(profile)).map(|(_, table)| table)
}

/// The tables of one file, highest precedence first.
fn tables(document: &DocumentNode, profile: &str) -> [DocumentNode; 4] {
    let sections = table(document.entries().iter().filter(|(name, _)| SECTIONS.contains(&name.as_str())).cloned());
    // `[invariant]` inherits from `[fuzz]`.
    let inherited = document.at("fuzz.fail_on_revert").map(|value| value.clone().nested("invariant.fail_on_revert"));
    let default = profile_table(document, "default").filter(|_| profile != "default");
    [profile_table(document, profile), Some(&sections), inherited.as_ref(), default]
        .map(|it| it.map_or(table([]), snake_cased))
}

/// Converts keys to snake case: forge treats `viaIR`, `via-ir` and `via_ir` as the same key.
fn snake_cased(node: &DocumentNode) -> DocumentNode {
    table(node.entries().iter().map(|(key, value)| {
        // RPC aliases are user-chosen names, so they keep their spelling.
        let is_section = key != "rpc_endpoints" && SECTIONS.contains(&key.as_str()) && !value.entries().is_empty();
        (
            key.to_snake_case(),
            if is_section { DocumentNode { line: value.line, ..snake_cased(value) } } else { value.clone() },
        )
    }))
}

fn extend_arrays(own: &mut DocumentNode, inherited: &DocumentNode) {
    let Value::Table(entries) = &mut own.value else { return };
    let known: BTreeSet<_> = KEYS.names().collect();
    for (key, node) in entries.iter_mut().filter(|(key, _)| known.contains(key.as_str())) {
        if let (Value::List(items), Some(first)) = (&mut node.value, inherited.get(key)) {
            items.splice(..0, first.items().iter().map(|item| DocumentNode { line: node.line, ..item.clone() }));
        }
    }
}

fn table(entries: impl IntoIterator<Item = (String, DocumentNode)>) -> DocumentNode {
    DocumentNode { line: None, value: Value::Table(entries.into_iter().collect()) }
}
