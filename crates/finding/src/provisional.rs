//! A failure on a provisional build is *pending* if its setup or calls ran a construct that the final build may execute
//! differently. Any other failure is reported at once. The final build replays both kinds.

use super::model::Finding;
use bellwether_evm::{
    code::{Program, Stage},
    evm::{BlockSet, Status},
};
use bellwether_oracle::proof::{Proof, Reason, Skip};
use bellwether_source::compile::{Build, SourceId, Span};
use bellwether_syntax::hazards::{self, Hazard};
use bellwether_world::{
    harness::{ExecutedStep, Harness},
    input::Sequence,
};
use revm::context::result::HaltReason;
use std::collections::{BTreeMap, BTreeSet};

impl Finding {
    /// Why the failure does not count until the final build confirms it.
    pub fn pending(&self) -> Option<Skip> {
        let reason = format!(
            "it fails on a provisional build of {}, and the final build may differ",
            self.proof.awaited_files.first()?
        );
        Some(Skip::pending(reason, "let the compilation finish"))
    }
}

/// A production file whose via-IR build may run a sequence differently.
pub(super) fn awaited_file(harness: &Harness, sequence: &Sequence) -> Option<String> {
    let build = Some(&harness.build).filter(|it| !it.provisional().is_empty())?;
    let mut executed = Executed::default();
    harness.run(&mut harness.executor(), sequence, |step| executed.record(harness, step));
    let files = executed.qualify(harness, Proof::default()).awaited_files;
    build
        .sources
        .iter()
        .find(|source| !source.is_test && files.contains(&source.name))
        .map(|source| source.name.clone())
}

/// The code that a replay on a provisional build executed, its setup included.
#[derive(Default)]
pub(super) struct Executed {
    blocks: BlockSet,
    is_out_of_gas: bool,
}

impl Executed {
    pub(super) fn record(&mut self, harness: &Harness, step: &ExecutedStep<'_>) {
        if !harness.build.provisional().is_empty() {
            self.blocks.add(&step.executor.observation().blocks);
            self.is_out_of_gas |= matches!(step.outcome.status, Status::Halt(HaltReason::OutOfGas(_)));
        }
    }

    /// Makes the proof pending if the final build may differ.
    pub(super) fn qualify(&self, harness: &Harness, mut proof: Proof) -> Proof {
        let build = &*harness.build;
        let ran = self.blocks.programs().map(|id| build.contract(harness.programs.get(id).contract).source);
        let imported = BTreeSet::from_iter(ran.flat_map(|source| build.imported_by(source)));
        let mut cause = None;
        for (hazard, program) in self.hazards(harness) {
            let own = build.contract(program.contract).source;
            let is_affected = |source: &&SourceId| match hazard {
                Hazard::Gas | Hazard::Bytecode => imported.contains(*source),
                _ => **source == own,
            };
            for source in build.provisional().iter().filter(is_affected) {
                cause.get_or_insert(hazard);
                proof.awaited_files.insert(build.source(*source).name.clone());
            }
        }
        if let Some(cause) = cause {
            let construct = cause.describe();
            proof.assume(Reason::ProvisionalBuild.as_in(format!(
                "it is pending until the final build confirms it, since that may differ in {construct}"
            )));
        }
        proof
    }

    /// The hazards that ran, each with its program.
    fn hazards<'a>(&self, harness: &'a Harness) -> Vec<(Hazard, &'a Program)> {
        let build = &*harness.build;
        let (mut found, mut by_source) = (Vec::new(), BTreeMap::new());
        for id in self.blocks.programs() {
            let (program, has_run): (&Program, _) = (harness.programs.get(id), self.blocks.of(id));
            let blocks = program.block_ids().filter(|block| has_run(*block));
            let instructions = blocks.flat_map(|block| program.instructions_of(program.block(block)));
            let ranges = BTreeSet::from_iter(instructions.filter_map(|instruction| program.range(instruction.pc)));
            let mut own = BTreeSet::from_iter(self.is_out_of_gas.then_some(Hazard::Gas));
            for (source, span) in &ranges {
                let all = by_source.entry(*source).or_insert_with(|| hazards_of(build, *source));
                own.extend(all.iter().filter(|(at, _)| at.contains(*span)).map(|(_, hazard)| *hazard));
            }
            if !own.remove(&Hazard::BlockChange) {
                own.remove(&Hazard::BlockRead);
            }
            if program.stage == Stage::Creation && initializes_after_base(build, &ranges) {
                own.insert(Hazard::Initialization);
            }
            found.extend(own.into_iter().map(|hazard| (hazard, program)));
        }
        found
    }
}

fn hazards_of(build: &Build, id: SourceId) -> Vec<(Span, Hazard)> {
    let (source, mut found) = (build.source(id), hazards::of(build.semantics().tree(id)));
    // A test framework uses assembly to reach the cheatcode and console addresses, which works on every build.
    let marks = ["hevm cheat code", "636F6e736F6c652e6c6f67"];
    if source.is_dependency() && marks.iter().any(|mark| source.text.contains(mark)) {
        found.retain(|(_, hazard)| *hazard != Hazard::Assembly);
    }
    found
}

/// Whether creation code ran a state variable's initializer, and the constructor of a base of the variable's contract.
/// Via-IR runs that constructor first, and the legacy pipeline last.
fn initializes_after_base(build: &Build, ranges: &BTreeSet<(SourceId, Span)>) -> bool {
    let (semantics, mut constructed, mut bases) = (build.semantics(), Vec::new(), Vec::new());
    for node in ranges.iter().map(|range| semantics.around(*range)) {
        if node.enclosing_function().as_function().is_some_and(|function| function.is_constructor()) {
            constructed.push(node.enclosing_contract());
        } else if node
            .as_variable()
            .is_some_and(|variable| variable.is_state() && !variable.is_constant() && variable.value().exists())
        {
            bases.extend(semantics.with_bases(node.enclosing_contract()).into_iter().skip(1));
        }
    }
    bases.iter().any(|base| constructed.contains(base))
}
