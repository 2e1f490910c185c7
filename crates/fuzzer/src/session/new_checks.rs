//! A [`NewCheck`] is an assertion or annotation that a save has added or changed. Its search comes before other work.

use crate::target::{edited_assertions, fails_check};
use bellwether_evm::code::CodeChange;
use bellwether_source::compile::{Build, NodeKind, SourceRange};
use bellwether_world::harness::Harness;
use std::collections::BTreeSet;

/// It has a file name and lines, since source ids change when more files are compiled.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct NewCheck {
    file: String,
    first_line: u32,
    last_line: u32,
}

impl NewCheck {
    /// The checks in the changed code of a world.
    pub fn all(harness: &Harness, change: &CodeChange) -> BTreeSet<Self> {
        let mut checks = BTreeSet::new();
        for &id in harness.code() {
            let program = harness.programs.get(id);
            let changed = change.changed_in(id);
            let failing = changed.iter().copied().filter(|block| fails_check(harness, (id, *block)));
            for block in failing.chain(edited_assertions(program, changed)) {
                let instructions = program.instructions_of(program.block(block));
                let mut ranges = instructions.iter().filter_map(|instruction| program.range(instruction.pc));
                let check = ranges.find_map(|range| check_around(harness, range));
                checks.extend(check.map(|range| Self::at(&harness.build, range)));
            }
        }
        checks
    }

    fn at(build: &Build, (source, span): SourceRange) -> Self {
        let source = build.source(source);
        Self {
            file: source.name.clone(),
            first_line: source.lines.line(span.start),
            last_line: source.lines.line(span.end),
        }
    }

    pub(crate) fn contains(&self, build: &Build, range: SourceRange) -> bool {
        let inner = Self::at(build, range);
        inner.file == self.file && (self.first_line..=self.last_line).contains(&inner.first_line)
    }
}

fn check_around(harness: &Harness, (source, span): SourceRange) -> Option<SourceRange> {
    let nodes = harness.build.source(source).semantics.nodes.iter();
    let assertions = nodes.filter(|node| node.kind == NodeKind::Assert).map(|node| (source, node.span));
    let annotations = harness.programs.annotations().all.values().map(|annotation| annotation.range());
    assertions.chain(annotations).find(|(file, check)| *file == source && check.contains(span))
}
