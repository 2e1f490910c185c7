//! `arbitrary-jump`: a caller redirects a function pointer to a destination that the compiler never intended (SWC-127).
//! Triage checks that every user can do it, and that other arguments change the destination.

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
        jump,
    },
    proof::{Checked::Violated, Grounds, Violation},
};
use bellwether_evm::{
    code::Programs,
    evm::{FailureKind, Instruments},
};
use bellwether_source::compile::Build;
use bellwether_world::world::is_deployer;

const META: OracleMeta = oracle_meta!("arbitrary-jump", "Arbitrary jump");

#[derive(Debug)]
pub(super) struct ArbitraryJump;

impl Oracle for ArbitraryJump {
    fn meta(&self) -> &'static OracleMeta {
        &META
    }

    fn traits(&self) -> Traits {
        Traits {
            is_unauthorised: true,
            fix: Some("Do not let the caller choose the value of a function pointer."),
            ..Traits::default()
        }
    }

    fn needs(&self) -> Needs {
        Needs { instruments: Instruments { jumps: true, ..Instruments::default() }, ..Needs::default() }
    }

    fn needs_on(&self, build: &Build, _: &Programs) -> Needs {
        if build.sources.iter().all(|source| source.semantics.lacks_function_pointers) {
            Needs::default()
        } else {
            self.needs()
        }
    }

    fn after_transaction(&self, execution: &Execution<'_>, violations: &mut Violations<'_>) {
        // With old compilers, an uninitialised pointer jumps to 0, which no caller chose. Only the first wild jump
        // counts, since it may cause the later ones.
        let mut jumps = 0;
        let is_sought = |kind| match kind {
            FailureKind::WildJump { to } => {
                jumps += 1;
                jumps == 1 && !to.is_zero()
            }
            _ => false,
        };
        call_sites::report_unprivileged(execution, violations, is_sought, "call can go on anywhere in the code");
    }

    fn prove(&self, violation: &Violation, lab: &mut Lab<'_>) -> Option<Judgement> {
        let Strangers { power, attack } = attacker::unprivileged_operation(lab, violation);
        if power == StrangerPower::None {
            return None;
        }
        if jump::follows_caller(lab, violation) && !jump::follows_deployer(lab, &attack, violation) {
            let because = "Any unprivileged account can make the call, and its input controls the jump destination.";
            return Some(Violated(lab.conclude(Grounds::Always(because))));
        }
        // A privileged account may have overwritten the pointer.
        let is_by_users = attack.iter().all(|transaction| !is_deployer(transaction.sender));
        let because = "Any unprivileged account can make the contract jump through an overwritten function \
                       pointer.";
        let proof = lab.conclude(Grounds::Always(because));
        is_by_users.then(|| Violated(proof.shown_by(attack)))
    }
}
