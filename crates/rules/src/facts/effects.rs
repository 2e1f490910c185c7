//! What the call of an example does: what it moves, sets, clears, returns and emits, and what a second call does.

use super::{
    model::{Fact, Topic},
    names::{Names, first_of, joined, number, word},
    replayer::{Replayer, Run},
};
use crate::{
    effect::Write,
    rule::value_text,
    terms::{Origin, Sort},
    values::amount,
};
use alloy_primitives::{Address, U256};
use bellwether_finding::Signatures;
use bellwether_oracle::experiment::{Amount, Asset, Transfer, magnitude};
use bellwether_world::input::{EnvStep, Transaction, print::duration};
use std::collections::BTreeSet;

/// The most balances, variables and events in one line. Heuristics.
const MAX_ITEMS: usize = 9;
const MAX_EVENTS: usize = 2;
/// From here on, the change of a number is easier to read than its new value.
const MAX_READ_AT_A_GLANCE: u64 = 10_000;
/// A stored number that is at most this far ahead of the clock is shown as a time: a hundred years.
pub(super) const MAX_AHEAD: u64 = 36_500 * EnvStep::DAY;

pub(super) fn signed(change: Amount, text: impl FnOnce(U256) -> String) -> String {
    format!("{}{}", if change.is_negative() { "−" } else { "+" }, text(magnitude(change)))
}

/// The changes of balances and stored numbers, and the result, each with its name.
pub(super) fn changes(names: Names<'_>) -> Vec<(String, Amount)> {
    let (terms, run) = (names.reader.terms, names.run);
    let balances = run.ledger.entries().map(|(asset, account, change)| {
        (format!("{}'s {}", names.account(account), asset.name(names.reader.harness)), change)
    });
    let numbers = run.writes().iter().filter(|write| terms.get(write.cell.term).sort() == Sort::Number);
    let numbers = numbers
        .map(|write| (format!("`{}`", names.cell(&write.cell, write.old).text), amount(write.new) - amount(write.old)));
    let result = run.outcome.output.get(..32).map(|word| ("the result".to_owned(), amount(U256::from_be_slice(word))));
    numbers.chain(balances).chain(result).collect()
}

pub(super) fn moves(replayer: &mut Replayer<'_>, run: &Run) -> Option<Fact> {
    let tokens = token_names(replayer, run);
    let (names, harness) = (Names { reader: &replayer.reader, run }, replayer.reader.harness);
    let mut entries = Vec::from_iter(run.ledger.entries());
    entries.sort_by_key(|(asset, _, change)| (*asset, !change.is_negative()));
    let mut introduced = BTreeSet::new();
    let items = entries.iter().map(|(asset, account, change)| {
        let name = if introduced.insert(*account) { names.with_role(*account) } else { names.account(*account) };
        format!("{name} {}", signed(*change, |units| asset.text(harness, units)))
    });
    let text = Some(first_of(items.collect(), MAX_ITEMS)).filter(|text| !text.is_empty())?;

    // Annotations count what passes between an account and the contract.
    let contract = replayer.reader.account;
    let conditions = entries.iter().filter_map(|(asset, account, change)| {
        let token = match asset {
            _ if *account == contract || run.ledger.change(*asset, contract) != -*change => return None,
            Asset::Ether if change.is_positive() => String::new(),
            Asset::Erc20(token) => format!(", {}", tokens.iter().find(|(address, _)| address == token)?.1),
            _ => return None,
        };
        let total = format!(
            "${}({}{token})",
            if change.is_positive() { "received" } else { "paid" },
            names.input(word(*account), true)?
        );
        Some(format!("{total} == old({total}) + {}", names.amount_code(magnitude(*change))?))
    });
    Some(Fact::new(Topic::Moves, text, vec![run.shown()]).stating("if_succeeds", " && ", conditions))
}

/// The tokens that the contract names, each with its expression.
fn token_names(replayer: &mut Replayer<'_>, run: &Run) -> Vec<(Address, String)> {
    let terms = replayer.reader.terms.iter().filter(|(_, term)| matches!(term.origin, Origin::Token(_)));
    let named = terms.filter_map(|(_, term)| {
        let name = term.key.name.strip_suffix(".balanceOf(address(this))")?;
        Some((replayer.reader.token(&run.before, &term.origin)?, name.to_owned()))
    });
    named.collect()
}

pub(super) fn sets(names: Names<'_>) -> Option<Fact> {
    let writes = || names.run.writes().iter().filter(|write| !write.new.is_zero());
    // Of many values, the accounts and the states say most.
    let mut ordered = Vec::from_iter(writes());
    if ordered.len() > MAX_ITEMS {
        ordered
            .sort_by_key(|write| !matches!(names.reader.terms.get(write.cell.term).sort(), Sort::Account | Sort::Enum));
    }
    let mut items = Vec::from_iter(ordered.into_iter().map(|write| assignment(names, write)));
    let (run, contract) = (names.run, names.reader.account);
    let others = BTreeSet::from_iter(run.before.changes(&run.after).into_iter().map(|(account, ..)| account));
    // A call that changes no variable is not observed.
    if run.observed.as_ref().map_or(others.contains(&contract), |observed| !observed.unnamed.is_empty()) {
        items.push("storage without a name".to_owned());
    }
    let is_token = |account: Address| run.ledger.entries().any(|(asset, ..)| asset.token() == Some(account));
    let others =
        Vec::from_iter(others.into_iter().filter(|it| *it != contract && !is_token(*it)).map(|it| names.account(it)));
    items.extend((!others.is_empty()).then(|| format!("storage of {}", joined(&others))));
    let text = Some(first_of(items, MAX_ITEMS)).filter(|text| !text.is_empty())?;
    Some(Fact::new(Topic::Sets, text, vec![run.shown()]).stating(
        "if_succeeds",
        " && ",
        writes().filter_map(|it| postcondition(names, it)),
    ))
}

/// How far a write is ahead of the clock, if it stores a time.
fn ahead(names: Names<'_>, write: &Write) -> Option<u64> {
    let ahead = u64::try_from(write.new).ok()?.checked_sub(names.run.call.moment.timestamp)?;
    (ahead <= MAX_AHEAD && names.run.follow_clock.contains(&write.cell)).then_some(ahead)
}

fn assignment(names: Names<'_>, write: &Write) -> String {
    let (name, sort) = (names.cell(&write.cell, write.old).text, names.reader.terms.get(write.cell.term).sort());
    match ahead(names, write) {
        Some(0) => format!("`{name}` = now"),
        Some(seconds) => format!("`{name}` = now + {}", duration(seconds)),
        None if sort == Sort::Number && !write.old.is_zero() => {
            let step = signed(amount(write.new) - amount(write.old), number);
            match write.old.max(write.new) < U256::from(MAX_READ_AT_A_GLANCE) {
                true => format!("`{name}` {} → {}", number(write.old), number(write.new)),
                false => format!("`{name}` {step} from {}", number(write.old)),
            }
        }
        None => format!(
            "`{name}` = {}",
            bellwether_world::input::brief::short(&value_text(names.reader, write.cell.term, write.new))
        ),
    }
}

/// What an annotation can say of a write without its numbers.
fn postcondition(names: Names<'_>, write: &Write) -> Option<String> {
    let variable = names.cell(&write.cell, write.old).code?;
    match names.reader.terms.get(write.cell.term).sort() {
        Sort::Flag => Some(if write.new.is_zero() { format!("!{variable}") } else { variable }),
        Sort::Account if write.new.is_zero() => Some(format!("address({variable}) == address(0)")),
        Sort::Account => {
            Some(format!("address({variable}) == {}", names.account_code(Address::from_word(write.new.into()))?))
        }
        Sort::Enum => Some(format!("uint8({variable}) == {}", write.new)),
        Sort::Number if ahead(names, write) == Some(0) => Some(format!("{variable} == block.timestamp")),
        Sort::Number => {
            let (step, sign) = (write.new.abs_diff(write.old), if write.new > write.old { '+' } else { '-' });
            let step = names.input(step, false).or_else(|| (step == U256::ONE).then(|| "1".to_owned()));
            match (names.input(write.new, false), step) {
                // From zero, the example does not tell an assignment from an addition.
                (Some(_), _) if write.old.is_zero() => None,
                (Some(value), _) => Some(format!("{variable} == {value}")),
                (None, Some(step)) => Some(format!("{variable} == old({variable}) {sign} {step}")),
                // A total is zero only because the example has one position.
                (None, None) => {
                    (write.new.is_zero() && !write.cell.keys.is_empty()).then(|| format!("{variable} == 0"))
                }
            }
        }
        _ => None,
    }
}

/// A struct is named as a whole if none of its members is left.
pub(super) fn clears(names: Names<'_>) -> Option<Fact> {
    let (reader, run) = (names.reader, names.run);
    let writes = || run.writes().iter().filter(|write| write.new.is_zero());
    let mut items = Vec::new();
    for write in writes() {
        let name = names.cell(&write.cell, write.old).text;
        let record =
            reader.terms.get(write.cell.term).key.name.rsplit_once("].").map(|(record, _)| format!("{record}]."));
        let is_emptied = record.is_some_and(|record| {
            let members = reader.terms.iter().filter(|(_, term)| term.key.name.starts_with(&record));
            let cells = Vec::from_iter(members.filter_map(|(id, _)| reader.cells.entry(id, &write.cell.keys)));
            cells.len() > 1 && cells.iter().all(|cell| cell.read(run.after.slot(reader.account, cell.slot)).is_zero())
        });
        let is_number = reader.terms.get(write.cell.term).sort() == Sort::Number;
        let item = match name.rsplit_once("].") {
            Some((record, _)) if is_emptied => format!("all of `{record}]`"),
            _ if is_number => format!("`{name}` from {}", number(write.old)),
            _ => format!("`{name}`"),
        };
        if !items.contains(&item) {
            items.push(item);
        }
    }
    let text = Some(first_of(items, MAX_ITEMS)).filter(|text| !text.is_empty())?;
    Some(Fact::new(Topic::Clears, text, vec![run.shown()]).stating(
        "if_succeeds",
        " && ",
        writes().filter_map(|it| postcondition(names, it)),
    ))
}

pub(super) fn returns(names: Names<'_>, signatures: &Signatures) -> Option<Fact> {
    let (harness, run) = (names.reader.harness, names.run);
    let text =
        signatures.result(&run.last().calldata(&harness.calls), &run.outcome.output, &|it| harness.name_of(it))?;
    Some(Fact::new(Topic::Returns, text.replace('`', "'"), vec![run.shown()]))
}

/// The contract's own events, apart from the transfers that another fact shows.
pub(super) fn emits(names: Names<'_>, signatures: &Signatures) -> Option<Fact> {
    let (reader, run) = (names.reader, names.run);
    let is_transfer = |log| Transfer::all(std::slice::from_ref(log)).next().is_some();
    let own = run.outcome.logs.iter().filter(|log| log.address == reader.account && !is_transfer(log));
    let events =
        own.map(|log| format!("`{}`", signatures.log(&log.data, &|it| reader.harness.name_of(it)).replace('`', "'")));
    let text = Some(first_of(events.collect(), MAX_EVENTS)).filter(|text| !text.is_empty())?;
    Some(Fact::new(Topic::Emits, text, vec![run.shown()]))
}

/// The effects of a run in one line.
pub(super) fn in_brief(replayer: &mut Replayer<'_>, run: &Run) -> String {
    let moves = moves(replayer, run);
    let names = Names { reader: &replayer.reader, run };
    let facts = [moves, sets(names), clears(names)].into_iter().flatten();
    let parts = Vec::from_iter(facts.map(|fact| format!("{} {}", fact.topic.name(), fact.text)));
    if parts.is_empty() { "changes nothing".to_owned() } else { parts.join("; ") }
}

pub(super) fn again(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let mut sequence = example.sequence.clone();
    sequence.transactions.push(Transaction { env: EnvStep::default(), ..example.last().clone() });
    let second = replayer.run(sequence).filter(|_| example.has_effect())?;
    let moves_the_same = second.ledger == example.ledger && second.ledger.entries().next().is_some();
    let text = match second.succeeded() {
        false => format!("reverts{}", Names { reader: &replayer.reader, run: example }.reason(&second)),
        true if moves_the_same => "succeeds, and moves the same again".to_owned(),
        true => format!("succeeds, and {}", in_brief(replayer, &second)),
    };
    // A payout that changes no variable can go on until nothing is left.
    let contract = replayer.reader.account;
    let pays = second.ledger.entries().any(|(_, account, change)| account == contract && change.is_negative());
    let is_unrecorded = moves_the_same && pays && second.writes().is_empty() && !example.writes().is_empty();
    let surprise = is_unrecorded.then(|| "a second call pays the same again, and records nothing".to_owned());
    Some(Fact::new(Topic::Again, text, vec![second.shown()]).surprising(surprise))
}
