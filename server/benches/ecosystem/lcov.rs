//! Reads the lines of an lcov file.

use std::collections::BTreeSet;

/// Files with line numbers.
pub(crate) type Lines = BTreeSet<(String, u32)>;

/// The lines of a test name's records whose hit count `keep` accepts.
pub(crate) fn lines(lcov: &str, test_name: &str, keep: fn(u64) -> bool) -> Lines {
    let (mut name, mut file, mut lines) = ("", "", Lines::new());
    for line in lcov.lines() {
        match line.split_once(':') {
            Some(("TN", value)) => name = value,
            Some(("SF", value)) => file = value,
            Some(("DA", value)) if name == test_name => {
                let (line, hits) = value.split_once(',').expect("a DA record has a line and a count");
                if keep(hits.parse().unwrap()) {
                    lines.insert((file.to_owned(), line.parse().unwrap()));
                }
            }
            _ => {}
        }
    }
    lines
}

/// The lines that a test name's records count as reached.
pub(crate) fn reached(lcov: &str, test_name: &str) -> Lines {
    lines(lcov, test_name, |hits| hits > 0)
}
