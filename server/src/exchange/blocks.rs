//! [`Blocks`] is a contract's basic block coverage. Identical code has identical block numbers, so the coverage of
//! several machines is merged by code hash.

use serde::{Deserialize, Serialize};

/// A bitmap of covered blocks, stored as hex digits, least significant bit first.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(into = "String", from = "String")]
pub(crate) struct Blocks(Vec<u8>);

/// Bits per hex digit.
const BITS: usize = 4;

impl Blocks {
    /// Builds the bitmap from one flag per block.
    pub(crate) fn of(reached: impl IntoIterator<Item = bool>) -> Self {
        let mut digits = Vec::new();
        for (at, reached) in reached.into_iter().enumerate() {
            if at % BITS == 0 {
                digits.push(0);
            }
            digits[at / BITS] |= u8::from(reached) << (at % BITS);
        }
        Self(digits)
    }

    /// Merges another bitmap into this one.
    pub(crate) fn add(&mut self, others: &Self) {
        self.0.resize(self.0.len().max(others.0.len()), 0);
        self.0.iter_mut().zip(&others.0).for_each(|(digit, other)| *digit |= other);
    }

    /// The number of covered blocks.
    pub(crate) fn count(&self) -> u32 {
        self.0.iter().map(|digit| digit.count_ones()).sum()
    }
}

impl From<Blocks> for String {
    fn from(blocks: Blocks) -> Self {
        blocks.0.iter().filter_map(|digit| char::from_digit(u32::from(*digit), 16)).collect()
    }
}

impl From<String> for Blocks {
    /// Invalid digits are read as zero.
    fn from(digits: String) -> Self {
        Self(digits.chars().map(|digit| digit.to_digit(16).unwrap_or(0) as u8).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn coverage_of_several_machines_is_merged() {
        let reached = |blocks: &[usize]| Blocks::of((0..10).map(|at| blocks.contains(&at)));
        let mut all = reached(&[0, 5]);
        assert_eq!(String::from(all.clone()), "120");
        all.add(&reached(&[0, 9]));
        assert_eq!((String::from(all.clone()), all.count()), ("122".to_owned(), 3));
        assert_eq!(Blocks::from("122".to_owned()), all);
        all.add(&Blocks::from("z0001".to_owned()));
        assert_eq!((String::from(all.clone()), all.count()), ("12201".to_owned(), 4));
        assert_eq!(Blocks::of([]).count(), 0);
    }
}
