//! Guesses where the instances in a stored sequence's arguments are now. Addresses follow the deployer's nonce, so one
//! more instance moves all later ones. A guess counts only if it reproduces the finding.

use alloy_primitives::Address;
use bellwether_world::{harness::Harness, input::Sequence, world::World};
use std::collections::{BTreeMap, BTreeSet};

/// The nonces that are recognised in addresses. Heuristic.
const NONCES: u64 = 128;
/// The most guesses of each kind. Heuristic.
const MAX_GUESSES: usize = 24;

/// Old and new addresses.
type Moves = BTreeMap<Address, Address>;

/// The sequence with other addresses for the instances that it refers to.
pub(super) fn guesses(harness: &Harness, sequence: &Sequence) -> Vec<Sequence> {
    let (calls, is_planned) = (&harness.calls, !harness.has_fixed_setup());
    let (deployer, mut present) = match is_planned {
        true => (
            World::owner(),
            Vec::from_iter(sequence.setup.deployments().map(|deployment| calls.instance(deployment.instance).address)),
        ),
        false => (harness.test_address(), calls.deployed().map(|(_, it)| it.address).collect()),
    };
    // Nonce 0 is the main instance of a planned world, which never moves.
    let by_nonce = Vec::from_iter((1..NONCES).map(|nonce| deployer.create(nonce)));
    present.retain(|address| by_nonce.contains(address));
    let mut used = BTreeSet::new();
    sequence.with_addresses(|address| used.extend(by_nonce.iter().position(|it| it == address)));

    let shifted = |first: usize, shift: isize| {
        let moved = |at: &usize| Some((by_nonce[*at], *by_nonce.get(at.checked_add_signed(shift)?)?));
        used.range(first..).map(moved).collect::<Option<Moves>>().filter(|it| present.contains(&it[&by_nonce[first]]))
    };
    let shifts =
        (1..NONCES as isize).flat_map(|by| [by, -by]).flat_map(|shift| used.iter().map(move |first| (*first, shift)));
    let mut all = Vec::from_iter(shifts.filter_map(|(first, shift)| shifted(first, shift)).take(MAX_GUESSES));
    if is_planned {
        all.extend(assignments(used.iter().map(|at| by_nonce[*at]), &present));
    }
    let mut seen = BTreeSet::from([Moves::new()]);
    all.retain_mut(|moves| {
        moves.retain(|from, to| from != to);
        seen.insert(moves.clone())
    });
    all.iter().map(|moves| sequence.with_addresses(|it| *it = *moves.get(it).unwrap_or(it))).collect()
}

/// Ways to give each address an instance of its own, those with the fewest changes first.
fn assignments(used: impl Iterator<Item = Address>, present: &[Address]) -> Vec<Moves> {
    used.fold(vec![Moves::new()], |partial, from| {
        let mut longer = Vec::new();
        for moves in partial {
            let choices = BTreeSet::from_iter(present.iter().copied().chain([from]));
            let free = choices.into_iter().filter(|to| moves.values().all(|taken| taken != to));
            longer.extend(free.map(|to| Moves::from_iter(moves.clone().into_iter().chain([(from, to)]))));
        }
        longer.sort_by_key(|moves| moves.iter().filter(|(from, to)| from != to || !present.contains(to)).count());
        longer.truncate(MAX_GUESSES);
        longer
    })
}
