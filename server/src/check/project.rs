//! A [`ProjectCheck`] takes one project from its build to its part of the result.

use super::{
    affected::Affected,
    arguments::Arguments,
    breakage::Breakage,
    compile::Builder,
    finished::Finished,
    search::{BaseBuild, Extent, Outcome, Search},
    subject::Subject,
    unseen,
};
use crate::{
    baseline::{Baseline, LayoutBaseline, OldFindings, without_via_ir},
    deadline::Deadline,
    fuzz::rebase,
    output,
    reported_changes::ReportedChanges,
    reported_findings,
    run_setup::{RunSetup, on_interrupt},
    trust,
};
use anyhow::{Context, Result, bail};
use bellwether_campaign::{Campaign, Round};
use bellwether_fork::fork;
use bellwether_fuzzer::Options;
use bellwether_report::{ProblemKind, Report, check::CheckOutput};
use bellwether_search::{corpus::store::CorpusStore, tuning::overrides::rule_effort};
use bellwether_source::compile::{Build, ContractId, Timeouts, Toolchain, cache_folder, has_compiler_failed};
use bellwether_world::harness::HarnessKind;
use std::{
    sync::{Arc, atomic::Ordering},
    time::{Duration, Instant},
};

/// The longest that the default work may take. Heuristic.
const MAX_TIME: Duration = Duration::from_secs(120);
/// The coverage plateau of a check is this many times shorter than that of `fuzz`. Heuristic.
const PLATEAU_DIVISOR: u64 = 10;
/// Any JSON reader represents a seed with this many hexadecimal digits exactly.
const SEED_DIGITS: usize = 12;

pub(super) fn check_all(arguments: &Arguments, subjects: &[Subject]) -> Result<CheckOutput> {
    let toolchain = Toolchain::waiting(Timeouts::default());
    let interrupted = on_interrupt(&toolchain)?;
    let seed = arguments.search.seed.unwrap_or(u64::from_str_radix(&Subject::digest(subjects)[..SEED_DIGITS], 16)?);
    let mut result = CheckOutput::new(Report::new(seed, arguments.search.workers()));
    result.report.only_new = true;
    result.report.is_verbose = arguments.verbose > 0;
    result.is_strict = arguments.strict;
    for subject in subjects {
        let setup = RunSetup::of(subject.project.clone(), &arguments.search, &toolchain, &interrupted);
        let mut old = None;
        if let Some(edits) = &subject.edits {
            result.base = Some(edits.base.name.clone());
            if edits.files.is_empty() {
                continue;
            }
            result.has_edits = true;
            old = Some(OldFindings::on(edits.base.clone(), &subject.project, &toolchain, arguments.search.trust));
        }
        ProjectCheck { arguments, subject, setup: &setup, breakage: Breakage::new(&setup, old) }.run(&mut result)?;
    }
    let lacked_compiler = has_compiler_failed(&toolchain);
    // A comparison's compiler may still be running.
    toolchain.stop();
    result.report.interrupted = interrupted.load(Ordering::SeqCst);
    let lacked_node = fork::usage().iter().any(|usage| usage.failure.is_some());
    // A breakage stands whatever else was left undone, unless the machine may have caused it.
    result.is_unfinished = result.is_unfinished && !result.has_breakage() || lacked_compiler || lacked_node;
    if lacked_compiler && !result.has_failed() && !result.report.interrupted {
        require_compiler(subjects, &result.report)?;
    }
    Ok(result)
}

/// A file that lacks its compiler on the base too is only listed as not checked. That is no pass if nothing else ran, or if the
/// cache could not take the compiler.
fn require_compiler(subjects: &[Subject], report: &Report) -> Result<()> {
    let Some(problem) = report.errors.iter().find(|problem| problem.kind == ProblemKind::Compiling) else {
        return Ok(());
    };
    if subjects.iter().any(|subject| trust::cache_warning(&subject.project).is_some()) {
        bail!(
            "the edits are not checked, since the cache cannot take a compiler; make it writable: {}",
            problem.message
        );
    }
    if report.nothing_ran() {
        bail!("the edits are not checked: {}", problem.message);
    }
    Ok(())
}

struct ProjectCheck<'a> {
    arguments: &'a Arguments,
    subject: &'a Subject,
    setup: &'a RunSetup,
    breakage: Breakage<'a>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// Everything, with the project's own settings.
    Whole,
    /// Everything, without the via-IR that the project asks for, which is slow to compile.
    Fast,
    /// The tests on the via-IR build, once the fast pass has found nothing.
    FinalTests,
}

impl ProjectCheck<'_> {
    fn run(&self, result: &mut CheckOutput) -> Result<()> {
        let Subject { name, project, .. } = self.subject;
        if project.compiler.via_ir {
            let mut of_final_build = result.clone();
            self.pass(Pass::Fast, result)?;
            if !result.has_breakage() && !self.setup.is_interrupted() {
                self.pass(Pass::FinalTests, &mut of_final_build)?;
                result.confirm_with(of_final_build);
            }
        } else {
            self.pass(Pass::Whole, result)?;
        }
        reported_findings::keep(project, name, &result.report);
        ReportedChanges::of_check(result, name).keep(project);
        Ok(())
    }

    fn pass(&self, pass: Pass, result: &mut CheckOutput) -> Result<()> {
        let Self { subject, setup, .. } = *self;
        let project = if pass == Pass::Fast { &without_via_ir(&subject.project) } else { &subject.project };
        let builder = Builder { subject, setup, project };
        let Some(build) = builder.build(result) else { return Ok(()) };
        result.report.add_left_out(&subject.name, project, &build);
        self.search(pass, &build, result)?;
        if pass != Pass::Fast && !result.has_breakage() && !setup.is_interrupted() {
            builder.build_rest(result);
        }
        Ok(())
    }

    fn search(&self, pass: Pass, build: &Arc<Build>, result: &mut CheckOutput) -> Result<()> {
        let Subject { name, project, .. } = self.subject;
        let affected = Affected::of(self.subject, build);
        self.arguments.search.check_contracts(build)?;
        let asked = Options { contracts: self.arguments.search.contract.clone(), ..Options::default() };
        let mut contracts = affected.candidates(asked.contracts_of(build));
        contracts.retain(|id| pass != Pass::FinalTests || HarnessKind::of(build, *id) == HarnessKind::Test);
        if contracts.is_empty() {
            unseen::report(self.subject, build, None, result);
            return Ok(());
        }

        let (campaign, events) =
            Campaign::start_with_events(self.options(pass, build, &contracts, result.report.seed)?)?;
        // Nothing runs before the first round.
        campaign.start_round(Round::Diff, 0);
        let base = if pass != Pass::FinalTests && affected.has_production_edit() {
            self.compile_base(&campaign, build)?
        } else {
            None
        };
        let started = Instant::now();
        let time = self.arguments.seconds.map_or(MAX_TIME * rule_effort() as u32, Duration::from_secs);
        let mut deadline = Deadline::new(Some(time), &self.setup.interrupted);
        deadline.start_if(true);
        rebase(&campaign, (build, project, 1), &deadline, || {})?;

        let breakage = &self.breakage;
        let search = Search {
            campaign: &campaign,
            build,
            affected: &affected,
            breakage,
            deadline: &deadline,
            base,
            rules: None,
            compiler: &|| self.setup.compiler(),
            outcome: Outcome::default(),
        };
        let outcome = search.run(match (pass, self.arguments.seconds) {
            (Pass::FinalTests, _) => Extent::OnlyTests,
            (_, None) => Extent::DefaultWork,
            (_, Some(_)) => Extent::UntilDeadline,
        });
        let elapsed = started.elapsed();
        campaign.wind_up(Deadline::WIND_UP);
        if outcome.is_cut_short {
            result.add_time_limit(name, time);
        }
        let finished = Finished {
            subject: self.subject,
            build,
            is_final_build: pass != Pass::Fast,
            campaign: &campaign,
            events: events.try_iter().collect(),
            affected: &affected,
            breakage,
            outcome,
        };
        finished.report(contracts, elapsed, result);
        Ok(())
    }

    fn options(&self, pass: Pass, build: &Build, contracts: &[ContractId], seed: u64) -> Result<Options> {
        let Subject { project, edits, .. } = self.subject;
        let warn = Box::new(|warning: &str| output::note(&format!("warning: {warning}")));
        let store = CorpusStore::in_cache(&cache_folder(project), project.original_root(), warn);
        let store = store.context("cannot start the thread that writes the corpus")?;
        Ok(Options {
            workers: self.arguments.search.workers(),
            seed,
            // With a budget, all contracts start together, however long their planning takes.
            executions: Some(u64::MAX),
            until_quiet: self.arguments.seconds.is_none(),
            quiet_after: Options::default().quiet_after.div_ceil(PLATEAU_DIVISOR),
            contracts: contracts
                .iter()
                .map(|id| build.shown_name(*id))
                .map(|(file, name)| format!("{file}:{name}"))
                .collect(),
            targets: edits.as_ref().map(|edits| edits.targets(build)).unwrap_or_default(),
            archive: (pass != Pass::FinalTests).then(|| Arc::new(store)),
            ..Options::default()
        })
    }

    /// Gives the campaign the base's layouts. The diff's build is made beside the tests, so that a breakage does not wait for it.
    fn compile_base(&self, campaign: &Campaign, build: &Arc<Build>) -> Result<Option<BaseBuild>> {
        let project = self.subject.project.clone();
        let revision = self.subject.edits.as_ref().map(|edits| edits.base.name.as_str());
        let mut layouts = LayoutBaseline::configured(&project, revision);
        layouts.end = self.subject.edits.as_ref().and_then(|edits| edits.base.end.clone());
        layouts.give_to(campaign, &project, build, self.arguments.search.trust);
        let Some(edits) = &self.subject.edits else { return Ok(None) };
        if project.config.diff_enabled == Some(false) {
            return Ok(None);
        }
        let mut baseline = Baseline::read(&project, &edits.base.name, &edits.base.commit, self.arguments.search.trust)?;
        let build = build.clone();
        let compiler = self.setup.compiler();
        let (sender, receiver) = std::sync::mpsc::channel();
        // The receiver is gone once the run is over.
        let compile = move || {
            let before = baseline.build_for(&project, &build, || compiler);
            let with_rules = |before: Arc<Build>| (baseline.rules(&project, &build, &before), before);
            drop(sender.send(before.map(|before| before.map(with_rules))));
        };
        std::thread::Builder::new().name("baseline".to_owned()).spawn(compile).context("cannot start a thread")?;
        Ok(Some(receiver))
    }
}
