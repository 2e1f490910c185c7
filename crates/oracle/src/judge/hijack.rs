//! Attacks that take a payout meant for a victim's own call: `tx.origin` phishing and front-running.

use super::judgement::{Judgement, judged};
use crate::{
    attack::{Lab, Sighting, senders::bystanders},
    experiment::{
        Asset,
        Intervention::{self, Insert, Replace},
        Override, Scenario,
    },
    proof::Violation,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::FailureKind;
use bellwether_world::input::{Callback, CallbackAction, EnvStep, Transaction, packed::has_part};

/// Ether that an attacker's contract takes when the victim calls it.
#[derive(Debug, Clone)]
pub struct Trick {
    /// The amount, in wei.
    pub taken: U256,
    /// The victim.
    pub tricked: Address,
    /// The transactions, of which the last one calls the attacker's contract.
    pub attack: Vec<Transaction>,
}

/// Ether that an attacker takes by front-running a call.
#[derive(Debug, Clone)]
pub struct Copied {
    /// The amount, in wei.
    pub taken: U256,
    /// The victim.
    pub author: Address,
    /// The transactions, of which the last one is the copy.
    pub attack: Vec<Transaction>,
}

/// The attacker's contract is paid if the last sender calls it, and not if a third account does.
pub fn phishing(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Trick> {
    judged(lab, |lab| {
        let last = lab.last.as_ref()?.transaction;
        let inner = match &last.callback {
            None if last.gas_limit.is_some() => return None,
            None => last,
            Some(callback) => last.callback_call().filter(|_| last.at == Some(callback.account))?,
        };
        let scenario = (inner.value.is_zero() && last.value.is_zero()).then(|| lab.minimal(violation))??;
        let [attacker, third, ..] = bystanders(&scenario.calls).collect::<Vec<_>>()[..] else { return None };
        let mut inner = Transaction { sender: attacker, env: EnvStep::default(), ..inner.clone() };
        inner.put_in_place(lab.sighting(&scenario, violation)?.failure.kind.decisive()?, attacker, &lab.harness.calls);
        let [attack, control] = [last.sender, third].map(|sender| {
            let callback = Some(Box::new(Callback::new(attacker, CallbackAction::Call(Box::new(inner.clone())))));
            let phishing_call = Transaction { sender, env: last.env, at: Some(attacker), callback, ..inner.clone() };
            lab.vary(&scenario, &[Replace(scenario.last(), vec![phishing_call])])
        });
        let (_, taken) = paid(lab, &attack, attacker, violation)?;
        Some(Judgement::of(paid(lab, &control, attacker, violation).is_none().then_some(Trick {
            taken,
            tricked: last.sender,
            attack: attack.calls,
        })))
    })
}

/// A front-runner copies a call that reveals a secret and is paid, after which the original sender is not.
pub fn front_running(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<Copied> {
    judged(lab, |lab| {
        let scenario = reveals_secret(lab)?.then(|| lab.minimal(violation))??;
        let (last, earlier) = scenario.calls.split_last()?;
        let [author, attacker, ..] = bystanders(earlier).collect::<Vec<_>>()[..] else { return None };
        let [original, copy] = [author, attacker].map(|sender| vec![Transaction { sender, ..last.clone() }]);
        let at = scenario.last();
        let [honest, attack] = [&original, &copy].map(|call| lab.vary(&scenario, &[Replace(at, call.clone())]));
        paid(lab, &honest, author, violation)?;
        let (payer, taken) = paid(lab, &attack, attacker, violation)?;
        // Refill the payer, so that the victim's call does not fail merely for lack of ether.
        let refill = Intervention::Override(at + 1, Override::Fund(Asset::Ether, payer, taken));
        let too_late = lab.vary(&attack, &[Insert(at + 1, original), refill]);
        Some(Judgement::of(paid(lab, &too_late, author, violation).is_none().then_some(Copied {
            taken,
            author,
            attack: attack.calls,
        })))
    })
}

/// The payer and the amount, if the call at the violation pays this account.
fn paid(lab: &mut Lab<'_>, scenario: &Scenario, recipient: Address, violation: &Violation) -> Option<(Address, U256)> {
    let Sighting { run, failure } = lab.sighting(scenario, violation)?;
    let FailureKind::CallOut { account, to, .. } = failure.kind else { return None };
    let taken = lab.runner.ledger(run.last()).taken(Asset::Ether, &[recipient]);
    (to == recipient && !taken.is_zero()).then_some((account, taken))
}

/// Whether the last call is the first to pass the preimage of a hash that it compares.
fn reveals_secret(lab: &mut Lab<'_>) -> Option<bool> {
    let run = lab.runner.run(&lab.last_call()?)?;
    let (calls, comparisons) = (&lab.sequence.transactions, &lab.runner.executor.observation().comparisons);
    Some(run.preimages.iter().filter(|preimage| !preimage.bytes.is_empty()).any(|preimage| {
        comparisons.iter().any(|comparison| {
            comparison.left == comparison.right && comparison.left == U256::from_be_bytes(preimage.hash.0)
        }) && calls.iter().position(|call| has_part(&call.calldata(&lab.harness.calls), &preimage.bytes))
            == Some(calls.len() - 1)
    }))
}
