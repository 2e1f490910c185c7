//! `arbitrary-jump`: a caller redirects a function pointer to a destination that the compiler never intended (SWC-127).
//! Triage checks that every user can do it, and that other arguments change the destination.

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
    judge::{
        attacker::{self, StrangerPower, Strangers},
        jump,
    },
    witness::{Evidence, Grounds, Replay, Violation},
};
use bellwether_evm::{
    code::Programs,
    evm::{FailureKind, Instruments},
};
use bellwether_source::{
    compile::{Build, SourceId},
    project::Level,
};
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
        let semantics = build.semantics();
        let mut sources = (0..build.sources.len() as u32).map(SourceId);
        if sources.any(|source| semantics.may_have_function_pointers(source)) { self.needs() } else { Needs::default() }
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

    fn weigh(&self, violation: &Violation, trial: &mut Trial<'_>) -> Option<Weight> {
        let Strangers { power, attack } = attacker::unprivileged_operation(trial, violation);
        if power == StrangerPower::None {
            return None;
        }
        if jump::follows_caller(trial, violation) && !jump::follows_deployer(trial, &attack, violation) {
            let because = "Any unprivileged account can make the call, and its input controls the jump destination.";
            return Some(Weight::always(because));
        }
        // A privileged account may have overwritten the pointer.
        let is_by_users = attack.iter().all(|transaction| !is_deployer(transaction.sender));
        let because = "Any unprivileged account can make the contract jump through an overwritten function \
                       pointer.";
        is_by_users.then(|| Weight::at_most(Level::Warning, Grounds::Always(because)).shown_by(attack))
    }

    fn evidence(&self, _: &Violation, replay: &Replay<'_>) -> Result<Evidence, &'static str> {
        replay.operation(|kind| matches!(kind, FailureKind::WildJump { .. }))
    }
}
