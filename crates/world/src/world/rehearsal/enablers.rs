//! An [`Enabler`] is a call that may unblock another one: it sets a price, lists a token, grants a role or sends tokens ahead.

use super::{
    arguments::{AMOUNTS, USER, default_call},
    runner::{CallResult, Ran, Runner, Slots},
};
use crate::{
    input::{CallId, CallTable, Function, FunctionKind, Generator, InstanceId, Transaction, Type},
    world::environment::World,
};
use alloy_primitives::U256;
use bellwether_evm::evm::Snapshot;
use std::rc::Rc;

/// A price of one with 36 decimals, the scale of a ratio between two tokens. Dependencies are also configured with it.
const LARGE_PRICE: u128 = 10_u128.pow(36);
/// The most calls that are run to collect enablers. A heuristic.
const MAX_CANDIDATES: usize = 600;

pub(super) struct Enabler {
    pub(super) calls: Vec<Transaction>,
    /// The slots that the enabler changes. It is tried before calls that read one of these slots.
    pub(super) writes: Slots,
}

impl Enabler {
    pub(super) fn of(ran: &[Rc<Ran>]) -> Self {
        let writes = ran.iter().flat_map(|ran| &ran.writes).copied().collect();
        Self { calls: ran.iter().map(|ran| ran.call.clone()).collect(), writes }
    }
}

/// Whether the deployer gives the main instance a permission on a dependency: `token.transferOwnership(main)`.
pub(in crate::world) fn is_grant(call: &Transaction, calls: &CallTable) -> bool {
    let function = calls.function(call.call);
    call.call.target != InstanceId::MAIN
        && call.sender == World::owner()
        && function.kind == FunctionKind::Function
        && !takes_amount(function)
        && call.names(calls.main().address, calls)
}

fn takes_amount(function: &Function) -> bool {
    function.is_payable() || function.inputs.iter().any(|input| matches!(input.ty, Type::Uint(_) | Type::Int(_)))
}

/// The user's token transfers to the main instance: each token separately, then all dependency tokens together, as a
/// pool expects.
pub(super) fn transfers(generator: &Generator, runner: &mut Runner<'_>, state: &Snapshot) -> Vec<Enabler> {
    let calls = &generator.calls;
    let is_transfer = |call: &&CallId| calls.function(**call).signature == "transfer(address,uint256)";
    let mut sent: Vec<Rc<Ran>> = Vec::new();
    for call in calls.state_changing().iter().filter(is_transfer) {
        let tries = AMOUNTS.iter().map(|amount| default_call(generator, *call, [USER, calls.main().address], *amount));
        sent.extend(tries.map(|call| runner.run(call, state)).find(|ran| ran.ending == CallResult::Effect));
    }
    let mut found: Vec<Enabler> = sent.chunks(1).map(Enabler::of).collect();
    sent.retain(|ran| ran.call.call.target != InstanceId::MAIN);
    found.extend((sent.len() > 1).then(|| Enabler::of(&sent)));
    found
}

/// The deployer's calls that change something right after the setup.
pub(super) fn admin_calls(generator: &Generator, runner: &mut Runner<'_>, state: &Snapshot) -> Vec<Enabler> {
    let calls = &generator.calls;
    let mut candidates: Vec<Transaction> = Vec::new();
    for (target, instance) in calls.deployed() {
        let roles = roles(calls, target, runner, state);
        let is_main = target == InstanceId::MAIN;
        let account = if is_main { USER } else { calls.main().address };
        // Balances come from funding and transfers, never from a mock's `setBalance` or `burn`.
        let is_token = !is_main && instance.interface.functions.iter().any(|function| function.name == "balanceOf");
        let functions = instance.interface.functions.iter().filter(|function| function.can_change_state());
        for function in functions.filter(|function| !(is_token && takes_amount(function))) {
            let id = CallId { target, function: function.id };
            for amount in (!is_main).then_some(LARGE_PRICE).into_iter().chain(AMOUNTS) {
                let call = default_call(generator, id, [World::owner(), account], amount);
                if candidates.last() == Some(&call) {
                    continue;
                }
                for role in &roles {
                    let mut with_role = call.clone();
                    let is_role = |ty: Option<&Type>| ty == Some(&Type::FixedBytes(32));
                    if with_role.replace_words(calls, |field, _| is_role(field.leaf(function)).then_some(*role)) {
                        candidates.push(with_role);
                    }
                }
                candidates.push(call);
            }
        }
    }
    let tried = candidates.into_iter().take(MAX_CANDIDATES);
    let ran = tried.map_while(|call| (!runner.is_spent()).then(|| runner.run(call, state)));
    ran.filter(|ran| ran.ending == CallResult::Effect).map(|ran| Enabler::of(&[ran])).collect()
}

/// The values of an instance's `bytes32` getters, such as `MINTER_ROLE()`.
fn roles(calls: &CallTable, target: InstanceId, runner: &mut Runner<'_>, state: &Snapshot) -> Vec<U256> {
    let is_getter = |function: &&Function| {
        function.inputs.is_empty() && matches!(&function.outputs[..], [only] if only.ty == Type::FixedBytes(32))
    };
    let getters = calls.instance(target).interface.functions.iter().filter(is_getter);
    let getters = getters.map(|getter| Transaction::with_nothing(CallId { target, function: getter.id }, USER, calls));
    getters.filter_map(|call| runner.run(call, state).returned).filter(|role| !role.is_zero()).collect()
}
