//! Views of the nodes that have many parts.

use super::node::{Tree, Trees};
use crate::span::Span;

/// An `import`.
#[derive(Debug, Clone, Copy)]
pub struct Import<'a>(pub(super) Tree<'a>);

impl<'a> Import<'a> {
    /// The name of the imported source.
    pub fn file(self) -> &'a str {
        self.0.text("absolutePath")
    }

    /// `Name` in `import "A.sol" as Name`.
    pub fn file_alias(self) -> Option<&'a str> {
        Some(self.0.text("unitAlias")).filter(|alias| !alias.is_empty())
    }

    /// Whether it lists the names that it imports.
    pub fn has_symbols(self) -> bool {
        self.0.list("symbolAliases").count() > 0
    }

    /// The listed names, each as in the imported file and as in this one. Before 0.6, solc does not give them.
    pub fn symbols(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0.list("symbolAliases").iter().filter(|symbol| symbol.child("foreign").exists()).map(|symbol| {
            let original = symbol.child("foreign").name();
            (original, symbol.optional_text("local").unwrap_or(original))
        })
    }
}

/// The kind of a contract definition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum ContractKind {
    /// Can be deployed.
    Contract,
    /// Has functions without a body.
    Abstract,
    /// Has only declarations.
    Interface,
    /// Deployed once and linked.
    Library,
}

/// A contract, interface or library.
#[derive(Debug, Clone, Copy)]
pub struct Contract<'a>(pub(super) Tree<'a>);

impl<'a> Contract<'a> {
    pub fn kind(self) -> ContractKind {
        match self.0.text("contractKind") {
            "interface" => ContractKind::Interface,
            "library" => ContractKind::Library,
            _ if self.0.flag("abstract") => ContractKind::Abstract,
            _ => ContractKind::Contract,
        }
    }

    /// The names of the direct bases, without the qualifier of `Module.Base`.
    pub fn bases(self) -> impl Iterator<Item = &'a str> {
        self.base_names().filter_map(|base| base.name().rsplit('.').next())
    }

    /// The direct bases in the header, with their arguments.
    pub fn base_specifiers(self) -> Trees<'a> {
        self.0.list("baseContracts")
    }

    /// The nodes that name the direct bases.
    pub fn base_names(self) -> impl Iterator<Item = Tree<'a>> {
        self.base_specifiers().iter().map(|base| base.child("baseName"))
    }

    /// The ids of the contract and all its bases, the most derived first.
    pub fn linearized(self) -> impl DoubleEndedIterator<Item = i64> {
        self.0.list("linearizedBaseContracts").iter().filter_map(|id| id.number("value"))
    }
}

/// A function or modifier.
#[derive(Debug, Clone, Copy)]
pub struct Function<'a>(pub(super) Tree<'a>);

impl<'a> Function<'a> {
    /// Its name, or else `constructor`, `receive` or `fallback`.
    pub fn label(self) -> &'a str {
        match (self.0.name(), self.0.text("kind")) {
            ("", _) if self.is_constructor() => "constructor",
            ("", "") => "fallback",
            ("", name) | (name, _) => name,
        }
    }

    /// Also true of a constructor that is named after its contract.
    pub fn is_constructor(self) -> bool {
        self.0.text("kind") == "constructor" || self.0.flag("isConstructor")
    }

    pub fn parameters(self) -> Trees<'a> {
        self.0.child("parameters").list("parameters")
    }

    pub fn returns(self) -> Trees<'a> {
        self.0.child("returnParameters").list("parameters")
    }

    pub fn modifiers(self) -> impl Iterator<Item = &'a str> {
        self.0.list("modifiers").iter().map(|invocation| invocation.child("modifierName").name())
    }

    /// Whether it is `pure`. Old code says `constant` for that, so such a function counts unless it takes storage.
    pub fn is_pure(self) -> bool {
        let is_constant = self.0.flag("isDeclaredConst") || self.0.flag("constant");
        let takes_storage = self.parameters().iter().any(|parameter| parameter.type_identifier().contains("_storage"));
        self.0.mutability() == "pure" || is_constant && !takes_storage
    }

    /// Whether it is declared `virtual`, from 0.6 on.
    pub fn is_virtual(self) -> bool {
        self.0.flag("virtual")
    }

    /// Whether it has a body with no statement, and no modifier.
    pub fn is_empty(self) -> bool {
        self.0.body().exists() && self.statements().count() == 0 && self.modifiers().next().is_none()
    }

    /// Whether its body reverts unconditionally, before any statement that may return.
    pub fn always_reverts(self) -> bool {
        let may_return = |statement: &Tree<'_>| {
            statement.descendants().any(|part| matches!(part.kind(), "Return" | "InlineAssembly"))
        };
        self.statements().iter().take_while(|statement| !may_return(statement)).any(Tree::is_revert)
    }

    pub fn statements(self) -> Trees<'a> {
        self.0.child("body").list("statements")
    }
}

/// A variable, parameter or struct member.
#[derive(Debug, Clone, Copy)]
pub struct Variable<'a>(pub(super) Tree<'a>);

impl<'a> Variable<'a> {
    pub fn is_state(self) -> bool {
        self.0.flag("stateVariable")
    }

    pub fn is_constant(self) -> bool {
        self.0.flag("constant")
    }

    pub fn is_immutable(self) -> bool {
        self.0.text("mutability") == "immutable"
    }

    /// Whether a state variable takes a slot, in storage or transient storage.
    pub fn has_slot(self) -> bool {
        !self.is_constant() && !self.is_immutable()
    }

    pub fn is_transient(self) -> bool {
        self.0.text("storageLocation") == "transient"
    }

    /// Whether it is declared `storage`.
    pub fn is_pointer(self) -> bool {
        self.0.text("storageLocation") == "storage"
    }

    /// The initial value of a state variable or constant.
    pub fn value(self) -> Tree<'a> {
        self.0.child("value")
    }
}

/// Anything of the form `f(x)`.
#[derive(Debug, Clone, Copy)]
pub struct Call<'a> {
    pub kind: CallKind,
    pub callee: Tree<'a>,
    pub arguments: Trees<'a>,
    pub node: Tree<'a>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallKind {
    Function,
    Conversion,
    Struct,
}

impl<'a> Call<'a> {
    /// The arguments of `f({a: 1})`.
    pub fn named_arguments(self) -> impl Iterator<Item = (&'a str, Tree<'a>)> {
        self.node.list("names").iter().map(|name| name.text("value")).zip(self.arguments.iter())
    }

    /// Whether it is a message call, judging by the type of the function.
    pub fn is_external(self) -> bool {
        self.kind == CallKind::Function && self.callee.ty().contains(" external")
    }

    /// Whether the receiver is the first argument, through `using … for`.
    pub fn is_attached(self) -> bool {
        self.callee.is_attached_function()
    }

    /// The called function, without options such as `{value: 1}`.
    pub fn function(self) -> Tree<'a> {
        match self.callee.kind() {
            "FunctionCallOptions" => self.callee.child("expression"),
            _ => self.callee,
        }
    }

    /// Whether it has an option such as `gas` or `salt`.
    pub fn has_option(self, name: &str) -> bool {
        self.callee.kind() == "FunctionCallOptions"
            && self.callee.list("names").iter().any(|option| option.text("value") == name)
    }

    /// Whether it calls a function that is neither `view` nor `pure`.
    pub fn may_change_state(self) -> bool {
        let is_read_only = ["_view", "_pure"].iter().any(|mutability| self.function_kind().ends_with(mutability));
        self.kind == CallKind::Function && !is_read_only && !self.function_kind().starts_with("t_function_event")
    }

    /// Whether it is a `call`, `delegatecall` or `staticcall`, which returns `false` if the callee reverts.
    pub fn is_low_level(self) -> bool {
        self.function_kind().starts_with("t_function_bare")
    }

    /// The callee's type without its parameters: `t_function_external_view`.
    fn function_kind(self) -> &'a str {
        self.callee.type_identifier().split('$').next().unwrap_or_default()
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Literal<'a>(pub(super) Tree<'a>);

impl<'a> Literal<'a> {
    /// The digits of a number or the content of a string.
    pub fn value(self) -> &'a str {
        self.0.text("value")
    }

    /// The digits of a number that has no unit such as `ether`.
    pub fn number(self) -> Option<&'a str> {
        (self.0.text("kind") == "number" && self.0.text("subdenomination").is_empty()).then(|| self.value())
    }

    pub fn string(self) -> Option<&'a str> {
        (self.0.text("kind") == "string").then(|| self.value())
    }

    /// The bytes of any kind of string, in hex.
    pub fn hex(self) -> Option<&'a str> {
        (!matches!(self.0.text("kind"), "number" | "bool")).then(|| self.0.text("hexValue"))
    }
}

/// A block of inline assembly.
#[derive(Debug, Clone, Copy)]
pub struct Assembly<'a>(pub(super) Tree<'a>);

impl<'a> Assembly<'a> {
    /// Its tree, from 0.6 on.
    pub fn yul(self) -> Tree<'a> {
        self.0.child("AST")
    }

    /// Its text, before 0.6.
    pub fn text(self) -> &'a str {
        self.0.text("operations")
    }

    /// Whether an identifier in it is the `.slot` of a Solidity variable.
    pub fn is_slot(self, identifier: Tree<'_>) -> bool {
        let mut references = self.0.list("externalReferences").iter();
        references.any(|reference| reference.flag("isSlot") && reference.span() == identifier.span())
    }

    /// Whether it uses an instruction, such as `sstore`.
    pub fn uses(self, instruction: &str) -> bool {
        let calls_it =
            |node: Tree<'_>| node.kind() == "YulFunctionCall" && node.child("functionName").name() == instruction;
        self.yul().descendants().any(calls_it) || self.text().contains(&format!("{instruction}("))
    }

    /// The Solidity declarations that it refers to.
    pub fn references(self) -> Vec<AssemblyReference<'a>> {
        let read = |entry: Tree<'a>| {
            // Before 0.6, an entry holds the reference under its name.
            let (name, reference) = match entry.fields().iter().next() {
                Some(reference) => (reference.key(), reference),
                None => (self.yul().innermost_at(entry.span()?).name(), entry),
            };
            let is_slot = reference.flag("isSlot");
            let name = name.split('.').next()?;
            let name = name.strip_suffix("_slot").filter(|_| is_slot).unwrap_or(name);
            Some(AssemblyReference { name, id: reference.number("declaration")?, span: reference.span()?, is_slot })
        };
        self.0.list("externalReferences").iter().filter_map(read).collect()
    }
}

/// The use of a Solidity variable or constant in assembly.
#[derive(Debug, Clone, Copy)]
pub struct AssemblyReference<'a> {
    /// Without `.slot`.
    pub name: &'a str,
    /// The id of the declaration.
    pub id: i64,
    pub span: Span,
    pub is_slot: bool,
}
