//! [`UsedArguments`] say which arguments of a call were neither zero nor empty. They are read from calldata without its ABI.

use alloy_primitives::U256;

/// The words at the start of calldata that are looked at.
const MAX_WORDS: usize = 16;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct UsedArguments {
    /// A bit for each word that is not zero.
    nonzero: u16,
    /// A bit for each word that is the offset of a word which is not zero, as that of a list with items is.
    nonempty: u16,
    pub has_value: bool,
}

impl UsedArguments {
    /// `arguments` is the calldata after the selector.
    pub(in crate::evm) fn of(arguments: &[u8], value: U256) -> Self {
        let (words, _) = arguments.as_chunks::<32>();
        let mut used = Self { has_value: !value.is_zero(), ..Self::default() };
        for (index, word) in words.iter().take(MAX_WORDS).enumerate() {
            let length = words.get(usize::from(u16::from_be_bytes([word[30], word[31]])) / 32);
            used.nonzero |= u16::from(*word != [0; 32]) << index;
            used.nonempty |= u16::from(length.is_none_or(|length| *length != [0; 32])) << index;
        }
        used
    }

    /// Whether the number in this word was not zero, or may not have been.
    pub fn has_amount(self, word: usize) -> bool {
        word >= MAX_WORDS || self.nonzero >> word & 1 == 1
    }

    /// Whether the list whose offset is in this word had items, or may have had.
    pub fn has_items(self, word: usize) -> bool {
        word >= MAX_WORDS || self.nonempty >> word & 1 == 1
    }

    pub fn merge(&mut self, other: Self) {
        self.nonzero |= other.nonzero;
        self.nonempty |= other.nonempty;
        self.has_value |= other.has_value;
    }
}
