//! Writes a call so that it ends as the test requires.

use crate::{
    model::{Check, Claim, ExpectedEnd, Statement, TestStep, Try, simple},
    print::is_not_panic,
};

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
    /// It may revert: it does so in the finding, or a fix may reject it.
    MayRevert,
    /// It shows the bug.
    Checked(&'a Check),
}

impl Form {
    /// Adds the call to a step.
    pub(super) fn write(self, role: Role<'_>, step: &mut TestStep) {
        match (self, role) {
            (form, Role::Checked(check)) => form.write_checked(check, step),
            (Self::Typed(call), Role::MayRevert) => step.act.push(attempt(call, Try::default())),
            (Self::Typed(call) | Self::Internal(call), _) => step.act.push(Statement::Simple(call)),
            (Self::LowLevel(call), Role::MayRevert) => step.act.push(simple!("(ok,) = {call}")),
            (Self::LowLevel(call), Role::Prepares) => step.act.extend([simple!("(ok,) = {call}"), prepared()]),
        }
    }

    fn write_checked(self, check: &Check, step: &mut TestStep) {
        step.prepare.extend(check.before.iter().cloned());
        step.then.clone_from(&check.after);
        let (first, again) = match self {
            Self::Internal(call) => (vec![Statement::Simple(call)], None),
            Self::Typed(call) => {
                (typed(call.clone(), &check.ending, &mut step.then), Some(attempt(call, Try::default())))
            }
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

fn attempt(call: String, rest: Try) -> Statement {
    Statement::Try(Box::new(Try { call, ..rest }))
}

/// A typed call. It takes the assertions that apply only after a success.
fn typed(call: String, ending: &ExpectedEnd, assertions: &mut Vec<Statement>) -> Vec<Statement> {
    let fix = Try { may_be_fix: true, ..Try::default() };
    match ending {
        ExpectedEnd::Succeeds(None) => vec![Statement::Simple(call)],
        ExpectedEnd::Succeeds(Some(ty)) => vec![simple!("{ty} result = {call}")],
        ExpectedEnd::Reverts(None) => {
            let comment = Statement::comment("Any error will do: the fix is not written yet.");
            vec![comment, simple!("vm.expectRevert()"), Statement::Simple(call)]
        }
        ExpectedEnd::Reverts(Some(error)) => {
            vec![simple!("vm.expectRevert({})", error.argument), Statement::Simple(call)]
        }
        ExpectedEnd::NoPanic(code) => vec![attempt(call, Try { rejected_panic: Some(*code), ..fix })],
        ExpectedEnd::Any | ExpectedEnd::Captured { .. } => vec![attempt(call, fix)],
        ExpectedEnd::IfSucceeds(ty) => {
            let returns = ty.as_ref().map(|ty| format!("{ty} result"));
            vec![attempt(call, Try { returns, body: std::mem::take(assertions), ..fix })]
        }
    }
}

fn low_level(call: &str, ending: &ExpectedEnd) -> Vec<Statement> {
    let (success, both) =
        (simple!("(bool success,) = {call}"), simple!("(bool success, bytes memory output) = {call}"));
    let decoded = |ty: &str| simple!("{ty} result = abi.decode(output, ({}))", ty.trim_end_matches(" memory"));
    let fails = Statement::Assert(Claim::False("success".into()));
    let (succeeds, leaves) = (Statement::Assert(Claim::True("success".into())), simple!("if (!success) return"));
    match ending {
        ExpectedEnd::Succeeds(None) => vec![success, succeeds],
        ExpectedEnd::Succeeds(Some(ty)) => vec![both, succeeds, decoded(ty)],
        ExpectedEnd::Reverts(None) => vec![success, fails],
        ExpectedEnd::Reverts(Some(error)) => {
            vec![both, fails, Statement::Assert(Claim::SameBytes("output".into(), error.data.clone()))]
        }
        ExpectedEnd::NoPanic(code) => {
            vec![both, simple!("if (success) return"), Statement::Assert(is_not_panic("output", *code))]
        }
        ExpectedEnd::Any => vec![simple!("(ok,) = {call}")],
        ExpectedEnd::IfSucceeds(None) => vec![success, leaves],
        ExpectedEnd::IfSucceeds(Some(ty)) => vec![both, leaves, decoded(ty)],
        ExpectedEnd::Captured { output: false, .. } => vec![success],
        ExpectedEnd::Captured { success: false, .. } => vec![simple!("(, bytes memory output) = {call}")],
        ExpectedEnd::Captured { .. } => vec![both],
    }
}
