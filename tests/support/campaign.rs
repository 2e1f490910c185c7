//! A campaign with one worker, run until its budget is spent.

use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Options, Progress};
use bellwether_source::{
    compile::{Build, Severity},
    project::{Config, Project},
};
use std::sync::{Arc, mpsc};

/// The results of a campaign.
pub struct Ended {
    pub findings: Vec<Arc<Finding>>,
    pub progress: Vec<Progress>,
    /// Compiler errors and contracts that could not be deployed.
    pub errors: Vec<String>,
}

impl Ended {
    /// Fails the test unless everything compiled and was deployed, and something ran.
    pub fn checked(self) -> Self {
        assert!(self.errors.is_empty(), "not everything was fuzzed: {:#?}", self.errors);
        assert_ran(&self.findings, &self.progress);
        self
    }
}

/// Fails the test if a campaign has no findings because it ran no transaction.
pub fn assert_ran(findings: &[Arc<Finding>], progress: &[Progress]) {
    assert!(!findings.is_empty() || progress.iter().any(|it| it.executions > 0), "no transaction ran");
}

/// Fails the test on a compiler error.
pub fn assert_compiles(build: &Build) {
    assert!(!build.has_errors(), "the sources do not compile: {:#?}", build.diagnostics);
}

/// A campaign's events. `Event::Panicked` fails the test when it is received or, if unread, on drop.
pub struct Events(mpsc::Receiver<Event>);

impl Events {
    pub fn channel() -> (mpsc::Sender<Event>, Self) {
        let (send, events) = mpsc::channel();
        (send, Self(events))
    }

    /// Waits for the next event.
    pub fn recv(&self) -> Event {
        self.iter().next().expect("the campaign is running")
    }

    /// A blocking iterator over the events.
    pub fn iter(&self) -> impl Iterator<Item = Event> {
        self.0.iter().inspect(assert_no_panic)
    }

    /// The events so far, without waiting.
    pub fn try_iter(&self) -> impl Iterator<Item = Event> {
        self.0.try_iter().inspect(assert_no_panic)
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.try_iter().for_each(drop);
        }
    }
}

fn assert_no_panic(event: &Event) {
    if let Event::Panicked { report, .. } = event {
        panic!("the fuzzer panicked: {report}");
    }
}

/// Starts a campaign that has no build yet.
pub fn start(options: Options) -> (Campaign, Events) {
    let (send, events) = Events::channel();
    (Campaign::start(options, Arc::new(move |event| drop(send.send(event)))).unwrap(), events)
}

/// Transactions without new coverage after which a contract idles. Heuristic: five times the value in `running.rs`,
/// since fixtures must show every finding.
const QUIET_AFTER: u64 = 100_000;

/// The seeds for threshold tests. A single seed may be an outlier.
pub const SEEDS: std::ops::RangeInclusive<u64> = 1..=5;

/// The median over [`SEEDS`].
pub fn median<T: Ord + Copy>(of_seed: impl FnMut(u64) -> T) -> T {
    let mut values: Vec<T> = SEEDS.map(of_seed).collect();
    values.sort_unstable();
    values[values.len() / 2]
}

/// Compiles the project.
pub fn build(project: &Project) -> Arc<Build> {
    Arc::new(super::compilers::compiler(&project.root, true).build(project))
}

/// Fuzzes the project, with at most `executions` transactions for each of its contracts.
pub fn fuzz(project: &Project, seed: u64, executions: u64) -> Ended {
    fuzz_build(&build(project), &project.config, seed, executions)
}

/// Fuzzes a build, with at most `executions` transactions for each of its contracts.
pub fn fuzz_build(build: &Arc<Build>, config: &Config, seed: u64, executions: u64) -> Ended {
    fuzz_contracts(build, config, seed, executions, &[])
}

/// Fuzzes the named contracts, or all if none is named. Fails the test on any error, and if nothing ran.
pub fn fuzz_contracts(build: &Arc<Build>, config: &Config, seed: u64, executions: u64, contracts: &[&str]) -> Ended {
    fuzz_with_errors(build, config, seed, executions, contracts).checked()
}

/// Like `fuzz_contracts`, for tests that expect compiler or deployment errors.
pub fn fuzz_with_errors(build: &Arc<Build>, config: &Config, seed: u64, executions: u64, contracts: &[&str]) -> Ended {
    let names = contracts.iter().map(|name| (*name).to_owned()).collect();
    run(build, config, Options { contracts: names, ..options(build, seed, executions) })
}

/// The first shrunk finding of a contract that is `wanted`. The search ends there, so its budget can be large enough
/// for an unlucky seed.
pub fn first_finding(
    build: &Arc<Build>,
    config: &Config,
    contract: &str,
    wanted: impl Fn(&Finding) -> bool,
) -> Option<Arc<Finding>> {
    assert_compiles(build);
    let contracts = vec![contract.to_owned()];
    let (campaign, events) = start(Options { contracts, ..options(build, 1, QUIET_AFTER) });
    campaign.rebase(build, config, 1);
    let found = events.iter().take_while(|event| !matches!(event, Event::Quiet { .. })).find_map(|event| match event {
        Event::Shrunk { finding, .. } if wanted(&finding) => Some(finding),
        _ => None,
    });
    campaign.stop();
    found
}

/// Options for one worker and at most `executions` transactions per contract.
pub fn options(build: &Build, seed: u64, executions: u64) -> Options {
    let deployable = build.contracts.iter().filter(|contract| contract.is_deployable()).count() as u64;
    let executions = Some(executions * deployable);
    Options { workers: 1, seed, executions, until_quiet: true, quiet_after: QUIET_AFTER, ..Options::default() }
}

/// Runs a campaign to its end. The caller must look at `errors`, or call `checked`.
pub fn run(build: &Arc<Build>, config: &Config, options: Options) -> Ended {
    let mut errors: Vec<String> = build
        .diagnostics
        .iter()
        .filter(|diagnostic| diagnostic.severity == Severity::Error)
        .map(|diagnostic| diagnostic.message.clone())
        .collect();
    let (campaign, events) = start(options);
    campaign.rebase(build, config, 1);
    for event in events.iter() {
        match event {
            Event::Quiet { .. } => break,
            Event::Undeployable { harness, why, .. } => errors.push(format!("{}: {why}", harness.compiled().name)),
            Event::Oversized { harness, what, .. } => errors.push(format!("{}: {what}", harness.compiled().name)),
            Event::Worldless { build, contract, why, .. } => {
                errors.push(format!("{}: {why}", build.contract(contract).name));
            }
            Event::Panicked { .. } => unreachable!("`Events` fails the test"),
            Event::Found { .. } | Event::Shrunk { .. } | Event::Fixed { .. } => {}
        }
    }
    let ended = Ended { findings: campaign.findings(), progress: campaign.progress(), errors };
    campaign.stop();
    ended
}
