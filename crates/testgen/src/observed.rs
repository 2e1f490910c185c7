//! [`Observed`] evaluates, in the EVM, the values that decide the assertions of a test. A shrunk test must read the same ones.

use super::assertion::Assertion;
use alloy_primitives::{Address, Log, U256};
use bellwether_evm::evm::{Call, CallTarget, DEFAULT_SENDER, Executor, Outcome, SlotAccess, Snapshot, Status};
use bellwether_oracle::experiment::{Ending, Law, Place, Term};
use std::collections::BTreeMap;

/// The assertions of a test.
#[derive(Clone, Copy, Default)]
pub(super) struct Observed<'a> {
    pub(super) laws: &'a [Law],
    pub(super) pins: &'a [Assertion],
    /// The slots and whether the output are compared with constants, beyond those.
    pub(super) slots: &'a [SlotAccess],
    pub(super) has_output: bool,
    /// Whether an account in one of the `slots` is written by its name.
    pub(super) names_accounts: bool,
    /// If the test expects the last call to end as it would without an upgrade, the number of setup steps that make the upgrade.
    pub(super) upgrade_steps: Option<usize>,
}

/// The end of a run.
#[derive(Clone, Copy)]
pub(super) struct Ended<'a> {
    /// The state after the last call, then those before it and before the earlier steps.
    pub(super) states: &'a [&'a Snapshot],
    pub(super) outcome: &'a Outcome,
    /// The addresses that differ from the finding's.
    pub(super) moved: &'a BTreeMap<Address, Address>,
}

impl Observed<'_> {
    /// The values, with the addresses of the finding. There are none if the path of the call decides the assertion.
    pub(super) fn values(&self, executor: &mut Executor, run: &Ended<'_>) -> Vec<Option<U256>> {
        let slots = self.slots.iter().map(|slot| run.states[0].slot(run.at(slot.address), slot.slot));
        let slots = slots.map(|word| if self.names_accounts { run.unmoved(word) } else { word });
        let output = words(if self.has_output { &run.outcome.output } else { &[] });
        let pinned = self.pins.iter().flat_map(|assertion| run.pinned(assertion));
        let mut values = Vec::from_iter(slots.chain(output).chain(pinned).map(Some));
        for law in self.laws {
            values.extend(run.of_law(executor, law));
            values.extend(law.only_if.iter().map(|term| Some(U256::from(run.value(executor, term)?.is_zero()))));
        }
        values
    }
}

impl Ended<'_> {
    /// The value of a term, with the finding's address if it is one; `None` if a getter fails.
    pub(super) fn value(&self, executor: &mut Executor, term: &Term) -> Option<U256> {
        let ending = Ending { states: self.states, outcome: self.outcome, address: &|address| self.at(address) };
        let word = term.value_at(&ending, &mut |(state, moment), contract, data, index| {
            let target = CallTarget::Account(contract, data.into());
            let outcome = executor.execute(
                state,
                &Call {
                    sender: DEFAULT_SENDER,
                    target,
                    value: U256::ZERO,
                    moment,
                    gas_limit: None,
                    is_batched: false,
                    scripted: None,
                },
            );
            words(&outcome.output).nth(index).filter(|_| outcome.status == Status::Success)
        });
        word.map(|word| self.unmoved(word))
    }

    fn of_law(&self, executor: &mut Executor, law: &Law) -> Vec<Option<U256>> {
        match (&law.observed, &law.bound) {
            (Term::Output, Term::Bytes(_)) if law.given.is_empty() => return self.output().map(Some).collect(),
            (_, Term::Again(_)) => return Vec::new(),
            _ => {}
        }
        let sides = [&law.observed, &law.bound];
        let [Some(observed), Some(bound)] = sides.map(|side| self.value(executor, side)) else { return vec![None] };
        if !sides.into_iter().any(has_constant) {
            return vec![Some(U256::from(law.relation.holds([observed, bound])))];
        }
        // A constant may be the old content of a slot, with an address in it.
        let earlier = sides.into_iter().filter_map(|side| match side {
            Term::Read(place @ Place::Slot { .. }, 0) => Some(self.value(executor, &place.clone().before())),
            _ => None,
        });
        earlier.chain([Some(observed.wrapping_sub(bound))]).collect()
    }

    fn at(&self, address: Address) -> Address {
        self.moved.get(&address).copied().unwrap_or(address)
    }

    /// A word, or the finding's address if it is one that was moved.
    fn unmoved(&self, word: U256) -> U256 {
        let original = self.moved.iter().find(|(_, new)| U256::from_be_slice(new.as_slice()) == word);
        original.map_or(word, |(old, _)| old.into_word().into())
    }

    /// Whether the last call succeeded, and its output.
    pub(super) fn result(&self) -> impl Iterator<Item = U256> {
        std::iter::once(U256::from(self.outcome.status == Status::Success)).chain(self.output())
    }

    /// The words of the last call's result or error, whose accounts a test writes by their names.
    fn output(&self) -> impl Iterator<Item = U256> {
        let (selector, arguments) = self.outcome.output.split_at(self.outcome.output.len() % 32);
        words(selector).chain(words(arguments).map(|word| self.unmoved(word)))
    }

    /// The words that an assertion compares. Balances and slots are compared by laws.
    fn pinned(&self, assertion: &Assertion) -> Vec<U256> {
        let of_log =
            |log: &Log| Vec::from_iter(log.topics().iter().map(|topic| (*topic).into()).chain(words(&log.data.data)));
        let logs = &self.outcome.logs;
        match assertion {
            Assertion::Ends(_, Some(_)) => self.output().collect(),
            Assertion::Emits(_) => logs.iter().flat_map(of_log).collect(),
            Assertion::Event(_, at) => {
                logs.get(*at).into_iter().flat_map(of_log).map(|word| self.unmoved(word)).collect()
            }
            Assertion::Ends(_, None) | Assertion::Balance(..) | Assertion::Stores(..) | Assertion::Holds(_) => {
                Vec::new()
            }
        }
    }
}

fn words(data: &[u8]) -> impl Iterator<Item = U256> {
    data.chunks(32).map(U256::from_be_slice)
}

fn has_constant(term: &Term) -> bool {
    match term {
        Term::Number(_) => true,
        Term::Sum(terms) => terms.iter().any(has_constant),
        _ => false,
    }
}
