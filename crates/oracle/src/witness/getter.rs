//! Finds the [`Getter`]s of a variable: the views that use it, and not the variable that overwrites it.

use super::evidence::{Getter, Replay};
use alloy_json_abi::StateMutability;
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{Call, CallTarget, Snapshot, Status, selectors::BALANCE_OF};
use bellwether_world::{harness::Harness, input::InstanceId};

/// The maximum number of a call's words to try as a getter's key. Heuristic.
const MAX_KEYS: usize = 8;

impl Getter {
    /// The calls of an instance that may return its variable of this name.
    pub(crate) fn candidates(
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
        let keys = || std::iter::once(sender).chain(data.chunks_exact(32).map(U256::from_be_slice)).take(MAX_KEYS);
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
    pub(crate) fn balance(token: InstanceId, of: Address) -> Self {
        Self { instance: token, selector: BALANCE_OF, key: Some(of.into_word().into()) }
    }

    /// The calldata.
    pub fn calldata(&self) -> Bytes {
        let key = self.key.map(|key| key.to_be_bytes::<32>());
        [&self.selector[..], key.as_ref().map_or(&[], |key| &key[..])].concat().into()
    }

    /// The getter call, in the block environment of `state`.
    pub(crate) fn call(&self, harness: &Harness, sender: Address, state: &Snapshot) -> Call {
        self.call_of(harness.calls.instance(self.instance).address, sender, state)
    }

    /// Like `call`, for a contract at any address.
    fn call_of(&self, contract: Address, sender: Address, state: &Snapshot) -> Call {
        Call {
            sender,
            target: CallTarget::Account(contract, self.calldata()),
            value: U256::ZERO,
            moment: state.moment(),
            gas_limit: None,
            scripted: None,
        }
    }
}

impl Replay<'_> {
    /// Whether a getter returns something else after the call than before.
    pub(crate) fn alters(&self, getter: &Getter) -> bool {
        let mut executor = self.harness.executor();
        let call = getter.call(self.harness, self.call.sender, &self.after);
        let mut returned = |state| {
            let outcome = executor.execute(state, &call);
            (outcome.status == Status::Success && !outcome.output.is_empty()).then_some(outcome.output)
        };
        let (before, after) = (returned(&self.before), returned(&self.after));
        before.is_some() && after.is_some() && before != after
    }
}
