//! Whether a function panics in every call: the check fails on a variable that is zero, and every function that could
//! raise that variable fails the same check first. A contract that only waits for its configuration or its first deposit
//! has a function that does not.

use super::{checks::deciding_slots, mentions::Mentions};
use crate::{
    attack::{
        Lab, UNIT,
        arguments::{others, others_together},
        calls::sized,
        effects::callee,
        exits::waits,
    },
    code::StorageField,
    compile::{SourceRange, Span},
    evm::{CallKind, Snapshot},
    experiment::{Asset, Intervention, Override, Scenario},
    input::{CallId, InstanceId, Transaction},
    syntax::{Decider, Definition},
    witness::Violation,
    world::{World, users},
};
use alloy_primitives::{U256, U512};
use std::{collections::BTreeSet, rc::Rc};

/// A sentence on the functions that can never pass the check, and why. `None` if a call may pass it.
pub(crate) fn in_every_call(lab: &mut Lab<'_>, violation: &Violation) -> Option<String> {
    let (harness, last) = (lab.harness, lab.last.as_ref()?.transaction);
    let (build, table) = (&harness.build, &harness.calls);
    (last.call.target == InstanceId::MAIN && !build.is_wrapper(harness.contract)).then_some(())?;
    let start = lab.starts().into_iter().next()?;
    let last = Transaction { reaction: None, ..last.clone() };
    let variables = zero_variables(lab, &start, &last, violation)?;

    // A derived contract may add the missing setter.
    let declaration = variables.first()?.declaration?;
    let heirs = build.contract_ids().filter(|id| {
        !build.source(build.contract(*id).source).foreign
            && !build.is_wrapper(*id)
            && harness
                .programs
                .layout(build, *id)
                .is_some_and(|it| it.fields.iter().any(|it| it.declaration == Some(declaration)))
    });
    let mentions = Mentions::of(build, heirs.chain([harness.contract]));
    let place = violation.place;
    let way = mentions.with_callers(|it| it.range.0 == place.source && it.range.1.contains(place.span));
    let way = Vec::from_iter(way.iter().map(|it| it.range));
    let writers = mentions.with_callers(|it| variables.iter().any(|variable| it.may_raise(&variable.name)));
    let writers = writers.iter().filter(|it| it.is_entry).map(|writer| {
        table.of_main(table.calls()).iter().copied().find(|id| harness.definition(*id) == Some(writer.range))
    });
    let writers: BTreeSet<CallId> = writers.collect::<Option<_>>()?;
    let blocked = if writers.is_empty() { BTreeSet::from([last.call]) } else { writers };
    for id in &blocked {
        let call = if *id == last.call { last.clone() } else { Transaction::with_nothing(*id, last.sender, table) };
        let failing = unavoidable_failure(lab, &start, &call, &way, violation)?;
        // A function may add another variable to these before the check.
        let own = zero_variables(lab, &start, &failing, violation)?;
        own.iter().map(|it| it.begin).eq(variables.iter().map(|it| it.begin)).then_some(())?;
    }
    let functions = Vec::from_iter(blocked.iter().map(|id| &*table.function(*id).name)).join("` and `");
    let variables = Vec::from_iter(variables.iter().map(|it| &*it.name)).join("` or `");
    Some(format!("Every call of `{functions}` fails, and no other function can raise `{variables}` from zero."))
}

/// The state variables that decide the check. `None` unless all are zero, and no other contract or balance has a say.
fn zero_variables(
    lab: &mut Lab<'_>,
    start: &Rc<Snapshot>,
    call: &Transaction,
    violation: &Violation,
) -> Option<Vec<StorageField>> {
    let (harness, scenario) = (lab.harness, Scenario::new(start.clone(), vec![call.clone()]));
    let contract = callee(&harness.calls, call);
    let run = lab.sighting(&scenario, violation)?.run;
    // A transfer returns nothing or `true`. Any other answer may be an operand.
    let has_answer = run.calls.iter().filter(|it| it.target != contract).any(|it| {
        it.kind == CallKind::Static || !it.output.is_empty() && U256::try_from_be_slice(&it.output) != Some(U256::ONE)
    });
    let funds = Intervention::Override(0, Override::Fund(Asset::Ether, contract, UNIT));
    (!has_answer && lab.shows(&scenario, &[funds], violation)).then_some(())?;
    let layout = harness.programs.layout(&harness.build, harness.contract)?;
    let mut variables = Vec::new();
    for read in deciding_slots(lab, start, call, violation)? {
        let begin = U512::from(read.slot) * U512::from(32);
        let mut fields =
            layout.fields.iter().filter(|it| it.begin < begin + U512::from(32) && begin < it.end).peekable();
        fields.peek().filter(|_| read.address == contract && start.slot(contract, read.slot).is_zero())?;
        variables.extend(fields.cloned());
    }
    Some(variables)
}

/// A call that fails the check, if its function fails for every argument, sender and delay tried, and has no branch around it.
fn unavoidable_failure(
    lab: &mut Lab<'_>,
    start: &Rc<Snapshot>,
    call: &Transaction,
    way: &[SourceRange],
    violation: &Violation,
) -> Option<Transaction> {
    let calls =
        [vec![call.clone(), sized(lab, call, UNIT)], others(lab, call, None), others_together(lab, call)].concat();
    let mut failing = None;
    for sender in [call.sender, World::owner()].into_iter().chain(users().next()) {
        for call in calls.iter().flat_map(|it| waits().map(|env| Transaction { sender, env, ..it.clone() })) {
            let run = lab.runner.run(&Scenario::new(start.clone(), vec![call]))?;
            let outcome = &run.last().outcome;
            let is_shown = (lab.detect)(&lab.runner.executor, outcome).iter().any(|(_, shown)| shown == violation);
            if run.succeeded() || outcome.is_void() || is_shown && failing.is_none() && has_bypass(lab, way) {
                return None;
            }
            failing = failing.or_else(|| is_shown.then(|| run.last().transaction.clone()));
        }
    }
    failing
}

/// Whether the latest run passed a branch in one of these functions whose other side may not revert.
fn has_bypass(lab: &Lab<'_>, way: &[SourceRange]) -> bool {
    let executed = BTreeSet::from_iter(lab.runner.executor.observation().blocks.iter().flat_map(|visit| {
        let program = lab.harness.programs.get(visit.program);
        program.instructions_of(program.block(visit.block)).iter().filter_map(move |it| program.range(it.pc))
    }));
    way.iter().any(|(id, function)| {
        let source = lab.harness.build.source(*id);
        let reverts = |code: Span| {
            matches!(Definition::at(&source.text, code).words().find(|it| *it != "{"), Some("revert" | "throw"))
        };
        source.ast.decisions.iter().any(|decision| {
            function.contains(decision.span)
                && decision.decider != Decider::Check
                && !decision.when_true.is_some_and(reverts)
                && executed.iter().any(|(of, span)| of == id && decision.span.contains(*span))
        })
    })
}
