//! The findings of a recording: calls of the project's tests whose success or revert has flipped. The tests' other assertions are
//! in JavaScript, and do not run.

use crate::{
    model::{Discovery, Finding},
    publish::Words,
    replay::NOT_REPLAYED,
    saved::Saved,
};
use bellwether_evm::code::Programs;
use bellwether_oracle::{
    oracle::{contract_place, flipped_step},
    proof::{Checked, FlippedSteps, Grounds, Proof, Reason},
};
use bellwether_source::{
    compile::{Build, NodeKind, SourceRange},
    project::Project,
};
use bellwether_world::{
    harness::Harness,
    input::print::counted,
    world::recorded::{Flip, History},
};
use std::{collections::BTreeMap, sync::Arc};

/// One finding for each place that decides some of these flips, on a harness whose contract they involve.
pub fn flipped_findings(
    history: &History,
    flips: &[&Flip],
    harness: &Arc<Harness>,
    discovery: Discovery,
) -> Vec<Finding> {
    let mut by_place = BTreeMap::<SourceRange, Vec<&Flip>>::new();
    for flip in flips {
        by_place.entry(place(history, flip, harness)).or_default().push(flip);
    }
    by_place.into_iter().map(|(place, flips)| finding(history, &flips, (harness, place), discovery)).collect()
}

impl Finding {
    /// Whether all its recorded steps flip on an earlier build too.
    pub fn flips_on(steps: &FlippedSteps, before: &Arc<Build>, programs: &Arc<Programs>) -> bool {
        let replay =
            || History::new(before, programs, &steps.file, &steps.recording).ok().map(|it| Arc::new(it.mismatches));
        let mismatches = before.derived(("mismatches", steps.file.clone()), replay);
        mismatches.is_some_and(|mismatches| steps.steps.iter().all(|step| mismatches.contains(step)))
    }
}

impl Saved {
    /// Replays the recording of a flipped call on a harness's build.
    pub fn flip_on(&self, harness: &Arc<Harness>, project: &Project) -> Checked<(), Finding> {
        let Some(file) = self.flipped_in() else { return Checked::NotApplicable };
        let history = match History::of_file(&project.root, file, (&harness.build, &harness.programs)) {
            Ok(history) => history,
            Err(why) => return Checked::skipped(NOT_REPLAYED, why, ""),
        };
        let (recording, changed) = (history.recording(), history.recording().changed_files(&project.root));
        let (stale, flips): (Vec<_>, Vec<_>) =
            history.flips.iter().partition(|flip| recording.is_stale(flip.step.0, &changed));
        match self.among(&harness.build, flipped_findings(&history, &flips, harness, self.discovery)) {
            Some(finding) => Checked::Violated(finding.under(&project.config)),
            None if stale.is_empty() => Checked::Held(()),
            None => Checked::skipped(NOT_REPLAYED, "its test has changed since", "run `bellwether record` again"),
        }
    }
}

/// The check that reverts now. A check that is gone has no line, so the function's name stands for it.
fn place(history: &History, flip: &Flip, harness: &Harness) -> SourceRange {
    let build = &harness.build;
    let is_own = |(source, _): &SourceRange| !build.source(*source).foreign;
    let function = || {
        let selector = history.selector_of(flip)?;
        let view = build.semantics().view(build.contract(flip.contract?));
        view.members().filter_map(|member| member.range()).filter(is_own).find_map(|(source, span)| {
            let node = build.source(source).semantics.function_at(span)?;
            let is_it = node.kind == NodeKind::Function && node.selector == Some(selector);
            is_it.then(|| (source, build.source(source).name_in(node.span, &node.name)))
        })
    };
    let contract = flip.contract.map(|id| (build.contract(id).source, build.name_span(id))).filter(is_own);
    let fuzzed = contract_place(harness);
    flip.place.or_else(function).or(contract).unwrap_or((fuzzed.source, fuzzed.span))
}

fn finding(
    history: &History,
    flips: &[&Flip],
    (harness, place): (&Arc<Harness>, SourceRange),
    discovery: Discovery,
) -> Finding {
    let (first, recording) = (flips[0], history.recording());
    let (call, test) = (history.describe(first), history.test_of(first.step));
    let title =
        if test.name.is_empty() { recording.command.clone() } else { test.name.clone() }.replace(char::is_control, " ");
    let (verb, was) = if first.failure.is_some() { ("reverts", "succeeded") } else { ("succeeds", "reverted") };
    let what = format!("`{call}` now {verb} in the recorded test \"{title}\"");

    let mut because = format!("It {was} when {} was recorded", history.file);
    because += &first.failure.as_ref().map_or(".".to_owned(), |failure| format!(", and now ends with {failure}."));
    if flips.len() > 1 {
        because += &format!(" So do {}.", counted(flips.len() as u64 - 1, "other recorded call"));
    }
    because += " If that is intended, update the test and run `bellwether record` again.";
    let steps = flips.iter().map(|flip| flip.step).collect();
    let flipped = FlippedSteps { file: history.file.clone(), recording: recording.clone(), title, steps };
    let proof = Proof::of(Grounds::Flipped(flipped))
        .assuming((!recording.is_verified).then(|| Reason::UnverifiedRecording.stated()));
    Finding::stated(harness, flipped_step(place), proof, Words { what, because }, Vec::new(), discovery)
}
