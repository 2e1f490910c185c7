//! A [`BuildPair`] is the current build and its baseline: the edits between them, and the code that belongs to each edit.

use super::{
    edits::{Edit, Edits, is_in},
    substitution::Substitution,
};
use crate::{
    code::{Lines, ProgramId, Programs, Stage},
    compile::{Build, Span},
    evm::{Branch, Observation},
    harness::Harness,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The index of an edit.
pub(super) type EditId = usize;

/// A condition on a line that an edit changed, added or removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Condition {
    pub(super) edit: EditId,
    pub(super) in_baseline: bool,
    pub(super) line: u32,
    /// Distinguishes the conditions on one line.
    span: Span,
}

/// The edits in one program.
#[derive(Debug)]
struct EditedCode {
    /// For each basic block, the edits and source lines that it contains code from.
    blocks: Vec<Vec<(EditId, u32)>>,
    /// The edits that can affect the whole program.
    global: Vec<EditId>,
}

/// Two builds that are compared.
#[derive(Debug)]
pub(super) struct BuildPair {
    pub(super) build: Arc<Build>,
    programs: Arc<Programs>,
    pub(super) edits: Vec<Edit>,
    pub(super) baseline: Arc<Substitution>,
    code: BTreeMap<ProgramId, EditedCode>,
}

impl BuildPair {
    pub(super) fn new(before: Arc<Build>, build: Arc<Build>, programs: Arc<Programs>) -> Self {
        let edits = Edits::between(&before, &build);
        let baseline = Arc::new(Substitution::new(before, &build, &programs, &edits));
        let (edits, lines, mut code) = (edits.list, Lines::of(&build, &programs), BTreeMap::new());
        let dependents: Vec<Vec<bool>> = edits.iter().map(|edit| build.dependents_of(edit.place.0)).collect();
        let edit_at = |(source, line)| {
            let index = &build.source(source).lines;
            let has = |Edit { place: (of, span), function, .. }: &Edit| {
                *of == source && !function.is_empty() && (index.line(span.start)..=index.line(span.end)).contains(&line)
            };
            Some((edits.iter().position(has)?, line))
        };
        for (contract, replaced) in &baseline.contracts {
            let affects = |id: &EditId| edits[*id].is_global() && dependents[*id][replaced.new.source.0 as usize];
            for id in [Stage::Creation, Stage::Runtime].map(|stage| programs.id(*contract, stage)) {
                let blocks = programs.get(id).block_ids();
                let blocks = blocks.map(|block| lines.of_block(id, block).into_iter().filter_map(edit_at).collect());
                code.insert(
                    id,
                    EditedCode { blocks: blocks.collect(), global: (0..edits.len()).filter(affects).collect() },
                );
            }
        }
        Self { build, programs, edits, baseline, code }
    }

    /// Whether a world has edited code.
    pub(super) fn affects(&self, harness: &Harness) -> bool {
        let mut code = harness.code().iter().filter_map(|id| self.code.get(id));
        code.any(|code| !code.global.is_empty() || code.blocks.iter().any(|edits| !edits.is_empty()))
    }

    /// The lines of edited functions that have code.
    pub(super) fn lines(&self) -> BTreeSet<(EditId, u32)> {
        self.code.values().flat_map(|code| code.blocks.iter().flatten().copied()).collect()
    }

    /// The edits that a call on the current build depends on: executed edits first, then global ones. Adds the executed
    /// lines to `reached`.
    pub(super) fn touched(&self, observation: &Observation, reached: &mut BTreeSet<(EditId, u32)>) -> Vec<EditId> {
        let (mut entered, mut global) = (Vec::new(), BTreeSet::new());
        for visits in observation.blocks.chunk_by(|one, next| one.program == next.program) {
            let Some(code) = self.code.get(&visits[0].program) else { continue };
            global.extend(&code.global);
            let program = self.programs.get(visits[0].program);
            for visit in visits {
                for &(edit, line) in &code.blocks[visit.block.0 as usize] {
                    reached.insert((edit, line));
                    // The optimizer shares reverting blocks between functions.
                    if !entered.contains(&edit) && !program.fails(program.block(visit.block)) {
                        entered.push(edit);
                    }
                }
            }
        }
        global.retain(|edit| !entered.contains(edit));
        entered.into_iter().chain(global).collect()
    }

    /// The branches on changed conditions, from the baseline and then from the current build.
    pub(super) fn changed_conditions<'a>(
        &'a self,
        branches: &'a [Vec<Branch>; 2],
    ) -> impl Iterator<Item = (Condition, &'a Branch)> {
        let all = [true, false].into_iter().zip(branches).flat_map(|(side, all)| all.iter().map(move |it| (side, it)));
        all.filter_map(|(in_baseline, branch)| Some((self.condition(branch, in_baseline)?, branch)))
    }

    fn condition(&self, branch: &Branch, in_baseline: bool) -> Option<Condition> {
        let (build, programs) =
            if in_baseline { (&self.baseline.build, &self.baseline.programs) } else { (&self.build, &self.programs) };
        let (source, span) = programs.get(branch.program).range(branch.pc)?;
        let edit = self.edits.iter().position(|edit| {
            let place = if in_baseline { edit.before } else { Some(edit.place) };
            !edit.function.is_empty() && place.is_some_and(|(of, whole)| of == source && whole.contains(span))
        })?;
        let file = build.source(source);
        // The branch of an `if` is mapped to the whole statement.
        let condition = file.ast.decision_at(span).map_or(Span::new(span.start, span.start), |it| it.condition);
        let lines = file.lines.line(span.start.min(condition.start))..=file.lines.line(condition.end);
        let changed = if in_baseline { &self.edits[edit].removed } else { &self.edits[edit].lines };
        let line = *changed.iter().find(|line| lines.contains(line))?;
        Some(Condition { edit, in_baseline, line, span })
    }

    /// Whether a branch of the baseline or of the current build is in an edited function.
    pub(super) fn is_edited(&self, branch: &Branch, in_baseline: bool) -> bool {
        let program = if in_baseline { &self.baseline.programs } else { &self.programs }.get(branch.program);
        let mut places = self.edits.iter().filter_map(|edit| if in_baseline { edit.before } else { Some(edit.place) });
        places.any(|place| is_in(program, branch.pc, place))
    }
}
