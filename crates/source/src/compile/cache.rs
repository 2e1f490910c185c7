//! The cache of compiled files, by content: one [`CompiledFile`] for each source, under a key that covers the compiler, its
//! settings and the text of all imports. A file that did not change is never compiled twice, and keeps its warnings.

use super::{
    compiled::CompiledFile,
    evict::{self, StoredFile},
};
use crate::project::{FileIdentity, Project, drive_spellings, read_text};
use alloy_primitives::keccak256;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

/// The folder of the cache that compilers are kept in.
pub(super) const PACKAGES: &str = "solc";

/// The version of the folder's layout and of an entry's first line.
const FORMAT_VERSION: &str = "34";
/// A hash of the Rust code that produces a [`CompiledFile`], from `build.rs`. An entry with another hash is a cache
/// miss.
const CODE_HASH: &str = env!("BELLWETHER_CODE_HASH");
/// The disk space for one project's compiled files. A heuristic.
const MAX_BYTES: u64 = 256 << 20;
/// The minimum time between two prunings, each of which lists every entry. A heuristic.
const PRUNE_INTERVAL: Duration = Duration::from_secs(60);

/// Compiled files in memory and, if it is writable, on disk:
///
/// ```text
/// <project>/build/
///   33/           the format version
///     <key>.json  a line with the writer's code hash and a checksum, then one CompiledFile
/// ```
#[derive(Debug, Clone)]
pub(super) struct Cache {
    /// The folder of the project in the cache.
    project: PathBuf,
    folder: PathBuf,
    files: BTreeMap<String, Arc<CompiledFile>>,
    /// The keys that the current build asked for.
    used: BTreeSet<String>,
    has_warned: bool,
    /// Whether the folder was pruned since the last write.
    tidy: bool,
    pruned: Option<Instant>,
}

impl Cache {
    pub(super) fn new(project: &Path) -> Self {
        let folder = project.join("build").join(FORMAT_VERSION);
        super::cache_files::sweep(&folder);
        Self {
            project: project.to_owned(),
            folder,
            files: BTreeMap::new(),
            used: BTreeSet::new(),
            has_warned: false,
            tidy: false,
            pruned: None,
        }
    }

    /// The file under this key. A damaged entry counts as absent.
    pub(super) fn get(&mut self, key: &str) -> Option<Arc<CompiledFile>> {
        if !self.used.contains(key) {
            self.used.insert(key.to_owned());
        }
        if let Some(file) = self.files.get(key) {
            return Some(file.clone());
        }
        let path = self.path(key);
        let text = match read_text(&path) {
            Ok(text) => text,
            Err(error) => {
                if error.kind() != std::io::ErrorKind::NotFound {
                    tracing::warn!(%key, %error, "a compiled file in the cache cannot be read; it is compiled again");
                }
                return None;
            }
        };
        // Mark the entry as recently used. If that fails, it is only evicted sooner.
        let _ = std::fs::File::options().append(true).open(&path).and_then(|file| file.set_modified(SystemTime::now()));
        match unseal(&text) {
            Ok(file) => {
                let file = Arc::new(file?);
                self.files.insert(key.to_owned(), file.clone());
                Some(file)
            }
            Err(error) => {
                tracing::warn!(%key, %error, "a compiled file in the cache is damaged; it is compiled again");
                None
            }
        }
    }

    pub(super) fn insert(&mut self, key: String, file: CompiledFile) -> Arc<CompiledFile> {
        if let Ok(text) = serde_json::to_string(&file)
            && let Err(error) = crate::writes::write_source_cache(&self.path(&key), &seal(&text))
            && !std::mem::replace(&mut self.has_warned, true)
        {
            tracing::warn!(folder = %self.folder.display(), %error, "the cache cannot be written; compiled files are kept in memory only");
        }
        self.tidy = false;
        self.keep_in_memory(key, file)
    }

    /// Like `insert`, for output that must not reach the disk.
    pub(super) fn keep_in_memory(&mut self, key: String, file: CompiledFile) -> Arc<CompiledFile> {
        let file = Arc::new(file);
        self.files.insert(key, file.clone());
        file
    }

    /// Adds the in-memory entries of `other`, a clone of this cache.
    pub(super) fn merge(&mut self, other: Self) {
        self.files.extend(other.files);
        self.used.extend(other.used);
        self.tidy &= other.tidy;
        self.has_warned |= other.has_warned;
    }

    /// The keys that were asked for since the last call.
    pub(super) fn take_used(&mut self) -> BTreeSet<String> {
        std::mem::take(&mut self.used)
    }

    /// Drops all entries except `keys` from memory. They stay on disk within the age and size limits, in case an edit
    /// is undone.
    pub(super) fn retain(&mut self, keys: &BTreeSet<String>) {
        self.files.retain(|key, _| keys.contains(key));
        if !self.tidy && self.pruned.is_none_or(|at| at.elapsed() > PRUNE_INTERVAL) {
            (self.tidy, self.pruned) = (true, Some(Instant::now()));
            let now = SystemTime::now();
            prune(&self.folder, keys, now, MAX_BYTES);
            for older in evict::older_formats(&self.project.join("build"), FORMAT_VERSION) {
                prune(&older, &BTreeSet::new(), now, 0);
                // Fails while recent files remain.
                let _ = std::fs::remove_dir(older);
            }
            if let Some(projects) = self.project.parent() {
                evict::remove_projects(projects, &self.project, now);
            }
        }
    }

    fn path(&self, key: &str) -> PathBuf {
        self.folder.join(format!("{key}.json"))
    }
}

/// Prepends a checksum, so that a corrupted or edited entry is never fuzzed.
fn seal(text: &str) -> String {
    format!("{CODE_HASH} {}\n{text}", hash([text]))
}

/// Verifies an entry's checksum and parses it. `None` if the entry has another code hash.
fn unseal(text: &str) -> Result<Option<CompiledFile>, String> {
    let (seal, text) = text.split_once('\n').ok_or("it has no hash")?;
    let (writer, checksum) = seal.split_once(' ').unwrap_or_default();
    if hash([text]) != checksum {
        return Err("its hash is not that of its text".to_owned());
    }
    (writer == CODE_HASH).then(|| serde_json::from_str(text)).transpose().map_err(|error| error.to_string())
}

/// Removes old files, and then the least recently used ones until `most` bytes are left. Several servers may share the folder:
/// a file that another one still needs is only compiled again, and a file that cannot be removed stays.
fn prune(folder: &Path, keys: &BTreeSet<String>, now: SystemTime, most: u64) {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    // Temporary files of killed processes are included, and age out like the rest.
    let kept = entries.filter_map(|entry| {
        let facts = entry.metadata().ok().filter(std::fs::Metadata::is_file)?;
        Some(StoredFile { path: entry.path(), bytes: facts.len(), used: facts.modified().ok()? })
    });
    let is_needed = |path: &Path| path.file_stem().is_some_and(|key| keys.contains(key.to_string_lossy().as_ref()));
    for path in evict::surplus(kept.collect(), now, most, is_needed) {
        if let Err(error) = std::fs::remove_file(&path) {
            tracing::debug!(path = %path.display(), %error, "an old compiled file stays");
        }
    }
}

/// Hashes a list of strings. Each is length-prefixed, so the encoding is unambiguous.
pub fn hash<'a>(parts: impl IntoIterator<Item = &'a str>) -> String {
    let mut bytes = Vec::new();
    for part in parts {
        bytes.extend((part.len() as u64).to_be_bytes());
        bytes.extend(part.as_bytes());
    }
    keccak256(bytes).to_string().trim_start_matches("0x").get(..32).unwrap_or_default().to_owned()
}

/// The default folder for compilers and compiled files: the platform's cache folder.
pub fn default_cache() -> PathBuf {
    dirs::cache_dir().unwrap_or_else(std::env::temp_dir).join("bellwether")
}

/// The cache folder that a project's settings name, or else [`default_cache`].
pub fn cache_folder(project: &Project) -> PathBuf {
    project.config.cache.as_ref().map_or_else(default_cache, |cache| project.original_root().join(cache))
}

/// The folder of a project in the cache: its name and a hash of its real path, so that all spellings of a root share it.
/// The corpus and findings that an earlier release stored for this spelling are moved there.
pub fn project_folder(cache: &Path, root: &Path) -> PathBuf {
    let folder = folder_of_spelling(cache, FileIdentity::of(root).path());
    let drives = root.to_str().and_then(drive_spellings).into_iter().flatten().map(PathBuf::from);
    for earlier in drives.chain([root.to_owned()]).map(|it| folder_of_spelling(cache, &it)).filter(|it| *it != folder) {
        super::cache_merge::merge(&earlier, &folder);
    }
    folder
}

/// Like [`project_folder`], by the text of `root` alone.
pub fn folder_of_spelling(cache: &Path, root: &Path) -> PathBuf {
    let name = root.file_name().map_or_else(|| "root".into(), |name| name.to_string_lossy().into_owned());
    cache.join("projects").join(tagged(&name, [root.to_string_lossy().as_ref()]))
}

/// A unique folder name: a readable `name` and a short hash of `parts`.
pub fn tagged<'a>(name: &str, parts: impl IntoIterator<Item = &'a str>) -> String {
    format!("{name}-{}", hash(parts).get(..12).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use evict::MIN_AGE;

    #[test]
    fn the_hash_depends_on_part_boundaries() {
        assert_ne!(hash(["ab", "c"]), hash(["a", "bc"]));
    }

    #[test]
    fn pruning_evicts_by_age_and_size_but_keeps_needed_and_new_files() {
        let folder = tempfile::tempdir().unwrap();
        let now = SystemTime::now();
        let hours = |count: u32| Duration::from_secs(60 * 60) * count;
        for (name, age) in [
            ("needed.json", hours(9_000)),
            ("ancient.json", hours(9_000)),
            (".tmpLeft", hours(9_000)),
            ("old.json", hours(20)),
            ("recent.json", hours(10)),
            ("fresh.json", hours(0)),
        ] {
            let file = std::fs::File::create(folder.path().join(name)).unwrap();
            file.set_len(100).unwrap();
            file.set_modified(now - age).unwrap();
        }
        let left = |most| {
            prune(folder.path(), &BTreeSet::from(["needed".to_owned()]), now, most);
            let entries = std::fs::read_dir(folder.path()).unwrap();
            let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
            names.sort();
            names
        };
        assert_eq!(left(1000), ["fresh.json", "needed.json", "old.json", "recent.json"]);
        assert_eq!(left(250), ["fresh.json", "needed.json", "recent.json"], "first what was used longest ago");
        assert_eq!(left(0), ["fresh.json", "needed.json"]);
    }

    #[test]
    fn a_damaged_entry_is_absent() {
        let folder = tempfile::tempdir().unwrap();
        let file = CompiledFile { ids: BTreeMap::from([(7, "A.sol".to_owned())]), ..CompiledFile::default() };
        Cache::new(folder.path()).insert("k".to_owned(), file);
        let get = || Cache::new(folder.path()).get("k");
        assert_eq!(get().unwrap().ids[&7], "A.sol");
        let path = folder.path().join("build").join(FORMAT_VERSION).join("k.json");
        let whole = std::fs::read_to_string(&path).unwrap();
        for damaged in [
            whole.replace("\"7\"", "\"8\""),
            whole.replace(CODE_HASH, "0"),
            whole[..whole.len() / 2].to_owned(),
            whole.lines().nth(1).unwrap().to_owned(),
            String::new(),
        ] {
            assert_ne!(damaged, whole);
            std::fs::write(&path, &damaged).unwrap();
            assert!(get().is_none(), "{damaged}");
        }
    }

    #[test]
    fn older_formats_are_evicted_once_unused() {
        let folder = tempfile::tempdir().unwrap();
        let project = folder.path().join("vault-001122334455");
        let old = project.join("build/2");
        std::fs::create_dir_all(&old).unwrap();
        let used = std::fs::File::create(old.join("used.json")).unwrap();
        let unused = std::fs::File::create(old.join("unused.json")).unwrap();
        unused.set_len(100).unwrap();
        unused.set_modified(SystemTime::now() - MIN_AGE * 2).unwrap();
        Cache::new(&project).retain(&BTreeSet::new());
        assert!(old.join("used.json").exists() && !old.join("unused.json").exists(), "an older version may be running");
        used.set_len(100).unwrap();
        used.set_modified(SystemTime::now() - MIN_AGE * 2).unwrap();
        Cache::new(&project).retain(&BTreeSet::new());
        assert!(!old.exists());
    }
}
