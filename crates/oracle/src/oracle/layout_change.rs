//! `layout-change`: an upgradeable contract's storage layout is incompatible with the data of an older build. This
//! oracle ignores transactions. The upgrade check compares both layouts, runs the new code on the old storage, and
//! creates the finding.

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    layout_collision::LAYOUT_COLLISION,
    meta::{OracleMeta, oracle_meta},
    property::FLIPPED,
    slot_collision::SLOT_COLLISION,
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Place, PlaceKind, Violation},
};
use bellwether_source::compile::SourceRange;

const META: OracleMeta = oracle_meta!("layout-change", "Incompatible storage layout upgrade");

/// The oracle's id, for the code that compares builds.
pub const LAYOUT_CHANGE: &str = META.id;

#[derive(Debug)]
pub(super) struct LayoutChange;

/// The violation at the declaration of a variable, or at the name of a contract.
pub fn layout_change((source, span): SourceRange) -> Violation {
    let place = Place { source, span, kind: PlaceKind::Span };
    Violation { oracle: META.id, place, cause: Cause::Other("layout does not fit what is stored") }
}

const OVERLAP: Cause = Cause::Other("variable shares storage with the implementation");

/// The `layout-collision` that a comparison of layouts finds at a variable.
pub fn proxy_overlap(at: SourceRange) -> Violation {
    Violation { oracle: LAYOUT_COLLISION, cause: OVERLAP, ..layout_change(at) }
}

const NAMESPACE: Cause = Cause::Other("namespace is not at a slot of its own");

/// The `slot-collision` that the declaration of a namespace shows.
pub fn namespace_fault(at: SourceRange) -> Violation {
    Violation { oracle: SLOT_COLLISION, cause: NAMESPACE, ..layout_change(at) }
}

/// Whether a violation comes from layouts or a recording. No sequence shows it, so each build finds it anew.
pub fn is_recomputed(violation: &Violation) -> bool {
    violation.oracle == META.id || [OVERLAP, NAMESPACE, FLIPPED].contains(&violation.cause)
}

impl Oracle for LayoutChange {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            is_static: true,
            expectation: Some("keepsLayout"),
            fix: Some("Keep the order and types of existing variables, and add new ones at the end."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn after_transaction(&self, _: &Execution<'_>, _: &mut Violations<'_>) {}

    fn prove(&self, _: &Violation, _: &mut Lab<'_>) -> Option<Judgement> {
        None
    }
}
