//! The [`History`] of a campaign's tests: the sources on which each one last passed, and the contracts that have no session now.

use super::test_list::CheckedCode;
use bellwether_source::compile::{Build, ContractId, NodeKind, Source, SourceId, SourceRange};
use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Weak},
};

/// The texts of a build's production sources, by name.
type Texts = HashMap<String, Arc<str>>;

#[derive(Debug, Default)]
pub struct History {
    /// The build that the campaign is on.
    pub(super) build: Option<Arc<Build>>,
    /// That build's contracts without a world, each with the reason.
    pub(super) worldless: Vec<(ContractId, String)>,
    /// The sources on which each test last passed, by test id.
    passed_on: HashMap<String, Arc<Texts>>,
    /// The texts of the builds that are still in use.
    texts: Vec<(Weak<Build>, Arc<Texts>)>,
    /// A cache of the current build's functions that differ from each earlier set of sources.
    edits: Vec<(Arc<Texts>, Arc<BTreeSet<SourceRange>>)>,
    /// A cache of the code that each passing test has run on the current build, with the number of its runs then.
    checked: HashMap<String, (u64, Arc<CheckedCode>)>,
}

impl History {
    pub fn set_build(&mut self, build: &Arc<Build>) {
        self.build = Some(build.clone());
        self.worldless.clear();
        self.edits.clear();
        self.checked.clear();
        self.texts.retain(|(build, _)| build.strong_count() > 0);
    }

    pub fn add_worldless(&mut self, contract: ContractId, why: String) {
        self.worldless.push((contract, why));
    }

    pub(super) fn record_pass(&mut self, test: String, build: &Arc<Build>) {
        let known = self.texts.iter().find(|(of, _)| of.as_ptr() == Arc::as_ptr(build)).map(|(_, texts)| texts.clone());
        let texts = known.unwrap_or_else(|| {
            let production = build.sources.iter().filter(|source| is_production(source));
            let texts: Arc<Texts> = Arc::new(production.map(|it| (it.name.clone(), it.text.clone())).collect());
            self.texts.push((Arc::downgrade(build), texts.clone()));
            texts
        });
        self.passed_on.insert(test, texts);
    }

    /// Withdraws a pass on these sources. A fuzz test can fail long after it has had its runs.
    pub(super) fn record_failure(&mut self, test: &str, build: &Build) {
        let is_same = |texts: &Arc<Texts>| {
            let mut production = build.sources.iter().filter(|source| is_production(source));
            production.all(|source| texts.get(&source.name) == Some(&source.text))
        };
        if self.passed_on.get(test).is_some_and(is_same) {
            self.passed_on.remove(test);
        }
    }

    /// The code that a passing test has run. It is found again whenever the test's runs have doubled.
    pub(super) fn checked_code(
        &mut self,
        test: String,
        runs: u64,
        find: impl FnOnce() -> Arc<CheckedCode>,
    ) -> Arc<CheckedCode> {
        let known = self.checked.entry(test).or_default();
        if runs >= 2 * known.0 {
            *known = (runs, find());
        }
        known.1.clone()
    }

    /// The production functions that were edited or added since a test last passed; `None` if it never did.
    pub(super) fn edited_since_pass(&mut self, test: &str) -> Option<Arc<BTreeSet<SourceRange>>> {
        let (build, texts) = (self.build.as_ref()?, self.passed_on.get(test)?);
        if let Some((_, edits)) = self.edits.iter().find(|(of, _)| Arc::ptr_eq(of, texts)) {
            return Some(edits.clone());
        }
        let mut edits = BTreeSet::new();
        for (id, source) in (0..).map(SourceId).zip(&build.sources).filter(|(_, source)| is_production(source)) {
            let before = texts.get(&source.name).map_or("", |text| text);
            let nodes = source.semantics.nodes.iter().filter(|_| *before != *source.text);
            let functions = nodes.filter(|node| matches!(node.kind, NodeKind::Function | NodeKind::Modifier));
            edits.extend(
                functions
                    .filter(|function| !before.contains(function.span.text(&source.text)))
                    .map(|function| (id, function.span)),
            );
        }
        let edits = Arc::new(edits);
        self.edits.push((texts.clone(), edits.clone()));
        Some(edits)
    }
}

/// Whether a source is neither a test nor a dependency.
pub(super) fn is_production(source: &Source) -> bool {
    !source.foreign && !source.is_test
}
