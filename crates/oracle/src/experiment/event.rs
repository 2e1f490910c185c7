//! Encodes an [`Event`], and finds it among the logs of a call.

use super::{
    run::Record,
    term::{Event, Term},
};
use alloy_dyn_abi::{DynSolType, DynSolValue};
use alloy_primitives::{Address, Log, U256, keccak256};
use bellwether_world::input::print::Names;

impl Event {
    /// Whether a call emits the event, regardless of which arguments are indexed or whether a proxy emits it.
    pub(super) fn is_in(&self, logs: &[Log]) -> bool {
        let (topics, data) = self.topics_and_data();
        let start = [keccak256(self.signature).to_vec(), encoded(topics), encoded(data)].concat();
        logs.iter().any(|log| {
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
        bellwether_evm::log_words(log).skip(1).nth(at)
    }

    /// Splits the arguments at the first array. In a log, the offsets of the second part are relative to that split.
    pub fn topics_and_data(&self) -> (&[Term], &[Term]) {
        self.arguments.split_at(self.arguments.iter().take_while(|argument| !matches!(argument, Term::List(_))).count())
    }

    pub(super) fn text(&self, names: Names<'_>) -> String {
        let mut arguments = Vec::from_iter(self.arguments.iter().map(|argument| argument.text(names)));
        arguments.extend((arguments.len() < self.signature.split(',').count()).then(|| "…".to_owned()));
        format!("{}({})", self.signature.split('(').next().unwrap_or_default(), arguments.join(", "))
    }
}

pub(super) fn encoded(arguments: &[Term]) -> Vec<u8> {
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
pub(super) fn canonical(signature: &str, arguments: &[u8]) -> Option<Vec<u8>> {
    let types = DynSolType::parse(&signature[signature.find('(')?..]).ok()?;
    Some(types.abi_decode_params(&[arguments, &[0; 31]].concat()).ok()?.abi_encode_params())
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
