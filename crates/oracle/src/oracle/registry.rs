//! The list of all oracles.

use super::{
    access_control, annotation, arbitrary_jump, arbitrary_write, assertion, block_number, blocked_exit,
    checked_arithmetic, compiler_check, delegatecall, ether_theft, exception_disorder, frozen_ether, interface::Oracle,
    layout_change, layout_collision, meta::OracleMeta, overflow, profit, property, proxy_state, reentrancy,
    requirement, self_destruct, signature_replay, slot_collision, timestamp, token_standard, traits::Traits,
    unchecked_call, uninitialized_storage,
};
use crate::proof::{Cause, Violation};
use bellwether_source::project::{Config, Level};

/// The number of [`sampled`] oracles.
pub const SAMPLED: usize = 5;

/// All oracles, in the order in which they run and in which docs and settings list them.
static ORACLES: &[&dyn Oracle] = &[
    &assertion::Assertion,
    &compiler_check::CompilerCheck,
    &checked_arithmetic::CheckedArithmetic,
    &arbitrary_write::ArbitraryWrite,
    &arbitrary_jump::ArbitraryJump,
    &delegatecall::Delegatecall,
    &self_destruct::SelfDestruct,
    &reentrancy::Reentrancy,
    &ether_theft::EtherTheft,
    &unchecked_call::UncheckedCall,
    &exception_disorder::ExceptionDisorder,
    &requirement::Requirement,
    &frozen_ether::FrozenEther,
    &timestamp::Timestamp,
    &block_number::BlockNumber,
    &layout_collision::LayoutCollision,
    &layout_change::LayoutChange,
    &slot_collision::SlotCollision,
    &uninitialized_storage::UninitializedStorage,
    &overflow::Overflow,
    &property::PropertyHolds,
    &access_control::AccessControl,
    &token_standard::TokenStandard,
    &blocked_exit::BlockedExit,
    &profit::Profit,
    &signature_replay::SignatureReplay,
    &annotation::AnnotationHolds,
    &proxy_state::ProxyState,
];

/// All oracles.
pub fn all() -> impl Iterator<Item = &'static dyn Oracle> {
    ORACLES.iter().copied()
}

/// The oracles that `config` does not switch off everywhere.
pub fn enabled(config: &Config) -> impl Iterator<Item = &'static dyn Oracle> {
    all().filter(|oracle| config.looks_for(oracle.meta().id))
}

/// Settings that switch off every oracle whose traits `stays_on` rejects.
pub fn only(stays_on: impl Fn(Traits) -> bool) -> Config {
    let level = |oracle: &dyn Oracle| if stays_on(oracle.traits()) { Level::Error } else { Level::Off };
    let oracles = all().map(|oracle| (oracle.meta().id.to_owned(), level(oracle))).collect();
    Config { oracles, levels: Some(Vec::new()), ..Config::default() }
}

/// The oracle of this name.
pub fn find(id: &str) -> Option<&'static dyn Oracle> {
    all().find(|oracle| oracle.meta().id == id)
}

/// The traits of the oracle of this name.
pub fn traits(id: &str) -> Traits {
    find(id).map(Oracle::traits).unwrap_or_default()
}

/// Whether the oracle of this name judges the user's own checks: assertions, tests or annotations.
pub fn is_stated(id: &str) -> bool {
    traits(id).user_check.is_some()
}

/// Whether a violation breaks a check that the author wrote. Before Solidity 0.8, an `assert` often stands for `require`.
pub fn breaks_authors_check(violation: &Violation) -> bool {
    is_stated(violation.oracle) && !matches!(violation.cause, Cause::Invalid(_) | Cause::Guard)
}

/// The sampled oracles, in order.
pub fn sampled() -> impl Iterator<Item = &'static dyn Oracle> {
    all().filter(|oracle| oracle.traits().is_sampled)
}

/// The position of an oracle among the [`sampled`] ones.
pub fn sample_index(id: &str) -> Option<usize> {
    sampled().position(|oracle| oracle.meta().id == id)
}

/// Whether the last call of this oracle's findings is the attacker's.
pub fn is_attack(id: &str) -> bool {
    find(id).is_some_and(Oracle::is_attack)
}

impl OracleMeta {
    /// The descriptions of all oracles, in the order in which documents and settings list them.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        all().map(|oracle| oracle.meta())
    }

    /// The description of the oracle with this name.
    #[must_use]
    pub fn of(id: &str) -> Option<&'static Self> {
        Self::all().find(|meta| meta.id == id)
    }

    /// The names of all oracles, in order.
    pub fn ids() -> impl Iterator<Item = &'static str> {
        Self::all().map(|meta| meta.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_sampled_oracle_has_an_index() {
        assert_eq!(sampled().count(), SAMPLED);
    }
}
