//! The state-changing functions of a contract whose every call reverted. The code behind the revert is untested, so the contract gets
//! no check mark.

use crate::{
    code::Stage,
    compile::SourceRange,
    fuzz::session::{Session, call_records::MANY_CALLS, worlds::Worlds},
    harness::HarnessKind,
    input::{CallId, Function, FunctionKind, SetupStep},
    world::is_called_initializer,
};
use std::{fmt, sync::PoisonError};

/// A state-changing function whose every call reverted, in all worlds of its contract.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NeverSucceeded {
    /// Its name.
    pub function: String,
    /// How the call that got furthest ended: `revert "paused"`.
    pub revert: String,
}

impl NeverSucceeded {
    /// What the user can do about it.
    pub const REMEDY: &str = "set up the state it needs in a test's `setUp()` or in `[world]` of bellwether.toml";
}

impl fmt::Display for NeverSucceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` never succeeded ({})", self.function, self.revert)
    }
}

impl Worlds<'_> {
    /// The main functions that never succeeded. `passed_elsewhere` tells whether a test or another contract got further into one.
    pub(super) fn never_succeeded(&self, passed_elsewhere: impl Fn(&SourceRange) -> bool) -> Vec<NeverSucceeded> {
        let harness = &self.first().harness;
        let of = |function: &Function| {
            let reverts = self.sessions().iter().map(|session| session.reverts_of(&function.signature));
            let reverts: Vec<(u64, Option<String>)> = reverts.collect::<Option<_>>()?;
            let is_sure = reverts.iter().map(|(calls, _)| calls).sum::<u64>() >= MANY_CALLS
                && !harness.definition(CallId::main(function.id)).is_some_and(|it| passed_elsewhere(&it));
            let revert = reverts.into_iter().find_map(|(_, revert)| revert).filter(|_| is_sure)?;
            Some(NeverSucceeded { function: function.name.clone(), revert })
        };
        let functions = harness.interface().functions.iter().filter(|_| harness.kind() != HarnessKind::Test);
        let mut found: Vec<_> = functions.filter(|function| is_main(function)).filter_map(of).collect();
        // Overloads.
        found.dedup();
        found
    }
}

impl Session {
    /// The number of calls of a function of the main instance, and their revert; `None` if one succeeded, also in the setup or inside another call.
    fn reverts_of(&self, signature: &str) -> Option<(u64, Option<String>)> {
        let function = self.harness.interface().by_signature(signature)?;
        let (call, program) =
            (CallId::main(function.id), self.harness.programs.id(self.harness.contract, Stage::Runtime));
        let succeeded = self.shared.succeeded_functions.lock().unwrap_or_else(PoisonError::into_inner);
        let is_reached_inside = function.selector.is_some_and(|selector| succeeded.contains(&(program, selector)));
        drop(succeeded);
        if is_reached_inside
            || self.harness.setup.steps().iter().any(|step| matches!(step, SetupStep::Call(it) if it.call == call))
        {
            return None;
        }
        let records = self.shared.call_records.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(record) = records.0.get(&call) else { return Some((0, None)) };
        (record.succeeded == 0).then(|| (record.calls, record.furthest.as_ref().map(|(_, outcome)| self.told(outcome))))
    }
}

/// Whether a function is expected to succeed in a working world. An initializer has run already, and the fuzzer cannot sign.
fn is_main(function: &Function) -> bool {
    let takes =
        |name: &str| function.inputs.iter().any(|input| input.name.trim_matches('_').eq_ignore_ascii_case(name));
    let is_signed = takes("signature") || takes("sig") || (takes("r") && takes("s"));
    function.kind == FunctionKind::Function
        && function.can_change_state()
        && !is_signed
        && !is_called_initializer(&function.name)
}
