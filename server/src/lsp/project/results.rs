//! [`Results`] holds a project's last build, its latest failure, its findings and its unfuzzed contracts. It is plain
//! data, without threads or a campaign, so requests can read a snapshot of it.

use super::{
    build::{BuildFailure, Compiled},
    measured::Measured,
    settled::{SearchProgress, Settled},
    test_obstacle::{DeclaredTest, Obstacle, TestSummary},
};
use crate::lsp::documents::{Documents, TrackedRange};
use bellwether_campaign::IdleIgnore;
use bellwether_diff::{Change, DiffReport, Edit, EditReport, StaleAcceptance};
use bellwether_finding::{Finding, Pattern, distinct, patterns};
use bellwether_fuzzer::{FurthestCall, Remark, Survey};
use bellwether_mutate::{Mutant, Outcome};
use bellwether_oracle::oracle::{UserCheck, traits};
use bellwether_source::{
    compile::{self, Build, ContractId, Source},
    project::{FileRole, Level, Run},
};
use bellwether_world::harness::Harness;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

/// The most measurements of earlier builds that are kept. Each holds its build in memory.
const MAX_EARLIER: usize = 3;

/// A project's results. Cloning copies the maps but shares their values.
#[derive(Debug, Clone, Default)]
pub(crate) struct Results {
    /// The project's folder or single file.
    pub(crate) path: PathBuf,
    /// Why the search does not run, although it may have work left.
    pub(super) halt: Option<Obstacle>,
    /// The tests of the files that were not compiled or are not fuzzed.
    pub(super) declared_tests: Arc<[DeclaredTest]>,
    /// A cache, which each change clears.
    pub(super) test_summary: OnceLock<TestSummary>,
    /// The last build, once there is one.
    pub(crate) compiled: Option<Arc<Compiled>>,
    /// The reason why the last attempt failed, if it did.
    pub(crate) failure: Option<Arc<BuildFailure>>,
    findings: BTreeMap<String, Arc<Finding>>,
    /// The ids of findings suppressed by comments that are not compiled yet.
    pub(super) typed_ignores: BTreeSet<String>,
    /// The ids of findings that were confirmed on this build.
    confirmed: BTreeSet<String>,
    /// The harnesses of the fuzzed contracts.
    fuzzed: Arc<[Arc<Harness>]>,
    /// Suppressions that were unused at the last coverage plateau.
    unused_suppressions: Arc<[IdleIgnore]>,
    /// Notes and hints about contracts.
    remarks: Arc<[(Remark, Level)]>,
    /// The findings whose replay was inconclusive.
    unreplayed: Arc<[(Remark, Level)]>,
    /// The last measurement.
    measured: Arc<Measured>,
    /// The last measurements of earlier builds, the latest first, until the verdicts on this build have settled.
    earlier: Vec<Arc<Measured>>,
    /// The last good measurement of each file that failed to compile in the last build.
    last_good: BTreeMap<PathBuf, Arc<Measured>>,
    /// Whether files have changed since the last measurement.
    is_stale: bool,
    /// The files of earlier builds that no longer exist.
    deleted: BTreeSet<PathBuf>,
    /// The name of the baseline, and how this build differs from it.
    pub(crate) behaviour: Option<Arc<(String, DiffReport)>>,
    /// That of the build before, until this one is compared.
    pub(super) earlier_behaviour: Option<Arc<(String, DiffReport)>>,
    /// The comments that accept nothing.
    pub(crate) stale_acceptances: Arc<[StaleAcceptance]>,
    /// The files that the baseline lacks.
    pub(crate) new_files: Arc<[PathBuf]>,
    /// Whether the client wants `calm` unless the user sets it.
    pub(super) is_calm_by_default: bool,
    /// Whether the last save still has its share of the search.
    is_searching_edit: bool,
    /// Whether the search has ended, so that no verdict changes before the next save.
    pub(crate) is_search_over: bool,
    settled: Arc<Settled>,
    /// Whether the project has been fuzzed on an earlier build.
    is_rebased: bool,
    /// The ids of the findings that the first build did not have.
    introduced: BTreeSet<String>,
    /// Those of them whose calls were replayed on the baseline, and do not revert there in the same way.
    absent_on_baseline: BTreeSet<String>,
    /// The mutants that were run since their function last changed, by id.
    pub(crate) mutants: Arc<BTreeMap<String, (Mutant, Outcome)>>,
    /// Contracts that are not fuzzed, by file and name.
    not_fuzzed: BTreeMap<(String, String), NotFuzzed>,
}

/// A contract that cannot be fuzzed.
#[derive(Debug, Clone)]
pub(crate) struct NotFuzzed {
    /// The build that contains the contract.
    pub(crate) build: Arc<Build>,
    /// The contract's id in `build`.
    pub(crate) contract: ContractId,
    /// The reason.
    pub(crate) why: String,
}

impl NotFuzzed {
    /// The file that defines the contract.
    pub(crate) fn source(&self) -> &Source {
        self.build.source(self.build.shown_at(self.contract).0)
    }
}

impl std::fmt::Display for NotFuzzed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} is not fuzzed: {}", self.build.contract(self.contract).name, self.why)
    }
}

/// A name for each project that tells it from the others: the end of its path. `None` if it is the only one.
pub(crate) fn project_names(projects: &[Arc<Results>]) -> Vec<Option<String>> {
    let name = |own: &Arc<Results>| {
        let parts = Vec::from_iter(own.path.components());
        let mut ends = (0..parts.len()).rev().map(|start| PathBuf::from_iter(&parts[start..]));
        let end = ends.find(|end| projects.iter().filter(|other| other.path.ends_with(end)).count() == 1);
        end.as_ref().unwrap_or(&own.path).display().to_string()
    };
    projects.iter().map(|own| (projects.len() > 1).then(|| name(own))).collect()
}

/// A finding's oracle, file and source text, which identify its location across builds.
fn place(finding: &Finding) -> (&str, &str, &str) {
    let source = finding.harness.build.source(finding.violation.place.source);
    (finding.violation.oracle, &finding.file, finding.span.text(&source.text))
}

impl Results {
    /// The results of a project before its first build.
    pub(super) fn new(path: PathBuf) -> Self {
        Self { path, ..Self::default() }
    }

    /// Sets the contracts that are fuzzed.
    pub(crate) fn set_fuzzed(&mut self, harnesses: Vec<Arc<Harness>>) {
        self.fuzzed = harnesses.into();
    }

    /// A file's fuzzed contracts, each with the current range of its name.
    pub(crate) fn fuzzed_in<'a>(
        &'a self,
        path: &'a Path,
        documents: &'a Documents,
    ) -> impl Iterator<Item = (&'a Harness, TrackedRange)> {
        self.fuzzed.iter().filter_map(move |harness| {
            let source = harness.build.source(harness.compiled().source);
            let name = (source.path == path).then(|| harness.build.name_span(harness.contract))?;
            Some((&**harness, documents.locate(path, &source.text, name, self.text_on_disk(path))?))
        })
    }

    /// Sets a new build. Existing findings stay, re-rated under its settings, until they are replayed.
    pub(crate) fn built(&mut self, compiled: Arc<Compiled>) {
        for finding in self.findings.values_mut() {
            *finding = Finding::shared_under(finding, &compiled.project.config);
        }
        let build = &compiled.build;
        for name in &build.failed {
            self.last_good.entry(build.root.join(name)).or_insert_with(|| self.measured.clone());
        }
        let earlier = self.compiled.iter().flat_map(|before| &before.build.sources).map(|source| &source.path);
        self.deleted.extend(earlier.filter(|path| build.source_at(path).is_none()).cloned());
        self.deleted.retain(|path| build.source_at(path).is_none() && !path.exists());
        self.failure = None;
        self.compiled = Some(compiled);
        self.declared_tests = self.find_declared_tests().into();
    }

    /// Records a failed build. The last good build stays.
    pub(crate) fn failed(&mut self, failure: BuildFailure) {
        self.failure = Some(Arc::new(failure));
    }

    /// Clears the results of a campaign that has ended.
    pub(crate) fn forget_campaign(&mut self) {
        self.behaviour = None;
        self.earlier_behaviour = None;
        self.settled = Arc::default();
        self.is_rebased = false;
        self.introduced.clear();
        self.absent_on_baseline.clear();
        self.findings.clear();
        self.unreplayed = Arc::default();
        self.fuzzed = Arc::default();
        self.unused_suppressions = Arc::default();
        self.remarks = Arc::default();
        self.measured = Arc::default();
        self.earlier.clear();
        self.last_good.clear();
        self.not_fuzzed.clear();
    }

    /// Starts a rebase: no finding is confirmed on the new build yet.
    pub(crate) fn turn(&mut self) {
        self.earlier.insert(0, self.measured.clone());
        self.earlier.dedup_by(|one, other| Arc::ptr_eq(one, other));
        // The oldest stays, since its verdicts had settled.
        if self.earlier.len() > MAX_EARLIER {
            self.earlier.remove(MAX_EARLIER - 1);
        }
        self.earlier_behaviour = self.behaviour.take().or(self.earlier_behaviour.take());
        self.is_rebased |= !self.measured.survey.contracts.is_empty();
        self.introduced.retain(|id| self.findings.contains_key(id));
        self.absent_on_baseline.retain(|id| self.introduced.contains(id));
        self.not_fuzzed.clear();
        self.confirmed.clear();
        self.unused_suppressions = Arc::default();
        self.remarks = Arc::default();
    }

    /// Sets the unused suppressions. Returns whether they changed.
    pub(crate) fn set_unused_suppressions(&mut self, idle: Vec<IdleIgnore>) -> bool {
        let changed = *self.unused_suppressions != *idle;
        self.unused_suppressions = idle.into();
        changed
    }

    /// Sets the notes and hints about contracts. Returns whether they changed.
    pub(crate) fn set_remarks(&mut self, remarks: Vec<(Remark, Level)>) -> bool {
        let changed = *self.remarks != *remarks;
        self.remarks = remarks.into();
        changed
    }

    /// Sets the findings whose replay was inconclusive. Returns whether they changed.
    pub(crate) fn set_unreplayed(&mut self, unreplayed: Vec<(Remark, Level)>) -> bool {
        let changed = *self.unreplayed != *unreplayed;
        self.unreplayed = unreplayed.into();
        changed
    }

    /// Sets the measurement of the last build.
    pub(crate) fn set_measured(&mut self, measured: Measured) {
        self.measured = Arc::new(measured);
        if let Some(Compiled { build, project, .. }) = self.compiled.as_deref() {
            self.last_good.retain(|path, _| build.failed.contains(&project.relative(path)));
        }
    }

    /// Records how far the search was at the last measurement.
    pub(super) fn set_progress(&mut self, progress: &SearchProgress) {
        self.is_searching_edit = progress.is_searching_edit && !progress.is_over;
        self.is_search_over = progress.is_over;
        Arc::make_mut(&mut self.settled).update(&self.measured.survey, progress);
    }

    pub(crate) fn settled(&self) -> &Settled {
        &self.settled
    }

    /// The `calm` setting.
    pub(crate) fn is_calm(&self) -> bool {
        self.compiled.as_ref().and_then(|compiled| compiled.project.config.calm).unwrap_or(self.is_calm_by_default)
    }

    /// The edits of this build.
    pub(crate) fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.behaviour.iter().flat_map(|behaviour| &behaviour.1.edits).map(|report| &report.edit)
    }

    /// The edits of the last build that was compared.
    pub(crate) fn last_edits(&self) -> &[EditReport] {
        self.behaviour.as_ref().or(self.earlier_behaviour.as_ref()).map_or(&[], |behaviour| &behaviour.1.edits)
    }

    /// The furthest calls of the edited functions that have had their search, and revert without a reason.
    pub(crate) fn reverting_edits(&self) -> Vec<&FurthestCall> {
        if self.is_searching_edit {
            return Vec::new();
        }
        let is_edited = |call: &FurthestCall| {
            let Some((source, span)) = call.definition else { return false };
            let source = call.harness.build.source(source);
            self.edits().any(|edit| {
                edit.source.path == source.path && span.contains(edit.head) && edit.source.text == source.text
            })
        };
        let calls = self.survey().contracts.iter().flat_map(|contract| &contract.furthest_calls);
        calls.filter(|call| !call.has_reason() && is_edited(call)).collect()
    }

    /// The findings that have come with a save.
    pub(crate) fn introduced_findings(&self) -> impl Iterator<Item = &Arc<Finding>> {
        self.findings().filter(|finding| self.introduced.contains(&finding.id))
    }

    /// The failing assertions that have come with a save, and may only have been found late.
    pub(super) fn unreplayed_on_baseline(&self) -> Vec<Arc<Finding>> {
        let is_wanted = |finding: &&Arc<Finding>| {
            let is_assertion = traits(finding.violation.oracle).user_check == Some(UserCheck::Assertion);
            is_assertion && self.introduced.contains(&finding.id) && !self.absent_on_baseline.contains(&finding.id)
        };
        self.findings().filter(is_wanted).cloned().collect()
    }

    /// A failure that the baseline has too has not come with a save.
    pub(super) fn replayed_on_baseline(&mut self, id: &str, fails_there: bool) {
        if fails_there {
            self.introduced.remove(id);
        } else {
            self.absent_on_baseline.insert(id.to_owned());
        }
    }

    /// Sets whether files have changed since the last measurement.
    pub(crate) fn set_stale(&mut self, is_stale: bool) {
        self.is_stale = is_stale;
    }

    /// The last measurement, and whether it is stale.
    pub(crate) fn measured(&self) -> (&Measured, bool) {
        (&self.measured, self.is_stale)
    }

    /// The measurements whose verdicts stand in for those that this build lacks so far.
    pub(crate) fn earlier_measurements(&self) -> impl Iterator<Item = &Measured> {
        self.earlier.iter().map(|it| &**it)
    }

    /// Drops the measurements of earlier builds.
    pub(super) fn settle(&mut self) {
        self.earlier.clear();
    }

    /// Like `measured`, for one file. If the file does not compile, returns its last good measurement.
    pub(crate) fn measured_in(&self, path: &Path) -> (&Measured, bool) {
        self.last_good.get(path).map_or(self.measured(), |measured| (measured, true))
    }

    /// Whether a file of an earlier build no longer exists.
    pub(crate) fn is_deleted(&self, path: &Path) -> bool {
        self.deleted.contains(path)
    }

    /// The coverage at the last measurement.
    pub(crate) fn survey(&self) -> &Survey {
        &self.measured.survey
    }

    /// Notes and hints about contracts.
    pub(crate) fn remarks(&self) -> impl Iterator<Item = &(Remark, Level)> {
        self.remarks.iter()
    }

    /// The findings whose replay was inconclusive.
    pub(crate) fn unreplayed(&self) -> impl Iterator<Item = &(Remark, Level)> {
        self.unreplayed.iter()
    }

    /// The unused suppressions in the project's own files.
    pub(crate) fn unused_suppressions(&self) -> impl Iterator<Item = &IdleIgnore> {
        let project = self.compiled.as_ref().map(|compiled| &compiled.project);
        let is_own = move |path: &Path| project.is_some_and(|project| project.role(path) != FileRole::Dependency);
        self.unused_suppressions.iter().filter(move |idle| is_own(&idle.path))
    }

    /// Replaces the findings with the replayed `findings`, keeping any already confirmed on the new build.
    pub(crate) fn replayed(&mut self, findings: Vec<Arc<Finding>>) {
        // The list may have a new finding whose own event is still on its way.
        findings.iter().for_each(|finding| self.note_if_introduced(finding));
        self.findings.retain(|id, _| self.confirmed.contains(id));
        for finding in findings {
            // The list may be older than a finding that was confirmed meanwhile.
            let is_newer = self.findings.get(&finding.id).is_some_and(|known| known.shrunk && !finding.shrunk);
            if !is_newer {
                self.findings.insert(finding.id.clone(), finding);
            }
        }
    }

    /// Whether a finding is a warning or an error that is not shown yet.
    pub(super) fn is_new(&self, finding: &Finding) -> bool {
        matches!(finding.level, Level::Error | Level::Warning)
            && finding.ignored.is_none()
            && !self.findings.contains_key(&finding.id)
    }

    /// Adds a finding that was confirmed on this build. Returns whether it was known.
    pub(crate) fn found(&mut self, finding: Arc<Finding>) -> bool {
        let was_confirmed = !self.confirmed.insert(finding.id.clone());
        // A better example replaces the shown one once it is shrunk too.
        let is_shown = |known: &Arc<Finding>| known.shrunk && known.level == finding.level;
        if was_confirmed && !finding.shrunk && self.findings.get(&finding.id).is_some_and(is_shown) {
            return true;
        }
        self.insert(finding)
    }

    /// Adds or replaces a finding. Returns whether it was known.
    fn insert(&mut self, finding: Arc<Finding>) -> bool {
        self.note_if_introduced(&finding);
        self.findings.insert(finding.id.clone(), finding).is_some()
    }

    fn note_if_introduced(&mut self, finding: &Finding) {
        if self.is_rebased && !self.findings.contains_key(&finding.id) {
            self.introduced.insert(finding.id.clone());
        }
    }

    /// Replaces a finding by one with a shorter sequence.
    pub(crate) fn shrunk(&mut self, finding: Arc<Finding>) {
        self.insert(finding);
    }

    /// Removes a finding that no longer fails. Returns whether it was known.
    pub(crate) fn fixed(&mut self, id: &str) -> bool {
        self.confirmed.remove(id);
        self.findings.remove(id).is_some()
    }

    /// Adds a contract that is not fuzzed.
    pub(crate) fn leave_out(&mut self, left_out: NotFuzzed) {
        let (file, name) = left_out.build.qualified_name(left_out.contract);
        let key = (file.to_owned(), name.to_owned());
        self.not_fuzzed.insert(key, left_out);
    }

    /// The unsuppressed findings, one per location and oracle, sorted by file and line.
    pub(crate) fn findings(&self) -> impl Iterator<Item = &Arc<Finding>> {
        let shown =
            self.unignored_in_build().filter(|it| !self.typed_ignores.contains(&it.id) && !self.is_deleted(&it.path));
        let shown = shown.filter(|finding| !finding.dismisses_itself());
        let (mut outdated, current): (Vec<_>, Vec<_>) = shown.partition(|finding| self.is_outdated(finding));
        outdated.retain(|old| !current.iter().any(|new| place(old) == place(new)));
        distinct(current.into_iter().chain(outdated)).into_iter()
    }

    /// The findings that an editor lists as problems, which leaves out hints.
    pub(crate) fn listed_findings(&self) -> impl Iterator<Item = &Arc<Finding>> {
        self.findings().filter(|finding| {
            finding.level <= Level::Information && !self.is_outdated(finding) && self.edit_behind(finding).is_none()
        })
    }

    /// The edit with a warning of its own that a built-in oracle's new warning elsewhere follows from: its calls run that edit.
    pub(crate) fn edit_behind(&self, finding: &Finding) -> Option<&EditReport> {
        let is_built_in = traits(finding.violation.oracle).user_check.is_none();
        if finding.level != Level::Warning || !is_built_in || !self.introduced.contains(&finding.id) {
            return None;
        }
        let edits = &self.behaviour.as_ref()?.1.edits;
        let place = finding.place();
        let is_edited = |report: &EditReport| {
            report.edit.definition().is_some_and(|(source, span)| source == place.source && span.contains(finding.span))
        };
        let is_run = |change: &Change| {
            let breaking = change.story.steps.last().and_then(|step| step.definition);
            change.harness.build.id == finding.harness.build.id
                && breaking.is_some_and(|breaking| finding.story.steps.iter().any(|it| it.definition == Some(breaking)))
        };
        edits.iter().find(|report| report.warnings().any(is_run)).filter(|_| !edits.iter().any(is_edited))
    }

    /// The warnings about the edits of a contract.
    pub(crate) fn edit_warnings(&self, path: &Path, contract: &str) -> usize {
        let edits = self.behaviour.iter().flat_map(|behaviour| &behaviour.1.edits);
        let own = edits.filter(|report| report.edit.source.path == path && report.edit.contract == contract);
        own.map(|report| report.warnings().count()).sum()
    }

    /// Whether a finding could not be replayed on the last build, because its test is not compiled.
    pub(crate) fn is_outdated(&self, finding: &Finding) -> bool {
        self.compiled.as_ref().is_some_and(|compiled| finding.is_outdated(&compiled.build))
    }

    /// The files that need their final build to confirm a finding or a failing setup.
    pub(crate) fn awaiting_via_ir(&self) -> BTreeSet<String> {
        let Some(compiled) = &self.compiled else {
            return BTreeSet::new();
        };
        let setups = self.not_fuzzed.values().flat_map(|it| it.build.awaited_by_setup(it.contract));
        self.findings.values().flat_map(|finding| finding.awaits_via_ir(&compiled.project)).chain(setups).collect()
    }

    /// The findings that neither the compiled sources nor the settings ignore.
    pub(super) fn unignored_in_build(&self) -> impl Iterator<Item = &Arc<Finding>> {
        self.findings.values().filter(|finding| finding.ignored.is_none())
    }

    /// The findings, with duplicates in copied code grouped into one pattern per file.
    pub(crate) fn patterns(&self) -> Vec<Pattern<'_>> {
        patterns(self.findings()).iter().flat_map(Pattern::in_each_file).collect()
    }

    /// The current range of a finding; `None` if its lines were deleted.
    pub(crate) fn locate(&self, finding: &Finding, documents: &Documents) -> Option<TrackedRange> {
        let source = finding.harness.build.source(finding.place().source);
        documents.locate(&finding.path, &source.text, finding.span, self.text_on_disk(&finding.path))
    }

    /// Whether values are shown on all lines that the failing call of a finding ran.
    pub(crate) fn shows_all_values(&self) -> bool {
        self.compiled.as_ref().is_some_and(|compiled| compiled.project.config.inlay_values == Some(true))
    }

    /// The selected contracts that could not be fuzzed.
    pub(crate) fn not_fuzzed(&self) -> impl ExactSizeIterator<Item = &NotFuzzed> {
        self.not_fuzzed.values()
    }

    /// The text of a file on disk, if it is not the text in the build.
    pub(crate) fn text_on_disk(&self, path: &Path) -> Option<&str> {
        self.compiled.as_ref()?.texts.get(path).map(String::as_str)
    }

    /// The text of a file at the last build.
    pub(crate) fn built_text(&self, path: &Path) -> Option<&str> {
        let build = &self.compiled.as_ref()?.build;
        self.text_on_disk(path).or_else(|| Some(&build.source(build.source_at(path)?).text))
    }

    /// Whether the settings switch fuzzing off.
    pub(crate) fn is_off(&self) -> bool {
        self.compiled.as_ref().is_some_and(|compiled| compiled.project.config.run == Some(Run::Off))
    }

    /// Messages about the programs and settings that the last build blocked because the workspace is untrusted.
    pub(crate) fn held_back(&self) -> &[String] {
        self.compiled.as_ref().map_or(&[], |compiled| &compiled.held_back)
    }

    /// The messages about compilers that did not respond in the last build.
    pub(crate) fn unanswered(&self) -> impl Iterator<Item = &str> {
        let diagnostics = self.compiled.iter().flat_map(|compiled| &compiled.build.diagnostics);
        diagnostics
            .filter(|diagnostic| diagnostic.code.as_deref() == Some(compile::NO_ANSWER))
            .map(|diagnostic| diagnostic.message.as_str())
    }

    /// Whether compilers that the last build lacked are being fetched.
    pub(crate) fn awaits_compiler(&self) -> bool {
        self.compiled.as_ref().is_some_and(|compiled| !compiled.build.pending.is_empty())
    }

    /// Whether the last build was made from this file.
    pub(crate) fn has_source(&self, path: &Path) -> bool {
        self.compiled.as_ref().is_some_and(|compiled| compiled.build.source_at(path).is_some())
    }

    /// Whether the last build was made from a file in this folder.
    pub(crate) fn has_source_below(&self, folder: &Path) -> bool {
        let mut sources = self.compiled.iter().flat_map(|compiled| &compiled.build.sources);
        sources.any(|source| source.path.starts_with(folder))
    }

    /// Whether a file, or one that it imports, had an error in the last build.
    pub(crate) fn does_not_compile(&self, path: &Path) -> bool {
        self.compiled.as_deref().is_some_and(|Compiled { build, project, .. }| {
            let name = project.relative(path);
            let is_waiting = build.later.contains(&name) || build.pending.values().any(|files| files.contains(&name));
            build.failed.contains(&name) && !is_waiting
        })
    }

    /// Whether errors prevent all fuzzing of the project.
    pub(crate) fn is_broken(&self) -> bool {
        let has_only_errors = |build: &Build| build.contracts.is_empty() && build.has_errors();
        self.failure.is_some() || self.compiled.as_ref().is_some_and(|compiled| has_only_errors(&compiled.build))
    }

    /// The problems that keep the project, or a part of it, from being fuzzed.
    pub(crate) fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        match self.failure.as_deref() {
            Some(BuildFailure::Project(error)) => problems.push(error.to_string()),
            Some(BuildFailure::Panic(_)) => problems.push("internal error: see the log".to_owned()),
            Some(BuildFailure::Superseded) | None => {}
        }
        if let Some(compiled) = &self.compiled {
            let without_file =
                compiled.build.diagnostics.iter().filter(|diagnostic| diagnostic.file == compiled.project.root);
            problems.extend(without_file.map(|diagnostic| diagnostic.message.clone()));
            let pending = &compiled.build.pending;
            problems.extend(pending.keys().map(|version| format!("solc {version} is being fetched")));
            let waiting = compiled.build.later.len() + pending.values().map(BTreeSet::len).sum::<usize>();
            match compiled.build.failed.len().saturating_sub(waiting) {
                0 => {}
                1 => problems.push("1 file does not compile".to_owned()),
                several => problems.push(format!("{several} files do not compile")),
            }
        }
        match self.not_fuzzed.len() {
            0 => {}
            1 => problems.extend(self.not_fuzzed.values().map(NotFuzzed::to_string)),
            several => problems.push(format!("{several} contracts are not fuzzed: see the notes on their names")),
        }
        problems
    }
}
