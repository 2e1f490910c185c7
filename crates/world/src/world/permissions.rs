//! Finds the calls in which one instance of a world denies another, and has repair edit the setup for them.

use super::{
    action::Action,
    blueprint::Blueprint,
    draft::Draft,
    environment::World,
    plan::Plan,
    repair::{Denial, Point, Repairer, Runner, Work},
};
use crate::input::{CallId, CallTable, FunctionKind, InstanceId, Setup, SetupStep, Transaction};
use alloy_primitives::Address;
use bellwether_evm::{
    code::Programs,
    evm::{CallKind, CallNode, Snapshot},
};
use std::{collections::BTreeSet, sync::Arc};

/// The work for one permission. A heuristic that bounds the time of planning.
const WORK: Work = Work { runs: 1_000, gas: 500_000_000 };

/// The search for the permissions of one world.
#[derive(Default)]
pub(super) struct Permissions {
    /// The grantee and the denied function of each denial that was examined.
    examined: BTreeSet<(Address, CallId)>,
}

impl Permissions {
    /// The plan's setup with one more permission that a blocked function lacks.
    pub(super) fn next_setup(
        &mut self,
        plan: &Plan,
        programs: &Arc<Programs>,
        blocked: &[(Transaction, Snapshot)],
    ) -> Option<Setup> {
        let mut executor = plan.executor(programs);
        executor.set_detailed(true);
        let mut found = Vec::new();
        for (call, state) in blocked {
            plan.world.act(&mut executor, &plan.calls, Action::Call(call), state);
            found.extend(denials(executor.observation().calls.nodes(), plan).unwrap_or_default());
        }
        executor.set_detailed(false);
        if found.is_empty() {
            return None;
        }

        let generator = plan.generator();
        let mut repairer = Repairer::new(&plan.world, &generator, &mut executor, plan.world.genesis.clone());
        if !plan.setup.as_calls().iter().all(|step| repairer.append_unchanged(step)) {
            return None;
        }
        repairer.allow(WORK);
        let denial = found
            .iter()
            .find(|denial| self.examined.insert((denial.grantee, denial.call.call)) && repairer.permit(denial))?;

        // The denied function is the grantee's job now. Tokens that the deployer minted with it would be unbacked.
        let mut steps = repairer.calls();
        if denial.call.sender == denial.grantee {
            steps.retain(|step| !is_taken_over(step, denial, &plan.calls));
        }
        repairer.go_to(Point::start(plan.world.genesis.clone()));
        repairer.allow(WORK);
        if !repairer.append_setup(denial, &steps) || !repairer.point.state.has_code(plan.calls.main().address) {
            return None;
        }
        Setup::new(repairer.calls().into_iter().map(SetupStep::of_call).collect())
    }
}

impl Draft<'_> {
    /// Deploys an instance whose constructor calls a dependency that rejects it. Returns the edited `steps` with that
    /// deployment, and the state after them.
    pub(super) fn admit(
        &mut self,
        id: InstanceId,
        steps: &[SetupStep],
        state: &Snapshot,
    ) -> Option<(Vec<SetupStep>, Snapshot)> {
        if !self.has_no_other_way(id) {
            return None;
        }
        let call = self.first_deployment(id).as_call();
        let called = self.observe(Action::Call(&call), state, |seen| {
            Vec::from_iter(seen.calls.nodes().iter().map(|node| node.target))
        });
        let calls = &self.generator.calls;
        let authorities =
            called.into_iter().filter_map(|address| authority(calls, &self.dependencies.blueprints, address));
        let authorities = BTreeSet::from_iter(authorities.filter(|authority| *authority != id));
        if authorities.is_empty() {
            return None;
        }
        let denial = Denial { call, grantee: calls.instance(id).address, authorities };
        self.with_repairer(self.world.genesis.clone(), |repairer| {
            repairer.allow(WORK);
            let is_admitted = steps.iter().all(|step| repairer.append_unchanged(&step.as_call()))
                && repairer.permit(&denial)
                && repairer.append_unchanged(&denial.call);
            let steps = repairer.calls().into_iter().map(SetupStep::of_call).collect();
            is_admitted.then(|| (steps, repairer.point.state.clone()))
        })
    }
}

/// Whether the deployer gives the main instance a permission on a dependency: `token.transferOwnership(main)`.
pub(super) fn is_grant(call: &Transaction, calls: &CallTable) -> bool {
    let function = calls.function(call.call);
    call.call.target != InstanceId::MAIN
        && call.sender == World::owner()
        && function.kind == FunctionKind::Function
        && !function.takes_amount()
        && call.names(calls.main().address, calls)
}

/// Whether the deployer calls the denied function, other than for the grantee.
fn is_taken_over(step: &Transaction, denial: &Denial, calls: &CallTable) -> bool {
    step.sender == World::owner() && step.call == denial.call.call && !step.names(denial.grantee, calls)
}

/// The denials that may explain a revert. Of the call in which it began, the caller may lack a permission. So may the
/// callee, if it queried another instance.
fn denials(nodes: &[CallNode], plan: &Plan) -> Option<Vec<Denial>> {
    let failed_child =
        |at: &usize| nodes.iter().rposition(|node| node.parent == Some(*at)).filter(|last| !nodes[*last].success);
    let failed = std::iter::successors(nodes.iter().take(1).position(|node| !node.success), failed_child);
    let origin = failed.filter(|at| nodes[*at].kind == CallKind::Call).last()?;
    let (node, inner) = nodes[origin..].split_first()?;
    let authority = |address| authority(&plan.calls, &plan.blueprints, address);

    let queries = inner.iter().filter(|query| {
        query.target != node.target
            && query.logs.is_empty()
            && query.storage.iter().all(|access| access.stored.is_none())
    });
    let mut authorities = BTreeSet::from_iter(queries.filter_map(|query| authority(query.target)));
    let mut grantees = Vec::from_iter((!authorities.is_empty()).then_some(node.target));
    if authority(node.caller).is_some() && node.caller != node.target {
        authorities.insert(authority(node.target)?);
        grantees.insert(0, node.caller);
    }
    let decoded = Transaction::decode(&node.input, plan.calls.at(node.target)?, &plan.calls).ok()?;
    let call = Transaction { sender: node.caller, value: node.value, ..decoded };
    Some(
        grantees
            .into_iter()
            .map(|grantee| Denial { call: call.clone(), grantee, authorities: authorities.clone() })
            .collect(),
    )
}

/// The instance at an address, if it is of the project. Mocks and stubs have no permissions to grant.
fn authority(calls: &CallTable, blueprints: &[Blueprint], address: Address) -> Option<InstanceId> {
    calls.at(address).filter(|id| blueprints[usize::from(id.0)].contract().is_some())
}
