//! A running campaign with one worker, which tests rebase on one build after another.

use super::{
    campaign::{Events, assert_compiles, assert_ran, start},
    sandbox::Sandbox,
};
use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Options, Progress};
use bellwether_source::compile::Build;
use std::sync::Arc;

/// Transactions without new coverage after which a contract idles. Heuristic: a fiftieth of the engine's default.
pub const QUIET_AFTER: u64 = 20_000;

/// Options for one worker that idles when coverage plateaus.
pub fn until_quiet(seed: u64) -> Options {
    Options { workers: 1, seed, until_quiet: true, quiet_after: QUIET_AFTER, ..Options::default() }
}

/// A campaign that stops when nothing new is found.
pub struct Running {
    pub campaign: Campaign,
    pub events: Events,
}

impl Running {
    pub fn start(seed: u64) -> Self {
        Self::start_with(until_quiet(seed))
    }

    /// Fuzzes the sandbox as generation 1, until coverage plateaus.
    pub fn until_idle(seed: u64, sandbox: &mut Sandbox) -> Self {
        Self::until_plateau(QUIET_AFTER, seed, sandbox)
    }

    /// The same with a plateau of this many transactions.
    pub fn until_plateau(quiet_after: u64, seed: u64, sandbox: &mut Sandbox) -> Self {
        let running = Self::start_with(Options { quiet_after, ..until_quiet(seed) });
        running.rebase(sandbox, 1);
        running.wait_until_idle(1);
        running.assert_ran();
        running
    }

    pub fn start_with(options: Options) -> Self {
        let (campaign, events) = start(options);
        Self { campaign, events }
    }

    /// Fails the test if there are no findings because no transaction ran.
    pub fn assert_ran(&self) {
        assert_ran(&self.campaign.findings(), &self.campaign.progress());
    }

    /// Compiles the sandbox and rebases the campaign on it. A compiler error fails the test.
    pub fn rebase(&self, sandbox: &mut Sandbox, generation: u64) -> Arc<Build> {
        let build = sandbox.build();
        assert_compiles(&build);
        let config = sandbox.project().config;
        self.campaign.rebase(&build, &config, generation);
        build
    }

    /// The first finding, once it is shrunk.
    pub fn found(&self) -> Arc<Finding> {
        loop {
            match self.events.recv() {
                Event::Shrunk { finding, .. } => return finding,
                Event::Quiet { .. } => panic!("nothing found"),
                _ => {}
            }
        }
    }

    /// The events so far, without waiting.
    pub fn take_events(&self) -> Vec<Event> {
        self.events.try_iter().collect()
    }

    /// Waits until the campaign idles on this generation.
    pub fn wait_until_idle(&self, of: u64) {
        while !matches!(self.events.recv(), Event::Quiet { generation } if generation == of) {}
    }

    /// The progress of the named contract.
    pub fn progress(&self, contract: &str) -> Progress {
        let all = self.campaign.progress().into_iter();
        let mut of_name = all.filter(|progress| progress.harness.compiled().name == contract);
        of_name.next().unwrap_or_else(|| panic!("{contract} is not fuzzed"))
    }

    /// A contract's executions, paths, covered branches and covered instructions.
    pub fn numbers(&self, contract: &str) -> (u64, usize, u32, u32) {
        let progress = self.progress(contract);
        (progress.executions, progress.paths, progress.branches.covered, progress.instructions.covered)
    }

    /// The line and contract of each finding.
    pub fn findings(&self) -> Vec<(u32, String)> {
        self.campaign.findings().iter().map(|finding| (finding.lines.line, finding.contract.clone())).collect()
    }
}

/// The kind and generation of each event: `found 2`, `fixed 2`, `quiet 1`.
pub fn kinds(events: &[Event]) -> Vec<String> {
    let kind = |event: &Event| match event {
        Event::Found { generation, .. } => format!("found {generation}"),
        Event::Shrunk { generation, .. } => format!("shrunk {generation}"),
        Event::Fixed { generation, .. } => format!("fixed {generation}"),
        Event::Quiet { generation } => format!("quiet {generation}"),
        Event::Undeployable { generation, .. } => format!("undeployable {generation}"),
        other => format!("{other:?}"),
    };
    events.iter().map(kind).collect()
}
