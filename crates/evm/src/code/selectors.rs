//! Finds the selectors among a program's constants: those of its own functions, and of the functions that it calls.

use super::program::Program;
use alloy_primitives::U256;
use std::collections::BTreeSet;

/// The constants that can be selectors, without their trailing zero bits. The optimizer shifts those bits in or out.
struct PushedSelectors(BTreeSet<u32>);

impl Program {
    /// Whether a selector is among the constants of the code.
    pub fn pushes_selector(&self, selector: [u8; 4]) -> bool {
        let pushed = self.analysis(|| {
            let constants = self.constants().iter().copied();
            PushedSelectors(constants.filter_map(without_trailing_zeros).collect())
        });
        without_trailing_zeros(U256::from(u32::from_be_bytes(selector))).is_some_and(|bits| pushed.0.contains(&bits))
    }
}

/// `None` if the remaining bits are more than a selector has.
fn without_trailing_zeros(word: U256) -> Option<u32> {
    u32::try_from(word >> word.trailing_zeros()).ok()
}
