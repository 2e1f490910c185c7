//! A [`RecordedSuite`] is a recording of JavaScript tests. It kills a mutant if one of its calls now reverts, or no longer does. The
//! tests' other assertions are in JavaScript, and do not run.

use super::outcome::Outcome;
use bellwether_evm::code::Programs;
use bellwether_source::{
    compile::Build,
    project::{Project, openzeppelin::javascript_files},
};
use bellwether_world::{
    input::print::counted,
    recording::{self, Recording},
    world::recorded::{Flip, History, MutantReplay, StepId},
};
use std::{collections::BTreeSet, path::Path, sync::Arc};

/// A build with its programs.
pub(super) type Builds<'a> = (&'a Arc<Build>, &'a Arc<Programs>);

pub(super) struct RecordedSuite {
    file: String,
    recording: Arc<Recording>,
    /// The steps that end otherwise than they were recorded even without a mutant.
    mismatches: BTreeSet<StepId>,
    /// The test files that have changed since.
    changed: BTreeSet<String>,
    /// The sites of the schema that it reaches.
    pub(super) sites: BTreeSet<u32>,
    pub(super) notes: Vec<String>,
}

impl RecordedSuite {
    /// Replays a recording on the combined build, with no mutant selected.
    ///
    /// # Errors
    ///
    /// A note on why it is left out.
    pub(super) fn start(project: &Project, path: &Path, combined: Builds<'_>) -> Result<Self, String> {
        let file = project.relative(path);
        let left_out = |why: String| format!("{file} is left out: {why}");
        let recording = Arc::new(Recording::read(path).map_err(|error| left_out(error.to_string()))?);
        let control = MutantReplay { selected: None, is_decisive: &|_| false };
        let (history, sites) =
            History::with_mutant(&control, combined, &file, &recording).map_err(|error| left_out(error.to_string()))?;
        let changed = recording.changed_files(&project.root);
        let lost = history
            .problems
            .iter()
            .filter(|problem| problem.steps > 0)
            .map(|problem| format!("{file}: {} left out: {}", counted(problem.steps as u64, "step"), problem.why));
        let stale = changed.iter().map(|test| {
            format!("{file}: the calls of {test} are left out, since it has changed; run `bellwether record` again")
        });
        let notes = lost.chain(stale).collect();
        Ok(Self { mismatches: history.mismatches, file, recording, changed, sites, notes })
    }

    /// The kill of a mutant that is selected in a build, or compiled alone.
    pub(super) fn kill(&self, builds: Builds<'_>, selected: Option<(u32, u32)>) -> Option<Outcome> {
        let is_decisive =
            |flip: &Flip| !self.mismatches.contains(&flip.step) && !self.recording.is_stale(flip.step.0, &self.changed);
        let mutant = MutantReplay { selected, is_decisive: &is_decisive };
        let (history, _) = History::with_mutant(&mutant, builds, &self.file, &self.recording).ok()?;
        let flip = history.flips.iter().find(|flip| is_decisive(flip))?;
        let by = match history.test_of(flip.step).name.as_str() {
            "" => format!("the recorded call `{}`", history.describe(flip)),
            title => format!("the recorded test {title:?}"),
        };
        Some(Outcome::Killed { by, file: self.file.clone() })
    }
}

/// The note that a project's JavaScript tests are not run, if it has any.
pub(super) fn javascript_note(project: &Project) -> Option<String> {
    let mut files = javascript_files(&project.tests);
    files.sort();
    let first = project.relative(files.first()?);
    let subject = match files.len() - 1 {
        0 => format!("{first} was"),
        others => format!("{first} and {} were", counted(others as u64, "other file")),
    };
    Some(match recording::files(&project.root).is_empty() {
        true => format!(
            "{subject} not run, so a missed mutant may fail there; `bellwether record` lets the calls of JavaScript tests kill mutants"
        ),
        false => format!(
            "{subject} not run: the recording checks whether each call succeeds or reverts, but no other JavaScript assertion, so a \
             missed mutant may fail there"
        ),
    })
}
