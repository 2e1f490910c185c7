//! Summarises a state diff by account, as text or JSON.

use super::{
    accesses::recorded,
    labels::{Label, Labels},
};
use crate::code::Layout;
use crate::evm::cheatcodes::{
    arguments::Arguments,
    cheatcode::{Answer, CheatCall},
    contracts,
    error::CheatError,
    returns,
};
use crate::{code::Stage, evm::cheatcode_state::AccessKind};
use alloy_primitives::{Address, B256, U256};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The changes to one account. Pairs are the first and the last value.
#[derive(Default)]
struct Changes {
    label: Option<String>,
    contract: Option<String>,
    balance: Option<[U256; 2]>,
    nonce: Option<[u64; 2]>,
    slots: BTreeMap<U256, [U256; 2]>,
    slot_labels: BTreeMap<U256, Label>,
}

fn changes(call: &CheatCall<'_>) -> Result<BTreeMap<Address, Changes>, CheatError> {
    let mut accounts: BTreeMap<Address, Changes> = BTreeMap::new();
    for access in recorded(call)? {
        if access.balance[0] != access.balance[1] {
            accounts.entry(access.account).or_default().balance.get_or_insert(access.balance)[1] = access.balance[1];
        }
        if access.nonce[0] != access.nonce[1] {
            accounts.entry(access.account).or_default().nonce.get_or_insert(access.nonce)[1] = access.nonce[1];
        }
        for write in access.storage.iter().filter(|slot| slot.is_write && !slot.reverted) {
            accounts.entry(write.account).or_default().slots.entry(write.slot).or_insert(write.values)[1] =
                write.values[1];
        }
    }
    let state = call.cheats.state();
    for (&account, changes) in &mut accounts {
        changes.label = state.labels.get(&account).cloned();
        // Init code tells apart contracts that differ only in their constructors.
        let creation = recorded(call)?.iter().rfind(|it| it.kind == AccessKind::Create && it.account == account);
        let created = creation.and_then(|creation| contracts::with_code(call, &creation.data, Stage::Creation));
        let Some((file, contract)) = created.or_else(|| contracts::deployed_at(call, account)) else { continue };
        changes.contract = Some(format!("{file}:{}", contract.name));
        if let Some(layout) = &contract.storage {
            let layout = &Layout::of_solc(layout);
            let labels = Labels { account, layout, mappings: state.mappings.as_deref(), changes: &changes.slots };
            changes.slot_labels = changes.slots.keys().filter_map(|slot| Some((*slot, labels.of(*slot)?))).collect();
        }
    }
    Ok(accounts)
}

pub(super) fn text(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let mut text = String::new();
    for (account, changes) in changes(call)? {
        text += &format!("{account}\n");
        text.extend(changes.label.map(|label| format!("label: {label}\n")));
        text.extend(changes.contract.map(|contract| format!("contract: {contract}\n")));
        for (name, values) in [("balance", changes.balance), ("nonce", changes.nonce.map(|it| it.map(U256::from)))] {
            text.extend(
                values.filter(|[old, new]| old != new).map(|[old, new]| format!("- {name} diff: {old} → {new}\n")),
            );
        }
        if !changes.slots.is_empty() {
            text += "- state diff:\n";
        }
        for (slot, words) in changes.slots {
            let label = changes.slot_labels.get(&slot);
            let name = label.map(|label| format!(" ({}, {})", label.name, label.held)).unwrap_or_default();
            let [old, new] = label.and_then(|label| label.decoded.clone()).unwrap_or_else(|| words.map(in_hex));
            text += &format!("@ {}{name}: {old} → {new}\n", in_hex(slot));
        }
        text.push('\n');
    }
    Ok(returns::text(&text))
}

pub(super) fn json(call: &mut CheatCall<'_>, _: Arguments<'_>) -> Answer {
    let accounts = changes(call)?.into_iter().map(|(account, changes)| {
        let slots = changes.slots.iter().map(|(slot, words)| {
            let change = pair(words.map(in_hex));
            (
                in_hex(*slot),
                changes.slot_labels.get(slot).into_iter().fold(change, |change, label| labelled(change, label, *slot)),
            )
        });
        let changes = json!({
            "label": changes.label,
            "contract": changes.contract,
            "balanceDiff": changes.balance.map(pair),
            "nonceDiff": changes.nonce.map(pair),
            "stateDiff": Value::from_iter(slots),
        });
        (format!("{account:#x}"), changes)
    });
    Ok(returns::text(&Value::from_iter(accounts).to_string()))
}

fn in_hex(word: U256) -> String {
    B256::from(word).to_string()
}

fn pair<T: serde::Serialize>([old, new]: [T; 2]) -> Value {
    json!({ "previousValue": old, "newValue": new })
}

fn labelled(mut object: Value, label: &Label, slot: U256) -> Value {
    object["label"] = json!(label.name);
    object["type"] = json!(label.declared);
    object["offset"] = json!(label.offset);
    object["slot"] = json!(slot.to_string());
    if !label.members.is_empty() {
        object["members"] = label.members.iter().map(|member| labelled(json!({}), member, slot)).collect();
    }
    if let Some(values) = &label.decoded {
        object["decoded"] = pair(values.each_ref());
    }
    match &label.keys[..] {
        [] => {}
        [key] => object["key"] = json!(key),
        keys => object["keys"] = json!(keys),
    }
    object
}
