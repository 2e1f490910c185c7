//! A [`Prepared`] project is compiled and ready to fuzz. This module runs its campaign and adds the results to the
//! report.

use super::{arguments::Arguments, budget::Budget, builds::Builds, fleet_status::FleetStatus, progress::Progress};
use crate::{
    baseline::LayoutBaseline,
    corpus::open_store,
    deadline::Deadline,
    exchange::Joined,
    output,
    roots::{folder_in_corpus, given_file, project_name},
    trust,
};
use anyhow::{Context, Result};
use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Lines, Options};
use bellwether_report::{Known, Report};
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::{
    compile::{Build, Compiler, ContractId, Toolchain},
    project::Project,
};
use bellwether_world::{
    harness::HarnessKind,
    world::{unknown_contracts, unknown_harness_names, unmatched_prefixes},
};
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

/// The stack size of a main thread, in bytes.
const MAIN_STACK: usize = 8 << 20;
/// The default reason why a contract was not fuzzed.
const TOO_LITTLE: &str = "the run ended before its turn; allow more `--executions` or `--seconds`";

/// A project that was compiled.
pub(super) struct Prepared {
    /// The project root, as given on the command line.
    pub(super) name: String,
    /// Whether there is no other project in this run.
    alone: bool,
    pub(super) project: Project,
    pub(super) build: Arc<Build>,
    /// The later builds, if fuzzing starts before compilation has finished.
    builds: Option<Builds>,
    /// The number of contracts that are to be fuzzed.
    pub(super) contracts: u64,
    /// The selected contracts in `--contract` syntax; `None` selects all.
    pub(super) chosen: Option<Vec<String>>,
    /// Whether the command names one of its files, and not a folder.
    is_one_file: bool,
    /// The target lines.
    pub(super) targets: Vec<Lines>,
}

/// The state shared by all projects of a run.
pub(super) struct FuzzRun<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) seed: u64,
    pub(super) interrupted: &'a Arc<AtomicBool>,
    /// Returns the reason why a finding counts as known; `None` if it is new.
    pub(super) known: &'a dyn Fn(&Finding) -> Option<Known>,
    /// The fleet, with `--join`.
    pub(super) joined: Option<&'a Joined>,
}

impl FuzzRun<'_> {
    /// The time until the fleet reaches `--max-cost`, if that is set.
    pub(super) fn affordable(&self) -> Option<Duration> {
        let (limit, account) = (self.arguments.max_cost?, self.joined?.account()?);
        Some(account.time_until(limit.amount, Instant::now()))
    }

    fn has_spent_all(&self) -> bool {
        self.affordable().is_some_and(|time| time.is_zero())
    }

    /// The reason to skip the remaining projects, if any.
    pub(super) fn why_ended(&self, report: &Report) -> Option<&'static str> {
        if self.interrupted.load(Ordering::SeqCst) {
            Some("the run was interrupted before its turn")
        } else if self.arguments.fail_fast && report.found_something() {
            Some("the run stopped at its first finding (`--fail-fast`), before this contract's turn")
        } else if self.has_spent_all() {
            Some("the fleet reached `--max-cost` before its turn")
        } else {
            None
        }
    }
}

impl Prepared {
    /// Compiles the project at `given`, and reports the files that fail.
    pub(super) fn new(
        arguments: &Arguments,
        toolchain: &Toolchain,
        given: &Path,
        alone: bool,
        report: &mut Report,
    ) -> Result<Self> {
        let mut project = trust::open(given, arguments.trust)?;
        arguments.configure(&mut project)?;
        let name = project_name(given, &project);
        trust::print_warnings(&project);
        let progress = Progress::new(arguments, &name, alone);
        let compiler = Compiler::of_project(toolchain, &project, arguments.trust);
        let file = given_file(given, &project)?;
        let is_one_file = file.is_some();
        let mut chosen = file.as_deref().map(|file| arguments.contracts_in(file));
        let mut compiler = compiler.with_listener(progress.compiling()).only(file.clone());
        let mut options = arguments.options(0, None)?;
        options.contracts = chosen.clone().unwrap_or(options.contracts);
        let (builds, build) = if alone && arguments.starts_early()? {
            let (mut builds, mut build) = Builds::start(compiler, &project, file)?;
            while builds.is_pending() && options.contracts_of(&build).is_empty() {
                build = builds.next(&project, Deadline::TICK).unwrap_or(build);
            }
            (Some(builds), build)
        } else {
            (None, Arc::new(compiler.build(&project)))
        };
        progress.end();
        let mut contracts = options.contracts_of(&build);
        if arguments.match_test.is_some() {
            contracts.retain(|id| HarnessKind::of(&build, *id) == HarnessKind::Test);
            let names = contracts.iter().map(|id| build.qualified_name(*id));
            chosen = Some(names.map(|(file, name)| format!("{file}:{name}")).collect());
        }
        let contracts = contracts.len() as u64;
        let prepared =
            Self { name, alone, project, build, builds, contracts, chosen, is_one_file, targets: Vec::new() };
        if !prepared.is_compiling() {
            prepared.report_build(report);
        }
        Ok(prepared)
    }

    /// The campaign options for this project.
    pub(super) fn options(&self, arguments: &Arguments, seed: u64, executions: Option<u64>) -> Result<Options> {
        let options = arguments.options(seed, executions)?;
        let contracts = self.chosen.clone().unwrap_or(options.contracts);
        Ok(Options { contracts, targets: self.targets.clone(), ..options })
    }

    /// A file in scope that does not compile. If one file was named and has compiled, no other is in scope.
    pub(super) fn broken_file(&self) -> Option<&String> {
        if self.is_one_file && self.contracts > 0 {
            return None;
        }
        self.build.failed.iter().find(|file| self.project.root.join(file).is_file())
    }

    fn is_compiling(&self) -> bool {
        self.builds.as_ref().is_some_and(Builds::is_pending)
    }

    /// Reports files missing from the build, and unknown names in the settings.
    fn report_build(&self, report: &mut Report) {
        let Self { name, project, build, .. } = self;
        unknown_contracts(build, &project.config).iter().for_each(trust::print_warning);
        unknown_harness_names(build).iter().for_each(trust::print_warning);
        // The build of one file lacks the other harnesses.
        if self.chosen.is_none() {
            unmatched_prefixes(build).iter().for_each(trust::print_warning);
        }
        report.add_left_out(name, project, build);
        build.notes.iter().for_each(|note| output::note(&format!("note: {name}/{note}")));
        build.slow_compilers().iter().for_each(|message| output::note(&format!("note: {message}")));
        for file in &build.later {
            output::note(&format!(
                "note: {name}/{file} was not run: the run ended before it was compiled and deployed"
            ));
        }
    }

    /// Whether the project has contracts but none is deployable.
    pub(super) fn has_only_parts(&self) -> bool {
        let build = &self.build;
        let mut own =
            build.contract_ids().map(|id| build.contract(id)).filter(|it| !build.source(it.source).foreign).peekable();
        own.peek().is_some() && !own.any(|contract| contract.is_deployable())
    }

    /// Fuzzes until the budget `share` is exhausted. Returns the transactions and time used.
    pub(super) fn fuzz(
        &mut self,
        run: &FuzzRun<'_>,
        share: &Budget,
        fleet_status: &mut FleetStatus,
        report: &mut Report,
    ) -> Result<(u64, Duration)> {
        let FuzzRun { arguments, seed, interrupted, known, .. } = *run;
        let (send, events) = mpsc::channel();
        let listener = Arc::new(move |event| {
            // The receiver is gone once the run is over.
            let _ = send.send(event);
        });
        let mut options = self.options(arguments, seed, share.executions)?;
        options.archive = self.archive(arguments)?;
        options.exchange = run.joined.map(Joined::begin_project);
        let campaign = Campaign::start(options.clone(), listener).context("cannot start the fuzzing threads")?;
        let mut progress = Progress::new(arguments, &self.name, self.alone);
        let mut base = LayoutBaseline::configured(&self.project, arguments.new_since.as_deref());
        base.give_to(&campaign, &self.project, &self.build, arguments.trust);
        let started = Instant::now();
        let (mut generation, mut is_quiet, mut has_failed) = (1, false, false);
        // The time counts from the first complete build.
        let mut deadline = Deadline::new(share.time, interrupted);
        let reported = (!self.is_compiling()).then(|| self.build.left_out.clone());
        deadline.start_if(reported.is_some());
        let mut problems = Vec::new();
        let stops_the_run = |it: &Arc<Finding>| arguments.fail_fast && it.is_serious() && known(it).is_none();
        rebase(&campaign, (&self.build, &self.project, generation), &deadline, || {
            progress.tick(&campaign, report, started, self.builds.as_ref().and_then(Builds::compiling));
        })?;
        while !deadline.is_final() && (!is_quiet || self.is_compiling() && !has_failed) {
            match events.recv_timeout(Deadline::TICK) {
                Ok(Event::Quiet { generation: of }) => is_quiet = of == generation,
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
                Ok(Event::Found { finding, .. }) => {
                    if self.builds.as_mut().is_none_or(|builds| builds.confirm(&finding, &self.project)) {
                        progress.found(&self.name, &finding);
                        has_failed |= stops_the_run(&finding);
                    }
                }
                // Shrinking can drop the step that lowered a finding's level.
                Ok(Event::Shrunk { finding, .. }) => {
                    let is_confirmed =
                        self.builds.as_mut().is_none_or(|builds| builds.confirm(&finding, &self.project));
                    has_failed |= is_confirmed && stops_the_run(&finding);
                }
                Ok(event) => {
                    if let (Event::Worldless { build, contract, .. }, Some(builds)) = (&event, &mut self.builds) {
                        builds.finalize(&build.awaited_by_setup(*contract));
                    }
                    problems.push(event);
                }
                Err(mpsc::RecvTimeoutError::Timeout) => {}
            }
            let next = self.builds.as_mut().and_then(|builds| builds.next(&self.project, Duration::ZERO));
            // An interrupt kills the compilers, so a later build would report spurious compiler failures.
            if let Some(build) = next.filter(|_| !interrupted.load(Ordering::SeqCst)) {
                // A script or a test of this build may put more contracts behind a proxy.
                base.give_to(&campaign, &self.project, &build, arguments.trust);
                deadline.start_if(!self.is_compiling());
                let compiling = self.builds.as_ref().and_then(Builds::compiling);
                let tick = || progress.tick(&campaign, report, started, compiling);
                if rebase(&campaign, (&build, &self.project, generation + 1), &deadline.for_rebase(), tick)? {
                    deadline.extend_if(true);
                    (self.build, generation, is_quiet) = (build, generation + 1, false);
                }
            }
            progress.tick(&campaign, report, started, self.builds.as_ref().and_then(Builds::compiling));
            if let Some(joined) = run.joined {
                fleet_status.publish_if_due(joined, &campaign);
            }
            // Extend the deadline so that findings awaiting a via-IR build can be confirmed.
            deadline.extend_if(self.is_compiling());
            if has_failed || deadline.has_passed() || run.has_spent_all() {
                campaign.end();
            }
        }
        let elapsed = started.elapsed();
        campaign.wind_up(Deadline::WIND_UP);
        if reported.is_none_or(|reported| reported != self.build.left_out) {
            self.report_build(report);
        }
        for event in problems.into_iter().chain(events.try_iter()).filter(|event| is_current(event, generation)) {
            match event {
                Event::Found { finding, .. } => progress.found(&self.name, &finding),
                event => report.add_event(&self.name, &event),
            }
        }
        progress.end();
        let missing = base.missing(&self.build).join("; ");
        if !missing.is_empty() {
            output::note(&format!("warning: in {}, {missing}", base.name()));
            report.add_uncompared_layouts(&self.name, &format!("in {}, {missing}", base.name()));
        }
        let waited = run.why_ended(report).unwrap_or(TOO_LITTLE);
        let products = self.project.config.products();
        let executions = report.add_campaign(&self.name, &campaign, &products, elapsed, waited);
        self.report_coverage(arguments, &options.contracts_of(&self.build), Some(&campaign), report);
        report.suggest_recording(&self.name, &self.project);
        report.mark_known(&self.name, known);
        if arguments.is_verbose() {
            report.add_traces(&self.name, &campaign, arguments.match_test.is_some());
        }
        report.add_ignores(&self.name, &self.project, &self.build, &campaign);
        if let Some(joined) = run.joined {
            fleet_status.end(joined, &campaign);
        }
        Ok((executions, elapsed))
    }

    /// Reports the coverage that was asked for.
    fn report_coverage(
        &self,
        arguments: &Arguments,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
        report: &mut Report,
    ) {
        if arguments.wants_coverage() {
            report.add_coverage(&self.name, &self.project, &self.build, contracts, campaign);
        }
        if arguments.split_coverage {
            report.add_split_coverage(&self.name, &self.project, &self.build, contracts, campaign);
        }
    }

    /// Reports all of the project's contracts as not fuzzed.
    pub(super) fn skip(&self, arguments: &Arguments, why: &str, report: &mut Report) -> Result<()> {
        let contracts = self.options(arguments, 0, None)?.contracts_of(&self.build);
        self.report_coverage(arguments, &contracts, None, report);
        for id in contracts {
            let abi = &self.build.contract(id).abi;
            if !abi.functions.is_empty() || abi.receive.is_some() || abi.fallback.is_some() {
                report.add_not_fuzzed(&self.name, &self.build, id, why);
            }
        }
        Ok(())
    }

    /// The corpus store, with `--corpus`.
    fn archive(&self, arguments: &Arguments) -> Result<Option<Arc<CorpusStore>>> {
        let Some(folder) = &arguments.corpus else { return Ok(None) };
        let folder = folder.join(folder_in_corpus(&self.project, &self.name));
        Ok(Some(Arc::new(open_store(&folder, &self.name)?)))
    }
}

/// Switches a campaign to a new build, and returns whether it switched. Fuzzers run while deployments are planned, so
/// the switch runs on another thread while this thread calls `tick` and enforces the deadline.
pub(crate) fn rebase(
    campaign: &Campaign,
    (build, project, generation): (&Arc<Build>, &Project, u64),
    deadline: &Deadline,
    mut tick: impl FnMut(),
) -> Result<bool> {
    thread::scope(|scope| {
        let (running, ended) = mpsc::channel::<()>();
        let rebase = move || {
            let _running = running;
            campaign.rebase_until(build, &project.config, generation, deadline.stop())
        };
        let builder = thread::Builder::new().name("rebase".to_owned()).stack_size(MAIN_STACK);
        let rebasing = builder.spawn_scoped(scope, rebase).context("cannot start a thread")?;
        while ended.recv_timeout(Deadline::TICK) == Err(mpsc::RecvTimeoutError::Timeout) {
            if deadline.has_passed() {
                campaign.end();
            } else if !campaign.harnesses().is_empty() {
                tick();
            }
        }
        Ok(rebasing.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

/// Whether an event belongs to the current build generation. Panics always do.
fn is_current(event: &Event, current: u64) -> bool {
    match event {
        Event::Undeployable { generation, .. }
        | Event::Worldless { generation, .. }
        | Event::Oversized { generation, .. } => *generation == current,
        _ => true,
    }
}
