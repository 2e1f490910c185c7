//! [`EditedCode`] is the part of an earlier build that a save has changed or deleted. It compares the text of functions and
//! modifiers, so it also holds across compiler settings.

use super::model::Session;
use bellwether_evm::{
    code::{BlockId, ProgramId, Programs},
    evm::BlockSet,
};
use bellwether_source::compile::{Build, SourceId, SourceRange};
use bellwether_world::{harness::Harness, input::CallId};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub struct EditedCode {
    /// The programs of the earlier build.
    programs: Arc<Programs>,
    functions: Vec<SourceRange>,
    /// The blocks of those functions, for the programs that were asked about.
    blocks: BTreeMap<ProgramId, Vec<BlockId>>,
}

impl EditedCode {
    pub fn between(before: &Harness, now: &Build) -> Self {
        let texts: BTreeMap<&str, &str> =
            now.sources.iter().map(|source| (source.name.as_str(), &*source.text)).collect();
        let mut functions = Vec::new();
        for (id, old) in (0..).map(SourceId).zip(&before.build.sources) {
            let Some(text) = texts.get(old.name.as_str()).filter(|text| ***text != *old.text) else { continue };
            let all = old.semantics.callables();
            functions.extend(all.filter(|it| !text.contains(it.span.text(&old.text))).map(|it| (id, it.span)));
        }
        Self { programs: before.programs.clone(), functions, blocks: BTreeMap::new() }
    }

    /// Whether this describes the build of a harness.
    pub fn is_of(&self, harness: &Harness) -> bool {
        Arc::ptr_eq(&self.programs, &harness.programs)
    }

    /// The tests of `now` that ran in the session `before` without entering edited code. There are none if no function was
    /// edited, since any test may depend on a constant or a state variable.
    pub fn unaffected_tests(&mut self, before: &Session, now: &Harness) -> BTreeSet<CallId> {
        if self.functions.is_empty() {
            return BTreeSet::new();
        }
        let records = before.call_records();
        let ran = records.0.iter().filter(|(_, record)| !record.entered_blocks.is_empty());
        let unaffected = ran.filter(|(_, record)| !self.meets(&record.entered_blocks));
        let signatures =
            BTreeSet::from_iter(unaffected.map(|(test, _)| &before.harness.calls.function(*test).signature));
        let tests = now.calls.rules().properties.iter().map(|test| test.call);
        tests.filter(|test| signatures.contains(&now.calls.function(*test).signature)).collect()
    }

    /// The number of a session's tests that ran edited code.
    pub fn affected_tests(&mut self, before: &Session) -> usize {
        before.call_records().0.values().filter(|record| self.meets(&record.entered_blocks)).count()
    }

    /// Whether a range of the earlier build lies in an edited function.
    pub fn contains(&self, (source, span): SourceRange) -> bool {
        self.functions.iter().any(|(of, function)| *of == source && function.contains(span))
    }

    fn meets(&mut self, entered: &BlockSet) -> bool {
        entered.programs().any(|id| self.blocks_in(id).iter().copied().any(entered.of(id)))
    }

    fn blocks_in(&mut self, id: ProgramId) -> &[BlockId] {
        let Some(program) = self.programs.find(id) else { return &[] };
        let is_edited =
            |(source, span)| self.functions.iter().any(|(of, function)| *of == source && function.contains(span));
        let has_edit = |block: &BlockId| {
            program
                .instructions_of(program.block(*block))
                .iter()
                .filter_map(|instruction| program.range(instruction.pc))
                .any(is_edited)
        };
        self.blocks.entry(id).or_insert_with(|| program.code_blocks().filter(has_edit).collect())
    }
}
