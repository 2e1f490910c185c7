//! Evaluates declarations and control flow. Only loops over known arrays and objects are unrolled.

use super::{
    evaluator::{Evaluator, Exceptions},
    value::{Cause, Value},
};
use oxc_ast::ast::{
    BinaryOperator, Declaration, Expression, ForStatementInit, ForStatementLeft, Statement, SwitchStatement,
    TryStatement, VariableDeclaration,
};
use oxc_span::GetSpan;

/// How a statement ends.
pub(super) enum Flow {
    Next,
    Break,
    Continue,
    Return(Value),
    /// The statement may have exited its loop or `switch`.
    MayBreak(Cause),
    /// The statement may have returned.
    MayReturn(Cause),
}

impl Flow {
    /// The flow of a statement that may not have run.
    fn maybe(self, cause: &Cause) -> Self {
        match self {
            Self::Break | Self::Continue => Self::MayBreak(cause.clone()),
            Self::Return(_) => Self::MayReturn(cause.clone()),
            flow => flow,
        }
    }

    /// The flow of an unknown choice between `self`, which is assumed, and `other`.
    fn or(self, other: Self, cause: &Cause) -> Self {
        match (self, other.maybe(cause)) {
            (Self::Return(value), Self::MayReturn(_)) => Self::Return(cause.assume(Some(value))),
            (Self::Next, other) | (_, other @ Self::MayReturn(_)) => other,
            (assumed, _) => assumed.maybe(cause),
        }
    }

    /// The flow after the loop or `switch` that `break` leaves.
    fn after_loop(self) -> Self {
        if matches!(self, Self::Return(_) | Self::MayReturn(_)) { self } else { Self::Next }
    }
}

impl<'a> Evaluator<'a> {
    /// Evaluates a body in the current scope, with its functions hoisted.
    pub(super) fn body(&mut self, statements: &'a [Statement<'a>]) -> Flow {
        self.spend(statements.len() / 8);
        for statement in statements {
            let declaration = match statement {
                Statement::ExportDeclaration(export) => Some(&export.declaration),
                other => other.as_declaration(),
            };
            if let Some(Declaration::FunctionDeclaration(function)) = declaration {
                self.declare_function(function);
            }
        }
        self.in_order(statements, |this, statement| this.statement(statement))
    }

    /// Evaluates steps in order until control flow jumps. Steps after a possible jump are treated as conditional.
    fn in_order<T>(
        &mut self,
        steps: impl IntoIterator<Item = T>,
        mut evaluate: impl FnMut(&mut Self, T) -> Flow,
    ) -> Flow {
        let mut flow = Flow::Next;
        for step in steps {
            flow = match flow {
                Flow::Next => evaluate(self, step),
                Flow::MayBreak(ref cause) | Flow::MayReturn(ref cause) => {
                    match self.maybe(cause, true, |this| evaluate(this, step)) {
                        Flow::Return(value) => Flow::Return(cause.assume(Some(value))),
                        later @ Flow::MayReturn(_) => later,
                        _ => flow,
                    }
                }
                _ => break,
            };
        }
        flow
    }

    fn block(&mut self, statements: &'a [Statement<'a>]) -> Flow {
        self.scoped(self.scope, false, |this| this.body(statements))
    }

    fn statement(&mut self, statement: &'a Statement<'a>) -> Flow {
        self.at(statement.span(), |this| this.control(statement)).unwrap_or(Flow::Next)
    }

    fn control(&mut self, statement: &'a Statement<'a>) -> Flow {
        match statement {
            Statement::BlockStatement(it) => return self.block(&it.body),
            Statement::LabeledStatement(it) => return self.statement(&it.body).after_loop(),
            Statement::BreakStatement(_) => return Flow::Break,
            Statement::ContinueStatement(_) => return Flow::Continue,
            Statement::ReturnStatement(it) => {
                return Flow::Return(it.argument.as_ref().map_or(Value::Undefined, |value| self.expression(value)));
            }
            Statement::IfStatement(it) => {
                let test = self.expression(&it.test);
                let holds = test.assumed().is_some_and(|test| test.is_truthy());
                let side = |this: &mut Self, holds: bool| {
                    let side = if holds { Some(&it.consequent) } else { it.alternate.as_ref() };
                    side.map_or(Flow::Next, |side| this.statement(side))
                };
                let Some(cause) = self.cause_of(&test) else { return side(self, holds) };
                let other = self.maybe(&cause, false, |this| side(this, !holds));
                return self.maybe(&cause, true, |this| side(this, holds)).or(other, &cause);
            }
            Statement::SwitchStatement(it) => return self.scoped(self.scope, false, |this| this.switch(it)),
            Statement::TryStatement(it) => return self.try_statement(it),
            Statement::ForOfStatement(it) => {
                let array = self.expression(&it.right);
                return self.for_each(&it.left, &array, &it.body);
            }
            Statement::ForInStatement(it) => {
                let object = self.expression(&it.right);
                let keys = self.call_external("Object.keys", &[object]);
                return self.for_each(&it.left, &keys, &it.body);
            }
            Statement::WhileStatement(it) => return self.repeat(Some(&it.test), &it.body, None),
            Statement::DoWhileStatement(it) => return self.repeat(Some(&it.test), &it.body, None),
            Statement::ForStatement(it) => {
                return self.scoped(self.scope, false, |this| {
                    match &it.init {
                        Some(ForStatementInit::VariableDeclaration(variables)) => this.variables(variables),
                        init => drop(init.as_ref().and_then(|init| init.as_expression()).map(|it| this.expression(it))),
                    }
                    this.repeat(it.test.as_ref(), &it.body, it.update.as_ref())
                });
            }
            Statement::WithStatement(it) => {
                let object = self.expression(&it.object);
                self.escape(&object, &self.cause("`with` is not evaluated"));
            }
            Statement::ExpressionStatement(it) => drop(self.expression(&it.expression)),
            Statement::ThrowStatement(_) => self.throw(),
            other => match (other.as_declaration(), other.as_module_declaration()) {
                (Some(declaration), _) => self.declaration(declaration),
                (_, Some(declaration)) => self.export(declaration),
                _ => {}
            },
        }
        Flow::Next
    }

    pub(super) fn declaration(&mut self, declaration: &'a Declaration<'a>) {
        match declaration {
            Declaration::VariableDeclaration(variables) => self.variables(variables),
            Declaration::TSImportEqualsDeclaration(import) => self.import_equals(import),
            Declaration::TSEnumDeclaration(it) => {
                let object = self.new_object();
                for member in &it.body.members {
                    let value = member.initializer.as_ref().map(|value| self.expression(value));
                    let value = value.unwrap_or_else(|| self.unsupported());
                    if let Some(name) = member.id.static_name().as_str() {
                        self.write(object, name.into(), value, self.line);
                    }
                }
                self.declare(it.id.name.as_str(), Value::Object(object));
            }
            _ => {}
        }
    }

    fn variables(&mut self, declaration: &'a VariableDeclaration<'a>) {
        // `declare const` names a global.
        for variable in declaration.declarations.iter().filter(|_| !declaration.declare) {
            let value = variable.init.as_ref().map_or(Value::Undefined, |value| self.expression(value));
            self.bind(&variable.id, value, declaration.kind.is_var());
        }
    }

    fn switch(&mut self, switch: &'a SwitchStatement<'a>) -> Flow {
        let subject = self.expression(&switch.discriminant);
        let (mut taken, mut cause) = (None, None);
        for (index, test) in switch.cases.iter().enumerate().filter_map(|(at, case)| Some((at, case.test.as_ref()?))) {
            let test = self.expression(test);
            let matches = self.binary(BinaryOperator::StrictEquality, subject.clone(), test);
            cause = cause.or_else(|| self.cause_of(&matches));
            if matches.assumed() == Some(Value::Boolean(true)) {
                taken = Some(index);
                break;
            }
        }
        let taken = taken.or_else(|| switch.cases.iter().position(|case| case.test.is_none()));
        let from_taken = |this: &mut Self| {
            let cases = switch.cases.iter().skip(taken.unwrap_or(usize::MAX));
            match this.in_order(cases, |this, case| this.body(&case.consequent)) {
                Flow::Continue => Flow::Continue,
                flow => flow.after_loop(),
            }
        };
        let Some(cause) = cause else { return from_taken(self) };
        let mut other = Flow::Next;
        for case in &switch.cases {
            other = self.maybe(&cause, false, |this| this.body(&case.consequent)).after_loop().or(other, &cause);
        }
        self.maybe(&cause, true, from_taken).or(other, &cause)
    }

    fn try_statement(&mut self, statement: &'a TryStatement<'a>) -> Flow {
        let inner = Exceptions { are_caught: statement.handler.is_some(), ..Exceptions::default() };
        let outer = std::mem::replace(&mut self.exceptions, inner);
        let mut flow = self.block(&statement.block.body);
        let inner = std::mem::replace(&mut self.exceptions, outer);
        if let Some(handler) = &statement.handler {
            let handle = |this: &mut Self| {
                this.scoped(this.scope, false, |this| {
                    handler.param.iter().for_each(|error| this.bind(&error.pattern, this.unsupported(), false));
                    this.body(&handler.body.body)
                })
            };
            if inner.is_thrown {
                flow = handle(self);
            } else if let Some(cause) = inner.possible {
                let handled = self.maybe(&cause, false, handle);
                if !matches!(handled, Flow::Next) {
                    flow = flow.or(handled, &cause);
                }
            }
        }
        match statement.finalizer.as_ref().map(|finalizer| self.block(&finalizer.body)) {
            None | Some(Flow::Next) => flow,
            Some(overriding) => overriding,
        }
    }

    fn for_each(&mut self, left: &'a ForStatementLeft<'a>, array: &Value, body: &'a Statement<'a>) -> Flow {
        let iteration = |this: &mut Self, item: Value| {
            if !this.may_repeat() {
                return Flow::Break;
            }
            this.scoped(this.scope, false, |this| {
                if let ForStatementLeft::VariableDeclaration(it) = left {
                    it.declarations.iter().for_each(|each| this.bind(&each.id, item.clone(), it.kind.is_var()));
                } else if let Some(target) = left.as_assignment_target() {
                    this.assign_to(target, item);
                }
                match this.statement(body) {
                    Flow::Continue => Flow::Next,
                    flow => flow,
                }
            })
        };
        let (items, cause) = self.items(array);
        let Some(cause) = cause else { return self.in_order(items, iteration).after_loop() };
        let assumed = self.maybe(&cause, true, |this| this.in_order(items, iteration)).after_loop();
        let other = self.maybe(&cause, false, |this| iteration(this, cause.assume(None)));
        assumed.or(other.after_loop(), &cause)
    }

    /// A loop with an unknown number of iterations. The second pass sees the variables that the first made unknown.
    fn repeat(
        &mut self,
        test: Option<&'a Expression<'a>>,
        body: &'a Statement<'a>,
        update: Option<&'a Expression<'a>>,
    ) -> Flow {
        let (cause, mut flow) = (self.cause("this loop is not evaluated"), Flow::Next);
        for _ in 0..2 {
            if self.may_repeat() {
                self.maybe(&cause, false, |this| {
                    test.into_iter().for_each(|test| drop(this.expression(test)));
                    flow = this.statement(body).after_loop().maybe(&cause);
                    update.into_iter().for_each(|update| drop(this.expression(update)));
                });
            }
        }
        flow
    }
}
