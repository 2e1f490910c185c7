//! A [`Transient`] shows a collision in transient storage, which no cheatcode reads or writes.

use super::replay::Replayed;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{FailureKind, PlacedWrite};
use bellwether_oracle::oracle::Overwriting;
use bellwether_source::compile::SourceRange;

/// A transient slot of a variable, and what a call does with a word in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Transient {
    pub(super) account: Address,
    pub(super) slot: U256,
    pub(super) word: U256,
    pub(super) usage: TransientUse,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TransientUse {
    /// It overwrites the word, which the test stores as a marker.
    Overwrites,
    /// It leaves the word in place of the variable's value.
    Leaves,
    /// It takes the marker for its other value, and reverts.
    Rejects,
    /// It reads the word as the variable, so its effects show the collision.
    Reads,
}

impl Transient {
    pub(super) fn of(overwriting: &Overwriting, replayed: &Replayed<'_>) -> Option<Self> {
        let (replay, accesses) = (&replayed.last, &replayed.transients);
        let (Overwriting { write, variable: ((source, declaration), part), .. }, build) =
            (overwriting, &replay.harness.build);
        let (semantics, declaration) = (build.semantics(), (*source, *declaration));
        let is_variable = |range: SourceRange| {
            let mut used = semantics.references(semantics.around(range)).into_iter();
            range == declaration
                || used.any(|used| range.1.contains(used.span) && used.definition.range() == Some(declaration))
        };
        let has = |stores, of_variable| {
            accesses.iter().any(|access| (access.stores, is_variable(access.range)) == (stores, of_variable))
        };
        let sign = |usage, word| Self { account: write.account, slot: write.slot, word, usage };
        // A marker must be in bits that the call leaves alone after a fix.
        let free = !write.after & if has(true, true) { !part.mask } else { U256::MAX };
        if let Some(bit) = free.bit_len().checked_sub(1).filter(|_| !replay.is_deployment) {
            return Some(sign(TransientUse::Overwrites, U256::ONE << bit));
        }
        if has(false, true) && !write.before.is_zero() {
            return Some(sign(TransientUse::Reads, write.after));
        }
        let (others, ranges): (Vec<_>, Vec<_>) = (replay.failures.iter())
            .filter_map(|it| {
                let FailureKind::PlacedWrite(other) = it.kind else { return None };
                let range = replay.harness.programs.get(it.program).range(it.pc).filter(|it| !is_variable(*it))?;
                (other.is_transient && (other.account, other.slot) == (write.account, write.slot))
                    .then_some((other, range))
            })
            .unzip();
        // Only the writes that change the slot are recorded.
        let is_final =
            accesses.iter().rfind(|access| access.stores).map(|access| access.range) == ranges.last().copied();
        match others.last().filter(|last| is_final && last.after != last_value(&others)) {
            Some(last) => Some(sign(TransientUse::Leaves, last.after)),
            None => (has(false, false) && !replay.is_deployment).then_some(sign(TransientUse::Rejects, U256::ONE)),
        }
    }
}

/// The last value of a variable, from the other writes to its slot: it was set wherever the slot changed between two of them.
fn last_value(others: &[PlacedWrite]) -> U256 {
    let left = std::iter::once(U256::ZERO).chain(others.iter().map(|other| other.after));
    others
        .iter()
        .zip(left)
        .fold(U256::ZERO, |value, (write, left)| if write.before == left { value } else { write.before })
}
