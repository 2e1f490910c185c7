//! A [`Project`] is a folder of contracts with its configuration: its layout (Foundry, Hardhat or plain), folders,
//! remappings, compiler, and Bellwether's own [`Config`]. This module finds and reads that configuration. It opens no
//! Solidity file, runs nothing (a Hardhat configuration is only parsed), and writes nothing.

mod boundary;
mod chain;
mod choices;
mod config;
pub mod crytic;
mod denied_warnings;
pub mod deployments;
mod document;
mod dotenv;
mod effective;
mod environment;
mod error;
mod evm;
mod exclude;
mod files;
mod fork_settings;
mod forks;
mod foundry;
mod foundry_keys;
mod foundry_layers;
mod foundry_toml;
mod hardhat;
mod harness_configs;
mod hints;
mod host_reads;
mod identity;
mod inline;
mod javascript;
mod keys;
mod level;
#[cfg(test)]
mod loading;
mod model;
mod names;
mod nearest;
mod node;
pub mod openzeppelin;
mod oracle_settings;
mod paths;
mod products;
mod profiles;
mod property_config;
mod regular_file;
mod remappings;
mod root;
mod rules;
mod runner;
#[cfg(test)]
mod sample_settings;
mod settings;
mod settings_reader;
mod snapshots;
mod solc;
mod test_chain;
mod test_config;
mod test_filter;
#[cfg(test)]
mod tree;
mod trust;
mod warning;
mod world;
mod yaml;

use std::path::{Path, PathBuf};

pub use foundry_compilers::artifacts::{EvmVersion, remappings::Remapping};

pub use self::chain::{ChainConfig, HostAccess};
pub use self::effective::record_reads_in;
pub use self::host_reads::{HostInput, HostReads};
pub use self::oracle_settings::SETTINGS;
pub use self::solc::release_of;
use self::{
    boundary::Boundary,
    environment::{Environment, Variables},
    paths::{absolute, resolve},
    remappings::Remappings,
};
pub use self::{
    choices::{CompilerDiagnostics, Run},
    config::Config,
    document::{decode_unicode, read_unicode},
    dotenv::DotenvFiles,
    error::ProjectError,
    exclude::check as check_glob,
    fork_settings::ForkSettings,
    identity::{FileIdentity, FileMap},
    level::Level,
    model::{CONFIG_FILE, CompilerConfig, FileRole, Layout, Project},
    products::Products,
    property_config::{FunctionFilter, PropertyConfig, PropertyConfigs, TestMode},
    regular_file::{MAX_MIB, read_bytes, read_text},
    rules::{IgnoreRule, LevelRule, PlaceNames, PlaceRule},
    settings::{Scope, Setting, SettingKind, Settings},
    solc::SolcChoice,
    test_config::TestConfig,
    warning::ProjectWarning,
    world::{WorldConfig, Written},
};
pub(crate) use self::{
    document::DocumentNode,
    identity::drive_spellings,
    model::ToolSettings,
    profiles::{CodeOptions, ProfileId},
};
pub use self::{inline::InlineConfig, nearest::suggestion, oracle_settings::OracleSetting};

impl Project {
    /// Reads the project at a root, with the profile that `FOUNDRY_PROFILE` names.
    ///
    /// # Errors
    /// If there is no such folder, or its `foundry.toml` cannot be used. Everything else is among the warnings.
    pub fn load(root: &Path) -> Result<Self, ProjectError> {
        Self::load_with(root, None, &SETTINGS)
    }

    /// Like `load`, but confines regression tests to `workspace`. It defaults to the enclosing git work tree, or else
    /// the root.
    ///
    /// # Errors
    /// As [`Project::load`].
    pub fn load_in(root: &Path, workspace: Option<&Path>) -> Result<Self, ProjectError> {
        Self::load_with(root, workspace, &SETTINGS)
    }

    /// Finds the root of a file or folder and reads the project there. A `.sol` file outside of any project and of the workspace
    /// is a project of that one file.
    ///
    /// # Errors
    /// As [`Project::load`], and if `path` does not exist.
    pub fn open(path: &Path, workspace: Option<&Path>) -> Result<Self, ProjectError> {
        Self::open_with(path, workspace, &SETTINGS)
    }

    /// The root of the project that `path` belongs to, a file or folder that need not exist.
    ///
    /// That is the nearest folder from `path` upwards that holds a `bellwether.toml`, `foundry.toml` or `hardhat.config.*`. A
    /// project below another one's `lib` or `node_modules` is a dependency, and its files belong to the outer project, unless
    /// it was itself given as `path` or is the workspace. The search ends at the enclosing git work tree or at the workspace,
    /// whichever is further up, and never goes above the home directory. Without any configuration, the root is the workspace
    /// if that contains `path`, else `path` itself or, for a file, its folder.
    pub fn find_root(path: &Path, workspace: Option<&Path>) -> PathBuf {
        root::find_root(path, workspace)
    }

    /// The sorted roots of all projects below a folder. Skips nested projects, and hidden, dependency and build folders
    /// such as `node_modules`, `lib`, `out` and `dist`. Empty if the folder is itself a project.
    pub fn projects_under(folder: &Path) -> Vec<PathBuf> {
        root::projects_under(folder)
    }

    /// Like [`Project::load_in`], with a custom settings table.
    ///
    /// # Errors
    /// As [`Project::load`].
    pub fn load_with(root: &Path, workspace: Option<&Path>, settings: &Settings) -> Result<Self, ProjectError> {
        Self::load_with_variables(root, workspace, Environment::of_process(), settings)
    }

    /// Like [`Project::open`], with a custom settings table.
    ///
    /// # Errors
    /// As [`Project::open`].
    pub fn open_with(path: &Path, workspace: Option<&Path>, settings: &Settings) -> Result<Self, ProjectError> {
        let path = absolute(path);
        if !path.exists() {
            return Err(ProjectError::Missing { path });
        }
        let root = Self::find_root(&path, workspace);
        let in_workspace = workspace.is_some_and(|workspace| path.starts_with(absolute(workspace)));
        let is_solidity = path.is_file() && path.extension().is_some_and(|it| it == "sol");
        let is_lone = is_solidity && !in_workspace && !root::is_root(&root);
        let root = root::of_lone_test(&path).filter(|_| is_lone).unwrap_or(&root);
        let mut project = Self::load_with(root, workspace, settings)?;
        if is_lone {
            project.sources = vec![path];
        }
        Ok(project)
    }

    /// Overrides `bellwether.toml` with the settings of an editor or the command line. This cannot be undone: when
    /// those settings change, reload the project.
    pub fn configure(&mut self, stronger: Config) {
        if let Some(directory) = &stronger.test_directory {
            self.boundary.allow(&resolve(&self.root, directory));
        }
        self.apply_overrides(stronger);
    }

    /// The remappings that this project's configuration would give at `root`. Paths outside of `scratch`, a folder around
    /// this project, were written as absolute ones and stay.
    pub fn remappings_at(&self, root: &Path, scratch: &Path) -> Vec<Remapping> {
        let anchored = Remappings::new(root);
        self.remappings.iter().map(|remapping| anchored.moved(remapping, &self.root, scratch)).collect()
    }

    /// Whether a regression test may be written to a file: it is inside of the workspace or of the folder that the user has named,
    /// symbolic links considered.
    pub fn may_write_test(&self, file: &Path) -> bool {
        self.boundary.holds(file)
    }

    fn apply_overrides(&mut self, stronger: Config) {
        self.config = std::mem::take(&mut self.config).overlay(stronger);
        if let Some(solc) = &self.config.solc {
            match SolcChoice::parse(solc, &self.root) {
                Ok(choice) => self.compiler.solc = Some(choice),
                Err(reason) => {
                    let message = format!("`solc` {reason}; it is ignored");
                    self.warnings.push(ProjectWarning { file: None, line: None, message });
                }
            }
        }
        if let Some(directory) = &self.config.test_directory {
            self.tests = resolve(&self.root, directory);
            if !self.test_folders.contains(&self.tests) {
                self.test_folders.push(self.tests.clone());
            }
        }
    }

    /// The canonical folders that belong to the project: its root, its git work tree and hoisted `node_modules`.
    /// Folders named in its configuration are excluded, since it can name any folder.
    pub fn own_folders(&self) -> Vec<PathBuf> {
        let mut folders = Vec::new();
        for root in self.originals.iter().chain([&self.root]) {
            folders.push(root.clone());
            folders.extend(root::work_tree(root).map(Path::to_owned));
            folders.extend(root::hoisted_node_modules(root));
        }
        folders.iter().filter_map(|folder| folder.canonicalize().ok()).collect()
    }

    fn load_with_variables(
        root: &Path,
        workspace: Option<&Path>,
        variables: Variables,
        settings: &Settings,
    ) -> Result<Self, ProjectError> {
        let root = absolute(root);
        if !root.exists() {
            return Err(ProjectError::Missing { path: root });
        }
        if !root.is_dir() {
            return Err(ProjectError::NotAFolder { path: root });
        }
        let mut warnings = Vec::new();
        let environment = Environment::read(&root, variables, &mut warnings);
        let mut project = if root.join(foundry_toml::FILE).is_file() {
            foundry::load(&root, &environment)?
        } else if let Some(file) = root::hardhat_config(&root) {
            hardhat::load(&root, &file, &Boundary::around(&root, workspace), &environment)
        } else {
            Self::plain(&root)
        };
        // Other tools parse `.env` more leniently than forge.
        if project.layout == Layout::Foundry {
            project.warnings.append(&mut warnings);
        }
        project.environment = environment;
        project.own_outputs.clone_from(&project.outputs);
        // A configured project names its output folders. A plain folder may contain any tool's output.
        let outputs =
            if project.layout == Layout::Plain { &root::BUILD_FOLDERS[..] } else { &root::BUILD_FOLDERS[..3] };
        for name in outputs {
            let folder = root.join(name);
            if !project.outputs.contains(&folder) {
                project.outputs.push(folder);
            }
        }
        for folder in root::hoisted_node_modules(&root) {
            if !project.libraries.contains(&folder) {
                project.libraries.push(folder);
            }
        }
        project.boundary = Boundary::around(&root, workspace);
        project.confine_tests();
        project.warnings.extend(openzeppelin::warnings(&project.root));
        project.warnings.extend(node::check_manifest(&project.root));
        project.read_config(settings);
        project.read_harness_configs();
        project.check_source_folders();
        project.check_test_folder();
        let permissions = project.host.iter().flat_map(|host| &host.permissions);
        project.readable = permissions.filter(|(_, may_read)| *may_read).map(|(path, _)| path.clone()).collect();
        Ok(project)
    }

    fn check_source_folders(&mut self) {
        let (file, key) = match self.layout {
            Layout::Foundry => (Some(self.root.join(foundry_toml::FILE)), "src"),
            Layout::Hardhat => (root::hardhat_config(&self.root), "paths.sources"),
            Layout::Plain => return,
        };
        // Tests compile their imports, so a misnamed source folder can go unnoticed in a working project.
        let mut usual = ["src", "contracts"].map(|name| self.root.join(name)).into_iter().filter(|it| it.is_dir());
        let instead = usual.next().filter(|_| self.layout == Layout::Foundry && self.sources.len() == 1);
        for source in self.sources.iter_mut().filter(|source| !source.exists()) {
            let missing = format!("there is no folder {} to look for contracts in", source.display());
            let message = match &instead {
                Some(folder) => {
                    source.clone_from(folder);
                    format!("{missing}, so {} is used; correct `{key}`", folder.display())
                }
                None => format!("{missing}; make it, or name the right one (`{key}`)"),
            };
            self.warnings.push(ProjectWarning { file: file.clone(), line: None, message });
        }
    }

    /// Warns if the `test` of `foundry.toml` names no folder. Projects without tests often spell out the default.
    fn check_test_folder(&mut self) {
        let Some(folder) = self.test_folders.first() else { return };
        let is_named = self.layout == Layout::Foundry && *folder != self.root.join("test");
        // A folder outside of the workspace has had its warning.
        if is_named && !folder.exists() && self.boundary.holds(folder) {
            let missing = format!("there is no folder {} to look for tests in", folder.display());
            let message = format!("{missing}; make it, or name the right one (`test`)");
            self.warnings.push(ProjectWarning { file: Some(self.root.join(foundry_toml::FILE)), line: None, message });
        }
    }

    /// Whether a file that has a warning cannot be read or understood at all, so that defaults stand in for its settings.
    pub fn is_lost_config(&self, file: &Path) -> bool {
        self.lost_configs.iter().any(|lost| lost == file) || file.is_file() && document::read(file).is_err()
    }

    fn read_config(&mut self, settings: &Settings) {
        let file = self.root.join(CONFIG_FILE);
        if !file.is_file() {
            return;
        }
        match document::read(&file) {
            Ok(text) => {
                let (config, mut warnings) = Config::read_toml(&text, &file, settings);
                self.warnings.append(&mut warnings);
                self.lost_configs.extend(config.is_none().then(|| file.clone()));
                let config = self.confined(config.unwrap_or_default(), &text, file);
                self.apply_overrides(config);
            }
            Err(error) => {
                let message = format!("cannot be read: {error}; it is ignored until that is fixed");
                self.warnings.push(ProjectWarning { file: Some(file), line: None, message });
            }
        }
    }

    /// Replaces the layout's test folder if it is outside the workspace. Only the user's own settings may direct writes
    /// there.
    fn confine_tests(&mut self) {
        if self.boundary.holds(&self.tests) {
            return;
        }
        let (file, key) = match self.layout {
            Layout::Foundry => (Some(self.root.join(foundry_toml::FILE)), "test"),
            Layout::Hardhat => (root::hardhat_config(&self.root), "paths.tests"),
            Layout::Plain => (None, "test"),
        };
        let refused = std::mem::replace(&mut self.tests, self.root.join("test"));
        if !self.boundary.holds(&self.tests) {
            // `test` is itself a link out of the workspace.
            self.tests.clone_from(&self.root);
        }
        self.warn_outside_workspace(key, file, None, &refused);
    }

    /// Removes `test.directory` from the `bellwether.toml` settings if it points outside the workspace.
    fn confined(&mut self, mut config: Config, text: &str, file: PathBuf) -> Config {
        let outside = |directory: &PathBuf| !self.boundary.holds(&resolve(&self.root, directory));
        if let Some(refused) = config.test_directory.take_if(|directory| outside(directory)) {
            let node = DocumentNode::from_toml(text).ok();
            let line = node.as_ref().and_then(|node| node.get("test")?.get("directory")?.line);
            self.warn_outside_workspace("test.directory", Some(file), line, &resolve(&self.root, refused));
        }
        config
    }

    fn warn_outside_workspace(&mut self, key: &str, file: Option<PathBuf>, line: Option<usize>, refused: &Path) {
        let message = format!(
            "`{key}` leads out of the workspace, to {}, so regression tests go to {}; to have them elsewhere, set `test.directory` \
             in the editor, or give `bellwether test --out`",
            refused.canonicalize().as_deref().unwrap_or(refused).display(),
            self.tests.display()
        );
        self.warnings.push(ProjectWarning { file, line, message });
    }

    /// A folder without a build configuration. Everything is source, except the usual test, script and dependency
    /// folders.
    fn plain(root: &Path) -> Self {
        let existing = |name: &str| Some(root.join(name)).filter(|folder| folder.is_dir());
        let tests = existing("test").or_else(|| existing("tests")).unwrap_or_else(|| root.join("test"));
        let mut project = Self {
            sources: vec![root.to_path_buf()],
            test_folders: vec![tests.clone()],
            tests,
            scripts: existing("script"),
            libraries: existing("lib").into_iter().chain(existing("node_modules")).collect(),
            ..Self::empty(root)
        };
        let mut remappings = Remappings::new(root);
        remappings.read_text_file(&mut project.warnings);
        remappings.detect(existing("lib").as_slice(), &[], None);
        project.remappings = remappings.finish();
        project
    }
}

#[cfg(test)]
mod tests;
