//! Chooses the [`Suggestions`] among the candidates that held.

use super::{candidates::Candidate, trial::Results};
use crate::compile::Build;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The most suggestions for one contract.
const MAX_SUGGESTIONS: usize = 5;

/// The result of [`suggest`](super::suggest).
#[derive(Debug, Default, Serialize)]
pub struct Suggestions {
    /// In the order of their contracts, the most useful first.
    pub suggestions: Vec<Suggestion>,
    /// What was not tried or may be wrong, each with the reason.
    pub notes: Vec<String>,
}

/// An annotation that held.
#[derive(Debug, Serialize)]
pub struct Suggestion {
    /// The source, relative to the project's root.
    pub file: String,
    /// The line that it goes above, from 1.
    pub line: u32,
    /// The contract that it belongs to.
    pub contract: String,
    /// The function that it goes above, if it is not for the whole contract.
    pub function: Option<String>,
    /// `sum`, `solvency`, `quote`, `access`, `bound` or `monotonic`.
    pub kind: &'static str,
    /// The annotation from its `#` to its `;`.
    pub annotation: String,
    /// The annotation as a comment. Below other documentation it has four slashes, so that solc reads that as before.
    pub comment: String,
    /// The byte offset of the declaration that it goes before.
    #[serde(skip)]
    pub offset: u32,
    /// How often it held in the last round and was not vacuous.
    pub checks: u64,
}

/// Leaves out what is implied or already written. Each kind gets its first suggestion before any gets its second.
pub(super) fn choose(build: &Build, held: &[Candidate], results: &Results) -> Vec<Suggestion> {
    let mut by_contract = BTreeMap::<_, Vec<&Candidate>>::new();
    for candidate in held {
        let place = &candidate.tried.place;
        by_contract.entry((place.range.0, &place.contract)).or_default().push(candidate);
    }
    let chosen = by_contract.into_iter().flat_map(|((source, _), candidates)| {
        let written = String::from_iter(build.source(source).text.split_whitespace());
        let is_new = |it: &&Candidate| !written.contains(&String::from_iter(it.tried.text.split_whitespace().skip(1)));
        let (mut subjects, mut texts, mut turns) = (BTreeSet::new(), BTreeSet::new(), BTreeMap::new());
        let distinct =
            candidates.into_iter().filter(|it| subjects.insert((it.kind, &it.subject)) & texts.insert(&it.tried));
        let mut ranked = Vec::from_iter(distinct.filter(is_new).map(|it| {
            let turn: &mut usize = turns.entry(it.kind).or_default();
            *turn += 1;
            ((*turn, it.kind), it)
        }));
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().take(MAX_SUGGESTIONS).map(|(_, candidate)| candidate)
    });
    let describe = |Candidate { kind, tried, .. }: &Candidate| {
        let source = build.source(tried.place.range.0);
        let offset = tried.place.range.1.start;
        let above = source.text[..offset as usize].trim_end().lines().next_back().unwrap_or_default().trim_start();
        let slashes = if above.starts_with("///") || above.ends_with("*/") { "////" } else { "///" };
        Suggestion {
            file: source.name.clone(),
            line: source.lines.line(offset),
            contract: tried.place.contract.clone(),
            function: tried.place.function.clone(),
            kind: kind.name(),
            annotation: tried.text.clone(),
            comment: format!("{slashes} {}", tried.text),
            offset,
            checks: results.count(tried),
        }
    };
    chosen.map(describe).collect()
}
