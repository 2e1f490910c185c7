//! Chooses the [`Suggestions`] among the rules that held.

use super::{
    limits::bounds,
    offers::{Offer, offers},
    prices::{Price, prices},
    quotes::{Quote, quotes},
};
use crate::{
    learn::{Explored, Log, try_worlds},
    reader::Reader,
    terms::Terms,
    trial::{Observer, Step},
};
use bellwether_source::{
    compile::{Build, SourceRange},
    spec::parse_expression,
};
use bellwether_world::{
    harness::{Action, Harness},
    input::InstanceId,
};
use serde::Serialize;
use std::{collections::BTreeSet, sync::Arc};

/// The gas for the trials in all worlds of a contract. Heuristic.
const GAS: u64 = 1_200_000_000;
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

/// What the trials of a contract have shown.
struct Evidence {
    log: Log,
    /// The candidates that no call has refuted.
    prices: Vec<Price>,
    quotes: Vec<Quote>,
    /// The signatures of the contract's functions that succeeded, in a setup or after it.
    succeeded: BTreeSet<String>,
}

impl Suggestions {
    /// Adds the suggestions for a contract, except those that it already states. The work is bounded by gas, and ends early
    /// once `stop` is true.
    pub fn add(&mut self, harness: &Harness, worlds: &[Explored], seed: u64, stop: &dyn Fn() -> bool) {
        let (build, id, contract) = (&*harness.build, harness.contract, harness.compiled());
        let mut terms = Terms::of(build, id);
        let bounds = bounds(build, id, &mut terms);
        let terms = Arc::new(terms);
        let mut evidence = Evidence {
            log: Log::default(),
            prices: prices(build, id, &terms.names),
            quotes: quotes(build, id, &terms.names),
            succeeded: BTreeSet::new(),
        };
        try_worlds(worlds, &terms, &mut evidence, (seed, GAS), &|| !stop());

        let is_new = |places: &[SourceRange], condition: &str| {
            parse_expression(condition)
                .is_ok_and(|it| places.iter().all(|place| !build.annotations().states(*place, &it)))
        };
        let mut found = Vec::new();
        for Offer { kind, keyword, condition, checks, .. } in
            offers(build, &terms, &evidence.log, &evidence.prices, bounds)
        {
            if is_new(&terms.names.bases, &condition) {
                let annotation = format!("#{keyword} {condition};");
                found.extend(Suggestion::new(build, (contract.source, contract.span), kind.name(), annotation, checks));
            }
        }
        evidence.quotes.retain(Quote::is_supported);
        evidence.quotes.dedup_by_key(|quote| quote.definition);
        for quote in evidence.quotes.iter().filter(|quote| is_new(&[quote.definition], &quote.condition)) {
            let annotation = format!("#if_succeeds {};", quote.condition);
            found.extend(Suggestion::new(build, quote.definition, "quote", annotation, quote.checks));
        }
        // Two contracts may inherit one function.
        found.retain(|new| {
            self.suggestions
                .iter()
                .all(|known| (&known.file, known.offset, &known.annotation) != (&new.file, new.offset, &new.annotation))
        });
        self.suggestions.extend(found.into_iter().take(MAX_SUGGESTIONS));

        let doubt = match worlds.is_empty() {
            true => Some("it is being deployed again; ask once more".to_owned()),
            false => doubt(harness, &evidence.succeeded),
        };
        let cut_short =
            stop().then(|| "time ran out before all checks were made; `bellwether suggest` makes them all".to_owned());
        self.notes.extend(doubt.into_iter().chain(cut_short).map(|it| format!("{}: {it}", contract.name)));
    }
}

impl Observer for Evidence {
    fn observe(&mut self, step: Step<'_>, reader: &mut Reader<'_>) {
        let calls = &reader.harness.calls;
        let Some(((before, call, output), transaction)) = step.execution.zip(step.transaction()) else {
            let setup = step.sequence().setup;
            let made = setup.steps().iter().filter_map(|step| Action::of(step).transaction());
            let own = made.filter(|transaction| transaction.call.target == InstanceId::MAIN);
            self.succeeded.extend(own.map(|transaction| calls.function(transaction.call).signature.clone()));
            return self.log.observe(step, reader);
        };
        if transaction.call.target == InstanceId::MAIN && calls.can_change_state(transaction.call) {
            self.succeeded.insert(calls.function(transaction.call).signature.clone());
            self.quotes.retain_mut(|quote| quote.survives(reader, before, call, output));
        }
        if let Some(observed) = &step.observed {
            let states = [before, &step.state.snapshot];
            self.prices.retain_mut(|price| price.survives(reader, states, call, &observed.function));
        }
        self.log.observe(step, reader);
    }
}

/// Why a contract's suggestions may be missing or wrong.
fn doubt(harness: &Harness, succeeded: &BTreeSet<String>) -> Option<String> {
    let functions = harness.interface().functions.iter();
    let failed = functions.filter(|function| function.can_change_state() && !succeeded.contains(&function.signature));
    let mut names = Vec::from_iter(failed.map(|it| it.name.as_str()));
    names.dedup();
    match names[..] {
        _ if harness.compiled().storage.is_none() => {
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
    /// An annotation for the declaration at a place. `None` if that is in no contract.
    pub fn new(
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
            contract: source.semantics.contract_at(span)?.name.clone(),
            function: source.semantics.function_at(span).map(|it| it.name.clone()),
            kind,
            comment: format!("{slashes} {annotation}"),
            annotation,
            offset: span.start,
            checks,
        })
    }
}
