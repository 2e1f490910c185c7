//! Tries the short attacks on a function in full, once it has succeeded: the call itself, a stranger's copy, each of its
//! accounts replaced by another wallet or a victim, and each of those twice. All other calls are only
//! [sampled](crate::fuzzer::sampling), so without this stage the seed would decide whether an open setter is reported.

use super::{
    shares::{self, Claim},
    stage::Stage,
};
use crate::fuzzer::{budget::TransactionBudget, context::Context, sampling::FirstSuccess};
use bellwether_evm::evm::Executor;
use bellwether_oracle::attack::calls::short_attacks;
use bellwether_search::{corpus::State, search::KeepState};
use bellwether_world::input::{EnvStep, InstanceId, Transaction};
use std::sync::Arc;

pub(super) struct ShortAttacks;

impl Stage for ShortAttacks {
    fn claim(&mut self, cx: &mut Context) -> Claim {
        match cx.sampling.next_untried() {
            None => Claim::None,
            Some(_) if cx.puts_check_first => Claim::None,
            Some(next) if next.is_edited => Claim::Share(shares::NEAR_TARGET),
            Some(_) => Claim::Share(shares::SHORT_ATTACKS).when(!cx.experiments.is_during_edit()),
        }
    }

    fn run(&mut self, cx: &mut Context, executor: &mut Executor, budget: &mut TransactionBudget<'_>) {
        let Some(FirstSuccess { state, call, .. }) = cx.sampling.take_untried() else { return };
        let harness = cx.session.harness.clone();
        let is_own = call.call.target == InstanceId::MAIN || harness.calls.is_created(call.call.target);
        let attacks = if is_own { short_attacks(&harness.calls, &call) } else { Vec::new() };
        cx.sampling.takes_all = true;
        send_twice(cx, executor, &state, call, budget);
        // The oracles have built their own attacks around the call. Its variants only need a verdict.
        cx.oracles.may_search = false;
        for attack in attacks {
            send_twice(cx, executor, &state, attack, budget);
        }
        (cx.sampling.takes_all, cx.oracles.may_search) = (false, true);
    }
}

fn send_twice(
    cx: &mut Context,
    executor: &mut Executor,
    state: &Arc<State>,
    call: Transaction,
    budget: &mut TransactionBudget<'_>,
) {
    if budget.is_spent() {
        return;
    }
    let again = Transaction { env: EnvStep::default(), ..call.clone() };
    let after = cx.execute(executor, state, call, KeepState::Yes, budget).next;
    if let Some(after) = after.filter(|_| !budget.is_spent()) {
        let may_search = std::mem::replace(&mut cx.oracles.may_search, false);
        cx.execute(executor, &after, again, KeepState::IfNewPath, budget);
        cx.oracles.may_search = may_search;
    }
}
