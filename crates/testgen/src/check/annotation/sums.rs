//! Translates `sum(variable)` into statements that add up the entries of a mapping or an array, at any depth.

use super::{
    Clauses, HIDDEN, KEYS, Result,
    folds::{Part, scoped},
    state::{class_of, start_of},
};
use crate::{
    check::values::Expr,
    last_step::Replay,
    model::{Statement, simple},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{StorageType, entry_slot},
    evm::CallTarget,
};
use bellwether_source::spec::{Class, Expression};
use std::collections::BTreeSet;

/// A location on the way from the summed variable to one of its numbers.
#[derive(Clone)]
struct Entry<'a> {
    path: Expression,
    ty: &'a StorageType,
    /// `None` if it depends on a loop's index, or on a key in the annotation.
    slot: Option<U256>,
    /// The values of the keys and indices in `path`.
    keys: Vec<(String, Expr)>,
    /// The heads of the loops over the arrays in `path`, outermost first.
    loops: Vec<String>,
}

impl<'a> Entry<'a> {
    fn element(&self, key: Expr, ty: &'a StorageType, slot: Option<U256>) -> Self {
        // No annotation can name this variable.
        let name = format!("#key{}", self.keys.len());
        let path = Expression::Index([self.path.clone(), Expression::Name(name.clone())].into());
        let mut element = Self { path, ty, slot, ..self.clone() };
        element.keys.push((name, key));
        element
    }
}

impl<'a> Clauses<'a, '_> {
    pub(super) fn sum(&mut self, summed: &Expression) -> Result<Expr> {
        let mut container = summed;
        let mut members = Vec::new();
        while let Expression::Member(base, member) = container
            && self.state_variable(container).is_none()
        {
            members.insert(0, member.as_str());
            container = base;
        }
        let stored = self.stored(container)?;
        let slot = stored.slot.parse().ok();
        let root = Entry { path: container.clone(), ty: stored.ty, slot, keys: Vec::new(), loops: Vec::new() };

        let mut addends = Vec::new();
        for Entry { path, keys, loops, .. } in self.numbers_in(root, &members)? {
            addends.push((self.part(&path, keys)?, loops));
        }
        let class = addends.first().map_or(Class::Unsigned, |(first, _)| first.value.class);
        let starts_sum = addends.first().is_some_and(|(first, loops)| first.statements.is_empty() && loops.is_empty());
        let start = if starts_sum { addends.remove(0).0.value.code } else { "0".to_owned() };
        let variable = self.root_variable(container).ok_or(HIDDEN)?;
        let total = self.declare(&format!("{}_sum", variable.name), &start, class);
        for (Part { mut statements, value }, loops) in addends {
            statements.push(simple!("{} += {}", total.code, value.code));
            for head in loops.into_iter().rev() {
                statements = vec![Statement::Block(head, statements)];
            }
            self.statements().push(scoped(statements));
        }
        Ok(total)
    }

    /// The numbers below a location. Each struct on the way takes the next of `members`.
    fn numbers_in(&mut self, entry: Entry<'a>, members: &[&str]) -> Result<Vec<Entry<'a>>> {
        match entry.ty {
            StorageType::Mapping(key_type, value_type) => {
                let class = class_of(key_type)?;
                let slot = entry.slot.ok_or(KEYS)?;
                let mut numbers = Vec::new();
                for key in self.summed_keys(slot, class) {
                    let value_slot = entry_slot(slot, &key.to_be_bytes::<32>());
                    let value = entry.element(self.writer.literal(class, key), value_type, Some(value_slot));
                    numbers.extend(self.numbers_in(value, members)?);
                }
                Ok(numbers)
            }
            StorageType::Array(element_type, length) => {
                let length = match length {
                    Some(length) => length.to_string(),
                    None => self.length_of(&entry)?,
                };
                let index = format!("{}_", "i".repeat(entry.loops.len() + 1));
                let head = format!("for (uint256 {index} = 0; {index} < {length}; {index}++)");
                let mut element = entry.element(Expr { code: index, class: Class::Unsigned }, element_type, None);
                element.loops.push(head);
                self.numbers_in(element, members)
            }
            StorageType::Struct(name) => {
                let (wanted, later_members) = members.split_first().ok_or(HIDDEN)?;
                let fields = self.layout.structs.get(name).ok_or(HIDDEN)?;
                let field = fields.iter().rfind(|field| field.name == *wanted).ok_or(HIDDEN)?;
                let path = Expression::Member(entry.path.into(), field.name.clone());
                let slot = entry.slot.map(|slot| slot.wrapping_add(start_of(field).0));
                self.numbers_in(Entry { path, ty: &field.ty, slot, ..entry }, later_members)
            }
            _ if members.is_empty() => Ok(vec![entry]),
            _ => Err(HIDDEN),
        }
    }

    fn length_of(&mut self, array: &Entry<'_>) -> Result<String> {
        let length = Expression::Member(array.path.clone().into(), "length".to_owned());
        let Part { statements, value } = self.part(&length, array.keys.clone())?;
        self.statements().extend(statements);
        Ok(value.code)
    }

    /// The keys that a mapping has before or after the call, and the accounts in that call, for which a fix may add entries.
    fn summed_keys(&self, slot: U256, class: Class) -> BTreeSet<U256> {
        let Replay { before, after, call, harness, .. } = self.replay;
        let mut keys =
            BTreeSet::from_iter([before, after].into_iter().flat_map(|it| it.mapping_keys(self.broken.account, slot)));
        if class == Class::Address
            && let CallTarget::Account(_, data) = &call.target
        {
            let is_account =
                |word: &U256| word.bit_len() <= 160 && harness.name_of(Address::from_word((*word).into())).is_some();
            let words = bellwether_evm::abi_words(data.get(4..).unwrap_or_default());
            keys.extend(words.filter(is_account));
            keys.insert(call.sender.into_word().into());
        }
        keys
    }
}
