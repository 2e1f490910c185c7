//! The calls by which an account may leave: each function, with the amounts and ids that the account's history has stored.

use super::history::History;
use crate::{
    attack::{
        ID_BITS, Lab,
        calls::{moves, with_word},
        numbers,
    },
    experiment::magnitude,
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, Field, Parameter, Transaction, Type, Value},
    world::is_actor,
};
use std::rc::Rc;

/// The most amounts and ids of a position, and the most numbers of a call that are varied. Heuristic.
const MAX_AMOUNTS: usize = 5;
const MAX_IDS: usize = 4;
const MAX_FIELDS: usize = 3;
/// The most forms of one function. Heuristic.
const MAX_FORMS: usize = 24;

/// The numbers that may stand for an account's funds.
#[derive(Debug, Default)]
pub(crate) struct Position {
    /// Largest first.
    pub(super) amounts: Vec<U256>,
    /// Latest first.
    pub(super) ids: Vec<U256>,
    /// The latest payment that concerns the account.
    opening: Option<Transaction>,
}

impl Position {
    pub(crate) fn of(history: &History, account: Address) -> Self {
        let own = Vec::from_iter(history.steps.iter().rev().filter(|step| step.concerns(account)));
        let held = history.ledger.entries().filter(|entry| entry.1 == account).map(|entry| magnitude(entry.2));
        let mut amounts = Vec::from_iter(held);
        for step in &own {
            // Two numbers may share a slot.
            let words = step.entries().map(|(contract, slot)| history.state.slot(contract, slot));
            let halves = words.flat_map(|word| [word & U256::from(u128::MAX), word >> 128]);
            amounts.extend(halves.filter(|word| is_amount(*word, step.time)));
        }
        let mut amounts = distinct(amounts, MAX_AMOUNTS);
        amounts.sort_by(|one, other| other.cmp(one));
        let opening = own.iter().find(|step| step.spends(step.call.sender).next().is_some());
        Self {
            amounts,
            ids: distinct(own.iter().flat_map(|step| step.ids.iter().copied()), MAX_IDS),
            opening: opening.map(|step| step.call.clone()),
        }
    }

    /// Adds what the subject's getters show for the account, such as `maxWithdraw(account)`.
    pub(crate) fn with_shown(mut self, lab: &mut Lab<'_>, history: &History, account: Address) -> Self {
        let table = &lab.harness.calls;
        let mut shown = Vec::new();
        for function in &table.instance(lab.subject.id).interface.functions {
            let takes_account = matches!(function.inputs[..], [Parameter { ty: Type::Address, .. }]);
            if !takes_account || function.can_change_state() {
                continue;
            }
            let id = CallId { target: lab.subject.id, function: function.id };
            let call = Transaction {
                arguments: vec![Value::Address(account)],
                at: lab.subject.route(id),
                ..Transaction::with_nothing(id, account, table)
            };
            let Some(record) = lab.runner.step(&history.state, call).filter(|record| record.succeeded()) else {
                continue;
            };
            let words = record.outcome.output.chunks_exact(32).map(U256::from_be_slice);
            shown.extend(words.filter(|word| is_amount(*word, history.now()) && word.bit_len() <= 128));
        }
        self.amounts = distinct(self.amounts.into_iter().chain(shown), 2 * MAX_AMOUNTS);
        self.amounts.sort_by(|one, other| other.cmp(one));
        self
    }

    /// The variants of a call with the position's numbers, the likeliest and largest first.
    pub(crate) fn forms(&self, lab: &Lab<'_>, call: &Transaction) -> Vec<Transaction> {
        let table = &lab.harness.calls;
        let call = self.for_same_market(lab, call);
        let fields = Vec::from_iter(numbers(table, &call).into_iter().take(MAX_FIELDS));
        // Each form with the sum of its words' ranks.
        let mut forms = vec![(0, call.clone())];
        for (field, word) in &fields {
            let words = self.words_for(lab, &call, field, *word, fields.len() > 1);
            let mut longer = Vec::new();
            for (rank, form) in &forms {
                let varied = words.iter().filter_map(|word| with_word(table, form, field, *word));
                longer.extend(varied.enumerate().map(|(index, form)| (rank + index, form)));
            }
            longer.sort_by_key(|(rank, _)| *rank);
            longer.truncate(MAX_FORMS);
            if !longer.is_empty() {
                forms = longer;
            }
        }
        forms.into_iter().map(|(_, form)| form).collect()
    }

    /// The words to try in one field. Beside other numbers, it may also be a minimum or a deadline.
    fn words_for(&self, lab: &Lab<'_>, call: &Transaction, field: &Field, word: U256, has_others: bool) -> Vec<U256> {
        let (amounts, ids) = (self.amounts.iter().copied(), self.ids.iter().copied());
        let words = match lab.roles.amount(call.call) {
            Some(amount) if amount == field => Vec::from_iter(amounts.chain([U256::MAX])),
            Some(_) if word.bit_len() <= ID_BITS => Vec::from_iter(ids.chain([word, U256::ZERO])),
            Some(_) => vec![U256::ZERO, U256::MAX, word],
            None if lab.roles.is_known(call.call) && word.bit_len() <= ID_BITS && !self.ids.is_empty() => {
                Vec::from_iter(ids.chain([word]))
            }
            None if has_others => {
                let largest = amounts.clone().take(1).chain(ids.clone().take(1));
                Vec::from_iter(largest.chain([U256::ZERO, U256::MAX]).chain(amounts).chain(ids).chain([word]))
            }
            None => Vec::from_iter(amounts.chain(ids).chain([word, U256::MAX])),
        };
        distinct(words, usize::MAX)
    }

    /// The call with the market, pool or token of the opening call.
    fn for_same_market(&self, lab: &Lab<'_>, call: &Transaction) -> Transaction {
        let mut call = call.clone();
        let Some(opening) = &self.opening else { return call };
        let [theirs, ours] = [opening.call, call.call].map(|id| &lab.harness.calls.function(id).inputs);
        for (parameter, value) in ours.iter().zip(&mut call.arguments) {
            let same = theirs.iter().zip(&opening.arguments).find(|(other, _)| *other == parameter);
            if let Some((_, same)) = same
                && same.as_uint().is_none()
                && !same.as_address().is_some_and(is_actor)
            {
                value.clone_from(same);
            }
        }
        call
    }
}

/// One call of each of the subject's functions by an account.
pub(super) fn subject_calls(lab: &mut Lab<'_>, account: Address) -> Rc<[Transaction]> {
    if let Some(known) = lab.subject_calls.get(&account) {
        return known.clone();
    }
    let calls = Rc::from_iter(moves(lab, account).into_iter().filter(|call| call.call.target == lab.subject.id));
    lab.subject_calls.insert(account, Rc::clone(&calls));
    calls
}

/// The same calls, without ether.
pub(crate) fn unpaid_calls(lab: &mut Lab<'_>, account: Address) -> Vec<Transaction> {
    subject_calls(lab, account).iter().map(|call| Transaction { value: U256::ZERO, ..call.clone() }).collect()
}

/// Whether a stored word is no id, account or date.
fn is_amount(word: U256, now: u64) -> bool {
    let is_date = (U256::from(now / 2)..U256::from(now.saturating_mul(4))).contains(&word);
    word.bit_len() > ID_BITS && !is_date && !is_actor(Address::from_word(word.into()))
}

/// The first `most` different words.
fn distinct(words: impl IntoIterator<Item = U256>, most: usize) -> Vec<U256> {
    let mut kept = Vec::new();
    for word in words {
        if kept.len() < most && !kept.contains(&word) {
            kept.push(word);
        }
    }
    kept
}
