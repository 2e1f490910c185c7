//! A [`Tree`] is a typed view of a node of solc's compact JSON AST, Yul included. It is the only reader of that format, and hides
//! the differences between compiler versions. A missing child is an empty tree, so an unexpected shape never fails an analysis.

use super::span::Span;
use serde_json::Value;

/// A node with its descendants.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tree<'a>(&'a Value);

/// A list of nodes. An omitted tuple component is an empty tree.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Trees<'a>(&'a [Value]);

/// The kind of a node, with its parts.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Syntax<'a> {
    Import(Import<'a>),
    Contract(Contract<'a>),
    Function(Function<'a>),
    Modifier(Function<'a>),
    Variable(Variable<'a>),
    Struct { members: Trees<'a> },
    Enum { members: Trees<'a> },
    ValueType { underlying: Tree<'a> },
    Invocation { modifier: Tree<'a>, arguments: Trees<'a> },

    Let { variables: Trees<'a>, value: Tree<'a> },
    If { condition: Tree<'a>, then: Tree<'a>, otherwise: Tree<'a> },
    Loop { condition: Tree<'a>, body: Tree<'a> },
    Try { call: Tree<'a>, then: Tree<'a>, catch: Tree<'a> },
    Return(Tree<'a>),
    Emit,
    Unchecked,
    Assembly(Assembly<'a>),

    Identifier(&'a str),
    Literal(Literal<'a>),
    Member { base: Tree<'a>, name: &'a str },
    Index { base: Tree<'a>, index: Tree<'a> },
    Tuple(Trees<'a>),
    Unary { operator: &'a str, operand: Tree<'a> },
    Binary { operator: &'a str, left: Tree<'a>, right: Tree<'a> },
    Assignment { operator: &'a str, left: Tree<'a>, right: Tree<'a> },
    Conditional { condition: Tree<'a>, then: Tree<'a>, otherwise: Tree<'a> },
    Call(Call<'a>),
    CallOptions { callee: Tree<'a> },
    New,

    YulLet { variables: Trees<'a>, value: Tree<'a> },
    YulAssignment { variables: Trees<'a>, value: Tree<'a> },
    YulCall { name: &'a str, arguments: Trees<'a> },
    YulIdentifier(&'a str),
    YulVariable(&'a str),
    YulLiteral(Literal<'a>),

    ElementaryType,
    FunctionType { is_external: bool },
    MappingType { key: Tree<'a>, value: Tree<'a> },
    ArrayType { element: Tree<'a> },
    UserType,

    Other,
}

impl<'a> Tree<'a> {
    pub(crate) const EMPTY: Self = Self(&Value::Null);

    pub(crate) fn new(json: &'a Value) -> Self {
        Self(json)
    }

    pub(crate) fn syntax(self) -> Syntax<'a> {
        let (child, list, text) = (|key| self.child(key), |key| self.list(key), |key| self.text(key));
        match text("nodeType") {
            "ImportDirective" => Syntax::Import(Import(self)),
            "ContractDefinition" => Syntax::Contract(Contract(self)),
            "FunctionDefinition" => Syntax::Function(Function(self)),
            "ModifierDefinition" => Syntax::Modifier(Function(self)),
            "VariableDeclaration" => Syntax::Variable(Variable(self)),
            "StructDefinition" => Syntax::Struct { members: list("members") },
            "EnumDefinition" => Syntax::Enum { members: list("members") },
            "UserDefinedValueTypeDefinition" => Syntax::ValueType { underlying: child("underlyingType") },
            "ModifierInvocation" => {
                Syntax::Invocation { modifier: child("modifierName"), arguments: list("arguments") }
            }
            "VariableDeclarationStatement" => {
                Syntax::Let { variables: list("declarations"), value: child("initialValue") }
            }
            "IfStatement" => {
                Syntax::If { condition: child("condition"), then: child("trueBody"), otherwise: child("falseBody") }
            }
            "WhileStatement" | "ForStatement" => Syntax::Loop { condition: child("condition"), body: child("body") },
            "TryStatement" => {
                let [then, catch] = [0, 1].map(|index| list("clauses").get(index).child("block"));
                Syntax::Try { call: child("externalCall"), then, catch }
            }
            "Return" => Syntax::Return(child("expression")),
            "EmitStatement" => Syntax::Emit,
            "UncheckedBlock" => Syntax::Unchecked,
            "InlineAssembly" => Syntax::Assembly(Assembly(self)),
            "Identifier" => Syntax::Identifier(text("name")),
            "Literal" => Syntax::Literal(Literal(self)),
            "MemberAccess" => Syntax::Member { base: child("expression"), name: text("memberName") },
            "IndexAccess" => Syntax::Index { base: child("baseExpression"), index: child("indexExpression") },
            "TupleExpression" => Syntax::Tuple(list("components")),
            "UnaryOperation" => Syntax::Unary { operator: self.operator(), operand: child("subExpression") },
            "BinaryOperation" => Syntax::Binary {
                operator: self.operator(),
                left: child("leftExpression"),
                right: child("rightExpression"),
            },
            "Assignment" => Syntax::Assignment {
                operator: self.operator(),
                left: child("leftHandSide"),
                right: child("rightHandSide"),
            },
            "Conditional" => Syntax::Conditional {
                condition: child("condition"),
                then: child("trueExpression"),
                otherwise: child("falseExpression"),
            },
            "FunctionCall" => {
                let kind = match text("kind") {
                    "typeConversion" => CallKind::Conversion,
                    "structConstructorCall" => CallKind::Struct,
                    _ => CallKind::Function,
                };
                Syntax::Call(Call { kind, callee: child("expression"), arguments: list("arguments"), node: self })
            }
            "FunctionCallOptions" => Syntax::CallOptions { callee: child("expression") },
            "NewExpression" => Syntax::New,
            "YulVariableDeclaration" => Syntax::YulLet { variables: list("variables"), value: child("value") },
            "YulAssignment" => Syntax::YulAssignment { variables: list("variableNames"), value: child("value") },
            "YulFunctionCall" => Syntax::YulCall { name: child("functionName").name(), arguments: list("arguments") },
            "YulIdentifier" => Syntax::YulIdentifier(text("name")),
            "YulTypedName" => Syntax::YulVariable(text("name")),
            "YulLiteral" => Syntax::YulLiteral(Literal(self)),
            "ElementaryTypeName" => Syntax::ElementaryType,
            "FunctionTypeName" => Syntax::FunctionType { is_external: text("visibility") == "external" },
            "Mapping" => Syntax::MappingType { key: child("keyType"), value: child("valueType") },
            "ArrayTypeName" => Syntax::ArrayType { element: child("baseType") },
            "UserDefinedTypeName" => Syntax::UserType,
            _ => Syntax::Other,
        }
    }

    /// The direct children in the compiler's order, without type names and documentation.
    pub(crate) fn children(self) -> impl DoubleEndedIterator<Item = Self> {
        let fields = self.0.as_object().into_iter().flatten();
        let fields =
            fields.filter(|(key, _)| !matches!(key.as_str(), "documentation" | "typeDescriptions" | "typeName"));
        let values = fields.flat_map(|(_, value)| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
        values.chain(self.0.as_array().into_iter().flatten()).map(Self).filter(|it| !it.field("nodeType").is_null())
    }

    /// This node and all below it, outer before inner.
    pub(crate) fn descendants(self) -> impl Iterator<Item = Self> {
        let mut stack = vec![self];
        std::iter::from_fn(move || stack.pop().inspect(|node| stack.extend(node.children().rev())))
    }

    /// The definitions that stand directly in a source or contract.
    pub(crate) fn definitions(self) -> impl Iterator<Item = Self> {
        self.list("nodes").iter()
    }

    pub(crate) fn exists(self) -> bool {
        self.0.is_object()
    }

    pub(crate) fn span(self) -> Option<Span> {
        Span::of_src(self.text("src"))
    }

    /// The compiler's id, unique among the sources that were compiled together.
    pub(crate) fn id(self) -> Option<i64> {
        self.field("id").as_i64()
    }

    /// The id of the declaration that a name refers to.
    pub(crate) fn referenced(self) -> Option<i64> {
        self.field("referencedDeclaration").as_i64()
    }

    /// The name of a definition or an identifier.
    pub(crate) fn name(self) -> &'a str {
        self.text("name")
    }

    /// `b` for both `b` and `a.b`.
    pub(crate) fn last_name(self) -> &'a str {
        self.field("memberName").as_str().unwrap_or_else(|| self.name())
    }

    /// The qualified name of a type: `Vault.Position`.
    pub(crate) fn canonical_name(self) -> &'a str {
        self.field("canonicalName").as_str().unwrap_or_else(|| self.name())
    }

    /// The type of an expression or variable, as in the compiler's messages.
    pub(crate) fn ty(self) -> &'a str {
        self.child("typeDescriptions").text("typeString")
    }

    /// A variable's type with its data location, which solc omits from a declaration's type string.
    pub(crate) fn located_ty(self) -> String {
        let ends = [("_memory_ptr", " memory"), ("_calldata_ptr", " calldata"), ("_storage_ptr", " storage pointer")];
        let location =
            ends.iter().find(|(end, name)| self.type_identifier().ends_with(end) && !self.ty().ends_with(name));
        format!("{}{}", self.ty(), location.map_or("", |it| it.1))
    }

    pub(crate) fn type_identifier(self) -> &'a str {
        self.child("typeDescriptions").text("typeIdentifier")
    }

    /// The type of a variable, as it is written.
    pub(crate) fn type_name(self) -> Self {
        self.child("typeName")
    }

    /// The operator of an operation or assignment.
    pub(crate) fn operator(self) -> &'a str {
        self.text("operator")
    }

    /// The selector of an external function or getter, from 0.6 on.
    pub(crate) fn selector(self) -> Option<[u8; 4]> {
        u32::from_str_radix(self.text("functionSelector"), 16).ok().map(u32::to_be_bytes)
    }

    /// Whether a function or variable is `public` or `external`.
    pub(crate) fn is_public(self) -> bool {
        matches!(self.text("visibility"), "public" | "external")
    }

    pub(crate) fn is_private(self) -> bool {
        self.text("visibility") == "private"
    }

    /// The names of the sources that a source imports directly.
    pub(crate) fn imports(self) -> impl Iterator<Item = &'a str> {
        self.definitions().map(|it| it.text("absolutePath")).filter(|it| !it.is_empty())
    }

    /// The names that a source declares or imports.
    pub(crate) fn symbols(self) -> impl Iterator<Item = &'a str> {
        self.field("exportedSymbols").as_object().into_iter().flatten().map(|(name, _)| name.as_str())
    }

    /// The NatSpec comment, which is a plain string before 0.6.3.
    pub(crate) fn documentation(self) -> &'a str {
        self.field("documentation").as_str().unwrap_or_else(|| self.child("documentation").text("text"))
    }

    /// The expression without enclosing parentheses.
    pub(crate) fn bare(self) -> Self {
        self.list("components").only().map_or(self, Self::bare)
    }

    /// `a` in `a.b` and `a{value: 1}`.
    pub(crate) fn receiver(self) -> Self {
        match self.syntax() {
            Syntax::Member { base, .. } | Syntax::CallOptions { callee: base } => base,
            _ => Self::EMPTY,
        }
    }

    pub(crate) fn as_call(self) -> Option<Call<'a>> {
        if let Syntax::Call(call) = self.syntax() { Some(call) } else { None }
    }

    pub(crate) fn as_variable(self) -> Option<Variable<'a>> {
        if let Syntax::Variable(variable) = self.syntax() { Some(variable) } else { None }
    }

    /// A literal of Solidity or Yul.
    pub(crate) fn as_literal(self) -> Option<Literal<'a>> {
        if let Syntax::Literal(literal) | Syntax::YulLiteral(literal) = self.syntax() { Some(literal) } else { None }
    }

    /// The expressions that an assignment, `++`, `--`, `delete`, `push` or `pop` changes.
    pub(crate) fn written(self) -> Vec<Self> {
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
    pub(crate) fn access_path(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |part| match part.syntax() {
            Syntax::Member { base, .. } | Syntax::Index { base, .. } => Some(base),
            Syntax::Tuple(parts) => Some(parts.get(0)),
            Syntax::Call(call) if call.callee.last_name() == "push" => Some(call.callee.receiver()),
            _ => None,
        })
    }

    /// Whether it is a statement of Solidity.
    pub(crate) fn is_statement(self) -> bool {
        let kind = self.text("nodeType");
        self.is_block()
            || kind.ends_with("Statement") && !kind.starts_with("Yul")
            || matches!(kind, "Return" | "Break" | "Continue" | "Throw" | "InlineAssembly")
    }

    pub(crate) fn is_block(self) -> bool {
        matches!(self.text("nodeType"), "Block" | "UncheckedBlock")
    }

    pub(crate) fn is_expression_statement(self) -> bool {
        self.text("nodeType") == "ExpressionStatement"
    }

    /// Whether it is a statement that reverts whenever it runs: a `revert`, a `throw` or `require(false)`.
    pub(crate) fn is_revert(self) -> bool {
        let call = self.child("expression").as_call().filter(|_| self.is_expression_statement());
        let Some(call) = call else { return matches!(self.text("nodeType"), "RevertStatement" | "Throw") };
        match call.callee.syntax() {
            Syntax::Identifier("revert") => true,
            Syntax::Identifier("require") => {
                call.arguments.get(0).as_literal().is_some_and(|condition| condition.value() == "false")
            }
            _ => false,
        }
    }

    /// The body of a function, a modifier or a loop.
    pub(crate) fn body(self) -> Self {
        self.child("body")
    }

    /// The initializer and the step of a `for`.
    pub(crate) fn loop_head(self) -> [Self; 2] {
        ["initializationExpression", "loopExpression"].map(|key| self.child(key))
    }

    /// The variables that a declaration statement or a parameter list brings into scope.
    pub(crate) fn declares(self) -> impl Iterator<Item = Self> {
        let parameters =
            self.list(if self.text("nodeType") == "ParameterList" { "parameters" } else { "declarations" });
        parameters.iter().filter(|variable| variable.exists())
    }

    /// `pure`, `view`, `nonpayable` or `payable`, for a function.
    pub(crate) fn mutability(self) -> &'a str {
        self.text("stateMutability")
    }

    fn child(self, key: &str) -> Self {
        Self(self.field(key))
    }

    fn list(self, key: &str) -> Trees<'a> {
        Trees(self.field(key).as_array().map_or(&[], Vec::as_slice))
    }

    fn text(self, key: &str) -> &'a str {
        self.field(key).as_str().unwrap_or("")
    }

    fn flag(self, key: &str) -> bool {
        *self.field(key) == true
    }

    /// A node has about ten fields, so a scan is faster than hashing the key.
    fn field(self, key: &str) -> &'a Value {
        let found = self.0.as_object().and_then(|fields| fields.iter().find(|(name, _)| *name == key));
        found.map_or(&Value::Null, |(_, value)| value)
    }
}

impl<'a> Trees<'a> {
    pub(crate) fn iter(self) -> impl DoubleEndedIterator<Item = Tree<'a>> {
        self.0.iter().map(Tree)
    }

    pub(crate) fn count(self) -> usize {
        self.0.len()
    }

    pub(crate) fn get(self, index: usize) -> Tree<'a> {
        self.0.get(index).map_or(Tree::EMPTY, Tree)
    }

    pub(crate) fn only(self) -> Option<Tree<'a>> {
        (self.count() == 1).then(|| self.get(0))
    }
}

/// An `import`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Import<'a>(Tree<'a>);

impl<'a> Import<'a> {
    /// The name of the imported source.
    pub(crate) fn file(self) -> &'a str {
        self.0.text("absolutePath")
    }

    /// `Name` in `import "A.sol" as Name`.
    pub(crate) fn file_alias(self) -> Option<&'a str> {
        Some(self.0.text("unitAlias")).filter(|alias| !alias.is_empty())
    }

    /// Whether it lists the names that it imports.
    pub(crate) fn has_symbols(self) -> bool {
        self.0.list("symbolAliases").count() > 0
    }

    /// The listed names, each as in the imported file and as in this one. Before 0.6, solc does not give them.
    pub(crate) fn symbols(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0.list("symbolAliases").iter().filter(|symbol| symbol.child("foreign").exists()).map(|symbol| {
            let original = symbol.child("foreign").name();
            (original, symbol.field("local").as_str().unwrap_or(original))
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
pub(crate) struct Contract<'a>(Tree<'a>);

impl<'a> Contract<'a> {
    pub(crate) fn kind(self) -> ContractKind {
        match self.0.text("contractKind") {
            "interface" => ContractKind::Interface,
            "library" => ContractKind::Library,
            _ if self.0.flag("abstract") => ContractKind::Abstract,
            _ => ContractKind::Contract,
        }
    }

    /// The names of the direct bases, without the qualifier of `Module.Base`.
    pub(crate) fn bases(self) -> impl Iterator<Item = &'a str> {
        self.base_names().filter_map(|base| base.name().rsplit('.').next())
    }

    /// The nodes that name the direct bases.
    pub(crate) fn base_names(self) -> impl Iterator<Item = Tree<'a>> {
        self.0.list("baseContracts").iter().map(|base| base.child("baseName"))
    }

    /// The ids of the contract and all its bases, the most derived first.
    pub(crate) fn linearized(self) -> impl DoubleEndedIterator<Item = i64> {
        self.0.list("linearizedBaseContracts").iter().filter_map(|id| id.0.as_i64())
    }
}

/// A function or modifier.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Function<'a>(Tree<'a>);

impl<'a> Function<'a> {
    /// Its name, or else `constructor`, `receive` or `fallback`.
    pub(crate) fn label(self) -> &'a str {
        match (self.0.name(), self.0.text("kind")) {
            ("", _) if self.is_constructor() => "constructor",
            ("", "") => "fallback",
            ("", name) | (name, _) => name,
        }
    }

    /// Also true of a constructor that is named after its contract.
    pub(crate) fn is_constructor(self) -> bool {
        self.0.text("kind") == "constructor" || self.0.flag("isConstructor")
    }

    pub(crate) fn parameters(self) -> Trees<'a> {
        self.0.child("parameters").list("parameters")
    }

    pub(crate) fn returns(self) -> Trees<'a> {
        self.0.child("returnParameters").list("parameters")
    }

    pub(crate) fn modifiers(self) -> impl Iterator<Item = &'a str> {
        self.0.list("modifiers").iter().map(|invocation| invocation.child("modifierName").name())
    }

    pub(crate) fn statements(self) -> Trees<'a> {
        self.0.child("body").list("statements")
    }
}

/// A variable, parameter or struct member.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Variable<'a>(Tree<'a>);

impl<'a> Variable<'a> {
    pub(crate) fn is_state(self) -> bool {
        self.0.flag("stateVariable")
    }

    pub(crate) fn is_constant(self) -> bool {
        self.0.flag("constant")
    }

    /// Whether a state variable takes a slot, in storage or transient storage.
    pub(crate) fn has_slot(self) -> bool {
        !self.is_constant() && self.0.text("mutability") != "immutable"
    }

    pub(crate) fn is_transient(self) -> bool {
        self.0.text("storageLocation") == "transient"
    }

    /// Whether it is declared `storage`.
    pub(crate) fn is_pointer(self) -> bool {
        self.0.text("storageLocation") == "storage"
    }

    /// The initial value of a state variable or constant.
    pub(crate) fn value(self) -> Tree<'a> {
        self.0.child("value")
    }
}

/// Anything of the form `f(x)`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Call<'a> {
    pub(crate) kind: CallKind,
    pub(crate) callee: Tree<'a>,
    pub(crate) arguments: Trees<'a>,
    pub(crate) node: Tree<'a>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    Function,
    Conversion,
    Struct,
}

impl<'a> Call<'a> {
    /// The arguments of `f({a: 1})`.
    pub(crate) fn named_arguments(self) -> impl Iterator<Item = (&'a str, Tree<'a>)> {
        self.node.list("names").iter().filter_map(|name| name.0.as_str()).zip(self.arguments.iter())
    }

    /// Whether the receiver is the first argument, through `using … for`.
    pub(crate) fn is_attached(self) -> bool {
        ["$bound_to$", "$attached_to$"].iter().any(|mark| self.callee.type_identifier().contains(mark))
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Literal<'a>(Tree<'a>);

impl<'a> Literal<'a> {
    /// The digits of a number or the content of a string.
    pub(crate) fn value(self) -> &'a str {
        self.0.text("value")
    }

    /// The digits of a number that has no unit such as `ether`.
    pub(crate) fn number(self) -> Option<&'a str> {
        (self.0.text("kind") == "number" && self.0.text("subdenomination").is_empty()).then(|| self.value())
    }

    pub(crate) fn string(self) -> Option<&'a str> {
        (self.0.text("kind") == "string").then(|| self.value())
    }

    /// The bytes of any kind of string, in hex.
    pub(crate) fn hex(self) -> Option<&'a str> {
        (!matches!(self.0.text("kind"), "number" | "bool")).then(|| self.0.text("hexValue"))
    }
}

/// A block of inline assembly.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Assembly<'a>(Tree<'a>);

impl<'a> Assembly<'a> {
    /// Its tree, from 0.6 on.
    pub(crate) fn yul(self) -> Tree<'a> {
        self.0.child("AST")
    }

    /// Its text, before 0.6.
    pub(crate) fn text(self) -> &'a str {
        self.0.text("operations")
    }

    /// Whether an identifier in it is the `.slot` of a Solidity variable.
    pub(crate) fn is_slot(self, identifier: Tree<'_>) -> bool {
        let mut references = self.0.list("externalReferences").iter();
        references.any(|reference| reference.flag("isSlot") && reference.text("src") == identifier.text("src"))
    }
}
