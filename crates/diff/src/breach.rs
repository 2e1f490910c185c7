//! A [`Breach`] is a function that breaks a learned rule. It becomes a [`Change`] after a replay from a fresh deployment, unless the
//! same calls also break the rule on the baseline, or the edit is a fix.

use super::{
    builds::BuildPair,
    change::{BrokenRule, Change, ChangeKind},
    confirm::{Group, new_change},
    consent::has_consent,
    edits::EditId,
    fixes::restores_simpler_rule,
    rules::{ContractRules, RuleId},
};
use bellwether_evm::evm::{Snapshot, Status};
use bellwether_oracle::experiment::Law;
use bellwether_rules::{Cells, ObservedCall, Reader, Rule};
use bellwether_source::project::Level;
use bellwether_testgen::Assertion;
use bellwether_world::{
    harness::Harness,
    input::{CallId, Sequence},
};
use std::sync::Arc;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Breach {
    pub(super) rule: RuleId,
    /// `None` for the deployment.
    pub(super) function: Option<CallId>,
}

/// Replays sequences in one world, on either build.
pub(super) struct Replayer<'a> {
    pub(super) builds: &'a BuildPair,
    pub(super) harness: &'a Arc<Harness>,
    pub(super) rules: &'a ContractRules,
    pub(super) runs: u64,
    pub(super) gas: u64,
}

/// A sequence on the current build whose last call breaks a rule.
struct Broken {
    /// The edits that the last call ran, or else the latest call that ran any, or else the edited declarations.
    edits: Vec<EditId>,
    call: ObservedCall,
    /// The state after it.
    state: Snapshot,
}

/// The same sequence on the baseline.
enum OnBaseline {
    /// The rule holds throughout.
    Kept {
        /// `None` if the last call reverts.
        values: Option<Vec<String>>,
        /// The update that the last call makes only here.
        update: Option<Box<Law>>,
    },
    /// The calls break the rule there too, or keep it only because of a bug that the edit fixes.
    Refuted,
    /// It does not deploy, or its last call does not make the update that the rule asks of one function.
    NotComparable,
}

impl Breach {
    /// Whether a sequence may count.
    pub(super) fn admits(self, replayer: &Replayer<'_>, sequence: &Sequence) -> bool {
        let harness = replayer.harness;
        sequence.transactions.last().map(|last| last.call) == self.function
            && sequence.setup.steps().len() >= harness.setup.steps().len()
            && harness.calls.allows_all(sequence)
    }
}

impl Replayer<'_> {
    /// Whether the last call breaks the rule on the current build.
    pub(super) fn shows(&mut self, breach: Breach, sequence: &Sequence) -> bool {
        breach.admits(self, sequence) && self.on_current_build(breach, sequence, |_, _| ()).is_some()
    }

    /// The change, if the sequence breaks the rule on the current build alone. A rule that it breaks on both is refuted.
    pub(super) fn confirm(&mut self, breach: Breach, sequence: &Sequence) -> Option<Change> {
        if !breach.admits(self, sequence) {
            return None;
        }
        let Self { builds, harness, rules, .. } = *self;
        let [_, rule] = &rules.rules[breach.rule];
        let (broken, values, mut assertions) = self.on_current_build(breach, sequence, |reader, broken| {
            let values = rule.describe(reader, &broken.call);
            let assertions = assertions(rule, reader, &broken.call, &broken.state, harness);
            (broken, values, assertions)
        })?;
        let (old_values, update) = match self.on_baseline(breach, sequence, &broken.call) {
            OnBaseline::Kept { values, update } => (values, update),
            OnBaseline::Refuted => {
                self.rules.refute(breach.rule);
                return None;
            }
            OnBaseline::NotComparable => return None,
        };
        let [_, terms] = &rules.terms;
        let last = sequence.transactions.last();
        let is_new = last.is_some_and(|last| builds.calls_new_function(harness, last));
        if rule.forbids_call() && (is_new || old_values.is_none()) {
            assertions[0] = vec![Assertion::Ends(false, None)];
        } else if let Some(update) = update {
            assertions[0] = vec![Assertion::Ends(true, None), Assertion::Holds(*update)];
        }
        let before = match old_values {
            _ if is_new => vec!["no such function".to_owned()],
            None => vec!["reverts".to_owned()],
            Some(values) if values.is_empty() => vec!["keeps the rule".to_owned()],
            Some(values) => values,
        };

        let function = last.map_or("constructor", |last| &harness.calls.function(last.call).name).to_owned();
        let edit = builds.culprit(&broken.edits, &rule.variables(terms))?;
        let group = Group { edit, kind: ChangeKind::BrokenRule, function: Some(function.clone()) };
        let text = rule.text(terms);
        let message = match rule.own_update(terms) {
            Some(variable) => format!("`{function}` no longer updates `{variable}`, as it did at {}", rules.base),
            None => format!("`{function}` breaks {text}, which held at {}", rules.base),
        };
        let name = &rules.names[breach.rule];
        let change = new_change(builds, harness, &group, name, sequence, sequence.len() - 1);
        let is_likely_intended = is_new && rule.is_lock_named_by(&broken.call, &builds.build, terms);
        Some(Change {
            id: format!("{}:{name}", change.id),
            level: if is_likely_intended { Level::Hint } else { change.level },
            message,
            rule: Some(BrokenRule {
                id: breach.rule,
                form: rule.form(),
                is_about_access: rule.is_about_access(),
                text,
                annotation: rule.annotation(terms),
            }),
            after: values,
            edits: vec![edit],
            before,
            assertions,
            ..change
        })
    }

    /// Calls `describe` if the last call breaks the rule.
    fn on_current_build<T>(
        &mut self,
        breach: Breach,
        sequence: &Sequence,
        describe: impl FnOnce(&mut Reader<'_>, Broken) -> T,
    ) -> Option<T> {
        let Self { builds, harness, rules, .. } = *self;
        let [_, rule] = &rules.rules[breach.rule];
        let mut cells = Cells::default();
        let mut reader = Reader::new(harness, &rules.terms[1], &mut cells, harness.executor());
        if rule.is_about_access() {
            reader.watch_stand_ins();
        }
        let mut edits = Vec::new();
        let mut declarations = Vec::new();
        let mut ends_in_edit = false;
        let replayed = reader.replay(&harness.world.genesis, sequence, |executor, _| {
            let (likely, others) = builds.suspects(&executor.observation().blocks);
            ends_in_edit = !likely.is_empty();
            if ends_in_edit {
                edits = likely;
            }
            declarations = others;
        });
        self.charge(&reader);
        let (mut calls, state) = replayed?;
        let last = calls.pop().flatten().filter(|last| rules.broken_by(last).contains(&breach.rule))?;
        if rule.is_about_access() && has_consent(builds, harness, sequence, &last) {
            return None;
        }
        // Unedited code has lost no update, and is not to blame for a state in which a rule was already broken.
        let is_update = rule.own_update(&rules.terms[1]).is_some();
        let breaks_any = |call: &ObservedCall| rules.rules.iter().any(|[_, rule]| rule.is_broken_by(call));
        if !ends_in_edit && (is_update || calls.iter().flatten().any(breaks_any)) {
            return None;
        }
        if edits.is_empty() {
            edits = declarations;
        }
        Some(describe(&mut reader, Broken { edits, call: last, state }))
    }

    /// `breaking` is the last call on the current build.
    fn on_baseline(&mut self, breach: Breach, sequence: &Sequence, breaking: &ObservedCall) -> OnBaseline {
        let Self { builds, harness, rules, .. } = *self;
        let [rule, _] = &rules.rules[breach.rule];
        let mut cells = Cells::default();
        let (executor, genesis) = builds.baseline.prepare(harness);
        let mut reader = Reader::new(harness, &rules.terms[0], &mut cells, executor);
        let mut has_succeeded = false;
        let replayed =
            reader.replay(&genesis, sequence, |_, outcome| has_succeeded = outcome.status == Status::Success);
        self.charge(&reader);
        let Some((mut calls, _)) = replayed else { return OnBaseline::NotComparable };
        if calls.iter().flatten().any(|call| rule.is_broken_by(call)) {
            return OnBaseline::Refuted;
        }
        let last = calls.pop().flatten();
        if last.as_ref().is_some_and(|last| restores_simpler_rule(rules, breach.rule, [last, breaking])) {
            return OnBaseline::Refuted;
        }
        // The effects of one function often coincide by chance, so only an update that these very calls have lost counts.
        if rule.own_update(&rules.terms[0]).is_some() && !last.as_ref().is_some_and(|last| rule.is_kept_by(last)) {
            return OnBaseline::NotComparable;
        }
        let values = last.as_ref().map(|last| rule.describe(&reader, last));
        let update = last.and_then(|last| rule.law_of_update(&reader, &last, &rules.terms[1])).map(Box::new);
        OnBaseline::Kept { values: has_succeeded.then(|| values.unwrap_or_default()), update }
    }

    fn charge(&mut self, reader: &Reader<'_>) {
        self.runs += reader.runs();
        self.gas += reader.gas;
    }
}

/// The assertions that the rule holds after the last call, and that the call writes what it writes now.
fn assertions(
    rule: &Rule,
    reader: &mut Reader<'_>,
    call: &ObservedCall,
    state: &Snapshot,
    harness: &Harness,
) -> [Vec<Assertion>; 2] {
    let succeeds = Assertion::Ends(true, None);
    let account = harness.calls.main().address;
    let stores = call.slots().into_iter().map(|slot| Assertion::Stores(account, slot, state.slot(account, slot)));
    let of_new_behaviour = Vec::from_iter([succeeds.clone()].into_iter().chain(stores));
    let of_rule = rule.law(reader, call, state).map(|law| vec![succeeds, Assertion::Holds(law)]);
    [of_rule.unwrap_or_else(|| of_new_behaviour.clone()), of_new_behaviour]
}
