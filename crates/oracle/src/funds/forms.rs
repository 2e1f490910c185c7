//! The calls by which an account may leave: each function, with the amounts and ids that the account's history has stored.

use super::history::{History, is_hash};
use crate::{
    attack::{
        ID_BITS, Lab,
        calls::{moves, with_word},
        numbers,
    },
    experiment::{Asset, magnitude},
};
use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallId, CallTable, Field, Parameter, Transaction, Type, Value},
    world::is_actor,
};
use std::rc::Rc;

/// The most amounts and ids of a position, and the most numbers of a call that are varied. Heuristic.
const MAX_AMOUNTS: usize = 5;
const MAX_IDS: usize = 4;
const MAX_FIELDS: usize = 3;
/// The most tokens and other accounts that are tried as keys. Heuristic.
const MAX_TOKENS: usize = 3;
const MAX_PARTNERS: usize = 2;
/// The most forms of one function. Heuristic.
const MAX_FORMS: usize = 24;
/// The most bits of an amount. Heuristic.
const MAX_AMOUNT_BITS: usize = 116;

/// The numbers that may stand for an account's funds.
#[derive(Debug, Default)]
pub(crate) struct Position {
    /// Largest first.
    pub(super) amounts: Vec<U256>,
    /// Latest first.
    pub(super) ids: Vec<U256>,
    /// The tokens that the history has moved.
    tokens: Vec<Address>,
    /// The accounts that have named it, or that it has named, latest first.
    partners: Vec<Address>,
    /// The latest payment that concerns the account.
    opening: Option<Transaction>,
}

impl Position {
    pub(crate) fn of(history: &History, account: Address) -> Self {
        let own = Vec::from_iter(history.steps_of(account).rev());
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
        let involved = own.iter().flat_map(|step| step.named.iter().copied().chain([step.call.sender]));
        let opening = own.iter().find(|step| step.is_payment());
        Self {
            amounts,
            ids: distinct(own.iter().flat_map(|step| step.ids.iter().copied()), MAX_IDS),
            tokens: history.assets().into_iter().filter_map(Asset::token).take(MAX_TOKENS).collect(),
            partners: distinct(involved.filter(|other| *other != account), MAX_PARTNERS),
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
            let words = bellwether_evm::abi_words(&record.outcome.output);
            shown.extend(words.filter(|word| is_amount(*word, history.now())));
        }
        self.amounts = distinct(self.amounts.into_iter().chain(shown), 2 * MAX_AMOUNTS);
        self.amounts.sort_by(|one, other| other.cmp(one));
        self
    }

    /// The variants of a call with the position's numbers, the likeliest and largest first.
    pub(crate) fn forms(&self, lab: &Lab<'_>, call: &Transaction) -> Vec<Transaction> {
        let table = &lab.harness.calls;
        let call = with_an_item(table, self.for_same_market(lab, call));
        let fields = Vec::from_iter(numbers(table, &call).into_iter().take(MAX_FIELDS));
        // Each form with the sum of its words' ranks.
        let mut forms = Vec::from_iter(self.with_keys(table, &call).into_iter().enumerate());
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

    /// The call as it is, and with each hash, token and partner of the position in the first argument that can take it.
    fn with_keys(&self, table: &CallTable, call: &Transaction) -> Vec<Transaction> {
        let words = call.words(table);
        let with = |is_place: &dyn Fn(&Type, Address) -> bool, keys: Vec<U256>| {
            let place = words.iter().find(|(field, word)| {
                field.leaf(table.function(call.call)).is_some_and(|ty| is_place(ty, Address::from_word((*word).into())))
            });
            Vec::from_iter(keys.into_iter().filter_map(|key| with_word(table, call, &place?.0, key)))
        };
        let as_words = |accounts: &[Address]| Vec::from_iter(accounts.iter().map(|it| it.into_word().into()));
        let hashes = Vec::from_iter(self.ids.iter().copied().filter(|id| is_hash(*id)));
        let is_token =
            |ty: &Type, given| matches!(ty, Type::Contract { .. }) || *ty == Type::Address && given != call.sender;
        let calls = [
            with(&|ty, _| *ty == Type::FixedBytes(32), hashes),
            vec![call.clone()],
            with(&is_token, as_words(&self.tokens)),
            with(&|ty, given| *ty == Type::Address && given == call.sender, as_words(&self.partners)),
        ];
        distinct(calls.concat(), usize::MAX)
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

/// The call with one item in each empty array, but for an array of hashes: that may be a proof.
fn with_an_item(table: &CallTable, mut call: Transaction) -> Transaction {
    for (value, parameter) in call.arguments.iter_mut().zip(&table.function(call.call).inputs) {
        if let (Type::Array(item), Value::Array(items)) = (&parameter.ty, value)
            && items.is_empty()
            && !matches!(**item, Type::FixedBytes(32))
        {
            items.push(item.zero());
        }
    }
    call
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

/// Whether a stored word is no id, account, date or part of a hash.
fn is_amount(word: U256, now: u64) -> bool {
    let is_date = (U256::from(now / 2)..U256::from(now.saturating_mul(4))).contains(&word);
    (ID_BITS + 1..=MAX_AMOUNT_BITS).contains(&word.bit_len()) && !is_date && !is_actor(Address::from_word(word.into()))
}

/// The first `most` different words.
fn distinct<T: PartialEq>(words: impl IntoIterator<Item = T>, most: usize) -> Vec<T> {
    let mut kept = Vec::new();
    for word in words {
        if kept.len() < most && !kept.contains(&word) {
            kept.push(word);
        }
    }
    kept
}
