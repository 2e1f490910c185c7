//! `self-destruct`: anyone can destroy the contract (SWC-106). Triage checks that every user can. If they also choose
//! the beneficiary, it is theft.

use super::{
    call_sites,
    execution::Execution,
    interface::{Needs, Oracle, Trial},
    meta::{OracleMeta, oracle_meta},
    traits::Traits,
    violations::Violations,
    weight::Weight,
};
use crate::{
    judge::attacker::{self, StrangerPower, Strangers},
    witness::{Evidence, Grounds, Replay, Violation},
};
use bellwether_evm::evm::{FailureKind, Instruments};
use bellwether_source::project::Level;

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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let Strangers { power, attack } = attacker::unprivileged_operation(trial, violation);
        let weight = match power {
            StrangerPower::None => return None,
            StrangerPower::Reach => {
                if attacker::needs_release(trial, &attack, violation) {
                    trial.lower(Level::Information, "a privileged call must allow it first");
                }
                let because = "Any unprivileged account can do this, but cannot choose the recipient of the ether.";
                Weight::at_most(Level::Warning, Grounds::Always(because))
            }
            StrangerPower::Choose => {
                Weight::always("Any unprivileged account can do this and choose the recipient of the ether.")
            }
        };
        Some(weight.shown_by(attack))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        replay.operation(|kind| matches!(kind, FailureKind::Destroy { .. }))
    }
}
