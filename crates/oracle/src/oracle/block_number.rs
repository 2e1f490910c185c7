//! `block-number`: a payout's recipient depends on the block's number or randomness, which can be predicted or chosen
//! (SWC-120). Triage reruns the call in other blocks, where the recipient must alternate. A deadline changes it only
//! once, and is not reported.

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

const META: OracleMeta = oracle_meta!("block-number", "Block dependence");

/// The block fields and messages of this oracle.
const VALUES: BlockPayment = BlockPayment {
    mover: Mover::Blocks,
    pays_ether: "the block decides who is paid here",
    pays_tokens: "the block decides who gets tokens here",
};

#[derive(Debug)]
pub(super) struct BlockNumber;

impl Oracle for BlockNumber {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            fix: Some("Do not decide a payout by block values. Use a commit-reveal scheme or a source of randomness."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        BlockPayment::needs()
    }

    fn applies_to(&self, calls: &CallTable) -> bool {
        calls.block_reads.number || calls.block_reads.prevrandao
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        VALUES.report_violations(execution, violations);
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        VALUES.prove(violation, lab)
    }
}
