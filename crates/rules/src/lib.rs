//! Learns the rules that a contract keeps across its functions, and finds the calls that break them.
//!
//! A [`Trial`] replays a corpus and attacks its states. Each call that it observes is judged by the same [`Rule`]s, whether they
//! are being learned from a base revision, checked on an edit, or suggested as annotations. Nothing is compiled.
//!
//! The same observations give the [`Facts`] of one function.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod call;
mod cells;
mod derivations;
mod differences;
mod effect;
mod exceptions;
mod facts;
mod forms;
mod learn;
mod lock;
mod lowered;
mod mentions;
mod name;
mod overlap;
mod reader;
mod role;
mod rule;
mod rule_set;
mod state;
mod storage;
mod stranger;
mod suggest;
mod terms;
mod trial;
mod values;
mod walk;

pub use self::{
    call::ObservedCall,
    cells::Cells,
    exceptions::{Exception, Exceptions},
    facts::{Baseline, Fact, FactRun, Facts, Question, Topic, explain},
    learn::{Explored, learn},
    reader::Reader,
    rule::Rule,
    rule_set::RuleSet,
    suggest::{Suggestion, Suggestions},
    terms::Terms,
    trial::{Observer, Step, TURN_GAS, Trial},
};
