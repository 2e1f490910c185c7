//! Turns records from other machines into sequences to replay. Records are untrusted: a sequence that this session
//! could not have generated is rejected, and the rest are judged like a stored corpus.

use crate::{
    fuzzer::{context::Context, feedbacks::literal_senders::is_outsider},
    session::{Session, Triage},
};
use bellwether_evm::evm::crowd;
use bellwether_finding::{Loop, last_violations};
use bellwether_oracle::oracle::traits;
use bellwether_search::corpus::exchange::Refusal;
use bellwether_world::{
    harness::Harness,
    input::{Generator, Sequence, SetupStep, Transaction},
};

/// A received setup may have `SETUP_TIMES` times the steps of the planned one, plus `SETUP_MORE`. Heuristic.
const SETUP_TIMES: usize = 2;
const SETUP_MORE: usize = 8;

/// Queues the sequences received since the last poll. Counterexamples of findings that this session lacks come
/// first.
pub(super) fn receive(cx: &mut Context) {
    let session = cx.session.clone();
    let Some(handle) = &session.archive.exchange else { return };

    let records = handle.poll();
    if records.is_empty() {
        return;
    }
    let (mut findings, mut entries) = (Vec::new(), Vec::new());
    let max_depth = if Loop::is_allowed(&session.harness) { Loop::MAX_CALLS } else { cx.store.max_depth };
    for record in records {
        let shared = record.read(&session.harness.calls);
        let read =
            shared.and_then(|shared| match possible(&session.harness, &cx.generator, max_depth, shared.sequence) {
                Ok(sequence) => Ok((sequence, shared.finding)),
                Err(why) => Err(Refusal::NotOurs(why)),
            });
        match read {
            Ok((sequence, None)) => entries.push(sequence),
            Ok((sequence, Some((id, shrunk)))) => {
                handle.record_finding(&id, shrunk);
                if !knows(&session, &id) {
                    confirm_sampled(cx, &sequence);
                    findings.push(sequence);
                }
            }
            Err(why) => handle.exchange.refuse(&record, &why),
        }
    }
    session.shared.replays.add(findings, entries);
}

/// Runs the sampled oracles on a sequence, since an ordinary replay may skip them. It would not get to the end of
/// a loop, so there all oracles run.
fn confirm_sampled(cx: &mut Context, sequence: &Sequence) {
    let harness = &cx.session.harness;
    for violation in last_violations(harness, &mut harness.executor(), &mut cx.judge.oracles, sequence) {
        if traits(violation.oracle).is_sampled || sequence.transactions.len() > cx.store.max_depth + 1 {
            let confirm =
                || Triage::of(&cx.session).confirm(&mut cx.judge.oracles, sequence, violation).unwrap_or(false);
            Triage::of(&cx.session).claim(violation, None, true, || 0, confirm);
        }
    }
}

/// Whether a session has this finding.
fn knows(session: &Session, id: &str) -> bool {
    session.findings().iter().flat_map(|finding| finding.ids()).any(|known| known == id)
}

/// Accepts a sequence only if this session could have generated it. It may have `max_depth` calls and one more.
fn possible(
    harness: &Harness,
    generator: &Generator,
    max_depth: usize,
    mut sequence: Sequence,
) -> Result<Sequence, &'static str> {
    if sequence.transactions.len() > max_depth + 1 {
        return Err("makes more calls than a sequence has");
    }
    if harness.has_fixed_setup() {
        // The project defines the only valid setup.
        sequence.setup = harness.setup.clone();
    }
    let (steps, planned) = (sequence.setup.steps(), harness.setup.steps());
    if steps.len() > SETUP_TIMES * planned.len() + SETUP_MORE {
        return Err("has a longer setup than this contract's");
    }
    let is_planned = |step: &SetupStep| planned.iter().any(|planned| sender(planned) == sender(step));
    if !steps.iter().all(|step| is_planned(step) || generator.senders.contains(&sender(step))) {
        return Err("has a setup by an account that is not in this world");
    }
    let rejected = sequence.transactions.iter().find_map(|transaction| rejected(harness, generator, transaction));
    rejected.map_or(Ok(sequence), Err)
}

fn sender(step: &SetupStep) -> alloy_primitives::Address {
    match step {
        SetupStep::Deploy(deployment) => deployment.sender,
        SetupStep::Call(transaction) => transaction.sender,
    }
}

/// The reason why no fuzzer could have generated this call, if any.
fn rejected(harness: &Harness, generator: &Generator, transaction: &Transaction) -> Option<&'static str> {
    // A property's sender and block are set when it is called.
    if harness.calls.property(transaction.call).is_some() {
        return None;
    }
    let reacting = transaction.callback.as_ref().map(|callback| callback.account);
    let is_known = generator.senders.contains(&transaction.sender) || crowd::number(transaction.sender).is_some();
    if !is_known && !is_outsider(harness, transaction.sender) {
        Some("is sent by an account that is not in this world")
    } else if reacting.is_some_and(|account| !generator.senders.contains(&account)) {
        Some("has code at an account that is not in this world")
    } else if transaction.gas_limit.is_some() {
        Some("has a gas limit, which machines do not share")
    } else if !generator.allows(transaction) {
        Some("sends more ether, or lets more time pass, than this world has")
    } else {
        None
    }
}
