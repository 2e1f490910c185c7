//! `blocked-exit`: a call that works for a user reverts after an unprivileged account's calls. Each cause is proved by
//! an intervention that removes it. Reverts due to lock periods, loans, trades and liquidations survive these
//! interventions.

use super::{
    entry::{called, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::{Lab, Ordinary, effects::is_customer, operators::refusals},
    experiment::{Run, Scenario, Transfer},
    funds::{amounts::enlarged, bank_run, history::History},
    judge::{
        Judgement, first_exploit, first_violation,
        funds::{routes, shortfall},
        growth, liveness, stranded,
    },
    proof::{Cause, Checked::NotApplicable, Violation},
};
use alloy_primitives::map::HashSet;
use bellwether_evm::evm::{Branch, CallTarget, Edge, Instruments, Status};

pub(super) const META: OracleMeta = oracle_meta!("blocked-exit", "Blocked withdrawal");

pub(super) const BLOCKED: Cause = Cause::Other("call can be blocked");

#[derive(Debug)]
pub(super) struct BlockedExit;

impl Oracle for BlockedExit {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { is_sampled: true, samples_panics: true, follows_funds: true, ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs {
            every_transaction: true,
            instruments: Instruments { calls_out: true, ..Instruments::default() },
            ..Needs::default()
        }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let seen = execution.observation();
        if let Some((harness, function)) = called(execution)
            && let CallTarget::Account(contract, _) = execution.call.target
            && is_customer(harness, execution.call.sender)
            && (execution.outcome.status != Status::Success
                || !seen.failures.is_empty()
                || !execution.call.value.is_zero()
                || Transfer::all(&execution.outcome.logs).any(|it| it.from.is_zero() && it.to == execution.call.sender)
                || has_loop(&seen.branches)
                || seen.reads.iter().any(|read| read.address != contract))
        {
            violations.add(function_place(harness, function), BLOCKED);
        }
    }

    fn prove(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        lab.focus()?;
        let scenario = lab.scenario()?;
        let run = lab.runner.run(&scenario)?;
        let judges = [liveness::refusal, shortfall::judge, liveness::judge, routes::loss];
        let judgement = first_violation(judges, |judge| judge(lab, &scenario))
            .or_try_if(lab.may_search && !run.succeeded(), || with_larger_amounts(lab, &scenario, &run))
            .or_try(|| stranded::judge(lab, &scenario, &run))
            .or_try_if(lab.may_search && run.succeeded(), || search(lab, &scenario, &run))
            .or_try(|| liveness::forced_ether(lab, &scenario, &run))
            .or_try_if(run.succeeded() && has_loop(&run.branches), || growth::judge(lab, &scenario, &run));
        Some(lab.unfocus(judgement))
    }
}

/// Whether a run takes some branch both ways, as in a loop.
fn has_loop(branches: &[Branch]) -> bool {
    let taken = branches.iter().map(Edge::of).collect::<HashSet<_>>();
    taken.iter().any(|edge| taken.contains(&edge.other()))
}

/// Judges a failing exit again if its amounts are so small that their loss could be taken for rounding.
fn with_larger_amounts(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    let start = History::of(lab, run, 0);
    match enlarged(lab, &start, &scenario.calls).map(|history| history.calls()) {
        Some(calls) if calls != scenario.calls => shortfall::judge(lab, &Scenario::new(scenario.start.clone(), calls)),
        _ => NotApplicable,
    }
}

/// Tries to block a call that succeeds.
fn search(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    first_exploit(lab, |lab| refusals(lab, scenario, run), liveness::refusal).or_try(|| {
        let Some(ordinary) = Ordinary::of(lab) else { return NotApplicable };
        first_exploit(lab, |lab| ordinary.donations(lab), liveness::judge).or_try(|| {
            if !lab.moves_assets(ordinary.run.last()) {
                return NotApplicable;
            }
            let ordinary = ordinary.realistic(lab);
            let harms = |lab: &mut Lab<'_>, attack: &Scenario| {
                shortfall::judge(lab, attack).or_try(|| liveness::judge(lab, attack))
            };
            first_exploit(lab, |lab| ordinary.front_runs(lab), harms).or_try(|| {
                let funded = ordinary.funded(lab);
                first_exploit(lab, |lab| bank_run::before_withdrawal(lab, &funded), shortfall::judge)
            })
        })
    })
}
