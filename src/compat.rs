//! Public names of release 4b5604b that were renamed or moved. Each module of the crate re-exports its namesake from
//! here; the engine uses none of them. `docs/compatibility.md` lists the changes that an alias cannot cover.

#![allow(missing_docs, reason = "each deprecation note names the documented item")]

pub mod archive {
    #[deprecated(note = "use `corpus::store::CorpusStore`")]
    pub type Archive = crate::corpus::store::CorpusStore;
    #[deprecated(note = "use `corpus::store::Kept`")]
    pub type Kept = crate::corpus::store::Kept;
    #[deprecated(note = "use `corpus::store::KeptFinding`")]
    pub type KeptFinding = crate::corpus::store::KeptFinding;
    #[deprecated(note = "use `harness::Key`")]
    pub type Key = crate::harness::Key;
    #[deprecated(note = "use `corpus::store::Warn`")]
    pub type Warn = crate::corpus::store::Warn;
}

pub mod subject {
    #[deprecated(note = "use `harness::Harness`")]
    pub type Subject = crate::harness::Harness;
    #[deprecated(note = "use `harness::Step`")]
    pub type Step<'a> = crate::harness::Step<'a>;
}

pub mod code {
    #[deprecated(note = "use `code::CodeChange`")]
    pub type Change = crate::code::CodeChange;
    #[deprecated(note = "use `code::ContractLineage`")]
    pub type Descent = crate::code::ContractLineage;
    #[deprecated(note = "use `code::StackEffect`")]
    pub type Leaves = crate::code::StackEffect;
    #[deprecated(note = "use `code::WordOrigin`")]
    pub type Origin = crate::code::WordOrigin;
}

pub mod evm {
    use alloy_primitives::U256;

    #[deprecated(note = "use `evm::AccountState`")]
    pub type Account = crate::evm::AccountState;
    #[deprecated(note = "use `world::ActorRole`")]
    pub type Role = crate::world::ActorRole;
    #[deprecated(note = "use `evm::TraceStep`")]
    pub type Step = crate::evm::TraceStep;
    #[deprecated(note = "use `evm::CallTarget`")]
    pub type Target = crate::evm::CallTarget;
    #[deprecated(note = "use `world::World`")]
    pub type World = crate::world::World;
    #[deprecated(note = "use `world::WorldError`")]
    pub type WorldError = crate::world::WorldError;
    #[deprecated(note = "use `oracle::SENTINEL_SLOT`")]
    pub const PROBE: U256 = crate::oracle::SENTINEL_SLOT;

    #[deprecated(note = "use `oracle::SENTINEL_SLOT`")]
    pub fn probe_near(slot: U256) -> U256 {
        bellwether_oracle::witness::sentinel::sentinel_near(slot)
    }
}

pub mod finding {
    use crate::{
        compile::{SourceId, Span},
        finding::{Discovery, Finding, TextRange, describe, shows, shrink},
        harness::Harness,
        input::Sequence,
        oracle::{OracleSet, Violation},
        project::Level,
    };
    use std::sync::Arc;

    #[deprecated(note = "use `finding::TextRange`")]
    pub type Lines = crate::finding::TextRange;

    #[deprecated(note = "use `LineIndex::position`")]
    pub fn lines(harness: &Harness, source: SourceId, span: Span) -> TextRange {
        let source = harness.build.source(source);
        let [(line, column), (end_line, end_column)] =
            [span.start, span.end].map(|at| source.lines.position(&source.text, at));
        TextRange { line, column, end_line, end_column }
    }

    #[deprecated(note = "use `finding::shrink` and `finding::describe`")]
    pub fn confirm(
        harness: &Arc<Harness>,
        oracles: &mut OracleSet,
        sequence: &Sequence,
        violation: Violation,
        level: Level,
        discovery: Discovery,
    ) -> Option<Finding> {
        let mut executor = harness.executor();
        let mut fails = |candidate: &Sequence| shows(harness, &mut executor, oracles, candidate, &violation);
        let shrunk = fails(sequence).then(|| shrink(harness, sequence, fails))?;
        describe(harness, oracles, shrunk, violation, level, discovery).ok()
    }
}

pub mod fuzz {
    #[deprecated(note = "use `corpus::Coverage`")]
    pub type Coverage = crate::corpus::Coverage;
    #[deprecated(note = "use `corpus::Entry`")]
    pub type Entry = crate::corpus::Entry;
    #[deprecated(note = "use `fuzz::Fuzzer`")]
    pub type Lane = crate::fuzz::Fuzzer;
    #[deprecated(note = "use `corpus::MemoryAccount`")]
    pub type Meter = crate::corpus::MemoryAccount;
    #[deprecated(note = "use `fuzz::EventSink`")]
    pub type Notice = crate::fuzz::EventSink;
    #[deprecated(note = "use `fuzz::TargetReport`")]
    pub type Reaching = crate::fuzz::TargetReport;
    #[deprecated(note = "use `corpus::State`")]
    pub type State = crate::corpus::State;
    #[deprecated(note = "use `corpus::MemoryCharge`")]
    pub type Weight = crate::corpus::MemoryCharge;
}

pub mod input {
    #[deprecated(note = "use `input::EnvStep`")]
    pub type Delay = crate::input::EnvStep;
    #[deprecated(note = "use `input::FunctionKind`")]
    pub type Kind = crate::input::FunctionKind;
    #[deprecated(note = "use `input::ValuePart`")]
    pub type Part = crate::input::ValuePart;
    #[deprecated(note = "use `input::ValueSource`")]
    pub type Source<'a> = crate::input::ValueSource<'a>;
}

pub mod sequence {
    #[allow(deprecated, reason = "the alias has two paths")]
    pub use super::input::Delay;

    #[deprecated(note = "use `input::Deployment`")]
    pub type Deployment = crate::input::Deployment;
    #[deprecated(note = "use `input::Field`")]
    pub type Field = crate::input::Field;
    #[deprecated(note = "use `input::Transaction`")]
    pub type Transaction = crate::input::Transaction;
}

pub mod lookahead {
    #[deprecated(note = "use `lookahead::WorkCounts`")]
    pub type Work = crate::lookahead::WorkCounts;
}

pub mod oracle {
    #[deprecated(note = "use `oracle::OracleSet`")]
    pub type Bench = crate::oracle::OracleSet;
    #[deprecated(note = "use `oracle::Execution`")]
    pub type Scene<'a> = crate::oracle::Execution<'a>;
    #[deprecated(note = "use `OracleMeta::id`")]
    pub const ARBITRARY_WRITE: &str = "arbitrary-write";
}

pub mod project {
    #[deprecated(note = "use `project::SettingKind`")]
    pub type Kind = crate::project::SettingKind;
    #[deprecated(note = "use `project::FileRole`")]
    pub type Role = crate::project::FileRole;

    #[deprecated(note = "use `OracleMeta::level`")]
    pub fn default_level(oracle: &str) -> Option<crate::project::Level> {
        crate::oracle::find(oracle).map(|oracle| oracle.meta().level)
    }
}

pub mod solve {
    #[deprecated(note = "use `solve::WorkBudget`")]
    pub type Fuel = crate::solve::WorkBudget;
    #[deprecated(note = "use `solve::StepRange`")]
    pub type Span = crate::solve::StepRange;
}

impl crate::fuzz::Campaign {
    #[deprecated(note = "use `pause_and_wait`")]
    pub fn settle(&self) {
        self.pause_and_wait();
    }
}
