//! The secrets that this process knows. They belong to the process, as its outputs do, and are never forgotten: a result
//! may outlive the build and the `.env` that it came from.

use super::{
    classify::{is_name_of_secret, secrets_in},
    files::{FileIndex, ReadableFiles},
    index::Index,
    secret::{Derivation, Origin, Secret, plain_name, tag},
};
use alloy_primitives::{
    U256,
    map::{DefaultHashBuilder, HashSet},
};
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher, Hash},
    path::{Path, PathBuf},
    sync::{
        LazyLock,
        atomic::{AtomicBool, Ordering},
    },
};

/// A fuzz test may derive any number of keys. Beyond this many secrets, only the accounts that wallets use are recorded.
/// Both are heuristics.
const MAX_SECRETS: usize = 4096;
const WALLET_ACCOUNTS: u32 = 256;

static HAS_SECRETS: AtomicBool = AtomicBool::new(false);
static SECRETS: LazyLock<RwLock<Index>> = LazyLock::new(RwLock::default);
/// The hashes of the reads and keys that have been recorded, so that repeating one costs a lookup.
static RECORDED: LazyLock<RwLock<HashSet<u64>>> = LazyLock::new(RwLock::default);
static HASHER: LazyLock<DefaultHashBuilder> = LazyLock::new(DefaultHashBuilder::default);
/// The names and values of the variables of trusted projects.
static VARIABLES: Mutex<BTreeSet<(String, String)>> = Mutex::new(BTreeSet::new());
/// The files of trusted projects, by root.
static FILES: Mutex<BTreeMap<PathBuf, FileIndex>> = Mutex::new(BTreeMap::new());

/// Makes the variables and files of a trusted project available to [`unseal`](super::unseal). None is masked until it is read.
pub fn add_environment(variables: &BTreeMap<String, String>, files: &ReadableFiles) {
    VARIABLES.lock().extend(variables.clone());
    FILES.lock().insert(files.root.clone(), FileIndex::new(files.clone()));
}

/// Records the secrets in a variable that a test of this build has read. A value in one of its `sources` is public.
pub fn record_read<'a>(name: &str, value: &str, build_id: &str, sources: impl Iterator<Item = &'a str> + Clone) {
    record_once((name, value, build_id), || {
        let secrets = secrets_in(name, value).into_iter().map(|text| Secret::in_variable(name, value, &text));
        add_unless_public(secrets, &sources);
    });
}

/// Like [`record_read`], for a file.
pub fn record_file<'a>(
    readable: &ReadableFiles,
    file: &Path,
    text: &str,
    build_id: &str,
    sources: impl Iterator<Item = &'a str> + Clone,
) {
    record_once((file, text, build_id), || add_unless_public(readable.secrets_of(file, text), &sources));
}

/// Records the variables that are named as keys, when it is not known which ones a program has read.
pub fn record_keys(variables: &BTreeMap<String, String>) {
    for (name, value) in variables.iter().filter(|(name, _)| is_name_of_secret(name)) {
        record_read(name, value, "", std::iter::empty());
    }
}

fn add_unless_public<'a>(secrets: impl IntoIterator<Item = Secret>, sources: &(impl Iterator<Item = &'a str> + Clone)) {
    for secret in secrets {
        let literal = secret.text().strip_prefix("0x").unwrap_or(secret.text());
        if !sources.clone().any(|source| source.contains(literal)) {
            add(secret);
        }
    }
}

/// Records a key as a secret, if its mnemonic holds one.
pub fn record_derived_key(mnemonic: &str, derivation: Derivation, key: U256) {
    let Some(index) = known() else { return };
    let Some(source) = index.fragments(mnemonic).first().map(|fragment| fragment.secret) else { return };
    if index.secrets().len() >= MAX_SECRETS && derivation.index >= WALLET_ACCOUNTS {
        return;
    }
    let is_whole_value = source.origin.is_whole_value && source.text() == mnemonic;
    let origin = Origin { is_whole_value, ..source.origin.clone() };
    drop(index);
    record_once(key, || add(Secret::derived(&origin, mnemonic, derivation, key)));
}

/// The origin of the secret that has exactly this text. A key may also be in decimal, or in hex without `0x`.
pub fn origin_of(text: &str) -> Option<Origin> {
    let index = known()?;
    let is_key = |secret: &&Secret| {
        let mut numbers = secret.spellings.iter().filter(|it| matches!(&*it.name, "hex" | "decimal"));
        numbers.any(|it| it.text == text.trim_start_matches('0'))
    };
    let secret = index.secrets().iter().find(|secret| secret.text() == text || is_key(secret))?;
    Some(secret.origin.clone())
}

/// The known secrets; `None` if there are none.
pub(super) fn known() -> Option<RwLockReadGuard<'static, Index>> {
    HAS_SECRETS.load(Ordering::Acquire).then(|| SECRETS.read())
}

/// The secret with this tag in a variable or a file that tests may read.
pub(super) fn in_environment(name: &str, tag: &str) -> Option<Secret> {
    in_variable(name, tag).or_else(|| FILES.lock().values().find_map(|files| files.find(name, tag)))
}

fn in_variable(name: &str, wanted_tag: &str) -> Option<Secret> {
    let variables = VARIABLES.lock();
    variables.iter().filter(|(variable, _)| plain_name(variable) == name).find_map(|(variable, value)| {
        let text = secrets_in(variable, value).into_iter().find(|text| tag(text) == wanted_tag)?;
        Some(Secret::in_variable(variable, value, &text))
    })
}

pub(super) fn add(secret: Secret) {
    let mut index = SECRETS.write();
    if !index.secrets().iter().any(|other| other.origin == secret.origin && other.tag == secret.tag) {
        index.add(secret);
        HAS_SECRETS.store(true, Ordering::Release);
    }
}

/// Two threads may both record. Neither returns before the secret is known.
fn record_once(what: impl Hash, record: impl FnOnce()) {
    let hash = HASHER.hash_one(what);
    if !RECORDED.read().contains(&hash) {
        record();
        RECORDED.write().insert(hash);
    }
}
