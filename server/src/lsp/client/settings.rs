//! [`ClientSettings`] holds the user's editor settings, which arrive in `initializationOptions`,
//! `workspace/didChangeConfiguration` or `workspace/configuration`. The engine's settings table defines the keys. A
//! project's `bellwether.toml` is loaded separately, with the project.

use bellwether_source::project::Config;
use serde_json::Value;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// This server's section in the client's settings.
pub(crate) const SECTION: &str = "bellwether";

/// The settings of the editor.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ClientSettings {
    /// The values that the user set.
    pub(crate) user: Config,
    /// Those of the workspace folders that have others.
    pub(crate) folders: BTreeMap<PathBuf, Config>,
    /// Whether the client trusts its workspaces; `None` if it does not say.
    pub(crate) trusted: Option<bool>,
    /// Whether the client shows diagnostics and their related information inside hovers.
    pub(crate) diagnostics_in_hover: bool,
    /// Whether the client has commands that show a finding's trace and copy it.
    pub(crate) finding_commands: bool,
    /// Whether the client has a command that starts the debugger.
    pub(crate) debug_command: bool,
    /// Whether the client runs the commands that a hover links to.
    pub(crate) command_links: bool,
    /// Whether `calm` is on unless the user sets it.
    pub(crate) calm_by_default: bool,
    /// Whether a hover anywhere on a finding's line shows it.
    pub(crate) hovers_on_line: bool,
    /// Whether the client wants `bellwether/tests` notifications.
    pub(crate) live_tests: bool,
    /// Whether the client reports changes on disk.
    pub(crate) watches_files: bool,
}

impl ClientSettings {
    /// Parses `initializationOptions`. Also returns warnings about invalid values.
    pub(crate) fn from_options(options: Option<Value>) -> (Self, Vec<String>) {
        let mut options = options.unwrap_or_default();
        let mut take_option = |key: &str| options.as_object_mut().and_then(|options| options.shift_remove(key));
        // Any value other than `true` means untrusted.
        let trusted = take_option("trusted").filter(|value| !value.is_null()).map(|value| value == Value::Bool(true));
        let diagnostics_in_hover = take_option("diagnosticsInHover") == Some(Value::Bool(true));
        let hovers_on_line = take_option("hoverOnLine") == Some(Value::Bool(true));
        let finding_commands = take_option("findingCommands") == Some(Value::Bool(true));
        let debug_command = take_option("debugCommand") == Some(Value::Bool(true));
        let command_links = take_option("commandLinks") == Some(Value::Bool(true));
        let calm_by_default = take_option("calmByDefault") == Some(Value::Bool(true));
        let live_tests = take_option("liveTests") == Some(Value::Bool(true));
        let (user, warnings) = Config::from_json(&options);
        (
            Self {
                user,
                folders: BTreeMap::new(),
                trusted,
                diagnostics_in_hover,
                finding_commands,
                debug_command,
                command_links,
                calm_by_default,
                hovers_on_line,
                live_tests,
                watches_files: false,
            },
            warnings.into_iter().map(|warning| warning.message).collect(),
        )
    }

    /// The settings of the project at a path: those of the innermost folder around it override the others.
    pub(crate) fn at(&self, path: &Path) -> Self {
        let folder = path.ancestors().find_map(|folder| self.folders.get(folder));
        let user = self.user.clone().overlay(folder.cloned().unwrap_or_default());
        Self { user, folders: BTreeMap::new(), ..self.clone() }
    }

    /// Reads the client's answers for some folders, and leaves out those that change nothing. Also returns the warnings of
    /// the others.
    pub(crate) fn read_folders(&self, answers: Vec<(PathBuf, Value)>) -> (BTreeMap<PathBuf, Config>, Vec<String>) {
        let (mut folders, mut warnings) = (BTreeMap::<PathBuf, Config>::new(), Vec::new());
        let answers = BTreeMap::from_iter(answers.into_iter().filter(|(_, answer)| answer.is_object()));
        for (folder, answer) in answers {
            let (config, mistakes) = Config::from_json(&answer);
            // A folder inside another one does not inherit its settings.
            let is_nested = folders.keys().any(|outer| folder.starts_with(outer));
            if is_nested || self.user.clone().overlay(config.clone()) != self.user {
                folders.insert(folder, config);
            }
            warnings.extend(mistakes.into_iter().map(|mistake| mistake.message));
        }
        (folders, warnings)
    }

    /// Replaces the user settings and returns any warnings. Returns `None` if `settings` has nothing for this server,
    /// in which case the caller must pull them. Trust and the client's display flags never change here.
    pub(crate) fn update(&mut self, settings: &Value) -> Option<Vec<String>> {
        let ours = settings.get(SECTION).unwrap_or(settings);
        if ours.as_object().is_none_or(|object| object.is_empty() && settings.get(SECTION).is_none()) {
            return None;
        }
        let (user, warnings) = Config::from_json(ours);
        self.user = user;
        Some(warnings.into_iter().map(|warning| warning.message).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn trust_is_parsed_apart_from_settings() {
        for (options, trusted) in [
            (None, None),
            (Some(json!(null)), None),
            (Some(json!({ "workers": 2 })), None),
            (Some(json!({ "trusted": null })), None),
            (Some(json!({ "trusted": true })), Some(true)),
            (Some(json!({ "trusted": false })), Some(false)),
            (Some(json!({ "trusted": "perhaps" })), Some(false)),
        ] {
            let (settings, warnings) = ClientSettings::from_options(options.clone());
            assert_eq!((settings.trusted, warnings), (trusted, vec![]), "{options:?}");
        }
    }

    #[test]
    fn display_flags_are_parsed_apart_from_settings() {
        for (options, shown) in [
            (json!({}), (false, false)),
            (json!({ "diagnosticsInHover": true }), (true, false)),
            (json!({ "findingCommands": true }), (false, true)),
            (json!({ "diagnosticsInHover": 1, "findingCommands": "yes" }), (false, false)),
        ] {
            let (settings, warnings) = ClientSettings::from_options(Some(options.clone()));
            let actual = (settings.diagnostics_in_hover, settings.finding_commands);
            assert_eq!((actual, warnings), (shown, vec![]), "{options}");
        }
    }

    #[test]
    fn invalid_setting_warns_with_its_key() {
        let (settings, warnings) = ClientSettings::from_options(Some(json!({ "workers": 0, "seeed": 1, "seed": 7 })));
        assert_eq!(settings.user.seed, Some(7));
        assert!(warnings[0].contains("`workers`") && warnings[1].contains("`seeed`"), "{warnings:?}");
    }

    #[test]
    fn pushed_settings_replace_earlier_ones_unless_empty() {
        let set = |workers| Config { workers, ..Config::default() };
        for (pushed, after) in [
            (json!({ "bellwether": { "workers": 3 } }), Some(set(Some(3)))),
            (json!({ "workers": 3 }), Some(set(Some(3)))),
            (json!({ "bellwether": {} }), Some(set(None))),
            (json!({}), None),
            (json!(null), None),
            (json!([1]), None),
            (json!({ "bellwether": null }), None),
        ] {
            let mut settings = ClientSettings::from_options(Some(json!({ "workers": 2, "trusted": true }))).0;
            let actual = settings.update(&pushed).map(|_| settings.user.clone());
            assert_eq!(actual, after, "{pushed}");
            assert_eq!(settings.trusted, Some(true), "what was said of trust stays");
        }
    }
}
