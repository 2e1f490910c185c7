//! Writes a call so that it ends as the test requires.

use crate::model::{Check, Claim, ExpectedEnd, Statement, TestStep, simple};

/// The syntax of a call.
pub(super) enum Form {
    /// An external call or a `new`, which reverts with its callee.
    Typed(String),
    /// An expression that returns the success and the output.
    LowLevel(String),
    /// A call of an inherited function.
    Internal(String),
}

/// What a call is for.
#[derive(Clone, Copy)]
pub(crate) enum Role<'a> {
    /// It has to succeed.
    Prepares,
    /// It reverts in the finding.
    Reverts,
    /// It shows the bug.
    Checked(&'a Check),
}

impl Form {
    /// Adds the call to a step.
    pub(super) fn write(self, role: Role<'_>, step: &mut TestStep) {
        match (self, role) {
            (form, Role::Checked(check)) => form.write_checked(check, step),
            (Self::Typed(call), Role::Reverts) => step.act.extend(typed(call, &ExpectedEnd::Reverts(None))),
            (Self::Typed(call) | Self::Internal(call), _) => step.act.push(Statement::Simple(call)),
            (Self::LowLevel(call), Role::Reverts) => step.act.push(simple!("(ok,) = {call}")),
            (Self::LowLevel(call), Role::Prepares) => step.act.extend([simple!("(ok,) = {call}"), prepared()]),
        }
    }

    fn write_checked(self, check: &Check, step: &mut TestStep) {
        step.prepare.extend(check.before.iter().cloned());
        step.then.extend((!check.after.is_empty()).then_some(Statement::Blank));
        step.then.extend(check.after.iter().cloned());
        let (first, again) = match self {
            Self::Internal(call) => (vec![Statement::Simple(call)], None),
            Self::Typed(call) => (typed(call.clone(), &check.ending), Some(Statement::Simple(call))),
            Self::LowLevel(call) => {
                let results = match check.ending {
                    ExpectedEnd::Captured { success: true, output: true } => "(success, output)",
                    ExpectedEnd::Captured { output: true, .. } => "(, output)",
                    _ => "(ok,)",
                };
                (low_level(&call, &check.ending), Some(simple!("{results} = {call}")))
            }
        };
        step.act.extend(first);
        if let Some(between) = &check.again {
            step.act.extend(between.iter().cloned().chain(again));
            step.has_several_calls = true;
        }
    }
}

/// Requires that a low-level call has succeeded.
pub(super) fn prepared() -> Statement {
    simple!("require(ok, \"a preparing call reverted\")")
}

fn typed(call: String, ending: &ExpectedEnd) -> Vec<Statement> {
    match ending {
        ExpectedEnd::Succeeds(Some(ty)) => vec![simple!("{ty} result = {call}")],
        ExpectedEnd::Succeeds(None) | ExpectedEnd::Captured { .. } => vec![Statement::Simple(call)],
        ExpectedEnd::Reverts(error) => {
            let argument = error.as_ref().map_or("", |error| &error.argument);
            vec![simple!("vm.expectRevert({argument})"), Statement::Simple(call)]
        }
    }
}

fn low_level(call: &str, ending: &ExpectedEnd) -> Vec<Statement> {
    let (success, both) =
        (simple!("(bool success,) = {call}"), simple!("(bool success, bytes memory output) = {call}"));
    let decoded = |ty: &str| simple!("{ty} result = abi.decode(output, ({}))", ty.trim_end_matches(" memory"));
    let [fails, succeeds] = [Claim::False, Claim::True].map(|claim| Statement::Assert(claim("success".into())));
    match ending {
        ExpectedEnd::Succeeds(None) => vec![success, succeeds],
        ExpectedEnd::Succeeds(Some(ty)) => vec![both, succeeds, decoded(ty)],
        ExpectedEnd::Reverts(None) => vec![success, fails],
        ExpectedEnd::Reverts(Some(error)) => {
            vec![both, fails, Statement::Assert(Claim::SameBytes("output".into(), error.data.clone()))]
        }
        ExpectedEnd::Captured { output: false, .. } => vec![success],
        ExpectedEnd::Captured { success: false, .. } => vec![simple!("(, bytes memory output) = {call}")],
        ExpectedEnd::Captured { .. } => vec![both],
    }
}
