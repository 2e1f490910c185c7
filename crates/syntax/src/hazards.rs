//! A [`Hazard`] is a construct whose behaviour can depend on how it was compiled. Most are listed in the Solidity
//! documentation, under "IR-based Codegen Changes".

use super::{
    span::Span,
    tree::{Call, Syntax, Tree},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hazard {
    /// Assembly sees the memory layout, and the unused bits of narrow values.
    Assembly,
    Gas,
    Bytecode,
    /// The via-IR optimizer moves a read of a block value across a `BlockChange`.
    BlockRead,
    /// A cheatcode that changes the block.
    BlockChange,
    Initialization,
    EvaluationOrder,
    /// A modifier that can run the body twice.
    Modifier,
}

impl Hazard {
    /// A phrase that follows "differ in".
    pub fn describe(self) -> &'static str {
        match self {
            Self::Assembly => "inline assembly",
            Self::Gas => "gas use",
            Self::Bytecode => "bytecode",
            Self::BlockRead | Self::BlockChange => "block values that are read around a cheatcode",
            Self::Initialization => "the order of initializers and base constructors",
            Self::EvaluationOrder => "evaluation order",
            Self::Modifier => "a modifier that repeats the function's body",
        }
    }
}

/// The hazards in some code, each with the range that runs it.
pub fn of(code: Tree<'_>) -> Vec<(Span, Hazard)> {
    code.descendants().filter_map(|node| hazard(node).and_then(|hazard| Some((extent(node).span()?, hazard)))).collect()
}

fn hazard(node: Tree<'_>) -> Option<Hazard> {
    match node.syntax() {
        Syntax::Assembly(block) => {
            // It only points a storage reference at a slot.
            let only_points = match Vec::from_iter(block.yul().children().map(Tree::syntax))[..] {
                [Syntax::YulAssignment { variables, value }] => {
                    block.is_slot(variables.get(0)) && value.children().next().is_none()
                }
                _ => false,
            };
            (!only_points).then_some(Hazard::Assembly)
        }
        Syntax::Modifier(_) => {
            let placeholders = node.descendants().filter(|statement| statement.is_placeholder());
            let runs: usize = placeholders.map(|body| if body.ancestors().any(Tree::is_loop) { 2 } else { 1 }).sum();
            (runs > 1).then_some(Hazard::Modifier)
        }
        Syntax::Member { base, .. } if base.ty() == "block" => Some(Hazard::BlockRead),
        Syntax::Member { name: "code", .. } if tests_for_code(node) => None,
        Syntax::Member { name: "code" | "codehash" | "creationCode" | "runtimeCode", .. }
            if node.referenced().is_none() =>
        {
            Some(Hazard::Bytecode)
        }
        Syntax::Unary { operator: "++" | "--", operand } if is_used_again(operand) => Some(Hazard::EvaluationOrder),
        Syntax::Call(call) => of_call(call),
        _ => None,
    }
}

fn of_call(call: Call<'_>) -> Option<Hazard> {
    let is_cheatcode = call.function().receiver().exists();
    match call.function().last_name() {
        "gasleft" | "lastCallGas" | "stopSnapshotGas" | "snapshotGasLastCall" => Some(Hazard::Gas),
        "getCode" | "getDeployedCode" | "expectSafeMemory" | "expectSafeMemoryCall" if is_cheatcode => {
            Some(Hazard::Bytecode)
        }
        "warp" | "roll" | "chainId" | "fee" | "coinbase" | "prevrandao" | "difficulty" | "selectFork"
        | "createSelectFork" | "rollFork" | "revertTo" | "revertToState"
            if is_cheatcode && call.arguments.count() > 0 =>
        {
            Some(Hazard::BlockChange)
        }
        _ if call.has_option("gas") => Some(Hazard::Gas),
        _ if call.has_option("salt") => Some(Hazard::Bytecode),
        _ => (call.may_change_state() && has_unordered_sibling(call.node)).then_some(Hazard::EvaluationOrder),
    }
}

/// Whether `account.code` is only used to compare its length with zero.
fn tests_for_code(code: Tree<'_>) -> bool {
    let Syntax::Binary { operator: ">" | "==" | "!=", right, .. } = code.parent().parent().syntax() else {
        return false;
    };
    code.parent().last_name() == "length" && right.as_literal().is_some_and(|literal| literal.value() == "0")
}

/// Whether the statement that increments a variable uses it a second time.
fn is_used_again(variable: Tree<'_>) -> bool {
    let Some(id) = variable.referenced() else { return false };
    extent(variable).descendants().filter(|node| node.referenced() == Some(id)).count() > 1
}

/// Whether an expression is evaluated beside another one that is not a literal, in an order that the two pipelines choose
/// differently.
fn has_unordered_sibling(expression: Tree<'_>) -> bool {
    let user =
        expression.ancestors().skip(1).find(|node| !matches!(node.syntax(), Syntax::Tuple(_))).unwrap_or(Tree::EMPTY);
    match user.syntax() {
        Syntax::Binary { operator: "&&" | "||", .. } => false,
        Syntax::Binary { left, right, .. } => left.as_literal().is_none() && right.as_literal().is_none(),
        Syntax::Call(call) => {
            matches!(user.parent().syntax(), Syntax::Emit) || matches!(call.callee.name(), "addmod" | "mulmod")
        }
        _ => false,
    }
}

/// The simple statement that holds an expression, or else the whole condition or initializer. Any other node is its own extent.
fn extent(node: Tree<'_>) -> Tree<'_> {
    let Some(outermost) = node.ancestors().take_while(|outer| outer.is_expression()).last() else { return node };
    let holder = outermost.parent();
    let is_simple = !holder.children().any(Tree::is_statement);
    if is_simple { holder } else { outermost }
}
