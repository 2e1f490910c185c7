//! A [`Setting`] is one configuration key, and [`Settings`] is the table of all keys. The table drives parsing and
//! validation, and the extension's `package.json` and the docs are checked against it. `oracle_settings.rs` adds the
//! oracle levels. The values are in a [`Config`](super::Config).

use super::{
    choices::{CompilerDiagnostics, Run},
    document::{DocumentNode, Value},
    level::Level,
};

/// The prefix of the keys of oracles' levels; the name of the oracle follows.
pub(super) const LEVELS: &str = "oracles.";

/// One key of `bellwether.toml`, and of the editor's settings with `bellwether.` before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The key, dotted, without the prefix.
    pub key: &'static str,
    /// The values that it accepts.
    pub kind: SettingKind,
    /// The default, as JSON text; `null` where it depends on the machine or the project.
    pub default: &'static str,
    /// One sentence for the settings page.
    pub description: &'static str,
    /// The programs that read it.
    pub scope: Scope,
}

/// The type of a setting. `null` means unset, as does an empty string or path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettingKind {
    /// `true` or `false`.
    Boolean,
    /// A whole number, at least `least`.
    Integer {
        /// The smallest accepted value.
        least: u64,
    },
    /// One of these names.
    Choice(&'static [&'static str]),
    /// Any string.
    Text,
    /// A path. Relative paths are resolved against the project root.
    Path,
    /// A list of glob patterns.
    Globs,
    /// A table of strings.
    Texts,
    /// A table that has a [`WorldConfig`](super::WorldConfig) for contracts by name.
    Worlds,
    /// A list of tables, each an [`IgnoreRule`](super::IgnoreRule).
    Ignores,
    /// A list of tables, each a [`LevelRule`](super::LevelRule).
    Levels,
}

/// The programs that read a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The engine and the server: valid in `bellwether.toml` and in an editor.
    Everywhere,
    /// The server, from the editor's settings only. Not valid in `bellwether.toml`, which may be untrusted.
    User,
    /// The editor's client: not valid in `bellwether.toml`.
    Editor,
}

impl Setting {
    /// The setting of an oracle's level.
    pub const fn level(key: &'static str, default: Level, description: &'static str) -> Self {
        let default = match default {
            Level::Error => "\"error\"",
            Level::Warning => "\"warning\"",
            Level::Information => "\"information\"",
            Level::Hint => "\"hint\"",
            Level::Off => "\"off\"",
        };
        setting(key, SettingKind::Choice(Level::NAMES), default, description)
    }

    /// Looks up a setting other than an oracle level.
    pub(super) fn own(key: &str) -> Option<&'static Self> {
        FUZZING.iter().chain(PROJECT).find(|setting| setting.key == key)
    }

    /// The default as a JSON value.
    pub fn default_value(&self) -> serde_json::Value {
        // The table below is checked by a test to hold nothing but JSON.
        serde_json::from_str(self.default).unwrap_or_default()
    }

    /// The default in the VS Code extension and the Neovim plugin.
    pub fn default_in_editor(&self) -> serde_json::Value {
        if ON_IN_EDITORS.contains(&self.key) { true.into() } else { self.default_value() }
    }
}

impl SettingKind {
    /// Whether the value is of this kind.
    pub(super) fn accepts(self, node: &DocumentNode) -> bool {
        match self {
            Self::Boolean => node.boolean().is_some(),
            Self::Integer { least } => {
                node.integer().is_some_and(|n| n >= i128::from(least) && n <= i128::from(u64::MAX))
            }
            Self::Choice(names) => node.text().is_some_and(|text| names.contains(&text)),
            Self::Text | Self::Path => node.text().is_some(),
            Self::Globs => node.texts().is_some(),
            Self::Worlds => {
                let is_table = |node: &DocumentNode| matches!(node.value, Value::Table(_));
                is_table(node) && node.entries().iter().all(|(_, world)| is_table(world))
            }
            Self::Ignores | Self::Levels => match &node.value {
                Value::List(items) => items.iter().all(|item| matches!(item.value, Value::Table(_))),
                _ => false,
            },
            Self::Texts => {
                matches!(node.value, Value::Table(_)) && node.entries().iter().all(|(_, n)| n.text().is_some())
            }
        }
    }
}

/// The accepted values, as they follow "must be".
impl std::fmt::Display for SettingKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Boolean => f.write_str("`true` or `false`"),
            Self::Integer { least } => write!(f, "a whole number, {least} or more"),
            Self::Choice(names) => {
                write!(f, "one of {}", names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", "))
            }
            Self::Text => f.write_str("a string"),
            Self::Path => f.write_str("a path"),
            Self::Globs => f.write_str("a list of glob patterns"),
            Self::Texts => f.write_str("a table of strings"),
            Self::Worlds => f.write_str("a table of contracts, as in `[world.Vault]`"),
            Self::Ignores => f.write_str("a list of tables, each with `oracle`, `file` and `reason`"),
            Self::Levels => f.write_str("a list of tables, each with a location and `oracles`"),
        }
    }
}

const fn setting(key: &'static str, kind: SettingKind, default: &'static str, description: &'static str) -> Setting {
    Setting { key, kind, default, description, scope: Scope::Everywhere }
}

const fn user(key: &'static str, kind: SettingKind, default: &'static str, description: &'static str) -> Setting {
    Setting { key, kind, default, description, scope: Scope::User }
}

const fn editor(key: &'static str, kind: SettingKind, default: &'static str, description: &'static str) -> Setting {
    Setting { key, kind, default, description, scope: Scope::Editor }
}

/// A table of settings, in the order in which documents list them.
#[derive(Debug)]
pub struct Settings(Vec<Setting>);

impl Settings {
    /// All settings, with the oracle `levels` after the fuzzing settings.
    pub fn with_levels(levels: impl IntoIterator<Item = Setting>) -> Self {
        Self(FUZZING.iter().copied().chain(levels).chain(PROJECT.iter().copied()).collect())
    }

    /// The setting of that exact key.
    pub fn of(&self, key: &str) -> Option<&Setting> {
        self.iter().find(|setting| setting.key == key)
    }

    /// Iterates over all settings.
    pub fn iter(&self) -> std::slice::Iter<'_, Setting> {
        self.0.iter()
    }

    /// The names of the oracles that have a level.
    pub(super) fn oracles(&self) -> impl Iterator<Item = &'static str> {
        self.iter().filter_map(|setting| setting.key.strip_prefix(LEVELS))
    }
}

/// The switches that our own editor packages turn on when they start the server.
const ON_IN_EDITORS: [&str; 1] = ["calm"];

/// The settings on how to fuzz.
#[rustfmt::skip]
const FUZZING: &[Setting] = &[
    setting("run", SettingKind::Choice(&[Run::OnSave.name(), Run::OnType.name(), Run::Manual.name(), Run::Off.name()]), "\"onSave\"", "When to fuzz: after every save, also whenever typing pauses, only when asked, or never."),
    setting("workers", SettingKind::Integer { least: 1 }, "null", "Number of fuzzing threads. In an editor, open projects share them and the largest value \
        applies. Default: half of the cores in an editor, all cores on the command line."),
    setting("budget.seconds", SettingKind::Integer { least: 0 }, "0", "How long to fuzz after a save, in seconds. 0: until coverage stops growing."),
    setting("pauseOnBattery", SettingKind::Boolean, "false", "Pause fuzzing while the machine runs on battery. The power source is checked once a minute, and only while there is something to fuzz."),
    setting("memory", SettingKind::Integer { least: 64 }, "1024", "Memory limit in MiB. In an editor, it covers the whole server without its \
        compilers, and the largest value of the open projects applies. On the command line, it covers the corpora. At the limit, \
        corpus entries leave the memory, first those of contracts far from the open file. Findings and the stored corpus stay."),
];

/// The settings on the project and the editor.
#[rustfmt::skip]
const PROJECT: &[Setting] = &[
    setting("levels", SettingKind::Levels, "[]", "Oracle levels by location: each entry has `oracles` (levels by oracle name) and at least \
        one of `file` (a glob pattern), `contract`, `function` and `expression`. The last entry \
        that matches applies."),
    setting("ignore", SettingKind::Ignores, "[]", "Findings to ignore: each entry has the `oracle`, the `file` (a glob pattern), the `reason`, and, if needed, `contract`, `function` and `expression`."),
    setting("exclude", SettingKind::Globs, "[]", "Files and folders whose contracts are not fuzzed, as glob patterns from the project's root."),
    setting("include", SettingKind::Globs, "[]", "Files and folders to treat as production code although a folder's or contract's name \
        marks them as tests, mocks or examples, as glob patterns from the project's root. Other \
        such contracts get less fuzzing time, and their findings are at most `information`, \
        except for the checks that you wrote."),
    setting("codeLens", SettingKind::Boolean, "true", "Show findings, coverage and skipped contracts in code lenses."),
    setting("calm", SettingKind::Boolean, "null", "Keep lenses to contracts and to functions that are edited, failing or unreached, without counters, and \
        mark the edit that breaks a rule. Default: on in the VS Code extension and the Neovim plugin, else off."),
    setting("diff.enabled", SettingKind::Boolean, "true", "Show how edited functions behave differently from the base."),
    setting("diff.base", SettingKind::Text, "\"HEAD\"", "The git revision that behaviour is compared with."),
    setting("upgrade.from", SettingKind::Text, "null", "The git revision that is deployed behind the project's proxies, or `none` if nothing is \
        deployed yet. Upgrades are checked from there. Default: `diff.base`."),
    setting("mutateWhenIdle", SettingKind::Boolean, "false", "Once fuzzing is idle, show which changes of the edited functions the tests miss. Needs `diff.enabled`."),
    setting("inlayValues", SettingKind::Boolean, "false", "Show values as inlay hints on every line of one finding's failing call, and not only \
        on each finding's own line."),
    setting("coverage", SettingKind::Boolean, "false", "Show line coverage in the gutter: reached, not reached yet, unreachable, or run by a failing call."),
    setting("compilerDiagnostics", SettingKind::Choice(CompilerDiagnostics::NAMES), "\"errors\"", "Which of the compiler's messages to show."),
    setting("fork.url", SettingKind::Text, "null", "The fork that tests and harnesses start on: a node's URL, an alias of `[rpc_endpoints]`, or an anvil state file. `${NAME}` stands for a variable. Needs a trusted workspace."),
    setting("fork.blockNumber", SettingKind::Integer { least: 0 }, "null", "The block to fork in place of the latest."),
    setting("fork.requestsPerSecond", SettingKind::Integer { least: 1 }, "25", "The most requests that a node gets in a second. Unless this is set, a node on loopback has no limit."),
    setting("fork.maxRequests", SettingKind::Integer { least: 0 }, "20000", "The most requests that a node gets from one run or editor session. 0: use only cached state."),
    setting("fork.timeout", SettingKind::Integer { least: 1 }, "20", "How long to wait for a node's answer, or for the end of its rate limit, in seconds."),
    setting("cache", SettingKind::Path, "null", "Where builds, corpus and findings are kept. Default: the platform's cache folder."),
    setting("solc", SettingKind::Text, "null", "The compiler: a version (`0.8.28`), a range of versions (`^0.8.20`), or the path of an executable. Default: the project's own choice, else what each file's pragma asks for."),
    setting("seed", SettingKind::Integer { least: 0 }, "null", "The seed of the random generator. Default: the project's `fuzz.seed` in an editor, else a new one each time."),
    setting("world", SettingKind::Worlds, "{}", "Deployment overrides by contract name: `instances` adds contracts, `parameters` picks the contract to pass for a \
        parameter, `constructor` fixes constructor arguments, `chain_id` sets the chain id, and `calls` lists setup calls to make before fuzzing."),
    setting("test.directory", SettingKind::Path, "null", "The folder that regression tests are written to. Default: the project's test folder. A folder outside of the workspace counts only in the editor's settings."),
    user("exchange", SettingKind::Text, "null", "The shared corpus of a fleet: `nats://HOST/CAMPAIGN`, `s3://BUCKET/PREFIX` or a folder, \
        as for `bellwether fuzz --join`. Received sequences are replayed locally and reported \
        only if they fail. Nothing is sent unless `shareFindings` is set."),
    user("shareFindings", SettingKind::Boolean, "false", "Send local findings and call sequences to the location in `exchange`."),
    editor("server.path", SettingKind::Path, "null", "The path of the `bellwether` executable. Default: the one in the extension, else the one on PATH."),
    editor("server.extraEnv", SettingKind::Texts, "{}", "Environment variables for the server."),
    editor("trace.server", SettingKind::Choice(&["off", "messages", "verbose"]), "\"off\"", "Log the messages between the editor and the server."),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_default_is_json_of_its_own_kind() {
        for setting in &Settings::with_levels([Setting::level("oracles.one", Level::Hint, "One.")]).0 {
            let default: serde_json::Value = serde_json::from_str(setting.default).expect(setting.key);
            assert!(default.is_null() || setting.kind.accepts(&DocumentNode::from_json(&default)), "{}", setting.key);
        }
    }
}
