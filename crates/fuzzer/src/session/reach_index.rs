//! A [`ReachIndex`] remembers a sequence that reaches each line. After an edit, the sequences for nearby lines run
//! first. The index is keyed by line rather than block, so it survives edits and changes of compiler settings.

use super::edit_constants;
use bellwether_evm::{
    code::{BlockId, Lines, ProgramId},
    evm::Observation,
};
use bellwether_source::compile::{Source, SourceId};
use bellwether_world::{
    harness::Harness,
    input::{Adaptation, Sequence},
};
use imara_diff::{Algorithm, Diff, Hunk, InternedInput};
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    ops::Range,
    sync::Arc,
};

/// The maximum number of sequences that are run first. Heuristic.
const MAX_NEAR: usize = 8;
/// The maximum distance, in lines, that counts as next to an edit. Heuristic: a blank line, a comment and a brace may
/// lie between.
const NEAR: u32 = 6;

/// Sequences by source name and line.
#[derive(Debug, Default, Clone)]
pub struct ReachIndex {
    files: BTreeMap<String, File>,
    /// The blocks whose lines were recorded, each with whether the call succeeded.
    blocks: HashSet<(ProgramId, BlockId, bool)>,
}

#[derive(Debug, Clone)]
struct File {
    text: Arc<str>,
    /// Sequences by 0-based line.
    lines: BTreeMap<u32, Arc<Sequence>>,
}

impl ReachIndex {
    /// Records a call's sequence for each production line that the call is the first to reach, or the first to run
    /// without reverting.
    pub(crate) fn add(&mut self, harness: &Harness, observation: &Observation, succeeded: bool, sequence: Sequence) {
        let (lines, sequence) = (Lines::of(&harness.build, &harness.programs), Arc::new(sequence));
        for visit in &observation.blocks {
            let is_passed = self.blocks.contains(&(visit.program, visit.block, true));
            if is_passed || !self.blocks.insert((visit.program, visit.block, succeeded)) {
                continue;
            }
            for (source, line) in lines.of_block(visit.program, visit.block) {
                let source = harness.build.source(source);
                if !source.foreign {
                    let empty = || File { text: source.text.clone(), lines: BTreeMap::new() };
                    let file = self.files.entry(source.name.clone()).or_insert_with(empty);
                    file.follow(source);
                    if succeeded || !file.lines.contains_key(&(line - 1)) {
                        file.lines.insert(line - 1, sequence.clone());
                    }
                }
            }
        }
    }

    /// The sequences that reach these lines, counted from 1, each once.
    pub fn at(&self, lines: &[(&str, u32)]) -> Vec<Sequence> {
        let mut seen = HashSet::new();
        let sequences = lines.iter().filter_map(|(file, line)| self.files.get(*file)?.lines.get(&(line - 1)));
        sequences
            .filter(|sequence| seen.insert(Arc::as_ptr(sequence)))
            .map(|sequence| Sequence::clone(sequence))
            .collect()
    }

    /// The index for a changed build, and the sequences that reached the lines around its edits.
    pub fn rebased(&self, harness: &Harness, adaptation: &Adaptation) -> (Self, Vec<Sequence>) {
        let (mut files, mut near, mut adapted) = (BTreeMap::new(), Vec::new(), HashMap::new());
        let mut edited = Vec::new();
        for (source, id) in harness.build.sources.iter().zip((0..).map(SourceId)) {
            let Some(mut file) = self.files.get(&source.name).cloned() else { continue };
            for sequence in file.lines.values_mut() {
                let adapt = || Arc::new(adaptation.sequence(sequence));
                *sequence = adapted.entry(Arc::as_ptr(sequence)).or_insert_with(adapt).clone();
            }
            let (sequences, lines) = file.follow(source);
            edited.extend(lines.into_iter().map(|lines| (id, lines)));
            for sequence in sequences {
                if near.len() < MAX_NEAR && !near.contains(&*sequence) {
                    near.push(Sequence::clone(&sequence));
                }
            }
            files.insert(source.name.clone(), file);
        }
        if !near.is_empty() {
            near.extend(edit_constants::scaled(harness, &near, &edit_constants::constants(harness, &edited)));
        }
        (Self { files, blocks: HashSet::new() }, near)
    }
}

impl File {
    /// Moves the lines to where they are in a newer text. Returns the sequences at and before each edit, and the new lines.
    fn follow(&mut self, source: &Source) -> (Vec<Arc<Sequence>>, Vec<Range<u32>>) {
        let old = std::mem::replace(&mut self.text, source.text.clone());
        if Arc::ptr_eq(&old, &self.text) || old == self.text {
            return Default::default();
        }
        let input = InternedInput::new(&*old, &*self.text);
        let hunks: Vec<Hunk> = Diff::compute(Algorithm::Histogram, &input).hunks().collect();
        let near = hunks.iter().flat_map(|Hunk { before, .. }| {
            let at = self.lines.range(before.start..before.end + NEAR).next();
            [at, self.lines.range(before.start.saturating_sub(NEAR)..before.start).next_back()]
        });
        let near = near.flatten().map(|(_, sequence)| sequence.clone()).collect();
        let moved = |line: u32| match hunks.iter().rfind(|hunk| hunk.before.start <= line) {
            Some(hunk) if line < hunk.before.end => hunk.after.start,
            Some(hunk) => line - hunk.before.end + hunk.after.end,
            None => line,
        };
        self.lines = std::mem::take(&mut self.lines).into_iter().map(|(line, it)| (moved(line), it)).collect();
        (near, hunks.into_iter().map(|hunk| hunk.after).collect())
    }
}
