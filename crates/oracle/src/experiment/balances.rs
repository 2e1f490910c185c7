//! [`Balances`] reads the ledger of a transaction from the states around it. Events say whose balances to read, and
//! `balanceOf` gives the amounts. A token that fails to answer, or contradicts its events, is left out from then on.

use super::ledger::{Asset, Ledger, Transfer};
use alloy_primitives::{Address, B256, Log, U256, hex};
use bellwether_evm::evm::{Call, CallTarget, Executor, Moment, Snapshot, Status, selectors::BALANCE_OF};
use bellwether_world::{
    harness::Harness,
    world::{ACTORS, STRANGER},
};
use std::collections::{BTreeMap, BTreeSet};

/// Gas for one `balanceOf`. Heuristic: enough for a rebasing token behind a proxy.
const READ_GAS: u64 = 300_000;
/// The maximum number of assets read per transaction, and of holders read per asset. Heuristic.
const MAX_READS: usize = 32;

/// A reader of balances in one world.
#[derive(Debug, Default)]
pub struct Balances {
    /// The number of times that `fund` found no slot for a balance.
    pub(super) unfunded: u64,
    /// A separate executor, so that the caller's keeps its observation. Created on the first token read.
    executor: Option<Executor>,
    unreliable: BTreeSet<Address>,
    /// The last balance read for each asset and holder. Most transactions leave most balances unchanged.
    known: BTreeMap<(Asset, Address), Known>,
}

/// A cached balance, and the inputs that it depends on.
#[derive(Debug)]
struct Known {
    balance: U256,
    moment: Moment,
    /// The token contract's ether balance and code hash.
    token: (U256, B256),
    words: Vec<(Address, U256, U256)>,
}

impl Balances {
    /// The ledger of a transaction that led from `before` to `after` and emitted `logs`.
    pub fn ledger(&mut self, harness: &Harness, before: &Snapshot, after: &Snapshot, logs: &[Log]) -> Ledger {
        let (mut ledger, mut announced) = (Ledger::default(), Ledger::default());
        let mut holders: BTreeMap<Asset, BTreeSet<Address>> = BTreeMap::new();
        for transfer in Transfer::all(logs) {
            announced.transfer(transfer);
            holders.entry(transfer.asset).or_default().extend([transfer.from, transfer.to]);
        }
        for account in before.touched(after) {
            ledger.record(Asset::Ether, account, before.balance(account), after.balance(account));
            // WETH9 mints and burns without a `Transfer` event.
            if holders.keys().all(|asset| asset.token() != Some(account)) && is_token(harness, after, account) {
                let instances =
                    harness.calls.instances().iter().map(|instance| instance.address).filter(|it| after.has_code(*it));
                let known = ACTORS
                    .iter()
                    .map(|actor| actor.address)
                    .chain([STRANGER])
                    .chain(harness.world.people.iter().copied())
                    .chain(instances)
                    .chain(after.created());
                holders.insert(Asset::Erc20(account), known.take(MAX_READS).collect());
            }
        }
        for (asset, holders) in holders.into_iter().take(MAX_READS) {
            let mut read = Ledger::default();
            let is_reliable = holders.into_iter().filter(|holder| !holder.is_zero()).take(MAX_READS).all(|holder| {
                // Read both states in the same block, so that interest accrued before the transaction does not count.
                let balances = [before, after].map(|state| self.read(harness, state, after.moment(), asset, holder));
                let [Some(had), Some(has)] = balances else { return false };
                read.record(asset, holder, had, has);
                let [actual, claimed] = [&read, &announced].map(|ledger| ledger.change(asset, holder));
                actual.is_zero() || claimed.is_zero() || actual.sign() == claimed.sign()
            });
            if is_reliable { ledger.merge(&read) } else { self.unreliable.extend(asset.token()) }
        }
        ledger
    }

    /// The state in which `holder` has `extra` more of an asset; `None` if no single slot holds its balance.
    pub(super) fn fund(
        &mut self,
        harness: &Harness,
        state: &Snapshot,
        (asset, holder): (Asset, Address),
        extra: U256,
    ) -> Option<Snapshot> {
        let balance = self.read(harness, state, state.moment(), asset, holder)?;
        let funded = balance.checked_add(extra)?;
        if asset == Asset::Ether {
            return Some(state.with_balance(holder, funded));
        }
        let stored = self.known.get(&(asset, holder))?.words.iter().rfind(|word| word.2 == balance);
        self.unfunded += u64::from(stored.is_none() && matches!(asset, Asset::Erc20(_)));
        let (account, slot, _) = stored?;
        Some(state.with_slot(*account, *slot, funded))
    }

    /// The number of `balanceOf` calls so far.
    pub(super) fn runs(&self) -> u64 {
        self.executor.as_ref().map_or(0, Executor::runs)
    }

    pub(super) fn read(
        &mut self,
        harness: &Harness,
        state: &Snapshot,
        moment: Moment,
        asset: Asset,
        holder: Address,
    ) -> Option<U256> {
        let Some(token) = asset.token() else { return Some(state.balance(holder)) };
        if self.unreliable.contains(&token) {
            return None;
        }
        if !state.has_code(token) {
            return Some(U256::ZERO);
        }
        let data = match asset {
            Asset::Erc1155(_, id) => [&hex!("00fdd58e")[..], &holder.into_word()[..], &id.to_be_bytes::<32>()].concat(),
            _ => [&BALANCE_OF[..], &holder.into_word()[..]].concat(),
        };
        let account = (state.balance(token), state.code_hash(token));
        let is_current = |it: &&Known| {
            (it.moment, it.token) == (moment, account)
                && it.words.iter().all(|(at, slot, word)| state.slot(*at, *slot) == *word)
        };
        if let Some(known) = self.known.get(&(asset, holder)).filter(is_current) {
            return Some(known.balance);
        }
        let balance = self.ask(harness, (state, moment), holder, CallTarget::Account(token, data.into()))?;
        let reads = self.executor.as_ref()?.observation().reads.iter();
        let words = reads.map(|read| (read.address, read.slot, state.slot(read.address, read.slot))).collect();
        self.known.insert((asset, holder), Known { balance, moment, token: account, words });
        Some(balance)
    }

    /// The one word that a getter returns.
    pub(super) fn ask(
        &mut self,
        harness: &Harness,
        (state, moment): (&Snapshot, Moment),
        sender: Address,
        target: CallTarget,
    ) -> Option<U256> {
        let executor = self.executor.get_or_insert_with(|| harness.executor());
        executor.set_call_gas(READ_GAS);
        let outcome = executor.execute(
            state,
            &Call { sender, target, value: U256::ZERO, moment, gas_limit: None, is_batched: false, scripted: None },
        );
        (outcome.status == Status::Success && outcome.output.len() == 32).then(|| U256::from_be_slice(&outcome.output))
    }
}

/// Whether the contract at an address has `balanceOf(address)` and can transfer.
fn is_token(harness: &Harness, state: &Snapshot, account: Address) -> bool {
    let created = || harness.kind_at(state, account);
    harness.calls.at(account).or_else(created).is_some_and(|id| {
        let interface = &harness.calls.instance(id).interface;
        interface.is_token()
            && interface.functions.iter().any(|function| matches!(&*function.name, "transfer" | "transferFrom"))
    })
}
