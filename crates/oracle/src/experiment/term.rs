//! A [`Term`] is a value that a test can observe around the last call of a sequence, or a constant to compare it with.

use super::{ledger::Asset, run::Record, runner::Runner};
use alloy_primitives::{Address, U256, hex, keccak256};
use bellwether_evm::evm::{Moment, Outcome, Snapshot, Status};
use bellwether_world::{input::print::Names, world::attacker};
use std::borrow::Cow;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Term {
    Number(U256),
    Account(Address),
    /// An array as an argument of an event or a hook.
    List(Vec<U256>),
    /// A `bytes` value, or the data that a call returns.
    Bytes(Vec<u8>),
    Sum(Vec<Term>),
    /// The first word that the call returns.
    Returned,
    /// All that the call returns.
    Output,
    /// A part of the state, this many calls before the end: 0 is after the last call, and 1 before it.
    Read(Place, usize),
    /// 1 if the call has this effect, and otherwise 0.
    Has(Effect),
    /// The other side of the law, when the call is repeated after this change.
    Again(Change),
}

/// A part of the state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Place {
    Ether(Address),
    Getter(Query),
    /// The bits of a mask in a slot.
    Slot {
        account: Address,
        slot: U256,
        mask: U256,
    },
}

/// A call of a getter, and one word of its result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    pub contract: Address,
    pub signature: Cow<'static, str>,
    pub arguments: Vec<Term>,
    /// The index of the word; `None` for the first, or in a test for all results.
    pub output: Option<usize>,
}

/// Something that the last call does, and that no state shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    Success,
    /// A check fails in this way.
    FailedCheck(CheckFailure),
    Event(Event),
    /// It logs this word, or passes it to a function as the argument at a position.
    Leak {
        word: U256,
        argument: Option<([u8; 4], usize)>,
    },
    /// It runs this account's code by DELEGATECALL or CALLCODE.
    Delegation(Address),
    Destruction,
    /// It raises this balance.
    Payment(Place),
    /// This getter does not revert afterwards.
    Answer(Query),
    /// The calls that this attacker makes from its callback succeed.
    Callback(Address),
    /// During the callback, this getter returns what it returns neither before nor afterwards.
    StaleRead(Query),
    /// It pays a contract that cannot send ether. If its code has instructions that could, but none does, this is their number.
    LockedEther(Option<usize>),
    /// Delegated code writes this slot of an account, which the account's own code also uses.
    SharedSlot(Address, U256),
    /// It uses the storage of another variable, as the finding's proof shows.
    Collision,
    /// It makes the finding's annotation false.
    BrokenAnnotation,
    /// It writes and returns what it does with the bug, which shows only inside the call.
    SameResults,
}

/// How a test sees that a check has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckFailure {
    /// The call reverts with this panic code.
    Panic(u64),
    /// An inner call does, and panics again when it is made alone. With a selector, it panics only in its place.
    CaughtPanic(u64, Option<[u8; 4]>),
    /// The call consumes nearly all of its gas.
    BurntGas,
    /// It logs `AssertionFailed`.
    Log,
}

/// A change that a test makes before a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// One wei is forced into an account.
    Gift(Address),
    Store {
        account: Address,
        slot: U256,
        word: U256,
    },
    Block(Moment),
    /// The contract that rejects tokens accepts this call of its hook.
    Hook(Event),
}

/// An event or a call of a hook with its first arguments, none of which needs a getter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    pub signature: &'static str,
    pub arguments: Vec<Term>,
}

/// The end of a run, on which terms are evaluated.
pub struct Ending<'a> {
    /// The state after the last call, then those before it and before the earlier calls.
    pub states: &'a [&'a Snapshot],
    pub outcome: &'a Outcome,
    /// The address in this run of an account that a term names.
    pub address: &'a dyn Fn(Address) -> Address,
}

impl Query {
    pub fn new(contract: Address, signature: impl Into<Cow<'static, str>>, arguments: Vec<Term>) -> Self {
        Self { contract, signature: signature.into(), arguments, output: None }
    }

    /// The getter of an account's tokens; `None` for ether.
    pub(crate) fn balance(asset: Asset, account: Address) -> Option<Self> {
        let owner = Term::Account(account);
        match asset {
            Asset::Ether => None,
            Asset::Erc20(token) | Asset::Erc721(token) => Some(Self::new(token, "balanceOf(address)", vec![owner])),
            Asset::Erc1155(token, id) => {
                Some(Self::new(token, "balanceOf(address,uint256)", vec![owner, Term::Number(id)]))
            }
        }
    }

    pub fn name(&self) -> &str {
        self.signature.split('(').next().unwrap_or_default()
    }

    /// The calldata, given the value of each argument.
    pub(super) fn calldata(&self, mut value: impl FnMut(&Term) -> Option<U256>) -> Option<Vec<u8>> {
        let mut data = self.selector().to_vec();
        for argument in &self.arguments {
            data.extend(value(argument)?.to_be_bytes::<32>());
        }
        Some(data)
    }

    pub(crate) fn selector(&self) -> [u8; 4] {
        let [a, b, c, d, ..] = keccak256(&*self.signature).0;
        [a, b, c, d]
    }
}

impl Place {
    pub fn slot(account: Address, slot: U256) -> Self {
        Self::Slot { account, slot, mask: U256::MAX }
    }

    pub fn holding(asset: Asset, account: Address) -> Self {
        Query::balance(asset, account).map_or(Self::Ether(account), Self::Getter)
    }

    pub fn before(self) -> Term {
        Term::Read(self, 1)
    }

    pub fn after(self) -> Term {
        Term::Read(self, 0)
    }

    fn text(&self, names: Names<'_>) -> String {
        let name = |account: &Address| names(*account).unwrap_or_else(|| account.to_string());
        match self {
            Self::Ether(account) => format!("{}.balance", name(account)),
            Self::Slot { account, slot, .. } => format!("slot {slot} of {}", name(account)),
            Self::Getter(query) => {
                let arguments = Vec::from_iter(query.arguments.iter().map(|argument| argument.text(names)));
                format!("{}({})", query.name(), arguments.join(", "))
            }
        }
    }
}

impl Term {
    /// An account's balance after the call.
    pub(crate) fn holding(asset: Asset, account: Address) -> Self {
        Place::holding(asset, account).after()
    }

    pub(crate) fn stored(account: Address, slot: U256) -> Self {
        Place::slot(account, slot).after()
    }

    pub(crate) fn before(query: Query) -> Self {
        Place::Getter(query).before()
    }

    pub(crate) fn after(query: Query) -> Self {
        Place::Getter(query).after()
    }

    pub(crate) fn plus(self, number: u64) -> Self {
        Self::Sum(vec![self, Self::Number(U256::from(number))])
    }

    /// Evaluates the term on one call of an experiment.
    pub(crate) fn value(&self, runner: &mut Runner<'_>, call: &Record) -> Option<U256> {
        let ending =
            Ending { states: &[&call.after, &call.before], outcome: &call.outcome, address: &|address| address };
        self.value_at(&ending, &mut |(state, moment), contract, data, _| runner.ask(state, moment, contract, data))
    }

    /// Evaluates the term; `None` if a getter fails, a sum overflows, or only a test can tell. `ask` calls a getter on a state in a
    /// block, and returns the word at an index of its result.
    pub fn value_at(
        &self,
        ending: &Ending<'_>,
        ask: &mut impl FnMut((&Snapshot, Moment), Address, Vec<u8>, usize) -> Option<U256>,
    ) -> Option<U256> {
        let Ending { states, outcome, address } = ending;
        match self {
            Self::Number(number) => Some(*number),
            Self::Account(account) => Some(address(*account).into_word().into()),
            Self::Returned => outcome.output.get(..32).map(U256::from_be_slice),
            Self::Sum(terms) => {
                terms.iter().try_fold(U256::ZERO, |sum, term| sum.checked_add(term.value_at(ending, ask)?))
            }
            Self::Read(Place::Ether(account), ago) => Some(states.get(*ago)?.balance(address(*account))),
            Self::Read(Place::Slot { account, slot, mask }, ago) => {
                Some((states.get(*ago)?.slot(address(*account), *slot) & *mask) >> mask.trailing_zeros())
            }
            Self::Read(Place::Getter(query), ago) => {
                // A test waits before it reads what the last call will change.
                let block = states.get(if *ago == 1 { 0 } else { *ago })?.moment();
                let data = query.calldata(|argument| argument.value_at(ending, ask))?;
                ask((states.get(*ago)?, block), address(query.contract), data, query.output.unwrap_or_default())
            }
            Self::Has(effect) => effect.is_in(ending).map(U256::from),
            Self::List(_) | Self::Bytes(_) | Self::Output | Self::Again(_) => None,
        }
    }

    /// The term for display, with `old(...)` around a value before the call.
    pub(crate) fn text(&self, names: Names<'_>) -> String {
        match self {
            // An interface id.
            Self::Number(number) if (224..256).contains(&number.trailing_zeros()) => format!("{:#x}", *number >> 224),
            Self::Number(number) => number.to_string(),
            Self::Account(account) => names(*account).unwrap_or_else(|| account.to_string()),
            Self::List(items) => format!("{items:?}"),
            Self::Bytes(bytes) => hex::encode_prefixed(bytes),
            Self::Sum(terms) => Vec::from_iter(terms.iter().map(|term| term.text(names))).join(" + "),
            Self::Read(place, 0) => place.text(names),
            Self::Read(place, _) => format!("old({})", place.text(names)),
            Self::Returned | Self::Output | Self::Has(_) | Self::Again(_) => "result".to_owned(),
        }
    }
}

impl Effect {
    /// `None` if the outcome and the states do not show it.
    fn is_in(&self, Ending { states, outcome, address }: &Ending<'_>) -> Option<bool> {
        match self {
            Self::Success => Some(outcome.status == Status::Success),
            Self::Callback(account) => Some(attacker::has_succeeded(states.first()?, address(*account))),
            Self::Leak { word, argument: None } => {
                let word = word.to_be_bytes::<32>();
                let mut logs = outcome.logs.iter();
                Some(
                    logs.any(|log| {
                        log.topics().contains(&word.into()) || log.data.data.chunks(32).any(|it| it == word)
                    }),
                )
            }
            _ => None,
        }
    }
}
