//! What a finding assumes in a world that was made for a proxy.

use bellwether_evm::evm::SlotAccess;
use bellwether_oracle::proof::{Assumption, BaseRevision, Proof, Reason};
use bellwether_world::harness::{Harness, ProxyWorld};

/// Adds what a proof needs of its proxy. `reads` are the slots that its last call read.
pub(super) fn qualify(harness: &Harness, proof: &mut Proof, reads: &[SlotAccess]) {
    let Some(proxied) = harness.proxied() else { return };
    if proof.proxy_fault().is_none() {
        let mut read = proxied.unset.iter().filter(|variable| variable.is_among(reads, harness.calls.main().address));
        if let Some(setter) = read.find_map(|variable| variable.setter.clone()) {
            proof.assume(Assumption::upgrade_may_call(&setter));
        }
        if let Some(function) = guessed_migration(harness) {
            proof.assume(
                Reason::UnconfirmedUpgrade
                    .as_in(format!("the arguments of `{function}` are guessed, so add that call to `[world]`")),
            );
        }
    }
    let Some(old) = &proxied.old else { return };
    if proxied.world == ProxyWorld::FromBase {
        proof.base = Some(BaseRevision::of(old.is_deployed));
    }
    if old.is_paired_by_name {
        proof.assume(Assumption::paired_by_name());
    }
}

/// The first function of the migration whose arguments may differ from the project's.
fn guessed_migration(harness: &Harness) -> Option<&str> {
    Some(&harness.calls.function(*harness.calls.proxy_rules()?.upgrade.as_ref()?.guessed.first()?).name)
}
