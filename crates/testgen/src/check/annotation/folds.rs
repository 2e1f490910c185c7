//! Translates quantifiers into statements that fold their terms into a variable.

use super::{Clauses, KEYS, Result, state::class_of};
use crate::{
    check::values::Expr,
    model::{Statement, simple},
};
use bellwether_evm::code::StorageType;
use bellwether_source::spec::{Class, Expression, Quantifier};
use std::collections::BTreeSet;

/// The values that a quantifier's variable takes.
enum Range {
    /// The numbers from the first expression up to the second.
    Numbers(String, String),
    Keys(Vec<Expr>),
}

/// The value of a quantifier's body for one element, with the statements that read it.
pub(super) struct Part {
    pub(super) statements: Vec<Statement>,
    pub(super) value: Expr,
}

impl Clauses<'_, '_> {
    /// Folds the body over a range of numbers, or over the keys that a mapping has in the finding.
    pub(super) fn quantified(
        &mut self,
        quantifier: Quantifier,
        name: &str,
        range: &[Expression],
        body: &Expression,
    ) -> Result<Expr> {
        let (head, values) = match self.range(quantifier, range)? {
            Range::Numbers(start, end) => {
                let index = Expr { code: "index_".to_owned(), class: Class::Unsigned };
                (Some(format!("for (uint256 index_ = {start}; index_ < {end}; index_++)")), vec![index])
            }
            Range::Keys(keys) => (None, keys),
        };
        let parts = values.into_iter().map(|value| self.part(body, vec![(name.to_owned(), value)]));
        let parts = parts.collect::<Result<Vec<_>>>()?;
        let (stem, start, operator) = match quantifier {
            Quantifier::All => ("all", "true", "&&"),
            Quantifier::Any => ("any", "false", "||"),
            Quantifier::Sum => ("sum", "0", "+"),
        };
        let total = self.declare(stem, start, parts.first().ok_or(KEYS)?.value.class);
        for Part { mut statements, value } in parts {
            statements.push(simple!("{0} = {0} {operator} ({1})", total.code, value.code));
            self.statements().push(match &head {
                Some(head) => Statement::Block(head.clone(), statements),
                None => scoped(statements),
            });
        }
        Ok(total)
    }

    fn range(&mut self, quantifier: Quantifier, range: &[Expression]) -> Result<Range> {
        if let [start, end] = range {
            return Ok(Range::Numbers(self.term(start)?.code, self.term(end)?.code));
        }
        let stored = self.stored(&range[0])?;
        match stored.ty {
            StorageType::Array(_, Some(length)) => Ok(Range::Numbers("0".to_owned(), length.to_string())),
            StorageType::Array(_, None) => {
                let length = Expression::Member(Box::new(range[0].clone()), "length".to_owned());
                Ok(Range::Numbers("0".to_owned(), self.read(&length)?.code))
            }
            // The fix of an `exists` may add any key.
            StorageType::Mapping(key, _) if quantifier != Quantifier::Any => {
                let class = class_of(key)?;
                let state = if self.is_old { &self.replay.before } else { &self.replay.after };
                let slot = stored.slot.parse().map_err(|_| KEYS)?;
                let keys = BTreeSet::from_iter(state.mapping_keys(self.broken.account, slot));
                Ok(Range::Keys(keys.into_iter().map(|key| self.writer.literal(class, key)).collect()))
            }
            _ => Err(KEYS),
        }
    }

    /// Translates a body in which these variables have these values.
    pub(super) fn part(&mut self, body: &Expression, bound: Vec<(String, Expr)>) -> Result<Part> {
        let outer = std::mem::take(self.statements());
        self.bound = bound;
        let value = self.term(body)?;
        self.bound.clear();
        Ok(Part { statements: std::mem::replace(self.statements(), outer), value })
    }
}

/// One statement, or a scope for several, which frees the stack slots of their variables.
pub(super) fn scoped(mut statements: Vec<Statement>) -> Statement {
    match statements.len() {
        1 => statements.remove(0),
        _ => Statement::Block(String::new(), statements),
    }
}
