//! One run: chooses the mutants, reuses stored outcomes, tests the other mutants, and searches the survivors.

use super::{
    context::{Context, Mutation},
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
use bellwether_source::compile::ContractId;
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
    let mut results = choose(request)?;
    let store = Store::open(request, &contracts);
    for (mutant, outcome) in &mut results.mutants {
        if matches!(outcome, Outcome::Pending)
            && let Some(stored) = store.get(mutant)
        {
            *outcome = stored;
            results.reused += 1;
        }
    }
    let (mutants, outcomes) = std::mem::take(&mut results.mutants).into_iter().unzip();
    let progress = Progress { mutants, outcomes: Mutex::new(outcomes), store: Mutex::new(store) };
    let cx = Context::new(request);
    results.notes.extend(progress.test_pending(&cx, request, contracts));
    progress.search_survivors(&cx, request);

    let mut store = progress.store.lock();
    if results.reused > 0 {
        results.notes.extend(store.notes());
    }
    results.notes.extend(store.save().err());
    results.is_stopped = cx.is_stopped();
    results.mutants = progress.mutants.into_iter().zip(progress.outcomes.into_inner()).collect();
    Ok(results)
}

/// The mutants of a run, and their outcomes so far.
struct Progress {
    mutants: Vec<Mutant>,
    outcomes: Mutex<Vec<Outcome>>,
    store: Mutex<Store>,
}

impl Progress {
    /// Runs the tests of `contracts` on the pending mutants. Returns notes on the tests.
    fn test_pending(&self, cx: &Context<'_>, request: &Mutation<'_>, contracts: Vec<ContractId>) -> Vec<String> {
        let pending = self.indices(|outcome| matches!(outcome, Outcome::Pending));
        if pending.is_empty() {
            return Vec::new();
        }
        let testing = Testing {
            cx,
            original: request.build,
            unwritten: &Texts::new(),
            contracts,
            is_wanted: &|_| true,
            mutants: &Vec::from_iter(pending.iter().map(|index| &self.mutants[*index])),
        };
        let mut notes = Vec::new();
        for (contract, note) in testing.run(&|position, outcome| self.record(pending[position], outcome)) {
            let (file, _) = request.build.qualified_name(contract);
            self.store.lock().add_note(file, note.clone());
            notes.push(note);
        }
        notes
    }

    /// Looks for calls that tell each survivor from the original, unless a stored search already has the answer.
    fn search_survivors(&self, cx: &Context<'_>, request: &Mutation<'_>) {
        let budget = request.options.executions;
        let open = self.indices(|outcome| match outcome {
            Outcome::Survived { search: Search::NotRun | Search::Impossible(_), .. } => true,
            Outcome::Survived { search: Search::Nothing(spent), .. } => *spent < budget,
            Outcome::Survived { search: Search::Found(_), .. } => request.options.needs_calls,
            _ => false,
        });
        if budget == 0 || open.is_empty() || cx.is_stopped() {
            return;
        }
        let is_covered =
            |index: usize| matches!(self.outcomes.lock()[index], Outcome::Survived { is_covered: true, .. });
        let survivors = Vec::from_iter(open.iter().map(|index| (&self.mutants[*index], is_covered(*index))));
        survivors::search(cx, &survivors, &|position, outcome| self.record(open[position], outcome));
    }

    fn indices(&self, is_wanted: impl Fn(&Outcome) -> bool) -> Vec<usize> {
        let outcomes = self.outcomes.lock();
        (0..outcomes.len()).filter(|index| is_wanted(&outcomes[*index])).collect()
    }

    fn record(&self, index: usize, outcome: Outcome) {
        self.store.lock().put(&self.mutants[index], &outcome);
        self.outcomes.lock()[index] = outcome;
    }
}

/// The wanted mutants, each pending or ignored, and notes on the files that have none.
fn choose(Mutation { project, build, options, .. }: &Mutation<'_>) -> Result<Results, MutateError> {
    let mut results = Results::default();
    for file in &build.failed {
        results.notes.insert(format!("{file} is left out: it does not compile; run `bellwether fuzz` for the error"));
    }
    let is_wanted = |mutant: &Mutant| {
        let [first, last] =
            [mutant.span.start, mutant.span.end].map(|offset| mutant.source.lines.line(offset) as usize);
        let overlaps = |Lines { file, lines }: &Lines| {
            *file == mutant.source.path && *lines.start() <= last && first <= *lines.end()
        };
        options.lines.as_ref().is_none_or(|lines| lines.iter().any(overlaps))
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
        for mistake in mistakes {
            results.notes.insert(format!("{}:{}: {}", source.name, mistake.line, mistake.message));
        }
        for mutant in mutants.into_iter().filter(is_wanted) {
            let comment = comments
                .iter()
                .find(|comment| comment.oracles.contains(&MUTANT) && comment.lines(source).contains(&mutant.line()));
            results
                .mutants
                .push((mutant, comment.map_or(Outcome::Pending, |comment| Outcome::Ignored(comment.reason.clone()))));
        }
    }
    results.mutants.sort_by_key(|(mutant, _)| !mutant.kind.is_security_slip());
    match options.ids.iter().find(|id| results.mutants.iter().all(|(mutant, _)| mutant.id != **id)) {
        Some(id) => Err(MutateError::UnknownId(id.clone())),
        None => Ok(results),
    }
}
