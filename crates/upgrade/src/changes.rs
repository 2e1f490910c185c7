//! Reports the variables whose storage layout is incompatible with an older build's. A finding is proved by running the
//! new code on the old storage; without a proof it is only a warning.

use super::{
    demonstration::{Demonstration, Upgrade},
    harmless, insertion, last_upgrade, moved, old_slot, renames, report, stranded, table,
};
use bellwether_evm::code::{ChangeKind, Clash, Layout, LayoutChange, StorageField, upgrade_layouts};
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{
    oracle::layout_change,
    proof::{Grounds, LayoutFacts, Proof, Reason},
};
use bellwether_source::{
    compile::{Contract, SourceRange},
    project::Level,
};
use bellwether_world::harness::Harness;
use std::{borrow::Borrow, cell::LazyCell, sync::Arc};

/// The maximum number of additional variables named in a finding. Heuristic.
const MAX_OTHERS: usize = 6;

/// The name of the default baseline in messages.
pub const LAST_COMMIT: &str = "the last commit";

/// The findings of an upgrade from `before` to `after`. `since` names the older build, as in "the last commit". Empty
/// if either has no layout, or if the layouts are compatible.
pub fn upgrade_findings(
    before: &Harness,
    after: &Arc<Harness>,
    since: &str,
    level: Level,
    discovery: Discovery,
) -> Vec<Finding> {
    let found = findings((layouts(before, after), Some(before.compiled())), || Some(before), after, since, discovery);
    found.into_iter().map(|finding| Finding { level: level.max(finding.most), ..finding }).collect()
}

fn layouts(before: &Harness, after: &Harness) -> Option<[Layout; 2]> {
    upgrade_layouts([before, after].map(|it| (&*it.build, &*it.programs, it.contract)))
}

/// The findings of an upgrade from an old contract, with its layout and the new one. A manifest has no contract. `before` gives the
/// old code, and is called only if the layouts conflict or hold a function, or the upgrade may be refused.
pub(super) fn findings<H: Borrow<Harness>>(
    (layouts, old): (Option<[Layout; 2]>, Option<&Contract>),
    before: impl FnOnce() -> Option<H>,
    after: &Arc<Harness>,
    since: &str,
    discovery: Discovery,
) -> Vec<Finding> {
    let before = LazyCell::new(before);
    let before = || before.as_ref().map(Borrow::borrow);
    let mut found = of_layouts(layouts, before, after, since, discovery);
    if let Some(old) = old {
        let last = last_upgrade::finding(old, after, since, discovery);
        found.extend(last.or_else(|| last_upgrade::refused(old, before, after, since, discovery)));
    }
    found
}

fn of_layouts<'a>(
    layouts: Option<[Layout; 2]>,
    before: impl FnOnce() -> Option<&'a Harness>,
    after: &Arc<Harness>,
    since: &str,
    discovery: Discovery,
) -> Vec<Finding> {
    let Some([old, new]) = layouts else { return Vec::new() };
    let comparison = LayoutComparison { old, new, after, since, discovery };
    let mut changes = comparison.old.changes_to(&comparison.new);
    changes.retain(|change| !harmless::is_earlier_rename([&comparison.old, &comparison.new], change));
    let pointers = comparison.new.code_pointers();
    if changes.is_empty() && pointers.is_empty() {
        return Vec::new();
    }
    let mut upgrade = Upgrade::of(before(), after);
    let changes = changes
        .into_iter()
        .filter(|change| !upgrade.as_mut().is_some_and(|upgrade| comparison.is_harmless(change, upgrade)));
    let (mut found, mut losses) = (Vec::new(), Vec::new());
    for group in grouped(changes.collect()) {
        let finding = comparison.finding(&group, upgrade.as_mut());
        let known = losses.len();
        if let Some(upgrade) = upgrade.as_mut().filter(|_| finding.most != Level::Error) {
            let deleted = group.iter().flat_map(|change| comparison.old.deleted(change));
            losses.extend(deleted.filter_map(|leaf| upgrade.loses(leaf)));
        }
        if losses.len() == known {
            found.push(finding);
        }
    }
    if let Some(lost) = stranded::losses(losses, after, since, discovery) {
        // A location has one finding, so the loss also tells of the change that shares the contract's name with it.
        let shared = found.iter().position(|finding| finding.id == lost.id && lost.most <= finding.most);
        let also = shared.map(|index| format!(" Also, {}.", found.remove(index).what)).unwrap_or_default();
        found.insert(0, Finding { because: lost.because.clone() + &also, ..lost });
    }
    if let Some(upgrade) = upgrade.as_mut().filter(|_| found.is_empty()) {
        found
            .extend(pointers.iter().filter_map(|pointer| stranded::pointer(pointer, upgrade, after, since, discovery)));
    }
    found
}

/// Groups each change with the moves that follow it: an inserted variable shifts all later ones.
fn grouped(changes: Vec<LayoutChange>) -> Vec<Vec<LayoutChange>> {
    let mut groups: Vec<Vec<LayoutChange>> = Vec::new();
    for change in changes {
        match groups.last_mut() {
            Some(group) if change.kind == ChangeKind::Moved && group[0].namespace == change.namespace => {
                group.push(change);
            }
            _ => groups.push(vec![change]),
        }
    }
    groups
}

/// The location, title and proof for one group of changes.
struct Claim {
    at: Option<SourceRange>,
    what: String,
    proof: Option<Demonstration>,
    /// Whether one variable reads another's data.
    is_other_variable: bool,
}

/// Two layouts of one contract, and the context shared by their findings.
struct LayoutComparison<'a> {
    old: Layout,
    new: Layout,
    after: &'a Arc<Harness>,
    since: &'a str,
    discovery: Discovery,
}

impl LayoutComparison<'_> {
    fn finding(&self, group: &[LayoutChange], mut upgrade: Option<&mut Upgrade<'_>>) -> Finding {
        if let [change] = group
            && let Some((what, because)) = harmless::describe([&self.old, &self.new], change)
            && !upgrade.as_mut().is_some_and(|upgrade| self.is_read_elsewhere(change, upgrade))
        {
            let violation = layout_change(self.place(change, &[]).unwrap_or_else(|| self.contract_name()));
            let proof = report::layout_proof().assuming(Reason::HarmlessLayoutChange.implied());
            return report::finding(
                self.after,
                violation,
                proof,
                Words { what, because: because.to_owned() },
                None,
                self.discovery,
            );
        }
        let clashes: Vec<Clash> = group.iter().flat_map(|change| self.old.clashes(&self.new, change)).collect();
        let clashes: Vec<Clash> = clashes.into_iter().filter(is_other).collect();
        let kept: Vec<Clash> = group.iter().flat_map(|change| self.kept(change)).collect();
        let claim = self.claim(group, &clashes, &kept, upgrade.as_deref_mut());
        let is_only_a_name = group[0].kind == ChangeKind::Renamed && self.is_new_name(&group[0]);
        let renamed = upgrade.filter(|_| is_only_a_name && group.len() == 1);
        let harmless = renamed.and_then(|upgrade| renames::why_harmless(upgrade, &clashes));
        let assumption = match harmless {
            None if is_only_a_name || claim.proof.is_none() => Some(Reason::UnprovedCorruption.implied()),
            harmless => harmless,
        };
        let harness = self.after;
        let violation = layout_change(claim.at.unwrap_or_else(|| self.contract_name()));
        let because = self.because(group, &claim, &clashes);
        let is_read = claim.proof.as_ref().is_some_and(|shown| shown.read.is_some());
        let old_slot = if is_read { None } else { old_slot::find(harness, &kept, &clashes) };
        let table = table::of_changes([&self.old, &self.new], group, self.since);
        // The test of an old slot checks a single variable.
        let moved = Some(moved::among(&kept)).filter(|moved| moved.len() > 1 || old_slot.is_none()).unwrap_or_default();
        let insertion = insertion::of([&self.old, &self.new], &group[0], &harness.build);
        let what = format!("the upgrade changes the storage layout: {}", claim.what);
        let proof = Proof::of(Grounds::Layout(Box::new(LayoutFacts { old_slot, moved, table, insertion })))
            .assuming(assumption);
        report::finding(harness, violation, proof, Words { what, because }, claim.proof, self.discovery)
    }

    /// Pairs the old and the new place of each part of a change's new variable.
    fn kept(&self, change: &LayoutChange) -> Vec<Clash> {
        let before = self.old_namesake(change).or(change.before);
        self.old.kept(&self.new, &LayoutChange { before, ..change.clone() })
    }

    /// The old index of a variable that has taken another's place. The comparison aligns variables in their order, so it shows
    /// one that has passed others as a replacement or an insertion, and not as a move.
    fn old_namesake(&self, change: &LayoutChange) -> Option<usize> {
        if !matches!(change.kind, ChangeKind::Replaced | ChangeKind::Renamed | ChangeKind::Inserted) {
            return None;
        }
        let namespace = change.namespace.as_deref();
        let variable = &self.new.fields_of(namespace)[change.after?];
        // Several bases may each have a gap, or a private variable, of one name.
        let [old, new] = [&self.old, &self.new].map(|layout| only_index(layout.fields_of(namespace), &variable.name));
        if new.is_none() || variable.is_gap() { None } else { old }
    }

    /// Whether a deleted variable has in truth been moved.
    fn is_read_elsewhere(&self, change: &LayoutChange, upgrade: &mut Upgrade<'_>) -> bool {
        self.old.deleted(change).iter().any(|leaf| upgrade.reads_elsewhere(leaf))
    }

    fn contract_name(&self) -> SourceRange {
        (self.after.compiled().source, self.after.build.name_span(self.after.contract))
    }

    /// Whether running both builds shows that a retyped variable keeps its value, as an integer widened into spare
    /// bytes does.
    fn is_harmless(&self, change: &LayoutChange, upgrade: &mut Upgrade<'_>) -> bool {
        let (kept, old) = (self.old.kept(&self.new, change), self.old.fields_of(change.namespace.as_deref()));
        change.kind == ChangeKind::Retyped
            && change.before.is_some_and(|at| old[at].is_value())
            && !self.old.clashes(&self.new, change).iter().any(is_other)
            && !kept.is_empty()
            && kept.iter().all(|it| upgrade.survives(it))
    }

    /// The first candidate finding that execution proves, or else the first unproved candidate.
    fn claim(
        &self,
        group: &[LayoutChange],
        clashes: &[Clash],
        kept: &[Clash],
        mut upgrade: Option<&mut Upgrade<'_>>,
    ) -> Claim {
        let place = self.place(&group[0], clashes);
        for clash in clashes {
            if let Some(proof) = upgrade.as_mut().and_then(|upgrade| upgrade.reads(clash)) {
                let at = clash.after.declaration;
                return Claim { at, what: reads(clash), proof: Some(proof), is_other_variable: true };
            }
        }
        for clash in kept {
            if let Some(proof) = upgrade.as_mut().and_then(|upgrade| upgrade.differs(clash)) {
                let what = format!("`{}` does not return what it stored before the upgrade", clash.before.name);
                let at = clash.after.declaration;
                return Claim { at, what, proof: Some(proof), is_other_variable: false };
            }
        }
        let what = clashes.first().map_or_else(|| self.change(&group[0]), reads);
        Claim { at: place, what, proof: None, is_other_variable: !clashes.is_empty() }
    }

    /// The declaration to report: the new or changed variable, or else the one that now occupies the old slot.
    fn place(&self, change: &LayoutChange, clashes: &[Clash]) -> Option<SourceRange> {
        let fields = self.new.fields_of(change.namespace.as_deref());
        let of_field = change.after.and_then(|at| fields[at].declaration);
        of_field.or_else(|| clashes.first().and_then(|clash| clash.after.declaration))
    }

    /// Whether a rename introduces a new name and removes the old one.
    fn is_new_name(&self, change: &LayoutChange) -> bool {
        let namespace = change.namespace.as_deref();
        let (old, new) = (self.old.fields_of(namespace), self.new.fields_of(namespace));
        let (Some(i), Some(j)) = (change.before, change.after) else { return false };
        !new.iter().any(|field| field.name == old[i].name) && !old.iter().any(|field| field.name == new[j].name)
    }

    /// Describes a layout change.
    fn change(&self, change: &LayoutChange) -> String {
        let namespace = change.namespace.as_deref();
        let before = change.before.map(|at| &self.old.fields_of(namespace)[at]);
        let after = change.after.map(|at| &self.new.fields_of(namespace)[at]);
        match (change.kind, before, after) {
            (ChangeKind::NamespaceDeleted, ..) => {
                format!("nothing reads the namespace `{}` any more", namespace.unwrap_or_default())
            }
            (ChangeKind::Moved, _, Some(field)) => format!("`{}` is not where it was", field.name),
            (ChangeKind::Retyped, Some(before), Some(field)) if before.type_name != field.type_name => {
                format!("`{}` is read as `{}`, but was written as `{}`", field.name, field.type_name, before.type_name)
            }
            (ChangeKind::Retyped, _, Some(field)) => {
                format!("the parts of `{}` (`{}`) are not what was written", field.name, field.type_name)
            }
            (_, Some(before), Some(field)) => format!("`{}` is where `{}` was", field.name, before.name),
            (_, None, Some(field)) => format!("`{}` was put among variables that are stored", field.name),
            (_, Some(before), None) => format!("`{}` is gone, and what it stored stays", before.name),
            (_, None, None) => "the layout changed".to_owned(),
        }
    }

    fn because(&self, group: &[LayoutChange], claim: &Claim, clashes: &[Clash]) -> String {
        let since = self.since;
        let mut text = match &claim.proof {
            Some(proof) if claim.is_other_variable => {
                format!("Run on what {since} stored, {}: the two runs differ in nothing else.", proof.description)
            }
            Some(proof) => format!("Run on what {since} stored, {}.", proof.description),
            None => format!(
                "The layout of {since} differs; no function was found that returns the stored word, so nothing was run to prove it."
            ),
        };
        let others: Vec<String> =
            clashes.iter().map(reads).filter(|other| *other != claim.what).take(MAX_OTHERS).collect();
        if !others.is_empty() {
            text += &format!(" Also: {}.", others.join(", "));
        }
        text + " " + &self.remedy(&group[0])
    }

    /// Whether a retyped variable keeps its size, so that an annotation can mark the change as intended.
    fn has_same_size(&self, change: &LayoutChange) -> bool {
        let namespace = change.namespace.as_deref();
        let (Some(i), Some(j)) = (change.before, change.after) else { return false };
        let (before, after) = (&self.old.fields_of(namespace)[i], &self.new.fields_of(namespace)[j]);
        before.is_value() && after.is_value() && before.end == after.end
    }

    fn remedy(&self, change: &LayoutChange) -> String {
        let before = change.before.map(|at| &self.old.fields_of(change.namespace.as_deref())[at]);
        match (change.kind, before) {
            (ChangeKind::Renamed, Some(before)) => {
                format!(
                    "If the new name is intended, add this above it: `/// @custom:oz-renamed-from {}`.",
                    before.name
                )
            }
            (ChangeKind::Retyped, Some(before)) if self.has_same_size(change) => {
                let name = &before.type_name;
                format!(
                    "If the new type reads what was written, add this above it: `/// @custom:oz-retyped-from {name}`."
                )
            }
            (ChangeKind::Retyped, _) => {
                "Keep the variable's type. Members can be appended to enums, and to structs with free slots after them."
                    .to_owned()
            }
            (ChangeKind::Moved, _) if change.namespace.is_some() && change.after == Some(0) => {
                "Keep the slot at which this data begins.".to_owned()
            }
            (ChangeKind::Deleted | ChangeKind::NamespaceDeleted, _) => {
                "Keep the existing variables in their order and with their types.".to_owned()
            }
            _ => "Add new variables after all others, or take their slots from the end of a gap.".to_owned(),
        }
    }
}

/// The index of the variable with this name, if no other has it.
fn only_index(fields: &[StorageField], name: &str) -> Option<usize> {
    let first = fields.iter().position(|field| field.name == name)?;
    fields[first + 1..].iter().all(|field| field.name != name).then_some(first)
}

fn reads(clash: &Clash) -> String {
    format!("`{}` now reads what `{}` wrote", clash.after.name, clash.before.name)
}

/// Whether a collision involves two different variables or members, rather than one retyped variable.
fn is_other(clash: &Clash) -> bool {
    clash.after.name != clash.before.name
}
