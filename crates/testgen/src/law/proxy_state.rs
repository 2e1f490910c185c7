//! The laws of a proxy that lacks a value, loses one, or lets an attacker set one.

use super::derivation::{Derivation, bounded};
use crate::replay::Replayed;
use bellwether_finding::Finding;
use bellwether_oracle::{
    experiment::{Balances, Law, Place, Relation, Term, magnitude},
    proof::{CallResult, ProxyFault, UnsetEffect},
};

impl Derivation<'_, '_> {
    pub(super) fn of_proxy_fault(&self, fault: &ProxyFault) -> Law {
        let is_getter = self
            .last()
            .transaction
            .as_ref()
            .is_some_and(|it| !self.last().harness.calls.function(it.call).can_change_state());
        match fault {
            ProxyFault::Lost { actual: CallResult(None), expected }
                if !is_getter || expected.0.as_ref().is_none_or(|it| it.is_empty()) =>
            {
                self.lost_payout().unwrap_or_else(Law::succeeds)
            }
            ProxyFault::RefusedMigration
            | ProxyFault::Unset { effect: UnsetEffect::Ends { actual: CallResult(None), .. }, .. } => Law::succeeds(),
            ProxyFault::Lost { expected: CallResult(None), .. }
            | ProxyFault::Unset { effect: UnsetEffect::Ends { if_set: CallResult(None), .. }, .. }
            | ProxyFault::ReopenedInitializer
            | ProxyFault::OpenReinitializer { .. } => Law::reverts(),
            ProxyFault::Lost { expected: CallResult(Some(output)), .. } => {
                Law::equal(Term::Output, Term::Bytes(output.to_vec()))
            }
            // A fix may set any value.
            ProxyFault::Unset { effect: UnsetEffect::Ends { actual: CallResult(Some(output)), .. }, .. } => {
                Law::new(Term::Output, Relation::Differs, Term::Bytes(output.to_vec()))
            }
            ProxyFault::Unset { effect: UnsetEffect::Stores { account, slot, .. }, .. } => {
                self.of_slot(*account, *slot)
            }
            ProxyFault::Unset { effect: UnsetEffect::Pays { account, balance }, .. } => {
                bounded(Place::Ether(*account), *balance, None)
            }
        }
    }

    /// The law that the last call pays its sender what it does if the new version makes all calls.
    fn lost_payout(&self) -> Option<Law> {
        let Finding { harness, sequence, .. } = self.finding;
        let (fresh, calls) = harness.on_new_deployment(sequence)?;
        let last = Replayed::of(fresh, None, &calls)?.last;
        let ledger = Balances::default().ledger(fresh, &last.before, &last.after, &last.outcome.logs);
        let (asset, account, gain) =
            ledger.entries().find(|(_, to, change)| *to == last.call.sender && change.is_positive())?;
        let holding = Place::holding(asset, account);
        let expected = Term::Sum(vec![Term::Read(holding.clone(), 1), Term::Number(magnitude(gain))]);
        Some(Law::equal(Term::Read(holding, 0), expected))
    }
}
