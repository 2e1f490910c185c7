//! One run: chooses the mutants, reuses stored outcomes, tests the other mutants, and searches the survivors.

use super::{
    combined::Combination,
    context::{Context, Mutation, Options},
    kill::{Testing, suite_contracts},
    mutant::Mutant,
    mutant::functions,
    mutator::{mutants_of, production_sources},
    outcome::{Outcome, Results, Search},
    recorded::javascript_note,
    schema::Texts,
    store::Store,
    survivors::{Effort, Searching, is_held_beside_tests, searched_files},
};
use bellwether_campaign::yield_to_others;
use bellwether_finding::{MUTANT, ignore_comments};
use bellwether_fork::panics::{Activity, InternalError, contain};
use bellwether_fuzzer::Lines;
use bellwether_source::compile::{ContractId, Source, Span};
use bellwether_syntax::tokens::without_comments;
use bellwether_world::recording;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// Why no mutant can be tested.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MutateError {
    #[error(
        "the project has no Solidity tests, properties, annotations or recordings to run; write some, record JavaScript tests with \
         `bellwether record`, or try `bellwether suggest`"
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
    if contracts.is_empty() && recording::files(&request.project.root).is_empty() {
        return Err(MutateError::NoTests);
    }
    let mut results = choose(request)?;
    let store = Store::open(request, &contracts);
    for (mutant, outcome) in &mut results.mutants {
        if matches!(outcome, Outcome::Pending)
            && let Some(stored) = store.get(mutant)
        {
            *outcome = stored;
            if outcome.gap().is_some() && !request.options.needs_calls {
                (request.found)(mutant, outcome, false);
            }
            results.reused += 1;
        }
    }
    let (mutants, outcomes) = std::mem::take(&mut results.mutants).into_iter().unzip();
    let progress = Progress { mutants, outcomes: Mutex::new(outcomes), store: Mutex::new(store) };
    let cx = Context::new(request);
    results.notes.extend(progress.advance(&cx, contracts));
    results.notes.extend(javascript_note(request.project));

    let panics = std::mem::take(&mut *cx.panics.lock());
    for (subject, error) in panics {
        progress.leave_out_pending(&subject, &error);
        results.notes.insert(format!("{subject} is not checked: {error}"));
        results.unread_files.push(subject);
    }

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
    /// Tests the pending mutants, and searches the survivors. Returns notes on the tests.
    fn advance(&self, cx: &Context<'_>, contracts: Vec<ContractId>) -> Vec<String> {
        let Mutation { project, build, options, found, .. } = cx.request;
        if self.indices(|outcome| is_pending(outcome) || needs_search(outcome, options)).is_empty() {
            return Vec::new();
        }
        // The combined build has the judged mutants too, so that a run that resumes finds it in the cache.
        let compiled = self.indices(|outcome| !matches!(outcome, Outcome::Invalid(_) | Outcome::Ignored(_)));
        let mutants = &Vec::from_iter(compiled.iter().map(|index| &self.mutants[*index]));
        let record = |at: usize, outcome| self.record(cx, compiled[at], outcome);
        let outcome_of = |at: usize| self.outcomes.lock()[compiled[at]].clone();
        let (unwritten, recordings) = (&Texts::new(), recording::files(&project.root));
        let testing = Testing { cx, original: build, unwritten, contracts, recordings, is_wanted: &|_| true, mutants };
        let mut files = testing.files();
        if options.executions > 0 {
            files.extend(searched_files(build, mutants));
        }
        let Some(combined) = Combination { cx, original: build, unwritten, mutants }.compile(&files) else {
            return Vec::new();
        };
        combined.invalid.iter().for_each(|(at, outcome)| record(*at, outcome.clone()));
        let search = |effort| Searching::new(cx, &combined, mutants, effort);

        let (pending, mut notes) =
            (Vec::from_iter((0..mutants.len()).filter(|at| is_pending(&outcome_of(*at)))), Vec::new());
        if !pending.is_empty() {
            let mut tests = testing.start(&combined, pending);
            // These outcomes are shown at once, and recorded when all tests have passed.
            let early = Mutex::new(BTreeMap::new());
            let mut quick = search(Effort::Quick);
            for batch in tests.batches(|mutant| is_held_beside_tests(build, mutant)) {
                let survivors = tests.first_round(&batch, &record);
                if options.executions == 0 || options.background {
                    continue;
                }
                quick.run(&survivors, &|at, outcome| {
                    if let Outcome::Survived { search, .. } = &outcome {
                        found(mutants[at], &outcome, tests.has_inputs_left(at));
                        early.lock().insert(at, search.clone());
                    }
                });
            }
            let with_early_gap = |at: usize, mut outcome| {
                if let (Outcome::Survived { search, .. }, Some(found)) = (&mut outcome, early.lock().remove(&at)) {
                    *search = found;
                }
                record(at, outcome);
            };
            for (file, note) in tests.second_round(&with_early_gap) {
                self.store.lock().add_note(&file, note.clone());
                notes.push(note);
            }
        }

        let survivors = (0..mutants.len()).filter_map(|at| match outcome_of(at) {
            outcome @ Outcome::Survived { is_covered, .. } if needs_search(&outcome, options) => Some((at, is_covered)),
            _ => None,
        });
        search(Effort::Full).run(&Vec::from_iter(survivors), &|at, outcome| {
            if outcome.gap().is_some() {
                found(mutants[at], &outcome, false);
            }
            record(at, outcome);
        });
        notes
    }

    fn indices(&self, is_wanted: impl Fn(&Outcome) -> bool) -> Vec<usize> {
        let outcomes = self.outcomes.lock();
        (0..outcomes.len()).filter(|index| is_wanted(&outcomes[*index])).collect()
    }

    fn record(&self, cx: &Context<'_>, index: usize, outcome: Outcome) {
        // After a panic, a test or a corpus may be missing.
        if cx.panics.lock().is_empty() {
            self.store.lock().put(&self.mutants[index], &outcome);
        }
        self.outcomes.lock()[index] = outcome;
    }

    fn leave_out_pending(&self, file: &str, error: &InternalError) {
        for (mutant, outcome) in self.mutants.iter().zip(self.outcomes.lock().iter_mut()) {
            if is_pending(outcome) && mutant.source.name == file {
                *outcome = Outcome::LeftOut(error.to_string());
            }
        }
    }
}

fn is_pending(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Pending)
}

/// Whether a mutant has survived, and no search has the answer that is wanted.
fn needs_search(outcome: &Outcome, options: &Options) -> bool {
    let Outcome::Survived { search, .. } = outcome else { return false };
    match search {
        _ if options.executions == 0 => false,
        Search::NotRun | Search::Impossible(_) => true,
        Search::Nothing(spent) => *spent < options.executions,
        Search::Found(gap) => options.needs_calls && gap.distinction.is_none(),
    }
}

/// A note on the functions of a file that have code, but no mutant.
fn unmutated_note(source: &Source, mutants: &[Mutant], is_selected: impl Fn(Span) -> bool) -> Option<String> {
    let has_code = |span: &Span| {
        let code = without_comments(span.text(&source.text));
        code.split_once('{').is_some_and(|(_, body)| body.contains(';') || body.contains("assembly"))
    };
    let is_mutated = |span: &Span| mutants.iter().any(|mutant| span.contains(mutant.span));
    let unmutated = functions(source).filter(|(_, span)| is_selected(*span) && has_code(span) && !is_mutated(span));
    let names = Vec::from_iter(unmutated.map(|(name, _)| format!("`{name}`")));
    (!names.is_empty())
        .then(|| format!("{}: no mutant applies to {}, which the score leaves out", source.name, names.join(", ")))
}

/// The wanted mutants, each pending or ignored, and notes on the files that have none.
fn choose(Mutation { project, build, options, .. }: &Mutation<'_>) -> Result<Results, MutateError> {
    let mut results = Results::default();
    for file in &build.failed {
        results.notes.insert(format!("{file} is left out: it does not compile; run `bellwether fuzz` for the error"));
        results.unread_files.push(file.clone());
    }
    let is_selected = |source: &Source, span: Span| {
        let [first, last] = [span.start, span.end].map(|offset| source.lines.line(offset) as usize);
        let overlaps =
            |Lines { file, lines }: &Lines| *file == source.path && *lines.start() <= last && first <= *lines.end();
        options.lines.as_ref().is_none_or(|lines| lines.iter().any(overlaps))
    };
    let is_wanted = |mutant: &Mutant| {
        is_selected(&mutant.source, mutant.span) && (options.ids.is_empty() || options.ids.contains(&mutant.id))
    };
    for source in production_sources(project, build) {
        if options.lines.as_ref().is_some_and(|lines| lines.iter().all(|line| line.file != source.path)) {
            continue;
        }
        let mutants = match contain(|| mutants_of(project, source)) {
            Ok(mutants) => {
                mutants.ok_or_else(|| "the mutator reads only the syntax of Solidity 0.6 and later".to_owned())
            }
            Err(panic) => Err(InternalError { activity: Activity::Mutating, panic }.to_string()),
        };
        let mutants = match mutants {
            Ok(mutants) => mutants,
            Err(why) => {
                results.notes.insert(format!("{} is left out: {why}", source.name));
                results.unread_files.push(source.name.clone());
                continue;
            }
        };
        if options.ids.is_empty() {
            results.notes.extend(unmutated_note(source, &mutants, |span| is_selected(source, span)));
        }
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
