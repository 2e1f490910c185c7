//! Finds the call to production code that makes a test behave differently.

use super::lockstep::{Lockstep, PairedCall};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, CallKind, CallNode};
use bellwether_finding::{Signatures, account_name};

/// Describes a test's first differing call on each build, baseline first: `vault.quote(5) returns 10`.
pub(super) fn differing_call(lockstep: &mut Lockstep<'_>, step: &PairedCall) -> Option<[String; 2]> {
    let [old, new] = lockstep.inner_calls(step);
    let harness = lockstep.harness;
    let scaffolding = [harness.test_address(), CHEATCODE_ADDRESS];
    let same_calls = old.iter().zip(&new).take_while(|(old, new)| (old.code, &old.input) == (new.code, &new.input));
    let mut production =
        same_calls.filter(|(_, new)| !scaffolding.contains(&new.target) && new.kind != CallKind::Create);
    let (old, new) = production.find(|(old, new)| {
        (old.success, &old.output, &old.logs) != (new.success, &new.output, &new.logs) || !writes(old).eq(writes(new))
    })?;

    let names = &|address| account_name(harness, address);
    let signatures = [&lockstep.builds.baseline.build, &harness.build].map(|build| Signatures::of(build));
    let callee = names(new.target).map(|name| name + ".").unwrap_or_default();
    let call = signatures[1].call(&new.input, "", names);
    let outcome = |node: &CallNode| match node.success {
        true => signatures[1]
            .result(&node.input, &node.output, names)
            .map_or("succeeds".to_owned(), |it| format!("returns {it}")),
        false => signatures
            .iter()
            .find_map(|signature| signature.error(&node.output, names))
            .map_or("reverts".to_owned(), |it| format!("reverts with {it}")),
    };
    let [before, mut after] = [old, new].map(outcome);
    if before == after {
        after += match () {
            () if old.output != new.output => ", with other data",
            () if old.logs != new.logs => ", and emits other events",
            () => ", and stores other values",
        };
    }
    Some([before, after].map(|outcome| format!("{callee}{call} {outcome}")))
}

fn writes(node: &CallNode) -> impl Iterator<Item = impl PartialEq> {
    node.storage.iter().filter(|access| access.stored.is_some())
}
