//! Evaluates calls. The configuration's own functions are followed; any other may change its arguments and call its callbacks.

use super::{
    evaluator::Evaluator,
    heap::{Body, Closure},
    statements::Flow,
    value::{Cause, Value, not_evaluated},
};
use oxc_ast::ast::{
    Argument, ArrowFunctionBody, ArrowFunctionExpression, CallExpression, FormalParameters, Function, NewExpression,
};

/// Methods of Hardhat's task builders, whose callbacks run only after the configuration is loaded.
const DEFERRED: [&str; 2] = ["setAction", "setInlineAction"];

impl<'a> Evaluator<'a> {
    pub(super) fn function(&mut self, function: &'a Function<'a>) -> Value {
        match &function.body {
            Some(body) if !function.generator => self.closure(&function.params, Body::Block(body), false),
            _ => self.unsupported(),
        }
    }

    pub(super) fn arrow_function(&mut self, arrow: &'a ArrowFunctionExpression<'a>) -> Value {
        let body = match &arrow.body {
            ArrowFunctionBody::FunctionBody(block) => Body::Block(block),
            expression => Body::Expression(expression.to_expression()),
        };
        self.closure(&arrow.params, body, true)
    }

    fn closure(&mut self, parameters: &'a FormalParameters<'a>, body: Body<'a>, is_arrow: bool) -> Value {
        self.closures.push(Closure { parameters, body, is_arrow, scope: self.scope, file: self.file });
        Value::Function(self.closures.len() - 1)
    }

    pub(super) fn declare_function(&mut self, function: &'a Function<'a>) {
        if let Some(id) = &function.id {
            let value = self.function(function);
            self.declare(id.name.as_str(), value);
        }
    }

    pub(super) fn call_expression(&mut self, call: &'a CallExpression<'a>) -> Value {
        let callee = call.callee.get_inner_expression();
        let Some(member) = callee.as_member_expression() else {
            let function = self.expression(callee);
            return self.with_arguments(&call.arguments, |this, arguments| this.call(&function, arguments));
        };
        let (receiver, key) = self.target_and_key(member);
        if receiver.is_nullish() && member.optional() {
            return Value::Undefined;
        }
        self.with_arguments(&call.arguments, |this, arguments| match key.to_text() {
            Some(name) => this.call_method(&receiver, &name, arguments),
            None => {
                let function = this.member(&receiver, &key);
                this.call(&function, arguments)
            }
        })
    }

    pub(super) fn new_expression(&mut self, new: &'a NewExpression<'a>) -> Value {
        let cause = self.cause("`new` is not evaluated");
        self.with_arguments(&new.arguments, |this, arguments| this.call_unknown(&cause, arguments))
    }

    /// Makes a call. It is uncertain if a spread hides some arguments.
    fn with_arguments(
        &mut self,
        written: &'a [Argument<'a>],
        call: impl FnOnce(&mut Self, &[Value]) -> Value,
    ) -> Value {
        let (mut arguments, mut hidden) = (Vec::new(), None);
        for argument in written {
            if let Argument::SpreadElement(spread) = argument {
                let array = self.expression(&spread.argument);
                let (items, cause) = self.items(&array);
                arguments.extend(items);
                arguments.extend(cause.as_ref().map(|cause| cause.assume(None)));
                hidden = hidden.or(cause);
            } else {
                arguments.extend(argument.as_expression().map(|argument| self.expression(argument)));
            }
        }
        match hidden {
            _ if self.exceptions.is_thrown => Value::Undefined,
            Some(cause) => cause.assume(Some(self.maybe(&cause, true, |this| call(this, &arguments)))),
            None => call(self, &arguments),
        }
    }

    pub(super) fn call(&mut self, function: &Value, arguments: &[Value]) -> Value {
        self.call_on(&Value::Undefined, function, arguments)
    }

    fn call_on(&mut self, receiver: &Value, function: &Value, arguments: &[Value]) -> Value {
        match function {
            Value::Function(closure) => self.call_closure(self.closures[*closure], receiver, arguments),
            Value::External(name) => self.call_external(name, arguments),
            Value::Unknown(unknown) => {
                if let Some(assumed @ Value::Function(_)) = &unknown.assumed {
                    let result = self.maybe(&unknown.cause, true, |this| this.call_on(receiver, assumed, arguments));
                    return unknown.cause.assume(Some(result));
                }
                self.call_unknown(&unknown.cause, arguments)
            }
            _ => self.call_unknown(&self.cause("this call is not evaluated"), arguments),
        }
    }

    fn call_method(&mut self, receiver: &Value, name: &str, arguments: &[Value]) -> Value {
        match (receiver, arguments) {
            (&Value::Yargs(parser), _) => self.yargs_method(parser, name, arguments),
            (Value::Unknown(_), _) if DEFERRED.contains(&name) => receiver.clone(),
            (Value::Unknown(unknown), _) => match &unknown.assumed {
                Some(assumed) => {
                    let result = self.maybe(&unknown.cause, true, |this| this.call_method(assumed, name, arguments));
                    unknown.cause.assume(Some(result))
                }
                None => {
                    self.escape(receiver, &unknown.cause);
                    self.call_unknown(&unknown.cause, arguments)
                }
            },
            (Value::Object(_), [callback, ..]) if name == "then" => self.call(callback, std::slice::from_ref(receiver)),
            (&Value::Object(array), _) if self.objects[array].is_array => self.array_method(array, name, arguments),
            (Value::Object(_) | Value::External(_), _) => {
                let function = self.get(receiver, name);
                self.call_on(receiver, &function, arguments)
            }
            (Value::Function(_), _) => {
                let all = [std::slice::from_ref(receiver), arguments].concat();
                self.call_unknown(&self.cause(&not_evaluated(name)), &all)
            }
            _ => self.primitive_method(receiver, name, arguments),
        }
    }

    fn call_closure(&mut self, closure: Closure<'a>, receiver: &Value, arguments: &[Value]) -> Value {
        if !self.may_repeat() {
            return self.unsupported();
        }
        let outer = std::mem::replace(&mut self.file, closure.file);
        let result = self.scoped(closure.scope, true, |this| {
            if !closure.is_arrow {
                this.declare("this", receiver.clone());
            }
            let parameters = &closure.parameters.items;
            for (index, parameter) in parameters.iter().enumerate() {
                let argument = arguments.get(index).cloned().unwrap_or(Value::Undefined);
                let argument = this.or_default(argument, parameter.initializer.as_deref());
                this.bind(&parameter.pattern, argument, false);
            }
            if let Some(rest) = &closure.parameters.rest {
                let array = this.new_array(arguments.iter().skip(parameters.len()).cloned());
                this.bind(&rest.rest.argument, Value::Object(array), false);
            }
            match closure.body {
                Body::Expression(result) => this.expression(result),
                Body::Block(block) => match this.body(&block.statements) {
                    Flow::Return(value) => value,
                    Flow::MayReturn(cause) => cause.assume(None),
                    _ => Value::Undefined,
                },
            }
        });
        self.file = outer;
        result
    }

    /// Models a call to an unevaluated function. The function is assumed to merge its object arguments, as config
    /// wrappers do.
    pub(super) fn call_unknown(&mut self, cause: &Cause, arguments: &[Value]) -> Value {
        self.exceptions.possible = Some(cause.clone());
        let mut merged = None;
        for argument in arguments {
            match argument.assumed() {
                Some(Value::Function(index)) => {
                    let closure = self.closures[index];
                    let unknown = vec![cause.assume(None); closure.parameters.items.len()];
                    self.maybe(cause, false, |this| this.call_closure(closure, &cause.assume(None), &unknown));
                }
                Some(Value::Object(object)) if !self.objects[object].is_array => {
                    let merged = *merged.get_or_insert_with(|| self.new_object());
                    self.spread(merged, argument);
                }
                _ => {}
            }
            self.escape(argument, cause);
        }
        cause.assume(merged.map(Value::Object))
    }
}
