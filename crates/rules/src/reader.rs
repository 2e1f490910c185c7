//! A [`Reader`] evaluates terms in the states of one world, as an annotation on its main instance would.

use super::terms::{Origin, Term};
use alloy_primitives::{Address, Bytes, U256, U512, keccak256};
use bellwether_evm::evm::{Call, CallTarget, Executor, Moment, Preimage, Snapshot, Status};
use bellwether_oracle::experiment::AccountingLayout;
use bellwether_world::{harness::Harness, input::Origin::StandIn};

/// The longest array that is summed. Heuristic.
const MAX_ITEMS: usize = 256;
/// Gas for one view. Heuristic.
const VIEW_GAS: u64 = 1_000_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Value {
    pub(super) number: U512,
    /// The nonzero entries of a sum.
    pub(super) entries: usize,
    /// The writes to a mapping so far. They tell a transfer from a call that leaves the mapping alone.
    pub(super) writes: usize,
}

/// A snapshot with the sums of its mappings, by term.
#[derive(Clone)]
pub(super) struct State {
    pub(super) snapshot: Snapshot,
    sums: Vec<Value>,
}

pub(super) struct Reader<'a> {
    harness: &'a Harness,
    terms: &'a [Term],
    pub(super) account: Address,
    accounting: Option<AccountingLayout>,
    executor: Executor,
    /// The gas that views have used.
    pub(super) gas: u64,
}

impl<'a> Reader<'a> {
    pub(super) fn new(harness: &'a Harness, terms: &'a [Term]) -> Self {
        let (account, mut executor) = (harness.calls.main().address, harness.executor());
        executor.skip_annotations();
        executor.set_call_gas(VIEW_GAS);
        let accounting = AccountingLayout::of(&harness.build, harness.contract, account);
        Self { harness, terms, account, accounting, executor, gas: 0 }
    }

    pub(super) fn genesis(&self) -> State {
        State { snapshot: self.harness.world.genesis.clone(), sums: vec![Value::default(); self.terms.len()] }
    }

    /// The state after a step that computed these hashes.
    pub(super) fn after(&self, before: &State, snapshot: Snapshot, preimages: &[Preimage]) -> State {
        let mut sums = before.sums.clone();
        for (text, [old, new]) in
            self.accounting.iter().flat_map(|it| it.entries([&before.snapshot, &snapshot], preimages))
        {
            if let Some(sum) = self.terms.iter().position(|term| term.text == text).map(|at| &mut sums[at]) {
                sum.number = (sum.number + new).saturating_sub(old);
                sum.entries = (sum.entries + usize::from(old.is_zero())).saturating_sub(usize::from(new.is_zero()));
                sum.writes += 1;
            }
        }
        State { snapshot, sums }
    }

    /// `None` if the term reverts, or if a stand-in would make up its value.
    pub(super) fn value(&mut self, term: usize, state: &State, moment: Moment) -> Option<Value> {
        let (snapshot, account) = (&state.snapshot, self.account);
        let stored = |begin: U512, length: usize| {
            let word = snapshot.slot(account, (begin >> 5_usize).wrapping_to());
            (word >> (usize::from(begin.byte(0) % 32) * 8)) & (U256::MAX >> (256 - length * 8))
        };
        let word = match &self.terms[term].origin {
            Origin::Constant(word) => *word,
            Origin::Storage { begin, length } => stored(*begin, *length),
            Origin::Mapping => return Some(state.sums[term]),
            &Origin::Array { slot, size, offset, length } => {
                let count =
                    Some(snapshot.slot(account, slot).saturating_to::<usize>()).filter(|it| *it <= MAX_ITEMS)?;
                let first = U512::from_be_slice(&keccak256(slot.to_be_bytes::<32>())[..]) << 5_usize;
                let per_slot = (32 / size).max(1);
                let begins = (0..count).map(|at| at / per_slot * size.max(32) + at % per_slot * size + offset);
                let items = begins
                    .map(|begin| U512::from(stored(first + U512::from(begin), length)))
                    .filter(|it| !it.is_zero());
                return Some(Value { number: items.clone().sum(), entries: items.count(), writes: 0 });
            }
            Origin::View(data) => self.view(snapshot, moment, account, data.clone())?,
            Origin::Ether => snapshot.balance(account),
            Origin::Token(name) => {
                let calls = &self.harness.calls;
                let token = name.address(self.harness, &mut self.executor, snapshot)?;
                let is_stub = calls.at(token).is_some_and(|id| calls.instance(id).origin == StandIn);
                if !snapshot.has_code(token) || is_stub {
                    return None;
                }
                let data = [&keccak256("balanceOf(address)")[..4], &account.into_word()[..]].concat();
                self.view(snapshot, moment, token, data.into())?
            }
        };
        Some(Value { number: U512::from(word), ..Value::default() })
    }

    /// The word that a view returns to the contract.
    pub(super) fn view(&mut self, snapshot: &Snapshot, moment: Moment, to: Address, data: Bytes) -> Option<U256> {
        let call = Call {
            sender: self.account,
            target: CallTarget::Account(to, data),
            value: U256::ZERO,
            moment,
            gas_limit: None,
            scripted: None,
        };
        let outcome = self.executor.execute(snapshot, &call);
        self.gas += outcome.gas;
        (outcome.status == Status::Success && outcome.output.len() == 32).then(|| U256::from_be_slice(&outcome.output))
    }
}
