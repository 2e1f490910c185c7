//! Finds the secrets in a file that a test reads. In a private file, anything that looks like a key is one. Other files hold test
//! vectors, so only a field that is named as a key counts there.

use super::{
    classify::{is_name_of_secret, secrets_in},
    secret::{Secret, plain_name},
};
use regex::Regex;
use std::{
    path::{Path, PathBuf},
    sync::{LazyLock, OnceLock},
};

/// The bytes of the largest file of credentials. A larger one is generated data. Heuristic.
const MAX_PRIVATE_BYTES: usize = 16 << 10;
/// The longest secret, in bytes, so that bytecode is none. Heuristic.
const MAX_SECRET_BYTES: usize = 512;
/// The most keys in a committed file that is no list of test vectors. Heuristic.
const MAX_COMMITTED_KEYS: usize = 32;
/// The most files that are searched for the secret of a stored call. Heuristic.
const MAX_FILES: usize = 100_000;

/// A field of JSON, TOML, YAML or `.env`. Its value is quoted, a list without tables, or the rest of its line.
static FIELD: LazyLock<Regex> = LazyLock::new(|| {
    let value = r#""(?<double>[^"]*)"|'(?<single>[^']*)'|\[(?<list>[^\[\]{}]*)\]|(?<bare>[^\s,{}\[\]/][^\r\n,{}]*)"#;
    Regex::new(&format!(r#"(?<name>[A-Za-z][A-Za-z0-9_.-]*)["']?[ \t]*[:=][ \t]*(?:{value})"#))
        .expect("a valid pattern")
});

/// The files that the tests of a trusted project may read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReadableFiles {
    pub root: PathBuf,
    /// The permitted files and folders.
    pub permitted: Vec<PathBuf>,
    /// The folders of dependencies and artifacts, which git ignores although they are public.
    pub public: Vec<PathBuf>,
}

impl ReadableFiles {
    /// The secrets in the text of a file.
    pub(super) fn secrets_of(&self, file: &Path, text: &str) -> Vec<Secret> {
        let root = resolved(&self.root);
        let file = resolved(file);
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let is_private = text.len() <= MAX_PRIVATE_BYTES
            && !self.public.iter().any(|folder| file.starts_with(resolved(folder)))
            && (is_name_of_secret(&name) || is_ignored(&root, &file));
        let path = file.strip_prefix(&root).unwrap_or(&file).to_string_lossy().replace('\\', "/");
        let secrets = secrets_in_text(&name, text, is_private).into_iter();
        let mut secrets = Vec::from_iter(secrets.map(|secret| Secret::in_file(&path, text, &secret)));
        // The path of a file elsewhere does not belong in a generated test.
        secrets.iter_mut().for_each(|secret| secret.origin.is_whole_value &= file.starts_with(&root));
        secrets
    }
}

/// Finds the file that a stored call names. The folders are listed once, when the first one is needed.
pub(super) struct FileIndex {
    readable: ReadableFiles,
    files: OnceLock<Vec<PathBuf>>,
}

impl FileIndex {
    pub(super) fn new(readable: ReadableFiles) -> Self {
        Self { readable, files: OnceLock::new() }
    }

    /// The secret with this tag in a file with this name.
    pub(super) fn find(&self, name: &str, tag: &str) -> Option<Secret> {
        let has_name = |file: &&PathBuf| plain_name(&file.file_name().unwrap_or_default().to_string_lossy()) == name;
        self.files.get_or_init(|| self.list()).iter().filter(has_name).find_map(|file| {
            let text = std::fs::read_to_string(file).ok()?;
            self.readable.secrets_of(file, &text).into_iter().find(|secret| secret.tag == tag)
        })
    }

    fn list(&self) -> Vec<PathBuf> {
        let is_searched = |entry: &walkdir::DirEntry| {
            entry.file_name() != ".git" && self.readable.public.iter().all(|folder| folder != entry.path())
        };
        let walk = |path| walkdir::WalkDir::new(path).sort_by_file_name().into_iter().filter_entry(is_searched);
        let paths = self.readable.permitted.iter().flat_map(walk).flatten().map(walkdir::DirEntry::into_path);
        paths.filter(|path| path.is_file()).take(MAX_FILES).collect()
    }
}

pub(super) fn secrets_in_text(file_name: &str, text: &str, is_private: bool) -> Vec<String> {
    let mut secrets = Vec::new();
    for field in FIELD.captures_iter(text).filter(|field| is_private || is_name_of_secret(&field["name"])) {
        let value = ["double", "single", "bare"].iter().find_map(|form| field.name(form));
        let items = field.name("list").into_iter().flat_map(|list| list.as_str().split(['"', '\'']));
        let items = items.filter(|item| item.contains(char::is_alphanumeric));
        for value in value.map(|value| value.as_str()).into_iter().chain(items) {
            secrets.extend(secrets_in(&field["name"], value));
        }
    }
    if is_private {
        for line in text.lines().filter(|line| !FIELD.is_match(line)) {
            let is_whole_file = line.trim() == text.trim();
            secrets.extend(secrets_in(if is_whole_file { file_name } else { "" }, line));
        }
    }
    secrets.retain(|secret| secret.len() <= MAX_SECRET_BYTES);
    secrets.sort_unstable();
    secrets.dedup();
    if !is_private && secrets.len() > MAX_COMMITTED_KEYS {
        return Vec::new();
    }
    secrets
}

/// Whether a file is hidden, ignored by git, or outside the repository.
fn is_ignored(root: &Path, file: &Path) -> bool {
    let top = root.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(root);
    let wanted = file.to_owned();
    let mut walk = ignore::WalkBuilder::new(top);
    walk.require_git(false).parents(false).filter_entry(move |entry| wanted.starts_with(entry.path()));
    !walk.build().flatten().any(|entry| entry.path() == file)
}

fn resolved(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}
