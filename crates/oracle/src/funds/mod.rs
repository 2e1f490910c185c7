//! Follows the funds. A `History` is a run of calls with what each one moved, and a cash-out continues it until its accounts have
//! left. The [`FundsSearch`] looks for histories after which somebody can take out too much or too little. It only proposes: a
//! [judge](crate::judge) decides.

mod adoption;
pub(crate) mod amounts;
pub(crate) mod bank_run;
mod base;
mod bases;
pub(crate) mod cash_out;
mod deposits;
mod draw;
pub(crate) mod forms;
pub(crate) mod history;
mod readers;
pub(crate) mod rewrites;
mod search;
mod trail;
mod walks;

pub use base::{Lead, LeadKind};

pub use search::FundsSearch;
