//! `frozen-ether`: a contract accepts ether but can never send it (SWC-132). The deposit is observed, and the lookahead
//! analysis proves that no reachable code sends ether.

use super::{
    execution::Execution,
    interface::{Needs, Oracle, Trial},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
    weight::Weight,
};
use crate::witness::{Cause, Evidence, Grounds, Place, Replay, Violation};
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{Instruction, Program, ProgramId, Programs, Stage, disassemble},
    evm::{CallTarget, Status},
};
use bellwether_source::{
    compile::{Build, ContractId, ContractKind, Span},
    project::Level,
};
use bellwether_syntax::Syntax;
use bellwether_world::{input::CallTable, world::is_deployer};
use revm::bytecode::opcode;
use std::sync::Arc;

const META: OracleMeta = oracle_meta!("frozen-ether", "Locked ether");

#[derive(Debug)]
pub(super) struct FrozenEther;

impl Oracle for FrozenEther {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { never_pays: true, fix: Some("Add a way to withdraw ether, or remove `payable`."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        Needs { every_transaction: true, ..Needs::default() }
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        calls.calls().iter().any(|call| calls.function(*call).is_payable())
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let call = execution.call;
        // A deposit by the deployer may be intended.
        let is_paid =
            !call.value.is_zero() && matches!(call.target, CallTarget::Account(..)) && !is_deployer(call.sender);
        if !is_paid || execution.outcome.status != Status::Success {
            return;
        }
        let Some(visit) = execution.observation().blocks.first() else { return };
        let (build, program) = (execution.build, execution.programs.get(visit.program));
        let place = violations.places.frozen.entry(visit.program).or_insert_with(|| {
            let is_frozen = is_own(build, program) && !may_send(execution.programs, visit.program);
            is_frozen.then(|| header(build, program.contract))
        });
        if let Some(place) = *place {
            violations.add(place, Cause::Other("ether is frozen"));
        }
    }

    fn weigh(&self, _: &Violation, _: &mut Trial<'_>) -> Option<Weight> {
        let because = "Anyone can deposit ether, but no reachable code can send it: there is no call or creation \
                       with value, no `delegatecall` and no `selfdestruct`.";
        Some(Weight::at_most(Level::Information, Grounds::Always(because)))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        let CallTarget::Account(paid, _) = replay.call.target else { return Err("nobody is paid any more") };
        let code = replay.after.code(paid);
        if has_unreached_senders(&replay.harness.programs, &code) {
            return Err(
                "a test sees only that its code has instructions which send ether, and not that no call reaches them",
            );
        }
        Ok(Evidence::Freezes(sending_instructions(&code)))
    }
}

/// Whether a call of a program may send ether.
fn may_send(programs: &Arc<Programs>, program: ProgramId) -> bool {
    programs.may_send_ether(program, |program| Lookahead::new(programs.clone(), []).may_send_ether(*program))
}

/// Whether deployed code has instructions that could send ether, but that no call reaches.
fn has_unreached_senders(programs: &Arc<Programs>, code: &[u8]) -> bool {
    let mut lookahead = Lookahead::new(programs.clone(), []);
    programs.recognise(code, Stage::Runtime).into_iter().any(|id| {
        let program = programs.get(id);
        let mut senders = program.instructions[..program.mapped_instructions()].iter().filter(|it| may_be_sender(it));
        senders.any(|sender| program.block_of(sender.pc).is_some_and(|block| !lookahead.is_reachable(id, block)))
    })
}

/// Counts the instructions that may send ether, from the bytecode alone. The metadata is skipped: the last two bytes
/// give its length.
fn sending_instructions(code: &[u8]) -> usize {
    let metadata = code.last_chunk::<2>().map_or(0, |length| usize::from(u16::from_be_bytes(*length)) + 2);
    let end = code.len().checked_sub(metadata).unwrap_or(code.len());
    disassemble(code).iter().filter(|instruction| (instruction.pc as usize) < end && may_be_sender(instruction)).count()
}

/// Whether an instruction may send ether, or lets other code do so.
fn may_be_sender(instruction: &Instruction) -> bool {
    matches!(
        instruction.opcode,
        opcode::CALL
            | opcode::CALLCODE
            | opcode::DELEGATECALL
            | opcode::SELFDESTRUCT
            | opcode::CREATE
            | opcode::CREATE2
    )
}

/// Whether a program is the runtime code of one of the project's own contracts.
fn is_own(build: &Build, program: &Program) -> bool {
    let contract = build.contract(program.contract);
    program.stage == Stage::Runtime
        && contract.kind == ContractKind::Contract
        && !build.source(contract.source).foreign
        && !contract.runtime.code.is_empty()
}

/// A contract's definition up to its body.
fn header(build: &Build, id: ContractId) -> Place {
    let contract = build.contract(id);
    let last_base = match build.semantics().definition_of(contract).syntax() {
        Syntax::Contract(header) => header.base_specifiers().iter().next_back().and_then(|base| base.span()),
        _ => return Place::of(build, contract.source, contract.span),
    };
    Place::of(build, contract.source, Span::new(contract.span.start, last_base.unwrap_or(build.name_span(id)).end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sending_instructions_exclude_the_metadata() {
        for (code, expected) in [
            (&[][..], 0),
            (&[opcode::CALL], 1),
            (&[opcode::PUSH1, opcode::CALL, opcode::STOP, opcode::CALL, 0, 0], 1),
            (&[opcode::SELFDESTRUCT, opcode::CREATE, opcode::CALL, opcode::CREATE2, 0, 2], 2),
            // No metadata is that long.
            (&[opcode::DELEGATECALL, opcode::CALLCODE, 0xff, 0xfe], 3),
        ] {
            assert_eq!(sending_instructions(code), expected, "{code:02x?}");
        }
    }
}
