//! The verdict on an edit for which no change was found. "No difference" needs calls that could have shown one.

use super::{
    builds::BuildPair,
    change::Change,
    conditions::{Condition, Origin},
    edits::{Edit, EditId, has_code_of},
    needs::Need,
    tally::Tally,
};
use bellwether_oracle::proof::{Checked, Skip};
use bellwether_source::compile::{NodeKind, Source};
use std::{collections::BTreeSet, sync::Arc};

/// Holds with the number of compared sequences, or is violated by a change. New code has nothing to be compared with.
pub(super) type Verdict = Checked<u64, Arc<Change>>;

pub(super) const NEW: &str = "it is new, and no call that the base accepts has reached it";
const REACH: &str = "run longer, or add a test that gets there";

/// One edit, with the calls that were compared.
pub(super) struct Compared<'a> {
    pub(super) id: EditId,
    pub(super) builds: &'a BuildPair,
    pub(super) tally: &'a Tally,
}

impl Compared<'_> {
    pub(super) fn verdict(&self) -> Verdict {
        match (self.tally.lack_state.get(&self.id), self.sequences()) {
            (Some(skip), _) => Checked::Skipped(skip.clone()),
            (None, 0) if self.has_no_counterpart() => Checked::NotApplicable,
            (None, 0) => Checked::Skipped(self.why_not_compared()),
            (None, sequences) => self.doubt().map_or(Checked::Held(sequences), Checked::Skipped),
        }
    }

    /// Whether nothing was compared only because the code is new.
    pub(super) fn is_only_new(&self) -> bool {
        self.sequences() == 0
            && !self.tally.lack_state.contains_key(&self.id)
            && (self.has_no_counterpart() || self.edit().before.is_none() && self.obstacle().is_none())
    }

    pub(super) fn sequences(&self) -> u64 {
        self.tally.calls.get(&self.id).copied().unwrap_or(0)
    }

    /// The changed lines that no sequence reached.
    pub(super) fn unreached(&self) -> Vec<u32> {
        let never_ran = self.sequences() == 0 || !self.has_code();
        let is_open = |line: &u32| self.with_code(*line).map_or(never_ran, |it| !self.tally.reached.lines.contains(it));
        self.edit().lines.iter().copied().filter(is_open).collect()
    }

    fn edit(&self) -> &Edit {
        &self.builds.edits[self.id]
    }

    /// The optimizer leaves some lines without code. Such a line counts as part of the nearest earlier line with code.
    fn with_code(&self, line: u32) -> Option<&(EditId, u32)> {
        self.builds.reachable.lines.range((self.id, 0)..=(self.id, line)).next_back()
    }

    fn has_code(&self) -> bool {
        self.with_code(u32::MAX).is_some()
    }

    /// Whether the edit adds an external function, or code that no compared contract contains.
    fn has_no_counterpart(&self) -> bool {
        let edit = self.edit();
        let selector = edit.source.semantics.function_at(edit.place.1).and_then(|it| it.selector);
        let is_added = |selector| {
            self.builds.baseline.contracts.values().any(|contract| contract.unshared_selectors.contains(&selector))
        };
        edit.before.is_none() && (selector.is_some_and(is_added) || !self.has_code() && self.refusal().is_none())
    }

    fn refusal(&self) -> Option<&Skip> {
        let (BuildPair { baseline, build, .. }, file) = (self.builds, BTreeSet::from([self.edit().place.0]));
        baseline.refused.iter().find(|(id, _)| has_code_of(build.contract(**id), &file)).map(|(_, why)| why)
    }

    fn obstacle(&self) -> Option<&Skip> {
        self.refusal().filter(|_| !self.has_code()).or(self.tally.obstacles.get(&self.id))
    }

    fn why_not_compared(&self) -> Skip {
        let skip = |reason, remedy| Skip::new("not compared", reason, remedy);
        match self.obstacle() {
            Some(why) => why.clone(),
            None if self.edit().before.is_none() => skip(NEW, REACH),
            None if !self.has_code() && !self.edit().is_global() => {
                skip("no deployable contract uses it; call it from a contract or a test", "")
            }
            None => {
                skip("no call that both builds accept has reached it; a test that calls it would be used as a seed", "")
            }
        }
    }

    /// Why a difference could have gone unseen.
    fn doubt(&self) -> Option<Skip> {
        let Self { id, tally, builds } = self;
        let skip = |reason: &str, remedy| Some(Skip::new("inconclusive", reason, remedy));
        if let Some(gap) = self.coverage_gap() {
            return match tally.obstacles.get(id) {
                Some(obstacle) => skip(&format!("{gap}, and {}", obstacle.reason), obstacle.remedy),
                None => skip(&gap, REACH),
            };
        }
        if tally.differed.contains(id) {
            return skip("a call that ran it differed, but gave no example of its own", "compare this edit alone");
        }
        let (all, evidence) = (&builds.conditions.all, tally.evidence.get(id));
        if let Some((condition, need)) = evidence.and_then(|evidence| evidence.lacking(all)) {
            let subject = self.describe(condition);
            return match need {
                Need::Boundary => skip(
                    &format!("{subject} was not tried on both sides of its boundary"),
                    "run longer, or add a test with the values at which it flips",
                ),
                _ => skip(&format!("{subject} always had the same outcome"), "run longer, or add a test that flips it"),
            };
        }
        let mut edited = all.iter().enumerate().filter(|(_, it)| it.edit == Some(*id) && it.origin != Origin::Compiler);
        if let Some((_, condition)) =
            edited.find(|(at, _)| !evidence.is_some_and(|evidence| evidence.has_evaluated(*at)))
        {
            return skip(&format!("{} was not reached", self.describe(condition)), REACH);
        }
        tally
            .depend_on_gas
            .get(id)
            .and_then(|_| skip("values that depend on `gasleft()` differ", "check them in a test"))
    }

    /// The changed code that did not run, or whose effects were always rolled back.
    fn coverage_gap(&self) -> Option<String> {
        let Self { id, tally, builds } = self;
        match &Vec::from_iter(self.unreached().iter().map(u32::to_string))[..] {
            [] => {}
            [line] => return Some(format!("changed line {line} not reached")),
            lines => return Some(format!("changed lines {} not reached", lines.join(", "))),
        }
        if !tally.succeeded.contains(id) {
            return Some("every call reverted".to_owned());
        }
        let Edit { source, lines, place, .. } = self.edit();
        let effects =
            source.semantics.nodes.iter().filter(|node| matches!(node.kind, NodeKind::Write | NodeKind::Emit));
        let mut effects =
            effects.filter(|effect| place.1.contains(effect.span)).map(|effect| source.lines.line(effect.span.start));
        let is_undone = |line| self.with_code(line) == Some(&(*id, line)) && !tally.kept.lines.contains(&(*id, line));
        if let Some(line) = effects.find(|line| lines.contains(line) && is_undone(*line)) {
            return Some(format!("every call that reached line {line} reverted"));
        }
        let (_, (source, line)) = builds.reachable.uses.difference(&tally.reached.uses).find(|(of, _)| of == id)?;
        Some(format!("{} uses a changed value and was not reached", self.place(builds.build.source(*source), *line)))
    }

    fn describe(&self, condition: &Condition) -> String {
        let side = if condition.in_baseline { " of the base" } else { "" };
        format!("the condition on {}{side}", self.place(&condition.source, condition.line))
    }

    fn place(&self, source: &Source, line: u32) -> String {
        if source.name == self.edit().source.name {
            format!("line {line}")
        } else {
            format!("line {line} in {}", source.name)
        }
    }
}
