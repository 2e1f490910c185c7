//! The [`Terms`] of a contract: the expressions that candidates are made of. They are chosen by type, never by name.

use super::trial::Place;
use crate::{
    code::{Layout, Lineage, StorageField as Field, StorageType as Type},
    compile::{Build, Contract, ContractId, SourceRange},
    syntax::{Definition, Node, NodeKind, tokens::tokens},
};
use alloy_json_abi::{Function, InternalType, Param, StateMutability};
use std::collections::BTreeSet;

/// The most terms of one kind. Heuristic: the number of candidates grows with its square.
const MAX_TERMS: usize = 16;
/// The argument passed to a view function that takes one number, such as a share price conversion.
const UNIT: &str = "1e18";
const ETHER: &str = "address(this).balance";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sort {
    /// An unsigned state variable.
    Number,
    /// The sum of a mapping or an array.
    Sum,
    /// The ether or the tokens that the contract holds.
    Asset,
    /// The unsigned result of a view function.
    View,
    /// An address in a state variable, or from a view function.
    Account,
    /// A boolean, an enum or the address of a contract.
    Setting,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Term {
    pub(super) sort: Sort,
    pub(super) text: String,
    /// The index of the first of [`Terms::homes`] in which the term is visible.
    pub(super) home: usize,
}

impl Term {
    /// Whether the term is the contract's ether balance.
    pub(super) fn is_ether(&self) -> bool {
        self.text == ETHER
    }
}

/// A function that returns a number, paired with a view that may preview that number from the function's leading
/// arguments.
#[derive(Debug)]
pub(super) struct Quote {
    pub(super) action: Place,
    pub(super) call: String,
}

#[derive(Debug)]
pub(super) struct Terms {
    /// The base contracts in the project's own code, followed by the contract itself.
    pub(super) homes: Vec<Place>,
    pub(super) all: Vec<Term>,
    /// The upper bounds in the contract's checks: `<=` or `<`, and a constant or a variable.
    pub(super) limits: Vec<(&'static str, Term)>,
    pub(super) quotes: Vec<Quote>,
    /// The definitions of all bases, dependencies included, followed by the contract's own.
    pub(super) bases: Vec<SourceRange>,
    pub(super) layout: Layout,
}

impl Terms {
    pub(super) fn of(build: &Build, id: ContractId) -> Self {
        let contract = &**build.contract(id);
        let lineage = Lineage::of(build, contract.source, &contract.name).contracts.into_iter();
        let bases = Vec::from_iter(lineage.filter_map(|(source, declared)| {
            let is_it = |node: &&Node| node.kind == NodeKind::Contract && node.name == declared.name;
            Some((source, build.source(source).ast.nodes.iter().find(is_it)?.span))
        }));
        let homes = bases.iter().copied().filter(|(source, _)| !build.source(*source).foreign);
        let reader = Reader { build, contract, homes: homes.collect() };
        let layout = Layout::of(build, id).unwrap_or_default();
        let mut all = Vec::from_iter(layout.fields.iter().flat_map(|field| reader.of_variable(&layout, field)));
        let is_variable = |function: &Function| layout.fields.iter().any(|field| field.name == function.name);
        all.extend(contract.abi.functions().filter(|it| !is_variable(it)).flat_map(|it| reader.of_view(it)));
        let is_payable = |function: &Function| function.state_mutability == StateMutability::Payable;
        if contract.abi.receive.is_some() || contract.abi.functions().any(is_payable) {
            all.push(Term { sort: Sort::Asset, text: ETHER.to_owned(), home: 0 });
        }
        let homes = reader.homes.iter().filter_map(|range| Place::of(build, *range)).collect();
        Self { homes, limits: reader.limits(&all), quotes: reader.quotes(), all, bases, layout }
    }

    pub(super) fn of_sorts<'a>(&'a self, sorts: &'a [Sort]) -> impl Iterator<Item = &'a Term> {
        sorts.iter().flat_map(|sort| self.all.iter().filter(move |term| term.sort == *sort).take(MAX_TERMS))
    }

    /// The first contract in which all of these terms are visible.
    pub(super) fn home(&self, terms: &[&Term]) -> Option<&Place> {
        self.homes.get(terms.iter().map(|term| term.home).max()?)
    }
}

struct Reader<'a> {
    build: &'a Build,
    contract: &'a Contract,
    homes: Vec<SourceRange>,
}

impl Reader<'_> {
    fn last_home(&self) -> usize {
        self.homes.len().saturating_sub(1)
    }

    /// The definitions of an external function in the project's own code, base first, each with its contract's index in
    /// `homes`.
    fn definitions(&self, function: &Function) -> impl DoubleEndedIterator<Item = (usize, SourceRange)> {
        let selector = Some(function.selector().0);
        self.homes.iter().enumerate().filter_map(move |(home, (source, span))| {
            let mut nodes = self.build.source(*source).ast.nodes.iter();
            Some((home, (*source, nodes.find(|node| node.selector == selector && span.contains(node.span))?.span)))
        })
    }

    /// The index in `homes` of the contract where a variable is visible; `None` for a private variable of a dependency.
    fn home_of(&self, field: &Field) -> Option<usize> {
        let (source, span) = field.declaration?;
        let own = self.homes.iter().position(|home| home.0 == source && home.1.contains(span));
        own.or_else(|| (!is_private(self.build, (source, span))).then(|| self.last_home()))
    }

    fn is_token(&self, type_name: &str) -> bool {
        let named = self.build.contract_ids().map(|id| self.build.contract(id)).filter(|it| it.name == type_name);
        named.flat_map(|it| it.abi.functions()).any(|function| function.signature() == "balanceOf(address)")
    }

    fn of_variable(&self, layout: &Layout, field: &Field) -> Vec<Term> {
        let (Some(home), name) = (self.home_of(field).filter(|_| !field.is_gap()), &field.name) else {
            return Vec::new();
        };
        let term = |sort, text| Term { sort, text, home };
        let mut item = &field.ty;
        while let Type::Mapping(_, inner) | Type::Array(inner, _) = item {
            item = inner;
        }
        match (&field.ty, item) {
            (Type::Value(..), _) if is_unsigned(item) => vec![term(Sort::Number, name.clone())],
            (Type::Value(ty, _), _) if ty.starts_with("address") => vec![term(Sort::Account, name.clone())],
            (Type::Value(ty, _), _) if ty == "bool" => vec![term(Sort::Setting, name.clone())],
            (Type::Enum(_), _) => vec![term(Sort::Setting, name.clone())],
            (Type::Contract, _) => {
                let held = field.type_name.strip_prefix("contract ").filter(|ty| self.is_token(ty));
                let held = held.map(|_| term(Sort::Asset, format!("{name}.balanceOf(address(this))")));
                held.into_iter().chain([term(Sort::Setting, format!("address({name})"))]).collect()
            }
            (Type::Mapping(..) | Type::Array(..), _) if is_unsigned(item) => {
                vec![term(Sort::Sum, format!("sum({name})"))]
            }
            (outer, Type::Struct(of)) => {
                let members = layout.structs.get(of).into_iter().flatten().filter(|member| is_unsigned(&member.ty));
                let of_member = |member: &Field| match outer {
                    Type::Struct(_) => term(Sort::Number, format!("{name}.{}", member.name)),
                    _ => term(Sort::Sum, format!("sum({name}.{})", member.name)),
                };
                members.map(of_member).collect()
            }
            _ => Vec::new(),
        }
    }

    fn of_view(&self, function: &Function) -> Option<Term> {
        let [output] = &function.outputs[..] else { return None };
        let home = self.definitions(function).next().map_or(self.last_home(), |(home, _)| home);
        // The getter of a constant or an immutable.
        let is_fixed = self.definitions(function).any(|(_, (source, span))| {
            self.build.source(source).ast.function_at(span).is_some_and(|it| it.kind == NodeKind::Getter)
        });
        let call = |argument: &str| match is_fixed {
            true => function.name.clone(),
            false => format!("this.{}({argument})", function.name),
        };
        let (sort, text) = match (&function.inputs[..], &output.internal_type) {
            _ if function.state_mutability != StateMutability::View => return None,
            ([], _) if is_number(output) && !is_fixed => (Sort::View, call("")),
            ([input], _) if is_number(output) && input.ty == "uint256" => (Sort::View, call(UNIT)),
            ([], Some(InternalType::Contract(ty))) if self.is_token(ty) => {
                (Sort::Asset, format!("{}.balanceOf(address(this))", call("")))
            }
            ([], Some(InternalType::Contract(_))) => return None,
            ([], _) if output.ty == "address" => (Sort::Account, call("")),
            _ => return None,
        };
        Some(Term { sort, text, home })
    }

    fn quotes(&self) -> Vec<Quote> {
        let with_number = |it: &&Function| matches!(&it.outputs[..], [output] if is_number(output));
        let (views, actions): (Vec<_>, Vec<_>) = (self.contract.abi.functions().filter(with_number))
            .partition(|it| matches!(it.state_mutability, StateMutability::View | StateMutability::Pure));
        let pairs = actions.iter().flat_map(|action| views.iter().map(move |view| (action, view)));
        let quotes = pairs.filter_map(|(action, view)| {
            let taken = action.inputs.get(..view.inputs.len()).filter(|taken| !taken.is_empty())?;
            let fits = taken.iter().zip(&view.inputs).all(|(given, it)| given.ty == it.ty && !given.name.is_empty());
            let action = Place::of(self.build, self.definitions(action).next_back().filter(|_| fits)?.1)?;
            let arguments = Vec::from_iter(taken.iter().map(|it| it.name.as_str()));
            Some(Quote { action, call: format!("this.{}({})", view.name, arguments.join(", ")) })
        });
        quotes.take(MAX_TERMS * 4).collect()
    }

    fn limits(&self, terms: &[Term]) -> Vec<(&'static str, Term)> {
        let (mut limits, mut constants) = (Vec::new(), BTreeSet::new());
        for (home, (source, span)) in self.homes.iter().enumerate() {
            let source = self.build.source(*source);
            let words = tokens(span.text(&source.text));
            let declarations = words.split(|word| word.text == ";").filter(|declaration| {
                declaration.iter().any(|word| word.depth == 1 && matches!(word.text, "constant" | "immutable"))
            });
            let names = declarations.filter_map(|it| it.split(|word| word.text == "=").next()?.last());
            constants.extend(names.map(|word| word.text));
            for decision in source.ast.decisions.iter().filter(|it| span.contains(it.span)) {
                for (operator, text) in compared(decision.condition.text(&source.text)) {
                    let is_known = constants.contains(text)
                        || text.starts_with(|it: char| it.is_ascii_digit()) && !matches!(text, "0" | "1")
                        || terms.iter().any(|term| term.sort == Sort::Number && term.text == text);
                    let limit = (operator, Term { sort: Sort::Number, text: text.to_owned(), home });
                    if is_known && !limits.contains(&limit) {
                        limits.push(limit);
                    }
                }
            }
        }
        limits.truncate(MAX_TERMS);
        limits
    }
}

/// The single-token right operands of a condition's comparisons. `require(x <= MAX)` and `if (x > MAX) revert` both
/// give `<=`.
fn compared(condition: &str) -> Vec<(&'static str, &str)> {
    let words = Vec::from_iter(tokens(condition).into_iter().map(|token| token.text));
    let comparisons = words.split(|word| matches!(*word, "&" | "|" | "," | ")"));
    let limits = comparisons.filter_map(|words| match words {
        [.., "<", "=", limit] | [.., ">", limit] => Some(("<=", *limit)),
        [.., ">", "=", limit] | [.., "<", limit] => Some(("<", *limit)),
        _ => None,
    });
    limits.collect()
}

/// Whether a variable or a function is declared `private`.
pub(super) fn is_private(build: &Build, (source, span): SourceRange) -> bool {
    Definition::at(&build.source(source).text, span).is("private")
}

fn is_unsigned(ty: &Type) -> bool {
    matches!(ty, Type::Value(name, _) if name.starts_with("uint"))
}

/// Whether a parameter is a plain `uint`, not an enum or a user-defined type.
pub(super) fn is_number(parameter: &Param) -> bool {
    let is_plain = parameter.internal_type.as_ref().is_none_or(|it| it.to_string() == parameter.ty);
    parameter.ty.starts_with("uint") && !parameter.ty.ends_with(']') && is_plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_and_its_negation_give_one_limit() {
        assert_eq!(compared("fee <= MAX && f(a) < 100"), [("<=", "MAX"), ("<", "100")]);
        assert_eq!(compared("fee > MAX || a >= 100"), [("<=", "MAX"), ("<", "100")]);
        assert_eq!(compared("fee <= MAX + 1 || a == b"), []);
    }
}
