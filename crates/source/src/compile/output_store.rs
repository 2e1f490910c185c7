//! An [`OutputStore`] keeps solc's raw outputs by content, so that tests compile each input once, whichever temporary
//! project it comes from. All our code on either side of solc still runs. It is off unless a folder is named.

use super::{cache::hash, deep_json};
use crate::writes::write_source_cache;
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
};

/// The environment variable that names the folder.
pub(super) const VARIABLE: &str = "BELLWETHER_SOLC_OUTPUTS";

/// The stored outputs of one compiler. The default stores nothing.
#[derive(Debug, Clone, Default)]
pub(super) struct OutputStore {
    folder: Option<PathBuf>,
}

impl OutputStore {
    /// `compiler` identifies everything that affects the output, other than the input.
    pub(super) fn new(folder: &Path, compiler: [&str; 2]) -> Self {
        Self { folder: Some(folder.join(hash(compiler))) }
    }

    /// The stored output for `input`, or else the result of `run`. A failure is not stored.
    pub(super) fn get_or_run<E>(&self, input: &str, run: impl FnOnce() -> Result<Value, E>) -> Result<Value, E> {
        let Some(folder) = self.folder.as_ref().filter(|_| !crate::secrets::is_in(input)) else { return run() };
        let path = folder.join(hash([input]));
        if let Some(output) = fs::read(&path).ok().and_then(|text| deep_json::parse(&text).ok()) {
            return Ok(output);
        }
        let output = run()?;
        if let Err(error) = write_source_cache(&path, &output.to_string()) {
            tracing::warn!("cannot write {}: {error}; set {VARIABLE} to a writable folder", path.display());
        }
        Ok(output)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_output_is_reused_only_for_the_same_compiler_and_input() {
        let folder = tempfile::tempdir().unwrap();
        let store = |script| OutputStore::new(folder.path(), ["0.8.30", script]);
        let ask =
            |store: &OutputStore, input, fresh: u8| store.get_or_run(input, || Ok::<_, ()>(json!(fresh))).unwrap();
        assert_eq!(store("a").get_or_run("x", || Err(())), Err(()));
        assert_eq!([ask(&store("a"), "x", 1), ask(&store("a"), "x", 2)], [1, 1]);
        assert_eq!([ask(&store("a"), "y", 3), ask(&store("b"), "x", 4)], [3, 4]);
        fs::write(store("a").folder.unwrap().join(hash(["x"])), "{").unwrap();
        assert_eq!(ask(&store("a"), "x", 5), 5, "a damaged output is replaced");
        assert_eq!([6, 7].map(|fresh| ask(&OutputStore::default(), "x", fresh)), [6, 7]);
    }
}
