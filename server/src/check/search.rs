//! The [`Search`] of `bellwether check`: one campaign on the affected contracts and tests, with the behaviour diff beside it. It
//! starts from the corpus that the editor and earlier checks have stored, and ends at the first breakage.

use super::edits::Edits;
use crate::{
    baseline::{Baseline, LayoutBaseline},
    deadline::Deadline,
    fuzz::rebase,
    output,
    run_setup::RunSetup,
    search_arguments::SearchArguments,
};
use anyhow::{Context, Result};
use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fuzzer::{Event, Options};
use bellwether_report::check::CheckOutput;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::compile::{Build, cache_folder};
use std::{
    path::Path,
    sync::{Arc, mpsc::Receiver},
    time::{Duration, Instant},
};

/// How long an edit is searched. Heuristic, as are the following.
const EDIT_TIME: Duration = Duration::from_millis(3_500);
/// How long each contract is searched if no edit is known.
const CONTRACT_TIME: Duration = Duration::from_secs(1);
/// The longest that a run waits for slow tests and many contracts.
const MAX_TIME: Duration = Duration::from_secs(60);
/// The least time that the diff gets once the base is compiled.
const DIFF_TIME: Duration = Duration::from_secs(1);
/// The transactions without new coverage after which a contract is done.
const QUIET_AFTER: u64 = 100_000;

const STOPPED: &str = "the check stopped at the first breakage";
const NO_TURN: &str = "the check ended before its turn; allow more `--seconds`";

pub(super) struct Search<'a> {
    pub(super) setup: &'a RunSetup,
    pub(super) arguments: &'a SearchArguments,
    /// The project's root, as it was given.
    pub(super) name: &'a str,
    pub(super) build: &'a Arc<Build>,
    /// The only file to check, if one was given.
    pub(super) file: Option<&'a Path>,
    /// The time that the user has set.
    pub(super) time: Option<Duration>,
    pub(super) is_breakage: &'a dyn Fn(&Finding) -> bool,
}

/// The base's build for the diff, once it is compiled. `None` if no production code differs.
type BaseBuild = Receiver<Result<Option<Arc<Build>>>>;

impl Search<'_> {
    pub(super) fn run(&self, edits: Option<Edits>, result: &mut CheckOutput) -> Result<()> {
        let Self { setup, name, build, .. } = *self;
        let project = &setup.project;
        let Some(options) = self.options(edits.as_ref(), result.report.seed)? else { return Ok(()) };
        let search_time = match options.targets.is_empty() {
            true => (CONTRACT_TIME * options.contracts.len() as u32).clamp(EDIT_TIME, MAX_TIME),
            false => EDIT_TIME,
        };
        let (campaign, events) = Campaign::start_with_events(options)?;
        let revision = edits.as_ref().map(|edits| edits.baseline.name.clone());
        let is_compared = project.diff_settings().enabled != Some(false);
        let base = edits.filter(|_| is_compared).map(|edits| self.compile_base(edits.baseline)).transpose()?;
        LayoutBaseline::configured(project, revision.as_deref()).give_to(
            &campaign,
            project,
            build,
            self.arguments.trust,
        );

        let started = Instant::now();
        let mut deadline = Deadline::new(Some(self.time.unwrap_or(MAX_TIME)), &setup.interrupted);
        deadline.start_if(true);
        rebase(&campaign, (build, project, 1), &deadline, || {})?;
        let enough = started + self.time.unwrap_or(search_time);
        let mut watch = Watch { search: self, campaign: &campaign, base, enough, judged: Vec::new(), is_broken: false };
        let problems = watch.until_done(&events, &deadline);
        let elapsed = started.elapsed();
        campaign.wind_up(Deadline::WIND_UP);

        let report = &mut result.report;
        problems.into_iter().chain(events.try_iter()).for_each(|event| report.add_event(name, &event));
        let waited = if watch.is_broken { STOPPED } else { NO_TURN };
        report.add_campaign(name, &campaign, &project.config.products(), elapsed, waited);
        report.suggest_recording(name, project);
        if report.is_verbose {
            report.add_traces(name, &campaign, false);
        }
        result.add_diff(name, campaign.diff_report());
        Ok(())
    }

    /// `None` if the edits affect no contract.
    fn options(&self, edits: Option<&Edits>, seed: u64) -> Result<Option<Options>> {
        let (build, project) = (self.build, &self.setup.project);
        let affected = edits.and_then(|edits| edits.affected(build));
        let asked = Options { contracts: self.arguments.contract.clone(), ..Options::default() };
        let mut contracts = asked.contracts_of(build);
        self.arguments.check_contracts(build)?;
        contracts.retain(|id| affected.as_ref().is_none_or(|files| files.contains(&build.contract(*id).source)));
        if let Some(file) = self.file.and_then(|file| build.source_at(file)) {
            let dependents = build.dependents_of(file);
            contracts.retain(|id| dependents[build.contract(*id).source.0 as usize]);
        }
        if contracts.is_empty() {
            return Ok(None);
        }
        let warn = Box::new(|warning: &str| output::note(&format!("warning: {warning}")));
        let store = CorpusStore::in_cache(&cache_folder(project), &project.root, warn);
        Ok(Some(Options {
            workers: self.arguments.workers(),
            seed,
            until_quiet: self.time.is_none(),
            quiet_after: QUIET_AFTER,
            contracts: contracts
                .into_iter()
                .map(|id| build.shown_name(id))
                .map(|(file, name)| format!("{file}:{name}"))
                .collect(),
            targets: edits.map(|edits| edits.targets(build)).unwrap_or_default(),
            archive: Some(Arc::new(store.context("cannot start the thread that writes the corpus")?)),
            ..Options::default()
        }))
    }

    /// Compiles the base beside the search, so that a breakage does not wait for it.
    fn compile_base(&self, mut baseline: Baseline) -> Result<BaseBuild> {
        let (project, build, compiler) = (self.setup.project.clone(), self.build.clone(), self.setup.compiler());
        let (sender, receiver) = std::sync::mpsc::channel();
        // The receiver is gone once the run is over.
        let compile = move || drop(sender.send(baseline.build_for(&project, &build, || compiler)));
        std::thread::Builder::new().name("baseline".to_owned()).spawn(compile).context("cannot start a thread")?;
        Ok(receiver)
    }
}

/// Follows a running campaign, and decides when it has done enough.
struct Watch<'a> {
    search: &'a Search<'a>,
    campaign: &'a Campaign,
    /// `None` once the diff has started, or if there is none.
    base: Option<BaseBuild>,
    /// When the search has had its time.
    enough: Instant,
    /// The findings that were compared with the base.
    judged: Vec<Arc<Finding>>,
    is_broken: bool,
}

impl Watch<'_> {
    /// Returns the events that the report needs.
    fn until_done(&mut self, events: &Receiver<Event>, deadline: &Deadline) -> Vec<Event> {
        let (mut problems, mut is_quiet) = (Vec::new(), false);
        while !deadline.is_final() && (!is_quiet || self.awaits_base()) {
            match events.recv_timeout(Deadline::TICK) {
                Ok(Event::Quiet { .. }) => is_quiet = true,
                Ok(Event::Found { .. } | Event::Shrunk { .. }) => {
                    self.is_broken = self.is_broken || self.has_breakage();
                }
                Ok(event) => problems.push(event),
                Err(_) => {}
            }
            is_quiet &= !self.start_diff();
            self.is_broken = self.is_broken || self.campaign.diff_report().changes.iter().any(|it| it.fails_check());
            if self.is_broken || deadline.has_passed() || self.has_done_enough() {
                self.campaign.end();
            }
        }
        problems
    }

    /// Judges the findings as the report will list them. Shrinking can change a level, and one finding can hide another.
    fn has_breakage(&mut self) -> bool {
        let mut unjudged = self.campaign.findings();
        unjudged.retain(|finding| finding.shrunk && !self.judged.iter().any(|judged| Arc::ptr_eq(judged, finding)));
        self.judged.extend(unjudged.iter().cloned());
        unjudged.iter().any(|finding| (self.search.is_breakage)(finding))
    }

    fn awaits_base(&self) -> bool {
        self.base.is_some() && !self.is_broken
    }

    /// Starts the diff if its build has arrived. Returns whether it did.
    fn start_diff(&mut self) -> bool {
        let Some(compiled) = self.base.as_ref().filter(|_| !self.is_broken).and_then(|base| match base.try_recv() {
            Err(std::sync::mpsc::TryRecvError::Empty) => None,
            received => Some(received.unwrap_or(Ok(None))),
        }) else {
            return false;
        };
        self.base = None;
        let before =
            compiled.inspect_err(|error| output::note(&format!("warning: behaviour is not compared: {error:#}")));
        let Ok(Some(before)) = before else { return false };
        self.campaign.compare(before, self.search.build, || ());
        self.enough = self.enough.max(Instant::now() + DIFF_TIME);
        true
    }

    fn has_done_enough(&self) -> bool {
        let has_unrun_test =
            || self.campaign.tests().list.iter().any(|test| test.is_pending() && test.verdict.runs == 0);
        Instant::now() >= self.enough && self.base.is_none() && !has_unrun_test()
    }
}
