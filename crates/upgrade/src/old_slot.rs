//! Finds a call by which a test sees a layout change without a getter. It needs only the new code: a version with the old layout
//! stores the same value in the old slot, or accesses that slot in place of the new one.

use super::demonstration::{accessed_slots, plain_call, sample_arguments};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Clash, Leaf},
    evm::{Executor, Snapshot},
};
use bellwether_oracle::proof::{OldSlot, SlotUsage};
use bellwether_world::{
    harness::{Action, Harness},
    input::{FunctionKind, Sequence, Setup, Transaction},
    world::{ACTORS, World},
};
use std::collections::BTreeSet;

/// The most nested mappings whose keys are guessed. Heuristic.
const MAX_KEYS: usize = 3;

/// The start of the setup, or one call after it.
struct CheckedState {
    sequence: Sequence,
    after: Snapshot,
    accessed: BTreeSet<U256>,
}

/// A variable's slot in the old layout, and the slot that the new code uses.
struct Move<'a> {
    clash: &'a Clash,
    old: U256,
    new: U256,
}

struct Search<'a> {
    harness: &'a Harness,
    executor: Executor,
    main: Address,
    /// The state after the setup.
    start: Snapshot,
}

/// `kept` pairs the old and the new place of each variable, and `clashes` each old variable with the one that took its place.
pub(super) fn find(harness: &Harness, kept: &[Clash], clashes: &[Clash]) -> Option<OldSlot> {
    let (mut executor, mut states) = (harness.executor(), Vec::new());
    let start = harness.set_up(&mut executor, &harness.setup, |step| states.push(step.after.clone())).1?;
    let mut search = Search { harness, executor, main: harness.calls.main().address, start };
    // A test cannot end in a `setUp()` that it inherits.
    let steps = states.into_iter().enumerate().filter(|_| harness.suite().is_none()).filter_map(|(at, after)| {
        let setup = Setup::new(harness.setup.steps().get(..=at)?.to_vec())?;
        Some(CheckedState { sequence: Sequence { setup, transactions: Vec::new() }, after, accessed: BTreeSet::new() })
    });
    let runs = Vec::from_iter(steps.chain(search.calls()));
    let [moves, takeovers] = [kept, clashes].map(|all| Vec::from_iter(all.iter().flat_map(Move::all)));
    let pairs = |moves| runs.iter().flat_map(move |run| <[Move<'_>]>::iter(moves).map(move |it| (run, it)));
    let stores = pairs(&moves).find_map(|(run, it)| Some((run, it, search.stores(run, it)?)));
    let accesses = || {
        let (run, it) =
            pairs(&moves).find(|(run, it)| run.accessed.contains(&it.new) && !run.accessed.contains(&it.old))?;
        Some((run, it, SlotUsage::Accesses))
    };
    let avoids = || {
        let (run, it) = pairs(&takeovers).find(|(run, it)| {
            let Clash { before, after } = it.clash;
            let may_be_packed = before.mask().count_ones() + after.mask().count_ones() <= 256;
            let uses_old = |own: &Move<'_>| own.clash.before == *before && run.accessed.contains(&own.new);
            run.accessed.contains(&it.old) && !may_be_packed && !moves.iter().any(uses_old)
        })?;
        Some((run, it, SlotUsage::Avoids))
    };
    let (run, Move { clash: Clash { before, .. }, old, new }, expected) = stores.or_else(accesses).or_else(avoids)?;
    Some(OldSlot {
        variable: before.name.clone(),
        sequence: run.sequence.clone(),
        slot: *old,
        mask: before.mask(),
        used: *new,
        has_keys: before.keys().next().is_some(),
        expected,
    })
}

impl<'a> Move<'a> {
    /// One for each list of the keys that the sample calls may use.
    fn all(clash: &'a Clash) -> impl Iterator<Item = Self> {
        let [alice, owner] = [ACTORS[1].address, World::owner()].map(|it| U256::from_be_slice(it.as_slice()));
        let lists = clash.before.keys().take(MAX_KEYS).fold(vec![Vec::new()], |lists, _| {
            let longer =
                |list: &Vec<U256>| [alice, owner, U256::ONE, U256::ZERO].map(|key| [&list[..], &[key]].concat());
            lists.iter().flat_map(longer).collect()
        });
        lists.into_iter().filter_map(move |keys| {
            Some(Self { clash, old: clash.before.slot(&keys)?.0, new: clash.after.slot(&keys)?.0 })
        })
    }
}

impl Search<'_> {
    /// Each function as the deployer and as a user.
    fn calls(&mut self) -> Vec<CheckedState> {
        let mut runs = Vec::new();
        for function in
            self.harness.interface().functions.iter().filter(|function| function.kind == FunctionKind::Function)
        {
            for sender in [World::owner(), ACTORS[1].address] {
                let call = Transaction { sender, ..plain_call(function, sample_arguments(function)) };
                let after = self.run(&self.start.clone(), &call);
                let accessed = accessed_slots(&self.executor, self.main).collect();
                let sequence = Sequence { setup: self.harness.setup.clone(), transactions: vec![call] };
                runs.push(CheckedState { sequence, after, accessed });
            }
        }
        runs
    }

    fn run(&mut self, state: &Snapshot, call: &Transaction) -> Snapshot {
        self.executor.execute(state, &self.harness.call(Action::Call(call), state.moment()));
        self.executor.after().clone()
    }

    /// The value that a run leaves in a variable, if its old place then holds another.
    fn stores(
        &mut self,
        run: &CheckedState,
        Move { clash: Clash { before, after }, old, new }: &Move<'_>,
    ) -> Option<SlotUsage> {
        let main = self.main;
        let read = |state: &Snapshot, slot: &U256, leaf: &Leaf| {
            (state.slot(main, *slot) & leaf.mask()) >> leaf.mask().trailing_zeros()
        };
        let value = Some(read(&run.after, new, after)).filter(|it| !it.is_zero())?;
        let stores = |stale| SlotUsage::Stores { value, is_address: before.is_address(), stale };
        if read(&run.after, old, before) != value {
            return (value.bit_len() <= before.mask().count_ones()).then_some(stores(U256::ZERO));
        }
        // A setter of a narrowed variable no longer clears its upper bits.
        let stale = Some(before.mask() & !after.mask()).filter(|it| old == new && !it.is_zero())?;
        let full = self.start.with_slot(main, *old, self.start.slot(main, *old) | before.mask());
        (read(&self.run(&full, run.sequence.transactions.last()?), new, after) == value).then_some(stores(stale))
    }
}
