//! A [`CheckVerdict`] is the result of an assertion or an annotation, and [`Tests`] holds those of the project's own tests.
//! Only these get a check mark. The [`Verdict`] on a function or a contract counts its checks, or says why it has no result.

mod annotations;
mod arguments;
mod assertions;
mod blame;
mod checks;
mod code;
mod history;
mod model;
mod test_list;

pub use super::session::{
    panics::skip_for_panic,
    verdicts::{TestFailure, TestStatus, TestVerdict},
};

pub use bellwether_oracle::proof::{Checked, Skip, SkipKind};
pub use blame::judge_tests;
pub use checks::UncheckedFunction;
pub use history::History;
pub use model::{CheckVerdict, Checks, Verdict, summary};
pub use test_list::{Cause, Test, Tests};
