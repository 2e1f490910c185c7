//! Finds sequences that run a covered line. It scans the corpus, so it runs on demand.

use super::survey::{BlockState, Survey};
use crate::session::Session;
use bellwether_evm::{
    code::{BlockId, ProgramId},
    evm::Status,
};
use bellwether_search::corpus::Shared;
use bellwether_world::{
    harness::{Action, Harness},
    input::Sequence,
};
use std::{
    collections::BTreeSet,
    path::Path,
    sync::{Arc, Weak},
};

/// The most corpus entries of a session that are run, and the most successful ones that are compared. Heuristic.
const MAX_TRIED: usize = 4_000;
const MAX_FOUND: usize = 8;

impl Survey {
    /// Sequences whose last call ran a line (from 1) in the corpus, or whose setup may run it. Successful and short ones come first.
    /// A state of the corpus may be from older code, so only a replay shows that a sequence runs the line.
    pub fn runs_through(&self, path: &Path, line: u32) -> Vec<(Arc<Harness>, Sequence)> {
        let mut blocks = BTreeSet::new();
        for (id, program) in &self.programs {
            let on_line = program.build.source_at(path).and_then(|source| program.outline.lines.get(&(source, line)));
            let is_reached = |block: &&BlockId| program.blocks.get(block.0 as usize) == Some(&BlockState::Reached);
            blocks.extend(on_line.into_iter().flatten().filter(is_reached).map(|block| (*id, *block)));
        }
        let sessions = self.contracts.iter().flat_map(|contract| &contract.sessions).filter_map(Weak::upgrade);
        let sessions =
            sessions.filter(|session| blocks.iter().any(|(program, _)| session.harness.code().contains(program)));
        let mut sessions = Vec::from_iter(sessions);
        // The contract's own calls are easier to read than a test.
        sessions.sort_by_key(|session| session.harness.build.source(session.harness.compiled().source).path != path);

        let mut found = Vec::new();
        for session in &sessions {
            found.extend(
                calls_through(session, &blocks)
                    .into_iter()
                    .map(|(fails, sequence)| (fails, session.harness.clone(), sequence)),
            );
            if found.iter().any(|(fails, ..)| !fails) {
                break;
            }
        }
        found.sort_by_key(|(fails, _, sequence)| (*fails, sequence.transactions.len()));
        let setups = sessions.iter().map(|session| {
            (session.harness.clone(), Sequence { setup: session.harness.setup.clone(), transactions: Vec::new() })
        });
        found.into_iter().take(MAX_FOUND).map(|(_, harness, sequence)| (harness, sequence)).chain(setups).collect()
    }
}

/// The corpus entries that enter one of these blocks, each with whether it reverts.
fn calls_through(session: &Session, blocks: &BTreeSet<(ProgramId, BlockId)>) -> Vec<(bool, Sequence)> {
    let mut executor = session.harness.executor();
    let mut found: Vec<(bool, Sequence)> = Vec::new();
    for shared in session.shared.shared().into_iter().take(MAX_TRIED) {
        let Shared::Entry(entry) = shared else { continue };
        let state = &entry.state.snapshot;
        let outcome = executor.execute(state, &session.harness.call(Action::Call(&entry.transaction), state.moment()));
        if executor.observation().blocks.iter().any(|visit| blocks.contains(&(visit.program, visit.block))) {
            found.push((outcome.status != Status::Success, entry.state.sequence_with(&entry.transaction)));
        }
        if found.iter().filter(|(fails, _)| !fails).count() >= MAX_FOUND {
            break;
        }
    }
    found
}
