//! `--target changed`: diffs the Solidity files on disk against the last commit.

use crate::repository::{Repository, names};
use anyhow::{Context, Result};
use bellwether_source::compile::LineIndex;
use imara_diff::{Algorithm, Diff, InternedInput};
use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

/// The lines of Solidity files under `root` that differ from HEAD. New files count in full unless git ignores them. A
/// deletion marks the lines on both sides.
pub(super) fn changed(root: &Path, trusted: bool) -> Result<Vec<(PathBuf, RangeInclusive<usize>)>> {
    let repository = Repository::at(root, trusted);
    let commit = repository.commit("HEAD").context(
        "--target changed compares with the last commit; run it in a git repository with one, or name lines",
    )?;
    changed_since(root, &commit, trusted).context("--target changed")
}

/// The same for any commit.
pub(crate) fn changed_since(root: &Path, commit: &str, trusted: bool) -> Result<Vec<(PathBuf, RangeInclusive<usize>)>> {
    let repository = Repository::at(root, trusted);
    let tree = repository.tree(commit, |file| file.ends_with(".sol"));
    let committed = tree.context("the commit cannot be read; fix that, or name lines")?.files;
    let mut changed = Vec::new();
    for (file, text) in &committed {
        let path = root.join(file);
        // Skip deleted files.
        if path.is_file() {
            let now = std::fs::read(&path).with_context(|| format!("{} cannot be read", path.display()))?;
            changed.extend(hunks(text, &now).into_iter().map(|lines| (path.clone(), lines)));
        }
    }
    let known = repository.ask(&["ls-files", "--cached", "--others", "--exclude-standard", "-z"])?;
    let new = names(&known)
        .filter(|file| file.ends_with(".sol") && !committed.contains_key(file) && root.join(file).is_file());
    changed.extend(new.map(|file| (root.join(file), 1..=usize::MAX)));
    Ok(changed)
}

/// The changed line ranges in `new`, 1-based. Ignores line endings, which git converts.
pub(crate) fn hunks(old: &[u8], new: &[u8]) -> Vec<RangeInclusive<usize>> {
    let (old, new) = (String::from_utf8_lossy(old), String::from_utf8_lossy(new));
    let mut input = InternedInput::default();
    input.update_before(LineIndex::split(&old));
    input.update_after(LineIndex::split(&new));
    let mut diff = Diff::compute(Algorithm::Histogram, &input);
    diff.postprocess_lines(&input);
    let lines = |hunk: imara_diff::Hunk| {
        let (start, end) = (hunk.after.start as usize, hunk.after.end as usize);
        if start == end { start.max(1)..=start + 1 } else { start + 1..=end }
    };
    diff.hunks().map(lines).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::single_range_in_vec_init, reason = "these are lists of hunks")]
    fn hunks_cover_added_lines_and_neighbours_of_deletions() {
        let old = "a\nb\nc\nd\ne\n";
        for (new, lines) in [
            (old, vec![]),
            ("a\nx\nc\nd\ne\n", vec![2..=2]),
            ("a\nx\ny\nc\nd\nz\n", vec![2..=3, 6..=6]),
            ("a\nd\ne\n", vec![1..=2]),
            ("c\nd\ne\n", vec![1..=1]),
            ("a\nb\nc\n", vec![3..=4]),
            ("a\nb\nc\nd\ne\nf", vec![6..=6]),
            ("a\nb\nc\nd\ne", vec![]),
            ("a\r\nb\r\nc\r\nd\r\ne\r\n", vec![]),
            ("a\r\nb\r\nx\r\nd\r\ne\r\n", vec![3..=3]),
            ("a\rb\rx\rd\re\r", vec![3..=3]),
            ("--- a\n+++ b\nb\nc\nd\ne\n", vec![1..=2]),
        ] {
            assert_eq!(hunks(old.as_bytes(), new.as_bytes()), lines, "{new:?}");
        }
    }
}
