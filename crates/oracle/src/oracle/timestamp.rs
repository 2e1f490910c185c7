//! `timestamp`: a payout's recipient depends on `block.timestamp`, which the proposer chooses (SWC-116). Triage reruns
//! the call in other blocks, where the recipient must alternate. A deadline changes it only once, and is not reported.

use super::{
    block_payment::BlockPayment,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::Judgement,
    proof::{Mover, Violation},
};
use bellwether_world::input::CallTable;

const META: OracleMeta = oracle_meta!("timestamp", "Timestamp dependence");

/// The block field and messages of this oracle.
const TIME: BlockPayment = BlockPayment {
    mover: Mover::Seconds,
    pays_ether: "the time of the block decides who is paid here",
    pays_tokens: "the time of the block decides who gets tokens here",
};

#[derive(Debug)]
pub(super) struct Timestamp;

impl Oracle for Timestamp {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits { fix: Some("Do not decide a payout by small differences in `block.timestamp`."), ..Traits::default() }
    }

    fn needs(&self) -> Needs {
        BlockPayment::needs()
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        calls.block_reads.timestamp
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        TIME.report_violations(execution, violations);
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        TIME.prove(violation, lab)
    }
}
