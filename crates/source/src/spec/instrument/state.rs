//! Reads the state that Solidity hides from a contract: the private variables of its bases, and the members of ERC-7201
//! namespaces. The declaring contract gets an internal getter.

use super::{
    runtime::DOCUMENTATION,
    scope::{Result, Scope, invalid},
    targets::{Host, StateVariable},
    writer::{Getter, Writer},
};
use crate::spec::{expression::Expression, types::Type};
use bellwether_syntax::{
    namespace,
    tree::{Syntax, Tree},
};

const GLOBALS: [&str; 5] = ["abi", "block", "msg", "this", "tx"];

/// A variable with the index of its host.
pub(super) type Declared<'a> = (usize, StateVariable<'a>);

impl<'a> Writer<'a> {
    /// The annotation's contract and its bases.
    pub(super) fn bases(&self) -> impl Iterator<Item = (usize, &'a Host<'a>)> + use<'a> {
        let (hosts, own) = (self.hosts, self.host);
        hosts.iter().enumerate().filter(move |(_, it)| hosts[own].is(it))
    }

    /// The variables that `name`, `Base.name` or `Struct.name` can mean.
    pub(super) fn candidates(&self, expression: &Expression, scope: &Scope<'_>) -> Vec<Declared<'a>> {
        let Some((owner, name)) = expression.qualified() else { return Vec::new() };
        if scope.position(owner.unwrap_or(name)).is_some() || GLOBALS.contains(&owner.unwrap_or(name)) {
            return Vec::new();
        }
        let is_owned = |(at, variable): &Declared<'_>| {
            owner.is_none_or(|owner| {
                variable.namespace.iter().chain([&self.hosts[*at].node]).any(|it| it.name() == owner)
            })
        };
        let all = self.bases().flat_map(|(at, base)| base.variables.iter().map(move |it| (at, *it)));
        all.filter(|(_, it)| it.name == name).filter(is_owned).collect()
    }

    /// The code that reads a hidden variable. `None` if the expression names none, or also names a visible one.
    pub(super) fn hidden(&mut self, expression: &Expression, scope: &Scope<'_>) -> Result<Option<String>> {
        let mut found = self.candidates(expression, scope);
        let is_visible =
            |(at, it): &Declared<'_>| it.namespace.is_none() && (*at == self.host || !it.node.is_private());
        let mut symbols = self.files[self.hosts[self.host].file].tree.symbols();
        if found.is_empty() || found.iter().any(is_visible) || symbols.any(|symbol| expression.name() == Some(symbol)) {
            return Ok(None);
        }
        if let [only] = found[..] {
            return self.getter(only).map(Some);
        }
        found.sort_by_key(|(at, _)| self.hosts[*at].node.name());
        let choices = found.iter().map(|(at, it)| {
            let is_shared = found.iter().filter(|(other, _)| other == at).count() > 1;
            format!("`{}.{}`", it.namespace.filter(|_| is_shared).unwrap_or(self.hosts[*at].node).name(), it.name)
        });
        invalid(format!("`{expression}` is declared more than once; write {}", Vec::from_iter(choices).join(" or ")))
    }

    /// A call that returns a variable, or a pointer to it.
    pub(super) fn getter(&mut self, (at, variable): Declared<'_>) -> Result<String> {
        if let Some(known) = self.getters.iter().find(|getter| getter.variable == variable.node.id()) {
            return Ok(format!("{}()", known.name));
        }
        let (host, name) = (&self.hosts[at], self.member());
        let returns = match variable.node.as_variable().is_some_and(|it| it.is_constant()) {
            true => host.declared(variable.node).replace(" storage", " memory"),
            false => host.declared(variable.node),
        };
        if !host.runtime.is_at_least(5, 0) && matches!(Type::read(variable.node.ty()), Type::Mapping(_)) {
            return invalid(format!(
                "`{}` is a private mapping, which needs Solidity 0.5; make it `internal`",
                variable.name
            ));
        }
        let body = match variable.namespace {
            Some(layout) => format!("{} return s$.{};", pointer(host, layout)?, variable.name),
            None => format!("return {};", variable.name),
        };
        let internal = host.runtime.visibility("internal");
        let text = format!("\n{DOCUMENTATION}function {name}() {internal} view returns ({returns}) {{ {body} }}\n");
        let call = format!("{name}()");
        self.getters.push(Getter { host: at, variable: variable.node.id(), name, text });
        Ok(call)
    }
}

/// Statements that point `s$` at a namespace. The contract's own accessor is preferred, since its slot may not follow the formula.
fn pointer(host: &Host<'_>, layout: Tree<'_>) -> Result<String> {
    let is_accessor = |node: &Tree<'_>| {
        let Syntax::Function(function) = node.syntax() else { return false };
        let is_pointer = |it: Tree<'_>| {
            it.type_name().referenced() == layout.id() && it.as_variable().is_some_and(|it| it.is_pointer())
        };
        matches!(node.mutability(), "pure" | "view")
            && function.parameters().count() == 0
            && function.returns().only().is_some_and(is_pointer)
    };
    let declaration = format!("{} storage s$", layout.name());
    if let [only] = Vec::from_iter(host.node.definitions().filter(is_accessor))[..] {
        return Ok(format!("{declaration} = {}();", only.name()));
    }
    let location = namespace(layout).unwrap_or_default();
    let hash = |id: &str| format!("uint256(keccak256(\"{}\"))", id.as_bytes().escape_ascii());
    let slot = match location.split_once(':') {
        Some(("erc7201", id)) => format!("uint256(keccak256(abi.encode({} - 1))) & ~uint256(255)", hash(id)),
        Some(("erc8042", id)) => hash(id),
        _ => {
            return invalid(format!(
                "the slot of `{location}` is unknown; add a `pure` function that returns the struct"
            ));
        }
    };
    Ok(format!("uint256 at$ = {slot}; {declaration}; assembly {{ {} := at$ }}", host.runtime.slot("s$")))
}
