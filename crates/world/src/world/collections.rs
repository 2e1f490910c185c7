//! Funds the accounts with ERC-721 and ERC-1155 tokens, and approves the spenders for all of them.

use super::{
    action::Action,
    actors::users,
    draft::{Draft, Prepared},
    environment::World,
};
use crate::input::{CallId, InstanceId, Transaction, Value};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Status;

/// The function that both standards have and ERC-20 lacks.
pub(super) const APPROVE_ALL: &str = "setApprovalForAll(address,bool)";

impl Draft<'_> {
    /// Mints each account a distinct ERC-721 token (ids start at 1), or a balance of ERC-1155 id 1. Does nothing for
    /// other contracts.
    pub(super) fn fund_collection(&mut self, target: InstanceId, spenders: &[Address], prepared: &mut Prepared) {
        let interface = self.generator.calls.instance(target).interface.clone();
        let Some(approve) = interface.by_signature(APPROVE_ALL) else { return };
        let is_unique = interface.by_signature("ownerOf(uint256)").is_some();
        for (holder, id) in users().chain([World::owner()]).zip(1_u64..) {
            for mint in
                interface.functions.iter().filter(|function| matches!(function.name.as_str(), "mint" | "safeMint"))
            {
                let mut call = self.plain_call(CallId { target, function: mint.id });
                match call.arguments.first_mut() {
                    Some(Value::Address(to)) => *to = holder,
                    _ => call.sender = holder,
                }
                if let Some(Value::Uint(word, _)) =
                    call.arguments.iter_mut().find(|argument| matches!(argument, Value::Uint(..)))
                {
                    *word = U256::from(if is_unique { id } else { 1 });
                }
                if self.prepare(call, prepared) {
                    break;
                }
            }
            for spender in spenders {
                let call = self.plain_call(CallId { target, function: approve.id });
                let arguments = vec![Value::Address(*spender), Value::Bool(true)];
                self.prepare(Transaction { sender: holder, arguments, ..call }, prepared);
            }
        }
    }

    /// Adds a call to a setup if it succeeds, and returns whether it did.
    pub(super) fn prepare(&mut self, call: Transaction, prepared: &mut Prepared) -> bool {
        let (outcome, after) = self.act(Action::Call(&call), &prepared.state);
        let succeeded = outcome.status == Status::Success;
        if succeeded {
            prepared.calls.push(call);
            prepared.state = after;
        }
        succeeded
    }
}
