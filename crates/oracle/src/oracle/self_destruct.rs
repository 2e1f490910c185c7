//! `self-destruct`: anyone can destroy the contract (SWC-106). Triage checks that every user can. If they also choose
//! the beneficiary, it is theft.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
};
use crate::{
    attack::Lab,
    judge::{
        Judgement,
        attacker::{self, StrangerPower, Strangers},
    },
    proof::{Checked::Violated, Grounds, Reason, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments};

const META: OracleMeta = oracle_meta!("self-destruct", "Unprotected selfdestruct");

#[derive(Debug)]
pub(super) struct SelfDestruct;

impl Oracle for SelfDestruct {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            is_unauthorised: true,
            fix: Some("Restrict the function, or remove `selfdestruct`."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { destructions: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        let is_sought = |kind| matches!(kind, FailureKind::Destroy { .. });
        call_sites::report_unprivileged(execution, violations, is_sought, "contract can be destroyed by anyone");
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let Strangers { power, attack } = attacker::unprivileged_operation(lab, violation);
        let because = match power {
            StrangerPower::None => return None,
            StrangerPower::Reach => {
                if attacker::needs_release(lab, &attack, violation) {
                    lab.assume(Reason::PrivilegedAccount.as_in("a privileged call must allow it first"));
                }
                "Any unprivileged account can do this, but cannot choose the recipient of the ether."
            }
            StrangerPower::Choose => "Any unprivileged account can do this and choose the recipient of the ether.",
        };
        Some(Violated(lab.conclude(Grounds::Always(because)).shown_by(attack)))
    }
}
