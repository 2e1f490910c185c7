//! A [`Diff`] collects the search results of all worlds. A [`DiffReport`] is a snapshot of those results.

use super::{
    acceptance::Acceptances,
    builds::{BuildPair, SelectedMutant},
    change::{Change, ChangeKind},
    confirm::Group,
    edits::{Edit, EditId},
    ordinary::is_ordinary,
    rules::ContractRules,
    substitution::{OTHER_BASE, Substitution},
    tally::Tally,
    verdict::{Compared, NEW, Verdict},
};
use bellwether_evm::code::Programs;
use bellwether_oracle::proof::{Checked, Skip};
use bellwether_rules::{Baseline, Explored, Facts, Question, RuleSet, Terms, explain};
use bellwether_source::{
    compile::{Build, ContractId, Severity, SourceId, SourceRange, wrapped_file},
    project::Level,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Transaction, print::counted},
};
use parking_lot::{Mutex, MutexGuard};
use std::{collections::BTreeMap, sync::Arc};

/// The maximum number of groups per edit and kind: a library function may have hundreds of callers.
const MAX_GROUPS: usize = 6;

/// The result of a behaviour diff so far.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct DiffReport {
    /// One example for each function and kind, and for each broken rule: warnings first, then those with ordinary calls, each by
    /// seriousness.
    pub changes: Vec<Arc<Change>>,
    /// Every edit.
    pub edits: Vec<EditReport>,
    /// Notes on the code and calls that were left out of the comparison.
    pub not_compared: Vec<String>,
    /// The comments that accept changes.
    pub acceptances: Arc<Acceptances>,
    /// The part of `not_compared` that both builds have. Each label is a noun to count by: `file`.
    pub(crate) skipped: Vec<Skip>,
    /// The current build, and the baseline's code for it.
    code: Option<(Arc<Build>, Arc<Substitution>)>,
}

impl DiffReport {
    /// Records something that should have been compared. Its label is a noun to count by.
    pub fn skip(&mut self, skip: Skip) {
        if !self.skipped.contains(&skip) {
            self.not_compared.push(skip.to_string());
            self.skipped.push(skip);
        }
    }

    /// Marks the hints of some edits as accepted. Their warnings stay.
    pub fn accept_hints(&mut self, is_accepted: impl Fn(&Edit) -> bool, reason: &str) {
        let all = self.changes.iter_mut().chain(self.edits.iter_mut().flat_map(|edit| &mut edit.changes));
        for change in all.filter(|change| change.level == Level::Hint && change.ignored.is_none()) {
            if is_accepted(&change.edit) {
                Arc::make_mut(change).ignored = Some(reason.to_owned());
            }
        }
    }

    /// The facts of a function. If it is edited, they are compared with those on the baseline.
    pub fn facts(
        &self,
        worlds: &[Explored],
        definition: SourceRange,
        seed: u64,
        stop: &dyn Fn() -> bool,
    ) -> Option<Facts> {
        let (build, baseline) = self.code.as_ref().map(|(build, baseline)| (build, baseline)).unzip();
        let is_current = worlds.first().zip(build).is_some_and(|(world, build)| world.harness.build.id == build.id);
        let edit = self.edits.iter().find(|report| is_current && report.edit.definition() == Some(definition));
        let changes = edit.iter().flat_map(|report| &report.changes);
        let baseline = baseline.filter(|_| edit.is_some_and(|report| report.edit.before.is_some()));
        let on_baseline = |harness: &Harness| {
            let baseline = baseline.filter(|baseline| !baseline.refused.contains_key(&harness.contract))?;
            let terms = match baseline.contracts.get(&harness.contract) {
                Some(replaced) => Terms::of(&baseline.build, replaced.old_id),
                None => Terms::of(&harness.build, harness.contract),
            };
            let (executor, genesis) = baseline.prepare(harness);
            Some(Baseline { executor, genesis, terms })
        };
        let question = Question {
            definition,
            seed,
            edited: edit.map_or(&[], |report| &report.edit.lines),
            changes: changes.map(|change| (change.harness.clone(), change.sequence.clone())).collect(),
            baseline: &on_baseline,
            stop,
        };
        explain(worlds, &question)
    }

    /// The number of things that were not checked, by noun.
    pub fn not_checked(&self) -> BTreeMap<&str, u64> {
        let edits = self.edits.iter().filter(|edit| edit.verdict.skip().is_some()).map(|_| "edit");
        let mut counts = BTreeMap::new();
        edits
            .chain(self.skipped.iter().map(|it| it.label.as_str()))
            .for_each(|noun| *counts.entry(noun).or_default() += 1);
        counts
    }
}

/// The result for one edit.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct EditReport {
    /// The edit.
    pub edit: Edit,
    /// The changes whose call runs the edit.
    pub changes: Vec<Arc<Change>>,
    /// The number of sequences that ran the edit on both builds.
    pub sequences: u64,
    /// The changed lines that no sequence reached, 1-based.
    pub unreached: Vec<u32>,
    /// The result in one line, with code in backticks.
    pub summary: String,
    /// Whether a change was found, or the calls covered the edit well enough to reveal one.
    pub is_conclusive: bool,
    /// The result, of which `summary` and `is_conclusive` are views.
    pub verdict: Verdict,
    is_only_new: bool,
}

impl EditReport {
    /// The summary, with the remedy if there is one.
    pub fn explanation(&self) -> String {
        self.remedy().map_or_else(|| self.summary.clone(), |remedy| format!("{}; {remedy}", self.summary))
    }

    /// The changes that the user has not accepted.
    pub fn open_changes(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().map(Arc::as_ref).filter(|change| change.ignored.is_none())
    }

    /// The changes that are warnings.
    pub fn warnings(&self) -> impl Iterator<Item = &Change> {
        self.open_changes().filter(|change| change.level == Level::Warning)
    }

    /// Whether the code is new, so that the baseline has nothing to compare it with.
    pub fn is_only_new(&self) -> bool {
        self.is_only_new
    }

    /// Whether a compared call has run this line of the edit's file, and the edit changes it.
    pub fn has_reached(&self, line: u32) -> bool {
        self.sequences > 0 && self.edit.lines.contains(&line) && !self.unreached.contains(&line)
    }

    pub fn remedy(&self) -> Option<&'static str> {
        self.verdict.skip().map(|it| it.remedy).filter(|it| !it.is_empty())
    }

    fn new(
        edit: Edit,
        verdict: Verdict,
        changes: Vec<Arc<Change>>,
        sequences: u64,
        unreached: Vec<u32>,
        changes_layout: bool,
    ) -> Self {
        // Behind a deployed proxy, the same edit may do harm.
        let start = if changes_layout { " from a new deployment" } else { "" };
        let reach = if edit.lines.is_empty() { "" } else { "; all changed lines reached" };
        let summary = match &verdict {
            Checked::Held(sequences) => format!("no difference in {}{start}{reach}", counted(*sequences, "sequence")),
            Checked::Violated(change) if changes.len() == 1 => format!("{}{}", change.prefix(), change.message),
            Checked::Violated(change) => {
                format!("{}{} (and {} more)", change.prefix(), change.message, changes.len() - 1)
            }
            Checked::NotApplicable => format!("not compared: {NEW}"),
            Checked::Skipped(skip) if sequences == 0 => format!("not compared: {}", skip.reason),
            Checked::Skipped(skip) => format!("inconclusive after {}: {}", counted(sequences, "sequence"), skip.reason),
        };
        let is_conclusive = verdict.is_held() || verdict.is_violated();
        Self { edit, changes, sequences, unreached, summary, is_conclusive, verdict, is_only_new: false }
    }
}

/// The comparison of one build with a baseline.
pub struct Diff {
    pub(super) builds: BuildPair,
    found: Mutex<Found>,
    on_change: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct Found {
    changes: BTreeMap<Group, Arc<Change>>,
    /// The broken rules, by their edit and name.
    breaches: BTreeMap<(EditId, String), Arc<Change>>,
    tally: Tally,
    rules: BTreeMap<ContractId, Arc<ContractRules>>,
    /// The broken rules of the comparison that this one has replaced.
    earlier_breaches: Vec<Arc<Change>>,
}

impl Found {
    /// Whether a broken rule has no example yet, or only one that is a hint while this one is a warning.
    fn wants_breach(&self, change: &Change) -> bool {
        let known = self.breaches.get(&(change.edits[0], change.name.clone()));
        known.is_none_or(|known| self.is_refuted(known) || change.level < known.level)
    }

    /// Whether the opened access to a function says all that a change says.
    fn is_implied(&self, change: &Change) -> bool {
        let follows_from_access = matches!(change.kind, ChangeKind::NowSucceeds | ChangeKind::AssetGain)
            || change.rule.as_ref().is_some_and(|rule| rule.is_about_access);
        let opens_access = |(group, opened): (&Group, &Arc<Change>)| {
            group.kind == ChangeKind::AccessOpened
                && opened.function == change.function
                && change.edits.iter().any(|edit| opened.edits.contains(edit))
        };
        follows_from_access && self.changes.iter().any(opens_access)
    }

    /// Whether a change breaks a rule that has since been refuted.
    fn is_refuted(&self, change: &Change) -> bool {
        change.rule.as_ref().is_some_and(|rule| self.rules[&change.harness.contract].is_refuted(rule.id))
    }
}

/// An edit shows one of its changes at a time, so the acceptance of that one also covers the edit's hints.
fn accept_other_hints(changes: &mut [Arc<Change>]) {
    let accepted = changes.iter().filter_map(|change| Some((*change.edits.first()?, change.ignored.clone()?)));
    let reasons = BTreeMap::from_iter(accepted);
    for change in changes.iter_mut().filter(|change| change.level == Level::Hint && change.ignored.is_none()) {
        if let Some(reason) = change.edits.first().and_then(|edit| reasons.get(edit)) {
            Arc::make_mut(change).ignored = Some(reason.clone());
        }
    }
}

impl Diff {
    pub fn new(
        before: (Arc<Build>, Option<SelectedMutant>),
        build: Arc<Build>,
        programs: Arc<Programs>,
        on_change: Box<dyn Fn() + Send + Sync>,
    ) -> Self {
        let builds = BuildPair::new(before, build, programs);
        Self { builds, found: Mutex::default(), on_change }
    }

    /// Whether a world has anything to compare.
    pub fn applies_to(&self, harness: &Harness) -> bool {
        Arc::ptr_eq(&harness.build, &self.builds.build)
            && harness.proxied().is_none()
            && !self.builds.edits_in(harness).is_empty()
            && (harness.kind() != HarnessKind::Test || self.builds.baseline.suits_tests())
    }

    /// The lines of the edited functions with their file's name, the changed ones first.
    pub fn lines(&self) -> Vec<(&str, u32)> {
        let mut lines =
            Vec::from_iter(self.builds.reachable.lines.iter().map(|(id, line)| (&self.builds.edits[*id], *line)));
        lines.sort_by_key(|(edit, line)| !edit.lines.contains(line));
        lines.into_iter().map(|(edit, line)| (edit.source.name.as_str(), line)).collect()
    }

    pub fn is_with(&self, baseline: &Build) -> bool {
        self.builds.baseline.build.id == baseline.id
    }

    /// The baseline's version of a world's contract, if rules are worth learning on it: it is production code, and has changed.
    pub fn edited_contract(&self, harness: &Harness) -> Option<ContractId> {
        let baseline = &self.builds.baseline;
        let old_id = baseline.contracts.get(&harness.contract)?.old_id;
        let is_own =
            !harness.build.source(harness.compiled().source).foreign && !harness.build.is_wrapper(harness.contract);
        let is_edited = self.applies_to(harness) && !harness.runs_code_of(old_id, &baseline.programs);
        (is_own && harness.kind() == HarnessKind::Contract && is_edited).then_some(old_id)
    }

    /// Takes the rules that a contract of the current build had on the baseline, which is called `base`. Returns whether they are
    /// new, and any applies.
    pub fn add_rules(&self, contract: ContractId, learned: &RuleSet, base: &str) -> bool {
        if self.rules_of(contract).is_some() {
            return false;
        }
        let Some(rules) = ContractRules::new(&self.builds, contract, learned, base) else { return false };
        let mut found = self.found();
        let is_new = !found.rules.contains_key(&contract);
        found.rules.entry(contract).or_insert_with(|| Arc::new(rules));
        is_new
    }

    pub(super) fn rules_of(&self, contract: ContractId) -> Option<Arc<ContractRules>> {
        self.found().rules.get(&contract).cloned()
    }

    /// Remembers the calls that broke rules before this build.
    pub fn keep_breaches_of(&self, earlier: &Self) {
        let breaches = earlier.report().changes.into_iter().filter(|change| change.rule.is_some());
        self.found().earlier_breaches = breaches.collect();
    }

    /// The changes whose calls may break a rule.
    pub(super) fn examples(&self) -> Vec<Arc<Change>> {
        let found = self.found();
        found.earlier_breaches.iter().chain(found.changes.values()).chain(found.breaches.values()).cloned().collect()
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock()
    }

    /// Whether a group needs an example, or its current example is less realistic than `transactions`.
    pub(super) fn wants(&self, group: &Group, transactions: &[Transaction]) -> bool {
        let changes = &self.found().changes;
        let mut of_edit = changes.iter().filter(|(known, _)| known.edit == group.edit);
        match (&group.function, changes.get(group)) {
            (None, _) => of_edit.next().is_none(),
            (Some(_), Some(known)) => !is_ordinary(&known.sequence.transactions) && is_ordinary(transactions),
            // Accepted changes must not keep others out.
            (Some(_), None) => {
                of_edit.filter(|(_, known)| known.kind == group.kind && known.ignored.is_none()).count() < MAX_GROUPS
            }
        }
    }

    pub(super) fn publish(&self, group: Group, change: Change) {
        let mut found = self.found();
        let is_better = |known: &Arc<Change>| {
            is_ordinary(&known.sequence.transactions) && !is_ordinary(&change.sequence.transactions)
        };
        if found.changes.get(&group).is_some_and(is_better) {
            return;
        }
        found.changes.insert(group, Arc::new(change));
        drop(found);
        (self.on_change)();
    }

    pub(super) fn wants_breach(&self, change: &Change) -> bool {
        self.found().wants_breach(change)
    }

    /// One function stands for all that an edit makes break the same rule.
    pub(super) fn publish_breach(&self, change: Change) {
        let mut found = self.found();
        if found.wants_breach(&change) {
            found.breaches.insert((change.edits[0], change.name.clone()), Arc::new(change));
            drop(found);
            (self.on_change)();
        }
    }

    pub(super) fn count(&self, more: Tally) {
        self.found().tally.merge(more);
    }

    pub fn report(&self) -> DiffReport {
        let found = self.found();
        let Found { changes: by_group, breaches, tally, .. } = &*found;
        let has_direct_example = |edit: EditId| {
            by_group.keys().any(|group| group.edit == edit && group.function.is_some())
                || breaches.keys().any(|(broken, _)| *broken == edit)
        };
        let compared = by_group.iter().filter(|(group, _)| group.function.is_some() || !has_direct_example(group.edit));
        let mut changes = Vec::from_iter(compared.map(|(_, change)| change).chain(breaches.values()).cloned());
        changes.retain(|change| !found.is_implied(change) && !found.is_refuted(change));
        accept_other_hints(&mut changes);
        changes.sort_by_key(|change| {
            let is_direct = change.function.trim_start_matches("exposed_") == change.edit.function;
            // A varied setup, such as an account in a token's place, seldom shows what the edit is about.
            let is_varied = !change.harness.has_fixed_setup() && change.sequence.setup != change.harness.setup;
            let is_contrived = is_varied || !is_ordinary(&change.sequence.transactions);
            let rank = (change.ignored.is_some(), change.level, change.kind > ChangeKind::AssetGain);
            (rank, is_contrived, change.kind, !is_direct, change.rule.as_ref().map(|rule| rule.id))
        });
        let edits = (0..self.builds.edits.len()).map(|id| self.edit_report(id, &changes, tally)).collect();
        let BuildPair { baseline, build, acceptances, .. } = &self.builds;
        let refused = baseline.refused.iter().filter(|(id, _)| !build.source(build.contract(**id).source).foreign);
        let mut report = DiffReport {
            code: Some((build.clone(), baseline.clone())),
            changes,
            edits,
            not_compared: baseline.notes.clone(),
            acceptances: acceptances.clone(),
            skipped: Vec::new(),
        };
        refused.map(|(_, why)| why).chain(&tally.skipped).for_each(|skip| report.skip(skip.clone()));
        self.add_uncompiled(&mut report);
        report
    }

    fn edit_report(&self, id: EditId, changes: &[Arc<Change>], tally: &Tally) -> EditReport {
        let (edit, compared) = (self.builds.edits[id].clone(), Compared { id, builds: &self.builds, tally });
        let changes: Vec<_> = changes.iter().filter(|change| change.edits.contains(&id)).cloned().collect();
        let shown = changes.iter().find(|change| change.function == edit.function).or(changes.first());
        let verdict = shown.cloned().map_or_else(|| compared.verdict(), Checked::Violated);
        let is_only_new = changes.is_empty() && compared.is_only_new();
        let changes_layout = self.builds.baseline.changes_layout_with(&self.builds.build, edit.place.0);
        EditReport {
            is_only_new,
            ..EditReport::new(edit, verdict, changes, compared.sequences(), compared.unreached(), changes_layout)
        }
    }

    /// Adds the files that do not compile in the baseline. Their edits are unknown, so each counts as one.
    fn add_uncompiled(&self, report: &mut DiffReport) {
        let (before, build) = (&self.builds.baseline.build, &self.builds.build);
        let errors = before
            .diagnostics
            .iter()
            .filter(|diagnostic| diagnostic.severity == Severity::Error)
            .map(|diagnostic| (&diagnostic.file, &diagnostic.message));
        let errors = errors.chain(before.left_out.iter().map(|it| (&it.file, &it.message)));
        for name in before.failed.iter().filter(|name| wrapped_file(name) == name.as_str()) {
            let error = errors.clone().min_by_key(|(file, _)| !file.ends_with(name));
            let error = error.and_then(|(_, message)| message.lines().next()).unwrap_or("solc gave no answer");
            let reason = format!("{name} does not compile in the base ({})", error.trim_end_matches('.'));
            let skip = Skip::new("file", reason, OTHER_BASE);
            match (0..).map(SourceId).zip(&build.sources).find(|(_, it)| it.name == *name && !it.is_test) {
                Some((id, source)) => {
                    report.not_compared.push(skip.to_string());
                    let edit = Edit::of_file(id, source);
                    report.edits.push(EditReport::new(edit, Checked::Skipped(skip), Vec::new(), 0, Vec::new(), false));
                }
                None => report.skip(skip),
            }
        }
    }
}
