//! A [`Finding`] is a confirmed bug: a violation, a sequence that reproduces it, and a readable form of that sequence.
//! It exists only after a replay from a clean world on the build that it is shown for. It starts with the first
//! sequence found, which a shrunk one later replaces.
//!
//! [`triage()`] confirms a candidate, [`Confirmed::into_finding`] puts it into words, [`Shrinker`] shortens the sequence, and
//! [`trace()`] explains it.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod account_layouts;
mod annotation;
mod behind_proxy;
mod code_run;
mod compared;
mod distinct;
mod divergence;
mod empty_hook;
mod escape;
mod example;
mod explain;
mod fix;
mod flipped;
mod format;
mod funding;
mod identity;
mod ignore;
mod layout_table;
mod location;
mod loops;
mod model;
mod moved;
mod overflow;
mod overwritten;
mod pattern;
mod provisional;
mod publish;
mod rank;
mod replay;
mod replay_record;
mod revert_mismatch;
mod revision;
mod saved;
mod shows;
mod shrink;
mod signatures;
mod slots;
mod staleness;
mod story;
mod summary;
mod suspect;
mod trace;
mod trace_values;
mod triage;
mod turning_point;

pub use self::{
    annotation::failed_clause,
    code_run::last_functions,
    compared::{Compared, ComparedValue, Comparison},
    distinct::distinct,
    escape::{code_span, escape_markdown, escape_terminal},
    example::{example_through, settings},
    flipped::flipped_findings,
    format::{NewerFormat, UPDATE_BELLWETHER, check_format},
    identity::id as finding_id,
    ignore::{
        BEHAVIOUR, HINT, IgnoreComment, IgnoreMistake, Ignored, IgnoredBy, MUTANT, Mark, NON_ORACLES, Suppression,
        ignore_comments, ignore_mistakes, ignored_at, ignored_lines, suppressions,
    },
    loops::Loop,
    model::Suspect,
    model::{Discovery, Finding, TextRange},
    overwritten::owner,
    pattern::{Pattern, patterns},
    publish::{Words, describe},
    rank::Rank,
    replay::{NOT_REPLAYED, RESTORE_WORLD},
    revision::with_remedy,
    saved::{FindingError, ReadError, Saved, created_contracts},
    shows::{last_violations, shows, shows_while},
    shrink::{Shrinker, ordinary, shrink},
    signatures::Signatures,
    slots::Slots,
    story::{Change, Story, StoryStep, ending, format_call, name as account_name, tell, told_setup_calls},
    summary::summarise,
    trace::{RevertCause, TracedRun, backtrace::is_installed, trace, trace_of_calls},
    trace_values::{CauseLine, LineValues},
    triage::{Confirmed, Unproven, is_possible_step, triage},
    turning_point::TurningPoint,
};
