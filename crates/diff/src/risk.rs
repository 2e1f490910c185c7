//! The two changes that are warnings: access that was opened, and a gain of an unprivileged account.

use super::{
    change::ChangeKind,
    lockstep::{Lockstep, PairedCall},
};
use alloy_primitives::Address;
use bellwether_evm::evm::{Call, TEST_ADDRESS};
use bellwether_oracle::experiment::{AccessProbe, AccessTable, Attempt, Balances, Ledger};
use bellwether_world::{
    harness::Harness,
    input::{CallTable, Sequence, Transaction},
    world::{INITIAL_BALANCE, STRANGER, World, users},
};
use std::sync::Arc;

/// The maximum number of accounts that are tried as the privileged one.
const MAX_CANDIDATES: usize = 16;

/// Whether the baseline reserves this call for some accounts, and the current build allows it to anyone. Those accounts
/// have a role, or own a record.
pub(super) fn opens_access(lockstep: &mut Lockstep<'_>, step: &PairedCall, transaction: &Transaction) -> bool {
    let harness = lockstep.harness;
    // A call by the owner would not show that anyone can make it.
    if step.kinds != [ChangeKind::NowSucceeds]
        || transaction.sender == World::owner()
        || !harness.calls.can_change_state(transaction.call)
    {
        return false;
    }
    let by_stranger = Transaction { sender: STRANGER, ..transaction.clone() };
    let mut table = |side| AccessTable::of(&mut StepProbe { lockstep, step, side }, [by_stranger.clone()]);
    table(0).is_reserved(transaction.call) && table(1).is_open(transaction.call)
}

/// Repeats the call of a step on one build, with other senders.
struct StepProbe<'l, 'a> {
    lockstep: &'l mut Lockstep<'a>,
    step: &'l PairedCall,
    side: usize,
}

impl AccessProbe for StepProbe<'_, '_> {
    type Run = ();

    fn calls(&self) -> &CallTable {
        &self.lockstep.harness.calls
    }

    fn holders(&self) -> Vec<Address> {
        let instances = self.calls().instances().iter().map(|instance| instance.address);
        let people = self.lockstep.harness.world.people.iter().copied();
        let accounts = World::senders().into_iter().chain([TEST_ADDRESS]).chain(people);
        accounts.chain(instances).take(MAX_CANDIDATES).collect()
    }

    fn attempt(&mut self, transaction: &Transaction) -> Option<Attempt<()>> {
        let state = self.step.sides[self.side].before.with_balance(transaction.sender, INITIAL_BALANCE);
        let call = Call { sender: transaction.sender, ..self.step.call.clone() };
        let has_succeeded = self.lockstep.effects(self.side, &state, &call).succeeded();
        Some(Attempt { has_succeeded, branches: self.lockstep.last_branches(self.side).to_vec(), run: () })
    }
}

/// Whether the last sender is a user whose address is not passed to a constructor or to a privileged call of the
/// contract.
pub(super) fn ends_unprivileged(harness: &Harness, sequence: &Sequence) -> bool {
    let is_user = |account| users().any(|user| user == account);
    let Some(last) = sequence.transactions.last().filter(|last| is_user(last.sender)) else { return false };
    let appoints = |call: &Transaction| {
        !is_user(call.sender) && call.call.target == last.call.target && call.names(last.sender, &harness.calls)
    };
    let mut arguments =
        sequence.setup.deployments().map(|deployment| (deployment.sender, deployment.encoded_arguments()));
    !sequence.transactions.iter().any(appoints)
        && !arguments.any(|(sender, words)| {
            sender == last.sender || words.chunks(32).any(|chunk| chunk.ends_with(&last.sender[..]))
        })
}

/// Both builds' ledgers for these calls, if the last sender ends with more of one asset than on the baseline and no
/// less of any other. Funds kept because a deposit reverted are not a gain, and neither is a payout of one's own deposit.
pub(super) fn gain(harness: &Harness, calls: &[Arc<PairedCall>]) -> Option<[Ledger; 2]> {
    let (first, last) = (calls.first()?, calls.last()?);
    let is_own = |step: &Arc<PairedCall>| {
        step.sides[1].succeeded() && (step.kinds.is_empty() || step.call.sender == last.call.sender)
    };
    if last.kinds.is_empty() || !calls.iter().all(is_own) {
        return None;
    }
    let [old, new] = [0, 1].map(|side| {
        let logs: Vec<_> = calls.iter().flat_map(|step| step.sides[side].outcome.logs.clone()).collect();
        Balances::default().ledger(harness, &first.sides[side].before, &last.sides[side].after, &logs)
    });
    let account = last.call.sender;
    let assets = old.entries().chain(new.entries()).map(|(asset, ..)| asset);
    let more: Vec<_> = assets.map(|asset| new.change(asset, account) - old.change(asset, account)).collect();
    let holds_more =
        |ledger: &Ledger| ledger.entries().any(|(_, holder, change)| holder == account && change.is_positive());
    let is_paid =
        calls.iter().filter(|call| !call.kinds.is_empty()).map(|call| &call.sides[1]).any(|side| {
            holds_more(&Balances::default().ledger(harness, &side.before, &side.after, &side.outcome.logs))
        });
    let gets_own_funds = is_paid && !holds_more(&new);
    let is_gain = more.iter().any(|it| it.is_positive()) && !more.iter().any(|it| it.is_negative());
    (is_gain && !gets_own_funds).then_some([old, new])
}
