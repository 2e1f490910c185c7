//! Collects the [`Annotations`] of a build from the compiler's outputs.

use super::{
    annotated::ENTRIES,
    annotations::{Annotations, Compiled},
    batch::Output,
    build::{Build, SourceId},
    closures::FileId,
    graph::Graph,
};
use crate::spec::Expression;
use alloy_primitives::{U256, keccak256};
use bellwether_syntax::tokens::tokens;
use std::collections::{BTreeMap, BTreeSet};

impl Annotations {
    /// `compiled` are the build's sources, in order.
    pub(super) fn of(build: &Build, graph: &Graph, compiled: &BTreeMap<FileId, Output>) -> Self {
        let mut found = Self::default();
        let files = || (0..).map(SourceId).zip(compiled);
        for (source, (id, output)) in files().filter(|(_, (_, output))| !output.file.annotations.is_empty()) {
            let own = graph
                .file(*id)
                .annotations
                .iter()
                .filter(|annotation| output.file.annotations.iter().any(|(id, _)| *id == annotation.id));
            found.all.extend(own.map(|it| (it.id, Compiled { source, written: it.clone(), operands: Ok(Vec::new()) })));
        }
        if found.all.is_empty() {
            return found;
        }
        for (source, (_, output)) in files() {
            for (id, result) in &output.file.annotations {
                let known = found.all.get_mut(id).map(|it| &mut it.operands);
                let is_superseded =
                    |known: &&mut Result<Vec<_>, _>| known.as_ref().is_ok_and(|it| it.is_empty() || result.is_err());
                if let Some(known) = known.filter(is_superseded) {
                    known.clone_from(result);
                }
            }
            found.entries.extend(output.file.contracts.iter().filter_map(|(name, json)| {
                let entries = serde_json::from_value(json.get(ENTRIES)?.clone()).ok()?;
                Some((build.find_contract(&build.source(source).name, name)?, entries))
            }));
        }
        // Wrappers expose internal functions, and tests set inherited variables directly, so invariants apply to
        // neither.
        let annotated = BTreeSet::from_iter(found.all.values().map(|it| it.source));
        found.entries.retain(|id, entries| {
            let contract = build.contract(*id);
            let is_test = !annotated.contains(&contract.source)
                && contract.abi.functions().any(|function| function.name.starts_with("test"));
            entries.iter().any(|entry| !entry.is_empty()) && !build.is_wrapper(*id) && !is_test
        });
        let has_keys = |it: &Expression| matches!(it, Expression::Forall { .. }) || it.summed().is_some();
        if found.all.values().flat_map(|it| it.written.kind.expressions()).any(|it| it.any(&has_keys)) {
            found.literals = Some(annotated.into_iter().flat_map(|it| literals(&build.source(it).text)).collect());
        }
        found
    }
}

fn literals(text: &str) -> impl Iterator<Item = U256> {
    tokens(text).into_iter().filter_map(|token| match token.text.strip_prefix('"') {
        Some(string) => Some(keccak256(string.trim_end_matches('"')).into()),
        None => token.text.starts_with(|it: char| it.is_ascii_digit()).then(|| token.text.parse().ok())?,
    })
}
