//! [`UserSettings`] holds all settings from one file or editor. Adding a field to [`Config`] would break the public
//! API, so new settings go into [`ExtraSettings`].

use super::{config::Config, fork_settings::ForkSettings};

/// The settings of a `bellwether.toml` or an editor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserSettings {
    pub config: Config,
    pub(super) extra: ExtraSettings,
}

/// The settings that [`Config`] has no field for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ExtraSettings {
    pub(super) diff: DiffSettings,
    pub(super) fork: ForkSettings,
    /// Whether `run` is `onType`, which [`Config::run`] shows as `OnSave`.
    pub(super) on_type: Option<bool>,
    pub(super) mutate_when_idle: Option<bool>,
    pub(super) calm: Option<bool>,
    pub(super) upgrade_from: Option<String>,
}

impl ExtraSettings {
    /// Fills the unset settings from `weaker`.
    pub(super) fn over(self, weaker: &Self) -> Self {
        Self {
            diff: self.diff.over(&weaker.diff),
            fork: self.fork.over(&weaker.fork),
            upgrade_from: self.upgrade_from.or_else(|| weaker.upgrade_from.clone()),
            on_type: self.on_type.or(weaker.on_type),
            mutate_when_idle: self.mutate_when_idle.or(weaker.mutate_when_idle),
            calm: self.calm.or(weaker.calm),
        }
    }
}

/// The settings of the behaviour diff. They are validated when a [`Config`] is read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiffSettings {
    /// `diff.enabled`; unset means on.
    pub enabled: Option<bool>,
    /// `diff.base`; unset means `HEAD`.
    pub base: Option<String>,
}

impl DiffSettings {
    pub(super) fn over(self, weaker: &Self) -> Self {
        Self { enabled: self.enabled.or(weaker.enabled), base: self.base.or_else(|| weaker.base.clone()) }
    }
}
