//! Adds a [`Finished`] search to the result: what the edits have broken, and what was not seen.

use super::{
    affected::Affected,
    breakage::{Breakage, dead_functions, only_lacks_functions},
    facts,
    search::{EarlyEnd, Outcome},
    subject::Subject,
    unseen, untested,
};
use bellwether_campaign::Campaign;
use bellwether_fork::panics::Activity;
use bellwether_fuzzer::Event;
use bellwether_report::{Known, Report, ReportedFinding, check::CheckOutput};
use bellwether_source::compile::{Build, ContractId, SetupFact};
use bellwether_world::harness::HarnessKind;
use std::{sync::Arc, time::Duration};

const STOPPED: &str = "the check stopped at the first breakage";
const NO_TURN: &str = "the check ended before its turn; allow more `--seconds`";

pub(super) struct Finished<'a> {
    pub(super) subject: &'a Subject,
    pub(super) build: &'a Arc<Build>,
    /// Whether the build has the project's own settings, so that its tests behave as under forge.
    pub(super) is_final_build: bool,
    pub(super) campaign: &'a Campaign,
    pub(super) events: Vec<Event>,
    pub(super) affected: &'a Affected<'a>,
    pub(super) breakage: &'a Breakage<'a>,
    pub(super) outcome: Outcome,
}

impl Finished<'_> {
    /// `contracts` are those of the campaign.
    pub(super) fn report(&self, mut contracts: Vec<ContractId>, elapsed: Duration, result: &mut CheckOutput) {
        let Self { subject, build, campaign, .. } = *self;
        let Subject { name, project, edits, .. } = subject;
        let report = &mut result.report;
        self.events.iter().for_each(|event| report.add_event(name, event));
        let waited = if self.outcome.early_end == Some(EarlyEnd::Breakage) { STOPPED } else { NO_TURN };
        report.add_campaign(name, campaign, &project.config.products(), elapsed, waited);
        report.suggest_recording(name, project);
        if report.is_verbose {
            report.add_traces(name, campaign, false);
        }
        self.judge_findings(report);
        let mut diff = campaign.diff_report();
        diff.not_compared.extend_from_slice(&self.outcome.unchecked_rules);
        if self.outcome.early_end.is_none() {
            result.add_dead_functions(dead_functions(campaign, &diff.changes));
        }
        // A breakage is to be read first, and a check that is out of time ends now.
        if self.outcome.early_end.is_none() && !self.outcome.has_same_bytecode {
            facts::report(subject, build, campaign, &diff, result);
        }
        result.add_diff(name, diff);
        if !result.has_breakage() {
            self.judge_setups(result);
            self.judge_tests(result);
        }

        if let Some(error) = &self.outcome.base_error {
            result.add_unchecked_edit(name, "", &format!("behaviour is not compared: {error}"));
        }
        let changed = self.affected.changed(campaign);
        contracts.retain(|id| self.is_as_before(*id) || !changed.contains(id) && !self.affected.is_touched(*id));
        result.omit_unaffected(name, build, &contracts, edits.as_ref().is_some_and(|edits| edits.has_data));
        unseen::report(subject, build, (!self.outcome.has_same_bytecode).then_some(campaign), result);
        if !result.has_breakage() && !self.outcome.has_same_bytecode {
            untested::report(subject, build, &campaign.tests(), result);
        }
        // Judging may have added some.
        result.report.add_panics(name, campaign);
        result.is_unfinished |= self.is_unfinished();
    }

    /// Whether work was left undone that another run may do.
    fn is_unfinished(&self) -> bool {
        let Outcome { early_end, is_cut_short, base_error, unchecked_rules, .. } = &self.outcome;
        let lacks_rules = *early_end == Some(EarlyEnd::Time) && !unchecked_rules.is_empty();
        *is_cut_short || lacks_rules || base_error.is_some() || !self.campaign.panicked().is_empty()
    }

    /// The result of comparing a contract with the base. `None` after a panic, which leaves the contract not checked.
    fn compared<T>(&self, build: &Build, contract: ContractId, work: impl FnOnce() -> T) -> Option<T> {
        let name = build.qualified_name(contract);
        Activity::Comparing.run(name.1, work).map_err(|error| self.campaign.report_panic(name, &error)).ok()
    }

    fn is_as_before(&self, contract: ContractId) -> bool {
        self.outcome.has_same_bytecode && HarnessKind::of(self.build, contract) == HarnessKind::Contract
    }

    /// Marks the old findings, and replaces one if the edits have opened a new way to its failure.
    fn judge_findings(&self, report: &mut Report) {
        let name = &self.subject.name;
        report.mark_known(name, |finding| self.breakage.is_old(finding).then_some(Known::Unchanged));
        report.findings.retain(|it| it.project != *name || !it.counts() || self.breakage.is_confirmed(&it.finding));
        if report.found_something() {
            return;
        }
        for reported in report.findings.iter_mut().filter(|it| it.project == *name && it.finding.is_serious()) {
            let new_way = reported.copies.iter().chain([&reported.finding]).find_map(|old| {
                self.compared(&old.harness.build, old.harness.contract, || self.breakage.new_way(self.campaign, old))?
            });
            if let Some(finding) = new_way {
                *reported = ReportedFinding { project: name.clone(), finding, copies: Vec::new(), known: None };
            }
        }
    }

    /// Reports the contracts and tests that could be set up on the base, and no longer can.
    fn judge_setups(&self, result: &mut CheckOutput) {
        let Self { subject, build, .. } = *self;
        let panicked = self.campaign.panicked();
        for event in &self.events {
            let (contract, why) = match event {
                Event::Worldless { contract, why, .. } => (*contract, why),
                Event::Undeployable { harness, why, .. } if !only_lacks_functions(harness) => (harness.contract, why),
                _ => continue,
            };
            let may_be_broken = match HarnessKind::of(build, contract) {
                HarnessKind::Contract => self.affected.is_touched(contract) && !self.is_as_before(contract),
                _ => self.is_final_build && !build.has_setup_fact(contract, SetupFact::Unsupported),
            };
            if may_be_broken
                && panicked.iter().all(|it| it.contract != contract)
                && result.cannot_run(&subject.name, build, contract)
                && self.compared(build, contract, || self.breakage.was_set_up(build, contract)) == Some(true)
            {
                result.add_broken_contract(&subject.name, build, contract, why);
            }
        }
    }

    /// Reports the tests that forge now fails, although no finding says so.
    fn judge_tests(&self, result: &mut CheckOutput) {
        if !self.is_final_build {
            return;
        }
        for test in self.campaign.tests().list {
            let has_lost_all_inputs = self.outcome.early_end.is_none()
                && test.verdict.gap().is_some()
                && self.compared(&test.build, test.contract, || self.breakage.has_lost_all_inputs(&test)) == Some(true);
            let why = if has_lost_all_inputs {
                format!("`vm.assume` rejects every input of `{}`", test.verdict.name())
            } else if let Some(finding) = self.breakage.muted_failure(&test) {
                format!(
                    "`{}` fails at {}:{}: {}",
                    test.verdict.name(),
                    finding.file,
                    finding.lines.line,
                    finding.message
                )
            } else {
                continue;
            };
            result.add_broken_contract(&self.subject.name, self.build, test.contract, &why);
        }
    }
}
