//! A [`TokenName`] is an expression by which an annotation reads its contract's balance of a token.

use super::state_names::StateNames;
use alloy_json_abi::{Function, InternalType, StateMutability::View};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::StorageType,
    evm::{Call, CallTarget, Executor, Snapshot, Status},
};
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::harness::Harness;

#[derive(Debug, Clone)]
pub struct TokenName {
    /// `token.balanceOf(address(this))`.
    pub balance: String,
    source: Source,
}

/// Where the token's address is kept.
#[derive(Debug, Clone)]
enum Source {
    Storage {
        slot: U256,
        byte: usize,
    },
    Getter([u8; 4]),
    /// The contract's only immutable of a token's type, without a getter.
    Immutable,
}

impl TokenName {
    /// The variables and getters that may hold a token. A plain address counts if the contract's file has a type to
    /// convert it to.
    pub fn all(build: &Build, id: ContractId, names: &StateNames) -> Vec<Self> {
        let (contract, imported) = (build.contract(id), build.imported_by(build.contract(id).source));
        let is_token = |ty: &str| {
            let is_balance = |it: &Function| it.state_mutability == View && it.signature() == "balanceOf(address)";
            let mut named = build
                .contracts
                .iter()
                .filter(|contract| contract.name == ty && imported.contains(&contract.source))
                .peekable();
            named.peek().is_some() && named.all(|it| it.abi.functions().any(is_balance))
        };
        let semantics = build.semantics();
        let known = build.contracts.iter().filter(|known| imported.contains(&known.source));
        let types = known
            .map(|known| known.name.as_str())
            .filter(|ty| is_token(ty) && semantics.is_visible(contract.source, ty));
        let types = std::collections::BTreeSet::from_iter(types).into_iter();
        // An address converts only to a contract that cannot receive ether.
        let abis = types.filter_map(|ty| Some((&build.contracts.iter().find(|contract| contract.name == ty)?.abi, ty)));
        let cast =
            abis.filter(|(abi, _)| abi.receive.is_none() && abi.fallback.is_none()).min_by_key(|(abi, _)| abi.len());
        let name = |text: &str, ty: Option<&str>, source| {
            let token = match ty {
                Some(ty) if is_token(ty) => text.to_owned(),
                Some(_) => format!("{}(address({text}))", cast?.1),
                None => format!("{}({text})", cast?.1),
            };
            Some(Self { balance: format!("{token}.balanceOf(address(this))"), source })
        };
        let fields = &names.layout.fields;
        let addresses = fields.iter().filter(|field| field.ty == StorageType::Contract || field.type_name == "address");
        let mut all = Vec::from_iter(addresses.filter_map(|address| {
            let source = Source::Storage {
                slot: (address.begin >> 5_usize).saturating_to(),
                byte: usize::from(address.begin.byte(0) % 32),
            };
            name(&address.name, address.type_name.strip_prefix("contract "), source)
        }));
        for getter in
            contract.abi.functions().filter(|function| function.state_mutability == View && function.inputs.is_empty())
        {
            if let [output] = &getter.outputs[..]
                && output.ty == "address"
                && fields.iter().all(|field| field.name != getter.name)
            {
                let ty = output.internal_type.as_ref().and_then(InternalType::as_contract);
                all.extend(name(&names.getter(build, getter), ty, Source::Getter(getter.selector().0)));
            }
        }
        let own = semantics.definition_of(contract).definitions();
        let immutables = own.filter(|member| member.as_variable().is_some_and(|variable| variable.is_immutable()));
        let typed = immutables.filter_map(|variable| Some((variable, variable.ty().strip_prefix("contract ")?)));
        if let [(variable, ty)] = Vec::from_iter(typed.filter(|(_, ty)| is_token(ty)))[..]
            && !variable.is_public()
        {
            all.extend(name(variable.name(), Some(ty), Source::Immutable));
        }
        all
    }

    /// The token in a state of the main instance.
    pub fn address(&self, harness: &Harness, executor: &mut Executor, state: &Snapshot) -> Option<Address> {
        let account = harness.calls.main().address;
        match self.source {
            Source::Storage { slot, byte } => {
                Some(Address::from_word((state.slot(account, slot) >> (byte * 8)).into()))
            }
            Source::Getter(selector) => {
                let target = CallTarget::Account(account, selector.into());
                let call = Call {
                    sender: account,
                    target,
                    value: U256::ZERO,
                    moment: state.moment(),
                    gas_limit: None,
                    is_batched: false,
                    scripted: None,
                };
                let outcome = Some(executor.execute(state, &call)).filter(|it| it.status == Status::Success)?;
                outcome.output.get(12..32).map(Address::from_slice)
            }
            Source::Immutable => {
                let (code, instances) = (state.code(account), harness.calls.instances().iter());
                let others = instances
                    .filter(|instance| instance.interface.is_token() && instance.address != account)
                    .map(|instance| instance.address);
                let mut embedded = others.filter(|other| code.windows(20).any(|bytes| bytes == other.as_slice()));
                embedded.next().filter(|_| embedded.next().is_none())
            }
        }
    }
}
