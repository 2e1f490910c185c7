//! A wait in the setup may explain the loss of an earlier deposit, as when it expires. So an attack on such a deposit counts only if it
//! also works in the block of the deposit.

use super::{deposits::SetupDeposit, lab::Lab};
use crate::{
    experiment::{Intervention, Override, Run},
    proof::Proof,
};
use bellwether_evm::evm::Moment;

impl Lab<'_> {
    /// Whether a proof is set aside because it needs the setup's wait.
    pub(super) fn rejects_for_wait(&mut self, proof: &Proof) -> bool {
        let Some(now) = self.start.as_ref().map(|start| start.moment()) else { return false };
        let waited = self.setup_deposits().filter(|deposit| has_waited(deposit, now)).map(|deposit| deposit.made_at);
        let Some(block) = waited.min_by_key(|it| (it.timestamp, it.number)) else { return false };
        self.needs_wait = self.works_in(block, proof).is_none();
        self.needs_wait
    }

    /// After a proof was set aside, drops the deposits before the wait as victims. Returns whether to judge again.
    pub(crate) fn spare_waiting_deposits(&mut self) -> bool {
        let now = self.start.as_ref().map(|start| start.moment()).filter(|_| std::mem::take(&mut self.needs_wait));
        let Some((deposits, now)) = self.deposits.get_mut().zip(now) else { return false };
        deposits.iter_mut().filter(|deposit| has_waited(deposit, now)).for_each(|deposit| deposit.is_at_rest = false);
        true
    }

    /// `Some` if the same calls succeed from this block on, and the last one breaks the same law.
    fn works_in(&mut self, block: Moment, proof: &Proof) -> Option<()> {
        let scenario = self.scenario_of(proof.attack.clone()?)?;
        let earlier = self.vary(&scenario, &[Intervention::Override(0, Override::Block(block))]);
        let (late, early) = (self.runner.run(&scenario)?, self.runner.run(&earlier)?);
        let endings = |run: &Run| Vec::from_iter(run.records.iter().map(|record| record.succeeded()));
        proof.law.as_ref()?.breach(&mut self.runner, early.last())?;
        (endings(&late) == endings(&early)).then_some(())
    }
}

fn has_waited(deposit: &SetupDeposit, now: Moment) -> bool {
    deposit.is_at_rest && (deposit.made_at.timestamp, deposit.made_at.number) != (now.timestamp, now.number)
}
