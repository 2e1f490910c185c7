//! Infers the contract type of an `address` parameter that the source never casts directly. The evidence is indirect: the address is
//! pushed to an array of tokens, handed to a transfer library, or used as a key of the same mapping as a known token.

use crate::input::{Function, FunctionKind, Interface, Parameter, Type};
use bellwether_evm::code::Programs;
use bellwether_source::compile::{
    AddressFlow, Build, ContractId, Holder, Indirect, TRANSFERRED_TOKEN, used_indirectly,
};
use std::collections::{BTreeMap, BTreeSet};

/// The interface of a contract, with the types that can be inferred for its plain addresses.
pub(super) fn infer_types(
    build: &Build,
    programs: &Programs,
    contract: ContractId,
    interface: &Interface,
) -> Interface {
    let (types, compiled) = (programs.contract_types(build), build.contract(contract));
    let closure = types.closure(build, compiled.source);
    let flows: Vec<&AddressFlow> = closure.iter().map(|source| &build.source(*source).semantics.addresses).collect();
    let of_parameter = |function: &Function, index: usize| {
        let declared = flows.iter().enumerate().flat_map(|(at, flow)| flow.functions.iter().map(move |it| (at, it)));
        let declared = declared.filter(|(_, it)| {
            it.function == function.name
                && it.parameters.len() == function.inputs.len()
                && it.parameters[index].0 == function.inputs[index].name
                && (function.kind != FunctionKind::Constructor || it.contract == compiled.name)
        });
        used_indirectly(&flows, declared.map(|(at, it)| (at, Holder::Local(it.parameters[index].1))))
    };
    let of_member = |member: &str| used_indirectly(&flows, [(0, Holder::Named(member.to_owned()))]);
    let own_type = |uses: &Indirect| types.largest(&uses.types).or_else(|| uses.types.get(TRANSFERRED_TOKEN).cloned());

    let mut key_types: BTreeMap<String, String> = BTreeMap::new();
    for function in interface.functions.iter().chain([&interface.constructor]) {
        for (index, input) in function.inputs.iter().enumerate() {
            for member in address_members(&input.ty, None) {
                let uses = member.map_or_else(|| of_parameter(function, index), of_member);
                if let Some(name) = own_type(&uses) {
                    key_types.extend(uses.keys.into_iter().map(|key| (key, name.clone())));
                }
            }
        }
    }
    // A mapping indexed by `msg.sender` is keyed by accounts, even if some keys are contracts.
    let senders = (0..flows.len()).flat_map(|at| [(at, Holder::Caller), (at, Holder::Deployer)]);
    let of_accounts: BTreeSet<String> = used_indirectly(&flows, senders).keys;
    let type_of = |uses: Indirect| {
        let shared = || uses.keys.iter().find_map(|key| key_types.get(key)).cloned();
        own_type(&uses).or_else(|| shared().filter(|_| uses.keys.is_disjoint(&of_accounts)))
    };
    let parameter = |function: &Function, index| type_of(of_parameter(function, index));
    interface.clone().with_contract_types(&parameter, &|member| type_of(of_member(member)))
}

/// For each address in a type, the struct member that holds it; `None` outside of structs.
fn address_members<'a>(ty: &'a Type, member: Option<&'a str>) -> Vec<Option<&'a str>> {
    match ty {
        Type::Array(inner) | Type::FixedArray(inner, _) => address_members(inner, member),
        Type::Tuple { fields, .. } => {
            fields.iter().flat_map(|Parameter { name, ty }| address_members(ty, Some(name))).collect()
        }
        _ => Vec::from_iter(ty.is_address().then_some(member)),
    }
}
