//! Judges signed calls: whether an approval takes effect twice, for values that it does not cover or on another
//! instance, and whether an invalid or forged signature is accepted. Two calls carry the same approval exactly if they
//! pass the same digest to `ecrecover`, however the signature is encoded.

use super::{
    judgement::{HELD, Judgement, judged},
    privilege::asks_mock_authority,
};
use crate::{
    attack::{
        Lab,
        account_storage::is_keyed_by,
        calls::with_word,
        effects::{callee, has_effect},
        signatures::{forgeries, invalid, without_signature},
    },
    experiment::{Intervention::Replace, Law, Ledger, Record, Run, Scenario, magnitude},
    proof::{Checked::Violated, Proof, Reason},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::evm::{
    CallNode, Edge, Observation, Preimage,
    signatures::{ECRECOVER, SIGNERS},
};
use bellwether_world::{
    input::{CallTable, Field, Transaction, Type, packed::has_part},
    world::{STRANGER, users},
};

/// The maximum number of arguments that are changed under one signature. Heuristic.
const MAX_ARGUMENTS: usize = 32;
/// The length of a digest, `v`, `r` and `s`. Other calls reach the precompile when address 1 is passed as a token or a recipient.
const ECRECOVER_INPUT: usize = 128;

/// A digest that an account has signed.
#[derive(PartialEq)]
struct Approval {
    signer: Address,
    digest: B256,
}

impl Approval {
    /// Whether the last call recovers only other accounts from the digest, as it does after a mutation of `v`.
    fn is_garbled_in(&self, run: &Run) -> bool {
        let is_recovery = |call: &&CallNode| call.code == ECRECOVER && call.input.starts_with(&self.digest[..]);
        let mut recoveries = run.calls.iter().filter(is_recovery).peekable();
        recoveries.peek().is_some() && recoveries.all(|call| !call.output.ends_with(&self.signer[..]))
    }
}

/// The assets that a signed call moves, and the changes to its signer's entries.
#[derive(PartialEq)]
struct SignedEffects {
    ledger: Ledger,
    grants: Vec<(Address, U256, U256, U256)>,
}

/// A run whose last call is signed and has an effect.
pub(crate) struct SignedRun {
    run: Run,
    /// The approvals that the last call recovers, at least one.
    approvals: Vec<Approval>,
}

impl SignedRun {
    fn of(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Self> {
        let run = run_with_effect(lab, scenario)?;
        let mut approvals = Vec::new();
        for signature in lab.runner.executor.signatures() {
            approvals.push(Approval { signer: signature.signer.address, digest: signature.digest });
        }
        approvals.retain(|approval| !approval.is_garbled_in(&run));
        if approvals.is_empty() {
            return None;
        }
        Some(Self { run, approvals })
    }

    /// Runs a signed scenario; `None` if the last call also works without a valid signature.
    pub(crate) fn needed(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Self> {
        let unsigned_call = invalid(&lab.harness.calls, scenario.calls.last()?);
        let unsigned = with_last_call(lab, scenario, unsigned_call);
        if run_with_effect(lab, &unsigned).is_some() {
            return None;
        }
        Self::of(lab, scenario)
    }

    /// The changes to the signer's own entries, such as an allowance or a delegate.
    pub(crate) fn grants(&self) -> Vec<(Address, U256, U256, U256)> {
        let signer = self.approvals[0].signer;
        let mut changes = self.run.last().before.changes(self.run.end());
        changes.retain(|(_, slot, ..)| is_within_entry_of(signer, *slot, &self.run.preimages));
        changes
    }

    /// Describes the call's payout or grant. `None` if its sender pays: an allowlist entry or a partly filled order is
    /// used many times.
    fn payout(&self, lab: &mut Lab<'_>) -> Option<String> {
        let last = self.run.last();
        let ledger = lab.runner.ledger(last);
        if ledger.has_loss(&[last.transaction.sender]) {
            return None;
        }
        if let Some((asset, account, change)) = ledger.entries().min_by_key(|(_, _, change)| *change) {
            let verb = if change.is_negative() { "loses" } else { "is minted" };
            return Some(format!("{} {verb} {}", lab.name(account), asset.text(lab.harness, magnitude(change))));
        }
        if self.grants().is_empty() {
            return None;
        }
        Some(format!("the call acts for {}", lab.name(self.approvals[0].signer)))
    }

    /// The effects of another last call of the scenario, if it succeeds under the same approvals as this run.
    fn effects_of(&self, lab: &mut Lab<'_>, scenario: &Scenario, call: Transaction) -> Option<SignedEffects> {
        let changed = with_last_call(lab, scenario, call);
        let other = Self::of(lab, &changed)?;
        if other.approvals != self.approvals {
            return None;
        }
        let ledger = lab.runner.ledger(other.run.last()).clone();
        Some(SignedEffects { ledger, grants: other.grants() })
    }

    /// Whether an earlier call of the same function, by the same sender, has used this run's approvals.
    fn repeats(&self, lab: &mut Lab<'_>, earlier: &Record) -> bool {
        let call = &self.run.last().transaction;
        if earlier.transaction.call != call.call || earlier.transaction.sender != call.sender {
            return false;
        }
        Self::of(lab, &earlier.scenario()).is_some_and(|first| first.approvals == self.approvals)
    }
}

/// The run of a scenario, if its last call succeeds and has an effect.
fn run_with_effect(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Run> {
    lab.success(scenario, &[]).filter(|run| has_effect(run.last()))
}

fn with_last_call(lab: &Lab<'_>, scenario: &Scenario, call: Transaction) -> Scenario {
    lab.vary(scenario, &[Replace(scenario.last(), vec![call])])
}

/// Whether a slot is an account's mapping entry, or is nested in one.
fn is_within_entry_of(account: Address, mut slot: U256, preimages: &[Preimage]) -> bool {
    while !is_keyed_by(account, slot, preimages) {
        let Some(parent) = parent_slot(slot, preimages) else { return false };
        slot = parent;
    }
    true
}

/// The slot of the mapping or array that a hashed slot was derived from.
fn parent_slot(slot: U256, preimages: &[Preimage]) -> Option<U256> {
    let preimage = preimages.iter().find(|preimage| preimage.hash == B256::from(slot))?;
    let last_word = preimage.bytes.last_chunk::<32>()?;
    Some(U256::from_be_bytes(*last_word))
}

/// Signature replay: the last call reuses the approval of an earlier call of the same function.
pub(crate) fn twice(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let Some(second) = SignedRun::of(lab, scenario) else {
            // The contract has passed only if the rejected call was a second one.
            let (last, earlier) = scenario.calls.split_last()?;
            let is_second_call = earlier.iter().any(|call| call.call == last.call);
            return if is_second_call { HELD } else { None };
        };
        let (last, earlier) = second.run.records.split_last()?;
        let first_use = earlier.iter().rposition(|record| second.repeats(lab, record))?;

        let title = "a signature can be used twice";
        let remedy = if earlier[first_use].transaction.arguments == last.transaction.arguments {
            "Sign a nonce, and mark it as used."
        } else {
            "Mark the digest or a signed nonce as used, and not the signature: that has several encodings."
        };
        let payout = second.payout(lab);
        let loss = match &payout {
            Some(payout) => format!("With the same signature, {payout} again."),
            None => "The second call changes the state again.".to_owned(),
        };
        let mut exploit = Proof::new(scenario.clone(), Law::reverts(), title, loss, remedy).starting(first_use);
        if payout.is_none() {
            exploit = exploit.assuming(Reason::IntendedEffect.as_in("the second call gives no asset away"));
        }
        Some(Violated(exploit))
    })
}

/// An unsigned argument: changing it under the same approval changes the payout or grant, or moves a deadline.
pub(crate) fn uncovered(lab: &mut Lab<'_>, scenario: &Scenario, first: &SignedRun) -> Judgement {
    judged(lab, |lab| {
        let table = &lab.harness.calls;
        let call = scenario.calls.last()?;
        let payout = first.payout(lab)?;
        let rival = users().find(|user| *user != call.sender && !call.names(*user, table))?;
        let original = first.effects_of(lab, scenario, call.clone())?;
        let by_rival = first.effects_of(lab, scenario, Transaction { sender: rival, ..call.clone() });
        let mut words = call.words(table);
        let function = table.function(call.call);
        words.retain(|(field, _)| matches!(field.leaf(function), Some(Type::Uint(9..) | Type::Address | Type::Bool)));
        words.truncate(MAX_ARGUMENTS);
        let probe =
            ArgumentProbe { scenario, call, signed: first, words, original, rival, is_open: by_rival.is_some() };

        let unsigned = probe.words.iter().find(|(field, word)| probe.is_unsigned(lab, field, *word));
        let Some((field, _)) = unsigned else { return HELD };
        let Field::Argument { index, .. } = field else { return None };
        let name = &function.inputs[usize::from(*index)].name;

        let title = "an argument is not signed";
        let loss = format!("Here {payout}, and the same signature is valid for another `{name}`.");
        let remedy = "Include it in the digest.";
        Some(Violated(Proof::new(scenario.clone(), Law::reverts(), title, loss, remedy)))
    })
}

/// Reruns a signed call with one word changed at a time.
struct ArgumentProbe<'s> {
    scenario: &'s Scenario,
    /// The scenario's last call.
    call: &'s Transaction,
    signed: &'s SignedRun,
    /// The words of the call that are changed.
    words: Vec<(Field, U256)>,
    /// The effects of the unchanged call.
    original: SignedEffects,
    /// A user that neither sends the call nor appears in it.
    rival: Address,
    /// Whether the rival can submit the signature too. Otherwise it names its sender, who may be meant to choose some
    /// of the arguments.
    is_open: bool,
}

impl ArgumentProbe<'_> {
    /// Whether the approval is still valid with another value of a word that matters.
    fn is_unsigned(&self, lab: &mut Lab<'_>, field: &Field, word: U256) -> bool {
        // The named account may ask for less than a signed maximum.
        if !self.is_open && self.has_signed_maximum(lab, field, word) {
            return false;
        }
        let function = lab.harness.calls.function(self.call.call);
        let other_word: U256 = match field.leaf(function) {
            Some(Type::Uint(9..)) => word.saturating_add(word),
            Some(Type::Address) if self.is_open => self.rival.into_word().into(),
            Some(Type::Bool) if self.is_open => word ^ U256::ONE,
            _ => return false,
        };
        let Some(effects) = self.effects_with(lab, field, other_word) else { return false };
        if effects != self.original {
            return true;
        }
        self.is_open && self.is_deadline(lab, field) && !self.is_signed_in_another_entry(lab, field)
    }

    /// Whether the same field is signed in another entry of its array. The call has then skipped this entry.
    fn is_signed_in_another_entry(&self, lab: &mut Lab<'_>, field: &Field) -> bool {
        let function = lab.harness.calls.function(self.call.call);
        let mut others = self.words.iter().filter(|(other, _)| field.is_same_in_another_entry(other, function));
        others.any(|(other, word)| !self.accepts(lab, other, word.saturating_add(U256::ONE)))
    }

    /// Whether the call compares a word with another argument, and accepts a larger value in neither of them.
    fn has_signed_maximum(&self, lab: &mut Lab<'_>, field: &Field, word: U256) -> bool {
        let function = lab.harness.calls.function(self.call.call);
        for (other_field, maximum) in &self.words {
            let is_other_amount = other_field != field && matches!(other_field.leaf(function), Some(Type::Uint(9..)));
            if !is_other_amount || word > *maximum || !compares(&self.signed.run, word, *maximum) {
                continue;
            }
            let above = maximum.saturating_add(U256::ONE);
            if !self.accepts(lab, field, above) && !self.accepts(lab, other_field, above) {
                return true;
            }
        }
        false
    }

    /// Whether the call accepts the next second in a field, but not the previous one.
    fn is_deadline(&self, lab: &mut Lab<'_>, field: &Field) -> bool {
        let now = U256::from(self.signed.run.end().moment().timestamp);
        self.accepts(lab, field, now + U256::ONE) && !self.accepts(lab, field, now.saturating_sub(U256::ONE))
    }

    fn accepts(&self, lab: &mut Lab<'_>, field: &Field, word: U256) -> bool {
        self.effects_with(lab, field, word).is_some()
    }

    /// The effects of the call with another word in a field, if it succeeds under the same approvals.
    fn effects_with(&self, lab: &mut Lab<'_>, field: &Field, word: U256) -> Option<SignedEffects> {
        let changed = with_word(&lab.harness.calls, self.call, field, word)?;
        self.signed.effects_of(lab, self.scenario, changed)
    }
}

/// Whether the last call branches on a comparison of two words, in either order.
fn compares(run: &Run, one: U256, other: U256) -> bool {
    let mut operands = run.branches.iter().map(|branch| (branch.left, branch.right));
    operands.any(|pair| pair == (one, other) || pair == (other, one))
}

/// The digest does not include the contract's address. A domain separator computed at deployment is assumed to include
/// it.
pub(crate) fn unbound(lab: &mut Lab<'_>, scenario: &Scenario, signed: &SignedRun) -> Judgement {
    judged(lab, |lab| {
        let run = &signed.run;
        let contract = callee(&lab.harness.calls, scenario.calls.last()?);
        let parts = parts_of_digest(signed.approvals[0].digest, &run.preimages)?;
        let payout = signed.payout(lab)?;
        if has_stored_domain_separator(&parts) || includes_verifier(&parts, run, contract) {
            return HELD;
        }

        let title = "a signature is valid on other instances";
        let loss = format!("On each instance that trusts this signer, {payout}.");
        let remedy = "Include `address(this)` and `block.chainid` in the digest.";
        let exploit = Proof::new(scenario.clone(), Law::reverts(), title, loss, remedy);
        Some(Violated(exploit.assuming(Reason::OtherDeployment.as_in("it needs a second deployment"))))
    })
}

/// The preimage of a digest, and those of all hashes that went into it. `None` if the call did not compute the digest.
fn parts_of_digest(digest: B256, preimages: &[Preimage]) -> Option<Vec<&Preimage>> {
    let outermost = preimages.iter().find(|preimage| preimage.hash == digest)?;
    let mut parts = vec![outermost];
    // A hash is computed before those that contain it, so one pass backwards finds them all.
    for preimage in preimages.iter().rev() {
        if parts.iter().any(|part| has_part(&part.bytes, &preimage.hash[..])) {
            parts.push(preimage);
        }
    }
    Some(parts)
}

/// Whether a digest has an EIP-712 domain separator that the call did not compute.
fn has_stored_domain_separator(parts: &[&Preimage]) -> bool {
    let mut separators = parts.iter().filter_map(|part| part.bytes.strip_prefix(b"\x19\x01")?.get(..32));
    separators.any(|separator| parts.iter().all(|part| part.hash[..] != *separator))
}

/// Whether a digest includes the address of the called contract, or of one that calls `ecrecover`.
fn includes_verifier(parts: &[&Preimage], run: &Run, contract: Address) -> bool {
    let recoveries = run.calls.iter().filter(|call| call.code == ECRECOVER);
    let mut verifiers = recoveries.map(|call| call.caller).chain([contract]);
    verifiers.any(|verifier| parts.iter().any(|part| has_part(&part.bytes, &verifier[..])))
}

/// An invalid signature is accepted as signed by the zero address.
pub(crate) fn zero_signer(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let table = &lab.harness.calls;
        let signer = SIGNERS[0].address;
        let mut for_zero_address = invalid(table, scenario.calls.last()?);
        for_zero_address.put_in_place(signer, Address::ZERO, table);
        let attack = with_last_call(lab, scenario, for_zero_address.clone());
        let Some(run) = run_with_effect(lab, &attack) else { return HELD };
        if !run.calls.iter().any(is_failed_recovery) {
            return None;
        }

        // The same signature has to be rejected for a real account, at a branch where the attack compares zero with zero.
        let for_signer = replace_zero_addresses(table, for_zero_address, signer);
        let control = with_last_call(lab, scenario, for_signer);
        let control_run = lab.runner.run(&control)?;
        if control_run.succeeded() {
            return None;
        }
        let mut branch_pairs = run.branches.iter().zip(&control_run.branches);
        let (check, _) = branch_pairs.find(|(accepted, rejected)| Edge::of(accepted) != Edge::of(rejected))?;
        if !check.left.is_zero() || !check.right.is_zero() {
            return None;
        }

        let title = "an invalid signature is accepted";
        let loss = "`ecrecover` returns zero for it, so anyone can act as the zero address and take what that holds.";
        let remedy = "Reject a recovered address of zero.";
        Some(Violated(Proof::new(attack, Law::reverts(), title, loss.to_owned(), remedy)))
    })
}

fn is_failed_recovery(call: &CallNode) -> bool {
    call.code == ECRECOVER && call.input.len() == ECRECOVER_INPUT && call.output.is_empty()
}

/// A call with an account in place of each zero address among its arguments.
fn replace_zero_addresses(table: &CallTable, mut call: Transaction, account: Address) -> Transaction {
    let function = table.function(call.call);
    let account_word: U256 = account.into_word().into();
    call.replace_words(table, |field, word| {
        let is_zero_address = word.is_zero() && field.leaf(function) == Some(&Type::Address);
        is_zero_address.then_some(account_word)
    });
    call
}

/// A forged signature has the effect of a real one, for every sender. Either the recovered address is unused, or the
/// run takes another path and still ends in the same state. An optional signature does neither.
pub(crate) fn any_signer(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let real = run_with_effect(lab, scenario)?;
        if !real.last().transaction.is_plain() || recovered_signer(&real).is_none() {
            return None;
        }
        let [first_forgery, second_forgery] = forgeries(&lab.harness.calls, &real);
        let attack = with_last_call(lab, scenario, first_forgery);
        let Some(forged) = run_ending_like(lab, &attack, &real) else { return HELD };

        let signer = recovered_signer(&forged)?;
        let is_signer_used = uses_address(&forged, lab.runner.executor.observation(), signer);
        let takes_same_path = forged.branches.iter().map(Edge::of).eq(real.branches.iter().map(Edge::of));
        if is_signer_used && takes_same_path {
            return None;
        }

        // If the events depend on the signature, the contract may only record the signer.
        let second_attack = with_last_call(lab, scenario, second_forgery.clone());
        let second_forged = run_ending_like(lab, &second_attack, &real)?;
        let logs = &forged.last().outcome.logs;
        if second_forged.last().outcome.logs != *logs || real.last().outcome.logs != *logs {
            return None;
        }

        // The sender may be authorised without any signature, so an outsider has to succeed too.
        let by_outsider = Transaction { sender: STRANGER, value: U256::ZERO, ..second_forgery };
        let outsider_attack = with_last_call(lab, scenario, by_outsider);
        run_ending_like(lab, &outsider_attack, &real)?;

        let forged_ledger = lab.runner.ledger(forged.last());
        let real_ledger = lab.runner.ledger(real.last());
        if forged_ledger != real_ledger || asks_mock_authority(lab, forged.last()) || is_optional(lab, scenario, &real)
        {
            return None;
        }

        let title = "any signature is accepted";
        let loss = "A made-up signature has the same effect as a real one, whoever sends it.".to_owned();
        let remedy = "Check the recovered address.";
        Some(Violated(Proof::new(attack, Law::reverts(), title, loss, remedy)))
    })
}

/// Whether the code accepts an empty signature in this state, and then recovers nothing.
fn is_optional(lab: &mut Lab<'_>, scenario: &Scenario, signed: &Run) -> bool {
    let unsigned = with_last_call(lab, scenario, without_signature(&signed.last().transaction));
    run_ending_like(lab, &unsigned, signed).is_some_and(|run| run.calls.iter().all(|call| call.code != ECRECOVER))
}

/// The first address that `ecrecover` returns in the last call.
fn recovered_signer(run: &Run) -> Option<Address> {
    let recovery = run.calls.iter().find(|call| call.code == ECRECOVER && call.output.len() == 32)?;
    Some(Address::from_slice(&recovery.output[12..]))
}

/// The run of a scenario, if every frame of its last call succeeds and it leaves the same storage as `expected`.
fn run_ending_like(lab: &mut Lab<'_>, scenario: &Scenario, expected: &Run) -> Option<Run> {
    let run = lab.success(scenario, &[])?;
    let has_same_storage = run.end().changes(expected.end()).is_empty();
    let all_succeed = run.calls.iter().all(|call| call.success);
    (has_same_storage && all_succeed).then_some(run)
}

/// Whether the last call compares an address with another nonzero word, hashes it, passes it on or returns it.
fn uses_address(run: &Run, observation: &Observation, address: Address) -> bool {
    let word = U256::from_be_slice(&address[..]);
    let comparisons = observation.comparisons.iter().map(|comparison| (comparison.left, comparison.right));
    let branches = run.branches.iter().map(|branch| (branch.left, branch.right));
    for (left, right) in comparisons.chain(branches) {
        let has_address = left == word || right == word;
        if has_address && !left.is_zero() && !right.is_zero() && left != right {
            return true;
        }
    }
    run.preimages.iter().any(|preimage| has_part(&preimage.bytes, &address[..]))
        || run.calls.iter().any(|call| has_part(&call.input, &address[..]))
        || has_part(&run.last().outcome.output, &address[..])
}
