//! The calls from which attacks are built.

use super::{
    effects::callee,
    lab::Lab,
    roles::{ID_BITS, numbers},
};
use crate::experiment::{Asset, Scenario, map_accounts};
use alloy_primitives::{Address, U256, keccak256};
use bellwether_world::{
    input::{CallId, CallTable, EnvStep, Field, FunctionKind, Transaction, Type, Value, takes_signature},
    world::{STRANGER, is_actor, is_deployer},
};

/// The most arguments of a call that are varied. Heuristic.
const MAX_VARIED: usize = 12;
/// The most arguments that are tried as the amount, while it is not known. Heuristic.
const MAX_GUESSES: usize = 2;

/// Whether another sender passes the attacker's address, which may be a gift or an approval.
pub(crate) fn is_named(table: &CallTable, scenario: &Scenario, attacker: Address) -> bool {
    scenario.calls.iter().any(|call| call.sender != attacker && call.names(attacker, table))
}

/// The call with its sender replaced by `sender`, in the arguments too.
pub(crate) fn sent_by(table: &CallTable, call: &Transaction, sender: Address) -> Transaction {
    let mut copy = call.clone();
    map_accounts(table, &mut copy, &|account| if account == call.sender { sender } else { account });
    copy
}

/// The call with `account` in place of every actor, without a delay or a callback.
pub(crate) fn own(table: &CallTable, call: &Transaction, account: Address) -> Transaction {
    let mut copy = Transaction { env: EnvStep::default(), gas_limit: None, callback: None, ..call.clone() };
    map_accounts(table, &mut copy, &|it| if is_actor(it) || it == call.sender { account } else { it });
    copy
}

/// The call sent by a fresh account, without ether.
pub(crate) fn by_outsider(table: &CallTable, call: &Transaction) -> Transaction {
    Transaction { value: U256::ZERO, ..sent_by(table, call, STRANGER) }
}

/// The call with `field` set to `word`; `None` if the word does not fit.
pub fn with_word(table: &CallTable, call: &Transaction, field: &Field, word: U256) -> Option<Transaction> {
    let mut other = call.clone();
    other.set_word(table.function(call.call), field, word).then_some(other)
}

/// One variant of the call per argument, with that argument changed.
pub(crate) fn variants(table: &CallTable, call: &Transaction) -> impl Iterator<Item = Transaction> {
    let others = call.words(table).into_iter().filter_map(|(field, word)| {
        let other = match field.leaf(table.function(call.call))? {
            Type::Uint(_) if word > U256::ONE => word >> 1,
            Type::FixedBytes(_) => word ^ (U256::ONE << 255),
            _ => word ^ U256::ONE,
        };
        with_word(table, call, &field, other)
    });
    others.take(MAX_VARIED)
}

/// A batch whose first entry is the sender's own and empty, and whose second is in the victim's name. A check of the first entry
/// alone lets it pass. `None` if the call has no batch that names an account.
pub(super) fn behind_own_entry(lab: &Lab<'_>, call: &Transaction, victim: Address) -> Option<Transaction> {
    let (table, mut batch) = (&lab.harness.calls, with_entries(call, &|_| 2)?);
    let mut names_victim = false;
    for (field, word) in batch.words(table) {
        let Field::Argument { index, position } = &field else { continue };
        let is_first = match (batch.arguments[usize::from(*index)].as_array(), position.path.first()) {
            (Some(_), Some(entry)) => *entry == 0,
            _ => continue,
        };
        let other = match field.leaf(table.function(call.call)) {
            _ if is_account(lab, call.call, &field, word) => {
                if is_first { call.sender } else { victim }.into_word().into()
            }
            Some(Type::Uint(_)) if is_first => U256::ZERO,
            _ => continue,
        };
        names_victim |= !is_first;
        batch.set_word(table.function(call.call), &field, other);
    }
    names_victim.then_some(batch)
}

/// The call with its sender in every account argument, then with the victim in each one in turn.
pub(crate) fn addressed(lab: &Lab<'_>, call: &Transaction, victim: Address) -> Vec<Transaction> {
    let table = &lab.harness.calls;
    // An empty address in a struct is an option that is not used, such as the hook of a pool.
    let is_unset = |(field, word): &(Field, U256)| {
        word.is_zero() && matches!(field, Field::Argument { position, .. } if !position.path.is_empty())
    };
    let fields = Vec::from_iter(
        call.words(table)
            .into_iter()
            .filter(|word| is_account(lab, call.call, &word.0, word.1) && !is_unset(word))
            .map(|word| word.0),
    );
    let mut own = call.clone();
    own.replace_words(table, |field, _| fields.contains(field).then(|| call.sender.into_word().into()));
    let others =
        fields.iter().take(MAX_VARIED).filter_map(|field| with_word(table, &own, field, victim.into_word().into()));
    [own.clone()].into_iter().chain(others).collect()
}

/// The fields that may hold a call's amount: `msg.value`, the argument that was seen to be transferred, or else some
/// integer arguments.
pub(super) fn amount_fields(lab: &Lab<'_>, call: &Transaction) -> Vec<Field> {
    let (function, mut numbers) = (lab.harness.calls.function(call.call), numbers(&lab.harness.calls, call));
    numbers.retain(|number| matches!(number.0.leaf(function), Some(Type::Uint(64..))));
    if !call.value.is_zero() || function.is_payable() && numbers.is_empty() {
        return vec![Field::Value];
    }
    if let Some(known) =
        numbers.iter().find(|number| Some(&number.0) == lab.roles.amount(call.call) && !number.1.is_zero())
    {
        return vec![known.0.clone()];
    }
    numbers.sort_by_key(|number| (number.1.bit_len() <= ID_BITS, number.1.is_zero()));
    numbers.into_iter().take(MAX_GUESSES).map(|number| number.0).collect()
}

/// A call with another amount.
pub(crate) fn sized(lab: &Lab<'_>, call: &Transaction, amount: U256) -> Transaction {
    let (table, mut copy) = (&lab.harness.calls, call.clone());
    copy.replace_arguments(table, |word| (word == call.value && !word.is_zero()).then_some(amount));
    amount_fields(lab, call).first().and_then(|field| with_word(table, &copy, field, amount)).unwrap_or(copy)
}

/// One call of each function that `account` may be able to use. The sequence decides their order, so that a search which stops early
/// favours no function.
pub(crate) fn moves(lab: &Lab<'_>, account: Address) -> Vec<Transaction> {
    let table = &lab.harness.calls;
    let functions = table.state_changing().iter().copied().filter(|it| {
        table.function(*it).kind == FunctionKind::Function
            && (is_deployer(account) || lab.roles.may_be_open(*it))
            && !takes_signature(&table.function(*it).inputs)
            && !lab.subject.is_of_other_token(*it)
            && (it.target == lab.subject.id || !table.is_created(it.target))
            && !lab.harness.is_test_call(*it)
    });
    let mut calls = Vec::from_iter(functions.map(|id| template(lab, id, account)));
    calls.retain(|call| !lab.harness.forces_ether(call));
    let words = lab.sequence.transactions.iter().flat_map(|transaction| transaction.words(table));
    let seed = U256::from_be_bytes(keccak256(Vec::from_iter(words.flat_map(|word| word.1.to_be_bytes::<32>()))).0);
    let first = seed.checked_rem(U256::from(calls.len())).unwrap_or_default();
    calls.rotate_left(first.to());
    calls
}

/// A call of a function by `account` and for itself, with arguments that worked before where some are known.
pub(crate) fn template(lab: &Lab<'_>, id: CallId, account: Address) -> Transaction {
    let table = &lab.harness.calls;
    let known =
        lab.roles.example(id).or_else(|| lab.sequence.transactions.iter().rfind(|transaction| transaction.call == id));
    let mut call = own(table, known.unwrap_or(&Transaction::with_nothing(id, account, table)), account);
    call.at = lab.subject.route(id).or(call.at);
    let contract = callee(table, &call);
    for (value, parameter) in call.arguments.iter_mut().zip(&table.function(id).inputs) {
        match (&parameter.ty, value) {
            (Type::Address, Value::Address(named)) if lab.instance_at(*named).is_none() || *named == contract => {
                *named = account;
            }
            (Type::Array(item), Value::Array(items)) if known.is_none() => items.push(item.zero()),
            // The other orders of a batch would have to succeed too.
            (Type::Array(item), Value::Array(items)) if matches!(**item, Type::Tuple { .. }) => items.truncate(1),
            _ => {}
        }
    }
    // Fill the addresses inside structs. An address that was zero in a successful call is an unused option.
    call.replace_words(table, |field, word| {
        (is_account(lab, id, field, word) && (known.is_none() || !word.is_zero())).then(|| account.into_word().into())
    });
    call
}

impl Lab<'_> {
    /// A call of a contract's function by its signature.
    pub(crate) fn call_of(
        &self,
        (sender, contract): (Address, Address),
        signature: &str,
        arguments: Vec<Value>,
    ) -> Option<Transaction> {
        let (table, target) = (&self.harness.calls, self.instance_at(contract)?);
        let call = CallId { target, function: table.instance(target).interface.by_signature(signature)?.id };
        let at = table.is_created(target).then_some(contract);
        Some(Transaction { arguments, at, ..Transaction::with_nothing(call, sender, table) })
    }
}

/// A direct transfer to a contract.
pub(crate) fn donation(
    lab: &Lab<'_>,
    asset: Asset,
    (from, to): (Address, Address),
    amount: U256,
) -> Option<Transaction> {
    match asset {
        Asset::Erc20(token) => lab.call_of((from, token), "transfer(address,uint256)", vec![to.into(), amount.into()]),
        Asset::Ether => Some(Transaction { value: amount, ..lab.call_of((from, to), "receive()", Vec::new())? }),
        _ => None,
    }
}

/// The scenario followed by more calls.
pub(crate) fn then(scenario: &Scenario, calls: &[Transaction]) -> Scenario {
    let mut longer = scenario.clone();
    longer.calls.extend_from_slice(calls);
    longer
}

/// The call with each array replaced by copies of its first item, `times(argument index)` of them. `None` if no array
/// has an item.
pub(crate) fn with_entries(call: &Transaction, times: &dyn Fn(usize) -> usize) -> Option<Transaction> {
    let (mut changed, mut has_entry) = (call.clone(), false);
    for (at, argument) in changed.arguments.iter_mut().enumerate() {
        if let Value::Array(items) = argument
            && let Some(first) = items.first()
        {
            (*items, has_entry) = (vec![first.clone(); times(at)], true);
        }
    }
    has_entry.then_some(changed)
}

/// The values in a call's arguments, inside of arrays and structs too.
pub(crate) fn leaves(call: &mut Transaction) -> Vec<&mut Value> {
    let (mut open, mut leaves) = (Vec::from_iter(call.arguments.iter_mut().rev()), Vec::new());
    while let Some(value) = open.pop() {
        match value {
            Value::Array(items) | Value::FixedArray(items) | Value::Tuple(items) => open.extend(items.iter_mut().rev()),
            leaf => leaves.push(leaf),
        }
    }
    leaves
}

/// Whether a call has a `bytes` argument, also inside an array or a struct.
pub(crate) fn has_bytes(call: &Transaction) -> bool {
    call.arguments.iter().any(contains_bytes)
}

fn contains_bytes(value: &Value) -> bool {
    match value {
        Value::Array(items) | Value::FixedArray(items) | Value::Tuple(items) => items.iter().any(contains_bytes),
        leaf => leaf.as_bytes().is_some(),
    }
}

/// Whether a field is an `address` argument that is not one of the world's instances.
fn is_account(lab: &Lab<'_>, call: CallId, field: &Field, word: U256) -> bool {
    field.leaf(lab.harness.calls.function(call)) == Some(&Type::Address)
        && lab.instance_at(Address::from_word(word.into())).is_none()
}
