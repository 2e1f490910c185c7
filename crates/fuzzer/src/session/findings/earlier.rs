//! An [`Earlier`] finding comes from another build or process, and stays until a replay decides it.

use bellwether_finding::{Finding, Saved};
use bellwether_source::compile::{Build, Source};
use std::sync::Arc;

/// A finding that is not confirmed on the current build.
#[derive(Debug)]
pub struct Earlier {
    pub saved: Saved,
    /// The finding itself, if this process confirmed it.
    pub finding: Option<Arc<Finding>>,
    /// Whether it belongs to another contract, whose session decides if it is fixed.
    pub(crate) is_seed: bool,
}

impl Earlier {
    pub fn stored(saved: Saved) -> Arc<Self> {
        Arc::new(Self { saved, finding: None, is_seed: false })
    }

    /// Leaves out layout findings, which come from comparing builds.
    pub fn all(findings: &[Arc<Finding>], is_seed: bool) -> Vec<Arc<Self>> {
        let earlier = |finding: &Arc<Finding>| {
            let saved = Saved::read(&finding.to_json("")).ok()?;
            Some(Arc::new(Self { saved, finding: Some(finding.clone()), is_seed }))
        };
        findings
            .iter()
            .filter(|finding| !bellwether_oracle::oracle::is_recomputed(&finding.violation))
            .filter_map(earlier)
            .collect()
    }

    /// Whether it is an assertion that its file no longer has. That needs no replay.
    pub fn is_deleted_in(&self, build: &Build) -> bool {
        let is_gone = |(text, source): (&str, &Source)| text.starts_with("assert") && !source.text.contains(text);
        !build.failed.contains(&self.saved.file) && self.expression(build).is_some_and(is_gone)
    }

    /// Its line in a build: that of the nearest copy of the failing expression.
    pub fn line_in(&self, build: &Build) -> u32 {
        let copies = self.expression(build).into_iter().flat_map(|(text, source)| {
            source.text.match_indices(text).map(move |(offset, _)| source.lines.line(offset as u32))
        });
        copies.min_by_key(|line| line.abs_diff(self.saved.line)).unwrap_or(self.saved.line)
    }

    /// The text of the failing expression, and its file in a build.
    fn expression<'a>(&'a self, build: &'a Build) -> Option<(&'a str, &'a Source)> {
        let finding = self.finding.as_ref()?;
        let text = finding.span.text(&finding.harness.build.source(finding.place().source).text);
        let source: &Source = build.source(build.source_at(&finding.path)?);
        Some((text, source))
    }
}
