//! Translates quantifiers and sums into statements that fold their terms into a variable.

use super::{Clauses, HIDDEN, KEYS, Result, state::class_of};
use crate::regression::{
    check::values::Expr,
    model::{Statement, simple},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{code::StorageType, evm::CallTarget};
use bellwether_oracle::oracle::Replay;
use bellwether_source::spec::{Class, Expression, Quantifier};
use std::collections::BTreeSet;

/// The variable for the keys of a summed mapping. No annotation can name it.
const KEY: &str = "#key";

/// The values that a quantifier's variable takes.
enum Range {
    /// The numbers from the first expression up to the second.
    Numbers(String, String),
    Keys(Vec<Expr>),
}

/// The value of a quantifier's body for one element, with the statements that read it.
struct Part {
    statements: Vec<Statement>,
    value: Expr,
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
        let parts = values.into_iter().map(|value| self.part(body, name, value)).collect::<Result<Vec<_>>>()?;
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

    /// Sums a mapping over the keys that it has before or after the call, and over the accounts in that call.
    pub(super) fn sum(&mut self, summed: &Expression) -> Result<Expr> {
        let mut mapping = summed;
        let mut members = Vec::new();
        while let Expression::Member(base, member) = mapping
            && self.state_variable(mapping).is_none()
        {
            members.insert(0, member);
            mapping = base;
        }
        let stored = self.stored(mapping)?;
        let StorageType::Mapping(key_type, _) = stored.ty else { return Err(HIDDEN) };
        let key_class = class_of(key_type)?;
        let keys = self.summed_keys(stored.slot.parse().map_err(|_| HIDDEN)?, key_class);

        let element = Expression::Index([mapping.clone(), Expression::Name(KEY.to_owned())].into());
        let element = members.iter().fold(element, |it, member| Expression::Member(it.into(), (*member).clone()));
        let mut parts = Vec::new();
        for key in keys {
            parts.push(self.part(&element, KEY, self.writer.literal(key_class, key))?);
        }
        let class = parts.first().map_or(Class::Unsigned, |it| it.value.class);
        let starts_sum = parts.first().is_some_and(|first| first.statements.is_empty());
        let start = if starts_sum { parts.remove(0).value.code } else { "0".to_owned() };
        let total = self.declare("sum", &start, class);
        for Part { mut statements, value } in parts {
            statements.push(simple!("{} += {}", total.code, value.code));
            self.statements().push(scoped(statements));
        }
        Ok(total)
    }

    fn summed_keys(&self, slot: U256, class: Class) -> BTreeSet<U256> {
        let Replay { before, after, call, harness, .. } = self.replay;
        let mut keys =
            BTreeSet::from_iter([before, after].into_iter().flat_map(|it| it.mapping_keys(self.broken.account, slot)));
        if let (Class::Address, CallTarget::Account(_, data)) = (class, &call.target) {
            let is_account =
                |word: &U256| word.bit_len() <= 160 && harness.name_of(Address::from_word((*word).into())).is_some();
            let words = data.get(4..).unwrap_or_default().chunks_exact(32).map(U256::from_be_slice);
            keys.extend(words.filter(is_account));
            keys.insert(call.sender.into_word().into());
        }
        keys
    }

    /// Translates a body in which `name` has this value.
    fn part(&mut self, body: &Expression, name: &str, value: Expr) -> Result<Part> {
        let outer = std::mem::take(self.statements());
        self.bound = Some((name.to_owned(), value));
        let value = self.term(body)?;
        self.bound = None;
        Ok(Part { statements: std::mem::replace(self.statements(), outer), value })
    }
}

/// One statement, or a scope for several, which frees the stack slots of their variables.
fn scoped(mut statements: Vec<Statement>) -> Statement {
    match statements.len() {
        1 => statements.remove(0),
        _ => Statement::Block(String::new(), statements),
    }
}
