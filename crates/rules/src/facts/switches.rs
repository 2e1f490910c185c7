//! Repeats an example after the owner has thrown a switch, such as a pause.

use super::{
    model::{Fact, Topic},
    names::Names,
    replayer::{Replayer, Run},
};
use crate::{effect::Write, terms::Sort};
use bellwether_world::{
    input::{Transaction, Type, Value},
    world::World,
};

/// The most switches in one line. Heuristic.
const MAX_SWITCHES: usize = 2;

/// A switch is a call without other arguments than flags that changes one flag of the contract.
pub(super) fn while_switched(replayer: &mut Replayer<'_>, example: &Run) -> Option<Fact> {
    let (harness, terms) = (replayer.reader.harness, replayer.reader.terms);
    let table = &harness.calls;
    let is_flag = |write: &Write| terms.get(write.cell.term).sort() == Sort::Flag && write.cell.keys.is_empty();
    if !example.has_effect() || example.writes().iter().any(is_flag) {
        return None;
    }
    let functions = table
        .of_main(table.state_changing())
        .iter()
        .filter(|call| table.function(**call).inputs.iter().all(|it| it.ty == Type::Bool));
    let owners = [harness.test_address(), World::owner()].into_iter().chain(harness.senders());
    let (mut parts, mut runs, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
    let mut surprise = None;
    for function in functions {
        let thrown = owners.clone().find_map(|owner| {
            let mut switch = Transaction::with_nothing(*function, owner, table);
            switch.arguments.fill(Value::Bool(true));
            let mut sequence = example.sequence.clone();
            *sequence.transactions.last_mut()? = switch;
            replayer.run(sequence).filter(Run::succeeded)
        });
        let Some((thrown, [flag])) = thrown.as_ref().map(|run| (run, run.writes())) else { continue };
        if !is_flag(flag) || parts.len() == MAX_SWITCHES {
            continue;
        }
        let mut sequence = thrown.sequence.clone();
        sequence.transactions.push(example.last().clone());
        let Some(run) = replayer.run(sequence) else { continue };
        let names = Names { reader: &replayer.reader, run: example };
        let (name, is_on) = (names.cell(&flag.cell, flag.new).text, !flag.new.is_zero());
        let end = if run.succeeded() { "still succeeds".to_owned() } else { format!("reverts{}", names.reason(&run)) };
        parts.push(format!("`{name}` is {is_on}, it {end}"));
        if run.succeeded() && run.ledger.entries().next().is_some() {
            surprise.get_or_insert_with(|| format!("it moves assets while `{name}` is {is_on}"));
        }
        conditions.extend((!run.succeeded()).then(|| if is_on { name } else { format!("!{name}") }));
        runs.push(run.shown());
    }
    let fact = Fact::new(Topic::While, parts.join("; while "), runs).surprising(surprise);
    (!parts.is_empty()).then(|| fact.stating("reverts_if", " || ", conditions))
}
