//! A [`FoundryToml`] is a `foundry.toml`, read as forge 1.x reads it: the chosen profile over `default`, keys in any case, forge's own
//! defaults and its folder detection.

use foundry_compilers::artifacts::EvmVersion;
use std::path::{Path, PathBuf};

use super::{
    document::{self, DocumentNode},
    environment::Variables,
    error::ProjectError,
    evm::{AMSTERDAM_LIMITS, parse_evm_version},
    foundry_layers::Layers,
    model::{CompilerConfig, Project},
    paths::resolve,
    solc::SolcChoice,
    warning::ProjectWarning,
};

/// The file's name.
pub(super) const FILE: &str = "foundry.toml";

/// A `foundry.toml`, with a profile chosen.
pub(super) struct FoundryToml {
    file: PathBuf,
    root: PathBuf,
    layers: Layers,
    /// The chosen profile, unless it is `default`.
    pub(super) profile: Option<String>,
}

impl FoundryToml {
    /// Reads a root's file. Environment variables override it, and it overrides the global file in `home`. A missing
    /// profile falls back to `default`.
    pub(super) fn read(root: &Path, variables: &Variables, home: Option<&Path>) -> Result<Self, ProjectError> {
        let profile = variables.get("FOUNDRY_PROFILE").filter(|name| !name.is_empty() && *name != "default").cloned();
        let file =
            resolve(root, variables.get("FOUNDRY_CONFIG").filter(|path| !path.is_empty()).map_or(FILE, String::as_str));
        let global = home.map(|home| home.join(".foundry").join(FILE)).filter(|file| file.is_file());
        let mut layers = Layers::default();
        layers.add_variables(variables);
        for file in std::iter::once(&file).chain(&global) {
            layers.add_file(file, profile.as_deref().unwrap_or("default"))?;
        }
        if let Some(name) = profile.as_ref().filter(|_| !layers.has_profile) {
            let message = format!("there is no `[profile.{name}]`, which FOUNDRY_PROFILE names; `default` is used");
            layers.warnings.push(ProjectWarning { file: Some(file.clone()), line: None, message });
        }
        Ok(Self { file, root: root.to_path_buf(), layers, profile })
    }

    /// Adds a warning for each part of the configuration that could not be used as written.
    pub(super) fn add_warnings_to(mut self, project: &mut Project) {
        project.warnings.append(&mut self.layers.warnings);
        self.layers.check(project);
    }

    /// The configured source folder. Defaults to `src`, or to `contracts` if only that folder exists.
    pub(super) fn source(&self) -> Result<PathBuf, ProjectError> {
        let js = !self.root.join("src").exists() && self.root.join("contracts").exists();
        self.folder("src", if js { "contracts" } else { "src" })
    }

    /// The configured library folders. Defaults to `lib`, and `node_modules` if it exists.
    pub(super) fn libraries(&self) -> Result<Vec<PathBuf>, ProjectError> {
        if let Some(configured) = self.folders("libs")? {
            return Ok(configured);
        }
        let (lib, modules) = (self.root.join("lib"), self.root.join("node_modules"));
        Ok(match (lib.exists(), modules.exists()) {
            (true, true) => vec![lib, modules],
            (false, true) => vec![modules],
            (_, false) => vec![lib],
        })
    }

    /// Calls `add` with each configured remapping, in order. Its errors become warnings.
    pub(super) fn remappings(&mut self, mut add: impl FnMut(&str) -> Result<(), String>) -> Result<(), ProjectError> {
        self.texts("remappings")?;
        let Some(DocumentNode { value: document::Value::List(items), .. }) = self.get("remappings").cloned() else {
            return Ok(());
        };
        for item in items {
            if let Some(Err(reason)) = item.text().map(&mut add) {
                self.warn("remappings", item.line, reason);
            }
        }
        Ok(())
    }

    pub(super) fn compiler(&mut self) -> Result<CompilerConfig, ProjectError> {
        // forge prefers `solc` to its older name where both are given.
        let named = |table: &DocumentNode| ["solc", "solc_version"].into_iter().find(|key| table.get(key).is_some());
        let key = self.layers.layers.iter().find_map(|layer| named(&layer.table)).unwrap_or("solc");
        let solc = match self.text(key)? {
            Some(text) if text.trim().starts_with("solar:") => {
                self.warn(
                    key,
                    None,
                    format!("`{key}` names Solar, which is not supported; solc is chosen by the pragmas"),
                );
                None
            }
            Some(text) => Some(SolcChoice::parse(text, &self.root).map_err(|_| {
                self.wrong(key, "a version (`0.8.28`), a range (`^0.8.20`) or a path", format!("{text:?}"))
            })?),
            None => None,
        };
        let evm_version = match self.text("evm_version")?.map(parse_evm_version).transpose() {
            Ok(version) => version,
            Err(reason) => {
                self.warn("evm_version", None, format!("`evm_version` {reason}; the default is used"));
                None
            }
        };
        if evm_version == Some(EvmVersion::Amsterdam) {
            self.warn("evm_version", None, AMSTERDAM_LIMITS.to_owned());
        }
        let runs = self.integer("optimizer_runs")?;
        // Since forge 1.0 the optimizer is off by default, and `optimizer_runs` turns it on.
        let optimizer = self.boolean("optimizer")?.unwrap_or(runs.is_some_and(|runs| runs > 0));
        Ok(CompilerConfig {
            solc,
            listed: Vec::new(),
            evm_version,
            optimizer: Some(optimizer),
            optimizer_runs: Some(runs.unwrap_or(200)),
            via_ir: self.boolean("via_ir")?.unwrap_or(false),
        })
    }

    /// The low 64 bits of `fuzz.seed`.
    pub(super) fn seed(&mut self) -> Option<u64> {
        let seed = self.get("fuzz.seed")?.uint();
        if seed.is_none() {
            self.warn(
                "fuzz.seed",
                None,
                "`seed` of `[fuzz]` is not used: write a number, such as `7` or `\"0x7\"`".to_owned(),
            );
        }
        seed.map(|seed| seed.as_limbs()[0])
    }

    pub(super) fn get(&self, key: &str) -> Option<&DocumentNode> {
        self.layers.find(key).map(|(_, node)| node)
    }

    /// The values of a key in all layers, highest precedence first.
    pub(super) fn all(&self, key: &str) -> impl Iterator<Item = &DocumentNode> {
        self.layers.layers.iter().filter_map(move |layer| layer.table.at(key))
    }

    pub(super) fn items(&self, key: &str) -> &[DocumentNode] {
        self.get(key).map(DocumentNode::items).unwrap_or_default()
    }

    /// The value of a key that must be of one kind.
    fn value<'a, T>(
        &'a self,
        key: &str,
        expected: &'static str,
        take: impl FnOnce(&'a DocumentNode) -> Option<T>,
    ) -> Result<Option<T>, ProjectError> {
        let Some(node) = self.get(key) else {
            return Ok(None);
        };
        take(node).map(Some).ok_or_else(|| self.wrong(key, expected, node.describe()))
    }

    fn text(&self, key: &str) -> Result<Option<&str>, ProjectError> {
        self.value(key, "a string", DocumentNode::text)
    }

    fn texts(&self, key: &str) -> Result<Option<Vec<&str>>, ProjectError> {
        self.value(key, "a list of strings", DocumentNode::texts)
    }

    pub(super) fn boolean(&self, key: &str) -> Result<Option<bool>, ProjectError> {
        self.value(key, "`true` or `false`", DocumentNode::boolean)
    }

    fn integer(&self, key: &str) -> Result<Option<u32>, ProjectError> {
        self.value(key, "a whole number below 2^32", |node| node.integer().and_then(|n| u32::try_from(n).ok()))
    }

    pub(super) fn folder(&self, key: &str, default: &str) -> Result<PathBuf, ProjectError> {
        Ok(resolve(&self.root, self.text(key)?.unwrap_or(default)))
    }

    pub(super) fn folders(&self, key: &str) -> Result<Option<Vec<PathBuf>>, ProjectError> {
        Ok(self.texts(key)?.map(|folders| folders.iter().map(|folder| resolve(&self.root, folder)).collect()))
    }

    fn wrong(&self, key: &str, expected: &'static str, found: String) -> ProjectError {
        ProjectError::Value {
            file: self.layers.find(key).map_or(&self.file, |(layer, _)| &layer.origin).clone(),
            line: self.get(key).and_then(|node| node.line).unwrap_or(1),
            key: key.to_owned(),
            expected,
            found,
        }
    }

    /// Warns about a key that is set. `line` defaults to the key's line.
    pub(super) fn warn(&mut self, key: &str, line: Option<usize>, message: String) {
        let warning = self.layers.find(key).map(|(layer, node)| layer.warning(line.or(node.line), message));
        self.layers.warnings.extend(warning);
    }
}
