//! Tells a variable that only got a new name from one that got a new purpose, and so starts with another's data.

use super::{
    demonstration::{Part, Returned, Running, Upgrade, Word, accessed_slots, plain_call, sample_arguments},
    moved::marker,
};
use alloy_primitives::U256;
use bellwether_evm::{code::Clash, evm::Status};
use bellwether_oracle::proof::{Assumption, Reason};
use bellwether_source::compile::SourceRange;
use bellwether_syntax::Tree;
use bellwether_world::{
    harness::Harness,
    input::{FunctionKind, Transaction},
    world::is_initializer,
};
use std::collections::BTreeSet;

/// Why a renamed variable still means what it did. `parts` pairs its parts under the old and the new name.
pub(super) fn why_harmless(upgrade: &mut Upgrade<'_>, parts: &[Clash]) -> Option<Assumption> {
    let declaration = parts.first()?.after.declaration?;
    if is_retired(upgrade.after.harness, declaration) {
        return Some(Reason::HarmlessLayoutChange.as_in("no function but an initializer uses it"));
    }
    let getter = parts.iter().find_map(|part| shared_getter(upgrade, part))?;
    Some(Reason::HarmlessLayoutChange.as_in(format!("{getter} returns it in both versions")))
}

/// A view that both versions have, and that answers alike with and without a value in the variable.
fn shared_getter(upgrade: &mut Upgrade<'_>, part: &Clash) -> Option<String> {
    let word = Word::of(&part.before, part.before.mask()).filter(|_| upgrade.has_old_code)?;
    let rest = upgrade.before.stored(&word) & !word.mask;
    let values = [rest | marker(&part.before) << word.mask.trailing_zeros(), rest];
    let old = upgrade.before.harness;
    let views =
        old.interface().functions.iter().filter(|it| it.kind == FunctionKind::Function && !it.can_change_state());
    for view in views {
        let old_call = plain_call(view, sample_arguments(view));
        let Some(call) = upgrade.after.same(&old_call, old) else { continue };
        let was = results(&mut upgrade.before, &old_call, &word, values);
        if was[0].status != Status::Success || was[0] == was[1] {
            continue;
        }
        if results(&mut upgrade.after, &call, &word, values) == was {
            return Some(upgrade.after.format_call(&call));
        }
        // The new version may return the variable only while a new one is set, such as the time of a pending change.
        for slot in newly_read_slots(upgrade) {
            let state = upgrade.after.state.with_slot(upgrade.after.main(), slot, U256::MAX);
            if results(&mut Running::at(upgrade.after.harness, state), &call, &word, values) == was {
                return Some(upgrade.after.format_call(&call));
            }
        }
    }
    None
}

/// The result of a call while each of two values is stored.
fn results(running: &mut Running<'_>, call: &Transaction, word: &Word, values: [U256; 2]) -> [Returned; 2] {
    values.map(|value| Part::WHOLE.of(&running.call_with(call, word, value)))
}

/// The slots that the last call of the new version read, and that of the old version did not.
fn newly_read_slots(upgrade: &Upgrade<'_>) -> BTreeSet<U256> {
    let [old, new] = [&upgrade.before, &upgrade.after]
        .map(|running| BTreeSet::from_iter(accessed_slots(&running.executor, running.main())));
    &new - &old
}

/// Whether no function but an initializer uses a variable. A value that an initializer sets for a getter is in use.
fn is_retired(harness: &Harness, declaration: SourceRange) -> bool {
    let semantics = harness.build.semantics();
    let Some(variable) = semantics.around(declaration).ancestors().find(|node| node.as_variable().is_some()) else {
        return false;
    };
    let initializes = |entry: &Tree<'_>| {
        let mut named = harness.interface().functions.iter().filter(|function| function.name == entry.name());
        named.any(|function| is_initializer(&harness.build, Some(harness.contract), function))
    };
    let is_entry =
        |member: &Tree<'_>| member.as_function().is_some_and(|it| !it.is_constructor()) && member.is_public();
    let view = semantics.view(harness.compiled());
    let entries = view.members().filter(is_entry).filter(|entry| variable.is_public() || !initializes(entry));
    variable.as_variable().is_some_and(|it| it.is_state())
        && view.reachable(entries).into_iter().all(|function| !semantics.uses_variable(function, variable))
}
