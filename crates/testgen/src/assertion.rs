//! An [`Assertion`] is a part of the behaviour that a test pins.

use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, Bytes, Log, U256};
use bellwether_evm::evm::{
    Status,
    selectors::{ERROR, PANIC},
};
use bellwether_oracle::experiment::{Law, Place, Term};
use bellwether_source::compile::Build;
use bellwether_world::{harness::Harness, input::Sequence};
use heck::ToUpperCamelCase;

/// The most words of a revert string in the name of a test.
const MAX_WORDS: usize = 4;

/// A condition that holds after the last call.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a test has few of them")]
pub enum Assertion {
    /// Whether the call succeeds, and optionally its return or revert data.
    Ends(bool, Option<Bytes>),
    Balance(Address, U256),
    /// An account, a slot and its word.
    Stores(Address, U256, U256),
    /// A relation between values in the state.
    Holds(Law),
    /// The call emits exactly these events.
    Emits(Vec<Log>),
    /// Of these events of the call, the one at this index matters.
    Event(Vec<Log>, usize),
}

impl Assertion {
    /// How the last call of a sequence ends, and what it leaves in the balance and the storage of the world's main contract.
    pub fn of_run(harness: &Harness, sequence: &Sequence) -> Vec<Self> {
        let (main, mut assertions) = (harness.calls.main().address, Vec::new());
        harness.run(&mut harness.executor(), sequence, |step| {
            let (succeeds, output) = (step.outcome.status == Status::Success, step.outcome.output.clone());
            let changes = step.before.changes(step.after).into_iter().filter(|change| change.0 == main);
            let balance = Some(step.after.balance(main)).filter(|balance| *balance != step.before.balance(main));
            assertions = vec![Self::Ends(succeeds, Some(output).filter(|data| !data.is_empty()))];
            assertions.extend(balance.map(|balance| Self::Balance(main, balance)));
            assertions.extend(changes.map(|(account, slot, _, word)| Self::Stores(account, slot, word)));
        });
        assertions
    }

    /// The error or event that it expects, as a part of an identifier.
    pub fn subject(&self, build: &Build) -> Option<String> {
        let name = match self {
            Self::Ends(false, Some(data)) => match *data.first_chunk()? {
                PANIC => "Panic".to_owned(),
                ERROR => {
                    let reason = revert_string(data)?;
                    // Many reasons start with the name of their contract.
                    let words = reason.rsplit([':', '/']).next()?.split(|letter: char| !letter.is_ascii_alphanumeric());
                    Vec::from_iter(words.filter(|word| !word.is_empty()).take(MAX_WORDS)).join(" ")
                }
                selector => build.error_name(selector)?.to_owned(),
            },
            Self::Event(logs, at) => {
                let mut events = build.contracts.iter().flat_map(|contract| contract.abi.events());
                events.find(|event| logs[*at].topics().first() == Some(&event.selector()))?.name.clone()
            }
            _ => return None,
        };
        Some(name.to_upper_camel_case()).filter(|name| !name.is_empty())
    }

    /// The law of an assertion on the state.
    pub(super) fn law(&self) -> Option<Law> {
        match *self {
            Self::Balance(account, wei) => Some(Law::equal(Place::Ether(account).after(), Term::Number(wei))),
            Self::Stores(account, slot, word) => {
                Some(Law::equal(Place::slot(account, slot).after(), Term::Number(word)))
            }
            Self::Holds(ref law) => Some(law.clone()),
            _ => None,
        }
    }
}

/// The message of `Error(string)`.
pub(super) fn revert_string(data: &[u8]) -> Option<String> {
    let encoded = data.strip_prefix(&ERROR)?;
    let value = DynSolType::String.abi_decode(encoded).ok().filter(|value| value.abi_encode() == encoded)?;
    value.as_str().map(str::to_owned)
}
