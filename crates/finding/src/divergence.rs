//! Describes how an observed value differs between the actual run and the counterfactual replay.

use super::{
    account_layouts::layout_of_slot,
    slots::Slots,
    story::{name, sender},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{FailureKind, Preimage};
use bellwether_oracle::{
    experiment::{Amount, Asset, Divergence, magnitude},
    proof::Counterfactual,
};
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence},
};

/// Describes the first observable that violates the relation and has a value to show.
pub(super) fn describe(harness: &Harness, sequence: &Sequence, proof: &Counterfactual) -> Option<String> {
    let account = |address: Address| sender(&|it| name(harness, it), address);
    let (actual, other) = proof.divergences.iter().find_map(|divergence| match *divergence {
        Divergence::Balance { asset, ref accounts, changes } => {
            let names: Vec<String> = accounts.iter().copied().map(account).collect();
            let [actual, other] = changes.map(|it| change(harness, asset, it));
            Some((format!("The net gain of {} is {actual}", names.join(" and ")), format!("it is {other}")))
        }
        Divergence::Slot { account, slot, words } => {
            let (variable, actual, other) = variable(harness, sequence, &proof.preimages, account, slot, words);
            Some((format!("`{variable}` ends at {actual}"), format!("it is {other}")))
        }
        Divergence::FailedCalls(callee) => Some((
            name(harness, callee).map_or("The call reverts".to_owned(), |it| format!("The call to {it} reverts")),
            "the transaction takes the same path and has the same result".to_owned(),
        )),
        Divergence::Operation(operations) => {
            let [actual, other] = operations.map(|operation| operation.decisive().map(account));
            let subject = if matches!(operations[0], FailureKind::Destroy { .. }) { "recipient" } else { "target" };
            let other = if other == actual { "it is the same".to_owned() } else { format!("it is {}", other?) };
            Some((format!("The {subject} is {}", actual?), other))
        }
        _ => None,
    })?;
    Some(format!("{actual}; {}, {other}.", proof.condition))
}

/// The variable that differs between two words of a slot, and its two values.
pub(super) fn variable(
    harness: &Harness,
    sequence: &Sequence,
    preimages: &[Preimage],
    account: Address,
    slot: U256,
    words: [U256; 2],
) -> (String, String, String) {
    let (name, id) = (|address| name(harness, address), harness.calls.at(account));
    let layout = layout_of_slot(harness, sequence, account, slot, preimages);
    let named = Slots::new(layout.as_deref(), preimages, &name).describe(slot, words[0], words[1]);
    let (variable, first, second) = named.into_iter().next().unwrap_or_default();
    let owner = match id {
        Some(InstanceId::MAIN) => String::new(),
        _ => format!("{}: ", name(account).unwrap_or_else(|| account.to_string())),
    };
    (format!("{owner}{variable}"), first, second)
}

fn change(harness: &Harness, asset: Asset, change: Amount) -> String {
    let sign = if change.is_negative() { "-" } else { "" };
    if change.is_zero() { "0".to_owned() } else { format!("{sign}{}", asset.text(harness, magnitude(change))) }
}
