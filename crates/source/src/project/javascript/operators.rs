//! JavaScript's unary and binary operators on known values. None stands for a result that is not evaluated.

use super::value::Value;
use alloy_primitives::U256;
use oxc_ast::ast::{BinaryOperator, UnaryOperator};

pub(super) fn unary(operator: UnaryOperator, operand: &Value) -> Option<Value> {
    Some(match operator {
        UnaryOperator::LogicalNot => Value::Boolean(!operand.is_truthy()),
        UnaryOperator::UnaryPlus => Value::Number(operand.to_number()?),
        UnaryOperator::UnaryNegation => Value::Number(-operand.to_number()?),
        UnaryOperator::Void => Value::Undefined,
        UnaryOperator::Typeof => Value::text(match operand {
            Value::Undefined => "undefined",
            Value::Boolean(_) => "boolean",
            Value::Number(_) => "number",
            Value::BigInt(_) => "bigint",
            Value::Text(_) => "string",
            Value::Function(_) => "function",
            _ => "object",
        }),
        UnaryOperator::BitwiseNot | UnaryOperator::Delete => return None,
    })
}

pub(super) fn binary(operator: BinaryOperator, left: &Value, right: &Value) -> Option<Value> {
    let order = || match (left, right) {
        (Value::Text(left), Value::Text(right)) => Some(Some(left.cmp(right))),
        _ => Some(left.to_number()?.partial_cmp(&right.to_number()?)),
    };
    Some(Value::Boolean(match operator {
        BinaryOperator::StrictEquality => left == right,
        BinaryOperator::StrictInequality => left != right,
        BinaryOperator::Equality => loosely_equal(left, right)?,
        BinaryOperator::Inequality => !loosely_equal(left, right)?,
        BinaryOperator::LessThan => order()?.is_some_and(|it| it.is_lt()),
        BinaryOperator::LessEqualThan => order()?.is_some_and(|it| it.is_le()),
        BinaryOperator::GreaterThan => order()?.is_some_and(|it| it.is_gt()),
        BinaryOperator::GreaterEqualThan => order()?.is_some_and(|it| it.is_ge()),
        _ => return arithmetic(operator, left, right),
    }))
}

fn loosely_equal(left: &Value, right: &Value) -> Option<bool> {
    Some(if left.is_nullish() || right.is_nullish() {
        left.is_nullish() && right.is_nullish()
    } else if std::mem::discriminant(left) == std::mem::discriminant(right) {
        left == right
    } else {
        left.to_number()? == right.to_number()?
    })
}

fn arithmetic(operator: BinaryOperator, left: &Value, right: &Value) -> Option<Value> {
    match (left, right) {
        (Value::Text(_), _) | (_, Value::Text(_)) if operator == BinaryOperator::Addition => {
            Some(Value::text(&[left.to_text()?, right.to_text()?].concat()))
        }
        (Value::BigInt(left), Value::BigInt(right)) => big_integers(operator, *left, *right).map(Value::BigInt),
        _ => numbers(operator, left.to_number()?, right.to_number()?).map(Value::Number),
    }
}

fn big_integers(operator: BinaryOperator, left: U256, right: U256) -> Option<U256> {
    match operator {
        BinaryOperator::Addition => left.checked_add(right),
        BinaryOperator::Subtraction => left.checked_sub(right),
        BinaryOperator::Multiplication => left.checked_mul(right),
        BinaryOperator::Division => left.checked_div(right),
        BinaryOperator::Remainder => left.checked_rem(right),
        BinaryOperator::Exponential => left.checked_pow(right),
        BinaryOperator::ShiftLeft => left.checked_shl(right.try_into().ok()?),
        _ => None,
    }
}

fn numbers(operator: BinaryOperator, left: f64, right: f64) -> Option<f64> {
    Some(match operator {
        BinaryOperator::Addition => left + right,
        BinaryOperator::Subtraction => left - right,
        BinaryOperator::Multiplication => left * right,
        BinaryOperator::Division => left / right,
        BinaryOperator::Remainder => left % right,
        BinaryOperator::Exponential => left.powf(right),
        BinaryOperator::ShiftLeft => f64::from((left as i64 as i32).wrapping_shl(right as i64 as u32)),
        _ => return None,
    })
}
