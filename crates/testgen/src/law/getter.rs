//! Finds the [`Getter`]s of a variable: the views that use it, and not the variable that overwrites it.

use crate::last_step::Replay;
use alloy_json_abi::StateMutability;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, Status, selectors::BALANCE_OF};
use bellwether_world::input::InstanceId;

/// The maximum number of a call's words to try as a getter's key. Heuristic.
const MAX_KEYS: usize = 8;

/// A call that returns a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Getter {
    /// The instance that is called.
    pub(super) instance: InstanceId,
    /// The getter's selector.
    pub(super) selector: [u8; 4],
    /// The getter's argument, if any.
    pub(super) key: Option<U256>,
}

impl Getter {
    /// The calls of an instance that may return its variable of this name.
    pub(super) fn candidates(
        replay: &Replay<'_>,
        instance: InstanceId,
        name: &str,
        written: Option<&str>,
    ) -> Vec<Self> {
        let build = &replay.harness.build;
        let Some(contract) = replay.harness.contract_of(instance).map(|id| build.contract(id)) else {
            return Vec::new();
        };
        let view = build.semantics().view(contract);
        let overwriting = written.filter(|written| *written != name);
        let reads_variable = |selector: [u8; 4]| {
            let code = view.reachable(view.selected(selector).first().map(|definition| view.semantics.at(*definition)));
            let used =
                code.iter().flat_map(|code| view.semantics.references(*code)).map(|reference| reference.definition);
            // A public variable is its own getter.
            let names = Vec::from_iter(used.chain(code.first().copied()).map(|definition| definition.name()));
            names.contains(&name) && !overwriting.is_some_and(|other| names.contains(&other))
        };
        let data = match &replay.call.target {
            CallTarget::Account(_, data) => data.get(4..).unwrap_or_default(),
            CallTarget::Create(..) => &[],
        };
        let sender = U256::from_be_slice(replay.call.sender.as_slice());
        let keys = || std::iter::once(sender).chain(bellwether_evm::abi_words(data)).take(MAX_KEYS);
        let mut candidates = Vec::new();
        for function in contract.abi.functions() {
            let selector = function.selector().0;
            let only_reads = matches!(function.state_mutability, StateMutability::View | StateMutability::Pure);
            match function.inputs.len() {
                _ if !only_reads || !reads_variable(selector) => {}
                0 => candidates.push(Self { instance, selector, key: None }),
                1 => candidates.extend(keys().map(|key| Self { instance, selector, key: Some(key) })),
                _ => {}
            }
        }
        candidates
    }

    /// The call that returns how many tokens an account has: `balanceOf(address)`.
    pub(super) fn balance(token: InstanceId, of: Address) -> Self {
        Self { instance: token, selector: BALANCE_OF, key: Some(of.into_word().into()) }
    }

    /// Whether it returns something else after the replayed call than before.
    pub(super) fn is_altered_by(&self, replay: &Replay<'_>) -> bool {
        let mut executor = replay.harness.executor();
        let call = Call {
            sender: replay.call.sender,
            target: CallTarget::Account(replay.harness.calls.instance(self.instance).address, self.calldata()),
            value: U256::ZERO,
            moment: replay.after.moment(),
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        let mut returned = |state| {
            let outcome = executor.execute(state, &call);
            (outcome.status == Status::Success && !outcome.output.is_empty()).then_some(outcome.output)
        };
        let (before, after) = (returned(&replay.before), returned(&replay.after));
        before.is_some() && after.is_some() && before != after
    }

    /// The calldata.
    fn calldata(&self) -> Bytes {
        let key = self.key.map(|key| key.to_be_bytes::<32>());
        [&self.selector[..], key.as_ref().map_or(&[], |key| &key[..])].concat().into()
    }
}
