//! `access-control`: an unprivileged account takes a role, or spends another account's assets without approval.

use super::{
    entry::{called, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::{
        Lab, Ordinary,
        calls::has_bytes,
        effects::{has_effect, is_user},
        operators::against_setup_deposits,
    },
    experiment::Record,
    judge::{Judgement, first_exploit, first_violation, if_succeeds, loss, privilege, settings, unguarded},
    proof::{Cause, Checked::NotApplicable, Violation},
};
use bellwether_evm::evm::Status;

const META: OracleMeta = oracle_meta!("access-control", "Missing access control");

#[derive(Debug)]
pub(super) struct AccessControl;

impl Oracle for AccessControl {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            is_unauthorised: true,
            is_sampled: true,
            takes_control: true,
            expectation: Some("keepsAccessControl"),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status == Status::Success
            && let Some((harness, function)) = called(execution)
        {
            violations.add(function_place(harness, function), Cause::Other("access is not controlled"));
        }
    }

    fn prove(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        lab.focus()?;
        let scenario = lab.scenario()?;
        let run = lab.success(&scenario, &[])?;
        let is_by_user = is_user(run.last().transaction.sender);
        let judges = [privilege::judge, loss::judge, loss::forced_loan, loss::forced_approval];
        let shown = match is_by_user {
            true => first_violation(judges, |judge| judge(lab, &scenario, &run)),
            false => privilege::origin_check(lab, &run),
        };
        let judgement = shown.or_try(|| settings::abuse(lab, &scenario)).or_try(|| {
            let last = run.last();
            let ordinary = (has_effect(last) || has_bytes(&last.transaction)).then(|| Ordinary::of(lab)).flatten();
            // Prefer a proven loss to a missing guard. Judge the call itself before its copies, so that an existing
            // exploit stays unchanged.
            (ordinary.as_ref().map_or(NotApplicable, |it| search(lab, it.clone(), last)))
                .or_try_if(is_by_user, || unguarded::judge(lab, &scenario, &run))
                .or_try(|| {
                    let Some(ordinary) = ordinary else { return NotApplicable };
                    first_exploit(lab, |lab| ordinary.copies(lab), if_succeeds(unguarded::judge))
                })
        });
        let judgement = judgement.or_try_if(lab.may_search, || {
            first_exploit(lab, |lab| against_setup_deposits(lab, &run.last().transaction), if_succeeds(loss::judge))
        });
        Some(lab.unfocus(judgement))
    }
}

/// Tries to make an ordinary call without authorisation, or to profit from it.
fn search(lab: &mut Lab<'_>, ordinary: Ordinary, last: &Record) -> Judgement {
    let taken = if !is_user(last.transaction.sender) && privilege::is_restricted(lab, last) {
        first_exploit(lab, |lab| ordinary.takeovers(lab), if_succeeds(privilege::judge))
    } else {
        first_exploit(lab, |lab| ordinary.impersonations(lab), if_succeeds(loss::judge))
            .or_try(|| first_exploit(lab, |lab| ordinary.forwarded_approvals(lab), if_succeeds(loss::forced_approval)))
    };
    let moves_assets = lab.moves_assets(last);
    taken.or_try_if(moves_assets, || first_exploit(lab, |lab| ordinary.realistic(lab).front_runs(lab), settings::abuse))
}
