//! The mutants of inline assembly. They have the kinds of their counterparts in Solidity. Hexadecimal numbers are left alone,
//! since most are offsets in memory, masks or selectors.

use super::{
    mutant::{MutantKind, Site, SiteForm},
    operators::{Edit, Scope},
};
use bellwether_source::compile::Span;
use solar_parse::ast::yul::{Block, Expr, ExprKind, Stmt, StmtKind};

/// The edits of an assembly block, each with its site.
pub(super) fn edits(scope: &Scope<'_>, block: &Block<'_>) -> Vec<(Edit, Site)> {
    let mut assembly = Assembly { scope, edits: Vec::new() };
    assembly.block(block);
    assembly.edits
}

struct Assembly<'a, 's> {
    scope: &'a Scope<'s>,
    edits: Vec<(Edit, Site)>,
}

impl Assembly<'_, '_> {
    fn block(&mut self, block: &Block<'_>) {
        block.iter().for_each(|statement| self.statement(statement));
    }

    fn statement(&mut self, statement: &Stmt<'_>) {
        let span = self.scope.span(statement.span);
        let whole = Site { span, form: SiteForm::YulStatement };
        match &statement.kind {
            StmtKind::Block(block) => self.block(block),
            StmtKind::FunctionDef(function) => self.block(&function.body),
            StmtKind::AssignSingle(target, value) if target.segments().len() > 1 => {
                self.expression(value, &Site { span, form: SiteForm::YulPointer });
            }
            StmtKind::AssignSingle(_, value) | StmtKind::AssignMulti(_, value) => {
                self.add(MutantKind::DropAssignment, span, "", &whole);
                self.expression(value, &whole);
            }
            StmtKind::VarDecl(names, Some(value)) => {
                let (Some(first), Some(last)) = (names.first(), names.last()) else { return };
                let names = Span::new(self.scope.span(first.span).start, self.scope.span(last.span).end);
                self.expression(
                    value,
                    &Site { span: Span::new(names.end, span.end), form: SiteForm::YulValue { names } },
                );
            }
            StmtKind::Expr(call) => {
                if let Some(kind) = kind_of_deletion(self.callee(call)) {
                    self.add(kind, span, "", &whole);
                }
                if self.callee(call) != "revert" {
                    self.expression(call, &whole);
                }
            }
            StmtKind::If(condition, body) if self.ends_in_revert(body) => {
                self.add(MutantKind::DropCheck, self.scope.span(condition.span), "0", &whole);
                self.expression(condition, &whole);
            }
            StmtKind::If(condition, body) => {
                let site = self.condition_site("if", span, condition);
                for value in ["0", "1"] {
                    self.add(MutantKind::Condition, site.span, value, &site);
                }
                self.expression(condition, &site);
                self.block(body);
            }
            StmtKind::Switch(switch) => {
                self.expression(&switch.selector, &self.condition_site("switch", span, &switch.selector));
                switch.cases.iter().for_each(|case| self.block(&case.body));
            }
            StmtKind::For(repetition) => {
                let form = SiteForm::YulLoopCondition { body_start: self.scope.span(repetition.body.span).start + 1 };
                self.block(&repetition.init);
                // A loop that is left by `break` has a constant here.
                if !matches!(repetition.cond.kind, ExprKind::Lit(_)) {
                    self.expression(&repetition.cond, &Site { span: self.scope.span(repetition.cond.span), form });
                }
                self.block(&repetition.body);
            }
            StmtKind::VarDecl(_, None) | StmtKind::Leave | StmtKind::Break | StmtKind::Continue => {}
        }
    }

    fn condition_site(&self, keyword: &str, statement: Span, condition: &Expr<'_>) -> Site {
        let keyword = Span::new(statement.start, statement.start + keyword.len() as u32);
        let form = SiteForm::YulCondition { keyword, statement_end: statement.end };
        Site { span: self.scope.span(condition.span), form }
    }

    fn expression(&mut self, expression: &Expr<'_>, site: &Site) {
        let (span, code) = (self.scope.span(expression.span), self.scope.text(expression.span));
        let ExprKind::Call(call) = &expression.kind else {
            if let Ok(number) = code.parse::<u64>() {
                self.add(MutantKind::Constant, span, &(u128::from(number) + 1).to_string(), site);
            }
            return;
        };
        let name = self.callee(expression);
        let arguments = &code[name.len()..];
        if let Some(opposite) = negated_comparison(name) {
            self.add(MutantKind::Comparison, span, &format!("iszero({opposite}{arguments})"), site);
        } else if let Some(opposite) = opposite_operation(name) {
            self.add(MutantKind::Arithmetic, span, &format!("{opposite}{arguments}"), site);
        } else if name == "caller" {
            self.add(MutantKind::OtherAccount, span, "origin()", site);
        }
        call.arguments.iter().for_each(|argument| self.expression(argument, site));
    }

    /// The name of the function that an expression calls; empty if it is no call.
    fn callee(&self, expression: &Expr<'_>) -> &str {
        if let ExprKind::Call(call) = &expression.kind { self.scope.text(call.name.span) } else { "" }
    }

    fn ends_in_revert(&self, block: &Block<'_>) -> bool {
        matches!(block.last().map(|last| &last.kind), Some(StmtKind::Expr(call)) if self.callee(call) == "revert")
    }

    fn add(&mut self, kind: MutantKind, span: Span, replacement: &str, site: &Site) {
        self.edits.push((Edit::new(kind, span, replacement), site.clone()));
    }
}

/// The kind of the mutant that deletes a call of this function; `None` if the call ends the frame without a revert.
fn kind_of_deletion(callee: &str) -> Option<MutantKind> {
    Some(match callee {
        "return" | "stop" | "invalid" => return None,
        "revert" => MutantKind::DropCheck,
        "sstore" | "tstore" => MutantKind::DropWrite,
        "mstore" | "mstore8" => MutantKind::DropAssignment,
        "log0" | "log1" | "log2" | "log3" | "log4" => MutantKind::DropEvent,
        _ => MutantKind::DropCall,
    })
}

/// The comparison whose negation moves the boundary of this one: `a < b` becomes `!(a > b)`.
fn negated_comparison(name: &str) -> Option<&'static str> {
    Some(match name {
        "lt" => "gt",
        "gt" => "lt",
        "slt" => "sgt",
        "sgt" => "slt",
        "eq" => "eq",
        _ => return None,
    })
}

fn opposite_operation(name: &str) -> Option<&'static str> {
    Some(match name {
        "add" => "sub",
        "sub" => "add",
        "mul" | "mod" => "div",
        "div" | "sdiv" => "mul",
        "smod" => "sdiv",
        "shl" => "shr",
        "shr" | "sar" => "shl",
        "and" | "xor" => "or",
        "or" => "and",
        _ => return None,
    })
}
