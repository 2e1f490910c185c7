//! An [`Oracle`] inspects an executed transaction and reports violations with their source locations. It does not know
//! how the transaction was generated, or how findings are reported. Each oracle has a file, and a line in the list
//! below (CONTRIBUTING.md, "Adding an oracle").

mod access_control;
mod annotation;
mod arbitrary_jump;
pub mod arbitrary_write;
mod assertion;
mod assertion_mode;
mod block_number;
mod block_payment;
mod blocked_exit;
mod call_sites;
mod check;
mod checked_arithmetic;
mod compiler_check;
mod delegatecall;
mod entry;
mod ether_theft;
mod exception_disorder;
mod execution;
mod frozen_ether;
mod intent;
mod interface;
mod layout_change;
mod layout_collision;
mod meta;
mod overflow;
mod place;
mod profit;
mod property;
mod reentrancy;
mod requirement;
mod self_destruct;
mod set;
mod signature_replay;
mod slot_collision;
mod stated;
mod timestamp;
mod token_standard;
mod traits;
mod unchecked_call;
mod uninitialized_storage;
mod violations;
mod weight;

pub use self::{
    entry::{contract_place, function_place},
    ether_theft::TOKENS_TAKEN,
    intent::is_harness,
    layout_change::{LAYOUT_CHANGE, is_layout_change, layout_change, proxy_overlap},
    layout_collision::LAYOUT_COLLISION,
    place::{Located, MergedCode, TracedFrames},
    set::SAMPLED,
    traits::{Traits, UserCheck},
};
pub use self::{
    execution::Execution,
    interface::{Needs, Oracle, Trial, WriteGoal},
    meta::OracleMeta,
    set::OracleSet,
    violations::Violations,
    weight::Weight,
};
pub use crate::{
    judge::{
        attacker::{StrangerPower, Strangers},
        gain::reentry::Reentry,
        gain::theft::Theft,
    },
    witness::{
        Arrival, Cause, Compared, ComparedWord, Difference, Evidence, Expected, Getter, Grounds, Moved, Mover,
        OutOfOrder, Overwriting, Place, PlaceKind, Replay, SENTINEL_SLOT, Share, StatedComparison, StatedSides,
        StoredRead, StoredWord, Violation,
    },
};
pub use bellwether_source::project::SETTINGS;
use bellwether_source::project::{Config, Level};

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
    use bellwether_evm::code::Programs;
    use bellwether_source::{compile::Build, project::Level};
    use std::sync::Arc;

    #[test]
    fn only_enabled_oracles_add_instrumentation() {
        let build = Arc::new(Build::default());
        let programs = Arc::new(Programs::of(&build));
        let instruments = |level| {
            let oracles = [("arbitrary-write".to_owned(), level)].into();
            let config = Config { oracles, ..Config::default() };
            OracleSet::new(build.clone(), programs.clone(), enabled(&config)).instruments().clone()
        };
        let (on, off) = (instruments(Level::Hint), instruments(Level::Off));
        assert_eq!((on.watches.len(), off.watches.len()), (1, 0));
        assert!(
            [on, off].iter().all(|asked| !asked.calls && !asked.storage && !asked.logs && asked.arithmetic.is_none())
        );
    }
}
