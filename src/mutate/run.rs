//! One run: chooses the mutants, reuses stored outcomes, tests the other mutants, and searches the survivors.

use super::{
    context::{Context, Mutation, lock},
    kill::{Testing, suite_contracts},
    mutant::Mutant,
    mutator::{mutants_of, production_sources},
    outcome::{Outcome, Results, Search},
    schema::Texts,
    store::Store,
    survivors,
};
use crate::fuzz::{Lines, yield_to_others};
use bellwether_finding::{MUTANT, ignore_comments};
use parking_lot::Mutex;

/// Why no mutant can be tested.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MutateError {
    #[error(
        "the project has no Solidity tests, properties or annotations to run; write some, or try `bellwether suggest`"
    )]
    NoTests,
    #[error("there is no mutant {0}; copy an id from the report of the current code")]
    UnknownId(String),
}

/// Runs mutation testing until it is done or stopped.
///
/// # Errors
///
/// If the project has no tests, or a wanted mutant does not exist.
pub fn run(request: &Mutation<'_>) -> Result<Results, MutateError> {
    if request.options.background {
        yield_to_others();
    }
    let contracts = suite_contracts(request.build);
    if contracts.is_empty() {
        return Err(MutateError::NoTests);
    }
    let (mut results, store) = (choose(request)?, Store::open(request, &contracts));
    for (mutant, outcome) in results.mutants.iter_mut().filter(|(_, it)| matches!(it, Outcome::Pending)) {
        if let Some(stored) = store.get(mutant) {
            (*outcome, results.reused) = (stored, results.reused + 1);
        }
    }
    let (mutants, outcomes): (Vec<_>, Vec<_>) = std::mem::take(&mut results.mutants).into_iter().unzip();
    let (cx, state) = (Context::new(request), Mutex::new((outcomes, store)));
    let record = |index: usize, outcome: Outcome| {
        let (outcomes, store) = &mut *lock(&state);
        store.put(&mutants[index], &outcome);
        outcomes[index] = outcome;
    };
    let indices = |wanted: &dyn Fn(&Outcome) -> bool| {
        Vec::from_iter(lock(&state).0.iter().enumerate().filter(|(_, it)| wanted(it)).map(|(index, _)| index))
    };

    let pending = indices(&|it| matches!(it, Outcome::Pending));
    if !pending.is_empty() {
        let (mutants, unwritten) = (&Vec::from_iter(pending.iter().map(|it| &mutants[*it])), &Texts::new());
        let testing = Testing { cx: &cx, original: request.build, unwritten, contracts, is_wanted: &|_| true, mutants };
        for (contract, note) in testing.run(&|at, outcome| record(pending[at], outcome)) {
            lock(&state).1.add_note(request.build.qualified_name(contract).0, note.clone());
            results.notes.insert(note);
        }
    }
    let budget = request.options.executions;
    let open = indices(&|outcome| match outcome {
        Outcome::Survived { search: Search::NotRun | Search::Impossible(_), .. } => true,
        Outcome::Survived { search: Search::Nothing(spent), .. } => *spent < budget,
        Outcome::Survived { search: Search::Found(_), .. } => request.options.needs_calls,
        _ => false,
    });
    if budget > 0 && !open.is_empty() && !cx.is_stopped() {
        let is_covered = |index: usize| matches!(lock(&state).0[index], Outcome::Survived { is_covered: true, .. });
        let survivors = Vec::from_iter(open.iter().map(|it| (&mutants[*it], is_covered(*it))));
        survivors::search(&cx, &survivors, &|at, outcome| record(open[at], outcome));
    }
    let (outcomes, store) = &mut *lock(&state);
    if results.reused > 0 {
        results.notes.extend(store.notes());
    }
    results.notes.extend(store.save().err());
    results.is_stopped = cx.is_stopped();
    results.mutants = mutants.iter().cloned().zip(std::mem::take(outcomes)).collect();
    Ok(results)
}

/// The wanted mutants, each pending or ignored, and notes on the files that have none.
fn choose(Mutation { project, build, options, .. }: &Mutation<'_>) -> Result<Results, MutateError> {
    let mut results = Results::default();
    results.notes.extend(
        build
            .failed
            .iter()
            .map(|file| format!("{file} is left out: it does not compile; run `bellwether fuzz` for the error")),
    );
    let is_wanted = |mutant: &Mutant| {
        let [first, last] = [mutant.span.start, mutant.span.end].map(|it| mutant.source.lines.line(it) as usize);
        let has = |it: &Lines| it.file == mutant.source.path && *it.lines.start() <= last && first <= *it.lines.end();
        options.lines.as_ref().is_none_or(|lines| lines.iter().any(has))
            && (options.ids.is_empty() || options.ids.contains(&mutant.id))
    };
    for source in production_sources(project, build) {
        if options.lines.as_ref().is_some_and(|lines| lines.iter().all(|line| line.file != source.path)) {
            continue;
        }
        let Some(mutants) = mutants_of(project, source) else {
            results.notes.insert(format!(
                "{} is left out: the mutator reads only the syntax of Solidity 0.6 and later",
                source.name
            ));
            continue;
        };
        let (comments, mistakes) = ignore_comments(source);
        results
            .notes
            .extend(mistakes.iter().map(|mistake| format!("{}:{}: {}", source.name, mistake.line, mistake.message)));
        for mutant in mutants.into_iter().filter(is_wanted) {
            let comment = comments
                .iter()
                .find(|comment| comment.oracles.contains(&MUTANT) && comment.lines(source).contains(&mutant.line()));
            results.mutants.push((mutant, comment.map_or(Outcome::Pending, |it| Outcome::Ignored(it.reason.clone()))));
        }
    }
    results.mutants.sort_by_key(|(mutant, _)| !mutant.kind.is_security_slip());
    match options.ids.iter().find(|id| results.mutants.iter().all(|(it, _)| it.id != **id)) {
        Some(id) => Err(MutateError::UnknownId(id.clone())),
        None => Ok(results),
    }
}
