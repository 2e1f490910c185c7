//! A [`Diff`] collects the search results of all worlds. A [`DiffReport`] is a snapshot of those results.

use super::{
    builds::{BuildPair, Condition, EditId},
    change::{Change, ChangeKind},
    confirm::Group,
    edits::{Edit, has_code_of},
    lockstep::Tally,
    ordinary::is_ordinary,
};
use crate::{
    code::Programs,
    compile::Build,
    harness::{Harness, HarnessKind},
    input::{Transaction, print::counted},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// The maximum number of groups per edit and kind: a library function may have hundreds of callers.
const MAX_GROUPS: usize = 6;

/// The result of a behaviour diff so far.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct DiffReport {
    /// One example for each function and kind: risky changes first, then those with ordinary calls, each by seriousness.
    pub changes: Vec<Arc<Change>>,
    /// Every edit.
    pub edits: Vec<EditReport>,
    /// Notes on the code and calls that were left out of the comparison.
    pub not_compared: Vec<String>,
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
}

/// The comparison of one build with a baseline.
pub(crate) struct Diff {
    pub(super) builds: BuildPair,
    /// The lines of edited functions that have code.
    lines: BTreeSet<(EditId, u32)>,
    found: Mutex<Found>,
    on_change: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct Found {
    changes: BTreeMap<Group, Arc<Change>>,
    tally: Tally,
}

impl Diff {
    pub(crate) fn new(
        before: Arc<Build>,
        build: Arc<Build>,
        programs: Arc<Programs>,
        on_change: Box<dyn Fn() + Send + Sync>,
    ) -> Self {
        let builds = BuildPair::new(before, build, programs);
        Self { lines: builds.lines(), builds, found: Mutex::default(), on_change }
    }

    /// Whether a world has anything to compare.
    pub(crate) fn applies_to(&self, harness: &Harness) -> bool {
        Arc::ptr_eq(&harness.build, &self.builds.build)
            && self.builds.affects(harness)
            && (harness.kind() != HarnessKind::Test || self.builds.baseline.suits_tests())
    }

    /// The lines of the edited functions with their file's name, the changed ones first.
    pub(crate) fn lines(&self) -> Vec<(&str, u32)> {
        let mut lines = Vec::from_iter(self.lines.iter().map(|(id, line)| (&self.builds.edits[*id], *line)));
        lines.sort_by_key(|(edit, line)| !edit.lines.contains(line));
        lines.into_iter().map(|(edit, line)| (edit.source.name.as_str(), line)).collect()
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether some edit has no change yet.
    pub(crate) fn has_unchanged_edit(&self) -> bool {
        let changes = &self.found().changes;
        (0..self.builds.edits.len()).any(|edit| changes.values().all(|change| !change.edits.contains(&edit)))
    }

    /// Whether a group needs an example, or its current example is less realistic than `transactions`.
    pub(super) fn wants(&self, group: &Group, transactions: &[Transaction]) -> bool {
        let changes = &self.found().changes;
        let mut of_edit = changes.keys().filter(|known| known.edit == group.edit);
        match (&group.function, changes.get(group)) {
            (None, _) => of_edit.next().is_none(),
            (Some(_), Some(known)) => !is_ordinary(&known.sequence.transactions) && is_ordinary(transactions),
            (Some(_), None) => of_edit.filter(|it| it.kind == group.kind).count() < MAX_GROUPS,
        }
    }

    pub(super) fn publish(&self, group: Group, change: Change) {
        let mut found = self.found();
        if found.changes.get(&group).is_some_and(|known| {
            is_ordinary(&known.sequence.transactions) && !is_ordinary(&change.sequence.transactions)
        }) {
            return;
        }
        found.changes.insert(group, Arc::new(change));
        drop(found);
        (self.on_change)();
    }

    pub(super) fn count(&self, more: Tally) {
        let tally = &mut self.found().tally;
        more.calls.into_iter().for_each(|(edit, calls)| *tally.calls.entry(edit).or_default() += calls);
        tally.succeeded.extend(more.succeeded);
        tally.reached.extend(more.reached);
        tally.outcomes.extend(more.outcomes);
        tally.depend_on_gas.extend(more.depend_on_gas);
        tally.notes.extend(more.notes);
    }

    pub(crate) fn report(&self) -> DiffReport {
        let Found { changes, tally } = &*self.found();
        let is_implied = |group: &Group| match (&group.function, group.kind) {
            (None, _) => changes.keys().any(|other| other.edit == group.edit && other.function.is_some()),
            (_, ChangeKind::NowSucceeds | ChangeKind::AssetGain) => {
                changes.contains_key(&Group { kind: ChangeKind::AccessOpened, ..group.clone() })
            }
            _ => false,
        };
        let mut changes: Vec<_> = changes.iter().filter(|(it, _)| !is_implied(it)).map(|(_, it)| it.clone()).collect();
        changes.sort_by_key(|change| {
            let is_direct = change.function.trim_start_matches("exposed_") == change.edit.function;
            (change.kind > ChangeKind::AssetGain, !is_ordinary(&change.sequence.transactions), change.kind, !is_direct)
        });
        let edits = (0..self.builds.edits.len()).map(|id| self.edit_report(id, &changes, tally)).collect();
        let BuildPair { baseline, build, .. } = &self.builds;
        let refused = baseline.refused.iter().filter(|(id, _)| !build.source(build.contract(**id).source).foreign);
        let not_compared = refused.map(|(_, why)| why).chain(&baseline.notes).chain(&tally.notes).cloned().collect();
        DiffReport { changes, edits, not_compared }
    }

    fn edit_report(&self, id: EditId, changes: &[Arc<Change>], tally: &Tally) -> EditReport {
        let (edit, sequences) = (self.builds.edits[id].clone(), tally.calls.get(&id).copied().unwrap_or(0));
        let changes: Vec<_> = changes.iter().filter(|change| change.edits.contains(&id)).cloned().collect();
        let has_code = self.lines.iter().any(|(of, _)| *of == id);
        // The optimizer leaves some lines without code. Such a line counts as part of the nearest earlier line with
        // code.
        let with_code = |line: u32| self.lines.range((id, 0)..=(id, line)).next_back();
        let is_open =
            |line: &u32| with_code(*line).map_or(sequences == 0 || !has_code, |it| !tally.reached.contains(it));
        let unreached: Vec<u32> = edit.lines.iter().copied().filter(is_open).collect();
        let doubt = doubt(id, &unreached, tally);
        let (count, reach) =
            (counted(sequences, "sequence"), if edit.lines.is_empty() { "" } else { "; all changed lines reached" });
        let shown = changes.iter().find(|change| change.function == edit.function).or(changes.first());
        let summary = match (shown, sequences) {
            (Some(change), _) if changes.len() == 1 => format!("behaviour changed: {}", change.message),
            (Some(change), _) => format!("behaviour changed: {} (and {} more)", change.message, changes.len() - 1),
            (None, 0) => format!("not compared: {}", self.why_not_compared(&edit, has_code)),
            (None, _) => match &doubt {
                Some(doubt) => format!("inconclusive after {count}: {doubt}"),
                None => format!("no difference in {count}{reach}"),
            },
        };
        let is_conclusive = !changes.is_empty() || sequences > 0 && doubt.is_none();
        EditReport { edit, changes, sequences, unreached, summary, is_conclusive }
    }

    fn why_not_compared(&self, edit: &Edit, has_code: bool) -> &str {
        let (BuildPair { baseline, build, .. }, file) = (&self.builds, BTreeSet::from([edit.place.0]));
        match baseline.refused.iter().find(|(id, _)| has_code_of(build.contract(**id), &file)) {
            Some((_, why)) if !has_code => why,
            _ if edit.before.is_none() => "it is new, and no call that the baseline accepts has reached it",
            _ if !has_code && !edit.is_global() => "no deployable contract uses it; call it from a contract or a test",
            _ => "no call that both builds accept has reached it; a test that calls it would be used as a seed",
        }
    }
}

/// Why a difference in an edit could have gone unseen.
fn doubt(id: EditId, unreached: &[u32], tally: &Tally) -> Option<String> {
    let one_sided = tally.outcomes.iter().find(|(it, taken)| it.edit == id && !tally.outcomes.contains(&(*it, !taken)));
    Some(match (unreached, one_sided) {
        ([line], _) => format!("changed line {line} not reached"),
        ([_, _, ..], _) => {
            format!("changed lines {} not reached", Vec::from_iter(unreached.iter().map(u32::to_string)).join(", "))
        }
        _ if !tally.succeeded.contains(&id) => "every call reverted".to_owned(),
        (_, Some((Condition { line, in_baseline, .. }, _))) => {
            let side = if *in_baseline { " of the baseline" } else { "" };
            format!("the condition on line {line}{side} always had the same outcome")
        }
        _ if tally.depend_on_gas.contains(&id) => "values that depend on `gasleft()` differ".to_owned(),
        _ => return None,
    })
}
