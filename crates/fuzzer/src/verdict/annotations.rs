//! The verdicts on a contract's annotations.

use super::model::{CheckVerdict, Checks, Verdict, WAIT};
use crate::{
    coverage::{
        never_succeeded::NeverSucceeded,
        survey::ContractSurvey,
        variables::{Needed, Unchanged},
    },
    session::tallies::Tally,
};
use bellwether_evm::code::Lineage;
use bellwether_oracle::proof::{Skip, SkipKind};
use bellwether_source::{
    compile::{CompiledAnnotation, Span},
    spec::{Expression, Kind},
};
use bellwether_world::input::print::listed;

/// The most reverting functions that a verdict names.
const MAX_BLOCKERS: usize = 3;

impl ContractSurvey {
    /// The annotations of the contract, of its bases, and of the library and free functions in its code, in source order.
    /// Definitions and hints for the fuzzer are listed only if they have an error.
    pub fn annotations(&self) -> Vec<CheckVerdict> {
        let (build, all) = (&self.harness.build, &self.harness.programs.annotations().all);
        if all.is_empty() {
            return Vec::new();
        }
        let bases = Lineage::of(build, self.harness.compiled().source, &self.harness.compiled().name).contracts;
        let judged = all.iter().filter_map(|(id, annotation)| {
            let (source, subject) =
                (annotation.source, Span::new(annotation.written.anchor, annotation.written.anchor + 1));
            let owner = build.source(source).semantics.contract_at(subject).map(|it| &it.name);
            let is_in_code = || {
                self.functions
                    .iter()
                    .any(|function| function.definition.0 == source && function.definition.1.contains(subject))
            };
            let mut tally = self.tallies.checks.get(id).copied().unwrap_or_default();
            let Unchanged { variables, is_all, has_changed_entries, writers, callers } =
                self.unchanged.get(id).cloned().unwrap_or_default();
            if is_all && matches!(annotation.written.kind, Kind::Invariant(_)) {
                // Checks compare whole slots, so they also count changes to a packed neighbour.
                tally.changed = 0;
            }
            let blocker = || match tally.held + tally.vacuous {
                0 if !callers.is_empty() => self.blocker(&callers, Some("does not get there")),
                _ => self.blocker(&writers, (!variables.is_empty()).then_some("makes no such change")),
            };
            // In `balances[address(0)] == 0`, any change would break it, so writes at other keys are the evidence.
            let is_vacuous = matches!(&annotation.written.kind, Kind::Invariant(it)
                if tally.changed == 0 && !(has_changed_entries && pins_values(it)));
            // A function that always reverts keeps any rule on when it must revert.
            let is_about_reverts = matches!(annotation.written.kind, Kind::Outcome(..));
            let never_succeeded = is_about_reverts && callers.iter().all(|caller| !caller.has_succeeded);
            let unreached = never_succeeded.then(|| self.blocker(&callers, None)).flatten();
            let idle = self.idle_writes.of_annotations.get(id).map(|write| Skip::new("", write.describe(build), WAIT));
            let condition = annotation.written.kind.condition().filter(|condition| !pins_values(condition));
            let trivial = || self.trivial_argument((source, subject), &condition?.to_string());
            let verdict = verdict(annotation, tally, is_vacuous, &variables, blocker)
                .map(|verdict| match unreached.or(idle).or_else(trivial) {
                    Some(skip) if verdict.is_held() => {
                        Verdict::Skipped(Skip { label: Skip::PARTLY_CHECKED.into(), ..skip })
                    }
                    _ => verdict,
                })
                .filter(|_| bases.iter().any(|base| (base.0, Some(&base.1.name)) == (source, owner)) || is_in_code())?;
            Some(CheckVerdict {
                range: annotation.range(),
                subject,
                verdict: self.once_confirmed(verdict),
                checks: tally.held,
                changed: tally.changed,
            })
        });
        let mut judged = Vec::from_iter(judged);
        judged.sort_by_key(|it| (it.range, it.verdict.is_held(), !it.verdict.is_violated()));
        judged.dedup_by_key(|it| it.range);
        judged
    }

    /// The call that an annotation waits for, without a label. If all `needed` functions succeed, `otherwise` says what they
    /// fail to do.
    fn blocker(&self, needed: &[Needed], otherwise: Option<&str>) -> Option<Skip> {
        let names = |has_succeeded: bool| {
            Vec::from_iter(needed.iter().filter(|it| it.has_succeeded == has_succeeded).map(|it| it.name.clone()))
        };
        let (failing, succeeding) = (names(false), names(true));
        let never = self.never_succeeded.iter().filter(|it| failing.contains(&it.function));
        let named = Vec::from_iter(never.clone().take(MAX_BLOCKERS).map(ToString::to_string));
        Some(if !named.is_empty() {
            NeverSucceeded::skip("", named.join(", "), never)
        } else if !failing.is_empty() {
            Skip::new("", format!("no call of {} has succeeded yet", listed(&failing)), WAIT)
        } else {
            let otherwise = otherwise.filter(|_| !succeeding.is_empty())?;
            Skip::new("", format!("calling {} {otherwise} so far", listed(&succeeding)), WAIT)
        })
    }
}

/// Whether each clause says that something equals a literal.
fn pins_values(condition: &Expression) -> bool {
    let is_literal = |it: &Expression| matches!(it, Expression::Literal(_));
    condition
        .clauses()
        .iter()
        .all(|(_, it)| matches!(it.comparison(), Some(("==", sides)) if sides.iter().any(is_literal)))
}

/// `is_vacuous` marks an invariant that no call has put to the test.
/// `unchanged` are the variables in the annotation that could change and never did.
fn verdict(
    annotation: &CompiledAnnotation,
    tally: Tally,
    is_vacuous: bool,
    unchanged: &[String],
    blocker: impl Fn() -> Option<Skip>,
) -> Option<Verdict> {
    let waiting = |label: &str, reason: &str| match blocker() {
        Some(call) => {
            Verdict::Skipped(Skip { label: label.into(), reason: format!("{reason}; {}", call.reason), ..call })
        }
        None => Verdict::skipped(label, reason, WAIT),
    };
    let Tally { held, vacuous, broken, already_broken, error, .. } = tally;
    let kind = &annotation.written.kind;
    Some(match (&annotation.operands, error) {
        (Err(why), _) => Verdict::Skipped(Skip::new(Skip::DOES_NOT_COMPILE, why, "").of_kind(SkipKind::Invalid)),
        _ if broken > 0 => Verdict::Violated("failing".to_owned()),
        (_, Some(error)) => {
            let (what, remedy) = error.describe();
            Verdict::skipped(Skip::PARTLY_CHECKED, what, remedy)
        }
        _ if kind.condition().is_none() => return None,
        _ if held == 0 && already_broken > 0 => Verdict::skipped(
            Skip::NOT_REACHED,
            "it was false before each call",
            "do not break it with cheatcodes in `setUp()`",
        ),
        _ if held == 0 && vacuous > 0 => waiting(
            Skip::NOT_REACHED,
            "its antecedent was never true, its range was always empty, or it calls a stand-in",
        ),
        _ if held == 0 => waiting(Skip::NOT_REACHED, "no successful call has evaluated it"),
        _ if !unchanged.is_empty() => waiting(
            if is_vacuous { Skip::NOT_REACHED } else { Skip::PARTLY_CHECKED },
            &format!("no call has changed {}", listed(unchanged)),
        ),
        _ if is_vacuous => waiting(Skip::NOT_REACHED, "no call has changed the state that it reads"),
        _ => Verdict::Held(Checks { annotations: 1, ..Checks::default() }),
    })
}
