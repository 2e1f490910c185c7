//! `signature-replay`: one signature authorises more than its signer signed. Two calls carry the same signature exactly if
//! they pass the same digest to `ecrecover`.

use super::{
    execution::Execution,
    exploit::{Exploit, called, function_place},
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    triage::{
        books::has_part,
        moves::{callee, has_effect, is_user, success, then},
    },
    trial::Trial,
    violation::{Cause, Violation},
    violations::Violations,
    weight::Weight,
};
use crate::{
    evm::{
        Edge, Status,
        signatures::{ECRECOVER, PLACEHOLDER_S, SIGNERS},
    },
    experiment::{
        Intervention::{Drop, Replace},
        Law, Run, Scenario, Select, magnitude,
    },
    input::{CallId, CallTable, EnvStep, Field, Transaction, Type},
    project::Level,
    world::users,
};
use alloy_primitives::{Address, B256, U256};

const META: OracleMeta = oracle_meta! {
    id: "signature-replay",
    title: "Signature replay",
    swc: "121",
    level: Level::Warning,
    description: "A signature works twice or for other arguments, or an invalid one is accepted",
};

/// Arguments that are changed under one signature, at most. Heuristic.
const MAX_ARGUMENTS: usize = 12;
/// The length of a digest, `v`, `r` and `s`. Other calls reach the precompile when address 1 is passed as a token or a recipient.
const ECRECOVER_INPUT: usize = 128;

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

    fn weigh(&self, _: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let (table, scenario) = (&trial.harness.calls, trial.scenario()?);
        let mut invalid = scenario.calls.last()?.clone();
        invalid.replace_arguments(table, |word| (B256::from(word) == PLACEHOLDER_S).then_some(U256::ZERO));
        let exploit = zero_signer(trial, &scenario, invalid.clone()).or_else(|| {
            // A call that also works without the signature does not depend on it.
            if success(trial, &scenario, &[Replace(scenario.last(), vec![invalid])])
                .is_some_and(|it| has_effect(it.last()))
            {
                return None;
            }
            let signed = signed(trial, &scenario)?;
            [twice, uncovered, unbound].into_iter().find_map(|experiment| experiment(trial, &scenario, &signed))
        })?;
        Some(exploit.weight(trial))
    }
}

/// A run whose last call is signed and has an effect.
struct SignedRun {
    run: Run,
    digests: Vec<B256>,
}

fn signed(trial: &mut Trial<'_>, scenario: &Scenario) -> Option<SignedRun> {
    let run = success(trial, scenario, &[]).filter(|run| has_effect(run.last()))?;
    let digests = Vec::from_iter(trial.runner.executor.signatures().iter().map(|it| it.digest));
    (!digests.is_empty()).then_some(SignedRun { run, digests })
}

/// What the last call gives away. `None` if its sender pays: an allowlist entry or a partly filled order is used many times.
fn payout(trial: &mut Trial<'_>, run: &Run) -> Option<String> {
    let ledger = trial.runner.ledger(run.last());
    let (asset, account, change) =
        ledger.entries().min_by_key(|it| it.2).filter(|_| !ledger.has_loss(&[run.last().transaction.sender]))?;
    let verb = if change.is_negative() { "loses" } else { "is minted" };
    Some(format!("{} {verb} {}", trial.name(account), asset.text(trial.harness, magnitude(change))))
}

fn twice(trial: &mut Trial<'_>, scenario: &Scenario, first: &SignedRun) -> Option<Exploit> {
    let again = |call: &Transaction| Transaction { env: EnvStep::default(), ..call.clone() };
    let (last, earlier) = scenario.calls.split_last()?;
    let is_replay = earlier.last().is_some_and(|it| again(it) == *last);
    let once =
        if is_replay { trial.vary(scenario, &[Drop(Select::At(vec![scenario.last()]))]) } else { scenario.clone() };
    let attack = then(&once, &[again(last)]);
    let [once, second] = [&once, &attack].map(|it| signed(trial, it).filter(|it| it.digests == first.digests));
    let second = once.and(second)?;
    let loss = payout(trial, &second.run).map_or_else(
        || {
            trial.lower(Level::Information, "the second call gives no asset away");
            "The second call changes the state again.".to_owned()
        },
        |payout| format!("With the same signature, {payout} again."),
    );
    let exploit =
        Exploit::new(attack, Law::Reverts, "a signature can be used twice", loss, "Sign a nonce, and mark it as used.");
    Some(Exploit { from: exploit.from - 1, ..exploit })
}

fn uncovered(trial: &mut Trial<'_>, scenario: &Scenario, first: &SignedRun) -> Option<Exploit> {
    let (table, call) = (&trial.harness.calls, scenario.calls.last()?);
    let (function, payout) = (table.function(call.call), payout(trial, &first.run)?);
    // The account that the signature names may choose for itself.
    let rival = users().find(|user| *user != call.sender)?;
    let mut rerun = |changed| {
        let other = signed(trial, &trial.vary(scenario, &[Replace(scenario.last(), vec![changed])]))?;
        (other.digests == first.digests).then(|| trial.runner.ledger(other.run.last()).clone())
    };
    let (original, is_open) = (rerun(call.clone())?, rerun(Transaction { sender: rival, ..call.clone() }).is_some());
    let (field, _) = call.words(table).into_iter().take(MAX_ARGUMENTS).find(|(field, word)| {
        let other = match field.leaf(function) {
            Some(Type::Uint(9..)) => word.saturating_add(*word),
            Some(Type::Address) if is_open => rival.into_word().into(),
            _ => return false,
        };
        let mut changed = call.clone();
        changed.set_word(function, field, other) && rerun(changed).is_some_and(|ledger| ledger != original)
    })?;
    let Field::Argument { index, .. } = field else { return None };
    let loss = format!(
        "Here {payout}, and the same signature is valid for another `{}`.",
        function.inputs[usize::from(index)].name
    );
    Some(Exploit::new(scenario.clone(), Law::Reverts, "an argument is not signed", loss, "Include it in the digest."))
}

/// The digest has neither the contract's address nor an EIP-712 domain.
fn unbound(trial: &mut Trial<'_>, scenario: &Scenario, SignedRun { run, digests }: &SignedRun) -> Option<Exploit> {
    let contract = callee(&trial.harness.calls, &run.last().transaction);
    let mut parts = vec![run.preimages.iter().find(|it| it.hash == digests[0])?];
    for preimage in run.preimages.iter().rev() {
        if parts.iter().any(|it| has_part(&it.bytes, &preimage.hash[..])) {
            parts.push(preimage);
        }
    }
    let is_bound = parts.iter().any(|it| it.bytes.starts_with(b"\x19\x01") || has_part(&it.bytes, &contract[..]));
    let loss = format!("On each instance that trusts this signer, {}.", payout(trial, run).filter(|_| !is_bound)?);
    trial.lower(Level::Information, "it needs a second deployment");
    let remedy = "Include `address(this)` and `block.chainid` in the digest.";
    Some(Exploit::new(scenario.clone(), Law::Reverts, "a signature is valid on other instances", loss, remedy))
}

/// An invalid signature passes as that of the zero address.
fn zero_signer(trial: &mut Trial<'_>, scenario: &Scenario, mut invalid: Transaction) -> Option<Exploit> {
    let (table, signer) = (&trial.harness.calls, SIGNERS[0].address);
    invalid.put_in_place(signer, Address::ZERO, table);
    let attack = trial.vary(scenario, &[Replace(scenario.last(), vec![invalid.clone()])]);
    let run = success(trial, &attack, &[]).filter(|run| has_effect(run.last()))?;
    run.calls
        .iter()
        .find(|node| node.code == ECRECOVER && node.input.len() == ECRECOVER_INPUT && node.output.is_empty())?;
    let function = table.function(invalid.call);
    invalid.replace_words(table, |field, word| {
        (word.is_zero() && field.leaf(function) == Some(&Type::Address)).then(|| signer.into_word().into())
    });
    let named = trial
        .runner
        .run(&trial.vary(scenario, &[Replace(scenario.last(), vec![invalid])]))
        .filter(|it| !it.succeeded())?;
    let (check, _) = run.branches.iter().zip(&named.branches).find(|(a, b)| Edge::of(a) != Edge::of(b))?;
    let loss =
        "`ecrecover` returns zero for it, so anyone can act as the zero address and take what that holds.".to_owned();
    (check.left.is_zero() && check.right.is_zero()).then(|| {
        Exploit::new(
            attack,
            Law::Reverts,
            "an invalid signature is accepted",
            loss,
            "Reject a recovered address of zero.",
        )
    })
}
