//! A [`BuildPair`] is the current build and its baseline: the edits between them, and the code that belongs to each edit.

use super::{
    acceptance::Acceptances,
    conditions::Conditions,
    constants,
    edits::{Edit, EditId, Edits, is_in},
    substitution::Substitution,
};
use bellwether_evm::{
    code::{BlockId, Lines, Program, ProgramId, Programs, Stage},
    evm::{BlockVisit, Branch},
};
use bellwether_source::compile::{Build, SourceId, SourceRange};
use bellwether_world::{harness::Harness, input::Transaction};
use revm::bytecode::opcode;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// A line that uses a value which an edit changes.
type Use = (EditId, (SourceId, u32));

/// Lines that depend on edits.
#[derive(Debug, Default)]
pub(super) struct Reached {
    /// Lines of edited functions.
    pub(super) lines: BTreeSet<(EditId, u32)>,
    pub(super) uses: BTreeSet<Use>,
}

impl Reached {
    pub(super) fn extend(&mut self, more: Self) {
        self.lines.extend(more.lines);
        self.uses.extend(more.uses);
    }
}

/// The edits in one program.
#[derive(Debug)]
struct EditedCode {
    /// For each basic block, the edits and source lines that it contains code from.
    blocks: Vec<Vec<(EditId, u32)>>,
    /// For each basic block, its uses of changed values.
    uses: Vec<Vec<Use>>,
    /// The edits with a block that is neither an epilogue nor a revert.
    substantial: BTreeSet<EditId>,
    /// The edits that can affect the whole program.
    global: Vec<EditId>,
}

/// One mutant of a baseline that holds many.
#[derive(Debug, Clone, Copy)]
pub struct SelectedMutant {
    /// The setting of the baseline's switch.
    pub switch: (u32, u32),
    /// The code of the current build that it changes.
    pub place: SourceRange,
}

/// Two builds that are compared.
#[derive(Debug)]
pub(super) struct BuildPair {
    pub(super) build: Arc<Build>,
    programs: Arc<Programs>,
    pub(super) edits: Vec<Edit>,
    pub(super) baseline: Arc<Substitution>,
    pub(super) acceptances: Arc<Acceptances>,
    pub(super) conditions: Conditions,
    /// The lines that have code.
    pub(super) reachable: Reached,
    code: BTreeMap<ProgramId, EditedCode>,
}

impl BuildPair {
    pub(super) fn new(
        (before, mutant): (Arc<Build>, Option<SelectedMutant>),
        build: Arc<Build>,
        programs: Arc<Programs>,
    ) -> Self {
        let mut edits = Edits::between(&before, &build);
        if let Some(SelectedMutant { place: (source, span), .. }) = mutant {
            edits
                .list
                .retain(|edit| !edit.function.is_empty() && edit.place.0 == source && edit.place.1.contains(span));
        }
        let acceptances = Arc::new(Acceptances::between_builds(&before, &build));
        let switch = mutant.map(|mutant| mutant.switch);
        let baseline = Arc::new(Substitution { switch, ..Substitution::new(before, &build, &programs, &edits) });
        let (edits, lines, mut code) = (edits.list, Lines::of(&build, &programs), BTreeMap::new());
        let dependents: Vec<Vec<bool>> = edits.iter().map(|edit| build.dependents_of(edit.place.0)).collect();
        let edit_at = |(source, line)| {
            let index = &build.source(source).lines;
            let has = |Edit { place: (of, span), function, .. }: &Edit| {
                *of == source && !function.is_empty() && (index.line(span.start)..=index.line(span.end)).contains(&line)
            };
            Some((edits.iter().position(has)?, line))
        };
        let used =
            edits.iter().zip(&dependents).map(|(edit, files)| constants::uses(edit, &baseline.build, &build, files));
        let used: Vec<Use> =
            used.enumerate().flat_map(|(id, lines)| lines.into_iter().map(move |line| (id, line))).collect();
        let mut reachable = Reached::default();
        for (contract, replaced) in &baseline.contracts {
            let affects = |id: &EditId| edits[*id].is_global() && dependents[*id][replaced.new.source.0 as usize];
            for id in [Stage::Creation, Stage::Runtime].map(|stage| programs.id(*contract, stage)) {
                let blocks = programs.get(id).block_ids().map(|block| {
                    let lines = lines.of_block(id, block);
                    let uses = Vec::from_iter(used.iter().filter(|(_, line)| lines.contains(line)).copied());
                    (Vec::from_iter(lines.into_iter().filter_map(edit_at)), uses)
                });
                let (blocks, uses): (Vec<_>, Vec<_>) = blocks.unzip();
                reachable.lines.extend(blocks.iter().flatten());
                reachable.uses.extend(uses.iter().flatten());
                let program = programs.get(id);
                let own =
                    program.block_ids().filter(|id| !is_epilogue(program, *id) && !program.fails(program.block(*id)));
                let substantial = own.flat_map(|it| &blocks[it.0 as usize]).map(|(edit, _)| *edit).collect();
                code.insert(
                    id,
                    EditedCode { blocks, uses, substantial, global: (0..edits.len()).filter(affects).collect() },
                );
            }
        }
        let contracts = Vec::from_iter(baseline.contracts.iter().map(|(id, replaced)| [replaced.old_id, *id]));
        let conditions =
            Conditions::new([(&*baseline.build, &*baseline.programs), (&*build, &*programs)], &contracts, &edits);
        Self { build, programs, edits, baseline, acceptances, conditions, reachable, code }
    }

    /// The edits in the code of a world.
    pub(super) fn edits_in(&self, harness: &Harness) -> BTreeSet<EditId> {
        let code = harness.code().iter().filter_map(|id| self.code.get(id));
        code.flat_map(|code| code.blocks.iter().flatten().map(|(edit, _)| edit).chain(&code.global)).copied().collect()
    }

    /// The edits that ran in frames that were not rolled back. A deployment alone does not exercise edited declarations.
    pub(super) fn kept(&self, blocks: &[BlockVisit], reached: &mut Reached) -> Vec<EditId> {
        let is_called = |edit: &EditId| {
            let mut runtime = blocks.iter().filter(|block| self.programs.get(block.program).stage == Stage::Runtime);
            runtime.any(|it| self.code.get(&it.program).is_some_and(|code| code.global.contains(edit)))
        };
        let mut edits = self.touched(blocks, reached);
        edits.retain(|edit| !self.edits[*edit].function.is_empty() || is_called(edit));
        edits
    }

    /// The edits that a call on the current build depends on: executed edits first, then global ones. Adds the executed
    /// lines to `reached`.
    pub(super) fn touched(&self, blocks: &[BlockVisit], reached: &mut Reached) -> Vec<EditId> {
        let (mut entered, mut global) = (Vec::new(), BTreeSet::new());
        for visits in blocks.chunk_by(|one, next| one.program == next.program) {
            let Some(code) = self.code.get(&visits[0].program) else { continue };
            global.extend(&code.global);
            let program = self.programs.get(visits[0].program);
            for visit in visits {
                reached.uses.extend(&code.uses[visit.block.0 as usize]);
                for &(edit, line) in &code.blocks[visit.block.0 as usize] {
                    reached.lines.insert((edit, line));
                    // The optimizer shares reverting blocks and epilogues between functions.
                    let is_shared = || {
                        program.fails(program.block(visit.block))
                            || code.substantial.contains(&edit) && is_epilogue(program, visit.block)
                    };
                    if !entered.contains(&edit) && !is_shared() {
                        entered.push(edit);
                    }
                }
            }
        }
        global.retain(|edit| !entered.contains(edit));
        entered.into_iter().chain(global).collect()
    }

    /// The edits that a call has [touched](Self::touched), in two parts: the edited functions and the changed values that it has
    /// used, and then the other edited declarations, which are seldom the cause of anything.
    pub(super) fn suspects(&self, blocks: &[BlockVisit]) -> (Vec<EditId>, Vec<EditId>) {
        let mut reached = Reached::default();
        let edits = self.touched(blocks, &mut reached);
        let used = BTreeSet::from_iter(reached.uses.iter().map(|(edit, _)| *edit));
        edits.into_iter().partition(|edit| !self.edits[*edit].function.is_empty() || used.contains(edit))
    }

    /// The one edit to blame for a rule about these variables: the first whose changed lines name one, or else the first.
    pub(super) fn culprit(&self, suspects: &[EditId], variables: &[&str]) -> Option<EditId> {
        let names_variable = |id: &&EditId| self.edits[**id].changes_line_with(variables, &self.baseline.build);
        suspects.iter().find(names_variable).or(suspects.first()).copied()
    }

    pub(super) fn is_edited_function(&self, (source, span): SourceRange) -> bool {
        let mut functions = self.edits.iter().filter(|edit| !edit.function.is_empty());
        functions.any(|edit| edit.place.0 == source && edit.place.1.contains(span))
    }

    /// Whether a transaction calls a function that the baseline lacks.
    pub(super) fn calls_new_function(&self, harness: &Harness, transaction: &Transaction) -> bool {
        let replaced = harness.contract_of(transaction.call.target).and_then(|id| self.baseline.contracts.get(&id));
        let selector = harness.calls.function(transaction.call).selector;
        replaced.zip(selector).is_some_and(|(replaced, selector)| replaced.unshared_selectors.contains(&selector))
    }

    /// Whether a branch of the baseline or of the current build is in an edited function.
    pub(super) fn is_edited(&self, branch: &Branch, in_baseline: bool) -> bool {
        let program = if in_baseline { &self.baseline.programs } else { &self.programs }.get(branch.program);
        let mut places = self.edits.iter().filter_map(|edit| if in_baseline { edit.before } else { Some(edit.place) });
        places.any(|place| is_in(program, branch.pc, place))
    }
}

/// Whether a block only cleans up the stack and returns.
fn is_epilogue(program: &Program, block: BlockId) -> bool {
    program.instructions_of(program.block(block)).iter().all(|instruction| {
        matches!(
            instruction.opcode,
            opcode::JUMPDEST | opcode::POP | opcode::SWAP1..=opcode::SWAP16 | opcode::JUMP | opcode::STOP
        )
    })
}
