//! [`Names`] puts the accounts and values of a run into words, and into the expressions of an annotation.

use super::replayer::Run;
use crate::{
    cells::Cell,
    reader::Reader,
    rule::{account_text, cell_text},
    terms::Sort,
};
use alloy_primitives::{Address, U256};
use bellwether_finding::{ending, format_call};
use bellwether_world::input::{Transaction, Value, brief::short, print::duration};

#[derive(Clone, Copy)]
pub(super) struct Names<'a> {
    pub(super) reader: &'a Reader<'a>,
    pub(super) run: &'a Run,
}

/// A value that the code has a name for.
pub(super) struct Named {
    /// With its keys as they are in the run: `locks[alice]`.
    pub(super) text: String,
    /// With its keys as the function has them: `locks[msg.sender]`.
    pub(super) code: Option<String>,
    pub(super) value: U256,
    pub(super) is_stored: bool,
}

impl Named {
    /// Its value before the call, in an `#if_succeeds`.
    pub(super) fn old(&self) -> Option<String> {
        self.code.as_ref().map(|code| if self.is_stored { format!("old({code})") } else { code.clone() })
    }
}

pub(super) fn word(account: Address) -> U256 {
    account.into_word().into()
}

pub(super) fn number(value: U256) -> String {
    short(&value.to_string())
}

impl Names<'_> {
    pub(super) fn account(self, account: Address) -> String {
        account_text(self.reader, word(account))
    }

    /// An account, with the variable in which the call has found it: ``bob (`ownerOf[4]`)``.
    pub(super) fn with_role(self, account: Address) -> String {
        let name = self.account(account);
        match self.role(account).filter(|role| role.text.trim_start_matches('_') != name) {
            Some(role) => format!("{name} (`{}`)", role.text),
            None => self.answer_with(account).map_or_else(|| name.clone(), |call| format!("{name} (`{call}`)")),
        }
    }

    /// The first view of another contract that has told the call about an account, such as `ticket.ownerOf(1)`.
    fn answer_with(self, account: Address) -> Option<String> {
        let (harness, answer) = (self.reader.harness, account.into_word());
        let (target, input, _) = self.run.views.iter().find(|(.., output)| output[..] == answer[..])?;
        let call = Transaction::decode(input, harness.calls.at(*target)?, &harness.calls).ok()?;
        Some(format_call(harness, &call).replace('`', "'"))
    }

    /// The first variable that the call has read and that holds an account, or else a flag that is set for it.
    pub(super) fn role(self, account: Address) -> Option<Named> {
        let holds = self.stored(Sort::Account).find(|it| it.value == word(account));
        holds.or_else(|| self.flag_of(account))
    }

    pub(super) fn flag_of(self, account: Address) -> Option<Named> {
        let is_flag = |cell: &Cell| {
            let key = &self.reader.terms.get(cell.term).key;
            key.sort == Sort::Flag
                && cell.keys.iter().zip(&key.keys).any(|(it, ty)| *it == word(account) && ty == "address")
        };
        let (cell, value) = self.run.read.iter().find(|(cell, value)| is_flag(cell) && !value.is_zero())?;
        Some(self.cell(cell, *value))
    }

    /// The variables of a sort that the call has read.
    pub(super) fn stored(self, sort: Sort) -> impl Iterator<Item = Named> {
        let read = self.run.read.iter().filter(move |(cell, _)| self.reader.terms.get(cell.term).sort() == sort);
        read.map(move |(cell, value)| self.cell(cell, *value))
    }

    pub(super) fn cell(self, cell: &Cell, value: U256) -> Named {
        let key = &self.reader.terms.get(cell.term).key;
        let code = cell.keys.iter().zip(&key.keys).try_fold(key.name.clone(), |name, (word, ty)| {
            let index = self.input(*word, ty == "address")?;
            Some(name.replacen("[]", &format!("[{index}]"), 1))
        });
        Named { text: cell_text(self.reader, cell), code, value, is_stored: true }
    }

    /// The numbers that the call was given.
    pub(super) fn given(self) -> impl Iterator<Item = Named> {
        let last = self.run.last();
        let parameters = self.reader.harness.calls.function(last.call).inputs.iter().zip(&last.arguments);
        let arguments = parameters.filter_map(|(parameter, value)| Some((parameter.name.as_str(), value.as_uint()?.0)));
        let all = arguments.chain((!last.value.is_zero()).then_some(("msg.value", last.value)));
        all.filter(|(name, _)| !name.is_empty()).map(|(name, value)| Named {
            text: name.to_owned(),
            code: Some(name.to_owned()),
            value,
            is_stored: false,
        })
    }

    /// The only input of the call that is this number or this address.
    pub(super) fn input(self, value: U256, is_address: bool) -> Option<String> {
        let last = self.run.last();
        let parameters = self.reader.harness.calls.function(last.call).inputs.iter().zip(&last.arguments);
        let addresses = parameters.filter(|(_, argument)| matches!(argument, Value::Address(it) if word(*it) == value));
        let sender = (word(last.sender) == value).then(|| "msg.sender".to_owned());
        let names = match is_address {
            true => Vec::from_iter(addresses.map(|(parameter, _)| parameter.name.clone()).chain(sender)),
            false => self.given().filter(|it| it.value == value).map(|it| it.text).collect(),
        };
        <[String; 1]>::try_from(names).ok().map(|[name]| name).filter(|name| !name.is_empty())
    }

    /// An account, in an `#if_succeeds`.
    pub(super) fn account_code(self, account: Address) -> Option<String> {
        let stored = || self.stored(Sort::Account).find(|it| it.value == word(account))?.old();
        self.input(word(account), true).or_else(stored)
    }

    /// An amount, in an `#if_succeeds`.
    pub(super) fn amount_code(self, amount: U256) -> Option<String> {
        self.input(amount, false).or_else(|| self.stored(Sort::Number).find(|it| it.value == amount)?.old())
    }

    /// A call with its wait and its sender: ``1 day later, bob: `claim(4)` ``.
    pub(super) fn call(self, call: &Transaction) -> String {
        let wait =
            if call.env.seconds == 0 { String::new() } else { format!("{} later, ", duration(call.env.seconds)) };
        format!("{wait}{}: `{}`", self.account(call.sender), format_call(self.reader.harness, call).replace('`', "'"))
    }

    /// Why a run reverts, without the arguments of its error: ` with "late"`. Empty if it gives no reason.
    pub(super) fn reason(self, run: &Run) -> String {
        let ending = ending(self.reader.harness, &run.outcome).replace('`', "'");
        let reason = ending.strip_prefix("revert").unwrap_or(&ending).trim_start();
        let reason = if reason.starts_with('"') { reason } else { reason.split('(').next().unwrap_or_default() };
        let reason = reason.strip_prefix("panic").and_then(|it| it.split_once(": ")).map_or(reason, |(_, cause)| cause);
        // A message may go on with the account and the role.
        let reason = reason.split_once(" 0x").map_or_else(|| reason.to_owned(), |(start, _)| format!("{start} …\""));
        if reason.is_empty() { String::new() } else { format!(" with {reason}") }
    }
}

/// `a`, `a and b`, `a, b and c`.
pub(super) fn joined(items: &[String]) -> String {
    match items.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => items.concat(),
    }
}

/// The first of many items, and the number of the others.
pub(super) fn first_of(mut items: Vec<String>, most: usize) -> String {
    if items.len() > most {
        let others = items.split_off(most);
        items.push(format!("{} more", others.len()));
    }
    items.join(", ")
}
