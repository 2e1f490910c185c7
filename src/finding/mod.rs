//! Confirmation, shrinking, explanations and regression tests.

mod groups;
mod layouts;
mod model;
mod regression;
mod replay;
mod saved;
mod shrinker;

pub use self::{
    groups::{Pattern, distinct, patterns},
    layouts::{LayoutChecks, upgrade_findings},
    model::Finding,
    regression::{RegressionTest, regression_path, regression_test, regression_test_at},
    replay::{describe, last_violations, shows, shows_while, tell, told_setup_calls, trace},
    saved::Saved,
    shrinker::{Shrinker, shrink},
};
pub use crate::compat::finding::*;
pub use bellwether_finding::{
    BEHAVIOUR, Change, ComparedValue, Comparison, Discovery, FindingError, IgnoreComment, IgnoreMistake, Ignored,
    IgnoredBy, LAST_COMMIT, LineValues, RegressionError, Story, StoryStep as Step, TestChange, TextRange, TurningPoint,
    Unproven, Verified, VerifyError, escape_markdown, escape_terminal, ignore_comments, ignore_mistakes, ignored_lines,
};
