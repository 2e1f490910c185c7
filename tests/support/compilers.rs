//! Solc processes and outputs that tests share. Loading solc takes far longer than compiling a small contract.

use super::{cache::solc_outputs, shared_solc, tools};
use bellwether_source::compile::{Compiler, Timeouts, Toolchain, default_cache};
use std::{path::Path, sync::Mutex, time::Duration};

/// Via-IR takes minutes for a large source on a slow or busy machine, which is longer than a save may wait.
const ANSWER_LIMIT: Duration = Duration::from_secs(20 * 60);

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
    static LEASE: Lease = Lease(IDLE.lock().unwrap().pop().unwrap_or_else(toolchain));
}

/// A toolchain that uses the shared compilers, and the outputs of earlier runs.
pub fn toolchain() -> Toolchain {
    tools::require();
    Toolchain::for_tests(Timeouts { answer: ANSWER_LIMIT, ..Timeouts::default() }, solc_outputs(), shared_solc::node())
}

/// A compiler for the project at `root`.
pub fn compiler(root: &Path, trusted: bool) -> Compiler {
    LEASE.with(|lease| Compiler::sharing(&lease.0, &default_cache(), root, root, trusted))
}
