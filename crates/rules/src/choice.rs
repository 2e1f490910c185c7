//! Chooses the [`Suggestions`] among the candidates that held.

use super::{
    candidates::{Candidate, Relation, candidates},
    limits::{limits, lowered},
    quotes::quotes,
    terms::{Origin, Term, terms},
    trial::{GAS, Survivors, Trial},
};
use bellwether_fork::fork::reads::{self, OnMiss};
use bellwether_fuzzer::ContractSurvey;
use bellwether_oracle::experiment::StateNames;
use bellwether_search::tuning::overrides::search_rng;
use bellwether_source::{
    compile::{Build, SourceRange},
    spec::parse_expression,
};
use serde::Serialize;
use std::collections::BTreeSet;

/// The most suggestions for one contract.
const MAX_SUGGESTIONS: usize = 5;

/// Annotations for some contracts.
#[derive(Debug, Default, Serialize)]
pub struct Suggestions {
    /// The suggestions, grouped by contract, most useful first.
    pub suggestions: Vec<Suggestion>,
    /// Notes on why suggestions may be missing or wrong.
    pub notes: Vec<String>,
}

/// An annotation that held.
#[derive(Debug, Serialize)]
pub struct Suggestion {
    /// The source, relative to the project's root.
    pub file: String,
    /// The 1-based line above which to insert the annotation.
    pub line: u32,
    /// The annotated contract.
    pub contract: String,
    /// The annotated function; `None` for an annotation on the whole contract.
    pub function: Option<String>,
    /// `sum`, `solvency`, `quote`, `access`, `bound` or `monotonic`.
    pub kind: &'static str,
    /// The annotation from its `#` to its `;`.
    pub annotation: String,
    /// The annotation as a comment. Below existing NatSpec, it starts with four slashes, so
    /// that solc parses that NatSpec as before.
    pub comment: String,
    /// The byte offset of the annotated declaration.
    #[serde(skip)]
    pub offset: u32,
    /// The number of non-vacuous checks that the annotation passed.
    pub checks: u64,
}

impl Suggestions {
    /// Adds the suggestions for a contract of a campaign that still exists, except those that it already states. The work is
    /// bounded by gas, and ends early once `stop` is true.
    pub fn add(&mut self, survey: &ContractSurvey, seed: u64, stop: &dyn Fn() -> bool) {
        let (build, id, contract) = (&*survey.harness.build, survey.harness.contract, survey.harness.compiled());
        let names = StateNames::of(build, id);
        let mut terms = terms(build, id, &names);
        let limits = limits(build, id, &names, &mut terms);
        let mut left = Survivors {
            candidates: candidates(&terms, &limits, &lowered(build, &names)),
            quotes: quotes(build, id, &names),
            succeeded: BTreeSet::new(),
        };
        let (worlds, mut rng) = (survey.explored(), search_rng(seed));
        for world in &worlds {
            let gas = GAS / worlds.len() as u64;
            reads::with_policy(OnMiss::Drop, || Trial::run(world, (&terms, &mut left), &mut rng, gas, stop));
        }

        let is_new = |places: &[SourceRange], condition: &str| {
            parse_expression(condition)
                .is_ok_and(|it| places.iter().all(|place| !build.annotations().states(*place, &it)))
        };
        let of_contract = strongest(&left.candidates, &terms).into_iter().filter_map(|it| {
            let (kind, keyword, condition) = it.text(&terms);
            if !is_new(&names.bases, &condition) {
                return None;
            }
            Suggestion::new(
                build,
                (contract.source, contract.span),
                kind,
                format!("#{keyword} {condition};"),
                it.checks,
            )
        });
        left.quotes.retain(|quote| quote.is_supported());
        left.quotes.dedup_by_key(|quote| quote.definition);
        let of_functions =
            left.quotes.iter().filter(|quote| is_new(&[quote.definition], &quote.condition)).filter_map(|it| {
                Suggestion::new(build, it.definition, "quote", format!("#if_succeeds {};", it.condition), it.checks)
            });
        // Two contracts may inherit one function.
        let is_first = |new: &Suggestion| {
            self.suggestions.iter().all(|suggestion| {
                (&suggestion.file, suggestion.offset, &suggestion.annotation)
                    != (&new.file, new.offset, &new.annotation)
            })
        };
        let chosen = Vec::from_iter(of_contract.chain(of_functions).filter(is_first).take(MAX_SUGGESTIONS));
        self.suggestions.extend(chosen);
        let doubt = match worlds.is_empty() {
            true => Some("it is being deployed again; ask once more".to_owned()),
            false => doubt(survey, &left.succeeded),
        };
        let cut_short =
            stop().then(|| "time ran out before all checks were made; `bellwether suggest` makes them all".to_owned());
        self.notes.extend(doubt.into_iter().chain(cut_short).map(|it| format!("{}: {it}", contract.name)));
    }
}

/// The supported candidates that no earlier one implies or repeats.
fn strongest<'a>(candidates: &'a [Candidate], terms: &[Term]) -> Vec<&'a Candidate> {
    let mut chosen = Vec::<&Candidate>::new();
    for next in candidates.iter().filter(|candidate| candidate.is_supported()) {
        let replaces = |it: &&Candidate| match (it.relation, next.relation) {
            (Relation::Total, Relation::PartOf) => it.terms[0] == next.terms[0],
            (one, other) if one != other => false,
            (Relation::Rises, _) => true,
            // A getter changes in the same calls as its variable.
            _ if matches!(terms[next.terms[0]].origin, Origin::View(_) | Origin::Token(_))
                && it.checks == next.checks =>
            {
                true
            }
            _ => it.terms[0] == next.terms[0],
        };
        if !chosen.iter().any(replaces) {
            chosen.push(next);
        }
    }
    chosen
}

/// Why a contract's suggestions may be missing or wrong.
fn doubt(survey: &ContractSurvey, succeeded: &BTreeSet<String>) -> Option<String> {
    let functions = survey.harness.interface().functions.iter();
    let failed = functions.filter(|function| function.can_change_state() && !succeeded.contains(&function.signature));
    let mut names = Vec::from_iter(failed.map(|it| it.name.as_str()));
    names.dedup();
    match names[..] {
        _ if survey.harness.compiled().storage.is_none() => {
            Some("rules about variables need a storage layout, which solc gives from 0.5.13 on".to_owned())
        }
        [] => None,
        _ if succeeded.is_empty() => Some("no call succeeded; run `bellwether fuzz` for the reason".to_owned()),
        _ => Some(format!(
            "no call of {} succeeded, so no rule was tried on that code; add a test that calls it",
            names.join(", ")
        )),
    }
}

impl Suggestion {
    fn new(
        build: &Build,
        (source, span): SourceRange,
        kind: &'static str,
        annotation: String,
        checks: u64,
    ) -> Option<Self> {
        let source = build.source(source);
        let mut lines = source.text[..span.start as usize].lines().map(str::trim).filter(|it| !it.is_empty());
        let above = lines.rfind(|it| it.starts_with("///") || !it.starts_with("//")).unwrap_or_default();
        let slashes = if above.starts_with("///") || above.ends_with("*/") { "////" } else { "///" };
        Some(Self {
            file: source.name.clone(),
            line: source.lines.line(span.start),
            contract: source.ast.contract_at(span)?.name.clone(),
            function: source.ast.function_at(span).map(|it| it.name.clone()),
            kind,
            comment: format!("{slashes} {annotation}"),
            annotation,
            offset: span.start,
            checks,
        })
    }
}
