//! The results of a run, and their output formats.

use crate::{
    compile::{Build, ContractId},
    convert::{IntoReleased, ToEngine, edit, mirror},
    corpus::exchange::Counts,
    diff::DiffReport,
    finding::Finding,
    fuzz::{Campaign, Event},
    project::{Products, Project},
};
use bellwether_report as engine;
use serde_json::Value;
use std::{sync::Arc, time::Duration};

pub use engine::{
    BranchCoverage, ContractResult, FileCoverage, FunctionCoverage, Known, Problem, ProblemKind, TargetResult, counted,
    rate,
};

mirror! {
    /// The result of a fuzzing run over one project or several.
    #[derive(Debug)]
    pub struct Report wraps engine::Report {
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
        pub findings: Vec<ReportedFinding> => twin,
        /// The suppressed findings.
        pub ignored: Vec<ReportedFinding> => twin,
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
        /// The coverage of the projects' own files, if requested.
        pub coverage: Vec<FileCoverage>,
        /// The corpus sync counts, if the run joined a fleet.
        pub exchange: Option<Counts>,
    }
}

impl Report {
    /// An empty report.
    pub fn new(seed: u64, workers: usize) -> Self {
        engine::Report::new(seed, workers).into_released()
    }

    /// The report as an HTML page.
    pub fn to_html(&self) -> String {
        self.to_engine().to_html()
    }

    /// The report as JSON.
    pub fn to_json(&self) -> Value {
        self.to_engine().to_json()
    }

    /// The report as JUnit XML.
    pub fn to_junit(&self) -> String {
        self.to_engine().to_junit()
    }

    /// The report as an lcov tracefile, with a record for each file whose code was selected for fuzzing. A file that
    /// does not compile gets a record without hits. Comments explain why a contract was not fuzzed.
    pub fn to_lcov(&self) -> String {
        self.to_engine().to_lcov()
    }

    /// Adds the files that are not part of a build, one problem for each reason, and its invalid annotations.
    pub fn add_left_out(&mut self, name: &str, project: &Project, build: &Build) {
        edit(self, |engine| engine.add_left_out(name, project, build));
    }

    /// Adds a contract on which no transaction was run.
    pub fn add_not_fuzzed(&mut self, project: &str, build: &Build, contract: ContractId, why: &str) {
        edit(self, |engine| engine.add_not_fuzzed(project, build, contract, why));
    }

    /// Adds the parts of a campaign's event that its final state does not show: problems, and contracts without a session.
    pub fn add_event(&mut self, project: &str, event: &Event) {
        edit(self, |engine| engine.add_event(project, &event.to_engine()));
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
        edit(self, |engine| engine.add_campaign(project, &campaign.engine, products, elapsed, waited))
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
        edit(self, |engine| {
            engine.add_coverage(name, project, build, contracts, campaign.map(|campaign| &campaign.engine))
        });
    }

    /// Adds the coverage of the fuzzer's own calls apart from that of the project's tests. The arguments are those of
    /// `add_coverage`.
    pub fn add_split_coverage(
        &mut self,
        name: &str,
        project: &Project,
        build: &Arc<Build>,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
    ) {
        edit(self, |engine| {
            engine.add_split_coverage(name, project, build, contracts, campaign.map(|campaign| &campaign.engine))
        });
    }

    /// Marks the findings of a project that are known.
    pub fn mark_known(&mut self, project: &str, known: impl Fn(&Finding) -> Option<Known>) {
        edit(self, |engine| engine.mark_known(project, |finding| known(&finding.clone().into_released())));
    }

    /// Adds a project's malformed and unused suppressions.
    pub fn add_ignores(&mut self, name: &str, project: &Project, build: &Build, campaign: &Campaign) {
        edit(self, |engine| engine.add_ignores(name, project, build, &campaign.engine));
    }

    /// The findings of a contract, including groups in which it has a copy.
    pub fn findings_of(&self, contract: &ContractResult) -> impl Iterator<Item = &ReportedFinding> {
        self.findings.iter().filter(move |reported| self.engine.is_finding_of(contract, &reported.to_engine()))
    }

    /// The number of transactions of all contracts.
    pub fn executions(&self) -> u64 {
        self.to_engine().executions()
    }

    /// Transactions per second.
    pub fn rate(&self) -> u64 {
        self.to_engine().rate()
    }

    /// Whether there is a finding at level warning or above that is not known.
    pub fn found_something(&self) -> bool {
        self.to_engine().found_something()
    }

    /// Whether nothing was fuzzed although something should have been.
    pub fn nothing_ran(&self) -> bool {
        self.to_engine().nothing_ran()
    }

    /// The report as a SARIF log with one run.
    pub fn to_sarif(&self) -> Value {
        self.to_engine().to_sarif()
    }

    /// The report as text, optionally coloured: the findings, a line for each contract, the problems, and the totals.
    pub fn to_text(&self, color: bool) -> String {
        self.to_engine().to_text(color)
    }
}

mirror! {
    /// A finding, with the project that it belongs to.
    #[derive(Debug, Clone)]
    pub struct ReportedFinding copies engine::ReportedFinding {
        /// The project's root, as the user gave it.
        pub project: String,
        /// The finding.
        pub finding: Arc<Finding> => twin,
        /// Findings of the same code in other contracts.
        pub copies: Vec<Arc<Finding>> => twin,
        /// Why the finding counts as pre-existing, if it does.
        pub known: Option<Known>,
    }
}

impl ReportedFinding {
    /// FINDING.json.
    pub fn to_json(&self) -> Value {
        self.to_engine().to_json()
    }

    /// Whether the finding fails the run.
    pub fn counts(&self) -> bool {
        self.to_engine().counts()
    }
}

/// The result of `bellwether diff`.
#[derive(Debug)]
pub struct DiffOutput<'a> {
    report: bellwether_diff::DiffReport,
    project: &'a str,
    base: &'a str,
    seed: u64,
}

impl<'a> DiffOutput<'a> {
    /// `project` is the path of the project's root as the user gave it, and `base` the revision.
    pub fn new(report: &'a DiffReport, project: &'a str, base: &'a str, seed: u64) -> Self {
        Self { report: report.to_engine(), project, base, seed }
    }

    /// False if there are edits and none of them could be compared.
    pub fn has_run(&self) -> bool {
        self.engine().has_run()
    }

    /// The diff as plain text, for terminals.
    pub fn to_text(&self) -> String {
        self.engine().to_text()
    }

    /// The diff as Markdown, for job summaries and pull requests.
    pub fn to_markdown(&self) -> String {
        self.engine().to_markdown()
    }

    /// One JSON object.
    pub fn to_json(&self) -> Value {
        self.engine().to_json()
    }

    /// SARIF 2.1.0, without ignored changes.
    pub fn to_sarif(&self) -> Value {
        self.engine().to_sarif()
    }

    fn engine(&self) -> engine::DiffOutput<'_> {
        engine::DiffOutput::new(&self.report, self.project, self.base, self.seed)
    }
}
