//! Turns a difference that the search saw into a [`Change`], by a replay from a fresh deployment of each build.

use super::{
    acceptance::{ALWAYS_REVERTS, Declaration},
    builds::BuildPair,
    cause::differing_call,
    change::{Change, ChangeKind},
    edits::EditId,
    effects::gains,
    lockstep::{Lockstep, PairedCall, Prefixes},
    risk,
};
use bellwether_finding::summarise;
use bellwether_source::project::Level;
use bellwether_world::{
    harness::{Action, Harness, HarnessKind},
    input::{InstanceId, Sequence},
};
use std::sync::Arc;

/// The key by which changes are grouped.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Group {
    pub(super) edit: EditId,
    pub(super) kind: ChangeKind,
    /// The function that is called; `None` for all tests.
    pub(super) function: Option<String>,
}

impl Group {
    /// The group of the difference in step number `at`, if it has one.
    pub(super) fn of(harness: &Harness, sequence: &Sequence, at: usize, step: &PairedCall) -> Option<Self> {
        let (kind, edit) = (*step.kinds.first()?, *step.edits.first()?);
        let action = action(sequence, at);
        let is_test = harness.kind() == HarnessKind::Test
            || harness.has_fixed_setup() && action.transaction().is_none_or(|it| harness.is_test_call(it.call));
        Some(Self { edit, kind, function: (!is_test).then(|| callee(harness, action).1) })
    }

    /// The group of an asset gain, derived from the first call that differs.
    pub(super) fn of_gain(harness: &Harness, sequence: &Sequence, steps: &[Arc<PairedCall>]) -> Option<(Self, usize)> {
        let mut calls = steps.iter().enumerate().skip(sequence.setup.steps().len());
        let (first, at) = calls.find_map(|(at, step)| Some((Self::of(harness, sequence, at, step)?, at)))?;
        let can_pay = matches!(first.kind, ChangeKind::NowSucceeds | ChangeKind::Assets | ChangeKind::Storage);
        (can_pay && first.function.is_some() && risk::ends_unprivileged(harness, sequence))
            .then_some((Self { kind: ChangeKind::AssetGain, ..first }, at))
    }

    /// The number of the step that shows this group's change, if a sequence with these steps has one.
    pub(super) fn shown_by(
        &self,
        lockstep: &mut Lockstep<'_>,
        sequence: &Sequence,
        steps: &[Arc<PairedCall>],
    ) -> Option<usize> {
        let (harness, last) = (lockstep.harness, sequence.len() - 1);
        let group = |at: usize| Self::of(harness, sequence, at, steps.get(at)?);
        let Some(transaction) = sequence.transactions.last() else {
            return (0..steps.len()).find(|at| group(*at).as_ref() == Some(self));
        };
        let step = steps.get(last)?;
        match self.kind {
            ChangeKind::AssetGain => {
                let (_, at) = Self::of_gain(harness, sequence, steps).filter(|(group, _)| group == self)?;
                risk::gain(harness, &steps[sequence.setup.steps().len()..]).map(|_| at)
            }
            ChangeKind::AccessOpened => {
                let is_it = Self { kind: self.kind, ..group(last)? } == *self;
                (is_it && risk::opens_access(lockstep, step, transaction)).then_some(last)
            }
            _ => (group(last)? == *self).then_some(last),
        }
    }
}

fn action(sequence: &Sequence, at: usize) -> Action<'_> {
    let setup = sequence.setup.steps();
    setup.get(at).map_or_else(|| Action::Call(&sequence.transactions[at - setup.len()]), Action::of)
}

fn callee(harness: &Harness, action: Action<'_>) -> (InstanceId, String) {
    match action {
        Action::Deploy(deployment) => (deployment.instance, "constructor".to_owned()),
        Action::Call(call) => (call.call.target, harness.calls.function(call.call).name.clone()),
    }
}

/// Replays a sequence and returns the change if it reproduces.
pub(super) fn confirm(lockstep: &mut Lockstep<'_>, group: &Group, sequence: &Sequence) -> Option<Change> {
    let harness = lockstep.harness;
    lockstep.name_slots(true);
    let steps = lockstep.run(sequence, &mut Prefixes::default());
    lockstep.name_slots(false);
    let at = group.shown_by(lockstep, sequence, &steps)?;
    let last = if sequence.transactions.is_empty() { &steps[at] } else { steps.last()? };
    let cause = if group.function.is_none() { differing_call(lockstep, last) } else { None };
    let comparison = lockstep.comparison(&last.call, last.sides.each_ref());
    let mut described: Vec<[Vec<String>; 2]> = last.kinds.iter().map(|kind| comparison.describe(*kind)).collect();
    if group.kind == ChangeKind::AssetGain {
        let [old, new] = risk::gain(harness, &steps[sequence.setup.steps().len()..])?;
        described.truncate(usize::from(last.kinds == [ChangeKind::NowSucceeds]));
        described
            .insert(0, [(&old, &new), (&new, &old)].map(|(own, other)| gains(harness, own, other, last.call.sender)));
    }
    let because = cause.as_ref().map(|[_, now]| format!(", because `{}`", now.replace('`', "'"))).unwrap_or_default();
    described.extend(cause.map(|sides| sides.map(|line| vec![line])));
    let [before, after] = [0, 1].map(|side| described.iter().flat_map(|it| it[side].clone()).collect::<Vec<_>>());
    let change = new_change(lockstep.builds, harness, group, group.kind.name(), sequence, at);
    let difference = message(group.kind, before.first()?, after.first()?)?;
    Some(Change {
        message: format!("`{}` {difference}{because}", change.function),
        edits: steps[at].edits.clone(),
        assertions: comparison.assertions(&last.kinds),
        before,
        after,
        ..change
    })
}

/// The change that step number `at` of a sequence shows, without the behaviour of either build. `what` is its kind, or the name
/// of the rule that it breaks.
pub(super) fn new_change(
    builds: &BuildPair,
    harness: &Arc<Harness>,
    group: &Group,
    what: &str,
    sequence: &Sequence,
    at: usize,
) -> Change {
    let (instance, function) = callee(harness, action(sequence, at));
    let edit = builds.edits[group.edit].clone();
    let declaration = Declaration::name_at(&edit.source.text, edit.place.1.start);
    let name_of = |what: &str| match &group.function {
        None => format!("{declaration}/{what}-in-tests"),
        // One function stands for all that an edit makes break a rule.
        Some(called) if *called == edit.function || group.kind == ChangeKind::BrokenRule => {
            format!("{declaration}/{what}")
        }
        Some(called) => format!("{declaration}/{what}-{called}"),
    };
    let lines = [edit.line(), *edit.extent().start()];
    let reason = |name: &str| builds.acceptances.reason(&edit.source.path, name, lines).map(str::to_owned);
    let name = name_of(what);
    let always_reverts = (group.kind == ChangeKind::NowReverts).then(|| name_of(ALWAYS_REVERTS));
    let retired = always_reverts.as_deref().and_then(reason);
    let name_if_always_reverts = if retired.is_some() { None } else { always_reverts };
    let ignored = retired.or_else(|| reason(&name));
    // A wrapper has no access control.
    let is_risky = group.kind <= ChangeKind::AssetGain && !harness.build.is_wrapper(harness.contract);
    Change {
        id: format!("{}:{}:{function}:{}", edit.source.name, edit.name(), group.kind.name()),
        kind: group.kind,
        level: if is_risky && ignored.is_none() { Level::Warning } else { Level::Hint },
        contract: harness.calls.instance(instance).contract.clone(),
        story: summarise(harness, sequence),
        sequence: sequence.clone(),
        harness: harness.clone(),
        is_indirect: group.function.is_none(),
        ignored,
        name,
        name_if_always_reverts,
        edit,
        function,
        message: String::new(),
        before: Vec::new(),
        after: Vec::new(),
        edits: Vec::new(),
        assertions: Default::default(),
        rule: None,
    }
}

/// The part of a message after the function's name, given the first line of each side. `None` for a broken rule, which no
/// comparison of two calls shows.
fn message(kind: ChangeKind, before: &str, after: &str) -> Option<String> {
    let [before, after] = [before, after].map(|line| {
        let object = ["reverts with ", "returns ", "emits "].iter().find_map(|verb| line.strip_prefix(verb));
        match object.unwrap_or(line) {
            words if words.starts_with("no ") => words.to_owned(),
            code => format!("`{}`", code.replace('`', "'")),
        }
    });
    Some(match kind {
        ChangeKind::BrokenRule => return None,
        ChangeKind::AccessOpened => {
            format!("now succeeds for anyone; for unprivileged accounts it reverted with {before}")
        }
        ChangeKind::AssetGain => format!("now benefits an unprivileged account: {after}, was {before}"),
        ChangeKind::NowSucceeds => format!("now succeeds where it reverted with {before}"),
        ChangeKind::NowReverts => format!("now reverts with {after} where it succeeded"),
        ChangeKind::Assets => format!("now moves assets differently: {after}, was {before}"),
        ChangeKind::ReturnData => format!("now returns {after} where it returned {before}"),
        ChangeKind::Storage => format!("now leaves {after} where it left {before}"),
        ChangeKind::Events => format!("now emits {after} where it emitted {before}"),
        ChangeKind::RevertReason => format!("now reverts with {after} where it reverted with {before}"),
    })
}
