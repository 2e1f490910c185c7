//! Whether a callee always reverts: reruns the last call with other arguments and senders.

use super::judgement::{Judgement, judged};
use crate::{
    attack::{
        Lab,
        arguments::{others, others_together},
    },
    proof::Violation,
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::{
    code::Stage,
    evm::{Branch, Call, CallNode, CallTarget, FailureKind, Snapshot, Status},
};
use bellwether_source::compile::NodeKind;
use bellwether_world::{
    harness::Action,
    input::{CallId, InstanceId, Transaction, packed::has_part},
    world::ACTORS,
};
use revm::bytecode::opcode;
use std::{
    collections::{BTreeSet, VecDeque},
    ops::Range,
};

/// The most slots of the caller that are changed to see whether an argument comes from storage. Heuristic.
const MAX_READS: usize = 8;
/// XOR masks for each byte of a slot. They change every packed variable, and most checks pass for at least one mask.
/// Heuristic.
const CHANGES: [u8; 3] = [1, 2, 7];
/// A number that survives both a division and a multiplication by an amount. Heuristic.
const LARGE: U256 = U256::ONE.wrapping_shl(128);
/// The most calls that are derived from comparisons. Heuristic.
const MAX_COMPARED: usize = 64;
/// The instructions other than SLOAD whose result changes with time or with other calls.
const ENVIRONMENT: [u8; 7] = [
    opcode::TIMESTAMP,
    opcode::NUMBER,
    opcode::BALANCE,
    opcode::SELFBALANCE,
    opcode::EXTCODESIZE,
    opcode::EXTCODEHASH,
    opcode::TLOAD,
];
/// Bytes of a selector.
const SELECTOR: usize = 4;
/// Bytes of a word.
const WORD: usize = 32;

/// Violated if the callee reverts for every argument and sender, and depends only on calldata that does not come from storage.
pub fn judge(lab: &mut Lab<'_>, violation: &Violation) -> Judgement<()> {
    judged(lab, |lab| {
        let last = lab.last.as_ref().filter(|last| last.transaction.is_plain())?;
        let (before, transaction) = (last.before.clone(), last.transaction.clone());
        lab.runner.executor.set_detailed(true);
        let reverted = reverted_call(lab, &before, &transaction, violation);
        let is_always = reverted
            .filter(|it| !was_queued(lab, it))
            .map(|it| reverts_for_all_others(lab, &before, &transaction, violation, &it));
        lab.runner.executor.set_detailed(false);
        Some(Judgement::of(is_always?.then_some(())))
    })
}

/// Whether an earlier call passed the whole calldata, as for a proposal or a queue.
fn was_queued(lab: &Lab<'_>, reverted: &RevertedCall) -> bool {
    let calls = [lab.sequence.setup.as_calls(), lab.sequence.transactions.clone()].concat();
    let passes = |call: &Transaction| {
        let data = call.calldata(&lab.harness.calls);
        data.windows(reverted.input.len().max(SELECTOR)).skip(SELECTOR).any(|window| *window == reverted.input[..])
    };
    calls.iter().rev().skip(1).any(passes)
}

/// Whether the callee reverts for every call of the function, and for other values in the arguments that vary between them.
fn reverts_for_all_others(
    lab: &mut Lab<'_>,
    before: &Snapshot,
    transaction: &Transaction,
    violation: &Violation,
    reverted: &RevertedCall,
) -> bool {
    let by_others = ACTORS.iter().map(|actor| Transaction { sender: actor.address, ..transaction.clone() });
    let mut others: Vec<Transaction> = others(lab, transaction, None).into_iter().chain(by_others).collect();
    others.extend(others_together(lab, transaction));
    others.retain(|other| other != transaction);
    let mut inputs = Vec::new();
    // The words of the transaction with no other value of which the callee was reached.
    let calldata = transaction.calldata(&lab.harness.calls);
    let mut fixed_words = Vec::from_iter((0..calldata.len().saturating_sub(SELECTOR) / WORD).map(place_of));
    for other in &others {
        let is_shown = lab.run(before, other).iter().any(|(_, shown)| shown == violation);
        let nodes = lab.runner.executor.observation().calls.nodes();
        let asking = Vec::from_iter((0..nodes.len()).filter(|at| reverted.is_asked_by(&nodes[*at])));
        if asking.iter().any(|at| reads_state(nodes, *at) || (nodes[*at].success && !is_shown)) {
            return false;
        }
        inputs.extend(asking.iter().map(|at| nodes[*at].input.clone()));
        if !asking.is_empty() {
            let varied = other.calldata(&lab.harness.calls);
            fixed_words.retain(|place| varied.get(place.clone()) == calldata.get(place.clone()));
        }
    }
    // Such a word may be passed on, and other values may get through in another state.
    let is_passed_on =
        |word: usize| fixed_words.iter().any(|place| calldata[place.clone()] == reverted.input[place_of(word)]);
    let may_differ = |word: usize| is_passed_on(word) || inputs.iter().any(|input| reverted.differs(input, word));
    let differing: Vec<usize> = (0..reverted.words()).filter(|word| inputs.is_empty() || may_differ(*word)).collect();
    match (inputs.is_empty(), differing.is_empty()) {
        (false, false) => !accepts_others(lab, before, reverted, &differing),
        _ if passes_on_arguments(lab, transaction, reverted) => false,
        (true, _) if !transaction.arguments.is_empty() => !accepts_others(lab, before, reverted, &differing),
        _ => true,
    }
}

/// Whether the callee succeeds or reads state for calldata that differs only in the `differing` words. Also tries the
/// values that the callee compares those words with. A check of those words that no try passes proves nothing.
fn accepts_others(lab: &mut Lab<'_>, state: &Snapshot, reverted: &RevertedCall, differing: &[usize]) -> bool {
    let Ok(asked) = Transaction::decode(&reverted.input, reverted.id, &lab.harness.calls) else { return false };
    let asked = Transaction { sender: reverted.caller, at: Some(reverted.by), ..asked };
    let call = lab.harness.call(Action::Call(&asked), state.moment());
    let CallTarget::Account(by, _) = call.target else { return false };
    let others = others(lab, &asked, None).into_iter().chain(others_together(lab, &asked));
    let others = others.map(|other| reverted.with_words(&other.calldata(&lab.harness.calls), differing));
    let mut open: VecDeque<Bytes> = std::iter::once(reverted.input.clone()).chain(others).collect();
    let mut asked_for: BTreeSet<Bytes> = open.iter().cloned().collect();
    let most = open.len() + MAX_COMPARED;
    let (mut furthest, mut depth) = (reverted.input.clone(), 0);
    while let Some(input) = open.pop_front() {
        let target = CallTarget::Account(by, input.clone());
        let outcome = lab.runner.executor.execute(state, &Call { target, ..call.clone() });
        let observation = lab.runner.executor.observation();
        let nodes = observation.calls.nodes();
        if outcome.status == Status::Success || (!nodes.is_empty() && reads_state(nodes, 0)) {
            return true;
        }
        if observation.length > depth {
            (furthest, depth) = (input.clone(), observation.length);
        }
        for word in differing {
            let Some(own) = input.get(place_of(*word)).map(U256::from_be_slice) else { continue };
            for other in compared_with(own, &observation.branches) {
                let mut near = input.to_vec();
                near[place_of(*word)].copy_from_slice(&other.to_be_bytes::<WORD>());
                let near = Bytes::from(near);
                if asked_for.len() < most && asked_for.insert(near.clone()) {
                    open.push_back(near);
                }
            }
        }
    }
    let mut rejection = |input: Bytes| {
        lab.runner.executor.execute(state, &Call { target: CallTarget::Account(by, input), ..call.clone() });
        let seen = lab.runner.executor.observation();
        // A function such as that of a Merkle proof hides its comparison behind a `bool`.
        (seen.path, (seen.branches.last().copied(), seen.preimages.last().map(|preimage| preimage.hash)))
    };
    let (path, operands) = rejection(furthest.clone());
    differing.iter().any(|word| {
        let mut near = furthest.to_vec();
        near[place_of(*word).end - 1] ^= 1;
        let (other_path, others) = rejection(near.into());
        other_path == path && others != operands
    })
}

/// Whether the transaction passes a part of the callee's calldata.
fn passes_on_arguments(lab: &Lab<'_>, transaction: &Transaction, reverted: &RevertedCall) -> bool {
    let passed = transaction.calldata(&lab.harness.calls);
    let passed = passed.get(SELECTOR..).unwrap_or_default();
    let mut words = reverted.input.get(SELECTOR..).unwrap_or_default().as_chunks::<WORD>().0.iter();
    has_part(passed, &reverted.input) || words.any(|word| has_part(passed, word))
}

/// The call that reverts, if its callee reads no state and makes no call, and its arguments do not come from storage.
fn reverted_call(
    lab: &mut Lab<'_>,
    state: &Snapshot,
    transaction: &Transaction,
    violation: &Violation,
) -> Option<RevertedCall> {
    let call = lab.harness.call(Action::Call(transaction), state.moment());
    let outcome = lab.runner.executor.execute(state, &call);
    let (index, _) = (lab.detect)(&lab.runner.executor, &outcome).into_iter().find(|(_, shown)| shown == violation)?;
    let observation = lab.runner.executor.observation();
    let FailureKind::Refused { account, by } = observation.failures.get(index)?.kind else { return None };
    let nodes = observation.calls.nodes();
    let at = (0..nodes.len()).find(|index| !nodes[*index].success && nodes[*index].target == by)?;
    let callee = &nodes[at];
    let caller = callee.parent.map(|parent| &nodes[parent]).filter(|caller| caller.target == account)?;
    // A proxy makes no call of its own.
    if caller.input == callee.input {
        return None;
    }
    let reads = caller.storage.iter().filter(|access| access.stored.is_none()).map(|access| access.slot);
    let reads: BTreeSet<U256> = reads.take(MAX_READS).collect();
    let reads_state = reads_state(nodes, at);
    // A callee that lacks the function is the wrong contract.
    let calls = &lab.harness.calls;
    let id = calls.at(by).or_else(|| lab.harness.kind_at(state, by))?;
    let selector = callee.selector()?;
    calls.instance(id).interface.by_selector(selector)?;
    if is_chosen_by_sender(&transaction.calldata(calls), nodes, callee, account) {
        return None;
    }
    let reverted = RevertedCall { by, id, caller: account, selector, input: callee.input.clone() };
    // An unconditional revert is intended, as in a mock.
    let (programs, of) = (&lab.harness.programs, lab.harness.contract_of(id)?);
    let code = programs.first_like(programs.id(of, Stage::Runtime));
    let visits = observation.blocks.iter().filter(|block| programs.first_like(block.program) == code);
    let mut instructions = visits.flat_map(|visit| {
        let program = programs.get(visit.program);
        program.instructions_of(program.block(visit.block))
    });
    if instructions.any(|instruction| ENVIRONMENT.contains(&instruction.opcode)) {
        return None;
    }
    let is_condition = |branch: &Branch| branch.in_source && programs.first_like(branch.program) == code;
    // Via-IR puts checks in helper functions without a source location.
    let has_check = || lab.harness.build.contract(of).is_through_ir() && decides(lab, id, selector);
    if !observation.branches.iter().any(is_condition) && !has_check() {
        return None;
    }
    // Whether a test's contract may call another is decided by how the test deploys them.
    let caller_word: U256 = account.into_word().into();
    let last_condition = observation.branches.iter().rfind(|branch| is_condition(branch));
    let rejects_caller = last_condition.is_some_and(|branch| [branch.left, branch.right].contains(&caller_word));
    if rejects_caller && lab.harness.has_fixed_setup() {
        return None;
    }
    let depends =
        |lab: &mut Lab<'_>| reads.iter().any(|slot| passes_on(lab, state, &call, (account, *slot), &reverted));
    (!reads_state && !depends(lab)).then_some(reverted)
}

/// Whether the sender's calldata has the address of the callee, or of a contract on the way to it. The `caller` that is
/// blamed and the transaction's own target do not count.
fn is_chosen_by_sender(calldata: &[u8], nodes: &[CallNode], callee: &CallNode, caller: Address) -> bool {
    let is_passed = |node: &CallNode| has_part(calldata, node.target.as_slice());
    let path = std::iter::successors(Some(callee), |node| Some(&nodes[node.parent?]));
    let mut inner_calls = path.filter(|node| node.parent.is_some());
    is_passed(callee) || inner_calls.any(|node| node.target != caller && is_passed(node))
}

/// Whether a function has a condition or a modifier.
fn decides(lab: &Lab<'_>, id: InstanceId, selector: [u8; 4]) -> bool {
    let calls = &lab.harness.calls;
    let is_it = |call: &&CallId| call.target == id && calls.function(**call).selector == Some(selector);
    let definition = calls.calls().iter().find(is_it).and_then(|call| lab.harness.definition(*call));
    definition.is_some_and(|(source, span)| {
        let file = &lab.harness.build.source(source).semantics;
        let mut modifiers = file.nodes_of(NodeKind::Invocation);
        file.decisions.iter().any(|decision| span.contains(decision.span))
            || modifiers.any(|modifier| span.contains(modifier.span))
    })
}

/// Whether the callee's calldata depends on a slot of its caller.
fn passes_on(
    lab: &mut Lab<'_>,
    state: &Snapshot,
    call: &Call,
    (account, slot): (Address, U256),
    reverted: &RevertedCall,
) -> bool {
    let word = state.slot(account, slot);
    // A small divisor and a large dividend both give a nonzero quotient.
    let mut others = CHANGES.iter().map(|change| changed(word, *change, reverted.by)).chain([U256::ONE, LARGE]);
    others.any(|other| {
        lab.runner.executor.execute(&state.with_slot(account, slot, other), call);
        let nodes = lab.runner.executor.observation().calls.nodes();
        nodes.iter().any(|node| reverted.is_asked_by(node) && node.input != reverted.input)
    })
}

/// A call that reverts.
struct RevertedCall {
    by: Address,
    id: InstanceId,
    caller: Address,
    selector: [u8; 4],
    /// The calldata: not empty.
    input: Bytes,
}

impl RevertedCall {
    /// The number of calldata words after the selector.
    fn words(&self) -> usize {
        self.input.len().saturating_sub(SELECTOR) / WORD
    }

    /// Whether `input` differs in the word with this index.
    fn differs(&self, input: &[u8], word: usize) -> bool {
        input.get(place_of(word)) != self.input.get(place_of(word))
    }

    /// The calldata with these words taken from `input`. It grows to the size of `input`, since a word may be a length.
    fn with_words(&self, input: &[u8], words: &[usize]) -> Bytes {
        let mut own = self.input.to_vec();
        for place in words.iter().map(|word| place_of(*word)) {
            if let (Some(own), Some(other)) = (own.get_mut(place.clone()), input.get(place)) {
                own.copy_from_slice(other);
            }
        }
        own.extend_from_slice(input.get(own.len()..).unwrap_or_default());
        own.into()
    }

    /// Whether a call goes to the same function of the same contract.
    fn is_asked_by(&self, node: &CallNode) -> bool {
        node.target == self.by && node.selector() == Some(self.selector)
    }
}

/// The byte range of a calldata word. Word 0 follows the selector.
fn place_of(word: usize) -> Range<usize> {
    let start = SELECTOR + word * WORD;
    start..start + WORD
}

/// The values that a word is compared with in these branches, each also plus and minus one.
fn compared_with(word: U256, branches: &[Branch]) -> BTreeSet<U256> {
    let sides = branches.iter().flat_map(|branch| [(branch.left, branch.right), (branch.right, branch.left)]);
    let others = sides.filter(|(side, other)| *side == word && *other != word).map(|(_, other)| other);
    others.flat_map(|other| [other, other.wrapping_sub(U256::ONE), other.wrapping_add(U256::ONE)]).collect()
}

/// Whether a call depends on more than its calldata.
fn reads_state(nodes: &[CallNode], at: usize) -> bool {
    !nodes[at].storage.is_empty() || nodes.iter().any(|node| node.parent == Some(at))
}

/// XORs each byte of a word with `change`, except those that hold `account`.
fn changed(word: U256, change: u8, account: Address) -> U256 {
    let mut bytes = word.to_be_bytes::<32>();
    let kept = bytes.windows(20).position(|bytes| bytes == account.as_slice()).map(|at| at..at + 20);
    for (at, byte) in bytes.iter_mut().enumerate() {
        if !kept.as_ref().is_some_and(|kept| kept.contains(&at)) {
            *byte ^= change;
        }
    }
    U256::from_be_bytes(bytes)
}
