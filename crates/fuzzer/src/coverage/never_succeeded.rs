//! State-changing functions that reverted on every fuzzed call. The code after the revert is untested, so the contract
//! gets no check mark. A function that is disabled on purpose has no such code.

use crate::session::{
    Session,
    call_records::{FailedCall, MANY_CALLS},
    successes::Successes,
    worlds::Worlds,
};
use alloy_primitives::U256;
use bellwether_evm::{code::Stage, evm::selectors::PANIC};
use bellwether_finding::RevertCause;
use bellwether_oracle::proof::Skip;
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Function, FunctionKind, SetupStep},
};
use std::{cmp::Reverse, fmt, sync::Arc};

/// The transactions of a contract within which its owner is likely to have tried each function. Heuristic.
const FIRST_TRANSACTIONS: u64 = 1_000;

/// A state-changing function whose every call reverted, in all worlds of its contract.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NeverSucceeded {
    /// The function's name.
    pub function: String,
    /// How the call that got furthest ended: `revert "paused"`.
    pub revert: String,
    /// The world of that call, unless the contract has only its inferred one.
    world: Option<String>,
    /// Whether that call failed a check of its sender.
    lacks_role: bool,
    /// Whether it failed an `assert`, which has a finding of its own.
    fails_assertion: bool,
}

impl NeverSucceeded {
    /// The suggested fix.
    pub const REMEDY: &str = "set up the state it needs in a test's `setUp()` or in `[world]` of bellwether.toml";
    const ROLE_REMEDY: &str = "only an account with a role can call it; grant that role in a test's `setUp()` or in `[world]` of bellwether.toml";
    const ASSERTION_REMEDY: &str = "fix the failing assertion first";

    /// The fix for all of these functions.
    pub fn remedy<'a>(functions: impl IntoIterator<Item = &'a Self>) -> &'static str {
        let mut remedies = functions.into_iter().map(|function| match function {
            Self { fails_assertion: true, .. } => Self::ASSERTION_REMEDY,
            Self { lacks_role: true, .. } => Self::ROLE_REMEDY,
            _ => Self::REMEDY,
        });
        remedies.next().filter(|first| remedies.all(|other| other == *first)).unwrap_or(Self::REMEDY)
    }

    /// A check that these functions keep from running.
    pub(crate) fn skip<'a>(
        label: &str,
        reason: impl Into<String>,
        functions: impl IntoIterator<Item = &'a Self>,
    ) -> Skip {
        let remedy = Self::remedy(functions);
        Skip { needs_setup: remedy != Self::ASSERTION_REMEDY, ..Skip::new(label, reason, remedy) }
    }
}

impl fmt::Display for NeverSucceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let world = self.world.as_ref().map(|world| format!(" in {world}")).unwrap_or_default();
        write!(f, "`{}` never succeeded ({}{world})", self.function, self.revert)
    }
}

/// The call that got furthest in a function that has never succeeded.
#[derive(Debug, Clone)]
pub struct FurthestCall {
    pub function: String,
    pub harness: Arc<Harness>,
    pub definition: Option<SourceRange>,
    call: Arc<FailedCall>,
}

impl FurthestCall {
    /// Why it reverts. The first use replays it.
    pub fn cause(&self) -> &RevertCause {
        self.call.cause.get_or_init(|| RevertCause::of(&self.harness, &self.call.sequence))
    }

    /// The cause, if it has been asked for.
    pub fn known_cause(&self) -> Option<&RevertCause> {
        self.call.cause.get()
    }

    /// Whether it reverts with a message or a custom error, as a guard does.
    pub fn has_reason(&self) -> bool {
        let output = &self.call.outcome.output;
        !output.is_empty() && !output.starts_with(&PANIC)
    }
}

/// The state-changing functions without a successful call.
#[derive(Default)]
pub(super) struct Unsucceeded {
    /// Those that have reverted many times.
    pub(super) never: Vec<NeverSucceeded>,
    pub(super) furthest_calls: Vec<FurthestCall>,
    /// The names of those with too few calls to decide.
    pub(super) untried: Vec<String>,
}

impl Worlds<'_> {
    /// `successes` covers all sessions.
    pub(super) fn unsucceeded(&self, successes: &Successes) -> Unsucceeded {
        let harness = &self.first().harness;
        let program = harness.programs.id(harness.contract, Stage::Runtime);
        let semantics = harness.build.semantics();
        let is_open = |function: &&Function| {
            let call = CallId::main(function.id);
            // A function that `setUp()` calls is part of the world, as an initializer is.
            let has_returned = |selector| {
                [&successes.own, &successes.in_set_up].iter().any(|ran| ran.selectors.contains(&(program, selector)))
            };
            function.kind == FunctionKind::Function
                && function.can_change_state()
                && harness.calls.property(call).is_none()
                && (harness.kind() == HarnessKind::Contract || harness.calls.calls().contains(&call))
                && !function.selector.is_some_and(has_returned)
                && !harness.definition(call).is_some_and(|definition| semantics.is_disabled(definition))
        };
        let mut found = Unsucceeded::default();
        let has_had_turn = self.executions() >= FIRST_TRANSACTIONS;
        let functions = harness.interface().functions.iter().filter(|_| harness.kind() != HarnessKind::Test);
        for function in functions.filter(is_open) {
            let reverts = self.sessions().iter().map(|session| reverts_of(session, &function.signature));
            let Some(reverts) = reverts.collect::<Option<Vec<_>>>() else { continue };
            let is_sure = reverts.iter().map(|(calls, _)| calls).sum::<u64>() >= MANY_CALLS;
            let calls = self.sessions().iter().zip(reverts).filter_map(|(session, (_, call))| Some((session, call?)));
            let furthest =
                calls.min_by_key(|(session, call)| (session.harness.observed_in().is_none(), Reverse(call.blocks)));
            // More calls cannot get an account a role.
            let Some((session, call)) = furthest.filter(|(_, call)| is_sure || call.lacks_role && has_had_turn) else {
                found.untried.push(function.name.clone());
                continue;
            };
            let harness = session.harness.clone();
            let definition = call.sequence.transactions.last().and_then(|last| harness.definition(last.call));
            found.never.push(NeverSucceeded {
                function: function.name.clone(),
                revert: session.describe_outcome(&call.outcome),
                world: match harness.observed_in() {
                    Some(suite) => Some(Harness::describe_observed(suite)),
                    None => (self.sessions().len() > 1).then(|| "the inferred world".to_owned()),
                },
                lacks_role: call.lacks_role,
                fails_assertion: call.outcome.output.strip_prefix(&PANIC[..])
                    == Some(&U256::ONE.to_be_bytes::<32>()[..]),
            });
            found.furthest_calls.push(FurthestCall { function: function.name.clone(), harness, definition, call });
        }
        // Overloads.
        found.never.dedup();
        found.untried.dedup();
        found
    }
}

/// The call count and furthest revert of a function of the main instance. `None` if any call succeeded, including
/// in the setup.
fn reverts_of(session: &Session, signature: &str) -> Option<(u64, Option<Arc<FailedCall>>)> {
    let call = CallId::main(session.harness.interface().by_signature(signature)?.id);
    if session.harness.setup.steps().iter().any(|step| matches!(step, SetupStep::Call(it) if it.call == call)) {
        return None;
    }
    let records = session.call_records();
    let Some(record) = records.0.get(&call) else { return Some((0, None)) };
    (record.succeeded == 0).then(|| (record.calls, record.furthest.clone()))
}
