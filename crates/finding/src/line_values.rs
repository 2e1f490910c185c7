//! The values on the lines that the last call of a sequence ran: the operands of conditions, and storage writes by
//! variable name.

use super::{
    compared::Compared,
    decided::Decided,
    slots::Slots,
    story::{CreatedNames, VisibleStorage},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Executor, Preimage, Snapshot};
use bellwether_oracle::oracle::{MergedCode, TracedFrames};
use bellwether_source::compile::{SourceId, Span};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, brief::short},
};
use std::collections::BTreeMap;

/// The most values shown for one line; the last ones are kept. Heuristic.
const MAX_VALUES: usize = 4;

/// The values on one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineValues {
    /// The source.
    pub source: SourceId,
    /// The line, from 1.
    pub line: u32,
    /// The formatted values, in order: `97 <= 100`, `total: 0 → 5`.
    pub values: Vec<String>,
}

/// Replays a sequence and collects the values on the lines that its last call ran.
pub(super) fn line_values(harness: &Harness, sequence: &Sequence) -> Vec<LineValues> {
    let mut executor = harness.executor();
    executor.set_detailed(true);
    let (mut created, mut preimages, mut lines) = (CreatedNames::default(), Vec::new(), Lines::default());
    harness.run(&mut executor, sequence, |step| {
        preimages.extend(step.executor.observation().preimages.iter().cloned());
        created.record(harness, step.after);
        if step.left == 0 {
            let written = written(harness, step.executor, step.before, &preimages, &created);
            // Interleave writes and branches: each write records how many branches preceded it.
            let mut written = written.into_iter().peekable();
            let observation = step.executor.observation();
            let (traced, mut merged) = (TracedFrames::of(harness, observation), MergedCode::default());
            for (count, branch) in (0..).zip(&observation.branches) {
                while let Some(write) = written.next_if(|write| write.branches <= count) {
                    lines.add_write(write);
                }
                if let Some(decided) =
                    Decided::of(harness, branch, || traced.range_of_branch(&mut merged, count as usize))
                {
                    lines.add_branch(harness, &decided);
                }
            }
            written.for_each(|write| lines.add_write(write));
        }
    });
    lines.into_values()
}

/// A storage write, formatted for display.
struct Written {
    branches: u32,
    source: SourceId,
    line: u32,
    /// Names, each with the value before and after.
    changes: Vec<(String, String, String)>,
}

/// The storage writes of the last run, in order.
fn written(
    harness: &Harness,
    executor: &Executor,
    before: &Snapshot,
    preimages: &[Preimage],
    created: &CreatedNames,
) -> Vec<Written> {
    let names = |address: Address| created.account(harness, address);
    let mut now: BTreeMap<(Address, U256), U256> = BTreeMap::new();
    let mut found = Vec::new();
    for write in &executor.observation().writes {
        let key = (write.address, write.slot);
        let was = now.insert(key, write.value).unwrap_or_else(|| before.slot(write.address, write.slot));
        let place = write.at.and_then(|(program, pc)| harness.programs.get(program).range(pc));
        let Some(VisibleStorage { kind: Some(_), layout }) = created.storage(harness, write.address) else { continue };
        let Some((source, span)) = place.filter(|_| was != write.value) else { continue };
        let changes = Slots::new(layout, preimages, &names).describe(write.slot, was, write.value);
        let line = harness.build.source(source).lines.line(span.start);
        found.push(Written { branches: write.branches, source, line, changes });
    }
    found
}

/// The values of each line. A condition or variable keeps only its last value.
#[derive(Default)]
struct Lines(BTreeMap<(SourceId, u32), Vec<(Subject, String)>>);

/// The condition or variable that a value belongs to.
#[derive(PartialEq)]
enum Subject {
    Condition(Span),
    Variable(String),
}

impl Lines {
    fn add_branch(&mut self, harness: &Harness, decided: &Decided<'_>) {
        let Decided { source, decision, holds, compared } = decided;
        let label = match compared {
            Some(Compared::Sides([left, right], operator)) => {
                format!("{} {operator} {}", short(&left.value), short(&right.value))
            }
            _ => holds.to_string(),
        };
        let line = harness.build.source(*source).lines.line(decision.condition.start);
        self.add((*source, line), Subject::Condition(decision.condition), label);
    }

    fn add_write(&mut self, write: Written) {
        for (name, before, after) in write.changes {
            let label = format!("{name}: {before} → {after}");
            self.add((write.source, write.line), Subject::Variable(name), label);
        }
    }

    fn add(&mut self, line: (SourceId, u32), subject: Subject, label: String) {
        let values = self.0.entry(line).or_default();
        values.retain(|(known, _)| *known != subject);
        values.push((subject, label));
    }

    fn into_values(self) -> Vec<LineValues> {
        let lines = self.0.into_iter().map(|((source, line), values)| {
            let skipped = values.len().saturating_sub(MAX_VALUES);
            LineValues { source, line, values: values.into_iter().skip(skipped).map(|(_, label)| label).collect() }
        });
        lines.collect()
    }
}
