//! Checks that the VS Code extension's manifest and `docs/settings.md` match `SETTINGS`. `BELLWETHER_UPDATE=1` regenerates them.
//! Scopes and enum descriptions exist only in the manifest, and are preserved.

use crate::generated::{path, same, same_section};
use bellwether_oracle::oracle::SETTINGS;
use bellwether_source::project::{Level, Scope, Setting, SettingKind};
use serde_json::{Map, Value, json};
use std::path::PathBuf;

const MANIFEST: &str = "vscode-extension/package.json";
const PAGE: &str = "docs/settings.md";

#[test]
fn extension_manifest_matches_the_settings_table() {
    let text = std::fs::read_to_string(path(MANIFEST)).unwrap();
    let mut manifest: Value = serde_json::from_str(&text).unwrap();
    let declared = manifest.pointer_mut("/contributes/configuration/properties").unwrap();
    let properties: Map<String, Value> = SETTINGS
        .iter()
        .enumerate()
        .map(|(order, setting)| {
            let key = format!("bellwether.{}", setting.key);
            let property = property(order, setting, &declared[&key]);
            (key, property)
        })
        .collect();
    *declared = Value::Object(properties);
    same(MANIFEST, &text, &format!("{}\n", serde_json::to_string_pretty(&manifest).unwrap()));
}

#[test]
fn the_settings_page_is_up_to_date() {
    same_section(PAGE, "settings", &table());
}

#[test]
fn every_setting_is_used() {
    let code = code();
    for setting in SETTINGS.iter().filter(|setting| !setting.key.starts_with("oracles.")) {
        let read = match setting.scope {
            _ if setting.key.starts_with("fork.") => snake_case(setting.key).replace("fork_", "self."),
            Scope::Everywhere | Scope::User => format!(".{}", snake_case(setting.key)),
            // The extension reads editor settings by unprefixed name. Its LSP client library reads `trace.server`.
            Scope::Editor if setting.key == "trace.server" => continue,
            Scope::Editor => format!("\"{}\"", setting.key),
        };
        assert!(code.contains(&read), "nothing reads `{}` (as `{read}`)", setting.key);
    }
}

/// Converts a setting's key to its field name: `budget.seconds` becomes `budget_seconds`.
fn snake_case(key: &str) -> String {
    let mut name = String::new();
    for letter in key.chars() {
        match letter {
            '.' => name.push('_'),
            upper if upper.is_uppercase() => name.extend(['_', upper.to_ascii_lowercase()]),
            letter => name.push(letter),
        }
    }
    name
}

/// All source code except unit tests and the settings parser.
fn code() -> String {
    let mut folders: Vec<PathBuf> =
        ["src", "crates", "server/src", "vscode-extension/src"].iter().map(|it| path(it)).collect();
    let mut code = String::new();
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let file = entry.unwrap().path();
            if file.is_dir() && !file.ends_with("project/config") {
                folders.push(file);
            } else if file.is_file() && !file.ends_with("project/config.rs") && !file.ends_with("tests.rs") {
                code += &std::fs::read_to_string(&file).unwrap_or_default();
            }
        }
    }
    code
}

/// A setting's manifest entry, keeping the scope and enum descriptions of `declared`.
fn property(order: usize, setting: &Setting, declared: &Value) -> Value {
    let unset = setting.default == "null";
    let mut property = Map::new();
    property.insert("order".to_owned(), json!(order));
    property.insert("scope".to_owned(), declared.get("scope").cloned().unwrap_or_else(|| json!("resource")));
    let mut add = |key: &str, value: Value| drop(property.insert(key.to_owned(), value));
    let (kind, mut default) = (setting.kind, setting.default_in_editor());
    match kind {
        SettingKind::Boolean => add("type", json!("boolean")),
        SettingKind::Integer { least } => {
            add("type", if unset { json!(["integer", "null"]) } else { json!("integer") });
            add("minimum", json!(least));
        }
        SettingKind::Choice(names) if unset => {
            add("type", json!(["string", "null"]));
            add("enum", names.iter().map(|name| json!(name)).chain([Value::Null]).collect());
        }
        SettingKind::Choice(names) => {
            add("type", json!("string"));
            add("enum", json!(names));
        }
        SettingKind::Text | SettingKind::Path => {
            add("type", json!("string"));
            // VS Code's settings page shows a text field, where empty means unset.
            default = json!("");
        }
        SettingKind::Globs => {
            add("type", json!("array"));
            add("items", json!({ "type": "string" }));
        }
        SettingKind::Texts => {
            add("type", json!("object"));
            add("additionalProperties", json!({ "type": "string" }));
        }
        SettingKind::Ignores => {
            add("type", json!("array"));
            add("items", entry(&["oracle", "reason"], &["oracle", "file", "reason"], Map::new()));
        }
        SettingKind::Levels => {
            let levels =
                json!({ "type": "object", "additionalProperties": { "type": "string", "enum": Level::NAMES } });
            let oracles = Map::from_iter([("oracles".to_owned(), levels)]);
            add("type", json!("array"));
            add("items", entry(&[], &["oracles"], oracles));
        }
        SettingKind::Worlds => {
            let texts = json!({ "type": "object", "additionalProperties": { "type": "string" } });
            let values =
                json!({ "type": "object", "additionalProperties": { "type": ["string", "integer", "boolean"] } });
            let calls = json!({ "type": "array", "items": { "type": "string" } });
            let world = json!({
                "type": "object",
                "properties": { "instances": texts, "parameters": texts, "constructor": values, "chain_id": { "type": "integer" }, "calls": calls },
                "additionalProperties": false
            });
            add("type", json!("object"));
            add("additionalProperties", world);
        }
    }
    add("default", default);
    if let Some(sentences) = declared.get("enumDescriptions") {
        add("enumDescriptions", sentences.clone());
    }
    let key = if setting.description.contains('`') { "markdownDescription" } else { "description" };
    add(key, json!(setting.description));
    Value::Object(property)
}

/// The schema of a list entry: the location keys, the string keys `texts`, and `properties`.
fn entry(texts: &[&str], required: &[&str], mut properties: Map<String, Value>) -> Value {
    for text in ["file", "contract", "function", "expression"].iter().chain(texts) {
        properties.insert((*text).to_owned(), json!({ "type": "string" }));
    }
    json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": false })
}

/// The Markdown table of settings, without the oracle levels, which the oracle index lists.
fn table() -> String {
    let mut table = "| setting | value | default | |\n|---|---|---|---|\n".to_owned();
    for setting in SETTINGS.iter().filter(|setting| !setting.key.starts_with("oracles.")) {
        let default = if setting.default == "null" { String::new() } else { format!("`{}`", setting.default) };
        let editor = match setting.scope {
            Scope::Editor => " Only in VS Code's settings.",
            Scope::User => " Only in the editor's settings.",
            Scope::Everywhere => "",
        };
        let description = setting.description.replace('|', "\\|");
        table += &format!("| `{}` | {} | {default} | {description}{editor} |\n", setting.key, setting.kind);
    }
    table
}
