//! `annotation`: a Scribble annotation is false, or cannot be evaluated.

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::{Traits, UserCheck},
    violations::Violations,
};
use crate::{
    attack::{Lab, flatten},
    judge::Judgement,
    proof::{BrokenAnnotation, Cause, Checked::Violated, Grounds, Place, PlaceKind, Proof, Reason, Violation},
};
use bellwether_evm::{
    code::Programs,
    evm::{Check, CheckResult, SlotWrite},
};
use bellwether_source::compile::{Build, NodeKind, SourceRange, Span};
use bellwether_world::harness::Harness;

const META: OracleMeta = oracle_meta!("annotation", "An annotation does not hold");

#[derive(Debug)]
pub(super) struct AnnotationHolds;

impl Oracle for AnnotationHolds {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            user_check: Some(UserCheck::Annotation),
            holds_for_any_caller: true,
            expectation: Some("keepsAnnotation"),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs::default()
    }

    fn needs_on(&self, _: &Build, programs: &Programs) -> Needs {
        Needs { every_transaction: !programs.annotations().all.is_empty(), ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        for (place, cause) in execution.checks().iter().filter_map(|check| failure(execution.programs, check)) {
            violations.add(place, cause);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        lab.replay_last_step()?;
        let harness = lab.harness;
        let is_it = |check: &&Check| failure(&harness.programs, check) == Some((violation.place, violation.cause));
        let check = lab.runner.executor.checks().iter().find(is_it)?.clone();
        let (clause, operands, write, reads, is_wide) = match &check.result {
            CheckResult::Broken { clause, operands, write, reads, is_wide } => {
                let reads = lab.runner.executor.observation().reads.get(reads.clone()).unwrap_or_default();
                (usize::from(*clause), operands, *write, reads.to_vec(), *is_wide)
            }
            CheckResult::Error(error) => {
                let (what, remedy) = error.describe();
                lab.draft.hint = Some(format!("Here {what}: {remedy}."));
                let proof = lab.conclude(Grounds::Always("These calls are not checked."));
                return Some(Violated(proof.assuming(Reason::Unevaluated.implied())));
            }
            _ => return None,
        };
        let known = harness.programs.annotations().all.get(&check.id)?.operands.as_ref().ok()?;
        let operands = operands.iter().filter_map(|(at, word)| Some((known.get(usize::from(*at))?.clone(), *word)));
        lab.draft
            .related
            .extend(write.and_then(|write| range_of(harness, write)).map(|it| (it, "the last write to what it reads")));
        let annotation = BrokenAnnotation {
            id: check.id,
            account: check.account,
            contract: harness.programs.get(check.program?).contract,
            clause,
            operands: operands.collect(),
            write,
            reads,
            is_wide,
            has_reverted: check.is_of_revert,
        };
        let needs_callback = flatten::needs_callback(lab, violation);
        Some(Violated(Proof { needs_callback, ..lab.conclude(Grounds::Annotation(Box::new(annotation))) }))
    }
}

/// The location and cause of a failed check. An evaluation error is located at the `#` alone, so that its id differs
/// from a violation's.
fn failure(programs: &Programs, check: &Check) -> Option<(Place, Cause)> {
    let (is_broken, what) = match check.result {
        CheckResult::Broken { .. } => (true, "annotation can be broken"),
        CheckResult::Error(_) => (false, "annotation cannot be evaluated"),
        _ => return None,
    };
    let (source, span) = programs.annotations().all.get(&check.id)?.range();
    let span = if is_broken { span } else { Span::new(span.start, span.start + 1) };
    Some((Place { source, span, kind: PlaceKind::Span }, Cause::Other(what)))
}

/// The assignment that made a write.
fn range_of(harness: &Harness, write: SlotWrite) -> Option<SourceRange> {
    let (program, pc) = write.at?;
    let (source, span) = harness.programs.get(program).range(pc)?;
    Some((source, harness.build.source(source).semantics.smallest(span, |node| node.kind == NodeKind::Write)?.span))
}
