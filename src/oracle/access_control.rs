//! `access-control`: an unprivileged account takes a role, or spends what another account did not offer it.

use super::{
    execution::Execution,
    exploit::{called, function_place},
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    triage::{consent, moves::is_user, roles},
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::Weight,
};
use crate::{evm::Status, input::CallId, project::Level};

const META: OracleMeta = oracle_meta! {
    id: "access-control",
    title: "Missing access control",
    swc: "100",
    level: Level::Error,
    description: "An unprivileged account can take a role, upgrade the contract or spend another account's tokens",
};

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
            && (is_user(execution.call.sender) || harness.reads_origin())
        {
            violations
                .add(function_place(harness, CallId::main(function.id)), Cause::Other("access is not controlled"));
        }
    }

    fn weigh(&self, _: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let last = trial.runner.run(&trial.last_call()?)?;
        if !is_user(last.last().transaction.sender) {
            return Some(roles::origin_check(trial, &last)?.weight(trial));
        }
        let experiments = [
            roles::standard_role,
            roles::guarded_call,
            consent::foreign_spend,
            consent::forced_loan,
            consent::forced_approval,
        ];
        Some(experiments.into_iter().find_map(|experiment| experiment(trial, &last))?.weight(trial))
    }
}
