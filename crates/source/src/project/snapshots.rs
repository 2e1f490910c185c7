//! A snapshot is another version of a project in a temporary folder, such as a commit. It links to the folders that do not
//! differ, and shares the original's cache and trust.

use super::{model::Project, paths::slashed};
use path_clean::clean;
use std::path::{Path, PathBuf};

impl Project {
    /// Lets a snapshot follow its links into the original.
    pub fn set_original(&mut self, original: &Self) {
        self.originals = original.originals.iter().chain([&original.root]).cloned().collect();
        let Some(host) = &mut self.host else { return };
        for (path, may_read) in host.permissions.clone() {
            for root in &self.originals {
                host.permissions.extend(moved(&path, &self.root, root).map(|path| (path, may_read)));
            }
        }
    }

    /// The root in the work tree, also for a snapshot.
    pub fn original_root(&self) -> &Path {
        self.originals.first().unwrap_or(&self.root)
    }

    /// The output folders that the project's own tool rebuilds.
    pub fn own_outputs(&self) -> &[PathBuf] {
        &self.own_outputs
    }

    /// The files and folders that `fs_permissions` lets tests read.
    pub fn readable_paths(&self) -> &[PathBuf] {
        &self.readable
    }

    /// A text that is equal for two versions of a project if their settings mean the same. `top` is the folder that paths
    /// are relative to. The text holds `.env`, so it must not be shown.
    pub fn settings_fingerprint(&self, top: &Path) -> String {
        let mut settings = Self { originals: Vec::new(), advisories: Vec::new(), host: None, ..self.clone() };
        settings.warnings.iter_mut().for_each(|warning| warning.line = None);
        let text = format!("{settings:?} {}", self.environment.dotenv);
        text.replace(r"\\", "/").replace(&slashed(top), "")
    }
}

/// The path that is to `to` as `path` is to `from`. `None` if the two share only the file system's root.
fn moved(path: &Path, from: &Path, to: &Path) -> Option<PathBuf> {
    let (from, to) = from.ancestors().zip(to.ancestors()).find(|(from, _)| path.starts_with(from))?;
    from.parent()?;
    Some(clean(to.join(path.strip_prefix(from).ok()?)))
}
