//! Evaluates expressions, assignments and destructuring patterns.

use super::{evaluator::Evaluator, operators, value::Value};
use oxc_ast::ast::{
    ArrayExpression, ArrayExpressionElement, AssignmentExpression, AssignmentTarget, AssignmentTargetMaybeDefault,
    AssignmentTargetProperty, BinaryOperator, BindingPattern, ChainElement, Expression, LogicalOperator,
    MemberExpression, ObjectExpression, ObjectMethodKind, ObjectPropertyKind, PropertyKey, SimpleAssignmentTarget,
    StringLiteral, TemplateLiteral, UnaryOperator, UpdateOperator,
};
use oxc_ast::match_expression;
use oxc_span::GetSpan;

/// The target of an assignment.
enum Reference<'a> {
    Variable(&'a str),
    Member { target: Value, key: Value },
}

impl<'a> Evaluator<'a> {
    pub(super) fn expression(&mut self, expression: &'a Expression<'a>) -> Value {
        // Skips parentheses and TypeScript's casts.
        let expression = expression.get_inner_expression();
        let value = self.at(expression.span(), |this| this.evaluate(expression));
        value.filter(|value| self.spend(value.size())).unwrap_or_else(|| self.unsupported())
    }

    fn evaluate(&mut self, expression: &'a Expression<'a>) -> Value {
        match expression {
            Expression::BooleanLiteral(it) => Value::Boolean(it.value),
            Expression::NullLiteral(_) => Value::Null,
            Expression::NumericLiteral(it) => Value::Number(it.value),
            Expression::BigIntLiteral(it) => it.value.parse().map_or_else(|_| self.unsupported(), Value::BigInt),
            Expression::StringLiteral(it) => self.string(it),
            Expression::TemplateLiteral(it) => self.template(it),
            Expression::Identifier(it) => self.variable(&it.name),
            Expression::ThisExpression(_) => self.variable("this"),
            Expression::ImportMeta(_) => Value::External("import.meta".into()),
            Expression::ArrayExpression(it) => self.array(it),
            Expression::ObjectExpression(it) => self.object(it),
            Expression::FunctionExpression(it) => self.function(it),
            Expression::ArrowFunctionExpression(it) => self.arrow_function(it),
            Expression::CallExpression(it) => self.call_expression(it),
            Expression::NewExpression(it) => self.new_expression(it),
            Expression::AssignmentExpression(it) => self.assignment(it),
            // A promise is modelled as its value.
            Expression::AwaitExpression(it) => self.expression(&it.argument),
            Expression::ImportExpression(it) => {
                let specifier = self.expression(&it.source);
                let exports = self.require(&specifier);
                self.namespace(exports)
            }
            Expression::SequenceExpression(it) => {
                it.expressions.iter().fold(Value::Undefined, |_, expression| self.expression(expression))
            }
            Expression::ChainExpression(it) => match &it.expression {
                ChainElement::CallExpression(call) => self.call_expression(call),
                ChainElement::TSNonNullExpression(inner) => self.expression(&inner.expression),
                other => self.member_expression(other.as_member_expression()),
            },
            Expression::UnaryExpression(it) if it.operator == UnaryOperator::Delete => {
                if let Some(member) = it.argument.get_inner_expression().get_member_expr() {
                    let (target, key) = self.target_and_key(member);
                    self.set(&target, &key, None);
                }
                Value::Boolean(true)
            }
            Expression::UnaryExpression(it) => {
                let operand = self.expression(&it.argument);
                self.derive(&[operand], |_, operand| operators::unary(it.operator, &operand[0]))
            }
            Expression::BinaryExpression(it) => {
                let (left, right) = (self.expression(&it.left), self.expression(&it.right));
                self.binary(it.operator, left, right)
            }
            Expression::LogicalExpression(it) => {
                let left = self.expression(&it.left);
                self.logical(it.operator, left, |this| this.expression(&it.right))
            }
            Expression::ConditionalExpression(it) => {
                let test = self.expression(&it.test);
                let holds = test.assumed().is_some_and(|test| test.is_truthy());
                let (taken, other) =
                    if holds { (&it.consequent, &it.alternate) } else { (&it.alternate, &it.consequent) };
                let Some(cause) = self.cause_of(&test) else { return self.expression(taken) };
                let other = self.maybe(&cause, false, |this| this.expression(other));
                let taken = self.maybe(&cause, true, |this| this.expression(taken));
                if taken == other { taken } else { cause.assume(Some(taken)) }
            }
            Expression::UpdateExpression(it) => {
                let Some(reference) = self.reference(&it.argument) else { return self.unsupported() };
                let old = self.load(&reference);
                let step = if it.operator == UpdateOperator::Increment { -1.0 } else { 1.0 };
                let new = self.binary(BinaryOperator::Subtraction, old.clone(), Value::Number(step));
                self.store(&reference, new.clone());
                if it.prefix { new } else { old }
            }
            other => self.member_expression(other.as_member_expression()),
        }
    }

    pub(super) fn binary(&mut self, operator: BinaryOperator, left: Value, right: Value) -> Value {
        self.derive(&[left, right], |this, operands| match (operator, &operands[1]) {
            (BinaryOperator::In, &Value::Object(object)) if this.objects[object].open.is_none() => {
                Some(Value::Boolean(this.objects[object].get(&operands[0].to_text()?).is_some()))
            }
            _ => operators::binary(operator, &operands[0], &operands[1]),
        })
    }

    fn logical(&mut self, operator: LogicalOperator, left: Value, right: impl FnOnce(&mut Self) -> Value) -> Value {
        let takes_right = |left: &Value| match operator {
            LogicalOperator::Or => !left.is_truthy(),
            LogicalOperator::And => left.is_truthy(),
            LogicalOperator::Coalesce => left.is_nullish(),
        };
        self.or_else(left, takes_right, right)
    }

    /// `left`, unless `takes_right` holds for it. An unknown `left` is assumed to be `undefined`.
    fn or_else(
        &mut self,
        left: Value,
        takes_right: impl Fn(&Value) -> bool,
        right: impl FnOnce(&mut Self) -> Value,
    ) -> Value {
        let is_taken = takes_right(&left.assumed().unwrap_or(Value::Undefined));
        match self.cause_of(&left) {
            None if is_taken => right(self),
            None => left,
            Some(cause) => {
                let right = self.maybe(&cause, is_taken, right);
                cause.assume(Some(if is_taken { right } else { left }))
            }
        }
    }

    /// A value, or the default of its pattern or parameter.
    pub(super) fn or_default(&mut self, value: Value, default: Option<&'a Expression<'a>>) -> Value {
        let Some(default) = default else { return value };
        self.or_else(value, |value| *value == Value::Undefined, |this| this.expression(default))
    }

    /// A string with a lone surrogate is not evaluated.
    pub(super) fn string(&self, literal: &StringLiteral<'a>) -> Value {
        literal.value.as_str().map_or_else(|| self.unsupported(), Value::text)
    }

    fn template(&mut self, template: &'a TemplateLiteral<'a>) -> Value {
        let mut parts = Vec::new();
        for (at, quasi) in template.quasis.iter().enumerate() {
            let text = quasi.value.cooked.and_then(|text| text.as_str());
            parts.push(text.map_or_else(|| self.unsupported(), Value::text));
            parts.extend(template.expressions.get(at).map(|expression| self.expression(expression)));
        }
        self.concatenate(&parts)
    }

    fn array(&mut self, literal: &'a ArrayExpression<'a>) -> Value {
        let array = self.new_array([]);
        for element in &literal.elements {
            self.at(element.span(), |this| {
                if let ArrayExpressionElement::SpreadElement(spread) = element {
                    let source = this.expression(&spread.argument);
                    this.extend(array, &source);
                } else {
                    let item = element.as_expression().map_or(Value::Undefined, |item| this.expression(item));
                    this.push(array, item);
                }
            });
        }
        Value::Object(array)
    }

    fn object(&mut self, literal: &'a ObjectExpression<'a>) -> Value {
        let object = self.new_object();
        for property in &literal.properties {
            self.at(property.span(), |this| match property {
                ObjectPropertyKind::SpreadProperty(spread) => {
                    let source = this.expression(&spread.argument);
                    this.spread(object, &source);
                }
                ObjectPropertyKind::ObjectProperty(property) => {
                    let key = this.key(&property.key);
                    let value = this.expression(&property.value);
                    this.set(&Value::Object(object), &key, Some(value));
                }
                ObjectPropertyKind::MethodProperty(method) => {
                    let key = this.key(&method.key);
                    let value = match method.kind {
                        ObjectMethodKind::Method => this.function(&method.value),
                        ObjectMethodKind::Get | ObjectMethodKind::Set => this.unsupported(),
                    };
                    this.set(&Value::Object(object), &key, Some(value));
                }
            });
        }
        Value::Object(object)
    }

    fn key(&mut self, key: &'a PropertyKey<'a>) -> Value {
        match key {
            PropertyKey::StaticIdentifier(it) => Value::text(&it.name),
            PropertyKey::StaticStringLiteral(it) => self.string(it),
            PropertyKey::StaticNumericLiteral(it) => Value::Number(it.value),
            PropertyKey::StaticBigIntLiteral(it) => Value::text(&it.value),
            PropertyKey::PrivateIdentifier(_) => self.unsupported(),
            computed @ match_expression!(PropertyKey) => self.expression(computed.to_expression()),
        }
    }

    fn member_expression(&mut self, member: Option<&'a MemberExpression<'a>>) -> Value {
        let Some(member) = member else { return self.unsupported() };
        let (target, key) = self.target_and_key(member);
        self.member(&target, &key)
    }

    pub(super) fn target_and_key(&mut self, member: &'a MemberExpression<'a>) -> (Value, Value) {
        let target = self.expression(member.object());
        let key = match member {
            MemberExpression::StaticMemberExpression(it) => Value::text(&it.property.name),
            MemberExpression::ComputedMemberExpression(it) => self.expression(&it.expression),
            MemberExpression::PrivateFieldExpression(_) => self.unsupported(),
        };
        (target, key)
    }

    fn reference(&mut self, target: &'a SimpleAssignmentTarget<'a>) -> Option<Reference<'a>> {
        let member = match (target, target.get_expression().map(Expression::get_inner_expression)) {
            (SimpleAssignmentTarget::AssignmentTargetIdentifier(it), _) | (_, Some(Expression::Identifier(it))) => {
                return Some(Reference::Variable(it.name.as_str()));
            }
            (_, Some(cast)) => cast.as_member_expression()?,
            (_, None) => target.as_member_expression()?,
        };
        let (target, key) = self.target_and_key(member);
        Some(Reference::Member { target, key })
    }

    fn load(&mut self, reference: &Reference<'a>) -> Value {
        match reference {
            Reference::Variable(name) => self.variable(name),
            Reference::Member { target, key } => self.member(target, key),
        }
    }

    fn store(&mut self, reference: &Reference<'a>, value: Value) {
        match reference {
            Reference::Variable(name) => self.assign(name, value),
            Reference::Member { target, key } => self.set(target, key, Some(value)),
        }
    }

    fn assignment(&mut self, assignment: &'a AssignmentExpression<'a>) -> Value {
        let Some(target) = assignment.left.as_simple_assignment_target() else {
            let value = self.expression(&assignment.right);
            self.assign_to(&assignment.left, value.clone());
            return value;
        };
        let Some(reference) = self.reference(target) else { return self.unsupported() };
        let value = if let Some(operator) = assignment.operator.to_logical_operator() {
            let old = self.load(&reference);
            self.logical(operator, old, |this| this.expression(&assignment.right))
        } else if let Some(operator) = assignment.operator.to_binary_operator() {
            let (old, operand) = (self.load(&reference), self.expression(&assignment.right));
            self.binary(operator, old, operand)
        } else {
            self.expression(&assignment.right)
        };
        self.store(&reference, value.clone());
        value
    }

    /// Assigns to a variable, a property or a pattern of them.
    pub(super) fn assign_to(&mut self, target: &'a AssignmentTarget<'a>, value: Value) {
        self.at(target.span(), |this| {
            let rest = match target {
                AssignmentTarget::ArrayAssignmentTarget(pattern) => {
                    for (index, element) in pattern.elements.iter().enumerate() {
                        let item = this.get(&value, &index.to_string());
                        if let Some(target) = element.as_assignment_target_maybe_default() {
                            this.assign_with_default(target, item);
                        }
                    }
                    &pattern.rest
                }
                AssignmentTarget::ObjectAssignmentTarget(pattern) => {
                    pattern.properties.iter().for_each(|property| this.assign_property(property, &value));
                    &pattern.rest
                }
                simple => {
                    let reference = simple.as_simple_assignment_target().and_then(|it| this.reference(it));
                    return reference.iter().for_each(|reference| this.store(reference, value.clone()));
                }
            };
            rest.iter().for_each(|rest| this.assign_to(&rest.target, this.unsupported()));
        });
    }

    fn assign_property(&mut self, property: &'a AssignmentTargetProperty<'a>, source: &Value) {
        match property {
            AssignmentTargetProperty::AssignmentTargetPropertyIdentifier(it) => {
                let value = self.get(source, &it.binding.name);
                let value = self.or_default(value, it.init.as_ref());
                self.assign(it.binding.name.as_str(), value);
            }
            AssignmentTargetProperty::AssignmentTargetPropertyProperty(it) => {
                let key = self.key(&it.name);
                let value = self.member(source, &key);
                self.assign_with_default(&it.binding, value);
            }
        }
    }

    fn assign_with_default(&mut self, target: &'a AssignmentTargetMaybeDefault<'a>, value: Value) {
        if let AssignmentTargetMaybeDefault::AssignmentTargetWithDefault(it) = target {
            let value = self.or_default(value, Some(&it.init));
            self.assign_to(&it.binding, value);
        } else if let Some(target) = target.as_assignment_target() {
            self.assign_to(target, value);
        }
    }

    /// Declares the variables of a pattern, as `var` if `is_var`.
    pub(super) fn bind(&mut self, pattern: &'a BindingPattern<'a>, value: Value, is_var: bool) {
        self.at(pattern.span(), |this| match pattern {
            BindingPattern::BindingIdentifier(it) if is_var => {
                this.declare_var(it.name.as_str());
                this.assign(it.name.as_str(), value);
            }
            BindingPattern::BindingIdentifier(it) => this.declare(it.name.as_str(), value),
            BindingPattern::AssignmentPattern(it) => {
                let value = this.or_default(value, Some(&it.right));
                this.bind(&it.left, value, is_var);
            }
            BindingPattern::ObjectPattern(it) => {
                let rest = it.rest.as_ref().map(|rest| (rest, this.new_object()));
                rest.iter().for_each(|(_, object)| this.spread(*object, &value));
                for property in &it.properties {
                    let key = this.key(&property.key);
                    let member = this.member(&value, &key);
                    this.bind(&property.value, member, is_var);
                    rest.iter().for_each(|(_, object)| this.set(&Value::Object(*object), &key, None));
                }
                rest.iter().for_each(|(rest, object)| this.bind(&rest.argument, Value::Object(*object), is_var));
            }
            BindingPattern::ArrayPattern(it) => {
                for (index, element) in it.elements.iter().enumerate() {
                    let item = this.get(&value, &index.to_string());
                    if let Some(pattern) = element.as_binding_pattern() {
                        this.bind(pattern, item, is_var);
                    }
                }
                if let Some(rest) = &it.rest {
                    let (items, cause) = this.items(&value);
                    let array = this.new_array(items.into_iter().skip(it.elements.len()));
                    this.objects[array].open = cause;
                    this.bind(&rest.argument, Value::Object(array), is_var);
                }
            }
        });
    }
}
