//! The verdicts on a contract's annotations.

use super::model::{Checks, Verdict};
use crate::{
    code::Lineage,
    compile::{CompiledAnnotation, SourceRange, Span},
    fuzz::{
        coverage::{survey::ContractSurvey, variables::Unchanged},
        session::tallies::Tally,
    },
    input::print::listed,
    spec::Kind,
};

/// The verdict on an annotation. All annotations from one `#macro` are merged, keeping the worst verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnnotationVerdict {
    /// The annotation's text.
    pub range: SourceRange,
    /// The first character of the annotated code.
    pub subject: Span,
    /// Whether the annotation holds.
    pub verdict: Verdict,
    /// The number of non-vacuous checks that held, in all sessions.
    pub checks: u64,
    /// The checks that held after a change to state that the annotation reads.
    pub changed: u64,
    /// Whether the annotation is invalid, or could not always be evaluated.
    pub(crate) has_error: bool,
}

impl ContractSurvey {
    /// The annotations of the contract, of its bases, and of the library functions in its code, in the order of their sources.
    /// Definitions and hints for the fuzzer are listed only if they have an error.
    #[doc(hidden)]
    pub fn annotations(&self) -> Vec<AnnotationVerdict> {
        let (build, all) = (&self.harness.build, &self.harness.programs.annotations().all);
        if all.is_empty() {
            return Vec::new();
        }
        let bases = Lineage::of(build, self.harness.compiled().source, &self.harness.compiled().name).contracts;
        let judged = all.iter().filter_map(|(id, annotation)| {
            let (source, subject) =
                (annotation.source, Span::new(annotation.written.anchor, annotation.written.anchor + 1));
            let owner = &build.source(source).ast.contract_at(subject)?.name;
            let is_in_code =
                || self.functions.iter().any(|it| it.definition.0 == source && it.definition.1.contains(subject));
            let mut tally = self.tallies.checks.get(id).copied().unwrap_or_default();
            let Unchanged { variables, is_all } = self.unchanged.get(id).cloned().unwrap_or_default();
            if is_all && matches!(annotation.written.kind, Kind::Invariant(_)) {
                // Checks compare whole slots, so they also count changes to a packed neighbour.
                tally.changed = 0;
            }
            let verdict = verdict(annotation, tally, &variables)
                .filter(|_| bases.iter().any(|it| (it.0, &it.1.name) == (source, owner)) || is_in_code())?;
            Some(AnnotationVerdict {
                range: annotation.range(),
                subject,
                verdict,
                checks: tally.held,
                changed: tally.changed,
                has_error: annotation.operands.is_err() || tally.error.is_some(),
            })
        });
        let mut judged = Vec::from_iter(judged);
        judged.sort_by_key(|it| (it.range, it.verdict.is_held(), !it.verdict.is_violated()));
        judged.dedup_by_key(|it| it.range);
        judged
    }

    /// The verdict on the first inconclusive annotation that `is_wanted` accepts.
    pub(super) fn unchecked_annotation(&self, is_wanted: impl Fn(&AnnotationVerdict) -> bool) -> Option<Verdict> {
        self.annotations().into_iter().filter(is_wanted).find_map(|it| {
            let Verdict::Skipped(skip) = it.verdict else { return None };
            let source = self.harness.build.source(it.range.0);
            let reason = format!("{}:{}: {}", source.name, source.lines.line(it.range.1.start), skip.reason);
            Some(Verdict::skipped(format!("annotation {}", skip.label), reason, skip.remedy))
        })
    }
}

/// `unchanged` are the variables in the annotation that could change and never did.
fn verdict(annotation: &CompiledAnnotation, tally: Tally, unchanged: &[String]) -> Option<Verdict> {
    const WAIT: &str = "let the fuzzer run longer, or add a test that gets there";
    let Tally { held, changed, vacuous, broken, already_broken, error } = tally;
    let kind = &annotation.written.kind;
    let is_vacuous = changed == 0 && matches!(kind, Kind::Invariant(_));
    Some(match (&annotation.operands, error) {
        (Err(why), _) => Verdict::skipped("invalid", why, ""),
        _ if broken > 0 => Verdict::Violated("broken".to_owned()),
        (_, Some(error)) => {
            let (what, remedy) = error.describe();
            Verdict::skipped("not always checked", what, remedy)
        }
        _ if kind.condition().is_none() => return None,
        _ if held == 0 && already_broken > 0 => Verdict::skipped(
            "not checked",
            "it was false before each call",
            "do not break it with cheatcodes in `setUp()`",
        ),
        _ if held == 0 && vacuous > 0 => Verdict::skipped(
            "vacuous",
            "its antecedent was never true, its range was always empty, or it calls a stand-in",
            WAIT,
        ),
        _ if held == 0 => Verdict::skipped("not checked yet", "no successful call has reached it", WAIT),
        _ if !unchanged.is_empty() => Verdict::skipped(
            if is_vacuous { "vacuous" } else { "partly checked" },
            format!("no call has changed {}", listed(unchanged)),
            WAIT,
        ),
        _ if is_vacuous => Verdict::skipped("vacuous", "no call has changed the state that it reads", WAIT),
        _ => Verdict::Held(Checks { annotations: 1, ..Checks::default() }),
    })
}
