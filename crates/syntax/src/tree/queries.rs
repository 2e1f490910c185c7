//! What a node is and has, whatever its kind. A question that does not apply to a node gets an empty answer.

use super::{
    kinds::Syntax,
    node::Tree,
    views::{Call, Function, Literal, Variable},
};
use crate::span::Span;

impl<'a> Tree<'a> {
    /// The definitions that stand directly in a source or contract.
    pub fn definitions(self) -> impl Iterator<Item = Self> {
        self.list("nodes").iter()
    }

    /// The compiler's id of a declaration, unique among the sources that were compiled together.
    pub fn id(self) -> Option<i64> {
        self.number("id")
    }

    /// The id of the declaration that a name refers to.
    pub fn referenced(self) -> Option<i64> {
        self.number("referencedDeclaration")
    }

    /// The name of a definition or an identifier.
    pub fn name(self) -> &'a str {
        self.text("name")
    }

    /// `b` for both `b` and `a.b`.
    pub fn last_name(self) -> &'a str {
        self.optional_text("memberName").unwrap_or_else(|| self.name())
    }

    /// `Module.Library.name`, as it is written.
    pub fn dotted_name(self) -> String {
        match self.syntax() {
            Syntax::Member { base, name } => format!("{}.{name}", base.dotted_name()),
            _ => self.name().to_owned(),
        }
    }

    /// Whether it names a contract, a library or an imported file, and not a value.
    pub fn is_namespace(self) -> bool {
        self.ty().starts_with("type(") || self.ty().starts_with("module ")
    }

    /// The qualified name of a type: `Vault.Position`.
    pub fn canonical_name(self) -> &'a str {
        self.optional_text("canonicalName").unwrap_or_else(|| self.name())
    }

    /// A variable's type with its data location, which solc omits from a declaration's type string.
    pub fn located_ty(self) -> String {
        let ends = [("_memory_ptr", " memory"), ("_calldata_ptr", " calldata"), ("_storage_ptr", " storage pointer")];
        let location =
            ends.iter().find(|(end, name)| self.type_identifier().ends_with(end) && !self.ty().ends_with(name));
        format!("{}{}", self.ty(), location.map_or("", |it| it.1))
    }

    /// The type of a variable, as it is written.
    pub fn type_name(self) -> Self {
        self.child("typeName")
    }

    /// The operator of an operation or assignment.
    pub fn operator(self) -> &'a str {
        self.text("operator")
    }

    /// The selector of an external function or getter, from 0.6 on.
    pub fn selector(self) -> Option<[u8; 4]> {
        u32::from_str_radix(self.text("functionSelector"), 16).ok().map(u32::to_be_bytes)
    }

    /// Whether a function or variable is `public` or `external`.
    pub fn is_public(self) -> bool {
        matches!(self.text("visibility"), "public" | "external")
    }

    pub fn is_external(self) -> bool {
        self.text("visibility") == "external"
    }

    pub fn is_private(self) -> bool {
        self.text("visibility") == "private"
    }

    /// The names of the sources that a source imports directly.
    pub fn imports(self) -> impl Iterator<Item = &'a str> {
        self.definitions()
            .filter_map(|node| if let Syntax::Import(import) = node.syntax() { Some(import.file()) } else { None })
    }

    /// The names that a source declares or imports.
    pub fn symbols(self) -> impl Iterator<Item = &'a str> {
        self.list("exportedSymbols").iter().map(|symbol| symbol.text("value"))
    }

    /// The NatSpec comment, if it has a custom tag.
    pub fn documentation(self) -> &'a str {
        self.text("documentation")
    }

    /// The expression without enclosing parentheses.
    pub fn bare(self) -> Self {
        self.list("components").only().map_or(self, Self::bare)
    }

    /// `a` in `a.b` and `a{value: 1}`.
    pub fn receiver(self) -> Self {
        match self.syntax() {
            Syntax::Member { base, .. } | Syntax::CallOptions { callee: base } => base,
            _ => Self::EMPTY,
        }
    }

    pub fn as_call(self) -> Option<Call<'a>> {
        if let Syntax::Call(call) = self.syntax() { Some(call) } else { None }
    }

    /// A function or modifier.
    pub fn as_function(self) -> Option<Function<'a>> {
        if let Syntax::Function(function) | Syntax::Modifier(function) = self.syntax() { Some(function) } else { None }
    }

    pub fn as_variable(self) -> Option<Variable<'a>> {
        if let Syntax::Variable(variable) = self.syntax() { Some(variable) } else { None }
    }

    /// A literal of Solidity or Yul.
    pub fn as_literal(self) -> Option<Literal<'a>> {
        if let Syntax::Literal(literal) | Syntax::YulLiteral(literal) = self.syntax() { Some(literal) } else { None }
    }

    /// The expressions that an assignment, `++`, `--`, `delete`, `push` or `pop` changes.
    pub fn written(self) -> Vec<Self> {
        match self.syntax() {
            Syntax::Assignment { left, .. } => match left.syntax() {
                Syntax::Tuple(parts) => parts.iter().collect(),
                _ => vec![left],
            },
            Syntax::Unary { operator: "++" | "--" | "delete", operand } => vec![operand],
            Syntax::Call(call) => match call.callee.syntax() {
                Syntax::Member { base, name: "push" | "pop" } => vec![base],
                _ => Vec::new(),
            },
            _ => Vec::new(),
        }
    }

    /// An lvalue and its base expressions: `a.b[i]`, `a.b`, `a`.
    pub fn access_path(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |part| match part.syntax() {
            Syntax::Member { base, .. } | Syntax::Index { base, .. } => Some(base),
            Syntax::Tuple(parts) => Some(parts.get(0)),
            Syntax::Call(call) if call.callee.last_name() == "push" => Some(call.callee.receiver()),
            _ => None,
        })
    }

    /// Whether it is a statement of Solidity.
    pub fn is_statement(self) -> bool {
        let kind = self.kind();
        self.is_block()
            || kind.ends_with("Statement") && !kind.starts_with("Yul")
            || matches!(kind, "Return" | "Break" | "Continue" | "Throw" | "InlineAssembly")
    }

    /// Whether a debugger stops at it: a simple statement of Solidity or Yul, or the expression that steers a compound one.
    pub fn is_step(self) -> bool {
        match self.kind() {
            "ExpressionStatement" | "VariableDeclarationStatement" | "EmitStatement" | "RevertStatement" => true,
            "Return" | "Break" | "Continue" | "Throw" => true,
            "YulAssignment" | "YulVariableDeclaration" | "YulExpressionStatement" => true,
            "YulBreak" | "YulContinue" | "YulLeave" => true,
            // Assembly has no tree before solc 0.6.
            "InlineAssembly" => !self.child("AST").exists(),
            _ => match self.parent().kind() {
                "Conditional" => false,
                "YulSwitch" => self.key() == "expression",
                _ => matches!(self.key(), "condition" | "externalCall"),
            },
        }
    }

    pub fn is_block(self) -> bool {
        matches!(self.kind(), "Block" | "UncheckedBlock")
    }

    pub fn is_expression_statement(self) -> bool {
        self.kind() == "ExpressionStatement"
    }

    /// Whether it is a statement that reverts whenever it runs: a `revert`, a `throw` or `require(false)`.
    pub fn is_revert(self) -> bool {
        let call = self.child("expression").as_call().filter(|_| self.is_expression_statement());
        let Some(call) = call else { return matches!(self.kind(), "RevertStatement" | "Throw") };
        match call.callee.syntax() {
            Syntax::Identifier("revert") => true,
            Syntax::Identifier("require") => {
                call.arguments.get(0).as_literal().is_some_and(|condition| condition.value() == "false")
            }
            _ => false,
        }
    }

    /// The body of a function, a modifier or a loop.
    pub fn body(self) -> Self {
        self.child("body")
    }

    /// The initializer and the step of a `for`.
    pub fn loop_head(self) -> [Self; 2] {
        ["initializationExpression", "loopExpression"].map(|key| self.child(key))
    }

    /// The variables that a declaration statement or a parameter list brings into scope.
    pub fn declares(self) -> impl Iterator<Item = Self> {
        let parameters = self.list(if self.kind() == "ParameterList" { "parameters" } else { "declarations" });
        parameters.iter().filter(|variable| variable.exists())
    }

    /// `pure`, `view`, `nonpayable` or `payable`, for a function.
    pub fn mutability(self) -> &'a str {
        self.text("stateMutability")
    }

    pub fn is_expression(self) -> bool {
        !self.ty().is_empty() && self.kind() != "VariableDeclaration"
    }

    /// Whether it is the `_` of a modifier.
    pub fn is_placeholder(self) -> bool {
        self.kind() == "PlaceholderStatement"
    }

    /// Whether it is `for`, `while` or `do`.
    pub fn is_loop(self) -> bool {
        matches!(self.kind(), "ForStatement" | "WhileStatement" | "DoWhileStatement")
    }

    /// Whether it is a comparison of Solidity.
    pub fn is_comparison(self) -> bool {
        matches!(self.syntax(), Syntax::Binary { operator: "==" | "!=" | "<" | "<=" | ">" | ">=", .. })
    }

    /// Whether it is a member of a built-in, such as `msg.sender`.
    pub fn is_global(self, object: &str, member: &str) -> bool {
        matches!(self.syntax(), Syntax::Member { base, name } if base.ty() == object && name == member)
    }

    /// Whether it is the function in a call, and not a value.
    pub fn is_callee(self) -> bool {
        self.key() == "expression" && matches!(self.parent().kind(), "FunctionCall" | "FunctionCallOptions")
    }

    /// Whether it names a function whose first argument is its receiver, through `using … for`.
    pub fn is_attached_function(self) -> bool {
        ["$bound_to$", "$attached_to$"].iter().any(|mark| self.type_identifier().contains(mark))
    }

    /// Whether it is an operation of a user-defined value type, which calls a function.
    pub fn is_user_operator(self) -> bool {
        self.number("function").is_some()
    }

    /// The names of the functions that a `using` directive binds to an operator.
    pub fn bound_to(self, operator: &str) -> impl Iterator<Item = Self> {
        let entries = self.list("functionList").iter();
        entries.filter(move |entry| entry.operator() == operator).map(|entry| entry.child("definition"))
    }

    /// The function or modifier that holds it, or that it is.
    pub fn enclosing_function(self) -> Self {
        self.ancestors().find(|node| node.as_function().is_some()).unwrap_or(Self::EMPTY)
    }

    /// The contract that holds it, or that it is.
    pub fn enclosing_contract(self) -> Self {
        self.ancestors().find(|node| node.kind() == "ContractDefinition").unwrap_or(Self::EMPTY)
    }

    /// The innermost node below it that contains a span, or else itself.
    pub fn innermost_around(self, span: Span) -> Self {
        let contains = |child: &Self| child.span().is_some_and(|own| own.contains(span));
        let path = std::iter::successors(Some(self), |node| {
            node.children().filter(contains).min_by_key(|child| child.span().map(Span::len))
        });
        path.last().unwrap_or(self)
    }

    /// The innermost node with exactly this span.
    pub fn innermost_at(self, span: Span) -> Self {
        Some(self.innermost_around(span)).filter(|node| node.span() == Some(span)).unwrap_or(Self::EMPTY)
    }

    /// The types of a function's parameters without their data locations, which tell its overloads apart.
    pub fn parameter_types(self) -> String {
        let parameters = self.child("parameters").list("parameters").iter();
        without_locations(&Vec::from_iter(parameters.map(Self::ty)).join(","))
    }

    /// Whether a name with a function type has the parameters of a definition.
    pub fn has_parameters_of(self, definition: Self) -> bool {
        let parameters = format!("({})", definition.parameter_types());
        without_locations(self.ty()).split_once(' ').is_some_and(|(_, rest)| rest.starts_with(&parameters))
    }
}

/// The name of a type without its data locations.
pub fn without_locations(ty: &str) -> String {
    let locations = [" storage pointer", " storage ref", " storage", " memory", " calldata"];
    locations.iter().fold(ty.to_owned(), |ty, location| ty.replace(location, ""))
}
