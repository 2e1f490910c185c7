//! Who can make the call of an example: it is repeated by each other account.

use super::{
    model::{Fact, Topic},
    names::{Names, joined, word},
    replayer::{Replayer, Run},
    surprises,
};
use crate::terms::Sort;
use bellwether_oracle::experiment::Access;

/// The most accounts that are tried. Heuristic.
const MAX_ACCOUNTS: usize = 5;

pub(super) fn who(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let (harness, sender) = (replayer.reader.harness, example.last().sender);
    let mut accounts = harness.senders();
    let is_involved = |account| {
        example.read.iter().any(|(_, value)| *value == word(account))
            || example
                .sequence
                .transactions
                .iter()
                .any(|call| call.sender == account || call.names(account, &harness.calls))
    };
    accounts.retain(|account| *account != sender && harness.calls.at(*account).is_none());
    accounts.sort_by_key(|account| !is_involved(*account));
    let others = accounts.into_iter().take(MAX_ACCOUNTS - 1);
    let runs = Vec::from_iter(others.filter_map(|account| {
        replayer.vary(example, |call| {
            call.sender = account;
            true
        })
    }));
    runs.first()?;

    let names = Names { reader: &replayer.reader, run: example };
    let mut groups: Vec<(&str, String, Vec<String>)> = Vec::new();
    for run in std::iter::once(example).chain(&runs) {
        let (verb, reason) = match run.succeeded() {
            true if example.has_effect() && !run.has_effect() => ("does nothing", String::new()),
            true => ("succeeds", String::new()),
            false => ("reverts", names.reason(run)),
        };
        let account = names.with_role(run.last().sender);
        match groups.iter_mut().find(|group| (group.0, &group.1) == (verb, &reason)) {
            Some(group) => group.2.push(account),
            None => groups.push((verb, reason, vec![account])),
        }
    }
    let text = match &groups[..] {
        [(_, _, accounts)] => format!("succeeds for each of {} accounts", accounts.len()),
        _ => Vec::from_iter(groups.iter().map(|(verb, reason, all)| format!("{verb} for {}{reason}", joined(all))))
            .join("; "),
    };

    // The last account has had the least to do with the example.
    let stranger = runs.last().filter(|_| groups.len() == 1);
    let surprise = stranger.and_then(|run| surprises::of_open_call(Names { run, ..names }));

    let is_denied = |run: &Run| {
        !run.succeeded() && Access::of_denied(sender, &example.branches, &run.branches) == Access::Restricted
    };
    let holder = names.stored(Sort::Account).find(|it| it.value == word(sender)).and_then(|it| it.code);
    let holder = holder.filter(|code| !code.contains("msg.sender")).map(|code| format!("msg.sender != {code}"));
    let condition = holder.or_else(|| Some(format!("!{}", names.flag_of(sender)?.code?)));
    let mut shown = Vec::from_iter(runs.iter().chain([example]).map(Run::shown));
    shown.sort_by_key(|run| run.succeeds);
    let fact = Fact::new(Topic::Who, text, shown).surprising(surprise);
    Some(fact.stating("reverts_if", "", condition.filter(|_| runs.iter().all(is_denied))))
}
