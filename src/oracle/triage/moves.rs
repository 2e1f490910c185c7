//! The calls from which oracles build attacks, and what an account gains by them.

use crate::{
    experiment::{Asset, Intervention, Ledger, Record, Run, Scenario, magnitude, map_accounts},
    input::{CallId, CallTable, EnvStep, FunctionKind, InstanceId, Parameter, Transaction, Type, Value},
    oracle::trial::Trial,
    project::name_words,
    world::{is_actor, is_deployer, users},
};
use alloy_primitives::{Address, U256, address};

/// Functions that are tried as one step of an attack, at most. Heuristic.
const MAX_MOVES: usize = 16;
/// Words in the names of numbers that are not amounts. The first three name ids.
const NOT_AMOUNTS: [&str; 8] = ["id", "pid", "index", "min", "max", "deadline", "nonce", "duration"];
/// An account that no sequence names.
pub(in crate::oracle) const OUTSIDER: Address = address!("0x0000000000000000000000000000000007751de2");

/// The largest shortfall of an amount that counts as rounding: one part in a thousand, plus a thousand units. Heuristic.
pub(in crate::oracle) fn dust(amount: U256) -> U256 {
    amount / U256::from(1_000) + U256::from(1_000)
}

pub(in crate::oracle) fn is_user(account: Address) -> bool {
    users().any(|user| user == account)
}

pub(in crate::oracle) fn callee(table: &CallTable, call: &Transaction) -> Address {
    call.at.unwrap_or(table.instance(call.call.target).address)
}

/// Whether a call goes to a token other than the fuzzed contract.
pub(in crate::oracle) fn is_of_token(table: &CallTable, call: CallId) -> bool {
    let interface = &table.instance(call.target).interface;
    call.target != InstanceId::MAIN
        && interface.is_token()
        && interface.by_signature("approve(address,uint256)").is_some()
}

/// Whether a real account makes a call on its own: it is no mock's answer, and has no callback and no signature.
pub(in crate::oracle) fn is_plain(table: &CallTable, call: &Transaction) -> bool {
    table.function(call.call).kind != FunctionKind::Answer && call.reaction.is_none() && !call.is_signed(table)
}

/// Whether the deployer sets a number, such as a price. The fuzzer's choice of it may be absurd.
pub(in crate::oracle) fn is_setting(trial: &mut Trial<'_>, record: &Record) -> bool {
    let call = &record.transaction;
    is_deployer(call.sender)
        && !is_of_token(&trial.harness.calls, call.call)
        && call.arguments.iter().any(|it| !matches!(it, Value::Address(_) | Value::Bool(_)))
        && !trial.runner.ledger(record).has_loss(&[call.sender])
}

/// A call as `account` makes it for itself, without waiting.
pub(in crate::oracle) fn own(table: &CallTable, call: &Transaction, account: Address) -> Transaction {
    let mut copy = Transaction { env: EnvStep::default(), reaction: None, ..call.clone() };
    map_accounts(table, &mut copy, &|it| if is_actor(it) || it == call.sender { account } else { it });
    copy
}

/// A call with another amount: its ether, or else its first number that may be an amount.
pub(in crate::oracle) fn sized(table: &CallTable, call: &Transaction, amount: U256) -> Transaction {
    let (function, mut copy) = (table.function(call.call), call.clone());
    let at = function.inputs.iter().position(|it| {
        matches!(it.ty, Type::Uint(bits) if bits >= amount.bit_len().max(64))
            && !name_words(&it.name).iter().any(|word| NOT_AMOUNTS.contains(&word.as_str()))
    });
    if !call.value.is_zero() || function.is_payable() && at.is_none() {
        copy.replace_arguments(table, |word| (word == call.value && !word.is_zero()).then_some(amount));
        copy.value = amount;
    } else if let Some(Value::Uint(number, _)) = at.map(|at| &mut copy.arguments[at]) {
        *number = amount;
    }
    copy
}

/// The last number of a call whose name says that it is an id.
pub(in crate::oracle) fn id_argument<'a>(table: &CallTable, call: &'a mut Transaction) -> Option<&'a mut U256> {
    let is_id = |it: &Parameter| name_words(&it.name).iter().any(|word| NOT_AMOUNTS[..3].contains(&word.as_str()));
    let at = table.function(call.call).inputs.iter().rposition(is_id)?;
    if let Value::Uint(id, _) = &mut call.arguments[at] { Some(id) } else { None }
}

/// The first word that a call returns, if it is small enough to be a serial number.
pub(in crate::oracle) fn returned_id(record: &Record) -> Option<U256> {
    record.outcome.output.get(..32).map(U256::from_be_slice).filter(|it| it.bit_len() <= 8)
}

/// One call of each function by `account`, with arguments that worked before where some are known.
pub(in crate::oracle) fn moves(trial: &Trial<'_>, account: Address) -> Vec<Transaction> {
    let table = &trial.harness.calls;
    let functions = table.state_changing().iter().filter(|it| {
        let function = table.function(**it);
        let is_transfer = matches!(&*function.name, "approve" | "transfer" | "transferFrom" | "permit");
        function.kind == FunctionKind::Function
            && !is_transfer
            && !is_of_token(table, **it)
            && !table.is_created(it.target)
    });
    functions.take(MAX_MOVES).map(|id| template(trial, *id, account)).collect()
}

/// A call of a function by `account` and for itself.
pub(in crate::oracle) fn template(trial: &Trial<'_>, id: CallId, account: Address) -> Transaction {
    let table = &trial.harness.calls;
    let known = trial.sequence.transactions.iter().rfind(|it| it.call == id).or_else(|| trial.made.of(id));
    let mut call = own(table, known.unwrap_or(&Transaction::with_nothing(id, account, table)), account);
    for (value, parameter) in call.arguments.iter_mut().zip(&table.function(id).inputs) {
        if parameter.ty == Type::Address && value.as_address().is_some_and(|it| table.at(it).is_none()) {
            *value = Value::Address(account);
        }
    }
    call
}

/// A call of a contract's function by its signature.
pub(in crate::oracle) fn call_of(
    table: &CallTable,
    (sender, contract): (Address, Address),
    signature: &str,
    arguments: Vec<Value>,
) -> Option<Transaction> {
    let target = table.at(contract)?;
    let call = CallId { target, function: table.instance(target).interface.by_signature(signature)?.id };
    Some(Transaction { arguments, ..Transaction::with_nothing(call, sender, table) })
}

/// A direct transfer to a contract.
pub(in crate::oracle) fn donation(
    table: &CallTable,
    asset: Asset,
    (from, to): (Address, Address),
    amount: U256,
) -> Option<Transaction> {
    match asset {
        Asset::Erc20(token) => {
            call_of(table, (from, token), "transfer(address,uint256)", vec![to.into(), amount.into()])
        }
        Asset::Ether => Some(Transaction { value: amount, ..call_of(table, (from, to), "receive()", Vec::new())? }),
        _ => None,
    }
}

/// The plain calls of the sequence, and a user who takes no part in them and is not the last sender.
pub(in crate::oracle) fn with_newcomer(trial: &Trial<'_>) -> Option<(Scenario, Address)> {
    let (table, mut scenario) = (&trial.harness.calls, trial.scenario()?);
    let last = scenario.calls.pop().filter(|it| is_plain(table, it))?;
    let [other, .., newcomer] = Vec::from_iter(users().filter(|user| *user != last.sender))[..] else { return None };
    scenario.calls.retain(|call| is_plain(table, call));
    scenario.calls.push(last);
    scenario.calls.iter_mut().for_each(|call| map_accounts(table, call, &|it| if it == newcomer { other } else { it }));
    Some((scenario, newcomer))
}

/// The scenario followed by more calls.
pub(in crate::oracle) fn then(scenario: &Scenario, calls: &[Transaction]) -> Scenario {
    let mut longer = scenario.clone();
    longer.calls.extend_from_slice(calls);
    longer
}

/// The run of a scenario after interventions, if its last call succeeds.
pub(in crate::oracle) fn success(
    trial: &mut Trial<'_>,
    scenario: &Scenario,
    interventions: &[Intervention],
) -> Option<Run> {
    trial.runner.run(&trial.vary(scenario, interventions)).filter(Run::succeeded)
}

/// The ledger of one account's calls.
pub(in crate::oracle) fn ledger_of(trial: &mut Trial<'_>, run: &Run, account: Address) -> Ledger {
    let mut total = Ledger::default();
    let own = run.records.iter().filter(|it| it.transaction.sender == account && it.succeeded());
    own.for_each(|record| total.merge(trial.runner.ledger(record)));
    total
}

/// The first asset that an account receives from others, and how much.
pub(in crate::oracle) fn received(ledger: &Ledger, account: Address) -> Option<(Asset, U256)> {
    ledger.entries().map(|(asset, ..)| (asset, ledger.taken(asset, &[account]))).find(|it| !it.1.is_zero())
}

/// The first asset that an account has less of, and how much.
pub(in crate::oracle) fn spent(ledger: &Ledger, account: Address) -> Option<(Asset, U256)> {
    ledger
        .entries()
        .find(|it| it.1 == account && it.2.is_negative())
        .map(|(asset, _, change)| (asset, magnitude(change)))
}

/// The account that loses most of an asset.
pub(in crate::oracle) fn payer(ledger: &Ledger, asset: Asset) -> Option<Address> {
    ledger.entries().filter(|it| it.0 == asset && it.2.is_negative()).min_by_key(|it| it.2).map(|it| it.1)
}

/// Whether a call changes storage or moves ether.
pub(in crate::oracle) fn has_effect(record: &Record) -> bool {
    let Record { before, after, .. } = record;
    let differs = |it: Address| before.balance(it) != after.balance(it) || before.has_code(it) && !after.has_code(it);
    record.succeeded() && (before.touched(after).into_iter().any(differs) || !before.changes(after).is_empty())
}
