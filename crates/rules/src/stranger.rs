//! The copies of a call with which a stranger attacks a rule on access.

use alloy_primitives::{Address, U256};
use bellwether_world::{
    input::{CallTable, Field, Transaction, Type},
    world::STRANGER,
};

/// The most accounts of a call that a stranger replaces one by one. Heuristic.
const MAX_ACCOUNTS: usize = 4;

/// The ways in which a stranger repeats a call, without ether. The first is in its own name, and the others are aimed at the sender.
pub(crate) fn copies_by_stranger(calls: &CallTable, call: &Transaction) -> Vec<Transaction> {
    let mut in_own_name = Transaction { value: U256::ZERO, ..call.clone() };
    in_own_name.put_in_place(call.sender, STRANGER, calls);
    let unchanged = Transaction { sender: STRANGER, value: U256::ZERO, ..call.clone() };

    let is_account = |field: &Field, word: U256| {
        field.leaf(calls.function(call.call)) == Some(&Type::Address)
            && calls.at(Address::from_word(word.into())).is_none()
    };
    let naming = |account: Address| {
        let mut copy = unchanged.clone();
        copy.replace_words(calls, |field, word| is_account(field, word).then(|| account.into_word().into()));
        copy
    };
    // The stranger takes the place of one account, such as the recipient.
    let accounts = call.words(calls).into_iter().filter(|(field, word)| is_account(field, *word)).take(MAX_ACCOUNTS);
    let in_one_place = accounts.map(|(place, _)| {
        let mut copy = unchanged.clone();
        copy.replace_words(calls, |field, _| (*field == place).then(|| STRANGER.into_word().into()));
        copy
    });
    let mut copies = vec![in_own_name];
    for copy in [naming(call.sender), naming(STRANGER), unchanged.clone()].into_iter().chain(in_one_place) {
        if !copies.contains(&copy) {
            copies.push(copy);
        }
    }
    copies
}
