//! A trial puts annotations into copies of the sources, and reads their verdicts from a run on those copies.

use crate::{
    compile::{Build, SourceRange, Span},
    fuzz::{Survey, verdict::AnnotationVerdict},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

/// A contract or a function.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub(super) range: SourceRange,
    pub(super) contract: String,
    pub(super) function: Option<String>,
}

impl Place {
    pub(super) fn of(build: &Build, range: SourceRange) -> Option<Self> {
        let ast = &build.source(range.0).ast;
        let function = ast.function_at(range.1).map(|node| node.name.clone());
        Some(Self { range, contract: ast.contract_at(range.1)?.name.clone(), function })
    }
}

/// An annotation from its `#` to its `;`, and the declaration that it annotates.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Tried {
    pub(super) place: Place,
    pub(super) text: String,
}

impl Tried {
    pub(super) fn invariant(place: &Place, condition: &str) -> Self {
        Self { place: place.clone(), text: format!("#invariant {condition};") }
    }

    pub(super) fn postcondition(place: &Place, condition: &str) -> Self {
        Self { place: place.clone(), text: format!("#if_succeeds {condition};") }
    }

    pub(super) fn condition(&self) -> &str {
        self.text.split_once(' ').map_or("", |(_, rest)| rest.trim_end_matches(';'))
    }

    /// An annotation that cannot fail, and whose checks count the calls after which a condition was true.
    pub(super) fn probe(place: &Place, condition: &str) -> Self {
        Self::postcondition(place, &format!("{condition} ==> true"))
    }
}

/// The annotated copies of the sources.
pub(super) struct Trial<'a> {
    pub(super) texts: BTreeMap<PathBuf, Arc<str>>,
    /// The inserted annotations, by file and offset of their `#` in the copy.
    placed: BTreeMap<(PathBuf, u32), &'a Tried>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(build: &Build, tried: &'a BTreeSet<Tried>) -> Self {
        let (mut texts, mut placed) = (BTreeMap::new(), BTreeMap::new());
        let sorted = Vec::from_iter(tried);
        for of_file in sorted.chunk_by(|one, other| one.place.range.0 == other.place.range.0) {
            let source = build.source(of_file[0].place.range.0);
            let (mut text, mut copied) = (String::new(), 0);
            for tried in of_file {
                text.push_str(Span::new(copied, tried.place.range.1.start).text(&source.text));
                copied = tried.place.range.1.start;
                // solc does not read four slashes as documentation.
                text.push_str("\n//// ");
                placed.insert((source.path.clone(), text.len() as u32), *tried);
                text.extend([&tried.text, "\n"]);
            }
            texts.insert(source.path.clone(), (text + &source.text[copied as usize..]).into());
        }
        Self { texts, placed }
    }

    pub(super) fn results(&self, survey: &Survey) -> Results {
        let mut results = Results::default();
        for contract in &survey.contracts {
            for verdict in contract.annotations() {
                let path = contract.harness.build.source(verdict.range.0).path.clone();
                if let Some(tried) = self.placed.get(&(path, verdict.range.1.start)) {
                    results.0.entry((*tried).clone()).or_default().push(verdict);
                }
            }
        }
        results
    }
}

/// The verdicts on each annotation, one for each contract that has it.
#[derive(Debug, Default)]
pub(super) struct Results(BTreeMap<Tried, Vec<AnnotationVerdict>>);

impl Results {
    fn of(&self, tried: &Tried) -> impl Iterator<Item = &AnnotationVerdict> {
        self.0.get(tried).into_iter().flatten()
    }

    /// The number of non-vacuous checks that an annotation passed. An invariant counts only after the state that it
    /// reads has changed, and only if it is conclusive.
    pub(super) fn count(&self, tried: &Tried) -> u64 {
        let is_invariant = tried.text.starts_with("#invariant");
        let conclusive = self.of(tried).filter(|it| !is_invariant || it.verdict.skip().is_none());
        conclusive.map(|it| if is_invariant { it.changed } else { it.checks }).max().unwrap_or_default()
    }

    /// Whether an annotation was violated, does not compile, or could not always be evaluated.
    pub(super) fn has_failed(&self, tried: &Tried) -> bool {
        self.of(tried).any(|it| it.has_error || it.verdict.is_violated())
    }
}
