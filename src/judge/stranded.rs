//! Solvency: a call passes on a part of its ether, and no code can ever send the rest.

use crate::{
    attack::{
        Lab,
        effects::{dust, is_plain},
    },
    code::{BlockId, ProgramId},
    experiment::{
        Asset,
        Intervention::{self, Repeat},
        Law, Override, Run, Scenario, Term, magnitude,
    },
    input::{CallId, InstanceId, Transaction},
    lookahead::Lookahead,
    witness::Witness,
};

/// The repetitions of a payment in which a pot would have been paid out. Heuristic.
const REPETITIONS: usize = 8;

/// Each payment leaves as much behind, whatever the contract holds. The last call runs every instruction that can send ether in its
/// function, and no other function reaches one.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Option<Witness> {
    let (table, last) = (&lab.harness.calls, run.last());
    let (call, contract) = (&last.transaction, table.main().address);
    let kept = last.after.balance(contract).checked_sub(last.before.balance(contract))?;
    (kept > dust(call.value) && kept < call.value && call.call.target == InstanceId::MAIN && is_plain(table, call))
        .then_some(())?;
    let richer = Intervention::Override(0, Override::Fund(Asset::Ether, contract, call.value << 8));
    let again = lab.success(&last.scenario(), &[Repeat(0..1, REPETITIONS), richer])?;
    again
        .records
        .iter()
        .all(|it| magnitude(lab.runner.ledger(it).change(Asset::Ether, contract)) == kept)
        .then_some(())?;

    let visited = lab.runner.executor.observation().blocks.clone();
    let mut lookahead = Lookahead::new(lab.harness.programs.clone(), []);
    for function in table.main().interface.state_changing().iter().copied().map(CallId::main) {
        let (program, block) = entry(lab, run, function)?;
        let is_known = |it: &BlockId| {
            function == call.call && visited.iter().any(|seen| (seen.program, seen.block) == (program, *it))
        };
        lookahead.ether_senders(program, block)?.iter().all(is_known).then_some(())?;
    }
    let [kept, paid] = [kept, call.value].map(|it| Asset::Ether.text(lab.harness, it));
    let loss = format!("Of {paid}, {kept} stay in the contract, and no function can send them.");
    let law = Law::AtMost(
        Term::Ether(contract),
        Term::Number(last.before.balance(contract).saturating_add(dust(call.value))),
    );
    Some(Witness::new(scenario.clone(), law, "a part of each payment is locked", loss, "Pass on or refund all of it."))
}

/// The block at which the dispatcher enters a function. `None` for a fallback.
fn entry(lab: &mut Lab<'_>, run: &Run, function: CallId) -> Option<(ProgramId, BlockId)> {
    let table = &lab.harness.calls;
    let selector = u32::from_be_bytes(table.function(function).selector?);
    let call = Transaction::with_nothing(function, run.last().transaction.sender, table);
    let probe = lab.runner.run(&Scenario::new(run.end().clone().into(), vec![call]))?;
    let matched = probe.branches.iter().rfind(|it| !it.in_source && it.left == selector && it.right == selector)?;
    let dispatcher = (matched.program, lab.harness.programs.get(matched.program).block_of(matched.pc)?);
    let blocks = lab.runner.executor.observation().blocks.iter().map(|it| (it.program, it.block));
    blocks.skip_while(|it| *it != dispatcher).nth(1)
}
