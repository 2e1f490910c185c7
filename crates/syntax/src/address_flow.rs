//! An [`AddressFlow`] is the data flow of addresses in one source: the variables that they are copied between, and the
//! contract types that they are cast to. An `address token_` that reaches `IERC20(token)` is the address of an
//! `IERC20`.
//!
//! State variables, struct members and functions are identified by name, since a source may be compiled separately from
//! the one that declares them. Parameters and local variables are identified by AST id.

pub(super) mod indirect;

use super::tree::{Call, CallKind, Function, Syntax, SyntaxTree, Tree};
use alloy_primitives::Address;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};

/// A variable or expression that holds an address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Holder {
    /// A parameter or local variable of this source.
    Local(i64),
    /// A state variable or a struct member of this name.
    Named(String),
    /// The parameter at this index of the function, modifier or contract (its constructor) of this name.
    Parameter(String, u16),
    /// `msg.sender` in a constructor of this source.
    Deployer,
    /// `msg.sender` elsewhere in this source.
    Caller,
    /// The return value of a function or public getter of this name.
    Result(String),
    /// A registry entry with a constant key such as `"PriceFeed"`, in a mapping or returned by a function that takes
    /// the key.
    Key(String),
    /// An address literal.
    Literal(Address),
}

/// The parameters of a function.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parameters {
    /// The name of the contract that defines it; empty for a function outside of contracts.
    pub contract: String,
    /// The function's name, or `constructor`.
    pub function: String,
    /// The name and AST id of each parameter.
    pub parameters: Vec<(String, i64)>,
}

/// The copies and uses of addresses in one source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddressFlow {
    /// Copies: from, to. Sorted.
    pub copies: Vec<(Holder, Holder)>,
    /// The contract types that holders are used as. Sorted.
    pub uses: Vec<(Holder, String)>,
    /// Functions with parameters.
    pub functions: Vec<Parameters>,
    /// The constant keys of registry entries.
    pub keys: BTreeSet<String>,
}

impl AddressFlow {
    /// Reads the compact JSON tree of a source.
    pub fn read(json: &Value) -> Self {
        Self::of(Tree::new(&SyntaxTree::of_json(json)))
    }

    pub(super) fn of(node: Tree<'_>) -> Self {
        let mut reader = Reader::default();
        reader.declare(node, "");
        reader.visit(node);
        let Reader { mut flow, .. } = reader;
        flow.copies.sort();
        flow.copies.dedup();
        flow.uses.sort();
        flow.uses.dedup();
        flow
    }

    /// Where a holder's address is copied to, in this source.
    pub fn copied_from<'a>(&'a self, holder: &'a Holder) -> impl Iterator<Item = &'a Holder> {
        let first = self.copies.partition_point(|(from, _)| from < holder);
        self.copies[first..].iter().take_while(move |(from, _)| from == holder).map(|(_, to)| to)
    }

    /// The address literals of this source.
    pub fn literals(&self) -> BTreeSet<Address> {
        let holders = self.copies.iter().map(|(from, _)| from).chain(self.uses.iter().map(|(of, _)| of));
        let literal = |holder| match holder {
            &Holder::Literal(address) => Some(address),
            _ => None,
        };
        holders.filter_map(literal).collect()
    }

    /// The contract types that a holder is used as, in this source.
    pub fn uses_of<'a>(&'a self, holder: &'a Holder) -> impl Iterator<Item = &'a str> {
        let first = self.uses.partition_point(|(of, _)| of < holder);
        self.uses[first..].iter().take_while(move |(of, _)| of == holder).map(|(_, name)| name.as_str())
    }
}

/// The uses of an address across several sources.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Uses {
    /// The contract types that it is used as.
    pub types: BTreeSet<String>,
    /// The holders through which other sources can get the address: function results and [`Holder::Key`] entries.
    pub given_as: BTreeSet<Holder>,
}

/// The uses of an address across these sources. The first source declares `holder`.
pub fn used_as(sources: &[&AddressFlow], holder: Holder) -> Uses {
    let mut found = Uses::default();
    for (source, holder) in reached(sources, [(0, holder)], |_| None) {
        found.types.extend(sources[source].uses_of(&holder).map(str::to_owned));
        if matches!(holder, Holder::Result(_) | Holder::Key(_)) {
            found.given_as.insert(holder);
        }
    }
    found
}

/// The holders that addresses are copied to, each with the index of a source. `alias` gives a holder's other name in its source.
fn reached(
    sources: &[&AddressFlow],
    from: impl IntoIterator<Item = (usize, Holder)>,
    alias: fn(&Holder) -> Option<Holder>,
) -> BTreeSet<(usize, Holder)> {
    // A local variable's id is valid only in its own source.
    let mut seen: BTreeSet<(usize, Holder)> = BTreeSet::new();
    // Resolves a holder in each source that can see it.
    let places = |source: usize, holder: &Holder| -> Vec<(usize, Holder)> {
        match holder {
            Holder::Local(_) | Holder::Deployer | Holder::Caller => vec![(source, holder.clone())],
            Holder::Named(_) | Holder::Result(_) | Holder::Key(_) | Holder::Literal(_) => {
                (0..sources.len()).map(|source| (source, holder.clone())).collect()
            }
            Holder::Parameter(function, index) => {
                let called = |it: &&Parameters| {
                    it.function == *function || (it.function == "constructor" && it.contract == *function)
                };
                let functions = sources
                    .iter()
                    .enumerate()
                    .flat_map(|(at, other)| other.functions.iter().filter(called).map(move |function| (at, function)));
                let parameters = functions.filter_map(|(at, it)| Some((at, it.parameters.get(usize::from(*index))?)));
                parameters.map(|(at, (_, number))| (at, Holder::Local(*number))).collect()
            }
        }
    };
    let mut open: Vec<_> = from.into_iter().flat_map(|(source, holder)| places(source, &holder)).collect();
    while let Some((source, holder)) = open.pop() {
        if !seen.insert((source, holder.clone())) {
            continue;
        }
        for name in alias(&holder).iter().chain([&holder]) {
            open.extend(sources[source].copied_from(name).flat_map(|to| places(source, to)));
        }
    }
    seen
}

#[derive(Default)]
struct Reader {
    flow: AddressFlow,
    /// The holder of each variable that the source declares.
    holders: HashMap<i64, Holder>,
    /// The values of string constants, by AST id.
    texts: HashMap<i64, String>,
    /// Whether the current node is in a constructor.
    in_constructor: bool,
    /// The name of the current function, if it returns a single address.
    returning: Option<String>,
}

/// The name of the contract in `contract IERC20` and `type(contract IERC20)`.
fn contract_type(node: Tree<'_>) -> Option<&str> {
    let name = node.ty();
    let name = name.strip_prefix("type(").map_or(name, |name| name.trim_end_matches(')'));
    name.strip_prefix("contract ")
}

/// The name of the contract in the type of a variable: `contract IERC20`, `contract IERC20[] memory`.
fn declared_contract(node: Tree<'_>) -> Option<&str> {
    let is_name = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '$');
    let name = contract_type(node)?;
    Some(name.split(|letter| !is_name(letter)).next().unwrap_or(name))
}

impl Reader {
    /// The first pass: records the declarations.
    fn declare(&mut self, node: Tree<'_>, contract: &str) {
        let mut inside = contract;
        match (node.syntax(), node.id()) {
            (Syntax::Contract(_), _) => inside = node.name(),
            (Syntax::Function(definition) | Syntax::Modifier(definition), _) => {
                let function = if definition.is_constructor() { "constructor" } else { node.name() }.to_owned();
                let parameters: Vec<(String, i64)> = definition
                    .parameters()
                    .iter()
                    .map(|parameter| (parameter.name().to_owned(), parameter.id().unwrap_or(-1)))
                    .collect();
                // `returns (address pool)`
                if let Some(id) = result(definition).and_then(Tree::id) {
                    self.flow.copies.push((Holder::Local(id), Holder::Result(function.clone())));
                }
                if !parameters.is_empty() {
                    self.flow.functions.push(Parameters { contract: contract.to_owned(), function, parameters });
                }
            }
            (Syntax::Variable(variable), Some(id)) => {
                let (is_named, name) = (variable.is_state(), node.name().to_owned());
                // Before 0.5.11 the ABI lacks the contract type of a parameter.
                if !is_named && let Some(contract) = declared_contract(node) {
                    self.flow.uses.push((Holder::Local(id), contract.to_owned()));
                }
                if is_named && node.is_public() && is_value(node) {
                    self.flow.copies.push((Holder::Named(name.clone()), Holder::Result(name.clone())));
                }
                if let Some(text) = short_text(variable.value()).filter(|_| variable.is_constant()) {
                    self.texts.insert(id, text.to_owned());
                }
                self.holders.insert(id, if is_named { Holder::Named(name) } else { Holder::Local(id) });
            }
            (Syntax::Struct { members }, _) => {
                self.holders.extend(
                    members.iter().filter_map(|member| Some((member.id()?, Holder::Named(member.name().to_owned())))),
                );
                return;
            }
            _ => {}
        }
        node.children().for_each(|child| self.declare(child, inside));
    }

    fn visit(&mut self, node: Tree<'_>) {
        let syntax = node.syntax();
        self.visit_indirect(syntax);
        if matches!(syntax, Syntax::Call(_) | Syntax::Index { .. })
            && let Some(Holder::Key(name)) = self.holder(node)
        {
            self.record_key(node, name);
        }
        match syntax {
            Syntax::Function(function) => {
                self.in_constructor = function.is_constructor();
                self.returning = result(function).map(|_| node.name().to_owned());
                node.children().for_each(|child| self.visit(child));
                (self.in_constructor, self.returning) = (false, None);
                return;
            }
            Syntax::Return(value) => {
                if let Some(function) = self.returning.clone() {
                    self.copy_to(value, Holder::Result(function));
                }
            }
            Syntax::Assignment { operator: "=", left, right } => {
                for right in alternatives(right) {
                    match (tuple(left), tuple(right)) {
                        (Some(left), Some(right)) => {
                            left.into_iter().zip(right).for_each(|(to, from)| self.copy(from, to));
                        }
                        _ => self.copy(right, left),
                    }
                }
            }
            Syntax::Let { variables, value } => {
                for value in alternatives(value) {
                    for (variable, value) in variables.iter().zip(tuple(value).unwrap_or_else(|| vec![value])) {
                        if let Some(to) = variable.id() {
                            self.copy_to(value, Holder::Local(to));
                        }
                    }
                }
            }
            // An initializer of a state variable: `address token = address(token_);`
            Syntax::Variable(variable) => {
                if let Some(to) = node.id().and_then(|id| self.holders.get(&id).cloned()) {
                    self.copy_to(variable.value(), to);
                }
            }
            Syntax::Call(call) => self.call(call),
            Syntax::Invocation { modifier, arguments } => self.pass(modifier.name(), arguments.iter(), 0),
            _ => {}
        }
        node.children().for_each(|child| self.visit(child));
    }

    /// Records a registry lookup with a constant key.
    fn record_key(&mut self, node: Tree<'_>, name: String) {
        if let Some(contract) = contract_type(node) {
            self.flow.uses.push((Holder::Key(name.clone()), contract.to_owned()));
        }
        self.flow.keys.insert(name);
    }

    fn call(&mut self, call: Call<'_>) {
        match (call.kind, call.callee.syntax()) {
            (CallKind::Conversion, _) => self
                .flow
                .uses
                .extend(self.holder(call.arguments.get(0)).zip(contract_type(call.node).map(str::to_owned))),
            (CallKind::Struct, _) => {
                call.named_arguments().for_each(|(name, value)| self.copy_to(value, Holder::Named(name.to_owned())));
            }
            (_, Syntax::Identifier(name)) => self.pass(name, call.arguments.iter(), 0),
            (_, Syntax::Member { base, name }) => {
                if matches!(name, "call" | "staticcall") {
                    self.low_level(call, base);
                }
                if call.is_attached() {
                    self.pass(name, std::iter::once(base), 0);
                }
                self.pass(name, call.arguments.iter(), usize::from(call.is_attached()));
            }
            _ => {}
        }
    }

    /// `token.call(abi.encodeWithSelector(IERC20.transfer.selector, …))` uses `token` as an `IERC20`.
    fn low_level(&mut self, call: Call<'_>, on: Tree<'_>) {
        let Some(holder) = self.holder(on) else { return };
        for inside in call.arguments.iter().flat_map(Tree::descendants) {
            if let Syntax::Member { base, name: "selector" } = inside.syntax()
                && let Some(name) = contract_type(base.receiver())
            {
                self.flow.uses.push((holder.clone(), name.to_owned()));
            }
        }
    }

    fn pass<'a>(&mut self, function: &str, arguments: impl Iterator<Item = Tree<'a>>, first: usize) {
        for (index, argument) in arguments.enumerate() {
            if let Ok(index) = u16::try_from(index + first) {
                self.copy_to(argument, Holder::Parameter(function.to_owned(), index));
            }
        }
    }

    fn copy(&mut self, from: Tree<'_>, to: Tree<'_>) {
        if let Some(to) = self.holder(to) {
            self.copy_to(from, to);
        }
    }

    fn copy_to(&mut self, from: Tree<'_>, to: Holder) {
        for from in alternatives(from) {
            self.copy_one(from, to.clone());
        }
    }

    fn copy_one(&mut self, from: Tree<'_>, to: Holder) {
        if let Some(from) = self.holder(from)
            && from != to
        {
            self.flow.copies.push((from, to));
        }
    }

    /// The variable, member, element or result that an expression refers to, ignoring conversions and parentheses.
    fn holder(&self, node: Tree<'_>) -> Option<Holder> {
        let named = |name: &str| is_value(node).then(|| Holder::Named(name.to_owned()));
        match node.syntax() {
            // An unknown declaration is in another source: a state variable of a base.
            Syntax::Identifier(name) => {
                node.referenced().and_then(|id| self.holders.get(&id).cloned()).or_else(|| named(name))
            }
            Syntax::Member { base, name } => match (base.name(), name) {
                ("msg", "sender") => Some(if self.in_constructor { Holder::Deployer } else { Holder::Caller }),
                ("msg" | "tx" | "block", _) => None,
                _ => named(name),
            },
            Syntax::Literal(literal) if is_value(node) => literal.number()?.parse().ok().map(Holder::Literal),
            Syntax::Index { base, index } => self.key(index).or_else(|| self.holder(base)),
            Syntax::Tuple(parts) => self.holder(parts.only()?),
            Syntax::Call(Call { kind: CallKind::Conversion, arguments, .. }) => self.holder(arguments.get(0)),
            Syntax::Call(Call { kind: CallKind::Function, callee, arguments, .. })
                if is_value(node) && !matches!(callee.syntax(), Syntax::New) =>
            {
                let name = callee.last_name();
                let key = arguments.iter().find_map(|argument| self.key(argument));
                key.or_else(|| (!name.is_empty()).then(|| Holder::Result(name.to_owned())))
            }
            _ => None,
        }
    }

    /// The registry entry that a string literal or constant names.
    fn key(&self, node: Tree<'_>) -> Option<Holder> {
        let declared = node.referenced();
        let text = declared.and_then(|id| self.texts.get(&id).map(String::as_str)).or_else(|| short_text(node));
        text.map(|text| Holder::Key(text.to_owned()))
    }
}

/// The only value that a function returns, if that is an address.
fn result(function: Function<'_>) -> Option<Tree<'_>> {
    function.returns().only().filter(|result| is_value(*result))
}

/// Whether an expression or a variable holds addresses.
fn is_value(node: Tree<'_>) -> bool {
    holds_address(node.ty())
}

/// A string literal that may be a key: at most 32 bytes, without whitespace.
fn short_text(node: Tree<'_>) -> Option<&str> {
    node.as_literal()?.string().filter(|text| (1..=32).contains(&text.len()) && !text.contains(char::is_whitespace))
}

/// Whether a type is an address, a contract, or a collection of them.
fn holds_address(ty: &str) -> bool {
    !ty.starts_with("function") && !ty.starts_with("type(") && (ty.contains("address") || ty.contains("contract "))
}

/// The values that an expression may have: both of `a ? b : c`.
fn alternatives(node: Tree<'_>) -> Vec<Tree<'_>> {
    match node.syntax() {
        Syntax::Conditional { then, otherwise, .. } => [then, otherwise].into_iter().flat_map(alternatives).collect(),
        _ => vec![node],
    }
}

/// The components of a tuple.
fn tuple(node: Tree<'_>) -> Option<Vec<Tree<'_>>> {
    if let Syntax::Tuple(parts) = node.syntax() { Some(parts.iter().collect()) } else { None }
}
