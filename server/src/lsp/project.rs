//! A [`FuzzedProject`] is one project with its builder, its campaign, and the results of both. It coalesces requests for builds
//! (`build_queue.rs`) and drops results of older generations. How results are shown is decided elsewhere.

mod accepted;
mod baseline_replays;
pub(super) mod build;
mod build_queue;
pub(super) mod builder;
mod comparer;
pub(super) mod event;
mod handlers;
mod learner;
pub(super) mod measured;
pub(super) mod mutation;
pub(super) mod results;
mod settled;
mod stamps;
pub(super) mod targets;
pub(super) mod test_obstacle;
pub(super) mod test_states;
mod test_verifier;
mod timeline;
mod typed_ignores;
mod typing;

use super::client::{settings::ClientSettings, status::Counts};
use super::{
    acceptances::{AcceptanceOrder, AcceptedEdit},
    documents::Documents,
};
use crate::baseline::Texts;
use baseline_replays::BaselineReplays;
use bellwether_campaign::{Campaign, Focus};
use bellwether_diff::Edit;
use bellwether_source::{
    compile::{Build, ContractId, Unsaved},
    project::{Config, Run},
};
use bellwether_world::harness::HarnessKind;
use build::{BuildOrder, Extent};
use build_queue::{BACKGROUND, BuildQueue};
use builder::Builder;
use event::{ProjectEvent, ProjectId};
use measured::Measured;
use mutation::{MutationQueue, Scope};
use results::Results;
use settled::SearchProgress;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
    thread::JoinHandle,
    time::{Duration, Instant},
};
use targets::TargetLines;
use test_obstacle::Obstacle;
use timeline::{Answer, Timeline};

/// The reason for a build triggered by a settings change.
pub(super) const SETTINGS_CHANGED: &str = "the settings changed";

/// The minimum interval between measurements, and its minimum ratio to the duration of one. Requests wait for them.
const MEASURE_INTERVAL: Duration = Duration::from_secs(1);
const MEASURE_RATIO: u32 = 10;
/// The minimum interval between readings of the tests, while the first worlds are planned.
const EARLY_TESTS_INTERVAL: Duration = Duration::from_millis(500);

/// The rest between two bursts of the search. Heuristic: a burst of a second then takes 3 % of a core.
const TRICKLE_INTERVAL: Duration = Duration::from_secs(30);

/// One project.
#[derive(Debug)]
pub(super) struct FuzzedProject {
    id: ProjectId,
    extent: Extent,
    /// The folder that trust applies to.
    pub(super) workspace: PathBuf,
    trusted: bool,
    builder: Builder,
    queue: BuildQueue,
    mutation: MutationQueue,
    baseline_replays: BaselineReplays,
    timeline: Timeline,
    /// Descriptions of the foreground and background compilations.
    compiling: Option<String>,
    in_background: Option<String>,
    /// The files for which a via-IR build was last requested, to confirm findings.
    to_confirm: BTreeSet<String>,
    /// Shared with the views that requests read.
    results: Arc<Results>,
    campaign: Option<Arc<Campaign>>,
    /// The generation of the build being fuzzed. Results from other generations are stale.
    generation: u64,
    quiet: bool,
    /// When a resting search gets its next burst.
    trickles_at: Option<Instant>,
    /// Whether, in manual mode, fuzzing was requested since the last save.
    asked: bool,
    /// Whether the next build starts without corpus and findings.
    forgets: bool,
    /// Whether the next build becomes the baseline.
    accepts: Option<bool>,
    /// The sources whose hints the user has accepted.
    accepted: Option<Arc<Texts>>,
    acceptances: AcceptanceOrder,
    budget: FuzzingTime,
    /// The pause state last sent to the campaign.
    halted: Option<bool>,
    focus: Option<Focus>,
    open: Option<PathBuf>,
    /// The file that was open when the last build was ordered.
    ordered_open: Option<PathBuf>,
    throughput: Option<Throughput>,
    targets: TargetLines,
    /// The campaign's version number for `targets`.
    targets_version: Option<u64>,
    shows_targets: bool,
    /// The last parseable text of each file with unsaved edits.
    unsaved: Unsaved,
    /// Whether the rebase onto the last build is unfinished.
    is_rebasing: bool,
    /// During the first rebase, when to read the verdicts of the tests that already run.
    early_tests_at: Option<Instant>,
    /// The time from which lenses no longer show the verdicts of earlier builds.
    settles_at: Instant,
}

/// The speed of a campaign.
#[derive(Debug, Clone, Copy)]
pub(super) struct Throughput {
    /// The time of the measurement.
    pub(super) at: Instant,
    /// Whether any contract, which may be a test, has been deployed or given up.
    pub(super) has_begun: bool,
    /// The number of production contracts that are fuzzed.
    pub(super) contracts: usize,
    /// The number of those that could not be fuzzed.
    pub(super) not_fuzzed: usize,
    /// Transactions a second.
    pub(super) per_second: u64,
    executions: u64,
    /// How long the measurement kept the event loop busy.
    took: Duration,
}

/// The time budget for fuzzing after a save.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FuzzingTime {
    Unlimited,
    Until(Instant),
    Spent,
}

impl FuzzingTime {
    fn of(seconds: u64, now: Instant) -> Self {
        if seconds == 0 { Self::Unlimited } else { Self::Until(now + Duration::from_secs(seconds)) }
    }
}

/// The file and the name by which the user knows a contract; `None` for test code.
fn production_name(build: &Build, contract: ContractId) -> Option<(&str, &str)> {
    let is_test =
        HarnessKind::of(build, contract) == HarnessKind::Test || build.source(build.shown_at(contract).0).is_test;
    (!is_test).then(|| build.shown_name(contract))
}

impl FuzzedProject {
    /// A project without results.
    pub(super) fn new(id: ProjectId, extent: Extent, workspace: PathBuf, trusted: bool, builder: Builder) -> Self {
        Self {
            id,
            results: Arc::new(Results::new(extent.path().to_owned())),
            extent,
            workspace,
            trusted,
            timeline: Timeline::new(builder.clock.clone()),
            builder,
            queue: BuildQueue::default(),
            mutation: MutationQueue::default(),
            baseline_replays: BaselineReplays::default(),
            compiling: None,
            in_background: None,
            to_confirm: BTreeSet::new(),
            acceptances: AcceptanceOrder::default(),
            campaign: None,
            generation: 0,
            quiet: true,
            trickles_at: None,
            asked: false,
            forgets: false,
            accepts: None,
            accepted: None,
            budget: FuzzingTime::Unlimited,
            halted: None,
            focus: None,
            open: None,
            ordered_open: None,
            throughput: None,
            targets: TargetLines::default(),
            targets_version: None,
            shows_targets: false,
            unsaved: Unsaved::new(),
            is_rebasing: false,
            early_tests_at: None,
            settles_at: Instant::now(),
        }
    }

    /// The project's folder or single file.
    pub(super) fn path(&self) -> &Path {
        self.extent.path()
    }

    /// Whether the project has this extent.
    pub(super) fn is(&self, extent: &Extent) -> bool {
        self.extent == *extent
    }

    /// The project's results.
    pub(super) fn results(&self) -> &Arc<Results> {
        &self.results
    }

    /// Applies the ignore comments of open documents. Returns whether that hides or shows a finding.
    pub(super) fn apply_typed_ignores(&mut self, documents: &Documents) -> bool {
        let typed = typed_ignores::typed_ignores(&self.results, documents);
        let changed = typed != self.results.typed_ignores;
        if changed {
            self.results_mut().typed_ignores = typed;
        }
        changed
    }

    fn config(&self) -> Option<&Config> {
        self.results.compiled.as_ref().map(|compiled| &compiled.project.config)
    }

    /// Mutable access to the results, copy-on-write if a view holds them.
    fn results_mut(&mut self) -> &mut Results {
        let results = Arc::make_mut(&mut self.results);
        results.test_summary.take();
        results
    }

    /// Requests a build, which is queued if another build is running.
    pub(super) fn request(&mut self, reason: &'static str, settings: &ClientSettings, paused: bool) {
        let now = Instant::now();
        self.changed(reason, now);
        self.order(settings, paused, now);
        if self.queue.has_pending() {
            self.builder.mark_stale();
        }
    }

    /// Queues a build for changed inputs. The results are stale until it is fuzzed.
    fn changed(&mut self, reason: &'static str, now: Instant) {
        self.queue.ask(reason, now);
        self.timeline.saved(now);
        self.results_mut().set_stale(true);
        self.mutation.interrupt();
    }

    /// Queues mutation testing of a file or a function.
    pub(super) fn ask_to_mutate(&mut self, scope: Scope) {
        self.mutation.ask(scope);
    }

    /// Whether the user waits for mutation testing.
    pub(super) fn is_mutating(&self) -> bool {
        self.mutation.is_awaited()
    }

    /// Starts mutation testing if some is due and no build is. Edited functions wait until fuzzing is idle.
    pub(super) fn mutate(&mut self, paused: bool) {
        let is_built = !self.queue.busy() && !self.queue.has_pending();
        let Some(compiled) = self.results.compiled.as_ref().filter(|_| is_built) else { return };
        let is_resting = !paused && !self.is_active() && !self.waits_to_be_asked();
        let is_idle = is_resting && compiled.project.config.mutate_when_idle == Some(true);
        let edits = self.results.behaviour.iter().filter(|_| is_idle).flat_map(|it| &it.1.edits).map(|it| &it.edit);
        let edited = edits.filter(|edit| !edit.function.is_empty());
        let edited = edited.map(|it| Scope { file: it.source.path.clone(), function: Some(it.function.clone()) });
        let events = self.builder.events.clone();
        self.mutation.advance(edited, is_resting, (compiled, &self.workspace), move |it| {
            events.emit(ProjectEvent::Mutated(Box::new(it)));
        });
    }

    /// Starts the pending build if it is due.
    pub(super) fn order(&mut self, settings: &ClientSettings, paused: bool, now: Instant) {
        if let Some((generation, reason)) = self.queue.begin(now) {
            self.timeline.ordered(now);
            self.results_mut().is_calm_by_default = settings.calm_by_default;
            // A manual request to fuzz does not outlive an edit.
            self.asked &= reason == SETTINGS_CHANGED || reason == BACKGROUND;
            self.to_confirm = self.results.awaiting_via_ir();
            let to_confirm = self.to_confirm.clone();
            let (forget, accept) = (std::mem::take(&mut self.forgets), self.accepts.take());
            let (settings, trusted) = (settings.at(self.path()), self.trusted);
            let (open, unsaved) = (self.open.clone(), self.unsaved.clone());
            self.ordered_open.clone_from(&open);
            self.builder.order(BuildOrder {
                generation,
                settings,
                trusted,
                paused,
                forget,
                accept,
                open,
                to_confirm,
                unsaved,
            });
        }
    }

    /// Sets whether the workspace is trusted, for later builds. Returns whether that changed.
    pub(super) fn set_trusted(&mut self, trusted: bool) -> bool {
        std::mem::replace(&mut self.trusted, trusted) != trusted
    }

    /// Whether the project may be waiting for a compiler download.
    pub(super) fn awaits_compiler(&self) -> bool {
        self.queue.busy() || self.results.awaits_compiler()
    }

    /// The time at which the requested build starts.
    pub(super) fn ordered_at(&self) -> Option<Instant> {
        self.queue.due()
    }

    /// A status message that describes the current compilation.
    pub(super) fn compiling(&self) -> Option<String> {
        let in_background = self.in_background.as_ref().map(|files| format!("compiling {files} in the background"));
        self.compiling.as_ref().map(|files| format!("compiling {files}")).or(in_background)
    }

    /// Whether this file is an input of the build.
    pub(super) fn builds(&self, path: &Path) -> bool {
        self.path() == path || self.results.has_source(path)
    }

    /// Whether the build has a source under this folder.
    pub(super) fn builds_below(&self, folder: &Path) -> bool {
        self.results.has_source_below(folder)
    }

    /// Runs the records that other machines shared, even on idle contracts.
    pub(super) fn receive(&self) {
        if let Some(campaign) = &self.campaign {
            campaign.receive();
        }
    }

    /// Starts fuzzing in manual mode.
    pub(super) fn ask_to_fuzz(&mut self) {
        self.asked = true;
    }

    /// Makes the next build start without corpus and findings.
    pub(super) fn forget(&mut self) {
        self.forgets = true;
    }

    /// Accepts the hints of all edits in the next build or, if `accepts` is false, undoes that.
    pub(super) fn accept_behaviour(&mut self, accepts: bool) {
        self.accepts = Some(accepts);
    }

    /// Whether the user has accepted the hints of a build.
    pub(super) fn has_accepted_behaviour(&self) -> bool {
        self.accepted.is_some()
    }

    /// The edit that a comment has accepted last.
    pub(super) fn last_accepted_edit(&self) -> Option<&AcceptedEdit> {
        self.acceptances.last()
    }

    /// Refreshes the behaviour diff report, if a diff is running for this build.
    fn update_behaviour(&mut self) {
        if let (Some(campaign), Some((baseline, _))) = (&self.campaign, self.results.behaviour.as_deref()) {
            let mut report = campaign.diff_report();
            if let Some(sources) = &self.accepted {
                let is_accepted =
                    |edit: &Edit| sources.get(&edit.source.path).is_some_and(|text| edit.is_same_in(text));
                report.accept_hints(is_accepted, "accepted with all edits");
            }
            self.acceptances.update(&report.acceptances.live, Instant::now());
            self.results_mut().behaviour = Some(Arc::new((baseline.clone(), report)));
        }
        self.replay_on_baseline();
    }

    fn replay_on_baseline(&mut self) {
        let Some(campaign) = &self.campaign else { return };
        if self.results.behaviour.is_none() {
            return;
        }
        let findings = self.results.unreplayed_on_baseline();
        self.baseline_replays.start(campaign, findings, self.generation, self.builder.events.clone());
    }

    /// Pauses or resumes the campaign, depending on `paused`, manual mode and the time budget. Returns whether the reason has changed.
    pub(super) fn set_paused(&mut self, paused: bool) -> bool {
        let out_of_time = (self.budget == FuzzingTime::Spent).then_some(Obstacle::OutOfTime);
        let halt = (paused || self.waits_to_be_asked()).then_some(Obstacle::Paused).or(out_of_time);
        let (halted, has_changed) = (halt.is_some(), halt != self.results.halt);
        if has_changed {
            self.results_mut().halt = halt;
        }
        if let Some(campaign) = self.campaign.as_ref().filter(|_| self.halted != Some(halted)) {
            campaign.set_paused(halted);
            self.halted = Some(halted);
        }
        has_changed
    }

    /// Passes the user's active files to the campaign. An open file that is queued for background compilation is
    /// compiled immediately.
    pub(super) fn focus(&mut self, focus: &Focus, now: Instant) {
        self.open.clone_from(&focus.looked);
        let waits = |file: &Path| {
            self.results
                .compiled
                .as_ref()
                .is_some_and(|compiled| compiled.build.later.contains(&compiled.project.relative(file)))
        };
        if self.open != self.ordered_open && !self.queue.has_pending() && focus.looked.as_deref().is_some_and(waits) {
            self.queue.ask(BACKGROUND, now);
        }
        if let Some(campaign) = self.campaign.as_ref().filter(|_| self.focus.as_ref() != Some(focus)) {
            campaign.focus(focus.clone());
            let name = |path: &Option<PathBuf>| {
                path.as_deref()
                    .and_then(Path::file_name)
                    .map_or_else(|| "-".into(), |name| name.to_string_lossy().into_owned())
            };
            tracing::debug!(looked = name(&focus.looked), changed = name(&focus.changed), "focus");
            self.focus = Some(focus.clone());
        }
    }

    /// Whether fuzzing pauses while the machine is on battery.
    pub(super) fn pauses_on_battery(&self) -> bool {
        self.config().is_some_and(|config| config.pause_on_battery == Some(true))
    }

    /// Shows or hides targets from now on.
    pub(super) fn show_targets(&mut self, shows: bool) {
        self.shows_targets = shows;
    }

    /// The targets, if they are shown.
    pub(super) fn shown_targets(&self) -> Option<&TargetLines> {
        self.shows_targets.then_some(&self.targets)
    }

    /// The number of targets by outcome.
    pub(super) fn target_counts(&self) -> Option<Counts> {
        self.targets.counts()
    }

    /// Whether the fuzzing time after this save has just been used up. The results are then final.
    pub(super) fn spend(&mut self, now: Instant) -> bool {
        let over = matches!(self.budget, FuzzingTime::Until(end) if now >= end);
        if over {
            self.budget = FuzzingTime::Spent;
            // A campaign cannot be queried while it is being rebased.
            if !self.queue.busy() {
                self.measure(now);
            }
        }
        over
    }

    /// The time at which the fuzzing time after this save is used up.
    pub(super) fn spent_at(&self) -> Option<Instant> {
        match self.budget {
            FuzzingTime::Until(end) => Some(end),
            FuzzingTime::Unlimited | FuzzingTime::Spent => None,
        }
    }

    /// Whether a build is being made and its result is not known yet.
    pub(super) fn is_compiling(&self) -> bool {
        let is_incomplete = self.results.awaits_compiler() || self.in_background.is_some();
        self.queue.compiling() || self.queue.has_pending() || is_incomplete && !self.is_active()
    }

    /// Whether the search has ended before the builder, so that its results are not shown yet.
    pub(super) fn awaits_results(&self) -> bool {
        self.quiet && self.queue.busy()
    }

    /// Whether the build is done and its contracts are being deployed.
    pub(super) fn is_deploying(&self) -> bool {
        self.is_rebasing && self.queue.busy()
    }

    /// Whether the project has fuzzing left to do, regardless of any pause.
    pub(super) fn is_active(&self) -> bool {
        self.campaign.is_some() && !self.quiet && self.budget != FuzzingTime::Spent && !self.waits_to_be_asked()
    }

    /// The time of the next burst of a resting search.
    pub(super) fn trickles_at(&self) -> Option<Instant> {
        self.trickles_at.filter(|_| self.quiet && self.halted == Some(false))
    }

    /// Starts the burst that is due, or skips it on battery.
    pub(super) fn trickle(&mut self, is_on_battery: bool, now: Instant) {
        self.trickles_at = is_on_battery.then(|| now + TRICKLE_INTERVAL);
        if let Some(campaign) = self.campaign.as_ref().filter(|_| !is_on_battery) {
            campaign.trickle();
        }
    }

    /// Frees the memory that only makes an undo faster.
    pub(super) fn drop_previous_build(&self) {
        self.campaign.iter().for_each(|campaign| campaign.drop_retired());
    }

    /// Whether fuzzing waits for a request.
    pub(super) fn waits_to_be_asked(&self) -> bool {
        self.config().and_then(|config| config.run) == Some(Run::Manual) && !self.asked
    }

    /// Measures the speed since the last call.
    pub(super) fn measure(&mut self, now: Instant) {
        if self.early_tests_at.is_some() { self.measure_early_tests(now) } else { self.take_measurement(None, now) }
    }

    /// Shows the verdicts of tests, which do not depend on the worlds that are still planned.
    fn measure_early_tests(&mut self, now: Instant) {
        let measured = self.campaign.as_deref().map(Measured::of_tests).unwrap_or_default();
        self.early_tests_at = Some(now + EARLY_TESTS_INTERVAL.max(now.elapsed() * MEASURE_RATIO));
        if measured.counts.all() > 0 && !self.queue.has_edit() {
            self.results_mut().set_measured(measured);
            self.results_mut().set_stale(false);
        }
    }

    /// Like `measure`. The builder supplies the first measurement of a build, which takes longest.
    fn take_measurement(&mut self, measured: Option<Measured>, now: Instant) {
        let Some(campaign) = &self.campaign else {
            self.throughput = None;
            return;
        };
        let (started, progress) = (Instant::now(), campaign.progress());
        let executions: u64 = progress.iter().map(|contract| contract.executions).sum();
        let (last, since) =
            self.throughput.map_or((executions, now), |throughput| (throughput.executions, throughput.at));
        let seconds = now.duration_since(since).as_secs_f64();
        let per_second = if seconds > 0.0 { (executions.saturating_sub(last) as f64 / seconds) as u64 } else { 0 };
        let has_begun = progress.len() + self.results.not_fuzzed().len() > 0;
        let sessions = |is_given_up: bool| {
            let chosen = progress.iter().filter(move |it| it.given_up.is_some() == is_given_up);
            chosen.filter_map(|it| production_name(&it.harness.build, it.harness.contract))
        };
        let fuzzed = BTreeSet::from_iter(sessions(false));
        let left_out = self.results.not_fuzzed().filter_map(|it| production_name(&it.build, it.contract));
        let (contracts, not_fuzzed) =
            (fuzzed.len(), (&BTreeSet::from_iter(left_out.chain(sessions(true))) - &fuzzed).len());
        let measured = measured.unwrap_or_else(|| Measured::of(campaign));
        let took = started.elapsed();
        self.throughput = Some(Throughput { at: now, has_begun, contracts, not_fuzzed, per_second, executions, took });
        if !self.is_rebasing && measured.counts.all() > 0 && measured.counts.pending == 0 {
            self.timeline.answered(Answer::Tests, |_| true);
        }
        if !self.is_rebasing && campaign.usage().has_edit() && !campaign.is_searching_edit() {
            self.timeline.answered(Answer::Search, |_| true);
        }
        let is_searching_edit = self.is_rebasing || campaign.is_searching_edit();
        let is_over = !self.is_rebasing && !self.is_active();
        let searched = campaign.searched_contracts();
        self.results_mut().set_measured(measured);
        self.results_mut().set_progress(&SearchProgress { is_over, is_searching_edit, searched });
        if !self.is_rebasing && (!self.is_active() || self.settles_at <= now) {
            self.results_mut().settle();
        }
        self.update_behaviour();
        self.look_at_targets();
    }

    /// Updates the outcomes of targets.
    fn look_at_targets(&mut self) {
        let Some(campaign) = &self.campaign else { return };
        let version = Some(campaign.targets_version());
        if self.targets_version != version {
            self.targets = TargetLines::of(&campaign.reaching_edits());
            self.targets_version = version;
        }
    }

    /// The time of the next measurement; `None` during a later rebase, when the campaign cannot be queried.
    pub(super) fn measured_again_at(&self) -> Option<Instant> {
        if self.early_tests_at.is_some() {
            return self.early_tests_at;
        }
        let measurable = self.is_active() && !self.queue.busy();
        measurable.then(|| self.throughput.map(|it| it.at + MEASURE_INTERVAL.max(it.took * MEASURE_RATIO)))?
    }

    /// The last measured speed.
    pub(super) fn throughput(&self) -> Option<Throughput> {
        self.throughput
    }

    /// Stops the campaign immediately. Returns the builder's join handle; the builder exits after its current work.
    pub(super) fn close(self) -> JoinHandle<()> {
        tracing::debug!(project = self.id.0, "closed");
        if let Some(campaign) = &self.campaign {
            campaign.set_paused(true);
        }
        self.builder.dismiss()
    }
}
