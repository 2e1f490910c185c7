//! A [`Config`] holds the user's settings from `bellwether.toml` and the editor, both validated against [`Settings`].
//! Every field may be unset. It holds no machine-dependent defaults and no build configuration. An invalid setting is a
//! warning, never an error.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use super::{
    choices::{CompilerDiagnostics, ON_TYPE, Run},
    document::{DocumentNode, Value},
    exclude,
    fork_settings::ForkSettings,
    level::Level,
    nearest::suggestion,
    oracle_settings::{OracleSetting, SETTINGS},
    products::Products,
    rules::{IgnoreRule, LevelRule, PlaceNames},
    settings::{LEVELS, Scope, Setting, Settings, WITHOUT_EFFECT},
    solc::SolcChoice,
    warning::{MAX_WARNINGS, ProjectWarning, capped},
    world::{CHAIN_ID, CONSTRUCTOR, WorldConfig, Written},
};

/// The settings of the behaviour diff. Reading a [`Config`] reports the mistakes in them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiffSettings {
    /// `diff.enabled`; unset means on.
    pub enabled: Option<bool>,
    /// `diff.base`; unset means `HEAD`.
    pub base: Option<String>,
}

impl DiffSettings {
    /// Reads an editor's settings.
    pub fn from_json(json: &serde_json::Value) -> Self {
        Self::read(&DocumentNode::from_json(json))
    }

    /// These settings over those of a `bellwether.toml`.
    #[must_use]
    pub fn over_file(self, file: &Path) -> Self {
        let node = super::document::read(file).ok().and_then(|text| DocumentNode::from_toml(&text).ok());
        let weaker = node.as_ref().map(Self::read).unwrap_or_default();
        Self { enabled: self.enabled.or(weaker.enabled), base: self.base.or(weaker.base) }
    }

    fn read(node: &DocumentNode) -> Self {
        Reading::part(node, |reading| reading.diff)
    }
}

impl ForkSettings {
    /// Reads an editor's settings.
    pub fn from_json(json: &serde_json::Value) -> Self {
        Self::read(&DocumentNode::from_json(json))
    }

    pub(super) fn read(node: &DocumentNode) -> Self {
        Reading::part(node, |reading| reading.fork)
    }
}

/// Whether `run` is `onType`, if it is set. A [`Config`] has that as [`Run::OnSave`].
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OnType(Option<bool>);

impl OnType {
    /// Reads an editor's settings.
    pub fn from_json(json: &serde_json::Value) -> Self {
        Self::read(&DocumentNode::from_json(json))
    }

    /// Whether it is on, in these settings or else in a `bellwether.toml`.
    pub fn over_file(self, file: &Path) -> bool {
        let node = || DocumentNode::from_toml(&super::document::read(file).ok()?).ok();
        self.0.or_else(|| Self::read(&node()?).0).unwrap_or(false)
    }

    fn read(node: &DocumentNode) -> Self {
        Self(Reading::part(node, |reading| reading.on_type))
    }
}

/// Settings; `None` and missing entries are unset.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Config {
    /// `run`; unset means [`Run::OnSave`].
    pub run: Option<Run>,
    /// `workers`: fuzzing threads, 1 or more.
    pub workers: Option<usize>,
    /// `budget.seconds`: seconds of fuzzing per save; 0 and unset mean until coverage plateaus.
    pub budget_seconds: Option<u64>,
    /// `pauseOnBattery`; unset means off.
    pub pause_on_battery: Option<bool>,
    /// `memory`: MiB for the corpus; see [`Config::memory_mib`].
    pub memory: Option<u64>,
    /// `oracles.<name>`, by name; see `Config::level`, which knows the defaults.
    pub oracles: BTreeMap<String, Level>,
    /// `levels`: severity overrides by location; the last match wins. See `Config::level_at`.
    pub levels: Option<Vec<LevelRule>>,
    /// `ignore`: suppressions of intended findings.
    pub ignore: Option<Vec<IgnoreRule>>,
    /// `exclude`: glob patterns from the project's root.
    pub exclude: Option<Vec<String>>,
    /// `include`: glob patterns from the project's root; see [`Config::products`].
    pub include: Option<Vec<String>>,
    /// `codeLens`; unset means on.
    pub code_lens: Option<bool>,
    /// `inlayValues`; unset means that values are shown only on the lines of findings.
    pub inlay_values: Option<bool>,
    /// `coverage`; unset means that line coverage is not sent to the editor.
    pub coverage: Option<bool>,
    /// `compilerDiagnostics`; unset means [`CompilerDiagnostics::Errors`].
    pub compiler_diagnostics: Option<CompilerDiagnostics>,
    /// `cache`, as written: relative paths count from the project's root.
    pub cache: Option<PathBuf>,
    /// `solc`, as written: a version, a range or a path. [`Project`](super::Project) resolves it into its compiler's configuration.
    pub solc: Option<String>,
    /// `seed`.
    pub seed: Option<u64>,
    /// `test.directory`, as written: relative paths count from the project's root.
    pub test_directory: Option<PathBuf>,
    /// `exchange`, as written: the address for corpus sync with other machines.
    pub exchange: Option<String>,
    /// `shareFindings`; unset means that nothing is sent there.
    pub share_findings: Option<bool>,
    /// `world.<contract>`, by the contract's name.
    pub world: BTreeMap<String, WorldConfig>,
}

impl Config {
    /// Reads the text of a `bellwether.toml`. `file` only names it in the warnings.
    pub fn from_toml(text: &str, file: &Path) -> (Self, Vec<ProjectWarning>) {
        Self::read_toml(text, file, &SETTINGS)
    }

    /// Takes an editor's settings, as [`Config::read_json`] reads them.
    pub fn from_json(json: &serde_json::Value) -> (Self, Vec<ProjectWarning>) {
        Self::read_json(json, &SETTINGS)
    }

    /// The level of an oracle: as set, else its default; [`Level::Off`] for a name that is no oracle's.
    pub fn level(&self, oracle: &str) -> Level {
        let default = || OracleSetting::of(oracle).map_or(Level::Off, |setting| setting.level);
        self.oracles.get(oracle).copied().unwrap_or_else(default)
    }

    /// The level of an oracle at a place: that of the last entry of `levels` that fits, else that of the project.
    pub fn level_at(&self, oracle: &str, place: &PlaceNames<'_>) -> Level {
        let sets = |rule: &LevelRule| rule.oracles.get(oracle).copied().filter(|_| rule.place.fits(place));
        self.levels.iter().flatten().rev().find_map(sets).unwrap_or_else(|| self.level(oracle))
    }

    /// Whether an oracle is switched on anywhere.
    pub fn looks_for(&self, oracle: &str) -> bool {
        let levels = self.levels.iter().flatten().filter_map(|rule| rule.oracles.get(oracle).copied());
        levels.chain([self.level(oracle)]).any(|level| level != Level::Off)
    }

    /// Reads the text of a `bellwether.toml`. `file` only names it in the warnings.
    ///
    /// Unknown keys and wrong values are warnings with their line, and are left unset; a file that is not TOML is one warning.
    pub fn read_toml(text: &str, file: &Path, settings: &Settings) -> (Self, Vec<ProjectWarning>) {
        let mut reading = Reading::new(Some(file), settings);
        match DocumentNode::from_toml(text) {
            Ok(node) => reading.table(&node, ""),
            Err((line, message)) => {
                let message = format!("is not valid TOML: {message}; no setting of this file is in force until it is");
                reading.warn(Some(line), message);
            }
        }
        (reading.config, capped(reading.warnings))
    }

    /// Takes an editor's settings: nested (`{"budget": {"seconds": 5}}`), flat (`{"budget.seconds": 5}`), with or without the
    /// prefix `bellwether`. `null` anywhere means unset. Unknown keys and wrong values are warnings without file and line.
    pub fn read_json(json: &serde_json::Value, settings: &Settings) -> (Self, Vec<ProjectWarning>) {
        let mut reading = Reading::new(None, settings);
        let node = DocumentNode::from_json(json);
        match node.value {
            Value::Table(_) => reading.table(&node, ""),
            Value::Nothing => {}
            _ => reading.warn(None, format!("settings must be an object, not {}; they are ignored", node.describe())),
        }
        (reading.config, reading.warnings)
    }

    /// Overrides these settings with those that `stronger` sets. Oracles and worlds are merged by key; lists are
    /// replaced whole.
    #[must_use]
    pub fn overlay(self, stronger: Self) -> Self {
        let mut oracles = self.oracles;
        oracles.extend(stronger.oracles);
        let mut world = self.world;
        world.extend(stronger.world);
        Self {
            run: stronger.run.or(self.run),
            workers: stronger.workers.or(self.workers),
            budget_seconds: stronger.budget_seconds.or(self.budget_seconds),
            pause_on_battery: stronger.pause_on_battery.or(self.pause_on_battery),
            memory: stronger.memory.or(self.memory),
            oracles,
            levels: stronger.levels.or(self.levels),
            ignore: stronger.ignore.or(self.ignore),
            exclude: stronger.exclude.or(self.exclude),
            include: stronger.include.or(self.include),
            code_lens: stronger.code_lens.or(self.code_lens),
            inlay_values: stronger.inlay_values.or(self.inlay_values),
            coverage: stronger.coverage.or(self.coverage),
            compiler_diagnostics: stronger.compiler_diagnostics.or(self.compiler_diagnostics),
            cache: stronger.cache.or(self.cache),
            solc: stronger.solc.or(self.solc),
            seed: stronger.seed.or(self.seed),
            test_directory: stronger.test_directory.or(self.test_directory),
            exchange: stronger.exchange.or(self.exchange),
            share_findings: stronger.share_findings.or(self.share_findings),
            world,
        }
    }

    /// The rules that separate production contracts from tests, mocks and scripts.
    pub fn products(&self) -> Products {
        Products::new(self.include.as_deref().unwrap_or_default())
    }

    /// The memory limit of the corpus in MiB: as set, else the table's default.
    pub fn memory_mib(&self) -> u64 {
        self.memory.unwrap_or_else(|| Setting::own("memory").and_then(|s| s.default_value().as_u64()).unwrap_or(1024))
    }
}

/// One pass over a document.
struct Reading<'a> {
    file: Option<&'a Path>,
    settings: &'a Settings,
    config: Config,
    diff: DiffSettings,
    fork: ForkSettings,
    on_type: Option<bool>,
    warnings: Vec<ProjectWarning>,
}

impl<'a> Reading<'a> {
    fn new(file: Option<&'a Path>, settings: &'a Settings) -> Self {
        Self {
            file,
            settings,
            config: Config::default(),
            diff: DiffSettings::default(),
            fork: ForkSettings::default(),
            on_type: None,
            warnings: Vec::new(),
        }
    }

    /// Reads settings that a [`Config`] has no field for.
    fn part<T>(node: &DocumentNode, part: impl FnOnce(Reading<'_>) -> T) -> T {
        let settings = Settings::with_levels([]);
        let mut reading = Reading::new(None, &settings);
        reading.table(node, "");
        part(reading)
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
            None if WITHOUT_EFFECT.contains(&key) => {
                format!("unknown setting `{key}`; it never had an effect, so remove it")
            }
            None => format!("unknown setting `{key}`{}", suggestion(key, self.settings.iter().map(|s| s.key))),
        };
        self.warn(line, message);
    }

    /// The message for an unknown oracle, with a suggestion or the known names. `place` is appended to the name.
    fn no_oracle(&self, oracle: &str, place: &str) -> String {
        let meant = suggestion(oracle, self.settings.oracles());
        let names = || self.settings.oracles().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
        let hint = if meant.is_empty() { format!("; this version has {}", names()) } else { meant };
        format!("there is no oracle `{oracle}`{place}{hint}")
    }

    fn setting(&mut self, setting: &Setting, node: &DocumentNode) {
        let empty =
            node.text().is_some_and(str::is_empty) && !matches!(setting.kind, super::settings::SettingKind::Choice(_));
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
        if setting.kind == super::settings::SettingKind::Worlds
            && let Some((name, entry)) = node.entries().iter().find(|(_, entry)| !is_table(entry))
        {
            let message = format!(
                "`world.{name}` is not the table of a contract; put it under `[world.MyContract]`; `world` is ignored"
            );
            return self.warn(entry.line, message);
        }
        if !setting.kind.accepts(node) {
            let near = match setting.kind {
                super::settings::SettingKind::Choice(names) => {
                    node.text().map(|text| suggestion(text, names.iter().copied()))
                }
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

    /// Stores a value that the table has accepted.
    fn set(&mut self, key: &str, node: &DocumentNode) {
        let text = node.text();
        let path = || text.map(PathBuf::from);
        let number = || node.integer().and_then(|n| u64::try_from(n).ok());
        match key {
            "run" => {
                self.on_type = Some(text == Some(ON_TYPE));
                self.config.run = text.and_then(Run::from_name).or(Some(Run::OnSave));
            }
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
            "diff.enabled" => self.diff.enabled = node.boolean(),
            "diff.base" => self.diff.base = text.map(str::to_owned),
            _ if key.starts_with("fork.") => self.fork.set(key, node),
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
        const KEYS: [&str; 4] = ["parameters", "constructor", "chain_id", "calls"];
        let mut world =
            WorldConfig { file: self.file.map(Path::to_path_buf), line: node.line, ..WorldConfig::default() };
        let written = |text: &str, node: &DocumentNode| Written { text: text.to_owned(), line: node.line };
        for (name, node) in node.entries() {
            let key = format!("world.{contract}.{name}");
            match (name.as_str(), &node.value) {
                (_, Value::Nothing) => {}
                ("parameters", Value::Table(parameters)) => {
                    for (parameter, node) in parameters {
                        match node.text() {
                            Some(text) => drop(world.parameters.insert(parameter.clone(), written(text, node))),
                            None => {
                                self.wrong(&format!("{key}.{parameter}"), "the name of a contract or `stand-in`", node)
                            }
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
