//! The words of a finding in a world that was made for a proxy.

use crate::{
    slots::{Slots, number},
    story::{self, format_call},
};
use alloy_primitives::U256;
use bellwether_oracle::proof::{CallResult, Proof, ProxyFault, UnsetEffect};
use bellwether_source::names::is_called_initializer;
use bellwether_syntax::Tree;
use bellwether_world::{
    harness::Harness,
    input::{
        Transaction, Type,
        brief::short,
        encode::decode,
        print::{amount, brief},
    },
    world::proxied::{UnsetCause, UnsetVariable},
};
use std::collections::BTreeSet;

/// The title of a finding, given the one that it would have in a new deployment.
pub(crate) fn title(harness: &Harness, proof: &Proof, last: Option<&Transaction>, plain: String) -> String {
    let Some(proxied) = harness.proxied() else { return plain };
    let when =
        proxied.old.as_ref().map_or("behind a proxy".to_owned(), |old| format!("after an upgrade from {}", old.name));
    let function = last.map_or("", |call| &harness.calls.function(call.call).name);
    match proof.proxy_fault() {
        Some(ProxyFault::Unset { variable, .. }) => format!("`{}` is not set {when}", proxied.unset[*variable].name),
        Some(ProxyFault::Lost { actual: CallResult(None), .. } | ProxyFault::RefusedMigration) => {
            format!("`{function}` reverts {when}")
        }
        Some(ProxyFault::Lost { .. }) => format!("`{function}` returns another value {when}"),
        Some(ProxyFault::OpenReinitializer { .. } | ProxyFault::ReopenedInitializer) => {
            format!("anyone can call `{function}` {when}")
        }
        None => format!("{plain} {when}"),
    }
}

/// Why a finding needs its proxy, and where to fix it.
pub(crate) fn hints(harness: &Harness, proof: &Proof) -> Vec<String> {
    let Some(proxied) = harness.proxied() else { return Vec::new() };
    let mut hints = Vec::new();
    if proof.proxy_fault().is_none() {
        hints.push(match proxied.old {
            Some(_) if harness.is_successors_only_world() => {
                "This version has no initializer, so it runs on its predecessor's storage.".to_owned()
            }
            Some(_) => "It needs the upgrade: the same calls do not show it in a new deployment.".to_owned(),
            None => "It needs the proxy: the same calls do not show it in a direct deployment.".to_owned(),
        });
    }
    let own = harness.build.semantics().definition_of(harness.compiled());
    if let Some(base) = contract_to_fix(harness, proof).filter(|contract| *contract != own) {
        hints.push(format!("A fix in `{}` covers all its heirs.", base.name()));
    }
    hints
}

/// The project's most basic contract that can set an unset variable for all its heirs: it inherits the variable and, if it has to
/// call an initializer, has one of its own. `None` for a finding that is reported at the variable's declaration.
pub(crate) fn contract_to_fix<'a>(harness: &'a Harness, proof: &Proof) -> Option<Tree<'a>> {
    let Some(ProxyFault::Unset { variable, .. }) = proof.proxy_fault() else { return None };
    let UnsetVariable { declaration, cause, .. } = harness.proxied()?.unset.get(*variable)?;
    let build = &harness.build;
    let lacks_call = matches!(cause, UnsetCause::UncalledInitializer(_));
    if !lacks_call && !build.source(declaration.0).foreign {
        return None;
    }
    let semantics = build.semantics();
    let declarer = semantics.around(*declaration).enclosing_contract();
    semantics.view(harness.compiled()).bases.into_iter().rev().find(|base| {
        let inherits_variable = *base != declarer && semantics.with_bases(*base).contains(&declarer);
        inherits_variable && !build.source(base.source()).foreign && (!lacks_call || has_initializer(*base))
    })
}

fn has_initializer(contract: Tree<'_>) -> bool {
    contract.definitions().any(|member| member.as_function().is_some() && is_called_initializer(member.name()))
}

/// What the last call shows of a fault.
pub(crate) fn describe_fault(harness: &Harness, fault: &ProxyFault, call: &Transaction) -> String {
    let (shown, ends) = (format_call(harness, call), |result| ending(harness, call, result));
    match fault {
        ProxyFault::Unset { variable, effect } => {
            let Some(unset) = harness.proxied().map(|proxied| &proxied.unset) else { return String::new() };
            let variable = &unset[*variable];
            let effect = match effect {
                UnsetEffect::Ends { actual, if_set: CallResult(Some(_)) } if variable.is_made_up => {
                    format!("{}, which it would not with the variable set", ends(actual))
                }
                UnsetEffect::Ends { actual, if_set } => {
                    format!("{}; with the variable set, it {}", ends(actual), ends(if_set))
                }
                UnsetEffect::Stores { account, slot, word } => {
                    format!(
                        "leaves another value in {} than it does with the variable set",
                        stored(harness, *account, *slot, *word)
                    )
                }
                UnsetEffect::Pays { account, balance } => {
                    let account = story::sender(&|address| story::name(harness, address), *account);
                    format!(
                        "leaves {account} with {}, and with another amount if the variable is set",
                        short(&amount(*balance))
                    )
                }
            };
            format!("{} So `{shown}` {effect}.{}", cause(variable), also_uncalled(variable, unset))
        }
        ProxyFault::Lost { actual, expected } => format!(
            "`{shown}` {}. It {} without the upgrade, and also if the new version makes all these calls.",
            ends(actual),
            ends(expected)
        ),
        ProxyFault::RefusedMigration => {
            format!("`{shown}` is new, but refuses the storage of an initialized proxy, so the migration cannot run.")
        }
        ProxyFault::ReopenedInitializer => {
            format!(
                "The proxy is initialized and migrated, and yet an attacker's `{shown}` succeeds and changes its storage."
            )
        }
        ProxyFault::OpenReinitializer { script } => {
            let when = match script {
                Some(script) => format!("`{script}` makes the call in a later transaction than the upgrade"),
                None => "If the call is not part of the upgrade".to_owned(),
            };
            let so = if script.is_some() { ", so" } else { "," };
            format!("{when}{so} an attacker can call `{shown}` first, and decides what it stores.")
        }
    }
}

fn cause(variable: &UnsetVariable) -> String {
    match &variable.cause {
        UnsetCause::InitialValue => {
            "Its initial value is stored in the implementation, and not in the proxy.".to_owned()
        }
        UnsetCause::Constructor => "The constructor sets it in the implementation, and not in the proxy.".to_owned(),
        UnsetCause::Initializer(function) => format!("`{function}` sets it, but cannot run on an initialized proxy."),
        UnsetCause::UncalledInitializer(function) => format!("`{function}` sets it, but is never called."),
    }
}

/// The other initializers of bases that are never called. They share one finding.
fn also_uncalled(variable: &UnsetVariable, unset: &[UnsetVariable]) -> String {
    let uncalled = |variable: &UnsetVariable| match &variable.cause {
        UnsetCause::UncalledInitializer(function) => Some(format!("`{function}`")),
        _ => None,
    };
    let Some(own) = uncalled(variable) else { return String::new() };
    let others = BTreeSet::from_iter(unset.iter().filter_map(uncalled).filter(|other| *other != own));
    if others.is_empty() {
        String::new()
    } else {
        format!(" Also never called: {}.", Vec::from_iter(others).join(", "))
    }
}

/// `returns 5`, `succeeds` or `reverts`.
fn ending(harness: &Harness, call: &Transaction, CallResult(output): &CallResult) -> String {
    let (Some(output), outputs) = (output, &harness.calls.function(call.call).outputs) else {
        return "reverts".to_owned();
    };
    if outputs.is_empty() {
        return "succeeds".to_owned();
    }
    let name = |address| story::name(harness, address);
    let show = |(value, ty): (_, &Type)| brief(&value, ty, &name);
    let values = decode(outputs, output).into_iter().zip(outputs.iter().map(|output| &output.ty));
    match Vec::from_iter(values.map(show)) {
        values if values.len() == 1 => format!("returns {}", values[0]),
        values => format!("returns ({})", values.join(", ")),
    }
}

/// The name of a slot that is not derived by a hash, or else whose storage it is in.
fn stored(harness: &Harness, account: alloy_primitives::Address, slot: U256, word: U256) -> String {
    let name = |address| story::name(harness, address);
    let layout = harness.calls.at(account).and_then(|id| harness.calls.instance(id).layout.as_deref());
    match &Slots::new(layout, &[], &name).values(slot, word)[..] {
        [(variable, _)] if slot.bit_len() <= 64 => format!("`{variable}`"),
        _ if slot.bit_len() <= 64 => format!("slot {}", number(slot)),
        _ => format!("the storage of {}", story::sender(&name, account)),
    }
}
