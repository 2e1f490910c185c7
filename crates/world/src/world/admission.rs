//! Admits an instance whose constructor calls a dependency that rejects it. Its address is known before it is deployed, so the deployer
//! can grant it a permission first, or pass it to the dependency's constructor.

use super::{
    action::Action,
    actors::STRANGERS_CONTRACT,
    draft::Draft,
    environment::World,
    permissions::{grant, looked_up_keys},
};
use crate::input::{InstanceId, SetupStep, Value};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Snapshot, Status};
use std::collections::BTreeSet;

/// The most edits of a setup that are tried. Heuristic.
const MAX_EDITS: usize = 48;

impl Draft<'_> {
    /// The `steps` so far with an edit, then the deployment that it lets succeed; and the state after them. An edit
    /// counts only if it does not help when it names an unrelated account.
    pub(super) fn admit(
        &mut self,
        id: InstanceId,
        steps: &[SetupStep],
        state: &Snapshot,
    ) -> Option<(Vec<SetupStep>, Snapshot)> {
        if !self.has_no_other_way(id) {
            return None;
        }
        let deployment = SetupStep::Deploy(self.first_deployment(id));
        let (called, keys) = self.observe(Action::of(&deployment), state, |seen| {
            (Vec::from_iter(seen.calls.nodes().iter().map(|node| node.target)), looked_up_keys(seen))
        });
        let (calls, blueprints) = (&self.generator.calls, &self.dependencies.blueprints);
        let called = called.into_iter().filter_map(|it| calls.at(it));
        // Mocks and stubs have no permissions to grant.
        let authorities =
            BTreeSet::from_iter(called.filter(|it| *it != id && blueprints[usize::from(it.0)].contract().is_some()));
        let grantee = calls.instance(id).address;
        let [wanted, controls] = [grantee, STRANGERS_CONTRACT].map(|it| self.edits(steps, &authorities, &keys, it));
        let mut admitted = Vec::new();
        for (edit, control) in wanted.into_iter().zip(controls).take(MAX_EDITS) {
            let [edit, control] = [edit, control].map(|it| [it, vec![deployment.clone()]].concat());
            let Some(after) = self.run_all(&edit).filter(|_| self.run_all(&control).is_none()) else { continue };
            // A role comes before the ownership, which the deployer would lose.
            let is_final = match &edit[steps.len()] {
                SetupStep::Call(call) => self.act(Action::Call(call), &after).0.status != Status::Success,
                SetupStep::Deploy(_) => true,
            };
            admitted.push((is_final, edit, after));
        }
        admitted.into_iter().min_by_key(|(is_final, ..)| *is_final).map(|(_, edit, after)| (edit, after))
    }

    /// Copies of the steps that name an account once to an authority: in a further call, or in the deployer's place.
    fn edits(
        &self,
        steps: &[SetupStep],
        authorities: &BTreeSet<InstanceId>,
        keys: &[U256],
        account: Address,
    ) -> Vec<Vec<SetupStep>> {
        let functions = self.generator.calls.state_changing().iter().filter(|it| authorities.contains(&it.target));
        let mut grants = Vec::from_iter(functions.flat_map(|call| {
            keys.iter().copied().chain([U256::ZERO]).filter_map(|key| grant(&self.generator, *call, key, account))
        }));
        grants.dedup();
        let mut edits = Vec::from_iter(grants.into_iter().map(|grant| [steps, &[SetupStep::Call(grant)]].concat()));
        for (at, step) in steps.iter().enumerate() {
            let SetupStep::Deploy(deployment) = step else { continue };
            for (place, value) in deployment.arguments.iter().enumerate() {
                if authorities.contains(&deployment.instance) && *value == Value::Address(World::owner()) {
                    let (mut edit, mut deployment) = (steps.to_vec(), deployment.clone());
                    deployment.arguments[place] = Value::Address(account);
                    edit[at] = SetupStep::Deploy(deployment);
                    edits.push(edit);
                }
            }
        }
        edits
    }

    /// The state after a whole setup, if each step succeeds.
    fn run_all(&mut self, steps: &[SetupStep]) -> Option<Snapshot> {
        steps.iter().try_fold(self.world.genesis.clone(), |state, step| {
            let (outcome, after) = self.has_gas().then(|| self.act(Action::of(step), &state))?;
            (outcome.status == Status::Success).then_some(after)
        })
    }
}
