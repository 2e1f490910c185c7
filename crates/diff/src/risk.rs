//! The two changes that are warnings: access that was opened, and a gain of an unprivileged account.

use super::{
    change::ChangeKind,
    lockstep::{Lockstep, PairedCall},
};
use alloy_primitives::{Address, address};
use bellwether_evm::evm::{Call, TEST_ADDRESS};
use bellwether_oracle::experiment::{Balances, Ledger, Transfer};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, Transaction},
    world::{INITIAL_BALANCE, World, users},
};
use std::sync::Arc;

/// An account that receives no role or asset in any sequence.
const UNPRIVILEGED_ACCOUNT: Address = address!("0x00000000000000000000000000000000a77ac4e2");
/// The maximum number of accounts that are tried as the privileged one.
const MAX_CANDIDATES: usize = 16;

/// Whether the baseline allows this call only to a privileged account, and the current build allows it to anyone.
/// If the privileged account must first pay the contract, opened access is shown as an ordinary change.
pub(super) fn opens_access(
    lockstep: &mut Lockstep<'_>,
    earlier: &[Arc<PairedCall>],
    step: &PairedCall,
    transaction: &Transaction,
) -> bool {
    let harness = lockstep.harness;
    // A call by the owner would not show that anyone can make it.
    if step.kinds != [ChangeKind::NowSucceeds]
        || transaction.sender == World::owner()
        || !harness.calls.can_change_state(transaction.call)
    {
        return false;
    }
    let mut succeeds = |side: usize, sender| {
        let state = step.sides[side].before.with_balance(sender, INITIAL_BALANCE);
        lockstep.effects(side, &state, &Call { sender, ..step.call.clone() }).succeeded()
    };
    let instances = harness.calls.instances().iter().map(|instance| instance.address);
    let privileged = [World::owner(), TEST_ADDRESS].into_iter().chain(harness.world.people.clone()).chain(instances);
    // A permission that an account gains by depositing is not a privilege.
    let has_paid = |account: Address| {
        earlier.iter().any(|it| {
            it.call.sender == account
                && (!it.call.value.is_zero()
                    || Transfer::all(&it.sides[0].outcome.logs).any(|paid| paid.from == account))
        })
    };
    succeeds(1, UNPRIVILEGED_ACCOUNT)
        && !users().chain([UNPRIVILEGED_ACCOUNT]).any(|user| succeeds(0, user))
        && privileged.take(MAX_CANDIDATES).any(|account| !has_paid(account) && succeeds(0, account))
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
