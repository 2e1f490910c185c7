//! The [`Term`]s of a contract: the expressions that candidates are made of. They are chosen by type.

use alloy_json_abi::{Function, Param, StateMutability};
use alloy_primitives::{Bytes, U256, U512};
use bellwether_evm::code::{StorageField as Field, StorageType as Type};
use bellwether_oracle::experiment::{StateNames, TokenName};
use bellwether_source::compile::{Build, ContractId};

/// The argument passed to a view function that takes one number, such as a share price conversion.
const UNIT: (&str, u64) = ("1e18", 1_000_000_000_000_000_000);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sort {
    /// An unsigned state variable.
    Number,
    /// The sum of a mapping or an array.
    Sum,
    /// The ether or the tokens that the contract holds.
    Asset,
    /// The result of a view function for one unit.
    Price,
    /// A constant that a check compares with.
    Limit,
    /// An address.
    Account,
    /// A boolean or an enum.
    Setting,
}

#[derive(Debug, Clone)]
pub(super) struct Term {
    pub(super) sort: Sort,
    /// As an annotation on the contract writes it.
    pub(super) text: String,
    pub(super) origin: Origin,
}

/// Where a term's value comes from. Storage offsets and lengths are in bytes.
#[derive(Debug, Clone)]
pub(super) enum Origin {
    Constant(U256),
    Storage {
        begin: U512,
        length: usize,
    },
    /// A sum that follows the writes to a mapping.
    Mapping,
    /// A sum over the dynamic array at `slot`, whose items have `size` bytes.
    Array {
        slot: U256,
        size: usize,
        offset: usize,
        length: usize,
    },
    /// The calldata of a view function.
    View(Bytes),
    Ether,
    Token(TokenName),
}

pub(super) fn terms(build: &Build, id: ContractId, names: &StateNames) -> Vec<Term> {
    let (abi, fields) = (&build.contract(id).abi, &names.layout.fields);
    let mut all = Vec::from_iter(fields.iter().flat_map(|field| of_variable(names, field)));
    let views = abi.functions().filter(|function| function.state_mutability == StateMutability::View);
    for view in views.filter(|view| fields.iter().all(|field| field.name != view.name)) {
        let (sort, text, argument) = match (&view.inputs[..], &view.outputs[..]) {
            ([], [output]) if is_plain(output) && output.ty == "address" => {
                (Sort::Account, names.getter(build, view), None)
            }
            // Some tokens keep their supply in a slot that no variable names.
            ([], [output])
                if is_number(output) && view.name == "totalSupply" && all.iter().all(|it| it.sort != Sort::Sum) =>
            {
                (Sort::Number, names.getter(build, view), None)
            }
            ([input], [output])
                if is_number(output) && is_plain(input) && input.ty == "uint256" && is_unique(abi, view) =>
            {
                (Sort::Price, format!("this.{}({})", view.name, UNIT.0), Some(U256::from(UNIT.1).to_be_bytes::<32>()))
            }
            _ => continue,
        };
        let data = view.selector().into_iter().chain(argument.into_iter().flatten()).collect();
        all.push(Term { sort, text, origin: Origin::View(data) });
    }
    all.push(Term { sort: Sort::Asset, text: "address(this).balance".to_owned(), origin: Origin::Ether });
    let tokens = TokenName::all(build, id, names).into_iter();
    all.extend(tokens.map(|token| Term {
        sort: Sort::Asset,
        text: token.balance.clone(),
        origin: Origin::Token(token),
    }));
    all
}

fn of_variable(names: &StateNames, field: &Field) -> Vec<Term> {
    let mut item = &field.ty;
    while let Type::Mapping(_, inner) = item {
        item = inner;
    }
    if let Type::Array(inner, None) = &field.ty {
        item = inner;
    }
    let members = if let Type::Struct(name) = item { names.layout.structs.get(name) } else { None };
    let size = members
        .and_then(|members| members.last())
        .map(|it| (it.end.saturating_to::<u32>() as usize).next_multiple_of(32));
    let term = |path: String, ty: &Type, offset: U512| {
        let (sort, length) = match ty {
            Type::Value(name, length) if name.starts_with("uint") => (Sort::Number, *length as usize),
            Type::Value(name, _) if name.starts_with("address") => (Sort::Account, 20),
            Type::Value(name, _) if name == "bool" => (Sort::Setting, 1),
            Type::Enum(_) => (Sort::Setting, 1),
            _ => return None,
        };
        let origin = match field.ty {
            Type::Mapping(..) => Origin::Mapping,
            Type::Array(..) => Origin::Array {
                slot: (field.begin >> 5_usize).saturating_to(),
                size: size.unwrap_or(length),
                offset: offset.saturating_to::<u32>() as usize,
                length,
            },
            _ => {
                return Some(Term {
                    sort,
                    text: path,
                    origin: Origin::Storage { begin: field.begin + offset, length },
                });
            }
        };
        (sort == Sort::Number).then(|| Term { sort: Sort::Sum, text: names.sum(&path), origin })
    };
    match members {
        Some(all) => {
            all.iter().filter_map(|it| term(format!("{}.{}", field.name, it.name), &it.ty, it.begin)).collect()
        }
        None => Vec::from_iter(term(field.name.clone(), item, U512::ZERO)),
    }
}

/// Whether a function has no overload, with which a call could be ambiguous.
pub(super) fn is_unique(abi: &alloy_json_abi::JsonAbi, function: &Function) -> bool {
    abi.function(&function.name).is_some_and(|all| all.len() == 1)
}

/// Whether a parameter is not an enum, a contract or a user-defined type.
fn is_plain(parameter: &Param) -> bool {
    parameter.internal_type.as_ref().is_none_or(|internal_type| internal_type.to_string() == parameter.ty)
}

pub(super) fn is_number(parameter: &Param) -> bool {
    parameter.ty.starts_with("uint") && !parameter.ty.ends_with(']') && is_plain(parameter)
}
