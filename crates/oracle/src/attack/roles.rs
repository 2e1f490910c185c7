//! [`Roles`] say what each function was seen to do: who may call it, whether it pays out, and which argument is its amount.

use super::{
    deposits::SetupDeposits,
    effects::{callee, is_user, moves_silently, sends_ether},
};
use crate::experiment::Transfer;
use alloy_primitives::{U256, map::HashMap};
use bellwether_evm::evm::{Executor, Outcome};
use bellwether_world::input::{CallId, CallTable, Field, InstanceId, Transaction, Type};
use std::cell::LazyCell;

/// A function counts as known after this many state-changing calls. From then on, one call in this many is sampled.
/// Heuristic.
const KNOWN: u32 = 16;
/// A number of this many bits or fewer may be an id, or equal a balance change by chance. Heuristic.
pub const ID_BITS: usize = 8;

#[derive(Debug, Clone, Default)]
pub struct Roles {
    functions: HashMap<CallId, Role>,
    pub(super) deposits: SetupDeposits,
}

#[derive(Debug, Clone)]
struct Role {
    /// A recent call with an effect, preferably a call that paid out.
    example: Transaction,
    seen: u32,
    /// Whether an unprivileged account's call had an effect.
    is_open: bool,
    /// Whether the function moved an asset out of a contract.
    pays: bool,
    /// Whether it minted a token for its sender, as a reward.
    mints: bool,
    amount: Option<Field>,
}

impl Roles {
    /// Learns from a successful call, which is the executor's last.
    pub fn learn(&mut self, table: &CallTable, call: &Transaction, executor: &Executor, outcome: &Outcome) {
        let (seen, before) = (executor.observation(), executor.before());
        let differences =
            || seen.writes.iter().map(|write| write.value.abs_diff(before.slot(write.address, write.slot)));
        let pays_ether = sends_ether(seen);
        if !call.is_plain() || !pays_ether && differences().all(|difference| difference.is_zero()) {
            return;
        }
        let transfers = || Transfer::all(&outcome.logs).filter(|it| !it.amount.is_zero());
        let pays = LazyCell::new(|| {
            pays_ether
                || transfers().any(|transfer| transfer.from != call.sender && before.has_code(transfer.from))
                || moves_silently(table, callee(table, call), before, &seen.writes, &outcome.logs)
        });
        let new = || Role { example: call.clone(), seen: 0, is_open: false, pays: false, mints: false, amount: None };
        let role = self.functions.entry(call.call).or_insert_with(new);
        role.seen = role.seen.saturating_add(1);
        role.is_open |= is_user(call.sender);
        let is_bought = || {
            !call.value.is_zero() || transfers().any(|transfer| transfer.from == call.sender && !transfer.to.is_zero())
        };
        role.mints = role.mints
            || transfers().any(|transfer| transfer.from.is_zero() && transfer.to == call.sender) && !is_bought();
        let is_due = role.seen < KNOWN || role.seen.is_multiple_of(KNOWN);
        if if role.pays { is_due && *pays } else { is_due || *pays } {
            let moved = Vec::from_iter(transfers().map(|transfer| transfer.amount).chain(differences()));
            let numbers = numbers(table, call);
            let amount = moved
                .iter()
                .filter(|it| it.bit_len() > ID_BITS)
                .find_map(|moved| numbers.iter().find(|number| number.1 == *moved));
            // Update the amount field and the example together: a function may take either assets or shares.
            if amount.is_some() || role.amount.is_none() || !role.pays && *pays {
                (role.example, role.pays, role.amount) = (call.clone(), *pays, amount.map(|it| it.0.clone()));
            }
        }
    }

    pub(super) fn example(&self, call: CallId) -> Option<&Transaction> {
        self.functions.get(&call).map(|function| &function.example)
    }

    pub(crate) fn amount(&self, call: CallId) -> Option<&Field> {
        self.functions.get(&call)?.amount.as_ref()
    }

    pub(super) fn may_be_open(&self, call: CallId) -> bool {
        self.functions.get(&call).is_none_or(|function| function.is_open || function.seen < KNOWN)
    }

    /// Whether a function of an instance was seen to move an asset out of a contract.
    pub(crate) fn has_payout(&self, instance: InstanceId) -> bool {
        self.functions.iter().any(|(call, function)| call.target == instance && function.pays)
    }

    /// Whether a function may be an exit: it pays or mints.
    pub(crate) fn may_reward(&self, call: CallId) -> bool {
        self.may_pay(call) || self.functions.get(&call).is_some_and(|function| function.mints)
    }

    /// Whether a function has had an effect so often that its example is typical.
    pub(crate) fn is_known(&self, call: CallId) -> bool {
        self.functions.get(&call).is_some_and(|function| function.seen >= KNOWN)
    }

    pub(super) fn may_pay(&self, call: CallId) -> bool {
        self.functions.get(&call).is_none_or(|function| function.pays || function.seen < KNOWN)
    }
}

/// The unsigned arguments of a call, also within structs and arrays.
pub fn numbers(table: &CallTable, call: &Transaction) -> Vec<(Field, U256)> {
    let (function, mut words) = (table.function(call.call), call.words(table));
    words.retain(|(field, _)| matches!(field.leaf(function), Some(Type::Uint(_))));
    words
}
