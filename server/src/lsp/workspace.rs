//! The [`Workspace`] holds the client's open folders. It discovers their projects and maps files to projects, but does
//! not open projects. Discovery can be slow, so it runs on separate threads.

use super::{
    event::ServerEvent,
    project::build::{Enclosing, Extent},
    uri::path_of,
};
use crate::roots::is_solidity;
use bellwether_source::project::{CONFIG_FILE, FileIdentity, Project};
use bellwether_world::recording;
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    sync::mpsc::Sender,
};
use tower_lsp_server::ls_types::{
    DidChangeWatchedFilesRegistrationOptions, FileSystemWatcher, GlobPattern, InitializeParams, Registration,
    WatchKind, WorkspaceFolder,
    notification::{DidChangeWatchedFiles, Notification},
};

/// The configuration files that affect a build.
const CONFIGURATION: [&str; 3] = ["foundry.toml", "remappings.txt", CONFIG_FILE];

/// The client's folders.
#[derive(Debug, Default)]
pub(super) struct Workspace {
    folders: Vec<PathBuf>,
    /// Whether `initializationOptions` has any settings. Neither an empty object, which Emacs always sends, nor
    /// `trusted` alone counts.
    pub(super) has_options: bool,
    /// Whether the initial settings request is pending. No project is opened until it completes.
    pub(super) awaits_settings: bool,
    /// The number of folders that are being searched.
    searching: usize,
}

impl Workspace {
    /// Reads the folders from `workspaceFolders`, or the deprecated `rootUri` or `rootPath`.
    pub(super) fn of(params: &InitializeParams) -> Self {
        #[allow(deprecated, reason = "older clients know no workspace folders")]
        let root =
            || params.root_uri.as_ref().and_then(path_of).or_else(|| params.root_path.as_deref().map(PathBuf::from));
        let folders = match &params.workspace_folders {
            Some(folders) => folders.iter().filter_map(|folder| path_of(&folder.uri)).collect(),
            None => root().into_iter().collect(),
        };
        let has_settings = |options: &Value| {
            !options.is_null() && options.as_object().is_none_or(|object| object.keys().any(|key| key != "trusted"))
        };
        let has_options = params.initialization_options.as_ref().is_some_and(has_settings);
        Self { folders, has_options, ..Self::default() }
    }

    /// The open folders, as the client spells them.
    pub(super) fn folders(&self) -> &[PathBuf] {
        &self.folders
    }

    /// Searches all folders for projects. The results come as events.
    pub(super) fn discover_all(&mut self, events: &Sender<ServerEvent>) {
        for folder in self.folders.clone() {
            self.discover(folder, events);
        }
    }

    fn discover(&mut self, folder: PathBuf, events: &Sender<ServerEvent>) {
        let (events, searched) = (events.clone(), folder.clone());
        let search = move || {
            let mut roots = Project::projects_under(&folder);
            if roots.is_empty() {
                roots.push(Project::find_root(&folder, Some(&folder)));
            }
            // The receiver is gone once the server has shut down.
            let _ = events.send(ServerEvent::Discovered { folder, roots });
        };
        match std::thread::Builder::new().name("discover".to_owned()).spawn(search) {
            Ok(_) => self.searching += 1,
            Err(error) => {
                tracing::error!("cannot start the thread that looks for projects in {}: {error}", searched.display());
            }
        }
    }

    /// Searches the workspace folder that contains `path` again, since a new configuration file may define a new
    /// project.
    pub(super) fn discover_around(&mut self, path: &Path, events: &Sender<ServerEvent>) {
        if let Some(folder) = self.around(path).cloned() {
            self.discover(folder, events);
        }
    }

    /// Records that a folder's search has finished. Returns whether the folder is still open.
    pub(super) fn discovered(&mut self, folder: &Path) -> bool {
        self.searching -= 1;
        self.folders.iter().any(|open| open == folder)
    }

    /// Opens folders, and looks for the projects in them.
    pub(super) fn add(&mut self, folders: &[WorkspaceFolder], events: &Sender<ServerEvent>) {
        for folder in paths_of(folders) {
            if !self.folders.contains(&folder) {
                self.folders.push(folder.clone());
                self.discover(folder, events);
            }
        }
    }

    /// Closes folders. Returns a predicate for the paths that have left the workspace.
    pub(super) fn remove(&mut self, folders: &[WorkspaceFolder]) -> impl Fn(&Path) -> bool {
        let removed = paths_of(folders);
        self.folders.retain(|folder| !removed.contains(folder));
        move |path: &Path| removed.iter().any(|folder| path.starts_with(folder)) && self.around(path).is_none()
    }

    /// Searches the open folders that overlap a `removed` one under another spelling, since their projects were closed with it.
    pub(super) fn discover_aliases(&mut self, removed: &[WorkspaceFolder], events: &Sender<ServerEvent>) {
        let is_linked_into =
            |inner: &Path, outer: &Path| FileIdentity::of(inner).under(outer).is_some_and(|it| it != inner);
        for folder in self.folders.clone() {
            if paths_of(removed).iter().any(|path| is_linked_into(path, &folder) || is_linked_into(&folder, path)) {
                self.discover(folder, events);
            }
        }
    }

    /// The extent of a file's project; `None` during discovery, or if the file is not a project's own Solidity source.
    pub(super) fn extent_of(&self, path: &Path) -> Option<Extent> {
        let is_dependency = path.components().any(|part| part.as_os_str() == "node_modules");
        let is_searching = self.awaits_settings || self.searching > 0;
        if is_searching || !is_solidity(path) || is_dependency {
            return None;
        }
        if let Some(folder) = self.around(path) {
            return Some(Extent::Folder(Project::find_root(path, Some(folder))));
        }
        match Project::open(path, None) {
            Ok(project) if project.sources == [path] => Some(Extent::File(path.to_owned())),
            Ok(project) => Some(Extent::Folder(project.root)),
            Err(error) => {
                tracing::warn!("{error}");
                None
            }
        }
    }

    /// The workspace around a project.
    pub(super) fn enclosing(&self, extent: &Extent) -> Enclosing {
        let folder = self.around(extent.path()).cloned();
        let own = match extent {
            Extent::Folder(root) => root,
            Extent::File(file) => file.parent().unwrap_or(file),
        };
        let trusted_as = folder.clone().unwrap_or_else(|| own.to_owned());
        Enclosing { folder, trusted_as }
    }

    /// The innermost workspace folder that contains a path.
    fn around(&self, path: &Path) -> Option<&PathBuf> {
        self.folders.iter().filter(|folder| path.starts_with(folder)).max_by_key(|folder| folder.components().count())
    }
}

fn paths_of(folders: &[WorkspaceFolder]) -> Vec<PathBuf> {
    folders.iter().filter_map(|folder| path_of(&folder.uri)).collect()
}

/// The file watcher registration, for changes made outside the editor, such as a checkout.
pub(super) fn watchers() -> Registration {
    let watcher = |glob, kind| FileSystemWatcher { glob_pattern: GlobPattern::String(glob), kind };
    let watchers = vec![
        watcher("**/*.sol".to_owned(), None),
        watcher(format!("**/{{{},hardhat.config.*,*.toml,.env}}", CONFIGURATION.join(",")), None),
        watcher("**/*.{yaml,yml}".to_owned(), None),
        watcher("**/*{medusa,Medusa}*.json".to_owned(), None),
        watcher(format!("**/{}/*.json", recording::FOLDER), None),
        watcher(format!("**/{}", recording::FOLDER), None),
        // A deleted folder produces one event, and none for its files.
        watcher("**".to_owned(), Some(WatchKind::Delete)),
    ];
    let options = serde_json::to_value(DidChangeWatchedFilesRegistrationOptions { watchers })
        .unwrap_or(json!({ "watchers": [] }));
    let method = DidChangeWatchedFiles::METHOD.to_owned();
    Registration { id: "bellwether/files".to_owned(), method, register_options: Some(options) }
}

/// Whether a change of this file can affect a build.
pub(super) fn is_input(path: &Path) -> bool {
    // `foundry.toml` can extend any TOML file.
    let may_configure = path.ends_with(".env") || path.extension().is_some_and(|extension| extension == "toml");
    let is_recorded = recording::is_recording(path) || path.ends_with(recording::FOLDER);
    is_solidity(path) || is_configuration(path) || may_configure || is_recorded
}

/// Whether a file configures a project.
pub(super) fn is_configuration(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy()).unwrap_or_default();
    CONFIGURATION.contains(&name.as_ref())
        || name.starts_with("hardhat.config.")
        || bellwether_source::project::Project::is_harness_config(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folders(params: Value) -> Vec<PathBuf> {
        Workspace::of(&serde_json::from_value(params).unwrap()).folders
    }

    #[test]
    fn workspace_folders_override_root_uri_and_root_path() {
        let folder = |path: &str| json!({ "uri": format!("file://{path}"), "name": "x" });
        for (params, found) in [
            (
                json!({ "capabilities": {}, "workspaceFolders": [folder("/a"), folder("/b")], "rootUri": "file:///c" }),
                vec!["/a", "/b"],
            ),
            (
                json!({ "capabilities": {}, "workspaceFolders": null, "rootUri": "file:///c", "rootPath": "/d" }),
                vec!["/c"],
            ),
            (json!({ "capabilities": {}, "rootUri": null, "rootPath": "/d" }), vec!["/d"]),
            (json!({ "capabilities": {}, "workspaceFolders": [], "rootUri": "file:///c" }), vec![]),
            (json!({ "capabilities": {} }), vec![]),
        ] {
            assert_eq!(folders(params.clone()), found.into_iter().map(PathBuf::from).collect::<Vec<_>>(), "{params}");
        }
    }

    #[test]
    fn empty_options_are_not_settings() {
        for (options, has) in [
            (json!(null), false),
            (json!({}), false),
            (json!({ "trusted": true }), false),
            (json!({ "workers": 1 }), true),
            (json!({ "workers": 1, "trusted": true }), true),
            (json!("nonsense"), true),
        ] {
            let params = json!({ "capabilities": {}, "initializationOptions": options });
            assert_eq!(Workspace::of(&serde_json::from_value(params).unwrap()).has_options, has, "{options}");
        }
    }

    #[test]
    fn path_resolves_to_the_innermost_folder() {
        let workspace = Workspace { folders: vec!["/a".into(), "/a/b".into()], ..Workspace::default() };
        assert_eq!(workspace.around(Path::new("/a/b/C.sol")), Some(&"/a/b".into()));
        assert_eq!(workspace.around(Path::new("/a/bc/C.sol")), Some(&"/a".into()));
        assert_eq!(workspace.around(Path::new("/c")), None);
    }

    #[test]
    fn only_sources_and_configuration_are_build_inputs() {
        for (name, starts) in [
            ("A.sol", true),
            ("A.t.sol", true),
            ("foundry.toml", true),
            ("remappings.txt", true),
            ("bellwether.toml", true),
            ("hardhat.config.ts", true),
            ("test/VaultEchidna.yaml", true),
            ("medusa.json", true),
            ("bellwether-recordings/npm-test.json", true),
            ("README.md", false),
            ("base.toml", true),
            ("Cargo.lock", false),
        ] {
            let path = Path::new("/p").join(name);
            assert_eq!(is_input(&path), starts, "{name}");
        }
    }
}
