//! An [`Observable`] is an aspect of a run, and a [`Divergence`] is its value in two runs that disagree.

use super::{
    ledger::{Amount, Asset, Ledger},
    run::Run,
};
use alloy_primitives::{Address, Bytes, Log, U256};
use bellwether_evm::evm::{CallKind, FailureKind, Moment, TraceStep};
use std::collections::BTreeSet;

/// An aspect of a run that an experiment compares. Balances and storage cover the whole run, the other aspects only its
/// last call.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Observable {
    /// Success or failure.
    Outcome,
    ReturnData,
    /// Every balance change.
    Ledger,
    /// The combined balance changes of these accounts.
    Holdings(Vec<Address>),
    Storage,
    Events,
    /// Which events are emitted, whatever their arguments.
    EventKinds,
    /// The targets, values and calldata of the inner calls.
    Calls,
    /// How many of the inner calls to this account fail.
    FailedCalls(Address),
    /// The blocks executed and the data returned by the frames up to this depth.
    Frames(u32),
}

/// An observable in the actual run and in the counterfactual one, in that order.
#[derive(Debug, Clone, PartialEq)]
pub enum Divergence {
    /// Whether the call succeeds.
    Outcome([bool; 2]),
    ReturnData([Bytes; 2]),
    Balance {
        asset: Asset,
        accounts: Vec<Address>,
        changes: [Amount; 2],
    },
    Slot {
        account: Address,
        slot: U256,
        words: [U256; 2],
    },
    Events([Vec<Log>; 2]),
    Calls,
    /// More calls to this account fail in the actual run.
    FailedCalls(Address),
    /// An account is paid in only one of the runs. The counterfactual runs in `block`.
    Recipient {
        account: Address,
        token: Option<Address>,
        block: Moment,
    },
    /// A privileged operation, with its target.
    Operation([FailureKind; 2]),
    Frames,
}

impl Observable {
    /// The divergences between two runs, which may be of different builds. `ledgers` is called only if needed.
    pub(crate) fn compare(&self, runs: [&Run; 2], ledgers: impl FnOnce() -> [Ledger; 2]) -> Vec<Divergence> {
        let logs = || runs.map(|run| run.last().outcome.logs.clone());
        let divergence = match self {
            Self::Ledger => return balances(&ledgers(), |account| vec![account]),
            Self::Holdings(accounts) => return balances(&ledgers(), |_| accounts.clone()),
            Self::Storage => {
                let changes = runs[1].end().changes(runs[0].end()).into_iter();
                let slot = |(account, slot, other, actual)| Divergence::Slot { account, slot, words: [actual, other] };
                return changes.map(slot).collect();
            }
            Self::Outcome => unequal(runs.map(Run::succeeded)).map(Divergence::Outcome),
            Self::ReturnData => unequal(runs.map(|run| run.last().outcome.output.clone())).map(Divergence::ReturnData),
            Self::Events => unequal(logs()).map(Divergence::Events),
            Self::EventKinds => {
                let kinds = |logs: Vec<Log>| {
                    logs.iter().map(|log| (log.address, log.topics().first().copied())).collect::<Vec<_>>()
                };
                unequal(logs().map(kinds)).map(|_| Divergence::Events(logs()))
            }
            Self::Calls => unequal(runs.map(inner_calls)).map(|_| Divergence::Calls),
            Self::FailedCalls(callee) => {
                let [actual, other] =
                    runs.map(|run| run.calls.iter().filter(|call| call.target == *callee && !call.success).count());
                (actual > other).then_some(Divergence::FailedCalls(*callee))
            }
            Self::Frames(depth) => unequal(runs.map(|run| frames(run, *depth))).map(|_| Divergence::Frames),
        };
        divergence.into_iter().collect()
    }
}

fn unequal<T: PartialEq>(values: [T; 2]) -> Option<[T; 2]> {
    (values[0] != values[1]).then_some(values)
}

fn balances(ledgers: &[Ledger; 2], group: impl Fn(Address) -> Vec<Address>) -> Vec<Divergence> {
    let keys: BTreeSet<_> =
        ledgers.iter().flat_map(Ledger::entries).map(|(asset, account, _)| (asset, group(account))).collect();
    let compare = |(asset, accounts): (Asset, Vec<Address>)| {
        let changes = unequal(ledgers.each_ref().map(|ledger| ledger.net(asset, &accounts)))?;
        Some(Divergence::Balance { asset, accounts, changes })
    };
    keys.into_iter().filter_map(compare).collect()
}

fn inner_calls(run: &Run) -> Vec<(Address, U256, &Bytes)> {
    let inner = run.calls.iter().filter(|call| call.depth > 0 && call.kind != CallKind::Delegate);
    inner.map(|call| (call.target, call.value, &call.input)).collect()
}

fn frames(run: &Run, depth: u32) -> (Vec<&TraceStep>, Vec<&Bytes>) {
    let mut open = 0;
    let blocks = run.trace.iter().filter(|step| {
        match step {
            TraceStep::Enter(_) => open += 1,
            TraceStep::Leave(_) => open -= 1,
            TraceStep::Block(_) | TraceStep::CallWithoutFrame(_) => {}
        }
        matches!(step, TraceStep::Block(_)) && open <= depth + 1
    });
    (blocks.collect(), run.calls.iter().filter(|call| call.depth <= depth).map(|call| &call.output).collect())
}
