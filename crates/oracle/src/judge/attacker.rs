//! Changes the senders of a sequence, to see whether every unprivileged account can trigger the violation.

use crate::{
    attack::{
        Lab, Sighting,
        calls::is_named,
        senders::{ROLES, Role, recast},
    },
    experiment::{Divergence, Intervention, Run, Scenario, Select},
    proof::{Counterfactual, Violation},
};
use alloy_primitives::{Address, address};
use bellwether_evm::evm::{FailureKind, Snapshot};
use bellwether_world::{
    harness::Harness,
    input::{Origin, Transaction, packed::has_part},
    world::{STRANGERS_CONTRACT, is_deployer, users},
};

/// The control that unprivileged accounts have over a violation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum StrangerPower {
    /// Not every unprivileged account can trigger the violation.
    #[default]
    None,
    /// Every unprivileged account can trigger the violation.
    Reach,
    /// Every unprivileged account can also choose the recipient or the callee.
    Choose,
}

/// The control that unprivileged accounts have, with the attack that shows it.
#[derive(Debug, Clone, Default)]
pub struct Strangers {
    /// The degree of control.
    pub power: StrangerPower,
    /// The transactions of one such account's attack.
    pub attack: Vec<Transaction>,
}

/// The maximum number of other accounts to try as the recipient or callee. Heuristic.
const MAX_TARGETS: usize = 4;
/// An unused address without code.
const UNUSED_ADDRESS: Address = address!("0xb16b00b59d2f4e71c3085a66e7129c407df32895");

/// Replays the sequence with each unprivileged user as the attacker.
pub fn unprivileged(lab: &mut Lab<'_>, violation: &Violation) -> Strangers {
    in_roles(lab, &lab.sequence.transactions, &ROLES[..4], violation)
}

/// Like `unprivileged`, for a privileged operation. Records the deciding runs as the proof.
pub(crate) fn unprivileged_operation(lab: &mut Lab<'_>, violation: &Violation) -> Strangers {
    let Some((unprivileged_attack, proof)) = strongest(lab, &lab.sequence.transactions, &ROLES[..4], violation) else {
        return Strangers::default();
    };
    lab.record(proof);

    unprivileged_attack
}

/// Like `unprivileged`, for an attack that may need another user's calls.
pub fn unprivileged_with_victims(lab: &mut Lab<'_>, violation: &Violation) -> Strangers {
    in_roles(lab, &lab.sequence.transactions, &ROLES, violation)
}

/// Whether the attack needs an earlier call of the deployer that the attacker cannot make, such as closing an escrow.
pub(crate) fn needs_release(lab: &mut Lab<'_>, attack: &[Transaction], violation: &Violation) -> bool {
    let unaided = Vec::from_iter(attack.iter().filter(|it| !is_deployer(it.sender) || !it.value.is_zero()).cloned());
    unaided.len() < attack.len()
        && strongest(lab, &unaided, &[Role::LastSender], violation).is_none()
        && strongest(lab, attack, &[Role::Everyone, Role::Callers], violation).is_none()
}

/// The strongest attack that works for every user, in one of these roles.
pub(super) fn in_roles(lab: &mut Lab<'_>, calls: &[Transaction], roles: &[Role], violation: &Violation) -> Strangers {
    strongest(lab, calls, roles, violation).map(|(unprivileged_attack, _)| unprivileged_attack).unwrap_or_default()
}

/// An attack that works for every user, and how its operation changes with the sender or an argument.
type Attack = (Strangers, Counterfactual);

fn strongest(lab: &mut Lab<'_>, calls: &[Transaction], roles: &[Role], violation: &Violation) -> Option<Attack> {
    let mut first = None;
    for start in lab.starts() {
        let scenario = Scenario::new(start, calls.to_vec());
        for role in roles {
            match in_role(lab, &scenario, *role, violation) {
                Some(attack) if attack.0.power == StrangerPower::Choose => return Some(attack),
                attack => first = first.or(attack),
            }
        }
    }
    first
}

fn in_role(lab: &mut Lab<'_>, scenario: &Scenario, role: Role, violation: &Violation) -> Option<Attack> {
    let table = &lab.harness.calls;
    let mut attacks = Vec::new();
    for user in users() {
        let attack = recast(table, scenario, role, user);
        attacks.push((user, operation(lab, &attack, violation)?, attack));
    }
    if attacks.iter().all(|(user, _, attack)| needs_grant(lab, attack, *user, violation)) {
        return None;
    }
    // An attacker that passes its own address does not control the target if another account allowlisted that address.
    let is_attacker = attacks.iter().all(|(user, operation, attack)| {
        let passes_itself = attack.calls.iter().any(|call| call.sender == *user && call.names(*user, table));
        operation.decisive() == Some(*user) && !(passes_itself && is_named(table, attack, *user))
    });
    attacks.sort_by_key(|(user, _, attack)| is_named(table, attack, *user));
    let redirect = |(user, operation, attack): &(Address, FailureKind, Scenario)| {
        redirected(lab, attack, *user, operation.decisive()?, violation)
    };
    let redirected: Option<Vec<_>> = if is_attacker { None } else { attacks.iter().map(redirect).collect() };
    let [(_, own, attack), (_, other, _)] = attacks.first_chunk()?;
    let power = if is_attacker || redirected.is_some() { StrangerPower::Choose } else { StrangerPower::Reach };
    let (counterfactual, other) =
        redirected.map_or(("with another sender", *other), |it| ("with another argument", it[0]));
    let proof = Counterfactual::of(counterfactual, Divergence::Operation([*own, other]));
    Some((Strangers { power, attack: attack.calls.clone() }, proof))
}

/// Whether the attack needs a call in which another account names the attacker and moves no assets, as a grant of a role does.
pub(super) fn needs_grant(lab: &mut Lab<'_>, attack: &Scenario, user: Address, violation: &Violation) -> bool {
    let table = &lab.harness.calls;
    let mentions = |call: &Transaction| call.sender != user && has_part(&call.calldata(table), &user[..]);
    let Some(run) = attack.calls.iter().any(mentions).then(|| lab.runner.run(attack)).flatten() else { return false };
    let grants = attack.select(|at, call| call.sender != user && !lab.moves_assets(&run.records[at]));
    let ungranted = lab.vary(attack, &[Intervention::Impersonate(grants, user, UNUSED_ADDRESS)]);
    // An address inside `bytes` is not replaced.
    let encoded = ungranted.select(|at, call| mentions(call) && !lab.moves_assets(&run.records[at]));
    !lab.shows(&ungranted, &[Intervention::Drop(encoded)], violation)
}

/// The operation after the attacker's arguments moved its target to an address that no other sender listed.
fn redirected(
    lab: &mut Lab<'_>,
    attack: &Scenario,
    user: Address,
    current: Address,
    violation: &Violation,
) -> Option<FailureKind> {
    let table = &lab.harness.calls;
    let is_listed = |other| attack.calls.iter().any(|call| call.sender != user && call.names(other, table));
    let others = [UNUSED_ADDRESS, STRANGERS_CONTRACT]
        .into_iter()
        .chain(table.instances().iter().map(|instance| instance.address));
    others.filter(|other| *other != current && !is_listed(*other)).take(MAX_TARGETS).find_map(|other| {
        let mut changed = lab.vary(attack, &[Intervention::Impersonate(Select::SentBy(user), current, other)]);
        changed.calls.iter_mut().zip(&attack.calls).for_each(|(call, original)| call.sender = original.sender);
        (changed.calls != attack.calls)
            .then(|| operation(lab, &changed, violation))?
            .filter(|it| it.decisive() == Some(other))
    })
}

/// The operation that the attack triggers. `None` unless the violation is shown and others have something at stake.
fn operation(lab: &mut Lab<'_>, attack: &Scenario, violation: &Violation) -> Option<FailureKind> {
    let Sighting { run, failure } = lab.sighting(attack, violation)?;
    let (attacker, target) = (run.last().transaction.sender, failure.kind.decisive());
    let is_at_stake = failure.kind.affected().is_none_or(|contract| {
        if attack.start.has_code(contract) {
            return !is_stateless_proxy(lab.harness, &attack.start, contract);
        }
        let creator = |run: Run| {
            run.records.iter().find(|record| record.after.has_code(contract)).map(|record| record.transaction.sender)
        };
        let by_others = lab.vary(attack, &[Intervention::Drop(Select::SentBy(attacker))]);
        target == Some(attacker)
            && creator(run).is_some_and(|creator| creator != attacker)
            && lab.runner.run(&by_others).and_then(creator).is_some()
    });
    is_at_stake.then_some(failure.kind)
}

/// Whether the contract is a planned proxy that stores nothing but its implementation.
fn is_stateless_proxy(harness: &Harness, start: &Snapshot, contract: Address) -> bool {
    harness.calls.at(contract).is_some_and(|id| matches!(harness.calls.instance(id).origin, Origin::Proxy(_)))
        && harness.world.genesis.changes(start).iter().filter(|change| change.0 == contract).count() <= 1
}
