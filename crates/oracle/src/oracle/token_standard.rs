//! `token-standard`: a call breaks a rule of ERC-20, ERC-721, ERC-1155, ERC-2612 or ERC-4626.

use super::{
    entry::{entered, function_place},
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    experiment::{Conformance, Effect, Intervention::Replace, Scenario},
    judge::{
        Judgement,
        caveats::leaves_balances_to_mock,
        first_violation, judged,
        restrictions::{bypassed_lock, idle_pause},
        rounding::{books_running_charge, is_less_than_a_share},
    },
    proof::{
        Assumption, Cause,
        Checked::{Held, NotApplicable, Violated},
        Proof, Reason, Violation,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_evm::code::Stage;
use bellwether_source::spec::{FunctionRules, STANDARDS, Standard};
use bellwether_world::{
    harness::Harness,
    input::{CallId, CallTable, InstanceId, Transaction, Value},
    world::{is_actor, users},
};

const META: OracleMeta = oracle_meta!("token-standard", "Token standard violation");

type Rules = (&'static Standard, &'static FunctionRules);

#[derive(Debug)]
pub(super) struct TokenStandard;

impl Oracle for TokenStandard {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { is_sampled: true, checks_conformance: true, expectation: Some("followsStandard"), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        let mut subjects =
            calls.calls().iter().filter(|call| call.target == InstanceId::MAIN || calls.is_created(call.target));
        subjects.any(|call| rules_of(calls, *call).next().is_some())
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        if let Some((harness, call)) = entered(execution)
            && execution.call.scripted.is_none()
            && rules_of(&harness.calls, call).next().is_some()
            && runs_own_code(harness, call.target, execution)
        {
            violations.add(function_place(harness, call), Cause::Other("token standard is violated"));
        }
    }

    fn prove(&self, _: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        lab.focus()?;
        let last = lab.without_answers()?;
        let (table, scenario) = (&lab.harness.calls, lab.scenario()?);
        let rules = Vec::from_iter(rules_of(table, last.calls[0].call));
        let mut pattern = None;
        let conformance = first_violation(variants(lab, &rules, &last)?, |calls| {
            judged(lab, |lab| {
                let run = lab.runner.run(&lab.vary(&last, &[Replace(0, calls.clone())]))?;
                // A proxy that was upgraded to one of the fuzzer's accounts is no longer a token.
                if run.calls.iter().any(|call| call.code != call.target && is_actor(call.code)) {
                    return None;
                }
                // An attacker keeps its code from an earlier transaction, and its callback may move tokens too.
                if run
                    .calls
                    .iter()
                    .any(|call| call.success && call.parent.is_some_and(|at| is_actor(run.calls[at].target)))
                {
                    return None;
                }
                let digest = lab.runner.last_digest();
                let mut has_held = false;
                let mut broken = Vec::new();
                for of_function in &rules {
                    let mut conformance = Conformance::new(&mut lab.runner, *of_function, run.last(), digest);
                    broken.extend(conformance.broken());
                    has_held |= conformance.has_held;
                }
                let broken = broken.into_iter().min_by_key(|(rule, ..)| !rule.shows_harm);
                let Some((rule, law, breach)) = broken else { return has_held.then_some(Held(())) };
                if is_less_than_a_share(lab, &run) || books_running_charge(lab, &run) {
                    return None;
                }
                let may_be_world = law.demands_success() || matches!(law.effect(), Some((Effect::Answer(_), _)));
                let scenario = lab.vary(&scenario, &[Replace(scenario.last(), calls)]);
                let mut proof = Proof::new(scenario, law, &rule.title, breach, &rule.harm).with_harm(rule.shows_harm);
                if may_be_world {
                    proof.assume(
                        Reason::OtherDeployment
                            .as_in("a dependency or a setting of the generated world may cause the revert"),
                    );
                }
                if leaves_balances_to_mock(lab, &run) {
                    proof.assume(Assumption::made_up("a mock to change the balances"));
                }
                if proof.is_only_pattern {
                    // Another variant may show harm.
                    pattern.get_or_insert(proof);
                    return None;
                }
                Some(Violated(proof))
            })
        });
        let conformance = conformance.or_try(|| pattern.map_or(NotApplicable, Violated));
        let is_action = table.function(last.calls[0].call).can_change_state();
        let judgement = conformance.or_try_if(is_action && names_function(&rules), || {
            let Some(run) = lab.runner.run(&last) else { return NotApplicable };
            match first_violation([bypassed_lock, idle_pause], |judge| judge(lab, &run)) {
                // Only a rule of the standard is evidence that the standard holds.
                Held(()) => NotApplicable,
                other => other.map_violation(|proof| proof.with_harm(false)),
            }
        });
        let judgement = match judgement {
            // The rules for all other functions only compare events with balances, which says little about such a function.
            Held(()) if !names_function(&rules) => NotApplicable,
            other => other,
        };
        Some(lab.unfocus(judgement))
    }
}

/// Whether the transaction ran the token's code. Its account may be empty, or a proxy that now points elsewhere.
fn runs_own_code(harness: &Harness, token: InstanceId, execution: &Execution<'_>) -> bool {
    let contract = harness.contract_of(token).unwrap_or(harness.contract);
    let own = harness.programs.first_like(harness.programs.id(contract, Stage::Runtime));
    execution.observation().blocks.iter().any(|block| harness.programs.first_like(block.program) == own)
}

/// The rules for a function, by the standards that the ABI shows.
fn rules_of(table: &CallTable, call: CallId) -> impl Iterator<Item = Rules> {
    let (interface, function) = (&*table.instance(call.target).interface, table.function(call));
    let has = |signature: &String| interface.by_signature(signature).is_some();
    let all = STANDARDS.iter().flat_map(|standard| standard.functions.iter().map(move |rules| (standard, rules)));
    all.filter(move |(standard, rules)| {
        let is_other =
            || function.can_change_state() && standard.functions.iter().all(|it| it.signature != function.signature);
        let is_for_it = rules.signature == function.signature || rules.wildcard().is_some() && is_other();
        is_for_it && standard.has.iter().all(has) && !standard.lacks.iter().any(has)
    })
}

/// Whether a standard that the ABI shows has rules for this very function.
pub fn is_named_by_standard(table: &CallTable, call: CallId) -> bool {
    names_function(&Vec::from_iter(rules_of(table, call)))
}

/// Whether a standard names this function explicitly, not only through a wildcard.
fn names_function(rules: &[Rules]) -> bool {
    rules.iter().any(|rule| rule.1.wildcard().is_none())
}

/// The variants to check: the call itself, the call with the arguments that the rules suggest, and a transfer or
/// vault withdrawal after an approval.
fn variants(lab: &mut Lab<'_>, rules: &[Rules], last: &Scenario) -> Option<Vec<Vec<Transaction>>> {
    let (table, call) = (&lab.harness.calls, &last.calls[0]);
    let run = lab.runner.run(last)?;
    let mut all = vec![call.clone()];
    for (rules, arguments) in rules.iter().flat_map(|rules| rules.1.tries.iter().map(move |it| (*rules, it))) {
        let changed = Conformance::new(&mut lab.runner, rules, run.last(), None).assigned(arguments);
        all.extend(changed.filter(|it| !all.contains(it)));
    }
    let is_nft = table.instance(call.call.target).interface.by_signature("ownerOf(uint256)").is_some();
    let token = lab.subject.address;
    // Another user makes the call, with an allowance that is large and finite.
    let by_spender = |owner: Address, call: &Transaction| {
        let sender = users().find(|user| *user != owner)?;
        let allowance = vec![sender.into(), (U256::ONE << 95_usize).into()];
        let approval = lab.call_of((owner, token), "approve(address,uint256)", allowance)?;
        Some(vec![approval, Transaction { sender, ..call.clone() }])
    };
    let approved = all.iter().enumerate().filter_map(|(at, call)| match &call.arguments[..] {
        _ if !names_function(rules) => None,
        [Value::Address(from), _, id] | [Value::Address(from), _, id, Value::Bytes(_)]
            if at == 0 && is_nft && is_actor(*from) =>
        {
            let spender = users().find(|user| !call.names(*user, table)).unwrap_or(call.sender);
            let approval = lab.call_of((*from, token), "approve(address,uint256)", vec![spender.into(), id.clone()])?;
            Some(vec![approval, call.clone()])
        }
        [Value::Address(from), Value::Address(to), Value::Uint(value, _)]
            if !is_nft && is_actor(*from) && from != to && !value.is_zero() =>
        {
            by_spender(*from, call)
        }
        [Value::Uint(..), Value::Address(_), Value::Address(owner)] if at == 0 && *owner == call.sender => {
            by_spender(*owner, call)
        }
        _ => None,
    });
    let approved = Vec::from_iter(approved);
    Some(all.into_iter().map(|call| vec![call]).chain(approved).collect())
}
