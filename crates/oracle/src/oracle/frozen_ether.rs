//! `frozen-ether`: a contract accepts ether but can never send it (SWC-132). The deposit is observed, and the lookahead
//! analysis proves that no reachable code sends ether.

use super::{
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Cause, Checked::Violated, Grounds, Place, Proof, Violation},
};
use bellwether_analysis::lookahead::Lookahead;
use bellwether_evm::{
    code::{Program, ProgramId, Programs, Stage},
    evm::{CallTarget, Status},
};
use bellwether_source::compile::{Build, ContractId, ContractKind, Span};
use bellwether_syntax::Syntax;
use bellwether_world::{input::CallTable, world::is_deployer};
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

    fn prove(&self, _: &Violation, _: &mut Lab<'_>) -> Option<Judgement> {
        Some(Violated(Proof::of(Grounds::LockedEther)))
    }
}

/// Whether a call of a program may send ether.
fn may_send(programs: &Arc<Programs>, program: ProgramId) -> bool {
    programs.may_send_ether(program, |program| Lookahead::new(programs.clone(), []).may_send_ether(*program))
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
