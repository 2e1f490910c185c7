//! [`Syntax`] tells the kinds of nodes apart.

use super::{
    node::{Tree, Trees},
    views::{Assembly, Call, CallKind, Contract, Function, Import, Literal, Variable},
};

/// The kind of a node, with its parts.
#[derive(Debug, Clone, Copy)]
pub enum Syntax<'a> {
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
    pub fn syntax(self) -> Syntax<'a> {
        let (child, list, text) = (|key| self.child(key), |key| self.list(key), |key| self.text(key));
        match self.kind() {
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
}
