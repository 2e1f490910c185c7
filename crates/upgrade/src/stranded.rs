//! Reports stored values that the new version cannot use: those that its getters lose, and offsets into the old code.

use super::{demonstration::Upgrade, getters::Loss, report};
use bellwether_evm::code::Leaf;
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{oracle::layout_change, proof::Reason};
use bellwether_world::{harness::Harness, world::proxied::is_allowed};
use std::sync::Arc;

/// The most further getters that a finding names. Heuristic.
const MAX_OTHERS: usize = 6;

/// One finding for all losses of a contract, since the deleted variables have no place in its code. `since` names the old version.
pub(super) fn losses(
    mut losses: Vec<Loss>,
    after: &Arc<Harness>,
    since: &str,
    discovery: Discovery,
) -> Option<Finding> {
    // A lost address is often a role, without which nothing can be repaired.
    losses.sort_by_key(|loss| (loss.migration.is_some(), !loss.leaf.is_address()));
    let mut losses = losses.into_iter();
    let Loss { leaf, proof: shown, getter, migration } = losses.next()?;
    let what = format!("{getter} no longer returns what `{}` stored", leaf.name);
    let mut because = format!("Run on what {since} stored, {}.", shown.description);
    let others = Vec::from_iter(losses.take(MAX_OTHERS).map(|loss| loss.getter));
    if !others.is_empty() {
        because += &format!(" Also lost: {}.", others.join(", "));
    }
    because += " Keep the old variables, or copy their values in a reinitializer that the upgrade calls.";
    let name = (after.compiled().source, after.build.name_span(after.contract));
    let may_move = |function| {
        Reason::UnprovedCorruption.as_in(format!("`{function}` may move the value, if the upgrade calls it"))
    };
    let proof = report::layout_proof().assuming(migration.map(may_move));
    Some(report::finding(after, layout_change(name), proof, Words { what, because }, Some(shown), discovery))
}

/// The finding on a stored internal function whose code has moved.
pub(super) fn pointer(
    pointer: &Leaf,
    upgrade: &mut Upgrade<'_>,
    after: &Arc<Harness>,
    since: &str,
    discovery: Discovery,
) -> Option<Finding> {
    let declaration = pointer.declaration?;
    if is_allowed(&after.build, after.contract, Some(declaration), "internal-function-storage") {
        return None;
    }
    let shown = upgrade.stale_pointer(pointer)?.proof;
    let effect = match &shown {
        Some(shown) => format!("Run on what {since} stored, {}.", shown.description),
        None => format!("The setup of {since} stores another offset than this version's."),
    };
    let proof = report::layout_proof().assuming(shown.is_none().then(|| Reason::UnprovedCorruption.implied()));
    let what = format!("`{}` points into the old code after an upgrade", pointer.name);
    let because = format!("{effect} An internal function is stored as an offset into the code. Store an enum instead.");
    Some(report::finding(after, layout_change(declaration), proof, Words { what, because }, shown, discovery))
}
