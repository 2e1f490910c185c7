//! Funding: the setup calls that give each actor a balance of each token, and approve the contracts that pull it.
//! Tokens are minted, transferred and approved through their own functions.

use super::{
    action::Action,
    collections::APPROVE_ALL,
    draft::{Draft, Prepared},
    environment::World,
    mocks::Mock,
};
use crate::input::{CallId, EnvStep, Function, InstanceId, Mutability, Origin, Transaction, Type, Value};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Snapshot, Status, selectors::TRANSFER_FROM};

/// The most tokens that are funded in one world. Heuristic.
const MAX_TOKENS: usize = 6;
/// The most dependencies that are approved because they pull tokens. Heuristic.
const MAX_MARKETS: usize = 2;
/// The amount for each actor: 1,000 tokens with 18 decimals. Heuristic.
const TOKEN_AMOUNT: u128 = 1_000_000_000_000_000_000_000;
/// The wei sent to buy tokens: 100 ether. Heuristic.
const ETHER: u128 = 100_000_000_000_000_000_000;

impl Draft<'_> {
    /// Finds the calls that fund each actor with each token.
    pub(super) fn fund(&mut self, state: Snapshot) -> Prepared {
        let table = self.generator.calls.clone();
        let behind = |id: InstanceId| match table.instance(id).origin {
            Origin::Proxy(implementation) => Some(implementation),
            _ => None,
        };
        let dependencies = || table.deployed().skip(1).map(|(id, _)| id);
        let others = || dependencies().filter(|id| dependencies().all(|other| behind(other) != Some(*id)));
        let tokens: Vec<Token> = others().filter_map(|id| self.token(id)).take(MAX_TOKENS).collect();
        let markets = others().filter(|id| {
            let instance = table.instance(behind(*id).unwrap_or(*id));
            !self.dependencies.callers.contains(id)
                && instance.interface.by_signature("transferFrom(address,address,uint256)").is_none()
                && memchr::memmem::find(&state.code(instance.address), &TRANSFER_FROM).is_some()
        });
        let helpers = self.dependencies.callers.iter().copied().chain(markets.take(MAX_MARKETS));
        let spenders =
            Vec::from_iter([InstanceId::MAIN].into_iter().chain(helpers).map(|id| table.instance(id).address));
        let mut prepared = Prepared { calls: Vec::new(), state };
        for token in tokens {
            for holder in World::senders() {
                if let Some((funding, after)) = self.funding_call(token, holder, &prepared.state) {
                    prepared.calls.extend(funding);
                    prepared.state = after;
                }
                // A holder without tokens may get some from the main instance.
                for spender in &spenders {
                    let allowance = vec![Value::Address(*spender), Value::Uint(U256::MAX, 256)];
                    self.prepare(transaction(token.approve, holder, allowance), &mut prepared);
                }
            }
        }
        others().for_each(|id| self.fund_collection(id, &spenders, &mut prepared));
        others().for_each(|id| self.empower(id, &mut prepared));
        prepared
    }

    /// Makes the main instance the admin of a built-in timelock, and each holder of a voting token (ERC-5805) its own
    /// delegate.
    fn empower(&mut self, target: InstanceId, prepared: &mut Prepared) {
        let table = self.generator.calls.clone();
        let interface = &table.instance(target).interface;
        let (signature, calls) = if self.dependencies.blueprints[usize::from(target.0)].mock() == Some(Mock::Timelock) {
            ("handOver(address)", vec![(World::owner(), table.main().address)])
        } else if interface.by_signature("delegates(address)").is_some() {
            ("delegate(address)", World::senders().into_iter().map(|holder| (holder, holder)).collect())
        } else {
            return;
        };
        let Some(call) = interface.by_signature(signature).map(|it| CallId { target, function: it.id }) else { return };
        for (sender, account) in calls {
            self.prepare(transaction(call, sender, vec![Value::Address(account)]), prepared);
        }
    }

    /// Finds a call that funds a holder, and the resulting state. The call is `None` if the holder already has tokens.
    fn funding_call(
        &mut self,
        token: Token,
        holder: Address,
        state: &Snapshot,
    ) -> Option<(Option<Transaction>, Snapshot)> {
        if !self.balance(token, holder, state)?.is_zero() {
            return Some((None, state.clone()));
        }
        for transaction in self.funding_candidates(token.approve.target, holder) {
            let (outcome, after) = self.act(Action::Call(&transaction), state);
            if outcome.status == Status::Success && !self.balance(token, holder, &after)?.is_zero() {
                return Some((Some(transaction), after));
            }
        }
        None
    }

    /// Calls that may give a holder tokens: the deployer mints or sends some, or the holder takes or buys some.
    fn funding_candidates(&self, token: InstanceId, holder: Address) -> Vec<Transaction> {
        let interface = self.generator.calls.instance(token).interface.clone();
        let call = |function: &Function| CallId { target: token, function: function.id };
        let (amount, owner) = (Value::Uint(U256::from(TOKEN_AMOUNT), 256), World::owner());
        let mut candidates = Vec::new();
        for function in interface.functions.iter().filter(|function| function.can_change_state()) {
            let types: Vec<&Type> = function.inputs.iter().map(|input| &input.ty).collect();
            match &types[..] {
                [to, Type::Uint(256)] if to.is_address() && function.name != "approve" => {
                    let arguments = vec![Value::Address(holder), amount.clone()];
                    candidates.push(transaction(call(function), owner, arguments));
                }
                [Type::Uint(256)] => candidates.push(transaction(call(function), holder, vec![amount.clone()])),
                [] if function.mutability == Mutability::Payable => {
                    let value = U256::from(ETHER);
                    candidates.push(Transaction { value, ..transaction(call(function), holder, Vec::new()) });
                }
                _ => {}
            }
        }
        // Prefer minting to a transfer, so that the deployer keeps its balance.
        candidates.sort_by_key(|candidate| interface.function(candidate.call.function).name == "transfer");
        candidates
    }

    /// The balance of a holder; `None` if `balanceOf` fails.
    fn balance(&mut self, token: Token, holder: Address, state: &Snapshot) -> Option<U256> {
        let call = transaction(token.balance_of, holder, vec![Value::Address(holder)]);
        let (outcome, _) = self.act(Action::Call(&call), state);
        let word = outcome.output.first_chunk::<32>().filter(|_| outcome.status == Status::Success)?;
        Some(U256::from_be_bytes(*word))
    }

    /// The functions that make an instance a token (ERC-20).
    fn token(&self, id: InstanceId) -> Option<Token> {
        let interface = &self.generator.calls.instance(id).interface;
        let call = |signature: &str| {
            let function = interface.by_signature(signature)?;
            Some(CallId { target: id, function: function.id })
        };
        call("transferFrom(address,address,uint256)").filter(|_| call(APPROVE_ALL).is_none())?;
        Some(Token { approve: call("approve(address,uint256)")?, balance_of: call("balanceOf(address)")? })
    }
}

/// The functions of a token.
#[derive(Clone, Copy)]
struct Token {
    approve: CallId,
    balance_of: CallId,
}

fn transaction(call: CallId, sender: Address, arguments: Vec<Value>) -> Transaction {
    Transaction {
        call,
        arguments,
        sender,
        value: U256::ZERO,
        env: EnvStep::default(),
        at: None,
        gas_limit: None,
        callback: None,
    }
}
