//! A [`Finding`] is a confirmed bug: a violation, a sequence that reproduces it, and a readable form of that sequence.
//! It exists only after a replay from a clean world on the build that it is shown for. It starts with the first
//! sequence found, which a shrunk one later replaces.
//!
//! [`Shrinker`] shortens the sequence, [`Story`] and [`trace()`] explain it, and [`regression_test`] writes it as a test for forge.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod account_layouts;
mod annotation;
mod behind_proxy;
mod compared;
mod confirm;
mod confirmed;
mod distinct;
mod divergence;
mod empty_hook;
mod escape;
mod explain;
mod fix;
mod flipped;
mod format;
mod funding;
mod getter;
mod identity;
mod ignore;
mod loops;
mod model;
mod moved;
mod on_base;
mod overflow;
mod overwritten;
mod pattern;
mod provisional;
mod realism;
mod regression;
mod replay;
mod replay_record;
mod revert_mismatch;
mod revision;
mod saved;
mod shrink;
mod signatures;
mod slots;
mod staleness;
mod story;
mod summary;
mod trace;
mod trace_values;
mod turning_point;
mod upgrade;
mod wording;
mod wrapper;

pub use self::{
    ignore::{HINT, MUTANT, Mark, NON_ORACLES, Suppression, ignored_at, suppressions},
    loops::Loop,
    regression::{Assertion, pinning_test, test_path, verify_pin},
    signatures::Signatures,
    slots::Slots,
    story::name as account_name,
    summary::summarise,
};
pub use compared::Compared;

pub use compared::{ComparedValue, Comparison};
pub use confirm::{appraise, describe, last_violations, shows, shows_while};
pub use confirmed::Unproven;
pub use distinct::distinct;
pub use escape::{escape_markdown, escape_terminal};
pub use flipped::flipped_findings;
pub use format::{NewerFormat, UPDATE_BELLWETHER, check_format};
pub use identity::id as finding_id;
pub use ignore::{
    BEHAVIOUR, IgnoreComment, IgnoreMistake, Ignored, IgnoredBy, ignore_comments, ignore_mistakes, ignored_lines,
};
pub use model::{Discovery, Finding, TextRange};
pub use pattern::{Pattern, patterns};
pub use realism::{can_send, is_possible_step};
pub use regression::{FileChange, GeneratedTest, Pin, TestFiles, host_of, host_path};
pub use regression::{
    RegressionError, RegressionTest, TestChange, Verified, VerifyError, regression_path, regression_test,
    regression_test_at,
};
pub use replay::{NOT_REPLAYED, RESTORE_WORLD};
pub use saved::{FindingError, ReadError, Saved};
pub use shrink::{Shrinker, shrink};
pub use story::{Change, Story, StoryStep, tell, told_setup_calls};
pub use story::{ending, format_call};
pub use trace::{RevertCause, TracedRun, trace, trace_of_calls};
pub use trace_values::{CauseLine, LineValues};
pub use turning_point::TurningPoint;
pub use upgrade::{Base, LAST_COMMIT, LayoutChecks, upgrade_findings};
pub mod scaffold;
