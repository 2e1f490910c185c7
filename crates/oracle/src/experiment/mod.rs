//! An `Experiment` runs a call sequence twice, as it is and after some interventions, and checks a relation between
//! observables of the two runs. This layer does not know which oracle asks, or whether a divergence is a bug.

mod access;
mod access_table;
mod balances;
pub mod boundary;
mod conformance;
mod event;
mod intervention;
mod law;
mod ledger;
mod observable;
pub(crate) mod panics;
mod relation;
mod run;
mod runner;
mod slot_names;
mod state_names;
mod stub;
mod term;
mod token_names;

pub use self::{
    access::Access,
    access_table::{AccessProbe, AccessTable, Attempt},
    balances::Balances,
    intervention::map_accounts,
    law::Law,
    ledger::{Amount, Asset, Ledger, Transfer, magnitude},
    observable::Divergence,
    relation::Relation,
    slot_names::values_at,
    state_names::StateNames,
    term::{Change, CheckFailure, Effect, Ending, Event, Place, Query, Term},
    token_names::TokenName,
};
pub(crate) use self::{
    access_table::{Guard, Row},
    conformance::Conformance,
    intervention::{Amounts, Intervention, Override, Scenario, Select, map_amounts},
    observable::Observable,
    relation::{Compared, Experiment},
    run::{Record, Run},
    runner::Runner,
};
