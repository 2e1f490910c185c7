//! `profit`: an attacker ends with more of one asset and no less of any other, within one block or out of another user's deposit.

use super::{
    entry::{called, contract_place, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::{
        Lab, Ordinary,
        effects::{is_customer, moves_silently, sends_ether},
    },
    experiment::{Scenario, Transfer},
    judge::{
        Judge, Judgement, first_exploit, first_violation,
        funds::{repetition, routes, theft},
        gain::{self, inflation},
    },
    proof::{Cause, Checked::NotApplicable, Violation},
};
use bellwether_evm::evm::{CallTarget, Instruments, Status};
use bellwether_world::{
    input::{Parameter, Type},
    world::is_actor,
};

pub(super) const META: OracleMeta = oracle_meta!("profit", "Risk-free profit");

pub(super) const ONE_CALL: Cause = Cause::Other("an attacker profits from one call");
pub(super) const SEVERAL_CALLS: Cause = Cause::Other("an attacker profits without risk");

#[derive(Debug)]
pub(super) struct Profit;

impl Oracle for Profit {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { ends_in_attack: true, follows_funds: true, is_sampled: true, ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs {
            every_transaction: true,
            instruments: Instruments { calls_out: true, ..Instruments::default() },
            ..Needs::default()
        }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let Execution { call, outcome, harness: Some(harness), .. } = *execution else { return };
        let CallTarget::Account(to, _) = call.target else { return };
        let moves_assets = || {
            !call.value.is_zero()
                || sends_ether(execution.observation())
                || Transfer::all(&outcome.logs).any(|it| it.asset.token() != Some(to))
                || moves_silently(
                    &harness.calls,
                    to,
                    execution.before(),
                    &execution.observation().writes,
                    &outcome.logs,
                )
        };
        if outcome.status != Status::Success
            || !(is_actor(call.sender) || is_customer(harness, call.sender))
            || !moves_assets()
        {
            return;
        }
        // A multi-call attack may end with any function, so its violation is located at the contract.
        violations.add(contract_place(harness), SEVERAL_CALLS);
        if let Some((_, function)) = called(execution)
            && (!call.value.is_zero() || harness.calls.function(function).inputs.iter().any(is_chosen))
        {
            violations.add(function_place(harness, function), ONE_CALL);
        }
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        // An attack of several calls may end on a market, and still be the fault of the main instance.
        lab.focus().or((violation.cause == SEVERAL_CALLS).then_some(()))?;
        let scenario = lab.scenario()?;
        let attacker = scenario.calls.last()?.sender;
        let is_one_call = scenario.calls.iter().filter(|call| call.sender == attacker).count() == 1;
        let wants_one_call = violation.cause == ONE_CALL;
        let others: &[Judge] =
            if wants_one_call { &[routes::gain] } else { &[repetition::judge, inflation::dilution, theft::judge] };
        let gain = if is_one_call == wants_one_call { gain::judge(lab, &scenario) } else { NotApplicable };
        let judgement = gain
            .or_try(|| first_violation(others, |judge| judge(lab, &scenario)))
            .or_try(|| search(lab, wants_one_call));
        Some(lab.unfocus(judgement))
    }
}

/// Whether the caller can name a contract or repeat an entry in this parameter.
fn is_chosen(parameter: &Parameter) -> bool {
    matches!(parameter.ty, Type::Address | Type::Contract { .. } | Type::Array(_))
}

fn search(lab: &mut Lab<'_>, wants_one_call: bool) -> Judgement {
    let Some(ordinary) = Ordinary::of(lab).filter(|it| it.last().call.target == lab.subject.id) else {
        return NotApplicable;
    };
    if wants_one_call {
        return first_exploit(lab, |lab| ordinary.doubled_entries(lab), routes::gain)
            .or_try(|| first_exploit(lab, |lab| ordinary.single_calls(lab), gain::judge));
    }
    first_exploit(lab, |lab| ordinary.repetitions(lab), repetition::judge)
        .or_try(|| first_exploit(lab, |lab| ordinary.handovers(lab), repetition::judge))
        .or_try(|| {
            // Rounding bugs need the fuzzer's own amounts. All other bugs need realistic amounts.
            let real = ordinary.with_liquidity(lab).unwrap_or_else(|| ordinary.clone().realistic(lab));
            let mut both = vec![ordinary.clone(), real];
            both.dedup_by(|one, other| one.scenario.calls == other.scenario.calls);
            first_violation(both, |ordinary| {
                let ordinary = ordinary.funded(lab);
                let profits = |lab: &mut Lab<'_>, attack: &Scenario| {
                    gain::judge(lab, attack).or_try(|| theft::judge(lab, attack))
                };
                first_exploit(lab, |lab| ordinary.trades(lab), profits)
                    .or_try(|| first_exploit(lab, |lab| ordinary.first_deposits(lab), inflation::dilution))
            })
        })
        .or_try(|| first_exploit(lab, |lab| ordinary.exits_without_position(lab), repetition::judge))
}
