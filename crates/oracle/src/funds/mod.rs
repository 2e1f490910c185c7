//! Follows the funds. A `History` is a run of calls with what each one moved, and a cash-out continues it until its accounts have
//! left. The [`FundsSearch`] looks for histories after which somebody can take out too much or too little. It only proposes: a
//! [judge](crate::judge) decides.

pub(crate) mod cash_out;
mod draw;
pub(crate) mod forms;
pub(crate) mod history;
mod search;

pub(crate) use draw::is_ordinary_deposit;
pub use search::{FundsSearch, Lead, LeadKind};
