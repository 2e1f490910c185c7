//! A [`SourceTrace`] is a replay in the terms of the source: statements, calls, values, the clauses that decided, and the last
//! writer of each stored value. It is recorded on request, and the search never makes one. This crate words nothing for the user,
//! apart from values.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod data;
mod debug;
mod definition;
mod failure;
mod model;
mod paused;
mod record;
mod replay;
mod value;

pub use self::{
    data::Data,
    debug::{Inspector, Variable, WatchError},
    definition::{Definition, DefinitionKind},
    failure::Failure,
    model::{
        Callee, Clause, Decision, Ending, Event, Frame, Input, Position, SourceStep, SourceTrace, StepKind,
        TracedTransaction, Write, WriteId,
    },
    paused::Paused,
    replay::{DebugBuild, Replay},
    value::Value,
};
