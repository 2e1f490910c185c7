//! The views of a source trace: its text, its backtraces, the cause of a failure, and the values beside the code.

pub(crate) mod backtrace;
mod cause;
mod line_values;
mod run;
mod text;
mod words;

pub use cause::RevertCause;
pub use run::TracedRun;
pub use text::{trace, trace_of_calls};
