//! [`Edits`] are the texts of a day's saves. Ten saves in a row change one file, each in one place, so the code does not grow.

use crate::sites::{Site, sites};
use bellwether_source::{
    compile::{Compiler, default_cache},
    project::Project,
};
use rand::{SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

/// The saves in a row that change one file.
pub(crate) const ROUND: u32 = 10;
/// A new branch. `#` stands for a number that no other save has. A `pure` function may read `msg.data`.
const BRANCH: &str = "if (msg.data.length == #) revert();";
/// The line that each save inserts: besides branches, a failing assertion, a syntax error, nothing, and a comment.
const LINES: [&str; ROUND as usize] =
    [BRANCH, BRANCH, "assert(msg.data.length == #);", BRANCH, "if (#", BRANCH, "", "// #", BRANCH, BRANCH];

pub(crate) struct Edits {
    root: PathBuf,
    originals: BTreeMap<PathBuf, Arc<str>>,
    sites: Vec<Site>,
    /// The file that is being edited.
    file: String,
    rng: ChaCha8Rng,
}

impl Edits {
    pub(crate) fn of(root: &Path, seed: u64) -> Self {
        let mut project = Project::load(root).unwrap();
        project.compiler.via_ir = false;
        let read = |file: PathBuf| (file.clone(), fs::read_to_string(file).unwrap().into());
        let originals = project.files().into_iter().map(read).collect();
        let build = Compiler::new(&default_cache(), root, false).build_texts(&project, &originals);
        let mut sites = sites(&project, &build);
        sites.retain(|site| site.is_on_success_path && originals.contains_key(&root.join(&site.file)));
        assert!(!sites.is_empty(), "the project has no external function that compiles");
        Self { root: root.to_owned(), originals, sites, file: String::new(), rng: ChaCha8Rng::seed_from_u64(seed) }
    }

    pub(crate) fn any_site(&mut self) -> Site {
        self.sites.choose(&mut self.rng).unwrap().clone()
    }

    /// The file and text of a save, counted from 0.
    pub(crate) fn save(&mut self, number: u32) -> (PathBuf, String) {
        let step = number as usize % LINES.len();
        let sites = Vec::from_iter(self.sites.iter().filter(|site| step == 0 || site.file == self.file));
        let site = sites.choose(&mut self.rng).unwrap();
        self.file.clone_from(&site.file);
        let path = self.root.join(&site.file);
        let line = LINES[step].replace('#', &(100_000 + number).to_string()) + "\n";
        let mut lines = Vec::from_iter(self.originals[&path].split_inclusive('\n'));
        lines.insert(site.line, line.trim_start());
        (path, lines.concat())
    }
}
