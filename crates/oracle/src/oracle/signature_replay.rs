//! `signature-replay`: one signature authorises more than its signer signed.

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
        Lab,
        effects::is_user,
        signatures::{replays, with_funds},
    },
    evm::Status,
    experiment::Scenario,
    input::{CallId, CallTable},
    judge::{
        first_exploit,
        signatures::{SignedRun, any_signer, twice, unbound, uncovered, zero_signer},
    },
    witness::{Cause, Violation, Witness},
};

const META: OracleMeta = oracle_meta!("signature-replay", "Signature replay");

#[derive(Debug)]
pub(super) struct SignatureReplay;

impl Oracle for SignatureReplay {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        calls.signs
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if execution.outcome.status == Status::Success
            && execution.recovered()
            && is_user(execution.call.sender)
            && let Some((harness, function)) = called(execution)
        {
            violations
                .add(function_place(harness, CallId::main(function.id)), Cause::Other("signature can be replayed"));
        }
    }

    fn weigh(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Weight> {
        let scenario = lab.scenario()?;
        let found = [zero_signer, any_signer, misuse].into_iter().find_map(|judge| judge(lab, &scenario));
        let is_harmless = lab.may_search && found.as_ref().is_none_or(|it| !it.caveats.is_empty());
        let funded = is_harmless.then(|| with_funds(lab, &scenario)).flatten().and_then(|it| misuse(lab, &it));
        Some(found.into_iter().chain(funded).min_by_key(|it| !it.caveats.is_empty())?.weight(lab))
    }
}

fn misuse(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Witness> {
    let signed = SignedRun::needed(lab, scenario)?;
    let replays = |lab: &mut Lab<'_>| replays(&lab.harness.calls, scenario, !signed.grants().is_empty());
    (twice(lab, scenario).or_else(|| first_exploit(lab, replays, twice)))
        .or_else(|| [uncovered, unbound].into_iter().find_map(|judge| judge(lab, scenario, &signed)))
}
