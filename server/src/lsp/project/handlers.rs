//! Applies the events of a project's builder and campaign to its results.

use super::TRICKLE_INTERVAL;
use super::{
    EARLY_TESTS_INTERVAL, FuzzedProject, FuzzingTime,
    build::{BuildFailure, Built, Compiled, Success},
    build_queue::BACKGROUND,
    event::ProjectEvent,
    measured::Measured,
    results::NotFuzzed,
    targets::TargetLines,
    timeline::Answer,
};
use crate::lsp::client::log::CLIENT_LOG;
use bellwether_diff::DiffReport;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event as Fuzzed, Remark};
use bellwether_source::{compile::CompilerEvent, project::Level};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// How long after a rebase a lens without a verdict keeps its earlier text. Heuristic.
const SETTLING: Duration = Duration::from_secs(5);

impl FuzzedProject {
    /// Handles an event from the project's threads. Returns whether the displayed results may have changed.
    pub(in crate::lsp) fn handle(&mut self, event: ProjectEvent, now: Instant) -> bool {
        match event {
            ProjectEvent::Built(built) => self.built(*built, now),
            ProjectEvent::Replayed { generation, findings, harnesses, measured } => {
                if generation == self.generation {
                    self.results_mut().set_fuzzed(harnesses);
                }
                self.replayed(generation, findings, *measured, now);
                // Run the shared records that arrived during the rebase.
                self.receive();
            }
            ProjectEvent::Compiler(event) => {
                match event {
                    CompilerEvent::Compiling(files) => self.compiling = Some(files),
                    _ => self.queue.ask(BACKGROUND, now),
                }
                return false;
            }
            ProjectEvent::Comparing { build, baseline } => {
                if self.results.compiled.as_ref().is_some_and(|compiled| compiled.build.id == build) {
                    self.results_mut().behaviour = baseline.map(|name| Arc::new((name, DiffReport::default())));
                    self.results_mut().earlier_behaviour = None;
                    if self.results.behaviour.is_none() {
                        self.acceptances.update(&[], now);
                    }
                    self.update_behaviour();
                }
            }
            ProjectEvent::Accepted(sources) => {
                self.accepted = sources;
                self.update_behaviour();
            }
            ProjectEvent::StaleAcceptances(stale) => self.results_mut().stale_acceptances = stale.into(),
            ProjectEvent::NewFiles(files) => self.results_mut().new_files = files.into(),
            ProjectEvent::BehaviourChanged => self.update_behaviour(),
            ProjectEvent::ReplayedOnBaseline { generation, replays } => {
                if generation == self.generation {
                    for replay in &replays {
                        self.results_mut().replayed_on_baseline(&replay.finding, replay.fails_on_baseline);
                    }
                }
                if self.baseline_replays.finish() {
                    self.replay_on_baseline();
                }
                return replays.iter().any(|replay| replay.fails_on_baseline);
            }
            ProjectEvent::Mutated(mutated) if mutated.is_current() => {
                self.mutation.finish();
                let mutants =
                    mutated.results.into_iter().flat_map(|result| result.mutants).map(|it| (it.0.id.clone(), it));
                Arc::make_mut(&mut self.results_mut().mutants).extend(mutants);
            }
            ProjectEvent::Mutated(_) => return false,
            ProjectEvent::FilesChanged => self.changed("a file changed on disk", now),
            ProjectEvent::BuilderIdle => self.builder_idle(now),
            ProjectEvent::Fuzzed(event) => return self.fuzzed(event, now),
        }
        true
    }

    fn built(&mut self, built: Built, now: Instant) {
        self.queue.built();
        (self.compiling, self.in_background) = (None, None);
        let place = self.extent.path().display();
        match built.outcome {
            Ok(success) => {
                let (contracts, generation) = (success.compiled.build.contracts.len(), built.generation);
                let later = success.compiled.build.later.len();
                tracing::info!(project = %place, generation, contracts, later, changed = success.rebases, cpu = ?built.cpu, took = ?built.took, "compiled");
                self.succeeded(success, generation, now);
            }
            Err(failure) => {
                match &failure {
                    BuildFailure::Superseded => return tracing::debug!(project = %place, "superseded"),
                    BuildFailure::Project(error) => tracing::warn!("{error}"),
                    BuildFailure::Panic(words) => {
                        tracing::error!("internal error: compiling {place} panicked: {words}");
                    }
                }
                self.results_mut().failed(failure);
            }
        }
    }

    fn succeeded(&mut self, success: Success, generation: u64, now: Instant) {
        let Success { compiled, campaign, rebases, in_background } = success;
        self.in_background = in_background;
        self.timeline.built(&compiled.build, rebases);
        let results = Arc::make_mut(&mut self.results);
        log_notes(self.extent.path().display(), results.compiled.as_deref(), &compiled);
        if campaign.is_none() {
            results.forget_campaign();
            self.is_rebasing = false;
            self.throughput = None;
            (self.targets, self.targets_version) = (TargetLines::default(), None);
        }
        if rebases {
            self.generation = generation;
            (self.quiet, self.is_rebasing) = (false, true);
            self.early_tests_at = self.campaign.is_none().then(|| now + EARLY_TESTS_INTERVAL);
            results.turn();
            self.budget = FuzzingTime::Unlimited;
        } else if results.compiled.as_ref().is_some_and(|before| budget(before) != budget(&compiled)) {
            self.budget = FuzzingTime::of(budget(&compiled), now);
        }
        self.mutation.rebase(&compiled.build, &mut results.mutants);
        self.results_mut().built(Arc::new(compiled));
        self.campaign = campaign;
        (self.halted, self.focus) = (None, None);
        if !rebases && self.quiet {
            self.update_remarks();
        }
    }

    fn replayed(&mut self, generation: u64, findings: Vec<Arc<Finding>>, measured: Measured, now: Instant) {
        if generation == self.generation {
            // The list may have a finding whose own event is still on its way.
            findings
                .iter()
                .filter(|finding| self.results.is_new(finding))
                .for_each(|finding| self.timeline.found(finding));
            self.results_mut().replayed(findings);
            self.early_tests_at = None;
            self.budget = FuzzingTime::of(self.results.compiled.as_deref().map_or(0, budget), now);
            (self.throughput, self.settles_at) = (None, now + SETTLING);
            (self.targets_version, self.is_rebasing) = (None, false);
            self.update_unreplayed();
            self.timeline.answered(Answer::Build, |_| false);
            self.take_measurement(Some(measured), now);
            self.mark_current();
        }
    }

    fn builder_idle(&mut self, now: Instant) {
        self.queue.done();
        self.early_tests_at = None;
        self.timeline.builder_idle(now);
        self.mark_current();
        self.confirm_findings(now);
        if self.quiet || self.budget == FuzzingTime::Spent {
            // The search may have ended while the builder was busy.
            self.measure(now);
            self.update_remarks();
        }
    }

    /// Marks the results as current, unless another build is pending.
    fn mark_current(&mut self) {
        let is_current = !self.queue.has_edit() && !self.is_rebasing && self.results.failure.is_none();
        if is_current && self.results.measured().1 {
            self.results_mut().set_stale(false);
        }
    }

    fn fuzzed(&mut self, event: Fuzzed, now: Instant) -> bool {
        let place = self.extent.path().display();
        match event {
            Fuzzed::Found { generation, finding } if generation == self.generation => {
                tracing::info!(id = finding.id, "{}:{}: {}", finding.file, finding.lines.line, finding.message);
                if self.results.is_new(&finding) {
                    self.timeline.found(&finding);
                }
                // Findings that are shown already are published together, at the end of the rebase.
                let is_shown = self.results_mut().found(finding);
                self.replay_on_baseline();
                self.update_unreplayed();
                self.confirm_findings(now);
                return !(is_shown && self.is_rebasing);
            }
            Fuzzed::Shrunk { generation, finding } if generation == self.generation => {
                tracing::info!(id = finding.id, "shrunk: {}", finding.message);
                self.results_mut().shrunk(finding);
                return true;
            }
            Fuzzed::Fixed { generation, id } if generation == self.generation => {
                tracing::info!(id, "no longer fails");
                return self.results_mut().fixed(&id) | self.update_unreplayed();
            }
            Fuzzed::Undeployable { generation, harness, why } if generation == self.generation => {
                self.leave_out(NotFuzzed { build: harness.build.clone(), contract: harness.contract, why });
                return true;
            }
            Fuzzed::Worldless { generation, build, contract, why } if generation == self.generation => {
                self.leave_out(NotFuzzed { build, contract, why });
                return true;
            }
            Fuzzed::Oversized { generation, harness, what } if generation == self.generation => {
                let contract = &harness.compiled().name;
                tracing::info!(target: CLIENT_LOG, "{contract} is fuzzed, but cannot be deployed on a chain: {what}");
            }
            Fuzzed::Panicked { contract, report, .. } => {
                tracing::error!("internal error: fuzzing {contract} of {place} panicked: {report}");
            }
            Fuzzed::Quiet { generation } if generation == self.generation => {
                tracing::info!(project = %place, "quiet");
                self.quiet = true;
                self.trickles_at = Some(now + TRICKLE_INTERVAL);
                // The results are final. A campaign cannot be queried while it is being rebased.
                let mut changed = self.shows_targets;
                if !self.queue.busy() {
                    self.measure(now);
                    changed |= self.update_remarks();
                }
                return changed;
            }
            // Events from an older generation.
            Fuzzed::Found { .. }
            | Fuzzed::Shrunk { .. }
            | Fuzzed::Fixed { .. }
            | Fuzzed::Undeployable { .. }
            | Fuzzed::Worldless { .. }
            | Fuzzed::Oversized { .. }
            | Fuzzed::Quiet { .. } => {}
        }
        false
    }

    /// Updates the unused suppressions, notes and hints. Returns whether they changed.
    fn update_remarks(&mut self) -> bool {
        let idle = self.campaign.as_ref().map(|campaign| campaign.idle_ignores()).unwrap_or_default();
        let remarks = Vec::from_iter(self.campaign.iter().flat_map(|campaign| {
            let hints = campaign.hints().into_iter().map(|hint| (hint, Level::Hint));
            campaign.remarks().into_iter().map(|remark| (remark, Level::Information)).chain(hints)
        }));
        let are_others = self.results_mut().set_remarks(remarks) | self.update_unreplayed();
        self.results_mut().set_unused_suppressions(idle) || are_others
    }

    /// Updates the findings whose replay was inconclusive. Returns whether they changed.
    fn update_unreplayed(&mut self) -> bool {
        let Some(campaign) = self.campaign.as_ref().filter(|_| !self.is_rebasing) else { return false };
        let shown = Vec::from_iter(campaign.unreplayed().into_iter().map(|it| {
            (Remark { path: it.path, file: it.file, line: it.line, message: it.skip.to_string() }, it.level)
        }));
        self.results_mut().set_unreplayed(shown)
    }

    /// Requests a build if a finding needs a via-IR build that was not ordered yet.
    fn confirm_findings(&mut self, now: Instant) {
        if self.in_background.is_none()
            && !self.queue.busy()
            && !self.results.awaiting_via_ir().is_subset(&self.to_confirm)
        {
            self.queue.ask(BACKGROUND, now);
        }
    }

    /// Records and logs that a contract is not fuzzed.
    fn leave_out(&mut self, left_out: NotFuzzed) {
        tracing::info!(target: CLIENT_LOG, "{left_out}");
        self.results_mut().leave_out(left_out);
    }
}

/// Seconds of fuzzing after a save, 0 for no limit.
fn budget(compiled: &Compiled) -> u64 {
    compiled.project.config.budget_seconds.unwrap_or(0)
}

/// Logs a build's skipped files and notes, unless they are unchanged since the previous build.
fn log_notes(place: std::path::Display<'_>, before: Option<&Compiled>, compiled: &Compiled) {
    let (reasons, notes) = (&compiled.build.left_out, &compiled.build.notes);
    if before.is_some_and(|before| (&before.build.left_out, &before.build.notes) == (reasons, notes)) {
        return;
    }
    for reason in reasons {
        // A reason with a location also appears as a diagnostic. Other reasons appear only here, so log them as errors.
        if reason.file == compiled.project.root {
            tracing::error!("{place}: {}", reason.message);
        } else {
            tracing::info!("{place}: {}", reason.message);
        }
    }
    notes.iter().for_each(|note| tracing::info!("{place}: {note}"));
}
