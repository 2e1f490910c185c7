//! A [`Law`] relates getter results before and after one call. Triage evaluates it, and a regression test asserts it.

use super::{
    intervention::{Intervention, Override},
    ledger::Asset,
    run::Record,
    runner::Runner,
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Address, U256, hex, keccak256};
use bellwether_world::{input::print::Names, world::STRANGERS_CONTRACT};

/// A number that a test can observe.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Term {
    Number(U256),
    Account(Address),
    /// The first word that the call returns.
    Returned,
    /// An account's ether after the call.
    Ether(Address),
    /// The word in an account's slot after the call.
    Stored(Address, U256),
    Before(Query),
    After(Query),
    Sum(Vec<Term>),
    /// An array as an argument of an event or a hook.
    List(Vec<U256>),
    /// A `bytes` value as an argument of an event or a hook.
    Bytes(Vec<u8>),
}

/// A call of a getter that returns one word.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    pub contract: Address,
    pub signature: &'static str,
    pub arguments: Vec<Term>,
}

impl Query {
    fn calldata(&self, runner: &mut Runner<'_>, call: &Record) -> Option<Vec<u8>> {
        let mut data = keccak256(self.signature)[..4].to_vec();
        for argument in &self.arguments {
            data.extend(argument.value(runner, call)?.to_be_bytes::<32>());
        }
        Some(data)
    }
}

/// An event or a call of a hook with its first arguments, none of which needs a getter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    pub signature: &'static str,
    pub arguments: Vec<Term>,
}

impl Event {
    /// Whether a call emits the event, regardless of which arguments are indexed or whether a proxy emits it.
    pub(super) fn is_in(&self, call: &Record) -> bool {
        let (topics, data) = self.topics_and_data();
        let start = [keccak256(self.signature).to_vec(), encoded(topics), encoded(data)].concat();
        call.outcome.logs.iter().any(|log| {
            let bytes = log.topics().iter().flat_map(|word| word.0).chain(log.data.data.iter().copied());
            bytes.take(start.len()).eq(start.iter().copied())
        })
    }

    /// The event's argument word at index `at`, if the contract emits the event exactly once in the call.
    pub(super) fn argument(&self, call: &Record, contract: Address, at: usize) -> Option<U256> {
        let topic = keccak256(self.signature);
        let logs =
            call.outcome.logs.iter().filter(|log| log.address == contract && log.topics().first() == Some(&topic));
        let [log] = Vec::from_iter(logs)[..] else { return None };
        let mut words = log.topics()[1..].iter().map(|it| &it[..]).chain(log.data.data.chunks_exact(32));
        words.nth(at).map(U256::from_be_slice)
    }

    /// Splits the arguments at the first array. In a log, the offsets of the second part are relative to that split.
    pub fn topics_and_data(&self) -> (&[Term], &[Term]) {
        self.arguments.split_at(self.arguments.iter().take_while(|argument| !matches!(argument, Term::List(_))).count())
    }

    fn text(&self, names: Names<'_>) -> String {
        let mut arguments = Vec::from_iter(self.arguments.iter().map(|argument| argument.text(names)));
        arguments.extend((arguments.len() < self.signature.split(',').count()).then(|| "…".to_owned()));
        format!("{}({})", self.signature.split('(').next().unwrap_or_default(), arguments.join(", "))
    }
}

fn encoded(arguments: &[Term]) -> Vec<u8> {
    let values = arguments.iter().filter_map(|it| match it {
        Term::Number(number) => Some(DynSolValue::from(*number)),
        Term::Account(account) => Some(DynSolValue::Address(*account)),
        Term::List(items) => Some(DynSolValue::Array(items.iter().copied().map(DynSolValue::from).collect())),
        Term::Bytes(bytes) => Some(DynSolValue::Bytes(bytes.clone())),
        _ => None,
    });
    DynSolValue::Tuple(values.collect()).abi_encode_params()
}

/// Arguments as Solidity encodes them. Assembly may lay them out otherwise, or leave out the last padding.
fn canonical(signature: &str, arguments: &[u8]) -> Option<Vec<u8>> {
    let types = DynSolType::parse(&signature[signature.find('(')?..]).ok()?;
    Some(types.abi_decode_params(&[arguments, &[0; 31]].concat()).ok()?.abi_encode_params())
}

/// A condition on the last call of a sequence. A comparison holds if the call reverts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Law {
    Reverts,
    Succeeds,
    /// The call still succeeds after one wei is forced into this account.
    SurvivesGift(Address),
    Emits(Event),
    /// If the call invokes this hook on the non-receiver contract, the hook gets these leading arguments.
    CallsHook(Event),
    /// This getter does not revert after the call.
    Answers(Query),
    Equal(Term, Term),
    AtMost(Term, Term),
}

impl Term {
    /// An account's balance after the call.
    pub(crate) fn holding(asset: Asset, account: Address) -> Self {
        let (contract, signature, id) = match asset {
            Asset::Ether => return Self::Ether(account),
            Asset::Erc20(token) | Asset::Erc721(token) => (token, "balanceOf(address)", None),
            Asset::Erc1155(token, id) => (token, "balanceOf(address,uint256)", Some(Self::Number(id))),
        };
        Self::After(Query { contract, signature, arguments: [Self::Account(account)].into_iter().chain(id).collect() })
    }

    pub(crate) fn plus(self, number: u64) -> Self {
        Self::Sum(vec![self, Self::Number(U256::from(number))])
    }

    /// Evaluates the term; `None` if a getter fails or a sum overflows.
    pub(crate) fn value(&self, runner: &mut Runner<'_>, call: &Record) -> Option<U256> {
        match self {
            Self::Number(number) => Some(*number),
            Self::Account(account) => Some(account.into_word().into()),
            Self::Returned => call.outcome.output.get(..32).map(U256::from_be_slice),
            Self::Ether(account) => Some(call.after.balance(*account)),
            Self::Stored(account, slot) => Some(call.after.slot(*account, *slot)),
            Self::List(_) | Self::Bytes(_) => None,
            Self::Sum(terms) => {
                terms.iter().try_fold(U256::ZERO, |sum, term| sum.checked_add(term.value(runner, call)?))
            }
            Self::Before(query) | Self::After(query) => {
                let data = query.calldata(runner, call)?;
                let state = if matches!(self, Self::Before(_)) { &call.before } else { &call.after };
                runner.ask(state, call.after.moment(), query.contract, data)
            }
        }
    }

    /// The term for display, with `old(...)` around a value before the call.
    pub(crate) fn text(&self, names: Names<'_>) -> String {
        let name = |account: &Address| names(*account).unwrap_or_else(|| account.to_string());
        let list = |terms: &[Self]| Vec::from_iter(terms.iter().map(|term| term.text(names)));
        let call = |it: &Query| {
            format!("{}({})", it.signature.split('(').next().unwrap_or_default(), list(&it.arguments).join(", "))
        };
        match self {
            // An interface id.
            Self::Number(number) if (224..256).contains(&number.trailing_zeros()) => format!("{:#x}", *number >> 224),
            Self::Number(number) => number.to_string(),
            Self::Account(account) => name(account),
            Self::Returned => "result".to_owned(),
            Self::Ether(account) => format!("{}.balance", name(account)),
            Self::Stored(account, slot) => format!("slot {slot} of {}", name(account)),
            Self::Sum(terms) => list(terms).join(" + "),
            Self::List(items) => format!("{items:?}"),
            Self::Bytes(bytes) => hex::encode_prefixed(bytes),
            Self::Before(query) => format!("old({})", call(query)),
            Self::After(query) => call(query),
        }
    }
}

impl Law {
    /// Describes how a call breaks the law; `None` if the law holds or cannot be evaluated.
    pub(crate) fn breach(&self, runner: &mut Runner<'_>, call: &Record) -> Option<String> {
        let (left, operator, right) = match self {
            Self::Reverts => return call.succeeded().then(|| "The call succeeds, but must revert.".to_owned()),
            Self::Succeeds => return (!call.succeeded()).then(|| "The call reverts, but must succeed.".to_owned()),
            Self::SurvivesGift(account) => {
                let gift = Intervention::Override(0, Override::Fund(Asset::Ether, *account, U256::ONE));
                let run = runner.run(&call.scenario().with(&runner.harness.calls, &[gift]))?;
                return Self::Succeeds.breach(runner, run.last());
            }
            Self::CallsHook(hook) => {
                let (run, selector) = (runner.run(&call.scenario())?, keccak256(hook.signature));
                let calls = run.calls.iter().filter(|call| call.target == STRANGERS_CONTRACT);
                let arguments = calls.filter_map(|call| call.input.strip_prefix(&selector[..4])).next()?;
                let arguments = canonical(hook.signature, arguments).unwrap_or_default();
                let text = || hook.text(&|account| runner.harness.name_of(account));
                return (!arguments.starts_with(&encoded(&hook.arguments)))
                    .then(|| format!("The call must be `{}`.", text()));
            }
            _ if !call.succeeded() => return None,
            Self::Answers(query) => {
                let data = query.calldata(runner, call)?;
                let reverts = runner.reverts(&call.after, query.contract, data);
                let text = || Term::After(query.clone()).text(&|account| runner.harness.name_of(account));
                return reverts.then(|| format!("`{}` reverts after the call.", text()));
            }
            Self::Emits(event) => {
                let text = || event.text(&|account| runner.harness.name_of(account));
                return (!event.is_in(call)).then(|| format!("The call does not emit `{}`.", text()));
            }
            Self::Equal(left, right) => (left, "==", right),
            Self::AtMost(left, right) => (left, "<=", right),
        };
        let (a, b) = (left.value(runner, call)?, right.value(runner, call)?);
        (a > b || a < b && matches!(self, Self::Equal(..))).then(|| {
            let names = |account| runner.harness.name_of(account);
            let [a, b] = [a, b].map(|it| names(Address::from_word(it.into())).unwrap_or_else(|| it.to_string()));
            format!("`{} {operator} {}` is false: the sides are {a} and {b}.", left.text(&names), right.text(&names))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_padding_is_restored() {
        let padded = encoded(&[Term::Number(U256::ONE), Term::Bytes(vec![7])]);
        assert_eq!(canonical("hook(uint256,bytes)", &padded[..padded.len() - 31]), Some(padded));
    }
}
