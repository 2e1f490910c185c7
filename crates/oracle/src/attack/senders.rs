//! Reassigns the calls of a sequence to an attacker.

use super::calls::sent_by;
use crate::experiment::{Scenario, map_accounts};
use alloy_primitives::Address;
use bellwether_world::{
    input::{CallTable, Transaction},
    world::{World, is_deployer, users},
};

/// Whose calls the attacker makes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Role {
    Everyone,
    LastSender,
    LastCall,
    /// All calls without value. The deployer makes the others, for itself.
    Callers,
    /// The last sender's calls. That sender takes over the attacker's calls, so that a victim remains.
    Swapped,
}

pub(crate) const ROLES: [Role; 5] = [Role::Everyone, Role::LastSender, Role::LastCall, Role::Callers, Role::Swapped];

/// The users that send none of these calls.
pub(crate) fn bystanders(calls: &[Transaction]) -> impl Iterator<Item = Address> {
    users().filter(|user| calls.iter().all(|call| call.sender != *user))
}

/// The scenario with `user` in a role.
pub(crate) fn recast(table: &CallTable, scenario: &Scenario, role: Role, user: Address) -> Scenario {
    let mut recast = scenario.clone();
    let Some(last) = scenario.calls.last().map(|call| call.sender) else { return recast };
    let map = |account: Address| match role {
        Role::LastSender | Role::Swapped if account == last => user,
        Role::Swapped if account == user && users().any(|user| user == last) => last,
        Role::Everyone | Role::Callers | Role::LastCall if scenario.calls.iter().any(|call| call.sender == account) => {
            user
        }
        _ => account,
    };
    for (at, call) in recast.calls.iter_mut().enumerate() {
        let is_recast = match role {
            Role::Everyone => true,
            Role::LastSender => call.sender == last,
            Role::LastCall => at == scenario.last(),
            Role::Callers => call.value.is_zero() || !is_deployer(call.sender),
            Role::Swapped => [last, user].contains(&call.sender) || !call.names(last, table),
        };
        if is_recast && role == Role::Callers && !call.value.is_zero() {
            *call = sent_by(table, call, World::owner());
        } else if is_recast {
            map_accounts(table, call, &map);
        }
    }
    recast
}
