//! The three rounds of [`suggest`]: find the terms that change, try the candidates among them, and fuzz the survivors alone. The
//! clauses of functions are tried in all three.

use super::{
    candidates::{Candidate, candidates, movement_probes},
    choice::{Suggestions, choose},
    clauses::{Clause, clauses},
    terms::Terms,
    trial::{Results, Trial, Tried},
};
use crate::{
    compile::{Build, ContractId},
    fuzz::{ContractSurvey, Survey},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

/// The fewest checks that count as evidence. Heuristic.
const MIN_CHECKS: u64 = 10;

/// A run of the fuzzer that [`suggest`] asks for.
#[derive(Debug)]
pub struct Round<'a> {
    /// The round number, from 1 to 3.
    pub number: u64,
    /// The round's share of the budget, in quarters.
    pub quarters: u32,
    /// The texts to compile in place of these files.
    pub texts: &'a BTreeMap<PathBuf, Arc<str>>,
}

/// Suggests annotations for some contracts of a build. `fuzz` compiles and fuzzes the project for each round.
///
/// # Errors
///
/// The first error of `fuzz`.
pub fn suggest<E>(
    build: &Build,
    contracts: &[ContractId],
    mut fuzz: impl FnMut(Round<'_>) -> Result<Survey, E>,
) -> Result<Suggestions, E> {
    let mut last = None;
    let mut fuzz_annotated = |number, quarters, tried: BTreeSet<Tried>| {
        if tried.is_empty() {
            return Ok(Results::default());
        }
        let trial = Trial::new(build, &tried);
        Ok(trial.results(last.insert(fuzz(Round { number, quarters, texts: &trial.texts })?)))
    };
    let terms = Vec::from_iter(contracts.iter().map(|id| Terms::of(build, *id)));
    let (of_functions, facts): (Vec<_>, Vec<_>) =
        contracts.iter().zip(&terms).map(|(id, terms)| clauses(build, *id, terms)).unzip();
    let (mut clauses, facts) = (of_functions.concat(), Vec::from_iter(facts.into_iter().flatten()));
    let mut run = |number, quarters, mut tried: BTreeSet<Tried>| {
        tried.extend(clauses.iter().map(Clause::refutation));
        tried.extend(clauses.iter().filter(|_| number == 3).map(Clause::support));
        let results = fuzz_annotated(number, quarters, tried)?;
        clauses.retain(|it| !results.has_failed(&it.refutation()) && results.count(&it.refutation()) == 0);
        Ok(results)
    };
    let movement = run(1, 1, terms.iter().flat_map(movement_probes).collect())?;

    let mut left = Vec::from_iter(terms.iter().flat_map(|terms| candidates(terms, &movement)));
    let with_witness = |it: &Candidate| it.witness.clone().into_iter().chain([it.tried.clone()]);
    let first = run(2, 1, left.iter().flat_map(with_witness).collect())?;
    left.retain(|it| !first.has_failed(&it.tried) && it.witness.as_ref().is_none_or(|probe| first.count(probe) > 0));

    let second = run(3, 2, left.iter().map(|it| it.tried.clone()).collect())?;
    left.retain(|it| !second.has_failed(&it.tried) && second.count(&it.tried) >= MIN_CHECKS);
    clauses.retain(|it| second.count(&it.support()) >= MIN_CHECKS);

    let notes = contracts.iter().filter_map(|id| {
        let is_it =
            |it: &&ContractSurvey| it.harness.build.qualified_name(it.harness.contract) == build.qualified_name(*id);
        Some(format!("{}: {}", build.contract(*id).name, doubt(last.as_ref()?.contracts.iter().find(is_it))?))
    });
    Ok(Suggestions { suggestions: choose(build, (&left, &clauses), &facts, &second), notes: notes.collect() })
}

/// Why a contract's suggestions may be missing or wrong.
fn doubt(survey: Option<&ContractSurvey>) -> Option<String> {
    let Some(survey) = survey.filter(|it| it.succeeded > 0) else {
        return Some("no call succeeded; run `bellwether fuzz` for the reason".to_owned());
    };
    let names = Vec::from_iter(
        survey.never_succeeded.iter().map(|it| it.function.as_str()).chain(survey.untried.iter().map(String::as_str)),
    );
    (!names.is_empty()).then(|| {
        format!(
            "no call of {} succeeded, so check its suggestions against that code, or add a test that calls it",
            names.join(", ")
        )
    })
}
