//! [`Clues`] are the facts of a reverted call that suggest why it reverted.

use super::step::{MAX_SLOTS, Slot};
use alloy_primitives::{Address, U256, map::HashSet};
use bellwether_evm::evm::{Edge, Executor};
use bellwether_world::input::{CallId, CallTable, EnvStep, Origin};

/// The most clues of one kind. Heuristic.
const MAX_CLUES: usize = 4;
/// The longest wait, in seconds: four years. Heuristic.
const MAX_WAIT: u64 = 4 * 366 * 86_400;

/// Each list starts with the clue nearest to the revert.
pub(super) struct Clues {
    /// The number of distinct source edges taken and slots read.
    pub(super) depth: usize,
    pub(super) reads: Vec<Slot>,
    /// The accounts that the sender was compared with.
    pub(super) senders: Vec<Address>,
    /// The operands of the last branches.
    pub(super) bounds: Vec<U256>,
    /// The compared words that are wider than an address: hashes, selectors and modes.
    pub(super) constants: Vec<U256>,
    /// The wait that passes the last deadline that the clock was compared with.
    pub(super) wait: Option<EnvStep>,
    /// The answers of stubs that were used.
    pub(super) answers: Vec<CallId>,
}

impl Clues {
    /// The clues of the executor's last run, which was detailed.
    pub(super) fn of(executor: &Executor, calls: &CallTable) -> Option<Self> {
        let (call, seen) = (executor.last_call()?, executor.observation());
        let branches = || seen.branches.iter().rev().filter(|branch| branch.in_source);
        let unequal = || {
            let compared = seen.comparisons.iter().rev().map(|comparison| [comparison.left, comparison.right]);
            branches().map(|branch| [branch.left, branch.right]).chain(compared).filter(|[left, right]| left != right)
        };
        let compared_with = |word: U256| unequal().filter(move |it| it.contains(&word)).map(move |[a, b]| a ^ b ^ word);
        let until = |now: u64, unit: u64| {
            let left = compared_with(U256::from(now)).filter_map(|it| u64::try_from(it).ok()?.checked_sub(now));
            left.filter(|it| *it < MAX_WAIT / unit).map(|it| EnvStep::of_seconds((it + 1) * unit)).next()
        };
        let reads = distinct(seen.reads.iter().rev(), MAX_SLOTS);
        let senders = compared_with(call.sender.into_word().into()).filter(|it| (1..=160).contains(&it.bit_len()));
        let answers = seen.calls.nodes().iter().rev().filter_map(|node| {
            let target = calls.at(node.target).filter(|id| calls.instance(*id).origin == Origin::StandIn)?;
            let mut functions = calls.instance(target).interface.functions.iter();
            Some(CallId { target, function: functions.find(|function| function.selector == node.selector())?.id })
        });
        Some(Self {
            depth: branches().map(Edge::of).collect::<HashSet<_>>().len() + reads.len(),
            reads: reads.iter().map(|read| Slot::of(read.address, read.slot, seen)).collect(),
            senders: distinct(senders.map(|sender| Address::from_word(sender.into())), MAX_CLUES),
            bounds: distinct(unequal().take(2).flatten(), MAX_CLUES),
            constants: distinct(unequal().flatten().filter(|it| it.bit_len() > 160), MAX_CLUES),
            wait: until(call.moment.number, EnvStep::BLOCK_TIME).or_else(|| until(call.moment.timestamp, 1)),
            answers: distinct(answers, MAX_CLUES),
        })
    }
}

/// The first `most` distinct items.
pub(super) fn distinct<T: PartialEq>(items: impl Iterator<Item = T>, most: usize) -> Vec<T> {
    let mut found = Vec::new();
    for item in items {
        if found.len() == most {
            break;
        }
        if !found.contains(&item) {
            found.push(item);
        }
    }
    found
}
