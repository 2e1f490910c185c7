//! `access-control`: an unprivileged account takes a role, or spends another account's assets without approval.

use super::{
    entry::{called, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    violations::Violations,
    weight::Weight,
};
use crate::{
    attack::{
        Lab, Ordinary,
        calls::has_bytes,
        effects::{has_effect, is_user},
    },
    evm::Status,
    experiment::Record,
    input::CallId,
    judge::{first_exploit, if_succeeds, loss, privilege, settings, unguarded},
    witness::{Cause, Violation, Witness},
};

const META: OracleMeta = oracle_meta!("access-control", "Missing access control");

#[derive(Debug)]
pub(super) struct AccessControl;

impl Oracle for AccessControl {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status == Status::Success
            && let Some((harness, function)) = called(execution)
        {
            violations
                .add(function_place(harness, CallId::main(function.id)), Cause::Other("access is not controlled"));
        }
    }

    fn weigh(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Weight> {
        let scenario = lab.scenario()?;
        let run = lab.success(&scenario, &[])?;
        let is_by_user = is_user(run.last().transaction.sender);
        let judges =
            [privilege::judge, loss::judge, settings::unguarded_twin, loss::forced_loan, loss::forced_approval];
        let shown = match is_by_user {
            true => judges.into_iter().find_map(|judge| judge(lab, &scenario, &run)),
            false => privilege::origin_check(lab, &run),
        };
        let exploit = shown.or_else(|| settings::abuse(lab, &scenario)).or_else(|| {
            let last = run.last();
            let ordinary = (has_effect(last) || has_bytes(&last.transaction)).then(|| Ordinary::of(lab)).flatten();
            // Prefer a proven loss to a missing guard. Judge the call itself before its copies, so that an existing
            // exploit stays unchanged.
            (ordinary.as_ref().and_then(|it| search(lab, it.clone(), last)))
                .or_else(|| is_by_user.then(|| unguarded::judge(lab, &scenario, &run))?)
                .or_else(|| {
                    let ordinary = ordinary?;
                    first_exploit(lab, |lab| ordinary.copies(lab), if_succeeds(unguarded::judge))
                })
        });
        Some(exploit?.weight(lab))
    }
}

/// Tries to make an ordinary call without authorisation, or to profit from it.
fn search(lab: &mut Lab<'_>, ordinary: Ordinary, last: &Record) -> Option<Witness> {
    let taken = if !is_user(last.transaction.sender) && privilege::is_restricted(lab, last) {
        first_exploit(lab, |lab| ordinary.takeovers(lab), if_succeeds(privilege::judge))
    } else {
        first_exploit(lab, |lab| ordinary.impersonations(lab), if_succeeds(loss::judge))
            .or_else(|| first_exploit(lab, |lab| ordinary.forwarded_approvals(lab), if_succeeds(loss::forced_approval)))
    };
    taken.or_else(|| match lab.moves_assets(last) {
        true => first_exploit(lab, |lab| ordinary.realistic(lab).front_runs(lab), settings::abuse),
        false if settings::open_settings(lab, last).is_empty() => None,
        false => first_exploit(lab, |lab| ordinary.twins(lab), if_succeeds(settings::unguarded_twin)),
    })
}
