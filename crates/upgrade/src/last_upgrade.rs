//! Reports a UUPS implementation that has lost its upgrade function, or that the old version refuses (ERC-1822).

use super::{demonstration::Running, report};
use alloy_primitives::U256;
use bellwether_evm::evm::Status;
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{oracle::layout_change, proof::Reason};
use bellwether_source::compile::{Contract, Span};
use bellwether_world::{
    harness::{Action, Harness},
    input::{CallId, InstanceId, Origin, Transaction},
    world::{
        PROXY_SLOTS, World,
        proxied::{UPGRADE_FUNCTIONS, is_allowed},
    },
};
use std::sync::Arc;

/// `since` names the version `before`.
pub(super) fn finding(before: &Contract, after: &Arc<Harness>, since: &str, discovery: Discovery) -> Option<Finding> {
    let contract = after.compiled();
    // A fallback may forward the call to other code.
    if upgrade_function(contract).is_some() || contract.abi.fallback.is_some() {
        return None;
    }
    let lost = upgrade_function(before)?;
    if is_allowed(&after.build, after.contract, None, "missing-public-upgradeto") {
        return None;
    }
    let what = format!("no upgrade can follow the one to {}", contract.name);
    let because = format!(
        "A proxy of {since} is upgraded with `{lost}`, which this version does not have. Keep that function, or if this is \
         meant to be the last version, add `/// @custom:oz-upgrades-unsafe-allow missing-public-upgradeto`."
    );
    Some(at_header(after, what, because, discovery))
}

/// The old version takes only an implementation whose `proxiableUUID` is its own. `before` gives its code.
pub(super) fn refused<'a>(
    old: &Contract,
    before: impl FnOnce() -> Option<&'a Harness>,
    after: &Arc<Harness>,
    since: &str,
    discovery: Discovery,
) -> Option<Finding> {
    let function = upgrade_function(old).filter(|_| old.abi.function("proxiableUUID").is_some())?;
    let own = uuid(after)?;
    if own == Some(PROXY_SLOTS[0]) {
        return None;
    }
    let expected = uuid(before()?)?.filter(|expected| own != Some(*expected))?;
    let name = &after.compiled().name;
    let problem =
        own.map_or("gives no `proxiableUUID()`".to_owned(), |own| format!("gives {own:#x} as its `proxiableUUID()`"));
    let because = format!("{name} {problem}, and `{function}` of {since} expects {expected:#x}. Return that value.");
    Some(at_header(after, format!("a proxy of {since} refuses the upgrade to {name}"), because, discovery))
}

/// What an implementation's `proxiableUUID()` returns, if anything. `None` if it cannot be deployed.
fn uuid(harness: &Harness) -> Option<Option<U256>> {
    let Some(function) = harness.interface().by_signature("proxiableUUID()") else { return Some(None) };
    let implementation = match harness.calls.main().origin {
        Origin::Proxy(implementation) => implementation,
        Origin::Deployed => InstanceId::MAIN,
        _ => return None,
    };
    let Running { mut executor, state, .. } = Running::of(harness)?;
    let at = Some(harness.calls.instance(implementation).address);
    let call =
        Transaction { at, ..Transaction::with_nothing(CallId::main(function.id), World::owner(), &harness.calls) };
    let outcome = executor.execute(&state, &harness.call(Action::Call(&call), state.moment()));
    Some(U256::try_from_be_slice(&outcome.output).filter(|_| outcome.status == Status::Success))
}

/// A location has one finding, and the contract's name alone is that of a deleted variable.
fn at_header(after: &Arc<Harness>, what: String, because: String, discovery: Discovery) -> Finding {
    let contract = after.compiled();
    let header = Span::new(contract.span.start, after.build.name_span(after.contract).end);
    let proof = report::layout_proof().assuming(Reason::UnprovedCorruption.implied());
    report::finding(after, layout_change((contract.source, header)), proof, Words { what, because }, None, discovery)
}

/// The function through which a contract upgrades its proxy (UUPS).
pub(super) fn upgrade_function(contract: &Contract) -> Option<&'static str> {
    let has = |signature: &&str| contract.abi.functions().any(|function| function.signature() == *signature);
    UPGRADE_FUNCTIONS.into_iter().find(has)
}
