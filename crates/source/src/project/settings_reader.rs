//! Reads a [`Config`] in one pass, and validates it against [`Settings`].

use super::{
    choices::{CompilerDiagnostics, Run},
    config::Config,
    document::{DocumentNode, Value},
    exclude,
    level::Level,
    nearest::suggestion,
    oracle_settings::SETTINGS,
    settings::{LEVELS, Scope, Setting, SettingKind, Settings},
    solc::SolcChoice,
    warning::{MAX_WARNINGS, ProjectWarning, capped},
    world::{CHAIN_ID, CONSTRUCTOR, INSTANCES, WorldConfig, Written},
};
use std::path::{Path, PathBuf};

impl Config {
    /// Reads the text of a `bellwether.toml`. `file` only names it in the warnings.
    pub fn from_toml(text: &str, file: &Path) -> (Self, Vec<ProjectWarning>) {
        let (config, warnings) = Self::read_toml(text, file, &SETTINGS);
        (config.unwrap_or_default(), warnings)
    }

    /// Takes an editor's settings, as [`Config::read_json`] reads them.
    pub fn from_json(json: &serde_json::Value) -> (Self, Vec<ProjectWarning>) {
        Self::read_json(json, &SETTINGS)
    }

    /// Reads the text of a `bellwether.toml`. `file` only names it in the warnings.
    ///
    /// Unknown keys and wrong values are warnings with their line, and are left unset; a file that is not TOML is one warning
    /// and `None`.
    pub fn read_toml(text: &str, file: &Path, settings: &Settings) -> (Option<Self>, Vec<ProjectWarning>) {
        let mut reader = Reader::new(Some(file), settings);
        let document = DocumentNode::from_toml(text);
        match &document {
            Ok(node) => reader.table(node, ""),
            Err((line, message)) => {
                let message = format!("is not valid TOML: {message}; no setting of this file is in force until it is");
                reader.warn(Some(*line), message);
            }
        }
        (document.is_ok().then_some(reader.config), capped(reader.warnings))
    }

    /// Takes an editor's settings: nested (`{"budget": {"seconds": 5}}`), flat (`{"budget.seconds": 5}`), with or without the
    /// prefix `bellwether`. `null` anywhere means unset. Unknown keys and wrong values are warnings without file and line.
    pub fn read_json(json: &serde_json::Value, settings: &Settings) -> (Self, Vec<ProjectWarning>) {
        let mut reader = Reader::new(None, settings);
        let node = DocumentNode::from_json(json);
        match node.value {
            Value::Table(_) => reader.table(&node, ""),
            Value::Nothing => {}
            _ => reader.warn(None, format!("settings must be an object, not {}; they are ignored", node.describe())),
        }
        (reader.config, reader.warnings)
    }
}

/// One pass over a document.
struct Reader<'a> {
    file: Option<&'a Path>,
    settings: &'a Settings,
    config: Config,
    warnings: Vec<ProjectWarning>,
}

impl<'a> Reader<'a> {
    fn new(file: Option<&'a Path>, settings: &'a Settings) -> Self {
        Self { file, settings, config: Config::default(), warnings: Vec::new() }
    }

    /// Reads a table whose keys are under `prefix`, which is empty or ends in a dot.
    fn table(&mut self, node: &DocumentNode, prefix: &str) {
        for (name, child) in node.entries() {
            let whole = format!("{prefix}{name}");
            let key = whole.strip_prefix("bellwether.").unwrap_or(&whole);
            let below = format!("{key}.");
            if let Some(setting) = self.settings.of(key) {
                self.setting(setting, child);
            } else if key == "bellwether" && matches!(child.value, Value::Table(_)) {
                self.table(child, "");
            } else if !self.settings.iter().any(|setting| setting.key.starts_with(&below)) {
                self.unknown(key, child.line);
            } else if matches!(child.value, Value::Table(_)) {
                self.table(child, &below);
            } else if child.value != Value::Nothing {
                let message = format!("`{key}` must be a table of settings, not {}; it is ignored", child.describe());
                self.warn(child.line, message);
            }
        }
    }

    fn unknown(&mut self, key: &str, line: Option<usize>) {
        if self.warnings.len() > MAX_WARNINGS {
            return;
        }
        let message = match key.strip_prefix(LEVELS) {
            Some(oracle) => self.no_oracle(oracle, &format!(" (`{key}`)")),
            None => format!("unknown setting `{key}`{}", suggestion(key, self.settings.iter().map(|s| s.key))),
        };
        self.warn(line, message);
    }

    /// The message for an unknown oracle, with a suggestion or the known names. `place` is appended to the name.
    fn no_oracle(&self, oracle: &str, place: &str) -> String {
        let did_you_mean = suggestion(oracle, self.settings.oracles());
        let names = || self.settings.oracles().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let hint = if did_you_mean.is_empty() { format!("; this version has {}", names()) } else { did_you_mean };
        format!("there is no oracle `{oracle}`{place}{hint}")
    }

    fn setting(&mut self, setting: &Setting, node: &DocumentNode) {
        let empty = node.text().is_some_and(str::is_empty) && !matches!(setting.kind, SettingKind::Choice(_));
        if node.value == Value::Nothing || empty {
            return;
        }
        if setting.scope == Scope::Editor {
            if self.file.is_some() {
                self.warn(
                    node.line,
                    format!("`{}` is read from the editor's settings only: set it there; it is ignored", setting.key),
                );
            }
            return;
        }
        if setting.scope == Scope::User && self.file.is_some() {
            let message =
                format!("`{}` is read from the editor's settings only: set it there; it is ignored", setting.key);
            return self.warn(node.line, message);
        }
        let is_table = |node: &DocumentNode| matches!(node.value, Value::Table(_));
        if setting.kind == SettingKind::Worlds
            && let Some((name, entry)) = node.entries().iter().find(|(_, entry)| !is_table(entry))
        {
            let message = format!(
                "`world.{name}` is not the table of a contract; put it under `[world.MyContract]`; `world` is ignored"
            );
            return self.warn(entry.line, message);
        }
        if !setting.kind.accepts(node) {
            let near = match setting.kind {
                SettingKind::Choice(names) => node.text().map(|text| suggestion(text, names.iter().copied())),
                _ => None,
            };
            let message = format!(
                "`{}` must be {}, not {}{}",
                setting.key,
                setting.kind,
                node.describe(),
                near.unwrap_or_else(|| "; it is ignored".to_owned())
            );
            return self.warn(node.line, message);
        }
        self.set(setting.key, node);
    }

    /// Stores a validated value.
    fn set(&mut self, key: &str, node: &DocumentNode) {
        let text = node.text();
        let path = || text.map(PathBuf::from);
        let number = || node.integer().and_then(|n| u64::try_from(n).ok());
        match key {
            "run" => self.config.run = text.and_then(Run::from_name),
            "workers" => {
                self.config.workers = number().map(|n| usize::try_from(n).unwrap_or(usize::MAX));
            }
            "budget.seconds" => self.config.budget_seconds = number(),
            "pauseOnBattery" => self.config.pause_on_battery = node.boolean(),
            "memory" => self.config.memory = number(),
            "levels" => self.config.levels = Some(self.level_rules(node)),
            "ignore" => self.config.ignore = Some(self.ignore_rules(node)),
            "exclude" => self.config.exclude = Some(self.globs(key, node)),
            "include" => self.config.include = Some(self.globs(key, node)),
            "codeLens" => self.config.code_lens = node.boolean(),
            "diff.enabled" => self.config.diff_enabled = node.boolean(),
            "diff.base" => self.config.diff_base = text.map(str::to_owned),
            "upgrade.from" => self.config.upgrade_from = text.map(str::to_owned),
            _ if key.starts_with("fork.") => self.config.fork.set(key, node),
            "mutateWhenIdle" => self.config.mutate_when_idle = node.boolean(),
            "calm" => self.config.calm = node.boolean(),
            "inlayValues" => self.config.inlay_values = node.boolean(),
            "coverage" => self.config.coverage = node.boolean(),
            "compilerDiagnostics" => {
                self.config.compiler_diagnostics = text.and_then(CompilerDiagnostics::from_name);
            }
            "cache" => self.config.cache = path(),
            "solc" => match text.map(|text| (text, SolcChoice::parse(text, Path::new("")))) {
                Some((_, Err(reason))) => {
                    self.warn(node.line, format!("`solc` {reason}; it is ignored"));
                }
                Some((text, Ok(_))) => self.config.solc = Some(text.to_owned()),
                None => {}
            },
            "seed" => self.config.seed = number(),
            "exchange" => self.config.exchange = text.map(str::to_owned),
            "shareFindings" => self.config.share_findings = node.boolean(),
            "test.directory" => self.config.test_directory = path(),
            "world" => {
                for (contract, node) in node.entries() {
                    let world = self.world(contract, node);
                    if !world.parameters.is_empty() || !world.calls.is_empty() {
                        self.config.world.insert(contract.clone(), world);
                    }
                }
            }
            _ => {
                if let (Some(oracle), Some(level)) = (key.strip_prefix(LEVELS), text.and_then(Level::from_name)) {
                    self.config.oracles.insert(oracle.to_owned(), level);
                }
            }
        }
    }

    /// The world of a contract.
    fn world(&mut self, contract: &str, node: &DocumentNode) -> WorldConfig {
        const KEYS: [&str; 5] = ["instances", "parameters", "constructor", "chain_id", "calls"];
        let mut world =
            WorldConfig { file: self.file.map(Path::to_path_buf), line: node.line, ..WorldConfig::default() };
        let written = |text: &str, node: &DocumentNode| Written { text: text.to_owned(), line: node.line };
        for (name, node) in node.entries() {
            let key = format!("world.{contract}.{name}");
            match (name.as_str(), &node.value) {
                (_, Value::Nothing) => {}
                ("parameters" | "instances", Value::Table(entries)) => {
                    let (prefix, expected) = match name.as_str() {
                        "instances" => (INSTANCES, "a string such as \"Token(alice, 1e18)\""),
                        _ => ("", "the name of a contract or `stand-in`"),
                    };
                    for (entry, node) in entries {
                        match node.text() {
                            Some(text) => {
                                drop(world.parameters.insert(format!("{prefix}{entry}"), written(text, node)));
                            }
                            None => self.wrong(&format!("{key}.{entry}"), expected, node),
                        }
                    }
                }
                ("constructor", Value::Table(arguments)) => {
                    for (parameter, node) in arguments {
                        let text = match &node.value {
                            Value::Text(text) => text.clone(),
                            Value::Integer(number) => number.to_string(),
                            Value::Boolean(boolean) => boolean.to_string(),
                            _ => {
                                let expected = "a whole number, a boolean, or a string such as \"1e18\" or \"[1, 2]\"";
                                self.wrong(&format!("{key}.{parameter}"), expected, node);
                                continue;
                            }
                        };
                        world.parameters.insert(format!("{CONSTRUCTOR}{parameter}"), written(&text, node));
                    }
                }
                ("chain_id", Value::Integer(id)) if u64::try_from(*id).is_ok() => {
                    world.parameters.insert(CHAIN_ID.to_owned(), written(&id.to_string(), node));
                }
                ("calls", Value::List(calls)) => {
                    for node in calls {
                        match node.text() {
                            Some(text) => world.calls.push(written(text, node)),
                            None => self.wrong(&key, "a list of calls, each a string", node),
                        }
                    }
                }
                ("instances", _) => self.wrong(&key, "a table of deployments by name", node),
                ("parameters", _) => self.wrong(&key, "a table of contracts by parameter", node),
                ("constructor", _) => self.wrong(&key, "a table of values by parameter", node),
                ("chain_id", _) => self.wrong(&key, "a whole number such as 8453", node),
                ("calls", _) => self.wrong(&key, "a list of calls", node),
                _ => self.warn(node.line, format!("unknown setting `{key}`{}", suggestion(name, KEYS))),
            }
        }
        world
    }

    fn wrong(&mut self, key: &str, expected: &str, node: &DocumentNode) {
        self.warn(node.line, format!("`{key}` must be {expected}, not {}; it is ignored", node.describe()));
    }

    /// The patterns that are valid globs; the others become warnings.
    fn globs(&mut self, key: &str, node: &DocumentNode) -> Vec<String> {
        let Value::List(items) = &node.value else {
            return Vec::new();
        };
        let mut globs = Vec::new();
        for item in items {
            let Some(pattern) = item.text().filter(|pattern| !pattern.trim().is_empty()) else {
                continue;
            };
            match exclude::check(pattern) {
                Ok(()) => globs.push(pattern.to_owned()),
                Err(reason) => {
                    self.warn(
                        item.line,
                        format!("`{key}`: {pattern:?} is not a glob pattern: {reason}; it is ignored"),
                    );
                }
            }
        }
        globs
    }

    fn warn(&mut self, line: Option<usize>, message: String) {
        self.warnings.push(ProjectWarning { file: self.file.map(Path::to_path_buf), line, message });
    }
}

mod rules;
#[cfg(test)]
mod tests;
