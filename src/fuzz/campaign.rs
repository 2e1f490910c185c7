//! The released [`Campaign`].

use crate::{
    compile::Build,
    convert::{IntoReleased, ToEngine},
    diff::DiffReport,
    finding::Finding,
    fuzz::{BranchSurveys, EventSink, Focus, IdleIgnore, Options, Pool, Progress, Remark, Survey, TargetReport},
    harness::Harness,
    project::Config,
};
use bellwether_campaign as engine;
use std::sync::Arc;

/// All sessions of a project, and their queue in a pool.
#[derive(Debug)]
pub struct Campaign {
    pub(crate) engine: engine::Campaign,
}

impl Campaign {
    /// Starts a campaign with a pool of its own, whose threads are idle until the first build.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn start(options: Options, listener: EventSink) -> std::io::Result<Self> {
        engine::Campaign::start(options.to_engine(), listener.to_engine()).into_released()
    }

    /// Starts a campaign in an existing pool, which grows to at least `options.workers` threads.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn start_in(pool: &Pool, options: Options, listener: EventSink) -> std::io::Result<Self> {
        engine::Campaign::start_in(pool, options.to_engine(), listener.to_engine()).into_released()
    }

    /// Whether [`Campaign::configure`] is not enough, because an oracle was enabled or the world settings changed.
    pub fn needs_rebase(before: &Config, after: &Config) -> bool {
        engine::Campaign::needs_rebase(before, after)
    }

    /// Compares the behaviour of `build` with `baseline`, until the next rebase or call. Finds nothing unless the campaign was last
    /// rebased to `build`. `on_change` is called on any thread for each new or shrunk change, and must not block.
    pub fn compare(&self, baseline: Arc<Build>, build: &Arc<Build>, on_change: impl Fn() + Send + Sync + 'static) {
        self.engine.compare(baseline, build, on_change);
    }

    /// Ends the comparison.
    pub fn stop_comparing(&self) {
        self.engine.stop_comparing();
    }

    /// The results of the last comparison so far.
    pub fn diff_report(&self) -> DiffReport {
        self.engine.diff_report().into_released()
    }

    /// The branch coverage of all code that the sessions on this build may run.
    pub fn branches(&self, build: &Arc<Build>) -> BranchSurveys {
        self.engine.branches(build)
    }

    /// The current options.
    pub fn options(&self) -> Options {
        self.engine.options().into_released()
    }

    /// Sets the number of threads that this campaign requests, at least one. The pool's size is the largest request of
    /// its campaigns. Fuzzers keep their state.
    ///
    /// # Errors
    ///
    /// If the system cannot start a thread.
    pub fn set_workers(&self, workers: usize) -> std::io::Result<()> {
        self.engine.set_workers(workers)
    }

    /// Wakes idle sessions that have received sequences from other machines. Active sessions poll for them anyway.
    pub fn receive(&self) {
        self.engine.receive();
    }

    /// Sets the RNG seed. Takes effect at the next rebase, which may be to the current build.
    pub fn set_seed(&self, seed: u64) {
        self.engine.set_seed(seed);
    }

    /// Applies a configuration's severity levels, production contracts and memory limit without interrupting fuzzing.
    /// Other settings take effect with the next build. So does enabling an oracle, which needs a corpus replay: see
    /// [`Campaign::needs_rebase`].
    pub fn configure(&self, config: &Config) {
        self.engine.configure(config);
    }

    /// Gives most of the search to the contracts that the user works on, from the next slice on, for all builds. It does not wait for
    /// a rebase.
    pub fn focus(&self, focus: Focus) {
        self.engine.focus(focus);
    }

    /// Pauses or resumes fuzzing, at the next transaction. A pause also writes the corpus store, since the process may end
    /// soon.
    pub fn set_paused(&self, paused: bool) {
        self.engine.set_paused(paused);
    }

    /// Ends fuzzing regardless of the remaining budget. Findings are still shrunk, under the same limit as when the
    /// budget runs out; then `Event::Quiet` is sent.
    pub fn end(&self) {
        self.engine.end();
    }

    /// Pauses and waits until nothing runs; findings that were being confirmed have been reported by then.
    pub fn pause_and_wait(&self) {
        self.engine.pause_and_wait();
    }

    /// The progress of each contract, ordered by key. Contracts with nothing to run are left out.
    pub fn progress(&self) -> Vec<Progress> {
        self.engine.progress().into_released()
    }

    /// The coverage summary of the contracts of [`Campaign::progress`].
    pub fn survey(&self) -> Survey {
        self.engine.survey().into_released()
    }

    /// The remarks on all contracts: diagnostics that are not findings.
    pub fn remarks(&self) -> Vec<Remark> {
        self.engine.remarks()
    }

    /// The contracts that are fuzzed, each with its world.
    pub fn harnesses(&self) -> Vec<Arc<Harness>> {
        self.engine.harnesses().into_released()
    }

    /// Deletes all sessions and findings, in memory and in the corpus store, so that the next build starts from nothing.
    /// Nothing is fuzzed until then.
    pub fn forget(&self, generation: u64) {
        self.engine.forget(generation);
    }

    /// The targets of each contract with their states, for the contracts of [`Campaign::progress`].
    pub fn reaching(&self) -> Vec<TargetReport> {
        self.engine.reaching().into_released()
    }

    /// The confirmed findings of the current build, one per location and oracle, sorted by file and line.
    pub fn findings(&self) -> Vec<Arc<Finding>> {
        self.engine.findings().into_released()
    }

    /// A number that grows whenever a target is reached or proved unreachable, within one build.
    pub fn targets_version(&self) -> u64 {
        self.engine.targets_version()
    }

    /// Stops the campaign and waits for its running tasks. Also shuts down the pool if the campaign owns it.
    pub fn stop(self) {
        self.engine.stop();
    }

    /// The suppressions that match no finding of any session, by file and line.
    pub fn idle_ignores(&self) -> Vec<IdleIgnore> {
        self.engine.idle_ignores()
    }

    /// Sets the build of the last commit as the baseline for storage layouts. With `None`, the baseline is the first
    /// build in which a contract was seen.
    pub fn set_committed(&self, committed: Option<Arc<Build>>) {
        self.engine.set_committed(committed);
    }

    /// Moves every session to a new build. Findings are replayed before this returns; those that still fail and those that are
    /// fixed have been reported by then. Only slow replays, and duplicates of a finding that still fails, come later. Contracts
    /// whose sources failed to compile keep their last session; sessions whose code did not change continue.
    pub fn rebase(&self, build: &Arc<Build>, config: &Config, generation: u64) {
        self.engine.rebase(build, config, generation);
    }
}

impl IntoReleased for engine::Campaign {
    type Released = Campaign;

    fn into_released(self) -> Campaign {
        Campaign { engine: self }
    }
}
