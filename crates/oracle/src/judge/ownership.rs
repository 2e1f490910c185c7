//! Judges whether a change of `owner()` does harm. A contract may only show an owner, or copy it from another contract.

use crate::{
    attack::{
        Lab,
        calls::{moves, sent_by},
    },
    experiment::{Query, Run, Scenario, Term},
};
use alloy_primitives::Address;
use bellwether_world::world::World;

pub(super) fn owner_getter(lab: &Lab<'_>) -> Query {
    Query::new(lab.subject.address, "owner()", Vec::new())
}

/// Whether an attack removes the owner or installs one of the attacker's choice, and that role guards a function. `None` if a run
/// cannot be made.
pub(super) fn is_taken(lab: &mut Lab<'_>, attack: &Scenario) -> Option<bool> {
    let run = lab.runner.run(attack)?;
    let getter = owner_getter(lab);
    let old = Term::before(getter.clone()).value(&mut lab.runner, run.last());
    let new = Term::after(getter).value(&mut lab.runner, run.last())?;
    let [old, new] = [old.unwrap_or_default(), new].map(|word| Address::from_word(word.into()));

    let is_chosen = attack.calls.iter().any(|call| call.sender == new || call.names(new, &lab.harness.calls));
    if !is_chosen && !new.is_zero() {
        return Some(false);
    }
    Some([new, old].into_iter().any(|owner| !owner.is_zero() && changes_rights(lab, &run, owner)))
}

/// Whether some other call of an account ends differently after the last call of a run.
fn changes_rights(lab: &mut Lab<'_>, run: &Run, account: Address) -> bool {
    let change = run.last();
    for call in moves(lab, World::owner()) {
        if call.call == change.transaction.call {
            continue;
        }
        let call = sent_by(&lab.harness.calls, &call, account);
        let [before, after] = [&change.before, &change.after].map(|state| {
            let record = lab.runner.step(state, call.clone())?;
            Some((record.succeeded(), record.outcome.output))
        });
        if before != after {
            return true;
        }
    }
    false
}
