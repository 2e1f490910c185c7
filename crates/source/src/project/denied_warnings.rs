//! [`DeniedWarnings`] are the compiler's warnings for which `forge build` fails under Foundry's `deny`.

use std::path::{Path, PathBuf};

/// solc's codes for a missing license and for large code, which forge always ignores in tests.
const IGNORED_IN_TESTS: [u64; 2] = [1878, 5574];

/// All warnings but these.
#[derive(Clone, Debug)]
pub(super) struct DeniedWarnings {
    pub(super) ignored_codes: Vec<u64>,
    pub(super) ignored_paths: Vec<PathBuf>,
    pub(super) ignored_codes_by_path: Vec<(PathBuf, Vec<u64>)>,
}

impl DeniedWarnings {
    pub(super) fn includes(&self, file: &Path, code: u64, is_test: bool) -> bool {
        let is_ignored = self.ignored_codes.contains(&code)
            || is_test && IGNORED_IN_TESTS.contains(&code)
            || self.ignored_paths.iter().any(|path| file.starts_with(path))
            || self.ignored_codes_by_path.iter().any(|(path, codes)| file.starts_with(path) && codes.contains(&code));
        !is_ignored
    }
}
