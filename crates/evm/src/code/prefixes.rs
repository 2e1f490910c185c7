//! [`Prefixes`] finds the bytecodes that are prefixes of a byte string. Compiled contracts all start alike, so pairwise
//! comparison would be quadratic. Instead the codes are sorted, and each links to its longest prefix in the set.

use alloy_primitives::Bytes;

/// A set of bytecodes, each tagged with a `T`. No pair occurs twice.
#[derive(Debug)]
pub(super) struct Prefixes<T> {
    /// The entries, sorted by code.
    sorted: Vec<(Bytes, T)>,
    /// For each code, the index of its longest prefix in the set.
    shorter: Vec<Option<usize>>,
}

impl<T: Ord + Copy> Prefixes<T> {
    pub(super) fn of(mut codes: Vec<(Bytes, T)>) -> Self {
        codes.sort_unstable();
        let (mut shorter, mut open) = (Vec::with_capacity(codes.len()), Vec::<usize>::new());
        for (at, (code, _)) in codes.iter().enumerate() {
            while open.last().is_some_and(|last| !code.starts_with(&codes[*last].0)) {
                open.pop();
            }
            shorter.push(open.last().copied());
            open.push(at);
        }
        Self { sorted: codes, shorter }
    }

    /// All prefixes of `text`, longest first.
    pub(super) fn begin(&self, text: &[u8]) -> impl Iterator<Item = T> {
        // Every prefix of `text` is also a prefix of the last code that does not sort after `text`.
        let last = self.sorted.partition_point(|(code, _)| code[..] <= *text).checked_sub(1);
        let first =
            std::iter::successors(last, |at| self.shorter[*at]).find(|at| text.starts_with(&self.sorted[*at].0));
        std::iter::successors(first, |at| self.shorter[*at]).map(|at| self.sorted[at].1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefixes_are_found_longest_first() {
        let words = ["a", "ab", "abc", "abd", "abdx", "b", "ba", "abc"];
        let codes = words.iter().zip(0..).map(|(word, number)| (Bytes::from(*word), number)).collect();
        let prefixes = Prefixes::of(codes);
        for (text, found) in [
            ("abcx", &["abc", "abc", "ab", "a"][..]),
            ("abe", &["ab", "a"]),
            ("abd", &["abd", "ab", "a"]),
            ("abdxyz", &["abdx", "abd", "ab", "a"]),
            ("az", &["a"]),
            ("bb", &["b"]),
            ("c", &[]),
            ("", &[]),
        ] {
            let begin: Vec<&str> = prefixes.begin(text.as_bytes()).map(|at: usize| words[at]).collect();
            assert_eq!(begin, found, "{text}");
        }
    }
}
