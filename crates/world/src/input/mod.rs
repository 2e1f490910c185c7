//! `input` is everything that the fuzzer can choose: typed ABI values, the transactions that carry them, and sequences
//! of transactions. It generates them, mutates them by exactly one parameter, reads and writes them as 256-bit words,
//! encodes them as calldata, and prints them as JSON, for display and as Solidity.
//!
//! It does not execute anything, does not know what an execution covered, and does not decide which input is tried
//! next or kept. It holds no clock and no random state: every choice is drawn from the generator that the caller hands
//! in, so the same seed gives the same inputs on every machine.

pub mod adapt;
mod addresses;
pub mod brief;
pub(crate) mod call_text;
mod calldata;
pub mod calls;
mod choices;
pub mod dictionary;
pub mod encode;
pub mod env;
mod error;
mod fixtures;
pub mod generate;
mod identity;
mod ids;
mod inner_call;
pub mod interface;
mod json;
mod leaves;
mod made_calls;
pub mod mutate;
mod nudge;
mod number;
pub mod packed;
pub(crate) mod payloads;
pub mod print;
mod property;
mod proxy_rules;
pub mod raw_string;
pub(crate) mod resigned;
mod resize;
mod restrict;
pub mod sequence;
pub mod setup;
mod signed;
mod stored;
mod svm;
mod swap_accounts;
mod test_rules;
pub mod text;
mod transaction;
pub mod types;
mod uniform;
pub mod value;
pub mod words;

#[cfg(test)]
mod proptests;

pub use adapt::Adaptation;
pub use calls::{CallId, CallRules, CallTable, Delays, Instance, InstanceId, Origin, Property};
pub use choices::Choice;
pub use dictionary::Dictionary;
pub use env::{BlockReads, BlockWords, EnvStep};
pub use error::InputError;
pub use generate::Generator;
pub use inner_call::forwarding_parameters;
pub use interface::{Function, FunctionId, FunctionKind, Interface, Mutability};
pub use leaves::{addresses_mut, replace_text, text as text_of};
pub use made_calls::MadeCalls;
pub use mutate::mutate;
pub use property::PropertyKind;
pub use proxy_rules::{ProxyRules, SetupParts, UpgradeSteps};
pub use sequence::{Sequence, without_calls};
pub use setup::{Deployment, Setup, SetupStep};
pub use signed::takes_signature;
pub use stored::Adapted;
pub(crate) use svm::takes_svm_word;
pub use svm::unused_svm_words;
pub use test_rules::Omission;
pub(crate) use test_rules::{FixedSetup, TestRules};
pub use transaction::{Callback, CallbackAction, Field, Transaction};
pub use types::{Parameter, Type};
pub use value::{Fitting, Value, ValueSource};
pub use words::{Position, Shape, ValuePart, set_word, words};
