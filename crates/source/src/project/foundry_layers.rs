//! The [`Layers`] of a Foundry configuration, in forge's order of precedence: environment variables, the project's file with
//! the file that it extends, and the user's global file.

use super::{
    document::{self, DocumentNode, Value},
    environment::Variables,
    error::ProjectError,
    foundry_keys::KEYS,
    model::Project,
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

/// The keys that no variable overrides. Remappings from the environment add to those of the files, and forge takes no
/// permissions from the environment.
const NOT_OVERRIDDEN: [&str; 3] = ["remappings", "ffi", "fs_permissions"];

/// A table with the keys of a profile.
pub(super) struct Layer {
    /// Its file, or the name of its environment variable.
    pub(super) origin: PathBuf,
    pub(super) table: DocumentNode,
}

impl Layer {
    /// A warning about this layer. An environment variable has no file or line, so the message names it.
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

/// The file that a profile names in `extends`.
struct BaseFile {
    path: PathBuf,
    document: DocumentNode,
}

impl Layers {
    /// Adds the `FOUNDRY_*` and `DAPP_*` variables that name a key.
    pub(super) fn add_variables(&mut self, variables: &Variables) {
        for prefix in ["FOUNDRY_", "DAPP_TEST_", "DAPP_"] {
            for key in KEYS.names().filter(|key| !NOT_OVERRIDDEN.contains(key)) {
                let name = format!("{prefix}{}", key.replace('.', "_").to_uppercase());
                if let Some(text) = variables.get(&name)
                    && !text.is_empty()
                {
                    let value = variable_value(key, text);
                    self.layers.push(Layer { origin: name.into(), table: value.nested(key) });
                }
            }
        }
    }

    /// Adds the tables of a file for a profile, each followed by the same table of the file that it extends.
    pub(super) fn add_file(&mut self, file: &Path, profile: &str) -> Result<(), ProjectError> {
        let document = parse(file)?;
        let extends = extends_of(&document, profile);
        let base = self.base_or_empty(file, extends, profile);
        if profile_table(&document, profile).is_some() || profile_table(&base.document, profile).is_some() {
            self.has_profile = true;
        }
        let strategy = extends.and_then(|extends| extends.get("strategy")).and_then(DocumentNode::text);
        let extends_arrays = matches!(strategy, None | Some("extend-arrays"));
        for (mut own, inherited) in tables(&document, profile).into_iter().zip(tables(&base.document, profile)) {
            if extends_arrays {
                extend_arrays(&mut own, &inherited);
            }
            self.layers.push(Layer { origin: file.to_owned(), table: own });
            self.layers.push(Layer { origin: base.path.clone(), table: inherited });
        }
        Ok(())
    }

    /// The file that `file` extends. It is empty if there is none, or, with a warning, if it cannot be used.
    fn base_or_empty(&mut self, file: &Path, extends: Option<&DocumentNode>, profile: &str) -> BaseFile {
        if let Some(extends) = extends {
            match read_base(file, extends, profile) {
                Ok(base) => return base,
                Err(reason) => {
                    let message = format!("`extends` is ignored: {reason}");
                    self.warnings.push(ProjectWarning { file: Some(file.to_owned()), line: extends.line, message });
                }
            }
        }
        BaseFile { path: file.to_owned(), document: table([]) }
    }

    /// The value of a dotted key, and the layer that sets it.
    pub(super) fn find(&self, key: &str) -> Option<(&Layer, &DocumentNode)> {
        for layer in &self.layers {
            if let Some(value) = layer.table.at(key) {
                return Some((layer, value));
            }
        }
        None
    }

    /// Warns about keys that are unknown or unsupported, and about wrong values.
    pub(super) fn check(&self, project: &mut Project) {
        for layer in &self.layers {
            for problem in KEYS.check(&layer.table) {
                project.warn(problem.kind, layer.warning(problem.line, problem.message));
            }
        }
    }
}

/// The value that an environment variable gives to a key. Strings are taken as written, with any quotes.
fn variable_value(key: &str, text: &str) -> DocumentNode {
    // The brackets around a list of libraries are optional.
    let text = if key == "libraries" { format!("[{}]", text.trim_matches(['[', ']'])) } else { text.to_owned() };
    // A pattern such as `[ab]` is not a list.
    let is_pattern = key.contains("match_");
    match parse_value(&text) {
        Some(value) if value.text().is_none() && !is_pattern => value,
        _ => DocumentNode { line: None, value: Value::Text(text) },
    }
}

/// Parses a TOML value, or a list whose items have no quotes, which is valid YAML.
fn parse_value(text: &str) -> Option<DocumentNode> {
    if let Ok(document) = DocumentNode::from_toml(&format!("it = {text}"))
        && let Some(value) = document.get("it")
    {
        return Some(value.clone());
    }
    if text.starts_with('[') { DocumentNode::from_yaml(text).ok() } else { None }
}

fn parse(file: &Path) -> Result<DocumentNode, ProjectError> {
    let text = document::read(file).map_err(|source| ProjectError::Unreadable { file: file.to_owned(), source })?;
    DocumentNode::from_toml(&text).map_err(|(line, message)| ProjectError::Syntax {
        file: file.to_owned(),
        line,
        message,
    })
}

/// Reads the file that `extends` names. The error is the reason for a warning.
fn read_base(file: &Path, extends: &DocumentNode, profile: &str) -> Result<BaseFile, String> {
    let written = extends.get("path").unwrap_or(extends).text().ok_or("it must be a path, or a table with `path`")?;
    let path = resolve(file.parent().unwrap_or(file), written);
    if !path.exists() {
        return Err(format!("there is no file {written}; correct the path"));
    }
    let document = parse(&path).map_err(|error| error.to_string())?;
    if extends_of(&document, profile).is_some() {
        return Err(format!("{written} has `extends` too, which forge does not allow; remove one of them"));
    }
    Ok(BaseFile { path, document })
}

fn extends_of<'a>(document: &'a DocumentNode, profile: &str) -> Option<&'a DocumentNode> {
    profile_table(document, profile)?.get("extends")
}

/// `[profile.NAME]`, or the older `[NAME]`.
fn profile_table<'a>(document: &'a DocumentNode, profile: &str) -> Option<&'a DocumentNode> {
    if let Some(profiles) = document.get("profile")
        && let Some(found) = get_ignoring_case(profiles, profile)
    {
        return Some(found);
    }
    // A top-level `[fuzz]` is a section, even if the selected profile has that name.
    if SECTIONS.contains(&profile) {
        return None;
    }
    get_ignoring_case(document, profile)
}

fn get_ignoring_case<'a>(node: &'a DocumentNode, key: &str) -> Option<&'a DocumentNode> {
    let (_, value) = node.entries().iter().find(|(name, _)| name.eq_ignore_ascii_case(key))?;
    Some(value)
}

/// The tables of one file, highest precedence first. A missing one is empty, so that those of two files line up.
fn tables(document: &DocumentNode, profile: &str) -> [DocumentNode; 4] {
    let selected = profile_table(document, profile);
    let sections = table(document.entries().iter().filter(|(name, _)| SECTIONS.contains(&name.as_str())).cloned());
    // `[invariant]` inherits from `[fuzz]`.
    let from_fuzz = document.at("fuzz.fail_on_revert").map(|value| value.clone().nested("invariant.fail_on_revert"));
    let default = if profile == "default" { None } else { profile_table(document, "default") };
    [selected, Some(&sections), from_fuzz.as_ref(), default].map(|node| match node {
        Some(node) => snake_cased(node),
        None => table([]),
    })
}

/// Converts keys to snake case: forge treats `viaIR`, `via-ir` and `via_ir` as the same key.
fn snake_cased(node: &DocumentNode) -> DocumentNode {
    let mut entries = Vec::new();
    for (key, value) in node.entries() {
        // RPC aliases are user-chosen names, so they keep their spelling.
        let is_section = key != "rpc_endpoints" && SECTIONS.contains(&key.as_str()) && !value.entries().is_empty();
        let value = if is_section { DocumentNode { line: value.line, ..snake_cased(value) } } else { value.clone() };
        entries.push((key.to_snake_case(), value));
    }
    table(entries)
}

/// Prepends to each list of a known key the items that the base file has for that key.
fn extend_arrays(own: &mut DocumentNode, inherited: &DocumentNode) {
    let Value::Table(entries) = &mut own.value else { return };
    let known_keys: BTreeSet<_> = KEYS.names().collect();
    for (key, node) in entries {
        if !known_keys.contains(key.as_str()) {
            continue;
        }
        // Warnings about the list name the extending file, so the base file's line numbers would be wrong.
        let line = node.line;
        if let Value::List(items) = &mut node.value
            && let Some(base_list) = inherited.get(key)
        {
            items.splice(..0, base_list.items().iter().map(|item| DocumentNode { line, ..item.clone() }));
        }
    }
}

fn table(entries: impl IntoIterator<Item = (String, DocumentNode)>) -> DocumentNode {
    DocumentNode { line: None, value: Value::Table(entries.into_iter().collect()) }
}
