//! Diagnostics that are not findings: properties that are never called or are vacuous, calls that always revert, and
//! the maxima of optimization properties. A property without a remark or a finding was checked, and held.

use super::{call_records::MANY_CALLS, model::Session};
use bellwether_finding::tell;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, InstanceId, PropertyKind},
};
use std::path::PathBuf;

/// Getters without which the rules of the token standards cannot be checked.
const TOKEN_GETTERS: [&str; 4] = ["balanceOf(address)", "allowance(address,address)", "totalAssets()", "totalSupply()"];

/// A diagnostic on a source line that is not a finding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    /// The file, absolute.
    pub path: PathBuf,
    /// The source's name, relative to the root.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
    /// A sentence.
    pub message: String,
}

/// The session's remarks, by file and line.
pub fn remarks(session: &Session) -> Vec<Remark> {
    let harness = &session.harness;
    let records = session.call_records().clone();
    let rules = harness.calls.rules();
    let mut remarks: Vec<Remark> = Vec::new();
    let mut add_remark = |call: CallId, message: String| {
        if let Some((source, span)) = harness.definition(call) {
            let source = harness.build.source(source);
            let line = source.lines.line(span.start);
            remarks.push(Remark { path: source.path.clone(), file: source.name.clone(), line, message });
        }
    };
    for function in &harness.calls.main().interface.functions {
        if let Some(mistake) = PropertyKind::mistake(function)
            .filter(|_| !harness.is_in_assertion_mode() && harness.calls.property(CallId::main(function.id)).is_none())
        {
            add_remark(CallId::main(function.id), format!("`{}` is never called: {mistake}", function.name));
        }
    }
    let is_test = harness.kind() == HarnessKind::Test;
    for property in rules.properties.iter().filter(|_| is_test) {
        let function = harness.calls.function(property.call);
        if property.kind.holds_without_revert() && !function.outputs.is_empty() {
            let name = &function.name;
            add_remark(
                property.call,
                format!("the value that `{name}` returns is not checked, only whether it reverts: assert the value"),
            );
        }
    }
    for (call, record) in &records.0 {
        let name = called(harness, *call);
        let kind = harness.calls.property(*call);
        if let Some((best, sequence)) = &record.best {
            add_remark(
                *call,
                format!("the largest value of `{name}` so far is {best}: {}", tell(harness, sequence).calls(", ")),
            );
        } else if kind == Some(PropertyKind::FuzzTest) && record.calls >= MANY_CALLS && record.given_up == record.calls
        {
            add_remark(*call, format!("`{name}` was never run to its end: `vm.assume` rejected each of its calls"));
        } else if let Some(why) = &record.unsupported
            && kind.is_some()
            && record.succeeded == 0
        {
            add_remark(*call, format!("`{name}` cannot be run: {why}"));
        } else if record.fails_with_isolation && record.violations.is_empty() {
            add_remark(
                *call,
                format!(
                    "`{name}` passes without isolation, but fails with it, which is forge's default since 1.8; set `isolate` in foundry.toml"
                ),
            );
        } else if call.target == InstanceId::MAIN
            && harness.kind() == HarnessKind::Contract
            && TOKEN_GETTERS.contains(&harness.calls.function(*call).signature.as_str())
            && let Some(reverted) = record.always_reverted(MANY_CALLS)
        {
            let revert_reason = session.describe_outcome(reverted);
            add_remark(
                *call,
                format!(
                    "every call of `{name}` ended with {revert_reason}, so the token checks that read it did not run; set up its dependencies under `[world]`"
                ),
            );
        } else if kind.is_none()
            && (is_test || !rules.properties.is_empty())
            && let Some(reverted) = record.always_reverted(MANY_CALLS)
        {
            let revert_reason = session.describe_outcome(reverted);
            add_remark(*call, format!("every call of `{name}` reverted, the first one with {revert_reason}"));
        }
    }
    if is_test && harness.calls.state_changing().is_empty() && harness.world.setup_failure.is_none() {
        for property in rules.properties.iter().filter(|property| property.kind == PropertyKind::Invariant) {
            let name = &harness.calls.function(property.call).name;
            add_remark(
                property.call,
                format!("`{name}` was checked right after `setUp()` only: there is no contract to call"),
            );
        }
    }
    remarks.extend(world_notes(session));
    remarks.sort_by(|a, b| (&a.file, a.line, &a.message).cmp(&(&b.file, b.line, &b.message)));
    remarks
}

/// The calls that always revert in the inferred world. A real world decides them, if there is one.
fn world_notes(session: &Session) -> impl Iterator<Item = Remark> {
    let is_open = session.links.real_worlds().is_empty() && !session.role.is_support();
    let refused = session.findings.refused().into_iter();
    refused.filter(move |it| is_open && it.ignored.is_none() && session.findings.get(&it.violation).is_none()).map(|it| Remark {
        path: it.path.clone(),
        file: it.file.clone(),
        line: it.lines.line,
        message: format!(
            "this call always reverts in the inferred world of `{}`; if the real deployment differs, give it in a `setUp()` or under `[world]`",
            it.contract
        ),
    })
}

/// A function with the instance that it is called on.
fn called(harness: &Harness, call: CallId) -> String {
    let name = &harness.calls.function(call).name;
    match harness.calls.property(call) {
        Some(_) => name.clone(),
        None => format!("{}.{name}", harness.calls.instance(call.target).name),
    }
}
