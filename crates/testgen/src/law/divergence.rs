//! The law that follows from the experiment which proved a finding.

use super::derivation::Derivation;
use alloy_primitives::{Address, Log, U256};
use bellwether_evm::evm::FailureKind;
use bellwether_oracle::{
    experiment::{Asset, Change, CheckFailure, Divergence, Effect, Law, Place, Relation, Term},
    proof::{Counterfactual, sentinel::sentinel_near},
};
use bellwether_world::input::InstanceId;
use std::mem::discriminant;

impl Derivation<'_, '_> {
    /// The law of the first divergence that a test can observe. The fuzzed contract's storage is preferred to that of its
    /// dependencies, and both to a balance or a log.
    pub(super) fn of_counterfactual(&self, counterfactual: &Counterfactual) -> Option<Law> {
        let mut divergences = Vec::from_iter(&counterfactual.divergences);
        divergences.sort_by_key(|divergence| match divergence {
            Divergence::Slot { account, .. } => u8::from(*account != self.address(InstanceId::MAIN)),
            Divergence::Balance { .. } if gainers(divergence, counterfactual.relation).is_none() => 2,
            Divergence::Events(_) => 2,
            _ => 0,
        });
        divergences.into_iter().find_map(|divergence| self.of_divergence(divergence, counterfactual.relation))
    }

    fn of_divergence(&self, divergence: &Divergence, relation: Relation) -> Option<Law> {
        let last = self.last();
        match *divergence {
            Divergence::Balance { asset: Asset::Ether, ref accounts, .. } => match gainers(divergence, relation) {
                Some(gainers) => Some(self.no_ether_gain(gainers)),
                None => accounts.first().map(|account| self.of_balance(*account, last.after.balance(*account))),
            },
            Divergence::Balance { asset: Asset::Erc20(token) | Asset::Erc721(token), .. } => {
                let account = gainers(divergence, relation)?.first()?;
                Some(self.no_token_gain(self.token_balance(token, *account)?))
            }
            // A fix that reverts leaves the old value, so only a changed slot distinguishes the bug from the fix.
            Divergence::Slot { account, slot, .. } => {
                last.harness.calls.at(account).and_then(|_| self.of_changed_slot(account, slot))
            }
            Divergence::Events([ref actual, ref other]) => {
                let word = words(actual).find(|word| words(other).all(|known| known != *word))?;
                Some(Law::never(Effect::Leak { word, argument: None }))
            }
            Divergence::FailedCalls(_) => {
                last.calls.iter().any(|call| call.depth > 0 && !call.success).then(Law::reverts)
            }
            Divergence::Recipient { account, token, block } => {
                let balance = match token {
                    Some(token) => Place::Getter(self.token_balance(token, account)?),
                    None => Place::Ether(account),
                };
                Some(Law::equal(Term::Has(Effect::Payment(balance)), Term::Again(Change::Block(block))))
            }
            // The replay may have other operands than the experiment, which tried several attackers.
            Divergence::Operation([actual, _]) => self
                .of_operation(|kind| kind == actual)
                .or_else(|| self.of_operation(|kind| discriminant(&kind) == discriminant(&actual))),
            _ => None,
        }
    }

    /// The call does not perform the first privileged operation that `is_sought` accepts.
    fn of_operation(&self, is_sought: impl Fn(FailureKind) -> bool) -> Option<Law> {
        let last = self.last();
        let failure = last.failures.iter().find(|failure| is_sought(failure.kind))?;
        match failure.kind {
            FailureKind::Delegate { code, .. } => Some(Law::never(Effect::Delegation(code))),
            FailureKind::Destroy { .. } => Some(Law::never(Effect::Destruction)),
            // A contract around an inner jump may hide that it fails.
            FailureKind::WildJump { .. } if failure.depth == 0 => {
                Some(Law::never(Effect::FailedCheck(CheckFailure::BurntGas)))
            }
            FailureKind::Write(_) => {
                let main = self.address(InstanceId::MAIN);
                let mut own = last.writes.iter().filter(|write| write.address == main && !write.value.is_zero());
                let write = own.find(|write| write.slot == sentinel_near(write.slot))?;
                Some(Law::equal(Place::slot(main, write.slot).after(), Term::Number(U256::ZERO)))
            }
            _ => None,
        }
    }
}

/// The accounts that gain what they must not. A test adds up the ether of at most two.
fn gainers(divergence: &Divergence, relation: Relation) -> Option<&[Address]> {
    let Divergence::Balance { asset, accounts, changes: [actual, _] } = divergence else { return None };
    let is_gain = relation == Relation::NoGreater && actual.is_positive() && !accounts.is_empty();
    (is_gain && (*asset != Asset::Ether || accounts.len() <= 2)).then_some(accounts)
}

fn words(logs: &[Log]) -> impl Iterator<Item = U256> {
    logs.iter().flat_map(bellwether_evm::log_words)
}
