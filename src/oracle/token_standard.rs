//! `token-standard`: a call breaks a rule of ERC-20, ERC-721, ERC-1155, ERC-2612 or ERC-4626.

use super::{
    execution::Execution,
    exploit::{Exploit, called, function_place},
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    triage::{
        moves::{call_of, own, sized},
        restrictions::{bypassed_lock, idle_pause},
        standards::{Rule, TokenCall, rules_of},
    },
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::Weight,
};
use crate::{
    experiment::{Intervention::Replace, Query, Term},
    input::{CallId, CallTable, FunctionKind, Transaction, Value},
    project::Level,
    world::{is_actor, users},
};
use alloy_primitives::U256;

const META: OracleMeta = oracle_meta! {
    id: "token-standard",
    title: "Token standard violation",
    swc: "123",
    level: Level::Warning,
    description: "A token or vault breaks a rule of ERC-20, ERC-721, ERC-1155, ERC-2612 or ERC-4626",
};

/// Amounts that show rounding and survive a transfer fee. Heuristic.
const AMOUNTS: [u64; 2] = [1, 1_000_003];

#[derive(Debug)]
pub(super) struct TokenStandard;

impl Oracle for TokenStandard {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        let interface = &calls.main().interface;
        interface.functions.iter().any(|function| rules_of(interface, function).is_some())
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if let Some((harness, function)) = called(execution)
            && execution.call.scripted.is_none()
            && rules_of(harness.interface(), function).is_some()
        {
            violations
                .add(function_place(harness, CallId::main(function.id)), Cause::Other("token standard is violated"));
        }
    }

    fn weigh(&self, _: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let (table, scenario, last) = (&trial.harness.calls, trial.scenario()?, trial.last_call()?);
        // A mock can answer with an index or a balance that no real dependency has.
        if scenario.calls.iter().any(|it| table.function(it.call).kind == FunctionKind::Answer) {
            return None;
        }
        let rules = rules_of(trial.harness.interface(), table.function(last.calls[0].call))?;
        let exploit = variants(trial, &last.calls[0])?.into_iter().find_map(|calls| {
            let run = trial.runner.run(&trial.vary(&last, &[Replace(0, calls.clone())]))?;
            let rules = rules(&mut TokenCall { runner: &mut trial.runner, record: run.last() })?;
            let (Rule { law, title, harm }, breach) = rules
                .into_iter()
                .find_map(|rule| rule.law.breach(&mut trial.runner, run.last()).map(|breach| (rule, breach)))?;
            if !run.succeeded() {
                trial.lower(Level::Information, "a dependency of the generated world may cause the revert");
            }
            Some(Exploit::new(trial.vary(&scenario, &[Replace(scenario.last(), calls)]), law, title, breach, harm))
        });
        let exploit = exploit.or_else(|| {
            let run = trial.runner.run(&last)?;
            [bypassed_lock, idle_pause].into_iter().find_map(|experiment| experiment(trial, &run))
        })?;
        Some(exploit.weight(trial))
    }
}

/// The call, then the same to oneself, with telling amounts, and for an NFT after an approval.
fn variants(trial: &mut Trial<'_>, call: &Transaction) -> Option<Vec<Vec<Transaction>>> {
    let table = &trial.harness.calls;
    let run = trial.runner.run(&trial.last_call()?)?;
    let signature =
        if table.function(call.call).name == "withdraw" { "maxWithdraw(address)" } else { "balanceOf(address)" };
    let most =
        Term::Before(Query { contract: table.main().address, signature, arguments: vec![Term::Account(call.sender)] });
    let (mut all, to_self) = (vec![call.clone()], own(table, call, call.sender));
    let most = most.value(&mut trial.runner, run.last()).map(|most| sized(table, &to_self, most));
    all.extend(AMOUNTS.map(|amount| sized(table, call, U256::from(amount))).into_iter().chain(most));
    all.dedup();
    let approval = match &call.arguments[..] {
        [Value::Address(from), _, id]
            if is_actor(*from) && trial.harness.interface().by_signature("ownerOf(uint256)").is_some() =>
        {
            let spender = users().find(|it| !call.names(*it, table)).unwrap_or(call.sender);
            call_of(table, (*from, table.main().address), "approve(address,uint256)", vec![spender.into(), id.clone()])
        }
        _ => None,
    };
    Some(all.into_iter().map(|call| vec![call]).chain(approval.map(|it| vec![it, call.clone()])).collect())
}
