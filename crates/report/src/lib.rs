//! A [`Report`] is the result of a fuzzing run: contracts and their targets, findings, and everything that could not be
//! fuzzed, with the reason. It is plain data, collected from builds and campaigns. Each output format has its own file,
//! such as `text.rs` and `json.rs`. This module neither prints nor writes files.
//!
//! This is an inner crate of `bellwether`, with no stable API of its own.

mod causes;
pub mod check;
mod checks;
mod contract;
mod count;
mod coverage;
mod diff;
mod functions;
mod gaps;
mod groups;
mod html;
mod isolation;
mod json;
mod junit;
mod known;
mod lcov;
mod mutation;
mod panics;
mod path;
mod problem;
mod reach;
mod recording;
#[cfg(test)]
mod sample;
mod sarif;
mod support;
mod test_notes;
mod text;
mod traces;
mod unchecked;
mod verdicts;

pub use checks::{held_times, no_check_ran};
pub use contract::{ContractResult, TargetResult};
pub use count::{counted, rate};
pub use coverage::{BranchCoverage, FileCoverage, FunctionCoverage};

pub use known::Known;
pub use problem::{Problem, ProblemKind};

use bellwether_campaign::Campaign;
use bellwether_diff::DiffReport;
use bellwether_finding::{Finding, ignore_mistakes, patterns};
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::{
    Callers, ContractSurvey, Event, FurthestCall, NeverSucceeded, TestVerdict,
    verdict::{Skip, SkipKind, Tests, Verdict, summary},
};
use bellwether_mutate::{Results, WrittenTests};
use bellwether_search::corpus::exchange::Counts;
use bellwether_source::{
    compile::{Build, ContractId},
    project::{FileRole, Products, Project},
};
use bellwether_world::harness::HarnessKind;
use gaps::{Gaps, Unchecked};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
    time::Duration,
};

/// The result of a fuzzing run over one project or several.
#[derive(Debug, Clone)]
pub struct Report {
    /// The Bellwether version that produced the report.
    pub version: &'static str,
    /// The seed of all random choices.
    pub seed: u64,
    /// The number of threads that fuzzed.
    pub workers: usize,
    /// The time spent on fuzzing, compile time excluded.
    pub elapsed: Duration,
    /// All contracts that were to be fuzzed, by project.
    pub contracts: Vec<ContractResult>,
    /// The unsuppressed findings, one per project, oracle and location. Findings in duplicated code are grouped.
    pub findings: Vec<ReportedFinding>,
    /// The suppressed findings.
    pub ignored: Vec<ReportedFinding>,
    /// Problems that kept something from being fuzzed, and other remarks about files.
    pub errors: Vec<Problem>,
    /// Other remarks for users, one sentence each.
    pub notes: Vec<String>,
    /// Whether the run was interrupted before its end.
    pub interrupted: bool,
    /// Whether the user named lines to reach.
    pub targeted: bool,
    /// Whether only new findings fail the run.
    pub only_new: bool,
    /// Whether the text shows information and mocks in full.
    pub is_verbose: bool,
    /// The coverage of the projects' own files, if requested.
    pub coverage: Vec<FileCoverage>,
    /// The corpus sync counts, if the run joined a fleet.
    pub exchange: Option<Counts>,
    /// The number of transactions that replayed stored or shared sequences.
    replayed: u64,
    /// The separate coverage of the fuzzer and of the tests, if requested.
    reach: Option<reach::Reach>,
    /// The state-changing functions that never succeeded, by project, file and contract.
    never_succeeded: BTreeMap<[String; 3], Vec<NeverSucceeded>>,
    /// The call that got furthest in each of them.
    furthest_calls: BTreeMap<[String; 3], Vec<FurthestCall>>,
    /// The verdicts on tests, by project, file and contract.
    tests: BTreeMap<[String; 3], Vec<TestVerdict>>,
    /// The verdict on each fuzzed contract apart from its findings, by project, file and contract.
    verdicts: BTreeMap<[String; 3], Verdict>,
    checks: BTreeMap<[String; 3], checks::ReportedChecks>,
    functions: BTreeMap<[String; 3], Vec<functions::ReportedFunction>>,
    /// The names of the functions that were not checked, each with the reason.
    unchecked_functions: BTreeMap<[String; 3], Vec<(String, String)>>,
    /// The ids of the findings that a contract fails with, whichever contract they are reported for.
    failures: BTreeMap<[String; 3], BTreeSet<String>>,
    /// The mocks, examples and handlers, each with whether it is in a test file.
    mocks: BTreeMap<[String; 3], bool>,
    /// The contracts that a check ran only to learn that no edit affects them. Their gaps do not count.
    unaffected: BTreeSet<[String; 3]>,
    /// The notes on mocks, which the text shows only with the mocks.
    support_notes: Vec<String>,
    /// The problems that are hints about rules, which the text folds.
    rule_hints: Vec<Problem>,
    /// The gaps that do not follow from the contracts and the errors.
    skipped: Gaps,
    /// The projects in which those include a contract with a panic.
    panicked_projects: BTreeSet<String>,
    causes: Vec<causes::Cause>,
    /// The traces that the text starts with, each with its title.
    traces: Vec<String>,
}

/// A finding, with the project that it belongs to.
#[derive(Debug, Clone)]
pub struct ReportedFinding {
    /// The project's root, as the user gave it.
    pub project: String,
    /// The finding.
    pub finding: Arc<Finding>,
    /// Findings of the same code in other contracts.
    pub copies: Vec<Arc<Finding>>,
    /// Why the finding counts as pre-existing, if it does.
    pub known: Option<Known>,
}

impl ReportedFinding {
    /// Whether the finding fails the run.
    pub fn counts(&self) -> bool {
        self.known.is_none() && self.finding.is_serious()
    }
}

/// The result of `bellwether diff`.
#[derive(Debug)]
pub struct DiffOutput<'a> {
    report: &'a DiffReport,
    project: &'a str,
    base: &'a str,
    seed: u64,
}

/// The result of `bellwether mutate`.
#[derive(Debug)]
pub struct MutationOutput<'a> {
    /// The outcomes.
    pub results: &'a Results,
    /// The tests that were written, if that was asked for.
    pub tests: Option<&'a WrittenTests>,
    /// The path of the project's root as the user gave it.
    pub project: &'a str,
    /// The seed of the run.
    pub seed: u64,
}

/// The survivors that a text report has shown so far. Each function gets a heading.
#[derive(Debug, Default)]
pub struct SurvivorListing {
    shown: std::collections::BTreeSet<String>,
    heading: String,
}

impl Report {
    /// An empty report.
    pub fn new(seed: u64, workers: usize) -> Self {
        Self {
            version: env!("CARGO_PKG_VERSION"),
            seed,
            workers,
            elapsed: Duration::ZERO,
            contracts: Vec::new(),
            findings: Vec::new(),
            ignored: Vec::new(),
            errors: Vec::new(),
            notes: Vec::new(),
            interrupted: false,
            targeted: false,
            only_new: false,
            is_verbose: false,
            coverage: Vec::new(),
            exchange: None,
            replayed: 0,
            reach: None,
            never_succeeded: BTreeMap::new(),
            furthest_calls: BTreeMap::new(),
            tests: BTreeMap::new(),
            verdicts: BTreeMap::new(),
            checks: BTreeMap::new(),
            functions: BTreeMap::new(),
            unchecked_functions: BTreeMap::new(),
            failures: BTreeMap::new(),
            mocks: BTreeMap::new(),
            unaffected: BTreeSet::new(),
            support_notes: Vec::new(),
            rule_hints: Vec::new(),
            skipped: Gaps::default(),
            panicked_projects: BTreeSet::new(),
            causes: Vec::new(),
            traces: Vec::new(),
        }
    }

    /// Adds the files that are not part of a build, one problem for each reason, its invalid annotations, and
    /// the configurations and manifests that cannot be read.
    pub fn add_left_out(&mut self, name: &str, project: &Project, build: &Build) {
        self.errors.extend(build.left_out.iter().map(|reason| Problem::of_left_out(name, project, reason)));
        for problem in build.annotation_errors().into_iter().map(|error| Problem::of_annotation(name, build, error)) {
            self.skipped.add_problem(Unchecked::Annotation, &problem);
            self.errors.push(problem);
        }
        self.add_unread_checks(name, project, build);
        self.notes.extend(test_notes::excluded(name, build));
        for file in &build.later {
            let reason = "the run ended before it was compiled and deployed; allow more `--seconds`";
            self.skipped.add(Unchecked::File, path::path(name, file), reason);
        }
        let products = build.products(&project.config);
        for id in build.contract_ids().filter(|id| HarnessKind::of(build, *id) == HarnessKind::Contract) {
            let (file, contract) = build.shown_name(id);
            let is_in_test = build.source(build.contract(id).source).is_test;
            let is_mock = is_in_test || products.support(file, contract).is_some();
            // It stands for an abstract contract of the project.
            if is_mock && !build.is_test_heir(id) {
                self.mocks.insert([name, file, contract].map(str::to_owned), is_in_test);
            }
        }
    }

    /// Adds a contract on which no transaction was run.
    pub fn add_not_fuzzed(&mut self, project: &str, build: &Build, contract: ContractId, why: &str) {
        let result = ContractResult::not_fuzzed(project, build, contract, why.to_owned());
        self.tests.insert(result.key(), TestVerdict::not_run(build, contract, why));
        self.contracts.push(result);
    }

    /// Adds the parts of a campaign's event that its final state does not show: problems, and contracts without a session.
    pub fn add_event(&mut self, project: &str, event: &Event) {
        if let Event::Worldless { build, contract, why, .. } = event {
            let result = ContractResult::not_fuzzed(project, build, *contract, why.clone());
            self.tests.insert(result.key(), TestVerdict::not_run(build, *contract, why));
            self.contracts.push(ContractResult { cannot_be_fuzzed: true, ..result });
        }
        self.errors.extend(Problem::of_event(project, event));
    }

    /// Adds the final state of a campaign, after `elapsed`, and returns the number of its transactions. `waited` is the
    /// reason given for contracts that had no turn and give no other reason.
    pub fn add_campaign(
        &mut self,
        project: &str,
        campaign: &Campaign,
        products: &Products,
        elapsed: Duration,
        waited: &str,
    ) -> u64 {
        let before = self.executions();
        self.elapsed += elapsed;
        let progress = campaign.progress();
        self.errors.extend(campaign.remarks().into_iter().map(|remark| Problem::of_remark(project, remark)));
        let hints = Vec::from_iter(campaign.hints().into_iter().map(|hint| Problem::of_remark(project, hint)));
        self.errors.extend_from_slice(&hints);
        self.rule_hints.extend(hints);
        self.add_skipped_checks(project, campaign);
        self.replayed += progress.iter().map(|progress| progress.rerun).sum::<u64>();
        let on_mocks =
            [support::note(project, products, &progress), support::unwrapped_libraries(project, products, &progress)];
        self.support_notes.extend(on_mocks.iter().flatten().cloned());
        self.notes.extend(on_mocks.into_iter().flatten());
        let tests = campaign.tests();
        let (ignored, findings): (Vec<_>, Vec<_>) =
            campaign.findings().into_iter().partition(|finding| finding.ignored.is_some());
        for survey in campaign.survey().contracts {
            let harness = survey.harness.clone();
            let name = harness.build.qualified_name(harness.contract);
            if let Err(error) = Activity::Reporting.run(name.1, || self.add_survey(project, survey, &tests, &findings))
            {
                campaign.report_panic(name, &error);
            }
        }
        self.add_panics(project, campaign);
        for of_contract in tests.list.chunk_by(|one, next| one.contract == next.contract) {
            let (file, name) = of_contract[0].build.qualified_name(of_contract[0].contract);
            let verdicts = of_contract.iter().map(|test| test.verdict.clone()).collect();
            self.tests.insert([project, file, name].map(str::to_owned), verdicts);
        }
        self.causes.extend(causes::Cause::all(project, &tests));
        let contracts = progress.into_iter().zip(campaign.reaching());
        self.contracts.extend(
            contracts.map(|(progress, reaching)| ContractResult::of_session(project, progress, &reaching, waited)),
        );
        let reported = |finding: &Arc<Finding>, copies: &[&Arc<Finding>]| ReportedFinding {
            project: project.to_owned(),
            finding: finding.clone(),
            copies: copies.iter().map(|copy| (*copy).clone()).collect(),
            known: None,
        };
        self.findings.extend(patterns(&findings).iter().map(|pattern| reported(pattern.finding, &pattern.copies)));
        self.ignored.extend(ignored.iter().map(|finding| reported(finding, &[])));
        self.executions() - before
    }

    fn add_survey(&mut self, project: &str, survey: ContractSurvey, tests: &Tests, findings: &[Arc<Finding>]) {
        let (file, name) = survey.harness.build.shown_name(survey.harness.contract);
        let key = [project, file, name].map(str::to_owned);
        if survey.is_deployed_subclass() {
            self.mocks.remove(&key);
        }
        self.verdicts.insert(key.clone(), survey.verdict(0, tests));
        let isolation = isolation::note(project, &survey.harness).filter(|note| !self.notes.contains(note));
        self.notes.extend(isolation);
        self.checks.insert(key.clone(), checks::ReportedChecks::of(&survey, tests));
        self.functions.insert(key.clone(), functions::ReportedFunction::all(&survey, tests, findings));
        self.unchecked_functions.insert(key.clone(), survey.unchecked_functions());
        let failures = findings.iter().filter(|finding| survey.fails_with(finding));
        self.failures.insert(key.clone(), failures.map(|finding| finding.id.clone()).collect());
        self.furthest_calls.insert(key.clone(), survey.furthest_calls);
        self.never_succeeded.insert(key, survey.never_succeeded);
    }

    /// Adds the coverage of a project's own files. Any of the selected `contracts` that the campaign did not run, or
    /// all without a campaign, count as uncovered.
    pub fn add_coverage(
        &mut self,
        name: &str,
        project: &Project,
        build: &Arc<Build>,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
    ) {
        self.coverage.extend(FileCoverage::of_project(name, project, build, contracts, campaign, Callers::All));
    }

    /// Adds the coverage of the fuzzer's own calls apart from that of the project's tests. The arguments are those of
    /// [`add_coverage`](Self::add_coverage).
    pub fn add_split_coverage(
        &mut self,
        name: &str,
        project: &Project,
        build: &Arc<Build>,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
    ) {
        self.reach.get_or_insert_default().add(name, project, build, contracts, campaign);
    }

    /// Marks the findings of a project that are known.
    pub fn mark_known(&mut self, project: &str, known: impl Fn(&Finding) -> Option<Known>) {
        for reported in self.findings.iter_mut().filter(|reported| reported.project == project) {
            // A group is new if any of its copies is new.
            let is_known = reported.copies.iter().all(|copy| known(copy).is_some());
            reported.known = known(&reported.finding).filter(|_| is_known);
        }
    }

    /// Adds a project's malformed and unused suppressions.
    pub fn add_ignores(&mut self, name: &str, project: &Project, build: &Build, campaign: &Campaign) {
        let is_own = |path: &Path| project.role(path) != FileRole::Dependency;
        let mistakes = ignore_mistakes(build).into_iter().map(|(source, mistake)| (build.source(source), mistake));
        let mistakes = mistakes.filter(|(source, _)| is_own(&source.path));
        self.errors.extend(mistakes.map(|(source, mistake)| Problem::of_ignore(name, &source.name, mistake)));
        let idle = campaign.idle_ignores().into_iter().filter(|idle| is_own(&idle.path));
        self.errors.extend(idle.map(|idle| Problem::of_unused_suppression(name, project, &idle)));
    }

    /// The findings of a contract, including groups in which it has a copy.
    pub fn findings_of(&self, contract: &ContractResult) -> impl Iterator<Item = &ReportedFinding> {
        self.findings.iter().filter(move |reported| self.is_finding_of(contract, reported))
    }

    /// Whether a finding or one of its copies belongs to a contract.
    pub fn is_finding_of(&self, contract: &ContractResult, reported: &ReportedFinding) -> bool {
        let mut all = std::iter::once(&reported.finding).chain(&reported.copies);
        reported.project == contract.project
            && all.any(|finding| contract.has(finding) || self.fails_with(contract, finding))
    }

    /// Whether a contract is a mock beside other contracts. Its gaps do not count, and the text folds it.
    fn is_mock(&self, contract: &ContractResult) -> bool {
        let is_listed = |contract: &ContractResult| self.mocks.contains_key(&contract.key());
        is_listed(contract) && !self.contracts.iter().all(is_listed)
    }

    fn tests(&self, contract: &ContractResult) -> &[TestVerdict] {
        self.tests.get(&contract.key()).map_or(&[], Vec::as_slice)
    }

    fn annotations(&self, contract: &ContractResult) -> &[checks::ReportedCheck] {
        self.checks.get(&contract.key()).map_or(&[], |checks| &checks.annotations)
    }

    /// Whether a contract or one of its tests fails with a finding, which may have been made through another contract.
    fn fails_with(&self, contract: &ContractResult, found: &Finding) -> bool {
        self.failures.get(&contract.key()).is_some_and(|ids| ids.contains(&found.id))
            || self.tests(contract).iter().any(|test| test.failure().is_some_and(|it| it.finding == found.id))
    }

    /// A contract's state-changing functions whose every call reverted.
    fn never_succeeded(&self, contract: &ContractResult) -> &[NeverSucceeded] {
        self.never_succeeded.get(&contract.key()).map_or(&[], Vec::as_slice)
    }

    /// Why a fuzzed contract has no result, apart from its findings. A finding may be the reason why a function never succeeds.
    fn doubt(&self, contract: &ContractResult) -> Option<&Skip> {
        let doubt = self.verdicts.get(&contract.key())?.skip()?;
        let is_explained = self.findings_of(contract).any(ReportedFinding::counts) && !doubt.remedy.is_empty();
        (contract.not_fuzzed.is_none() && !is_explained).then_some(doubt)
    }

    /// The verdict on a contract. A known finding does not fail the run, but the contract still fails.
    fn verdict(&self, contract: &ContractResult) -> Verdict {
        let found = self.findings_of(contract).filter(|finding| finding.finding.is_serious()).count() as u64;
        match &contract.not_fuzzed {
            _ if found > 0 => Verdict::Violated(counted(found, "finding")),
            Some(why) => Verdict::skipped(Skip::NOT_FUZZED, why, ""),
            None => self.verdicts.get(&contract.key()).cloned().unwrap_or_else(|| {
                Verdict::skipped(Skip::PENDING, "it did not run on the newest build", "let the fuzzer run longer")
            }),
        }
    }

    fn mark(&self, contract: &ContractResult) -> &'static str {
        match self.verdict(contract) {
            Verdict::Violated(_) => "✗",
            _ if contract.not_fuzzed.is_some() => "–",
            Verdict::Skipped(_) => "!",
            Verdict::NotApplicable | Verdict::Held(_) => "○",
        }
    }

    /// The checks that held on a contract, or `no findings` if it has none.
    fn checked_by(&self, contract: &ContractResult) -> Option<String> {
        let verdict = self.verdict(contract);
        let is_clean = verdict == Verdict::NotApplicable && self.findings_of(contract).next().is_none();
        if verdict.is_held() {
            Some(format!("{} held", summary(&verdict)))
        } else {
            is_clean.then(|| summary(&verdict))
        }
    }

    /// Why a contract was only partly checked, with the remedy.
    fn partly_checked(&self, contract: &ContractResult) -> Option<String> {
        self.doubt(contract).filter(|skip| skip.kind != SkipKind::FailingTest).map(ToString::to_string)
    }

    /// The number of transactions of all contracts.
    pub fn executions(&self) -> u64 {
        self.contracts.iter().map(|contract| contract.executions).sum()
    }

    /// Transactions per second.
    pub fn rate(&self) -> u64 {
        (self.executions() as f64 / self.elapsed.as_secs_f64().max(0.001)) as u64
    }

    /// Whether there is a finding at level warning or above that is not known.
    pub fn found_something(&self) -> bool {
        self.findings.iter().any(ReportedFinding::counts)
    }

    /// Whether Bellwether itself failed somewhere.
    pub fn has_internal_errors(&self) -> bool {
        !self.panicked_projects.is_empty() || self.errors.iter().any(|problem| problem.kind == ProblemKind::Internal)
    }

    /// Whether nothing was fuzzed although something should have been.
    pub fn nothing_ran(&self) -> bool {
        let keeps_from_fuzzing = |problem: &Problem| !matches!(problem.kind, ProblemKind::Ignore | ProblemKind::Note);
        let was_asked = !self.contracts.is_empty() || self.errors.iter().any(keeps_from_fuzzing);
        was_asked && self.contracts.iter().all(|contract| contract.not_fuzzed.is_some())
    }
}
