//! Solvency: a call passes on a part of its ether or tokens, and no code can ever send the rest.

use super::judgement::{HELD, Judgement, judged};
use crate::{
    attack::{
        Lab,
        effects::{dust, is_plain, spent},
    },
    experiment::{
        Asset,
        Intervention::{self, Repeat},
        Law, Override, Query, Run, Scenario, Term, magnitude,
    },
    proof::{Checked::Violated, Proof},
};
use alloy_primitives::Address;
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{BlockId, ProgramId, Stage},
    evm::{
        CallKind,
        selectors::{TRANSFER, TRANSFER_FROM},
    },
};
use bellwether_world::input::{CallId, Transaction};

/// The number of repeated payments after which a prize pot would have been paid out. Heuristic.
const REPETITIONS: usize = 8;

/// Each payment leaves the same remainder in the contract, whatever its balance. The last call runs every instruction
/// of its function that can send the asset, and no other function reaches such an instruction.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    judged(lab, |lab| {
        let (table, last) = (&lab.harness.calls, run.last());
        let (call, contract) = (&last.transaction, lab.subject.address);
        if call.call.target != lab.subject.id || !is_plain(table, call) {
            return None;
        }
        let ledger = lab.runner.ledger(last);
        let (asset, paid) = spent(ledger, call.sender)?;
        let kept = magnitude(Some(ledger.change(asset, contract)).filter(|it| it.is_positive())?);
        if kept <= dust(paid) || kept >= paid {
            return None;
        }
        let (after, before) = match asset {
            Asset::Ether => (Term::holding(Asset::Ether, contract), Term::Number(last.before.balance(contract))),
            Asset::Erc20(token) if token != contract && only_transfers(run, contract) => {
                let held = Query::new(token, "balanceOf(address)", vec![Term::Account(contract)]);
                (Term::after(held.clone()), Term::before(held))
            }
            _ => return None,
        };
        let richer = Intervention::Override(0, Override::Fund(asset, contract, paid << 8));
        let again = lab.success(&last.scenario(), &[Repeat(0..1, REPETITIONS), richer])?;
        if again.records.iter().any(|record| magnitude(lab.runner.ledger(record).change(asset, contract)) != kept) {
            return HELD;
        }

        let visited = lab.runner.executor.observation().blocks.clone();
        let programs = &lab.harness.programs;
        let mut lookahead = Lookahead::new(programs.clone(), []);
        let find = if asset == Asset::Ether { Lookahead::ether_senders } else { Lookahead::token_senders };
        let mut senders = |program, block| {
            programs.sending_blocks((program, block), asset == Asset::Ether, || find(&mut lookahead, program, block))
        };
        // A constructor may have approved a spender.
        let constructor = lab.harness.programs.id(lab.harness.contract_of(lab.subject.id)?, Stage::Creation);
        if asset != Asset::Ether && !senders(constructor, BlockId(0))?.is_empty() {
            return None;
        }
        let target = lab.subject.id;
        for function in
            table.instance(target).interface.state_changing().iter().map(|&function| CallId { target, function })
        {
            let (program, block) = entry(lab, run, function)?;
            let is_known = |it: &BlockId| {
                function == call.call && visited.iter().any(|seen| (seen.program, seen.block) == (program, *it))
            };
            if !senders(program, block)?.iter().all(is_known) {
                return None;
            }
        }
        let law = Law::at_most(after, Term::Sum(vec![before, Term::Number(dust(paid))]));
        let [kept, paid] = [kept, paid].map(|it| asset.text(lab.harness, it));
        let loss = format!("Of {paid}, {kept} stay in the contract, and no function can send them.");
        Some(Violated(Proof::new(
            scenario.clone(),
            law,
            "a part of each payment is locked",
            loss,
            "Pass on or refund all of it.",
        )))
    })
}

/// Whether the contract changes other accounts only by transfers. Any other call may let them take the tokens later.
fn only_transfers(run: &Run, contract: Address) -> bool {
    let mut calls = run.calls.iter().filter(|call| call.caller == contract && call.kind != CallKind::Static);
    calls.all(|call| [TRANSFER, TRANSFER_FROM].iter().any(|selector| call.input.starts_with(selector)))
}

/// The block at which the dispatcher enters a function. `None` for a fallback.
fn entry(lab: &mut Lab<'_>, run: &Run, function: CallId) -> Option<(ProgramId, BlockId)> {
    let table = &lab.harness.calls;
    let selector = u32::from_be_bytes(table.function(function).selector?);
    let call = Transaction {
        at: lab.subject.route(function),
        ..Transaction::with_nothing(function, run.last().transaction.sender, table)
    };
    let probe = lab.runner.run(&Scenario::new(run.end().clone().into(), vec![call]))?;
    let matched = probe
        .branches
        .iter()
        .rfind(|branch| !branch.in_source && branch.left == selector && branch.right == selector)?;
    let dispatcher = (matched.program, lab.harness.programs.get(matched.program).block_of(matched.pc)?);
    let blocks = lab.runner.executor.observation().blocks.iter().map(|block| (block.program, block.block));
    blocks.skip_while(|block| *block != dispatcher).nth(1)
}
