//! The [`Terms`] of a contract are the values that its rules are about: state variables, assets and getters. They are chosen by
//! type, never by name.

use alloy_json_abi::{Function, Param, StateMutability};
use alloy_primitives::{Bytes, U256};
use bellwether_evm::code::{StorageType, StoredValue};
use bellwether_oracle::experiment::{StateNames, TokenName};
use bellwether_source::compile::{Build, ContractId};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

/// The deepest nesting of mappings, arrays and structs. A struct may contain itself. Heuristic.
const MAX_DEPTH: usize = 6;
/// The most state variables and struct members of a contract. Heuristic.
const MAX_VARIABLES: usize = 4_096;

/// The index of a term.
pub(crate) type TermId = usize;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Sort {
    /// An unsigned number. For a mapping or an array, its value is the sum of the entries.
    Number,
    /// An address.
    Account,
    Flag,
    Enum,
    /// Any other stored value.
    Opaque,
    /// Ether or tokens that the contract holds.
    Asset,
    /// A constant that a check compares with.
    Limit,
}

/// What identifies a term in another version of its contract.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TermKey {
    /// `positions[].debt`, or an expression.
    pub(crate) name: String,
    pub(crate) sort: Sort,
    /// The types of the keys and indices that lead to an entry.
    pub(crate) keys: Vec<String>,
    /// The byte offsets of the variable and of the members that lead to it. Empty if it is not stored.
    pub(crate) position: Vec<String>,
}

#[derive(Debug, Clone)]
pub(crate) struct Term {
    pub(crate) key: TermKey,
    pub(crate) origin: Origin,
    /// Whether an annotation can use its [text](Terms::text).
    pub(crate) fits_annotation: bool,
    /// The names of its values, if it is an enum.
    members: Vec<String>,
}

/// Where a term's value comes from.
#[derive(Debug, Clone)]
pub(crate) enum Origin {
    Storage,
    Constant(U256),
    /// The calldata of a view function.
    View(Bytes),
    Ether,
    Token(TokenName),
    /// All tokens that no variable or getter names, added up.
    OtherTokens,
}

#[derive(Debug)]
pub struct Terms {
    pub(crate) contract: ContractId,
    pub(crate) names: StateNames,
    list: Vec<Term>,
    by_name: HashMap<String, TermId>,
}

impl Term {
    pub(crate) fn computed(name: String, sort: Sort, origin: Origin) -> Self {
        let fits_annotation = !matches!(origin, Origin::OtherTokens);
        let key = TermKey { name, sort, keys: Vec::new(), position: Vec::new() };
        Self { key, origin, fits_annotation, members: Vec::new() }
    }

    /// A number as the code writes it: by its name, if the term is an enum.
    pub(crate) fn number_text(&self, value: U256) -> String {
        self.members.get(value.saturating_to::<usize>()).cloned().unwrap_or_else(|| value.to_string())
    }

    pub(crate) fn sort(&self) -> Sort {
        self.key.sort
    }

    /// Whether it has entries.
    pub(crate) fn is_keyed(&self) -> bool {
        !self.key.keys.is_empty()
    }

    pub(crate) fn is_sum(&self) -> bool {
        self.sort() == Sort::Number && self.is_keyed()
    }

    pub(crate) fn is_stored(&self) -> bool {
        matches!(self.origin, Origin::Storage)
    }

    /// The identifier of its variable, or of its innermost struct member.
    pub(crate) fn identifier(&self) -> &str {
        let path = self.key.name.trim_end_matches(".length").trim_end_matches("[]");
        path.rsplit('.').next().unwrap_or(path)
    }
}

impl Terms {
    pub fn of(build: &Build, contract: ContractId) -> Self {
        let names = StateNames::of(build, contract);
        let mut list = Vec::new();
        for field in &names.layout.fields {
            let key = TermKey {
                name: field.name.clone(),
                sort: Sort::Opaque,
                keys: Vec::new(),
                position: vec![field.begin.to_string()],
            };
            add_stored(&names, key, &field.ty, 0, &mut list);
        }
        let has_sum = list.iter().any(Term::is_sum);
        list.extend(getters(build, contract, &names, has_sum));
        list.push(Term::computed("address(this).balance".to_owned(), Sort::Asset, Origin::Ether));
        for token in TokenName::all(build, contract, &names) {
            list.push(Term::computed(token.balance.clone(), Sort::Asset, Origin::Token(token)));
        }
        list.push(Term::computed("the tokens held".to_owned(), Sort::Asset, Origin::OtherTokens));

        let by_name = list.iter().enumerate().map(|(id, term)| (term.key.name.clone(), id)).collect();
        Self { contract, names, list, by_name }
    }

    pub(crate) fn add(&mut self, term: Term) -> TermId {
        self.by_name.insert(term.key.name.clone(), self.list.len());
        self.list.push(term);
        self.list.len() - 1
    }

    pub(crate) fn get(&self, id: TermId) -> &Term {
        &self.list[id]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (TermId, &Term)> {
        self.list.iter().enumerate()
    }

    pub(crate) fn named(&self, name: &str) -> Option<TermId> {
        self.by_name.get(name).copied()
    }

    /// The term of which a stored value is an entry.
    pub(crate) fn of_value(&self, value: &StoredValue<'_>) -> Option<TermId> {
        let path = value.name(|_| String::new());
        match value.ty {
            StorageType::Array(..) => self.named(&format!("{path}.length")),
            _ => self.named(&path),
        }
    }

    /// The term as a whole: `total`, or `sum(positions.debt)`.
    pub(crate) fn text(&self, id: TermId) -> String {
        let term = self.get(id);
        if term.is_sum() { self.names.sum(&term.key.name.replace("[]", "")) } else { term.key.name.clone() }
    }

    /// One entry of the term: `total`, or `positions[…].debt`.
    pub(crate) fn entry_text(&self, id: TermId) -> String {
        self.get(id).key.name.replace("[]", "[…]")
    }
}

/// Adds the terms of a variable, or of a part of one.
fn add_stored(names: &StateNames, key: TermKey, ty: &StorageType, depth: usize, list: &mut Vec<Term>) {
    if depth > MAX_DEPTH || list.len() >= MAX_VARIABLES {
        return;
    }
    let entry = |key_type: &str| TermKey {
        name: format!("{}[]", key.name),
        keys: key.keys.iter().cloned().chain([key_type.to_owned()]).collect(),
        ..key.clone()
    };
    match ty {
        StorageType::Mapping(key_type, value) => add_stored(names, entry(type_name(key_type)), value, depth + 1, list),
        StorageType::Array(item, length) => {
            add_stored(names, entry("index"), item, depth + 1, list);
            if length.is_none() {
                let key = TermKey { name: format!("{}.length", key.name), sort: Sort::Number, ..key };
                list.push(Term { key, origin: Origin::Storage, fits_annotation: false, members: Vec::new() });
            }
        }
        StorageType::Struct(name) => {
            for member in names.layout.structs.get(name).into_iter().flatten() {
                let mut key = key.clone();
                key.name = format!("{}.{}", key.name, member.name);
                key.position.push(member.begin.to_string());
                add_stored(names, key, &member.ty, depth + 1, list);
            }
        }
        _ => {
            let fits_annotation = !matches!(ty, StorageType::Alias(_)) && (key.keys.is_empty() || can_be_summed(&key));
            let members = if let StorageType::Enum(members) = ty { members.clone() } else { Vec::new() };
            let key = TermKey { sort: sort_of(ty), ..key };
            list.push(Term { key, origin: Origin::Storage, fits_annotation, members });
        }
    }
}

/// Whether `sum` accepts the entries: those of nested mappings or of one array, or a member of their structs.
fn can_be_summed(key: &TermKey) -> bool {
    let has_nested_array = key.keys.len() > 1 && key.keys.iter().any(|key_type| key_type == "index");
    let has_struct_first = key.position.len() == 2 && key.name.ends_with(']');
    key.position.len() <= 2 && !has_nested_array && !has_struct_first
}

fn sort_of(ty: &StorageType) -> Sort {
    match type_name(ty) {
        "address" => Sort::Account,
        "bool" => Sort::Flag,
        "enum" => Sort::Enum,
        "uint" => Sort::Number,
        _ => Sort::Opaque,
    }
}

/// The kind of a value type, without its size.
fn type_name(ty: &StorageType) -> &'static str {
    match ty {
        StorageType::Contract => "address",
        StorageType::Value(name, _) if name.starts_with("address") => "address",
        StorageType::Value(name, _) if name.starts_with("uint") => "uint",
        StorageType::Alias(_) => "uint",
        StorageType::Value(name, _) if name == "bool" => "bool",
        StorageType::Enum(_) => "enum",
        _ => "other",
    }
}

/// The views without parameters that return an account, or a supply that no variable holds.
fn getters(build: &Build, contract: ContractId, names: &StateNames, has_sum: bool) -> Vec<Term> {
    let mut terms = Vec::new();
    for view in views(build, contract, names).filter(|view| view.inputs.is_empty()) {
        let sort = match &view.outputs[..] {
            [output] if is_plain(output) && output.ty == "address" => Sort::Account,
            [output] if is_number(output) && view.name == "totalSupply" && !has_sum => Sort::Number,
            _ => continue,
        };
        terms.push(Term::computed(names.getter(build, view), sort, Origin::View(view.selector().into())));
    }
    terms
}

/// The view functions that are not the getters of state variables.
pub(crate) fn views<'a>(
    build: &'a Build,
    contract: ContractId,
    names: &StateNames,
) -> impl Iterator<Item = &'a Function> {
    build.contract(contract).abi.functions().filter(|function| {
        function.state_mutability == StateMutability::View
            && names.layout.fields.iter().all(|field| field.name != function.name)
    })
}

/// Whether a parameter is not an enum, a contract or a user-defined type.
pub(crate) fn is_plain(parameter: &Param) -> bool {
    parameter.internal_type.as_ref().is_none_or(|internal_type| internal_type.to_string() == parameter.ty)
}

pub(crate) fn is_number(parameter: &Param) -> bool {
    parameter.ty.starts_with("uint") && !parameter.ty.ends_with(']') && is_plain(parameter)
}
