//! Solc processes and compiled files that tests share. Loading solc takes far longer than compiling a small contract.

use super::files::texts;
use bellwether::compile::{Compiler, Timeouts, Toolchain, default_cache};
use std::{
    hash::{DefaultHasher, Hash, Hasher},
    path::Path,
    sync::{LazyLock, Mutex},
};

/// The toolchains of tests that have ended.
static IDLE: Mutex<Vec<Toolchain>> = Mutex::new(Vec::new());

/// A toolchain on loan to one test thread, so that no test waits for another test's build.
struct Lease(Toolchain);

impl Drop for Lease {
    fn drop(&mut self) {
        IDLE.lock().unwrap().push(self.0.clone());
    }
}

thread_local! {
    static LEASE: Lease = Lease(IDLE.lock().unwrap().pop().unwrap_or_else(|| Toolchain::waiting(Timeouts::default())));
}

/// A hash of `src/compile`. It is part of the cache key, so that cached files cannot hide a change of that code.
static REVISION: LazyLock<u64> = LazyLock::new(|| {
    let mut hasher = DefaultHasher::new();
    texts(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/compile")).values().for_each(|text| text.hash(&mut hasher));
    hasher.finish()
});

/// A compiler for the project at `root`. Fixtures are cached under their relative path, so all clones share their builds.
pub fn compiler(root: &Path, trusted: bool) -> Compiler {
    let cached_as = match root.strip_prefix(env!("CARGO_MANIFEST_DIR")) {
        Ok(relative) => default_cache().join(REVISION.to_string()).join(relative),
        Err(_) => root.to_owned(),
    };
    LEASE.with(|lease| Compiler::sharing(&lease.0, &default_cache(), &cached_as, root, trusted))
}
