//! Migrates targets to a build in which either the code or the text is unchanged.

use super::{Target, Targets};
use bellwether_evm::code::Lines;
use bellwether_source::compile::SourceId;
use bellwether_world::harness::Harness;
use parking_lot::Mutex;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
};

impl Targets {
    /// These targets on a build that runs the same code.
    pub(crate) fn migrate_to(&self, before: &Harness, harness: &Harness) -> Self {
        let sources: BTreeSet<SourceId> = self.list.iter().map(|target| target.source).collect();
        let unmoved = sources.into_iter().map(|source| {
            let was = before.build.source(source);
            let is = harness.build.source_at(&was.path)?;
            (harness.build.source(is).text == was.text).then_some((source, is))
        });
        let list = match unmoved.collect::<Option<BTreeMap<SourceId, SourceId>>>() {
            Some(sources) => self.list.iter().map(|it| Target { source: sources[&it.source], ..it.clone() }).collect(),
            None => self.placed_in(harness),
        };
        Self {
            list,
            at: self.at.clone(),
            named: self.named,
            states: Mutex::new(self.states()),
            open: AtomicUsize::new(self.open()),
            version: AtomicU64::new(self.version.load(Ordering::Acquire)),
            of_annotations: self
                .of_annotations
                .as_ref()
                .map(|of_annotations| Box::new(of_annotations.migrate_to(before, harness))),
            proved: AtomicBool::new(self.proved.load(Ordering::Relaxed)),
        }
    }

    /// The targets on the same lines of other code. Each earlier set comes with its harness. Targets in a file whose text has
    /// changed are left out.
    pub fn on_same_lines<'a>(earlier: impl IntoIterator<Item = (&'a Self, &'a Harness)>, harness: &Harness) -> Self {
        let mut lines = BTreeSet::new();
        for (targets, before) in earlier {
            for target in &targets.list {
                let was = before.build.source(target.source);
                let source = harness.build.source_at(&was.path).filter(|id| harness.build.source(*id).text == was.text);
                lines.extend(source.map(|source| (source, target.line as usize)));
            }
        }
        Self::of_places(harness, &Vec::from_iter(lines.into_iter().map(|(source, line)| (source, line..=line))))
    }

    /// The targets at their lines in the new build.
    fn placed_in(&self, harness: &Harness) -> Vec<Target> {
        let lines = Lines::of(&harness.build, &harness.programs);
        let place = |target: &Target| {
            let line = target.blocks.iter().find_map(|(program, block)| lines.main_line(*program, *block));
            let outer = || target.blocks.first().map(|(program, block)| lines.outer_line(*program, *block));
            let (source, line) = line.or_else(outer).unwrap_or((target.source, target.line));
            Target { source, line, ..target.clone() }
        };
        self.list.iter().map(place).collect()
    }
}
