//! The mutator lists the mutants of a source. It walks declarations and statements; `operators.rs` changes the expressions in them.
//! It reads one file's syntax and knows few types, so some of its mutants do not compile. `assembly.rs` changes inline assembly.

use super::{
    assembly,
    mutant::{Mutant, MutantKind, Site, one_line},
    operators::{Context, Edit, Scope, root_name},
};
use bellwether_source::{
    compile::{Build, Source, Span, hash, wrapped_file},
    project::{Products, Project},
};
use solar_parse::{
    Parser,
    ast::{
        Arena, Expr, ExprKind, FunctionKind, Item, ItemFunction, ItemKind, StateMutability, Stmt, StmtKind, UnOpKind,
        VarMut,
    },
    interface::{Session, source_map::FileName},
};
use std::{collections::BTreeMap, sync::Arc};

/// The bytes of code from which a site is not copied for each of its mutants. Heuristic.
const LONG_SITE: u32 = 300;

/// The sources of a build that hold production code.
pub fn production_sources<'a>(project: &Project, build: &'a Build) -> Vec<&'a Arc<Source>> {
    let products = project.config.products();
    let has_product = |source: &Source| {
        let mut names =
            source.semantics.declarations.contracts.iter().map(|contract| contract.name.as_str()).chain([""]);
        names.any(|name| products.support(&source.name, name).is_none())
    };
    let is_own = |source: &Source| !source.foreign && wrapped_file(&source.name) == source.name;
    build
        .sources
        .iter()
        .filter(|source| is_own(source) && !build.failed.contains(&source.name) && has_product(source))
        .collect()
}

/// The mutants of a source's production code, in the order of the text; `None` if the parser does not accept its syntax.
pub fn mutants_of(project: &Project, source: &Arc<Source>) -> Option<Vec<Mutant>> {
    let session = Session::builder().with_silent_emitter(None).single_threaded().build();
    session.enter_sequential(|| {
        let arena = Arena::new();
        let file = session.source_map().new_source_file(FileName::Custom(String::new()), &*source.text).ok()?;
        let unit = Parser::from_source_file(&session, &arena, &file).parse_file().map_err(|error| error.emit()).ok()?;
        session.dcx.has_errors().ok()?;
        let scope = Scope::new(&source.text, file.start_pos.0);
        let mut mutator = Mutator { source, scope, immutables: Vec::new(), function: None, mutants: Vec::new() };
        mutator.items(unit.items.as_raw_slice(), "", &project.config.products());
        Some(mutator.finish())
    })
}

struct Mutator<'a> {
    source: &'a Arc<Source>,
    scope: Scope<'a>,
    immutables: Vec<&'a str>,
    function: Option<Span>,
    mutants: Vec<Mutant>,
}

impl Mutator<'_> {
    fn items(&mut self, items: &[Item<'_>], contract: &str, products: &Products) {
        for item in items {
            if let ItemKind::Variable(variable) = &item.kind {
                self.scope.declare(variable, false);
                let name = variable.name.filter(|_| variable.mutability == Some(VarMut::Immutable));
                self.immutables.extend(name.map(|it| self.scope.text(it.span)));
            }
        }
        let is_product = products.support(&self.source.name, contract).is_none();
        for item in items {
            self.function = None;
            match &item.kind {
                ItemKind::Contract(inner) => self.items(inner.body, self.scope.text(inner.name.span), products),
                ItemKind::Function(function) if is_product => self.function(function, self.scope.span(item.span)),
                ItemKind::Variable(variable) if is_product => {
                    self.scope.enter(None);
                    variable.initializer.iter().for_each(|value| self.expression(value, None, Context::Value));
                }
                _ => {}
            }
        }
    }

    fn function(&mut self, function: &ItemFunction<'_>, span: Span) {
        let (header, Some(body)) = (&function.header, &function.body) else { return };
        self.function = Some(span);
        let is_pure =
            header.state_mutability.is_some_and(|state_mutability| *state_mutability == StateMutability::Pure);
        self.scope.enter((!is_pure).then_some(&header.parameters[..]));
        let results = header.returns.iter().flat_map(|it| it.iter());
        header.parameters.iter().chain(results).for_each(|variable| self.scope.declare(variable, true));
        // In a constructor's header, these may be the calls of base constructors.
        for modifier in header.modifiers.iter().filter(|_| function.kind != FunctionKind::Constructor) {
            self.add(Edit::new(MutantKind::DropModifier, self.scope.span(modifier.span()), ""), None);
        }
        self.block(body);
    }

    fn block(&mut self, statements: &[Stmt<'_>]) {
        statements.iter().for_each(|statement| self.statement(statement, ""));
        let mut write = None;
        for statement in statements {
            let (expression, is_declaration) = match &statement.kind {
                StmtKind::Expr(expression) | StmtKind::DeclMulti(_, expression) => {
                    (Some(expression), matches!(statement.kind, StmtKind::DeclMulti(..)))
                }
                StmtKind::DeclSingle(variable) => (variable.initializer.as_ref(), true),
                _ => continue,
            };
            let Some(expression) = expression else { continue };
            let span = self.scope.span(statement.span);
            if !is_declaration && self.scope.is_transfer(expression) {
                self.move_after(write.take(), span);
            } else if self.scope.contains_transfer(expression) {
                self.move_after(write, span);
            }
            if let ExprKind::Assign(target, ..) | ExprKind::Delete(target) = &expression.kind
                && !is_declaration
                && !matches!(target.kind, ExprKind::Ident(_))
                && self.scope.is_stored(target)
            {
                write = Some(span);
            }
        }
    }

    /// Adds the mutant that makes a write after a later statement with an external call.
    fn move_after(&mut self, write: Option<Span>, call: Span) {
        let Some(write) = write else { return };
        let text = &self.source.text;
        let moved = format!("{} {}", Span::new(write.end, call.end).text(text), one_line(write.text(text)));
        let edit = Edit::new(MutantKind::WriteAfterCall, Span::new(write.start, call.end), moved);
        self.add(edit, Some(&Site::statement(write)));
    }

    /// `nothing` takes the place of the statement if that is deleted.
    fn statement(&mut self, statement: &Stmt<'_>, nothing: &str) {
        let span = self.scope.span(statement.span);
        let site = Some(&Site::statement(span));
        match &statement.kind {
            StmtKind::Block(block) | StmtKind::UncheckedBlock(block) => self.block(block),
            StmtKind::DeclSingle(variable) => {
                variable.initializer.iter().for_each(|value| self.own_site(value, Context::Value));
                self.scope.declare(variable, true);
            }
            StmtKind::DeclMulti(variables, value) => {
                self.own_site(value, Context::Value);
                let variables = variables.iter().filter_map(|variable| variable.as_ref().unspan());
                variables.for_each(|variable| self.scope.declare(variable, true));
            }
            StmtKind::If(condition, then, otherwise) => {
                let is_check = otherwise.is_none() && self.only_reverts(then);
                let span = self.scope.span(condition.span);
                let site = Some(&Site::expression(span));
                if is_check {
                    self.add(Edit::new(MutantKind::DropCheck, span, "false"), site);
                    return self.own_site(condition, Context::Rejects);
                }
                for value in ["false", "true"] {
                    self.add(Edit::new(MutantKind::Condition, span, value), site);
                }
                self.own_site(condition, Context::Value);
                std::iter::once(then).chain(otherwise).for_each(|branch| self.statement(branch, "{}"));
            }
            StmtKind::While(condition, body) | StmtKind::DoWhile(body, condition) => {
                self.own_site(condition, Context::Value);
                self.statement(body, "{}");
            }
            StmtKind::For { init, cond, body, .. } => {
                if let Some(StmtKind::DeclSingle(_)) = init.as_ref().map(|init| &init.kind) {
                    init.iter().for_each(|init| self.statement(init, ""));
                }
                cond.iter().for_each(|condition| self.own_site(condition, Context::Value));
                self.statement(body, "{}");
            }
            StmtKind::Try(attempt) => attempt.clauses.iter().for_each(|clause| self.block(&clause.block)),
            StmtKind::Return(Some(value)) => self.expression(value, site, Context::Value),
            StmtKind::Revert(..) => self.add(Edit::new(MutantKind::DropCheck, span, nothing), site),
            StmtKind::Emit(_, arguments) => {
                self.add(Edit::new(MutantKind::DropEvent, span, nothing), site);
                for edit in self.scope.swaps("", arguments) {
                    self.add(edit, site);
                }
            }
            StmtKind::Assembly(assembly) => {
                for (edit, site) in assembly::edits(&self.scope, &assembly.block) {
                    self.add(edit, Some(&site));
                }
            }
            StmtKind::Expr(expression) => self.expression_statement(expression, span, nothing),
            _ => {}
        }
    }

    fn expression_statement(&mut self, expression: &Expr<'_>, span: Span, nothing: &str) {
        let site = Some(&Site::statement(span));
        let written = match &expression.kind {
            // An immutable must be assigned exactly once, and not in a branch.
            ExprKind::Assign(target, _, value) if self.immutables.contains(&self.scope.text(target.span)) => {
                return self.own_site(value, Context::Value);
            }
            ExprKind::Assign(target, ..) | ExprKind::Delete(target) => Some(target),
            ExprKind::Unary(operator, target) if !matches!(operator.kind, UnOpKind::Not | UnOpKind::Neg) => {
                Some(target)
            }
            ExprKind::Call(callee, arguments) => match (self.scope.text(callee.span), &callee.kind) {
                // An assertion should never fail, so no test can miss it.
                ("assert", _) => return,
                ("revert", _) => return self.add(Edit::new(MutantKind::DropCheck, span, nothing), site),
                ("require", _) => {
                    self.add(Edit::new(MutantKind::DropCheck, span, nothing), site);
                    return arguments.exprs().take(1).for_each(|expr| self.expression(expr, site, Context::Accepts));
                }
                (_, ExprKind::Member(base, name)) if matches!(self.scope.text(name.span), "push" | "pop") => Some(base),
                _ => None,
            },
            _ => return,
        };
        let kind = match written {
            Some(target) if root_name(target).is_some() && self.scope.is_stored(target) => MutantKind::DropWrite,
            Some(_) => MutantKind::DropAssignment,
            None => MutantKind::DropCall,
        };
        self.add(Edit::new(kind, span, nothing), site);
        self.expression(expression, site, Context::Statement);
    }

    fn only_reverts(&self, statement: &Stmt<'_>) -> bool {
        match &statement.kind {
            StmtKind::Block(block) => matches!(&block[..], [only] if self.only_reverts(only)),
            StmtKind::Expr(it) => {
                matches!(&it.kind, ExprKind::Call(callee, _) if self.scope.text(callee.span) == "revert")
            }
            kind => matches!(kind, StmtKind::Revert(..)),
        }
    }

    /// Mutates an expression whose statement cannot be repeated.
    fn own_site(&mut self, expression: &Expr<'_>, context: Context) {
        self.expression(expression, Some(&Site::expression(self.scope.span(expression.span))), context);
    }

    fn expression(&mut self, expression: &Expr<'_>, site: Option<&Site>, context: Context) {
        let mut edits = Vec::new();
        self.scope.edits(expression, context, &mut edits);
        edits.into_iter().for_each(|edit| self.add(edit, site));
    }

    fn add(&mut self, Edit { kind, span, replacement, narrow_site }: Edit, site: Option<&Site>) {
        if span.text(&self.source.text) == replacement {
            return;
        }
        let is_long = site.is_some_and(|site| site.span.end - site.span.start > LONG_SITE);
        let site = narrow_site.filter(|_| is_long).or_else(|| site.cloned());
        let (source, function) = (self.source.clone(), self.function);
        self.mutants.push(Mutant { id: String::new(), kind, source, span, replacement, function, site });
    }

    /// Sorts the mutants, and gives them their ids.
    fn finish(mut self) -> Vec<Mutant> {
        self.mutants.sort_by_key(|mutant| (mutant.span.start, mutant.kind));
        let mut counts = BTreeMap::<String, usize>::new();
        for mutant in &mut self.mutants {
            let function = self.source.semantics.function_name_at(mutant.span);
            let (old, new) = (one_line(mutant.original()), one_line(&mutant.replacement));
            let content = hash([&self.source.name, function, &old, &new]);
            let count = counts.entry(content.clone()).or_default();
            *count += 1;
            mutant.id = hash([content.as_str(), &count.to_string()])[..12].to_owned();
        }
        self.mutants
    }
}
