//! `signature-replay`: one signature authorises more than its signer signed.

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
        Lab,
        effects::is_user,
        signatures::{replays, with_funds},
    },
    experiment::Scenario,
    judge::{
        Judgement, first_exploit, first_violation,
        signatures::{SignedRun, any_signer, twice, unbound, uncovered, zero_signer},
    },
    proof::{
        Cause,
        Checked::{NotApplicable, Violated},
        Violation,
    },
};
use bellwether_evm::evm::Status;
use bellwether_world::input::CallTable;

const META: OracleMeta = oracle_meta!("signature-replay", "Signature replay");

#[derive(Debug)]
pub(super) struct SignatureReplay;

impl Oracle for SignatureReplay {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { ends_in_attack: true, is_sampled: true, ..Traits::default() }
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
            violations.add(function_place(harness, function), Cause::Other("signature can be replayed"));
        }
    }

    fn prove(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        lab.focus()?;
        let scenario = lab.scenario()?;
        let found = first_violation([zero_signer, any_signer, misuse], |judge| judge(lab, &scenario));
        let is_harmful = |it: &Judgement| matches!(it, Violated(proof) if !proof.has_caveats());
        let funded = (lab.may_search && !is_harmful(&found)).then(|| with_funds(lab, &scenario)).flatten();
        let funded = funded.map_or(NotApplicable, |it| misuse(lab, &it));
        let judgement = if is_harmful(&funded) { funded } else { found.or_try(|| funded) };
        Some(lab.unfocus(judgement))
    }
}

fn misuse(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    let Some(signed) = SignedRun::needed(lab, scenario) else { return NotApplicable };
    let replays = |lab: &mut Lab<'_>| replays(&lab.harness.calls, scenario, !signed.grants().is_empty());
    (twice(lab, scenario).or_try(|| first_exploit(lab, replays, twice)))
        .or_try(|| first_violation([uncovered, unbound], |judge| judge(lab, scenario, &signed)))
}
