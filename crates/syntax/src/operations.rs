//! An [`Operation`] is arithmetic that may overflow or truncate: an addition, subtraction, multiplication,
//! exponentiation or downcast.
//!
//! Intentional wrapping is excluded: results that are masked, shifted, reduced by `%` or hashed, negations, 512-bit
//! products and rolling hashes. Whether solc checks a result also depends on its version, which the AST does not
//! record.

use super::{
    span::Span,
    tree::{Call, CallKind, Literal, Syntax, Tree},
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The kind of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum OperationKind {
    /// `+`, `++`
    Add,
    /// `-`, `--`
    Subtract,
    /// `*`
    Multiply,
    /// `**`
    Power,
    /// A downcast, such as `uint8(x)`.
    Narrow,
}

/// An integer type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct IntegerType {
    /// Its width.
    pub bits: u16,
    /// Whether it is signed.
    pub signed: bool,
}

/// Arithmetic whose result may not fit its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    /// Its range in the source.
    pub span: Span,
    /// The kind of arithmetic.
    pub kind: OperationKind,
    /// The type of the result.
    pub ty: IntegerType,
    /// The operand's type for a downcast, and otherwise the result's.
    pub from: IntegerType,
    /// Whether it is unchecked in every solc version: in an `unchecked` block, in assembly, or a conversion.
    pub unchecked: bool,
    /// Another span that the bytecode may map to: the enclosing assembly block, or the expression that uses and
    /// truncates a downcast value.
    pub within: Option<Span>,
    /// The arithmetic or external call that takes the downcast value. Overflow checks truncate their operands, and ABI
    /// encoding truncates arguments.
    pub side_of: Option<Span>,
    /// Whether `within` constructs a struct from the downcast value. Each member is truncated when it is written to
    /// memory.
    pub is_member: bool,
    /// Whether it is the unsigned subtraction in `a - b >= 0`, which holds even after an underflow.
    pub always_holds: bool,
}

impl Operation {
    /// Checked arithmetic without context.
    fn new(span: Span, kind: OperationKind, ty: IntegerType) -> Self {
        Self {
            span,
            kind,
            ty,
            from: ty,
            unchecked: false,
            within: None,
            side_of: None,
            is_member: false,
            always_holds: false,
        }
    }
}

/// The type of an EVM word.
const WORD: IntegerType = IntegerType { bits: 256, signed: false };

/// Yul builtins that read a value from the environment or storage.
const READS: [&str; 5] = ["timestamp", "number", "callvalue", "selfbalance", "sload"];

/// Yul builtins for signed integers.
const SIGNED: [&str; 6] = ["sdiv", "smod", "slt", "sgt", "sar", "signextend"];

/// Functions that hash.
const HASHES: [&str; 5] = ["keccak256", "sha3", "sha256", "ripemd160", "blockhash"];

/// The syntactic context of a node.
#[derive(Clone, Copy, Default)]
struct Context<'a> {
    unchecked: bool,
    /// Whether the value is masked, shifted or hashed.
    mixes: bool,
    /// Whether the value is compared for equality, as checksums are.
    equals: bool,
    /// The assignment whose right side is exactly this value.
    assignment: Option<Span>,
    /// The target of that assignment.
    assigned_to: Option<Tree<'a>>,
    /// The enclosing expression.
    expression: Option<Span>,
    /// The binary arithmetic or comparison that has the node as an operand.
    binary: Option<Span>,
    /// The arithmetic or compound assignment that has the node as an operand.
    side_of: Option<Span>,
    /// The compound assignment that has the node as an operand, with its width in bits. A narrower operand is truncated
    /// when it is widened.
    widened: Option<(Span, u16)>,
    /// The external call that has the node as an argument.
    passed: Option<Span>,
    /// The struct constructor that has the node as an argument.
    built: Option<Span>,
    /// The `x` of an enclosing `x >= 0` or `0 <= x`.
    at_least_zero: Option<Span>,
}

impl Context<'_> {
    /// The assignment that widens an operand of this type.
    fn widening(&self, ty: IntegerType) -> Option<Span> {
        self.widened.filter(|(_, bits)| ty.bits < *bits).map(|(assignment, _)| assignment)
    }
}

/// The operations of a source.
pub(super) fn read(tree: Tree<'_>) -> Vec<Operation> {
    let mut reader = Reader::default();
    reader.record_downcast_arguments(tree);
    reader.visit(tree, Context::default());
    reader.found
}

#[derive(Default)]
struct Reader {
    found: Vec<Operation>,
    /// Variables that the function shifts right, to unpack them.
    shifted: BTreeSet<String>,
    /// Variables initialized by a downcast, by AST id. solc truncates them where they are used.
    narrowed: BTreeMap<i64, Operation>,
}

impl Reader {
    fn visit<'a>(&mut self, node: Tree<'a>, context: Context<'a>) {
        let Some(mut context) = self.enter(node, context) else { return };
        let (syntax, span) = (node.syntax(), node.span());
        let is_expression = !node.ty().is_empty() && !matches!(syntax, Syntax::Identifier(_));
        context.expression = span.filter(|_| is_expression).or(context.expression);
        // These parts of the context do not reach into nested expressions.
        context.equals &= !matches!(syntax, Syntax::Call(_));
        let is_assignment = matches!(syntax, Syntax::Assignment { .. });
        context.assignment = context.assignment.filter(|_| is_assignment);
        context.assigned_to = context.assigned_to.filter(|_| is_assignment);
        // Parentheses change nothing.
        if !matches!(syntax, Syntax::Tuple(_)) {
            let operator = node.operator();
            let is_binary = matches!(syntax, Syntax::Binary { .. });
            let computes = kind(operator.strip_suffix('=').unwrap_or(operator)).is_some();
            let compares = matches!(operator, "<" | "<=" | ">" | ">=");
            context.binary = span.filter(|_| is_binary && (computes || compares));
            context.side_of = span.filter(|_| computes && (is_binary || is_assignment));
            context.widened = span.zip(integer(node).filter(|_| computes && is_assignment).map(|ty| ty.bits));
            let is_external_call = matches!(syntax, Syntax::Call(call) if call.is_external());
            context.passed = if is_external_call { span } else { None };
            context.built = span.filter(|_| matches!(syntax, Syntax::Call(Call { kind: CallKind::Struct, .. })));
        }
        node.children().for_each(|child| self.visit(child, context));
    }

    /// Records a node and returns the context of its children, or `None` to skip them.
    fn enter<'a>(&mut self, node: Tree<'a>, mut context: Context<'a>) -> Option<Context<'a>> {
        match node.syntax() {
            Syntax::Function(_) => {
                // A 512-bit product uses `mulmod` for the high half, and wraps the low half on purpose.
                if calls(node, &["mulmod"]) {
                    return None;
                }
                self.shifted = shifted(node);
            }
            Syntax::Unchecked => context.unchecked = true,
            Syntax::Binary { operator, .. } => {
                context.mixes |= matches!(operator, "&" | "|" | "^" | "%" | "<<" | ">>") || is_hash(node);
                context.equals = matches!(operator, "==" | "!=") || tests_for_zero(node);
                if let Some(kind) = kind(operator)
                    && !is_negation(node)
                    && !flips_accumulator(node, &context)
                {
                    self.record(node, kind, context);
                }
                context.at_least_zero = at_least_zero(node).and_then(Tree::span);
            }
            Syntax::Assignment { operator, left, .. } => {
                context.assigned_to = (operator == "=").then_some(left);
                context.mixes |= matches!(operator, "&=" | "|=" | "^=" | "%=" | "<<=" | ">>=");
                context.assignment = node.span().filter(|_| operator == "=");
                if let Some(kind) = operator.strip_suffix('=').and_then(kind)
                    && !flips_accumulator(node, &context)
                {
                    self.record(node, kind, context);
                }
            }
            Syntax::Unary { operator, .. } => match operator {
                "++" => self.record(node, OperationKind::Add, context),
                "--" => self.record(node, OperationKind::Subtract, context),
                _ => {}
            },
            Syntax::Call(call) => {
                self.found.extend(self.narrowing(node, context));
                let name = callee(node);
                let hashes = HASHES.contains(&name) || name.starts_with("encode");
                // A conversion to an address or to bytes ends the arithmetic.
                context.mixes |= hashes || (call.kind == CallKind::Conversion && integer(node).is_none());
            }
            Syntax::Assembly(block) => self.assembly(block.yul(), node.span()?),
            Syntax::Let { variables, value } => {
                self.narrowed.extend(variables.only().and_then(Tree::id).zip(self.narrowing(value.bare(), context)));
            }
            Syntax::Identifier(_) => {
                if let Some(operation) = node.referenced().and_then(|id| self.narrowed.get(&id)).copied() {
                    let within = match context.side_of {
                        Some(_) => context.binary.or(context.widening(operation.ty)),
                        None => context.expression,
                    };
                    let (side_of, is_member) = (context.side_of.or(context.passed), context.built.is_some());
                    self.found.push(Operation { within, side_of, is_member, ..operation });
                }
            }
            _ => {}
        }
        Some(context)
    }

    fn record(&mut self, node: Tree<'_>, kind: OperationKind, context: Context<'_>) {
        if let (Some(span), Some(ty), false) = (node.span(), integer(node), context.mixes) {
            let is_compared = kind == OperationKind::Subtract && !ty.signed && context.at_least_zero == Some(span);
            self.found.push(Operation {
                unchecked: context.unchecked,
                always_holds: is_compared,
                ..Operation::new(span, kind, ty)
            });
        }
    }

    /// Records each parameter of this source that exactly one call passes a downcast value to.
    fn record_downcast_arguments(&mut self, tree: Tree<'_>) {
        let definitions = tree.definitions().chain(tree.definitions().flat_map(Tree::definitions));
        let parameters: BTreeMap<_, _> = definitions
            .filter_map(|node| match node.syntax() {
                Syntax::Function(function) => Some((node.id()?, function.parameters())),
                _ => None,
            })
            .collect();
        let mut passed: BTreeMap<i64, Vec<Operation>> = BTreeMap::new();
        for node in tree.descendants() {
            match node.syntax() {
                Syntax::Function(_) => self.shifted = shifted(node),
                Syntax::Call(call) if !call.is_external() => {
                    let Some(parameters) = call.callee.referenced().and_then(|id| parameters.get(&id)) else {
                        continue;
                    };
                    // The receiver of an attached function is its first parameter.
                    for (id, argument) in parameters.iter().filter_map(Tree::id).rev().zip(call.arguments.iter().rev())
                    {
                        passed.entry(id).or_default().extend(self.narrowing(argument.bare(), Context::default()));
                    }
                }
                _ => {}
            }
        }
        self.shifted.clear();
        let only = passed.into_iter().filter(|(_, narrowed)| narrowed.len() == 1);
        self.narrowed.extend(only.map(|(parameter, narrowed)| (parameter, narrowed[0])));
    }

    /// The expression as a downcast, unless it extracts part of a word on purpose.
    fn narrowing(&self, node: Tree<'_>, context: Context<'_>) -> Option<Operation> {
        let argument = node.as_call().filter(|call| call.kind == CallKind::Conversion)?.arguments.get(0).bare();
        let extracts_bits = matches!(argument.operator(), "&" | "|" | "^" | "%" | ">>" | "<<" | "~")
            || self.shifted.contains(argument.name())
            || HASHES.contains(&callee(argument));
        let (span, ty, from) = (node.span()?, integer(node)?, integer(argument)?);
        let is_narrower = ty.bits < from.bits && !extracts_bits && !context.mixes && !context.equals;
        // solc truncates the value where it is used.
        let within =
            context.assignment.or(context.binary).or(context.widening(ty)).or(context.passed).or(context.built);
        let (side_of, is_member) = (context.side_of.or(context.passed), context.built.is_some());
        let operation = Operation { from, unchecked: true, ..Operation::new(span, OperationKind::Narrow, ty) };
        is_narrower.then_some(Operation { within, side_of, is_member, ..operation })
    }

    /// Records the arithmetic whose result an assembly block stores. Yul is untyped, so `uint256` is assumed.
    fn assembly(&mut self, tree: Tree<'_>, block: Span) {
        let (mut stored, mut assigned, mut own) = (Vec::new(), Vec::new(), BTreeSet::new());
        for syntax in tree.descendants().map(Tree::syntax) {
            match syntax {
                Syntax::YulCall { name: "sstore", arguments } => stored.push(arguments.get(1)),
                Syntax::YulLet { variables, value } | Syntax::YulAssignment { variables, value } => {
                    own.extend(variables.iter().filter(|_| matches!(syntax, Syntax::YulLet { .. })).map(Tree::name));
                    assigned.extend(variables.only().map(|variable| (variable.name(), value)));
                }
                _ => {}
            }
        }
        let mut values = Vec::new();
        for value in stored {
            match value.syntax() {
                Syntax::YulIdentifier(name) => {
                    values.extend(assigned.iter().filter(|(to, _)| *to == name).map(|(_, value)| *value));
                }
                _ => values.push(value),
            }
        }
        // Also values assigned to Solidity variables: a product, or a sum or difference of plain operands. Nested
        // expressions tend to be bit tricks, and signed arithmetic wraps by design.
        if !calls(tree, &SIGNED) {
            let is_amount = |value: Tree<'_>| match value.syntax() {
                Syntax::YulCall { name: "mul", .. } => true,
                Syntax::YulCall { name: "add" | "sub", arguments } => arguments.iter().all(is_plain),
                _ => false,
            };
            let handed_out = assigned.iter().filter(|(to, value)| !own.contains(*to) && is_amount(*value));
            values.extend(handed_out.map(|(_, value)| *value));
        }
        for value in values {
            let (Syntax::YulCall { name, arguments }, Some(span)) = (value.syntax(), value.span()) else { continue };
            let kind = match name {
                "add" => OperationKind::Add,
                "sub" if !is_zero(arguments.get(0)) => OperationKind::Subtract,
                "mul" => OperationKind::Multiply,
                _ => continue,
            };
            let is_negated = arguments.iter().any(|argument| callee(argument) == "not");
            if !is_negated && self.found.iter().all(|known| known.span != span) {
                self.found.push(Operation { unchecked: true, within: Some(block), ..Operation::new(span, kind, WORD) });
            }
        }
    }
}

/// Whether a Yul operand is not computed: an identifier, a literal, or a read of the environment or storage.
fn is_plain(word: Tree<'_>) -> bool {
    !matches!(word.syntax(), Syntax::YulCall { name, .. } if !READS.contains(&name))
}

fn kind(operator: &str) -> Option<OperationKind> {
    Some(match operator {
        "+" => OperationKind::Add,
        "-" => OperationKind::Subtract,
        "*" => OperationKind::Multiply,
        "**" => OperationKind::Power,
        _ => return None,
    })
}

/// The integer type of an expression; `None` for literals and other types.
fn integer(node: Tree<'_>) -> Option<IntegerType> {
    let name = node.ty();
    let (signed, bits) = match name.strip_prefix("uint") {
        Some(bits) => (false, bits),
        None => (true, name.strip_prefix("int")?),
    };
    Some(IntegerType { bits: bits.parse().ok()?, signed })
}

/// The callee's name, in Solidity or in assembly.
fn callee(node: Tree<'_>) -> &str {
    match node.syntax() {
        Syntax::Call(call) => call.callee.last_name(),
        Syntax::YulCall { name, .. } => name,
        _ => "",
    }
}

/// The operands of a binary operation or an assignment, without parentheses.
fn sides(node: Tree<'_>) -> [Tree<'_>; 2] {
    match node.syntax() {
        Syntax::Binary { left, right, .. } | Syntax::Assignment { left, right, .. } => [left.bare(), right.bare()],
        _ => [Tree::EMPTY; 2],
    }
}

/// The `x` of `x >= 0` or `0 <= x`.
fn at_least_zero(node: Tree<'_>) -> Option<Tree<'_>> {
    let [left, right] = sides(node);
    match node.operator() {
        ">=" if is_zero(right) => Some(left),
        "<=" if is_zero(left) => Some(right),
        _ => None,
    }
}

/// Whether it compares an unsigned conversion with zero, which is a test for equality: `uint8(x) > 0`.
fn tests_for_zero(node: Tree<'_>) -> bool {
    let [left, right] = sides(node);
    let tested = match node.operator() {
        ">" | "<=" if is_zero(right) => left,
        "<" | ">=" if is_zero(left) => right,
        _ => return false,
    };
    tested.as_call().is_some_and(|call| call.kind == CallKind::Conversion)
        && integer(tested).is_some_and(|ty| !ty.signed)
}

fn is_zero(node: Tree<'_>) -> bool {
    matches!(node.as_literal().map(Literal::value), Some("0" | "0x0" | "0x00"))
}

/// Whether it is `0 - x` or `~x + 1`.
fn is_negation(node: Tree<'_>) -> bool {
    let [left, right] = sides(node);
    (node.operator() == "-" && is_zero(left)) || left.operator() == "~" || right.operator() == "~"
}

/// Whether the node flips an accumulator that is only used in differences: `outside = global - outside`.
fn flips_accumulator(node: Tree<'_>, context: &Context<'_>) -> bool {
    node.operator() == "-" && context.assigned_to.is_some_and(|target| is_same(sides(node)[1], target))
}

/// Whether two expressions name the same variable.
fn is_same(one: Tree<'_>, other: Tree<'_>) -> bool {
    match (one.syntax(), other.syntax()) {
        (Syntax::Identifier(one), Syntax::Identifier(other)) => one == other,
        (Syntax::Member { base, name }, Syntax::Member { base: of, name: other }) => name == other && is_same(base, of),
        (Syntax::Index { base, index }, Syntax::Index { base: of, index: other }) => {
            is_same(index, other) && is_same(base, of)
        }
        _ => false,
    }
}

/// Whether it looks like a hash or random number: `h * 31 + x`, `(h ^ x) * 31`, `(h << 5) + x` or
/// `uint256(keccak256(x)) + 1`. Amounts are usually multiplied by even or small constants.
fn is_hash(node: Tree<'_>) -> bool {
    let multiplies = |product: Tree<'_>| product.operator() == "*" && sides(product).into_iter().any(is_odd_constant);
    let mixes = |side: Tree<'_>| matches!(side.operator(), "^" | "<<");
    match node.operator() {
        "+" if sides(node).into_iter().any(|side| multiplies(side) || mixes(side)) => true,
        "+" | "-" => calls(node, &HASHES),
        "*" => sides(node).into_iter().any(mixes),
        _ => false,
    }
}

fn is_odd_constant(node: Tree<'_>) -> bool {
    let digits = node.as_literal().and_then(Literal::number).unwrap_or_default().replace('_', "");
    let number = match digits.strip_prefix("0x") {
        Some(hex) => u128::from_str_radix(&hex[hex.len().saturating_sub(30)..], 16),
        None => digits[digits.len().saturating_sub(30)..].parse(),
    };
    number.is_ok_and(|number| number > 16 && number % 2 == 1)
}

/// Whether the subtree mentions one of these functions, in Solidity or in assembly.
fn calls(node: Tree<'_>, names: &[&str]) -> bool {
    node.descendants().any(|node| match node.syntax() {
        Syntax::Assembly(block) => names.iter().any(|name| block.text().contains(&format!("{name}("))),
        _ => names.contains(&node.name()),
    })
}

/// The variables that are shifted to the right.
fn shifted(function: Tree<'_>) -> BTreeSet<String> {
    let shifts = function.descendants().filter(|node| node.operator() == ">>");
    shifts.map(|shift| sides(shift)[0].name().to_owned()).collect()
}
