//! A [`Verdict`] is the result of fuzzing a function or a contract. Lenses, the status and every report render it, and
//! only [`Checked::Held`] gets a check mark. [`Tests`] holds the results of the project's own tests, and the functions
//! suspected of causing their failures.

mod annotations;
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
pub use annotations::AnnotationVerdict;
pub use bellwether_oracle::proof::{Checked, Skip, SkipKind};
pub use blame::judge_tests;
pub use history::History;
pub use model::{Checks, Verdict, summary};
pub use test_list::{Cause, Test, Tests};
