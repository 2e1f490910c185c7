//! The mutation operators of expressions, and the [`Scope`] of declared variables that keeps most of their results well typed.

use super::mutant::{MutantKind, Site, SiteForm};
use bellwether_source::compile::Span;
use solar_parse::{
    ast::{
        BinOp, BinOpKind, CallArgs, CallArgsKind, DataLocation, Expr, ExprKind, IndexKind, LitKind, UnOpKind,
        VariableDefinition,
    },
    interface,
};
use std::{collections::BTreeMap, sync::Arc};

const SENDERS: [&str; 2] = ["msg.sender", "_msgSender()"];
/// The endings of names that choose a direction of rounding.
const ROUNDINGS: [[&str; 2]; 4] = [["Up", "Down"], ["Down", "Up"], ["Ceil", "Floor"], ["Floor", "Ceil"]];
/// The beginnings of the names of functions whose first two arguments commute.
const COMMUTATIVE: [&str; 6] = ["min", "max", "mul", "add", "wadmul", "unsafewadmul"];
/// Parts of the names of members that move assets, and so may call back.
const TRANSFERS: [&str; 3] = ["transfer", "send", "call"];

/// A replacement of some code.
pub(super) struct Edit {
    pub(super) kind: MutantKind,
    pub(super) span: Span,
    pub(super) replacement: String,
    /// The smallest boolean expression around it.
    pub(super) narrow_site: Option<Site>,
}

impl Edit {
    pub(super) fn new(kind: MutantKind, span: Span, replacement: impl Into<String>) -> Self {
        Self { kind, span, replacement: replacement.into(), narrow_site: None }
    }
}

/// What an expression is used for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Context {
    Value,
    /// Its value is not used.
    Statement,
    /// The call reverts unless it is true.
    Accepts,
    /// The call reverts if it is true.
    Rejects,
}

struct Variable<'a> {
    ty: &'a str,
    is_stored: bool,
}

/// The text of a file, and the variables that are declared so far.
pub(super) struct Scope<'a> {
    text: &'a str,
    /// The parser's position of the first byte.
    base: u32,
    state: BTreeMap<&'a str, Variable<'a>>,
    locals: BTreeMap<&'a str, Variable<'a>>,
    /// The address parameters of a function that may read the sender.
    accounts: Vec<&'a str>,
}

impl<'a> Scope<'a> {
    pub(super) fn new(text: &'a str, base: u32) -> Self {
        Self { text, base, state: BTreeMap::new(), locals: BTreeMap::new(), accounts: Vec::new() }
    }

    pub(super) fn span(&self, span: interface::Span) -> Span {
        Span::new(span.lo().0.saturating_sub(self.base), span.hi().0.saturating_sub(self.base))
    }

    pub(super) fn text(&self, span: interface::Span) -> &'a str {
        self.span(span).text(self.text)
    }

    /// Starts a definition. It has no `parameters` here if it cannot read the sender.
    pub(super) fn enter(&mut self, parameters: Option<&[VariableDefinition<'_>]>) {
        self.locals.clear();
        let addresses = parameters.into_iter().flatten().filter(|it| self.text(it.ty.span) == "address");
        self.accounts = addresses.filter_map(|address| Some(self.text(address.name?.span))).collect();
    }

    pub(super) fn declare(&mut self, variable: &VariableDefinition<'_>, is_local: bool) {
        let Some(name) = variable.name.map(|it| self.text(it.span)) else { return };
        let ty = match self.text(variable.ty.span) {
            "uint" => "uint256",
            "int" => "int256",
            ty => ty,
        };
        let is_stored = !is_local || variable.data_location == Some(DataLocation::Storage);
        let variables = if is_local { &mut self.locals } else { &mut self.state };
        variables.insert(name, Variable { ty, is_stored });
    }

    /// Whether an assignment to this writes storage. An unknown name is an inherited state variable.
    pub(super) fn is_stored(&self, target: &Expr<'_>) -> bool {
        root_name(target).and_then(|name| self.locals.get(self.text(name))).is_none_or(|it| it.is_stored)
    }

    /// Whether an expression calls a member that moves assets.
    pub(super) fn is_transfer(&self, expression: &Expr<'_>) -> bool {
        matches!(&expression.kind, ExprKind::Call(callee, _) if self.moves_assets(callee))
    }

    /// Whether an expression makes such a call with options, or assigns or checks its result.
    pub(super) fn contains_transfer(&self, expression: &Expr<'_>) -> bool {
        match &expression.kind {
            ExprKind::Assign(_, _, value) => self.contains_transfer(value),
            ExprKind::Call(callee, arguments) if self.text(callee.span) == "require" => {
                arguments.exprs().take(1).any(|condition| self.contains_transfer(condition))
            }
            ExprKind::Call(callee, _) => match &callee.kind {
                ExprKind::CallOptions(member, _) => self.moves_assets(member),
                _ => self.moves_assets(callee) && !self.text(callee.span).ends_with(".staticcall"),
            },
            _ => false,
        }
    }

    fn moves_assets(&self, callee: &Expr<'_>) -> bool {
        let ExprKind::Member(_, name) = &callee.kind else { return false };
        TRANSFERS.iter().any(|part| self.text(name.span).to_lowercase().contains(part))
    }

    fn type_of(&self, expression: &Expr<'_>) -> Option<&'a str> {
        match self.text(expression.span) {
            "msg.sender" | "_msgSender()" | "address(this)" => Some("address"),
            name => self.locals.get(name).or_else(|| self.state.get(name)).map(|it| it.ty),
        }
    }

    /// Adds the edits of an expression and its parts.
    pub(super) fn edits(&self, expression: &Expr<'_>, context: Context, edits: &mut Vec<Edit>) {
        let (span, code) = (self.span(expression.span), self.text(expression.span));
        let is_check = matches!(context, Context::Accepts | Context::Rejects);
        if SENDERS.contains(&code) {
            return match is_check {
                true => edits.push(Edit::new(MutantKind::WeakenCheck, span, "tx.origin")),
                false => edits
                    .extend(self.accounts.first().map(|account| Edit::new(MutantKind::OtherAccount, span, *account))),
            };
        }
        let first_edit = edits.len();
        let mut parts: Vec<&Expr<'_>> = Vec::new();
        match &expression.kind {
            ExprKind::Binary(left, operator, right) => {
                edits.extend(self.binary(expression, [left, right], *operator, context));
                parts.extend([&**left, right]);
            }
            ExprKind::Assign(target, operator, value) => {
                edits.extend(operator.and_then(|operator| {
                    Some(self.with_operator(
                        MutantKind::Arithmetic,
                        expression,
                        operator.span,
                        &format!("{}=", opposite(operator.kind)?),
                    ))
                }));
                if operator.is_some_and(|operator| operator.kind == BinOpKind::Sub) && self.is_stored(target) {
                    let halved = format!("{} -= ({}) / 2", self.text(target.span), self.text(value.span));
                    edits.push(Edit::new(MutantKind::HalveDebit, span, halved));
                }
                parts.extend([&**target, value]);
            }
            ExprKind::Unary(operator, operand) => {
                let counts = !matches!(operator.kind, UnOpKind::Not | UnOpKind::Neg | UnOpKind::BitNot);
                if counts && context != Context::Statement && self.is_stored(operand) {
                    edits.push(Edit::new(MutantKind::DropWrite, span, self.text(operand.span)));
                }
                parts.push(operand);
            }
            ExprKind::Call(callee, arguments) => {
                let name = self.text(callee.span).rsplit('.').next().unwrap_or_default();
                edits.extend(self.swaps(name, arguments).into_iter().chain(self.signed_fields(callee, arguments)));
                parts.extend(std::iter::once(&**callee).chain(arguments.exprs()));
            }
            ExprKind::Index(base, IndexKind::Index(Some(index))) => {
                if self.accounts.contains(&self.text(index.span)) {
                    let replaced = self.with_operator(MutantKind::OtherAccount, expression, index.span, SENDERS[0]);
                    edits.push(replaced);
                }
                parts.extend([&**base, index]);
            }
            ExprKind::Member(base, name) => {
                let flipped = flip_rounding(self.text(name.span));
                edits.extend(flipped.map(|it| self.with_operator(MutantKind::Rounding, expression, name.span, &it)));
                parts.push(base);
            }
            ExprKind::Ident(_) if self.type_of(expression).is_none() => {
                edits.extend(flip_rounding(code).map(|it| Edit::new(MutantKind::Rounding, span, it)));
            }
            ExprKind::Lit(literal, unit) => {
                let digits = code.split_whitespace().next().unwrap_or_default();
                let replacement = match &literal.kind {
                    LitKind::Bool(value) => Some((!value).to_string()),
                    LitKind::Number(_) if digits.starts_with("0x") => None,
                    LitKind::Number(_) => Some(match digits.replace('_', "").parse::<u64>() {
                        Ok(number) => code.replacen(digits, &(u128::from(number) + 1).to_string(), 1),
                        Err(_) if unit.is_none() => format!("({code} + 1)"),
                        Err(_) => return,
                    }),
                    _ => None,
                };
                edits.extend(replacement.map(|it| Edit::new(MutantKind::Constant, span, it)));
            }
            ExprKind::CallOptions(callee, options) => {
                parts.extend(std::iter::once(&**callee).chain(options.iter().map(|option| &*option.value)));
            }
            ExprKind::Ternary(condition, then, otherwise) => parts.extend([&**condition, then, otherwise]),
            ExprKind::Tuple(items) => {
                parts.extend(items.iter().filter_map(|item| item.as_ref().unspan()).map(|it| &**it));
            }
            ExprKind::Payable(arguments) => parts.extend(arguments.exprs()),
            ExprKind::Delete(target) => parts.push(target),
            _ => {}
        }
        parts.into_iter().for_each(|part| self.edits(part, if is_check { context } else { Context::Value }, edits));
        self.narrow_sites(expression, &mut edits[first_edit..]);
    }

    /// Gives the edits of a comparison or of a chain of `&&` or `||` their narrow sites.
    fn narrow_sites(&self, expression: &Expr<'_>, edits: &mut [Edit]) {
        let ExprKind::Binary(_, operator, _) = &expression.kind else { return };
        let span = self.span(expression.span);
        if is_comparison(operator.kind) {
            for edit in edits {
                edit.narrow_site.get_or_insert_with(|| Site::expression(span));
            }
            return;
        }
        if !matches!(operator.kind, BinOpKind::And | BinOpKind::Or) {
            return;
        }
        let operands: Arc<[Span]> = self.operands(expression, operator.kind).into();
        for edit in edits {
            let first = operands.get(operands.partition_point(|operand| operand.end <= edit.span.start));
            if let Some(operand) = first.filter(|operand| operand.contains(edit.span)) {
                edit.narrow_site.get_or_insert_with(|| Site::expression(*operand));
            } else {
                let form = SiteForm::Chain { is_and: operator.kind == BinOpKind::And, operands: operands.clone() };
                edit.narrow_site = Some(Site { span, form });
            }
        }
    }

    /// The operands that one operator joins, from left to right.
    fn operands(&self, expression: &Expr<'_>, joined_by: BinOpKind) -> Vec<Span> {
        let (mut operands, mut open) = (Vec::new(), vec![expression]);
        while let Some(next) = open.pop() {
            match &next.kind {
                ExprKind::Binary(left, operator, right) if operator.kind == joined_by => open.extend([&**right, left]),
                _ => operands.push(self.span(next.span)),
            }
        }
        operands
    }

    fn binary(&self, whole: &Expr<'_>, [left, right]: [&Expr<'_>; 2], operator: BinOp, context: Context) -> Vec<Edit> {
        let Some(other) = opposite(operator.kind).filter(|_| !is_literal(whole)) else { return Vec::new() };
        let kind = match (operator.kind, context) {
            (BinOpKind::And, Context::Accepts) | (BinOpKind::Or, Context::Rejects) => MutantKind::WeakenCheck,
            (BinOpKind::And | BinOpKind::Or, _) => MutantKind::Condition,
            (kind, _) if is_comparison(kind) => MutantKind::Comparison,
            _ => MutantKind::Arithmetic,
        };
        let mut edits = vec![self.with_operator(kind, whole, operator.span, other)];
        if operator.kind == BinOpKind::Div {
            let (left, right) = (self.text(left.span), self.text(right.span));
            edits.push(Edit::new(
                MutantKind::Rounding,
                self.span(whole.span),
                format!("({left} + {right} - 1) / {right}"),
            ));
        }
        edits
    }

    /// The edit of an expression that replaces one part of it.
    fn with_operator(&self, kind: MutantKind, whole: &Expr<'_>, part: interface::Span, new: &str) -> Edit {
        let (whole, part) = (self.span(whole.span), self.span(part));
        let [before, after] = [Span::new(whole.start, part.start), Span::new(part.end, whole.end)];
        Edit::new(kind, whole, [before.text(self.text), new, after.text(self.text)].concat())
    }

    /// Swaps neighbouring arguments that are known to have the same type.
    pub(super) fn swaps(&self, callee: &str, arguments: &CallArgs<'_>) -> Vec<Edit> {
        let CallArgsKind::Unnamed(arguments) = &arguments.kind else { return Vec::new() };
        let callee = callee.trim_start_matches('_').to_lowercase();
        let commutes = COMMUTATIVE.iter().any(|it| callee == *it || it.contains("mul") && callee.starts_with(it));
        let pairs = arguments.windows(2).skip(usize::from(commutes));
        let pairs = pairs.filter(|pair| self.type_of(pair[0]).is_some_and(|ty| self.type_of(pair[1]) == Some(ty)));
        let swap = |pair: &[&mut Expr<'_>]| {
            let [first, second] = [0, 1].map(|at| self.span(pair[at].span));
            let parts = [second, Span::new(first.end, second.start), first].map(|it| it.text(self.text));
            Edit::new(MutantKind::SwapArguments, Span::new(first.start, second.end), parts.concat())
        };
        pairs.map(swap).collect()
    }

    /// Leaves one field out of the hash of an EIP-712 struct.
    fn signed_fields(&self, callee: &Expr<'_>, arguments: &CallArgs<'_>) -> Vec<Edit> {
        let fields = Vec::from_iter(arguments.exprs().map(|expr| self.span(expr.span)));
        let is_typed = fields.first().is_some_and(|field| field.text(self.text).to_lowercase().contains("typehash"));
        let pairs = fields.windows(2).filter(|_| is_typed && self.text(callee.span) == "abi.encode");
        let drop = |pair: &[Span]| {
            Edit::new(MutantKind::DropSignedField, Span::new(pair[0].start, pair[1].end), pair[0].text(self.text))
        };
        pairs.map(drop).collect()
    }
}

/// The variable that an expression such as `a.b[i]` is a part of.
pub(super) fn root_name(expression: &Expr<'_>) -> Option<interface::Span> {
    match &expression.kind {
        ExprKind::Ident(name) => Some(name.span),
        ExprKind::Member(base, _) | ExprKind::Index(base, _) | ExprKind::Call(base, _) => root_name(base),
        _ => None,
    }
}

/// Whether an expression has only literals. Another operator would seldom give an integer that fits.
fn is_literal(expression: &Expr<'_>) -> bool {
    match &expression.peel_parens().kind {
        ExprKind::Binary(left, _, right) => is_literal(left) && is_literal(right),
        kind => matches!(kind, ExprKind::Lit(..)),
    }
}

fn is_comparison(operator: BinOpKind) -> bool {
    matches!(operator, BinOpKind::Lt | BinOpKind::Le | BinOpKind::Gt | BinOpKind::Ge | BinOpKind::Eq | BinOpKind::Ne)
}

fn opposite(operator: BinOpKind) -> Option<&'static str> {
    Some(match operator {
        BinOpKind::Lt => "<=",
        BinOpKind::Le => "<",
        BinOpKind::Gt => ">=",
        BinOpKind::Ge => ">",
        BinOpKind::Eq => "!=",
        BinOpKind::Ne => "==",
        BinOpKind::And => "||",
        BinOpKind::Or => "&&",
        BinOpKind::Add => "-",
        BinOpKind::Sub => "+",
        BinOpKind::Mul | BinOpKind::Rem => "/",
        BinOpKind::Div => "*",
        BinOpKind::Shl => ">>",
        BinOpKind::Shr => "<<",
        BinOpKind::BitAnd => "|",
        BinOpKind::BitOr => "&",
        _ => return None,
    })
}

/// The name for the other direction of rounding: `mulDivDown` for `mulDivUp`.
fn flip_rounding(name: &str) -> Option<String> {
    let (stem, to) = ROUNDINGS.iter().find_map(|[from, to]| Some((name.strip_suffix(from)?, to)))?;
    let is_arithmetic =
        stem.is_empty() || ["mul", "div", "round", "to"].iter().any(|it| stem.to_lowercase().contains(it));
    (is_arithmetic && stem != "top").then(|| format!("{stem}{to}"))
}
