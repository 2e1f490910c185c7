//! Chooses the [`Suggestions`] among the candidates and clauses that held.

use super::{
    candidates::{Candidate, Kind},
    clauses::Clause,
    facts::{Claim, Fact},
    trial::{Results, Tried},
};
use crate::{
    compile::{Build, SourceRange},
    spec::{Expression, parse_expression},
    syntax::tokens::tokens,
};
use serde::Serialize;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// The most suggestions for one contract.
const MAX_SUGGESTIONS: usize = 5;
/// The most clauses in a function's postcondition. Heuristic, for readability.
const MAX_CLAUSES: usize = 6;
/// A longer annotation gets a line for each clause.
const MAX_LINE: usize = 100;

/// The result of [`suggest`](super::suggest).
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
    /// `sum`, `solvency`, `quote`, `access`, `function`, `bound` or `monotonic`.
    pub kind: &'static str,
    /// The annotation from its `#` to its `;`.
    pub annotation: String,
    /// The annotation as a comment of one or more lines. Below existing NatSpec, the lines start with four slashes, so
    /// that solc parses that NatSpec as before.
    pub comment: String,
    /// The byte offset of the annotated declaration.
    #[serde(skip)]
    pub offset: u32,
    /// The number of non-vacuous checks that the annotation passed in the last round.
    pub checks: u64,
}

/// A possible suggestion.
struct Offer {
    kind: Kind,
    tried: Tried,
    /// The statements whose results the annotation constrains.
    statements: BTreeSet<SourceRange>,
    checks: u64,
}

/// Picks suggestions greedily, by the number of statements that no earlier pick constrains. Skips implied and existing
/// annotations.
pub(super) fn choose(
    build: &Build,
    (candidates, clauses): (&[Candidate], &[Clause]),
    facts: &[Fact],
    results: &Results,
) -> Vec<Suggestion> {
    let offers =
        of_contracts(build, candidates, facts, results).into_iter().chain(of_functions(build, clauses, results));
    let mut by_contract = BTreeMap::<_, Vec<Offer>>::new();
    for offer in offers {
        by_contract.entry((offer.tried.place.range.0, offer.tried.place.contract.clone())).or_default().push(offer);
    }
    let chosen = by_contract.into_values().flat_map(|mut offers| {
        let mut constrained = BTreeSet::new();
        let next = move || {
            // A rule of the whole contract also constrains the code that is yet to be written.
            let gain = |it: &Offer| {
                it.statements.difference(&constrained).count() + usize::from(it.tried.place.function.is_none())
            };
            let best = (0..offers.len()).min_by_key(|at| (Reverse(gain(&offers[*at])), offers[*at].kind))?;
            let best = (gain(&offers[best]) > 0).then(|| offers.remove(best))?;
            constrained.extend(best.statements.iter().copied());
            Some(best)
        };
        std::iter::from_fn(next).take(MAX_SUGGESTIONS)
    });
    chosen.map(|offer| describe(build, offer)).collect()
}

fn of_contracts(build: &Build, held: &[Candidate], facts: &[Fact], results: &Results) -> Vec<Offer> {
    let (mut subjects, mut texts, written) = (BTreeSet::new(), BTreeSet::new(), build.annotations());
    let distinct = held.iter().filter(|it| {
        subjects.insert((&it.tried.place, it.kind, &it.subject)) & texts.insert(&it.tried)
            && !parse_expression(it.tried.condition()).is_ok_and(|parsed| written.states(it.tried.place.range, &parsed))
    });
    let offer = |Candidate { kind, tried, .. }: &Candidate| {
        let words = tokens(&tried.text);
        let is_named = |it: &Expression| {
            it.name().is_some_and(|name| {
                !matches!(name, "msg" | "address" | "this") && words.iter().any(|it| it.text == name)
            })
        };
        let is_constrained = |fact: &&Fact| match (&fact.claim, kind) {
            (Claim::Writes(target, ..), Kind::Sum | Kind::Solvency | Kind::Access) => is_named(root(target)),
            (Claim::Requires(condition), Kind::Access | Kind::Bound) => condition.any(&is_named),
            _ => false,
        };
        let statements = facts.iter().filter(is_constrained).map(|it| it.statement).collect();
        Offer { kind: *kind, tried: tried.clone(), statements, checks: results.count(tried) }
    };
    distinct.map(offer).collect()
}

/// The state variable that a target is a part of.
fn root(target: &Expression) -> &Expression {
    target.parts().first().map_or(target, |base| root(base))
}

fn of_functions(build: &Build, held: &[Clause], results: &Results) -> Vec<Offer> {
    let (mut by_function, mut subjects, written) =
        (BTreeMap::<_, Vec<&Clause>>::new(), BTreeSet::new(), build.annotations());
    for clause in held.iter().filter(|it| subjects.insert((&it.function, &it.subject))) {
        if !written.states(clause.function.range, &clause.expression()) {
            by_function.entry(&clause.function).or_default().push(clause);
        }
    }
    let offers = by_function.into_iter().map(|(function, mut clauses)| {
        clauses.truncate(MAX_CLAUSES);
        let texts = Vec::from_iter(clauses.iter().map(|it| match it.expression() {
            weak @ (Expression::Binary("==>" | "||", _) | Expression::Conditional(_)) if clauses.len() > 1 => {
                format!("({weak})")
            }
            strong => strong.to_string(),
        }));
        let tried = Tried::postcondition(function, &texts.join(" && "));
        Offer {
            kind: if clauses.iter().all(|it| it.statement.is_none()) { Kind::Quote } else { Kind::Function },

            statements: clauses.iter().map(|it| it.statement.unwrap_or(function.range)).collect(),
            checks: clauses.iter().map(|it| results.count(&it.support())).min().unwrap_or_default(),
            tried,
        }
    });
    offers.collect()
}

fn describe(build: &Build, Offer { kind, tried, checks, .. }: Offer) -> Suggestion {
    let (source, offset) = (build.source(tried.place.range.0), tried.place.range.1.start);
    let above = source.text[..offset as usize].trim_end().lines().next_back().unwrap_or_default().trim_start();
    let slashes = if above.starts_with("///") || above.ends_with("*/") { "////" } else { "///" };
    Suggestion {
        file: source.name.clone(),
        line: source.lines.line(offset),
        contract: tried.place.contract,
        function: tried.place.function,
        kind: kind.name(),
        comment: comment(slashes, &tried.text),
        annotation: tried.text,
        offset,
        checks,
    }
}

fn comment(slashes: &str, annotation: &str) -> String {
    let (mut text, mut depth) = (format!("{slashes} "), 0);
    for (at, part) in annotation.split(" && ").enumerate() {
        text += &match at {
            0 => part.to_owned(),
            _ if depth == 0 && annotation.len() > MAX_LINE => format!("\n{slashes}     && {part}"),
            _ => format!(" && {part}"),
        };
        depth += part.matches('(').count() as isize - part.matches(')').count() as isize;
    }
    text
}
