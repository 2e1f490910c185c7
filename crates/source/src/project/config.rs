//! A [`Config`] holds the user's settings from `bellwether.toml` and the editor, both validated against [`Settings`].
//! Every field may be unset. It holds no machine-dependent defaults and no build configuration. An invalid setting is a
//! warning, never an error.

use super::{
    choices::{CompilerDiagnostics, Run},
    fork_settings::ForkSettings,
    level::Level,
    oracle_settings::OracleSetting,
    products::Products,
    rules::{IgnoreRule, LevelRule, PlaceNames},
    settings::Setting,
    world::WorldConfig,
};
use std::{collections::BTreeMap, path::PathBuf};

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
    /// Whether a pattern without harm is a warning by default. It is no setting: `check` uses it to judge an edit.
    pub fails_on_patterns: bool,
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
    /// `cache`, as written. Relative paths are resolved against the project root.
    pub cache: Option<PathBuf>,
    /// `solc`, as written: a version, a range or a path. [`Project`](super::Project) resolves it into its compiler's configuration.
    pub solc: Option<String>,
    /// `seed`.
    pub seed: Option<u64>,
    /// `test.directory`, as written. Relative paths are resolved against the project root.
    pub test_directory: Option<PathBuf>,
    /// `exchange`, as written: the address for corpus sync with other machines.
    pub exchange: Option<String>,
    /// `shareFindings`; unset means that findings are not shared.
    pub share_findings: Option<bool>,
    /// `diff.enabled`; unset means on.
    pub diff_enabled: Option<bool>,
    /// `diff.base`; unset means `HEAD`.
    pub diff_base: Option<String>,
    /// `upgrade.from`.
    pub upgrade_from: Option<String>,
    /// `mutateWhenIdle`; unset means off.
    pub mutate_when_idle: Option<bool>,
    /// `calm`; unset means the client's default.
    pub calm: Option<bool>,
    /// `fork.*`.
    pub fork: ForkSettings,
    /// `world.<contract>`, by the contract's name.
    pub world: BTreeMap<String, WorldConfig>,
}

impl Config {
    /// An oracle's configured or default level; [`Level::Off`] for an unknown oracle.
    pub fn level(&self, oracle: &str) -> Level {
        self.oracles.get(oracle).copied().unwrap_or_else(|| self.default_level(oracle, false))
    }

    /// An oracle's level at a location: the last matching entry of `levels`, or else the project-wide level.
    pub fn level_at(&self, oracle: &str, place: &PlaceNames<'_>) -> Level {
        self.level_of_finding(oracle, place, false)
    }

    /// Like `level_at`, for a finding that may show only a pattern. A configured level applies to that too.
    pub fn level_of_finding(&self, oracle: &str, place: &PlaceNames<'_>, is_only_pattern: bool) -> Level {
        let sets = |rule: &LevelRule| rule.oracles.get(oracle).copied().filter(|_| rule.place.fits(place));
        let configured =
            self.levels.iter().flatten().rev().find_map(sets).or_else(|| self.oracles.get(oracle).copied());
        configured.unwrap_or_else(|| self.default_level(oracle, is_only_pattern))
    }

    fn default_level(&self, oracle: &str, is_only_pattern: bool) -> Level {
        let usual = OracleSetting::of(oracle).map_or(Level::Off, |setting| setting.level);
        let level = if is_only_pattern { usual.max(Level::Information) } else { usual };
        if level == Level::Information && self.fails_on_patterns { Level::Warning } else { level }
    }

    /// Whether an oracle is switched on anywhere.
    pub fn looks_for(&self, oracle: &str) -> bool {
        let levels = self.levels.iter().flatten().filter_map(|rule| rule.oracles.get(oracle).copied());
        levels.chain([self.level(oracle)]).any(|level| level != Level::Off)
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
            fails_on_patterns: stronger.fails_on_patterns || self.fails_on_patterns,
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
            diff_enabled: stronger.diff_enabled.or(self.diff_enabled),
            diff_base: stronger.diff_base.or(self.diff_base),
            upgrade_from: stronger.upgrade_from.or(self.upgrade_from),
            mutate_when_idle: stronger.mutate_when_idle.or(self.mutate_when_idle),
            calm: stronger.calm.or(self.calm),
            fork: stronger.fork.over(&self.fork),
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
