//! The steps of triage, from a candidate to the most real attack that shows it.

use super::{
    confirmed::{Confirmed, Unproven},
    controls::most_real,
    wrapper,
};
use crate::{shows::shows, shrink::merged_repeats};
use bellwether_oracle::oracle::{OracleSet, Violation};
use bellwether_world::{harness::Harness, input::Sequence};
use std::sync::Arc;

/// The maximum number of times that a sequence is replaced by its proof's better attack. Heuristic.
const MAX_ATTACKS: usize = 4;

/// Confirms a violation without shrinking its sequence. The project may contradict an assumption of the result.
///
/// # Errors
///
/// If the violation does not reproduce, or its oracle rejects it.
pub fn triage(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
) -> Result<Confirmed, Unproven> {
    if wrapper::is_caused_by_wrapper(harness, &violation) {
        return Err(Unproven::SetAside);
    }
    let confirm = |oracles: &mut OracleSet, sequence| best_attack(harness, oracles, sequence, violation);
    let confirmed = most_real(
        confirm(oracles, sequence)?,
        oracles,
        |oracles, sequence| confirm(oracles, sequence).ok(),
        |oracles, sequence| shows(harness, &mut harness.executor(), oracles, sequence, &violation),
    );
    Ok(confirmed.assuming(wrapper::assumption(harness, &violation)))
}

/// Confirms this sequence, or the better attack that its proof has.
fn best_attack(
    harness: &Arc<Harness>,
    oracles: &mut OracleSet,
    sequence: Sequence,
    violation: Violation,
) -> Result<Confirmed, Unproven> {
    let mut confirmed = Confirmed::of(harness, oracles, sequence, violation)?;
    let is_attack = confirmed.proof.attack.is_some();
    for _ in 0..MAX_ATTACKS {
        let better = confirmed.proof.attack.clone().filter(|attack| *attack != confirmed.sequence.transactions);
        let Some(transactions) = better else { break };
        let shown_by = Sequence { transactions, ..confirmed.sequence.clone() };
        // The attack may fail after this sequence's setup.
        let Ok(attacked) = Confirmed::of(harness, oracles, shown_by, violation) else { break };
        confirmed = attacked;
    }
    if confirmed.proof.blame.is_some() {
        // The explanation and the regression assertion apply only to the attack's own sequence.
        let is_own = confirmed.proof.attack.as_ref() == Some(&confirmed.sequence.transactions);
        return if is_own { Ok(confirmed) } else { Err(Unproven::SetAside) };
    }
    // The shrinker does not see the calls that an attack adds.
    let merged = is_attack.then(|| merged_repeats(harness, &confirmed.sequence)).flatten();
    let merged = merged.and_then(|merged| Confirmed::of(harness, oracles, merged, violation).ok());
    Ok(merged.filter(|merged| merged.level() <= confirmed.level()).unwrap_or(confirmed))
}
