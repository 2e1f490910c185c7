//! Signatures: one approval takes effect twice, or for values that it does not cover. Two calls carry the same approval exactly if
//! they pass the same digest to `ecrecover`, however the signature is encoded.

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
        signatures::{forgeries, invalid},
    },
    experiment::{Intervention::Replace, Law, Run, Scenario, magnitude},
    witness::{Checked::Violated, Witness},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_evm::evm::{
    Edge,
    signatures::{ECRECOVER, SIGNERS},
};
use bellwether_world::{
    input::{Field, Transaction, Type, packed::has_part},
    world::{STRANGER, users},
};

/// The maximum number of arguments that are changed under one signature. Heuristic.
const MAX_ARGUMENTS: usize = 12;
/// The length of a digest, `v`, `r` and `s`. Other calls reach the precompile when address 1 is passed as a token or a recipient.
const ECRECOVER_INPUT: usize = 128;

/// A run whose last call is signed and has an effect.
pub(crate) struct SignedRun {
    run: Run,
    /// Each signer with its digest.
    approvals: Vec<(Address, B256)>,
}

impl SignedRun {
    fn of(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Self> {
        let run = lab.success(scenario, &[]).filter(|run| has_effect(run.last()))?;
        let approvals = Vec::from_iter(
            lab.runner.executor.signatures().iter().map(|signature| (signature.signer.address, signature.digest)),
        );
        (!approvals.is_empty()).then_some(Self { run, approvals })
    }

    /// Runs a signed scenario; `None` if the last call also works without a valid signature.
    pub(crate) fn needed(lab: &mut Lab<'_>, scenario: &Scenario) -> Option<Self> {
        let unsigned = Replace(scenario.last(), vec![invalid(&lab.harness.calls, scenario.calls.last()?)]);
        lab.success(scenario, &[unsigned]).is_none_or(|it| !has_effect(it.last())).then(|| Self::of(lab, scenario))?
    }

    /// The changes to the signer's own entries, such as an allowance or a delegate.
    pub(crate) fn grants(&self) -> Vec<(Address, U256, U256, U256)> {
        let (Self { run, approvals }, mut changes) = (self, self.run.last().before.changes(self.run.end()));
        let is_own = |slot: &U256| is_keyed_by(approvals[0].0, *slot, &run.preimages);
        let outer = |slot: &U256| {
            Some(U256::from_be_bytes(
                *run.preimages.iter().find(|preimage| B256::from(*slot) == preimage.hash)?.bytes.last_chunk::<32>()?,
            ))
        };
        changes.retain(|change| std::iter::successors(Some(change.1), outer).any(|successor| is_own(&successor)));
        changes
    }

    /// Describes the call's payout or grant. `None` if its sender pays: an allowlist entry or a partly filled order is
    /// used many times.
    fn payout(&self, lab: &mut Lab<'_>) -> Option<String> {
        let ledger = Some(lab.runner.ledger(self.run.last()))
            .filter(|it| !it.has_loss(&[self.run.last().transaction.sender]))?;
        let Some((asset, account, change)) = ledger.entries().min_by_key(|entry| entry.2) else {
            return (!self.grants().is_empty()).then(|| format!("the call acts for {}", lab.name(self.approvals[0].0)));
        };
        let verb = if change.is_negative() { "loses" } else { "is minted" };
        Some(format!("{} {verb} {}", lab.name(account), asset.text(lab.harness, magnitude(change))))
    }
}

/// Signature replay: the last call reuses the approval of an earlier call of the same function.
pub(crate) fn twice(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let Some(second) = SignedRun::of(lab, scenario) else {
            let (last, earlier) = scenario.calls.split_last()?;
            return HELD.filter(|_| earlier.iter().any(|it| it.call == last.call));
        };
        let (last, earlier) = second.run.records.split_last()?;
        let from = earlier.iter().rposition(|it| {
            (it.transaction.call, it.transaction.sender) == (last.transaction.call, last.transaction.sender)
                && SignedRun::of(lab, &it.scenario()).is_some_and(|it| it.approvals == second.approvals)
        })?;
        let remedy = match earlier[from].transaction.arguments == last.transaction.arguments {
            true => "Sign a nonce, and mark it as used.",
            false => "Mark the digest or a signed nonce as used, and not the signature: that has several encodings.",
        };
        let exploit = |loss| {
            Witness::new(scenario.clone(), Law::reverts(), "a signature can be used twice", loss, remedy).starting(from)
        };
        Some(Violated(match second.payout(lab) {
            Some(payout) => exploit(format!("With the same signature, {payout} again.")),
            None => exploit("The second call changes the state again.".to_owned())
                .lowered("the second call gives no asset away"),
        }))
    })
}

/// An unsigned argument: changing it under the same approval changes the payout or grant, or moves a deadline.
pub(crate) fn uncovered(lab: &mut Lab<'_>, scenario: &Scenario, first: &SignedRun) -> Judgement {
    judged(lab, |lab| {
        let (table, call) = (&lab.harness.calls, scenario.calls.last()?);
        let (function, payout) = (table.function(call.call), first.payout(lab)?);
        // The account that the signature names may choose the unsigned arguments.
        let rival = users().find(|user| *user != call.sender && !call.names(*user, table))?;
        let mut rerun = |changed| {
            let other = SignedRun::of(lab, &lab.vary(scenario, &[Replace(scenario.last(), vec![changed])]))?;
            (other.approvals == first.approvals).then(|| (lab.runner.ledger(other.run.last()).clone(), other.grants()))
        };
        let (original, is_open) =
            (rerun(call.clone())?, rerun(Transaction { sender: rival, ..call.clone() }).is_some());
        let now = U256::from(first.run.end().moment().timestamp);
        let (words, branches) = (call.words(table), &first.run.branches);
        let unsigned = words.iter().take(MAX_ARGUMENTS).find(|(field, word)| {
            // The named account may ask for less than a signed maximum.
            let is_maximum = |(other, most): &(Field, U256)| {
                let mut accepts_more_in = |field: &Field| {
                    with_word(table, call, field, most.saturating_add(U256::ONE)).and_then(&mut rerun).is_some()
                };
                other != field
                    && matches!(other.leaf(function), Some(Type::Uint(9..)))
                    && word <= most
                    && branches.iter().any(|branch| {
                        [[branch.left, branch.right], [branch.right, branch.left]].contains(&[*word, *most])
                    })
                    && !accepts_more_in(field)
                    && !accepts_more_in(other)
            };
            if !is_open && words.iter().take(MAX_ARGUMENTS).any(is_maximum) {
                return false;
            }
            let mut with = |other| rerun(with_word(table, call, field, other)?);
            let other = match field.leaf(function) {
                Some(Type::Uint(9..)) => word.saturating_add(*word),
                Some(Type::Address) if is_open => rival.into_word().into(),
                Some(Type::Bool) if is_open => *word ^ U256::ONE,
                _ => return false,
            };
            with(other).is_some_and(|it| {
                it != original
                    || is_open && with(now + U256::ONE).is_some() && with(now.saturating_sub(U256::ONE)).is_none()
            })
        });
        let Some((field, _)) = unsigned else { return HELD };
        let Field::Argument { index, .. } = field else { return None };
        let loss = format!(
            "Here {payout}, and the same signature is valid for another `{}`.",
            function.inputs[usize::from(*index)].name
        );
        Some(Violated(Witness::new(
            scenario.clone(),
            Law::reverts(),
            "an argument is not signed",
            loss,
            "Include it in the digest.",
        )))
    })
}

/// The digest does not include the contract's address. A domain separator computed at deployment is assumed to include
/// it.
pub(crate) fn unbound(lab: &mut Lab<'_>, scenario: &Scenario, signed: &SignedRun) -> Judgement {
    judged(lab, |lab| {
        let (run, contract) = (&signed.run, callee(&lab.harness.calls, scenario.calls.last()?));
        let mut parts = vec![run.preimages.iter().find(|preimage| preimage.hash == signed.approvals[0].1)?];
        for preimage in run.preimages.iter().rev() {
            if parts.iter().any(|part| has_part(&part.bytes, &preimage.hash[..])) {
                parts.push(preimage);
            }
        }
        let mut domains = parts.iter().filter_map(|part| part.bytes.strip_prefix(b"\x19\x01")?.get(..32));
        let verifiers = Vec::from_iter(
            run.calls.iter().filter(|call| call.code == ECRECOVER).map(|call| call.caller).chain([contract]),
        );
        let is_bound = domains.any(|domain| parts.iter().all(|part| part.hash[..] != *domain))
            || parts.iter().any(|part| verifiers.iter().any(|verifier| has_part(&part.bytes, &verifier[..])));
        let payout = signed.payout(lab)?;
        if is_bound {
            return HELD;
        }
        let loss = format!("On each instance that trusts this signer, {payout}.");
        let remedy = "Include `address(this)` and `block.chainid` in the digest.";
        Some(Violated(
            Witness::new(scenario.clone(), Law::reverts(), "a signature is valid on other instances", loss, remedy)
                .lowered("it needs a second deployment"),
        ))
    })
}

/// An invalid signature is accepted as signed by the zero address.
pub(crate) fn zero_signer(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let (table, signer) = (&lab.harness.calls, SIGNERS[0].address);
        let mut invalid = invalid(table, scenario.calls.last()?);
        invalid.put_in_place(signer, Address::ZERO, table);
        let attack = lab.vary(scenario, &[Replace(scenario.last(), vec![invalid.clone()])]);
        let Some(run) = lab.success(&attack, &[]).filter(|run| has_effect(run.last())) else { return HELD };
        run.calls
            .iter()
            .find(|node| node.code == ECRECOVER && node.input.len() == ECRECOVER_INPUT && node.output.is_empty())?;
        let function = table.function(invalid.call);
        invalid.replace_words(table, |field, word| {
            (word.is_zero() && field.leaf(function) == Some(&Type::Address)).then(|| signer.into_word().into())
        });
        let named = lab
            .runner
            .run(&lab.vary(scenario, &[Replace(scenario.last(), vec![invalid])]))
            .filter(|it| !it.succeeded())?;
        let (check, _) = run.branches.iter().zip(&named.branches).find(|(a, b)| Edge::of(a) != Edge::of(b))?;
        let loss = "`ecrecover` returns zero for it, so anyone can act as the zero address and take what that holds."
            .to_owned();
        (check.left.is_zero() && check.right.is_zero()).then(|| {
            Violated(Witness::new(
                attack,
                Law::reverts(),
                "an invalid signature is accepted",
                loss,
                "Reject a recovered address of zero.",
            ))
        })
    })
}

/// A forged signature has the effect of a real one, for every sender. Either the recovered address is unused, or the
/// run takes another path and still ends in the same state. An optional signature does neither.
pub(crate) fn any_signer(lab: &mut Lab<'_>, scenario: &Scenario) -> Judgement {
    judged(lab, |lab| {
        let real = lab.success(scenario, &[]).filter(|it| has_effect(it.last()) && it.last().transaction.is_plain())?;
        let signer_of = |run: &Run| {
            let mut recoveries = run.calls.iter().filter(|call| call.code == ECRECOVER && call.output.len() == 32);
            recoveries.next().map(|it| Address::from_slice(&it.output[12..]))
        };
        let [forged, other] = signer_of(&real).map(|_| forgeries(&lab.harness.calls, &real))?;
        let attack = lab.vary(scenario, &[Replace(scenario.last(), vec![forged])]);
        let is_same = |it: &Run| it.end().changes(real.end()).is_empty() && it.calls.iter().all(|call| call.success);
        let Some(run) = lab.success(&attack, &[]).filter(is_same) else { return HELD };
        let (signer, outcome) = (signer_of(&run)?, &run.last().outcome);
        let word = U256::from_be_slice(&signer[..]);
        let compared =
            lab.runner.executor.observation().comparisons.iter().map(|comparison| [comparison.left, comparison.right]);
        let mut compared = compared.chain(run.branches.iter().map(|branch| [branch.left, branch.right]));
        let data = run
            .preimages
            .iter()
            .map(|preimage| &preimage.bytes[..])
            .chain(run.calls.iter().map(|call| &call.input[..]));
        let is_used = compared.any(|it| it.contains(&word) && !it.contains(&U256::ZERO) && it[0] != it[1])
            || data.chain([&outcome.output[..]]).any(|it| has_part(it, &signer[..]));
        let takes_other_path = run.branches.iter().map(Edge::of).ne(real.branches.iter().map(Edge::of));
        if is_used && !takes_other_path {
            return None;
        }

        let by_outsider = Transaction { sender: STRANGER, value: U256::ZERO, ..other.clone() };
        let mut instead = |call| lab.success(scenario, &[Replace(scenario.last(), vec![call])]).filter(is_same);
        instead(other).filter(|it| [it, &real].iter().all(|it| it.last().outcome.logs == outcome.logs))?;
        instead(by_outsider)?;
        let is_real =
            lab.runner.ledger(run.last()) == lab.runner.ledger(real.last()) && !asks_mock_authority(lab, run.last());
        let loss = "A made-up signature has the same effect as a real one, whoever sends it.".to_owned();
        let witness =
            Witness::new(attack, Law::reverts(), "any signature is accepted", loss, "Check the recovered address.");
        is_real.then_some(Violated(witness))
    })
}
